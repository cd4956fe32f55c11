// The type jsonpath, and the operators and functions that evaluate it. A value is held as the text
// that it was written in.
#include "common/sql/functions_internal.h"
#include "common/sql/json/json_session.h"
#include "common/sql/json/jsonpath.h"

namespace borealis::sql {
namespace {

constexpr char kJsonpathWireVersion = 1;

SqlResult<Datum> JsonpathInput(const Type&, std::string_view text, const IoContext&) {
  SQL_RETURN_IF_ERROR(ParseJsonPath(text).status());
  return Datum::String(text);
}

void JsonpathOutput(const Type&, const Datum& value, std::string* out, const IoContext&) {
  const SqlResult<JsonPath> path = ParseJsonPath(value.string_value());
  out->append(path.ok() ? JsonPathToText(*path) : std::string(value.string_value()));
}

// The arguments are the target, the path and, except for operators, the variables and `silent`.
SqlResult<JsonPathResult> RunJsonPath(EvalContext& context, const Function& function,
                                      const Datum* a, bool first_only = false) {
  JsonPathOptions options;
  options.first_only = first_only;
  options.silent = !function.op.empty() || a[3].bool_value();
  if (function.op.empty()) {
    options.variables = Jsonb(a[2].string_value());
    if (!options.variables.is_object()) {
      return SqlStatus("22023", "\"vars\" argument is not an object")
          .WithDetail(
              "Jsonpath parameters should be encoded as key-value pairs of \"vars\" object.");
    }
  }
  SessionContext* session = context.session;
  if (session != nullptr) options.check_cancel = [session] { return session->CheckCancel(); };
  if (function.name.ends_with("_tz")) {
    const int64_t now = IoOf(context).now_micros;
    options.zone_offset = [session, now](std::optional<int64_t> local) {
      return local ? SessionOffsetAtLocal(session, *local) : SessionOffsetAtInstant(session, now);
    };
  }
  SQL_ASSIGN_OR_RETURN(const JsonPath path, ParseJsonPath(a[1].string_value()));
  return EvalJsonPath(path, Jsonb(a[0].string_value()), options);
}

SqlStatus JsonPathExists(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const JsonPathResult result,
                       RunJsonPath(call.context, call.function, a, true));
  if (!result.failed) *out = Datum::Bool(!result.items.empty());
  return {};
}

SqlStatus JsonPathMatch(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const JsonPathResult result, RunJsonPath(call.context, call.function, a));
  if (result.items.size() == 1) {
    const Jsonb item(result.items[0]);
    if (item.kind() == JsonKind::kBool) *out = Datum::Bool(item.boolean());
    if (item.kind() == JsonKind::kBool || item.kind() == JsonKind::kNull) return {};
  }
  if (n == 2 || a[3].bool_value()) return {};
  return {"22038", "single boolean result is expected"};
}

SqlStatus JsonPathQueryFirst(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const JsonPathResult result, RunJsonPath(call.context, call.function, a));
  if (!result.items.empty()) *out = Datum::String(result.items[0]);
  return {};
}

SqlStatus JsonPathQueryArray(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const JsonPathResult result, RunJsonPath(call.context, call.function, a));
  JsonbBuilder builder(JsonKind::kArray);
  for (const Bytes& item : result.items) builder.Append(item);
  SQL_ASSIGN_OR_RETURN(const Bytes array, builder.Finish());
  *out = Datum::String(array);
  return {};
}

SqlResult<TableFunctionRowsPtr> JsonPathQuery(TableCall& call) {
  SQL_ASSIGN_OR_RETURN(const JsonPathResult result,
                       RunJsonPath(call.context, call.function, call.args.data()));
  std::vector<Row> rows;
  for (const Bytes& item : result.items) rows.push_back({Datum::String(item)});
  return MakeFixedRows(std::move(rows));
}

}  // namespace

void RegisterJsonpathType(TypeBuilder* builder) {
  TypeInfo& info = builder->Add(oid::kJsonpath, oid::kJsonpathArray, "jsonpath");
  info.input = JsonpathInput;
  info.output = JsonpathOutput;
  info.receive = [](const Type& type, std::string_view bytes,
                    const IoContext& io) -> SqlResult<Datum> {
    if (!bytes.starts_with(kJsonpathWireVersion) || !IsValidText(bytes)) {
      return SqlStatus("22P03", "incorrect binary data format for type jsonpath");
    }
    return JsonpathInput(type, bytes.substr(1), io);
  };
  info.send = [](const Type& type, const Datum& value, std::string* out, const IoContext& io) {
    out->push_back(kJsonpathWireVersion);
    JsonpathOutput(type, value, out, io);
    return SqlStatus();
  };
}

void RegisterJsonpathFunctions(RegistryBuilder* b) {
  using namespace oid;
  b->Op("@?", "jsonb_path_exists_opr", {kJsonb, kJsonpath}, kBool, JsonPathExists);
  b->Op("@@", "jsonb_path_match_opr", {kJsonb, kJsonpath}, kBool, JsonPathMatch);
  const std::vector<TypeOid> args{kJsonb, kJsonpath, kJsonb, kBool};
  for (const bool zoned : {false, true}) {
    const auto name = [&](const char* stem) {
      return b->Intern(std::string("jsonb_path_") + stem + (zoned ? "_tz" : ""));
    };
    for (Function* function : {&b->Add(name("exists"), args, kBool, JsonPathExists),
                               &b->Add(name("match"), args, kBool, JsonPathMatch),
                               &b->Add(name("query_first"), args, kJsonb, JsonPathQueryFirst),
                               &b->Add(name("query_array"), args, kJsonb, JsonPathQueryArray),
                               &b->Set(name("query"), args, kJsonb, JsonPathQuery)}) {
      function->arg_names = {"target", "path", "vars", "silent"};
      function->default_values = {"{}", "false"};
      function->volatility = zoned ? Volatility::kStable : Volatility::kImmutable;
    }
  }
}

}  // namespace borealis::sql
