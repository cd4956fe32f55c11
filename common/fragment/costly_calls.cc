#include "common/fragment/costly_calls.h"

#include <algorithm>
#include <charconv>
#include <string_view>

#include "common/sql/functions.h"

namespace borealis::fragment {
namespace {

constexpr std::string_view kRegexOperators[] = {"~", "!~", "~*", "!~*"};
constexpr std::string_view kJsonbFunctions[] = {"jsonb_object_field",  "jsonb_object_field_text",
                                                "jsonb_array_element", "jsonb_array_element_text",
                                                "jsonb_exists",        "jsonb_typeof",
                                                "jsonb_array_length"};
constexpr size_t kPatternBytesMax = 512;
constexpr size_t kExpandedPatternBytesMax = 32768;  // with each repetition written out

// Accepts patterns that one small automaton matches in a single pass: those without back references
// and lookaround constraints. It may reject others too.
bool IsBoundedPattern(std::string_view pattern) {
  if (pattern.size() > kPatternBytesMax) return false;
  size_t expanded = pattern.size();
  for (size_t i = 0; i < pattern.size(); ++i) {
    const std::string_view rest = pattern.substr(i);
    if (rest.starts_with("(?") && !rest.starts_with("(?:")) return false;
    if (rest.size() > 1 && rest[0] == '\\' && rest[1] >= '1' && rest[1] <= '9') return false;
    if (rest[0] != '{') continue;
    const std::string_view counts = rest.substr(1, rest.find('}') - 1);
    size_t low = 1, high = 1;
    std::from_chars(counts.data(), counts.data() + counts.size(), low);
    std::from_chars(counts.data() + (counts.find(',') + 1), counts.data() + counts.size(), high);
    expanded *= std::min(std::max({low, high, size_t{1}}), kExpandedPatternBytesMax);
    if (expanded > kExpandedPatternBytesMax) return false;
  }
  return true;
}

bool IsConstantNode(const sql::ExprPtr& node) {
  return node->kind == sql::ExprKind::kConst;
}

}  // namespace

bool IsRegexOperator(const sql::Function* function) {
  return function != nullptr && function->args.size() == 2 &&
         function->args[1] == sql::oid::kText &&
         std::ranges::count(kRegexOperators, function->op) > 0;
}

bool IsBoundedCall(const sql::Expr& node) {
  const sql::Function* const f = node.function;
  if (f == nullptr || !f->schema.empty() || f->args.size() != node.args.size()) return false;
  if (IsRegexOperator(f)) {
    const sql::Datum& pattern = node.args[1]->value;
    return IsConstantNode(node.args[1]) &&
           (pattern.kind() != sql::DatumKind::kString || IsBoundedPattern(pattern.string_value()));
  }
  if (f->name == "jsonb_contains" || f->name == "jsonb_contained") {
    return std::ranges::any_of(node.args, IsConstantNode);
  }
  return std::ranges::count(kJsonbFunctions, f->name) > 0;
}

}  // namespace borealis::fragment
