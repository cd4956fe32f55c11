// Documents, queries, vectors and ranges as clients send them.
#include "common/base/check.h"
#include "common/sql/io.h"
#include "common/sql/search/configuration.h"
#include "common/sql/search/match.h"
#include "common/testing/fuzz/fuzz.h"

namespace borealis::testing {
namespace {

constexpr std::string_view kFuzzedTypes[] = {
    "tsquery", "tsvector", "numrange", "tstzrange", "int4multirange", "daterange", "point",
    "lseg",    "line",     "box",      "path",      "polygon",        "circle"};

// Checks that a value that was accepted comes back from both of its formats.
void CheckRoundTrip(const sql::Type& type, const sql::SqlResult<sql::Datum>& value) {
  if (!value.ok()) return;
  Bytes binary;
  BOREALIS_CHECK(BinaryOutput(type, *value, &binary).ok());
  const sql::Datum back = BinaryInput(type, binary).value();
  BOREALIS_CHECK(IsOrdered(type) ? CompareTyped(type, *value, back) == 0 : Identical(*value, back));
  const auto again = TextInput(type, ToText(type, *value));
  BOREALIS_CHECK(again.ok() || again.sqlstate() == "54001");
  if (type.oid != sql::oid::kTsquery) return;
  MatchTsQuery(TsQueryOf(*value), sql::TsVector{{"a", {{1}, {3}}}, {"b", {{2}}}, {"c"}});
}

void CheckTokensCover(std::string_view text) {
  size_t end = 0;
  for (const sql::TsToken& token : sql::TokenizeForSearch(text)) {
    BOREALIS_CHECK(!token.text.empty() && token.text.data() == text.data() + end);
    using enum sql::TsTokenType;
    const bool has_parts =
        token.type == kUrl || (token.type >= kNumCompound && token.type <= kCompound);
    if (!has_parts) end += token.text.size();
  }
  BOREALIS_CHECK(end == text.size());
}

}  // namespace

void FuzzOne(ByteView input) {
  ByteReader in(input);
  const sql::Type type{sql::FindType(kFuzzedTypes[in.U8() % std::size(kFuzzedTypes)])->oid};
  const ByteView text = in.Take(in.left());
  CheckRoundTrip(type, BinaryInput(type, text));
  if (!sql::IsValidText(text)) return;
  CheckRoundTrip(type, TextInput(type, text));
  CheckTokensCover(text);
  const auto search = sql::ParseWebSearch(text, [](sql::TsQuery query) { return query; });
  BOREALIS_CHECK(search.ok() || search.sqlstate() == "54001");
}

std::vector<Bytes> FuzzSeeds() {
  return {FuzzInput(0, "!(a <-> 'b''':*AB) & (c | a <2> !b)"),
          FuzzInput(
              0, R"("new york" -old or <a href='x'>me@ex.org</a> ex.org/a ~/../b-c1 &lt; -1.2.3)"),
          FuzzInput(1, R"(a:1,3A 'b c':2 \d)"),
          FuzzInput(2, R"( (-1.5,"2e3"] )"),
          FuzzInput(3, R"(["2024-01-01 10:00+02",))"),
          FuzzInput(4, "{[1,3], empty, (3,9), (,-5)}"),
          FuzzInput(5, "[2024-01-01,infinity]"),
          FuzzInput(8, "{1,-1,0}"),
          FuzzInput(10, "[(1,2), (3e2,NaN)]"),
          FuzzInput(12, "<(1,2),3>")};
}

}  // namespace borealis::testing
