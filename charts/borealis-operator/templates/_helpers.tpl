{{- define "borealis.selector" -}}
app.kubernetes.io/name: borealis-operator
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "borealis.labels" -}}
{{ include "borealis.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
app.kubernetes.io/part-of: borealis
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{- /* Two operators for all namespaces would fight, so their cluster role has one name, which Helm lets a second release
not take. Operators of one namespace each may be many. */ -}}
{{- define "borealis.clusterRole" -}}
borealis-operator{{ with .Values.watchNamespace }}-{{ $.Release.Namespace }}{{ end }}
{{- end }}

{{- define "borealis.subjects" -}}
subjects:
  - kind: ServiceAccount
    name: borealis-operator
    namespace: {{ .Release.Namespace }}
{{- end }}

{{- define "borealis.secretRules" -}}
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, list, watch, create, patch]
{{- end }}

{{- /* What the operator does in a namespace that it looks after, and no more: it deletes no volume claim and no Secret. */ -}}
{{- define "borealis.rules" -}}
- apiGroups: [borealisdb.io]
  resources: [multimasterclusters, chaostests, clusteroperations]
  verbs: [get, list, watch]
- apiGroups: [borealisdb.io]
  resources: [multimasterclusters/status, chaostests/status, clusteroperations/status]
  verbs: [patch]
- apiGroups: [borealisdb.io]
  resources: [backups]
  verbs: [get, list, watch, create, delete]
- apiGroups: [borealisdb.io]
  resources: [scheduledbackups]
  verbs: [get, list, watch]
- apiGroups: [borealisdb.io]
  resources: [backups/status, scheduledbackups/status]
  verbs: [patch]
{{- /* For the finalizer of deletionPolicy Snapshot. */}}
- apiGroups: [borealisdb.io]
  resources: [multimasterclusters]
  verbs: [patch]
{{- /* The runs of a scheduled ChaosTest or of an upgrade's drill, and the fault DrainNode. */}}
- apiGroups: [borealisdb.io]
  resources: [chaostests]
  verbs: [create, delete]
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
- apiGroups: [""]
  resources: [pods, services]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch, create, patch]
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get, list, watch, create, update, patch, delete]
{{- if not .Values.secretNamespaces }}
{{ include "borealis.secretRules" . }}
{{- end }}
{{- /* The autoscaler sets replicas; Database, DatabaseRole and Replication get a finalizer. */}}
- apiGroups: [borealisdb.io]
  resources: [multimasterclusters, databases/status, databaseroles/status, replications/status]
  verbs: [patch]
- apiGroups: [borealisdb.io]
  resources: [databases, databaseroles, replications]
  verbs: [get, list, watch, patch]
- apiGroups: [borealisdb.io]
  resources: [parametergroups]
  verbs: [get, list, watch]
- apiGroups: [borealisdb.io]
  resources: [parametertests]
  verbs: [get, list, watch]
- apiGroups: [borealisdb.io]
  resources: [parametertests/status]
  verbs: [patch]
{{- /* The clone of a ParameterTest. */}}
- apiGroups: [borealisdb.io]
  resources: [multimasterclusters]
  verbs: [create]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, list, watch, create, update, patch, delete]
- apiGroups: [monitoring.coreos.com]
  resources: [podmonitors, prometheusrules]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [grafana.integreatly.org]
  resources: [grafanadashboards]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [create, patch]
- apiGroups: [""]
  resources: [events]
  verbs: [create, patch]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
{{- /* It deletes no Job, but where the admission plugin OwnerReferencesPermissionEnforcement runs, as on OpenShift, only who
may delete an object may make it with an owner. */}}
- apiGroups: [batch]
  resources: [jobs]
  verbs: [get, list, watch, create, delete]
{{- end }}

{{- /* An operator for all namespaces and one for a single namespace have roles of different names: both would work in that
namespace. (Nothing is found by `helm template`, which asks no cluster.) */ -}}
{{- define "borealis.alone" -}}
{{- range (lookup "rbac.authorization.k8s.io/v1" "ClusterRole" "" "").items }}
{{- $ours := eq (dig "metadata" "labels" "app.kubernetes.io/name" "" .) "borealis-operator" }}
{{- $release := dig "metadata" "annotations" "meta.helm.sh/release-namespace" "" . }}
{{- $all := eq .metadata.name "borealis-operator" }}
{{- $other := and $ours (ne $release $.Release.Namespace) (or $all (not $.Values.watchNamespace)) }}
{{- if and $other (lookup "apps/v1" "Deployment" $release "borealis-operator") }}
{{- fail (printf "the operator in the namespace %s looks after clusters here, too: uninstall it first, or give each operator a namespace of its own (watchNamespace)" $release) }}
{{- end }}
{{- end }}
{{- end }}
