#include "writer-node/ddl/constraints.h"

#include <algorithm>
#include <optional>

#include "writer-node/catalog/inheritance.h"
#include "writer-node/ddl/expressions.h"
#include "writer-node/ddl/foreign_keys.h"
#include "writer-node/ddl/indexes.h"
#include "writer-node/ddl/inheritance.h"
#include "writer-node/ddl/options.h"
#include "writer-node/ddl/rows.h"

namespace borealis::ddl {
namespace {

using parser::ConstraintDef;
using parser::ConstraintKind;

SqlStatus AddCheck(Context& c, TableDescriptor* table, const ConstraintDef& definition,
                   bool is_new) {
  SQL_RETURN_IF_ERROR(c.CheckCancel());
  SQL_ASSIGN_OR_RETURN(StoredExpr stored,
                       StoreExpr(c, *definition.expr, {RowExprUse::kCheck, table}));
  ConstraintDescriptor check;
  check.check_sql = std::move(stored.sql);
  check.columns = ColumnsRead(*stored.bound, *table);
  check.no_inherit = definition.no_inherit;
  check.validated = is_new || !definition.not_valid;
  check.name = definition.name;
  if (check.name.empty()) {
    std::vector<std::string> column;
    if (check.columns.size() == 1) column = {table->FindColumn(check.columns[0])->name};
    check.name = ChooseName(table->name, column, "check", [&](const std::string& name) {
      return table->FindConstraint(name) != nullptr;
    });
  } else if (const auto* other = table->FindConstraint(check.name);
             is_new && other != nullptr && other->local) {
    return {"42710", "check constraint " + Quoted(check.name) + " already exists"};
  }
  return AddOrMergeCheck(c, table, std::move(check), is_new);
}

// Returns the index that a PRIMARY KEY or UNIQUE clause asks for.
SqlResult<IndexDescriptor> DescribeKeyIndex(Context& c, const TableDescriptor& table,
                                            const ConstraintClause& clause) {
  SQL_RETURN_IF_ERROR(c.CheckCancel());
  const ConstraintDef& definition = *clause.definition;
  IndexDescriptor index;
  index.name = definition.name;
  index.unique = true;
  index.primary = definition.kind == ConstraintKind::kPrimaryKey;
  index.nulls_not_distinct = definition.nulls_not_distinct;
  index.deferrable = definition.deferrable;
  const auto missing = [&](const std::string& name) {
    return c.At(definition.location,
                {"42703", "column " + Quoted(name) + " named in key does not exist"});
  };
  for (const std::string& name : clause.columns) {
    const ColumnDescriptor* column = table.FindColumn(name);
    if (column == nullptr) return missing(name);
    if (std::ranges::count(clause.columns, name) > 1) {
      return c.At(definition.location,
                  {"42701", "column " + Quoted(name) + " appears twice in " +
                                (index.primary ? "primary key" : "unique") + " constraint"});
    }
    index.columns.push_back({column->id});
  }
  for (const std::string& name : definition.including) {
    if (table.FindColumn(name) == nullptr) return missing(name);
    index.included.push_back(table.FindColumn(name)->id);
  }
  SQL_RETURN_IF_ERROR(SetOptions("btree", definition.options, &index.options));
  SQL_RETURN_IF_ERROR(ResolveIndexTypes(c, table, &index));
  return index;
}

SqlStatus CheckUsableForConstraint(const TableDescriptor& table, const IndexDescriptor& index) {
  const std::string name = Quoted(index.name);
  if (table.ConstraintOf(index.id) != nullptr) {
    return {"55000", "index " + name + " is already associated with a constraint"};
  }
  if (index.state != catalog::IndexState::kPublic) {
    return {"55000", "index " + name + " is not valid"};
  }
  std::string problem;
  for (size_t i = index.columns.size(); i > 0; --i) {
    const IndexColumn& key = index.columns[i - 1];
    if (key.descending || key.nulls_first || !key.opclass.empty() || key.collation != 0) {
      problem = "index " + name + " column number " + std::to_string(i) +
                " does not have default sorting behavior";
    }
  }
  if (!index.predicate_sql.empty()) problem = name + " is a partial index";
  if (std::ranges::any_of(index.columns, [](const IndexColumn& key) { return !key.column; })) {
    problem = "index " + name + " contains expressions";
  }
  if (!index.unique) problem = name + " is not a unique index";
  if (problem.empty()) return {};
  return SqlStatus("42809", problem)
      .WithDetail("Cannot create a primary key or unique constraint using such an index.");
}

SqlStatus AddKeyUsingIndex(Context& c, TableDescriptor* table, const ConstraintDef& definition,
                           bool is_new) {
  const std::string& name = definition.using_index;
  const IndexDescriptor* found = table->FindIndex(name);
  SqlStatus usable;
  if (is_new) {
    usable = {"0A000", "cannot use an existing index in CREATE TABLE"};
  } else if (found != nullptr) {
    usable = CheckUsableForConstraint(*table, *found);
  } else if (c.catalog().FindIndex(table->schema, name)) {
    usable = {"55000",
              "index " + Quoted(name) + " does not belong to table " + Quoted(table->name)};
  } else {
    usable = {"42704", "index " + Quoted(name) + " does not exist"};
  }
  if (!usable.ok() || found == nullptr) return c.At(definition.location, std::move(usable));
  IndexDescriptor index = *found;
  if (!definition.name.empty() && definition.name != name) {
    c.Notice("00000", "ALTER TABLE / ADD CONSTRAINT USING INDEX will rename index " + Quoted(name) +
                          " to " + Quoted(definition.name));
    index.name = definition.name;
  }
  index.primary = definition.kind == ConstraintKind::kPrimaryKey;
  if (definition.deferrable) {
    // Its entries have another form, which foreign keys cannot use.
    for (const catalog::InboundForeignKey& inbound : c.catalog().ForeignKeysTo(table->id)) {
      if (inbound.child->constraints[inbound.constraint].index != index.id) continue;
      return sql::FeatureNotSupported("making an index deferrable that a foreign key refers to");
    }
    index.deferrable = true;
    index.id = IndexId();
  }
  table->secondary.erase(table->secondary.begin() + (found - table->secondary.data()));
  return AddKeyConstraint(c, table, std::move(index), definition.initially_deferred, false);
}

// Returns the index of `keys` that makes `index` redundant, or null.
IndexDescriptor* FindEqualKey(std::vector<std::pair<IndexDescriptor, bool>>* keys,
                              const IndexDescriptor& index, bool initially_deferred) {
  for (auto& [other, deferred] : *keys) {
    if (other.columns == index.columns && other.included == index.included &&
        other.nulls_not_distinct == index.nulls_not_distinct &&
        other.deferrable == index.deferrable && deferred == initially_deferred) {
      return &other;
    }
  }
  return nullptr;
}

SqlStatus MultiplePrimaryKeys(const TableDescriptor& table) {
  return {"42P16", "multiple primary keys for table " + Quoted(table.name) + " are not allowed"};
}

// Requires that a primary key comes first.
SqlStatus AddKeys(Context& c, TableDescriptor* table, const std::vector<ConstraintClause>& clauses,
                  bool is_new) {
  std::vector<std::pair<IndexDescriptor, bool>> keys;  // with INITIALLY DEFERRED
  for (const ConstraintClause& clause : clauses) {
    const ConstraintDef& definition = *clause.definition;
    const bool primary = definition.kind == ConstraintKind::kPrimaryKey;
    if (!primary && definition.kind != ConstraintKind::kUnique) continue;
    if (primary && !keys.empty()) return c.At(definition.location, MultiplePrimaryKeys(*table));
    if (!definition.using_index.empty()) {
      SQL_RETURN_IF_ERROR(AddKeyUsingIndex(c, table, definition, is_new));
      continue;
    }
    SQL_ASSIGN_OR_RETURN(IndexDescriptor index, DescribeKeyIndex(c, *table, clause));
    IndexDescriptor* equal = FindEqualKey(&keys, index, definition.initially_deferred);
    if (equal == nullptr) {
      keys.emplace_back(std::move(index), definition.initially_deferred);
    } else if (equal->name.empty()) {
      equal->name = index.name;
    }
  }
  if (!table->primary.id && (keys.empty() || !keys[0].first.primary)) AddRowId(table);
  for (auto& [index, deferred] : keys) {
    SQL_RETURN_IF_ERROR(AddKeyConstraint(c, table, std::move(index), deferred, is_new));
  }
  return {};
}

}  // namespace

SqlResult<ConstraintDescriptor*> RequireConstraint(TableDescriptor* table,
                                                   const std::string& name) {
  const auto found = std::ranges::find(table->constraints, name, &ConstraintDescriptor::name);
  if (found != table->constraints.end()) return &*found;
  return SqlStatus("42704", "constraint " + Quoted(name) + " of relation " + Quoted(table->name) +
                                " does not exist");
}

SqlStatus CheckConstraintNameIsFree(const TableDescriptor& table, const std::string& name) {
  if (table.FindConstraint(name) == nullptr) return {};
  return {"42710",
          "constraint " + Quoted(name) + " for relation " + Quoted(table.name) + " already exists"};
}

SqlStatus AddKeyConstraint(Context& c, TableDescriptor* table, IndexDescriptor index,
                           bool initially_deferred, bool is_new) {
  if (index.primary && table->has_primary_key()) return MultiplePrimaryKeys(*table);
  // Rows are stored under their primary key, so two cannot share it even for a moment.
  if (index.primary && index.deferrable)
    return sql::FeatureNotSupported("a deferrable primary key");
  if (index.name.empty())
    index.name = ChooseIndexName(c, *table, index,
                                 index.primary  ? "pkey"
                                 : index.unique ? "key"
                                                : "excl");
  // The catalog may still show an index of this table that the statement has removed.
  const auto same_name = c.catalog().FindIndex(table->schema, index.name);
  if (table->FindIndex(index.name) != nullptr ||
      (!is_new && c.catalog().RelationExists(table->schema, index.name) &&
       (!same_name || same_name->table->id != table->id))) {
    return {"42P07", "relation " + Quoted(index.name) + " already exists"};
  }
  SQL_RETURN_IF_ERROR(CheckConstraintNameIsFree(*table, index.name));
  const TableDescriptor old = *table;
  const bool built = static_cast<bool>(index.id);
  if (!built) {
    SQL_RETURN_IF_ERROR(c.access().RequireOnSchema(table->schema_oid, catalog::kCreatePrivilege));
    index.id = NextIndexId(table);
  }
  ConstraintDescriptor constraint;
  constraint.name = index.name;
  constraint.type = index.primary  ? ConstraintType::kPrimaryKey
                    : index.unique ? ConstraintType::kUnique
                                   : ConstraintType::kExclusion;
  constraint.index = index.id;
  constraint.deferrable = index.deferrable;
  constraint.initially_deferred = initially_deferred;
  for (const IndexColumn& key : index.columns) {
    if (key.column) constraint.columns.push_back(key.column);
  }
  table->constraints.push_back(constraint);
  if (!index.primary) {
    table->secondary.push_back(std::move(index));
    return is_new || built ? SqlStatus() : FillIndex(c, *table, table->secondary.back());
  }
  std::erase_if(table->columns, [](const ColumnDescriptor& column) { return column.hidden; });
  for (const ColumnId id : constraint.columns) {
    table->columns[static_cast<size_t>(table->ColumnPosition(id))].not_null = true;
  }
  table->primary = std::move(index);
  // The rows move to the new key, and the other indexes, whose entries end in it, are built anew.
  return is_new ? SqlStatus() : RewriteTable(c, old, table);
}

SqlResult<IndexId> AddIndexLike(Context& c, const TableDescriptor& source, IndexDescriptor index,
                                TableDescriptor* table, bool is_new) {
  const ConstraintDescriptor* constraint = source.ConstraintOf(index.id);
  index.id = IndexId();
  index.oid = index.parent = 0;
  index.name.clear();
  index.clustered = false;
  for (IndexColumn& key : index.columns) {
    if (key.column) key.column = catalog::SameColumnsIn(source, {key.column}, *table)[0];
  }
  index.included = catalog::SameColumnsIn(source, index.included, *table);
  if (constraint != nullptr) {
    SQL_RETURN_IF_ERROR(
        AddKeyConstraint(c, table, std::move(index), constraint->initially_deferred, is_new));
    return table->constraints.back().index;
  }
  index.id = NextIndexId(table);
  index.name = ChooseIndexName(c, *table, index, "idx");
  table->secondary.push_back(std::move(index));
  if (!is_new) SQL_RETURN_IF_ERROR(FillIndex(c, *table, table->secondary.back()));
  return table->secondary.back().id;
}

SqlStatus AddOrMergeCheck(Context& c, TableDescriptor* table, ConstraintDescriptor check,
                          bool is_new) {
  const auto other = std::ranges::find(table->constraints, check.name, &ConstraintDescriptor::name);
  if (other == table->constraints.end()) {
    if (!is_new && check.validated) SQL_RETURN_IF_ERROR(ValidateCheck(c, *table, check));
    table->constraints.push_back(std::move(check));
    return {};
  }
  const bool may_merge = other->type == ConstraintType::kCheck &&
                         (!check.local || (!other->local && !table->is_partition()));
  SQL_ASSIGN_OR_RETURN(const bool same,
                       IsSameExpression(c, *table, other->check_sql, check.check_sql));
  if (!may_merge || !same) return CheckConstraintNameIsFree(*table, check.name);
  const char* conflict = nullptr;
  if (check.validated && !other->validated) conflict = "NOT VALID";
  if (check.no_inherit) conflict = "inherited";
  if (other->no_inherit) conflict = "non-inherited";
  if (conflict != nullptr) {
    return {"42P17", "constraint " + Quoted(check.name) + " conflicts with " + conflict +
                         " constraint on relation " + Quoted(table->name)};
  }
  c.Notice("00000", "merging constraint " + Quoted(check.name) + " with inherited definition");
  other->local = (other->local || check.local) && !table->is_partition();
  return {};
}

SqlStatus AddConstraints(Context& c, TableDescriptor* table, std::vector<ConstraintClause> clauses,
                         bool is_new) {
  std::stable_partition(clauses.begin(), clauses.end(), [](const ConstraintClause& clause) {
    return clause.definition->kind == ConstraintKind::kPrimaryKey;
  });
  for (const ConstraintClause& clause : clauses) {
    if (clause.definition->kind != ConstraintKind::kCheck) continue;
    SQL_RETURN_IF_ERROR(AddCheck(c, table, *clause.definition, is_new));
  }
  SQL_RETURN_IF_ERROR(AddKeys(c, table, clauses, is_new));
  for (const ConstraintClause& clause : clauses) {
    if (clause.definition->kind != ConstraintKind::kExclusion) continue;
    SQL_RETURN_IF_ERROR(AddExclusion(c, table, *clause.definition, is_new));
  }
  for (const ConstraintClause& clause : clauses) {
    if (clause.definition->kind != ConstraintKind::kForeignKey) continue;
    SQL_RETURN_IF_ERROR(AddForeignKey(c, table, clause, is_new));
  }
  return {};
}

SqlStatus ValidateConstraint(Context& c, const TableDescriptor& table,
                             const ConstraintDescriptor& constraint) {
  if (constraint.type == ConstraintType::kCheck) return ValidateCheck(c, table, constraint);
  const bool self = constraint.ref_table == table.id;
  return ValidateForeignKey(c, table, constraint,
                            self ? table : *c.catalog().FindTable(constraint.ref_table));
}

}  // namespace borealis::ddl
