# Alerting rules for the monitoring itself. Written by config-center deploy: add your own rules in
# /etc/prometheus/custom.d.
groups:
  - name: monitoring
    rules:
      - alert: Watchdog
        expr: vector(1)
        for: 0m
        labels:
          severity: none
        annotations:
          summary: "Alerting works (test)"
          description: "This alert always fires. Send it to a service that notifies you if it stops: then Prometheus, Alertmanager or the delivery has failed."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#watchdog"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#watchdog"

      - alert: ComponentDown
        # The `up` of a Sentinel is that of a Redis exporter, which has its own alert.
        expr: >-
          up{job!~"config-center|node|sentinel"} == 0 or pg_up == 0 or redis_up == 0
            or (up{job="node"} == 0 and on (host) up{job!="sentinel"} == 1)
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} on {{ $labels.host }} is down"
          description: "{{ $labels.instance }} has not responded for two minutes, or the program that it monitors is down."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#componentdown"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#componentdown"

      - alert: PrometheusReloadFailed
        expr: prometheus_config_last_reload_successful == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Prometheus has refused its new configuration"
          description: "It continues with the previous one. For the error: promtool check config /etc/prometheus/prometheus.yml"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#prometheusreloadfailed"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#prometheusreloadfailed"

      - alert: PrometheusRulesFail
        expr: >-
          sum by (job, host, instance, rule_group) (increase(prometheus_rule_evaluation_failures_total[10m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Prometheus on {{ $labels.host }} cannot evaluate rules of {{ $labels.rule_group }}"
          description: "Their alerts cannot fire. The page /rules of Prometheus shows the error. To check your own file: promtool check rules"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#prometheusrulesfail"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#prometheusrulesfail"

      - alert: PrometheusNoAlertmanager
        expr: prometheus_notifications_alertmanagers_discovered < 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus has no Alertmanager"
          description: "No alerts are sent. Check components.alertmanager in topology.yaml, and whether it is deployed."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#prometheusnoalertmanager"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#prometheusnoalertmanager"

      - alert: PrometheusNotificationsDropped
        # More are dropped than delivered. Each start and reload of Prometheus drops a few, which it sends again.
        expr: >-
          sum by (job, host, instance) (increase(prometheus_notifications_dropped_total[10m]))
            > sum by (job, host, instance) (
              increase(prometheus_notifications_sent_total[10m]) - increase(prometheus_notifications_errors_total[10m]))
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus on {{ $labels.host }} has dropped {{ $value | humanize }} alerts"
          description: "Alertmanager does not respond, or is too slow. These alerts were not sent."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#prometheusnotificationsdropped"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#prometheusnotificationsdropped"

      - alert: AlertmanagerReloadFailed
        expr: alertmanager_config_last_reload_successful == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Alertmanager has refused its new configuration"
          description: "It continues with the previous one. For the error: amtool check-config /etc/prometheus/alertmanager.yml"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#alertmanagerreloadfailed"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#alertmanagerreloadfailed"

      - alert: AlertmanagerNotificationsFail
        expr: >-
          sum by (job, host, instance, integration) (increase(alertmanager_notifications_failed_total[15m])) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Alertmanager on {{ $labels.host }} cannot send notifications with {{ $labels.integration }}"
          description: "{{ $value | humanize }} notifications failed in 15 minutes. For the reason: journalctl -u prometheus-alertmanager"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#alertmanagernotificationsfail"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#alertmanagernotificationsfail"
