# For `promtool test rules`: what makes each alert of monitoring/rules/backups.rules.yml fire, and what does not.
rule_files: [../../../monitoring/rules/backups.rules.yml]
evaluation_interval: 10m
tests:
  - name: 'ConfigCenterBackupTooOld fires: none since 27 hours; the leader says so, and another node was never one'
    interval: 10m
    input_series:
      - {series: 'config_center_backup_last_success_timestamp_seconds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '3600x175'}
      - {series: 'config_center_backup_success_total{job="config-center", instance="10.0.0.22:8849", host="app2"}', values: '0x175'}
    alert_rule_test:
      - eval_time: 29h
        alertname: ConfigCenterBackupTooOld
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'critical'}
            exp_annotations:
              summary: 'The last backup is 1d 4h 0m 0s old'
              description: 'Later changes exist only on the nodes. The log of the leader shows the reason: journalctl -u config-center'
              runbook_url: '/docs/runbooks.html#configcenterbackuptooold'
  - name: 'ConfigCenterBackupTooOld is silent: one each day'
    interval: 10m
    input_series:
      - {series: 'config_center_backup_last_success_timestamp_seconds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '3600x144 90000x175'}
      - {series: 'config_center_backup_success_total{job="config-center", instance="10.0.0.22:8849", host="app2"}', values: '0x175'}
    alert_rule_test:
      - {eval_time: 29h, alertname: ConfigCenterBackupTooOld, exp_alerts: []}
  - name: 'ConfigCenterBackupTooOld is silent: none yet, of a node that was started three hours ago'
    interval: 10m
    input_series:
      - {series: 'config_center_backup_success_total{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x175'}
      - {series: 'process_start_time_seconds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '93600x175'}
    alert_rule_test:
      - {eval_time: 29h, alertname: ConfigCenterBackupTooOld, exp_alerts: []}
  - name: 'ConfigCenterBackupFails fires: the last one failed'
    interval: 10m
    input_series:
      - {series: 'config_center_backup_failures_total{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x6 1x13'}
      - {series: 'config_center_backup_last_attempt_timestamp_seconds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '_x7 3600x13'}
      - {series: 'config_center_backup_success_total{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x13'}
    alert_rule_test:
      - eval_time: 2h
        alertname: ConfigCenterBackupFails
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'The last backup failed'
              description: 'Failed backups within a day: 1. Check the free space at the destination, and the permission to write there.'
              runbook_url: '/docs/runbooks.html#configcenterbackupfails'
  - name: 'ConfigCenterBackupFails is silent: the next one succeeded'
    interval: 10m
    input_series:
      - {series: 'config_center_backup_failures_total{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x6 1x13'}
      - {series: 'config_center_backup_last_attempt_timestamp_seconds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '_x7 3600x3 5400x13'}
      - {series: 'config_center_backup_last_success_timestamp_seconds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '_x10 5400x13'}
    alert_rule_test:
      - {eval_time: 2h, alertname: ConfigCenterBackupFails, exp_alerts: []}
  - name: 'ConfigCenterBackupNotRestorable fires after a failed trial restore, until there is a newer backup'
    interval: 10m
    input_series:
      - {series: 'config_center_backup_last_restore_failure_timestamp_seconds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '100x6'}
      - {series: 'config_center_backup_last_success_timestamp_seconds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '90x3 2400x3'}
    alert_rule_test:
      - eval_time: 20m
        alertname: ConfigCenterBackupNotRestorable
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'critical'}
            exp_annotations:
              summary: 'The trial restore of the last backup failed'
              description: 'The log of the leader shows the reason: journalctl -u config-center'
              runbook_url: '/docs/runbooks.html#configcenterbackupnotrestorable'
      - {eval_time: 50m, alertname: ConfigCenterBackupNotRestorable, exp_alerts: []}
  - name: 'ConfigCenterBackupNotVerified fires: none for nine days'
    interval: 10m
    input_series:
      - {series: 'config_center_backup_success_total{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x1297'}
      - {series: 'process_start_time_seconds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x1297'}
    alert_rule_test:
      - eval_time: 216h
        alertname: ConfigCenterBackupNotVerified
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'No backup has been verified for 9d 0h 0m 0s'
              description: 'It is unknown whether the backups can be restored.'
              runbook_url: '/docs/runbooks.html#configcenterbackupnotverified'
  - name: 'ConfigCenterBackupNotVerified is silent: one a week ago'
    interval: 10m
    input_series:
      - {series: 'config_center_backup_last_verified_timestamp_seconds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '172800x1297'}
    alert_rule_test:
      - {eval_time: 216h, alertname: ConfigCenterBackupNotVerified, exp_alerts: []}
