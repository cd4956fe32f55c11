// sum and avg, except for avg of floating-point numbers (statistics.cc).
#include <algorithm>
#include <cmath>

#include "common/sql/aggregates/table.h"
#include "common/sql/numbers/small_numeric.h"
#include "common/sql/numeric.h"

namespace borealis::sql {
namespace {

enum class SumResult : uint8_t { kBigint, kNumeric, kAverage };

// Sums integers and numerics exactly: in 128 bits as far as they fit, and the rest as a Numeric.
class ExactSumState final : public AggregateState {
 public:
  explicit ExactSumState(SumResult result) : result_(result) {}

  SqlStatus Add(const Datum* args) override {
    if (args[0].is_null()) return {};
    ++count_;
    if (args[0].kind() == DatumKind::kInt) {
      small_.units += args[0].int_value();  // an overflow would take 2^64 rows
      return {};
    }
    int64_t units = 0;
    int scale = 0;
    __int128 sum = 0;
    if (!ReadShortNumeric(args[0].encoded_numeric(), &units, &scale) || scale != small_.scale ||
        __builtin_add_overflow(small_.units, __int128{units}, &sum)) {
      return AddNumeric(args[0]);
    }
    small_.units = sum;
    return {};
  }

  SqlResult<Datum> Save() override {
    SQL_ASSIGN_OR_RETURN(const Numeric total, Total());
    return Datum::Record(nullptr, {Datum::Int(count_), Datum::Of(total)});
  }

  SqlStatus MergeSaved(const Datum& saved) override {
    SQL_ASSIGN_OR_RETURN(const Datum* fields, SavedSums(saved, 1));
    count_ += fields[0].int_value();
    return AddNumeric(fields[1]);
  }

  SqlStatus Merge(const AggregateState& later) override {
    const ExactSumState& other = SameState(this, later);
    count_ += other.count_;
    SQL_ASSIGN_OR_RETURN(const Numeric total, other.Total());
    return AddLarge(total);
  }

  SqlResult<Datum> Finish() override {
    if (count_ == 0) return Datum();
    if (large_.is_zero() && large_.scale() == 0) {
      if (result_ == SumResult::kNumeric) return small_.ToDatum();
      const auto value = static_cast<int64_t>(small_.units);
      if (result_ == SumResult::kBigint && value == small_.units) return Datum::Int(value);
    }
    SQL_ASSIGN_OR_RETURN(Numeric total, Total());
    if (result_ == SumResult::kBigint) {
      SQL_ASSIGN_OR_RETURN(const int64_t value, total.ToInt64());
      return Datum::Int(value);
    }
    if (result_ == SumResult::kAverage) {
      SQL_ASSIGN_OR_RETURN(total, Numeric::Divide(total, Numeric::FromInt(count_)));
    }
    return Datum::Of(total);
  }

 private:
  SqlResult<Numeric> Total() const {
    return Numeric::Add(large_, small_.ToDatum().numeric_value());
  }
  [[gnu::noinline]] SqlStatus AddNumeric(const Datum& value) {
    std::optional<SmallNumeric> sum = SmallNumeric::Of(value);
    if (sum) sum = SmallNumeric::Add(small_, *sum);
    if (!sum) return AddLarge(value.numeric_value());
    small_ = *sum;
    return {};
  }
  SqlStatus AddLarge(const Numeric& value) {
    SQL_ASSIGN_OR_RETURN(large_, Numeric::Add(large_, value));
    return {};
  }

  const SumResult result_;
  int64_t count_ = 0;
  SmallNumeric small_;
  Numeric large_;
};

class FloatSumState final : public AggregateState {
 public:
  explicit FloatSumState(bool single) : single_(single) {}

  SqlStatus Add(const Datum* args) override {
    if (args[0].is_null()) return {};
    const double old = sum_.is_null() ? -0.0 : sum_.double_value(), next = args[0].double_value();
    const double sum = single_ ? static_cast<float>(old + next) : old + next;
    if (std::isinf(sum) && !std::isinf(old) && !std::isinf(next)) {
      return {"22003", "value out of range: overflow"};
    }
    sum_ = Datum::Double(sum);
    return {};
  }
  SqlStatus Merge(const AggregateState& later) override {
    return Add(&SameState(this, later).sum_);
  }
  SqlStatus MergeSaved(const Datum& saved) override {
    return saved.is_null() || saved.kind() == DatumKind::kDouble ? Add(&saved) : MalformedState();
  }
  SqlResult<Datum> Finish() override { return sum_; }

 private:
  const bool single_;
  Datum sum_;
};

// Sums with the + operator of the type.
class OperatorSumState final : public AggregateState {
 public:
  OperatorSumState(const AggregateSetup& setup, bool average)
      : type_(setup.args[0].oid), average_(average) {}

  SqlStatus Add(const Datum* args) override { return Include(args[0], 1); }
  SqlStatus Merge(const AggregateState& later) override {
    return Include(SameState(this, later).sum_, SameState(this, later).count_);
  }
  SqlResult<Datum> Finish() override {
    if (count_ == 0 || !average_) return sum_;
    return ApplyBuiltinOperator("/", type_, sum_, oid::kFloat8,
                                Datum::Double(static_cast<double>(count_)));
  }

 private:
  SqlStatus Include(const Datum& value, int64_t count) {
    if (value.is_null()) return {};
    count_ += count;
    SQL_ASSIGN_OR_RETURN(sum_, sum_.is_null()
                                   ? SqlResult<Datum>(value)
                                   : ApplyBuiltinOperator("+", type_, sum_, type_, value));
    return {};
  }

  const TypeOid type_;
  const bool average_;
  int64_t count_ = 0;
  Datum sum_;
};

}  // namespace

SqlResult<const Datum*> SavedSums(const Datum& saved, size_t numerics) {
  if (saved.kind() == DatumKind::kRecord) {
    const std::vector<Datum>& fields = saved.record_value().fields;
    const auto is_numeric = [](const Datum& field) { return field.kind() == DatumKind::kNumeric; };
    if (fields.size() == numerics + 1 && fields[0].kind() == DatumKind::kInt &&
        std::all_of(fields.begin() + 1, fields.end(), is_numeric)) {
      return fields.data();
    }
  }
  return MalformedState();
}

void AddSummingAggregates(AggregateTable* table) {
  using namespace oid;
  for (const TypeOid type : {kInt2, kInt4}) {
    table->Add<ExactSumState, SumResult::kBigint>("sum", {type}, kInt8).partial = true;
  }
  for (const TypeOid type : {kInt8, kNumeric}) {
    table->Add<ExactSumState, SumResult::kNumeric>("sum", {type}, kNumeric).partial = true;
  }
  for (const TypeOid type : {kInt2, kInt4, kInt8, kNumeric}) {
    table->Add<ExactSumState, SumResult::kAverage>("avg", {type}, kNumeric).partial = true;
  }
  table->Add<FloatSumState, true>("sum", {kFloat4}, kFloat4).partial = true;
  table->Add<FloatSumState, false>("sum", {kFloat8}, kFloat8).partial = true;
  table->Add<OperatorSumState, false>("sum", {kMoney}, kMoney);
  table->Add<OperatorSumState, false>("sum", {kInterval}, kInterval);
  table->Add<OperatorSumState, true>("avg", {kInterval}, kInterval);
}

}  // namespace borealis::sql
