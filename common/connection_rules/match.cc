// Finds the rule that decides about a client.
#include <algorithm>

#include "common/connection_rules/rules.h"

namespace borealis::connection_rules {
namespace {

bool NameMatches(const NamePattern& pattern, std::string_view name, const Attempt& attempt) {
  switch (pattern.kind) {
    case NamePattern::Kind::kName:
      return pattern.name == name;
    case NamePattern::Kind::kAll:
      return true;
    case NamePattern::Kind::kMemberOf:
      return attempt.is_member_of(pattern.name);
    case NamePattern::Kind::kSameUser:
      return name == attempt.role;
    case NamePattern::Kind::kSameRole:
      return attempt.is_member_of(name);
    case NamePattern::Kind::kReplication:
      return false;
  }
  return false;
}

bool RuleMatches(const Rule& rule, const Attempt& attempt) {
  if (rule.transport == (attempt.tls ? Transport::kPlain : Transport::kTls)) return false;
  if (rule.addresses && !(attempt.address && rule.addresses->Contains(*attempt.address))) {
    return false;
  }
  const auto is_database = [&](const NamePattern& pattern) {
    if (attempt.physical_replication) return pattern.kind == NamePattern::Kind::kReplication;
    return NameMatches(pattern, attempt.database, attempt);
  };
  const auto is_role = [&](const NamePattern& pattern) {
    return NameMatches(pattern, attempt.role, attempt);
  };
  return std::ranges::any_of(rule.databases, is_database) &&
         std::ranges::any_of(rule.roles, is_role);
}

}  // namespace

const Rule* FindRule(const Rules& rules, const Attempt& attempt) {
  const auto found =
      std::ranges::find_if(rules, [&](const Rule& rule) { return RuleMatches(rule, attempt); });
  return found == rules.end() ? nullptr : &*found;
}

const Rule* FindCertificateRule(const Rules& rules) {
  const auto found = std::ranges::find_if(
      rules, [](const Rule& rule) { return rule.certificate != CertificateCheck::kNone; });
  return found == rules.end() ? nullptr : &*found;
}

}  // namespace borealis::connection_rules
