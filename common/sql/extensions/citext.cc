// Defines citext, which is text that is compared in lower case.
#include "common/sql/extensions/extension_types.h"
#include "common/sql/functions_internal.h"
#include "common/sql/text/unicode.h"
#include "common/sql/types/compare_by_key.h"

namespace borealis::sql {
namespace {

void AppendCitextKey(const Type&, const Datum& value, std::string* out) {
  *out += LowerCase(value.string_value(), {CharacterRules::Kind::kUnicode});
}

// Runs text's operator of the same name that ignores case: ~~* for ~~, and so on.
SqlStatus MatchIgnoringCase(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  std::string op(call.function.op);
  if (!op.ends_with('*')) op += '*';
  SQL_ASSIGN_OR_RETURN(const ResolvedFunction found, ResolveOperator(op, oid::kText, oid::kText));
  CallInfo of_text{call.context, *found.function, call.args, call.result};
  return found.function->body(of_text, a, n, out);
}

}  // namespace

void RegisterCitextType(TypeBuilder* b) {
  TypeInfo& info = b->Add(oid::kCitext, oid::kCitextArray, "citext");
  info.category = TypeCategory::kString;
  info.input = [](const Type&, std::string_view text, const IoContext& io) {
    return TextInput({oid::kText}, text, io);
  };
  info.output = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    *out += value.string_value();
  };
  info.receive = [](const Type&, std::string_view bytes, const IoContext& io) {
    return BinaryInput({oid::kText}, bytes, io);
  };
  info.send = [](const Type&, const Datum& value, std::string* out, const IoContext& io) {
    return BinaryOutput({oid::kText}, value, out, io);
  };
  info.operator_prefix = "citext.citext_";
  CompareByKey<AppendCitextKey>(&info);
}

void RegisterCitextFunctions(RegistryBuilder* b) {
  using namespace oid;
  for (const TypeOid other : {kText, kVarchar}) {
    b->AddRelabel(kCitext, other, CastContext::kImplicit);
    b->AddRelabel(other, kCitext, CastContext::kAssignment);
  }
  const std::pair<std::string_view, std::string_view> operators[] = {
      {"~~", "citext.citext_like"},    {"~~*", "citext.citext_iclike"},
      {"!~~", "citext.citext_nlike"},  {"!~~*", "citext.citext_icnlike"},
      {"~", "citext.citext_regexeq"},  {"~*", "citext.citext_icregexeq"},
      {"!~", "citext.citext_regexne"}, {"!~*", "citext.citext_icregexne"}};
  for (const auto& [op, name] : operators) {
    for (const TypeOid pattern : {kCitext, kText}) {
      b->Op(op, name, {kCitext, pattern}, kBool, MatchIgnoringCase).volatility =
          Volatility::kStable;
    }
  }
}

}  // namespace borealis::sql
