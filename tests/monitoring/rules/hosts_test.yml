# For `promtool test rules`: what makes each alert of monitoring/rules/hosts.rules.yml fire, and what does not.
rule_files: [../../../monitoring/rules/hosts.rules.yml, ../../../monitoring/rules/recording.rules.yml]
evaluation_interval: 1m
tests:
  - name: 'HostDown fires: nothing on it answers'
    interval: 1m
    input_series:
      - {series: 'up{job="node", instance="10.0.0.31:9100", host="db1"}', values: '0x12'}
      - {series: 'up{job="postgres", instance="10.0.0.31:9187", host="db1", server="/var/run/postgresql:5432"}', values: '0x12'}
      - {series: 'up{job="prometheus", instance="10.0.0.51:9090", host="monitor1"}', values: '1x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: HostDown
        exp_alerts:
          - exp_labels: {host: 'db1', severity: 'critical'}
            exp_annotations:
              summary: 'The host db1 is down'
              description: 'No program on it has responded to Prometheus for a minute. Check the machine and its network.'
              runbook_url: '/docs/runbooks.html#hostdown'
  - name: 'HostDown is silent: only its exporter does not'
    interval: 1m
    input_series:
      - {series: 'up{job="node", instance="10.0.0.31:9100", host="db1"}', values: '0x12'}
      - {series: 'up{job="postgres", instance="10.0.0.31:9187", host="db1", server="/var/run/postgresql:5432"}', values: '1x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: HostDown, exp_alerts: []}
  - name: 'DiskNearlyFull fires: 5 % are free'
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/", fstype="ext4", device="/dev/vda1"}', values: '5x12'}
      - {series: 'node_filesystem_size_bytes{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/", fstype="ext4", device="/dev/vda1"}', values: '100x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: DiskNearlyFull
        exp_alerts:
          - exp_labels: {device: '/dev/vda1', fstype: 'ext4', host: 'db1', instance: '10.0.0.31:9100', job: 'node', mountpoint: '/', severity: 'warning'}
            exp_annotations:
              summary: '/ on db1 is nearly full'
              description: '5% of it is free. A node refuses changes below server.min_free_disk; PostgreSQL and Redis stop.'
              runbook_url: '/docs/runbooks.html#disknearlyfull'
  - name: 'DiskNearlyFull is silent: half is free; what is in memory is full'
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/", fstype="ext4", device="/dev/vda1"}', values: '50x12'}
      - {series: 'node_filesystem_size_bytes{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/", fstype="ext4", device="/dev/vda1"}', values: '100x12'}
      - {series: 'node_filesystem_avail_bytes{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/run", fstype="tmpfs", device="tmpfs"}', values: '0x12'}
      - {series: 'node_filesystem_size_bytes{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/run", fstype="tmpfs", device="tmpfs"}', values: '100x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: DiskNearlyFull, exp_alerts: []}
  - name: 'DiskFillingUp fires: 3 % of it an hour'
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/", fstype="ext4", device="/dev/vda1"}', values: '50000-50x482'}
      - {series: 'node_filesystem_size_bytes{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/", fstype="ext4", device="/dev/vda1"}', values: '100000x482'}
    alert_rule_test:
      - eval_time: 8h
        alertname: DiskFillingUp
        exp_alerts:
          - exp_labels: {device: '/dev/vda1', fstype: 'ext4', host: 'db1', instance: '10.0.0.31:9100', job: 'node', mountpoint: '/', severity: 'warning'}
            exp_annotations:
              summary: '/ on db1 will be full within a day'
              description: 'This assumes the growth of the last six hours. For large directories: du -xh --max-depth=2 / | sort -h | tail'
              runbook_url: '/docs/runbooks.html#diskfillingup'
  - name: 'DiskFillingUp is silent: 1 % of it a day; as fast, and much is free'
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/", fstype="ext4", device="/dev/vda1"}', values: '30000-0.7x482'}
      - {series: 'node_filesystem_size_bytes{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/", fstype="ext4", device="/dev/vda1"}', values: '100000x482'}
      - {series: 'node_filesystem_avail_bytes{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/srv", fstype="ext4", device="/dev/vda1"}', values: '90000-50x482'}
      - {series: 'node_filesystem_size_bytes{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/srv", fstype="ext4", device="/dev/vda1"}', values: '100000x482'}
    alert_rule_test:
      - {eval_time: 8h, alertname: DiskFillingUp, exp_alerts: []}
  - name: 'DiskOutOfFiles fires: 2 % are free'
    interval: 1m
    input_series:
      - {series: 'node_filesystem_files_free{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/", fstype="ext4", device="/dev/vda1"}', values: '2x12'}
      - {series: 'node_filesystem_files{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/", fstype="ext4", device="/dev/vda1"}', values: '100x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: DiskOutOfFiles
        exp_alerts:
          - exp_labels: {device: '/dev/vda1', fstype: 'ext4', host: 'db1', instance: '10.0.0.31:9100', job: 'node', mountpoint: '/', severity: 'warning'}
            exp_annotations:
              summary: '/ on db1 is running out of inodes'
              description: '2% of its inodes are free. A program creates very many small files.'
              runbook_url: '/docs/runbooks.html#diskoutoffiles'
  - name: 'DiskOutOfFiles is silent: half are free; a file system that does not count'
    interval: 1m
    input_series:
      - {series: 'node_filesystem_files_free{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/", fstype="ext4", device="/dev/vda1"}', values: '50x12'}
      - {series: 'node_filesystem_files{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/", fstype="ext4", device="/dev/vda1"}', values: '100x12'}
      - {series: 'node_filesystem_files_free{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/srv", fstype="ext4", device="/dev/vda1"}', values: '0x12'}
      - {series: 'node_filesystem_files{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/srv", fstype="ext4", device="/dev/vda1"}', values: '0x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: DiskOutOfFiles, exp_alerts: []}
  - name: 'DiskReadOnly fires: also after more than ten minutes'
    interval: 1m
    input_series:
      - {series: 'node_filesystem_readonly{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/", fstype="ext4", device="/dev/vda1"}', values: '0x15 1x20'}
    alert_rule_test:
      - eval_time: 30m
        alertname: DiskReadOnly
        exp_alerts:
          - exp_labels: {device: '/dev/vda1', fstype: 'ext4', host: 'db1', instance: '10.0.0.31:9100', job: 'node', mountpoint: '/', severity: 'critical'}
            exp_annotations:
              summary: '/ on db1 has become read-only'
              description: 'The system does this when a disk fails. On the host: dmesg | tail -50'
              runbook_url: '/docs/runbooks.html#diskreadonly'
  - name: 'DiskReadOnly is silent: it always was'
    interval: 1m
    input_series:
      - {series: 'node_filesystem_readonly{job="node", instance="10.0.0.31:9100", host="db1", mountpoint="/", fstype="ext4", device="/dev/vda1"}', values: '1x20'}
    alert_rule_test:
      - {eval_time: 18m, alertname: DiskReadOnly, exp_alerts: []}
  - name: 'HostMemoryLow fires: 95 % are used'
    interval: 1m
    input_series:
      - {series: 'node_memory_MemAvailable_bytes{job="node", instance="10.0.0.31:9100", host="db1"}', values: '5x22'}
      - {series: 'node_memory_MemTotal_bytes{job="node", instance="10.0.0.31:9100", host="db1"}', values: '100x22'}
    alert_rule_test:
      - eval_time: 20m
        alertname: HostMemoryLow
        exp_alerts:
          - exp_labels: {host: 'db1', instance: '10.0.0.31:9100', job: 'node', severity: 'warning'}
            exp_annotations:
              summary: '95% of the memory of db1 is in use'
              description: 'When no memory is left, the system kills a process. For the largest ones: ps aux --sort=-rss | head'
              runbook_url: '/docs/runbooks.html#hostmemorylow'
  - name: 'HostMemoryLow is silent: half is'
    interval: 1m
    input_series:
      - {series: 'node_memory_MemAvailable_bytes{job="node", instance="10.0.0.31:9100", host="db1"}', values: '50x22'}
      - {series: 'node_memory_MemTotal_bytes{job="node", instance="10.0.0.31:9100", host="db1"}', values: '100x22'}
    alert_rule_test:
      - {eval_time: 20m, alertname: HostMemoryLow, exp_alerts: []}
  - name: 'HostBusy fires: 3 seconds of a minute are idle'
    interval: 1m
    input_series:
      - {series: 'node_cpu_seconds_total{job="node", instance="10.0.0.31:9100", host="db1", cpu="0", mode="idle"}', values: '0+3x32'}
    alert_rule_test:
      - eval_time: 30m
        alertname: HostBusy
        exp_alerts:
          - exp_labels: {host: 'db1', instance: '10.0.0.31:9100', job: 'node', severity: 'warning'}
            exp_annotations:
              summary: 'The CPUs of db1 are 95% busy'
              description: 'Requests, elections and writes are delayed. For the process: top'
              runbook_url: '/docs/runbooks.html#hostbusy'
  - name: 'HostBusy is silent: one of two CPUs is idle'
    interval: 1m
    input_series:
      - {series: 'node_cpu_seconds_total{job="node", instance="10.0.0.31:9100", host="db1", cpu="0", mode="idle"}', values: '0+3x32'}
      - {series: 'node_cpu_seconds_total{job="node", instance="10.0.0.31:9100", host="db1", cpu="1", mode="idle"}', values: '0+60x32'}
    alert_rule_test:
      - {eval_time: 30m, alertname: HostBusy, exp_alerts: []}
  - name: 'HostFileDescriptorsNearLimit fires: nine of ten'
    interval: 1m
    input_series:
      - {series: 'node_filefd_allocated{job="node", instance="10.0.0.31:9100", host="db1"}', values: '90x12'}
      - {series: 'node_filefd_maximum{job="node", instance="10.0.0.31:9100", host="db1"}', values: '100x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: HostFileDescriptorsNearLimit
        exp_alerts:
          - exp_labels: {host: 'db1', instance: '10.0.0.31:9100', job: 'node', severity: 'warning'}
            exp_annotations:
              summary: 'db1 uses 90% of its file descriptors'
              description: 'At the limit, no program on it can open files or connections. Find the process with the most files, and restart it.'
              runbook_url: '/docs/runbooks.html#hostfiledescriptorsnearlimit'
  - name: 'HostFileDescriptorsNearLimit is silent: half of them'
    interval: 1m
    input_series:
      - {series: 'node_filefd_allocated{job="node", instance="10.0.0.31:9100", host="db1"}', values: '50x12'}
      - {series: 'node_filefd_maximum{job="node", instance="10.0.0.31:9100", host="db1"}', values: '100x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: HostFileDescriptorsNearLimit, exp_alerts: []}
  - name: 'HostClockSkewed fires: a minute late'
    interval: 1m
    input_series:
      - {series: 'node_time_seconds{job="node", instance="10.0.0.31:9100", host="db1"}', values: '-60+60x22'}
    alert_rule_test:
      - eval_time: 20m
        alertname: HostClockSkewed
        exp_alerts:
          - exp_labels: {host: 'db1', instance: '10.0.0.31:9100', job: 'node', severity: 'warning'}
            exp_annotations:
              summary: 'The clock of db1 is 1m 0s off'
              description: 'This is the difference from the clock of Prometheus. Tokens expire at wrong times, and the audit log contains wrong times. On the host: timedatectl'
              runbook_url: '/docs/runbooks.html#hostclockskewed'
  - name: 'HostClockSkewed is silent: a second'
    interval: 1m
    input_series:
      - {series: 'node_time_seconds{job="node", instance="10.0.0.31:9100", host="db1"}', values: '1+60x22'}
    alert_rule_test:
      - {eval_time: 20m, alertname: HostClockSkewed, exp_alerts: []}
  - name: 'HostClockNotSynchronised fires: no time service'
    interval: 1m
    input_series:
      - {series: 'node_timex_sync_status{job="node", instance="10.0.0.31:9100", host="db1"}', values: '0x42'}
      - {series: 'node_timex_maxerror_seconds{job="node", instance="10.0.0.31:9100", host="db1"}', values: '16x42'}
    alert_rule_test:
      - eval_time: 40m
        alertname: HostClockNotSynchronised
        exp_alerts:
          - exp_labels: {host: 'db1', instance: '10.0.0.31:9100', job: 'node', severity: 'warning'}
            exp_annotations:
              summary: 'The clock of db1 is not synchronised'
              description: 'It will drift. On the host: timedatectl'
              runbook_url: '/docs/runbooks.html#hostclocknotsynchronised'
  - name: 'HostClockNotSynchronised is silent: synchronised a while ago'
    interval: 1m
    input_series:
      - {series: 'node_timex_sync_status{job="node", instance="10.0.0.31:9100", host="db1"}', values: '0x5 1 0x42'}
      - {series: 'node_timex_maxerror_seconds{job="node", instance="10.0.0.31:9100", host="db1"}', values: '0.5x42'}
    alert_rule_test:
      - {eval_time: 40m, alertname: HostClockNotSynchronised, exp_alerts: []}
