# Alerting rules for the archive in PostgreSQL and the edge copy in Redis. Written by config-center deploy: add your own rules in
# /etc/prometheus/custom.d.
groups:
  - name: archive
    rules:
      - alert: ConfigCenterArchiveDown
        # A node without a leader has an alert of its own.
        expr: >-
          count by (job) (config_center_archive_up == 0 unless config_center_raft_has_leader == 0)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The archive in PostgreSQL is unavailable"
          description: "Nodes that report this: {{ $value }}. They keep all changes that the archive does not have. For the reason: config-center cluster archive status"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterarchivedown"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterarchivedown"

      - alert: ConfigCenterArchiveBehind
        expr: max by (job) (config_center_archive_lag_seconds unless config_center_raft_has_leader == 0) > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The archive in PostgreSQL is {{ $value | humanizeDuration }} behind"
          description: "Nothing is lost: the nodes keep all data that the archive does not have. For the reason: config-center cluster archive status"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterarchivebehind"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterarchivebehind"

      - alert: ConfigCenterArchiveWentBack
        expr: sum by (job) (increase(config_center_archive_went_back_total[1h])) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "PostgreSQL has lost changes of the archive"
          description: "The nodes have written their own data again. This happens if a replica becomes the primary before it has received everything."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterarchivewentback"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterarchivewentback"

      - alert: PostgresNoPrimary
        # Also if no server responds. If an exporter is down and the archive is written, there is a primary.
        expr: >-
          count by (job) (up{job="postgres"} or pg_up)
            unless on (job) pg_settings_in_hot_standby == 0
            unless on (job) (up == 0 and on () (config_center_archive_up == 1 and config_center_archive_writing == 1))
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "PostgreSQL has no primary"
          description: "The primary is down, or all servers are, so the archive cannot be written: config-center deploy verify --component database"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#postgresnoprimary"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#postgresnoprimary"

      - alert: PostgresTwoPrimaries
        expr: count by (job) (pg_settings_in_hot_standby == 0 unless on (job, instance) (up == 0 or pg_up == 0)) > 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "PostgreSQL has {{ $value }} primaries"
          description: "After a failover, the old primary has started as a primary. Nodes can write to both: stop the wrong one."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#postgrestwoprimaries"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#postgrestwoprimaries"

      - alert: PostgresReplicaDetached
        # Without a primary, the replicas are not at fault.
        expr: >-
          count by (job) (pg_settings_in_hot_standby == 1)
            - (count by (job) (pg_stat_replication_pg_wal_lsn_diff{state="streaming"}) or 0 * count by (job) (pg_settings_in_hot_standby)) > 0
            and on (job) pg_settings_in_hot_standby == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Replicas of PostgreSQL without replication: {{ $value }}"
          description: "They are running, but the primary does not stream to them, so their data is outdated. Their logs show the reason."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#postgresreplicadetached"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#postgresreplicadetached"

      - alert: PostgresReplicationBehind
        expr: max by (job, application_name) (pg_stat_replication_pg_wal_lsn_diff) > 64 * 1024 * 1024
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The replica {{ $labels.application_name }} is {{ $value | humanize1024 }}B behind"
          description: "The primary writes faster than the replica can follow, or replication is stuck."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#postgresreplicationbehind"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#postgresreplicationbehind"

      - alert: PostgresSlotUnused
        expr: max by (job, slot_name) (pg_replication_slots_active) == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The replication slot {{ $labels.slot_name }} is unused"
          description: "The primary keeps its log for it, which fills its disk. Restart the replica, or drop the slot."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#postgresslotunused"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#postgresslotunused"

      - alert: PostgresConnectionsNearLimit
        expr: >-
          sum by (job, host, instance) (pg_stat_activity_count) / max by (job, host, instance) (pg_settings_max_connections) > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of the connections of PostgreSQL on {{ $labels.host }} are in use"
          description: "At the limit, nodes can no longer connect. Check database.pool_size for this number of nodes, and other clients of the database."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#postgresconnectionsnearlimit"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#postgresconnectionsnearlimit"

  - name: edge
    rules:
      - alert: ConfigCenterEdgeCopyDown
        # A node without a leader has an alert of its own.
        expr: >-
          count by (job) (config_center_edge_up == 0 unless config_center_raft_has_leader == 0)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The copy in Redis is not updated"
          description: "Nodes that report this: {{ $value }}. Programs that read from Redis get outdated configs, or none. For the reason: config-center cluster edge status"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenteredgecopydown"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenteredgecopydown"

      - alert: ConfigCenterEdgeCopyBehind
        expr: max by (job) (config_center_edge_lag_seconds unless config_center_raft_has_leader == 0) > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The copy in Redis is {{ $value | humanizeDuration }} behind"
          description: "Programs that read from Redis get outdated configs. For the reason: config-center cluster edge status"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenteredgecopybehind"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenteredgecopybehind"

      - alert: RedisNoPrimary
        # Also if no server responds. If an exporter is down and the copy is written, there is a primary.
        expr: >-
          count by (job) (up{job="redis"} or redis_up{job="redis"})
            unless on (job) redis_instance_info{role="master"}
            unless on (job) (up == 0 and on () (config_center_edge_up == 1 and on (job, instance) config_center_raft_role{role="leader"} == 1))
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Redis has no primary"
          description: "The primary is down and was not replaced, or all servers are down, so the copy cannot be written: config-center deploy verify --component cache,sentinel"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#redisnoprimary"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#redisnoprimary"

      - alert: RedisReplicationBroken
        # Without a primary, the replicas are not at fault.
        expr: redis_master_link_up == 0 and on (job) redis_instance_info{role="master"}
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The Redis on {{ $labels.host }} does not reach its primary"
          description: "Its data is no longer updated. If the primary fails now, the latest changes are missing here."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#redisreplicationbroken"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#redisreplicationbroken"

      - alert: RedisMemoryNearLimit
        expr: redis_memory_used_bytes / (redis_memory_max_bytes > 0) > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The Redis on {{ $labels.host }} uses {{ $value | humanizePercentage }} of its memory"
          description: "At the limit, it refuses new configs, and the copy is outdated. Raise components.cache.max_memory in topology.yaml."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#redismemorynearlimit"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#redismemorynearlimit"

      - alert: SentinelNoQuorum
        # Also if all Sentinels are down, and none can report it.
        expr: >-
          min by (job) (redis_sentinel_master_ckquorum_status) == 0
            or (max by (job) (redis_up{job="sentinel"}) == 0)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The Sentinels cannot select a new Redis primary"
          description: "Too few of them are connected. If the primary fails now, it is not replaced."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#sentinelnoquorum"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#sentinelnoquorum"
