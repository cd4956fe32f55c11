{{- include "borealis.alone" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: borealis-operator
  namespace: {{ .Release.Namespace }}
  labels: {{- include "borealis.labels" . | nindent 4 }}
automountServiceAccountToken: false
---
# The Lease by which the operators agree who works.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: borealis-operator-lease
  namespace: {{ .Release.Namespace }}
  labels: {{- include "borealis.labels" . | nindent 4 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [borealis-operator]
    verbs: [get, update]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  # The pod of `helm test` gives itself an owner, which on OpenShift takes the right to delete it.
  - apiGroups: [""]
    resources: [pods]
    resourceNames: [borealis-operator-test]
    verbs: [patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: borealis-operator-lease
  namespace: {{ .Release.Namespace }}
  labels: {{- include "borealis.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: borealis-operator-lease
{{ include "borealis.subjects" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "borealis.clusterRole" . }}
  labels: {{- include "borealis.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list, watch]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list, watch]
  {{- if not .Values.watchNamespace }}
  {{- include "borealis.rules" . | nindent 2 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "borealis.clusterRole" . }}
  labels: {{- include "borealis.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "borealis.clusterRole" . }}
{{ include "borealis.subjects" . }}
{{- if .Values.watchNamespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: borealis-operator
  namespace: {{ .Values.watchNamespace }}
  labels: {{- include "borealis.labels" . | nindent 4 }}
rules:
  {{- include "borealis.rules" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: borealis-operator
  namespace: {{ .Values.watchNamespace }}
  labels: {{- include "borealis.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: borealis-operator
{{ include "borealis.subjects" . }}
{{- end }}
{{- if and .Values.watchNamespace .Values.secretNamespaces }}
{{- fail "watchNamespace confines the rights to Secrets already: remove secretNamespaces" }}
{{- end }}
{{- range .Values.secretNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: borealis-operator-secrets
  namespace: {{ . | quote }}
  labels: {{- include "borealis.labels" $ | nindent 4 }}
rules:
  {{- include "borealis.secretRules" $ | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: borealis-operator-secrets
  namespace: {{ . | quote }}
  labels: {{- include "borealis.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: borealis-operator-secrets
{{ include "borealis.subjects" $ }}
{{- end }}
