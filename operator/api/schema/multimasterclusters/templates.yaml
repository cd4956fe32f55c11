properties:
  spec:
    properties:
      inheritedMetadata:
        type: object
        description: Labels and annotations for the cluster's pods, volumes, Services and budgets. A change restarts nothing.
        properties: &metadata-fields
          labels:
            type: object
            maxProperties: 64
            additionalProperties: {type: string, maxLength: 63, pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"}
            x-kubernetes-validations: &reserved
              - rule: self.all(key, !key.startsWith('borealisdb.io/') && key != 'app.kubernetes.io/managed-by')
                message: keys under borealisdb.io/ and app.kubernetes.io/managed-by belong to the operator; use another key
          annotations: {type: object, maxProperties: 64, additionalProperties: {type: string}, x-kubernetes-validations: *reserved}
      serviceTemplate:
        type: object
        description: Overlay for the cluster endpoint.
        properties:
          metadata: {type: object, properties: *metadata-fields}
          spec:
            type: object
            properties:
              type: {type: string, enum: [ClusterIP, NodePort, LoadBalancer]}
              externalTrafficPolicy: {type: string, enum: [Cluster, Local]}
              internalTrafficPolicy: {type: string, enum: [Cluster, Local]}
              sessionAffinity: {type: string, enum: [None, ClientIP]}
              trafficDistribution: {type: string}
              ipFamilyPolicy: {type: string, enum: [SingleStack, PreferDualStack, RequireDualStack]}
              loadBalancerClass: {type: string}
              loadBalancerIP: {type: string}
              loadBalancerSourceRanges: {type: array, items: {type: string}}
              allocateLoadBalancerNodePorts: {type: boolean}
              externalIPs: {type: array, items: {type: string}}
              ports:
                type: array
                maxItems: 1
                items:
                  type: object
                  properties:
                    name: {type: string, enum: [postgresql]}
                    port: {type: integer, enum: [5432]}
                    nodePort: {type: integer, minimum: 1, maximum: 65535}
      writers:
        properties:
          podTemplate: &pod
            type: object
            description: Overlay for the pods. Containers, volumes and environment variables are merged by name. A change restarts the pods, one at a time.
            properties:
              metadata: {type: object, properties: *metadata-fields}
              spec:
                type: object
                x-kubernetes-preserve-unknown-fields: true
                description: Any part of a PodSpec. The program's container is named storage, writer or pooler.
                properties:
                  hostname: {type: string}
                  subdomain: {type: string}
                  restartPolicy: {type: string}
                x-kubernetes-validations:
                  - rule: "!has(self.hostname) && !has(self.subdomain) && !has(self.restartPolicy)"
                    message: a podTemplate cannot set hostname, subdomain or restartPolicy, which the operator depends on; remove the field
      storage:
        properties:
          podTemplate: *pod
      pooler:
        properties:
          podTemplate: *pod
