// Names the object at an address of pg_depend: pg_describe_object and pg_identify_object.
#include <algorithm>
#include <sstream>

#include "common/sql/system/display_names.h"
#include "common/sql/system/function_support.h"

namespace borealis::sql::objects {
namespace {

using enum ObjectClass;
using Texts = std::vector<std::string>;

// `type` is empty if there is no such object.
struct Identified {
  std::string type;
  std::string description = {};
  std::string identity = {};
  std::string schema = {};
  std::string name = {};  // only if it and the schema say which object it is
};

struct ClassEntry {
  ObjectClass kind;
  std::string_view type;
  std::string_view table;
  std::string_view name_column;
  std::string_view relation_column = {};  // of an object that is part of a relation
};
constexpr ClassEntry kClasses[] = {
    {kSchema, "schema", "pg_namespace", "nspname"},
    {kRole, "role", "pg_roles", "rolname"},
    {kDatabase, "database", "pg_database", "datname"},
    {kTablespace, "tablespace", "pg_tablespace", "spcname"},
    {kLanguage, "language", "pg_language", "lanname"},
    {kExtension, "extension", "pg_extension", "extname"},
    {kPublication, "publication", "pg_publication", "pubname"},
    {kRule, "rule", "pg_rewrite", "rulename", "ev_class"},
    {kTrigger, "trigger", "pg_trigger", "tgname", "tgrelid"},
    {kPolicy, "policy", "pg_policy", "polname", "polrelid"},
};

uint32_t AsOid(const std::string& text) {
  return static_cast<uint32_t>(std::stoul(text));
}

std::string Qualified(const ObjectName& name) {
  return DisplayName({name.schema, name.name, false});
}

class Identifier {
 public:
  explicit Identifier(CatalogLookup* catalog) : catalog_(*catalog) {}

  SqlResult<Identified> Identify(ObjectClass kind, uint32_t oid, int column = 0) {
    if (kind == kRelation) return Relation(oid, column);
    if (kind == kType || kind == kCollation) return InSchema(kind, oid);
    if (kind == kFunction) return Routine(oid);
    if (kind == kConstraint) return Constraint(oid);
    if (kind == kDefault) return Default(oid);
    if (kind == kOperatorClass) return OperatorClass(oid);
    if (kind == kPublicationTable || kind == kPublicationSchema) return Published(kind, oid);
    const auto* const entry = std::ranges::find(kClasses, kind, &ClassEntry::kind);
    if (entry != std::end(kClasses)) return Listed(*entry, oid);
    return FeatureNotSupported("identifying an object of class " +
                               std::to_string(static_cast<uint32_t>(kind)));
  }

 private:
  // Returns no texts if there is no such row.
  SqlResult<Texts> Read(std::string_view table, uint32_t oid,
                        const std::vector<std::string_view>& columns) {
    SQL_ASSIGN_OR_RETURN(const auto rows, catalog_.Select(table, "oid", oid, columns));
    Texts texts;
    for (size_t i = 0; !rows.empty() && i < columns.size(); ++i)
      texts.push_back(rows[0][i].value_or("0"));
    return texts;
  }

  SqlResult<Identified> Listed(const ClassEntry& entry, uint32_t oid) {
    const bool is_part = !entry.relation_column.empty();
    SQL_ASSIGN_OR_RETURN(
        const Texts row,
        Read(entry.table, oid, {entry.name_column, is_part ? entry.relation_column : "oid"}));
    if (row.empty()) return Identified();
    const std::string type(entry.type), described = type + " " + row[0];
    if (!is_part) return Identified{type, described, QuoteIdentifier(row[0]), "", row[0]};
    SQL_ASSIGN_OR_RETURN(const Identified on, Relation(AsOid(row[1]), 0));
    return Identified{type, described + " on " + on.description,
                      QuoteIdentifier(row[0]) + " on " + on.identity};
  }

  SqlResult<Identified> Relation(uint32_t oid, int column) {
    constexpr std::string_view kKinds = "rpiISvmc";
    constexpr const char* kTypes[] = {
        "table",         "table", "index", "index", "sequence", "view", "materialized view",
        "composite type"};
    const auto name = catalog_.NameOf(kRelation, oid);
    SQL_ASSIGN_OR_RETURN(const Texts row, Read("pg_class", oid, {"relkind"}));
    if (!name || row.empty()) return Identified();
    const std::string type = kTypes[kKinds.find(row[0][0])];
    Identified whole{type, type + " " + DisplayName(*name), Qualified(*name), name->schema,
                     name->name};
    if (column == 0) return whole;
    SQL_ASSIGN_OR_RETURN(const auto columns,
                         catalog_.Select("pg_attribute", "attrelid", oid, {"attnum", "attname"}));
    for (const CatalogLookup::TextRow& each : columns) {
      if (each[0] != std::to_string(column)) continue;
      return Identified{type + " column", "column " + *each[1] + " of " + whole.description,
                        whole.identity + "." + QuoteIdentifier(*each[1]), whole.schema, whole.name};
    }
    return Identified();
  }

  // The types that SQL names by key words have no schema.
  SqlResult<std::string> QualifiedType(uint32_t oid) {
    SQL_ASSIGN_OR_RETURN(const Texts row,
                         Read("pg_type", oid, {"typname", "typnamespace", "typelem"}));
    if (row.empty()) return std::string();
    if (row[0].starts_with('_') && row[2] != "0") {
      SQL_ASSIGN_OR_RETURN(const std::string element, QualifiedType(AsOid(row[2])));
      return element + "[]";
    }
    const TypeInfo* const info = FindType(oid);
    if (info != nullptr && oid != oid::kChar && info->sql_name != QuoteIdentifier(info->name))
      return std::string(info->sql_name);
    return Qualified({catalog_.NameOf(kSchema, AsOid(row[1])).value_or(ObjectName()).name, row[0]});
  }

  SqlResult<Identified> InSchema(ObjectClass kind, uint32_t oid) {
    const auto name = catalog_.NameOf(kind, oid);
    if (!name) return Identified();
    if (kind == kCollation)
      return Identified{"collation", "collation " + DisplayName(*name), Qualified(*name),
                        name->schema, name->name};
    SQL_ASSIGN_OR_RETURN(const std::string identity, QualifiedType(oid));
    return Identified{"type", "type " + DisplayType(&catalog_, oid), identity, name->schema,
                      name->name};
  }

  SqlResult<Identified> Routine(uint32_t oid) {
    const auto name = catalog_.NameOf(kFunction, oid);
    SQL_ASSIGN_OR_RETURN(const Texts row, Read("pg_proc", oid, {"prokind", "proargtypes"}));
    if (!name || row.empty()) return Identified();
    std::string shown, qualified;
    std::istringstream types(row[1]);
    for (TypeOid type = 0; types >> type;) {
      SQL_ASSIGN_OR_RETURN(const std::string whole, QualifiedType(type));
      qualified += (qualified.empty() ? "" : ",") + whole;
      shown += (shown.empty() ? "" : ",") + DisplayType(&catalog_, type);
    }
    return Identified{row[0] == "p" ? "procedure" : (row[0] == "a" ? "aggregate" : "function"),
                      "function " + DisplayName(*name) + "(" + shown + ")",
                      Qualified(*name) + "(" + qualified + ")", name->schema};
  }

  SqlResult<Identified> Constraint(uint32_t oid) {
    SQL_ASSIGN_OR_RETURN(const Texts row,
                         Read("pg_constraint", oid, {"conname", "conrelid", "contypid"}));
    if (row.empty()) return Identified();
    const bool of_table = row[1] != "0";
    SQL_ASSIGN_OR_RETURN(const Identified on,
                         of_table ? Relation(AsOid(row[1]), 0) : InSchema(kType, AsOid(row[2])));
    return Identified{of_table ? "table constraint" : "domain constraint",
                      "constraint " + row[0] + (of_table ? " on " + on.description : ""),
                      QuoteIdentifier(row[0]) + " on " + on.identity, on.schema};
  }

  SqlResult<Identified> Default(uint32_t oid) {
    SQL_ASSIGN_OR_RETURN(const Texts row, Read("pg_attrdef", oid, {"adrelid", "adnum"}));
    if (row.empty()) return Identified();
    SQL_ASSIGN_OR_RETURN(const Identified column, Relation(AsOid(row[0]), std::stoi(row[1])));
    return Identified{"default value", "default value for " + column.description,
                      "for " + column.identity};
  }

  SqlResult<Identified> OperatorClass(uint32_t oid) {
    const auto name = catalog_.NameOf(kOperatorClass, oid);
    SQL_ASSIGN_OR_RETURN(const Texts row, Read("pg_opclass", oid, {"opcmethod"}));
    if (!name || row.empty()) return Identified();
    SQL_ASSIGN_OR_RETURN(const Texts method, Read("pg_am", AsOid(row[0]), {"amname"}));
    return Identified{"operator class",
                      "operator class " + DisplayName(*name) + " for access method " + method[0],
                      Qualified(*name) + " USING " + method[0], name->schema, name->name};
  }

  SqlResult<Identified> Published(ObjectClass kind, uint32_t oid) {
    const bool of_table = kind == kPublicationTable;
    SQL_ASSIGN_OR_RETURN(const Texts row,
                         of_table ? Read("pg_publication_rel", oid, {"prrelid", "prpubid"})
                                  : Read("pg_publication_namespace", oid, {"pnnspid", "pnpubid"}));
    if (row.empty()) return Identified();
    SQL_ASSIGN_OR_RETURN(const Identified member,
                         Identify(of_table ? kRelation : kSchema, AsOid(row[0])));
    SQL_ASSIGN_OR_RETURN(const Identified publication, Identify(kPublication, AsOid(row[1])));
    const std::string within = " in " + publication.description;
    return Identified{of_table ? "publication relation" : "publication namespace",
                      "publication of " + member.description + within, member.identity + within};
  }

  CatalogLookup& catalog_;
};

SqlStatus NameObject(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  if (a[0].int_value() == 0) return {};
  SQL_ASSIGN_OR_RETURN(
      const Identified object,
      Identifier(catalog).Identify(ObjectClass{sysinfo::OidOf(a[0])}, sysinfo::OidOf(a[1]),
                                   static_cast<int>(a[2].int_value())));
  const auto text = [](const std::string& s) { return s.empty() ? Datum() : Datum::String(s); };
  const auto quoted = [&](const std::string& s) {
    return text(s.empty() ? s : QuoteIdentifier(s));
  };
  *out = call.function.result == oid::kText
             ? text(object.description)
             : Datum::Record(call.result.definition, {text(object.type), quoted(object.schema),
                                                      quoted(object.name), text(object.identity)});
  return {};
}

}  // namespace
}  // namespace borealis::sql::objects

namespace borealis::sql {

void RegisterObjectFunctions(RegistryBuilder* b) {
  using namespace oid;
  b->Stable("pg_describe_object", {kOid, kOid, kInt4}, kText, objects::NameObject);
  b->Stable("pg_identify_object", {kOid, kOid, kInt4}, kRecord, objects::NameObject).columns = {
      {"type", kText}, {"schema", kText}, {"name", kText}, {"identity", kText}};
}

}  // namespace borealis::sql
