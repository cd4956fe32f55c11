// The types of built-in extensions. Their OIDs are fixed, but a database can name one only after
// CREATE EXTENSION. Their functions are registered as "<extension>.<function>".
#pragma once

#include <string_view>

#include "common/sql/types.h"

namespace borealis::sql {

namespace oid {
inline constexpr TypeOid kCitext = 8000, kCitextArray = 8001;
// Held as a jsonb object whose values are strings or null. That also orders the keys as hstore
// does: by length, then by bytes.
inline constexpr TypeOid kHstore = 8002, kHstoreArray = 8003;
// The array of each of these has the next OID.
inline constexpr TypeOid kVector = 8020, kHalfvec = 8022, kSparsevec = 8024;
inline constexpr TypeOid kLtree = 8026, kLquery = 8028, kLtxtquery = 8030;
}  // namespace oid

// Returns the extension that a built-in type or its array type belongs to; empty if none.
inline std::string_view ExtensionOfType(TypeOid type) {
  if (type == oid::kCitext || type == oid::kCitextArray) return "citext";
  if (type >= oid::kVector && type <= oid::kSparsevec + 1) return "vector";
  if (type >= oid::kLtree && type <= oid::kLtxtquery + 1) return "ltree";
  return type == oid::kHstore || type == oid::kHstoreArray ? "hstore" : "";
}

// Returns the extension that a function of the registry belongs to; empty if none.
inline std::string_view ExtensionOfFunction(std::string_view name) {
  const size_t dot = name.find('.');
  return name.substr(0, dot == std::string_view::npos ? 0 : dot);
}

}  // namespace borealis::sql
