apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: databases.borealisdb.io
spec:
  group: borealisdb.io
  scope: Namespaced
  names:
    kind: Database
    listKind: DatabaseList
    plural: databases
    singular: database
    shortNames: [mmdb]
    categories: [borealis]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Cluster, type: string, jsonPath: .spec.clusterRef.name}
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Secret, type: string, jsonPath: .status.secretName}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].message'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: A database of a cluster, with a connection Secret for its owner.
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              required: [clusterRef]
              x-kubernetes-validations:
                - rule: "self.clusterRef == oldSelf.clusterRef && has(self.name) == has(oldSelf.name) && (!has(self.name) || self.name == oldSelf.name)"
                  message: clusterRef and name cannot be changed; create another resource
              properties:
                clusterRef:
                  type: object
                  required: [name]
                  properties:
                    name: {type: string, minLength: 1, maxLength: 63}
                name:
                  type: string
                  minLength: 1
                  maxLength: 63
                  description: The database's name in SQL, taken literally. Default, the resource's name.
                  x-kubernetes-validations:
                    - rule: "!(self in ['postgres', 'template0', 'template1']) && size(bytes(self)) <= 63"
                      message: choose a name of at most 63 bytes other than postgres, template0 and template1
                secretName:
                  type: string
                  maxLength: 253
                  pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                  description: The Secret that the operator creates with the connection details. Default, <cluster>-db-<resource>.
                reclaimPolicy:
                  type: string
                  default: Retain
                  enum: [Retain, Delete]
                  description: Whether deleting the resource drops the database.
                connectionLimit: {type: integer, default: -1, minimum: -1, maximum: 1000000, description: "Sessions on each writer; -1 is no limit."}
                owner:
                  type: string
                  minLength: 1
                  maxLength: 63
                  description: The SQL name of an existing role, such as a DatabaseRole. Default, a login role with the database's name that the operator creates.
                grants:
                  type: array
                  maxItems: 64
                  description: Access to the schema public, including the tables that the owner creates later. A role that is removed here loses it.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [role]
                  items:
                    type: object
                    required: [role, access]
                    properties:
                      role: {type: string, minLength: 1, maxLength: 63}
                      access: {type: string, enum: [ReadOnly, ReadWrite]}
            status:
              type: object
              default: {observedGeneration: -1}
              properties:
                observedGeneration: {type: integer, format: int64}
                secretName: {type: string}
                applied: {type: string, description: The cluster id and the generation that were last applied.}
                granted: {type: array, items: {type: string}, description: The roles that the operator has given access.}
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type: {type: string}
                      status: {type: string, enum: ["True", "False", Unknown]}
                      reason: {type: string}
                      message: {type: string}
                      observedGeneration: {type: integer, format: int64}
                      lastTransitionTime: {type: string, format: date-time}
