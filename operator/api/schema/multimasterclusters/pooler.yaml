properties:
  spec:
    properties:
      pooler:
        type: object
        description: Puts borealis-proxy behind the cluster and reader endpoints, so that connections are pooled and survive their writer. Adding or removing it restarts the writers, one at a time.
        properties:
          replicas: {type: integer, default: 3, minimum: 1, maximum: 9, description: "Pods, spread over the zones."}
          maxClients: {type: integer, default: 20000, minimum: 1, maximum: 1000000, description: Client connections of each pod.}
          maxWaiting: {type: integer, default: 10000, minimum: 1, maximum: 1000000, description: "Requests that may wait for a writer in each pod; further ones fail with 53300."}
          waitTimeoutSeconds: {type: integer, default: 60, minimum: 1, maximum: 3600, description: How long a request waits for a writer before it fails with 53300.}
          drainSeconds: {type: integer, default: 30, minimum: 0, maximum: 3600, description: How long running transactions of a pod that goes may take to finish.}
          image: {type: string, minLength: 1, maxLength: 512, description: "By default a pod starts with the image of the cluster's release, and keeps it through upgrades."}
          resources:
            type: object
            description: Of the container, as in a Pod.
            properties:
              requests: &quantities
                type: object
                additionalProperties:
                  x-kubernetes-int-or-string: true
                  anyOf: [{type: integer}, {type: string}]
                  pattern: ^([0-9]+([.][0-9]+)?)(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$
              limits: *quantities
  status:
    properties:
      pooler:
        type: object
        properties:
          desired: {type: integer}
          ready: {type: integer}
          active: {type: boolean, description: Whether the endpoints lead to the pooler.}
          olderImage: {type: integer, description: Pods that keep the image from before an upgrade. Deleting one replaces it and closes its connections.}
