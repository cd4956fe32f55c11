// Runs the part of CREATE TABLE that INHERITS and PARTITION OF add.
#include <algorithm>
#include <set>

#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/virtual_objects.h"
#include "writer-node/ddl/columns.h"
#include "writer-node/ddl/inheritance.h"
#include "writer-node/ddl/partitions.h"

namespace borealis::ddl {
namespace {

class ColumnMerger {
 public:
  ColumnMerger(Context& c, const parser::CreateTableStmt& statement, TableDescriptor* table)
      : c_(c), statement_(statement), table_(table) {}

  SqlStatus Run(const std::vector<TablePtr>& parents) {
    std::vector<ColumnDescriptor> own = std::exchange(table_->columns, {});
    for (const TablePtr& parent : parents) {
      for (const ColumnDescriptor& column : catalog::VisibleColumns(*parent)) {
        SQL_RETURN_IF_ERROR(AddInherited(column));
      }
    }
    for (ColumnDescriptor& column : own) SQL_RETURN_IF_ERROR(AddOwn(std::move(column)));
    if (conflicting_.empty()) return {};
    const std::string& name = *conflicting_.begin();
    if (!table_->FindColumn(name)->generated_sql.empty()) {
      return {"42611", "column " + Quoted(name) + " inherits conflicting generation expressions"};
    }
    return SqlStatus("42611", "column " + Quoted(name) + " inherits conflicting default values")
        .WithHint("To resolve the conflict, specify a default explicitly.");
  }

 private:
  bool Declares(const std::string& column, parser::ConstraintKind kind) const {
    const auto found = std::ranges::find(statement_.columns, column, &parser::ColumnDef::name);
    return found != statement_.columns.end() &&
           std::ranges::count(found->constraints, kind, &parser::ConstraintDef::kind) > 0;
  }

  SqlStatus AddInherited(const ColumnDescriptor& column) {
    const std::string name = Quoted(column.name);
    if (table_->FindColumn(column.name) == nullptr) {
      return AppendInheritedColumn(table_, column).status();
    }
    c_.Notice("00000", "merging multiple inherited definitions of column " + name);
    SQL_ASSIGN_OR_RETURN(ColumnDescriptor* const merged, RequireColumn(table_, column.name));
    SQL_RETURN_IF_ERROR(CheckSameColumnType(*merged, column, "inherited column " + name));
    if (merged->generated_sql.empty() != column.generated_sql.empty()) {
      return {"42804", "inherited column " + name + " has a generation conflict"};
    }
    merged->not_null |= column.not_null;
    if (merged->default_sql.empty()) merged->default_sql = column.default_sql;
    if (merged->generated_sql != column.generated_sql ||
        (!column.default_sql.empty() && merged->default_sql != column.default_sql)) {
      conflicting_.insert(column.name);
    }
    return {};
  }

  // The column keeps its id, which its sequence knows it by.
  SqlStatus AddOwn(ColumnDescriptor column) {
    const std::string name = Quoted(column.name);
    if (table_->FindColumn(column.name) == nullptr) {
      SQL_ASSIGN_OR_RETURN(ColumnDescriptor* const added,
                           AppendColumn(table_, column.name, column.type()));
      *added = std::move(column);
      return {};
    }
    c_.Notice("00000", "merging column " + name + " with inherited definition");
    SQL_ASSIGN_OR_RETURN(ColumnDescriptor* const merged, RequireColumn(table_, column.name));
    SQL_RETURN_IF_ERROR(CheckSameColumnType(*merged, column, "column " + name));
    const bool has_value = !column.default_sql.empty() || column.identity != 0 ||
                           Declares(column.name, parser::ConstraintKind::kDefault) ||
                           Declares(column.name, parser::ConstraintKind::kGenerated);
    if (has_value && !merged->generated_sql.empty()) {
      return {"42611", "column " + name + " inherits from generated column but specifies a value"};
    }
    if (has_value) {
      conflicting_.erase(column.name);
    } else {
      column.default_sql = merged->default_sql;
      column.generated_sql = merged->generated_sql;
    }
    column.not_null |= merged->not_null;
    column.storage = merged->storage;
    *merged = std::move(column);
    return {};
  }

  Context& c_;
  const parser::CreateTableStmt& statement_;
  TableDescriptor* const table_;
  std::set<std::string> conflicting_;  // the parents give them different defaults
};

}  // namespace

SqlStatus CheckParentKind(const TableDescriptor& parent, const TableDescriptor& table,
                          bool partition) {
  const std::string name = Quoted(parent.name);
  const bool temporary = table.persistence == Persistence::kTemporary;
  const bool parent_temporary = parent.persistence == Persistence::kTemporary;
  if (!partition) {
    if (parent.is_partitioned()) return {"42809", "cannot inherit from partitioned table " + name};
    if (parent.is_partition()) return {"42809", "cannot inherit from partition " + name};
    if (temporary || !parent_temporary) return {};
    return {"42809", "cannot inherit from temporary relation " + name};
  }
  if (temporary != parent_temporary) {
    return {"42809", (temporary ? "cannot make a temporary relation a partition of permanent "
                                : "cannot make a permanent relation a partition of temporary ") +
                         ("relation " + name)};
  }
  return parent.is_partitioned() ? SqlStatus() : SqlStatus("42P17", name + " is not partitioned");
}

SqlResult<std::vector<TablePtr>> OpenParents(Context& c, const parser::CreateTableStmt& statement,
                                             const TableDescriptor& table) {
  if (statement.partition_by && !statement.parents.empty() && !statement.bound) {
    return SqlStatus("42P17", "cannot create partitioned table as inheritance child");
  }
  const LockKind mode =
      statement.bound ? LockKind::kAccessExclusive : LockKind::kShareUpdateExclusive;
  std::vector<TablePtr> parents;
  for (const parser::RelationName& name : statement.parents) {
    SQL_ASSIGN_OR_RETURN(TablePtr parent, LockRelative(c, name, mode));
    if (std::ranges::count(parents, parent) > 0) {
      return SqlStatus(
          "42P07", "relation " + Quoted(parent->name) + " would be inherited from more than once");
    }
    SQL_RETURN_IF_ERROR(CheckParentKind(*parent, table, statement.bound.has_value()));
    parents.push_back(std::move(parent));
  }
  return parents;
}

SqlStatus InheritColumns(Context& c, const parser::CreateTableStmt& statement,
                         const std::vector<TablePtr>& parents, TableDescriptor* table) {
  return parents.empty() ? SqlStatus() : ColumnMerger(c, statement, table).Run(parents);
}

SqlStatus InheritChecks(Context& c, const std::vector<TablePtr>& parents, TableDescriptor* table) {
  for (const TablePtr& parent : parents) {
    table->parents.push_back(parent->id);
    for (const ConstraintDescriptor& check : parent->constraints) {
      if (catalog::FindInheritableCheck(*parent, check.name) == nullptr) continue;
      SQL_RETURN_IF_ERROR(InheritCheck(c, *parent, check, table, /*is_new=*/true));
    }
  }
  return {};
}

SqlStatus StoreChild(Context& c, const parser::CreateTableStmt& statement,
                     const std::vector<TablePtr>& parents, TableDescriptor* table) {
  if (statement.bound) {
    SQL_ASSIGN_OR_RETURN(table->bound, DefineBound(c, *parents[0], table->name, *statement.bound));
    for (ConstraintDescriptor& check : table->constraints) {
      if (catalog::InheritCount(c.catalog(), *table, check) > 0) check.local = false;
    }
    SQL_RETURN_IF_ERROR(AdoptPartition(c, *parents[0], table, /*is_new=*/true));
  }
  SQL_RETURN_IF_ERROR(c.Put(table));
  for (const TablePtr& parent : parents) {
    SQL_RETURN_IF_ERROR(SetChild(c, parent->id, table->id, /*present=*/true));
  }
  if (!statement.bound) return {};
  {
    const ScopedLockMode mode(c, LockKind::kAccessExclusive);
    SQL_RETURN_IF_ERROR(ValidateBounds(c, table->id, /*is_new=*/true));
  }
  SQL_RETURN_IF_ERROR(PassOnForeignKeys(c, parents[0]->id, table->id));
  return LockReferencingTables(c, *table);
}

}  // namespace borealis::ddl
