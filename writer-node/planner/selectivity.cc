#include "writer-node/planner/selectivity.h"

#include <algorithm>
#include <map>

#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/reference_key.h"
#include "writer-node/catalog/statistics.h"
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
// A table this small says little about the values that it will have when the plan is run again.
constexpr double kAnalyzedRowsMin = 100;

// Returns where `value` lies between two bounds, by the first bytes in which these differ.
double Interpolate(ByteView low, ByteView value, ByteView high) {
  const auto same = static_cast<size_t>(
      std::mismatch(low.begin(), low.end(), high.begin(), high.end()).first - low.begin());
  const auto number = [same](ByteView bytes) {
    double n = 0;
    for (size_t i = same; i < same + 6; ++i) {
      n = n * 256 + (i < bytes.size() ? static_cast<uint8_t>(bytes[i]) : 0);
    }
    return n;
  };
  const double width = number(high) - number(low);
  return width > 0 ? std::clamp((number(value) - number(low)) / width, 0.0, 1.0) : 0.5;
}

// Returns the share of the rows that have neither a null nor one of the common values.
double UncommonShare(const catalog::ColumnStatistics& column) {
  double share = 1 - column.null_fraction;
  for (const auto& [value, fraction] : column.common) share -= fraction;
  return std::max(0.0, share);
}

double ShareEqualTo(const catalog::ColumnStatistics& column, ByteView key) {
  for (const auto& [value, fraction] : column.common) {
    if (value == key) return fraction;
  }
  return UncommonShare(column) /
         std::max(1.0, column.distinct - static_cast<double>(column.common.size()));
}

double ShareBelow(const catalog::ColumnStatistics& column, ByteView key, bool inclusive) {
  double share = 0;
  for (const auto& [value, fraction] : column.common) {
    if (value < key || (inclusive && value == key)) share += fraction;
  }
  const std::vector<ByteView>& bounds = column.histogram;
  const auto above = std::upper_bound(bounds.begin(), bounds.end(), key);
  if (above == bounds.begin()) return share;
  if (above == bounds.end()) return share + UncommonShare(column);
  const double parts =
      static_cast<double>(above - bounds.begin() - 1) + Interpolate(*(above - 1), key, *above);
  return share + UncommonShare(column) * parts / static_cast<double>(bounds.size() - 1);
}

bool IsUniqueColumn(const catalog::TableDescriptor& table, ColumnId column) {
  const auto makes_unique = [column](const catalog::IndexDescriptor& index) {
    return index.unique && index.predicate_sql.empty() && index.columns.size() == 1 &&
           index.columns[0].column == column;
  };
  return makes_unique(table.primary) ||
         std::any_of(table.secondary.begin(), table.secondary.end(), makes_unique);
}

class ShareEstimator {
 public:
  ShareEstimator(Planner& planner, const binder::From& from)
      : planner_(planner),
        from_(from),
        statistics_(*planner.statement_->catalog, *from.table),
        rows_(planner.RowCount(*from.table)) {}

  // Conditions count as independent, except that two bounds of one column make a range.
  double OfAll(std::span<const sql::Expr* const> conditions) {
    struct Bounds {
      std::optional<double> side[2];  // below and above
      bool known = true;
    };
    std::map<int, Bounds> ranges;  // by column position
    double share = 1;
    for (const sql::Expr* condition : conditions) {
      const auto key = AsKeyCondition(planner_, from_, *condition);
      const int position = key ? PositionOf(*key->key) : -1;
      if (position < 0 || (key->op != KeyOperator::kBelow && key->op != KeyOperator::kAbove)) {
        share *= key ? OfKey(*key, position) : OfOther(*condition);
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
        share *= std::max(*bounds.side[0] + *bounds.side[1] - present, 1 / rows_);
      } else {
        share *= kBothBoundsShare;
      }
    }
    return std::clamp(share, 0.0, 1.0);
  }

  double Distinct(int position) {
    if (position >= 0 && IsUniqueColumn(*from_.table, Descriptor(position).id)) return rows_;
    const catalog::ColumnStatistics* column = ColumnAt(position);
    return std::max(1.0, column != nullptr ? column->distinct : 1 / kEqualShare);
  }

  // Returns the number of groups by a column, if the table's statistics tell.
  std::optional<double> Groups(const sql::Expr& key) {
    const int position = PositionOf(key);
    if (ColumnAt(position) == nullptr) return std::nullopt;
    return Distinct(position);
  }

 private:
  const catalog::ColumnDescriptor& Descriptor(int position) const {
    return from_.table->columns[static_cast<size_t>(position)];
  }

  // Returns -1 for anything but a column of the table.
  int PositionOf(const sql::Expr& key) const {
    for (size_t i = 0; key.kind == ExprKind::kColumn && i < from_.columns.size(); ++i) {
      if (from_.columns[i].id == static_cast<int>(key.slot)) return static_cast<int>(i);
    }
    return -1;
  }

  const catalog::ColumnStatistics* ColumnAt(int position) {
    if (position < 0 || statistics_.rows().value_or(0) < kAnalyzedRowsMin) return nullptr;
    const auto [entry, first] = columns_.try_emplace(position);
    if (first) entry->second = statistics_.Column(Descriptor(position));
    return entry->second ? &*entry->second : nullptr;
  }

  // Returns a value of the condition as statistics hold it, if it is a constant.
  std::optional<Bytes> ConstantKey(const KeyCondition& key, size_t value, int position) const {
    const sql::Type type = Descriptor(position).type();
    const ExprPtr folded = ComparesAsKey(key, type) ? ValueForKey(key, value, type) : nullptr;
    if (folded == nullptr || folded->kind != ExprKind::kConst || folded->value.is_null()) return {};
    const auto fitted = catalog::AsKeyOf(folded->type, folded->value, type);
    return fitted ? std::optional(catalog::StatisticsKeyOf(type, *fitted)) : std::nullopt;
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
    double share = 0;
    switch (key.op) {
      case KeyOperator::kEqual:
        return OfEquality(key, 0, position);
      case KeyOperator::kNotEqual:
        return 1 - OfEquality(key, 0, position);
      case KeyOperator::kIsNull:
        return column == nullptr ? kLikeShare : column->null_fraction;
      case KeyOperator::kInList:
        for (size_t i = 0; i < key.values.size(); ++i) share += OfEquality(key, i, position);
        return std::min(share, list_max);
      case KeyOperator::kInArray:
        return std::min(kArrayElements * OfEquality(key, 0, position), list_max);
      case KeyOperator::kLike:
        return kLikeShare;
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
    if (condition.kind == ExprKind::kIsNull && condition.negated) {
      const catalog::ColumnStatistics* column = ColumnAt(PositionOf(*parts[0]));
      return 1 - (column == nullptr ? kLikeShare : column->null_fraction);
    }
    if (const catalog::ColumnStatistics* column = ColumnAt(PositionOf(condition))) {
      return ShareEqualTo(*column,
                          catalog::StatisticsKeyOf(condition.type, sql::Datum::Bool(true)));
    }
    return kOtherShare;
  }

  Planner& planner_;
  const binder::From& from_;
  const catalog::TableStatistics statistics_;
  const double rows_;
  std::map<int, std::optional<catalog::ColumnStatistics>> columns_;  // by position
};

std::optional<double> GroupsByColumn(Planner& planner, const binder::Query& query,
                                     const sql::Expr& key) {
  std::vector<const binder::From*> items;
  items.reserve(query.from.size());
  for (const binder::FromPtr& from : query.from) items.push_back(from.get());
  for (size_t i = 0; i < items.size(); ++i) {
    const binder::From& item = *items[i];
    if (item.kind == binder::FromKind::kJoin) {
      items.insert(items.end(), {item.left.get(), item.right.get()});
    } else if (item.kind == binder::FromKind::kTable) {
      if (const auto groups = ShareEstimator(planner, item).Groups(key)) return groups;
    }
  }
  return std::nullopt;
}

}  // namespace

double Planner::RowCount(const catalog::TableDescriptor& table) {
  if (options_.stats) return std::max(1.0, options_.stats(table).row_count);
  const catalog::CatalogSnapshot& catalog = *statement_->catalog;
  const auto own_rows = [&catalog](const catalog::TableDescriptor& each) {
    if (each.is_partitioned()) return 0.0;
    return catalog::TableStatistics(catalog, each).rows().value_or(TableStats().row_count);
  };
  if (!table.heads_family()) return std::max(kAnalyzedRowsMin, own_rows(table));
  const auto [entry, is_new] = family_rows_.try_emplace(table.id, 0);
  if (is_new) {
    entry->second = own_rows(table);
    for (const auto& below : catalog::DescendantsOf(catalog, table))
      entry->second += own_rows(*below);
  }
  return std::max(kAnalyzedRowsMin, entry->second);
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

// Keys count as independent.
double GroupCount(Planner& planner, const binder::Query& query, double rows) {
  constexpr double kUnknownGroupShare = 0.1;
  double groups = 1;
  for (const binder::GroupKey& key : query.group_by) {
    if (key.dependent) continue;
    const std::optional<double> known = GroupsByColumn(planner, query, *key.expr);
    if (!known) return std::max({1.0, groups, rows * kUnknownGroupShare});
    groups = std::min(groups * *known, rows);
  }
  return std::max(1.0, groups);
}

}  // namespace borealis::planner
