{{- if (.Values.console).enabled }}
{{- $console := .Values.console }}
{{- $selector := dict "app.kubernetes.io/name" "borealis-console" "app.kubernetes.io/instance" .Release.Name }}
{{- $labels := merge (dict) $selector (include "borealis.labels" . | fromYaml) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: borealis-console
  namespace: {{ .Release.Namespace }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  # A SQL session lives in the process that opened it.
  replicas: 1
  selector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- toYaml $labels | nindent 8 }}
    spec:
      # The console has no rights of its own: each request carries its user's token.
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- include "borealis.pullSecrets" . | nindent 6 }}
      {{- include "borealis.podSecurity" . | nindent 6 }}
      containers:
        - name: console
          image: {{ .Values.image.registry }}/borealis-console:{{ .Values.image.tag }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - --listen=:8080
            - --api-ca=/etc/borealis/api/ca.crt
            - --namespace={{ .Values.watchNamespace | default "default" }}
            - --hosts={{ join "," (append $console.hosts (printf "borealis-console.%s.svc" .Release.Namespace)) }}
            {{- if $console.tlsSecretName }}
            - --tls-cert=/etc/borealis/tls/tls.crt
            - --tls-key=/etc/borealis/tls/tls.key
            {{- end }}
          ports:
            - {name: web, containerPort: 8080}
          # An HTTP probe would name the pod's address as its host, which the console refuses.
          readinessProbe:
            tcpSocket: {port: web}
            periodSeconds: 2
          {{- with $console.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - {name: api, mountPath: /etc/borealis/api, readOnly: true}
            {{- if $console.tlsSecretName }}
            - {name: tls, mountPath: /etc/borealis/tls, readOnly: true}
            {{- end }}
          {{- include "borealis.containerSecurity" . | nindent 10 }}
      volumes:
        - {name: api, configMap: {name: kube-root-ca.crt}}
        {{- with $console.tlsSecretName }}
        - {name: tls, secret: {secretName: {{ quote . }}}}
        {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: borealis-console
  namespace: {{ .Release.Namespace }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  selector: {{- toYaml $selector | nindent 4 }}
  ports:
    - {name: {{ if $console.tlsSecretName }}https{{ else }}http{{ end }}, port: 8080, targetPort: web}
{{- end }}
