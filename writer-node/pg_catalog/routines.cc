// Functions, aggregates, operators and casts.
#include "common/sql/aggregates.h"
#include "common/sql/functions.h"
#include "common/sql/type_functions.h"
#include "writer-node/catalog/system_objects.h"
#include "writer-node/pg_catalog/code.h"
#include "writer-node/pg_catalog/row_maker.h"

namespace borealis::catalog {
namespace {

// Returns false, and adds nothing, if the row is not wanted.
bool AddProcedure(RowMaker& rows, Oid oid, std::string_view name,
                  const std::vector<sql::TypeOid>& args, sql::TypeOid result) {
  if (rows.Skips("oid", oid) || rows.Skips("proname", name)) return false;
  rows.Add().Int("oid", oid).Str("proname", name).Str("prosrc", name);
  rows.Int("pronamespace", name.starts_with("_pg_") ? kInformationSchemaOid : kPgCatalogSchemaOid);
  rows.Int("proowner", kBootstrapRoleOid).Int("prolang", kInternalLanguageOid);
  rows.Set("procost", sql::Datum::Double(1)).Char("prokind", 'f').Bool("proisstrict", true);
  rows.Char("provolatile", 'i').Char("proparallel", 's').Int("prorettype", result);
  rows.Count("pronargs", args.size()).Ints("proargtypes", {args.begin(), args.end()});
  const DatabaseDescriptor& database = rows.catalog().database();
  if (!database.system_acls.empty())
    rows.Privileges("proacl", ChangedSystemAcl(database, SystemFunction(name, args)));
  return true;
}

void PgProc(RowMaker& rows) {
  AddUserProcedures(rows);
  for (const sql::TypeFunction& function : sql::TypeFunctions()) {
    if (!AddProcedure(rows, function.oid, function.name, function.args, function.result)) continue;
    rows.Char("provolatile", function.volatility);
  }
  for (const sql::Function& function : sql::AllFunctions()) {
    if (!AddProcedure(rows, function.oid, function.name, function.args, function.result)) continue;
    rows.Bool("proisstrict", function.strict).Bool("proretset", function.returns_set);
    rows.Char("provolatile", "isv"[static_cast<size_t>(function.volatility)]);
    rows.Int("pronargdefaults", function.defaults);
    rows.Strings("proargnames", {function.arg_names.begin(), function.arg_names.end()});
    if (function.variadic) rows.Int("provariadic", function.args.back());
  }
  for (const sql::Aggregate& aggregate : sql::AllAggregates()) {
    if (!AddProcedure(rows, aggregate.oid, aggregate.name, aggregate.args, aggregate.result)) {
      continue;
    }
    rows.Char("prokind", 'a').Bool("proisstrict", false).Str("prosrc", "aggregate_dummy");
  }
}

void PgAggregate(RowMaker& rows) {
  AddUserAggregates(rows);
  for (const sql::Aggregate& aggregate : sql::AllAggregates()) {
    rows.Add().Int("aggfnoid", aggregate.oid).Char("aggkind", static_cast<char>(aggregate.form));
    rows.Int("aggnumdirectargs", aggregate.direct_args).Int("aggtranstype", aggregate.result);
    rows.Char("aggfinalmodify", 'r').Char("aggmfinalmodify", 'r');
  }
}

// Returns the OID of an operator, which is that of its function; 0 if there is none.
Oid OperatorOid(std::string_view op, const std::vector<sql::TypeOid>& args) {
  for (const sql::Function* function : sql::OperatorsNamed(op)) {
    if (function->args == args) return function->oid;
  }
  return 0;
}

void PgOperator(RowMaker& rows) {
  for (const sql::Function& function : sql::AllFunctions()) {
    if (function.op.empty() || rows.Skips("oid", function.oid)) continue;
    const std::vector<sql::TypeOid>& args = function.args;
    rows.Add().Int("oid", function.oid).Str("oprname", function.op).Int("oprcode", function.oid);
    rows.Int("oprnamespace", kPgCatalogSchemaOid).Int("oprowner", kBootstrapRoleOid);
    rows.Char("oprkind", args.size() == 2 ? 'b' : 'l').Int("oprresult", function.result);
    rows.Int("oprleft", args.size() == 2 ? args.front() : 0).Int("oprright", args.back());
    rows.Bool("oprcanmerge", function.op == "=").Bool("oprcanhash", function.op == "=");
    rows.Int("oprcom",
             OperatorOid(sql::CommutedOperator(function.op), {args.rbegin(), args.rend()}));
    rows.Int("oprnegate", OperatorOid(sql::NegatedOperator(function.op), args));
  }
}

void PgCast(RowMaker& rows) {
  // Clients take a cast for built-in if its OID is below kFirstUserOid.
  Oid oid = 10000;
  for (const sql::CastEntry& entry : sql::AllCasts()) {
    rows.Add().Int("oid", oid++).Int("castsource", entry.from).Int("casttarget", entry.to);
    rows.Char("castcontext", "iae"[static_cast<size_t>(entry.context)]);
    rows.Char("castmethod", entry.cast.method == sql::CastMethod::kIo ? 'i' : 'b');
    if (entry.cast.function == nullptr) continue;
    rows.Char("castmethod", 'f').Int("castfunc", entry.cast.function->oid);
  }
}

void PgLanguage(RowMaker& rows) {
  const auto acl = [&rows](Oid language) {
    return ChangedSystemAcl(rows.catalog().database(), SystemLanguage(language));
  };
  rows.Add().Int("oid", kInternalLanguageOid).Str("lanname", "internal");
  rows.Int("lanowner", kBootstrapRoleOid);
  rows.Add()
      .Int("oid", kSqlLanguageOid)
      .Str("lanname", "sql")
      .Int("lanowner", kBootstrapRoleOid)
      .Privileges("lanacl", acl(kSqlLanguageOid))
      .Bool("lanpltrusted", true);
  rows.Add()
      .Int("oid", kPlpgsqlLanguageOid)
      .Str("lanname", "plpgsql")
      .Int("lanowner", kBootstrapRoleOid)
      .Bool("lanpltrusted", true)
      .Privileges("lanacl", acl(kPlpgsqlLanguageOid))
      .Bool("lanispl", true);
}

}  // namespace

std::vector<VirtualSource> RoutineSources() {
  return {
      {"pg_proc", PgProc, {"oid", "proname"}},
      {"pg_aggregate", PgAggregate},
      {"pg_operator", PgOperator, {"oid"}},
      {"pg_cast", PgCast},
      {"pg_language", PgLanguage},
  };
}

}  // namespace borealis::catalog
