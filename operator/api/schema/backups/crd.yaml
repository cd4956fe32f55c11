apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: backups.borealisdb.io
spec:
  group: borealisdb.io
  scope: Namespaced
  names:
    kind: Backup
    listKind: BackupList
    plural: backups
    singular: backup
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
        - {name: Progress, type: string, jsonPath: .status.progress}
        - {name: Bytes, type: integer, jsonPath: .status.sizeBytes}
        - {name: Tested, type: string, jsonPath: '.status.conditions[?(@.type=="RestoreTested")].status'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: One base backup of a cluster. Deleting it leaves the archive as it is; the cluster's retention expires its data.
          required: [spec]
          x-kubernetes-validations:
            - {rule: self.metadata.name.size() <= 180, message: a Backup's name may have at most 180 characters}
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              required: [clusterRef]
              x-kubernetes-validations:
                - {rule: self == oldSelf, message: a Backup cannot be changed}
              properties:
                clusterRef:
                  type: object
                  required: [name]
                  properties:
                    name: {type: string, minLength: 1, maxLength: 40, description: A cluster with spec.backup.}
                testRestore:
                  type: boolean
                  default: false
                  description: After the backup, restores the archive to scratch space and compares all rows with the live cluster's.
            status:
              type: object
              properties:
                phase: {type: string, enum: [Pending, Running, Testing, Completed, Failed]}
                message: {type: string}
                progress: {type: string}
                backupName: {type: string, description: "Its name in the archive, for spec.bootstrap.restore."}
                clusterId: {type: string}
                time: {type: string, format: date-time}
                version: {type: integer, format: int64}
                member: {type: integer, format: int64, description: The member that it was read from.}
                sizeBytes: {type: integer, format: int64, description: "Stored size, with the files that it shares with earlier backups."}
                uploadedBytes: {type: integer, format: int64}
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
                      lastTransitionTime: {type: string, format: date-time}
