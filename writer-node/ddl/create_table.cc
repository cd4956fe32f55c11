// Runs CREATE TABLE and CREATE TYPE ... AS (...).
#include <algorithm>
#include <map>

#include "writer-node/ddl/columns.h"
#include "writer-node/ddl/indexes.h"
#include "writer-node/ddl/inheritance.h"
#include "writer-node/ddl/options.h"
#include "writer-node/ddl/partitions.h"
#include "writer-node/ddl/sequences.h"
#include "writer-node/ddl/tables.h"

namespace borealis::ddl {
namespace {

// A LIKE clause whose columns have been copied.
struct LikeSource {
  const parser::LikeClause* clause = nullptr;
  TablePtr table;
  std::map<ColumnId, ColumnId> copies;

  void Translate(std::vector<ColumnId>* ids) const {
    for (ColumnId& id : *ids) id = copies.at(id);
  }
};

SqlResult<LikeSource> CopyColumns(Context& c, const parser::LikeClause& like,
                                  TableDescriptor* table) {
  SqlStatus denied;  // has no position
  const auto may_copy = [&](const Relation& found) -> SqlStatus {
    if (found.index || found.sequence != nullptr) {
      return {"42809", "relation " + Quoted(found.name()) + " is invalid in LIKE clause"};
    }
    if (found.table->kind == RelationKind::kComposite) return {};
    return denied = c.access().RequireOnTable(*found.table, catalog::kSelectPrivilege);
  };
  const auto found = c.LockRelation(like.table, LockKind::kAccessShare, may_copy);
  if (!found.ok()) return denied.ok() ? c.At(like.table.location, found.status()) : denied;
  LikeSource source{&like, found->table, {}};
  for (const ColumnDescriptor& original : source.table->columns) {
    if (original.hidden) continue;
    SQL_ASSIGN_OR_RETURN(ColumnDescriptor * copy,
                         AppendColumn(table, original.name, original.type()));
    source.copies[original.id] = copy->id;
    copy->not_null = original.not_null;
    if (like.defaults) copy->default_sql = original.default_sql;
    if (like.generated) copy->generated_sql = original.generated_sql;
    if (like.comments) copy->comment = original.comment;
    if (!like.identity || original.identity == 0) continue;
    copy->identity = original.identity;
    SQL_RETURN_IF_ERROR(CreateColumnSequence(c, *table, copy, {},
                                             c.catalog().FindSequence(original.sequence).get()));
  }
  return source;
}

SqlStatus CopyIndex(Context& c, const LikeSource& source, IndexDescriptor index,
                    TableDescriptor* table) {
  if (!source.clause->comments) index.comment.clear();
  if (source.table->is_partitioned()) index.state = catalog::IndexState::kPublic;
  return AddIndexLike(c, *source.table, std::move(index), table, /*is_new=*/true).status();
}

SqlStatus CopyConstraints(Context& c, const LikeSource& source, TableDescriptor* table) {
  for (ConstraintDescriptor check : source.table->constraints) {
    if (!source.clause->constraints || check.type != ConstraintType::kCheck) continue;
    check.oid = 0;
    check.local = true;
    check.validated = true;
    if (!source.clause->comments) check.comment.clear();
    source.Translate(&check.columns);
    SQL_RETURN_IF_ERROR(AddOrMergeCheck(c, table, std::move(check), /*is_new=*/true));
  }
  if (!source.clause->indexes) return {};
  if (source.table->has_primary_key()) {
    SQL_RETURN_IF_ERROR(CopyIndex(c, source, source.table->primary, table));
  }
  for (const IndexDescriptor& index : source.table->secondary) {
    SQL_RETURN_IF_ERROR(CopyIndex(c, source, index, table));
  }
  return {};
}

// Returns the LIKE clauses, whose constraints are still to be copied.
SqlResult<std::vector<LikeSource>> DefineColumns(Context& c,
                                                 const parser::CreateTableStmt& statement,
                                                 const std::vector<TablePtr>& parents,
                                                 TableDescriptor* table,
                                                 std::vector<ConstraintClause>* clauses) {
  std::vector<const parser::ColumnDef*> definitions;
  std::vector<LikeSource> sources;
  for (size_t i = 0; i <= statement.columns.size(); ++i) {
    for (const parser::LikeClause& like : statement.likes) {
      if (like.position != i) continue;
      SQL_ASSIGN_OR_RETURN(LikeSource source, CopyColumns(c, like, table));
      sources.push_back(std::move(source));
    }
    if (i == statement.columns.size()) break;
    definitions.push_back(&statement.columns[i]);
    SQL_RETURN_IF_ERROR(DefineColumn(c, table, statement.columns[i], clauses));
  }
  SQL_RETURN_IF_ERROR(InheritColumns(c, statement, parents, table));
  SQL_RETURN_IF_ERROR(DefineGenerated(c, table, definitions));
  return sources;
}

SqlStatus DefineColumnsOfPartition(Context& c, const parser::CreateTableStmt& statement,
                                   const std::vector<TablePtr>& parents, TableDescriptor* table,
                                   std::vector<ConstraintClause>* clauses) {
  SQL_RETURN_IF_ERROR(InheritColumns(c, statement, parents, table));
  for (const parser::ColumnDef& definition : statement.columns) {
    if (std::ranges::count(statement.columns, definition.name, &parser::ColumnDef::name) > 1) {
      return {"42701", "column " + Quoted(definition.name) + " specified more than once"};
    }
    SQL_RETURN_IF_ERROR(DefinePartitionColumn(c, table, definition, clauses));
  }
  return {};
}

}  // namespace

SqlResult<TableDescriptor> NewRelation(Context& c, const Placement& placement,
                                       const std::string& name, RelationKind kind) {
  TableDescriptor table;
  c.Locate(placement, name, &table);
  table.kind = kind;
  table.persistence = placement.persistence;
  SQL_ASSIGN_OR_RETURN_BASE(table.id, c.host().catalog()->NewTableId());
  SQL_ASSIGN_OR_RETURN_BASE(table.oid, c.store().NewOid());
  if (kind != RelationKind::kComposite) {
    table.acl = catalog::InitialAcl(c.catalog(), catalog::AclKind::kRelation, table.schema_oid,
                                    table.owner);
  }
  return table;
}

SqlStatus SetOnCommit(Context& c, parser::OnCommitAction action, TableDescriptor* table) {
  if (action == parser::OnCommitAction::kNone) return {};
  if (table->persistence != Persistence::kTemporary) {
    return {"42P16", "ON COMMIT can only be used on temporary tables"};
  }
  if (action == parser::OnCommitAction::kPreserveRows) return {};
  table->on_commit = action == parser::OnCommitAction::kDrop ? catalog::OnCommit::kDrop
                                                             : catalog::OnCommit::kDeleteRows;
  c.host().RequestOnCommitActions();
  return {};
}

SqlStatus CreateTable(Context& c, const parser::CreateTableStmt& statement) {
  SQL_ASSIGN_OR_RETURN(const Placement placement, c.Place(statement.table));
  const std::string& name = statement.table.name;
  SQL_ASSIGN_OR_RETURN(const bool free,
                       c.CheckNameIsFree(placement.schema, name, statement.if_not_exists));
  if (!free) return {};
  SQL_ASSIGN_OR_RETURN(TableDescriptor table,
                       NewRelation(c, placement, name, RelationKind::kTable));
  SQL_RETURN_IF_ERROR(SetOnCommit(c, statement.on_commit, &table));
  SQL_RETURN_IF_ERROR(SetOptions("table", statement.options, &table.options));
  std::vector<ConstraintClause> clauses;
  SQL_ASSIGN_OR_RETURN(const std::vector<TablePtr> parents, OpenParents(c, statement, table));
  std::vector<LikeSource> sources;
  if (statement.bound) {
    SQL_RETURN_IF_ERROR(DefineColumnsOfPartition(c, statement, parents, &table, &clauses));
  } else {
    SQL_ASSIGN_OR_RETURN(sources, DefineColumns(c, statement, parents, &table, &clauses));
  }
  if (statement.partition_by)
    SQL_RETURN_IF_ERROR(DefinePartitionKey(c, *statement.partition_by, &table));
  SQL_RETURN_IF_ERROR(InheritChecks(c, parents, &table));
  for (const parser::ConstraintDef& definition : statement.constraints) {
    clauses.push_back({&definition, definition.columns});
  }
  std::ranges::stable_sort(
      clauses, {}, [](const ConstraintClause& clause) { return clause.definition->location; });
  for (const LikeSource& source : sources) SQL_RETURN_IF_ERROR(CopyConstraints(c, source, &table));
  // A wait for the name must not hold up the tables that foreign keys reference.
  SQL_RETURN_IF_ERROR(c.Translate(c.store().LockNames(&table)));
  SQL_RETURN_IF_ERROR(AddConstraints(c, &table, std::move(clauses), true));
  SQL_RETURN_IF_ERROR(CheckPartitionedTable(table));
  return parents.empty() ? c.Put(&table) : StoreChild(c, statement, parents, &table);
}

SqlStatus CreateComposite(Context& c, const parser::CreateCompositeStmt& statement) {
  SQL_ASSIGN_OR_RETURN(const Placement placement, c.Place(statement.name));
  const std::string& name = statement.name.name;
  if (c.catalog().FindTable(placement.schema, name) != nullptr) {
    return {"42710", "type " + Quoted(name) + " already exists"};
  }
  SQL_ASSIGN_OR_RETURN(TableDescriptor type,
                       NewRelation(c, placement, name, RelationKind::kComposite));
  for (const parser::ColumnDef& definition : statement.columns) {
    SQL_ASSIGN_OR_RETURN(const sql::Type field, ResolveColumnType(c, definition));
    SQL_RETURN_IF_ERROR(AppendColumn(&type, definition.name, field).status());
  }
  return c.Put(&type);
}

}  // namespace borealis::ddl
