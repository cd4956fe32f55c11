properties:
  spec:
    properties:
      connectionRules:
        type: array
        minItems: 1
        maxItems: 200
        items: {type: string, minLength: 1, maxLength: 256}
        description: Lines of a pg_hba.conf, of which the first that matches decides. Default, every role may log in with its password from everywhere. The superuser and the operator's role always may. A change restarts writers and readers, one at a time.
      tls:
        properties:
          clientCaSecretName:
            type: string
            minLength: 1
            maxLength: 253
            description: A Secret whose ca.crt has the CAs that sign the certificates of SQL clients. Default, clients are not asked for one.
