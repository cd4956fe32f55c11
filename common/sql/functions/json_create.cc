// Functions that make json and jsonb of other SQL values.
#include "common/sql/functions_internal.h"
#include "common/sql/json/json_value.h"

namespace borealis::sql {
namespace {

// Builds one array or object of the type that a call returns.
class JsonResultBuilder {
 public:
  JsonResultBuilder(const CallInfo& call, JsonKind kind)
      : io_(IoOf(call.context)),
        binary_(call.function.result == oid::kJsonb),
        object_(kind == JsonKind::kObject),
        jsonb_(kind),
        text_(object_ ? "{" : "[") {}

  SqlStatus AddKey(const Type& type, const Datum& value) {
    SQL_ASSIGN_OR_RETURN(const std::string key, ToJsonKey(type, value, io_));
    if (binary_) {
      jsonb_.Append(key);
      return {};
    }
    if (text_.size() > 1) text_ += ", ";
    AppendJsonString(key, &text_);
    text_ += " : ";
    return {};
  }

  SqlStatus AddValue(const Type& type, const Datum& value) {
    if (binary_) {
      SQL_ASSIGN_OR_RETURN(const Bytes bytes, ToJsonb(type, value, io_));
      jsonb_.Append(bytes);
      return {};
    }
    if (!object_ && text_.size() > 1) text_ += ", ";
    return AppendAsJson(type, value, io_, &text_);
  }

  SqlStatus Finish(Datum* out) const {
    if (binary_) {
      SQL_ASSIGN_OR_RETURN(const Bytes bytes, jsonb_.Finish());
      *out = Datum::String(bytes);
    } else {
      SQL_ASSIGN_OR_RETURN(*out, MakeJsonDatum(text_ + (object_ ? "}" : "]")));
    }
    return {};
  }

 private:
  IoContext io_;
  bool binary_, object_;
  JsonbBuilder jsonb_;
  std::string text_;
};

SqlStatus JsonBuildArray(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  JsonResultBuilder builder(call, JsonKind::kArray);
  for (size_t i = 0; i < n; ++i) SQL_RETURN_IF_ERROR(builder.AddValue(call.args[i]->type, a[i]));
  return builder.Finish(out);
}

SqlStatus JsonBuildObject(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (n % 2 != 0) {
    return SqlStatus("22023", "argument list must have even number of elements")
        .WithHint("The arguments of " + std::string(call.function.name) +
                  "() must consist of alternating keys and values.");
  }
  JsonResultBuilder builder(call, JsonKind::kObject);
  for (size_t i = 0; i < n; i += 2) {
    if (a[i].is_null()) {
      const std::string which = "argument " + std::to_string(i + 1);
      if (call.function.result == oid::kJsonb) return {"22023", which + ": key must not be null"};
      return SqlStatus("22023", which + " cannot be null").WithHint("Object keys should be text.");
    }
    SQL_RETURN_IF_ERROR(builder.AddKey(call.args[i]->type, a[i]));
    SQL_RETURN_IF_ERROR(builder.AddValue(call.args[i + 1]->type, a[i + 1]));
  }
  return builder.Finish(out);
}

SqlStatus CheckObjectArrays(const ArrayValue& keys, const ArrayValue* values) {
  if (keys.rank() > (values != nullptr ? 1U : 2U) ||
      (values != nullptr && values->rank() != keys.rank())) {
    return {"2202E", "wrong number of array subscripts"};
  }
  if (values != nullptr) {
    if (values->elements.size() == keys.elements.size()) return {};
    return {"2202E", "mismatched array dimensions"};
  }
  if (keys.rank() == 2 && keys.dimension(1).length != 2) {
    return {"2202E", "array must have two columns"};
  }
  if (keys.elements.size() % 2 != 0) return {"2202E", "array must have even number of elements"};
  return {};
}

// Takes an array of keys and values in turn, or one of each.
SqlStatus JsonObjectOfArrays(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const ArrayValue& keys = a[0].array_value();
  const ArrayValue* values = n == 2 ? &a[1].array_value() : nullptr;
  SQL_RETURN_IF_ERROR(CheckObjectArrays(keys, values));
  const Type text{oid::kText};
  JsonResultBuilder builder(call, JsonKind::kObject);
  for (size_t i = 0; i < keys.elements.size(); i += values != nullptr ? 1 : 2) {
    if (keys.elements[i].is_null()) return {"22004", "null value not allowed for object key"};
    SQL_RETURN_IF_ERROR(builder.AddKey(text, keys.elements[i]));
    SQL_RETURN_IF_ERROR(
        builder.AddValue(text, values != nullptr ? values->elements[i] : keys.elements[i + 1]));
  }
  return builder.Finish(out);
}

SqlStatus ValueToJson(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  std::string text;
  const bool pretty = n > 1 && a[1].bool_value();
  SQL_RETURN_IF_ERROR(AppendAsJson(call.args[0]->type, a[0], IoOf(call.context), &text, pretty));
  SQL_ASSIGN_OR_RETURN(*out, MakeJsonDatum(text));
  return {};
}

}  // namespace

void RegisterJsonCreation(RegistryBuilder* b) {
  using namespace oid;
  b->Stable("to_json", {kAnyElement}, kJson, ValueToJson);
  b->Stable("array_to_json", {kAnyArray}, kJson, ValueToJson);
  b->Stable("array_to_json", {kAnyArray, kBool}, kJson, ValueToJson);
  b->Stable("row_to_json", {kRecord}, kJson, ValueToJson);
  b->Stable("row_to_json", {kRecord, kBool}, kJson, ValueToJson);
  b->Stable(
      "to_jsonb", {kAnyElement}, kJsonb, SQL_BODY {
        SQL_ASSIGN_OR_RETURN(const Bytes bytes,
                             ToJsonb(call.args[0]->type, a[0], IoOf(call.context)));
        *out = Datum::String(bytes);
        return {};
      });
  for (const TypeOid json : {kJson, kJsonb}) {
    const auto add_builder = [&](const char* stem, FunctionBody body) {
      const std::string_view name = b->Intern(FormatType(json) + stem);
      b->Stable(name, {}, json, body).strict = false;
      Function& function = b->Stable(name, {kAny}, json, body);
      function.strict = false;
      function.variadic = true;
    };
    add_builder("_build_array", JsonBuildArray);
    add_builder("_build_object", JsonBuildObject);
    const std::string_view object = json == kJson ? "json_object" : "jsonb_object";
    b->Add(object, {kTextArray}, json, JsonObjectOfArrays);
    b->Add(object, {kTextArray, kTextArray}, json, JsonObjectOfArrays);
  }
}

}  // namespace borealis::sql
