#include "writer-node/catalog/builtin_extensions.h"

#include <algorithm>
#include <vector>

#include "writer-node/catalog/native_extensions.h"

namespace borealis::catalog {
namespace {

// Their callers need no privilege on the table, so only a superuser may call them at first.
constexpr std::string_view kAmcheckScript = R"sql(
CREATE FUNCTION bt_index_check(index regclass) RETURNS void
  STRICT LANGUAGE internal AS 'amcheck.bt_index_check';
CREATE FUNCTION bt_index_check(index regclass, heapallindexed boolean) RETURNS void
  STRICT LANGUAGE internal AS 'amcheck.bt_index_check';
CREATE FUNCTION bt_index_parent_check(index regclass) RETURNS void
  STRICT LANGUAGE internal AS 'amcheck.bt_index_parent_check';
CREATE FUNCTION bt_index_parent_check(index regclass, heapallindexed boolean) RETURNS void
  STRICT LANGUAGE internal AS 'amcheck.bt_index_parent_check';
CREATE FUNCTION bt_index_parent_check(index regclass, heapallindexed boolean, rootdescend boolean)
  RETURNS void STRICT LANGUAGE internal AS 'amcheck.bt_index_parent_check';
REVOKE ALL ON FUNCTION bt_index_check(regclass), bt_index_check(regclass, boolean),
  bt_index_parent_check(regclass), bt_index_parent_check(regclass, boolean),
  bt_index_parent_check(regclass, boolean, boolean) FROM PUBLIC;
)sql";

BuiltinExtension Native(std::string_view name, std::string_view version, std::string_view comment) {
  return {name, version, comment, NativeExtensionScript(name)};
}

BuiltinExtension OfLevel3(BuiltinExtension extension) {
  extension.needs_level3 = true;
  return extension;
}

}  // namespace

std::span<const BuiltinExtension> BuiltinExtensions() {
  static const auto* const extensions = new std::vector<BuiltinExtension>{
      {"amcheck", "1.3", "checks of indexes against their tables", kAmcheckScript, "", "postgres"},
      {"btree_gin", "1.3", "operator classes of scalar types for GIN"},
      {"btree_gist", "1.7", "operator classes of scalar types for GiST"},
      Native("citext", "1.6", "text that is compared without regard to case"),
      Native("hstore", "1.8", "sets of keys with values"),
      OfLevel3(Native("ltree", "1.2", "paths of labels in a tree")),
      Native("pg_trgm", "1.6", "similarity of texts by trigrams"),
      Native("pgcrypto", "1.3", "digests, password hashes and random values"),
      Native("unaccent", "1.1", "removal of accents"),
      Native("uuid-ossp", "1.1", "generators of UUIDs"),
      OfLevel3(Native("vector", "0.8.0", "vectors and their distances")),
      {"pgaudit", "1.7", "audit log by role and class of statement", "", "", "postgres"},
      {"pg_stat_statements", "1.10",
       "track planning and execution statistics of all SQL statements executed"},
      {"pg_tle", "1.4.0", "Trusted Language Extensions for PostgreSQL", kPgTleScript, kTleSchema,
       "pgtle_admin"},
      // Every database has it, without a descriptor.
      {"plpgsql", "1.0", "PL/pgSQL procedural language", "", "pg_catalog"},
  };
  return *extensions;
}

const BuiltinExtension* FindBuiltinExtension(std::string_view name) {
  const auto all = BuiltinExtensions();
  const auto found = std::ranges::find(all, name, &BuiltinExtension::name);
  return found == all.end() ? nullptr : &*found;
}

}  // namespace borealis::catalog
