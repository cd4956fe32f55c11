#include "operator/cost/advice.h"

#include <algorithm>
#include <cmath>
#include <string>

#include "operator/cost/cost.h"

namespace borealis::cost {
namespace {

// Writers are sized for these loads at their peak, with one more that may fail.
constexpr double kWriterCpuShare = 0.6, kWriterSessionsPercent = 70;
// A request is advised at twice the peak, and only if that at least halves it.
constexpr double kRequestHeadroom = 2;
constexpr double kMillicoresMin = 100, kWriterMibMin = 512, kMemberMibMin = 1024;

std::string Whole(double value) {
  return std::to_string(std::llround(value));
}

class Adviser {
 public:
  explicit Adviser(const api::Cluster& cluster)
      : cluster_(cluster), estimate_(EstimateCost(cluster)) {}

  void CheckRequestsExist(const std::string& role) {
    const Requests requests = ProgramRequests(cluster_, role);
    if (requests.cpu > 0 && requests.memory_gib > 0) return;
    Add("NoRequests",
        "spec." + role + ".resources.requests lacks cpu or memory, so the estimate is too low", 0);
  }

  void CheckIdle(const Use& use) {
    if (!use.idle) return;
    api::Cluster asleep = cluster_;
    asleep.hibernate = true;
    Add("Hibernate", "no client has run a statement: set spec.hibernate to true",
        estimate_.monthly_cents() - EstimateCost(asleep).monthly_cents());
  }

  void CheckWriterCount(const Use& use) {
    if (!cluster_.At("/writers/autoscaling").is_null()) return;
    // A writer runs its sessions on one thread, so more than a core does not add to its capacity.
    const double requested = ProgramRequests(cluster_, "writers").cpu;
    const double millicores = 1000 * (requested > 0 ? std::min(requested, 1.0) : 1.0);
    const double busy = std::max(use.writers_cpu_millicores / (kWriterCpuShare * millicores),
                                 use.writers_sessions_percent / kWriterSessionsPercent);
    const double needed = std::max(1.0, std::ceil(busy)) + 1;
    if (needed >= cluster_.writers) return;
    api::Cluster smaller = cluster_;
    smaller.writers = static_cast<int>(needed);
    Add("IdleWriters",
        "the " + Whole(cluster_.writers) + " writers together used at most " +
            Whole(use.writers_cpu_millicores) + "m of CPU: set spec.writers.replicas to " +
            Whole(needed),
        estimate_.monthly_cents() - EstimateCost(smaller).monthly_cents());
  }

  void CheckRequestSizes(const std::string& role, const PodUse& use, double mib_min) {
    const Requests requests = ProgramRequests(cluster_, role);
    const int pods =
        estimate_.Find(role).count + (role == "writers" ? estimate_.Find("readers").count : 0);
    const auto advise = [&](const char* resource, const char* unit, double used, double advised,
                            int64_t saving) {
      Add("OversizedRequests",
          "no pod used more than " + Whole(used) + unit + ": set spec." + role +
              ".resources.requests." + resource + " to " + Whole(advised) + unit,
          saving);
    };
    const double millicores = std::max(kMillicoresMin, kRequestHeadroom * use.cpu_millicores);
    if (millicores / 1000 <= requests.cpu / 2) {
      advise("cpu", "m", use.cpu_millicores, millicores,
             ComputeCents(estimate_.prices, pods * (requests.cpu - millicores / 1000), 0));
    }
    const double mib = std::max(mib_min, kRequestHeadroom * use.memory_mib);
    if (mib / 1024 <= requests.memory_gib / 2) {
      advise("memory", "Mi", use.memory_mib, mib,
             ComputeCents(estimate_.prices, 0, pods * (requests.memory_gib - mib / 1024)));
    }
  }

  const Json& advice() const { return advice_; }

 private:
  void Add(const char* reason, const std::string& message, int64_t saving_cents) {
    advice_.push_back(
        {{"reason", reason}, {"message", message}, {"monthlySaving", FormatCents(saving_cents)}});
  }

  const api::Cluster& cluster_;
  const Estimate estimate_;
  Json advice_ = Json::array();
};

}  // namespace

Json AdviseOnCost(const api::Cluster& cluster, const std::optional<Use>& use) {
  if (cluster.hibernate) return Json::array();
  Adviser adviser(cluster);
  if (use) {
    adviser.CheckIdle(*use);
    adviser.CheckWriterCount(*use);
    adviser.CheckRequestSizes("writers", use->writer, kWriterMibMin);
    adviser.CheckRequestSizes("storage", use->member, kMemberMibMin);
  }
  adviser.CheckRequestsExist("writers");
  adviser.CheckRequestsExist("storage");
  return adviser.advice();
}

}  // namespace borealis::cost
