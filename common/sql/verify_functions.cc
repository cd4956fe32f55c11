// borealis.check_table, and the functions of the extension amcheck.
#include "common/sql/functions_internal.h"
#include "common/sql/history.h"
#include "common/sql/table_check.h"

namespace borealis::sql {
namespace {

SqlResult<TableCheckAccess*> TableChecksOf(const EvalContext& context) {
  HistoryAccess* history = context.session == nullptr ? nullptr : context.session->History();
  if (history == nullptr) return FeatureNotSupported("checking a table here");
  return &history->Checks();
}

SqlResult<TableFunctionRowsPtr> OpenCheckTable(TableCall& call) {
  // No rows would say that all is well.
  if (call.args[0].is_null()) return SqlStatus("22004", "the table to check must not be null");
  SQL_ASSIGN_OR_RETURN(TableCheckAccess* const checks, TableChecksOf(call.context));
  return checks->CheckTable(static_cast<uint32_t>(call.args[0].int_value()));
}

// The third argument, rootdescend, asks for nothing more: entries are not stored in a tree of
// pages.
template <bool kBlocksWriters>
SqlStatus CheckBtreeIndex(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(TableCheckAccess* const checks, TableChecksOf(call.context));
  SQL_RETURN_IF_ERROR(
      checks->CheckIndex({.index = static_cast<uint32_t>(a[0].int_value()),
                          .routine = call.function.schema.empty() ? 0 : call.function.oid,
                          .all_rows_indexed = n > 1 && a[1].bool_value(),
                          .blocks_writers = kBlocksWriters}));
  *out = Datum::String("");
  return {};
}

}  // namespace

bool IsIndexCheck(const Function& function) {
  return function.body == CheckBtreeIndex<false> || function.body == CheckBtreeIndex<true>;
}

void RegisterVerifyFunctions(RegistryBuilder* b) {
  using namespace oid;
  Function& check = b->Table("borealis.check_table", {kRegclass},
                             {{"relation", kRegclass},
                              {"problem", kText},
                              {"object", kText},
                              {"key", kText},
                              {"detail", kText}},
                             OpenCheckTable);
  check.strict = false;
  check.volatility = Volatility::kVolatile;
  for (std::vector<TypeOid> args = {kRegclass}; args.size() <= 3; args.push_back(kBool)) {
    if (args.size() < 3) b->Volatile("amcheck.bt_index_check", args, kVoid, CheckBtreeIndex<false>);
    b->Volatile("amcheck.bt_index_parent_check", args, kVoid, CheckBtreeIndex<true>);
  }
}

}  // namespace borealis::sql
