#include "operator/reconcile/pod_names.h"

#include <set>

namespace borealis::reconcile {

std::vector<std::string> DatabasePodNames(const Run& run) {
  const std::vector<std::string> wanted = SqlPods(run.cluster);
  std::set<std::string> names(wanted.begin(), wanted.end());
  // A second writer stands in while a single one restarts.
  if (run.cluster.writers == 1) names.insert(specs::WriterName(run.cluster, 1));
  for (const specs::Member& member : run.identity.members) names.insert(member.pod);
  for (const auto& [name, pod] : run.pods) {
    if (PodView(pod).serves_sql()) names.insert(name);  // it may still be draining
  }
  return {names.begin(), names.end()};
}

}  // namespace borealis::reconcile
