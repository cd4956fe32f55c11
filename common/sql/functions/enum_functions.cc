// The functions of enums (section 9.10 of PostgreSQL's manual). They go by the type of their
// argument, whose value may be null.
#include "common/sql/registry.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

SqlStatus EnumEnd(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const std::vector<EnumLabel>& labels = call.result.definition->labels;
  if (labels.empty()) {
    return SqlStatus("55000", "enum " + TypeName(call.result) + " contains no values");
  }
  *out = Datum::String((call.function.name == "enum_first" ? labels.front() : labels.back()).key);
  return {};
}

SqlStatus EnumRange(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const Type type = ElementType(call.result);
  std::vector<Datum> values;
  for (const EnumLabel& label : type.definition->labels) {
    if (n == 2 && !a[0].is_null() && label.key < a[0].string_value()) continue;
    if (n == 2 && !a[1].is_null() && label.key > a[1].string_value()) break;
    values.push_back(Datum::String(label.key));
  }
  *out = Datum::Array(type.oid, std::move(values));
  return {};
}

}  // namespace

void RegisterEnumFunctions(RegistryBuilder* b) {
  constexpr TypeOid kEnum = oid::kAnyEnum;
  b->Stable("enum_first", {kEnum}, kEnum, EnumEnd).strict = false;
  b->Stable("enum_last", {kEnum}, kEnum, EnumEnd).strict = false;
  b->Stable("enum_range", {kEnum}, oid::kAnyArray, EnumRange).strict = false;
  b->Stable("enum_range", {kEnum, kEnum}, oid::kAnyArray, EnumRange).strict = false;
}

}  // namespace borealis::sql
