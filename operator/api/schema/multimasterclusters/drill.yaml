properties:
  spec:
    properties:
      upgrade:
        properties:
          drillRef:
            type: object
            description: A ChaosTest of this namespace. When spec.version is raised, a copy of it runs on this cluster, and the upgrade starts only if it passes.
            required: [name]
            properties:
              name: {type: string, minLength: 1, maxLength: 40}
