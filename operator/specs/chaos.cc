#include "operator/specs/chaos.h"

#include "operator/specs/internal.h"

namespace borealis::specs {

std::string ChaosJobName(const api::ChaosTest& test) {
  return test.name + "-chaos";
}

Json ChaosJob(const api::ChaosTest& test, const api::Cluster& cluster, const ChaosPlan& plan,
              const Images& images) {
  std::string writers, faults;
  for (const std::string& writer : plan.writers) {
    writers +=
        (writers.empty() ? "" : ",") + writer + "=" + writer + ":" + std::to_string(kSqlPort);
  }
  for (const api::Fault& fault : test.faults) {
    faults += (faults.empty() ? "" : ",") + std::to_string(fault.at_seconds) + "s:" + fault.name;
  }
  // Tables of an earlier test stay untouched.
  const std::string prefix = "chaos_" + HashOf(test.uid).substr(0, 8);
  std::vector<std::string> command = {"/usr/bin/borealis-chaos",
                                      "--writers=" + writers,
                                      "--password-file=/etc/borealis/superuser/password",
                                      "--workload=Bank",
                                      "--clients=" + std::to_string(test.clients),
                                      "--accounts=" + std::to_string(test.accounts),
                                      "--duration=" + std::to_string(test.duration_seconds) + "s",
                                      "--table-prefix=" + prefix,
                                      "--http-listen=" + Listen(kHttpPort),
                                      "--result-file=/dev/termination-log"};
  if (!faults.empty()) command.push_back("--faults=" + faults);
  Json probe = HttpProbe("/readyz", 0, 1, 1);
  Json container = {{"name", "chaos"},
                    {"image", images.chaos},
                    {"imagePullPolicy", images.pull_policy},
                    {"command", command},
                    {"securityContext", ContainerSecurity()},
                    {"readinessProbe", std::move(probe)},
                    {"terminationMessagePolicy", "FallbackToLogsOnError"},
                    {"volumeMounts", Json::array({{{"name", "superuser"},
                                                   {"mountPath", "/etc/borealis/superuser"},
                                                   {"readOnly", true}}})}};
  Json pod = EmptyPodSpec();
  pod["restartPolicy"] = "Never";
  pod["terminationGracePeriodSeconds"] = 2;
  pod["containers"] = Json::array({std::move(container)});
  pod["volumes"] =
      Json::array({{{"name", "superuser"},
                    {"secret",
                     {{"secretName", SecretName(cluster)},
                      {"items", Json::array({{{"key", "password"}, {"path", "password"}}})}}}}});
  Json metadata = Metadata(cluster, ChaosJobName(test), "chaos", false);
  metadata["labels"]["borealisdb.io/chaos-test"] = test.name;
  metadata["ownerReferences"] = OwnerReferences("ChaosTest", test.name, test.uid);
  const Json labels = metadata["labels"];
  return {{"apiVersion", "batch/v1"},
          {"kind", "Job"},
          {"metadata", std::move(metadata)},
          {"spec",
           {{"backoffLimit", 0},
            {"activeDeadlineSeconds", test.duration_seconds + 300},
            {"template", {{"metadata", {{"labels", labels}}}, {"spec", std::move(pod)}}}}}};
}

}  // namespace borealis::specs
