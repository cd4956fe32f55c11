// Properties that every type definition must have, and those of enums and of function ids.
#include <gtest/gtest.h>

#include <map>
#include <random>

#include "common/sql/collation.h"
#include "common/sql/functions.h"
#include "common/sql/io.h"
#include "common/sql/key.h"
#include "common/sql/row.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

int SignOf(int order) {
  return (order > 0) - (order < 0);
}

Bytes KeyOf(const KeyColumn& column, const Datum& value) {
  Bytes key;
  EncodeKeyColumn(column, value, &key);
  ByteView rest = key;
  EXPECT_TRUE(SkipKeyColumn(column, &rest).ok() && rest.empty());
  return key;
}

void ExpectRoundTrips(const Type& type, const Datum& value) {
  const std::string text = ToText(type, value);
  const RowColumn column{ColumnId(1), type};
  Bytes row, binary;
  EncodeRow(1, {&column, 1}, &value, &row);
  Datum stored;
  ASSERT_TRUE(RowDecoder({&column, 1}).Decode(row, &stored).ok()) << text;
  EXPECT_TRUE(Identical(stored, value)) << text;
  EXPECT_EQ(ToText(type, stored), text);
  ASSERT_TRUE(BinaryOutput(type, value, &binary).ok()) << text;
  EXPECT_TRUE(Identical(*BinaryInput(type, binary), value)) << text;
}

// Checks that keys and hashes agree with the order, and that rows and the binary format keep
// values.
void ExpectConsistent(const Type& type, const std::vector<std::string>& literals) {
  ASSERT_TRUE(IsKeyType(type));
  for (const std::string& left : literals) {
    const Datum a = *TextInput(type, left);
    ExpectRoundTrips(type, a);
    for (const std::string& right : literals) {
      SCOPED_TRACE(left + " against " + right);
      const Datum b = *TextInput(type, right);
      const int order = SignOf(CompareTyped(type, a, b));
      const KeyColumn ascending{type, false, false}, descending{type, true, true};
      EXPECT_EQ(SignOf(KeyOf(ascending, a).compare(KeyOf(ascending, b))), order);
      EXPECT_EQ(SignOf(KeyOf(descending, a).compare(KeyOf(descending, b))), -order);
      EXPECT_TRUE(order != 0 || HashDatum(type, a) == HashDatum(type, b));
    }
  }
}

TEST(TypeDefinitions, Arrays) {
  ExpectConsistent({oid::kInt4Array, -1},
                   {"{}", "{0}", "{-1,5}", "{1}", "{1,NULL}", "{NULL}", "{1,2}", "{{1,2}}",
                    "{{1},{2}}", "[0:1]={1,2}", "[-3:-2]={1,2}"});
  ExpectConsistent({oid::kTextArray, -1}, {"{}", "{\"\"}", "{a}", "{a,\"\"}", "{ab}", "{a,b}"});
  ExpectConsistent({oid::kIntervalArray, -1}, {"{1 day}", "{24:00}", "{{1 mon},{NULL}}"});
}

TEST(TypeDefinitions, Intervals) {
  ExpectConsistent({oid::kInterval, -1},
                   {"0", "-1 s", "1 day", "24:00", "1 mon", "-178000000 years", "178000000 years"});
}

TEST(TypeDefinitions, Collations) {
  const std::vector<std::string> words = {"",         "a",         "A", "ab", "a b",
                                          "\xc3\xa4", "a\xcc\x88", "B", "z"};
  ExpectConsistent({oid::kText, -1, nullptr, FindBuiltinCollation("de-x-icu")}, words);
  const Type caseless{oid::kText, -1, nullptr,
                      *MakeCollation({20000, "caseless", "public", 'i', "und-u-ks-level2", false})};
  ExpectConsistent(caseless, words);
  EXPECT_EQ(CompareTyped(caseless, Datum::String("a"), Datum::String("A")), 0);
}

TEST(TypeDefinitions, UserTypes) {
  const Type size = MakeEnumType({20000, 20001, "public", "size"},
                                 {{"small", InitialEnumKey(0)}, {"large", InitialEnumKey(1)}});
  const Type code =
      MakeDomainType({20002, 20003, "public", "code"}, {oid::kBpchar, 6}, false, {}, "");
  const Type item =
      MakeCompositeType({20004, 20005, "public", "item"},
                        {{"size", size}, {"code", code}, {"age", {oid::kInterval, -1}}});
  EXPECT_LT(CompareTyped(size, *TextInput(size, "small"), *TextInput(size, "large")), 0);
  ExpectConsistent(size, {"small", "large"});
  ExpectConsistent(code, {"a", "a ", "ab", ""});
  ExpectConsistent(item,
                   {"(,,)", "(small,a,1 day)", "(small,a,24:00)", "(small,,)", "(large,a,0)"});
  ExpectConsistent(*ArrayType(item), {"{}", "{NULL}", "{\"(,,)\"}", "{\"(small,a,0)\",NULL}"});
}

// Stored enum values are these keys, so no insertion may need to change an existing one.
TEST(EnumKeys, ThereIsAlwaysOneBetween) {
  std::mt19937_64 random(7);
  for (int where = 0; where < 4; ++where) {
    std::vector<std::string> keys = {InitialEnumKey(0), InitialEnumKey(1)};
    for (int i = 0; i < 2000; ++i) {
      const size_t places[] = {0, 1, keys.size(),
                               static_cast<size_t>(random() % (keys.size() + 1))};
      const size_t at = places[where];
      const std::string before = at == 0 ? "" : keys[at - 1],
                        after = at == keys.size() ? "" : keys[at];
      const std::string key = EnumKeyBetween(before, after);
      ASSERT_LT(before, key);
      ASSERT_TRUE(after.empty() || key < after);
      keys.insert(keys.begin() + static_cast<ptrdiff_t>(at), key);
    }
  }
}

TEST(FunctionIds, AreFixed) {
  const TypeOid text[] = {oid::kText};
  EXPECT_EQ(FindFunction("lower", text)->oid, FunctionId("lower", text));
  EXPECT_EQ(FunctionId("lower", text), 1761483621u);
}

TEST(FunctionIds, DoNotCollide) {
  std::map<uint32_t, std::string_view> names;
  for (const Function& f : AllFunctions()) {
    const auto [other, is_new] = names.emplace(f.oid, f.name);
    EXPECT_TRUE(is_new) << f.name << " has the id of " << other->second;
  }
}

TEST(Functions, AreWellFormed) {
  for (const Function& f : AllFunctions()) {
    EXPECT_EQ(f.returns_set, f.open != nullptr) << f.name;
    EXPECT_TRUE(f.arg_names.empty() || f.arg_names.size() == f.args.size()) << f.name;
    EXPECT_NE(FindType(f.result), nullptr) << f.name;
    for (TypeOid arg : f.args) EXPECT_NE(FindType(arg), nullptr) << f.name;
  }
}

}  // namespace
}  // namespace borealis::sql
