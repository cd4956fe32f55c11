#include "writer-node/binder/row_functions.h"

#include <algorithm>

#include "common/base/checksum.h"
#include "common/base/work_context.h"
#include "common/sql/row.h"

namespace borealis::binder {
namespace {

using sql::CallInfo;
using sql::Datum;
using sql::SqlStatus;

constexpr uint32_t kFrozenXid = 2;

sql::SqlResult<RowLocator*> LocatorOf(const CallInfo& call) {
  NoteSharedData();
  auto* const runner = dynamic_cast<LocatingRunner*>(call.context.subplans);
  if (runner == nullptr) return sql::FeatureNotSupported("a system column here");
  return &runner->locator();
}

catalog::Oid TableArgument(const Datum* a) {
  return static_cast<catalog::Oid>(a[0].int_value());
}

template <bool kExactly>
SqlStatus CtidOfKey(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(RowLocator* const locator, LocatorOf(call));
  SQL_ASSIGN_OR_RETURN(const RowLocation location,
                       locator->Locate(TableArgument(a), {a + 1, n - 1}, kExactly));
  *out = location.AsDatum();
  return {};
}

SqlStatus CtidOfMember(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_ASSIGN_OR_RETURN(RowLocator* const locator, LocatorOf(call));
  sql::Row args = locator->KeyOfRow(TableArgument(a), a[1].record_value().fields);
  args.insert(args.begin(), a[0]);
  return CtidOfKey<true>(call, args.data(), args.size(), out);
}

SqlStatus KeyAtCtid(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_ASSIGN_OR_RETURN(RowLocator* const locator, LocatorOf(call));
  SQL_ASSIGN_OR_RETURN(const sql::Row key, locator->KeyAt(TableArgument(a), RowLocation::Of(a[1])));
  if (!key.empty()) *out = key[static_cast<size_t>(a[2].int_value())];
  return {};
}

SqlStatus KeysAtCtids(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_ASSIGN_OR_RETURN(RowLocator* const locator, LocatorOf(call));
  std::vector<Datum> keys;
  for (const Datum& tid : a[1].array_value().elements) {
    if (tid.is_null()) continue;
    SQL_ASSIGN_OR_RETURN(const sql::Row key,
                         locator->KeyAt(TableArgument(a), RowLocation::Of(tid)));
    if (!key.empty()) keys.push_back(key[0]);
  }
  *out = Datum::Array(sql::ElementType(call.result).oid, std::move(keys));
  return {};
}

// Serves kXmin and kOwnXmin.
SqlStatus XminOfRow(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(RowLocator* const locator, LocatorOf(call));
  SQL_ASSIGN_OR_RETURN(const int32_t own, locator->OwnStamp());
  if (n > 0 && a[0].is_null()) return {};
  const int64_t stamp = n == 0 ? own : (a[1].is_null() ? kFrozenXid : a[1].int_value());
  *out = Datum::Int(static_cast<uint32_t>(stamp));
  return {};
}

uint64_t HashOfValues(std::span<const Datum> values, uint64_t seed) {
  Bytes bytes;
  PutU64(&bytes, seed);
  for (const Datum& value : values) sql::EncodeDatum(value, &bytes);
  return Hash64(bytes);
}

SqlStatus XminOfCatalogRow(CallInfo&, const Datum* a, size_t n, Datum* out) {
  if (!a[0].is_null())
    *out = Datum::Int(std::max(static_cast<uint32_t>(HashOfValues({a, n}, 0)), kFrozenXid));
  return {};
}

// The choice is a function of the row, so that each scan of the execution sees the same sample.
SqlStatus IsInSample(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (a[0].is_null()) return {"2202H", "TABLESAMPLE parameter cannot be null"};
  if (a[2].is_null()) return {"2202G", "TABLESAMPLE REPEATABLE parameter cannot be null"};
  const double percent = a[0].double_value();
  if (!(percent >= 0 && percent <= 100))
    return {"2202H", "sample percentage must be between 0 and 100"};
  SQL_ASSIGN_OR_RETURN(RowLocator* const locator, LocatorOf(call));
  const uint64_t hash = HashOfValues({a + 2, n - 2}, a[1].is_true() ? 0 : locator->SampleSeed());
  *out = Datum::Bool(static_cast<double>(hash >> 32) < percent / 100 * 0x1p32);
  return {};
}

sql::Function MakeRowFunction(std::string_view name, sql::TypeOid result, sql::FunctionBody body,
                              bool strict = true) {
  sql::Function made;
  made.name = name;
  made.args = {sql::oid::kAny};
  made.variadic = true;
  made.result = result;
  made.strict = strict;
  made.volatility = sql::Volatility::kStable;
  made.body = body;
  return made;
}

// In the order of RowFunction.
const std::vector<sql::Function>& RowFunctions() {
  using namespace sql::oid;
  static const auto* const functions =
      new std::vector{MakeRowFunction("ctid", kTid, CtidOfKey<true>),
                      MakeRowFunction("ctid", kTid, CtidOfKey<false>),
                      MakeRowFunction("ctid", kTid, CtidOfMember),
                      MakeRowFunction("key_at", kAny, KeyAtCtid),
                      MakeRowFunction("keys_at", kAny, KeysAtCtids),
                      MakeRowFunction("xmin", kXid, XminOfRow, /*strict=*/false),
                      MakeRowFunction("xmin", kXid, XminOfRow),
                      MakeRowFunction("xmin", kXid, XminOfCatalogRow, /*strict=*/false),
                      MakeRowFunction("sampled", kBool, IsInSample, /*strict=*/false)};
  return *functions;
}

}  // namespace

const sql::Function& FunctionOf(RowFunction which) {
  return RowFunctions()[static_cast<size_t>(which)];
}

bool IsRowFunction(const sql::Expr& expr) {
  return std::ranges::any_of(RowFunctions(),
                             [&expr](const sql::Function& f) { return expr.function == &f; });
}

sql::ExprPtr CallOf(RowFunction which, std::vector<sql::ExprPtr> args, const sql::Type& type) {
  const sql::Function& function = FunctionOf(which);
  return sql::MakeCall(&function, std::move(args),
                       function.result == sql::oid::kAny ? type : sql::Type{function.result});
}

}  // namespace borealis::binder
