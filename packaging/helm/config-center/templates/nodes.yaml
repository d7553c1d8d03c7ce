{{- $name := include "config-center.name" . }}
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
      {{- $affinity := deepCopy (.Values.affinity | default dict) }}
      {{- if eq (include "config-center.backupClaim" . | fromYaml | dig "accessMode" "") "ReadWriteOnce" }}
        {{- /* Only one machine can mount the claim. */}}
        {{- $required := "requiredDuringSchedulingIgnoredDuringExecution" }}
        {{- $together := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" $nodeLabels) }}
        {{- $_ := mergeOverwrite $affinity (dict "podAffinity" (dict $required (append (dig "podAffinity" $required list $affinity) $together))) }}
      {{- end }}
      {{- with $affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      {{- if or (ne .Values.spread.machines "none") (ne .Values.spread.zones "none") }}
      topologySpreadConstraints:
        {{- range $key, $policy := dict "kubernetes.io/hostname" .Values.spread.machines "topology.kubernetes.io/zone" .Values.spread.zones }}
        {{- if ne $policy "none" }}
        - topologyKey: {{ $key }}
          maxSkew: 1
          whenUnsatisfiable: {{ eq $policy "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          {{- if and (eq $policy "required") (not $.Values.observer.enabled) }}
          # Otherwise two machines or zones count as evenly used, although one has the majority.
          minDomains: 3
          {{- end }}
          labelSelector:
            matchLabels: {{ toJson $nodeLabels }}
        {{- end }}
        {{- end }}
      {{- end }}
      {{- if or .Values.extraInitContainers (not .Values.observer.enabled) }}
      initContainers:
        {{- with .Values.extraInitContainers }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- if not .Values.observer.enabled }}
        # Up to version 2.0, the nodes kept their backups with their data.
        - name: move-backups
          {{- include "config-center.container" . | nindent 10 }}
          args: [deploy, move-backups, /var/lib/config-center]
          envFrom:
            - configMapRef: {name: {{ $name }}-start}
          env: {{- include "config-center.nodeEnv" . | nindent 12 }}
          resources: {{ toJson .Values.resources }}
          volumeMounts: {{- include "config-center.nodeMounts" . | nindent 12 }}
        {{- end }}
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
          env: {{- include "config-center.nodeEnv" . | nindent 12 }}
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
          volumeMounts: {{- include "config-center.nodeMounts" . | nindent 12 }}
        {{- with .Values.extraContainers }}{{ toYaml . | nindent 8 }}{{ end }}
      volumes: {{- include "config-center.nodeVolumes" . | nindent 8 }}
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
