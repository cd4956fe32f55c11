{{- /* The operator would create its Lease, but uninstalling would then leave it behind. One that release 0.1 created is left
alone, since Helm refuses to adopt it. The spec belongs to the operator. */}}
{{- $lease := lookup "coordination.k8s.io/v1" "Lease" .Release.Namespace "borealis-operator" }}
{{- if or (not $lease) (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $lease) }}
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: borealis-operator
  namespace: {{ .Release.Namespace }}
  labels: {{- include "borealis.labels" . | nindent 4 }}
{{- end }}
