// The helper functions of information_schema, which drivers call too.
#include "common/sql/system/function_support.h"
#include "common/sql/system/type_facts.h"
#include "common/sql/user_types.h"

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

// Returns a field of a row of pg_attribute or pg_type.
SqlResult<Datum> CatalogField(const CallInfo& call, const Datum* a, size_t arg,
                              std::string_view name) {
  const TypeDefinitionPtr row = RecordFields(call.args[arg]->type, a[arg]);
  for (size_t i = 0; i < row->fields.size(); ++i) {
    const Datum& value = a[arg].record_value().fields[i];
    if (row->fields[i].name == name && value.kind() == DatumKind::kInt) return value;
  }
  return SqlStatus("42804", "the arguments of " + std::string(call.function.name) +
                                " must be rows of pg_attribute and pg_type");
}

// Serves _pg_truetypid and _pg_truetypmod: those of the column, or of its domain's base type.
SqlStatus TrueType(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const bool typmod = call.function.result == oid::kInt4;
  SQL_ASSIGN_OR_RETURN(const Datum base, CatalogField(call, a, 1, "typbasetype"));
  SQL_ASSIGN_OR_RETURN(*out, base.int_value() != 0
                                 ? CatalogField(call, a, 1, typmod ? "typtypmod" : "typbasetype")
                                 : CatalogField(call, a, 0, typmod ? "atttypmod" : "atttypid"));
  return {};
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
  b->Add("_pg_truetypid", {oid::kRecord, oid::kRecord}, oid::kOid, sysinfo::TrueType);
  b->Add("_pg_truetypmod", {oid::kRecord, oid::kRecord}, oid::kInt4, sysinfo::TrueType);
  b->Add("_pg_interval_type", {oid::kOid, oid::kInt4}, oid::kText, sysinfo::IntervalTypeFact);
}

}  // namespace borealis::sql
