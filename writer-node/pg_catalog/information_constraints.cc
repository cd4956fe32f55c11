// The views of information_schema that describe constraints.
#include <set>
#include <tuple>

#include "writer-node/pg_catalog/information.h"

namespace borealis::catalog {
namespace {

// SELECT alone does not show a table's constraints.
constexpr std::string_view kConstraintPrivileges = "awdDxt";

void ForEachConstraint(
    RowMaker& rows, std::string_view name_column,
    const std::function<void(const TableDescriptor&, const ConstraintDescriptor&)>& visit) {
  ForEachTable(rows, "", name_column, [&](const TableDescriptor& table) {
    if (table.constraints.empty() || rows.IsOtherTemporarySchema(table.schema_oid)) return;
    for (const ConstraintDescriptor& constraint : table.constraints) {
      if (constraint.type == ConstraintType::kExclusion) continue;
      if (!rows.Skips("constraint_name", constraint.name)) visit(table, constraint);
    }
  });
}

// The standard regards NOT NULL as a check constraint.
std::string NotNullName(const TableDescriptor& table, const ColumnDescriptor& column) {
  return std::to_string(table.schema_oid) + "_" + std::to_string(table.oid) + "_" +
         std::to_string(table.AttNum(column.id)) + "_not_null";
}

std::string_view ConstraintTypeName(ConstraintType type) {
  if (type == ConstraintType::kPrimaryKey) return "PRIMARY KEY";
  if (type == ConstraintType::kForeignKey) return "FOREIGN KEY";
  return type == ConstraintType::kUnique ? "UNIQUE" : "CHECK";
}

void TableConstraints(RowMaker& rows) {
  ForEachTable(rows, "", "table_name", [&rows](const TableDescriptor& table) {
    if (table.is_virtual || table.kind != RelationKind::kTable || !IsStandardTable(rows, table) ||
        !MaySee(rows, table, kConstraintPrivileges)) {
      return;
    }
    const auto add = [&](std::string_view name, const ConstraintDescriptor& constraint) {
      rows.Add().Named("constraint", table.schema, name).Named("table", table.schema, table.name);
      rows.Str("constraint_type", ConstraintTypeName(constraint.type)).YesNo("enforced", true);
      rows.YesNo("is_deferrable", constraint.deferrable);
      rows.YesNo("initially_deferred", constraint.initially_deferred);
      if (constraint.type != ConstraintType::kUnique) return;
      rows.YesNo("nulls_distinct", !table.FindIndex(constraint.index)->nulls_not_distinct);
    };
    for (const ConstraintDescriptor& constraint : table.constraints) {
      if (constraint.type != ConstraintType::kTrigger &&
          constraint.type != ConstraintType::kExclusion)
        add(constraint.name, constraint);
    }
    for (const ColumnDescriptor& column : VisibleColumns(table)) {
      if (column.not_null) add(NotNullName(table, column), ConstraintDescriptor());
    }
  });
}

std::optional<int64_t> PositionInReferencedKey(const CatalogSnapshot& catalog,
                                               const ConstraintDescriptor& key, size_t at) {
  if (key.type != ConstraintType::kForeignKey) return std::nullopt;
  const TablePtr parent = catalog.FindTable(key.ref_table);
  const IndexDescriptor* index = parent != nullptr ? parent->FindIndex(key.index) : nullptr;
  for (size_t i = 0; index != nullptr && i < index->columns.size(); ++i) {
    if (index->columns[i].column == key.ref_columns[at]) return static_cast<int64_t>(i) + 1;
  }
  return std::nullopt;
}

void KeyColumnUsage(RowMaker& rows) {
  ForEachConstraint(rows, "table_name", [&rows](const auto& table, const auto& key) {
    if (key.type == ConstraintType::kCheck) return;
    for (size_t i = 0; i < key.columns.size(); ++i) {
      if (!MaySeeColumn(rows, table, key.columns[i])) continue;
      rows.Add().Named("constraint", table.schema, key.name).Count("ordinal_position", i + 1);
      rows.Named("table", table.schema, table.name);
      rows.Str("column_name", table.FindColumn(key.columns[i])->name);
      rows.Int("position_in_unique_constraint", PositionInReferencedKey(rows.catalog(), key, i));
    }
  });
}

// Serves constraint_column_usage and constraint_table_usage. A foreign key uses the table that it
// references.
void ConstraintUsage(RowMaker& rows) {
  ForEachConstraint(rows, "", [&rows](const TableDescriptor& table, const auto& constraint) {
    const bool foreign = constraint.type == ConstraintType::kForeignKey;
    const TableDescriptor* used =
        foreign ? rows.catalog().FindTable(constraint.ref_table).get() : &table;
    if (used == nullptr || !rows.ActsAs(used->owner)) return;
    const auto add = [&] {
      rows.Add().Named("table", used->schema, used->name);
      rows.Named("constraint", table.schema, constraint.name);
    };
    if (!rows.Has("column_name")) {
      if (constraint.type != ConstraintType::kCheck && constraint.type != ConstraintType::kTrigger)
        add();
      return;
    }
    for (const ColumnId column : foreign ? constraint.ref_columns : constraint.columns) {
      add();
      rows.Str("column_name", used->FindColumn(column)->name);
    }
  });
}

void ReferentialConstraints(RowMaker& rows) {
  ForEachConstraint(rows, "", [&rows](const TableDescriptor& table, const auto& key) {
    if (key.type != ConstraintType::kForeignKey || !MaySee(rows, table, kConstraintPrivileges)) {
      return;
    }
    rows.Add().Named("constraint", table.schema, key.name);
    rows.Str("match_option", key.match_full ? "FULL" : "NONE");
    rows.Str("update_rule", ForeignKeyActionName(key.on_update));
    rows.Str("delete_rule", ForeignKeyActionName(key.on_delete));
    const TablePtr parent = rows.catalog().FindTable(key.ref_table);
    if (const auto* unique = parent != nullptr ? parent->ConstraintOf(key.index) : nullptr) {
      rows.Named("unique_constraint", parent->schema, unique->name);
    }
  });
}

void AddCheckClause(RowMaker& rows, std::string_view schema, std::string_view name, Oid oid) {
  if (rows.Skips("constraint_name", name)) return;
  rows.Add().Named("constraint", schema, name);
  const std::optional<std::string> text = rows.Definition(sql::DefinitionKind::kConstraint, oid);
  if (text) rows.Str("check_clause", text->substr(sizeof "CHECK"));
}

void CheckConstraints(RowMaker& rows) {
  // An inherited check has one row in each schema.
  std::set<std::tuple<Oid, std::string, std::string>> seen;
  for (const auto& [id, table] : rows.catalog().tables()) {
    if (table->kind != RelationKind::kTable || !rows.ActsAs(table->owner)) continue;
    for (const ConstraintDescriptor& check : table->constraints) {
      if (check.type != ConstraintType::kCheck) continue;
      if (!seen.emplace(table->schema_oid, check.name, check.check_sql).second) continue;
      AddCheckClause(rows, table->schema, check.name, check.oid);
    }
    for (const ColumnDescriptor& column : VisibleColumns(*table)) {
      if (!column.not_null) continue;
      rows.Add().Named("constraint", table->schema, NotNullName(*table, column));
      rows.Str("check_clause", column.name + " IS NOT NULL");
    }
  }
  for (const auto& [oid, domain] : rows.catalog().types()) {
    if (!rows.ActsAs(domain->owner)) continue;
    for (const DomainCheck& check : domain->checks) {
      AddCheckClause(rows, domain->schema, check.name, check.oid);
    }
  }
}

void DomainConstraints(RowMaker& rows) {
  for (const auto& [oid, domain] : rows.catalog().types()) {
    if (!rows.Holds(sql::ObjectClass::kType, oid, "U")) continue;
    for (const DomainCheck& check : domain->checks) {
      rows.Add().Named("constraint", domain->schema, check.name);
      rows.Named("domain", domain->schema, domain->name);
      rows.YesNo("is_deferrable", false).YesNo("initially_deferred", false);
    }
  }
}

}  // namespace

std::vector<VirtualSource> InformationConstraintSources() {
  return {
      {"table_constraints", TableConstraints, {"table_name"}},
      {"key_column_usage", KeyColumnUsage, {"table_name", "constraint_name"}},
      {"constraint_column_usage", ConstraintUsage, {"constraint_name"}},
      {"constraint_table_usage", ConstraintUsage, {"constraint_name"}},
      {"referential_constraints", ReferentialConstraints, {"constraint_name"}},
      {"check_constraints", CheckConstraints},
      {"domain_constraints", DomainConstraints},
  };
}

}  // namespace borealis::catalog
