{{- $name := include "config-center.name" . }}
{{- $keys := list }}
{{- range $key, $source := include "config-center.secrets" . | fromYaml }}
  {{- if $source.generated }}{{ $keys = append $keys (print "--key=" $key) }}{{ end }}
{{- end }}
{{- if $keys }}
{{- $hook := dict "helm.sh/hook" "pre-install" "helm.sh/hook-weight" "0" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "config-center.metadata" (list . "-secrets") | nindent 2 }}
  annotations: {{ toJson $hook }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "config-center.metadata" (list . "-secrets") | nindent 2 }}
  annotations: {{ toJson $hook }}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
  - {apiGroups: [""], resources: [secrets], verbs: [get, patch], resourceNames: [{{ $name }}]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "config-center.metadata" (list . "-secrets") | nindent 2 }}
  annotations: {{ toJson $hook }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-secrets}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-secrets, namespace: {{ quote .Release.Namespace }}}
---
# The Secret is not an object of the release, so no rendering changes it, and `helm uninstall` keeps it with the volumes.
# It has no label `instance`, by which Argo CD would prune it.
{{ include "config-center.job" (dict "root" . "name" "secrets" "events" "pre-install" "weight" 1 "retries" 3 "serviceAccount" (print $name "-secrets")
  "args" (concat (list "deploy" "kubernetes" "secret" $name "--label=app.kubernetes.io/name=config-center") $keys)) }}
{{- end }}

{{- if not .Values.observer.enabled }}
{{- $connection := include "config-center.connection" . | fromJson }}
{{- /* An upgrade that changes TLS or the port must first reach the nodes in the old way. Without `lookup`, that is unknown. */}}
{{- $previousConnection := lookup "v1" "ConfigMap" .Release.Namespace $name | dig "metadata" "annotations" "config-center/connection" (toJson $connection) | fromJson }}
{{- $voters := list "--as-cluster" (print "--voters=" (include "config-center.nodes" .)) }}
{{- $setMembers := concat (list "cluster" "set-members" "--yes") $voters (list (print "--only=" (include "config-center.voterPattern" .)) (print "--wait=" .Values.hooks.membersTimeout)) }}
{{- $prepare := concat $setMembers (list "--prepare" "--if-exists") }}
{{- if .Values.hooks.checkHealth }}
---
{{ include "config-center.job" (dict "root" . "name" "health" "events" "pre-upgrade" "weight" 3 "retries" 0 "connection" $previousConnection
  "args" (concat (list "cluster" "status" "--if-exists" (print "--wait=" .Values.hooks.healthTimeout)) $voters)) }}
{{- end }}
---
# Adds new nodes, and takes the vote from those that leave, while they still run.
{{ include "config-center.job" (dict "root" . "name" "prepare" "events" "pre-upgrade" "weight" 4 "retries" 0 "connection" $previousConnection "args" $prepare) }}
---
# The same before a rollback to this revision, when the nodes of the previous one are long gone.
{{ include "config-center.job" (dict "root" . "name" "rollback" "events" "pre-rollback" "weight" 4 "retries" 0 "connection" $connection "args" $prepare) }}
---
# Removes the nodes that have left, and waits until the others have caught up.
{{ include "config-center.job" (dict "root" . "name" "members" "events" "post-install,post-upgrade,post-rollback" "weight" 5 "retries" 4 "connection" $connection "args" (append $setMembers "--finish")) }}
{{- end }}
