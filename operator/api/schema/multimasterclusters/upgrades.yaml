properties:
  spec:
    properties:
      version:
        type: string
        maxLength: 40
        pattern: ^[0-9]{1,4}[.][0-9]{1,4}([.][0-9]{1,4})?(-[a-z0-9.]+)?$
        description: The release of Borealis, which selects the images. Default, the one recorded for the volumes; a new cluster gets the operator's.
      upgrade:
        type: object
        properties:
          soakSeconds:
            type: integer
            default: 3600
            minimum: 0
            maximum: 2592000
            description: How long all pods run a new version before its formats are switched on. Until then spec.version can be set back.
      maintenanceWindows:
        type: array
        maxItems: 14
        description: When healthy pods may be restarted for a change. Default, at any time.
        items:
          type: object
          required: [start]
          properties:
            days:
              type: array
              maxItems: 7
              items: {type: string, enum: [Mon, Tue, Wed, Thu, Fri, Sat, Sun]}
              description: The days on which the window opens. Default, every day.
            start: {type: string, pattern: "^([01][0-9]|2[0-3]):[0-5][0-9]$", description: "Time of day in UTC, such as 02:00."}
            durationMinutes: {type: integer, default: 180, minimum: 5, maximum: 1440}
  status:
    properties:
      version: {type: string, description: The release that pods are created with.}
      minVersion: {type: string, description: The oldest release that can read the volumes.}
      images:
        type: object
        properties:
          storage: {type: string}
          writer: {type: string}
