# For `promtool test rules`: what makes each alert of monitoring/rules/maintenance.rules.yml fire, and what does not.
rule_files: [../../../monitoring/rules/maintenance.rules.yml]
evaluation_interval: 10m
tests:
  - name: 'ConfigCenterMaintenanceFails fires: it failed a day ago, and what went well was a week before'
    interval: 10m
    input_series:
      - {series: 'config_center_maintenance_failures_total{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x1007 1x1008'}
      - {series: 'config_center_maintenance_last_success_timestamp_seconds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x2016'}
    alert_rule_test:
      - eval_time: 8d
        alertname: ConfigCenterMaintenanceFails
        exp_alerts:
          - exp_labels: {job: 'config-center', instance: '10.0.0.21:8849', host: 'app1', severity: 'warning'}
            exp_annotations:
              summary: 'The maintenance of the data directory on app1 has failed'
              description: 'Possible causes include a corrupt index. The log of the node shows the reason.'
              runbook_url: '/docs/runbooks.html#configcentermaintenancefails'
  - name: 'ConfigCenterMaintenanceFails is silent: the next one went well'
    interval: 10m
    input_series:
      - {series: 'config_center_maintenance_failures_total{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x143 1x2016'}
      - {series: 'config_center_maintenance_last_success_timestamp_seconds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x1151 691200x1008'}
    alert_rule_test:
      - {eval_time: 8d1h, alertname: ConfigCenterMaintenanceFails, exp_alerts: []}
      - {eval_time: 10d3h, alertname: ConfigCenterMaintenanceFails, exp_alerts: []}
  - name: 'ConfigCenterHostNotMaintained fires: none for 36 days'
    interval: 10m
    input_series:
      - {series: 'config_center_maintenance_of_hosts_last_success_timestamp_seconds{job="node", instance="10.0.0.31:9100", host="db1"}', values: '0x5300'}
    alert_rule_test:
      - eval_time: 36d
        alertname: ConfigCenterHostNotMaintained
        exp_alerts:
          - exp_labels: {job: 'node', instance: '10.0.0.31:9100', host: 'db1', severity: 'warning'}
            exp_annotations:
              summary: 'The last maintenance of db1 was 36d 0h 0m 0s ago'
              description: 'Its security updates are not installed, and old files are not deleted.'
              runbook_url: '/docs/runbooks.html#configcenterhostnotmaintained'
  - name: 'ConfigCenterHostNotMaintained is silent: one a month ago'
    interval: 10m
    input_series:
      - {series: 'config_center_maintenance_of_hosts_last_success_timestamp_seconds{job="node", instance="10.0.0.31:9100", host="db1"}', values: '432000x5300'}
    alert_rule_test:
      - {eval_time: 36d, alertname: ConfigCenterHostNotMaintained, exp_alerts: []}
