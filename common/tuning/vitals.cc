#include "common/tuning/vitals.h"

#include <algorithm>
#include <vector>

#include "common/obs/process_metrics.h"
#include "proto/admin.pb.h"

namespace borealis::tuning {

void DescribeVitals(const obs::Registry& metrics, v1::Vitals* out) {
  const auto highest = [&metrics](const char* name) {
    const std::vector<double> values = metrics.Values(name);
    return values.empty() ? 0 : std::ranges::max(values);
  };
  out->set_cpu_seconds(highest(obs::kProcessCpuSeconds));
  out->set_memory_bytes(highest(obs::kProcessMemoryBytes));
  out->set_memory_limit_bytes(highest(obs::kProcessMemoryLimitBytes));
  out->set_commits(highest("borealis_session_commits_total"));
  out->set_conflicts(highest("borealis_session_conflicts_total"));
  out->set_client_statements(highest("borealis_session_client_statements_total"));
  out->set_slot_retention(highest("borealis_replication_slot_retention_ratio"));
  const std::vector<double> expiries = metrics.Values("borealis_tls_certificate_expiry_seconds");
  if (!expiries.empty()) out->set_certificate_expiry(std::ranges::min(expiries));
}

}  // namespace borealis::tuning
