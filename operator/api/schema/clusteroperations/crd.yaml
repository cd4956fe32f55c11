apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusteroperations.borealisdb.io
spec:
  group: borealisdb.io
  scope: Namespaced
  names:
    kind: ClusterOperation
    listKind: ClusterOperationList
    plural: clusteroperations
    singular: clusteroperation
    shortNames: [mmop]
    categories: [borealis]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Cluster, type: string, jsonPath: .spec.clusterRef.name}
        - {name: Type, type: string, jsonPath: .spec.type}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Progress, type: string, jsonPath: .status.progress}
        - {name: Message, type: string, jsonPath: .status.message}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: One long action on a cluster, with its progress. It is done once.
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              required: [clusterRef, type]
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: a ClusterOperation's spec cannot be changed; delete it and make another
                - rule: self.type == 'TransferLeadership' || !has(self.transferLeadership)
                  message: transferLeadership belongs to an operation of type TransferLeadership
                - rule: self.type == 'Scrub' || !has(self.scrub)
                  message: scrub belongs to an operation of type Scrub
                - rule: (self.type == 'ReplaceMember') == has(self.replaceMember)
                  message: replaceMember belongs to an operation of type ReplaceMember, and that needs it
              properties:
                clusterRef:
                  type: object
                  required: [name]
                  properties:
                    name: {type: string, minLength: 1, maxLength: 40}
                type:
                  type: string
                  maxLength: 40
                  enum: [TransferLeadership, ReplaceMember, Scrub]
                transferLeadership:
                  type: object
                  properties:
                    member:
                      type: string
                      minLength: 1
                      maxLength: 63
                      description: The name of the member's pod, as in the cluster's status. Default, the member that is closest.
                replaceMember:
                  type: object
                  required: [member]
                  properties:
                    member:
                      type: string
                      minLength: 1
                      maxLength: 63
                      description: The name of the member's pod, as in the cluster's status. A new member, with a new volume, takes its place; its own volume is deleted.
                scrub:
                  type: object
                  properties:
                    member:
                      type: string
                      minLength: 1
                      maxLength: 63
                      description: The name of the member's pod, as in the cluster's status. Default, all members, one after the other.
                timeoutSeconds:
                  type: integer
                  default: 60
                  minimum: 1
                  maximum: 3600
                  description: After which a TransferLeadership fails, and a ForceBootstrap that has found no member. A ReplaceMember takes as long as copying the data, a Scrub as long as reading it.
            status:
              type: object
              properties:
                observedGeneration: {type: integer, format: int64}
                phase: {type: string, enum: [Pending, Running, Succeeded, Failed]}
                message: {type: string}
                startedAt: {type: string, format: date-time}
                finishedAt: {type: string, format: date-time}
                leaderBefore: {type: string}
                memberId: {type: integer, format: int64, description: Of the member that is replaced.}
                newMember: {type: string, description: The pod of the member that takes its place.}
                leader: {type: string}
                progress: {type: string, description: "Members that a Scrub has read, or pods that were restarted, of how many."}
                members:
                  type: array
                  description: Those that a Scrub reads.
                  items:
                    type: object
                    properties:
                      name: {type: string}
                      state:
                        type: string
                        enum: [Waiting, Reading, Whole, Repaired, LogDamaged, Gone]
                        description: Whole, all checksums are right. Repaired, the store was damaged and another member's has taken its place. LogDamaged, the member is to be replaced. Gone, it was replaced meanwhile.
                      pass: {type: integer, format: int64}
                      startedAt: {type: string, format: date-time}
                      where: {type: string, description: File and offset of the damage.}
