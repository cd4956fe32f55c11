properties:
  spec:
    x-kubernetes-validations:
      - rule: self.type == 'Restart' || !has(self.restart)
        message: restart belongs to an operation of type Restart
      - rule: (self.type == 'DrainWriter') == has(self.drainWriter)
        message: drainWriter belongs to an operation of type DrainWriter, and that needs it
    properties:
      type:
        enum: [Restart, DrainWriter]
      restart:
        type: object
        properties:
          role: {type: string, enum: [All, Storage, Writers], default: All, description: Which pods are restarted. Writers includes readers.}
          updateImages: {type: boolean, default: false, description: Takes the images that the operator has for the cluster's version instead of the recorded ones.}
      drainWriter:
        type: object
        required: [writer]
        properties:
          writer: {type: string, minLength: 1, maxLength: 63, description: "The pod of a writer or reader. Its sessions are ended, and a new pod replaces it."}
  status:
    properties:
      pods:
        type: array
        description: The pods that a Restart or DrainWriter replaces.
        items:
          type: object
          properties:
            name: {type: string}
            uid: {type: string}
