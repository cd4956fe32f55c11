// The helper functions of information_schema, which drivers call too.
#include "common/sql/system/function_support.h"
#include "common/sql/system/type_facts.h"

namespace borealis::sql::sysinfo {
namespace {

template <std::optional<int64_t> TypeFacts::*kFact>
SqlStatus NumericFact(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  return ReturnInt(FactsOfType(OidOf(a[0]), static_cast<int32_t>(a[1].int_value())).*kFact, out);
}

SqlStatus IntervalTypeFact(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  return ReturnOptional(
      FactsOfType(OidOf(a[0]), static_cast<int32_t>(a[1].int_value())).interval_type, out);
}

}  // namespace
}  // namespace borealis::sql::sysinfo

namespace borealis::sql {

void RegisterInformationFunctions(RegistryBuilder* b) {
  using sysinfo::NumericFact;
  const auto add = [b](std::string_view name, FunctionBody body) {
    b->Add(name, {oid::kOid, oid::kInt4}, oid::kInt4, body);
  };
  add("_pg_char_max_length", NumericFact<&TypeFacts::character_maximum_length>);
  add("_pg_char_octet_length", NumericFact<&TypeFacts::character_octet_length>);
  add("_pg_numeric_precision", NumericFact<&TypeFacts::numeric_precision>);
  add("_pg_numeric_precision_radix", NumericFact<&TypeFacts::numeric_precision_radix>);
  add("_pg_numeric_scale", NumericFact<&TypeFacts::numeric_scale>);
  add("_pg_datetime_precision", NumericFact<&TypeFacts::datetime_precision>);
  b->Add("_pg_interval_type", {oid::kOid, oid::kInt4}, oid::kText, sysinfo::IntervalTypeFact);
}

}  // namespace borealis::sql
