apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: parametergroups.borealisdb.io
spec:
  group: borealisdb.io
  scope: Namespaced
  names:
    kind: ParameterGroup
    listKind: ParameterGroupList
    plural: parametergroups
    singular: parametergroup
    shortNames: [mmpg]
    categories: [borealis]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: Named parameters for the clusters that refer to it. Each cluster checks them and reports in its own status.
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              properties:
                parameters:
                  type: object
                  maxProperties: 256
                  additionalProperties: {x-kubernetes-preserve-unknown-fields: true}
                  description: Strings, numbers or Booleans by name. A name is a session setting (work_mem), or a flag behind "writer." or "storage." (storage.block-cache).
