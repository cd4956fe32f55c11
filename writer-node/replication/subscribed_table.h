// One description of a table in the feed, as one subscriber sees it: the name, columns and rows
// that its publications send. Makes the pgoutput messages about the table.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "common/sql/expr.h"
#include "common/sql/row.h"
#include "writer-node/catalog/feed_records.h"
#include "writer-node/replication/subscription.h"

namespace borealis::replication {

class SubscribedTable {
 public:
  // Borrows the subscription. Fails with 0A000 if its publications have different column lists.
  static sql::SqlResult<std::unique_ptr<SubscribedTable>> Make(const Subscription& subscription,
                                                               catalog::Oid table,
                                                               ByteView description);

  const Bytes& description() const { return description_; }
  // Returns the OID under which changes are sent.
  catalog::Oid relation() const { return sent_as_; }
  // Returns the Type and Relation messages that must precede its changes.
  const std::vector<Bytes>& announcement() const { return announcement_; }
  // A partition that is published under its root's name cannot be truncated there.
  bool sends_truncate() const;
  // Returns the message for an INSERT, UPDATE or DELETE; empty if the subscriber does not get it.
  sql::SqlResult<Bytes> MessageFor(const catalog::FeedRecord& record);

 private:
  explicit SubscribedTable(const Subscription& subscription) : subscription_(subscription) {}

  // Returns the subscriber's routes that name the topmost relation.
  std::vector<const catalog::FeedRoute*> ChooseRoutes();
  sql::SqlStatus ChooseColumns(const std::vector<const catalog::FeedRoute*>& routes);
  sql::SqlStatus BindFilters(const std::vector<const catalog::FeedRoute*>& routes);
  void Announce(const catalog::FeedRoute& route);
  sql::SqlResult<sql::Row> RowOf(ByteView bytes) const;
  sql::SqlResult<bool> Passes(uint32_t action, const sql::Row& row);
  sql::SqlStatus AppendTuple(char kind, const sql::Row& row, Bytes* out) const;

  const Subscription& subscription_;
  Bytes description_;
  catalog::FeedRelation table_;
  catalog::Oid sent_as_ = 0;
  bool as_root_ = false;
  uint32_t actions_ = 0;
  std::vector<sql::RowColumn> stored_;  // all columns
  sql::RowDecoder decoder_;
  std::vector<uint32_t> sent_columns_;  // positions
  // A row is sent if its action is among the unfiltered ones, or a filter for the action passes.
  uint32_t unfiltered_actions_ = 0;
  std::vector<std::pair<uint32_t, sql::ExprPtr>> filters_;
  sql::EvalContext eval_;
  std::vector<Bytes> announcement_;
};

}  // namespace borealis::replication
