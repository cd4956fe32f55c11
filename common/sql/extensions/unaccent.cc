// Defines the function of the extension unaccent.
#include <unordered_map>

#include "common/sql/functions_internal.h"
#include "common/sql/text/ascii.h"
#include "common/sql/text/utf8.h"

namespace borealis::sql {

// Returns PostgreSQL's rules: a character a line, and what replaces it, if anything. The build
// generates this (search/embed_dictionaries.py).
std::string_view UnaccentRules();

namespace {

using UnaccentMap = std::unordered_map<char32_t, std::string_view>;

UnaccentMap ParseUnaccentRules() {
  UnaccentMap map;
  const std::string_view rules = UnaccentRules();
  for (size_t at = 0; at < rules.size();) {
    const char32_t code = utf8::Next(rules, &at);
    const size_t end = std::min(rules.find('\n', at), rules.size());
    const std::string_view replacement = ascii::Trim(rules.substr(at, end - at));
    // PostgreSQL 15 skips the rules whose replacement has a blank in it.
    if (replacement.find(' ') == std::string_view::npos) map.emplace(code, replacement);
    at = end + 1;
  }
  return map;
}

SqlStatus Unaccent(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  static const auto* const map = new UnaccentMap(ParseUnaccentRules());
  if (n > 1 && a[0].string_value() != "unaccent" && !a[0].string_value().ends_with(".unaccent")) {
    return {"42704",
            "text search dictionary \"" + std::string(a[0].string_value()) + "\" does not exist"};
  }
  const std::string_view text = a[n - 1].string_value();
  std::string result;
  for (size_t at = 0; at < text.size();) {
    const size_t start = at;
    const auto rule = map->find(utf8::Next(text, &at));
    SQL_RETURN_IF_ERROR(
        AppendText(rule != map->end() ? rule->second : text.substr(start, at - start), &result));
  }
  *out = Datum::String(result);
  return {};
}

}  // namespace

void RegisterUnaccentFunctions(RegistryBuilder* b) {
  b->Stable("unaccent.unaccent", {oid::kText}, oid::kText, Unaccent);
  b->Stable("unaccent.unaccent", {oid::kText, oid::kText}, oid::kText, Unaccent);
}

}  // namespace borealis::sql
