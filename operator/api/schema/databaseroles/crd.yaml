apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: databaseroles.borealisdb.io
spec:
  group: borealisdb.io
  scope: Namespaced
  names:
    kind: DatabaseRole
    listKind: DatabaseRoleList
    plural: databaseroles
    singular: databaserole
    shortNames: [mmrole]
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
          description: A SQL role of a cluster, with a connection Secret.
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
                  description: The role's name in SQL, taken literally. Default, the resource's name.
                  x-kubernetes-validations:
                    - rule: "!(self in ['postgres', 'public', 'none', 'borealis_operator']) && !self.startsWith('pg_') && size(bytes(self)) <= 63"
                      message: choose a name of at most 63 bytes other than postgres, public, none, borealis_operator and pg_*
                secretName:
                  type: string
                  maxLength: 253
                  pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                  description: The Secret that the operator creates with the connection details. Default, <cluster>-role-<resource>.
                reclaimPolicy:
                  type: string
                  default: Retain
                  enum: [Retain, Delete]
                  description: Whether deleting the resource drops the role.
                connectionLimit: {type: integer, default: -1, minimum: -1, maximum: 1000000, description: "Sessions on each writer; -1 is no limit."}
                login: {type: boolean, default: true, description: A role that cannot log in has no Secret.}
                inherit: {type: boolean, default: true}
                createDatabase: {type: boolean, default: false}
                createRole: {type: boolean, default: false}
                inRoles:
                  type: array
                  maxItems: 64
                  items: {type: string, minLength: 1, maxLength: 63}
                  description: Roles that it is a member of, such as pg_read_all_data. One that is removed here is revoked.
                database: {type: string, minLength: 1, maxLength: 63, description: "The database in the Secret's URIs. Default, the role's name."}
                passwordSecretRef:
                  type: object
                  description: A Secret with the password. Default, a generated one, which can be changed in the connection Secret.
                  required: [name]
                  properties:
                    name: {type: string, minLength: 1, maxLength: 253}
                    key: {type: string, default: password, minLength: 1, maxLength: 253}
            status:
              type: object
              default: {observedGeneration: -1}
              properties:
                observedGeneration: {type: integer, format: int64}
                secretName: {type: string}
                applied: {type: string, description: The cluster id and the generation that were last applied.}
                granted: {type: array, items: {type: string}, description: The memberships that the operator has granted.}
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
