{{- /*
The Job that refuses wrong settings before a node gets them. It has the variables and files of the first node.
A hook runs before the other objects of its release exist, so it must neither wait for them nor refuse their absence:
its volumes are optional, and --if-mounted names each file that may come later.
*/ -}}
{{- if dig "checkSettings" true .Values.hooks }}
{{- $name := include "config-center.name" . }}
{{- $settings := include "config-center.settings" . }}
{{- /* An upgrade of only this chart brings no Secret of the user. `lookup` finds nothing under Argo CD. */}}
{{- $mayBeCreatedLater := not (and .Chart.IsRoot (lookup "v1" "ConfigMap" .Release.Namespace $name)) }}

{{- $env := include "config-center.nodeEnv" . | fromYamlArray }}
{{- $defaults := include "config-center.startupEnv" . | fromYaml }}
{{- if .Capabilities.APIVersions.Has "vpcresources.k8s.aws/v1beta1" }}
  {{- /* EKS Pod Identity sets these only for the service account of the nodes. The check does not use their values. */}}
  {{- $_ := merge $defaults (dict "AWS_CONTAINER_CREDENTIALS_FULL_URI" "http://localhost" "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE" "/dev/null") }}
{{- end }}
{{- /* A missing key of a variable shows as a missing file in /variables. */}}
{{- $envKeySources := list }}
{{- $deferredPaths := list }}
{{- /* Paths that cannot keep the check from running: a node writes them, or reads them only later. */}}
{{- $ignoredPaths := list (dig "backup" "storage" "path" "" (fromYaml $settings)) (dig "log" "audit_file" "" .Values.settings) .Values.restoreFrom }}
{{- range $variable := $env }}
  {{- $_ := unset $defaults .name }}
  {{- if eq .name "TEMP_DIR" }}{{ $ignoredPaths = append $ignoredPaths .value }}{{ end }}
  {{- if eq (dig "valueFrom" "fieldRef" "fieldPath" "" .) "metadata.name" }}
    {{- $_ := set (unset . "valueFrom") "value" (print $name "-0") }}
  {{- end }}
  {{- range $field, $key := pick (.valueFrom | default dict) "secretKeyRef" "configMapKeyRef" }}
    {{- if and $mayBeCreatedLater (not .optional) }}
      {{- $source := dict "name" .name "optional" true "items" (list (dict "key" .key "path" $variable.name)) }}
      {{- $envKeySources = append $envKeySources (dict (trimSuffix "KeyRef" $field) $source) }}
      {{- $deferredPaths = append $deferredPaths (print "/variables/" $variable.name) }}
    {{- end }}
    {{- $_ := set . "optional" true }}
  {{- end }}
{{- end }}
{{- range $variable, $value := $defaults }}{{ $env = prepend $env (dict "name" $variable "value" $value) }}{{ end }}

{{- /* The ConfigMap does not have the new settings yet. */}}
{{- $annotation := dict "path" "config.yaml" "fieldRef" (dict "fieldPath" "metadata.annotations['config-center/settings']") }}
{{- $volumes := list (dict "name" "data" "emptyDir" dict) (dict "name" "settings" "downwardAPI" (dict "items" (list $annotation))) }}
{{- $deferredVolumes := .Values.tls.certManager.issuerRef | empty | ternary list (list "tls") }}
{{- range include "config-center.nodeVolumes" . | fromYamlArray }}{{ if ne .name "settings" }}
  {{- if pick . "secret" "configMap" "projected" "downwardAPI" }}
    {{- range append (dig "projected" "sources" list .) . }}
      {{- range pick . "secret" "configMap" }}{{ $_ := set . "optional" true }}{{ end }}
    {{- end }}
    {{- $volumes = append $volumes . }}
    {{- if $mayBeCreatedLater }}{{ $deferredVolumes = append $deferredVolumes .name }}{{ end }}
  {{- else }}
    {{- /* A claim can be in use on another machine, and a CSI driver or another container works only for the nodes. */}}
    {{- $volumes = append $volumes (dict "name" .name "emptyDir" dict) }}
    {{- $deferredVolumes = append $deferredVolumes .name }}
  {{- end }}
{{- end }}{{ end }}

{{- range $setting, $source := include "config-center.secrets" . | fromYaml }}
  {{- /* An earlier Job has made these. */}}
  {{- if .generated }}{{ $ignoredPaths = append $ignoredPaths (print "/secrets/" $setting) }}{{ end }}
{{- end }}
{{- $mounts := include "config-center.nodeMounts" . | fromYamlArray }}
{{- range $path := regexFindAll `/[^"\s,}\]]+` (print (fromYaml $settings | toJson) (toJson $env)) -1 }}
  {{- range $mounts }}
    {{- if and (has .name $deferredVolumes) (hasPrefix (print (clean .mountPath) "/") (print $path "/")) (not (has $path $ignoredPaths)) }}
      {{- $deferredPaths = append $deferredPaths $path }}
    {{- end }}
  {{- end }}
{{- end }}
{{- with $envKeySources }}
  {{- $volumes = append $volumes (dict "name" "keys-of-variables" "projected" (dict "sources" .)) }}
  {{- $mounts = append $mounts (dict "name" "keys-of-variables" "mountPath" "/variables") }}
{{- end }}
{{- $args := list "node" "settings" "check" }}
{{- range uniq $deferredPaths }}{{ $args = append $args (print "--if-mounted=" .) }}{{ end }}
# With the annotations, a cloud gives the Job the same variables as the nodes.
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "config-center.metadata" (list . "-settings") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with .Values.serviceAccount.annotations }}{{ toYaml . | nindent 4 }}{{ end }}
---
{{ include "config-center.job" (dict "root" . "name" "settings" "events" "pre-install,pre-upgrade" "weight" 2 "retries" 0 "args" $args
  "serviceAccount" (print $name "-settings") "withoutToken" (not .Values.serviceAccountTokens.enabled)
  "annotations" (dict "config-center/settings" $settings) "env" $env "volumeMounts" $mounts "volumes" $volumes) }}
{{- end }}
