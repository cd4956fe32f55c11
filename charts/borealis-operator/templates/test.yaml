{{- /* `helm test` queries each writer of every cluster that this operator manages.

The pod has the operator's name label, which NetworkPolicies admit, but not its instance label, so it is not one of the
Deployment's. Helm 3 cannot show the log of a hook that it deletes, and never deletes one at uninstall. So the pod stays, and
makes the Lease its owner. */ -}}
apiVersion: v1
kind: Pod
metadata:
  name: borealis-operator-test
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: borealis-operator
    app.kubernetes.io/component: test
    {{- with .Values.podLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
    {{- with .Values.podAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  restartPolicy: Never
  serviceAccountName: borealis-operator
  automountServiceAccountToken: true
  enableServiceLinks: false
  {{- include "borealis.pullSecrets" . | nindent 2 }}
  {{- include "borealis.podSecurity" . | nindent 2 }}
  containers:
    - name: test
      image: {{ .Values.image.registry }}/borealis-operator:{{ .Values.image.tag }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      args: [--check-writers, "--namespace={{ .Values.watchNamespace }}"]
      resources: {{- toYaml .Values.resources | nindent 8 }}
      {{- include "borealis.containerSecurity" . | nindent 6 }}
  nodeSelector: {{- toYaml .Values.nodeSelector | nindent 4 }}
  tolerations: {{- toYaml .Values.tolerations | nindent 4 }}
