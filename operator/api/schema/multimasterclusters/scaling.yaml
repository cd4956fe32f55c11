properties:
  spec:
    properties:
      writers:
        properties:
          autoscaling:
            type: object
            description: Lets the operator set the number of writers. A target that is omitted does not count.
            required: [min, max]
            x-kubernetes-validations:
              - rule: self.min <= self.max
                message: autoscaling.min is above autoscaling.max; lower the one or raise the other
              - rule: has(self.cpuPercent) || has(self.connectionsPercent) || has(self.commitLatencyP99Ms)
                message: autoscaling needs a target, such as cpuPercent 60
            properties:
              min: {type: integer, minimum: 1, maximum: 32}
              max: {type: integer, minimum: 1, maximum: 32}
              cpuPercent: {type: integer, minimum: 1, maximum: 1000, description: "Average CPU use, of the pod's CPU request or else of one core."}
              connectionsPercent: {type: integer, minimum: 1, maximum: 100, description: "Average sessions, of max_connections."}
              commitLatencyP99Ms: {type: integer, minimum: 1, maximum: 60000, description: "While most writers commit more slowly, one is added at a time."}
              scaleUpSeconds: {type: integer, default: 15, minimum: 0, maximum: 3600, description: How long the load must be high before pods are added.}
              scaleDownSeconds: {type: integer, default: 300, minimum: 0, maximum: 86400, description: How long it must be low before pods are drained.}
      readers:
        type: object
        description: Read-only SQL pods behind the Service <cluster>-ro. They have the writers' resources and pod template.
        properties:
          replicas: {type: integer, default: 0, minimum: 0, maximum: 9, description: "With 0 the writers serve <cluster>-ro, read-only."}
          autoscaling:
            type: object
            description: Lets the operator set the number of readers. A target that is omitted does not count.
            required: [min, max]
            x-kubernetes-validations:
              - rule: self.min <= self.max
                message: autoscaling.min is above autoscaling.max; lower the one or raise the other
              - rule: has(self.cpuPercent) || has(self.connectionsPercent)
                message: autoscaling needs a target, such as cpuPercent 60
            properties:
              min: {type: integer, minimum: 1, maximum: 9}
              max: {type: integer, minimum: 1, maximum: 9}
              cpuPercent: {type: integer, minimum: 1, maximum: 1000, description: "Average CPU use, of the pod's CPU request or else of one core."}
              connectionsPercent: {type: integer, minimum: 1, maximum: 100, description: "Average sessions, of max_connections."}
              scaleUpSeconds: {type: integer, default: 15, minimum: 0, maximum: 3600, description: How long the load must be high before pods are added.}
              scaleDownSeconds: {type: integer, default: 300, minimum: 0, maximum: 86400, description: How long it must be low before pods are drained.}
  status:
    properties:
      readers:
        type: object
        properties:
          desired: {type: integer}
          ready: {type: integer}
      endpoints:
        properties:
          reader: {type: string}
