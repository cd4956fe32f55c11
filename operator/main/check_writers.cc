#include "operator/main/check_writers.h"

#include <cstdio>

#include "common/env/thread.h"
#include "common/sql_client/connection.h"
#include "operator/specs/specs.h"

namespace borealis::operator_main {
namespace {

using kube::Json;

constexpr env::Duration kQueryTimeout = std::chrono::seconds(5);
// A new pod's network rules, and a new writer's endpoints, take a moment to arrive.
constexpr env::Duration kCheckPatience = std::chrono::seconds(20);

// Makes the test's pod go with the release (templates/test.yaml). A run by hand has no such pod.
void LetLeaseOwnTestPod(kube::Api& api, const std::string& ns) {
  const Result<Json> lease = api.Get(kube::Leases(), ns, "borealis-operator");
  if (!lease.ok()) return;
  const Json owner = {{"apiVersion", kube::Leases().api_version()},
                      {"kind", "Lease"},
                      {"name", kube::Name(*lease)},
                      {"uid", kube::Uid(*lease)}};
  (void)api.Patch(kube::Pods(), ns, "borealis-operator-test",
                  {{"metadata", {{"ownerReferences", Json::array({owner})}}}}, {});
}

// Reading a catalog table takes a snapshot, which needs the log's leader and a quorum.
Status QueryWriter(kube::Api& api, const api::Cluster& cluster, const std::string& writer) {
  ASSIGN_OR_RETURN(const Json secret,
                   api.Get(kube::Secrets(), cluster.ns, specs::SecretName(cluster)));
  sql_client::Credentials who{.user = "postgres", .password = "", .application = "helm test"};
  ASSIGN_OR_RETURN(who.password, kube::DecodeBase64(kube::TextAt(secret, {"data", "password"})));
  const sql_client::Target target{writer, writer + "." + cluster.ns + ".svc",
                                  std::to_string(specs::kSqlPort)};
  ASSIGN_OR_RETURN(const auto session, sql_client::Connection::Open(target, who, kQueryTimeout));
  const sql_client::Answer answer =
      session->Execute("SELECT count(*) FROM pg_catalog.pg_class", {}, kQueryTimeout);
  return answer.ok ? Status::Ok() : Unavailable(answer.sqlstate + " " + answer.message);
}

// Returns the number of failures.
int CheckCluster(kube::Api& api, const Json& object, env::MonotonicTime deadline) {
  const std::string ns = kube::Namespace(object);
  const Result<api::Cluster> cluster = api::ParseCluster(object);
  if (!cluster.ok()) {
    std::printf("FAILED %s/%s: %s\n", ns.c_str(), kube::Name(object).c_str(),
                cluster.status().message().c_str());
    return 1;
  }
  if (cluster->hibernate || cluster->being_deleted) {
    std::printf("skipped %s/%s: it does not run\n", ns.c_str(), cluster->name.c_str());
    return 0;
  }
  int failures = 0;
  const int64_t writers = kube::IntAt(object, {"status", "writers", "desired"}, cluster->writers);
  for (int n = 0; n < writers; ++n) {
    const std::string writer = specs::WriterName(*cluster, n);
    Status status = QueryWriter(api, *cluster, writer);
    while (!status.ok() && env::SystemClock().Monotonic() < deadline) {
      env::BlockThreadFor(std::chrono::milliseconds(500));
      status = QueryWriter(api, *cluster, writer);
    }
    std::printf("%s %s/%s %s\n", status.ok() ? "ok" : "FAILED", ns.c_str(), writer.c_str(),
                status.message().c_str());
    failures += status.ok() ? 0 : 1;
  }
  return failures;
}

Result<int> CountFailures(const kube::Config& config, const std::string& ns) {
  ASSIGN_OR_RETURN(const auto api, kube::MakeClient(config, {}));
  LetLeaseOwnTestPod(*api, config.default_namespace);
  ASSIGN_OR_RETURN(const kube::ListResult clusters, api->List(kube::MultiMasterClusters(), ns, ""));
  if (clusters.items.empty()) std::printf("there is no MultiMasterCluster to query\n");
  const env::MonotonicTime deadline = env::SystemClock().Monotonic() + kCheckPatience;
  int failures = 0;
  for (const Json& cluster : clusters.items) failures += CheckCluster(*api, cluster, deadline);
  return failures;
}

}  // namespace

int CheckWriters(const kube::Config& config, const std::string& ns) {
  const Result<int> failures = CountFailures(config, ns);
  if (!failures.ok()) std::printf("FAILED: %s\n", failures.status().message().c_str());
  return failures.ok() && *failures == 0 ? 0 : 1;
}

}  // namespace borealis::operator_main
