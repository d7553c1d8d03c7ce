{{- $job := .Values.monitoring.job }}
{{- with .Values.monitoring.podMonitor }}{{ if .enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "config-center.metadata" (list $ "" .labels) | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "config-center.nodeLabels" $ | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      path: {{ dig "monitoring" "metrics_path" "/metrics" $.Values.settings | quote }}
      scheme: {{ dig "monitoring" "tls" false $.Values.settings | ternary "https" "http" }}
      # The labels that the rules and dashboards use. The address of a pod changes, so `instance` is its name.
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ quote $job }}}
        - {action: replace, targetLabel: host, sourceLabels: [__meta_kubernetes_pod_name]}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
        {{- if $.Values.observer.enabled }}
        - {action: replace, targetLabel: site, replacement: {{ include "config-center.site" $ | quote }}}
        {{- end }}
        {{- with .endpoint.relabelings }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with omit .endpoint "relabelings" }}{{ toYaml . | nindent 6 }}{{ end }}
{{- end }}{{ end }}
{{- with .Values.monitoring.rules }}{{ if .enabled }}
{{- $url := include "config-center.url" $ }}
{{- with $.Values.ingress }}{{ if .enabled }}{{ $url = printf "%s://%s" (empty .tlsSecret | ternary "http" "https") .host }}{{ end }}{{ end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "config-center.metadata" (list $ "" .labels) | nindent 2 }}
spec:
  {{- $.Files.Get "generated/rules.yaml"
    | replace "runbook_url: " (print "runbook_url: " (.url | default $url | trimSuffix "/"))
    | replace "vector(86400)" (printf "vector(%d)" (int .backupIntervalSeconds))
    | replace `job="config-center"` (printf `job="%s"` $job)
    | nindent 2 }}
{{- end }}{{ end }}
{{- with .Values.monitoring.dashboards }}{{ if .enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "config-center.metadata" (list $ "-dashboards" .labels) | nindent 2 }}
data:
  {{- range $path, $_ := $.Files.Glob "generated/*.json" }}
  config-center-{{ base $path }}: {{ $.Files.Get $path | replace `job=\"config-center\"` (printf `job=\"%s\"` $job) | toJson }}
  {{- end }}
{{- end }}{{ end }}
