#include "writer-node/ddl/operator_classes.h"

#include <string_view>

#include "common/sql/extensions/extension_types.h"
#include "writer-node/ddl/names.h"

namespace borealis::ddl {
namespace {

// A class that is not the default of its type. The default ones are named after the type.
struct OperatorClass {
  std::string_view method;
  std::string_view name;
  std::string_view family;
  std::string_view extension = {};  // that has to be installed
};

constexpr OperatorClass kOperatorClasses[] = {
    {"btree", "text_pattern_ops", "text"},
    {"btree", "varchar_pattern_ops", "text"},
    {"btree", "varchar_ops", "text"},
    {"btree", "bpchar_pattern_ops", "bpchar"},
    {"btree", "cidr_ops", "inet"},
    {"hash", "text_pattern_ops", "text"},
    {"hash", "varchar_pattern_ops", "text"},
    {"hash", "varchar_ops", "text"},
    {"hash", "bpchar_pattern_ops", "bpchar"},
    {"hash", "cidr_ops", "inet"},
    {"gin", "jsonb_path_ops", "jsonb"},
    {"gist", "inet_ops", "inet"},
    {"spgist", "kd_point_ops", "point"},
    {"gin", "gin_trgm_ops", "text", "pg_trgm"},
    {"gist", "gist_trgm_ops", "text", "pg_trgm"},
};

// Returns the name of the type whose classes serve this one.
std::string FamilyOf(const sql::Type& type) {
  const sql::TypeInfo& info = *sql::FindType(sql::BaseType(type));
  if (info.category == sql::TypeCategory::kArray) return "array";
  if (info.category == sql::TypeCategory::kEnum) return "enum";
  if (info.category == sql::TypeCategory::kComposite) return "record";
  if (info.type_type == 'r') return "range";
  if (info.type_type == 'm') return "multirange";
  if (info.oid == sql::oid::kVarchar) return "text";
  return info.oid == sql::oid::kCidr ? "inet" : std::string(info.name);
}

// Indexes on shapes have no entries.
std::string ShapeClass(const std::string& method, const std::string& family) {
  if (method == "brin") return family == "box" ? "box_inclusion_ops" : "";
  if (method != "gist" && method != "spgist") return "";
  if (family == "point") return method == "gist" ? "point_ops" : "quad_point_ops";
  if (family == "polygon") return "poly_ops";
  return family == "box" || (family == "circle" && method == "gist") ? family + "_ops" : "";
}

// Returns "" if there is none.
std::string DefaultClass(const std::string& method, const sql::Type& type) {
  const std::string family = FamilyOf(type);
  const bool container = family == "array" || family == "jsonb" || family == "tsvector";
  const bool range = family == "range";
  if (sql::FindType(sql::BaseType(type))->category == sql::TypeCategory{'G'})
    return ShapeClass(method, family);
  if (method == "gin") return container ? family + "_ops" : "";
  if (method == "spgist")
    return family == "text" || family == "inet" || range ? family + "_ops" : "";
  if (method == "gist") {
    return family.ends_with("range") || family.starts_with("ts") ? family + "_ops" : "";
  }
  if (!sql::IsOrdered(type)) return "";
  if (method != "brin") return family + "_ops";
  if (container || family == "enum" || family == "record" || family == "bool") return "";
  return family + (family == "inet" || range ? "_inclusion_ops" : "_minmax_ops");
}

// Returns the default class that an installed extension adds; "" if there is none.
std::string ExtensionClass(const catalog::CatalogSnapshot& catalog, const std::string& method,
                           const sql::Type& type) {
  if (method != "gin" && method != "gist") return "";
  const std::string family = FamilyOf(type);
  if (family == "hstore") return method + "_hstore_ops";
  if (method == "gist" && family == "ltree") return "gist_ltree_ops";
  if (method == "gist" && sql::ElementType(type).oid == sql::oid::kLtree) return "gist__ltree_ops";
  const bool scalar =
      sql::IsOrdered(type) && family != "array" && family != "record" && family != "jsonb";
  if (!scalar || catalog.FindExtension("btree_" + method) == nullptr) return "";
  return (method == "gist" ? "gist_" : "") + family + "_ops";
}

bool IsDefaultOfSomeType(const std::string& method, const std::string& name) {
  for (const sql::TypeInfo& info : sql::AllTypes()) {
    if (DefaultClass(method, sql::Type{info.oid}) == name) return true;
  }
  return false;
}

}  // namespace

sql::SqlStatus ResolveOperatorClass(const catalog::CatalogSnapshot& catalog,
                                    const std::string& method, const sql::Type& type,
                                    std::string* name) {
  std::string standard = DefaultClass(method, type);
  if (standard.empty()) standard = ExtensionClass(catalog, method, type);
  if (name->empty() && standard.empty()) {
    return sql::SqlStatus("42704", "data type " + sql::TypeName(type) +
                                       " has no default operator class for access method " +
                                       Quoted(method))
        .WithHint(
            "You must specify an operator class for the index or define a default operator class "
            "for the data type.");
  }
  if (*name == standard) name->clear();
  if (name->empty()) return {};
  bool exists = IsDefaultOfSomeType(method, *name);
  for (const OperatorClass& known : kOperatorClasses) {
    if (known.method != method || known.name != *name) continue;
    if (!known.extension.empty() && catalog.FindExtension(known.extension) == nullptr) continue;
    if (known.family == FamilyOf(type)) return {};
    exists = true;
  }
  if (exists) {
    return {"42804", "operator class " + Quoted(*name) + " does not accept data type " +
                         sql::TypeName(type)};
  }
  return {"42704", "operator class " + Quoted(*name) + " does not exist for access method " +
                       Quoted(method)};
}

}  // namespace borealis::ddl
