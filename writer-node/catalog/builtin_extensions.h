// Lists the extensions that CREATE EXTENSION knows without their being installed first.
#pragma once

#include <span>
#include <string_view>

namespace borealis::catalog {

struct BuiltinExtension {
  std::string_view name;
  std::string_view version;
  std::string_view comment;
  // Runs as the bootstrap superuser, with the extension's schema as the search path. What it
  // creates belongs to the extension. "@extschema@" stands for the schema. A function of LANGUAGE
  // internal gives a name in that schema to a function of the registry (common/sql/registry.h).
  std::string_view script = {};
  std::string_view schema = {};  // if it has to be in a certain one
  // The role whose members may create it. Empty: everybody with CREATE on the database.
  std::string_view role = {};
  bool needs_level3 = false;  // release 0.2 lacks its types
};

// To add one, add its entry in builtin_extensions.cc.
std::span<const BuiltinExtension> BuiltinExtensions();
// Returns null if there is none of that name.
const BuiltinExtension* FindBuiltinExtension(std::string_view name);

// The schema of pg_tle, in which the scripts of Trusted Language Extensions are functions.
inline constexpr std::string_view kTleSchema = "pgtle";

// Defined in pg_tle_script.cc.
extern const std::string_view kPgTleScript;

}  // namespace borealis::catalog
