// Types, collations and operator classes.
#include "common/sql/collation.h"
#include "common/sql/geometry/shapes.h"
#include "common/sql/ranges/range.h"
#include "common/sql/search/configuration.h"
#include "common/sql/type_functions.h"
#include "writer-node/pg_catalog/row_maker.h"

namespace borealis::catalog {
namespace {

// Returns typinput, typoutput, typreceive and typsend.
std::array<uint32_t, 4> IoFunctionsOf(const CatalogSnapshot& catalog, const TypeEntry& type) {
  constexpr std::array<uint32_t, 4> kEnumFunctions = {3506, 3507, 3532, 3533};
  constexpr uint32_t kDomainIn = 2597, kDomainReceive = 2598;
  if (type.builtin != nullptr) return sql::TypeFunctionsOf(*type.builtin);
  if (type.type_type == 'e') return kEnumFunctions;
  if (type.type_type == 'r' || type.type_type == 'm') {
    const sql::BuiltinRange& like = sql::BuiltinRanges().front();
    return sql::TypeFunctionsOf(
        *sql::FindType(type.type_type == 'r' ? like.range : like.multirange));
  }
  if (type.type_type != 'd') {
    const sql::TypeOid like = type.element != 0 ? sql::oid::kTextArray : sql::oid::kRecord;
    return sql::TypeFunctionsOf(*sql::FindType(like));
  }
  const std::optional<TypeEntry> base = FindTypeEntry(catalog, type.stored->base_type_oid);
  std::array<uint32_t, 4> functions = {};
  if (base) functions = IoFunctionsOf(catalog, *base);
  return {kDomainIn, functions[1], kDomainReceive, functions[3]};
}

void AddType(RowMaker& rows, const std::optional<TypeEntry>& found) {
  constexpr Oid kArraySubscriptHandler = 6179;
  if (!found) return;
  const TypeEntry& type = *found;
  rows.Add().Int("oid", type.oid).Str("typname", type.name).Int("typnamespace", type.schema_oid);
  rows.Int("typowner", type.owner).Int("typlen", type.length).Bool("typbyval", type.by_value);
  rows.Char("typtype", type.type_type).Char("typcategory", type.category);
  rows.Bool("typispreferred", type.builtin != nullptr && type.builtin->preferred);
  rows.Bool("typisdefined", true).Int("typtypmod", -1);
  const Oid scalar = type.element != 0 ? type.element : type.oid;
  rows.Char("typdelim", scalar == sql::geometry::Box::kOid ? ';' : ',');
  rows.Int("typelem", type.element).Int("typarray", type.array).Char("typalign", type.align);
  rows.Char("typstorage", type.storage).Int("typcollation", type.collation);
  const auto [input, output, receive, send] = IoFunctionsOf(rows.catalog(), type);
  rows.Int("typinput", input).Int("typoutput", output);
  rows.Int("typreceive", receive).Int("typsend", send);
  if (type.element != 0) rows.Int("typsubscript", kArraySubscriptHandler);
  if (type.table != nullptr) rows.Int("typrelid", type.table->oid);
  if (type.table != nullptr && type.table->kind == RelationKind::kComposite) {
    rows.Privileges("typacl", type.table->acl);
  }
  if (type.stored == nullptr) return;
  const TypeDescriptor& stored = *type.stored;
  const std::string tree = MakeTree(TreeForm::kValue, stored.base_type_oid, stored.default_sql);
  rows.Privileges("typacl", stored.acl).Bool("typnotnull", stored.not_null);
  if (stored.kind != TypeKind::kDomain) return;
  rows.Int("typbasetype", stored.base_type_oid).Int("typtypmod", stored.base_typmod);
  rows.Int("typndims", type.category == 'A' ? 1 : 0);
  rows.NonEmpty("typdefaultbin", tree).Text("typdefault", rows.Expression(tree, 0));
}

void PgType(RowMaker& rows) {
  const CatalogSnapshot& catalog = rows.catalog();
  const auto add = [&](Oid oid) { AddType(rows, FindTypeEntry(catalog, oid)); };
  if (const std::optional<Oid> key = rows.OidKey("oid")) {
    add(*key);
  } else if (const std::optional<std::string_view> name = rows.NameKey("typname")) {
    for (const auto& [oid, schema] : catalog.schemas()) {
      AddType(rows, FindTypeEntry(catalog, schema.name, *name));
    }
  } else {
    for (const sql::TypeInfo& type : sql::AllTypes()) add(type.oid);
    for (const auto& [oid, type] : catalog.types()) {
      add(type->oid);
      add(type->array_oid);
    }
    for (const auto& [id, table] : catalog.tables()) {
      add(table->RowTypeOid());
      add(table->RowArrayOid());
    }
  }
}

void PgEnum(RowMaker& rows) {
  for (const auto& [oid, type] : rows.catalog().types()) {
    if (rows.Skips("enumtypid", type->oid)) continue;
    for (const EnumLabel& label : type->labels) {
      rows.Add().Int("oid", label.oid).Int("enumtypid", type->oid).Str("enumlabel", label.label);
      rows.Set("enumsortorder", sql::Datum::Double(label.sort_order));
    }
  }
}

void AddCollation(RowMaker& rows, const CollationDescriptor& collation) {
  if (rows.Skips("oid", collation.oid) || rows.Skips("collname", collation.name)) return;
  rows.Add().Int("oid", collation.oid).Str("collname", collation.name).Int("collencoding", -1);
  rows.Int("collnamespace", collation.schema_oid).Int("collowner", collation.owner);
  rows.Char("collprovider", collation.provider);
  rows.Bool("collisdeterministic", collation.deterministic);
  if (collation.provider == 'i') rows.Str("colliculocale", collation.locale);
  if (collation.provider != 'c') return;
  rows.Str("collcollate", collation.locale).Str("collctype", collation.locale);
}

void PgCollation(RowMaker& rows) {
  CollationDescriptor builtin;
  builtin.schema_oid = kPgCatalogSchemaOid;
  builtin.oid = sql::kDefaultCollationOid;
  builtin.name = "default";
  builtin.provider = 'd';
  AddCollation(rows, builtin);
  for (const sql::CollationPtr& collation : sql::BuiltinCollations()) {
    if (collation->oid == sql::kDefaultCollationOid || rows.Skips("oid", collation->oid)) continue;
    builtin.oid = collation->oid;
    builtin.name = collation->name;
    builtin.provider = collation->provider;
    builtin.locale = collation->locale;
    AddCollation(rows, builtin);
  }
  for (const auto& [oid, collation] : rows.catalog().collations()) AddCollation(rows, *collation);
}

void PgAm(RowMaker& rows) {
  for (const std::string_view name : {"heap", "btree", "hash", "gist", "gin", "brin", "spgist"}) {
    rows.Add().Int("oid", AccessMethodOid(name)).Str("amname", name);
    rows.Char("amtype", name == "heap" ? 't' : 'i');
  }
}

void PgOpclass(RowMaker& rows) {
  for (const OperatorClassEntry& entry : OperatorClassEntries()) {
    if (rows.Skips("oid", entry.oid) || sql::FindType(entry.type) == nullptr) continue;
    const std::optional<Oid> schema = SchemaOfOperatorClass(rows.catalog(), entry);
    if (!schema) continue;
    rows.Add().Int("oid", entry.oid).Int("opcmethod", AccessMethodOid(entry.method));
    rows.Str("opcname", entry.name).Int("opcnamespace", *schema);
    rows.Int("opcowner", kBootstrapRoleOid).Int("opcfamily", entry.family);
    rows.Int("opcintype", entry.type).Bool("opcdefault", entry.is_default);
  }
}

void AddRange(RowMaker& rows, Oid range, Oid multirange, Oid subtype) {
  const OperatorClassEntry* order = FindOperatorClassEntry(rows.catalog(), "btree", "", subtype);
  rows.Add().Int("rngtypid", range).Int("rngsubtype", subtype).Int("rngmultitypid", multirange);
  rows.Int("rngsubopc", order != nullptr ? order->oid : 0);
}

void PgRange(RowMaker& rows) {
  for (const sql::BuiltinRange& f : sql::BuiltinRanges())
    AddRange(rows, f.range, f.multirange, f.subtype);
  for (const auto& [oid, type] : rows.catalog().types()) {
    if (type->kind != TypeKind::kRange) continue;
    AddRange(rows, oid, type->multirange, type->base_type_oid);
    const TypeEntry base = FindTypeEntry(rows.catalog(), type->base_type_oid).value_or(TypeEntry());
    rows.Int("rngcollation", type->collation != 0 ? type->collation : base.collation);
    rows.Int("rngsubdiff", type->subtype_diff);
  }
}

void PgTsConfig(RowMaker& rows) {
  constexpr Oid kDefaultParser = 3722;
  for (const sql::TsConfiguration& config : sql::TsConfigurations()) {
    rows.Add().Int("oid", config.oid).Str("cfgname", config.name).Int("cfgparser", kDefaultParser);
    rows.Int("cfgnamespace", kPgCatalogSchemaOid).Int("cfgowner", kBootstrapRoleOid);
  }
}

}  // namespace

std::vector<VirtualSource> TypeSources() {
  return {
      {"pg_type", PgType, {"oid", "typname"}},
      {"pg_enum", PgEnum, {"enumtypid"}},
      {"pg_collation", PgCollation, {"oid", "collname"}},
      {"pg_range", PgRange},
      {"pg_ts_config", PgTsConfig},
      {"pg_am", PgAm},
      {"pg_opclass", PgOpclass, {"oid"}},
  };
}

}  // namespace borealis::catalog
