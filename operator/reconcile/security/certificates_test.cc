#include "operator/reconcile/security/certificates.h"

#include <gtest/gtest.h>

#include "common/pki/bundle.h"
#include "common/tls/credentials.h"

namespace borealis::reconcile {
namespace {

class CertificatesTest : public ::testing::Test {
 protected:
  CertificatesTest() {
    needs_.now = env::SystemClock().Wall();
    needs_.renew_before = std::chrono::hours(24 * 30);
    needs_.subjects = {{"a", pki::Identity{id_, "member", "1"}},
                       {"b", pki::Identity{id_, "writer", "b"}}};
    NewAuthority();
    Step(true);
  }
  void NewAuthority() {
    needs_.authority = *pki::MakeAuthority(id_, pki::ValidFor(needs_.now, 3650));
    needs_.anchors_pem = needs_.authority.certificate_pem;
  }
  // Returns whether the Secret has changed.
  bool Step(bool loaded_everywhere) {
    needs_.loaded_everywhere = loaded_everywhere;
    before_ = plan_.data;
    plan_ = *PlanCertificates(before_, needs_);
    return plan_.data != before_;
  }
  static bool Trusts(const specs::SecretData& client, const specs::SecretData& server) {
    const auto own = tls::Credentials::FromPem(client.at("a.crt"), client.at("a.key"),
                                               client.at("ca.crt"), env::SystemClock());
    return own.ok() && tls::JudgeServer(*(*own)->current(), server.at("b.crt")).ok();
  }

  const ClusterId id_ = *ClusterId::Parse("6f9619ff-8b86-4011-b42d-00c04fc964ff");
  CertificateNeeds needs_;
  CertificatePlan plan_;
  specs::SecretData before_;
};

TEST_F(CertificatesTest, PodsOnePhaseApartTrustEachOtherThroughoutARotation) {
  EXPECT_FALSE(Step(true));
  const specs::SecretData first = plan_.data;
  NewAuthority();
  for (const RotationPhase phase :
       {RotationPhase::kSpreadingTrust, RotationPhase::kReplacing, RotationPhase::kNone}) {
    ASSERT_TRUE(Step(true));
    EXPECT_EQ(plan_.phase, phase);
    EXPECT_TRUE(Trusts(before_, plan_.data) && Trusts(plan_.data, before_));
    EXPECT_FALSE(Step(false)) << "it waits for the pods";
  }
  EXPECT_EQ(plan_.data.at("ca.crt"), needs_.anchors_pem);
  EXPECT_FALSE(Trusts(plan_.data, first));
}

TEST_F(CertificatesTest, ClientsGetTimeToTrustANewAuthority) {
  needs_.trust_delay = std::chrono::seconds(180);
  NewAuthority();
  Step(true);
  needs_.now += std::chrono::seconds(179);
  EXPECT_FALSE(Step(true));
  needs_.now += std::chrono::seconds(1);
  EXPECT_TRUE(Step(true));
}

TEST_F(CertificatesTest, RenewsInTimeAndRecoversWhenAllHasExpired) {
  needs_.now += std::chrono::hours(24 * 59);
  EXPECT_FALSE(Step(true));
  needs_.now += std::chrono::hours(24 * 2);
  EXPECT_TRUE(Step(false));
  needs_.now += std::chrono::hours(24 * 4000);
  NewAuthority();
  EXPECT_TRUE(Step(false));
  EXPECT_EQ(plan_.data.at("ca.crt"), needs_.anchors_pem);
  EXPECT_TRUE(pki::IsSignedBy(plan_.data.at("a.crt"), needs_.anchors_pem));
}

TEST_F(CertificatesTest, ReplacesWhatIsDamagedAndDropsWhatIsLeftOver) {
  plan_.data["a.key"] = plan_.data["b.key"];
  needs_.subjects.pop_back();
  Step(false);
  EXPECT_TRUE(pki::KeyMatches(PairOf(plan_.data, "a")));
  EXPECT_FALSE(plan_.data.contains("b.key"));
}

TEST_F(CertificatesTest, RefusesWhatIsNoAuthority) {
  const env::Clock& clock = env::SystemClock();
  EXPECT_TRUE(CheckAuthority(needs_.authority, needs_.anchors_pem, clock).ok());
  EXPECT_FALSE(CheckAuthority(PairOf(plan_.data, "a"), plan_.data["a.crt"], clock).ok());
  EXPECT_FALSE(
      CheckAuthority({needs_.anchors_pem, plan_.data["a.key"]}, needs_.anchors_pem, clock).ok());
  EXPECT_FALSE(CheckAuthority({"junk", "junk"}, "junk", clock).ok());
}

}  // namespace
}  // namespace borealis::reconcile
