#include "operator/reconcile/monitoring/cluster_gauges.h"

#include <limits>
#include <map>

#include "operator/monitoring/objects.h"

namespace borealis::reconcile {
namespace {

class ClusterGauge {
 public:
  ClusterGauge(const Run& run, const std::string& name, const char* help, double value)
      : metrics_(*run.context.metrics) {
    value_.Set(value);
    const obs::Labels labels = {{"namespace", run.cluster.ns},
                                {monitoring::kSeriesClusterLabel, run.cluster.name}};
    id_ = metrics_.AddCallback(name, help, labels, [this, standby = run.context.standby_api] {
      const bool stale = standby && standby() != nullptr;
      return stale ? std::numeric_limits<double>::quiet_NaN() : value_.value();
    });
  }
  ~ClusterGauge() { metrics_.RemoveCallback(id_); }
  ClusterGauge(const ClusterGauge&) = delete;
  ClusterGauge& operator=(const ClusterGauge&) = delete;

  void Set(double value) { value_.Set(value); }

 private:
  obs::Registry& metrics_;
  obs::Gauge value_;
  uint64_t id_ = 0;
};

}  // namespace

void SetClusterGauge(const Run& run, const std::string& name, const char* help, double value) {
  if (run.context.metrics == nullptr) return;
  auto& gauges = run.State<std::map<std::string, ClusterGauge>>();
  gauges.try_emplace(name, run, name, help, value).first->second.Set(value);
}

}  // namespace borealis::reconcile
