// Evaluates a JSON path depth first: each item that a step yields goes through the remaining steps
// before the next item is made. That fixes which error comes first, and lets a test for existence
// stop early.
#include <cmath>
#include <cstdlib>
#include <memory>
#include <span>
#include <utility>

#include "common/sql/json/jsonpath.h"
#include "common/sql/json/jsonpath_time.h"

namespace borealis::sql {
namespace {

struct PathItem {
  static PathItem Owning(Bytes bytes) {
    PathItem item;
    item.owner = std::make_shared<const Bytes>(std::move(bytes));
    item.value = Jsonb(*item.owner);
    return item;
  }
  PathItem Part(Jsonb part) const { return {part, owner, std::nullopt}; }
  bool Is(JsonKind kind) const { return !datetime && value.kind() == kind; }

  Jsonb value;  // of a date or time: its text
  // Keeps a computed value alive while any item shows a part of it; null for the inputs.
  std::shared_ptr<const Bytes> owner;
  std::optional<PathDatetime> datetime;
};

using PathItems = std::vector<PathItem>;
enum class PathTruth : uint8_t { kFalse, kTrue, kUnknown };

// The steps that an item has yet to go through, and where the results go.
struct PathRest {
  bool done() const { return first_only && !found->empty(); }
  PathRest Next() const { return {steps.subspan(1), found, first_only}; }

  std::span<const PathNode> steps;
  PathItems* found;
  bool first_only;
};

// Only data exceptions make a predicate unknown, and can be silenced.
bool IsDataError(const SqlStatus& status) {
  return status.sqlstate().starts_with("22");
}

PathTruth TruthOf(bool value) {
  return value ? PathTruth::kTrue : PathTruth::kFalse;
}

bool OrderSatisfies(PathOp op, int order) {
  if (order == 0) {
    return op == PathOp::kEqual || op == PathOp::kLessOrEqual || op == PathOp::kGreaterOrEqual;
  }
  if (op == PathOp::kNotEqual) return true;
  return order < 0 ? op == PathOp::kLess || op == PathOp::kLessOrEqual
                   : op == PathOp::kGreater || op == PathOp::kGreaterOrEqual;
}

SqlStatus MethodError(std::string_view sqlstate, PathOp method, std::string_view applies_to) {
  return {sqlstate, "jsonpath item method ." + std::string(PathOpName(method)) +
                        "() can only be applied to " + std::string(applies_to)};
}

SqlResult<PathItem> DoubleMethod(const PathItem& item) {
  const bool number = item.Is(JsonKind::kNumber);
  if (!number && !item.Is(JsonKind::kString)) {
    return MethodError("22036", PathOp::kDouble, "a string or numeric value");
  }
  const SqlResult<Numeric> exact =
      number ? SqlResult<Numeric>(item.value.number()) : Numeric::Parse(item.value.string());
  const double value = exact.ok() ? exact->ToDouble() : NAN;
  if (!std::isfinite(value) || (value == 0 && !exact->is_zero())) {
    return SqlStatus("22036", number ? "numeric argument of jsonpath item method .double() is out "
                                       "of range for type double precision"
                                     : "string argument of jsonpath item method .double() is not "
                                       "a valid representation of a double precision number");
  }
  if (number) return item;
  SQL_ASSIGN_OR_RETURN(const Numeric rounded, Numeric::FromDouble(value));
  return PathItem::Owning(JsonbNumber(rounded));
}

// Applies one of the methods that make exactly one item of one.
SqlResult<PathItem> ApplyPathMethod(const PathNode& method, const PathItem& item) {
  if (method.op == PathOp::kType) {
    return PathItem::Owning(
        JsonbString(item.datetime ? item.datetime->TypeName() : JsonKindName(item.value.kind())));
  }
  if (method.op == PathOp::kSize) {
    const size_t size = item.value.is_array() ? item.value.size() : 1;
    return PathItem::Owning(JsonbNumber(Numeric::FromInt(static_cast<int64_t>(size))));
  }
  if (method.op == PathOp::kDouble) return DoubleMethod(item);
  if (method.op == PathOp::kDatetime) {
    if (!item.Is(JsonKind::kString)) return MethodError("22031", method.op, "a string");
    std::optional<std::string_view> format;
    if (!method.args.empty()) format = Jsonb(method.args[0].text).string();
    SQL_ASSIGN_OR_RETURN(const PathDatetime value, ParsePathDatetime(item.value.string(), format));
    PathItem result = PathItem::Owning(JsonbString(value.ToIsoText()));
    result.datetime = value;
    return result;
  }
  if (!item.Is(JsonKind::kNumber)) return MethodError("22036", method.op, "a numeric value");
  const Numeric n = item.value.number();
  return PathItem::Owning(JsonbNumber(method.op == PathOp::kAbs     ? n.Abs()
                                      : method.op == PathOp::kFloor ? n.Floor()
                                                                    : n.Ceil()));
}

// Gives a variable another value for the length of a scope.
template <typename T>
class ScopedValue {
 public:
  ScopedValue(T* variable, T value) : variable_(variable), old_(std::exchange(*variable, value)) {}
  ~ScopedValue() { *variable_ = old_; }
  ScopedValue(const ScopedValue&) = delete;
  ScopedValue& operator=(const ScopedValue&) = delete;

 private:
  T* variable_;
  T old_;
};

class PathEvaluator {
 public:
  PathEvaluator(bool strict, Jsonb root, const JsonPathOptions& options)
      : lax_(!strict), lenient_(!strict), root_(root), options_(options) {}

  SqlStatus Eval(const PathNode& node, PathItems* found, bool first_only = false);

 private:
  static constexpr int kDepthMax = 200;
  static constexpr size_t kItemsMax = 1 << 22;

  // Counts a unit of work, and checks the depth of the recursion.
  SqlStatus Tick() {
    if (depth_ > kDepthMax) return {"54001", "stack depth limit exceeded"};
    return ++work_ % 4096 == 0 && options_.check_cancel ? options_.check_cancel() : SqlStatus();
  }
  // Reports that an item lacks the structure that a step needs.
  SqlStatus Mismatch(SqlStatus error) const { return lenient_ ? SqlStatus() : std::move(error); }

  SqlResult<PathItem> EvalSingle(const PathNode& node);
  SqlResult<PathItem> EvalArithmetic(const PathNode& node);
  SqlStatus EvalSigned(const PathNode& node, const PathRest& rest);
  SqlStatus EvalOperand(const PathNode& node, bool unwrap, PathItems* found);
  SqlResult<int64_t> EvalIndex(const PathNode& node);

  SqlStatus Continue(const PathItem& item, const PathRest& rest, bool unwrap = true);
  SqlStatus ContinueWithParts(const PathItem& item, const PathRest& rest, bool unwrap = true);
  SqlStatus ApplyStep(const PathNode& step, const PathItem& item, const PathRest& rest);
  SqlStatus ApplySubscripts(const PathNode& step, const PathItem& item, const PathRest& rest);
  SqlStatus ApplyDescendants(const PathNode& step, const PathItem& item, const PathRest& rest);
  SqlStatus ApplyKeyValue(const PathItem& item, const PathRest& rest);

  SqlResult<PathTruth> Test(const PathNode& node);
  SqlResult<PathTruth> TestOperands(const PathNode& node);
  SqlResult<PathTruth> TestPair(const PathNode& node, const PathItem& a, const PathItem& b) const;

  const bool lax_;
  bool lenient_;  // structural errors are ignored: in lax mode, and after .**
  const Jsonb root_;
  const JsonPathOptions& options_;
  const PathItem* current_ = nullptr;  // @, which the parser allows in filters only
  int64_t last_index_ = 0;
  int64_t computed_objects_ = 0;
  int depth_ = 0;
  uint64_t work_ = 0;
};

SqlStatus PathEvaluator::Eval(const PathNode& node, PathItems* found, bool first_only) {
  const ScopedValue<int> deeper(&depth_, depth_ + 1);
  SQL_RETURN_IF_ERROR(Tick());
  const PathRest rest{node.steps, found, first_only};
  if (node.op == PathOp::kPlus || node.op == PathOp::kMinus) return EvalSigned(node, rest);
  SQL_ASSIGN_OR_RETURN(const PathItem item, EvalSingle(node));
  return Continue(item, rest);
}

SqlResult<PathItem> PathEvaluator::EvalSingle(const PathNode& node) {
  if (node.is_condition()) {
    SQL_ASSIGN_OR_RETURN(const PathTruth truth, Test(node));
    return PathItem::Owning(truth == PathTruth::kUnknown ? JsonbNull()
                                                         : JsonbBool(truth == PathTruth::kTrue));
  }
  if (node.op == PathOp::kLiteral) return PathItem().Part(Jsonb(node.text));
  if (node.op == PathOp::kRoot) return PathItem().Part(root_);
  if (node.op == PathOp::kCurrent) return *current_;
  if (node.op == PathOp::kLast) return PathItem::Owning(JsonbNumber(Numeric::FromInt(last_index_)));
  if (node.op != PathOp::kVariable) return EvalArithmetic(node);
  if (!options_.variables.is_object()) return PathItem();
  if (const auto value = options_.variables.Find(node.text)) return PathItem().Part(*value);
  return SqlStatus("42704", "could not find jsonpath variable \"" + node.text + "\"");
}

SqlStatus PathEvaluator::EvalOperand(const PathNode& node, bool unwrap, PathItems* found) {
  if (!unwrap || !lax_) return Eval(node, found);
  PathItems items;
  SQL_RETURN_IF_ERROR(Eval(node, &items));
  const PathRest rest{{}, found, false};
  for (const PathItem& item : items) {
    SQL_RETURN_IF_ERROR(item.value.is_array() ? ContinueWithParts(item, rest)
                                              : Continue(item, rest));
  }
  return {};
}

SqlResult<PathItem> PathEvaluator::EvalArithmetic(const PathNode& node) {
  PathItems sides[2];
  for (size_t i = 0; i < 2; ++i) SQL_RETURN_IF_ERROR(EvalOperand(node.args[i], true, &sides[i]));
  for (size_t i = 0; i < 2; ++i) {
    if (sides[i].size() == 1 && sides[i][0].Is(JsonKind::kNumber)) continue;
    return SqlStatus("22038",
                     std::string(i == 0 ? "left" : "right") + " operand of jsonpath operator " +
                         std::string(PathOpName(node.op)) + " is not a single numeric value");
  }
  const auto compute = node.op == PathOp::kAdd        ? Numeric::Add
                       : node.op == PathOp::kSubtract ? Numeric::Subtract
                       : node.op == PathOp::kMultiply ? Numeric::Multiply
                       : node.op == PathOp::kDivide   ? Numeric::Divide
                                                      : Numeric::Modulo;
  SQL_ASSIGN_OR_RETURN(const Numeric result,
                       compute(sides[0][0].value.number(), sides[1][0].value.number()));
  return PathItem::Owning(JsonbNumber(result));
}

SqlStatus PathEvaluator::EvalSigned(const PathNode& node, const PathRest& rest) {
  PathItems operands;
  SQL_RETURN_IF_ERROR(EvalOperand(node.args[0], true, &operands));
  for (size_t i = 0; i < operands.size() && !rest.done(); ++i) {
    if (!operands[i].Is(JsonKind::kNumber)) {
      if (rest.first_only && rest.steps.empty()) continue;
      return {"2203B", "operand of unary jsonpath operator " + std::string(PathOpName(node.op)) +
                           " is not a numeric value"};
    }
    const Numeric n = operands[i].value.number();
    const Numeric result = node.op == PathOp::kMinus ? n.Negate() : n;
    SQL_RETURN_IF_ERROR(Continue(PathItem::Owning(JsonbNumber(result)), rest));
  }
  return {};
}

SqlResult<int64_t> PathEvaluator::EvalIndex(const PathNode& node) {
  PathItems items;
  SQL_RETURN_IF_ERROR(Eval(node, &items));
  if (items.size() != 1 || !items[0].Is(JsonKind::kNumber)) {
    return SqlStatus("22033", "jsonpath array subscript is not a single numeric value");
  }
  SqlResult<int64_t> index = items[0].value.number().Truncate(0).ToInt64();
  if (index.ok() && *index == static_cast<int32_t>(*index)) return index;
  return SqlStatus("22033", "jsonpath array subscript is out of integer range");
}

SqlStatus PathEvaluator::Continue(const PathItem& item, const PathRest& rest, bool unwrap) {
  const ScopedValue<int> deeper(&depth_, depth_ + 1);
  SQL_RETURN_IF_ERROR(Tick());
  if (rest.steps.empty()) {
    if (rest.found->size() == kItemsMax) return {"54000", "jsonpath yields too many items"};
    rest.found->push_back(item);
    return {};
  }
  const PathNode& step = rest.steps[0];
  const bool takes_arrays = step.op == PathOp::kAnyElement || step.op == PathOp::kElements ||
                            step.op == PathOp::kDescendants || step.op == PathOp::kType ||
                            step.op == PathOp::kSize;
  // In lax mode, other steps apply to the elements of an array, but not to those of nested arrays.
  if (lax_ && unwrap && !takes_arrays && item.value.is_array()) {
    return ContinueWithParts(item, rest, false);
  }
  return ApplyStep(step, item, rest.Next());
}

SqlStatus PathEvaluator::ContinueWithParts(const PathItem& item, const PathRest& rest,
                                           bool unwrap) {
  for (size_t i = 0; i < item.value.size() && !rest.done(); ++i) {
    SQL_RETURN_IF_ERROR(Continue(item.Part(item.value[i]), rest, unwrap));
  }
  return {};
}

SqlStatus AccessorError(std::string_view sqlstate, const char* accessor, const char* applies_to) {
  return {sqlstate,
          std::string("jsonpath ") + accessor + " accessor can only be applied to " + applies_to};
}

SqlStatus MissingMember(const PathNode& step, Jsonb value) {
  if (!value.is_object()) return AccessorError("2203A", "member", "an object");
  return {"2203A", "JSON object does not contain key \"" + step.text + "\""};
}

SqlStatus PathEvaluator::ApplyStep(const PathNode& step, const PathItem& item,
                                   const PathRest& rest) {
  if (step.op == PathOp::kMember) {
    if (const auto member = item.value.Find(step.text)) return Continue(item.Part(*member), rest);
    return lenient_ ? SqlStatus() : MissingMember(step, item.value);
  }
  if (step.op == PathOp::kAnyMember) {
    if (item.value.is_object()) return ContinueWithParts(item, rest);
    return Mismatch(AccessorError("2203C", "wildcard member", "an object"));
  }
  if (step.op == PathOp::kAnyElement) {
    if (item.value.is_array()) return ContinueWithParts(item, rest);
    if (lax_) return Continue(item, rest);
    return Mismatch(AccessorError("22039", "wildcard array", "an array"));
  }
  if (step.op == PathOp::kElements) return ApplySubscripts(step, item, rest);
  if (step.op == PathOp::kDescendants) return ApplyDescendants(step, item, rest);
  if (step.op == PathOp::kKeyValue) return ApplyKeyValue(item, rest);
  if (step.op == PathOp::kFilter) {
    const PathItem* outer = std::exchange(current_, &item);
    const SqlResult<PathTruth> truth = Test(step.args[0]);
    current_ = outer;
    if (!truth.ok()) return truth.status();
    return *truth == PathTruth::kTrue ? Continue(item, rest) : SqlStatus();
  }
  if (step.op == PathOp::kSize && !lax_ && !item.value.is_array()) {
    return Mismatch(MethodError("22039", step.op, "an array"));
  }
  SQL_ASSIGN_OR_RETURN(const PathItem result, ApplyPathMethod(step, item));
  return Continue(result, rest);
}

SqlStatus PathEvaluator::ApplySubscripts(const PathNode& step, const PathItem& item,
                                         const PathRest& rest) {
  const bool array = item.value.is_array();
  if (!array && !lax_) return Mismatch(AccessorError("22039", "array", "an array"));
  const int64_t last = array ? static_cast<int64_t>(item.value.size()) - 1 : 0;
  const ScopedValue<int64_t> innermost(&last_index_, last);
  for (const PathNode& range : step.args) {
    if (rest.done()) break;
    SQL_ASSIGN_OR_RETURN(const int64_t from, EvalIndex(range.args[0]));
    int64_t to = from;
    if (range.args.size() > 1) {
      SQL_ASSIGN_OR_RETURN(to, EvalIndex(range.args[1]));
    }
    if (!lenient_ && (from < 0 || from > to || to > last)) {
      return {"22033", "jsonpath array subscript is out of bounds"};
    }
    for (int64_t i = std::max<int64_t>(from, 0); i <= std::min(to, last) && !rest.done(); ++i) {
      SQL_RETURN_IF_ERROR(Continue(array ? item.Part(*item.value.At(i)) : item, rest));
    }
  }
  return {};
}

SqlStatus PathEvaluator::ApplyDescendants(const PathNode& step, const PathItem& item,
                                          const PathRest& rest) {
  const ScopedValue<bool> lenient(&lenient_, true);
  if (step.first_level == 0) SQL_RETURN_IF_ERROR(Continue(item, rest));
  const bool leaves =
      step.first_level == PathNode::kLastLevel && step.last_level == step.first_level;
  // The containers that are being walked, each with the index of its next part.
  std::vector<std::pair<Jsonb, size_t>> open{{item.value, 0}};
  while (!open.empty() && !rest.done()) {
    auto& [container, next] = open.back();
    if (next == container.size() || open.size() > step.last_level) {
      open.pop_back();
      continue;
    }
    const Jsonb part = container[next++];
    const bool wanted = leaves ? part.is_scalar() : open.size() >= step.first_level;
    SQL_RETURN_IF_ERROR(wanted ? Continue(item.Part(part), rest) : Tick());
    open.emplace_back(part, 0);
  }
  return {};
}

// The id tells objects apart: it is the offset of one in the document, and a serial number times
// 10^10 for any other.
SqlStatus PathEvaluator::ApplyKeyValue(const PathItem& item, const PathRest& rest) {
  if (!item.value.is_object()) return MethodError("2203C", PathOp::kKeyValue, "an object");
  const uintptr_t offset = reinterpret_cast<uintptr_t>(item.value.bytes().data()) -
                           reinterpret_cast<uintptr_t>(root_.bytes().data());
  const int64_t id = offset < root_.bytes().size() ? static_cast<int64_t>(offset)
                                                   : ++computed_objects_ * 10000000000;
  for (size_t i = 0; i < item.value.size() && !rest.done(); ++i) {
    JsonbBuilder builder(JsonKind::kObject);
    builder.Set("id", JsonbNumber(Numeric::FromInt(id)));
    builder.Set("key", JsonbString(item.value.key(i)));
    builder.Set("value", item.value[i].bytes());
    SQL_ASSIGN_OR_RETURN(Bytes pair, builder.Finish());
    SQL_RETURN_IF_ERROR(Continue(PathItem::Owning(std::move(pair)), rest));
  }
  return {};
}

SqlResult<PathTruth> PathEvaluator::Test(const PathNode& node) {
  const ScopedValue<int> deeper(&depth_, depth_ + 1);
  SQL_RETURN_IF_ERROR(Tick());
  if (node.op >= PathOp::kExists) {
    SqlResult<PathTruth> truth = TestOperands(node);
    if (IsDataError(truth.status())) return PathTruth::kUnknown;
    return truth;
  }
  SQL_ASSIGN_OR_RETURN(const PathTruth first, Test(node.args[0]));
  if (node.op == PathOp::kIsUnknown) return TruthOf(first == PathTruth::kUnknown);
  if (node.op == PathOp::kNot) {
    return first == PathTruth::kUnknown ? first : TruthOf(first == PathTruth::kFalse);
  }
  const PathTruth decisive = TruthOf(node.op == PathOp::kOr);
  if (first == decisive) return first;
  SQL_ASSIGN_OR_RETURN(const PathTruth second, Test(node.args[1]));
  return second == decisive || second == PathTruth::kUnknown ? second : first;
}

// A predicate holds if it does for any pair of items. In strict mode any unknown pair prevails.
SqlResult<PathTruth> PathEvaluator::TestOperands(const PathNode& node) {
  PathItems left, right;
  if (node.op == PathOp::kExists) {
    SQL_RETURN_IF_ERROR(Eval(node.args[0], &left, lax_));
    return TruthOf(!left.empty());
  }
  SQL_RETURN_IF_ERROR(EvalOperand(node.args[0], true, &left));
  if (node.op == PathOp::kLikeRegex) {
    right.emplace_back();
  } else {
    SQL_RETURN_IF_ERROR(EvalOperand(node.args[1], node.op != PathOp::kStartsWith, &right));
  }
  const PathTruth decisive = lax_ ? PathTruth::kTrue : PathTruth::kUnknown;
  PathTruth result = PathTruth::kFalse;
  for (const PathItem& a : left) {
    for (const PathItem& b : right) {
      SQL_RETURN_IF_ERROR(Tick());
      SQL_ASSIGN_OR_RETURN(const PathTruth truth, TestPair(node, a, b));
      if (truth == decisive) return truth;
      if (truth != PathTruth::kFalse) result = truth;
    }
  }
  return result;
}

SqlResult<PathTruth> PathEvaluator::TestPair(const PathNode& node, const PathItem& a,
                                             const PathItem& b) const {
  if (node.op == PathOp::kLikeRegex) {
    if (!a.Is(JsonKind::kString)) return PathTruth::kUnknown;
    SQL_ASSIGN_OR_RETURN(const bool matches, MatchPathRegex(node, a.value.string()));
    return TruthOf(matches);
  }
  if (node.op == PathOp::kStartsWith) {
    if (!a.Is(JsonKind::kString) || !b.Is(JsonKind::kString)) return PathTruth::kUnknown;
    return TruthOf(a.value.string().starts_with(b.value.string()));
  }
  if (a.Is(JsonKind::kNull) != b.Is(JsonKind::kNull)) return TruthOf(node.op == PathOp::kNotEqual);
  std::optional<int> order;
  if (a.datetime && b.datetime) {
    SQL_ASSIGN_OR_RETURN(order, ComparePathDatetimes(*a.datetime, *b.datetime, options_));
  } else if (!a.datetime && a.value.is_scalar() && b.Is(a.value.kind())) {
    order = CompareJsonb(a.value, b.value);
  }
  return order ? TruthOf(OrderSatisfies(node.op, *order)) : PathTruth::kUnknown;
}

}  // namespace

SqlResult<JsonPathResult> EvalJsonPath(const JsonPath& path, Jsonb target,
                                       const JsonPathOptions& options) {
  PathItems items;
  const SqlStatus status = PathEvaluator(path.strict, target, options)
                               .Eval(path.root, &items, options.first_only && !path.strict);
  if (!status.ok() && !(options.silent && IsDataError(status))) return status;
  JsonPathResult result;
  result.failed = !status.ok();
  size_t bytes = 0;
  for (const PathItem& item : items) {
    bytes += item.value.bytes().size();
    if (bytes > kJsonBytesMax) return JsonTooLarge();
    result.items.emplace_back(item.value.bytes());
  }
  return result;
}

}  // namespace borealis::sql
