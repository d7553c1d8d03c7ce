# Alerting rules for scheduled backups. Written by config-center deploy: add your own rules in
# /etc/prometheus/custom.d.
groups:
  - name: backups
    rules:
      - record: schedule:config_center_backup_interval_seconds:max
        # The longest time between two backups, from backup.schedule in topology.yaml.
        expr: vector(86400)

      - alert: ConfigCenterBackupTooOld
        # Without any backup, measured from the start of the oldest node.
        expr: >-
          time() - (max by (job) (config_center_backup_last_success_timestamp_seconds)
            or min by (job) (process_start_time_seconds and on (job, instance) config_center_backup_success_total))
            > scalar(schedule:config_center_backup_interval_seconds:max) + 2 * 3600
        for: 30m
        labels:
          severity: critical
        annotations:
          summary: "The last backup is {{ $value | humanizeDuration }} old"
          description: "Later changes exist only on the nodes. The log of the leader shows the reason: journalctl -u config-center"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterbackuptooold"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#configcenterbackuptooold"

      - alert: ConfigCenterBackupFails
        expr: >-
          sum by (job) (increase(config_center_backup_failures_total[1d])) > 0 and max by (job) (config_center_backup_last_attempt_timestamp_seconds)
            unless max by (job) (config_center_backup_last_success_timestamp_seconds) >= max by (job) (config_center_backup_last_attempt_timestamp_seconds)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The last backup failed"
          description: "Failed backups within a day: {{ $value | humanize }}. Check the free space at the destination, and the permission to write there."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterbackupfails"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#configcenterbackupfails"

      - alert: ConfigCenterBackupNotRestorable
        expr: >-
          max by (job) (config_center_backup_last_restore_failure_timestamp_seconds)
            >= max by (job) (config_center_backup_last_success_timestamp_seconds)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The trial restore of the last backup failed"
          description: "The log of the leader shows the reason: journalctl -u config-center"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterbackupnotrestorable"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#configcenterbackupnotrestorable"

      - alert: ConfigCenterBackupNotVerified
        expr: >-
          time() - (max by (job) (config_center_backup_last_verified_timestamp_seconds)
            or min by (job) (process_start_time_seconds and on (job, instance) config_center_backup_success_total))
            > scalar(schedule:config_center_backup_interval_seconds:max) + 7 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "No backup has been verified for {{ $value | humanizeDuration }}"
          description: "It is unknown whether the backups can be restored."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterbackupnotverified"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#configcenterbackupnotverified"
