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
data: {{- include "config-center.startupEnv" . | nindent 2 }}
