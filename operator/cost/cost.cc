#include "operator/cost/cost.h"

#include <algorithm>
#include <cmath>

#include "operator/specs/backup.h"
#include "operator/specs/overlay.h"

namespace borealis::cost {
namespace {

constexpr double kBytesPerGib = 1 << 30;

// Returns a Kubernetes quantity as a number; 0 if it is none.
double AmountOf(const Json& quantity) {
  if (quantity.is_number()) return std::max(0.0, quantity.get<double>());
  if (!quantity.is_string()) return 0;
  std::string text = quantity.get<std::string>();
  const bool milli = text.ends_with('m');
  if (milli) text.pop_back();
  if (text.starts_with('.')) text.insert(0, "0");
  const Result<double> number = api::ParseQuantity(text);
  return number.ok() ? *number / (milli ? 1000 : 1) : 0;
}

const Json& FieldOf(const Json& object, const char* name) {
  static const Json none;
  return object.is_object() && object.contains(name) ? object[name] : none;
}

// As in Kubernetes, a limit without a request is also the request.
Requests ContainerRequests(const Json& container) {
  const Json& resources = FieldOf(container, "resources");
  const auto amount = [&resources](const char* name) {
    const Json& request = FieldOf(FieldOf(resources, "requests"), name);
    return AmountOf(request.is_null() ? FieldOf(FieldOf(resources, "limits"), name) : request);
  };
  return {amount("cpu"), amount("memory") / kBytesPerGib};
}

// Returns the containers that run for a pod's whole life, the program's first. `part` is the part
// of the spec that has the pod's template.
Json ContainersOf(const char* program, const Json& resources, const Json& part) {
  Json pod = {{"containers", Json::array({{{"name", program}, {"resources", resources}}})}};
  specs::MergePodSpec(pod, FieldOf(FieldOf(part, "podTemplate"), "spec"));
  Json containers = FieldOf(pod, "containers").is_array() ? pod["containers"] : Json::array();
  for (const Json& init : FieldOf(pod, "initContainers")) {
    if (FieldOf(init, "restartPolicy") == "Always") containers.push_back(init);
  }
  return containers;
}

Json RoleContainers(const char* program, const Json& part) {
  return ContainersOf(program, FieldOf(part, "resources"), part);
}

int ReplicasOf(const Json& part) {
  const Json& replicas = FieldOf(part, "replicas");
  return replicas.is_number_integer() ? replicas.get<int>() : 0;
}

void AddPods(const char* name, int count, const Json& containers, Estimate* estimate) {
  if (count == 0) return;
  Item item{.name = name, .count = count};
  for (const Json& container : containers) {
    const Requests requests = ContainerRequests(container);
    item.cpu += count * requests.cpu;
    item.memory_gib += count * requests.memory_gib;
  }
  item.monthly_cents = ComputeCents(estimate->prices, item.cpu, item.memory_gib);
  estimate->items.push_back(std::move(item));
}

void AddAllPods(const api::Cluster& cluster, Estimate* estimate) {
  const Json writer = RoleContainers("writer", cluster.At("/writers"));
  const Json& pooler = cluster.At("/pooler");
  const Json& backup = cluster.At("/backup");
  AddPods("writers", cluster.writers, writer, estimate);
  AddPods("readers", ReplicasOf(cluster.At("/readers")), writer, estimate);
  AddPods("storage", cluster.members, RoleContainers("storage", cluster.At("/storage")), estimate);
  AddPods("pooler", ReplicasOf(pooler), RoleContainers("pooler", pooler), estimate);
  AddPods("backupPod", backup.is_null() ? 0 : 1,
          ContainersOf("backup", specs::BackupResources(), backup), estimate);
}

// Quantities have no upper bound in the schema, and an overflow must not make a cost negative.
int64_t CentsOf(double amount) {
  constexpr double kAmountMax = 1e15;
  return std::llround(std::min(amount, kAmountMax) * 100);
}

void AddStorage(const char* name, int count, double gib, double price, Estimate* estimate) {
  estimate->items.push_back(
      {.name = name, .count = count, .storage_gib = gib, .monthly_cents = CentsOf(gib * price)});
}

double Thousandths(double value) {
  return std::round(value * 1000) / 1000;
}

}  // namespace

Prices PricesOf(const api::Cluster& cluster) {
  const auto price = [&cluster](const std::string& name) {
    return cluster.AtOrDefault("/cost/prices/" + name);
  };
  return {price("currency").get<std::string>(), price("cpuHour").get<double>(),
          price("memoryGiBHour").get<double>(), price("volumeGiBMonth").get<double>(),
          price("backupGiBMonth").get<double>()};
}

int64_t Estimate::monthly_cents() const {
  int64_t total = 0;
  for (const Item& item : items) total += item.monthly_cents;
  return total;
}

Item Estimate::Find(const std::string& name) const {
  const auto found = std::find_if(items.begin(), items.end(),
                                  [&name](const Item& item) { return item.name == name; });
  return found == items.end() ? Item{.name = name} : *found;
}

Json Estimate::ToJson() const {
  Json lines = Json::array();
  for (const Item& item : items) {
    lines.push_back({{"name", item.name},
                     {"count", item.count},
                     {"cpu", Thousandths(item.cpu)},
                     {"memoryGiB", Thousandths(item.memory_gib)},
                     {"storageGiB", Thousandths(item.storage_gib)},
                     {"monthly", FormatCents(item.monthly_cents)}});
  }
  return {{"monthly", FormatCents(monthly_cents())},
          {"currency", prices.currency},
          {"prices",
           {{"currency", prices.currency},
            {"cpuHour", prices.cpu_hour},
            {"memoryGiBHour", prices.memory_gib_hour},
            {"volumeGiBMonth", prices.volume_gib_month},
            {"backupGiBMonth", prices.backup_gib_month}}},
          {"items", std::move(lines)}};
}

Estimate EstimateCost(const api::Cluster& cluster, const Stored& stored) {
  Estimate estimate{PricesOf(cluster), {}};
  if (!cluster.hibernate) AddAllPods(cluster, &estimate);
  const Json& log_only_size = cluster.At("/storage/logOnlySize");
  double requested = cluster.members * AmountOf(Json(cluster.size));
  if (cluster.members == 6 && cluster.At("/storage/logOnly") == true && log_only_size.is_string()) {
    requested = requested / 2 + 3 * AmountOf(log_only_size);
  }
  const double volume_bytes = std::max(stored.volume_bytes, requested);
  AddStorage("volumes", std::max(stored.volumes, cluster.members), volume_bytes / kBytesPerGib,
             estimate.prices.volume_gib_month, &estimate);
  if (!cluster.At("/backup").is_null()) {
    // Whole GiB, so that the estimate does not change with every archived commit.
    AddStorage("backups", 1, std::ceil(stored.archive_bytes / kBytesPerGib),
               estimate.prices.backup_gib_month, &estimate);
  }
  return estimate;
}

Result<Estimate> EstimateManifest(const Json& manifest) {
  ASSIGN_OR_RETURN(const api::Cluster cluster, api::ParseCluster(manifest));
  return EstimateCost(cluster);
}

Requests ProgramRequests(const api::Cluster& cluster, const std::string& role) {
  const Json containers =
      RoleContainers(role == "storage" ? "storage" : "writer", cluster.At(("/" + role).c_str()));
  return containers.empty() ? Requests() : ContainerRequests(containers.front());
}

int64_t ComputeCents(const Prices& prices, double cpu, double memory_gib) {
  return CentsOf((cpu * prices.cpu_hour + memory_gib * prices.memory_gib_hour) * kHoursPerMonth);
}

std::string FormatCents(int64_t cents) {
  return std::to_string(cents / 100) + "." + std::to_string(100 + cents % 100).substr(1);
}

}  // namespace borealis::cost
