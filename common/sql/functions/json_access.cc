// Operators and functions that read json and jsonb values. One body serves both types, and both the
// form that returns JSON and the one that returns text: the signature tells which.
#include "common/sql/json/json_value.h"
#include "common/sql/registry.h"

namespace borealis::sql {
namespace {

JsonValue JsonArgument(const Function& function, const Datum& value) {
  return JsonValue::Of(function.args[0], value);
}

SqlResult<Datum> JsonPartAs(TypeOid type, const std::optional<JsonValue>& part) {
  if (!part) return Datum();
  if (type == oid::kText) return part->ToText();
  return part->ToDatum();
}

SqlStatus JsonField(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const auto part,
                       JsonArgument(call.function, a[0]).Find(a[1].string_value()));
  SQL_ASSIGN_OR_RETURN(*out, JsonPartAs(call.function.result, part));
  return {};
}

SqlStatus JsonElement(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const JsonValue value = JsonArgument(call.function, a[0]);
  const int64_t index = a[1].int_value();
  // As in PostgreSQL, a jsonb scalar is its own only element.
  const bool itself =
      value.binary() && value.kind() < JsonKind::kArray && (index == 0 || index == -1);
  SQL_ASSIGN_OR_RETURN(*out, JsonPartAs(call.function.result, itself ? value : value.At(index)));
  return {};
}

SqlStatus JsonExtractPath(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  JsonSteps path;
  if (!call.function.variadic) path = StepsOfArray(a[1]);
  for (size_t i = 1; call.function.variadic && i < n; ++i) path.emplace_back(a[i].string_value());
  SQL_ASSIGN_OR_RETURN(const auto part, JsonArgument(call.function, a[0]).Follow(path));
  SQL_ASSIGN_OR_RETURN(*out, JsonPartAs(call.function.result, part));
  return {};
}

SqlStatus JsonArrayLength(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const JsonValue value = JsonArgument(call.function, a[0]);
  if (value.kind() < JsonKind::kArray) return {"22023", "cannot get array length of a scalar"};
  if (value.kind() > JsonKind::kArray) return {"22023", "cannot get array length of a non-array"};
  const size_t size = value.binary() ? Jsonb(a[0].string_value()).size() : value.Elements().size();
  *out = Datum::Int(static_cast<int64_t>(size));
  return {};
}

SqlStatus CannotCall(const Function& function, const char* on) {
  return {"22023", "cannot call " + std::string(function.name) + " on " + on};
}

SqlResult<TableFunctionRowsPtr> JsonObjectKeys(TableCall& call) {
  const JsonValue value = JsonArgument(call.function, call.args[0]);
  if (value.kind() != JsonKind::kObject) {
    return CannotCall(call.function, value.kind() == JsonKind::kArray ? "an array" : "a scalar");
  }
  SQL_ASSIGN_OR_RETURN(const JsonValue::Members members, value.GetMembers());
  std::vector<Row> rows;
  for (const auto& member : members) rows.push_back({Datum::String(member.first)});
  return MakeFixedRows(std::move(rows));
}

SqlResult<TableFunctionRowsPtr> JsonEach(TableCall& call) {
  const JsonValue value = JsonArgument(call.function, call.args[0]);
  if (value.kind() != JsonKind::kObject) {
    if (value.binary()) return CannotCall(call.function, "a non-object");
    return SqlStatus("22023", value.kind() == JsonKind::kArray
                                  ? "cannot deconstruct an array as an object"
                                  : "cannot deconstruct a scalar");
  }
  SQL_ASSIGN_OR_RETURN(const JsonValue::Members members, value.GetMembers());
  std::vector<Row> rows;
  for (const auto& [key, part] : members) {
    SQL_ASSIGN_OR_RETURN(Datum datum, JsonPartAs(call.function.columns[1].type, part));
    rows.push_back({Datum::String(key), std::move(datum)});
  }
  return MakeFixedRows(std::move(rows));
}

SqlResult<TableFunctionRowsPtr> JsonArrayElements(TableCall& call) {
  const JsonValue value = JsonArgument(call.function, call.args[0]);
  if (value.kind() != JsonKind::kArray) {
    const bool object = value.kind() == JsonKind::kObject;
    if (!value.binary()) return CannotCall(call.function, object ? "a non-array" : "a scalar");
    return SqlStatus("22023", object ? "cannot extract elements from an object"
                                     : "cannot extract elements from a scalar");
  }
  std::vector<Row> rows;
  for (const JsonValue& element : value.Elements()) {
    SQL_ASSIGN_OR_RETURN(Datum datum, JsonPartAs(call.function.result, element));
    rows.push_back({std::move(datum)});
  }
  return MakeFixedRows(std::move(rows));
}

// Implements value ? key: an object has the key, an array the string, or the value is the string.
bool JsonbHasKey(Jsonb value, std::string_view key) {
  if (value.is_object()) return value.Find(key).has_value();
  const Bytes string = JsonbString(key);
  return JsonbContains(value, Jsonb(string));
}

template <bool kAll>
SqlStatus JsonbHasKeys(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const Jsonb value(a[0].string_value());
  *out = Datum::Bool(kAll);
  for (const Datum& key : a[1].array_value().elements) {
    if (key.is_null() || JsonbHasKey(value, key.string_value()) == kAll) continue;
    *out = Datum::Bool(!kAll);
    break;
  }
  return {};
}

template <size_t kContainer>
SqlStatus JsonbContainment(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  *out = Datum::Bool(
      JsonbContains(Jsonb(a[kContainer].string_value()), Jsonb(a[1 - kContainer].string_value())));
  return {};
}

void AddJsonAccessors(TypeOid json, bool as_text, RegistryBuilder* b) {
  using namespace oid;
  const TypeOid result = as_text ? kText : json;
  const auto name = [&](const char* stem, const char* suffix = "") {
    return b->Intern(FormatType(json) + stem + (as_text ? "_text" : "") + suffix);
  };
  b->Op(as_text ? "->>" : "->", name("_object_field"), {json, kText}, result, JsonField);
  b->Op(as_text ? "->>" : "->", name("_array_element"), {json, kInt4}, result, JsonElement);
  b->Op(as_text ? "#>>" : "#>", name("_extract_path", "_op"), {json, kTextArray}, result,
        JsonExtractPath);
  b->Add(name("_extract_path"), {json, kText}, result, JsonExtractPath).variadic = true;
  b->Table(name("_each"), {json}, {{"key", kText}, {"value", result}}, JsonEach);
  b->Set(name("_array_elements"), {json}, result, JsonArrayElements).columns = {{"value", result}};
}

}  // namespace

void RegisterJsonAccess(RegistryBuilder* b) {
  using namespace oid;
  for (const TypeOid json : {kJson, kJsonb}) {
    AddJsonAccessors(json, false, b);
    AddJsonAccessors(json, true, b);
    const auto name = [&](const char* stem) { return b->Intern(FormatType(json) + stem); };
    b->Add(name("_array_length"), {json}, kInt4, JsonArrayLength);
    b->Set(name("_object_keys"), {json}, kText, JsonObjectKeys);
    b->Add(
        name("_typeof"), {json}, kText, SQL_BODY {
          *out = Datum::String(JsonKindName(JsonArgument(call.function, a[0]).kind()));
          return {};
        });
  }
  b->Op("@>", "jsonb_contains", {kJsonb, kJsonb}, kBool, JsonbContainment<0>);
  b->Op("<@", "jsonb_contained", {kJsonb, kJsonb}, kBool, JsonbContainment<1>);
  b->Op(
      "?", "jsonb_exists", {kJsonb, kText}, kBool, SQL_BODY {
        *out = Datum::Bool(JsonbHasKey(Jsonb(a[0].string_value()), a[1].string_value()));
        return {};
      });
  b->Op("?|", "jsonb_exists_any", {kJsonb, kTextArray}, kBool, JsonbHasKeys<false>);
  b->Op("?&", "jsonb_exists_all", {kJsonb, kTextArray}, kBool, JsonbHasKeys<true>);
}

}  // namespace borealis::sql
