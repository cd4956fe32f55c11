#include "writer-node/planner/selectivity.h"

#include <algorithm>
#include <map>

#include "common/sql/collation.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/reference_key.h"
#include "writer-node/catalog/statistics.h"
#include "writer-node/planner/bound_index.h"
#include "writer-node/planner/column_statistics.h"
#include "writer-node/planner/key_condition.h"

namespace borealis::planner {
namespace {

using sql::ExprKind;

// The shares of rows that are expected to pass where statistics do not tell.
constexpr double kEqualShare = 0.01;
constexpr double kRangeShare = 0.3;
constexpr double kBothBoundsShare = 0.01;
constexpr double kLikeShare = 0.05;
constexpr double kOtherShare = 0.3;
// Of a list of values, however long it is: without statistics an index has to win against reading
// the whole table, which costs hardly less where the table is small, and far more where it is not.
constexpr double kListShareMax = 0.02;
constexpr double kArrayElements = 10;
constexpr size_t kListValuesMax = 100;         // that are looked up; the others count as their mean
constexpr size_t kComparedConditionsMax = 16;  // among which repetitions are looked for

bool IsUniqueColumn(const catalog::TableDescriptor& table, ColumnId column) {
  const auto makes_unique = [column](const catalog::IndexDescriptor& index) {
    return index.unique && index.predicate_sql.empty() && index.columns.size() == 1 &&
           index.columns[0].column == column;
  };
  return makes_unique(table.primary) ||
         std::any_of(table.secondary.begin(), table.secondary.end(), makes_unique);
}

// Returns the number of rows at the last ANALYZE. An empty table tells nothing of its future.
std::optional<double> AnalyzedRows(const Planner& planner, const catalog::TableDescriptor& table) {
  const auto rows = catalog::TableStatistics(*planner.statement_->catalog, table).rows();
  return rows == 0.0 ? std::nullopt : rows;
}

const Planner::FamilySize& SizeOfFamily(Planner& planner, const catalog::TableDescriptor& table) {
  const auto [entry, is_new] = planner.family_sizes_.try_emplace(table.id);
  Planner::FamilySize& size = entry->second;
  if (!is_new) return size;
  double most = 0, unanalyzed = 0;
  if (!table.is_partitioned()) size.rows = most = AnalyzedRows(planner, table).value_or(0);
  for (const auto& below : catalog::DescendantsOf(*planner.statement_->catalog, table)) {
    if (below->is_partitioned()) continue;
    const catalog::TableStatistics statistics(*planner.statement_->catalog, *below);
    const double rows = statistics.rows().value_or(0);
    size.rows += rows;
    unanalyzed += statistics.rows() ? 0 : TableStats().row_count;
    if (rows <= most) continue;
    most = rows;
    size.largest = below;
  }
  size.rows = size.rows + unanalyzed > 0 ? size.rows + unanalyzed : TableStats().row_count;
  return size;
}

// Returns the table whose statistics describe this one: of a family, that with the most rows.
const catalog::TableDescriptor& DescribedBy(Planner& planner,
                                            const catalog::TableDescriptor& table) {
  if (!table.heads_family()) return table;
  const catalog::TablePtr& largest = SizeOfFamily(planner, table).largest;
  return largest != nullptr ? *largest : table;
}

// Returns whether it is computed from the clock and constants by built-in functions alone.
bool IsClockExpression(const sql::Expr& expr) {
  namespace oid = sql::oid;
  constexpr sql::TypeOid kTypes[] = {oid::kDate, oid::kTimestamp, oid::kTimestamptz,
                                     oid::kInterval};
  if (expr.kind == ExprKind::kConst) return true;
  const bool converts = expr.kind == ExprKind::kTypmod || expr.kind == ExprKind::kIoCast;
  const bool calls = expr.kind == ExprKind::kCall && expr.routine == nullptr &&
                     expr.function->volatility != sql::Volatility::kVolatile;
  return (converts || calls) && std::ranges::count(kTypes, expr.type.oid) > 0 &&
         std::ranges::all_of(expr.args, [](const ExprPtr& arg) { return IsClockExpression(*arg); });
}

class ShareEstimator {
 public:
  ShareEstimator(Planner& planner, const binder::From& from)
      : planner_(planner),
        from_(from),
        described_(DescribedBy(planner, *from.table)),
        statistics_(*planner.statement_->catalog, described_),
        rows_(planner.RowCount(*from.table)) {}

  // Conditions count as independent, except that two bounds of one column make a range, and that
  // equalities may cover a group of columns.
  double OfAll(std::span<const sql::Expr* const> conditions) {
    struct Bounds {
      std::optional<double> side[2];  // below and above
      bool known = true;
    };
    std::map<int, Bounds> ranges;  // by column position
    std::vector<std::pair<int, double>> equalities;
    double share = 1;
    for (size_t i = 0; i < conditions.size(); ++i) {
      const sql::Expr* const condition = conditions[i];
      const auto is_same = [condition](const sql::Expr* e) { return sql::Equal(*e, *condition); };
      if (i < kComparedConditionsMax && std::ranges::any_of(conditions.first(i), is_same)) continue;
      const auto key = AsKeyCondition(planner_, from_, *condition);
      const int position = key ? PositionOf(*key->key) : -1;
      if (position < 0 || (key->op != KeyOperator::kBelow && key->op != KeyOperator::kAbove)) {
        const double own = key ? OfKey(*key, position) : OfOther(*condition);
        if (IsColumn(position) && key->op == KeyOperator::kEqual)
          equalities.emplace_back(position, own);
        share *= own;
        continue;
      }
      const std::optional<double> bound = OfBound(*key, position);
      Bounds& bounds = ranges[position];
      std::optional<double>& side = bounds.side[key->op == KeyOperator::kAbove ? 1 : 0];
      side = std::min(side.value_or(1), bound.value_or(kRangeShare));
      bounds.known &= bound.has_value();
    }
    for (const auto& [position, bounds] : ranges) {
      if (!bounds.side[0] || !bounds.side[1]) {
        share *= bounds.side[0].value_or(1) * bounds.side[1].value_or(1);
      } else if (bounds.known) {
        const double present = 1 - ColumnAt(position)->null_fraction;
        // A range within one part of the histogram still has a value.
        share *= std::max(*bounds.side[0] + *bounds.side[1] - present, 1 / Distinct(position));
      } else {
        share *= kBothBoundsShare;
      }
    }
    if (equalities.size() > 1) share *= Dependence(equalities);
    return std::clamp(share, 0.0, 1.0);
  }

  double Distinct(int position) {
    if (IsColumn(position) && IsUniqueColumn(*from_.table, Descriptor(position).id)) return rows_;
    const catalog::ColumnStatistics* column = ColumnAt(position);
    if (column == nullptr) return 1 / kEqualShare;
    // Values that are nearly unique in one partition are expected to differ from the others'.
    const double described_rows = statistics_.rows().value_or(rows_);
    const bool scales = column->distinct > described_rows / 2;
    return std::max(1.0, column->distinct * (scales ? rows_ / described_rows : 1));
  }

  const catalog::ColumnStatistics* ColumnAt(int position) {
    if (position < 0 || statistics_.rows().value_or(0) == 0) return nullptr;
    const auto [entry, first] = columns_.try_emplace(position);
    if (first && !IsColumn(position)) {
      const IndexedExpression held = *ExpressionAt(*from_.table, position);
      entry->second = statistics_.Expression(*held.index, held.column);
    } else if (first) {
      const auto same = std::ranges::find(described_.columns, Descriptor(position).name,
                                          &catalog::ColumnDescriptor::name);
      if (same != described_.columns.end()) entry->second = statistics_.Column(*same);
    }
    return entry->second ? &*entry->second : nullptr;
  }

  // Returns -1 for anything but a column of the table, or an expression that has statistics. Those
  // are left unused under a policy, for the reason that OfSample() gives.
  int PositionOf(const sql::Expr& key) {
    if (key.kind == ExprKind::kColumn) {
      const auto at =
          std::ranges::find(from_.columns, static_cast<int>(key.slot), &binder::BoundColumn::id);
      return at == from_.columns.end() ? -1 : static_cast<int>(at - from_.columns.begin());
    }
    if (from_.policy != nullptr || from_.table->heads_family()) return -1;
    const int position = PositionOfExpression(planner_, from_, key);
    return ColumnAt(position) != nullptr ? position : -1;
  }

 private:
  const catalog::ColumnDescriptor& Descriptor(int position) const {
    return from_.table->columns[static_cast<size_t>(position)];
  }

  bool IsColumn(int position) const {
    return position >= 0 && position < std::ssize(from_.columns);
  }

  sql::Type TypeAt(int position) const {
    const std::optional<IndexedExpression> held = ExpressionAt(*from_.table, position);
    return held ? held->index->columns[held->column].type() : Descriptor(position).type();
  }

  // Returns by what factor more rows have these values than if the columns were independent. Each
  // equality is a column's position and its share.
  double Dependence(const std::vector<std::pair<int, double>>& equalities) {
    double factor = 1;
    for (const catalog::GroupStatistics& group : statistics_.Groups()) {
      double combinations = 1, product = 1, least = 1;
      size_t covered = 0;
      for (const ColumnId id : group.columns) {
        const catalog::ColumnDescriptor* column = described_.FindColumn(id);
        const auto found = std::ranges::find_if(equalities, [&](const auto& equality) {
          return column != nullptr && Descriptor(equality.first).name == column->name;
        });
        if (found == equalities.end() || ColumnAt(found->first) == nullptr) break;
        ++covered;
        combinations *= ColumnAt(found->first)->distinct;
        product *= found->second;
        least = std::min(least, found->second);
      }
      // Even independent columns have no more combinations than the table has rows.
      combinations = std::min(combinations, statistics_.rows().value_or(0));
      if (covered < group.columns.size() || product == 0) continue;
      factor = std::max(factor, std::min(combinations / group.distinct, least / product));
    }
    return factor;
  }

  // Returns a value of the condition, if it is known now.
  ExprPtr ConstantOf(const KeyCondition& key, size_t value, int position) const {
    const sql::Type type = TypeAt(position);
    ExprPtr folded = ComparesAsKey(key, type) ? ValueForKey(key, value, type) : nullptr;
    if (folded == nullptr || folded->kind == ExprKind::kConst) return folded;
    const auto& evaluate = planner_.options_.evaluate_stable;
    if (!evaluate || !IsClockExpression(*folded)) return nullptr;
    std::optional<sql::Datum> present = evaluate(*folded);
    return present ? sql::MakeConst(folded->type, std::move(*present)) : nullptr;
  }

  // Returns a value as statistics hold it.
  std::optional<Bytes> KeyOf(const sql::Type& given, const sql::Datum& value, int position) const {
    if (value.is_null()) return std::nullopt;
    const sql::Type type = TypeAt(position);
    const auto fitted = catalog::AsKeyOf(given, value, type);
    return fitted ? std::optional(catalog::StatisticsKeyOf(type, *fitted)) : std::nullopt;
  }

  std::optional<Bytes> ConstantKey(const KeyCondition& key, size_t value, int position) const {
    const ExprPtr constant = ConstantOf(key, value, position);
    return constant == nullptr ? std::nullopt : KeyOf(constant->type, constant->value, position);
  }

  // Evaluates a condition that reads one column on that column's statistics. Estimates show in
  // EXPLAIN, so this must not become a way to probe the rows that a policy hides.
  std::optional<double> OfSample(const sql::Expr& condition, double rare) {
    if (from_.policy != nullptr || sql::HasSubplans(condition)) return {};
    std::set<int> ids;
    binder::CollectColumns(*planner_.statement_, condition, &ids);
    if (ids.size() != 1) return std::nullopt;
    const auto at = std::ranges::find(from_.columns, *ids.begin(), &binder::BoundColumn::id);
    const int position = static_cast<int>(at - from_.columns.begin());
    if (at == from_.columns.end() || ColumnAt(position) == nullptr) return std::nullopt;
    ExprPtr test = sql::Clone(condition);
    sql::Rewrite(&test, [](ExprPtr* e) {
      if ((*e)->kind == ExprKind::kColumn) (*e)->slot = 0;
    });
    sql::FoldConstants(&test);
    return ShareBySample(*ColumnAt(position), TypeAt(position), *test, rare);
  }

  double OfLike(const KeyCondition& key, int position) {
    const catalog::ColumnStatistics* column = ColumnAt(position);
    const ExprPtr pattern = column == nullptr ? nullptr : ConstantOf(key, 0, position);
    double rare = kEqualShare;
    if (pattern != nullptr && !pattern->value.is_null()) {
      const std::string_view text = pattern->value.string_value();
      const std::string_view prefix = text.substr(0, text.find_first_of("%_\\"));
      const double share =
          std::max(ShareWithPrefix(*column, TypeAt(position), prefix), 1 / Distinct(position));
      if (!prefix.empty() && text.substr(prefix.size()) == "%") return share;
      rare = std::min(rare, share);
    }
    return OfSample(*key.condition, rare).value_or(kLikeShare);
  }

  double OfArray(const KeyCondition& key, int position) {
    const catalog::ColumnStatistics* column = ColumnAt(position);
    const ExprPtr array = column == nullptr ? nullptr : ConstantOf(key, 0, position);
    if (array == nullptr || array->value.is_null()) {
      return kArrayElements * OfEquality(key, 0, position);
    }
    double share = 0;
    const sql::Type type = sql::ElementType(array->type);
    const std::vector<sql::Datum>& elements = array->value.array_value().elements;
    const size_t tested = std::min(elements.size(), kListValuesMax);
    for (size_t i = 0; i < tested; ++i) {
      const std::optional<Bytes> value = KeyOf(type, elements[i], position);
      if (value) share += std::max(ShareEqualTo(*column, *value), 1 / rows_);
    }
    return tested == 0 ? 0 : share * static_cast<double>(elements.size()) / tested;
  }

  std::optional<double> OfBound(const KeyCondition& key, int position) {
    const catalog::ColumnStatistics* column = ColumnAt(position);
    const auto bound = column == nullptr ? std::nullopt : ConstantKey(key, 0, position);
    if (!bound) return std::nullopt;
    if (key.op == KeyOperator::kBelow) return ShareBelow(*column, *bound, key.inclusive);
    return 1 - column->null_fraction - ShareBelow(*column, *bound, !key.inclusive);
  }

  double OfEquality(const KeyCondition& key, size_t value, int position) {
    const catalog::ColumnStatistics* column = ColumnAt(position);
    if (column == nullptr) return std::min(kEqualShare, 1 / Distinct(position));
    const auto constant =
        key.op == KeyOperator::kInArray ? std::nullopt : ConstantKey(key, value, position);
    if (!constant) return (1 - column->null_fraction) / Distinct(position);
    return std::max(ShareEqualTo(*column, *constant), 1 / rows_);
  }

  double OfKey(const KeyCondition& key, int position) {
    const catalog::ColumnStatistics* column = ColumnAt(position);
    const double list_max = column == nullptr ? kListShareMax : 1;
    if (position < 0 && key.op != KeyOperator::kLike) {
      if (const auto sampled = OfSample(*key.condition, kEqualShare / 2)) return *sampled;
    }
    const size_t tested = std::min(key.values.size(), kListValuesMax);
    double share = 0;
    switch (key.op) {
      case KeyOperator::kEqual:
        return OfEquality(key, 0, position);
      case KeyOperator::kNotEqual:
        return 1 - OfEquality(key, 0, position);
      case KeyOperator::kIsNull:
        return column == nullptr ? kLikeShare : column->null_fraction;
      case KeyOperator::kIsNotNull:
        return 1 - (column == nullptr ? kLikeShare : column->null_fraction);
      case KeyOperator::kInList:
        for (size_t i = 0; i < tested; ++i) share += OfEquality(key, i, position);
        return std::min(share * static_cast<double>(key.values.size()) / tested, list_max);
      case KeyOperator::kInArray:
        return std::min(OfArray(key, position), list_max);
      case KeyOperator::kLike:
        return OfLike(key, position);
      case KeyOperator::kBelow:
      case KeyOperator::kAbove:
        break;
    }
    return kRangeShare;
  }

  double OfOther(const sql::Expr& condition) {
    std::vector<const sql::Expr*> parts;
    for (const ExprPtr& arg : condition.args) parts.push_back(arg.get());
    if (condition.kind == ExprKind::kAnd) return OfAll(parts);
    if (condition.kind == ExprKind::kNot) return 1 - OfAll(parts);
    if (condition.kind == ExprKind::kOr) {
      double fails = 1;
      for (const sql::Expr* part : parts) fails *= 1 - OfAll({&part, 1});
      return 1 - fails;
    }
    if (condition.kind == ExprKind::kConst) return condition.value.is_true() ? 1 : 0;
    if (const catalog::ColumnStatistics* column = ColumnAt(PositionOf(condition))) {
      return ShareEqualTo(*column,
                          catalog::StatisticsKeyOf(condition.type, sql::Datum::Bool(true)));
    }
    if (const std::optional<double> sampled = OfSample(condition, kEqualShare)) return *sampled;
    const std::string_view op = condition.function == nullptr ? "" : condition.function->op;
    const bool excludes = op == "<>" || op == "!~~" || op == "!~~*" || condition.negated;
    if (excludes && condition.kind != ExprKind::kSubplan) return 1 - kLikeShare;
    const bool matches = op == "@>" || op == "@@" || op == "&&" || op == "?" || op == "~~*";
    return matches || (op == "=" && condition.kind == ExprKind::kCall) ? kLikeShare : kOtherShare;
  }

  Planner& planner_;
  const binder::From& from_;
  const catalog::TableDescriptor& described_;
  const catalog::TableStatistics statistics_;
  const double rows_;
  std::map<int, std::optional<catalog::ColumnStatistics>> columns_;  // by position
};

}  // namespace

double Planner::RowCount(const catalog::TableDescriptor& table) {
  if (options_.stats) return std::max(1.0, options_.stats(table).row_count);
  if (table.heads_family()) return SizeOfFamily(*this, table).rows;
  return AnalyzedRows(*this, table).value_or(TableStats().row_count);
}

bool IsAnalyzed(Planner& planner, const catalog::TableDescriptor& table) {
  return planner.options_.stats || AnalyzedRows(planner, DescribedBy(planner, table)).has_value();
}

std::optional<double> ArrayLength(const sql::Expr& array) {
  if (array.kind == ExprKind::kArray && !array.all) return static_cast<double>(array.args.size());
  if (array.kind != ExprKind::kConst || array.value.is_null()) return std::nullopt;
  return static_cast<double>(array.value.array_value().elements.size());
}

double Selectivity(Planner& planner, const binder::From& from,
                   std::span<const sql::Expr* const> conditions) {
  return conditions.empty() ? 1 : ShareEstimator(planner, from).OfAll(conditions);
}

double Selectivity(Planner& planner, const binder::From& from, const sql::Expr& condition) {
  const sql::Expr* const only = &condition;
  return Selectivity(planner, from, {&only, 1});
}

double DistinctValues(Planner& planner, const binder::From& from, int position) {
  return std::min(ShareEstimator(planner, from).Distinct(position), planner.RowCount(*from.table));
}

std::optional<double> DistinctValues(Planner& planner, const binder::From& from,
                                     const sql::Expr& expr) {
  ShareEstimator estimator(planner, from);
  const int position = estimator.PositionOf(expr);
  return position < 0 ? std::nullopt : std::optional(estimator.Distinct(position));
}

double NullShare(Planner& planner, const binder::From& from, int position) {
  if (from.table->columns[static_cast<size_t>(position)].not_null) return 0;
  ShareEstimator estimator(planner, from);
  const catalog::ColumnStatistics* column = estimator.ColumnAt(position);
  return column == nullptr ? 0 : column->null_fraction;
}

double ShareWithinRange(Planner& planner, const binder::From& from, int position,
                        const binder::From& other, int other_position) {
  const auto type_of = [](const binder::From& item, int at) {
    return item.columns[static_cast<size_t>(at)].type.oid;
  };
  // A family's statistics have the range of one member only.
  if (type_of(from, position) != type_of(other, other_position) || from.table->heads_family() ||
      other.table->heads_family()) {
    return 1;
  }
  ShareEstimator of_from(planner, from), of_other(planner, other);
  const catalog::ColumnStatistics* column = of_from.ColumnAt(position);
  const catalog::ColumnStatistics* range = of_other.ColumnAt(other_position);
  if (column == nullptr || range == nullptr) return 1;
  std::vector<ByteView> values = range->histogram;
  for (const auto& [value, fraction] : range->common) values.push_back(value);
  if (values.empty()) return 1;
  const auto [least, most] = std::ranges::minmax(values);
  return ShareBelow(*column, most, true) - ShareBelow(*column, least, false);
}

std::map<Bytes, double> CommonValues(Planner& planner, const binder::From& from, int position) {
  std::map<Bytes, double> values;
  ShareEstimator estimator(planner, from);
  if (const catalog::ColumnStatistics* column = estimator.ColumnAt(position)) {
    for (const auto& [value, fraction] : column->common) values.emplace(value, fraction);
  }
  return values;
}

}  // namespace borealis::planner
