// The comparison operators of every type that has an order.
#include <algorithm>
#include <functional>

#include "common/sql/collation.h"
#include "common/sql/functions_internal.h"
#include "common/sql/ranges/range.h"
#include "common/sql/row.h"
#include "common/sql/types/core_types.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

using namespace oid;

SqlStatus NoComparison(const Function& f, const Type& type) {
  const bool equality = f.op == "=" || f.op == "<>";
  return SqlStatus("42883", std::string("could not identify ") +
                                (equality ? "an equality operator" : "a comparison function") +
                                " for type " + TypeName(type));
}

// Orders the stored forms, so that only identical values are equal. Null comes last.
int CompareImages(const Datum& a, const Datum& b) {
  if (a.is_null() || b.is_null()) return (a.is_null() ? 1 : 0) - (b.is_null() ? 1 : 0);
  if (a.kind() == DatumKind::kString) return a.string_value().compare(b.string_value());
  Bytes images[2];
  for (const size_t i : {0, 1}) {
    const Datum& value = i == 0 ? a : b;
    if (value.kind() == DatumKind::kInt) {
      PutU64BE(&images[i], static_cast<uint64_t>(value.int_value()));
    } else {
      EncodeDatum(value, &images[i]);
    }
  }
  return images[0].compare(images[1]);
}

// Compares field by field, and fails at the first pair of fields that cannot be compared.
SqlResult<int> RecordOrder(const CallInfo& call, const Type& type, const Datum* a) {
  const TypeDefinitionPtr left = RecordFields(type, a[0]);
  const TypeDefinitionPtr right =
      RecordFields(call.args.size() == 2 ? call.args[1]->type : type, a[1]);
  for (size_t i = 0; i < std::min(left->fields.size(), right->fields.size()); ++i) {
    const Type &x = left->fields[i].type, &y = right->fields[i].type;
    if (x.oid != y.oid) {
      return SqlStatus("42804", "cannot compare dissimilar column types " + TypeName(x) + " and " +
                                    TypeName(y) + " at record column " + std::to_string(i + 1));
    }
    const bool images = call.function.op.starts_with('*');
    if (!images && !IsOrdered(x)) return NoComparison(call.function, x);
    const Datum &p = a[0].record_value().fields[i], &q = a[1].record_value().fields[i];
    const int order = images ? CompareImages(p, q) : CompareForSort(x, p, q, false, false);
    if (order != 0) return order;
  }
  if (left->fields.size() == right->fields.size()) return 0;
  return SqlStatus("42804", "cannot compare record types with different numbers of columns");
}

SqlResult<int> OrderOfArguments(const CallInfo& call, const Datum* a) {
  const TypeOid left = call.function.args[0];
  if (left == kNumeric || left == kFloat8 || (left == kText && IsBytewise(call.collation))) {
    if (a[0].kind() == a[1].kind()) return CompareDatums(a[0], a[1]);
  }
  const Type declared{left, -1};
  if (a[0].kind() == DatumKind::kString && call.collation != nullptr) {
    return CompareText(call.collation, SignificantText(declared, a[0]),
                       SignificantText(declared, a[1]));
  }
  if (declared.oid == kAnyRange || declared.oid == kAnyMultirange)
    return FindType(declared)->compare(declared, a[0], a[1]);
  if (a[0].kind() < DatumKind::kArray) return CompareTyped(declared, a[0], a[1]);
  Type type = call.args.empty() ? declared : call.args[0]->type;
  if (a[0].kind() == DatumKind::kRecord) return RecordOrder(call, type, a);
  if (!IsOrdered(type)) return NoComparison(call.function, ElementType(type));
  if (call.collation != nullptr) type.collation = CollationPtr(CollationPtr(), call.collation);
  return CompareTyped(type, a[0], a[1]);
}

template <typename Holds>
SqlStatus CompareArguments(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const int order, OrderOfArguments(call, a));
  *out = Datum::Bool(Holds{}(order, 0));
  return {};
}

// Returns whether a type is compared as another one, to which it converts implicitly.
bool BorrowsOperators(const TypeInfo& type) {
  return type.name.starts_with('_') || type.name.starts_with("reg") || type.oid == kVarchar ||
         type.oid == kPgNodeTree || type.oid == kCidr;
}

void AddComparisonOperators(RegistryBuilder* b, TypeOid left, TypeOid right,
                            const std::string& prefix, bool ordered) {
  const TypeInfo* info = FindType(left);
  const bool ints =
      info != nullptr && info->kind == DatumKind::kInt && info->compare == CompareByKind;
  struct Each {
    const char *op, *suffix;
    FunctionBody body;
    uint8_t fast;
  };
  static constexpr Each kEach[] = {
      {"=", "eq", CompareArguments<std::equal_to<>>, kFastIntEq},
      {"<>", "ne", CompareArguments<std::not_equal_to<>>, kFastIntNe},
      {"<", "lt", CompareArguments<std::less<>>, kFastIntLt},
      {"<=", "le", CompareArguments<std::less_equal<>>, kFastIntLe},
      {">", "gt", CompareArguments<std::greater<>>, kFastIntGt},
      {">=", "ge", CompareArguments<std::greater_equal<>>, kFastIntGe}};
  for (const Each& each : kEach) {
    if (!ordered && each.op != std::string_view("=") && each.op != std::string_view("<>")) continue;
    b->Op(each.op, b->Intern(prefix + each.suffix), {left, right}, kBool, each.body,
          ints ? each.fast : static_cast<uint8_t>(kFastNone));
    if (left != kRecord) continue;
    b->Op(b->Intern(std::string("*") + each.op), b->Intern(prefix + "image_" + each.suffix),
          {left, right}, kBool, each.body);
  }
}

}  // namespace

void RegisterCoreComparisons(RegistryBuilder* b) {
  for (const TypeInfo& type : AllTypes()) {
    if (type.compare == nullptr || type.type_type == 'p' || BorrowsOperators(type)) continue;
    const std::string prefix = type.operator_prefix.empty() ? std::string(type.name) + "_"
                                                            : std::string(type.operator_prefix);
    const bool ordered = type.oid != kXid && type.oid != kCid && type.oid != kAclItem;
    AddComparisonOperators(b, type.oid, type.oid, prefix, ordered);
  }
  AddComparisonOperators(b, kAnyArray, kAnyArray, "array_", true);
  AddComparisonOperators(b, kAnyEnum, kAnyEnum, "enum_", true);
  AddComparisonOperators(b, kAnyRange, kAnyRange, "range_", true);
  AddComparisonOperators(b, kAnyMultirange, kAnyMultirange, "multirange_", true);
  AddComparisonOperators(b, kRecord, kRecord, "record_", true);
  struct Mixed {
    TypeOid left, right;
    const char* prefix;
  };
  static constexpr Mixed kMixed[] = {
      {kInt2, kInt4, "int24"},       {kInt4, kInt2, "int42"},       {kInt2, kInt8, "int28"},
      {kInt8, kInt2, "int82"},       {kInt4, kInt8, "int48"},       {kInt8, kInt4, "int84"},
      {kFloat4, kFloat8, "float48"}, {kFloat8, kFloat4, "float84"}, {kXid, kInt4, "xidint4"},
      {kName, kText, "nametext"},    {kText, kName, "textname"}};
  for (const Mixed& each : kMixed)
    AddComparisonOperators(b, each.left, each.right, each.prefix, each.left != kXid);
}

}  // namespace borealis::sql
