#include "writer-node/ddl/indexes.h"

#include <algorithm>
#include <map>
#include <memory>

#include "common/sql/collation.h"
#include "common/sql/key.h"
#include "writer-node/catalog/index_entries.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/ddl/expressions.h"
#include "writer-node/ddl/inheritance.h"
#include "writer-node/ddl/online.h"
#include "writer-node/ddl/operator_classes.h"
#include "writer-node/ddl/options.h"
#include "writer-node/ddl/partitions.h"
#include "writer-node/ddl/rows.h"

namespace borealis::ddl {
namespace {

constexpr size_t kIndexColumnsMax = 32;

SqlStatus NoSuchColumn(const std::string& name) {
  return {"42703", "column " + Quoted(name) + " does not exist"};
}

// Returns what an expression contributes to the name of its index: the outermost function's name.
std::string KeyName(const TableDescriptor& table, const IndexColumn& key) {
  if (key.expression_sql.empty()) return table.FindColumn(key.column)->name;
  const std::string& text = key.expression_sql;
  const size_t open = text.find('(');
  if (open == 0 || open == std::string::npos) {
    const size_t cast = text.find(")::");
    const bool column = cast != std::string::npos && table.FindColumn(text.substr(1, cast - 1));
    return column ? text.substr(1, cast - 1) : "expr";
  }
  std::string name = text.substr(0, open);
  name.erase(0, name.rfind('.') + 1);
  std::erase(name, '"');
  for (char& c : name) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return name.substr(0, name.find(' '));
}

SqlStatus CheckMethod(const parser::CreateIndexStmt& statement) {
  const std::string& method = statement.method;
  const bool tree = method == "gist" || method == "spgist";
  if (method == "btree") return {};
  if (method == "hnsw" || method == "ivfflat") {
    return sql::FeatureNotSupported("access method " + Quoted(method))
        .WithHint("Without an index, ORDER BY a distance finds the exact nearest rows.");
  }
  if (method != "hash" && method != "gin" && method != "brin" && !tree) {
    return {"42704", "access method " + Quoted(method) + " does not exist"};
  }
  const char* lacking = nullptr;
  for (const parser::IndexElement& element : statement.elements) {
    if (element.nulls != parser::NullsOrder::kDefault) lacking = "NULLS FIRST/LAST options";
    if (element.descending) lacking = "ASC/DESC options";
  }
  if (statement.elements.size() > 1 && (method == "hash" || method == "spgist")) {
    lacking = "multicolumn indexes";
  }
  if (!statement.including.empty() && !tree) lacking = "included columns";
  if (statement.unique) lacking = "unique indexes";
  if (lacking == nullptr) return {};
  return {"0A000", "access method " + Quoted(method) + " does not support " + lacking};
}

SqlResult<IndexColumn> MakeKey(Context& c, const TableDescriptor& table,
                               const parser::IndexElement& element) {
  IndexColumn key;
  key.descending = element.descending;
  key.nulls_first = element.nulls == parser::NullsOrder::kDefault
                        ? element.descending
                        : element.nulls == parser::NullsOrder::kFirst;
  if (!element.opclass.empty()) key.opclass = element.opclass.back();
  sql::Type type;
  if (element.expr == nullptr) {
    const ColumnDescriptor* column = table.FindColumn(element.column);
    if (column == nullptr) return NoSuchColumn(element.column);
    key.column = column->id;
    type = column->type();
  } else {
    SQL_ASSIGN_OR_RETURN(StoredExpr stored,
                         StoreExpr(c, *element.expr, {RowExprUse::kIndex, &table}));
    type = stored.bound->type;
    if (stored.bound->kind == sql::ExprKind::kColumn) {
      key.column = table.columns[stored.bound->slot].id;
    } else {
      key.expression_sql = std::move(stored.sql);
    }
    if (type.collation != nullptr && !key.column) key.collation = type.collation->oid;
  }
  if (!element.collation.empty()) {
    SQL_ASSIGN_OR_RETURN(type.collation, binder::BindCollation(element.collation, c.options()));
    if (!sql::IsCollatable(type)) {
      return SqlStatus("42804", "collations are not supported by type " + sql::TypeName(type));
    }
    key.collation = sql::CollationOid(type.collation.get());
  }
  if (key.collation != 0) key.link = std::make_shared<const sql::Type>(std::move(type));
  return key;
}

SqlStatus RebuildIndexes(Context& c, TableId id, IndexId only, bool concurrently) {
  if (concurrently) return ReindexConcurrently(c, id, only);
  SQL_ASSIGN_OR_RETURN(TableDescriptor table, c.Edit(id));
  SQL_RETURN_IF_ERROR(c.RequireNoPendingChecks(table, only ? "REINDEX INDEX" : "REINDEX TABLE"));
  // The primary index is the rows themselves: there is nothing to rebuild it from.
  for (IndexDescriptor& index : table.secondary) {
    if (only && index.id != only) continue;
    index.state = catalog::IndexState::kPublic;
    SQL_RETURN_IF_ERROR(RenumberIndexes(c, &table, index.id));
    SQL_RETURN_IF_ERROR(FillIndex(c, table, index));
  }
  return c.Put(&table);
}

// Rebuilds the indexes of all partitions, or those that belong to one partitioned index.
SqlStatus ReindexPartitions(Context& c, const Relation& relation, bool concurrently) {
  SQL_RETURN_IF_ERROR(
      c.host().RequireOwnTransaction(relation.index ? "REINDEX INDEX" : "REINDEX TABLE"));
  std::map<TableId, Oid> indexes;
  if (relation.index) indexes[relation.table->id] = relation.table->FindIndex(relation.index)->oid;
  for (const TablePtr& partition : catalog::DescendantsOf(c.catalog(), *relation.table)) {
    IndexId only;
    if (relation.index) {
      const auto above = indexes.find(partition->parents[0]);
      const IndexDescriptor* index =
          above == indexes.end() ? nullptr : catalog::AttachedIndex(*partition, above->second);
      if (index == nullptr) continue;
      indexes[partition->id] = index->oid;
      only = index->id;
    }
    if (!partition->is_partitioned())
      SQL_RETURN_IF_ERROR(RebuildIndexes(c, partition->id, only, concurrently));
  }
  return {};
}

SqlStatus ReindexMany(Context& c, const parser::ReindexStmt& statement) {
  const std::string& name = statement.name.name;
  SQL_RETURN_IF_ERROR(
      c.host().RequireOwnTransaction(statement.object ? "REINDEX SCHEMA" : "REINDEX DATABASE"));
  if (statement.object) {
    const SchemaDescriptor* schema = c.catalog().FindSchema(name);
    if (schema == nullptr) return {"3F000", "schema " + Quoted(name) + " does not exist"};
    SQL_RETURN_IF_ERROR(c.access().RequireMayAlter(schema->owner, "schema", name));
  } else if (name != c.catalog().database().name) {
    return {"0A000", "can only reindex the currently open database"};
  } else {
    SQL_RETURN_IF_ERROR(c.access().RequireMayAlter(c.catalog().database().owner, "database", name));
  }
  for (const auto& [id, table] : c.catalog().tables()) {
    if (table->is_partitioned() || !c.RequireUserTable(*table).ok()) continue;
    if (statement.object && table->schema != name) continue;
    if (table->has_storage() && !statement.concurrently) SQL_RETURN_IF_ERROR(c.Lock(*table));
    if (table->secondary.empty()) continue;
    SQL_RETURN_IF_ERROR(RebuildIndexes(c, id, IndexId(), statement.concurrently));
  }
  return {};
}

}  // namespace

IndexDescriptor* MutableIndex(TableDescriptor* table, IndexId index) {
  if (table->primary.id == index) return &table->primary;
  return &*std::ranges::find(table->secondary, index, &IndexDescriptor::id);
}

IndexId NextIndexId(TableDescriptor* table) {
  return std::exchange(table->next_index, table->next_index.Next());
}

std::string ChooseIndexName(const Context& c, const TableDescriptor& table,
                            const IndexDescriptor& index, std::string_view label) {
  std::vector<std::string> columns;
  const auto add = [&](const std::string& base) {
    std::string name = base;
    for (int i = 1; std::ranges::find(columns, name) != columns.end(); ++i) {
      name = base + std::to_string(i);
    }
    columns.push_back(std::move(name));
  };
  for (const IndexColumn& key : index.columns) add(KeyName(table, key));
  for (const ColumnId id : index.included) add(table.FindColumn(id)->name);
  if (label == "pkey") columns.clear();
  return ChooseName(table.name, columns, label, [&](const std::string& name) {
    return c.catalog().RelationExists(table.schema, name) || table.FindIndex(name) != nullptr ||
           table.FindConstraint(name) != nullptr;
  });
}

bool IndexUsesColumn(const IndexDescriptor& index, const ColumnDescriptor& column) {
  for (const IndexColumn& key : index.columns) {
    if (key.column == column.id || ReadsColumn(key.expression_sql, column.name)) return true;
  }
  return std::ranges::find(index.included, column.id) != index.included.end() ||
         ReadsColumn(index.predicate_sql, column.name);
}

SqlStatus ResolveIndexTypes(Context& c, const TableDescriptor& table, IndexDescriptor* index) {
  if (index->columns.size() + index->included.size() > kIndexColumnsMax) {
    return {"54011", "cannot use more than 32 columns in an index"};
  }
  if (!index->predicate_sql.empty()) {
    SQL_RETURN_IF_ERROR(
        BindStored(c, index->predicate_sql, {RowExprUse::kIndexPredicate, &table}).status());
  }
  for (IndexColumn& key : index->columns) {
    sql::Type type;
    if (key.column) {
      type = table.FindColumn(key.column)->type();
    } else {
      SQL_ASSIGN_OR_RETURN(const sql::ExprPtr bound,
                           BindStored(c, key.expression_sql, {RowExprUse::kIndex, &table}));
      if (!sql::IsImmutable(*bound)) {
        return {"42P17", "functions in index expression must be marked IMMUTABLE"};
      }
      type = bound->type;
      key.type_oid = type.oid;
      key.typmod = type.typmod;
    }
    if (!sql::IsCollatable(type)) key.collation = 0;
    if (key.collation != 0) type.collation = key.type().collation;
    SQL_RETURN_IF_ERROR(ResolveOperatorClass(c.catalog(), index->method, type, &key.opclass));
    if (HasEntries(*index) && !sql::IsKeyType(type)) {
      return sql::FeatureNotSupported("an index on a column of type " + sql::TypeName(type));
    }
    const bool own_type = !key.column || key.collation != 0;
    key.link = own_type ? std::make_shared<const sql::Type>(std::move(type)) : nullptr;
  }
  return {};
}

// The entries of a unique index are locked too, and an upsert locks them before their row. If an
// UPDATE of an included column wrote them, the two could deadlock, which they do not on PostgreSQL.
SqlStatus ChooseEntryFormat(Context& c, IndexDescriptor* index) {
  if (index->included.empty() || index->unique || !HasEntries(*index)) return {};
  SQL_ASSIGN_OR_RETURN_BASE(const uint32_t level,
                            c.txn()->storage()->LevelInForce(c.txn()->options().quorum_wait));
  index->covering = level >= wire::kLevel3;
  return {};
}

void AddRowId(TableDescriptor* table) {
  ColumnDescriptor column;
  column.id = std::exchange(table->next_column, table->next_column.Next());
  column.name = "rowid";
  column.type_oid = sql::oid::kInt8;
  column.not_null = true;
  column.hidden = true;
  table->primary = IndexDescriptor();
  table->primary.id = NextIndexId(table);
  table->primary.unique = table->primary.primary = true;
  table->primary.columns.push_back({column.id});
  table->columns.push_back(std::move(column));
}

SqlResult<IndexDescriptor> DescribeIndex(Context& c, const TableDescriptor& table,
                                         const parser::CreateIndexStmt& statement) {
  SQL_RETURN_IF_ERROR(CheckMethod(statement));
  IndexDescriptor index;
  index.method = statement.method;
  index.unique = statement.unique;
  index.nulls_not_distinct = statement.nulls_not_distinct;
  if (statement.where != nullptr) {
    SQL_ASSIGN_OR_RETURN(StoredExpr predicate,
                         StoreExpr(c, *statement.where, {RowExprUse::kIndexPredicate, &table}));
    index.predicate_sql = std::move(predicate.sql);
  }
  SQL_RETURN_IF_ERROR(SetOptions(index.method, statement.options, &index.options));
  for (const parser::IndexElement& element : statement.elements) {
    SQL_ASSIGN_OR_RETURN(IndexColumn key, MakeKey(c, table, element));
    index.columns.push_back(std::move(key));
  }
  for (const std::string& name : statement.including) {
    if (table.FindColumn(name) == nullptr) return NoSuchColumn(name);
    index.included.push_back(table.FindColumn(name)->id);
  }
  SQL_RETURN_IF_ERROR(ResolveIndexTypes(c, table, &index));
  SQL_RETURN_IF_ERROR(ChooseEntryFormat(c, &index));
  return index;
}

SqlResult<TablePtr> OpenTableToIndex(Context& c, const parser::CreateIndexStmt& statement) {
  SQL_ASSIGN_OR_RETURN(const Relation relation, c.OpenRelation(statement.table, false));
  if (relation.kind() != ObjectKind::kTable && relation.kind() != ObjectKind::kMaterializedView) {
    return SqlStatus("42809", "cannot create index on relation " + Quoted(relation.name()))
        .WithDetail("This operation is not supported for " + KindName(relation.kind()) + "s.");
  }
  return relation.table;
}

SqlResult<std::optional<IndexDescriptor>> DefineIndex(Context& c, const TableDescriptor& table,
                                                      const parser::CreateIndexStmt& statement) {
  SQL_RETURN_IF_ERROR(c.access().RequireOnSchema(table.schema_oid, catalog::kCreatePrivilege));
  SQL_ASSIGN_OR_RETURN(IndexDescriptor index, DescribeIndex(c, table, statement));
  index.name = statement.name.empty() ? ChooseIndexName(c, table, index, "idx") : statement.name;
  if (table.is_partitioned()) {
    // A definition that cannot be is refused also if its name is taken.
    TableDescriptor indexed = table;
    indexed.secondary.push_back(index);
    SQL_RETURN_IF_ERROR(CheckPartitionedTable(indexed));
  }
  SQL_ASSIGN_OR_RETURN(const bool free,
                       c.CheckNameIsFree(table.schema, index.name, statement.if_not_exists));
  return free ? std::optional(std::move(index)) : std::nullopt;
}

SqlStatus CreateIndex(Context& c, const parser::CreateIndexStmt& statement) {
  if (statement.concurrently) return CreateIndexConcurrently(c, statement);
  SQL_ASSIGN_OR_RETURN(const TablePtr found, OpenTableToIndex(c, statement));
  TableDescriptor table = *found;
  SQL_ASSIGN_OR_RETURN(std::optional<IndexDescriptor> index, DefineIndex(c, table, statement));
  if (!index) return {};
  SQL_RETURN_IF_ERROR(c.RequireNoPendingChecks(table, "CREATE INDEX"));
  index->id = NextIndexId(&table);
  table.secondary.push_back(*std::move(index));
  SQL_RETURN_IF_ERROR(CheckPartitionedTable(table));
  if (statement.table.only) SQL_RETURN_IF_ERROR(KeepToParent(c, *found, &table));
  SQL_RETURN_IF_ERROR(c.Put(&table));
  if (!table.is_partitioned()) return FillIndex(c, table, table.secondary.back());
  return statement.table.only ? SqlStatus() : PassOnToChildren(c, *found);
}

SqlStatus Reindex(Context& c, const parser::ReindexStmt& statement) {
  if (statement.concurrently) {
    SQL_RETURN_IF_ERROR(c.host().RequireOwnTransaction("REINDEX CONCURRENTLY"));
  }
  if (!statement.object || statement.object == ObjectKind::kSchema)
    return ReindexMany(c, statement);
  SQL_ASSIGN_OR_RETURN(const Relation relation, c.OpenRelation(statement.name, false));
  if (statement.object == ObjectKind::kIndex) {
    if (!relation.index) return WrongKind(relation.name(), ObjectKind::kIndex);
  } else if (relation.index || relation.sequence != nullptr || !relation.table->has_storage()) {
    return {"42809", Quoted(relation.name()) + " is not a table or materialized view"};
  } else if (relation.table->secondary.empty() && !relation.table->has_primary_key()) {
    c.Notice("00000", "table " + Quoted(relation.name()) + " has no indexes to reindex");
  }
  if (relation.table->is_partitioned())
    return ReindexPartitions(c, relation, statement.concurrently);
  return RebuildIndexes(c, relation.table->id, relation.index, statement.concurrently);
}

}  // namespace borealis::ddl
