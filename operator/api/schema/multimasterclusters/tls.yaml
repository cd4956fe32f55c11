properties:
  spec:
    properties:
      tls:
        type: object
        default: {}
        properties:
          mode:
            type: string
            default: Disabled
            enum: [Disabled]
            description: Only Disabled is there yet; the status says so.
