// PURE: what a cluster costs a month, and how it could cost less (docs/operations/cost.md). The
// operator writes the result into status.cost; clients call it for a manifest that is not applied.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "operator/api/cluster.h"

namespace borealis::cost {

using api::Json;

constexpr double kHoursPerMonth = 730;

// Holds spec.cost.prices.
struct Prices {
  std::string currency;
  double cpu_hour = 0, memory_gib_hour = 0, volume_gib_month = 0, backup_gib_month = 0;
};
Prices PricesOf(const api::Cluster& cluster);

// Holds what only a running cluster knows. A manifest alone has the defaults.
struct Stored {
  // The volumes that exist count where they are more or larger than the spec says.
  int volumes = 0;
  double volume_bytes = 0;
  double archive_bytes = 0;
};

// One line of the estimate. Quantities are totals over `count` pods or volumes.
struct Item {
  std::string name;  // writers, readers, storage, pooler, backupPod, volumes or backups
  int count = 0;
  double cpu = 0, memory_gib = 0, storage_gib = 0;
  int64_t monthly_cents = 0;
};

struct Estimate {
  Prices prices;
  std::vector<Item> items;  // only those that the cluster has

  int64_t monthly_cents() const;
  // Returns the item of that name, or one of zeros.
  Item Find(const std::string& name) const;
  // Returns status.cost without `use` and `advice`.
  Json ToJson() const;
};

Estimate EstimateCost(const api::Cluster& cluster, const Stored& stored = {});
// Returns the estimate for a MultiMasterCluster's manifest, which needs a name and a namespace.
// Fails with kInvalidArgument, naming the field, if it is not valid.
Result<Estimate> EstimateManifest(const Json& manifest);

// Holds what a pod or a container reserves.
struct Requests {
  double cpu = 0, memory_gib = 0;
};
// Returns the requests of the program's own container, without sidecars. `role` is "writers" or
// "storage".
Requests ProgramRequests(const api::Cluster& cluster, const std::string& role);

// Returns the price of so many cores and GiB of memory for a month.
int64_t ComputeCents(const Prices& prices, double cpu, double memory_gib);
// Returns an amount such as "1234.50".
std::string FormatCents(int64_t cents);

}  // namespace borealis::cost
