#include "writer-node/replication/feed_reader.h"

#include <algorithm>

#include "common/wire/keys.h"

namespace borealis::replication {
namespace {

constexpr uint32_t kFeedScanBytes = 1u << 20;

sql::SqlStatus ChangesWereTrimmed() {
  return {"55000", "the requested changes have already been removed from the change feed"};
}

}  // namespace

Result<txn::ScanPage> ScanSome(txn::Txn* txn, txn::ScanSpec spec) {
  spec.bytes_max = kFeedScanBytes;
  while (true) {
    ASSIGN_OR_RETURN(txn::ScanPage page, txn->Scan(spec));
    if (!page.rows.empty() || !page.more) return page;
    (spec.reverse ? spec.end : spec.start) = std::move(page.resume);
  }
}

txn::ScanSpec HeadsAfter(Lsn position) {
  return {wire::FeedHeadKey(position.Next()), wire::PrefixEnd(wire::FeedHeadPrefix())};
}

// Trimming keeps the newest head.
Result<Lsn> FeedEnd(txn::Txn* txn) {
  txn::ScanSpec spec = HeadsAfter(Lsn());
  spec.reverse = true;
  spec.rows_max = 1;
  ASSIGN_OR_RETURN(const txn::ScanPage page, ScanSome(txn, spec));
  if (page.rows.empty()) return wire::kFirstLsn;
  ASSIGN_OR_RETURN(const wire::FeedHead head,
                   wire::DecodeFeedHead(page.rows[0].key, page.rows[0].value));
  return head.end;
}

Result<txn::ScanPage> FeedReader::Scan(txn::ScanSpec spec) {
  txn::TxnOptions options;
  options.consistency = txn::ReadConsistency::kLocal;
  options.min_version = version_;
  const auto txn = txns_->Begin(options);
  txn->BeginStatement();
  return ScanSome(txn.get(), std::move(spec));
}

sql::SqlResult<std::optional<wire::FeedHead>> FeedReader::Next() {
  if (next_ == heads_.rows.size()) {
    SQL_ASSIGN_OR_RETURN_BASE(heads_, Scan(HeadsAfter(position_)));
    next_ = 0;
    if (heads_.rows.empty()) return std::optional<wire::FeedHead>();
  }
  const txn::KeyValue& row = heads_.rows[next_++];
  SQL_ASSIGN_OR_RETURN_BASE(const wire::FeedHead head, wire::DecodeFeedHead(row.key, row.value));
  // Transactions follow one another without a gap, so none can go missing unnoticed.
  if (head.start() > position_) return ChangesWereTrimmed();
  position_ = head.end;
  return std::optional(head);
}

sql::SqlStatus FeedReader::ForEachPage(const wire::FeedHead& head,
                                       const std::function<sql::SqlStatus(ByteView)>& visit) {
  if (!head.pages) return visit(head.changes);
  txn::ScanSpec spec{wire::FeedPagePrefix(head.pages), {}};
  spec.end = wire::PrefixEnd(spec.start);
  uint64_t bytes = 0;
  for (bool more = true; more;) {
    SQL_ASSIGN_OR_RETURN_BASE(const txn::ScanPage found, Scan(spec));
    for (const txn::KeyValue& page : found.rows) {
      bytes += page.value.size();
      SQL_RETURN_IF_ERROR(visit(page.value));
    }
    more = found.more;
    spec.start = found.resume;
  }
  return wire::FeedLength(bytes) == head.length ? sql::SqlStatus() : ChangesWereTrimmed();
}

}  // namespace borealis::replication
