// The aggregates that take WITHIN GROUP. Their rows arrive sorted.
#include <cmath>

#include "common/sql/aggregates/table.h"
#include "common/sql/io.h"
#include "common/sql/long_work.h"

namespace borealis::sql {
namespace {

// The direct argument is a fraction, or an array of them.
class PercentileState final : public AggregateState {
 public:
  PercentileState(const AggregateSetup& setup, bool continuous)
      : type_(setup.args[1].oid), continuous_(continuous) {}

  SqlStatus SetDirectArgs(const Datum* args) override {
    fractions_ = args[0];
    return {};
  }
  SqlStatus Add(const Datum* args) override {
    if (args[0].is_null()) return {};
    values_.push_back(args[0]);
    bytes_ += args[0].memory_bytes();
    return {};
  }
  SqlResult<Datum> Finish() override {
    return ComputeLong(WeightOf(fractions_), [&] { return Percentiles(); });
  }
  size_t memory_bytes() const override { return 64 + bytes_; }

 private:
  SqlResult<Datum> Percentiles() const {
    if (fractions_.kind() != DatumKind::kArray) return Percentile(fractions_);
    if (values_.empty()) return Datum();
    const ArrayValue& fractions = fractions_.array_value();
    if (fractions.elements.empty()) return Datum::Array(type_, {});
    std::vector<Datum> results;
    for (const Datum& fraction : fractions.elements) {
      SQL_ASSIGN_OR_RETURN(Datum result, Percentile(fraction));
      results.push_back(std::move(result));
    }
    return Datum::Array(type_, std::move(results), fractions.dimensions());
  }

  SqlResult<Datum> Percentile(const Datum& argument) const {
    if (argument.is_null()) return Datum();
    const double fraction = argument.double_value();
    if (std::isnan(fraction) || fraction < 0 || fraction > 1) {
      return SqlStatus("22003", "percentile value " + ToText(Type{oid::kFloat8}, argument) +
                                    " is not between 0 and 1");
    }
    if (values_.empty()) return Datum();
    const auto count = static_cast<double>(values_.size());
    if (!continuous_)
      return values_[static_cast<size_t>(std::max(std::ceil(fraction * count), 1.0)) - 1];
    const double position = fraction * (count - 1), share = position - std::floor(position);
    const auto below = static_cast<size_t>(position);
    if (share == 0) return values_[below];
    return Interpolate(values_[below], values_[below + 1], share);
  }

  SqlResult<Datum> Interpolate(const Datum& low, const Datum& high, double share) const {
    if (type_ == oid::kFloat8) {
      return Datum::Double(low.double_value() + share * (high.double_value() - low.double_value()));
    }
    SQL_ASSIGN_OR_RETURN(const Datum gap, ApplyBuiltinOperator("-", type_, high, type_, low));
    SQL_ASSIGN_OR_RETURN(const Datum part,
                         ApplyBuiltinOperator("*", type_, gap, oid::kFloat8, Datum::Double(share)));
    return ApplyBuiltinOperator("+", type_, part, type_, low);
  }

  const TypeOid type_;
  const bool continuous_;
  Datum fractions_;
  std::vector<Datum> values_;
  size_t bytes_ = 0;
};

// Finds the first of the longest runs of equal values.
class ModeState final : public AggregateState {
 public:
  explicit ModeState(const AggregateSetup& setup) : type_(setup.args[0]) {}

  SqlStatus Add(const Datum* args) override {
    if (args[0].is_null()) return {};
    if (!NotDistinct(type_, args[0], current_)) {
      current_ = args[0];
      current_count_ = 0;
    }
    if (++current_count_ > best_count_) {
      best_ = current_;
      best_count_ = current_count_;
    }
    return {};
  }
  SqlResult<Datum> Finish() override { return best_; }
  size_t memory_bytes() const override {
    return 64 + current_.memory_bytes() + best_.memory_bytes();
  }

 private:
  const Type type_;
  Datum current_, best_;
  int64_t current_count_ = 0, best_count_ = 0;
};

enum class HypotheticalRank : uint8_t { kRank, kDenseRank, kPercentRank, kCumeDist };

// Computes the window function of the same name for a row made of the direct arguments.
class HypotheticalState final : public AggregateState {
 public:
  HypotheticalState(const AggregateSetup& setup, HypotheticalRank kind)
      : kind_(kind), order_(setup.order.begin(), setup.order.end()) {
    const std::span<const Type> ordered = setup.args.last(setup.args.size() / 2);
    types_.assign(ordered.begin(), ordered.end());
    order_.resize(types_.size());
  }

  SqlStatus SetDirectArgs(const Datum* args) override {
    hypothetical_.assign(args, args + types_.size());
    return {};
  }
  SqlStatus Add(const Datum* args) override {
    ++rows_;
    const int order = Compare(args, hypothetical_);
    if (order > 0 || (order == 0 && kind_ != HypotheticalRank::kCumeDist)) return {};
    if (kind_ == HypotheticalRank::kDenseRank) {
      if (before_ > 0 && Compare(args, previous_) == 0) return {};
      previous_.assign(args, args + types_.size());
    }
    ++before_;
    return {};
  }
  SqlResult<Datum> Finish() override {
    const auto before = static_cast<double>(before_), rows = static_cast<double>(rows_);
    if (kind_ == HypotheticalRank::kPercentRank)
      return Datum::Double(rows_ == 0 ? 0 : before / rows);
    if (kind_ == HypotheticalRank::kCumeDist) return Datum::Double((before + 1) / (rows + 1));
    return Datum::Int(before_ + 1);
  }

 private:
  int Compare(const Datum* a, const Row& b) const {
    for (size_t i = 0; i < types_.size(); ++i) {
      const int order =
          CompareForSort(types_[i], a[i], b[i], order_[i].descending, order_[i].nulls_first);
      if (order != 0) return order;
    }
    return 0;
  }

  const HypotheticalRank kind_;
  std::vector<AggregateOrder> order_;
  std::vector<Type> types_;
  Row hypothetical_, previous_;
  int64_t rows_ = 0, before_ = 0;
};

}  // namespace

void AddOrderedSetAggregates(AggregateTable* table) {
  using namespace oid;
  const auto finish = [](AggregateForm form, Aggregate& aggregate) {
    aggregate.form = form;
    aggregate.direct_args = aggregate.name == "mode" ? 0 : 1;
    aggregate.mergeable = false;
    aggregate.keeps_values = form == AggregateForm::kOrderedSet;
  };
  constexpr AggregateForm kOrdered = AggregateForm::kOrderedSet;
  finish(kOrdered, table->Add<ModeState>("mode", {kAnyElement}, kAnyElement));
  finish(kOrdered, table->Add<PercentileState, false>("percentile_disc", {kFloat8, kAnyElement},
                                                      kAnyElement));
  finish(kOrdered, table->Add<PercentileState, false>("percentile_disc",
                                                      {kFloat8Array, kAnyElement}, kAnyArray));
  for (const TypeOid type : {kFloat8, kInterval}) {
    const TypeOid array = FindType(type)->array;
    finish(kOrdered, table->Add<PercentileState, true>("percentile_cont", {kFloat8, type}, type));
    finish(kOrdered,
           table->Add<PercentileState, true>("percentile_cont", {kFloat8Array, type}, array));
  }
  using R = HypotheticalRank;
  constexpr AggregateForm kRanking = AggregateForm::kHypothetical;
  finish(kRanking, table->Add<HypotheticalState, R::kRank>("rank", {kAny}, kInt8));
  finish(kRanking, table->Add<HypotheticalState, R::kDenseRank>("dense_rank", {kAny}, kInt8));
  finish(kRanking, table->Add<HypotheticalState, R::kPercentRank>("percent_rank", {kAny}, kFloat8));
  finish(kRanking, table->Add<HypotheticalState, R::kCumeDist>("cume_dist", {kAny}, kFloat8));
}

}  // namespace borealis::sql
