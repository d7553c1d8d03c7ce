{{/*
A hook that runs the program once. Arguments:
  root, name, args
  events, weight   when it runs; lower weights first
  retries          after a failure
  connection       config-center.connection, for a command that talks to the nodes
  settings         the text of a settings file, for a command that reads it
  serviceAccount   for a command that talks to Kubernetes
Each command has its own Job, because Helm does not print the log of a failed init container.
*/}}
{{- define "config-center.job" -}}
{{- $ := .root -}}
{{- $secrets := pick (include "config-center.secrets" $ | fromYaml) "security_jwt_secret" -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "config-center.metadata" (list $ (print "-" .name)) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ .events }}
    helm.sh/hook-weight: {{ quote .weight }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: {{ .retries }}
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        {{- include "config-center.releaseLabels" $ | nindent 8 }}
        app.kubernetes.io/component: hook
        {{- with $.Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations: {{ merge (dict) (.settings | empty | ternary dict (dict "config-center/settings" .settings)) $.Values.hooks.podAnnotations | toJson }}
    spec:
      {{- include "config-center.pod" $ | nindent 6 }}
      restartPolicy: Never
      {{- with .serviceAccount }}
      serviceAccountName: {{ . }}
      {{- end }}
      automountServiceAccountToken: {{ not (empty .serviceAccount) }}
      containers:
        - name: {{ .name }}
          {{- include "config-center.container" $ | nindent 10 }}
          args: {{ toJson .args }}
          resources:
            requests: {cpu: 10m, memory: 64Mi}
            limits: {cpu: 1, memory: 256Mi}
      {{- if .settings }}
          env:
            - {name: CONFIG_PATH, value: /settings/config.yaml}
            - {name: CONFIG_CENTER_RAFT_PEERS, value: {{ include "config-center.peers" $ | quote }}}
          volumeMounts:
            - {name: settings, mountPath: /settings}
      volumes:
        # The ConfigMap does not have the new settings yet.
        - name: settings
          downwardAPI:
            items: [{path: config.yaml, fieldRef: {fieldPath: "metadata.annotations['config-center/settings']"}}]
      {{- end }}
      {{- with .connection }}
          env:
            - {name: CONFIG_CENTER_SERVER, value: {{ quote .url }}}
            {{- include "config-center.secretVariables" $secrets | trim | nindent 12 }}
            {{- if and .tlsSecret .caKey }}
            - {name: CONFIG_CENTER_CA_FILE, value: /tls/{{ .caKey }}}
            {{- end }}
            {{- if .needsCertificate }}
            - {name: CONFIG_CENTER_CERT_FILE, value: /tls/tls.crt}
            - {name: CONFIG_CENTER_CERT_KEY_FILE, value: /tls/tls.key}
            {{- end }}
          volumeMounts:
            - {name: secrets, mountPath: /secrets}
            {{- if .tlsSecret }}
            - {name: tls, mountPath: /tls}
            {{- end }}
      volumes:
        {{- include "config-center.secretVolume" $secrets | nindent 8 }}
        {{- with .tlsSecret }}
        # Optional: Argo CD also runs the hooks of an upgrade before the first installation.
        - {name: tls, secret: {secretName: {{ quote . }}, defaultMode: 288, optional: true}}
        {{- end }}
      {{- end }}
{{- end }}
