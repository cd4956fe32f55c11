#include "writer-node/catalog/native_extensions.h"

#include <map>

#include "common/sql/extensions/extension_types.h"
#include "common/sql/functions.h"
#include "common/sql/io.h"

namespace borealis::catalog {
namespace {

// The string functions that ignore case when their arguments are citext.
constexpr std::string_view kCitextFunctions = R"sql(
CREATE FUNCTION strpos(citext, citext) RETURNS int IMMUTABLE STRICT LANGUAGE sql
  AS $$SELECT pg_catalog.strpos(lower($1::text), lower($2::text))$$;
CREATE FUNCTION replace(citext, citext, citext) RETURNS text IMMUTABLE STRICT LANGUAGE sql
  AS $$SELECT CASE WHEN $2::text = '' THEN $1::text ELSE array_to_string(
         pg_catalog.regexp_split_to_array($1::text, $2::text, 'qi'), $3::text) END$$;
CREATE FUNCTION split_part(citext, citext, int) RETURNS text IMMUTABLE STRICT LANGUAGE sql
  AS $$SELECT (pg_catalog.regexp_split_to_array($1::text, $2::text, 'qi'))[$3]$$;
CREATE FUNCTION translate(citext, citext, text) RETURNS text IMMUTABLE STRICT LANGUAGE sql
  AS $$SELECT pg_catalog.translate(pg_catalog.translate($1::text, lower($2::text), $3),
                                   upper($2::text), $3)$$;
CREATE FUNCTION regexp_match(citext, citext, text DEFAULT '') RETURNS text[]
  IMMUTABLE STRICT LANGUAGE sql
  AS $$SELECT pg_catalog.regexp_match($1::text, $2::text, 'i' || $3)$$;
CREATE FUNCTION regexp_matches(citext, citext, text DEFAULT '') RETURNS SETOF text[]
  IMMUTABLE STRICT LANGUAGE sql
  AS $$SELECT pg_catalog.regexp_matches($1::text, $2::text, 'i' || $3)$$;
CREATE FUNCTION regexp_replace(citext, citext, text, text DEFAULT '') RETURNS text
  IMMUTABLE STRICT LANGUAGE sql
  AS $$SELECT pg_catalog.regexp_replace($1::text, $2::text, $3, 'i' || $4)$$;
CREATE FUNCTION regexp_split_to_array(citext, citext, text DEFAULT '') RETURNS text[]
  IMMUTABLE STRICT LANGUAGE sql
  AS $$SELECT pg_catalog.regexp_split_to_array($1::text, $2::text, 'i' || $3)$$;
CREATE FUNCTION regexp_split_to_table(citext, citext, text DEFAULT '') RETURNS SETOF text
  IMMUTABLE STRICT LANGUAGE sql
  AS $$SELECT pg_catalog.regexp_split_to_table($1::text, $2::text, 'i' || $3)$$;
)sql";

constexpr std::string_view kVectorAggregates = R"sql(
CREATE AGGREGATE sum(vector) (sfunc = vector_add, stype = vector);
CREATE AGGREGATE sum(halfvec) (sfunc = halfvec_add, stype = halfvec);
CREATE AGGREGATE avg(vector)
  (sfunc = vector_accum, stype = float8[], initcond = '{0}', finalfunc = vector_avg);
CREATE AGGREGATE avg(halfvec)
  (sfunc = halfvec_accum, stype = float8[], initcond = '{0}', finalfunc = halfvec_avg);
)sql";

std::string DeclareNativeFunction(std::string_view name, const sql::Function& f) {
  constexpr std::string_view kVolatilities[] = {" IMMUTABLE", " STABLE", " VOLATILE"};
  std::string parameters;
  const auto add = [&parameters](const std::string& prefix, sql::TypeOid type) {
    parameters += (parameters.empty() ? "" : ", ") + prefix + sql::FormatType(type);
  };
  for (const sql::TypeOid type : f.args) add("", type);
  for (const sql::OutParameter& out : f.columns)
    add("OUT " + std::string(out.name) + " ", out.type);
  return "CREATE FUNCTION " + sql::QuoteIdentifier(name) + "(" + parameters + ") RETURNS " +
         (f.returns_set ? "SETOF " : "") + sql::FormatType(f.result) +
         std::string(kVolatilities[static_cast<size_t>(f.volatility)]) +
         (f.strict ? " STRICT" : "") + " LANGUAGE internal AS " + sql::QuoteLiteral(f.name) + ";\n";
}

std::map<std::string_view, std::string> MakeNativeScripts() {
  std::map<std::string_view, std::string> scripts = {{"citext", std::string(kCitextFunctions)}};
  for (const sql::Function& f : sql::AllFunctions()) {
    const std::string_view extension = sql::ExtensionOfFunction(f.name);
    if (extension.empty()) continue;
    scripts[extension] += DeclareNativeFunction(f.name.substr(extension.size() + 1), f);
  }
  scripts["vector"] += kVectorAggregates;
  return scripts;
}

}  // namespace

std::string_view NativeExtensionScript(std::string_view extension) {
  static const auto* const scripts = new auto(MakeNativeScripts());
  return scripts->at(extension);
}

std::optional<std::string> SchemaOfBuiltinType(const CatalogSnapshot& catalog, Oid type) {
  const std::string_view name = sql::ExtensionOfType(type);
  if (name.empty()) return "pg_catalog";
  const ExtensionPtr extension = catalog.FindExtension(name);
  if (extension == nullptr) return std::nullopt;
  return catalog.FindSchemaByOid(extension->schema_oid)->name;
}

const sql::TypeInfo* FindBuiltinType(const CatalogSnapshot& catalog, std::string_view schema,
                                     std::string_view name) {
  const sql::TypeInfo* info = sql::FindType(name);
  return info != nullptr && SchemaOfBuiltinType(catalog, info->oid) == schema ? info : nullptr;
}

}  // namespace borealis::catalog
