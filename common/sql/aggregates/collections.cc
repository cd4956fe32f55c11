// Aggregates that collect their input into a string, an array or a JSON value.
#include "common/sql/aggregates/table.h"
#include "common/sql/functions_internal.h"
#include "common/sql/json/json_value.h"
#include "common/sql/long_work.h"

namespace borealis::sql {
namespace {

class StringAggState final : public AggregateState {
 public:
  SqlStatus Add(const Datum* args) override {
    if (args[0].is_null()) return {};
    const std::string_view delimiter = args[1].is_null() ? "" : args[1].string_value();
    if (!skipped_) skipped_ = delimiter.size();
    const size_t start = text_.size();
    return RunLong(0, [&]() -> SqlStatus {
      text_.resize(start);
      SQL_RETURN_IF_ERROR(AppendText(delimiter, &text_));
      return AppendText(args[0].string_value(), &text_);
    });
  }
  SqlStatus Merge(const AggregateState& later) override {
    if (!skipped_) skipped_ = SameState(this, later).skipped_;
    return AppendText(SameState(this, later).text_, &text_);
  }
  SqlResult<Datum> Finish() override {
    return ComputeLong(text_.size(), [&]() -> SqlResult<Datum> {
      return skipped_ ? Datum::String(std::string_view(text_).substr(*skipped_)) : Datum();
    });
  }
  size_t memory_bytes() const override { return 64 + text_.capacity(); }

 private:
  std::string text_;               // each value after its delimiter
  std::optional<size_t> skipped_;  // the length of the first delimiter; none without rows
};

// With `stacks`, the inputs are arrays of one shape, and the result has one more dimension.
class ArrayAggState final : public AggregateState {
 public:
  ArrayAggState(const AggregateSetup& setup, bool stacks)
      : element_(stacks ? ElementType(setup.args[0]).oid : setup.args[0].oid), stacks_(stacks) {}
  ~ArrayAggState() override { DisposeIfLarge(&values_); }

  SqlStatus Add(const Datum* args) override {
    if (stacks_) SQL_RETURN_IF_ERROR(CheckShape(args[0]));
    values_.push_back(args[0]);
    bytes_ += args[0].memory_bytes();
    return {};
  }
  SqlStatus Merge(const AggregateState& later) override {
    for (const Datum& value : SameState(this, later).values_) SQL_RETURN_IF_ERROR(Add(&value));
    return {};
  }
  SqlResult<Datum> Finish() override {
    return ComputeLong(0, [&] { return MakeArray(); });
  }
  size_t memory_bytes() const override { return 64 + bytes_; }

 private:
  SqlResult<Datum> MakeArray() const {
    if (values_.empty()) return Datum();
    if (!stacks_) return Datum::Array(element_, values_);
    std::vector<ArrayDimension> dimensions = values_[0].array_value().dimensions();
    dimensions.insert(dimensions.begin(), ArrayDimension{static_cast<int32_t>(values_.size()), 1});
    std::vector<Datum> elements;
    for (const Datum& value : values_) {
      const std::vector<Datum>& more = value.array_value().elements;
      elements.insert(elements.end(), more.begin(), more.end());
    }
    return Datum::Array(element_, std::move(elements), std::move(dimensions));
  }

  SqlStatus CheckShape(const Datum& value) const {
    if (value.is_null()) return {"22004", "cannot accumulate null arrays"};
    const ArrayValue& array = value.array_value();
    if (!values_.empty()) {
      if (array.dimensions() == values_[0].array_value().dimensions()) return {};
      return {"2202E", "cannot accumulate arrays of different dimensionality"};
    }
    if (array.rank() == 0) return {"2202E", "cannot accumulate empty arrays"};
    if (array.rank() < kArrayDimensionsMax) return {};
    return {"54000", "number of array dimensions (7) exceeds the maximum allowed (6)"};
  }

  const TypeOid element_;
  const bool stacks_;
  std::vector<Datum> values_;
  size_t bytes_ = 0;
};

// Makes an array of one argument, or an object of two.
class JsonAggState final : public AggregateState {
 public:
  JsonAggState(const AggregateSetup& setup, bool binary)
      : types_(setup.args.begin(), setup.args.end()),
        io_(setup.context != nullptr ? IoOf(*setup.context) : IoContext()),
        binary_(binary),
        object_(types_.size() == 2),
        jsonb_(object_ ? JsonKind::kObject : JsonKind::kArray) {}

  SqlStatus Add(const Datum* args) override {
    const bool first = std::exchange(empty_, false);
    const Datum& value = args[object_ ? 1 : 0];
    std::string key;
    if (object_) {
      if (args[0].is_null()) return {"22023", "field name must not be null"};
      const auto convert = [&] { return ToJsonKey(types_[0], args[0], io_); };
      SQL_ASSIGN_OR_RETURN(key, ComputeLong(WeightOf(args[0]), convert));
    }
    if (binary_) {
      const auto convert = [&] { return ToJsonb(types_.back(), value, io_); };
      SQL_ASSIGN_OR_RETURN(const Bytes bytes, ComputeLong(WeightOf(value), convert));
      SQL_RETURN_IF_ERROR(CheckGrowth(key.size() + bytes.size()));
      if (object_) jsonb_.Append(key);
      jsonb_.Append(bytes);
      return {};
    }
    const size_t start = text_.size();
    return RunLong(key.size() + WeightOf(value), [&] {
      text_.resize(start);
      if (!first) text_ += ", ";
      if (object_) {
        AppendJsonString(key, &text_);
        text_ += " : ";
      } else if (!first && value.kind() >= DatumKind::kArray) {
        text_ += "\n ";
      }
      return AppendAsJson(types_.back(), value, io_, &text_);
    });
  }

  SqlResult<Datum> Finish() override {
    if (empty_) return Datum();
    return ComputeLong(memory_bytes(), [&]() -> SqlResult<Datum> {
      if (!binary_) return MakeJsonDatum(object_ ? "{ " + text_ + " }" : "[" + text_ + "]");
      SQL_ASSIGN_OR_RETURN(const Bytes bytes, jsonb_.Finish());
      return Datum::String(bytes);
    });
  }
  size_t memory_bytes() const override { return 256 + text_.capacity() + jsonb_.memory_bytes(); }

 private:
  // The builder's buffer may double.
  SqlStatus CheckGrowth(size_t bytes) const {
    return bytes < kLongWeight ? SqlStatus() : CheckRoomFor(2 * (jsonb_.memory_bytes() + bytes));
  }

  const std::vector<Type> types_;
  const IoContext io_;
  const bool binary_, object_;
  bool empty_ = true;
  JsonbBuilder jsonb_;
  std::string text_;  // without the outer brackets
};

}  // namespace

void AddCollectingAggregates(AggregateTable* table) {
  using namespace oid;
  const size_t first = table->aggregates.size();
  table->Add<StringAggState>("string_agg", {kText, kText}, kText);
  table->Add<StringAggState>("string_agg", {kBytea, kBytea}, kBytea);
  table->Add<ArrayAggState, false>("array_agg", {kAnyNonArray}, kAnyArray);
  table->Add<ArrayAggState, true>("array_agg", {kAnyArray}, kAnyArray);
  table->Add<JsonAggState, false>("json_agg", {kAnyElement}, kJson).mergeable = false;
  table->Add<JsonAggState, true>("jsonb_agg", {kAnyElement}, kJsonb).mergeable = false;
  table->Add<JsonAggState, false>("json_object_agg", {kAny, kAny}, kJson).mergeable = false;
  table->Add<JsonAggState, true>("jsonb_object_agg", {kAny, kAny}, kJsonb).mergeable = false;
  for (Aggregate& aggregate : std::span(table->aggregates).subspan(first)) {
    aggregate.keeps_values = true;
    aggregate.shows_order = true;
  }
}

}  // namespace borealis::sql
