#include "writer-node/ddl/views.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/sql/collation.h"
#include "writer-node/binder/bind_ddl.h"
#include "writer-node/catalog/table_feed.h"
#include "writer-node/catalog/view_definition.h"
#include "writer-node/ddl/columns.h"
#include "writer-node/ddl/indexes.h"
#include "writer-node/ddl/options.h"
#include "writer-node/ddl/rows.h"
#include "writer-node/ddl/tables.h"
#include "writer-node/parser/parser.h"

namespace borealis::ddl {
namespace {

std::vector<QueryColumn> ColumnsOfView(const binder::BoundView& view) {
  std::vector<QueryColumn> columns;
  columns.reserve(view.column_names.size());
  for (size_t i = 0; i < view.column_names.size(); ++i) {
    columns.push_back({view.column_names[i], view.column_types[i]});
  }
  return columns;
}

// Appends the query's columns from number `first` on; `names` replace the first of their names.
SqlStatus AppendQueryColumns(const Context& c, const std::vector<QueryColumn>& columns,
                             const std::vector<std::string>& names, size_t first,
                             TableDescriptor* table) {
  for (size_t i = first; i < columns.size(); ++i) {
    const std::string& name = i < names.size() ? names[i] : columns[i].name;
    SQL_RETURN_IF_ERROR(RequireTypeUsage(c, columns[i].type));
    SQL_RETURN_IF_ERROR(AppendColumn(table, name, columns[i].type).status());
  }
  return {};
}

// Returns the text before the CREATE of the statement that has a name at `location`.
std::string_view TextBeforeCreate(std::string_view text, size_t location) {
  std::string words(text.substr(0, location));
  for (char& c : words) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    if ((c >= '\t' && c <= '\r') || c == ')' || c == '/') c = ' ';
  }
  const size_t before = words.rfind(" create ");
  return before == std::string::npos ? text : text.substr(0, before + 1);
}

bool ReadsTemporary(const catalog::CatalogSnapshot& catalog, const catalog::ViewDefinition& view) {
  const auto temporary = [](const auto& found) {
    return found != nullptr && found->persistence == Persistence::kTemporary;
  };
  return std::ranges::any_of(view.relations,
                             [&](const catalog::ViewRelation& read) {
                               return temporary(catalog.FindTableByOid(read.oid));
                             }) ||
         std::ranges::any_of(view.objects,
                             [&](Oid oid) { return temporary(catalog.FindSequenceByOid(oid)); });
}

// Checks that a new query still has the columns of the view that it replaces.
SqlStatus CheckReplacement(const TableDescriptor& old, const std::vector<QueryColumn>& columns,
                           const std::vector<std::string>& names) {
  if (columns.size() < old.columns.size()) return {"42P16", "cannot drop columns from view"};
  for (size_t i = 0; i < old.columns.size(); ++i) {
    const ColumnDescriptor& was = old.columns[i];
    const std::string& name = i < names.size() ? names[i] : columns[i].name;
    const sql::Type& type = columns[i].type;
    if (name != was.name) {
      return SqlStatus("42P16", "cannot change name of view column " + Quoted(was.name) + " to " +
                                    Quoted(name))
          .WithHint("Use ALTER VIEW ... RENAME COLUMN ... to change name of view column instead.");
    }
    if (type.oid != was.type_oid || type.typmod != was.typmod) {
      return {"42P16", "cannot change data type of view column " + Quoted(name) + " from " +
                           sql::FormatType(was.type()) + " to " + sql::FormatType(type)};
    }
    if (!(type == was.type()))
      return {"42P16", "cannot change collation of view column " + Quoted(name)};
  }
  return {};
}

void AddRelationsBehind(const catalog::CatalogSnapshot& catalog, Oid oid, std::set<Oid>* behind) {
  const TablePtr view = catalog.FindTableByOid(oid);
  if (view == nullptr || !view->is_view()) return;
  for (const catalog::ViewRelation& read : view->view.relations) {
    if (behind->insert(read.oid).second) AddRelationsBehind(catalog, read.oid, behind);
  }
}

// Locks no relation that the query reaches only through other views. Their locks keep their columns
// as they are, and nothing else of them is stored.
SqlResult<binder::BoundView> BindAndLockNamed(const parser::CreateViewStmt& statement,
                                              binder::BindOptions options) {
  binder::RelationLocks locks;
  const binder::LockRelations lock =
      std::exchange(options.lock_relations, [&locks](const binder::RelationLocks& used) {
        locks = used;
        return SqlStatus();
      });
  SqlResult<binder::BoundView> bound =
      binder::BindViewDefinition(*statement.query, statement.name.location, options);
  if (bound.ok()) {
    std::set<Oid> behind;
    const std::vector<catalog::ViewRelation>& named = bound->definition.relations;
    for (const auto& each : named) AddRelationsBehind(*options.catalog, each.oid, &behind);
    for (const auto& each : named) behind.erase(each.oid);
    std::erase_if(locks, [&](const auto& each) { return behind.contains(each.relation->oid); });
  }
  if (lock != nullptr) SQL_RETURN_IF_ERROR(lock(locks));
  return bound;
}

// Fills a table whose indexes are new, and returns the number of rows.
SqlResult<uint64_t> LoadQuery(Context& c, const TableDescriptor& table,
                              const parser::Statement& query, std::string_view text) {
  RowLoader loader(c, table);
  const auto feed = catalog::TableFeed::Of(c.catalog(), table);
  catalog::ChangeRecorder recorder(c.txn());
  uint64_t rows = 0;
  const auto add = [&](const sql::Row& row) {
    ++rows;
    SQL_RETURN_IF_ERROR(loader.Add(row));
    return feed != nullptr ? c.Translate(recorder.Add(*feed, {}, row)) : SqlStatus();
  };
  const catalog::Rights rights =
      table.kind == RelationKind::kMaterializedView
          ? catalog::RightsOfRefresh(c.catalog(), c.rights(), table.owner)
          : c.rights();
  SQL_RETURN_IF_ERROR(c.RunWith(rights, [&] { return c.host().RunQuery(query, text, add); }));
  SQL_RETURN_IF_ERROR(c.Translate(recorder.Flush()));
  SQL_RETURN_IF_ERROR(loader.Finish());
  if (catalog::TransactionUsage* usage = c.host().usage())
    usage->AddChanges(c.catalog(), table, {.inserted = static_cast<int64_t>(rows)});
  return rows;
}

SqlStatus CheckConcurrentRefresh(const TableDescriptor& view, bool with_data) {
  if (!view.view.populated) {
    return {"0A000", "CONCURRENTLY cannot be used when the materialized view is not populated"};
  }
  if (!with_data) return {"42601", "CONCURRENTLY and WITH NO DATA options cannot be used together"};
  for (const IndexDescriptor& index : view.secondary) {
    const bool plain = std::ranges::count(index.columns, ColumnId(), &IndexColumn::column) == 0;
    if (index.unique && plain && index.predicate_sql.empty()) return {};
  }
  return SqlStatus("55000", "cannot refresh materialized view " +
                                Quoted(view.schema + "." + view.name) + " concurrently")
      .WithHint(
          "Create a unique index with no WHERE clause on one or more columns of the materialized "
          "view.");
}

}  // namespace

SqlStatus CreateView(Context& c, const parser::CreateViewStmt& statement) {
  parser::RelationName name = statement.name;
  binder::BindOptions options = c.options();
  if (statement.next_element_location >= 0) {
    options.text =
        TextBeforeCreate(options.text, static_cast<size_t>(statement.next_element_location));
  }
  SQL_ASSIGN_OR_RETURN(binder::BoundView bound, BindAndLockNamed(statement, std::move(options)));
  SQL_RETURN_IF_ERROR(RequireUsageOfNamedTypes(c, bound.definition.objects));
  const std::vector<QueryColumn> columns = ColumnsOfView(bound);
  if (statement.columns.size() > columns.size()) {
    return {"42601", "CREATE VIEW specifies more column names than columns"};
  }
  if (name.unlogged) return {"42601", "views cannot be unlogged because they do not have storage"};
  if (!name.temporary && ReadsTemporary(c.catalog(), bound.definition)) {
    c.Notice("00000", "view " + Quoted(name.name) + " will be a temporary view");
    name.temporary = true;
  }
  name.location = -1;
  SQL_ASSIGN_OR_RETURN(const Placement placement, c.Place(name));
  TableDescriptor view;
  if (statement.replace && c.catalog().RelationExists(placement.schema, name.name)) {
    const TablePtr old = c.catalog().FindTable(placement.schema, name.name);
    if (old == nullptr || !old->is_view()) return WrongKind(name.name, ObjectKind::kView);
    SQL_RETURN_IF_ERROR(c.RequireOwner({old, {}, nullptr}));
    SQL_ASSIGN_OR_RETURN(view, c.Edit(old->id));
    SQL_RETURN_IF_ERROR(CheckReplacement(view, columns, statement.columns));
  } else {
    SQL_RETURN_IF_ERROR(c.CheckNameIsFree(placement.schema, name.name, false).status());
    SQL_ASSIGN_OR_RETURN(view, NewRelation(c, placement, name.name, RelationKind::kView));
  }
  SQL_RETURN_IF_ERROR(
      AppendQueryColumns(c, columns, statement.columns, view.columns.size(), &view));
  bound.definition.rule_oid = view.view.rule_oid;
  view.view = std::move(bound.definition);
  view.options.clear();
  SQL_RETURN_IF_ERROR(SetOptions("view", statement.options, &view.options));
  return c.Put(&view);
}

SqlStatus CreateTableAs(Context& c, const parser::CreateTableAsStmt& statement, std::string* tag) {
  const std::string& name = statement.name.name;
  binder::BoundView bound;
  std::vector<QueryColumn> columns;
  if (statement.materialized) {
    SQL_ASSIGN_OR_RETURN(
        bound, binder::BindViewDefinition(*statement.query, statement.name.location, c.options()));
    SQL_RETURN_IF_ERROR(RequireUsageOfNamedTypes(c, bound.definition.objects));
    columns = ColumnsOfView(bound);
    if (statement.name.unlogged) return {"0A000", "materialized views cannot be unlogged"};
    if (ReadsTemporary(c.catalog(), bound.definition)) {
      return {"0A000", "materialized views must not use temporary tables or views"};
    }
  } else {
    SQL_ASSIGN_OR_RETURN(columns, c.host().DescribeQuery(*statement.query, c.options().text));
  }
  SQL_ASSIGN_OR_RETURN(const Placement placement, c.Place(statement.name));
  SQL_ASSIGN_OR_RETURN(const bool free,
                       c.CheckNameIsFree(placement.schema, name, statement.if_not_exists));
  if (!free) return {};
  if (statement.columns.size() > columns.size())
    return {"42601", "too many column names were specified"};
  const RelationKind kind =
      statement.materialized ? RelationKind::kMaterializedView : RelationKind::kTable;
  SQL_ASSIGN_OR_RETURN(TableDescriptor table, NewRelation(c, placement, name, kind));
  SQL_RETURN_IF_ERROR(SetOnCommit(c, statement.on_commit, &table));
  SQL_RETURN_IF_ERROR(SetOptions("table", statement.options, &table.options));
  SQL_RETURN_IF_ERROR(AppendQueryColumns(c, columns, statement.columns, 0, &table));
  AddRowId(&table);
  table.view = std::move(bound.definition);
  table.view.populated = statement.with_data || !statement.materialized;
  if (table.oid == 0) {
    SQL_ASSIGN_OR_RETURN(table.oid, c.Translate(c.store().NewOid()));  // for the change feed
  }
  // The query runs first: the new name may hide one that it reads.
  if (statement.with_data) {
    SQL_RETURN_IF_ERROR(c.Translate(c.store().LockNames(&table)));
    SQL_ASSIGN_OR_RETURN(const uint64_t rows,
                         LoadQuery(c, table, *statement.query, c.options().text));
    *tag = "SELECT " + std::to_string(rows);
  }
  return c.Put(&table);
}

SqlStatus RefreshView(Context& c, const parser::RefreshViewStmt& statement) {
  SQL_ASSIGN_OR_RETURN(const Relation relation, c.OpenRelation(statement.name, false));
  if (relation.kind() != ObjectKind::kMaterializedView) {
    return WrongKind(relation.name(), ObjectKind::kMaterializedView);
  }
  SQL_ASSIGN_OR_RETURN(TableDescriptor view, c.Edit(relation.table->id));
  if (statement.concurrently)
    SQL_RETURN_IF_ERROR(CheckConcurrentRefresh(view, statement.with_data));
  SQL_RETURN_IF_ERROR(RenumberIndexes(c, &view));
  view.view.populated = statement.with_data;
  SQL_RETURN_IF_ERROR(c.Put(&view));
  if (!statement.with_data) return {};
  const std::string text = catalog::ViewQueryText(view.view.sql, c.catalog());
  const auto parsed = parser::Parse(text);
  if (!parsed.ok()) return c.At(-1, parsed.status());
  // The text names objects as this catalog does, but the query would be planned again for a newer
  // one. So its tables are locked first, and the statement starts over if a name has passed on.
  const parser::Statement& query = *(*parsed)[0].statement;
  const auto is_about_names = [](const SqlStatus& s) { return s.sqlstate().starts_with("42"); };
  SqlStatus locked = c.At(-1, c.host().DescribeQuery(query, text).status());
  if (!locked.ok() && !is_about_names(locked)) return locked;  // The owner's names decide.
  SqlStatus loaded = c.At(-1, LoadQuery(c, view, query, text).status());
  if (!loaded.ok() && !is_about_names(loaded)) return loaded;
  SQL_RETURN_IF_ERROR(c.Refresh());
  return catalog::ViewQueryText(view.view.sql, c.catalog()) == text
             ? loaded
             : c.Translate(c.txn()->StaleStatement());
}

}  // namespace borealis::ddl
