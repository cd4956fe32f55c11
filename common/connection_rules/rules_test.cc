#include "common/connection_rules/rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace borealis::connection_rules {
namespace {

// Returns the line of the rule that matches, or 0. The role ann is a member of staff.
int LineFor(std::string_view text, std::string_view peer, std::string_view database,
            std::string_view role, bool tls = false, bool physical = false) {
  const Result<Rules> rules = ParseRules(text);
  EXPECT_TRUE(rules.ok()) << rules.status().ToString();
  if (!rules.ok()) return -1;
  const auto is_member_of = [role](std::string_view group) {
    return group == role || (role == "ann" && group == "staff");
  };
  const Rule* rule =
      FindRule(*rules, {HostOfPeer(peer), tls, physical, database, role, is_member_of});
  return rule == nullptr ? 0 : rule->line;
}

TEST(ConnectionRules, TheFirstMatchDecides) {
  const char* text =
      "# comment\n"
      "host all bob all reject\n"
      "hostssl shop, mail +staff all cert # another\n"
      "hostnossl sameuser all all md5\n"
      "host samerole all all scram-sha-256\n";
  EXPECT_EQ(LineFor(text, "10.0.0.1:1", "bob", "bob"), 2);
  EXPECT_EQ(LineFor(text, "10.0.0.1:1", "mail", "ann", true), 3);
  EXPECT_EQ(LineFor(text, "10.0.0.1:1", "mail", "ann"), 0);
  EXPECT_EQ(LineFor(text, "10.0.0.1:1", "mail", "eve", true), 0);
  EXPECT_EQ(LineFor(text, "10.0.0.1:1", "eve", "eve"), 4);
  EXPECT_EQ(LineFor(text, "10.0.0.1:1", "eve", "eve", true), 5);
  EXPECT_EQ(LineFor(text, "10.0.0.1:1", "staff", "ann"), 5);
}

TEST(ConnectionRules, RangesMatchTheirOwnFamilyToTheBit) {
  const char* text =
      "host all all 10.1.2.128/25 reject\n"
      "host all all 192.168.0.0 255.255.240.0 reject\n"
      "host all all fe80::/10 reject\n"
      "host all all 0.0.0.0/0 reject\n";
  for (const auto& [peer, line] : {std::pair{"10.1.2.128:9", 1},
                                   {"10.1.2.127:9", 4},
                                   {"[::ffff:10.1.2.255]:9", 1},
                                   {"192.168.15.1:9", 2},
                                   {"192.168.16.1:9", 4},
                                   {"[febf::1%eth0]:9", 3},
                                   {"[fec0::1]:9", 0},
                                   {"", 0}}) {
    EXPECT_EQ(LineFor(text, peer, "d", "r"), line) << peer;
  }
}

TEST(ConnectionRules, QuotesMakeNamesOfKeyWords) {
  const char* text = R"(host "all","a ""b"", #c" "+staff" all reject)";
  EXPECT_EQ(LineFor(text, "", "all", "+staff"), 1);
  EXPECT_EQ(LineFor(text, "", R"(a "b", #c)", "+staff"), 1);
  EXPECT_EQ(LineFor(text, "", "other", "+staff"), 0);
  EXPECT_EQ(LineFor(text, "", "all", "ann"), 0);
}

TEST(ConnectionRules, ReplicationMatchesPhysicalReplicationAlone) {
  const char* text = "host replication bob all reject\nhost all all all reject";
  EXPECT_EQ(LineFor(text, "", "replication", "bob"), 2);
  EXPECT_EQ(LineFor(text, "", "d", "bob", false, /*physical=*/true), 1);
  EXPECT_EQ(LineFor(text, "", "d", "ann", false, /*physical=*/true), 0);
}

TEST(ConnectionRules, ReadsWindowsFilesAndContinuedLines) {
  const char* text = "\xef\xbb\xbfhost a \\\r\n\tall all reject\r\n\r\nhost b all all reject\r\n";
  EXPECT_EQ(LineFor(text, "", "a", "r"), 1);
  EXPECT_EQ(LineFor(text, "", "b", "r"), 4);
}

TEST(ConnectionRules, ABadRuleIsRefusedWithItsLineAndCause) {
  for (const auto& [rule, cause] :
       {std::pair{"local all all peer", "type \"local\""},
        {"host all", "role is missing"},
        {"host all all all", "method is missing"},
        {"host all all all trust", "method \"trust\""},
        {"host all all all reject,md5", "cannot be a list"},
        {"host a,,b all all reject", "empty item"},
        {"host \"a all all reject", "not closed"},
        {"host @file all all reject", "files of names"},
        {"host all bob\xc2\xa0 all reject", "not ASCII"},
        {"host all all example.com reject", "neither all nor a range"},
        {"host all all 10.0.0.1 reject", "10.0.0.1/32"},
        {"host all all 10.0.0.0/33 reject", "from 0 to 32"},
        {"host all all 10.0.0.0/ reject", "from 0 to 32"},
        {"host all all 10.0.0.0/8x reject", "from 0 to 32"},
        {"host all all 10.0.0.0 255.0.255.0 reject", "not a mask"},
        {"host all all ::ffff:10.0.0.0/104 reject", "as an IPv4 range"},
        {"host all all all cert", "only a hostssl rule"},
        {"hostssl all all all cert clientcert=verify-ca", "always checks the name"},
        {"hostssl all all all cert map=people", "option \"map=people\""}}) {
    const Status status = ParseRules(std::string("host all all all md5\n") + rule).status();
    EXPECT_THAT(status.message(), testing::StartsWith("line 2: ")) << rule;
    EXPECT_THAT(status.message(), testing::HasSubstr(cause));
  }
  EXPECT_FALSE(ParseRules("# nothing\n").ok());
}

}  // namespace
}  // namespace borealis::connection_rules
