// The views of information_schema that describe schemas, relations, columns and types.
#include <algorithm>
#include <utility>

#include "common/sql/collation.h"
#include "common/sql/functions.h"
#include "common/sql/system/type_facts.h"
#include "writer-node/pg_catalog/information.h"

namespace borealis::catalog {
namespace {

std::string StandardTypeName(const TypeEntry& type) {
  if (type.element != 0) return "ARRAY";
  if (type.builtin == nullptr) return "USER-DEFINED";
  return type.oid == sql::oid::kBpchar ? "character" : std::string(type.builtin->sql_name);
}

void SetTypeFacts(RowMaker& rows, Oid type, int32_t typmod) {
  const sql::TypeFacts facts = sql::FactsOfType(type, typmod);
  rows.Int("character_maximum_length", facts.character_maximum_length);
  rows.Int("character_octet_length", facts.character_octet_length);
  rows.Int("numeric_precision", facts.numeric_precision).Int("numeric_scale", facts.numeric_scale);
  rows.Int("numeric_precision_radix", facts.numeric_precision_radix);
  rows.Int("datetime_precision", facts.datetime_precision);
  rows.Text("interval_type", facts.interval_type);
}

// Sets data_type, the facts that depend on the typmod, the collation and the `udt` columns.
void SetDataType(RowMaker& rows, std::string_view udt, Oid oid, int32_t typmod, Oid collation) {
  const TypeEntry type = FindTypeEntry(rows.catalog(), oid).value_or(TypeEntry());
  rows.Str("data_type", StandardTypeName(type)).Named(udt, type.schema, type.name);
  SetTypeFacts(rows, oid, typmod);
  if (collation == 0 || collation == sql::kDefaultCollationOid) return;
  if (const auto found = FindCollationEntry(rows.catalog(), collation)) {
    rows.Named("collation", found->schema, found->name);
  }
}

const TypeDescriptor* DomainOf(const CatalogSnapshot& catalog, Oid type) {
  const TypePtr found = catalog.FindTypeByOid(type);
  const bool domain = found != nullptr && found->oid == type && found->kind == TypeKind::kDomain;
  return domain ? found.get() : nullptr;
}

std::vector<int> WritableColumns(const RowMaker& rows, const TableDescriptor& table) {
  if (rows.lookup() == nullptr) return {};
  return rows.lookup()->WritableColumns(table.oid).value_or(std::vector<int>());
}

void Schemata(RowMaker& rows) {
  for (const auto& [oid, schema] : rows.catalog().schemas()) {
    if (!rows.ActsAs(schema.owner) && !rows.Holds(sql::ObjectClass::kSchema, oid, "UC")) continue;
    rows.Add().Str("catalog_name", rows.catalog().database().name).Str("schema_name", schema.name);
    rows.Str("schema_owner", rows.RoleName(schema.owner));
  }
}

void Tables(RowMaker& rows) {
  ForEachTable(rows, "", "table_name", [&rows](const TableDescriptor& table) {
    if (!IsStandardTable(rows, table) || !MaySee(rows, table)) return;
    const bool view = RelationKindOf(table) == 'v';
    const bool temporary = table.persistence == Persistence::kTemporary;
    rows.Add().Named("table", table.schema, table.name);
    rows.Str("table_type", temporary ? "LOCAL TEMPORARY" : (view ? "VIEW" : "BASE TABLE"));
    rows.YesNo("is_insertable_into", !view || !WritableColumns(rows, table).empty());
    rows.YesNo("is_typed", false);
  });
}

void SetIdentity(RowMaker& rows, const ColumnDescriptor& column) {
  rows.YesNo("is_identity", column.identity != 0).YesNo("identity_cycle", false);
  const SequencePtr sequence = rows.catalog().FindSequence(column.sequence);
  if (column.identity == 0 || sequence == nullptr) return;
  rows.Str("identity_generation", column.identity == 'a' ? "ALWAYS" : "BY DEFAULT");
  rows.Str("identity_start", std::to_string(sequence->start));
  rows.Str("identity_increment", std::to_string(sequence->increment));
  rows.Str("identity_maximum", std::to_string(sequence->max_value));
  rows.Str("identity_minimum", std::to_string(sequence->min_value));
  rows.YesNo("identity_cycle", sequence->cycle);
}

void AddColumnRow(RowMaker& rows, const TableDescriptor& table, const ColumnDescriptor& column) {
  const TypeDescriptor* domain = DomainOf(rows.catalog(), column.type_oid);
  const int16_t number = table.AttNum(column.id);
  const bool generated = !column.generated_sql.empty();
  rows.Add().Named("table", table.schema, table.name).Str("column_name", column.name);
  rows.Int("ordinal_position", number).Str("dtd_identifier", std::to_string(number));
  rows.Text(generated ? "generation_expression" : "column_default",
            rows.Expression(DefaultTree(column), table.oid));
  rows.YesNo("is_nullable", !column.not_null && (domain == nullptr || !domain->not_null));
  SetDataType(rows, "udt", domain != nullptr ? domain->base_type_oid : column.type_oid,
              domain != nullptr ? domain->base_typmod : column.typmod,
              ColumnCollation(rows.catalog(), column));
  if (domain != nullptr) rows.Named("domain", domain->schema, domain->name);
  SetIdentity(rows, column);
  rows.Str("is_generated", generated ? "ALWAYS" : "NEVER").YesNo("is_self_referencing", false);
}

// Visits the columns of tables and views that the user may know of.
void ForEachStandardColumn(
    RowMaker& rows, std::string_view name_column,
    const std::function<void(const TableDescriptor&, const ColumnDescriptor&)>& visit) {
  ForEachTable(rows, "", name_column, [&](const TableDescriptor& table) {
    if (!IsStandardTable(rows, table)) return;
    const bool all = rows.ActsAs(table.owner);
    for (const ColumnDescriptor& column : VisibleColumns(table)) {
      if (all || MaySeeColumn(rows, table, column.id)) visit(table, column);
    }
  });
}

void Columns(RowMaker& rows) {
  Oid last = 0;
  std::vector<int> writable;
  ForEachStandardColumn(rows, "table_name", [&](const auto& table, const auto& column) {
    if (std::exchange(last, table.oid) != table.oid) writable = WritableColumns(rows, table);
    AddColumnRow(rows, table, column);
    rows.YesNo("is_updatable", std::ranges::binary_search(writable, table.AttNum(column.id)));
  });
}

void ElementTypes(RowMaker& rows) {
  ForEachStandardColumn(rows, "object_name", [&rows](const auto& table, const auto& column) {
    const std::optional<TypeEntry> type = FindTypeEntry(rows.catalog(), column.type_oid);
    if (!type || type->element == 0) return;
    const std::string number = std::to_string(table.AttNum(column.id));
    rows.Add().Named("object", table.schema, table.name).Str("object_type", "TABLE");
    rows.Str("collection_type_identifier", number).Str("dtd_identifier", "a" + number);
    const TypeEntry element = FindTypeEntry(rows.catalog(), type->element).value_or(TypeEntry());
    rows.Str("data_type", StandardTypeName(element)).Named("udt", element.schema, element.name);
  });
}

// Serves column_udt_usage and column_domain_usage, which list the columns of the user's types.
void ColumnTypeUsage(RowMaker& rows) {
  const bool domains = rows.Has("domain_name");
  ForEachTable(rows, "", "table_name", [&](const TableDescriptor& table) {
    if (!IsStandardTable(rows, table)) return;
    for (const ColumnDescriptor& column : VisibleColumns(table)) {
      const TypeDescriptor* domain = DomainOf(rows.catalog(), column.type_oid);
      if (domains && domain == nullptr) continue;
      const bool base = !domains && domain != nullptr;
      const auto type =
          FindTypeEntry(rows.catalog(), base ? domain->base_type_oid : column.type_oid);
      if (!type || !rows.ActsAs(type->owner)) continue;
      rows.Add().Named(domains ? "domain" : "udt", type->schema, type->name);
      rows.Named("table", table.schema, table.name).Str("column_name", column.name);
    }
  });
}

void ColumnColumnUsage(RowMaker& rows) {
  ForEachStandardColumn(rows, "table_name", [&rows](const auto& table, const auto& generated) {
    if (generated.generated_sql.empty() || !rows.ActsAs(table.owner)) return;
    if (rows.lookup() == nullptr) return;
    const auto references = rows.lookup()->References(DefaultTree(generated), table.oid);
    if (!references.ok()) return rows.Fail(references.status());
    for (const ColumnDescriptor& column : VisibleColumns(table)) {
      for (const sql::ObjectAddress& address : *references) {
        if (address.column != table.AttNum(column.id)) continue;
        rows.Add().Named("table", table.schema, table.name).Str("column_name", column.name);
        rows.Str("dependent_column", generated.name);
      }
    }
  });
}

void Views(RowMaker& rows) {
  ForEachTable(rows, "", "table_name", [&rows](const TableDescriptor& view) {
    if (RelationKindOf(view) != 'v' || !IsStandardTable(rows, view) || !MaySee(rows, view)) return;
    rows.Add().Named("table", view.schema, view.name).Str("check_option", "NONE");
    if (rows.ActsAs(view.owner)) {
      rows.Text("view_definition", rows.Definition(sql::DefinitionKind::kView, view.oid));
    }
    for (const NamedValue& option : view.options) {
      if (option.name != "check_option") continue;
      rows.Str("check_option", option.value == "local" ? "LOCAL" : "CASCADED");
    }
    const bool writable = !WritableColumns(rows, view).empty();
    rows.YesNo("is_updatable", writable).YesNo("is_insertable_into", writable);
    const auto has_trigger = [&](uint32_t event) {
      return std::ranges::any_of(view.triggers, [event](const TriggerDescriptor& trigger) {
        return (trigger.type & kTriggerInstead) != 0 && (trigger.type & event) != 0;
      });
    };
    rows.YesNo("is_trigger_updatable", has_trigger(kTriggerOnUpdate));
    rows.YesNo("is_trigger_deletable", has_trigger(kTriggerOnDelete));
    rows.YesNo("is_trigger_insertable_into", has_trigger(kTriggerOnInsert));
  });
}

// Serves view_table_usage and view_column_usage.
void ViewUsage(RowMaker& rows) {
  for (const auto& [id, view] : rows.catalog().tables()) {
    if (!view->is_view()) continue;
    std::map<std::pair<Oid, std::string>, TablePtr> used;
    for (const ViewRelation& relation : view->view.relations) {
      const TablePtr table = rows.catalog().FindTableByOid(relation.oid);
      if (table == nullptr || table->is_virtual || !rows.ActsAs(table->owner)) continue;
      if (!rows.Has("column_name")) used[{table->oid, ""}] = table;
      for (const ViewColumn& column : relation.columns) {
        if (!column.used || !rows.Has("column_name")) continue;
        used[{table->oid, table->FindColumn(column.id)->name}] = table;
      }
    }
    for (const auto& [key, table] : used) {
      rows.Add().Named("view", view->schema, view->name).Named("table", table->schema, table->name);
      if (!key.second.empty()) rows.Str("column_name", key.second);
    }
  }
}

void Sequences(RowMaker& rows) {
  for (const auto& [id, sequence] : rows.catalog().sequences()) {
    const TablePtr table = rows.catalog().FindTable(sequence->owned_by_table);
    const auto* column = table != nullptr ? table->FindColumn(sequence->owned_by_column) : nullptr;
    if (column != nullptr && column->identity != 0) continue;
    if (rows.IsOtherTemporarySchema(sequence->schema_oid) ||
        !rows.Holds(sql::ObjectClass::kRelation, sequence->oid, "rwU")) {
      continue;
    }
    rows.Add().Named("sequence", sequence->schema, sequence->name);
    rows.Str("data_type", sql::FormatType(sequence->type_oid)).Int("numeric_scale", 0);
    rows.Int("numeric_precision", sql::FactsOfType(sequence->type_oid, -1).numeric_precision);
    rows.Int("numeric_precision_radix", 2).Str("start_value", std::to_string(sequence->start));
    rows.Str("minimum_value", std::to_string(sequence->min_value));
    rows.Str("maximum_value", std::to_string(sequence->max_value));
    rows.Str("increment", std::to_string(sequence->increment));
    rows.YesNo("cycle_option", sequence->cycle);
  }
}

// Serves domains and domain_udt_usage.
void Domains(RowMaker& rows) {
  for (const auto& [oid, domain] : rows.catalog().types()) {
    if (domain->kind != TypeKind::kDomain || !rows.Holds(sql::ObjectClass::kType, oid, "U"))
      continue;
    rows.Add().Named("domain", domain->schema, domain->name);
    if (!rows.Has("data_type")) {
      const auto base = FindTypeEntry(rows.catalog(), domain->base_type_oid).value_or(TypeEntry());
      rows.Named("udt", base.schema, base.name);
      continue;
    }
    SetDataType(rows, "udt", domain->base_type_oid, domain->base_typmod, domain->collation);
    const std::string tree = MakeTree(TreeForm::kValue, domain->base_type_oid, domain->default_sql);
    rows.Text("domain_default", rows.Expression(tree, 0)).Str("dtd_identifier", "1");
  }
}

bool IsUsableComposite(const RowMaker& rows, const TableDescriptor& type) {
  return type.kind == RelationKind::kComposite &&
         (rows.ActsAs(type.owner) || rows.Holds(sql::ObjectClass::kType, type.RowTypeOid(), "U"));
}

void UserDefinedTypes(RowMaker& rows) {
  for (const auto& [id, type] : rows.catalog().tables()) {
    if (!IsUsableComposite(rows, *type)) continue;
    rows.Add().Named("user_defined_type", type->schema, type->name);
    rows.Str("user_defined_type_category", "STRUCTURED").YesNo("is_instantiable", true);
  }
}

void Attributes(RowMaker& rows) {
  for (const auto& [id, type] : rows.catalog().tables()) {
    if (!IsUsableComposite(rows, *type)) continue;
    for (const ColumnDescriptor& field : VisibleColumns(*type)) {
      const int16_t number = type->AttNum(field.id);
      rows.Add().Named("udt", type->schema, type->name).Str("attribute_name", field.name);
      rows.Int("ordinal_position", number).Str("dtd_identifier", std::to_string(number));
      rows.YesNo("is_nullable", true).YesNo("is_derived_reference_attribute", false);
      SetDataType(rows, "attribute_udt", field.type_oid, field.typmod, field.collation);
    }
  }
}

// Serves collations and collation_character_set_applicability.
void Collations(RowMaker& rows) {
  const auto add = [&rows](std::string_view schema, std::string_view name) {
    rows.Add().Named("collation", schema, name);
    if (rows.Has("pad_attribute")) rows.Str("pad_attribute", "NO PAD");
    if (rows.Has("character_set_name")) rows.Str("character_set_name", "UTF8");
  };
  add("pg_catalog", "default");
  for (const sql::CollationPtr& collation : sql::BuiltinCollations()) {
    if (collation->oid != sql::kDefaultCollationOid) add(collation->schema, collation->name);
  }
  for (const auto& [oid, stored] : rows.catalog().collations()) add(stored->schema, stored->name);
}

void CharacterSets(RowMaker& rows) {
  rows.Add().Str("character_set_name", "UTF8").Str("character_repertoire", "UCS");
  rows.Str("form_of_use", "UTF8").Str("default_collate_catalog", rows.catalog().database().name);
}

void CatalogName(RowMaker& rows) {
  rows.Add().Str("catalog_name", rows.catalog().database().name);
}

// Serves routines and parameters.
void Routines(RowMaker& rows) {
  const auto set_type = [&rows](std::string_view udt, Oid oid) {
    const TypeEntry type = FindTypeEntry(rows.catalog(), oid).value_or(TypeEntry());
    rows.Str("data_type", StandardTypeName(type)).Named(udt, type.schema, type.name);
  };
  for (const sql::Function& function : sql::AllFunctions()) {
    if (function.name.starts_with("_pg_")) continue;
    const std::string specific = std::string(function.name) + "_" + std::to_string(function.oid);
    if (rows.Has("routine_name")) {
      rows.Add().Named("specific", "pg_catalog", specific).Str("routine_type", "FUNCTION");
      rows.Named("routine", "pg_catalog", function.name).Str("routine_body", "EXTERNAL");
      rows.Str("external_language", "INTERNAL").Str("security_type", "INVOKER");
      rows.YesNo("is_deterministic", function.volatility == sql::Volatility::kImmutable);
      rows.YesNo("is_null_call", function.strict).Str("dtd_identifier", "0");
      set_type("type_udt", function.result);
      continue;
    }
    for (size_t i = 0; i < function.args.size(); ++i) {
      rows.Add().Named("specific", "pg_catalog", specific).Count("ordinal_position", i + 1);
      rows.Str("parameter_mode", "IN").YesNo("is_result", false).YesNo("as_locator", false);
      set_type("udt", function.args[i]);
    }
  }
}

}  // namespace

std::vector<VirtualSource> InformationTableSources() {
  return {
      {"schemata", Schemata},
      {"tables", Tables, {"table_name", "table_schema"}},
      {"columns", Columns, {"table_name", "table_schema"}},
      {"element_types", ElementTypes, {"object_name"}},
      {"column_udt_usage", ColumnTypeUsage, {"table_name"}},
      {"column_domain_usage", ColumnTypeUsage, {"table_name"}},
      {"column_column_usage", ColumnColumnUsage, {"table_name"}},
      {"views", Views, {"table_name", "table_schema"}},
      {"view_table_usage", ViewUsage},
      {"view_column_usage", ViewUsage},
      {"sequences", Sequences},
      {"domains", Domains},
      {"domain_udt_usage", Domains},
      {"user_defined_types", UserDefinedTypes},
      {"attributes", Attributes},
      {"collations", Collations},
      {"collation_character_set_applicability", Collations},
      {"character_sets", CharacterSets},
      {"information_schema_catalog_name", CatalogName},
      {"routines", Routines},
      {"parameters", Routines},
  };
}

}  // namespace borealis::catalog
