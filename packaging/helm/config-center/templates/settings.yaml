apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "config-center.metadata" (list . "") | nindent 2 }}
  annotations:
    config-center/connection: {{ include "config-center.connection" . | quote }}
data:
  config.yaml: |
    {{- include "config-center.settings" . | nindent 4 }}
---
# Running nodes do not need these settings, so a change restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "config-center.metadata" (list . "-start") | nindent 2 }}
data:
  CONFIG_CENTER_RAFT_PEERS: {{ include "config-center.peers" . | quote }}
  {{- with .Values.recover }}
  CONFIG_CENTER_RAFT_RECOVER: {{ quote . }}
  {{- end }}
  {{- with .Values.restoreFrom }}
  CONFIG_CENTER_BACKUP_RESTORE_FROM: {{ quote . }}
  {{- end }}
