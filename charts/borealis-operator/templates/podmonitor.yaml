{{- if and (.Values.podMonitor).enabled (.Capabilities.APIVersions.Has "monitoring.coreos.com/v1/PodMonitor") }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: borealis-operator
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "borealis.labels" . | nindent 4 }}
    {{- with .Values.podMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels: {{- include "borealis.selector" . | nindent 6 }}
  podMetricsEndpoints:
    # A series about a cluster keeps that cluster's namespace.
    - {port: http, path: /metrics, honorLabels: true}
{{- end }}
