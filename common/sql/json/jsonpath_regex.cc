// like_regex, by way of the SQL function regexp_like.
#include "common/sql/functions.h"
#include "common/sql/json/jsonpath.h"

namespace borealis::sql {

SqlResult<bool> MatchPathRegex(const PathNode& node, std::string_view text) {
  static constexpr TypeOid kTexts[] = {oid::kText, oid::kText, oid::kText};
  static const Function* const regexp_like = FindFunction("regexp_like", kTexts);
  if (regexp_like == nullptr) return FeatureNotSupported("like_regex");
  const auto has = [&](char flag) { return node.flags.find(flag) != std::string::npos; };
  // XQuery's s lets a dot match a newline, and its m lets ^ and $ match at each line.
  std::string flags = has('q') ? "q" : has('s') ? (has('m') ? "w" : "s") : (has('m') ? "n" : "p");
  if (has('i')) flags += 'i';
  const Datum args[] = {Datum::String(text), Datum::String(node.text), Datum::String(flags)};
  EvalContext context;
  const Type result{oid::kBool};
  CallInfo call{context, *regexp_like, {}, result};
  Datum matches;
  SQL_RETURN_IF_ERROR(regexp_like->body(call, args, 3, &matches));
  return matches.is_true();
}

}  // namespace borealis::sql
