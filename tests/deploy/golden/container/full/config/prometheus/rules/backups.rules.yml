# Alerting rules for scheduled backups. Written by config-center deploy: add your own rules in
# /etc/prometheus/custom.d. Each alert has its page in docs/runbooks.
groups:
  - name: backups
    rules:
      - alert: ConfigCenterBackupTooOld
        # Without any backup, measured from the start of the nodes.
        expr: >-
          time() - (max by (job) (config_center_backup_last_success_timestamp_seconds)
            or max by (job) (process_start_time_seconds and on (job, instance) config_center_backup_success_total))
            > 26 * 3600
        for: 30m
        labels:
          severity: critical
        annotations:
          summary: "The last backup is {{ $value | humanizeDuration }} old"
          description: "Later changes exist only on the nodes. The log of the leader shows the reason: journalctl -u config-center"
          runbook: docs/runbooks/ConfigCenterBackupTooOld.md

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
          runbook: docs/runbooks/ConfigCenterBackupFails.md

      - alert: ConfigCenterBackupNotVerified
        expr: >-
          time() - (max by (job) (config_center_backup_last_verified_timestamp_seconds)
            or max by (job) (process_start_time_seconds and on (job, instance) config_center_backup_success_total))
            > 8 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "No backup has been verified for {{ $value | humanizeDuration }}"
          description: "It is unknown whether the backups can be restored."
          runbook: docs/runbooks/ConfigCenterBackupNotVerified.md
