properties:
  spec:
    x-kubernetes-validations:
      - rule: self.type == 'ForceBootstrap' || !has(self.forceBootstrap)
        message: forceBootstrap belongs to an operation of type ForceBootstrap
    properties:
      type:
        enum: [ForceBootstrap]
      forceBootstrap:
        type: object
        properties:
          member: {type: string, minLength: 1, maxLength: 63, description: "The pod of the member whose data the cluster starts again from. Default, the one with the newest log."}
  status:
    properties:
      survivor: {type: string, description: The member that a ForceBootstrap starts from.}
      survivorWasLogOnly: {type: boolean, description: That member fetches the rows first.}
      mayBeLost: {type: string, description: The commits that a ForceBootstrap may lose.}
