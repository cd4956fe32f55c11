// Rules for who may connect from where, to which database and how. They have the format and the
// meaning of PostgreSQL's pg_hba.conf: docs/operations/connection-rules.md.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/status.h"
#include "common/connection_rules/address.h"

namespace borealis::connection_rules {

enum class Transport : uint8_t { kAny, kTls, kPlain };
enum class Method : uint8_t { kReject, kScram, kCertificate };
enum class CertificateCheck : uint8_t {
  kNone,
  kIssuer,  // verify-ca
  kName,    // verify-full: its common name is also the role's name
};

// One item of a rule's list of databases or roles.
struct NamePattern {
  enum class Kind : uint8_t { kName, kAll, kMemberOf, kSameUser, kSameRole, kReplication };
  Kind kind = Kind::kName;
  std::string name = {};  // of kName and kMemberOf
};

struct Rule {
  int line = 0;  // where it begins, from 1
  Transport transport = Transport::kAny;
  std::vector<NamePattern> databases;
  std::vector<NamePattern> roles;
  std::optional<IpRange> addresses;  // none: all
  Method method = Method::kReject;
  CertificateCheck certificate = CertificateCheck::kNone;
};
using Rules = std::vector<Rule>;

// Reads at least one rule. Fails with kInvalidArgument, "line 3: ..." and the cause.
Result<Rules> ParseRules(std::string_view text);
// Returns the first rule that asks for a client's certificate, or null.
const Rule* FindCertificateRule(const Rules& rules);

// A client that asks to log in. The texts are borrowed.
struct Attempt {
  std::optional<IpAddress> address;  // none matches only the address `all`
  bool tls = false;
  bool physical_replication = false;
  std::string_view database;
  std::string_view role;
  // Returns whether `role` is that role or, directly or not, a member of it.
  std::function<bool(std::string_view group)> is_member_of;
};

// Returns the first rule that matches, or null.
const Rule* FindRule(const Rules& rules, const Attempt& attempt);

}  // namespace borealis::connection_rules
