properties:
  spec:
    x-kubernetes-validations:
      - rule: >-
          (has(self.bootstrap) && has(self.bootstrap.initdb) ? [self.bootstrap.initdb.database, self.bootstrap.initdb.owner] : ['app', 'app']) ==
          (has(oldSelf.bootstrap) && has(oldSelf.bootstrap.initdb) ? [oldSelf.bootstrap.initdb.database, oldSelf.bootstrap.initdb.owner] : ['app', 'app'])
        message: bootstrap.initdb.database and owner cannot be changed; create a Database for another one
    properties:
      bootstrap:
        type: object
        properties:
          initdb:
            type: object
            description: The database and login role that a new cluster starts with. The Secret <cluster>-app has their connection details.
            properties:
              database:
                type: string
                default: app
                minLength: 1
                maxLength: 63
                x-kubernetes-validations:
                  - rule: "!(self in ['postgres', 'template0', 'template1']) && size(bytes(self)) <= 63"
                    message: choose a name of at most 63 bytes other than postgres, template0 and template1
              owner:
                type: string
                default: app
                minLength: 1
                maxLength: 63
                x-kubernetes-validations:
                  - rule: "!(self in ['postgres', 'public', 'none', 'borealis_operator']) && !self.startsWith('pg_') && size(bytes(self)) <= 63"
                    message: choose a name of at most 63 bytes other than postgres, public, none, borealis_operator and pg_*
              passwordSecretRef:
                type: object
                description: A Secret with the owner's password. Default, a generated one.
                required: [name]
                properties:
                  name: {type: string, minLength: 1, maxLength: 253}
                  key: {type: string, default: password, minLength: 1, maxLength: 253}
              postInitSQL:
                type: array
                maxItems: 256
                items: {type: string, minLength: 1, maxLength: 65536}
                description: Statements that run once, in one transaction, as the owner in that database. One statement an item.
