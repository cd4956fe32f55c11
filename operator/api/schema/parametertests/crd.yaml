apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: parametertests.borealisdb.io
spec:
  group: borealisdb.io
  scope: Namespaced
  names:
    kind: ParameterTest
    listKind: ParameterTestList
    plural: parametertests
    singular: parametertest
    categories: [borealis]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Cluster, type: string, jsonPath: .spec.clusterRef.name}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Message, type: string, jsonPath: .status.message}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: Runs a load on a clone of a cluster before and after a change of parameters, and compares the two runs. The cluster itself is not changed.
          required: [spec]
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 63
              message: the test's name may have at most 63 characters, because it becomes a label
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              required: [clusterRef]
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: a ParameterTest's spec cannot be changed; delete it and create another
              properties:
                clusterRef:
                  type: object
                  required: [name]
                  properties:
                    name: {type: string, minLength: 1, maxLength: 40}
                groupRef:
                  type: object
                  description: The ParameterGroup that is tried in place of the cluster's own.
                  required: [name]
                  properties:
                    name: {type: string, minLength: 1, maxLength: 253}
                options:
                  type: object
                  maxProperties: 256
                  additionalProperties: {x-kubernetes-preserve-unknown-fields: true}
                  description: Parameters that are tried on top of the group and of the cluster's options.
                load:
                  type: object
                  default: {type: Bank}
                  x-kubernetes-validations:
                    - rule: (self.type == 'SQL') == has(self.transactions)
                      message: load.type SQL needs load.transactions, and the other types take none
                    - rule: has(self.transactions) || !has(self.variables)
                      message: load.variables need load.transactions
                  properties:
                    type:
                      type: string
                      default: Bank
                      enum: [Bank, Append, Counter, Queue, SQL]
                      description: A workload of ChaosTest, on tables of its own, or SQL for the transactions below.
                    clients: {type: integer, default: 16, minimum: 1, maximum: 256}
                    durationSeconds: {type: integer, default: 60, minimum: 1, maximum: 3600, description: How long each run is measured.}
                    warmupSeconds: {type: integer, default: 10, minimum: 0, maximum: 3600, description: How long each run lasts before that.}
                    database: {type: string, minLength: 1, maxLength: 63, description: "Default, the database of the cluster's bootstrap.initdb, or postgres if it has none."}
                    transactions:
                      type: array
                      minItems: 1
                      maxItems: 32
                      description: Each client picks one by weight, runs its statements in order as the superuser, and picks again.
                      items:
                        type: object
                        required: [statements]
                        properties:
                          weight: {type: integer, default: 1, minimum: 1, maximum: 1000000}
                          statements:
                            type: array
                            minItems: 1
                            maxItems: 64
                            items: {type: string, minLength: 1, maxLength: 16384}
                            description: One statement an item, BEGIN and COMMIT included.
                    variables:
                      type: object
                      maxProperties: 32
                      description: Integers that are drawn for each transaction. A statement refers to one as :name.
                      additionalProperties:
                        type: object
                        required: [min, max]
                        x-kubernetes-validations:
                          - {rule: self.min <= self.max, message: a variable's min is above its max}
                        properties:
                          min: {type: integer, format: int64}
                          max: {type: integer, format: int64}
                passCriteria:
                  type: object
                  default: {}
                  properties:
                    maxThroughputDecreasePercent: {type: integer, default: 20, minimum: 0, maximum: 100}
                    maxLatencyIncreasePercent: {type: integer, default: 50, minimum: 0, maximum: 100000, description: Of the 95th percentile.}
                    maxErrorIncreasePercent: {type: integer, default: 2, minimum: 0, maximum: 100, description: By how many percentage points the share of failing transactions may rise.}
                clone:
                  type: object
                  description: Merged over the clone's spec, which has the cluster's size by default.
                  properties:
                    writers: {type: object, x-kubernetes-preserve-unknown-fields: true, description: As in a MultiMasterCluster.}
                    storage: {type: object, x-kubernetes-preserve-unknown-fields: true, description: As in a MultiMasterCluster.}
                    inheritedMetadata: {type: object, x-kubernetes-preserve-unknown-fields: true, description: As in a MultiMasterCluster.}
                keepClone: {type: boolean, default: false, description: "Keeps the clone running after the test, instead of hibernating it. It is deleted with the ParameterTest."}
                timeoutSeconds: {type: integer, default: 3600, minimum: 10, maximum: 604800, description: "How long the cloning may take, and how long the change of parameters."}
            status:
              type: object
              properties:
                observedGeneration: {type: integer, format: int64}
                phase: {type: string, enum: [Pending, Cloning, MeasuringBefore, Applying, MeasuringAfter, Passed, Failed, Error]}
                message: {type: string}
                startedAt: {type: string, format: date-time}
                phaseStartedAt: {type: string, format: date-time}
                finishedAt: {type: string, format: date-time}
                clone: {type: string, description: The MultiMasterCluster that the load runs on.}
                baseline: {type: object, additionalProperties: {type: string}, description: The parameters that were in force in the cluster.}
                changes:
                  type: array
                  description: A value that is missing is the default.
                  items:
                    type: object
                    properties:
                      name: {type: string}
                      before: {type: string}
                      after: {type: string}
                before: &figures
                  type: object
                  properties:
                    transactions: {type: integer, format: int64, description: That succeeded. The latencies are theirs.}
                    perSecond: {type: number}
                    meanUs: {type: integer, format: int64}
                    p50Us: {type: integer, format: int64}
                    p95Us: {type: integer, format: int64}
                    p99Us: {type: integer, format: int64}
                    errors: {type: integer, format: int64}
                    errorPercent: {type: number}
                    errorsByCode: {type: object, additionalProperties: {type: integer, format: int64}}
                    firstError: {type: string}
                after: *figures
                change:
                  type: object
                  description: From before to after.
                  properties:
                    throughputPercent: {type: number}
                    p95Percent: {type: number}
                    errorPoints: {type: number}
