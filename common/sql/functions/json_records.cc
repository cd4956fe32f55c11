// json_populate_record, json_to_record and their relatives, which make rows of JSON objects.
#include <unordered_map>

#include "common/sql/functions_internal.h"
#include "common/sql/json/json_value.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

SqlResult<Datum> PopulateField(const Type& type, std::string_view key, const JsonValue& json,
                               const Datum& old, const IoContext& io);

// Reads nested JSON arrays as one SQL array. The first elements decide how many dimensions it has.
class ArrayPopulator {
 public:
  ArrayPopulator(const Type& type, std::string_view key, const IoContext& io)
      : element_(ElementType(type)), key_(key), io_(io) {}

  SqlResult<Datum> Run(const JsonValue& json) {
    for (std::optional<JsonValue> first = json; first && first->kind() == JsonKind::kArray;
         first = first->At(0)) {
      dimensions_.push_back({-1, 1});
    }
    if (dimensions_.size() > kArrayDimensionsMax) {
      return SqlStatus("54000", "number of array dimensions (" +
                                    std::to_string(dimensions_.size()) +
                                    ") exceeds the maximum allowed (6)");
    }
    SQL_RETURN_IF_ERROR(Collect(json, 0, ""));
    if (values_.empty()) return Datum::Array(element_.oid, {});
    return Datum::Array(element_.oid, std::move(values_), std::move(dimensions_));
  }

 private:
  SqlStatus Collect(const JsonValue& json, size_t level, const std::string& place) {
    if (json.kind() != JsonKind::kArray) {
      const std::string part = level == 0 ? "value" : "array element " + place;
      return SqlStatus("22P02", "expected JSON array")
          .WithHint("See the " + part + " of key \"" + std::string(key_) + "\".");
    }
    const std::vector<JsonValue> parts = json.Elements();
    for (size_t i = 0; i < parts.size(); ++i) {
      if (level + 1 < dimensions_.size()) {
        SQL_RETURN_IF_ERROR(Collect(parts[i], level + 1, place + "[" + std::to_string(i) + "]"));
        continue;
      }
      SQL_ASSIGN_OR_RETURN(Datum value, PopulateField(element_, key_, parts[i], Datum(), io_));
      values_.push_back(std::move(value));
    }
    int32_t& length = dimensions_[level].length;
    if (length < 0) length = static_cast<int32_t>(parts.size());
    if (length == std::ssize(parts)) return {};
    return SqlStatus("22P02", "malformed JSON array")
        .WithDetail("Multidimensional arrays must have sub-arrays with matching dimensions.");
  }

  Type element_;
  std::string_view key_;
  const IoContext& io_;
  std::vector<ArrayDimension> dimensions_;
  std::vector<Datum> values_;
};

// `type` is a row type with known fields. Those that `json` lacks come from `old`, unless it is
// null.
SqlResult<Datum> PopulateRecord(const Type& type, const JsonValue& json, const Datum& old,
                                const IoContext& io) {
  if (json.kind() != JsonKind::kObject) {
    return SqlStatus("22023", json.kind() == JsonKind::kArray
                                  ? "cannot call populate_composite on an array"
                                  : "cannot call populate_composite on a scalar");
  }
  SQL_ASSIGN_OR_RETURN(const JsonValue::Members members, json.GetMembers());
  std::unordered_map<std::string_view, const JsonValue*> by_key;
  for (const auto& [key, value] : members) by_key[key] = &value;
  const std::vector<RecordField>& fields = *FieldsOf(type);
  std::vector<Datum> values;
  if (!old.is_null()) values = old.record_value().fields;
  values.resize(fields.size());
  for (size_t i = 0; i < fields.size(); ++i) {
    const auto found = by_key.find(fields[i].name);
    if (found == by_key.end() && !old.is_null()) continue;
    const JsonValue member = found == by_key.end() ? JsonValue() : *found->second;
    SQL_ASSIGN_OR_RETURN(values[i],
                         PopulateField(fields[i].type, fields[i].name, member, values[i], io));
  }
  return Datum::Record(BaseType(type).definition, std::move(values));
}

SqlResult<Datum> PopulateField(const Type& type, std::string_view key, const JsonValue& json,
                               const Datum& old, const IoContext& io) {
  const Type& base = BaseType(type);
  const bool string = json.kind() == JsonKind::kString;
  Datum value;
  if (json.kind() == JsonKind::kNull) {
    value = Datum();
  } else if (base.oid == oid::kJson || base.oid == oid::kJsonb) {
    return TextInput(type, json.ToJson(), io);
  } else if (!string && IsArrayType(base)) {
    SQL_ASSIGN_OR_RETURN(value, ArrayPopulator(base, key, io).Run(json));
  } else if (!string && FieldsOf(base) != nullptr) {
    SQL_ASSIGN_OR_RETURN(value, PopulateRecord(base, json, old, io));
  } else {
    SQL_ASSIGN_OR_RETURN(const Datum text, json.ToText());
    return TextInput(type, text.string_value(), io);
  }
  SQL_RETURN_IF_ERROR(CheckDomain(type, value, io));
  return value;
}

SqlStatus UnknownRowType(const Function& function) {
  return SqlStatus("0A000",
                   "could not determine row type for result of " + std::string(function.name))
      .WithHint(
          "Provide a non-null record argument, or call the function in the FROM clause using a "
          "column definition list.");
}

// Checks that the fields of a base record can stand in for those of the result.
SqlStatus CheckBaseRecord(const Type& base_type, const Datum& base, const Type& result) {
  if (base.is_null()) return {};
  const TypeDefinitionPtr definition = RecordFields(base_type, base);
  const std::vector<RecordField>&given = definition->fields, &wanted = *FieldsOf(result);
  SqlStatus mismatch("42804", "function return row and query-specified return row do not match");
  if (given.size() != wanted.size()) {
    return std::move(mismatch).WithDetail("Returned row contains " + std::to_string(given.size()) +
                                          (given.size() == 1 ? " attribute" : " attributes") +
                                          ", but query expects " + std::to_string(wanted.size()) +
                                          ".");
  }
  for (size_t i = 0; i < given.size(); ++i) {
    if (given[i].type.oid == wanted[i].type.oid) continue;
    return std::move(mismatch).WithDetail("Returned type " + TypeName(given[i].type) +
                                          " at ordinal position " + std::to_string(i + 1) +
                                          ", but query expects " + TypeName(wanted[i].type) + ".");
  }
  return {};
}

SqlStatus CheckRowArgument(const Function& function, const Type& type) {
  if (IsRecordType(type)) return {};
  return {"42804", "first argument of " + std::string(function.name) + " must be a row type"};
}

// The populate functions take a base record before the JSON value; the others only the value.
SqlStatus JsonToRecord(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const size_t json = n > 1 ? 1 : 0;
  const Datum base = json == 1 ? a[0] : Datum();
  SQL_RETURN_IF_ERROR(CheckRowArgument(call.function, call.result));
  Type type = call.result;
  if (FieldsOf(type) == nullptr) {
    if (base.is_null()) return UnknownRowType(call.function);
    type.definition = RecordFields(type, base);
  }
  SQL_RETURN_IF_ERROR(CheckBaseRecord(call.args[0]->type, base, type));
  *out = base;
  if (a[json].is_null()) return {};
  const IoContext io = IoOf(call.context);
  SQL_ASSIGN_OR_RETURN(
      *out, PopulateRecord(type, JsonValue::Of(call.function.args[json], a[json]), base, io));
  return CheckDomain(type, *out, io);
}

SqlResult<TableFunctionRowsPtr> JsonToRecordset(TableCall& call) {
  const size_t json = call.args.size() > 1 ? 1 : 0;
  const Datum base = json == 1 ? call.args[0] : Datum();
  if (json == 1) SQL_RETURN_IF_ERROR(CheckRowArgument(call.function, call.arg_types[0]));
  // In a select list, a result whose fields are unknown is one column of type record.
  const bool opaque = call.columns.size() == 1 && call.columns[0].type.oid == oid::kRecord &&
                      FieldsOf(call.columns[0].type) == nullptr;
  if (call.columns.empty() || opaque) return UnknownRowType(call.function);
  std::vector<RecordField> fields;
  for (const TableFunctionColumn& column : call.columns)
    fields.push_back({column.name, column.type});
  const Type type = MakeRecordType(std::move(fields));
  SQL_RETURN_IF_ERROR(CheckBaseRecord(call.arg_types[0], base, type));
  std::vector<Row> rows;
  if (call.args[json].is_null()) return MakeFixedRows(std::move(rows));
  const JsonValue array = JsonValue::Of(call.function.args[json], call.args[json]);
  const std::string name(call.function.name);
  if (array.kind() != JsonKind::kArray) {
    const char* what = array.binary()                      ? "a non-array"
                       : array.kind() == JsonKind::kObject ? "an object"
                                                           : "a scalar";
    return SqlStatus("22023", "cannot call " + name + " on " + what);
  }
  const IoContext io = IoOf(call.context);
  for (const JsonValue& element : array.Elements()) {
    if (element.kind() != JsonKind::kObject) {
      return SqlStatus("22023", "argument of " + name + " must be an array of objects");
    }
    SQL_ASSIGN_OR_RETURN(const Datum record, PopulateRecord(type, element, base, io));
    if (json == 1) SQL_RETURN_IF_ERROR(CheckDomain(call.arg_types[0], record, io));
    rows.push_back(record.record_value().fields);
  }
  return MakeFixedRows(std::move(rows));
}

}  // namespace

void RegisterJsonRecords(RegistryBuilder* b) {
  using namespace oid;
  for (const TypeOid json : {kJson, kJsonb}) {
    const auto name = [&](const char* stem) { return b->Intern(FormatType(json) + stem); };
    b->Stable(name("_to_record"), {json}, kRecord, JsonToRecord);
    b->Stable(name("_populate_record"), {kAnyElement, json}, kAnyElement, JsonToRecord).strict =
        false;
    for (Function* set : {&b->Set(name("_to_recordset"), {json}, kRecord, JsonToRecordset),
                          &b->Set(name("_populate_recordset"), {kAnyElement, json}, kAnyElement,
                                  JsonToRecordset)}) {
      set->strict = false;
      set->volatility = Volatility::kStable;
    }
  }
}

}  // namespace borealis::sql
