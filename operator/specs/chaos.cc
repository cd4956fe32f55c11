#include "operator/specs/chaos.h"

#include "operator/specs/internal.h"

namespace borealis::specs {
namespace {

std::vector<std::string> ChaosCommand(const WorkloadJobSpec& job, const ChaosPlan& plan) {
  std::string writers;
  for (const std::string& writer : plan.writers) {
    writers +=
        (writers.empty() ? "" : ",") + writer + "=" + writer + ":" + std::to_string(kSqlPort);
  }
  std::vector<std::string> command = {"/usr/bin/borealis-chaos",
                                      "--writers=" + writers,
                                      "--password-file=/etc/borealis/superuser/password",
                                      "--workload=" + job.type,
                                      "--clients=" + std::to_string(job.clients),
                                      "--duration=" + std::to_string(job.seconds) + "s",
                                      "--table-prefix=" + job.table_prefix,
                                      "--http-listen=" + Listen(kHttpPort),
                                      "--result-file=/dev/termination-log"};
  command.insert(command.end(), job.flags.begin(), job.flags.end());
  return command;
}

// A ResourceQuota refuses a pod that leaves out what it counts. The writers were admitted, so the
// workload names what they name.
Json ChaosResources(const WorkloadJobSpec& job, const api::Cluster& cluster) {
  if (!job.resources.is_null()) return job.resources;
  Json resources = {{"requests", {{"cpu", "50m"}, {"memory", "64Mi"}}}};
  const Json& limits = cluster.At("/writers/resources/limits");
  if (limits.is_object()) resources["limits"] = limits;
  return resources;
}

}  // namespace

std::string ChaosJobName(const api::ChaosTest& test) {
  return test.name + "-chaos";
}

Json ChaosRun(const Json& source, const std::string& name, const std::string& cluster,
              const Json& owner_references) {
  Json spec = source["spec"];
  for (const char* field : {"schedule", "suspend", "historyLimit"}) spec.erase(field);
  spec["clusterRef"]["name"] = cluster;
  return {{"apiVersion", api::kApiVersion},
          {"kind", "ChaosTest"},
          {"metadata",
           {{"name", name},
            {"namespace", source["metadata"]["namespace"]},
            {"labels", {{kRunOfLabel, source["metadata"]["name"]}}},
            {"ownerReferences", owner_references}}},
          {"spec", std::move(spec)}};
}

Json ChaosJob(const api::ChaosTest& test, const api::Cluster& cluster, const ChaosPlan& plan,
              const Images& images) {
  WorkloadJobSpec job{.name = ChaosJobName(test),
                      .label = {kChaosTestLabel, test.name},
                      .owner_references = OwnerReferences("ChaosTest", test.name, test.uid),
                      .type = test.workload,
                      .clients = test.clients,
                      .seconds = test.duration_seconds,
                      // Tables of an earlier test stay untouched.
                      .table_prefix = "chaos_" + HashOf(test.uid).substr(0, 8),
                      .flags = {"--accounts=" + std::to_string(test.accounts)},
                      .resources = test.resources};
  std::string faults;
  for (const api::Fault& fault : test.faults) {
    faults += (faults.empty() ? "" : ",") + std::to_string(fault.at_seconds) + "s:" + fault.name;
  }
  if (!faults.empty()) job.flags.push_back("--faults=" + faults);
  if (test.generated) job.flags.emplace_back("--drop-tables");  // They would pile up.
  return WorkloadJob(job, cluster, plan, images);
}

Json WorkloadJob(const WorkloadJobSpec& job, const api::Cluster& cluster, const ChaosPlan& plan,
                 const Images& images) {
  Json probe = HttpProbe("/readyz", 0, 1, 1);
  Json container = {{"name", "chaos"},
                    {"image", images.chaos},
                    {"imagePullPolicy", images.pull_policy},
                    {"command", ChaosCommand(job, plan)},
                    {"resources", ChaosResources(job, cluster)},
                    {"securityContext", ContainerSecurity()},
                    {"readinessProbe", std::move(probe)},
                    {"terminationMessagePolicy", "FallbackToLogsOnError"},
                    {"volumeMounts", Json::array({{{"name", "superuser"},
                                                   {"mountPath", "/etc/borealis/superuser"},
                                                   {"readOnly", true}}})}};
  Json pod = EmptyPodSpec(plan.assigned_uids);
  // It runs where writers may, and pulls its image as they do.
  const Json& writer = cluster.At("/writers/podTemplate/spec");
  for (const char* field : {"imagePullSecrets", "nodeSelector", "tolerations"}) {
    if (writer.contains(field)) pod[field] = writer[field];
  }
  pod["restartPolicy"] = "Never";
  pod["terminationGracePeriodSeconds"] = 2;
  pod["containers"] = Json::array({std::move(container)});
  pod["volumes"] =
      Json::array({{{"name", "superuser"},
                    {"secret",
                     {{"secretName", SecretName(cluster)},
                      {"items", Json::array({{{"key", "password"}, {"path", "password"}}})}}}}});
  Json metadata = Metadata(cluster, job.name, "chaos", false);
  metadata["labels"][job.label.first] = job.label.second;
  metadata["ownerReferences"] = job.owner_references;
  Json pod_metadata = {{"labels", metadata["labels"]}};
  if (metadata.contains("annotations")) pod_metadata["annotations"] = metadata["annotations"];
  return {{"apiVersion", "batch/v1"},
          {"kind", "Job"},
          {"metadata", std::move(metadata)},
          {"spec",
           {{"backoffLimit", 0},
            {"activeDeadlineSeconds", job.seconds + 300},
            {"template", {{"metadata", std::move(pod_metadata)}, {"spec", std::move(pod)}}}}}};
}

}  // namespace borealis::specs
