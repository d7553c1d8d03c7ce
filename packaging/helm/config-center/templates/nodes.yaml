{{- $name := include "config-center.name" . }}
{{- $secrets := include "config-center.secrets" . | fromYaml }}
{{- $tlsSecret := include "config-center.tlsSecret" . }}
{{- $nodeLabels := include "config-center.nodeLabels" . | fromYaml }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "config-center.metadata" (list . "") | nindent 2 }}
  annotations: {{ toJson .Values.serviceAccount.annotations }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "config-center.metadata" (list . "") | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-nodes
  # No node of a new cluster is ready before all of them run.
  podManagementPolicy: Parallel
  {{- if .Values.observer.enabled }}
  # An observer with an empty volume joins by itself. One with the volume of a removed node does not.
  persistentVolumeClaimRetentionPolicy: {whenScaled: Delete, whenDeleted: Retain}
  {{- end }}
  selector:
    matchLabels: {{ toJson $nodeLabels }}
  template:
    metadata:
      labels: {{ merge (dict) $nodeLabels .Values.podLabels | toJson }}
      annotations:
        kubectl.kubernetes.io/default-container: node
        checksum/settings: {{ include "config-center.settings" . | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "config-center.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}
      # The token is only used to read the public keys of the API server.
      automountServiceAccountToken: {{ .Values.serviceAccountTokens.enabled }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      {{- if or (ne .Values.spread.machines "none") (ne .Values.spread.zones "none") }}
      topologySpreadConstraints:
        {{- range $key, $how := dict "kubernetes.io/hostname" .Values.spread.machines "topology.kubernetes.io/zone" .Values.spread.zones }}
        {{- if ne $how "none" }}
        - topologyKey: {{ $key }}
          maxSkew: 1
          whenUnsatisfiable: {{ eq $how "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          {{- if and (eq $how "required") (not $.Values.observer.enabled) }}
          # Otherwise two machines or zones count as evenly used, although one has the majority.
          minDomains: 3
          {{- end }}
          labelSelector:
            matchLabels: {{ toJson $nodeLabels }}
        {{- end }}
        {{- end }}
      {{- end }}
      {{- with .Values.extraInitContainers }}
      initContainers: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: node
          {{- include "config-center.container" . | nindent 10 }}
          ports:
            {{- range $port, $numbers := include "config-center.ports" . | fromYaml }}
            - {name: {{ $port }}, containerPort: {{ $numbers.container }}}
            {{- end }}
            - {name: raft, containerPort: 7848}
            - {name: metrics, containerPort: 8849}
          envFrom:
            - configMapRef: {name: {{ $name }}-start}
          env:
            - {name: CONFIG_PATH, value: /settings/config.yaml}
            - {name: CONFIG_CENTER_RAFT_NODE_ID, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: CONFIG_CENTER_RAFT_ADDRESS, value: {{ include "config-center.address" . | replace "{pod}" "$(CONFIG_CENTER_RAFT_NODE_ID)" | quote }}}
            {{- include "config-center.secretVariables" $secrets | trim | nindent 12 }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- $https := dig "monitoring" "tls" false .Values.settings }}
          {{- $live := printf "httpGet: {path: /livez, port: metrics, scheme: %s}" (ternary "HTTPS" "HTTP" $https) }}
          {{- $ready := replace "/livez" "/readyz" $live }}
          {{- if and $https (dig "server" "tls" "client_ca_file" "" .Values.settings) }}
          {{- /* The kubelet has no client certificate. */}}
          {{- $live = "exec: {command: [config-center, node, health]}" }}
          {{- $ready = "exec: {command: [config-center, node, health, --ready]}" }}
          {{- end }}
          startupProbe:
            {{ $live }}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 600
          livenessProbe:
            {{ $live }}
            timeoutSeconds: 5
          # Not ready "for writes": without a majority, no pod would be left in the Service to answer reads.
          readinessProbe:
            {{ $ready }}
            periodSeconds: 2
            timeoutSeconds: 3
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/config-center}
            - {name: tmp, mountPath: /tmp}
            - {name: settings, mountPath: /settings}
            - {name: secrets, mountPath: /secrets}
            {{- if $tlsSecret }}
            - {name: tls, mountPath: /tls}
            {{- end }}
            {{- if .Values.serviceAccount.tokenAudiences }}
            - {name: tokens, mountPath: /tokens}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
        {{- with .Values.extraContainers }}{{ toYaml . | nindent 8 }}{{ end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: settings, configMap: {name: {{ $name }}}}
        {{- include "config-center.secretVolume" $secrets | nindent 8 }}
        {{- with $tlsSecret }}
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
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels: {{ toJson $nodeLabels }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
{{- if .Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "config-center.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ toJson $nodeLabels }}
{{- end }}
