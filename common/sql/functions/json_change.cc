// Operators and functions that return a changed json or jsonb value.
#include "common/sql/json/json_value.h"
#include "common/sql/registry.h"

namespace borealis::sql {
namespace {

Jsonb JsonbOf(const Datum& value) {
  return Jsonb(value.string_value());
}

SqlStatus PutJsonb(const SqlResult<Bytes>& bytes, Datum* out) {
  if (bytes.ok()) *out = Datum::String(*bytes);
  return bytes.status();
}

SqlResult<JsonSteps> FlatSteps(const Datum& array) {
  if (array.array_value().rank() > 1) return SqlStatus("2202E", "wrong number of array subscripts");
  return StepsOfArray(array);
}

// a[0] is the target and a[1] the path.
SqlStatus EditAtPath(const Datum* a, JsonbEdit edit, Jsonb value, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const JsonSteps path, FlatSteps(a[1]));
  return PutJsonb(EditJsonb(JsonbOf(a[0]), path, edit, value), out);
}

SqlStatus JsonbSet(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  return EditAtPath(a, a[3].bool_value() ? JsonbEdit::kCreate : JsonbEdit::kReplace,
                    a[2].is_null() ? Jsonb() : JsonbOf(a[2]), out);
}

SqlStatus JsonbSetLax(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (a[0].is_null() || a[1].is_null() || a[3].is_null()) return {};
  const std::string_view treatment = a[4].is_null() ? "" : a[4].string_value();
  if ((!a[2].is_null() && !a[4].is_null()) || treatment == "use_json_null") {
    return JsonbSet(call, a, n, out);
  }
  if (treatment == "delete_key") return EditAtPath(a, JsonbEdit::kDelete, Jsonb(), out);
  if (treatment == "return_target") {
    *out = a[0];
    return {};
  }
  if (treatment == "raise_exception") {
    return SqlStatus("22004", "JSON value must not be null")
        .WithDetail("Exception was raised because null_value_treatment is \"raise_exception\".")
        .WithHint(
            "To avoid, either change the null_value_treatment argument or ensure that an SQL NULL "
            "is not passed.");
  }
  return {"22023",
          "null_value_treatment must be \"delete_key\", \"return_target\", \"use_json_null\", or "
          "\"raise_exception\""};
}

SqlStatus JsonbDeleteIndex(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const Jsonb target = JsonbOf(a[0]);
  if (target.is_scalar()) return {"22023", "cannot delete from scalar"};
  if (target.is_object()) return {"22023", "cannot delete from object using integer index"};
  const JsonSteps path{std::to_string(a[1].int_value())};
  return PutJsonb(EditJsonb(target, path, JsonbEdit::kDelete, Jsonb()), out);
}

SqlStatus JsonbDeleteKeyList(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  JsonSteps keys;
  for (size_t i = 1; i < n; ++i) keys.emplace_back(a[i].string_value());
  return PutJsonb(DeleteJsonbKeys(JsonbOf(a[0]), keys), out);
}

// Writes json without white space and without the members whose value is null.
SqlStatus AppendWithoutNulls(JsonText value, std::string* out) {
  if (value.kind() == JsonKind::kString) {
    SQL_ASSIGN_OR_RETURN(const std::string text, value.Unquoted());
    AppendJsonString(text, out);
    return {};
  }
  if (value.kind() < JsonKind::kArray) {
    out->append(value.bytes());
    return {};
  }
  const bool object = value.kind() == JsonKind::kObject;
  const std::vector<JsonText> parts = value.Parts();
  out->push_back(object ? '{' : '[');
  const size_t start = out->size();
  for (size_t i = object ? 1 : 0; i < parts.size(); i += object ? 2 : 1) {
    if (object && parts[i].kind() == JsonKind::kNull) continue;
    if (out->size() > start) out->push_back(',');
    if (object) {
      SQL_RETURN_IF_ERROR(AppendWithoutNulls(parts[i - 1], out));
      out->push_back(':');
    }
    SQL_RETURN_IF_ERROR(AppendWithoutNulls(parts[i], out));
  }
  out->push_back(object ? '}' : ']');
  return {};
}

void AddJsonbSetters(RegistryBuilder* b) {
  using namespace oid;
  Function& set = b->Add("jsonb_set", {kJsonb, kTextArray, kJsonb, kBool}, kJsonb, JsonbSet);
  set.arg_names = {"jsonb_in", "path", "replacement", "create_if_missing"};
  set.default_values = {"true"};
  Function& lax =
      b->Add("jsonb_set_lax", {kJsonb, kTextArray, kJsonb, kBool, kText}, kJsonb, JsonbSetLax);
  lax.arg_names = {"jsonb_in", "path", "replacement", "create_if_missing", "null_value_treatment"};
  lax.default_values = {"true", "use_json_null"};
  lax.strict = false;
  Function& insert = b->Add(
      "jsonb_insert", {kJsonb, kTextArray, kJsonb, kBool}, kJsonb, SQL_BODY {
        const JsonbEdit edit =
            a[3].bool_value() ? JsonbEdit::kInsertAfter : JsonbEdit::kInsertBefore;
        return EditAtPath(a, edit, JsonbOf(a[2]), out);
      });
  insert.arg_names = {"jsonb_in", "path", "replacement", "insert_after"};
  insert.default_values = {"false"};
}

}  // namespace

void RegisterJsonChanges(RegistryBuilder* b) {
  using namespace oid;
  AddJsonbSetters(b);
  b->Op(
      "||", "jsonb_concat", {kJsonb, kJsonb}, kJsonb,
      SQL_BODY { return PutJsonb(ConcatJsonb(JsonbOf(a[0]), JsonbOf(a[1])), out); });
  b->Op("-", "jsonb_delete", {kJsonb, kText}, kJsonb, JsonbDeleteKeyList);
  b->Op("-", "jsonb_delete", {kJsonb, kInt4}, kJsonb, JsonbDeleteIndex);
  b->Op(
      "-", "jsonb_delete", {kJsonb, kTextArray}, kJsonb, SQL_BODY {
        SQL_ASSIGN_OR_RETURN(const JsonSteps keys, FlatSteps(a[1]));
        return PutJsonb(DeleteJsonbKeys(JsonbOf(a[0]), keys), out);
      });
  b->Add("jsonb_delete", {kJsonb, kText, kText}, kJsonb, JsonbDeleteKeyList).variadic = true;
  b->Op(
      "#-", "jsonb_delete_path", {kJsonb, kTextArray}, kJsonb,
      SQL_BODY { return EditAtPath(a, JsonbEdit::kDelete, Jsonb(), out); });
  b->Add(
      "jsonb_strip_nulls", {kJsonb}, kJsonb,
      SQL_BODY { return PutJsonb(StripJsonbNulls(JsonbOf(a[0])), out); });
  b->Add(
      "json_strip_nulls", {kJson}, kJson, SQL_BODY {
        std::string text;
        SQL_RETURN_IF_ERROR(AppendWithoutNulls(JsonText(a[0].string_value()), &text));
        *out = Datum::String(text);
        return {};
      });
  b->Add(
      "jsonb_pretty", {kJsonb}, kText, SQL_BODY {
        std::string text;
        JsonbOf(a[0]).AppendText(&text, true);
        if (text.size() > kJsonBytesMax) return JsonTooLarge();
        *out = Datum::String(text);
        return {};
      });
}

}  // namespace borealis::sql
