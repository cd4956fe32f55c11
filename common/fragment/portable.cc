#include "common/fragment/portable.h"

#include <algorithm>
#include <utility>

#include "common/fragment/costly_calls.h"
#include "common/sql/collation.h"
#include "common/sql/functions.h"
#include "common/sql/io.h"

namespace borealis::fragment {
namespace {

namespace oid = sql::oid;
using sql::Datum;
using sql::Expr;
using sql::ExprKind;
using sql::ExprPtr;
using sql::TypeOid;

constexpr TypeOid kPortableTypes[] = {
    oid::kBool,    oid::kInt2, oid::kInt4,      oid::kInt8,        oid::kFloat4, oid::kFloat8,
    oid::kNumeric, oid::kText, oid::kVarchar,   oid::kBpchar,      oid::kBytea,  oid::kUuid,
    oid::kDate,    oid::kTime, oid::kTimestamp, oid::kTimestamptz, oid::kJsonb};
// Text can be cast to these, as is usual after `->>`.
constexpr TypeOid kParsedTypes[] = {oid::kBool, oid::kInt2,   oid::kInt4,
                                    oid::kInt8, oid::kFloat8, oid::kNumeric};
// These give the same results under every collation that orders by bytes.
constexpr std::string_view kComparisons[] = {"=", "<>", "<", "<=", ">", ">=", "~~", "!~~"};
constexpr std::string_view kOtherOperators[] = {"+", "-", "*",  "/",   "%",    "&",
                                                "|", "#", "||", "~~*", "!~~*", "^@"};
constexpr std::string_view kPortableFunctions[] = {
    "abs",         "ceil",   "char_length", "date",    "date_part",    "date_trunc", "extract",
    "float4",      "float8", "floor",       "int2",    "int4",         "int8",       "left",
    "length",      "lower",  "mod",         "numeric", "octet_length", "right",      "round",
    "starts_with", "strpos", "substr",      "text",    "timestamp",    "trunc",      "upper"};
constexpr size_t kNumericBytesMax = 256;

template <typename List, typename Item>
bool Among(const List& list, const Item& item) {
  return std::ranges::find(list, item) != std::end(list);
}

// Returns whether every value of `from` is, bit for bit, one of `to`.
bool Widens(TypeOid from, TypeOid to) {
  const auto is_text = [](TypeOid type) {
    return type == oid::kText || type == oid::kVarchar || type == oid::kBpchar;
  };
  if (from == to) return from != kOpaque;
  if (to == oid::kInt8 || to == oid::kInt4) return from == oid::kInt2 || from == oid::kInt4;
  return (from == oid::kFloat4 && to == oid::kFloat8) || (is_text(from) && is_text(to));
}

bool AllWiden(std::span<const ExprPtr> args, TypeOid to) {
  return std::ranges::all_of(args, [to](const ExprPtr& arg) { return Widens(arg->type.oid, to); });
}

bool Takes(std::span<const TypeOid> parameters, std::span<const ExprPtr> args) {
  return std::ranges::equal(parameters, args, [](TypeOid parameter, const ExprPtr& arg) {
    return Widens(arg->type.oid, parameter);
  });
}

// Its other forms take a regular expression.
bool IsSubstringByPosition(const sql::Function* f) {
  return f != nullptr && f->name == "substring" && f->args[1] == oid::kInt4;
}

bool IsPortableFunction(const sql::Function* f) {
  return f != nullptr && f->schema.empty() && f->body != nullptr && !f->variadic && f->strict &&
         f->volatility == sql::Volatility::kImmutable && Among(kPortableTypes, f->result) &&
         !Among(f->args, oid::kJsonb) &&
         (Among(kComparisons, f->op) || Among(kOtherOperators, f->op) ||
          Among(kPortableFunctions, f->name) || IsSubstringByPosition(f));
}

// Checks a node that compares its first argument with each of the others.
bool ComparesArguments(const Expr& node) {
  const sql::Function* f = node.function;
  return IsPortableFunction(f) && f->args.size() == 2 && f->result == oid::kBool &&
         !node.args.empty() && Widens(node.args[0]->type.oid, f->args[0]) &&
         AllWiden(std::span(node.args).subspan(1), f->args[1]);
}

bool IsPortableCase(const Expr& node) {
  for (size_t i = 0; i < node.args.size(); ++i) {
    const bool condition = i % 2 == 0 && i + 1 < node.args.size();
    if (!Widens(node.args[i]->type.oid, condition ? oid::kBool : node.type.oid)) return false;
  }
  return node.args.size() >= 2;
}

// Returns whether the expression has one value during a scan.
bool IsFixed(const Expr& expr) {
  bool fixed = !sql::IsVolatile(expr);
  sql::Visit(expr, [&fixed](const Expr& node) {
    fixed = fixed && node.kind != ExprKind::kColumn && node.kind != ExprKind::kOuterColumn &&
            node.kind != ExprKind::kSubplan && node.routine == nullptr;
    return fixed;
  });
  return fixed;
}

// Enums are held as bytes in the order of their labels, so they are compared as bytea.
const sql::Function* WithoutEnums(const sql::Function* function) {
  if (function == nullptr || function->op.empty() || !function->schema.empty()) return function;
  if (function->args[0] != oid::kAnyEnum) return function;
  for (const sql::Function* other : sql::OperatorsNamed(function->op)) {
    if (other->args == std::vector<TypeOid>{oid::kBytea, oid::kBytea}) return other;
  }
  return nullptr;
}

}  // namespace

TypeOid PortableType(const sql::Type& type) {
  const sql::Type& base = sql::BaseType(type);
  if (!sql::IsBytewise(type.collation.get()) || !sql::IsBytewise(base.collation.get())) {
    return kOpaque;
  }
  const sql::TypeInfo* info = sql::FindType(base);
  if (info != nullptr && info->type_type == 'e') return oid::kBytea;
  return Among(kPortableTypes, base.oid) ? base.oid : kOpaque;
}

bool IsPortableValue(TypeOid type, const Datum& value) {
  if (value.is_null() || type == kOpaque) return true;
  if (value.kind() != sql::FindType(type)->kind) return false;
  if (value.kind() == sql::DatumKind::kInt) {
    const int64_t number = value.int_value();
    if (type == oid::kInt2) return number == static_cast<int16_t>(number);
    if (type == oid::kInt4) return number == static_cast<int32_t>(number);
    if (type == oid::kDate) return sql::IsInfiniteDate(number) || sql::CheckDate(number).ok();
    if (type == oid::kTime) return number >= 0 && number <= sql::kMicrosPerDay;
    return type == oid::kInt8 || sql::CheckTimestamp(number).ok();
  }
  if (type == oid::kNumeric) return value.encoded_numeric().size() <= kNumericBytesMax;
  if (type == oid::kUuid) return value.string_value().size() == 16;
  return value.kind() != sql::DatumKind::kString || type == oid::kBytea || type == oid::kJsonb ||
         sql::IsValidText(value.string_value());
}

bool IsPortableNode(const Expr& node) {
  const TypeOid type = node.type.oid;
  const size_t count = node.args.size();
  const bool boolean = type == oid::kBool;
  if (node.kind == ExprKind::kColumn) return count == 0;
  if (!Among(kPortableTypes, type)) return false;
  switch (node.kind) {
    case ExprKind::kConst:
      return count == 0 && IsPortableValue(type, node.value) &&
             node.value.memory_bytes() <= kConstantBytesMax;
    case ExprKind::kCall:
      return (IsPortableFunction(node.function) || IsBoundedCall(node)) &&
             Widens(node.function->result, type) && Takes(node.function->args, node.args);
    case ExprKind::kIoCast:
      return count == 1 && Among(kParsedTypes, type) && AllWiden(node.args, oid::kText) &&
             sql::HasColumns(*node.args[0]);
    case ExprKind::kAnd:
    case ExprKind::kOr:
      return boolean && count >= 2 && AllWiden(node.args, oid::kBool);
    case ExprKind::kNot:
    case ExprKind::kBooleanTest:
      return boolean && count == 1 && AllWiden(node.args, oid::kBool);
    case ExprKind::kIsNull:
      return boolean && count == 1;
    case ExprKind::kDistinct:
      return boolean && count == 2 && ComparesArguments(node);
    case ExprKind::kInList:
      return boolean && ComparesArguments(node);
    case ExprKind::kNullIf:
      return count == 2 && Widens(node.args[0]->type.oid, type) && ComparesArguments(node);
    case ExprKind::kCase:
      return IsPortableCase(node);
    case ExprKind::kCoalesce:
    case ExprKind::kGreatest:
    case ExprKind::kLeast:
      return count >= 1 && type != oid::kJsonb && AllWiden(node.args, type);
    case ExprKind::kRelabel:
      return count == 1 && AllWiden(node.args, type);
    default:
      return false;
  }
}

bool IsPortableKey(const Expr& key) {
  return key.type.oid != kOpaque && key.type.oid != oid::kJsonb;
}

bool IsPortableCall(const Call& call) {
  const sql::Aggregate* aggregate = call.aggregate;
  if (aggregate == nullptr || !aggregate->partial) return false;
  if (call.filter != nullptr && call.filter->type.oid != oid::kBool) return false;
  const bool takes_any = aggregate->args.size() == 1 && aggregate->args[0] == oid::kAny;
  return takes_any ? call.args.size() == 1 : Takes(aggregate->args, call.args);
}

bool HasPortableKeys(const Join& join) {
  const auto fits = [](const ExprPtr& key, const sql::Type& type) {
    return key != nullptr && IsPortableKey(*key) && Widens(key->type.oid, type.oid);
  };
  return !join.keys.empty() && std::ranges::equal(join.keys, join.rows->key_types(), fits);
}

bool AddsFloats(const sql::Aggregate& aggregate) {
  return aggregate.sort_operator.empty() &&
         (Among(aggregate.args, oid::kFloat4) || Among(aggregate.args, oid::kFloat8));
}

bool FitsOldestVersion(const Fragment& fragment) {
  bool fits = fragment.joins.empty();
  const auto check = [&fits](const ExprPtr& expr) {
    if (expr == nullptr) return;
    sql::Visit(*expr, [&fits](const Expr& node) {
      const bool jsonb = (node.function != nullptr && Among(node.function->args, oid::kJsonb)) ||
                         (node.type.oid == oid::kJsonb && node.kind != ExprKind::kColumn);
      fits = fits && !jsonb && node.kind != ExprKind::kIoCast && !IsRegexOperator(node.function) &&
             !IsSubstringByPosition(node.function);
      return fits;
    });
  };
  check(fragment.filter);
  if (fragment.aggregates) std::ranges::for_each(fragment.keys, check);
  for (const Call& call : fragment.calls) {
    std::ranges::for_each(call.args, check);
    check(call.filter);
    fits = fits && !AddsFloats(*call.aggregate);
  }
  return fits;
}

std::optional<Datum> Translator::ValueOf(const Expr& expr) const {
  if (expr.kind == ExprKind::kConst) return expr.value;
  return evaluate_ ? evaluate_(expr) : Datum();
}

ExprPtr Translator::Constant(const sql::Type& type, Datum value) {
  ExprPtr constant = sql::MakeConst({PortableType(type)}, std::move(value));
  return ++nodes_ < kNodesMax && IsPortableNode(*constant) ? std::move(constant) : nullptr;
}

bool Translator::AddItems(const Expr& array, Expr* list) {
  const std::optional<Datum> value = IsFixed(array) ? ValueOf(array) : std::nullopt;
  if (!value || value->is_null()) return value && !evaluate_;
  const sql::Type element = sql::ElementType(array.type);
  return std::ranges::all_of(value->array_value().elements, [&](const Datum& item) {
    return list->args.emplace_back(Constant(element, item)) != nullptr;
  });
}

ExprPtr Translator::Node(const Expr& expr, int depth) {
  if (depth > kDepthMax) return nullptr;
  if (IsFixed(expr)) {
    std::optional<Datum> value = ValueOf(expr);
    return value ? Constant(expr.type, std::move(*value)) : nullptr;
  }
  if (++nodes_ >= kNodesMax || expr.all) return nullptr;
  if (expr.kind == ExprKind::kColumn) {
    if (expr.slot >= slots_.size() || slots_[expr.slot] < 0) return nullptr;
    return sql::MakeColumn(static_cast<uint32_t>(slots_[expr.slot]), {PortableType(expr.type)});
  }
  const bool any = expr.kind == ExprKind::kAnyAll;
  auto node = std::make_unique<Expr>(any                               ? ExprKind::kInList
                                     : expr.kind == ExprKind::kCollate ? ExprKind::kRelabel
                                                                       : expr.kind);
  node->type = {PortableType(expr.type)};
  node->negated = expr.negated && !any;
  node->test = expr.test;
  node->function = WithoutEnums(expr.function);
  if (const sql::Collation* collation = expr.input_collation.get();
      collation != nullptr && node->function != nullptr && collation->provider != 'd') {
    if (!sql::IsBytewise(collation) || !Among(kComparisons, node->function->op)) return nullptr;
  }
  // No later kind is portable, and some have parts that cannot be evaluated on their own.
  const bool parses = node->kind == ExprKind::kIoCast && expr.type.oid == node->type.oid &&
                      expr.type.typmod < 0 && AllWiden(expr.args, oid::kText);
  if (node->kind > ExprKind::kRelabel && !parses) return nullptr;
  if (IsRegexOperator(node->function) && ++regexes_ > kRegexesMax) return nullptr;
  for (size_t i = 0; i < (any ? 1 : expr.args.size()); ++i) {
    if (node->args.emplace_back(Node(*expr.args[i], depth + 1)) == nullptr) return nullptr;
  }
  if (any && !AddItems(*expr.args[1], node.get())) return nullptr;
  return IsPortableNode(*node) ? std::move(node) : nullptr;
}

// A conjunct that overtakes another may fail on a row that it would not have seen. That raises no
// error: the member gives up the piece, and the writer tests its rows in the original order.
bool Translator::AddConjuncts(const Expr& condition, std::vector<ExprPtr>* parts, bool* whole) {
  if (condition.kind == ExprKind::kAnd) {
    return std::ranges::all_of(
        condition.args, [&](const ExprPtr& arg) { return AddConjuncts(*arg, parts, whole); });
  }
  ExprPtr part = Node(condition, 2);
  if (part == nullptr) {
    *whole = false;
    return !IsBarrier(condition);
  }
  parts->push_back(std::move(part));
  return true;
}

void Translator::MapSlots(std::span<const int> slots) {
  std::vector<int> mapped;
  for (const int slot : slots) mapped.push_back(slot < 0 ? -1 : slots_[static_cast<size_t>(slot)]);
  slots_ = std::move(mapped);
}

bool Translator::SetFilter(const Expr* condition, Fragment* fragment) {
  std::vector<ExprPtr> parts;
  bool whole = true;
  if (condition != nullptr) AddConjuncts(*condition, &parts, &whole);
  if (!parts.empty()) fragment->filter = sql::MakeAnd(std::move(parts));
  return whole;
}

bool Translator::AddKey(const Expr& key, Fragment* fragment) {
  const ExprPtr& added = fragment->keys.emplace_back(Translate(key));
  return added != nullptr && IsPortableKey(*added);
}

bool Translator::AddCall(const sql::Aggregate& aggregate, std::span<const ExprPtr> args,
                         const Expr* filter, Fragment* fragment) {
  Call& call = fragment->calls.emplace_back();
  call.aggregate = &aggregate;
  for (const ExprPtr& arg : args) {
    if (call.args.emplace_back(Translate(*arg)) == nullptr) return false;
  }
  if (filter != nullptr) call.filter = Translate(*filter);
  return (filter == nullptr || call.filter != nullptr) && IsPortableCall(call);
}

}  // namespace borealis::fragment
