name: Database and cache
description: The archive in PostgreSQL, the copy in Redis, and their servers
jobs: up
panels:
  - title: Archive available
    description: "Share of the running nodes that can use the archive"
    type: gauge
    query: 'avg(config_center_archive_up{$on})'
    unit: percentunit
    max: 1
    warning: 1
    critical: 0.5
  - title: Copy in Redis updated
    description: "Share of the running nodes for which the copy is being updated"
    type: gauge
    query: 'avg(config_center_edge_up{$on})'
    unit: percentunit
    max: 1
    warning: 1
    critical: 0.5
  - title: PostgreSQL servers up
    description: "Share of all servers"
    type: gauge
    query: 'avg(pg_up{$on} or up{$on, job="postgres"})'
    unit: percentunit
    max: 1
    warning: 1
    critical: 0.5
  - title: Redis servers up
    description: "Share of all servers"
    type: gauge
    query: 'avg(redis_up{$on, job="redis"} or up{$on, job="redis"})'
    unit: percentunit
    max: 1
    warning: 1
    critical: 0.5
  - title: Archive lag
    description: "Age of the oldest missing change; a gap if it is unknown"
    type: graph
    query: 'max(config_center_archive_lag_seconds{$on}) > 0 or (max(config_center_archive_lag_seconds{$on}) and min(config_center_archive_up{$on}) == 1)'
    legend: "archive"
    unit: s
  - title: Lag of the copy in Redis
    description: "Age of the oldest missing release; a gap if it is unknown"
    type: graph
    query: 'max(config_center_edge_lag_seconds{$on}) > 0 or (max(config_center_edge_lag_seconds{$on}) and min(config_center_edge_up{$on}) == 1)'
    legend: "Redis copy"
    unit: s
  - title: PostgreSQL
    description: "0: primary, 1: replica"
    type: table
    query: 'pg_settings_in_hot_standby{$on}'
    unit: short
  - title: Replication lag of PostgreSQL
    description: "Bytes of the log that the replicas have not applied"
    type: graph
    query: 'pg_stat_replication_pg_wal_lsn_diff{$on}'
    legend: "{{application_name}}"
    unit: bytes
  - title: Connections to PostgreSQL
    description: "Share of the limit"
    type: graph
    query: 'sum by (host) (pg_stat_activity_count{$on}) / max by (host) (pg_settings_max_connections{$on})'
    legend: "{{host}}"
    unit: percentunit
  - title: Database size
    description: "On each server"
    type: graph
    query: 'pg_database_size_bytes{$on, datname!~"template.*|postgres"}'
    legend: "{{host}} {{datname}}"
    unit: bytes
  - title: Redis
    description: "Role of each server"
    type: table
    query: 'redis_instance_info{$on, role!=""}'
    unit: short
  - title: Memory of Redis
    description: "Share of the limit"
    type: graph
    query: 'redis_memory_used_bytes{$on} / (redis_memory_max_bytes{$on} > 0)'
    legend: "{{host}}"
    unit: percentunit
  - title: Redis hit rate
    description: "Share of requested keys that exist"
    type: graph
    query: 'rate(redis_keyspace_hits_total{$on}[$__rate_interval]) / (rate(redis_keyspace_hits_total{$on}[$__rate_interval]) + rate(redis_keyspace_misses_total{$on}[$__rate_interval]))'
    legend: "{{host}}"
    unit: percentunit
  - title: Sentinels with a quorum
    description: "Share of all Sentinels that can start a failover"
    type: gauge
    query: 'avg(max by (instance) (redis_sentinel_master_ckquorum_status{$on}) or 0 * max by (instance) (up{$on, job="sentinel"}))'
    unit: percentunit
    max: 1
    warning: 1
    critical: 0.5
