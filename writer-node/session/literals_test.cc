#include "writer-node/session/literals.h"

#include <gtest/gtest.h>

namespace borealis::session {
namespace {

// Returns the values with their types, or "none".
std::string Extracted(std::string_view text) {
  const std::optional<ParameterizedText> result = ParameterizeLiterals(text);
  if (!result) return "none";
  std::string out;
  for (size_t i = 0; i < result->values.size(); ++i) {
    out += (i == 0 ? "" : " ") + result->values[i] + ":" + std::to_string(result->types[i]);
  }
  return out;
}

TEST(ParameterizeLiterals, TakesWholeOperands) {
  EXPECT_EQ(Extracted("SELECT c FROM t WHERE id=5;"), "5:23");
  EXPECT_EQ(Extracted("update t set a = a + -7, b = 'it''s' where \"K\" = 2147483648"),
            "-7:23 it's:0 2147483648:20");
  EXPECT_EQ(Extracted("INSERT INTO t VALUES (1.50, '', f(2), ARRAY[3, 4, 5]), (-2147483648)"),
            "1.50:1700 :0 -2147483648:23");
  EXPECT_EQ(Extracted("INSERT INTO t VALUES (1) ON CONFLICT (a) WHERE b = 2 DO NOTHING"), "1:23");
  EXPECT_EQ(Extracted("UPDATE t SET a=a+-7 WHERE k=-1"), "-7:23 -1:23");
  EXPECT_EQ(ParameterizeLiterals("DELETE FROM t WHERE a = 1")->text,
            ParameterizeLiterals("DELETE FROM t WHERE a = 22")->text);
}

TEST(ParameterizeLiterals, LeavesAllElse) {
  for (const std::string_view text :
       {"", "SELECT a FROM t ORDER BY 1", "SELECT a FROM t WHERE a = '1'::int",
        "SELECT a FROM t WHERE a = 1 + 2", "SELECT a FROM t WHERE a = 1e3",
        "SELECT a FROM t WHERE a = E'x'", "SELECT a FROM t WHERE a = date '2024-01-01'",
        "SELECT a FROM t WHERE a = 'x'\n'y'", "SELECT a FROM t WHERE a = 'open",
        "SELECT a FROM t -- WHERE a = 1", "SELECT $$ WHERE a = 1, $$",
        "SELECT a FROM t WHERE a = 1; SELECT 2", "SELECT a FROM t WHERE a!=-1",
        "SELECT a FROM t WHERE a<=-1", "UPDATE t SET a=a--1", "SET work_mem = 100"}) {
    EXPECT_EQ(Extracted(text), "none") << text;
  }
}

}  // namespace
}  // namespace borealis::session
