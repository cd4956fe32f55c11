properties:
  spec:
    properties:
      cost:
        type: object
        description: Settings of the monthly estimate in status.cost.
        properties:
          prices:
            type: object
            description: The defaults are round figures; enter those of your provider.
            properties:
              currency: {type: string, default: USD, minLength: 1, maxLength: 8}
              cpuHour: {type: number, default: 0.04, minimum: 0, maximum: 1000000, description: Per requested vCPU and hour.}
              memoryGiBHour: {type: number, default: 0.005, minimum: 0, maximum: 1000000, description: Per requested GiB of memory and hour.}
              volumeGiBMonth: {type: number, default: 0.1, minimum: 0, maximum: 1000000, description: Per GiB of the members' volumes and month.}
              backupGiBMonth: {type: number, default: 0.025, minimum: 0, maximum: 1000000, description: Per GiB of the backup archive and month.}
          windowMinutes: {type: integer, default: 1440, minimum: 1, maximum: 44640, description: How long use is measured before advice is given.}
  status:
    properties:
      backup:
        properties:
          storedBytes: {type: integer, format: int64, description: "Size of the archive, measured hourly and after each base backup."}
      cost:
        type: object
        properties:
          monthly: {type: string, description: The estimate for 730 hours.}
          currency: {type: string}
          prices: {type: object, x-kubernetes-preserve-unknown-fields: true, description: The prices that it was computed with.}
          items:
            type: array
            items:
              type: object
              properties:
                name: {type: string}
                count: {type: integer}
                cpu: {type: number}
                memoryGiB: {type: number}
                storageGiB: {type: number}
                monthly: {type: string}
          use: {type: object, x-kubernetes-preserve-unknown-fields: true, description: "Peak use, rounded up. Absent until a whole window was measured."}
          advice:
            type: array
            items:
              type: object
              properties:
                reason: {type: string}
                message: {type: string}
                monthlySaving: {type: string}
