// count, min, max, and the aggregates of booleans and bits.
#include "common/sql/aggregates/table.h"
#include "common/sql/extensions/extension_types.h"
#include "common/sql/registry.h"

namespace borealis::sql {
namespace {

class CountState final : public AggregateState {
 public:
  explicit CountState(bool star) : star_(star) {}
  SqlStatus Add(const Datum* args) override {
    if (star_ || !args[0].is_null()) ++count_;
    return {};
  }
  SqlStatus Merge(const AggregateState& later) override {
    count_ += SameState(this, later).count_;
    return {};
  }
  SqlStatus MergeSaved(const Datum& saved) override {
    if (saved.kind() != DatumKind::kInt) return InternalError("a saved count is no integer");
    count_ += saved.int_value();
    return {};
  }
  SqlResult<Datum> Finish() override { return Datum::Int(count_); }

 private:
  const bool star_;
  int64_t count_ = 0;
};

// Combines the non-null values two at a time; the result is null if there are none.
class FoldState : public AggregateState {
 public:
  SqlStatus Add(const Datum* args) override {
    if (args[0].is_null()) return {};
    if (!value_.is_null()) return Combine(args[0], &value_);
    value_ = args[0];
    return {};
  }
  SqlStatus Merge(const AggregateState& later) final { return Add(&SameState(this, later).value_); }
  SqlStatus MergeSaved(const Datum& saved) final {
    if (saved.is_null() || value_.is_null() || saved.kind() == value_.kind()) return Add(&saved);
    return InternalError("the saved state of an aggregate has the wrong type");
  }
  SqlResult<Datum> Finish() final { return value_; }
  size_t memory_bytes() const final { return 64 + value_.memory_bytes(); }

 protected:
  Datum value_;

 private:
  virtual SqlStatus Combine(const Datum& next, Datum* value) const = 0;
};

class ExtremeState final : public FoldState {
 public:
  ExtremeState(const AggregateSetup& setup, bool max) : type_(setup.args[0]), max_(max) {}

  SqlStatus Add(const Datum* args) override {
    if (args[0].kind() != DatumKind::kInt || value_.kind() != DatumKind::kInt) {
      return FoldState::Add(args);
    }
    if (max_ == (args[0].int_value() > value_.int_value())) value_.SetInt(args[0].int_value());
    return {};
  }

 private:
  // Of equal values, such as 1.0 and 1.00, the last is kept, but of char(n) the first.
  SqlStatus Combine(const Datum& next, Datum* value) const override {
    const int order = CompareTyped(type_, next, *value);
    if (order == 0 ? type_.oid != oid::kBpchar : max_ == (order > 0)) *value = next;
    return {};
  }

  const Type type_;
  const bool max_;
};

class BitwiseState final : public FoldState {
 public:
  explicit BitwiseState(char op) : op_(op) {}

 private:
  SqlStatus Combine(const Datum& next, Datum* value) const override {
    if (next.kind() == DatumKind::kBool) {
      if (next.bool_value() == (op_ == '|')) *value = next;
    } else if (next.kind() == DatumKind::kInt) {
      const int64_t a = value->int_value(), b = next.int_value();
      *value = Datum::Int(op_ == '&' ? a & b : op_ == '|' ? a | b : a ^ b);
    } else {
      SQL_ASSIGN_OR_RETURN(*value,
                           ApplyBuiltinOperator({&op_, 1}, oid::kBit, *value, oid::kBit, next));
    }
    return {};
  }

  const char op_;
};

}  // namespace

void RegisterBooleanTransitions(RegistryBuilder* b) {
  b->Add(
      "booland_statefunc", {oid::kBool, oid::kBool}, oid::kBool, SQL_BODY {
        *out = Datum::Bool(a[0].bool_value() && a[1].bool_value());
        return {};
      });
  b->Add(
      "boolor_statefunc", {oid::kBool, oid::kBool}, oid::kBool, SQL_BODY {
        *out = Datum::Bool(a[0].bool_value() || a[1].bool_value());
        return {};
      });
}

void AddGeneralAggregates(AggregateTable* table) {
  using namespace oid;
  const size_t first = table->aggregates.size();
  table->Add<CountState, true>("count", {}, kInt8);
  table->Add<CountState, false>("count", {kAny}, kInt8);
  for (const TypeOid type :
       {kInt2,  kInt4, kInt8,  kFloat4, kFloat8,    kNumeric,     kText,     kBpchar,
        kOid,   kDate, kTime,  kTimetz, kTimestamp, kTimestamptz, kInterval, kInet,
        kMoney, kTid,  kPgLsn, kXid8,   kAnyArray,  kAnyEnum,     kCitext}) {
    if (type != kAnyArray && type != kAnyEnum && FindType(type) == nullptr) continue;
    Aggregate& min = table->Add<ExtremeState, false>("min", {type}, type);
    min.sort_operator = "<";
    min.keeps_values = true;
    Aggregate& max = table->Add<ExtremeState, true>("max", {type}, type);
    max.sort_operator = ">";
    max.keeps_values = true;
  }
  table->Add<BitwiseState, '&'>("bool_and", {kBool}, kBool);
  table->Add<BitwiseState, '&'>("every", {kBool}, kBool);
  table->Add<BitwiseState, '|'>("bool_or", {kBool}, kBool);
  for (const TypeOid type : {kInt2, kInt4, kInt8, kBit}) {
    table->Add<BitwiseState, '&'>("bit_and", {type}, type);
    table->Add<BitwiseState, '|'>("bit_or", {type}, type);
    table->Add<BitwiseState, '#'>("bit_xor", {type}, type);
  }
  for (size_t i = first; i < table->aggregates.size(); ++i) table->aggregates[i].partial = true;
}

}  // namespace borealis::sql
