apiVersion: apps/v1
kind: Deployment
metadata:
  name: borealis-operator
  namespace: {{ .Release.Namespace }}
  labels: {{- include "borealis.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: {{- include "borealis.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "borealis.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: borealis-operator
      automountServiceAccountToken: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- include "borealis.pullSecrets" . | nindent 6 }}
      {{- include "borealis.podSecurity" . | nindent 6 }}
      containers:
        - name: operator
          image: {{ .Values.image.registry }}/borealis-operator:{{ .Values.image.tag }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - --http-listen=:8080
            - --log-level={{ .Values.logLevel }}
            - --storage-image={{ .Values.image.registry }}/borealis-storage:{{ .Values.image.tag }}
            - --writer-image={{ .Values.image.registry }}/borealis-writer:{{ .Values.image.tag }}
            - --chaos-image={{ .Values.image.registry }}/borealis-chaos:{{ .Values.image.tag }}
            - --image-pull-policy={{ .Values.image.pullPolicy }}
            {{- range $version, $images := .Values.releases }}
            - --release={{ $version }}={{ $images.storage }},{{ $images.writer }}
            {{- end }}
            {{- with .Values.secretNamespaces }}
            - --secret-namespaces={{ join "," . }}
            {{- end }}
            {{- with .Values.watchNamespace }}
            - --namespace={{ . }}
            {{- end }}
          ports:
            - {name: http, containerPort: 8080}
          # Ready: its caches are filled, so that it can take over at once.
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            initialDelaySeconds: 15
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          {{- with .Values.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- include "borealis.containerSecurity" . | nindent 10 }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      tolerations:
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 15}
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 15}
        {{- with .Values.tolerations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      topologySpreadConstraints:
        {{- range $key := list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ $key }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "borealis.selector" $ | nindent 14 }}
        {{- end }}
{{- if gt (int .Values.replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: borealis-operator
  namespace: {{ .Release.Namespace }}
  labels: {{- include "borealis.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "borealis.selector" . | nindent 6 }}
{{- end }}
