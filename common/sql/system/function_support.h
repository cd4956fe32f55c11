// Helpers that the bodies of the system information functions share.
#pragma once

#include <optional>
#include <string>

#include "common/sql/catalog_lookup.h"
#include "common/sql/functions_internal.h"

// Declares `catalog`, the session's CatalogLookup, in a function body.
// NOLINTBEGIN(bugprone-macro-parentheses): the argument is a name to declare.
#define SQL_CATALOG_OR_RETURN(catalog)                                             \
  CatalogLookup* const catalog =                                                   \
      call.context.session != nullptr ? call.context.session->Catalog() : nullptr; \
  if (catalog == nullptr)                                                          \
  return FeatureNotSupported("function " + std::string(call.function.name) + " here")
// NOLINTEND(bugprone-macro-parentheses)

namespace borealis::sql::sysinfo {

inline uint32_t OidOf(const Datum& value) {
  return static_cast<uint32_t>(value.int_value());
}

// Each sets a function's result. An empty optional is NULL.
inline SqlStatus ReturnText(std::string_view text, Datum* out) {
  *out = Datum::String(text);
  return {};
}
inline SqlStatus ReturnOptional(const std::optional<std::string>& text, Datum* out) {
  return text ? ReturnText(*text, out) : SqlStatus();
}
inline SqlStatus ReturnInt(std::optional<int64_t> value, Datum* out) {
  if (value) *out = Datum::Int(*value);
  return {};
}
inline SqlStatus ReturnBool(std::optional<bool> value, Datum* out) {
  if (value) *out = Datum::Bool(*value);
  return {};
}

// Returns the attnum of a relation's column. Fails with 42703.
SqlResult<int> RequireColumn(CatalogLookup& catalog, uint32_t relation, std::string_view column);

}  // namespace borealis::sql::sysinfo
