properties:
  spec:
    properties:
      parameters:
        type: object
        properties:
          groupRef:
            type: object
            description: The ParameterGroup of the cluster.
            required: [name]
            properties:
              name: {type: string, minLength: 1, maxLength: 253}
          apply:
            type: string
            default: Rolling
            enum: [Rolling, MaintenanceWindow]
            description: When pods are restarted for a parameter that needs it. Rolling, at once; MaintenanceWindow, in spec.maintenanceWindows.
          trial:
            type: object
            description: Tries each change on one writer first, and takes it back if errors or latency rise there.
            properties:
              seconds: {type: integer, default: 60, minimum: 5, maximum: 86400}
              maxErrorIncreasePercent:
                type: integer
                default: 2
                minimum: 0
                maximum: 100
                description: By how many percentage points the share of failing statements may rise.
              maxLatencyIncreasePercent:
                type: integer
                default: 100
                minimum: 0
                maximum: 100000
                description: By how much the mean time of a statement may rise.
      options:
        type: object
        maxProperties: 256
        additionalProperties: {x-kubernetes-preserve-unknown-fields: true}
        description: Switches and other parameters of this cluster alone, by the same names as in a ParameterGroup. They override the group's.
  status:
    properties:
      parameters:
        type: object
        properties:
          revision: {type: string, description: Identifies the set that is in force.}
          restartRequired:
            type: array
            items: {type: string}
            description: Parameters that some pods take only at their next start.
          trialWriter: {type: string, description: The writer that tries a change.}
