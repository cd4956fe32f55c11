#include "writer-node/catalog/table_feed.h"

#include <algorithm>

#include "common/sql/extensions/extension_types.h"
#include "common/sql/io.h"
#include "common/sql/user_types.h"
#include "writer-node/catalog/publications.h"
#include "writer-node/txn/txn.h"

namespace borealis::catalog {
namespace {

constexpr size_t kFeedPageBytes = 32u << 10;

// Returns whether the type has the same OID in every PostgreSQL.
bool HasFixedOid(Oid type) {
  return type < 10000 && sql::ExtensionOfType(type).empty();
}

FeedColumn FeedColumnOf(const ColumnDescriptor& column) {
  FeedColumn out{column.name, column.type_oid, column.typmod, column.collation};
  const sql::Type declared = column.type();
  const sql::Type& base = sql::BaseType(declared);
  if (HasFixedOid(base.oid)) out.value_type = base.oid;
  if (!HasFixedOid(column.type_oid)) {
    out.type_name = sql::FindType(base)->name;
    out.type_schema = base.definition != nullptr ? base.definition->schema
                      : HasFixedOid(base.oid)    ? "pg_catalog"
                                                 : "public";
  }
  out.generated = !column.generated_sql.empty();
  return out;
}

FeedRoute FeedRouteOf(const PublicationDescriptor& publication, const PublishedAs& how,
                      const TableDescriptor& table) {
  FeedRoute route{publication.oid, publication.name, publication.actions, how.level};
  if (how.level > 0) {
    route.root = how.relation->oid;
    route.root_schema = how.relation->schema;
    route.root_name = how.relation->name;
  }
  if (how.member == nullptr) return route;
  route.filter_sql = how.member->filter_sql;
  // A partition has its parent's columns under the same names, but not always the same ids.
  for (uint32_t i = 0; i < table.visible_columns(); ++i) {
    const ColumnDescriptor* listed = how.relation->FindColumn(table.columns[i].name);
    if (listed != nullptr && std::ranges::count(how.member->columns, listed->id) > 0) {
      route.columns.push_back(i);
    }
  }
  return route;
}

}  // namespace

void TableFeed::AddColumns(const TableDescriptor& table) {
  const IndexDescriptor* key = ReplicaIdentityIndex(table);
  const bool full = table.replica_identity == 'f';
  has_identity_ = full || key != nullptr;
  for (const ColumnDescriptor& column : table.columns) {
    if (column.hidden) continue;
    FeedColumn& added = relation_.columns.emplace_back(FeedColumnOf(column));
    added.identity = full || (key != nullptr && std::ranges::count(key->columns, column.id,
                                                                   &IndexColumn::column) > 0);
    types_.push_back(column.type());
    stored_.push_back({ColumnId(static_cast<uint32_t>(types_.size())),
                       sql::Type{added.value_type != 0 ? added.value_type : sql::oid::kText}});
  }
}

std::shared_ptr<const TableFeed> TableFeed::Of(const CatalogSnapshot& catalog,
                                               const TableDescriptor& table,
                                               const FilterColumns& filter_columns) {
  std::vector<FeedRoute> routes;
  for (const auto& [oid, publication] : catalog.publications()) {
    if (table.is_partitioned() && !publication->via_root) continue;
    if (const std::optional<PublishedAs> how = HowPublished(catalog, *publication, table)) {
      routes.push_back(FeedRouteOf(*publication, *how, table));
    }
  }
  if (routes.empty()) return nullptr;
  auto feed = std::make_shared<TableFeed>();
  feed->database_ = table.database;
  feed->table_ = table.oid;
  feed->relation_ = {table.schema, table.name, table.replica_identity, {}, std::move(routes)};
  feed->AddColumns(table);
  feed->description_ = EncodeFeedRelation(feed->relation_);
  const std::vector<FeedColumn>& columns = feed->relation_.columns;
  for (const FeedRoute& route : feed->relation_.routes) {
    feed->actions_ |= route.actions;
    if (!route.filter_sql.empty() && filter_columns != nullptr) {
      for (const size_t position : filter_columns(route.filter_sql)) {
        if (!columns[position].identity) feed->bad_filter_actions_ |= route.actions;
      }
    }
    for (uint32_t i = 0; !route.columns.empty() && i < columns.size(); ++i) {
      const bool missing = columns[i].identity && std::ranges::count(route.columns, i) == 0;
      if (missing || table.replica_identity == 'f') feed->bad_list_actions_ |= route.actions;
    }
  }
  return feed;
}

sql::SqlStatus TableFeed::CheckAllowed(uint32_t action) const {
  const uint32_t refused = has_identity_ ? bad_filter_actions_ | bad_list_actions_ : actions_;
  if ((refused & action) == 0) return {};
  const bool update = action == kPublishUpdate;
  const std::string cannot =
      (update ? "cannot update table \"" : "cannot delete from table \"") + relation_.name + "\"";
  if ((bad_filter_actions_ & action) != 0) {
    return sql::SqlStatus("42P10", cannot)
        .WithDetail(
            "Column used in the publication WHERE expression is not part of the replica identity.");
  }
  if ((bad_list_actions_ & action) != 0) {
    return sql::SqlStatus("42P10", cannot)
        .WithDetail("Column list used by the publication does not cover the replica identity.");
  }
  return sql::SqlStatus("55000", cannot +
                                     " because it does not have a replica identity and publishes " +
                                     (update ? "updates" : "deletes"))
      .WithHint(std::string("To enable ") + (update ? "updating" : "deleting from") +
                " the table, set REPLICA IDENTITY using ALTER TABLE.");
}

void ChangeRecorder::Describe(const TableFeed& feed) {
  if (std::exchange(described_, &feed) == &feed) return;
  database_ = feed.database_;
  if (!txn_->IsNewDescription(feed.table_, feed.description_)) return;
  AppendFeedRecord({FeedRecord::Kind::kRelation, feed.table_, {}, feed.description_}, &page_);
}

Bytes ChangeRecorder::EncodeValues(const TableFeed& feed, const sql::Row& row, bool identity_only) {
  sql::Row values(feed.stored_.size());
  for (size_t i = 0; i < values.size(); ++i) {
    const FeedColumn& column = feed.relation_.columns[i];
    if (row[i].is_null() || (identity_only && !column.identity)) continue;
    values[i] =
        column.value_type != 0 ? row[i] : sql::Datum::String(sql::ToText(feed.types_[i], row[i]));
  }
  Bytes out;
  sql::EncodeRow(1, feed.stored_, values.data(), &out);
  return out;
}

Status ChangeRecorder::Add(const TableFeed& feed, const sql::Row& before, const sql::Row& after) {
  using Kind = FeedRecord::Kind;
  const auto [kind, action] = before.empty()  ? std::pair(Kind::kInsert, kPublishInsert)
                              : after.empty() ? std::pair(Kind::kDelete, kPublishDelete)
                                              : std::pair(Kind::kUpdate, kPublishUpdate);
  if ((feed.actions_ & action) == 0) return Status::Ok();
  bool with_before = kind == Kind::kDelete;
  for (size_t i = 0; kind == Kind::kUpdate && !with_before && i < feed.stored_.size(); ++i) {
    with_before = feed.relation_.replica_identity == 'f' ||
                  (feed.relation_.columns[i].identity && !sql::Identical(before[i], after[i]));
  }
  Describe(feed);
  AppendFeedRecord({kind, feed.table_, with_before ? EncodeValues(feed, before, true) : Bytes(),
                    after.empty() ? Bytes() : EncodeValues(feed, after, false)},
                   &page_);
  return page_.size() >= kFeedPageBytes ? Flush() : Status::Ok();
}

void ChangeRecorder::AddTruncate(std::span<const std::shared_ptr<const TableFeed>> feeds,
                                 uint32_t options) {
  Bytes tables;
  for (const auto& feed : feeds) {
    if ((feed->actions_ & kPublishTruncate) == 0) continue;
    Describe(*feed);
    PutU32(&tables, feed->table_);
  }
  if (!tables.empty()) AppendFeedRecord({FeedRecord::Kind::kTruncate, options, {}, tables}, &page_);
}

Status ChangeRecorder::Flush() {
  return page_.empty() ? Status::Ok() : txn_->RecordChanges(database_, std::exchange(page_, {}));
}

}  // namespace borealis::catalog
