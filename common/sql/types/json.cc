// The types json and jsonb: their formats, jsonb's order and subscripts, and their casts.
#include "common/sql/json/json_value.h"
#include "common/sql/registry.h"

namespace borealis::sql {
namespace {

constexpr char kJsonbWireVersion = 1;

SqlStatus CheckJsonEncoding(std::string_view bytes) {
  if (IsValidText(bytes)) return {};
  return {"22021", "invalid byte sequence for encoding \"UTF8\""};
}

SqlResult<Datum> JsonInput(const Type&, std::string_view text, const IoContext&) {
  SQL_RETURN_IF_ERROR(CheckJson(text));
  return Datum::String(text);
}

SqlResult<Datum> JsonbInput(const Type&, std::string_view text, const IoContext&) {
  SQL_ASSIGN_OR_RETURN(const Bytes bytes, ParseJsonb(text));
  return Datum::String(bytes);
}

SqlResult<Datum> JsonbReceive(const Type& type, std::string_view bytes, const IoContext& io) {
  if (bytes.empty()) return SqlStatus("08P01", "insufficient data left in message");
  if (bytes[0] != kJsonbWireVersion) {
    return InternalError("unsupported jsonb version number " +
                         std::to_string(static_cast<uint8_t>(bytes[0])));
  }
  SQL_RETURN_IF_ERROR(CheckJsonEncoding(bytes.substr(1)));
  return JsonbInput(type, bytes.substr(1), io);
}

JsonSteps StepsOfSubscripts(std::span<const Datum> subscripts) {
  JsonSteps steps;
  for (const Datum& subscript : subscripts) {
    steps.emplace_back(subscript.kind() == DatumKind::kInt ? std::to_string(subscript.int_value())
                                                           : std::string(subscript.string_value()));
  }
  return steps;
}

SqlStatus FetchJsonbSubscript(const Datum& container, std::span<const Datum> subscripts,
                              Datum* out) {
  SQL_ASSIGN_OR_RETURN(const std::optional<JsonValue> part,
                       JsonValue::Of(oid::kJsonb, container).Follow(StepsOfSubscripts(subscripts)));
  *out = part ? part->ToDatum() : Datum();
  return {};
}

SqlStatus AssignJsonbSubscript(const Datum& container, std::span<const Datum> subscripts,
                               const Datum& value, Datum* out) {
  for (const Datum& subscript : subscripts) {
    if (subscript.is_null()) return {"22004", "jsonb subscript in assignment must not be null"};
  }
  // A null container counts as an empty one of the kind that the first subscript asks for.
  const bool indexed = subscripts[0].kind() == DatumKind::kInt;
  const Bytes empty = JsonbBuilder(indexed ? JsonKind::kArray : JsonKind::kObject).Finish().value();
  const Jsonb target(container.is_null() ? ByteView(empty) : container.string_value());
  SQL_ASSIGN_OR_RETURN(const Bytes result,
                       EditJsonb(target, StepsOfSubscripts(subscripts), JsonbEdit::kAssign,
                                 value.is_null() ? Jsonb() : Jsonb(value.string_value())));
  *out = Datum::String(result);
  return {};
}

SqlStatus CastJsonbScalar(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const Jsonb value(a[0].string_value());
  const TypeOid to = call.function.result;
  if (value.kind() != (to == oid::kBool ? JsonKind::kBool : JsonKind::kNumber)) {
    const std::string kind(value.kind() == JsonKind::kNumber ? "numeric"
                                                             : JsonKindName(value.kind()));
    return {"22023", "cannot cast jsonb " + kind + " to type " + FormatType(to)};
  }
  if (to == oid::kBool) {
    *out = Datum::Bool(value.boolean());
    return {};
  }
  *out = Datum::Of(value.number());
  if (to == oid::kNumeric) return {};
  const Function& cast = *FindCast(oid::kNumeric, to, CastContext::kExplicit).function;
  CallInfo inner{call.context, cast, {}, call.result};
  const Datum number = std::exchange(*out, Datum());
  return cast.body(inner, &number, 1, out);
}

}  // namespace

void RegisterJsonTypes(TypeBuilder* builder) {
  TypeInfo& json = builder->Add(oid::kJson, oid::kJsonArray, "json");
  json.input = JsonInput;
  json.output = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    out->append(value.string_value());
  };
  json.receive = [](const Type& type, std::string_view bytes,
                    const IoContext& io) -> SqlResult<Datum> {
    SQL_RETURN_IF_ERROR(CheckJsonEncoding(bytes));
    return JsonInput(type, bytes, io);
  };
  json.send = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    out->append(value.string_value());
    return SqlStatus();
  };

  TypeInfo& jsonb = builder->Add(oid::kJsonb, oid::kJsonbArray, "jsonb");
  jsonb.input = JsonbInput;
  jsonb.output = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    Jsonb(value.string_value()).AppendText(out);
  };
  jsonb.receive = JsonbReceive;
  jsonb.send = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    out->push_back(kJsonbWireVersion);
    Jsonb(value.string_value()).AppendText(out);
    return SqlStatus();
  };
  jsonb.compare = [](const Type&, const Datum& a, const Datum& b) {
    return CompareJsonb(Jsonb(a.string_value()), Jsonb(b.string_value()));
  };
  jsonb.encode_key = [](const Type&, const Datum& value, std::string* out) {
    AppendJsonbKey(Jsonb(value.string_value()), out);
  };
  jsonb.hash = [](const Type&, const Datum& value) {
    Bytes key;
    AppendJsonbKey(Jsonb(value.string_value()), &key);
    return HashDatum(Datum::String(key));
  };
  jsonb.fetch_subscript = FetchJsonbSubscript;
  jsonb.assign_subscript = AssignJsonbSubscript;
}

void RegisterJsonCasts(RegistryBuilder* builder) {
  using namespace oid;
  builder->AddIoCast(kJson, kJsonb, CastContext::kAssignment);
  builder->AddIoCast(kJsonb, kJson, CastContext::kAssignment);
  for (const TypeOid to : {kBool, kNumeric, kInt2, kInt4, kInt8, kFloat4, kFloat8}) {
    builder->AddCast(kJsonb, to, CastContext::kExplicit, CastJsonbScalar);
  }
}

}  // namespace borealis::sql
