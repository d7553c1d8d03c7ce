# For `promtool test rules`: what makes each alert of monitoring/rules/monitoring.rules.yml fire, and what does not.
rule_files: [../../../monitoring/rules/monitoring.rules.yml, ../../../monitoring/rules/recording.rules.yml]
evaluation_interval: 1m
tests:
  - name: 'Watchdog fires: always'
    interval: 1m
    input_series:
      - {series: 'up{job="prometheus", instance="10.0.0.51:9090", host="monitor1"}', values: '1x2'}
    alert_rule_test:
      - eval_time: 0m
        alertname: Watchdog
        exp_alerts:
          - exp_labels: {severity: 'none'}
            exp_annotations:
              summary: 'Alerting works (test)'
              description: 'This alert always fires. Send it to a service that notifies you if it stops: then Prometheus, Alertmanager or the delivery has failed.'
              runbook_url: '/docs/runbooks.html#watchdog'
  - name: 'ComponentDown fires: a program that is down; one that does not answer its exporter'
    interval: 1m
    input_series:
      - {series: 'up{job="haproxy", instance="10.0.0.11:8404", host="lb1"}', values: '0x12'}
      - {series: 'up{job="postgres", instance="10.0.0.31:9187", host="db1", server="/var/run/postgresql:5432"}', values: '1x12'}
      - {series: 'pg_up{job="postgres", instance="10.0.0.31:9187", host="db1"}', values: '0x12'}
      - {series: 'up{job="redis", instance="10.0.0.41:9121", host="cache1"}', values: '1x12'}
      - {series: 'redis_up{job="redis", instance="10.0.0.41:9121", host="cache1"}', values: '1x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ComponentDown
        exp_alerts:
          - exp_labels: {host: 'db1', instance: '10.0.0.31:9187', job: 'postgres', severity: 'warning'}
            exp_annotations:
              summary: 'postgres on db1 is down'
              description: '10.0.0.31:9187 has not responded for two minutes, or the program that it monitors is down.'
              runbook_url: '/docs/runbooks.html#componentdown'
          - exp_labels: {host: 'lb1', instance: '10.0.0.11:8404', job: 'haproxy', severity: 'warning'}
            exp_annotations:
              summary: 'haproxy on lb1 is down'
              description: '10.0.0.11:8404 has not responded for two minutes, or the program that it monitors is down.'
              runbook_url: '/docs/runbooks.html#componentdown'
  - name: 'ComponentDown is silent: nodes and hosts have alerts of their own'
    interval: 1m
    input_series:
      - {series: 'up{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x12'}
      - {series: 'up{job="node", instance="10.0.0.31:9100", host="db1"}', values: '0x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: ComponentDown, exp_alerts: []}
  - name: 'PrometheusReloadFailed fires: it was refused'
    interval: 1m
    input_series:
      - {series: 'prometheus_config_last_reload_successful{job="prometheus", instance="10.0.0.51:9090", host="monitor1"}', values: '0x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: PrometheusReloadFailed
        exp_alerts:
          - exp_labels: {host: 'monitor1', instance: '10.0.0.51:9090', job: 'prometheus', severity: 'warning'}
            exp_annotations:
              summary: 'Prometheus has refused its new configuration'
              description: 'It continues with the previous one. For the error: promtool check config /etc/prometheus/prometheus.yml'
              runbook_url: '/docs/runbooks.html#prometheusreloadfailed'
  - name: 'PrometheusReloadFailed is silent: it was taken'
    interval: 1m
    input_series:
      - {series: 'prometheus_config_last_reload_successful{job="prometheus", instance="10.0.0.51:9090", host="monitor1"}', values: '1x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: PrometheusReloadFailed, exp_alerts: []}
  - name: 'PrometheusRulesFail fires: one that fails each time'
    interval: 1m
    input_series:
      - {series: 'prometheus_rule_evaluation_failures_total{job="prometheus", instance="10.0.0.51:9090", host="monitor1", rule_group="/etc/prometheus/custom.d/own.rules.yml;own"}', values: '0+1x22'}
    alert_rule_test:
      - eval_time: 20m
        alertname: PrometheusRulesFail
        exp_alerts:
          - exp_labels: {host: 'monitor1', instance: '10.0.0.51:9090', job: 'prometheus', rule_group: '/etc/prometheus/custom.d/own.rules.yml;own', severity: 'warning'}
            exp_annotations:
              summary: 'Prometheus on monitor1 cannot evaluate rules of /etc/prometheus/custom.d/own.rules.yml;own'
              description: 'Their alerts cannot fire. The page /rules of Prometheus shows the error. To check your own file: promtool check rules'
              runbook_url: '/docs/runbooks.html#prometheusrulesfail'
  - name: 'PrometheusRulesFail is silent: none'
    interval: 1m
    input_series:
      - {series: 'prometheus_rule_evaluation_failures_total{job="prometheus", instance="10.0.0.51:9090", host="monitor1", rule_group="/etc/prometheus/rules/hosts.rules.yml;hosts"}', values: '0x22'}
    alert_rule_test:
      - {eval_time: 20m, alertname: PrometheusRulesFail, exp_alerts: []}
  - name: 'PrometheusNoAlertmanager fires: there is none'
    interval: 1m
    input_series:
      - {series: 'prometheus_notifications_alertmanagers_discovered{job="prometheus", instance="10.0.0.51:9090", host="monitor1"}', values: '0x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: PrometheusNoAlertmanager
        exp_alerts:
          - exp_labels: {host: 'monitor1', instance: '10.0.0.51:9090', job: 'prometheus', severity: 'critical'}
            exp_annotations:
              summary: 'Prometheus has no Alertmanager'
              description: 'No alerts are sent. Check components.alertmanager in topology.yaml, and whether it is deployed.'
              runbook_url: '/docs/runbooks.html#prometheusnoalertmanager'
  - name: 'PrometheusNoAlertmanager is silent: there is one'
    interval: 1m
    input_series:
      - {series: 'prometheus_notifications_alertmanagers_discovered{job="prometheus", instance="10.0.0.51:9090", host="monitor1"}', values: '1x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: PrometheusNoAlertmanager, exp_alerts: []}
  - name: 'PrometheusNotificationsDropped fires: one each minute'
    interval: 1m
    input_series:
      - {series: 'prometheus_notifications_dropped_total{job="prometheus", instance="10.0.0.51:9090", host="monitor1"}', values: '0+1x22'}
      - {series: 'prometheus_notifications_sent_total{job="prometheus", instance="10.0.0.51:9090", host="monitor1"}', values: '0+1x22'}
      - {series: 'prometheus_notifications_errors_total{job="prometheus", instance="10.0.0.51:9090", host="monitor1"}', values: '0+1x22'}
    alert_rule_test:
      - eval_time: 20m
        alertname: PrometheusNotificationsDropped
        exp_alerts:
          - exp_labels: {host: 'monitor1', instance: '10.0.0.51:9090', job: 'prometheus', severity: 'critical'}
            exp_annotations:
              summary: 'Prometheus on monitor1 has dropped 10 alerts'
              description: 'Alertmanager does not respond, or is too slow. These alerts were not sent.'
              runbook_url: '/docs/runbooks.html#prometheusnotificationsdropped'
  - name: 'PrometheusNotificationsDropped is silent: two reloads of Prometheus'
    interval: 1m
    input_series:
      - {series: 'prometheus_notifications_dropped_total{job="prometheus", instance="10.0.0.51:9090", host="monitor1"}', values: '0x11 1x1 2x9'}
      - {series: 'prometheus_notifications_sent_total{job="prometheus", instance="10.0.0.51:9090", host="monitor1"}', values: '0+1x22'}
      - {series: 'prometheus_notifications_errors_total{job="prometheus", instance="10.0.0.51:9090", host="monitor1"}', values: '0x22'}
    alert_rule_test:
      - {eval_time: 20m, alertname: PrometheusNotificationsDropped, exp_alerts: []}
  - name: 'AlertmanagerReloadFailed fires: it was refused'
    interval: 1m
    input_series:
      - {series: 'alertmanager_config_last_reload_successful{job="alertmanager", instance="10.0.0.51:9093", host="monitor1"}', values: '0x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: AlertmanagerReloadFailed
        exp_alerts:
          - exp_labels: {host: 'monitor1', instance: '10.0.0.51:9093', job: 'alertmanager', severity: 'warning'}
            exp_annotations:
              summary: 'Alertmanager has refused its new configuration'
              description: 'It continues with the previous one. For the error: amtool check-config /etc/prometheus/alertmanager.yml'
              runbook_url: '/docs/runbooks.html#alertmanagerreloadfailed'
  - name: 'AlertmanagerReloadFailed is silent: it was taken'
    interval: 1m
    input_series:
      - {series: 'alertmanager_config_last_reload_successful{job="alertmanager", instance="10.0.0.51:9093", host="monitor1"}', values: '1x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: AlertmanagerReloadFailed, exp_alerts: []}
  - name: 'AlertmanagerNotificationsFail fires: e-mail fails'
    interval: 1m
    input_series:
      - {series: 'alertmanager_notifications_failed_total{job="alertmanager", instance="10.0.0.51:9093", host="monitor1", integration="email"}', values: '0+1x22'}
      - {series: 'alertmanager_notifications_failed_total{job="alertmanager", instance="10.0.0.51:9093", host="monitor1", integration="webhook"}', values: '0x22'}
    alert_rule_test:
      - eval_time: 20m
        alertname: AlertmanagerNotificationsFail
        exp_alerts:
          - exp_labels: {host: 'monitor1', instance: '10.0.0.51:9093', integration: 'email', job: 'alertmanager', severity: 'critical'}
            exp_annotations:
              summary: 'Alertmanager on monitor1 cannot send notifications with email'
              description: '15 notifications failed in 15 minutes. For the reason: journalctl -u prometheus-alertmanager'
              runbook_url: '/docs/runbooks.html#alertmanagernotificationsfail'
  - name: 'AlertmanagerNotificationsFail is silent: nothing fails'
    interval: 1m
    input_series:
      - {series: 'alertmanager_notifications_failed_total{job="alertmanager", instance="10.0.0.51:9093", host="monitor1", integration="email"}', values: '0x22'}
    alert_rule_test:
      - {eval_time: 20m, alertname: AlertmanagerNotificationsFail, exp_alerts: []}
