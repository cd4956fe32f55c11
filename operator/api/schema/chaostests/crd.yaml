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
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: A fail-over test, a workload with its checks while faults are made. It runs once; its status holds the figures.
          required: [spec]
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 40
              message: the test's name may have at most 40 characters, because its Job is named after it
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              required: [clusterRef]
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: a ChaosTest's spec cannot be changed; delete it and make another
              properties:
                clusterRef:
                  type: object
                  required: [name]
                  properties:
                    name: {type: string, minLength: 1, maxLength: 40}
                workload:
                  type: object
                  default: {}
                  properties:
                    type:
                      type: string
                      default: Bank
                      enum: [Bank]
                    clients: {type: integer, default: 16, minimum: 1, maximum: 256}
                    durationSeconds: {type: integer, default: 60, minimum: 5, maximum: 86400}
                    accounts: {type: integer, default: 1000, minimum: 2, maximum: 1000000}
                faults:
                  type: array
                  default: []
                  maxItems: 50  # the report of more is longer than what Kubernetes keeps of a pod's last words
                  items:
                    type: object
                    required: [at, type, target]
                    x-kubernetes-validations:
                      - rule: (self.type == 'Pause') == has(self.durationSeconds)
                        message: durationSeconds belongs to a fault of type Pause, and Pause needs it
                    properties:
                      at:
                        type: string
                        maxLength: 8
                        pattern: ^[0-9]{1,6}s$
                        description: From the moment at which the workload runs, e.g. 20s.
                      type:
                        type: string
                        enum: [KillPod, Pause]
                      target:
                        type: object
                        required: [role]
                        properties:
                          role: {type: string, enum: [Writer, Storage, Leader]}
                          count: {type: integer, default: 1, minimum: 1, maximum: 9}
                      durationSeconds: {type: integer, minimum: 1, maximum: 600}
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
                    perFault:
                      type: array
                      items:
                        type: object
                        properties:
                          name: {type: string}
                          atMs: {type: integer, format: int64}
                          writeGapMs: {type: integer, format: int64}
