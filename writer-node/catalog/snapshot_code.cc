// Looks up the routines and extensions of a snapshot.
#include <algorithm>
#include <string>
#include <vector>

#include "writer-node/catalog/snapshot.h"
#include "writer-node/catalog/snapshot_contents.h"

namespace borealis::catalog {

std::vector<RoutinePtr> CatalogSnapshot::FindRoutines(std::string_view name) const {
  std::vector<RoutinePtr> found;
  const auto& names = contents_->routines_by_name;
  for (auto it = names.LowerBound({std::string(name), 0});
       it != names.end() && it->first.first == name; ++it) {
    found.push_back(FindRoutineByOid(it->first.second));
  }
  return found;
}

RoutinePtr CatalogSnapshot::FindRoutineByOid(Oid oid) const {
  const RoutinePtr* found = contents_->routines.Find(oid);
  return found != nullptr ? *found : nullptr;
}

ExtensionPtr CatalogSnapshot::FindExtension(std::string_view name) const {
  for (const auto& [oid, extension] : contents_->extensions) {
    if (extension->name == name) return extension;
  }
  return nullptr;
}

ExtensionPtr CatalogSnapshot::FindExtensionByOid(Oid oid) const {
  const ExtensionPtr* found = contents_->extensions.Find(oid);
  return found != nullptr ? *found : nullptr;
}

ExtensionPtr CatalogSnapshot::ExtensionOf(Oid member) const {
  for (const auto& [oid, extension] : contents_->extensions) {
    if (std::ranges::count(extension->members, member) > 0) return extension;
  }
  return nullptr;
}

const SharedMap<Oid, RoutinePtr>& CatalogSnapshot::routines() const {
  return contents_->routines;
}

const SharedMap<Oid, ExtensionPtr>& CatalogSnapshot::extensions() const {
  return contents_->extensions;
}

uint64_t CatalogSnapshot::routines_digest() const {
  const uint64_t* const of_system = cluster_->system_acl_digests.Find(database().oid);
  return contents_->routines_digest ^ (of_system != nullptr ? *of_system : 0);
}

std::vector<Oid> ObjectsUsedBy(const RoutineDescriptor& routine) {
  std::vector<Oid> used = routine.references;
  for (const RoutineParameter& parameter : routine.parameters) used.push_back(parameter.type);
  const AggregateDefinition& aggregate = routine.aggregate;
  used.insert(used.end(), {routine.result, aggregate.transition, aggregate.final, aggregate.combine,
                           aggregate.state_type});
  std::erase_if(used, [](Oid oid) { return oid < kFirstUserOid; });
  return used;
}

std::vector<Oid> ObjectsUsedBy(const PolicyDescriptor& policy) {
  std::vector<Oid> used;
  for (const ViewDefinition* condition : {&policy.visible, &policy.check}) {
    used.insert(used.end(), condition->objects.begin(), condition->objects.end());
    for (const ViewRelation& relation : condition->relations) used.push_back(relation.oid);
  }
  return used;
}

}  // namespace borealis::catalog
