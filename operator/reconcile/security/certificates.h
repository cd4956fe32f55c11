// Decides the contents of a cluster's Secret of certificates. It reads no clock and calls nothing.
//
// A change of the CA takes three phases, so that every pod trusts every other at all times:
//   1. ca.crt gains the new CA;
//   2. once all pods have loaded that, the new CA signs all certificates;
//   3. once all pods have loaded those, ca.crt loses the old CA.
// The Secret itself is the state. A certificate that is missing or unusable is issued at once, in
// any phase: the pods read it from their volume, so this works even when all have expired.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/env/clock.h"
#include "common/pki/issue.h"
#include "operator/specs/secrets.h"

namespace borealis::reconcile {

struct CertificateSubject {
  std::string name;  // stored as <name>.crt and <name>.key
  std::optional<pki::Identity> identity = {};
  std::vector<std::string> dns_names = {};
};

struct CertificateNeeds {
  pki::KeyPair authority = {};
  std::string anchors_pem = {};  // the CA's certificate and those above it
  std::vector<CertificateSubject> subjects = {};
  env::WallTime now = {};
  env::Duration renew_before{};
  env::Duration trust_delay{};     // the least time between phases 1 and 2
  bool loaded_everywhere = false;  // every running pod reports the files that the Secret has now
};

enum class RotationPhase : uint8_t { kNone, kSpreadingTrust, kReplacing };

struct CertificatePlan {
  specs::SecretData data;
  RotationPhase phase = RotationPhase::kNone;
  env::WallTime first_expiry = env::WallTime::max();
};

// Returns the Secret's next contents, which equal `present` while nothing is due. Keys of other
// subjects are dropped.
Result<CertificatePlan> PlanCertificates(const specs::SecretData& present,
                                         const CertificateNeeds& needs);

// Returns kInvalidArgument, with the reason, unless programs would accept what this CA signs.
Status CheckAuthority(const pki::KeyPair& authority, const std::string& anchors_pem,
                      const env::Clock& clock);
// Returns kInvalidArgument, with the reason, unless a server can use the pair at `now`.
Status CheckKeyPair(const pki::KeyPair& pair, env::WallTime now);

// Returns the entries <name>.crt and <name>.key.
pki::KeyPair PairOf(const specs::SecretData& data, const std::string& name);

}  // namespace borealis::reconcile
