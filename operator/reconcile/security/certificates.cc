#include "operator/reconcile/security/certificates.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>

#include "common/pki/bundle.h"
#include "common/pki/certificate.h"
#include "common/tls/credentials.h"
#include "operator/reconcile/secrets/store.h"

namespace borealis::reconcile {
namespace {

constexpr int kCertificateDays = 90;
constexpr const char* kTrustedSinceKey = "trusted-since";  // when phase 1 began, in microseconds

using Certificates = std::vector<std::string>;

env::WallTime ExpiryOf(const std::string& certificate_pem) {
  const auto info = pki::DescribeCertificate(certificate_pem);
  return info.ok() ? info->not_after : env::WallTime();
}

std::string Concatenated(const Certificates& certificates) {
  std::string text;
  for (const std::string& certificate : certificates) text += certificate;
  return text;
}

bool IsUsableFor(const pki::KeyPair& pair, const CertificateSubject& subject,
                 const Certificates& trusted, env::WallTime now) {
  if (!CheckKeyPair(pair, now).ok()) return false;
  const Result<pki::Identity> identity = pki::DescribeCertificate(pair.certificate_pem)->identity;
  if (subject.identity ? !identity.ok() || *identity != *subject.identity : identity.ok()) {
    return false;
  }
  return pki::DnsNamesOf(pair.certificate_pem) == subject.dns_names &&
         std::ranges::any_of(trusted, [&pair](const std::string& authority) {
           return pki::IsSignedBy(pair.certificate_pem, authority);
         });
}

}  // namespace

pki::KeyPair PairOf(const specs::SecretData& data, const std::string& name) {
  return {EntryOf(data, name + ".crt"), EntryOf(data, name + ".key")};
}

Status CheckKeyPair(const pki::KeyPair& pair, env::WallTime now) {
  const auto info = pki::DescribeCertificate(pair.certificate_pem);
  if (!info.ok()) return InvalidArgument("tls.crt holds no certificate in PEM form");
  if (!pki::KeyMatches(pair)) return InvalidArgument("tls.key is not the key of tls.crt");
  if (now >= info->not_before && now < info->not_after) return Status::Ok();
  return InvalidArgument("tls.crt is valid from " + env::FormatWallTime(info->not_before) + " to " +
                         env::FormatWallTime(info->not_after));
}

Status CheckAuthority(const pki::KeyPair& authority, const std::string& anchors_pem,
                      const env::Clock& clock) {
  RETURN_IF_ERROR(CheckKeyPair(authority, clock.Wall()));
  if (!pki::IsAuthority(authority.certificate_pem)) {
    return InvalidArgument("tls.crt is not the certificate of a CA");
  }
  const auto probe =
      pki::IssueCertificate(authority, {.identity = pki::Identity{ClusterId(), "operator", "probe"},
                                        .validity = pki::ValidFor(clock.Wall(), 1)});
  if (!probe.ok()) return InvalidArgument(probe.status().message());
  return tls::Credentials::FromPem(probe->certificate_pem, probe->key_pem, anchors_pem, clock)
      .status();
}

Result<CertificatePlan> PlanCertificates(const specs::SecretData& present,
                                         const CertificateNeeds& needs) {
  const Certificates anchors = pki::SplitCertificates(needs.anchors_pem);
  Certificates trusted = pki::SplitCertificates(EntryOf(present, "ca.crt"));
  std::erase_if(trusted, [&needs](const std::string& ca) { return ExpiryOf(ca) <= needs.now; });
  const size_t trusted_before = trusted.size();
  for (const std::string& anchor : anchors) {
    if (std::ranges::count(trusted, anchor) == 0) trusted.push_back(anchor);
  }
  const bool spreading = trusted.size() > trusted_before;
  const env::WallTime trusted_since =
      spreading ? needs.now
                : env::WallTime(env::Duration(
                      std::strtoll(EntryOf(present, kTrustedSinceKey).c_str(), nullptr, 10)));
  const bool confirmed = !spreading && needs.loaded_everywhere;
  const bool may_switch = confirmed && needs.now >= trusted_since + needs.trust_delay;

  pki::Validity validity = pki::ValidFor(needs.now, kCertificateDays);
  validity.until = std::min(validity.until, ExpiryOf(needs.authority.certificate_pem));
  CertificatePlan plan;
  bool issued = false, old_signatures = false;
  for (const CertificateSubject& subject : needs.subjects) {
    pki::KeyPair pair = PairOf(present, subject.name);
    const bool current = pki::IsSignedBy(pair.certificate_pem, needs.authority.certificate_pem);
    const env::WallTime expiry = ExpiryOf(pair.certificate_pem);
    // Near the end of a given CA a renewal would gain nothing.
    const bool due = expiry - needs.renew_before <= needs.now && expiry < validity.until;
    if (!IsUsableFor(pair, subject, trusted, needs.now) || (current ? due : may_switch)) {
      ASSIGN_OR_RETURN(pair,
                       pki::IssueCertificate(needs.authority,
                                             {subject.identity, subject.dns_names, {}, validity}));
      // Clients of an intermediate CA know only the root.
      if (anchors.size() > 1) pair.certificate_pem += needs.authority.certificate_pem;
      issued = true;
    } else if (!current) {
      old_signatures = true;
    }
    plan.first_expiry = std::min(plan.first_expiry, ExpiryOf(pair.certificate_pem));
    plan.data[subject.name + ".crt"] = std::move(pair.certificate_pem);
    plan.data[subject.name + ".key"] = std::move(pair.key_pem);
  }
  if (confirmed && !issued && !old_signatures) trusted = anchors;
  if (trusted.size() > anchors.size()) {
    plan.phase = old_signatures ? RotationPhase::kSpreadingTrust : RotationPhase::kReplacing;
  }
  plan.data["ca.crt"] = Concatenated(trusted);
  plan.data[kTrustedSinceKey] = std::to_string(trusted_since.time_since_epoch().count());
  return plan;
}

}  // namespace borealis::reconcile
