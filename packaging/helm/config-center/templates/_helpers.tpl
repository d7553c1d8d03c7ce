{{/* The name of the StatefulSet and the Service, and the start of all other names. */}}
{{- define "config-center.name" -}}
{{- .Values.fullnameOverride | default (contains .Chart.Name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name)) -}}
{{- end }}

{{- define "config-center.releaseLabels" -}}
app.kubernetes.io/name: config-center
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Selectors and the labels of claims cannot be changed, so they contain no version. */}}
{{- define "config-center.nodeLabels" -}}
{{ include "config-center.releaseLabels" . }}
app.kubernetes.io/component: node
{{- end }}

{{/* Name, namespace and labels of an object. Argument: (list $ SUFFIX [LABELS]). */}}
{{- define "config-center.metadata" -}}
{{- $ := first . -}}
name: {{ include "config-center.name" $ }}{{ index . 1 }}
namespace: {{ $.Release.Namespace | quote }}
labels:
  {{- include "config-center.releaseLabels" $ | nindent 2 }}
  app.kubernetes.io/version: {{ $.Chart.AppVersion | quote }}
  app.kubernetes.io/managed-by: {{ $.Release.Service }}
  helm.sh/chart: {{ printf "%s-%s" $.Chart.Name $.Chart.Version | replace "+" "_" }}
  {{- range slice . 2 }}{{ with . }}
  {{- toYaml . | nindent 2 }}
  {{- end }}{{ end }}
{{- end }}

{{/* What the containers of the nodes and of the Jobs have in common. */}}
{{- define "config-center.container" -}}
{{- with .Values.image -}}
{{- $version := .digest | empty | ternary (printf ":%s" (.tag | default $.Chart.AppVersion)) (printf "@%s" .digest) -}}
image: {{ print (list (dig "imageRegistry" "" ($.Values.global | default dict) | default .registry) .repository | compact | join "/") $version | quote }}
imagePullPolicy: {{ .pullPolicy }}
{{- end }}
securityContext: {{ toJson .Values.securityContext }}
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{/* The same for their pods. */}}
{{- define "config-center.pod" -}}
enableServiceLinks: false
securityContext: {{ .Values.openshift | ternary (omit .Values.podSecurityContext "runAsUser" "runAsGroup" "fsGroup") .Values.podSecurityContext | toJson }}
{{- $pullSecrets := .Values.image.pullSecrets | default list }}
{{- range dig "imagePullSecrets" list (.Values.global | default dict) }}
  {{- if kindIs "map" . }}{{ $pullSecrets = append $pullSecrets .name }}{{ else }}{{ $pullSecrets = append $pullSecrets . }}{{ end }}
{{- end }}
{{- with uniq $pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $field, $value := pick .Values "nodeSelector" "tolerations" "priorityClassName" }}{{ if $value }}
{{ $field }}: {{ toJson $value }}
{{- end }}{{ end }}
{{- end }}

{{/* HOST:PORT at which the other nodes reach a node, with {pod} for the name of its pod. */}}
{{- define "config-center.address" -}}
{{- .Values.peers.address | default (printf "{pod}.%s-nodes.%s.svc.%s:7848" (include "config-center.name" .) .Release.Namespace .Values.clusterDomain) -}}
{{- end }}

{{/* NODE@HOST:PORT of all pods, comma-separated. */}}
{{- define "config-center.nodes" -}}
{{- range until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" (include "config-center.name" $) . }}
{{- if . }},{{ end }}{{ $pod }}@{{ include "config-center.address" $ | replace "{pod}" $pod }}
{{- end }}
{{- end }}

{{- define "config-center.peers" -}}
{{ join "," .Values.observer.voters | default (include "config-center.nodes" .) }}
{{- end }}

{{/* Matches the voters of this release at any size, and no observer of another release. */}}
{{- define "config-center.voterPattern" -}}
{{ include "config-center.name" . }}-[0-9]
{{- end }}

{{- define "config-center.site" -}}
{{ dig "raft" "site" (include "config-center.name" .) .Values.settings }}
{{- end }}

{{/* The Secret with the certificate; empty without TLS. */}}
{{- define "config-center.tlsSecret" -}}
{{- if .Values.tls.certManager.issuerRef }}{{ include "config-center.name" . }}-tls{{ else }}{{ .Values.tls.existingSecret }}{{ end -}}
{{- end }}

{{- define "config-center.scheme" -}}
http{{ if include "config-center.tlsSecret" . }}s{{ end }}
{{- end }}

{{/* The URL of the nodes inside Kubernetes. */}}
{{- define "config-center.url" -}}
{{- $host := .Values.tls.host | default (printf "%s.%s.svc" (include "config-center.name" .) .Release.Namespace) -}}
{{ include "config-center.scheme" . }}://{{ $host }}:{{ .Values.service.port }}
{{- end }}

{{/* How a Job reaches the nodes, as JSON. */}}
{{- define "config-center.connection" -}}
{{- $needsCertificate := dig "server" "tls" "client_ca_file" "" .Values.settings | empty | not -}}
{{ dict "url" (include "config-center.url" .) "tlsSecret" (include "config-center.tlsSecret" .) "caKey" .Values.tls.caKey "needsCertificate" $needsCertificate | toJson }}
{{- end }}

{{/* The ports for clients, as YAML: name → {container, service, node}. */}}
{{- define "config-center.ports" -}}
{{- $service := .Values.service -}}
http: {container: 8848, service: {{ $service.port }}, node: {{ $service.nodePort }}}
{{- if dig "protocols" "nacos" true .Values.settings }}
nacos-grpc: {container: 9848, service: {{ add $service.port 1000 }}, node: {{ if $service.nodePort }}{{ add $service.nodePort 1000 }}{{ else }}0{{ end }}}
{{- end }}
{{- range $protocol := list "apollo" "spring" }}
{{- with dig "protocols" (print $protocol "_port") 0 $.Values.settings | int }}
{{ $protocol }}: {container: {{ . }}, service: {{ . }}, node: 0}
{{- end }}
{{- end }}
{{- end }}

{{/* All secret settings, as YAML: name → {secret, key}. `generated` marks those that the chart creates. */}}
{{- define "config-center.secrets" -}}
{{- $secrets := dict -}}
{{- range .Values.observer.enabled | ternary (list "raft_secret") (list "raft_secret" "security_jwt_secret" "security_encryption_key" "admin_password") }}
{{- $_ := set $secrets . (dict "secret" ($.Values.existingSecret | default (include "config-center.name" $)) "key" . "generated" (not $.Values.existingSecret)) -}}
{{- end }}
{{- range $name, $source := .Values.secrets }}
{{- $_ := set $secrets $name (dict "secret" $source.existingSecret "key" ($source.key | default $name)) -}}
{{- end }}
{{- toYaml $secrets -}}
{{- end }}

{{/* The value that the user gives to a setting, in `settings` or in extraEnv. Argument: (list $ SETTING). */}}
{{- define "config-center.userSetting" -}}
{{- $ := first . -}}
{{- $value := $.Values.settings -}}
{{- range splitList "." (last .) }}
  {{- if kindIs "map" $value }}{{ $value = index $value . }}{{ else }}{{ $value = "" }}{{ end }}
{{- end }}
{{- $variable := print "CONFIG_CENTER_" (last . | replace "." "_" | upper) }}
{{- range $.Values.extraEnv }}{{ if eq .name $variable }}{{ $value = .value | default "from another object" }}{{ end }}{{ end }}
{{- if not (kindIs "invalid" $value) }}{{ $value }}{{ end -}}
{{- end }}

{{/*
The claim for the backups, as YAML: {name, and for one that the chart creates accessMode, storageClass, size}. Empty if
there is none. It is not in volumeClaimTemplates: only the leader makes a backup, and any node must find the latest one.
*/}}
{{- define "config-center.backupClaim" -}}
{{- /* With --reuse-values, a release of 2.0 has none of these values. */ -}}
{{- $backups := .Values.backups | default dict -}}
{{- $accessMode := $backups.accessMode | default (eq (int .Values.replicas) 1 | ternary "ReadWriteOnce" "") -}}
{{- $type := include "config-center.userSetting" (list . "backup.storage.type") | default "local" -}}
{{- if or .Values.observer.enabled (ne $type "local") (include "config-center.userSetting" (list . "backup.storage.path")) }}
{{- else if $backups.existingClaim }}
name: {{ quote $backups.existingClaim }}
{{- else if $accessMode }}
name: {{ include "config-center.name" . }}-backups
accessMode: {{ $accessMode }}
storageClass: {{ quote ($backups.storageClass | default "") }}
size: {{ $backups.size | default "10Gi" }}
{{- end }}
{{- end }}

{{/* The variables, mounts and volumes of a node, as YAML lists. The Job that checks the settings has them, too. */}}
{{- define "config-center.nodeEnv" -}}
- {name: CONFIG_PATH, value: /settings/config.yaml}
- {name: CONFIG_CENTER_RAFT_NODE_ID, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: CONFIG_CENTER_RAFT_ADDRESS, value: {{ include "config-center.address" . | replace "{pod}" "$(CONFIG_CENTER_RAFT_NODE_ID)" | quote }}}
{{- range $name, $_ := include "config-center.secrets" . | fromYaml }}
- {name: CONFIG_CENTER_{{ upper $name }}_FILE, value: /secrets/{{ $name }}}
{{- end }}
{{- with .Values.extraEnv }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end }}

{{- define "config-center.nodeMounts" -}}
- {name: data, mountPath: /var/lib/config-center}
- {name: tmp, mountPath: /tmp}
- {name: settings, mountPath: /settings}
- {name: secrets, mountPath: /secrets}
{{- if include "config-center.backupClaim" . }}
- {name: backup-storage, mountPath: /var/lib/config-center-backups}
{{- end }}
{{- if include "config-center.tlsSecret" . }}
- {name: tls, mountPath: /tls}
{{- end }}
{{- if .Values.serviceAccount.tokenAudiences }}
- {name: tokens, mountPath: /tokens}
{{- end }}
{{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end }}

{{- define "config-center.nodeVolumes" -}}
- {name: tmp, emptyDir: {}}
- {name: settings, configMap: {name: {{ include "config-center.name" . }}}}
- name: secrets
  projected:
    defaultMode: 288 # 0440
    sources:
      {{- range $name, $source := include "config-center.secrets" . | fromYaml }}
      - secret: {name: {{ quote $source.secret }}, items: [{key: {{ quote $source.key }}, path: {{ $name }}}]}
      {{- end }}
{{- with include "config-center.backupClaim" . | fromYaml }}
- {name: backup-storage, persistentVolumeClaim: {claimName: {{ quote .name }}}}
{{- end }}
{{- with include "config-center.tlsSecret" . }}
- {name: tls, secret: {secretName: {{ quote . }}, defaultMode: 288}}
{{- end }}
{{- with .Values.serviceAccount.tokenAudiences }}
- name: tokens
  projected:
    defaultMode: 288
    sources:
      {{- range . }}
      - serviceAccountToken: {audience: {{ quote . }}, path: {{ quote . }}, expirationSeconds: 3600}
      {{- end }}
{{- end }}
{{- with .Values.extraVolumes }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end }}

{{/* The variables that a node needs only at its start, as a YAML mapping. */}}
{{- define "config-center.startupEnv" -}}
CONFIG_CENTER_RAFT_PEERS: {{ include "config-center.peers" . | quote }}
{{- with .Values.recover }}
CONFIG_CENTER_RAFT_RECOVER: {{ quote . }}
{{- end }}
{{- with .Values.restoreFrom }}
CONFIG_CENTER_BACKUP_RESTORE_FROM: {{ quote . }}
{{- end }}
{{- end }}

{{/* The settings file: the value `settings` with the chart's additions. */}}
{{- define "config-center.settings" -}}
{{- $name := include "config-center.name" . -}}
{{- $userSettings := .Values.settings -}}
{{- $overrides := dict "raft" (dict "listen" "[::]:7848" "site" (include "config-center.site" .)) -}}
{{- if .Values.observer.enabled }}
  {{- $_ := set $overrides.raft "join_as" "observer" -}}
{{- else }}
  {{- $_ := merge $overrides.raft (dict "join_as" "voter" "admit_voters" (include "config-center.voterPattern" .)) -}}
{{- end }}
{{- if include "config-center.tlsSecret" . }}
  {{- $_ := set $overrides "server" (dict "tls" (dict "certificate_file" "/tls/tls.crt" "key_file" "/tls/tls.key")) -}}
{{- end }}
{{- if include "config-center.backupClaim" . }}
  {{- $_ := set $overrides "backup" (dict "storage" (dict "path" "/var/lib/config-center-backups")) -}}
{{- end }}
{{- if dig "security" "anonymous_read" false $userSettings }}
  {{- $hosts := list (dig "security" "anonymous_hosts" "" $userSettings | join ",") .Values.ingress.host -}}
  {{- $hosts = concat $hosts (list (printf "%s.%s" $name .Release.Namespace) (printf "%s.%s.svc.%s" $name .Release.Namespace .Values.clusterDomain)) -}}
  {{- $_ := set $overrides "security" (dict "anonymous_hosts" (compact $hosts | join ",")) -}}
{{- end }}
{{- if .Values.serviceAccountTokens.enabled }}
  {{- /* Rules name the issuer. Under the voters' name for it, pods of another cluster would get the rights of theirs. */ -}}
  {{- $issuer := .Values.observer.enabled | ternary (dict "name" (include "config-center.site" .) "issuer" "kubernetes") "kubernetes" -}}
  {{- $issuers := dig "workloads" "issuers" list $userSettings -}}
  {{- if kindIs "string" $issuers }}{{ $issuers = nospace $issuers | splitList "," | compact }}{{ end -}}
  {{- $issuerName := .Values.observer.enabled | ternary (include "config-center.site" .) "kubernetes" -}}
  {{- range $issuers }}{{ if and (kindIs "map" .) (eq (toString .name) $issuerName) }}{{ $issuer = . }}{{ end }}{{ end -}}
  {{- $_ := set $overrides "workloads" (dict "issuers" (append $issuers $issuer | uniq)) -}}
{{- end }}
{{- mergeOverwrite (dict "app_env" "production") (deepCopy $userSettings) $overrides | toYaml -}}
{{- end }}
