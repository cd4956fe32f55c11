// Runs CREATE COLLATION.
#include <map>

#include "common/sql/collation.h"
#include "writer-node/binder/bind_ddl.h"
#include "writer-node/ddl/types.h"

namespace borealis::ddl {
namespace {

SqlResult<sql::Collation> CollationOfOptions(const Context& c,
                                             const std::vector<parser::Option>& options) {
  std::map<std::string, std::string> given;
  for (const parser::Option& option : options) {
    const std::string& name = option.name;
    if (name != "provider" && name != "locale" && name != "lc_collate" && name != "lc_ctype" &&
        name != "deterministic" && name != "version") {
      return c.At(option.location,
                  {"42601", "collation attribute " + Quoted(name) + " not recognized"});
    }
    if (!given.emplace(name, option.value.value_or("true")).second) {
      return c.At(option.location, {"42601", "conflicting or redundant options"});
    }
  }
  sql::Collation collation;
  const std::string provider = given.contains("provider") ? given["provider"] : "libc";
  if (provider != "icu" && provider != "libc") {
    return SqlStatus("42P17", "unrecognized collation provider: " + provider);
  }
  collation.provider = provider == "icu" ? 'i' : 'c';
  if (!given.contains("locale") && (provider == "icu" || !given.contains("lc_collate"))) {
    return SqlStatus("42P17", "parameter " + Quoted(provider == "icu" ? "locale" : "lc_collate") +
                                  " must be specified");
  }
  if (given["lc_collate"] != given["lc_ctype"]) {
    return sql::FeatureNotSupported("a collation whose LC_COLLATE and LC_CTYPE differ");
  }
  collation.locale = given.contains("locale") ? given["locale"] : given["lc_collate"];
  const std::string& deterministic = given["deterministic"];
  collation.deterministic =
      deterministic != "false" && deterministic != "off" && deterministic != "0";
  if (collation.deterministic && !deterministic.empty() && deterministic != "true" &&
      deterministic != "on" && deterministic != "1") {
    return SqlStatus("42601", "deterministic requires a Boolean value");
  }
  if (!collation.deterministic && provider != "icu") {
    return SqlStatus("0A000", "nondeterministic collations not supported with this provider");
  }
  return collation;
}

}  // namespace

SqlResult<catalog::CollationPtr> OpenCollation(Context& c, const parser::RelationName& name,
                                               bool missing_ok) {
  SQL_ASSIGN_OR_RETURN(const std::vector<std::string> schemas, c.SchemasFor(name, missing_ok));
  for (const std::string& schema : schemas) {
    catalog::CollationPtr found = c.catalog().FindCollation(schema, name.name);
    if (found == nullptr) continue;
    SQL_RETURN_IF_ERROR(c.access().RequireMayAlter(found->owner, "collation", name.name));
    return found;
  }
  if (missing_ok) return catalog::CollationPtr();
  return SqlStatus("42704", "collation " + Quoted(NameAsWritten(name)) +
                                " for encoding \"UTF8\" does not exist");
}

SqlStatus CreateCollation(Context& c, const parser::CreateCollationStmt& statement) {
  SQL_ASSIGN_OR_RETURN(const Placement placement, c.Place(statement.name));
  sql::CollationPtr model;
  if (statement.from.empty()) {
    SQL_ASSIGN_OR_RETURN(sql::Collation wanted, CollationOfOptions(c, statement.options));
    SQL_ASSIGN_OR_RETURN(model, sql::MakeCollation(std::move(wanted)));
  } else {
    if (statement.options.size() > 1) return {"42601", "conflicting or redundant options"};
    SQL_ASSIGN_OR_RETURN(model, binder::BindCollation(statement.from, c.options()));
    if (model == nullptr) return {"42P17", "collation \"default\" cannot be copied"};
  }
  if (c.catalog().FindCollation(placement.schema, statement.name.name) != nullptr) {
    const std::string message = "collation " + Quoted(statement.name.name) + " already exists";
    if (!statement.if_not_exists) return {"42710", message};
    c.Notice("42710", message + ", skipping");
    return {};
  }
  catalog::CollationDescriptor collation;
  c.Locate(placement, statement.name.name, &collation);
  collation.provider = model->provider;
  collation.locale = model->locale;
  collation.deterministic = model->deterministic;
  return c.Put(&collation);
}

}  // namespace borealis::ddl
