// Small functions that belong to the type system: collations, OID vectors and the
// arithmetic of pg_lsn.
#include "common/sql/collation.h"
#include "common/sql/functions_internal.h"
#include "common/sql/types/core_types.h"

namespace borealis::sql {
namespace {

SqlStatus CollationFor(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const Expr& arg = *call.args[0];
  if (!IsCollatable(arg.type)) {
    return SqlStatus("42804", "collations are not supported by type " + TypeName(arg.type));
  }
  if (arg.collation_conflict) return {};
  const std::string fallback = arg.type.oid == oid::kName ? "C" : "default";
  *out =
      Datum::String(QuoteIdentifier(call.collation != nullptr ? call.collation->name : fallback));
  return {};
}

SqlStatus OidVectorTypes(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  std::string text;
  for (const Datum& type : a[0].array_value().elements) {
    if (!text.empty()) text += ", ";
    TextOutput({oid::kRegtype, -1}, type, &text, IoOf(call.context));
  }
  *out = Datum::String(text);
  return {};
}

SqlStatus NameConcatOid(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const std::string suffix = "_" + std::to_string(a[1].int_value());
  *out = Datum::String(std::string(ClipUtf8(a[0].string_value(), 63 - suffix.size())) + suffix);
  return {};
}

SqlStatus SubtractLsn(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const auto number = [](const Datum& lsn) {
    return Numeric::Parse(
               std::to_string(static_cast<uint64_t>(ReadBigEndian(lsn.string_value(), false))))
        .value();
  };
  SQL_ASSIGN_OR_RETURN(const Numeric difference, Numeric::Subtract(number(a[0]), number(a[1])));
  *out = Datum::Of(difference);
  return {};
}

}  // namespace

void RegisterTypeSupport(RegistryBuilder* b) {
  b->Stable("pg_collation_for", {oid::kAny}, oid::kText, CollationFor).strict = false;
  b->Stable("oidvectortypes", {oid::kOidVector}, oid::kText, OidVectorTypes);
  b->Add("nameconcatoid", {oid::kName, oid::kOid}, oid::kName, NameConcatOid);
  b->Op("-", "pg_lsn_mi", {oid::kPgLsn, oid::kPgLsn}, oid::kNumeric, SubtractLsn);
  b->Add("pg_wal_lsn_diff", {oid::kPgLsn, oid::kPgLsn}, oid::kNumeric, SubtractLsn);
}

}  // namespace borealis::sql
