// The messages are those of "Logical Replication Message Formats" in PostgreSQL 15's manual.
#include "writer-node/replication/pgoutput.h"

#include "common/base/test_build.h"
#include "common/sql/io.h"

namespace borealis::replication {
namespace {

// Tables that are created and dropped all the time must not add up.
constexpr size_t kRememberedTablesMax = 10000;

uint64_t CommitTimeOf(const wire::FeedHead& head) {
  return head.time.value() - static_cast<uint64_t>(sql::kPostgresEpochMicros);
}

}  // namespace

sql::SqlResult<bool> PgOutput::Send(FeedReader* reader, const wire::FeedHead& head) {
  if (head.database != subscription_.catalog->database().oid) return false;
  if (tables_.size() > kRememberedTablesMax) {
    tables_.clear();
    announced_.clear();
  }
  head_ = &head;
  position_ = head.start().Next();
  begun_ = false;
  SQL_RETURN_IF_ERROR(reader->ForEachPage(head, [this](ByteView page) { return SendPage(page); }));
  if (!begun_) return false;
  Bytes commit("C\0", 2);
  PutU64BE(&commit, head.end.Prev().value());
  PutU64BE(&commit, head.end.value());
  PutU64BE(&commit, CommitTimeOf(head));
  SQL_RETURN_IF_ERROR(sink_(head.end, commit));
  return true;
}

sql::SqlStatus PgOutput::SendPage(ByteView page) {
  for (ByteReader in(page); in.left() > 0;) {
    const size_t left = in.left();
    SQL_ASSIGN_OR_RETURN_BASE(const catalog::FeedRecord record, catalog::DecodeFeedRecord(&in));
    SQL_RETURN_IF_ERROR(SendRecord(record));
    position_ = position_.Plus(left - in.left());
  }
  return pause_();
}

sql::SqlResult<SubscribedTable*> PgOutput::Described(catalog::Oid table) const {
  const auto found = tables_.find(table);
  if (found != tables_.end() && found->second != nullptr) return found->second.get();
  return sql::SqlStatus("XX001", "change feed: a change comes before its table's description");
}

sql::SqlStatus PgOutput::SendRecord(const catalog::FeedRecord& record) {
  using Kind = catalog::FeedRecord::Kind;
  if (record.kind == Kind::kTruncate) return SendTruncate(record);
  if (record.kind == Kind::kRelation) {
    std::unique_ptr<SubscribedTable>& known = tables_[record.table];
    if (known != nullptr && known->description() == record.after) return {};
    SQL_ASSIGN_OR_RETURN(known, SubscribedTable::Make(subscription_, record.table, record.after));
    return {};
  }
  SQL_ASSIGN_OR_RETURN(SubscribedTable* const table, Described(record.table));
  SQL_ASSIGN_OR_RETURN(const Bytes message, table->MessageFor(record));
  if (message.empty() || (kTestBuild && ++changes_ == subscription_.skipped_change)) return {};
  SQL_RETURN_IF_ERROR(Introduce(*table));
  return sink_(position_, message);
}

sql::SqlStatus PgOutput::SendTruncate(const catalog::FeedRecord& record) {
  Bytes relations;
  for (ByteReader in(record.after); in.left() > 0;) {
    SQL_ASSIGN_OR_RETURN(const SubscribedTable* const table, Described(in.U32()));
    if (!table->sends_truncate()) continue;
    SQL_RETURN_IF_ERROR(Introduce(*table));
    PutU32BE(&relations, table->relation());
  }
  if (relations.empty()) return {};
  Bytes message = "T";
  PutU32BE(&message, static_cast<uint32_t>(relations.size() / 4));
  PutU8(&message, static_cast<uint8_t>(record.table));
  return sink_(position_, message + relations);
}

sql::SqlStatus PgOutput::Introduce(const SubscribedTable& table) {
  if (!std::exchange(begun_, true)) {
    Bytes begin = "B";
    PutU64BE(&begin, head_->end.Prev().value());
    PutU64BE(&begin, CommitTimeOf(*head_));
    PutU32BE(&begin, XidOf(*head_));
    SQL_RETURN_IF_ERROR(sink_(position_, begin));
  }
  std::vector<Bytes>& known = announced_[table.relation()];
  if (known == table.announcement()) return {};
  known = table.announcement();
  for (const Bytes& message : known) SQL_RETURN_IF_ERROR(sink_(position_, message));
  return {};
}

}  // namespace borealis::replication
