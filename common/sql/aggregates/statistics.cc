// Variance, deviation, correlation and linear regression.
#include <cmath>

#include "common/sql/aggregates/table.h"
#include "common/sql/numeric.h"
#include "common/sql/registry.h"

namespace borealis::sql {
namespace {

enum class Statistic : uint8_t {
  // Of one variable, x.
  kMean,
  kVarPop,
  kVarSamp,
  kStddevPop,
  kStddevSamp,
  // Of pairs (y, x).
  kCount,
  kMeanX,
  kMeanY,
  kSxx,
  kSyy,
  kSxy,
  kCovarPop,
  kCovarSamp,
  kCorrelation,
  kR2,
  kSlope,
  kIntercept,
};

bool IsOfSample(Statistic s) {
  return s == Statistic::kVarSamp || s == Statistic::kStddevSamp || s == Statistic::kCovarSamp;
}

// Keeps sums, and sums of squared deviations from the mean, by the method of Youngs and Cramer. The
// order of the operations is PostgreSQL's, so that results agree to the last bit.
class FloatMomentsState final : public AggregateState {
 public:
  explicit FloatMomentsState(Statistic statistic) : statistic_(statistic) {}

  SqlStatus Add(const Datum* args) override {
    const bool pair = statistic_ >= Statistic::kCount;
    if (args[0].is_null() || (pair && args[1].is_null())) return {};
    const double x = args[pair ? 1 : 0].double_value(), y = pair ? args[0].double_value() : 0;
    const bool x_finite = std::isfinite(x) && std::isfinite(sx_);
    const bool y_finite = std::isfinite(y) && std::isfinite(sy_);
    n_ += 1;
    if (statistic_ == Statistic::kCount) return {};
    sx_ += x;
    sy_ += y;
    if (n_ > 1) {
      const double dx = x * n_ - sx_, dy = y * n_ - sy_, pairs = n_ * (n_ - 1);
      sxx_ += pair ? dx * dx * (1 / pairs) : dx * dx / pairs;
      syy_ += dy * dy * (1 / pairs);
      sxy_ += dx * dy * (1 / pairs);
    }
    return CheckRange(x_finite, y_finite);
  }

  SqlStatus Merge(const AggregateState& later) override {
    const FloatMomentsState& other = SameState(this, later);
    const bool x_finite = std::isfinite(sx_) && std::isfinite(other.sx_);
    const bool y_finite = std::isfinite(sy_) && std::isfinite(other.sy_);
    if (n_ > 0 && other.n_ > 0) {
      const double dx = sx_ / n_ - other.sx_ / other.n_, dy = sy_ / n_ - other.sy_ / other.n_;
      const double weight = n_ * other.n_ / (n_ + other.n_);
      sxx_ += weight * dx * dx;
      syy_ += weight * dy * dy;
      sxy_ += weight * dx * dy;
    }
    n_ += other.n_;
    sx_ += other.sx_;
    sy_ += other.sy_;
    sxx_ += other.sxx_;
    syy_ += other.syy_;
    sxy_ += other.sxy_;
    return CheckRange(x_finite, y_finite);
  }

  SqlResult<Datum> Save() override { return Store(); }

  SqlStatus MergeSaved(const Datum& saved) override {
    FloatMomentsState later(statistic_);
    const bool valid = saved.kind() == DatumKind::kArray && later.Load(saved.array_value());
    return valid ? Merge(later) : MalformedState();
  }

  SqlResult<Datum> Finish() override {
    if (statistic_ == Statistic::kCount) return Datum::Int(static_cast<int64_t>(n_));
    const double degrees = IsOfSample(statistic_) ? n_ - 1 : n_;
    if (degrees < 1 || (statistic_ >= Statistic::kCorrelation && sxx_ == 0)) return Datum();
    if (statistic_ == Statistic::kCorrelation && syy_ == 0) return Datum();
    return Datum::Double(Compute(degrees));
  }

  // Convert from and to PostgreSQL's transition array: {N, Sx, Sxx}, and for pairs {Sy, Syy, Sxy}
  // after them. Load() returns false for any other array.
  bool Load(const ArrayValue& array) {
    const std::vector<double*> fields = Fields();
    if (array.rank() != 1 || array.elements.size() != fields.size()) return false;
    for (size_t i = 0; i < fields.size(); ++i) {
      if (array.elements[i].kind() != DatumKind::kDouble) return false;
      *fields[i] = array.elements[i].double_value();
    }
    return true;
  }
  Datum Store() {
    std::vector<Datum> elements;
    for (const double* field : Fields()) elements.push_back(Datum::Double(*field));
    return Datum::Array(oid::kFloat8, std::move(elements));
  }

 private:
  std::vector<double*> Fields() {
    if (statistic_ < Statistic::kCount) return {&n_, &sx_, &sxx_};
    return {&n_, &sx_, &sxx_, &sy_, &syy_, &sxy_};
  }

  // An infinite input leaves the deviations undefined; an infinite sum of finite ones is an error.
  SqlStatus CheckRange(bool x_finite, bool y_finite) {
    if (!x_finite) sxx_ = sxy_ = NAN;
    if (!y_finite) syy_ = sxy_ = NAN;
    if (std::isinf(sxx_) || std::isinf(syy_) || std::isinf(sxy_) || (x_finite && std::isinf(sx_)) ||
        (y_finite && std::isinf(sy_))) {
      return {"22003", "value out of range: overflow"};
    }
    return {};
  }

  double Compute(double degrees) const {
    switch (statistic_) {
      case Statistic::kMean:
      case Statistic::kMeanX:
        return sx_ / n_;
      case Statistic::kMeanY:
        return sy_ / n_;
      case Statistic::kVarPop:
      case Statistic::kVarSamp:
        return sxx_ / degrees;
      case Statistic::kStddevPop:
      case Statistic::kStddevSamp:
        return std::sqrt(sxx_ / degrees);
      case Statistic::kSxx:
        return sxx_;
      case Statistic::kSyy:
        return syy_;
      case Statistic::kSxy:
        return sxy_;
      case Statistic::kCovarPop:
      case Statistic::kCovarSamp:
        return sxy_ / degrees;
      case Statistic::kCorrelation:
        return sxy_ / std::sqrt(sxx_ * syy_);
      case Statistic::kR2:
        return syy_ == 0 ? 1 : sxy_ * sxy_ / (sxx_ * syy_);
      case Statistic::kSlope:
        return sxy_ / sxx_;
      case Statistic::kIntercept:
        return (sy_ - sx_ * sxy_ / sxx_) / n_;
      case Statistic::kCount:
        break;
    }
    return n_;
  }

  const Statistic statistic_;
  double n_ = 0, sx_ = 0, sy_ = 0, sxx_ = 0, syy_ = 0, sxy_ = 0;
};

// Computes the variance of integers and numerics without rounding errors, from the exact sums of
// the values and of their squares: (n * squares - sum^2) / (n * degrees of freedom).
class ExactMomentsState final : public AggregateState {
 public:
  explicit ExactMomentsState(Statistic statistic) : statistic_(statistic) {}

  SqlStatus Add(const Datum* args) override {
    if (args[0].is_null()) return {};
    const Numeric value = args[0].kind() == DatumKind::kInt ? Numeric::FromInt(args[0].int_value())
                                                            : args[0].numeric_value();
    SQL_ASSIGN_OR_RETURN(const Numeric square, Numeric::Multiply(value, value));
    return Include(1, value, square);
  }

  SqlStatus Merge(const AggregateState& later) override {
    const ExactMomentsState& other = SameState(this, later);
    return Include(other.count_, other.sum_, other.squares_);
  }

  SqlResult<Datum> Save() override {
    return Datum::Record(nullptr, {Datum::Int(count_), Datum::Of(sum_), Datum::Of(squares_)});
  }

  SqlStatus MergeSaved(const Datum& saved) override {
    SQL_ASSIGN_OR_RETURN(const Datum* fields, SavedSums(saved, 2));
    return Include(fields[0].int_value(), fields[1].numeric_value(), fields[2].numeric_value());
  }

  SqlResult<Datum> Finish() override {
    const int64_t degrees = IsOfSample(statistic_) ? count_ - 1 : count_;
    if (degrees < 1) return Datum();
    if (!squares_.is_finite()) return Datum::Of(Numeric::Of(Numeric::Special::kNan));
    const Numeric n = Numeric::FromInt(count_);
    SQL_ASSIGN_OR_RETURN(const Numeric all, Numeric::Multiply(n, squares_));
    SQL_ASSIGN_OR_RETURN(const Numeric mean, Numeric::Multiply(sum_, sum_));
    SQL_ASSIGN_OR_RETURN(const Numeric spread, Numeric::Subtract(all, mean));
    if (spread.is_zero() || spread.negative()) return Datum::Of(Numeric());
    SQL_ASSIGN_OR_RETURN(const Numeric pairs, Numeric::Multiply(n, Numeric::FromInt(degrees)));
    SQL_ASSIGN_OR_RETURN(const Numeric variance, Numeric::Divide(spread, pairs));
    const bool root = statistic_ == Statistic::kStddevPop || statistic_ == Statistic::kStddevSamp;
    return Datum::Of(root ? variance.SqrtTo(variance.scale()) : variance);
  }

 private:
  SqlStatus Include(int64_t count, const Numeric& sum, const Numeric& squares) {
    count_ += count;
    SQL_ASSIGN_OR_RETURN(sum_, Numeric::Add(sum_, sum));
    SQL_ASSIGN_OR_RETURN(squares_, Numeric::Add(squares_, squares));
    return {};
  }

  const Statistic statistic_;
  int64_t count_ = 0;
  Numeric sum_, squares_;
};

// Adds a row, or merges a second state, into a state that is given as an array.
template <Statistic kStatistic>
SqlStatus AdvanceMoments(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  FloatMomentsState state(kStatistic), later(kStatistic);
  const bool merges = a[1].kind() == DatumKind::kArray;
  if (!state.Load(a[0].array_value()) || (merges && !later.Load(a[1].array_value()))) {
    return InternalError(std::string(call.function.name) + ": expected " +
                         (kStatistic < Statistic::kCount ? "3" : "6") + "-element float8 array");
  }
  SQL_RETURN_IF_ERROR(merges ? state.Merge(later) : state.Add(a + 1));
  *out = state.Store();
  return {};
}

template <Statistic kStatistic>
void AddSpread(std::string_view name, AggregateTable* table) {
  using namespace oid;
  for (const TypeOid type : {kInt2, kInt4, kInt8, kNumeric}) {
    table->Add<ExactMomentsState, kStatistic>(name, {type}, kNumeric).partial = true;
  }
  for (const TypeOid type : {kFloat4, kFloat8}) {
    table->Add<FloatMomentsState, kStatistic>(name, {type}, kFloat8).partial = true;
  }
}

template <Statistic kStatistic>
void AddRegression(std::string_view name, AggregateTable* table) {
  table
      ->Add<FloatMomentsState, kStatistic>(
          name, {oid::kFloat8, oid::kFloat8},
          kStatistic == Statistic::kCount ? oid::kInt8 : oid::kFloat8)
      .partial = true;
}

}  // namespace

void RegisterMomentTransitions(RegistryBuilder* b) {
  constexpr TypeOid kState = oid::kFloat8Array, kValue = oid::kFloat8;
  b->Add("float8_accum", {kState, kValue}, kState, AdvanceMoments<Statistic::kMean>);
  b->Add("float8_combine", {kState, kState}, kState, AdvanceMoments<Statistic::kMean>);
  b->Add("float8_regr_accum", {kState, kValue, kValue}, kState, AdvanceMoments<Statistic::kSxy>);
  b->Add("float8_regr_combine", {kState, kState}, kState, AdvanceMoments<Statistic::kSxy>);
}

void AddStatisticalAggregates(AggregateTable* table) {
  for (const TypeOid type : {oid::kFloat4, oid::kFloat8}) {
    table->Add<FloatMomentsState, Statistic::kMean>("avg", {type}, oid::kFloat8).partial = true;
  }
  AddSpread<Statistic::kVarPop>("var_pop", table);
  AddSpread<Statistic::kVarSamp>("var_samp", table);
  AddSpread<Statistic::kVarSamp>("variance", table);
  AddSpread<Statistic::kStddevPop>("stddev_pop", table);
  AddSpread<Statistic::kStddevSamp>("stddev_samp", table);
  AddSpread<Statistic::kStddevSamp>("stddev", table);
  AddRegression<Statistic::kCount>("regr_count", table);
  AddRegression<Statistic::kMeanX>("regr_avgx", table);
  AddRegression<Statistic::kMeanY>("regr_avgy", table);
  AddRegression<Statistic::kSxx>("regr_sxx", table);
  AddRegression<Statistic::kSyy>("regr_syy", table);
  AddRegression<Statistic::kSxy>("regr_sxy", table);
  AddRegression<Statistic::kCovarPop>("covar_pop", table);
  AddRegression<Statistic::kCovarSamp>("covar_samp", table);
  AddRegression<Statistic::kCorrelation>("corr", table);
  AddRegression<Statistic::kR2>("regr_r2", table);
  AddRegression<Statistic::kSlope>("regr_slope", table);
  AddRegression<Statistic::kIntercept>("regr_intercept", table);
}

}  // namespace borealis::sql
