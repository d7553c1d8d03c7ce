name: Nodes and Raft
description: Leader, replication, and resources of the nodes
jobs: config_center_info
panels:
  - title: Nodes
    description: "Version and number of each node"
    type: table
    query: 'config_center_info{$on}'
    unit: short
  - title: Leader
    description: "1 for the leader"
    type: graph
    query: 'config_center_raft_role{$on, role="leader"}'
    legend: "{{host}}"
    unit: bool
  - title: Term
    description: "Increases with each election"
    type: graph
    query: 'config_center_raft_term{$on}'
    legend: "{{host}}"
    unit: short
  - title: Replication lag
    description: "Log entries that each node lacks, as seen by the leader; a gap if it is unknown"
    type: graph
    query: 'config_center_raft_peer_lag{$on} > 0 or (config_center_raft_peer_lag{$on} and config_center_raft_peer_reachable{$on} == 1)'
    legend: "node {{peer}}"
    unit: short
  - title: Commit latency
    description: "From the proposal of a change until it is served"
    type: heatmap
    query: 'sum by (le) (increase(config_center_commit_duration_seconds_bucket{$on}[$__rate_interval]))'
    unit: s
  - title: Log write latency
    description: "Until the data is on disk, 99th percentile"
    type: graph
    query: 'histogram_quantile(0.99, sum by (host, le) (rate(config_center_log_write_duration_seconds_bucket{$on}[$__rate_interval])))'
    legend: "{{host}}"
    unit: s
  - title: Oldest unfinished work
    description: "The age of a write to the log, an apply or a commit that has not ended; it grows while a disk hangs"
    type: graph
    query: 'config_center_oldest_work_seconds{$on}'
    legend: "{{host}} {{kind}}"
    unit: s
  - title: Nodes that do not keep up
    description: "1 while a node is stalled, much slower than the others, or left behind and therefore not ready"
    type: graph
    queries:
      - query: 'config_center_stalled{$on}'
        legend: "{{host}} stalled"
      - query: 'config_center_slow{$on}'
        legend: "{{host}} slow"
      - query: 'config_center_left_behind{$on}'
        legend: "{{host}} left behind"
    unit: short
  - title: Changes
    description: "Proposed per second, and failed ones"
    type: graph
    queries:
      - query: 'sum by (host) (rate(config_center_proposals_total{$on}[$__rate_interval]))'
        legend: "{{host}}"
      - query: 'sum by (host) (rate(config_center_proposals_failed_total{$on}[$__rate_interval]))'
        legend: "{{host}} failed"
    unit: ops
  - title: Pending changes
    description: "Proposed and not committed yet"
    type: graph
    query: 'config_center_proposals_pending{$on}'
    legend: "{{host}}"
    unit: short
  - title: Disk usage
    description: "Log with snapshots, and state"
    type: graph
    queries:
      - query: 'config_center_log_bytes{$on}'
        legend: "{{host}} log"
      - query: 'config_center_state_bytes{$on}'
        legend: "{{host}} state"
    unit: bytes
  - title: Free disk space
    description: "On the file system with the data. Below the minimum, a node refuses changes"
    type: graph
    queries:
      - query: 'config_center_disk_free_bytes{$on}'
        legend: "{{host}}"
      - query: 'max(config_center_disk_free_min_bytes{$on})'
        legend: "minimum"
    unit: bytes
  - title: Nodes with enough disk space
    description: "Share of the running nodes with at least twice the minimum"
    type: gauge
    query: 'avg(config_center_disk_free_bytes{$on} >= bool 2 * config_center_disk_free_min_bytes{$on})'
    unit: percentunit
    max: 1
    warning: 1
    critical: 0.67
    width: 12
  - title: Memory
    description: "Resident memory"
    type: graph
    query: 'process_resident_memory_bytes{$on}'
    legend: "{{host}}"
    unit: bytes
  - title: CPU
    description: "Cores in use"
    type: graph
    query: 'rate(process_cpu_seconds_total{$on}[$__rate_interval])'
    legend: "{{host}}"
    unit: short
