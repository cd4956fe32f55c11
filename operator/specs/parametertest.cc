#include "operator/specs/parametertest.h"

#include <cmath>
#include <sstream>
#include <utility>
#include <vector>

namespace borealis::specs {
namespace {

constexpr size_t kLoadScriptBytesMax = 100'000;  // Linux takes 128 KiB in one argument

// Kubelet expands $(NAME) in a command, and turns $$ into $.
std::string EscapeForKubelet(const std::string& text) {
  std::string escaped;
  for (const char c : text) escaped.append(c == '$' ? 2 : 1, c);
  return escaped;
}

// A Service of the user's may select the cluster's pods by these, and must not find the clone's.
Json WithoutPodLabels(Json pods) {
  if (pods.contains("podTemplate") && pods["podTemplate"].contains("metadata")) {
    pods["podTemplate"]["metadata"].erase("labels");
  }
  return pods;
}

std::string LoadDatabase(const ParameterTest& test, const api::Cluster& clone) {
  const Json& initial = clone.At("/bootstrap/initdb/database");
  return test.spec["load"].value("database",
                                 initial.is_null() ? "postgres" : initial.get<std::string>());
}

double ToTenths(double number) {
  return std::round(number * 10) / 10;
}

std::string NumberText(double number) {
  std::ostringstream text;
  text << ToTenths(number);
  return text.str();
}

}  // namespace

Json ParameterChanges(const ParameterValues& before, const ParameterValues& after) {
  std::map<std::string, Json> by_name;
  for (const auto& [name, value] : before) by_name[name]["before"] = value;
  for (const auto& [name, value] : after) by_name[name]["after"] = value;
  Json changes = Json::array();
  for (auto& [name, change] : by_name) {
    if (change.size() == 2 && change["before"] == change["after"]) continue;
    change["name"] = name;
    changes.push_back(std::move(change));
  }
  return changes;
}

std::string TestCloneName(const ParameterTest& test) {
  const std::string source = test.spec["clusterRef"]["name"];
  return source.substr(0, 24) + "-test-" + HashOf(test.uid).substr(0, 8);
}

// Only what shapes performance or guards the data is copied. Backups, endpoints and whatever else
// reaches outside the cluster stay with the source.
Json TestClone(const ParameterTest& test, const api::Cluster& source,
               const ParameterValues& parameters) {
  Json spec = {{"writers", WithoutPodLabels(source.At("/writers"))},
               {"storage", WithoutPodLabels(source.At("/storage"))},
               {"tls", {{"mode", source.At("/tls/mode")}}},
               {"deletionPolicy", "Delete"},
               {"options", parameters},
               {"bootstrap", {{"clone", {{"clusterRef", {{"name", source.name}}}}}}}};
  spec["writers"].erase("autoscaling");
  const auto copy = [&spec](const char* to, const Json& from, const char* pointer) {
    const Json::json_pointer at(pointer);
    if (from.contains(at)) spec[Json::json_pointer(to)] = from[at];
  };
  copy("/version", source.status, "/version");
  copy("/storage/size", source.status, "/storage/size");  // the volumes may have grown
  if (const Json& policy = source.At("/networkPolicy"); !policy.is_null()) {
    spec["networkPolicy"] = policy;
  }
  if (source.status.contains("appSecret")) {
    spec["bootstrap"]["initdb"] = Json::object();
    copy("/bootstrap/initdb/database", source.At("/bootstrap"), "/initdb/database");
    copy("/bootstrap/initdb/owner", source.At("/bootstrap"), "/initdb/owner");
  }
  const Json overlay = test.spec.value("clone", Json::object());
  spec.merge_patch(overlay);
  if (spec["storage"]["members"] == 1 && !overlay.contains("/storage/zones"_json_pointer)) {
    for (const char* field : {"zones", "leaderZones"}) spec["storage"].erase(field);
  }
  // The pod that fills the first volume has to run where members may.
  for (const char* field : {"imagePullSecrets", "nodeSelector", "tolerations"}) {
    const Json::json_pointer at(std::string("/storage/podTemplate/spec/") + field);
    if (!spec.contains(at)) continue;
    spec["bootstrap"]["clone"]["podTemplate"]["spec"][field] = spec[at];
  }
  return {{"apiVersion", api::kApiVersion},
          {"kind", "MultiMasterCluster"},
          {"metadata",
           {{"name", TestCloneName(test)},
            {"namespace", test.ns},
            {"labels", {{kParameterTestLabel, test.name}}},
            {"ownerReferences", OwnerReferences("ParameterTest", test.name, test.uid)}}},
          {"spec", std::move(spec)}};
}

std::string LoadJobName(const ParameterTest& test, const std::string& run) {
  return TestCloneName(test) + "-" + run;
}

Result<Json> LoadJob(const ParameterTest& test, const std::string& run, const api::Cluster& clone,
                     const ChaosPlan& plan, const Images& images) {
  const Json& load = test.spec["load"];
  const int warmup = load["warmupSeconds"];
  WorkloadJobSpec job{.name = LoadJobName(test, run),
                      .label = {kParameterTestLabel, test.name},
                      .owner_references = OwnerReferences("ParameterTest", test.name, test.uid),
                      .type = load["type"].get<std::string>(),
                      .clients = load["clients"].get<int>(),
                      .seconds = warmup + load["durationSeconds"].get<int>(),
                      .table_prefix = "load_" + HashOf(test.uid).substr(0, 8)};
  job.flags = {"--database=" + EscapeForKubelet(LoadDatabase(test, clone)), "--measure",
               "--warmup=" + std::to_string(warmup) + "s"};
  if (load.contains("transactions")) {
    const Json script = {{"transactions", load["transactions"]},
                         {"variables", load.value("variables", Json::object())}};
    if (script.dump().size() > kLoadScriptBytesMax) {
      return InvalidArgument("spec.load.transactions is longer than 100,000 bytes");
    }
    job.flags.push_back("--script=" + EscapeForKubelet(script.dump()));
  }
  return WorkloadJob(job, clone, plan, images);
}

LoadComparison CompareLoads(const Json& criteria, const Json& before, const Json& after) {
  const auto percent = [&](const char* figure) {
    const double old = before.value(figure, 0.0);
    return old > 0 ? 100 * (after.value(figure, 0.0) / old - 1) : 0;
  };
  const auto both = [&](const char* figure, double unit) {
    return NumberText(before.value(figure, 0.0) / unit) + " to " +
           NumberText(after.value(figure, 0.0) / unit);
  };
  const double errors = after.value("errorPercent", 0.0) - before.value("errorPercent", 0.0);
  // Without a successful transaction there is no latency to compare.
  const double latency = after.value("p95Us", 0.0) > 0 ? percent("p95Us") : 0;
  struct Check {
    double worse_by;
    const char* limit;
    std::string text;
  };
  const Check checks[] = {
      {-percent("perSecond"), "maxThroughputDecreasePercent",
       "throughput " + both("perSecond", 1) + " a second"},
      {latency, "maxLatencyIncreasePercent", "p95 " + both("p95Us", 1000) + " ms"},
      {errors, "maxErrorIncreasePercent", "errors " + both("errorPercent", 1) + "%"}};
  LoadComparison result{true,
                        "",
                        {{"throughputPercent", ToTenths(percent("perSecond"))},
                         {"p95Percent", ToTenths(latency)},
                         {"errorPoints", ToTenths(errors)}}};
  for (const Check& check : checks) {
    result.message += (result.message.empty() ? "" : ", ") + check.text;
    if (check.worse_by <= criteria[check.limit].get<double>()) continue;
    result.passed = false;
    result.message += std::string(" (beyond ") + check.limit + ")";
  }
  return result;
}

}  // namespace borealis::specs
