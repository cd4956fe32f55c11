{{- if .Values.aggregateRoles }}
{{- /* Kubernetes adds these rules to its own roles. The wildcard covers the kinds of later releases too. */}}
{{- $verbs := dict "view" "get, list, watch" "edit" "get, list, watch, create, update, patch, delete, deletecollection" }}
{{- range $role, $allowed := $verbs }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "borealis.clusterRole" $ }}:{{ $role }}
  labels:
    app.kubernetes.io/part-of: borealis
    app.kubernetes.io/managed-by: {{ $.Release.Service }}
    rbac.authorization.k8s.io/aggregate-to-{{ $role }}: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [borealisdb.io]
    resources: ["*"]
    verbs: [{{ $allowed }}]
{{- end }}
{{- end }}
