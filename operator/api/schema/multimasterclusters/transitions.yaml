# What cannot change once a cluster has data. The first line of each rule lifts it while the operator has seen the
# resource and has not created the cluster, so that a mistake which status.waitingFor names can be corrected.
x-kubernetes-validations:
  - rule: >-
      (has(oldSelf.status) && has(oldSelf.status.observedGeneration) && oldSelf.status.observedGeneration > 0 && !has(oldSelf.status.clusterId)) ||
      (self.spec.storage.members > 1 || oldSelf.spec.storage.members == 1)
    message: spec.storage.members cannot go back to 1, because one disk alone would hold the data
  - rule: >-
      (has(oldSelf.status) && has(oldSelf.status.observedGeneration) && oldSelf.status.observedGeneration > 0 && !has(oldSelf.status.clusterId)) ||
      (quantity(self.spec.storage.size).compareTo(quantity(oldSelf.spec.storage.size)) >= 0 || (has(oldSelf.status) &&
      has(oldSelf.status.storage) && has(oldSelf.status.storage.size) &&
      quantity(self.spec.storage.size).compareTo(quantity(oldSelf.status.storage.size)) >= 0))
    message: spec.storage.size may only grow, or go back to the size that the volumes have (status.storage.size)
  - rule: >-
      (has(oldSelf.status) && has(oldSelf.status.observedGeneration) && oldSelf.status.observedGeneration > 0 && !has(oldSelf.status.clusterId)) ||
      (has(self.spec.storage.storageClassName) == has(oldSelf.spec.storage.storageClassName) &&
      (!has(self.spec.storage.storageClassName) || self.spec.storage.storageClassName == oldSelf.spec.storage.storageClassName))
    message: spec.storage.storageClassName cannot be changed, because volumes cannot move between classes
  - rule: >-
      (has(oldSelf.status) && has(oldSelf.status.observedGeneration) && oldSelf.status.observedGeneration > 0 && !has(oldSelf.status.clusterId)) ||
      (has(self.spec.storage.topologyKey) == has(oldSelf.spec.storage.topologyKey) && (!has(self.spec.storage.topologyKey) ||
      self.spec.storage.topologyKey == oldSelf.spec.storage.topologyKey))
    message: spec.storage.topologyKey cannot be changed, because members cannot move between zones
  - rule: >-
      (has(oldSelf.status) && has(oldSelf.status.observedGeneration) && oldSelf.status.observedGeneration > 0 && !has(oldSelf.status.clusterId)) ||
      (has(self.spec.storage.zones) == has(oldSelf.spec.storage.zones) && (!has(self.spec.storage.zones) || self.spec.storage.zones ==
      oldSelf.spec.storage.zones || (oldSelf.spec.storage.members == 1 && self.spec.storage.members > 1 &&
      oldSelf.spec.storage.zones.size() == 1 && oldSelf.spec.storage.zones.all(zone, zone in self.spec.storage.zones))))
    message: spec.storage.zones cannot be changed, because members cannot move between zones; only when one member in a named zone becomes several, others may be added
