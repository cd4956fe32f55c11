apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: chaostests.borealisdb.io
spec:
  group: borealisdb.io
  scope: Namespaced
  names:
    kind: ChaosTest
    listKind: ChaosTestList
    plural: chaostests
    singular: chaostest
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Cluster, type: string, jsonPath: .spec.clusterRef.name}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Acknowledged, type: integer, jsonPath: .status.result.acknowledged}
        - {name: Lost, type: integer, jsonPath: .status.result.lost}
        - {name: Anomalies, type: integer, jsonPath: .status.result.anomalies}
        - {name: MaxGapMs, type: integer, jsonPath: .status.result.writeGapMaxMs}
        - {name: Schedule, type: string, jsonPath: .spec.schedule, priority: 1}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: A failover test, a workload with its checks while faults are made. It runs once or on a schedule; its status holds the figures.
          required: [spec]
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 40
              message: the test's name may have at most 40 characters, because its Job is named after it
            - rule: self.spec.schedule == '' || self.metadata.name.size() <= 30
              message: a test with a schedule may have a name of at most 30 characters, because its runs are named after it
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              required: [clusterRef]
              x-kubernetes-validations:
                - rule: self == oldSelf || oldSelf.suspend || (self.schedule != '' && oldSelf.schedule != '')
                  message: a ChaosTest's spec cannot be changed; delete it and make another
              properties:
                clusterRef:
                  type: object
                  required: [name]
                  properties:
                    name: {type: string, minLength: 1, maxLength: 40}
                schedule:
                  type: string
                  default: ""
                  maxLength: 200
                  description: A cron schedule in UTC, such as "0 3 * * 0" or "@daily". Empty, the test runs once.
                  x-kubernetes-validations:
                    - rule: self == '' || self.matches('^(@(yearly|annually|monthly|weekly|daily|midnight|hourly)|([-*?/,0-9A-Za-z]+ +){4}[-*?/,0-9A-Za-z]+)$')
                      message: schedule needs five fields (minute, hour, day of month, month, day of week), or is @hourly, @daily, @weekly, @monthly or @yearly
                suspend:
                  type: boolean
                  default: false
                  description: Starts no run. A suspended test can still be the drill of an upgrade.
                historyLimit:
                  type: integer
                  default: 5
                  minimum: 1
                  maximum: 100
                  description: How many finished runs of a schedule are kept.
                workload:
                  type: object
                  default: {}
                  properties:
                    type:
                      type: string
                      default: Bank
                      enum: [Bank, Append, Counter, Queue, Shop, Game, Ledger, Content]
                      description: The last four are the example applications.
                    clients: {type: integer, default: 16, minimum: 1, maximum: 256}
                    durationSeconds: {type: integer, default: 60, minimum: 5, maximum: 86400}
                    accounts: {type: integer, default: 1000, minimum: 2, maximum: 1000000, description: The size of the workload Bank.}
                    resources:
                      type: object
                      description: Of the workload's container. Default, requests of 50m and 64Mi, and the limits of the writers.
                      properties:
                        requests:
                          type: object
                          additionalProperties:
                            x-kubernetes-int-or-string: true
                            pattern: ^[0-9]+([.][0-9]+)?(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                        limits:
                          type: object
                          additionalProperties:
                            x-kubernetes-int-or-string: true
                            pattern: ^[0-9]+([.][0-9]+)?(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
                faults:
                  type: array
                  default: []
                  maxItems: 50  # the report of more is longer than what Kubernetes keeps of a pod's last words
                  items:
                    type: object
                    required: [at, type, target]
                    x-kubernetes-validations:
                      - rule: has(self.durationSeconds) || !(self.type in ['Pause', 'PartitionZone', 'SlowLink', 'SlowDisk'])
                        message: Pause, PartitionZone, SlowLink and SlowDisk need durationSeconds
                      - rule: "!has(self.durationSeconds) || !(self.type in ['KillPod', 'PowerLoss'])"
                        message: KillPod and PowerLoss take no durationSeconds
                      - rule: "!has(self.delayMs) || self.type in ['SlowLink', 'SlowDisk']"
                        message: only SlowLink and SlowDisk take delayMs
                      - rule: has(self.target.role) || has(self.target.zone)
                        message: target needs a role or a zone
                      - rule: self.target.count == 1 || (has(self.target.role) && self.target.role != 'Leader' && !(self.type in ['PartitionZone', 'DrainNode']))
                        message: target.count needs the role Writer or Storage, and does not go with PartitionZone or DrainNode
                      - rule: "!has(self.target.role) || self.target.role != 'Writer' || !(self.type in ['SlowDisk', 'FailDisk', 'FullDisk'])"
                        message: a writer stores nothing; aim disk faults at the role Storage or Leader
                    properties:
                      at:
                        type: string
                        maxLength: 8
                        pattern: ^[0-9]{1,6}s$
                        description: From the moment at which the workload runs, e.g. 20s.
                      type:
                        type: string
                        enum: [KillPod, Pause, PartitionZone, SlowLink, SlowDisk, FailDisk, FullDisk, PowerLoss, DrainNode]
                      target:
                        type: object
                        description: Random pods of a role, or all pods of a zone. PartitionZone and DrainNode hit the zone or the node of the chosen pod.
                        properties:
                          role: {type: string, enum: [Writer, Storage, Leader]}
                          zone: {type: string, minLength: 1, maxLength: 63}
                          count: {type: integer, default: 1, minimum: 1, maximum: 32}
                      durationSeconds: {type: integer, minimum: 1, maximum: 600, description: "How long the fault lasts. Default 10 for FailDisk and FullDisk. For DrainNode, how long evictions are tried; default 60."}
                      delayMs: {type: integer, minimum: 1, maximum: 60000, description: "The delay of a slow link in each direction, or of each sync of a slow disk. Default 100."}
                passCriteria:
                  type: object
                  default: {}
                  properties:
                    lostWrites: {type: integer, default: 0, minimum: 0}
                    anomalies: {type: integer, default: 0, minimum: 0}
                    writeGapP99Ms: {type: integer, default: 5000, minimum: 1}
                    writeGapMaxMs: {type: integer, default: 5000, minimum: 1}
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                observedGeneration: {type: integer, format: int64}
                phase: {type: string, enum: [Pending, Running, Passed, Failed, Error]}
                message: {type: string}
                startedAt: {type: string, format: date-time}
                finishedAt: {type: string, format: date-time}
                faults:
                  type: array
                  items:
                    type: object
                    properties:
                      name: {type: string}
                      target: {type: string}
                      injectedAt: {type: string, format: date-time}
                      error: {type: string}
                      evicting: {type: array, items: {type: string}, description: The uids of the pods that a drain has yet to evict.}
                lastScheduleTime: {type: string, format: date-time}
                nextScheduleTime: {type: string, format: date-time}
                history:
                  type: array
                  description: The runs of a schedule, the newest first. Each is a ChaosTest of that name.
                  items:
                    type: object
                    properties:
                      name: {type: string}
                      phase: {type: string}
                      message: {type: string}
                      startedAt: {type: string, format: date-time}
                      finishedAt: {type: string, format: date-time}
                result:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    acknowledged: {type: integer, format: int64}
                    inDoubt: {type: integer, format: int64}
                    lost: {type: integer, format: int64}
                    duplicated: {type: integer, format: int64}
                    anomalies: {type: integer, format: int64}
                    snapshots: {type: integer, format: int64}
                    writeGapP99Ms: {type: integer, format: int64}
                    writeGapMaxMs: {type: integer, format: int64}
                    latency:
                      type: object
                      description: Of whole transactions, with their retries.
                      properties:
                        p50Us: {type: integer, format: int64}
                        p99Us: {type: integer, format: int64}
                    throughput:
                      type: object
                      description: The commits that were acknowledged in each step of time.
                      properties:
                        stepMs: {type: integer, format: int64}
                        acknowledged: {type: array, items: {type: integer, format: int64}}
                    perFault:
                      type: array
                      items:
                        type: object
                        properties:
                          name: {type: string}
                          atMs: {type: integer, format: int64}
                          writeGapMs: {type: integer, format: int64}
