properties:
  spec:
    properties:
      hibernate:
        type: boolean
        description: While true the cluster has no pods. Its volumes, Services and Secrets stay.
      storage:
        x-kubernetes-validations:
          - rule: "!has(self.autoGrow) || !isQuantity(self.size) || !isQuantity(self.autoGrow.maxSize) || quantity(self.autoGrow.maxSize).compareTo(quantity(self.size)) >= 0"
            message: spec.storage.autoGrow.maxSize must be at least spec.storage.size
        properties:
          autoGrow:
            type: object
            required: [maxSize]
            description: Expands the volumes before they are full. The storage class must allow that.
            properties:
              maxSize: {type: string, maxLength: 32, pattern: "^([0-9]+([.][0-9]+)?)(k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$", description: No volume grows by itself beyond this.}
              usedPercent: {type: integer, default: 70, minimum: 1, maximum: 95, description: Volumes grow when one is this full.}
              stepPercent: {type: integer, default: 50, minimum: 10, maximum: 400, description: By how much they grow.}
