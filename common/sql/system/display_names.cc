#include "common/sql/system/display_names.h"

#include "common/sql/extensions/extension_types.h"
#include "common/sql/io.h"
#include "common/sql/types/object_names.h"

namespace borealis::sql {
namespace {

constexpr TypeOid kFirstCreatedTypeOid = 10000;

}  // namespace

SqlResult<uint32_t> RequireRelation(CatalogLookup& catalog, uint32_t role, std::string_view text) {
  SQL_ASSIGN_OR_RETURN(const std::vector<std::string> parts, SplitQualifiedName(text));
  if (parts.size() > 1) {
    const std::string& name = parts[parts.size() - 2];
    const std::optional<uint32_t> schema = catalog.Find(ObjectClass::kSchema, {name});
    if (schema && catalog.HasPrivilege(role, ObjectClass::kSchema, *schema, 0, 'U', false) == false)
      return SqlStatus("42501", "permission denied for schema " + name);
  }
  if (const auto found = catalog.Find(ObjectClass::kRelation, parts)) return *found;
  if (parts.size() == 2 && !catalog.Find(ObjectClass::kSchema, {parts[0]})) {
    return SqlStatus("3F000", "schema \"" + parts[0] + "\" does not exist");
  }
  std::string joined;
  for (const std::string& part : parts) joined += (joined.empty() ? "" : ".") + part;
  return SqlStatus("42P01", "relation \"" + joined + "\" does not exist");
}

std::string DisplayName(const ObjectName& name) {
  if (name.visible || name.schema.empty()) return QuoteIdentifier(name.name);
  return QuoteIdentifier(name.schema) + "." + QuoteIdentifier(name.name);
}

std::string DisplayType(CatalogLookup* catalog, TypeOid type, int32_t typmod) {
  if (catalog == nullptr || (type < kFirstCreatedTypeOid && ExtensionOfType(type).empty())) {
    return FormatType(type, typmod);
  }
  const auto rows = catalog->Select("pg_type", "oid", type, {"typelem"});
  if (!rows.ok() || rows->empty()) return "???";
  const auto element = static_cast<TypeOid>(std::stoul(rows->front()[0].value_or("0")));
  const auto name = catalog->NameOf(ObjectClass::kType, element != 0 ? element : type);
  if (!name) return "???";
  // Of the types of extensions, only vectors have a modifier: their dimensions.
  const bool sized = typmod >= 0 && ExtensionOfType(type) == "vector";
  return DisplayName(*name) + (sized ? "(" + std::to_string(typmod) + ")" : "") +
         (element != 0 ? "[]" : "");
}

}  // namespace borealis::sql
