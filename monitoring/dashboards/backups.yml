name: Backups
description: Age, verification and size of backups. Nodes without scheduled backups have no data.
jobs: config_center_info
panels:
  - title: Latest backup succeeded
    description: "0 after a failed backup or trial restore, until the next success; unknown before the first backup"
    type: gauge
    query: '0 * (sum(increase(config_center_backup_failures_total{$on}[1d])) > 0 and max(config_center_backup_last_attempt_timestamp_seconds{$on}) unless max(config_center_backup_last_success_timestamp_seconds{$on}) >= max(config_center_backup_last_attempt_timestamp_seconds{$on})) or 0 * (max(config_center_backup_last_restore_failure_timestamp_seconds{$on}) >= max(config_center_backup_last_success_timestamp_seconds{$on})) or 1 + 0 * (max(config_center_backup_last_success_timestamp_seconds{$on}) > 0)'
    unit: percentunit
    max: 1
    warning: 1
    critical: 0.5
    width: 24
  - title: Age of the latest backup
    description: "Of all nodes; empty before the first backup. It should stay below the interval"
    type: graph
    queries:
      - query: 'time() - (max(config_center_backup_last_success_timestamp_seconds{$on}) > 0)'
        legend: "age"
      - query: 'schedule:config_center_backup_interval_seconds:max'
        legend: "longest interval of the schedule"
    unit: s
  - title: Time since the latest verification
    description: "Empty before the first verification"
    type: graph
    query: 'time() - (max(config_center_backup_last_verified_timestamp_seconds{$on}) > 0)'
    legend: "age"
    unit: s
  - title: Backup size
    description: "Latest backup of each node"
    type: graph
    query: 'config_center_backup_last_bytes{$on} > 0'
    legend: "{{host}}"
    unit: bytes
  - title: Backup duration
    description: "Latest backup of each node, including verification"
    type: graph
    query: 'config_center_backup_last_duration_seconds{$on} > 0'
    legend: "{{host}}"
    unit: s
  - title: Successful and failed backups
    description: "Within a day"
    type: graph
    queries:
      - query: 'sum(increase(config_center_backup_success_total{$on}[1d]))'
        legend: "successful"
      - query: 'sum(increase(config_center_backup_failures_total{$on}[1d]))'
        legend: "failed"
    unit: short
