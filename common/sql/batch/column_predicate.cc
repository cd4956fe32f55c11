#include "common/sql/batch/column_predicate.h"

#include <algorithm>
#include <cstring>

#include "common/sql/batch/program.h"
#include "common/sql/batch/value_order.h"
#include "common/sql/collation.h"
#include "common/sql/functions_internal.h"

namespace borealis::sql {
namespace {

// These bound the time of one call, as nothing here yields.
constexpr size_t kListItemsMax = 4096, kLikeBytesMax = 1024;

bool ShorterOrLess(std::string_view a, std::string_view b) {
  return a.size() != b.size() ? a.size() < b.size() : a < b;
}

}  // namespace

std::unique_ptr<ColumnPredicate> ColumnPredicate::Of(const Expr& expr) {
  const bool is_list = expr.kind == ExprKind::kInList;
  if ((!is_list && expr.kind != ExprKind::kCall) || expr.args.size() < 2 ||
      expr.args.size() > kListItemsMax || expr.routine != nullptr ||
      !expr.function->schema.empty() || expr.function->args.size() != 2 ||
      Unwrapped(*expr.args[0]).kind != ExprKind::kColumn ||
      !IsBytewise(expr.input_collation.get())) {
    return nullptr;
  }
  for (size_t i = 1; i < expr.args.size(); ++i) {
    const Expr& item = Unwrapped(*expr.args[i]);
    if (item.kind != ExprKind::kConst || item.value.is_null()) return nullptr;
  }
  auto made = std::make_unique<ColumnPredicate>();
  made->slot_ = Unwrapped(*expr.args[0]).slot;
  if (!(is_list ? made->PrepareList(expr) : made->PrepareLike(expr))) return nullptr;
  return made;
}

bool ColumnPredicate::PrepareList(const Expr& expr) {
  const Function& equality = *expr.function;
  const TypeOid both = equality.args[0] == equality.args[1] ? equality.args[0] : 0;
  if (equality.op != "=") return false;
  if (equality.fast != kFastIntEq && both != oid::kText && both != oid::kBpchar) return false;
  kind_ = equality.fast == kFastIntEq ? Kind::kIntegerIn : Kind::kTextIn;
  negated_ = expr.negated;
  padded_ = both == oid::kBpchar;
  for (size_t i = 1; i < expr.args.size(); ++i) {
    const Datum& item = Unwrapped(*expr.args[i]).value;
    if (item.kind() != (kind_ == Kind::kIntegerIn ? DatumKind::kInt : DatumKind::kString)) {
      return false;
    }
    if (kind_ == Kind::kIntegerIn) {
      integers_.push_back(item.int_value());
    } else {
      texts_.push_back(padded_ ? WithoutBlanks(item.string_value()) : item.string_value());
    }
  }
  std::ranges::sort(integers_);
  std::ranges::sort(texts_, ShorterOrLess);
  return true;
}

bool ColumnPredicate::PrepareLike(const Expr& expr) {
  const Function& like = *expr.function;
  if ((like.op != "~~" && like.op != "!~~") ||
      (like.args[0] != oid::kText && like.args[0] != oid::kBpchar)) {
    return false;
  }
  std::string_view pattern = Unwrapped(*expr.args[1]).value.string_value();
  if (pattern.size() > kLikeBytesMax || pattern.find_first_of("_\\") != std::string_view::npos) {
    return false;
  }
  kind_ = Kind::kLike;
  negated_ = like.op != "~~";
  for (size_t end = 0; end != std::string_view::npos; pattern.remove_prefix(end + 1)) {
    end = pattern.find('%');
    texts_.push_back(pattern.substr(0, end));
  }
  return true;
}

bool ColumnPredicate::HasText(std::string_view text) const {
  const auto at = std::ranges::lower_bound(texts_, text, ShorterOrLess);
  return at != texts_.end() && *at == text;
}

// The earliest place of each part leaves the most room for the others. In UTF-8 a part can match
// only at the start of a character.
bool ColumnPredicate::MatchesPattern(std::string_view text) const {
  if (texts_.size() == 1) return text == texts_[0];
  if (!text.starts_with(texts_.front())) return false;
  text.remove_prefix(texts_.front().size());
  if (!text.ends_with(texts_.back())) return false;
  text.remove_suffix(texts_.back().size());
  for (size_t i = 1; i + 1 < texts_.size(); ++i) {
    const size_t at = text.find(texts_[i]);
    if (at == std::string_view::npos) return false;
    text.remove_prefix(at + texts_[i].size());
  }
  return true;
}

bool ColumnPredicate::Run(RowBatch rows, Register* out) const {
  const DatumKind expected = kind_ == Kind::kIntegerIn ? DatumKind::kInt : DatumKind::kString;
  for (size_t i = 0; i < rows.size(); ++i) {
    const Datum& value = rows[i][slot_];
    out->values[i] = 0;
    out->nulls[i] = value.is_null();
    if (value.is_null()) continue;
    if (value.kind() != expected) return false;
    bool holds = false;
    if (kind_ == Kind::kIntegerIn) {
      holds = std::ranges::binary_search(integers_, value.int_value());
    } else if (kind_ == Kind::kTextIn) {
      holds = HasText(padded_ ? WithoutBlanks(value.string_value()) : value.string_value());
    } else if (value.string_value().size() <= kLikeBytesMax) {
      holds = MatchesPattern(value.string_value());
    } else {
      return false;
    }
    out->values[i] = holds != negated_ ? 1 : 0;
  }
  return true;
}

}  // namespace borealis::sql
