properties:
  spec:
    properties:
      tls:
        type: object
        default: {}
        x-kubernetes-validations:
          - rule: "!has(self.issuerRef) || !has(self.issuerRef.name) || !has(self.serverSecretName)"
            message: tls.issuerRef and tls.serverSecretName both name the certificate for SQL clients; remove one of them
        properties:
          mode:
            type: string
            default: Preferred
            enum: [Disabled, Preferred, Required]
            description: Preferred uses mutual TLS inside the cluster and offers TLS to SQL clients. Required also refuses clients without it. A change rolls the pods.
          caSecretName:
            type: string
            minLength: 1
            maxLength: 253
            description: A Secret with the CA that signs the cluster's certificates, as tls.crt and tls.key (and ca.crt for an intermediate CA). Default, a CA that the operator keeps in <cluster>-ca.
          serverSecretName:
            type: string
            minLength: 1
            maxLength: 253
            description: A Secret with the certificate for SQL clients, as tls.crt and tls.key (and ca.crt). Default, one signed by the cluster's CA.
          issuerRef:
            type: object
            description: The cert-manager issuer of the certificate for SQL clients.
            properties:
              name: {type: string, minLength: 1, maxLength: 253}
              kind: {type: string, maxLength: 63, description: "Default, Issuer."}
              group: {type: string, maxLength: 253, description: "Default, cert-manager.io."}
          dnsNames:
            type: array
            maxItems: 32
            items: {type: string, maxLength: 253, pattern: "^([*][.])?[a-z0-9]([-.a-z0-9]*[a-z0-9])?$"}
            description: Host names for the certificate for SQL clients, beside those of the Services.
          rotateBeforeDays:
            type: integer
            minimum: 1
            maximum: 80
            description: Certificates last 90 days and are renewed so long before they expire. Default, 30.
          trustDelaySeconds:
            type: integer
            minimum: 0
            maximum: 2592000
            description: How long a new CA is published in the connection Secrets before it signs the certificates in use. Default, 180.
      networkPolicy:
        type: object
        properties:
          enabled:
            type: boolean
            description: Denies all traffic to the cluster's pods that they do not need. Default, true, except for clusters that were created by release 0.1.
          clients: &peers
            type: array
            maxItems: 64
            description: Who may reach the SQL ports, as the peers of a NetworkPolicy. Default, everybody.
            items:
              type: object
              x-kubernetes-validations:
                - rule: "has(self.ipBlock) != (has(self.podSelector) || has(self.namespaceSelector))"
                  message: a peer has either ipBlock, or podSelector and/or namespaceSelector
              properties:
                podSelector: {type: object, x-kubernetes-preserve-unknown-fields: true}
                namespaceSelector: {type: object, x-kubernetes-preserve-unknown-fields: true}
                ipBlock:
                  type: object
                  required: [cidr]
                  properties:
                    cidr: {type: string, maxLength: 64}
                    except: {type: array, maxItems: 64, items: {type: string, maxLength: 64}}
          monitors:
            <<: *peers
            description: Who may reach the metrics port, as the peers of a NetworkPolicy. Default, everybody.
  status:
    properties:
      tls:
        type: object
        properties:
          step:
            type: string
            enum: [Plain, Accept, Dial, Require]
            description: The step of switching TLS on that all pods have reached.
          expires: {type: string, description: When the first certificate in use expires.}
