// The messages are those of "Logical Replication Message Formats" in PostgreSQL 15's manual.
#include "writer-node/replication/subscribed_table.h"

#include <algorithm>

#include "common/sql/collation.h"
#include "writer-node/binder/bind_ddl.h"
#include "writer-node/parser/parser.h"

namespace borealis::replication {
namespace {

using catalog::FeedColumn;
using catalog::FeedRoute;

void PutCount16(Bytes* out, size_t count) {
  PutU16(out, __builtin_bswap16(static_cast<uint16_t>(count)));
}

}  // namespace

sql::SqlResult<std::unique_ptr<SubscribedTable>> SubscribedTable::Make(
    const Subscription& subscription, catalog::Oid table, ByteView description) {
  std::unique_ptr<SubscribedTable> out(new SubscribedTable(subscription));
  out->description_ = description;
  out->sent_as_ = table;
  out->eval_.session = subscription.session;
  SQL_ASSIGN_OR_RETURN_BASE(out->table_, catalog::DecodeFeedRelation(description));
  const std::vector<const FeedRoute*> routes = out->ChooseRoutes();
  if (routes.empty()) return out;
  for (const FeedColumn& column : out->table_.columns) {
    sql::Type type{column.value_type != 0 ? column.value_type : sql::oid::kText};
    if (sql::FindType(type) == nullptr) {
      return sql::SqlStatus("XX001", "change feed: column " + column.name + " has an unknown type");
    }
    if (column.value_type == column.type) type.typmod = column.typmod;
    if (column.collation != 0) type.collation = sql::FindBuiltinCollation(column.collation);
    out->stored_.push_back({ColumnId(static_cast<uint32_t>(out->stored_.size() + 1)), type});
  }
  out->decoder_ = sql::RowDecoder(out->stored_);
  SQL_RETURN_IF_ERROR(out->ChooseColumns(routes));
  SQL_RETURN_IF_ERROR(out->BindFilters(routes));
  out->Announce(*routes.front());
  return out;
}

std::vector<const FeedRoute*> SubscribedTable::ChooseRoutes() {
  std::vector<const FeedRoute*> routes;
  for (const FeedRoute& route : table_.routes) {
    if (!subscription_.publication_names.contains(route.publication_name) &&
        !subscription_.publication_oids.contains(route.publication)) {
      continue;
    }
    actions_ |= route.actions;
    if (!routes.empty() && route.level > routes.front()->level) routes.clear();
    if (routes.empty() || route.level == routes.front()->level) routes.push_back(&route);
  }
  as_root_ = !routes.empty() && routes.front()->level > 0;
  if (as_root_) sent_as_ = routes.front()->root;
  return routes;
}

sql::SqlStatus SubscribedTable::ChooseColumns(const std::vector<const FeedRoute*>& routes) {
  for (const FeedRoute* route : routes) {
    std::vector<uint32_t> columns = route->columns;
    for (uint32_t i = 0; route->columns.empty() && i < table_.columns.size(); ++i) {
      if (!table_.columns[i].generated) columns.push_back(i);
    }
    if (route != routes.front() && columns != sent_columns_) {
      return {"0A000", "cannot use different column lists for table \"" + table_.schema + "." +
                           table_.name + "\" in different publications"};
    }
    sent_columns_ = std::move(columns);
  }
  return {};
}

sql::SqlStatus SubscribedTable::BindFilters(const std::vector<const FeedRoute*>& routes) {
  catalog::TableDescriptor shape;
  shape.name = table_.name;
  for (size_t i = 0; i < stored_.size(); ++i) {
    catalog::ColumnDescriptor& column = shape.columns.emplace_back();
    column.name = table_.columns[i].name;
    column.link = std::make_shared<const sql::Type>(stored_[i].type);
  }
  binder::BindOptions options;
  options.catalog = subscription_.catalog;
  options.search_path.clear();
  uint32_t filtered_actions = 0;
  for (const FeedRoute* route : routes) {
    (route->filter_sql.empty() ? unfiltered_actions_ : filtered_actions) |= route->actions;
    if (route->filter_sql.empty()) continue;
    SQL_ASSIGN_OR_RETURN(const auto parsed, parser::ParseExpression(route->filter_sql));
    SQL_ASSIGN_OR_RETURN(
        sql::ExprPtr bound,
        binder::BindRowExpr(*parsed, {binder::RowExprUse::kRowFilter, &shape}, options));
    filters_.emplace_back(route->actions, std::move(bound));
  }
  unfiltered_actions_ |= ~filtered_actions;
  return {};
}

void SubscribedTable::Announce(const FeedRoute& route) {
  const auto put_name = [this](Bytes* out, const std::string& name) {
    *out += subscription_.client_name(name);
    out->push_back('\0');
  };
  Bytes relation = "R";
  PutU32BE(&relation, sent_as_);
  put_name(&relation, as_root_ ? route.root_schema : table_.schema);
  put_name(&relation, as_root_ ? route.root_name : table_.name);
  relation.push_back(table_.replica_identity);
  PutCount16(&relation, sent_columns_.size());
  for (const uint32_t position : sent_columns_) {
    const FeedColumn& column = table_.columns[position];
    PutU8(&relation, column.identity ? 1 : 0);
    put_name(&relation, column.name);
    PutU32BE(&relation, column.type);
    PutU32BE(&relation, static_cast<uint32_t>(column.typmod));
    if (column.type_name.empty()) continue;
    Bytes& type = announcement_.emplace_back("Y");
    PutU32BE(&type, column.type);
    put_name(&type, column.type_schema == "pg_catalog" ? "" : column.type_schema);
    put_name(&type, column.type_name);
  }
  announcement_.push_back(std::move(relation));
}

bool SubscribedTable::sends_truncate() const {
  return (actions_ & catalog::kPublishTruncate) != 0 && !as_root_;
}

sql::SqlResult<sql::Row> SubscribedTable::RowOf(ByteView bytes) const {
  sql::Row row(stored_.size());
  if (!bytes.empty()) SQL_RETURN_IF_BASE_ERROR(decoder_.Decode(bytes, row.data()));
  return row;
}

sql::SqlResult<bool> SubscribedTable::Passes(uint32_t action, const sql::Row& row) {
  if ((unfiltered_actions_ & action) != 0) return true;
  for (const auto& [actions, filter] : filters_) {
    if ((actions & action) == 0) continue;
    SQL_ASSIGN_OR_RETURN(const sql::Datum holds, sql::Eval(*filter, eval_, row.data()));
    if (!holds.is_null() && holds.is_true()) return true;
  }
  return false;
}

sql::SqlStatus SubscribedTable::AppendTuple(char kind, const sql::Row& row, Bytes* out) const {
  out->push_back(kind);
  PutCount16(out, sent_columns_.size());
  for (const uint32_t position : sent_columns_) {
    if (row[position].is_null()) {
      out->push_back('n');
      continue;
    }
    const sql::Type& type = stored_[position].type;
    const bool binary = subscription_.binary && table_.columns[position].value_type != 0 &&
                        sql::FindType(type)->send != nullptr;
    out->push_back(binary ? 'b' : 't');
    PutU32(out, 0);
    const size_t start = out->size();
    SQL_RETURN_IF_ERROR(subscription_.append_value(type, binary, row[position], out));
    SetU32(out->data() + start - 4, __builtin_bswap32(static_cast<uint32_t>(out->size() - start)));
  }
  return {};
}

// An UPDATE that moves a row into the filtered set is an INSERT for the subscriber, and one that
// moves it out a DELETE. Filters of an UPDATE read only the replica identity, so without an old row
// their answer has not changed.
sql::SqlResult<Bytes> SubscribedTable::MessageFor(const catalog::FeedRecord& record) {
  using Kind = catalog::FeedRecord::Kind;
  const uint32_t action = record.kind == Kind::kInsert   ? catalog::kPublishInsert
                          : record.kind == Kind::kUpdate ? catalog::kPublishUpdate
                                                         : catalog::kPublishDelete;
  if ((actions_ & action) == 0) return Bytes();
  SQL_ASSIGN_OR_RETURN(const sql::Row before, RowOf(record.before));
  SQL_ASSIGN_OR_RETURN(const sql::Row after, RowOf(record.after));
  bool with_before = !record.before.empty();
  bool with_after = !record.after.empty();
  if (with_before) {
    SQL_ASSIGN_OR_RETURN(with_before, Passes(action, before));
  }
  if (with_after) {
    SQL_ASSIGN_OR_RETURN(with_after, Passes(action, after));
  }
  if (!with_before && !with_after) return Bytes();
  const bool enters = !record.before.empty() && !with_before;
  Bytes message(1, !with_after ? 'D' : enters ? 'I' : static_cast<char>(record.kind));
  PutU32BE(&message, sent_as_);
  if (with_before) {
    SQL_RETURN_IF_ERROR(AppendTuple(table_.replica_identity == 'f' ? 'O' : 'K', before, &message));
  }
  if (with_after) SQL_RETURN_IF_ERROR(AppendTuple('N', after, &message));
  return message;
}

}  // namespace borealis::replication
