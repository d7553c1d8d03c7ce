name: Hosts
description: CPU, memory, disks and network of the hosts
jobs: node_uname_info
panels:
  - title: Hosts up
    description: "Share of the hosts whose exporter responds"
    type: gauge
    query: 'avg(up{$on, job="node"})'
    unit: percentunit
    max: 1
    warning: 1
    critical: 0.8
    width: 12
  - title: CPU
    description: "Usage"
    type: graph
    query: '1 - avg by (host) (rate(node_cpu_seconds_total{$on, mode="idle"}[$__rate_interval]))'
    legend: "{{host}}"
    unit: percentunit
  - title: Memory
    description: "Usage without caches"
    type: graph
    query: '1 - node_memory_MemAvailable_bytes{$on} / node_memory_MemTotal_bytes{$on}'
    legend: "{{host}}"
    unit: percentunit
  - title: Free disk space
    description: "On each file system"
    type: table
    query: 'min by (host, mountpoint) (node_filesystem_avail_bytes{$on, fstype!~"tmpfs|ramfs|overlay|squashfs|iso9660|fuse.*"} / node_filesystem_size_bytes{$on, fstype!~"tmpfs|ramfs|overlay|squashfs|iso9660|fuse.*"})'
    unit: percentunit
  - title: Disk
    description: "Usage"
    type: graph
    query: 'rate(node_disk_io_time_seconds_total{$on}[$__rate_interval])'
    legend: "{{host}} {{device}}"
    unit: percentunit
  - title: Network
    description: "Received and sent per second"
    type: graph
    queries:
      - query: 'sum by (host) (rate(node_network_receive_bytes_total{$on, device!="lo"}[$__rate_interval]))'
        legend: "{{host}} received"
      - query: 'sum by (host) (rate(node_network_transmit_bytes_total{$on, device!="lo"}[$__rate_interval]))'
        legend: "{{host}} sent"
    unit: Bps
  - title: Load
    description: "Average of the last five minutes"
    type: graph
    query: 'node_load5{$on}'
    legend: "{{host}}"
    unit: short
  - title: Clock offset
    description: "Difference from the clock of Prometheus, ahead or behind"
    type: graph
    query: 'abs(node_time_seconds{$on} - timestamp(node_time_seconds{$on}))'
    legend: "{{host}}"
    unit: s
  - title: File descriptors
    description: "Share of the limit"
    type: graph
    query: 'node_filefd_allocated{$on} / node_filefd_maximum{$on}'
    legend: "{{host}}"
    unit: percentunit
  - title: Time since the last maintenance
    description: "`config-center deploy maintenance run`"
    type: graph
    query: 'time() - config_center_maintenance_of_hosts_last_success_timestamp_seconds{$on}'
    legend: "{{host}}"
    unit: s
