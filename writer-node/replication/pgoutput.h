// Turns the transactions of the feed into the messages of PostgreSQL's pgoutput plugin. Protocol
// versions 1 to 3 are alike here, because only whole, committed transactions are sent.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "writer-node/replication/feed_reader.h"
#include "writer-node/replication/subscribed_table.h"

namespace borealis::replication {

// Returns the transaction id that subscribers see: the low bits of its version.
inline uint32_t XidOf(const wire::FeedHead& head) {
  return static_cast<uint32_t>(head.version.value());
}

// One for each stream of messages: it remembers which relations the subscriber knows.
class PgOutput {
 public:
  // Receives each message with its position. That of a Commit is the transaction's end.
  using Sink = std::function<sql::SqlStatus(Lsn, ByteView message)>;
  // Called for each page of changes, also if nothing of it is sent. Its error ends the sending.
  using Pause = std::function<sql::SqlStatus()>;

  PgOutput(Subscription subscription, Sink sink, Pause pause)
      : subscription_(std::move(subscription)), sink_(std::move(sink)), pause_(std::move(pause)) {}
  PgOutput(const PgOutput&) = delete;
  PgOutput& operator=(const PgOutput&) = delete;

  // Sends the transaction that `reader` has just returned, unless the subscriber gets none of its
  // changes. Returns whether it was sent.
  sql::SqlResult<bool> Send(FeedReader* reader, const wire::FeedHead& head);

 private:
  sql::SqlStatus SendPage(ByteView page);
  sql::SqlStatus SendRecord(const catalog::FeedRecord& record);
  sql::SqlStatus SendTruncate(const catalog::FeedRecord& record);
  sql::SqlResult<SubscribedTable*> Described(catalog::Oid table) const;
  // Sends Begin and the table's Relation message, where they are due.
  sql::SqlStatus Introduce(const SubscribedTable& table);

  const Subscription subscription_;
  const Sink sink_;
  const Pause pause_;
  std::map<catalog::Oid, std::unique_ptr<SubscribedTable>> tables_;  // by their own OID
  std::map<catalog::Oid, std::vector<Bytes>> announced_;             // by the OID that is sent
  int64_t changes_ = 0;

  // Of the transaction that is being sent.
  const wire::FeedHead* head_ = nullptr;
  Lsn position_;
  bool begun_ = false;
};

}  // namespace borealis::replication
