# Alerting rules for the hosts. Written by config-center deploy: add your own rules in
# /etc/prometheus/custom.d.
groups:
  - name: hosts
    rules:
      - alert: HostDown
        # A Sentinel can be queried through the exporter of another host, so its `up` says nothing about its own host.
        expr: max by (host) (up{job!="sentinel"}) == 0 and on (host) up{job="node"}
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The host {{ $labels.host }} is down"
          description: "No program on it has responded to Prometheus for a minute. Check the machine and its network."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#hostdown"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#hostdown"

      - alert: DiskNearlyFull
        expr: >-
          node_filesystem_avail_bytes{fstype!~"tmpfs|ramfs|overlay|squashfs|iso9660|fuse.*"} / node_filesystem_size_bytes < 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.mountpoint }} on {{ $labels.host }} is nearly full"
          description: "{{ $value | humanizePercentage }} of it is free. A node refuses changes below server.min_free_disk; PostgreSQL and Redis stop."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#disknearlyfull"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#disknearlyfull"

      - alert: DiskFillingUp
        expr: >-
          predict_linear(node_filesystem_avail_bytes{fstype!~"tmpfs|ramfs|overlay|squashfs|iso9660|fuse.*"}[6h], 86400) < 0
            and node_filesystem_avail_bytes{fstype!~"tmpfs|ramfs|overlay|squashfs|iso9660|fuse.*"} / node_filesystem_size_bytes < 0.4
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.mountpoint }} on {{ $labels.host }} will be full within a day"
          description: "This assumes the growth of the last six hours. For large directories: du -xh --max-depth=2 {{ $labels.mountpoint }} | sort -h | tail"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#diskfillingup"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#diskfillingup"

      - alert: DiskOutOfFiles
        expr: >-
          node_filesystem_files_free{fstype!~"tmpfs|ramfs|overlay|squashfs|iso9660|fuse.*"} / (node_filesystem_files > 0) < 0.05
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.mountpoint }} on {{ $labels.host }} is running out of inodes"
          description: "{{ $value | humanizePercentage }} of its inodes are free. A program creates very many small files."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#diskoutoffiles"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#diskoutoffiles"

      - alert: DiskReadOnly
        expr: >-
          node_filesystem_readonly{fstype!~"tmpfs|ramfs|overlay|squashfs|iso9660|fuse.*"} == 1
            and min_over_time(node_filesystem_readonly[1d]) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.mountpoint }} on {{ $labels.host }} has become read-only"
          description: "The system does this when a disk fails. On the host: dmesg | tail -50"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#diskreadonly"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#diskreadonly"

      - alert: HostMemoryLow
        expr: instance:node_memory_used:ratio > 0.9
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of the memory of {{ $labels.host }} is in use"
          description: "When no memory is left, the system kills a process. For the largest ones: ps aux --sort=-rss | head"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#hostmemorylow"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#hostmemorylow"

      - alert: HostBusy
        expr: instance:node_cpu_busy:ratio_rate5m > 0.9
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The CPUs of {{ $labels.host }} are {{ $value | humanizePercentage }} busy"
          description: "Requests, elections and writes are delayed. For the process: top"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#hostbusy"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#hostbusy"

      - alert: HostFileDescriptorsNearLimit
        expr: node_filefd_allocated / node_filefd_maximum > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.host }} uses {{ $value | humanizePercentage }} of its file descriptors"
          description: "At the limit, no program on it can open files or connections. Find the process with the most files, and restart it."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#hostfiledescriptorsnearlimit"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#hostfiledescriptorsnearlimit"

      - alert: HostClockSkewed
        expr: abs(node_time_seconds - timestamp(node_time_seconds)) > 2
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The clock of {{ $labels.host }} is {{ $value | humanizeDuration }} off"
          description: "This is the difference from the clock of Prometheus. Tokens expire at wrong times, and the audit log contains wrong times. On the host: timedatectl"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#hostclockskewed"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#hostclockskewed"

      - alert: HostClockNotSynchronised
        expr: min_over_time(node_timex_sync_status[15m]) == 0 and node_timex_maxerror_seconds >= 16
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The clock of {{ $labels.host }} is not synchronised"
          description: "It will drift. On the host: timedatectl"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#hostclocknotsynchronised"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#hostclocknotsynchronised"
