// Tests the pure parts of the audit log. tests/e2e/test_audit_log tests the whole.
#include <gtest/gtest.h>

#include "writer-node/session/audit/audit_class.h"
#include "writer-node/session/audit/audit_trail.h"
#include "writer-node/session/audit/log_text.h"

namespace borealis::session {
namespace {

TEST(AuditClassesTest, ClassesAreAddedAndSubtractedInOrder) {
  const AuditClasses classes = *AuditClasses::Parse("ALL, -misc, misc_set,-Read");
  EXPECT_TRUE(classes.Has(AuditClass::kWrite));
  EXPECT_TRUE(classes.Has(AuditClass::kMiscSet));
  EXPECT_FALSE(classes.Has(AuditClass::kMisc));
  EXPECT_FALSE(classes.Has(AuditClass::kRead));
  EXPECT_TRUE(AuditClasses::Parse("misc")->Has(AuditClass::kMiscSet));
  EXPECT_TRUE(AuditClasses::Parse("none")->empty());
  for (const char* bad : {"reed", "read write", "read,", "-"}) {
    EXPECT_FALSE(AuditClasses::Parse(bad).has_value()) << bad;
  }
}

TEST(AuditTrailTest, ARestartRepeatsEventsUntilOneDiffers) {
  AuditTrail trail;
  for (const uint64_t event : {1, 2, 2, 3}) EXPECT_FALSE(trail.Add(event).repeated);
  trail.Rewind(1);
  const AuditTrail::Numbers again = trail.Add(2);
  EXPECT_TRUE(again.repeated);
  EXPECT_EQ(again.substatement, 2u);
  EXPECT_EQ(trail.Add(7).substatement, 5u);
  EXPECT_FALSE(trail.Add(3).repeated);
  trail.BeginStatement();
  trail.BeginStatement();
  const AuditTrail::Numbers next = trail.Add(1);
  EXPECT_FALSE(next.repeated);
  EXPECT_EQ(next.statement, 2u);
  EXPECT_EQ(next.substatement, 1u);
}

TEST(AuditTrailTest, EventsBeyondItsMemoryAreNeverTakenForRepeats) {
  AuditTrail trail;
  for (size_t i = 0; i < AuditTrail::kEventsMax + 2; ++i) ASSERT_FALSE(trail.Add(1).repeated);
  EXPECT_EQ(trail.position(), AuditTrail::kEventsMax);
}

TEST(LogTextTest, NoFormOfAPasswordIsLeft) {
  for (const char* text :
       {"CREATE ROLE a PASSWORD 'secret'", "alter user a encrypted password/* secret */E'secret'",
        "ALTER ROLE a PASSWORD $x$secret$x$", "ALTER ROLE a PASSWORD U&'secret'",
        "ALTER ROLE a PASSWORD 'x'\n'secret'", "ALTER ROLE a PASSWORD 'secret",
        "ALTER ROLE a PASSWORD secret", "ALTER ROLE a PASSWORD = \"my secret\"",
        "ALTR ROLE a PASSWORD 'secret'", "DO 'BEGIN ALTER ROLE a PASSWORD ''secret''; END'",
        R"(DO E'BEGIN ALTER ROLE a\nPASSWORD\n\'secret\'; END')",
        "DO $$DECLARE p text := 'secret'; BEGIN EXECUTE 'ALTER ROLE a PASSWORD ' || p; END$$",
        "SELECT run(format('ALTER ROLE %I PASSWORD %L', 'a', 'secret'))"}) {
    EXPECT_EQ(HidePasswords(text).find("secret"), std::string::npos) << text;
  }
  EXPECT_EQ(HidePasswords("CREATE ROLE a PASSWORD 'x' SUPERUSER; SELECT b"),
            "CREATE ROLE a PASSWORD ? SUPERUSER; SELECT b");
}

TEST(LogTextTest, OtherStatementsKeepTheirConstants) {
  for (const char* text : {"SELECT password FROM account WHERE id = 7", "ALTER ROLE a SET x.y = 1",
                           "CREATE TABLE t (password text DEFAULT 'none')"}) {
    EXPECT_EQ(HidePasswords(text), text);
  }
}

TEST(LogTextTest, LongTextIsSplitBetweenCharactersAndLosesNothing) {
  std::string text, joined;
  for (int i = 0; i < 2000; ++i) text += "\xe2\x82\xac\x01";
  for (const std::string& part : SplitForLog(text, 16)) {
    EXPECT_LT(part.size() / 4 * 7, 2100u);  // as the logger escapes it
    EXPECT_EQ(SplitForLog(part, 1).front(), part);
    joined += part;
  }
  EXPECT_EQ(joined, text);
  EXPECT_TRUE(SplitForLog(text, 2).back().ends_with("..."));
  EXPECT_EQ(NameForLog("a\xe2\x80\xa8z\xff\xc3"), "a<U+2028>z??");
}

}  // namespace
}  // namespace borealis::session
