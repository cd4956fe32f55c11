// JSON text and JSON paths as clients send them, and jsonb as the store holds it.
#include "common/base/check.h"
#include "common/sql/json/json_text.h"
#include "common/sql/json/jsonpath.h"
#include "common/testing/fuzz/fuzz.h"

namespace borealis::testing {
namespace {

using sql::Jsonb;

constexpr std::string_view kSampleDocument =
    R"({"a": [1, -2.50e1, "x\u00e9\ud83d\ude00", null, [true, {}]], "bb": {"c": "2024-02-29"}})";

Bytes KeyOf(Jsonb value) {
  Bytes key;
  AppendJsonbKey(value, &key);
  return key;
}

void WalkText(sql::JsonText text) {
  for (const sql::JsonText& part : text.Parts()) WalkText(part);
}

void FuzzText(ByteView text) {
  const bool well_formed = sql::CheckJson(text).ok();
  if (well_formed) WalkText(sql::JsonText(text));
  const auto bytes = sql::ParseJsonb(text);
  if (!bytes.ok()) return;
  BOREALIS_CHECK(well_formed);
  const Jsonb value(*bytes);
  BOREALIS_CHECK(sql::ParseJsonb(value.ToText()).value() == *bytes);
  BOREALIS_CHECK(JsonbContains(value, value));
  const Bytes sample = sql::ParseJsonb(kSampleDocument).value();
  BOREALIS_CHECK((CompareJsonb(value, Jsonb(sample)) < 0) == (KeyOf(value) < KeyOf(Jsonb(sample))));
}

void FuzzStored(ByteView bytes) {
  const Jsonb value(bytes);
  BOREALIS_CHECK(!value.ToText().empty() && !KeyOf(value).empty());
  BOREALIS_CHECK(CompareJsonb(value, value) == 0);
  BOREALIS_CHECK(!value.Find("a") || !value.At(-1));
}

void FuzzPath(ByteView text) {
  const auto path = sql::ParseJsonPath(text);
  if (!path.ok()) return;
  const auto again = sql::ParseJsonPath(JsonPathToText(*path));
  BOREALIS_CHECK(again.ok() || again.sqlstate() == "54001");
  const Bytes sample = sql::ParseJsonb(kSampleDocument).value();
  sql::JsonPathOptions options;
  options.variables = Jsonb(sample);
  int checks = 0;
  options.check_cancel = [&] {
    return ++checks > 4 ? sql::SqlStatus("57014", "") : sql::SqlStatus();
  };
  const auto result = EvalJsonPath(*path, Jsonb(sample), options);
  BOREALIS_CHECK(!result.ok() || !result->failed);
}

}  // namespace

void FuzzOne(ByteView input) {
  ByteReader in(input);
  const int decoder = in.U8() % 3;
  (decoder == 0 ? FuzzText : decoder == 1 ? FuzzStored : FuzzPath)(in.Take(in.left()));
}

std::vector<Bytes> FuzzSeeds() {
  std::vector<Bytes> seeds{FuzzInput(0, kSampleDocument), FuzzInput(0, " [ ] "),
                           FuzzInput(1, sql::ParseJsonb(kSampleDocument).value())};
  for (const char* path : {R"(strict $.a[0 to last - 1, 4] ? (@ > 0 && !(@ == $a[1])).type())",
                           R"($.**{1 to last} ? ((@ starts with "x\u{e9}") is unknown))",
                           R"(-$.a[1].abs() * 2 % 7 + $.bb.keyvalue().key.size())",
                           R"(exists ($.bb.c.datetime("YYYY-MM-DD")) || $.* == null)"}) {
    seeds.push_back(FuzzInput(2, path));
  }
  return seeds;
}

}  // namespace borealis::testing
