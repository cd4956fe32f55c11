apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: scheduledbackups.borealisdb.io
spec:
  group: borealisdb.io
  scope: Namespaced
  names:
    kind: ScheduledBackup
    listKind: ScheduledBackupList
    plural: scheduledbackups
    singular: scheduledbackup
    categories: [borealis]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Cluster, type: string, jsonPath: .spec.clusterRef.name}
        - {name: Schedule, type: string, jsonPath: .spec.schedule}
        - {name: Last, type: string, jsonPath: .status.lastBackup}
        - {name: Tested, type: string, jsonPath: '.status.conditions[?(@.type=="RestoreTested")].status'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: Creates Backups on a schedule. Runs that were missed are skipped but for the latest, which waits for one that is under way.
          required: [spec]
          x-kubernetes-validations:
            - {rule: self.metadata.name.size() <= 63, message: a ScheduledBackup's name may have at most 63 characters}
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              required: [clusterRef, schedule]
              properties:
                schedule: {type: string, maxLength: 200, description: "Five cron fields in UTC, or @hourly, @daily, @weekly, @monthly."}
                suspend: {type: boolean, default: false}
                historyLimit: {type: integer, default: 10, minimum: 1, maximum: 1000, description: How many finished Backup objects are kept.}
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
                lastBackup: {type: string}
                lastScheduleTime: {type: string, format: date-time}
                nextScheduleTime: {type: string, format: date-time}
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
