// borealis.as_of, borealis.backtrack and borealis.current_version. The binder finds them under
// these names, although no schema `borealis` is stored.
#include "common/sql/functions_internal.h"
#include "common/sql/history.h"

namespace borealis::sql {
namespace {

SqlResult<HistoryAccess*> HistoryOf(const EvalContext& context) {
  HistoryAccess* history = context.session == nullptr ? nullptr : context.session->History();
  if (history == nullptr) return FeatureNotSupported("reading the past here");
  return history;
}

SqlResult<int64_t> VersionArgument(const TableCall& call, HistoryAccess* history) {
  if (call.args[1].is_null()) return SqlStatus("22004", "the time or version must not be null");
  return history->VersionOf(call.function.args[1], call.args[1]);
}

SqlResult<TableFunctionRowsPtr> OpenAsOf(TableCall& call) {
  SQL_ASSIGN_OR_RETURN(HistoryAccess* const history, HistoryOf(call.context));
  SQL_ASSIGN_OR_RETURN(const int64_t version, VersionArgument(call, history));
  return history->RowsAsOf(call.arg_types[0], version);
}

SqlResult<TableFunctionRowsPtr> OpenBacktrack(TableCall& call) {
  SQL_ASSIGN_OR_RETURN(HistoryAccess* const history, HistoryOf(call.context));
  SQL_ASSIGN_OR_RETURN(const int64_t version, VersionArgument(call, history));
  Datum tables = call.args[0];
  TypeOid type = call.function.args[0];
  // A literal is taken as text: the name of one table, or an array of names.
  if (type == oid::kText && !tables.is_null()) {
    type = tables.string_value().starts_with('{') ? oid::kRegclassArray : oid::kRegclass;
    SQL_ASSIGN_OR_RETURN(tables,
                         TextInput(Type{type}, call.args[0].string_value(), IoOf(call.context)));
  }
  if (type == oid::kRegclass || tables.is_null()) return history->Backtrack({&tables, 1}, version);
  return history->Backtrack(tables.array_value().elements, version);
}

}  // namespace

void RegisterHistoryFunctions(RegistryBuilder* b) {
  using namespace oid;
  b->Stable(
      "borealis.current_version", {}, kInt8, SQL_BODY {
        SQL_ASSIGN_OR_RETURN(HistoryAccess* const history, HistoryOf(call.context));
        SQL_ASSIGN_OR_RETURN(const int64_t version, history->CurrentVersion());
        *out = Datum::Int(version);
        return {};
      });
  for (const TypeOid when : {kTimestamptz, kInt8, kText}) {
    Function& as_of = b->Set("borealis.as_of", {kAnyElement, when}, kAnyElement, OpenAsOf);
    as_of.strict = false;
    as_of.volatility = Volatility::kStable;
    for (const TypeOid tables : {kRegclassArray, kRegclass, kText}) {
      Function& backtrack = b->Table(
          "borealis.backtrack", {tables, when},
          {{"relation", kRegclass}, {"deleted", kInt8}, {"updated", kInt8}, {"inserted", kInt8}},
          OpenBacktrack);
      backtrack.strict = false;
      backtrack.volatility = Volatility::kVolatile;
    }
  }
}

}  // namespace borealis::sql
