#include "writer-node/catalog/builtin_extensions.h"

#include <algorithm>
#include <vector>

namespace borealis::catalog {

std::span<const BuiltinExtension> BuiltinExtensions() {
  static const auto* const extensions = new std::vector<BuiltinExtension>{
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
