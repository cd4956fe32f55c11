// Reads the change feed by ordinary scans. It takes a new snapshot for each, so a slow reader holds
// back no old versions. Calls block the calling fiber.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <vector>

#include "common/sql/error.h"
#include "common/wire/feed.h"
#include "writer-node/txn/txn.h"

namespace borealis::replication {

using wire::Lsn;

// Returns the first page of the range that has rows, or its last.
Result<txn::ScanPage> ScanSome(txn::Txn* txn, txn::ScanSpec spec);
// Returns the range of the heads that end after `position`.
txn::ScanSpec HeadsAfter(Lsn position);
// Returns the end of the feed at the transaction's snapshot.
Result<Lsn> FeedEnd(txn::Txn* txn);

class FeedReader {
 public:
  // Starts with the first transaction that ends after `position`. It reads at the writer's local
  // version, but at least at `version`.
  FeedReader(txn::TxnManager* txns, Lsn position, Version version)
      : txns_(txns), position_(position), version_(version) {}

  // Returns the next transaction, valid until the next call; none at the end of the feed. Fails
  // with 55000 if it was trimmed.
  sql::SqlResult<std::optional<wire::FeedHead>> Next();
  // Returns whether the last scan reached the end of the feed, and all of it was handed out.
  bool drained() const { return next_ == heads_.rows.size() && !heads_.more; }
  // Calls `visit` with the records of that transaction, some at a time.
  sql::SqlStatus ForEachPage(const wire::FeedHead& head,
                             const std::function<sql::SqlStatus(ByteView)>& visit);

 private:
  Result<txn::ScanPage> Scan(txn::ScanSpec spec);

  txn::TxnManager* const txns_;
  Lsn position_;
  Version version_;
  txn::ScanPage heads_;
  size_t next_ = 0;
};

}  // namespace borealis::replication
