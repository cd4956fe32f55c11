// The functions and operators of arrays (section 9.19 of PostgreSQL's manual).
#include <algorithm>

#include "common/sql/arrays.h"
#include "common/sql/functions_internal.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

using namespace oid;

// Returns the type to compare the elements of the first argument by. 42883 if it has no equality.
SqlResult<Type> ComparedElement(const CallInfo& call) {
  Type element = ElementType(call.args[0]->type);
  if (element.oid == 0) return Type{};  // a column of type anyarray
  if (IsOrdered(element)) return element;
  return SqlStatus("42883",
                   "could not identify an equality operator for type " + TypeName(element));
}

SqlStatus StoreArray(const CallInfo& call, std::vector<Datum> elements,
                     std::vector<ArrayDimension> dimensions, Datum* out) {
  SQL_RETURN_IF_ERROR(CheckDimensions(dimensions).status());
  if (elements.empty()) dimensions.clear();  // An empty array has no bounds to keep.
  *out = Datum::Array(ElementType(call.result).oid, std::move(elements), std::move(dimensions));
  return {};
}

// Stores one dimension with the lower bound of `like`.
SqlStatus StoreList(const CallInfo& call, std::vector<Datum> elements, const Datum& like,
                    Datum* out) {
  const bool bounded = !like.is_null() && like.array_value().rank() > 0;
  const ArrayDimension dimension{static_cast<int32_t>(elements.size()),
                                 bounded ? like.array_value().dimension(0).lower : 1};
  return StoreArray(call, std::move(elements), {dimension}, out);
}

SqlStatus InsertElement(const CallInfo& call, const Datum& array, const Datum& element, bool front,
                        Datum* out) {
  if (!array.is_null() && array.array_value().rank() > 1) {
    return SqlStatus("22000", "argument must be empty or one-dimensional array");
  }
  std::vector<Datum> elements = array.is_null() ? Row() : array.array_value().elements;
  elements.insert(front ? elements.begin() : elements.end(), element);
  return StoreList(call, std::move(elements), array, out);
}

SqlStatus ArrayCat(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const auto is_empty = [](const Datum& d) { return d.is_null() || d.array_value().rank() == 0; };
  if (is_empty(a[0]) || is_empty(a[1])) {
    *out = a[1].is_null() || !is_empty(a[0]) ? a[0] : a[1];
    return {};
  }
  const std::vector<ArrayDimension> x = a[0].array_value().dimensions(),
                                    y = a[1].array_value().dimensions();
  const auto incompatible = [](std::string detail) {
    return SqlStatus("2202E", "cannot concatenate incompatible arrays")
        .WithDetail(std::move(detail));
  };
  std::vector<ArrayDimension> outer = x.size() >= y.size() ? x : y;
  const std::vector<ArrayDimension>& inner = x.size() >= y.size() ? y : x;
  if (outer.size() > inner.size() + 1) {
    return incompatible("Arrays of " + std::to_string(x.size()) + " and " +
                        std::to_string(y.size()) +
                        " dimensions are not compatible for concatenation.");
  }
  const bool same_rank = x.size() == y.size();
  if (!std::equal(outer.begin() + 1, outer.end(), inner.begin() + (same_rank ? 1 : 0))) {
    return incompatible(std::string("Arrays with differing ") + (same_rank ? "element " : "") +
                        "dimensions are not compatible for concatenation.");
  }
  outer[0].length += same_rank ? inner[0].length : 1;
  std::vector<Datum> elements = a[0].array_value().elements;
  elements.insert(elements.end(), a[1].array_value().elements.begin(),
                  a[1].array_value().elements.end());
  return StoreArray(call, std::move(elements), std::move(outer), out);
}

// Counts the elements of `wanted` that `array` has. A null is never found.
SqlResult<size_t> CountFound(const CallInfo& call, const Datum& array, const Datum& wanted) {
  SQL_ASSIGN_OR_RETURN(const Type type, ComparedElement(call));
  const auto less = [&type](const Datum& x, const Datum& y) {
    return CompareForSort(type, x, y, false, false) < 0;
  };
  std::vector<Datum> sorted = wanted.array_value().elements;
  std::sort(sorted.begin(), sorted.end(), less);
  std::vector<bool> seen(sorted.size());
  size_t found = 0;
  for (const Datum& each : array.array_value().elements) {
    if (each.is_null()) continue;
    const auto [first, last] = std::equal_range(sorted.begin(), sorted.end(), each, less);
    const auto at = static_cast<size_t>(first - sorted.begin());
    if (first == last || seen[at]) continue;
    seen[at] = true;
    found += static_cast<size_t>(last - first);
  }
  return found;
}

SqlStatus ArrayContains(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const size_t whole = call.function.op == "<@" ? 1 : 0;
  SQL_ASSIGN_OR_RETURN(const size_t found, CountFound(call, a[whole], a[1 - whole]));
  *out = Datum::Bool(
      call.function.op == "&&" ? found > 0 : found == a[1 - whole].array_value().elements.size());
  return {};
}

// Returns the subscripts, from `start` on, at which a[0] has a[1].
SqlResult<std::vector<Datum>> FindPositions(const CallInfo& call, const Datum* a, int64_t start,
                                            size_t limit) {
  const ArrayValue& array = a[0].array_value();
  if (array.rank() > 1) {
    return FeatureNotSupported("searching for elements in multidimensional arrays");
  }
  SQL_ASSIGN_OR_RETURN(const Type type, ComparedElement(call));
  std::vector<Datum> positions;
  for (size_t i = 0; i < array.elements.size() && positions.size() < limit; ++i) {
    const int64_t position = array.dimension(0).lower + static_cast<int64_t>(i);
    if (position >= start && NotDistinct(type, array.elements[i], a[1])) {
      positions.push_back(Datum::Int(position));
    }
  }
  return positions;
}

SqlStatus ArrayPosition(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (a[0].is_null()) return {};
  if (n > 2 && a[2].is_null()) return SqlStatus("22004", "initial position must not be null");
  SQL_ASSIGN_OR_RETURN(const auto found,
                       FindPositions(call, a, n > 2 ? a[2].int_value() : INT64_MIN, 1));
  if (!found.empty()) *out = found[0];
  return {};
}

SqlStatus ArrayPositions(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (a[0].is_null()) return {};
  SQL_ASSIGN_OR_RETURN(auto found, FindPositions(call, a, INT64_MIN, SIZE_MAX));
  *out = Datum::Array(kInt4, std::move(found));
  return {};
}

// array_remove(array, element) and array_replace(array, element, replacement).
SqlStatus ArrayReplace(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (a[0].is_null()) return {};
  const ArrayValue& array = a[0].array_value();
  if (n == 2 && array.rank() > 1) {
    return FeatureNotSupported("removing elements from multidimensional arrays");
  }
  SQL_ASSIGN_OR_RETURN(const Type type, ComparedElement(call));
  std::vector<Datum> elements;
  for (const Datum& each : array.elements) {
    if (!NotDistinct(type, each, a[1])) {
      elements.push_back(each);
    } else if (n == 3) {
      elements.push_back(a[2]);
    }
  }
  if (n == 2) return StoreList(call, std::move(elements), a[0], out);
  return StoreArray(call, std::move(elements), array.dimensions(), out);
}

SqlStatus ArrayFill(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (a[1].is_null() || a[n - 1].is_null()) {
    return SqlStatus("22004", "dimension array or low bound array cannot be null");
  }
  const SqlStatus wrong("2202E", "wrong number of array subscripts");
  std::vector<ArrayDimension> dimensions(a[1].array_value().elements.size());
  for (size_t arg = 1; arg < n; ++arg) {
    const ArrayValue& values = a[arg].array_value();
    if (values.rank() > 1)
      return SqlStatus(wrong).WithDetail("Dimension array must be one dimensional.");
    if (values.elements.size() != dimensions.size()) {
      return SqlStatus(wrong).WithDetail(
          "Low bound array has different size than dimensions array.");
    }
    for (size_t d = 0; d < dimensions.size(); ++d) {
      if (values.elements[d].is_null())
        return SqlStatus("22004", "dimension values cannot be null");
      (arg == 1 ? dimensions[d].length : dimensions[d].lower) =
          static_cast<int32_t>(values.elements[d].int_value());
    }
  }
  SQL_ASSIGN_OR_RETURN(const size_t count, CheckDimensions(dimensions));
  if (count * (a[0].memory_bytes() - sizeof(Datum)) > ResultBytesMax() * 4 ||
      count * sizeof(Datum) > ResultBytesMax())
    return TooLong();
  return StoreArray(call, std::vector<Datum>(count, a[0]), std::move(dimensions), out);
}

SqlStatus ArrayToString(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (a[0].is_null() || a[1].is_null()) return {};
  Type type = ElementType(call.args[0]->type);
  if (type.oid == 0) type.oid = a[0].array_value().element;
  const IoContext io = IoOf(call.context);
  std::string text;
  std::string_view separator;
  for (const Datum& each : a[0].array_value().elements) {
    if (each.is_null() && (n < 3 || a[2].is_null())) continue;
    text += std::exchange(separator, a[1].string_value());
    if (each.is_null()) text += a[2].string_value();
    TextOutput(type, each, &text, io);
    if (text.size() > ResultBytesMax()) return TooLong();
  }
  *out = Datum::String(text);
  return {};
}

SqlStatus TrimArray(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const ArrayValue& array = a[0].array_value();
  const ArrayDimension first = array.rank() == 0 ? ArrayDimension{} : array.dimension(0);
  if (a[1].int_value() < 0 || a[1].int_value() > first.length) {
    return SqlStatus("2202E", "number of elements to trim must be between 0 and " +
                                  std::to_string(first.length));
  }
  const SliceBounds bounds[] = {{std::nullopt, first.upper() - a[1].int_value()}};
  *out = ArraySlice(array, bounds);
  return {};
}

// Returns the dimension that a function's second argument names; none if the array lacks it.
std::optional<ArrayDimension> NamedDimension(const Datum* a) {
  const int64_t number = a[1].int_value();
  if (number < 1 || number > static_cast<int64_t>(a[0].array_value().rank())) return std::nullopt;
  return a[0].array_value().dimension(static_cast<size_t>(number - 1));
}

SqlStatus ArrayBound(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const std::optional<ArrayDimension> dimension = NamedDimension(a);
  if (!dimension) return {};
  *out = Datum::Int(call.function.name == "array_lower"   ? dimension->lower
                    : call.function.name == "array_upper" ? dimension->upper()
                                                          : dimension->length);
  return {};
}

SqlStatus ArrayDims(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  std::string text;
  for (const ArrayDimension& dimension : a[0].array_value().dimensions()) {
    text += "[" + std::to_string(dimension.lower) + ":" + std::to_string(dimension.upper()) + "]";
  }
  if (!text.empty()) *out = Datum::String(text);
  return {};
}

// width_bucket(operand, thresholds), whose thresholds are in ascending order.
SqlStatus BucketAmong(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const std::vector<Datum>& limits = a[1].array_value().elements;
  if (a[1].array_value().rank() > 1)
    return SqlStatus("2202E", "thresholds must be one-dimensional array");
  if (std::any_of(limits.begin(), limits.end(), [](const Datum& d) { return d.is_null(); })) {
    return SqlStatus("22004", "thresholds array must not contain NULLs");
  }
  const Type& type = call.args[0]->type;
  if (!IsOrdered(type)) {
    return SqlStatus("42883",
                     "could not identify a comparison function for type " + TypeName(type));
  }
  const auto reached = [&](const Datum& limit) { return CompareTyped(type, limit, a[0]) <= 0; };
  *out = Datum::Int(std::partition_point(limits.begin(), limits.end(), reached) - limits.begin());
  return {};
}

// Yields the elements of arrays side by side; a composite element gives a column for each field.
class UnnestRows : public TableFunctionRows {
 public:
  UnnestRows(std::vector<Datum> arrays, std::vector<std::optional<size_t>> widths)
      : arrays_(std::move(arrays)), widths_(std::move(widths)) {}

  SqlResult<bool> Next(Row* row) override {
    row->clear();
    bool any = false;
    for (size_t i = 0; i < arrays_.size(); ++i) {
      const bool has = !arrays_[i].is_null() && next_ < arrays_[i].array_value().elements.size();
      const Datum element = has ? arrays_[i].array_value().elements[next_] : Datum();
      any |= has;
      if (!widths_[i]) {
        row->push_back(element);
        continue;
      }
      const size_t end = row->size() + *widths_[i];
      if (!element.is_null()) {
        const Row& fields = element.record_value().fields;
        row->insert(row->end(), fields.begin(), fields.end());
      }
      row->resize(end);
    }
    ++next_;
    return any;
  }

 private:
  const std::vector<Datum> arrays_;
  const std::vector<std::optional<size_t>> widths_;  // of composite elements
  size_t next_ = 0;
};

// Checks that anonymous records have the columns that the caller declared for them.
SqlStatus CheckDeclaredColumns(const TableCall& call, const Type& element) {
  if (call.args[0].is_null()) return {};
  for (const Datum& record : call.args[0].array_value().elements) {
    if (record.is_null()) continue;
    const TypeDefinitionPtr row = RecordFields(element, record);
    const auto same = [](const RecordField& field, const TableFunctionColumn& column) {
      return field.type.oid == column.type.oid;
    };
    if (!std::equal(row->fields.begin(), row->fields.end(), call.columns.begin(),
                    call.columns.end(), same)) {
      return SqlStatus("42804", "function return row and query-specified return row do not match");
    }
  }
  return {};
}

SqlResult<TableFunctionRowsPtr> OpenUnnest(TableCall& call) {
  std::vector<std::optional<size_t>> widths(call.args.size());
  for (size_t i = 0; i < widths.size(); ++i) {
    const Type element = ElementType(call.arg_types[i]);
    if (const std::vector<RecordField>* fields = FieldsOf(element)) widths[i] = fields->size();
    if (element.oid != kRecord || widths.size() > 1 || call.columns.empty()) continue;
    if (!widths[i] && call.columns.size() == 1 && call.columns[0].type.oid == kRecord) continue;
    SQL_RETURN_IF_ERROR(CheckDeclaredColumns(call, element));
    widths[i] = call.columns.size();
  }
  return TableFunctionRowsPtr(
      std::make_unique<UnnestRows>(std::move(call.args), std::move(widths)));
}

SqlResult<TableFunctionRowsPtr> OpenSubscripts(TableCall& call) {
  std::vector<Datum> subscripts;
  if (const std::optional<ArrayDimension> dimension = NamedDimension(call.args.data())) {
    for (int64_t i = dimension->lower; i <= dimension->upper(); ++i)
      subscripts.push_back(Datum::Int(i));
  }
  if (call.args.size() > 2 && call.args[2].bool_value())
    std::reverse(subscripts.begin(), subscripts.end());
  return TableFunctionRowsPtr(std::make_unique<UnnestRows>(
      Row{Datum::Array(kInt4, std::move(subscripts))}, std::vector<std::optional<size_t>>(1)));
}

SqlResult<TableFunctionRowsPtr> OpenExpandArray(TableCall& call) {
  std::vector<Row> rows;
  for (const Datum& each : call.args[0].array_value().elements) {
    rows.push_back({each, Datum::Int(static_cast<int64_t>(rows.size()) + 1)});
  }
  return MakeFixedRows(std::move(rows));
}

// Adds the functions that take null arguments.
void AddArrayEditing(RegistryBuilder* b) {
  constexpr TypeOid kItem = kAnyCompatible, kItems = kAnyCompatibleArray;
  const size_t first = b->functions.size();
  b->Op(
      "||", "array_append", {kItems, kItem}, kItems,
      SQL_BODY { return InsertElement(call, a[0], a[1], false, out); });
  b->Op(
      "||", "array_prepend", {kItem, kItems}, kItems,
      SQL_BODY { return InsertElement(call, a[1], a[0], true, out); });
  b->Op("||", "array_cat", {kItems, kItems}, kItems, ArrayCat);
  b->Add("array_position", {kItems, kItem}, kInt4, ArrayPosition);
  b->Add("array_position", {kItems, kItem, kInt4}, kInt4, ArrayPosition);
  b->Add("array_positions", {kItems, kItem}, kInt4Array, ArrayPositions);
  b->Add("array_remove", {kItems, kItem}, kItems, ArrayReplace);
  b->Add("array_replace", {kItems, kItem, kItem}, kItems, ArrayReplace);
  b->Add("array_fill", {kAnyElement, kInt4Array, kInt4Array}, kAnyArray, ArrayFill).defaults = 1;
  b->Stable("array_to_string", {kAnyArray, kText, kText}, kText, ArrayToString).defaults = 1;
  b->Set("unnest", {kAnyArray}, kAnyElement, OpenUnnest);
  for (size_t i = first; i < b->functions.size(); ++i) b->functions[i].strict = false;
}

}  // namespace

void RegisterArrayFunctions(RegistryBuilder* b) {
  AddArrayEditing(b);
  b->Op("@>", "arraycontains", {kAnyArray, kAnyArray}, kBool, ArrayContains);
  b->Op("<@", "arraycontained", {kAnyArray, kAnyArray}, kBool, ArrayContains);
  b->Op("&&", "arrayoverlap", {kAnyArray, kAnyArray}, kBool, ArrayContains);
  for (const char* name : {"array_length", "array_lower", "array_upper"}) {
    b->Add(name, {kAnyArray, kInt4}, kInt4, ArrayBound);
  }
  b->Add("array_dims", {kAnyArray}, kText, ArrayDims);
  b->Add(
      "array_ndims", {kAnyArray}, kInt4, SQL_BODY {
        const auto rank = static_cast<int64_t>(a[0].array_value().rank());
        if (rank > 0) *out = Datum::Int(rank);
        return {};
      });
  b->Add(
      "cardinality", {kAnyArray}, kInt4, SQL_BODY {
        *out = Datum::Int(static_cast<int64_t>(a[0].array_value().elements.size()));
        return {};
      });
  b->Add("trim_array", {kAnyArray, kInt4}, kAnyArray, TrimArray);
  b->Add("width_bucket", {kAnyCompatible, kAnyCompatibleArray}, kInt4, BucketAmong);
  b->Set("generate_subscripts", {kAnyArray, kInt4, kBool}, kInt4, OpenSubscripts).defaults = 1;
  b->Table("_pg_expandarray", {kAnyArray}, {{"x", kAnyElement}, {"n", kInt4}}, OpenExpandArray);
}

}  // namespace borealis::sql
