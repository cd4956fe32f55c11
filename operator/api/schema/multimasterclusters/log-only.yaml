properties:
  spec:
    properties:
      storage:
        properties:
          logOnly:
            type: boolean
            description: With six members, one in each zone keeps the log but no rows. It has no effect on fewer members. A change restarts three members, one at a time.
          logOnlySize:
            type: string
            maxLength: 32
            pattern: ^([0-9]+([.][0-9]+)?)(k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$
            description: Of each log-only member's volume. Default, spec.storage.size. Existing volumes do not shrink, and a member can become full again only if its volume can be expanded.
            x-kubernetes-validations:
              - rule: "!isQuantity(self) || quantity(self).compareTo(quantity('1Gi')) >= 0"
                message: spec.storage.logOnlySize must be at least 1Gi
  status:
    properties:
      members:
        items:
          properties:
            logOnly: {type: boolean, description: The member has no rows at present.}
