apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: multimasterclusters.borealisdb.io
spec:
  group: borealisdb.io
  scope: Namespaced
  names:
    kind: MultiMasterCluster
    listKind: MultiMasterClusterList
    plural: multimasterclusters
    singular: multimastercluster
    shortNames: [mmc]
    categories: [borealis]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.writers.replicas
          statusReplicasPath: .status.writers.ready
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Writers, type: string, jsonPath: .status.writers.summary}
        - {name: Storage, type: string, jsonPath: .status.storage.summary}
        - {name: Leader, type: string, jsonPath: .status.leader}
        - {name: Version, type: string, jsonPath: .status.version}
        - {name: Status, type: string, jsonPath: .status.summary}
        - {name: Checked, type: date, jsonPath: .status.checkedAt, priority: 1}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: A multi-writer SQL database, several active writers on one volume replicated over three zones.
          required: [spec]
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 40
              message: the cluster's name may have at most 40 characters, because pods and services are named after it
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: the cluster's name must be a DNS label that begins with a letter, because services are named after it
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              default: {}
              properties:
                paused:
                  type: boolean
                  default: false
                  description: While true the operator changes nothing but the status, and what deletionPolicy says.
                deletionPolicy:
                  type: string
                  default: Retain
                  enum: [Retain, Delete]
                  description: What becomes of the volumes when the cluster is deleted. Snapshot deletes them after a last backup.
                writers:
                  type: object
                  default: {}
                  properties:
                    replicas:
                      type: integer
                      default: 3
                      minimum: 1
                      maximum: 32
                      description: Writers, all active. `kubectl scale` changes it.
                    drainSeconds:
                      type: integer
                      default: 60
                      minimum: 0
                      maximum: 3600
                      description: How long running transactions of a writer that goes may take to finish.
                    resources: &resources
                      type: object
                      default: {}
                      description: Of each container, as in a Pod.
                      properties:
                        requests: &quantities
                          type: object
                          additionalProperties:
                            x-kubernetes-int-or-string: true
                            anyOf: [{type: integer}, {type: string}]
                            pattern: ^([0-9]+([.][0-9]+)?)(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                        limits: *quantities
                storage:
                  type: object
                  default: {members: 6, size: 20Gi}
                  x-kubernetes-validations:
                    - rule: "!has(self.zones) || self.zones.size() == 0 || self.zones.size() == (self.members == 1 ? 1 : 3)"
                      message: spec.storage.zones must name three zones (one zone with one member), or none to take those of the nodes
                    - rule: "!has(self.leaderZones) || !has(self.zones) || self.zones.size() == 0 || self.leaderZones.all(zone, zone in self.zones)"
                      message: spec.storage.leaderZones must be among spec.storage.zones
                  properties:
                    members:
                      type: integer
                      default: 6
                      enum: [1, 3, 6]
                      description: Storage members. 6, two in each of three zones, survive the loss of a zone; 3 cost half; 1 is for development. It can be changed while the cluster runs, but not back to 1; the volumes of members that go are deleted.
                    zones:
                      type: array
                      maxItems: 3
                      x-kubernetes-list-type: set
                      items: {type: string, minLength: 1, maxLength: 63}
                      description: Values of the nodes' label that topologyKey names. They need no nodes yet. Default, the first three that the nodes have.
                    topologyKey:
                      type: string
                      maxLength: 317
                      description: The node label that names a zone. Default, topology.kubernetes.io/zone, or none if no node has it. With "" members run on any node and the cluster is not zone-redundant.
                    leaderZones:
                      type: array
                      maxItems: 3
                      x-kubernetes-validations:
                        - rule: self.all(zone, self.exists_one(other, other == zone))
                          message: spec.storage.leaderZones must not name a zone twice
                      items: {type: string, minLength: 1, maxLength: 63}
                      description: Where the log's leader should be, the best zone first, as long as commits are not slower for it. A change restarts the members, one at a time.
                    size:
                      type: string
                      default: 20Gi
                      maxLength: 32
                      pattern: ^([0-9]+([.][0-9]+)?)(k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                      description: Of each member's volume. It cannot go below status.storage.size.
                      x-kubernetes-validations:
                        - rule: "!isQuantity(self) || quantity(self).compareTo(quantity('1Gi')) >= 0"
                          message: spec.storage.size must be at least 1Gi
                        - rule: "!isQuantity(self) || quantity(self).compareTo(quantity('100Ti')) <= 0"
                          message: spec.storage.size must be at most 100Ti
                    storageClassName:
                      type: string
                      maxLength: 253
                      description: Default, the cluster's default class.
                    replaceAfterSeconds:
                      type: integer
                      default: 600
                      minimum: 0
                      maximum: 604800
                      description: A member that is gone for so long, or has lost its disk, is replaced by a new one. 0, never.
                    resources:
                      type: object
                      default: {}
                      description: Of each member's container, as in a Pod. A memory limit should be at least 1Gi, and the status warns about less. Caches, memtables, the newest entries of the log and the window of the certifier, which is there twice while it is saved, take up to that much under load, and a member that exceeds its limit is killed.
                      properties:
                        requests: *quantities
                        limits: *quantities
                chaos:
                  type: object
                  default: {}
                  properties:
                    enabled:
                      type: boolean
                      default: false
                      description: Whether members and writers answer the fault hooks of a ChaosTest. Never in production.
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              # kstatus (Flux, helm --wait) takes an object without a status for ready.
              default: {observedGeneration: -1}
              properties:
                observedGeneration: {type: integer, format: int64}
                clusterId: {type: string, description: UUID of the cluster; stands in every log and hello message.}
                summary: {type: string}
                checkedAt: {type: string, format: date-time, description: "When an operator last confirmed this status, which it does about once a minute."}
                leader: {type: string, description: Pod of the member that leads the log.}
                deletionPolicy: {type: string, description: What the volumes that are there follow. Empty while that is not known.}
                selector: {type: string}
                appSecret: {type: string, description: The Secret with the application's credentials.}
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type: {type: string}
                      status: {type: string, enum: ["True", "False", Unknown]}
                      reason: {type: string}
                      message: {type: string}
                      observedGeneration: {type: integer, format: int64}
                      lastTransitionTime: {type: string, format: date-time}
                writers:
                  type: object
                  properties:
                    desired: {type: integer}
                    ready: {type: integer}
                    updated: {type: integer}
                    summary: {type: string}
                storage:
                  type: object
                  properties:
                    desired: {type: integer}
                    ready: {type: integer}
                    writeQuorumMargin: {type: integer, description: Members that may still be lost before writes stop.}
                    summary: {type: string}
                    size: {type: string, maxLength: 32, description: Requested size of the smallest volume of a full member.}
                    byZone: {type: object, additionalProperties: {type: integer}}
                members:
                  type: array
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      name: {type: string}
                      id: {type: integer, format: int64}
                      role: {type: string}
                      zone: {type: string}
                      node: {type: string}
                      ready: {type: boolean}
                      goneSince: {type: string, format: date-time, description: While it is not ready.}
                      replaces: {type: string, description: The pod of the member whose place it is taking.}
                      term: {type: integer, format: int64}
                      durableIndex: {type: integer, format: int64}
                      version: {type: integer, format: int64}
                endpoints:
                  type: object
                  properties:
                    cluster: {type: string}
                    instances: {type: array, items: {type: string}}
                waitingFor:
                  type: array
                  items:
                    type: object
                    properties:
                      reason: {type: string}
                      severity: {type: string, enum: [Notice, Progress, Blocked], description: "Notice leaves Ready true, Progress resolves itself, Blocked needs a person."}
                      what: {type: string}
                      since: {type: string, format: date-time}
                      resolve: {type: string, description: What would resolve it.}
