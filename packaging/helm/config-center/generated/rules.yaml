# Generated from monitoring/rules by script/chart.
groups:
- name: backups
  rules:
  - record: schedule:config_center_backup_interval_seconds:max
    expr: vector(86400)
  - alert: ConfigCenterBackupTooOld
    expr: time() - (max by (job) (config_center_backup_last_success_timestamp_seconds) or min by (job) (process_start_time_seconds and on (job, instance) config_center_backup_success_total)) > scalar(schedule:config_center_backup_interval_seconds:max) + 2 * 3600
    for: 30m
    labels:
      severity: critical
    annotations:
      summary: The last backup is {{ $value | humanizeDuration }} old
      description: 'Later changes exist only on the nodes. The log of the leader shows the reason: journalctl -u config-center'
      runbook_url: /docs/runbooks.html#configcenterbackuptooold
  - alert: ConfigCenterBackupFails
    expr: sum by (job) (increase(config_center_backup_failures_total[1d])) > 0 and max by (job) (config_center_backup_last_attempt_timestamp_seconds) unless max by (job) (config_center_backup_last_success_timestamp_seconds) >= max by (job) (config_center_backup_last_attempt_timestamp_seconds)
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: The last backup failed
      description: 'Failed backups within a day: {{ $value | humanize }}. Check the free space at the destination, and the permission to write there.'
      runbook_url: /docs/runbooks.html#configcenterbackupfails
  - alert: ConfigCenterBackupNotRestorable
    expr: max by (job) (config_center_backup_last_restore_failure_timestamp_seconds) >= max by (job) (config_center_backup_last_success_timestamp_seconds)
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: The trial restore of the last backup failed
      description: 'The log of the leader shows the reason: journalctl -u config-center'
      runbook_url: /docs/runbooks.html#configcenterbackupnotrestorable
  - alert: ConfigCenterBackupNotVerified
    expr: time() - (max by (job) (config_center_backup_last_verified_timestamp_seconds) or min by (job) (process_start_time_seconds and on (job, instance) config_center_backup_success_total)) > scalar(schedule:config_center_backup_interval_seconds:max) + 7 * 86400
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: No backup has been verified for {{ $value | humanizeDuration }}
      description: It is unknown whether the backups can be restored.
      runbook_url: /docs/runbooks.html#configcenterbackupnotverified
- name: config-center-clients
  rules:
  - alert: ConfigCenterErrors
    expr: sum by (job, host, instance) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz", status=~"5.."}[5m])) / sum by (job, host, instance) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[5m])) > 0.01 and sum by (job, host, instance) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz", status=~"5.."}[5m])) > 0.05
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: '{{ $value | humanizePercentage }} of the requests to {{ $labels.host }} fail'
      description: 'They get a status of 5xx. For the routes, see config_center_http_requests_total; for the reason: journalctl -u config-center'
      runbook_url: /docs/runbooks.html#configcentererrors
  - alert: ConfigCenterSlowRequests
    expr: instance:config_center_http_request_duration_seconds:p99_rate5m > 0.2 and sum by (job, host, instance) (rate(config_center_http_request_duration_seconds_count{route!~"/livez|/readyz|/healthz"}[5m])) > 1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Requests to {{ $labels.host }} take {{ $value | humanizeDuration }}
      description: This is the 99th percentile, without long polls and logins.
      runbook_url: /docs/runbooks.html#configcenterslowrequests
  - alert: ConfigCenterWatchersLate
    expr: instance:config_center_watch_delay_seconds:p99_rate5m > 1
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: Watchers on {{ $labels.host }} are notified {{ $value | humanizeDuration }} late
      description: This is the time from a commit until the last watcher has its response. There are too many watchers on this node, or its CPUs are busy.
      runbook_url: /docs/runbooks.html#configcenterwatcherslate
  - alert: ConfigCenterConnectionsNearLimit
    expr: config_center_http_connections / config_center_http_connections_max > 0.8
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: '{{ $value | humanizePercentage }} of the connections of {{ $labels.host }} are in use'
      description: Connections above server.max_connections get 503. Raise it, add nodes, or find the clients that open so many connections.
      runbook_url: /docs/runbooks.html#configcenterconnectionsnearlimit
  - alert: ConfigCenterFailedLogins
    expr: sum by (job) (increase(config_center_logins_total{outcome!="done"}[10m])) > 50
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: '{{ $value | humanize }} logins failed in ten minutes'
      description: 'Possible causes are guessed passwords, or a program with an old secret. For users and addresses: config-center audit --action login'
      runbook_url: /docs/runbooks.html#configcenterfailedlogins
  - alert: ConfigCenterPermissionDenials
    expr: sum by (job) (increase(config_center_permission_denials_total[10m])) > 100
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: '{{ $value | humanize }} requests were refused for lack of permission in ten minutes'
      description: 'A user tries forbidden actions, or a program needs another role. For details: config-center audit --outcome permission_denied'
      runbook_url: /docs/runbooks.html#configcenterpermissiondenials
  - alert: ConfigCenterAuditBlocked
    expr: config_center_audit_blocked == 1
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: Audit records of {{ $labels.host }} do not reach the {{ $labels.at }}
      description: 'With disk, users get no secrets from this node. With cluster, they get none once 200,000 records wait. For the reason: journalctl -u config-center'
      runbook_url: /docs/runbooks.html#configcenterauditblocked
  - alert: ConfigCenterUnusualDeletes
    expr: max by (job, environment) (increase(config_center_deletes_total[1h])) > 20 unless max by (job, environment) (increase(config_center_deletes_total[1h])) <= 10 * max by (job, environment) (increase(config_center_deletes_total[1d] offset 1h)) / 24
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: '{{ $value | humanize }} configs were deleted in {{ $labels.environment }} within an hour'
      description: 'This is more than ten times the usual number. For the user: config-center audit --action config.delete. Deleted configs can be rolled back.'
      runbook_url: /docs/runbooks.html#configcenterunusualdeletes
  - alert: ConfigCenterNotificationsFail
    expr: max by (job) (config_center_notifications_failing_receivers) > 0
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: 'Receivers that do not accept notifications: {{ $value }}'
      description: 'Messages are retried, and marked as failed after notifications.give_up_after. For receivers and reasons: config-center notify list'
      runbook_url: /docs/runbooks.html#configcenternotificationsfail
  - alert: ConfigCenterAccessKeyExpiring
    expr: max by (job) (config_center_access_keys_expiring) > 0
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: 'Access keys that expire soon: {{ $value }}'
      description: 'Programs with such an access key lose access when it expires. For the access keys: config-center key list --replace'
      runbook_url: /docs/runbooks.html#configcenteraccesskeyexpiring
  - alert: ConfigCenterChangeFailing
    expr: max by (job, environment) (config_center_changes{state="failing"}) > 0
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: Instances in {{ $labels.environment }} are failing with a published change
      description: 'It was not rolled back automatically. For the change: config-center change list --state baking'
      runbook_url: /docs/runbooks.html#configcenterchangefailing
  - alert: ConfigCenterChangePaused
    expr: max by (job, environment) (config_center_changes{state="paused"}) > 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: A change in {{ $labels.environment }} is paused
      description: 'Some instances run it and others do not, and later changes of its configs wait. For the change: config-center change list'
      runbook_url: /docs/runbooks.html#configcenterchangepaused
  - alert: ConfigCenterLdapCheckFails
    expr: max by (job) (config_center_ldap_check_failing) > 0
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Users cannot be compared with the LDAP directory
      description: 'People who have left keep their logins and roles. For the reason: config-center ldap check USER'
      runbook_url: /docs/runbooks.html#configcenterldapcheckfails
- name: config-center
  rules:
  - alert: ConfigCenterNodeDown
    expr: up{job="config-center"} == 0
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: The node on {{ $labels.host }} is down
      description: 'Prometheus has not reached {{ $labels.instance }} for a minute. On the host: journalctl -u config-center'
      runbook_url: /docs/runbooks.html#configcenternodedown
  - alert: ConfigCenterNotMonitored
    expr: absent(up{job="config-center"})
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: No node is monitored
      description: Prometheus has no targets in the job config-center, so no other alert of the nodes can fire. Check its targets and /etc/prometheus/targets.
      runbook_url: /docs/runbooks.html#configcenternotmonitored
  - alert: ConfigCenterNoLeader
    expr: config_center_raft_has_leader{site=""} == 0
    for: 30s
    labels:
      severity: critical
    annotations:
      summary: The node on {{ $labels.host }} has no leader
      description: 'It refuses changes, and its configs can be outdated. Check that more than half of the nodes are running and connected: config-center cluster status'
      runbook_url: /docs/runbooks.html#configcenternoleader
  - alert: ConfigCenterTwoLeaders
    expr: sum by (job) (config_center_raft_role{role="leader"} unless on (job, instance) up == 0) > 1
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: '{{ $value }} nodes are leaders'
      description: 'Only one of them can have a majority. This also happens if nodes of two clusters are in the same job. Check each node: config-center cluster status'
      runbook_url: /docs/runbooks.html#configcentertwoleaders
  - alert: ConfigCenterQuorumAtRisk
    expr: max by (job) (config_center_raft_voters_reachable <= ignoring (membership) floor(config_center_raft_members{membership="voter"} / 2) + 1 and ignoring (membership) config_center_raft_members{membership="voter"} > 2)
    for: 2m
    labels:
      severity: critical
    annotations:
      summary: If one more node fails, changes are impossible
      description: 'The leader reaches {{ $value }} voters, including itself, which is the smallest majority. Restart the other nodes: config-center cluster status'
      runbook_url: /docs/runbooks.html#configcenterquorumatrisk
  - alert: ConfigCenterLeaderChangesOften
    expr: max by (job) (max_over_time(config_center_raft_term[15m]) - min_over_time(config_center_raft_term[15m])) > 3
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: There were {{ $value }} elections in 15 minutes
      description: Each election stops changes for about a second. The network between the nodes, their disks or their CPUs are too slow for raft.election_timeout.
      runbook_url: /docs/runbooks.html#configcenterleaderchangesoften
  - alert: ConfigCenterStale
    expr: config_center_stale == 1 unless config_center_raft_has_leader == 0
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: The node on {{ $labels.host }} can serve outdated configs
      description: It has no contact with a leader, is behind it, or is much slower than the others. Other nodes can have acknowledged newer changes.
      runbook_url: /docs/runbooks.html#configcenterstale
  - alert: ConfigCenterSiteCutOff
    expr: max by (job, site) (config_center_raft_has_leader{site!=""} or 0 * up{job="config-center", site!=""}) == 0 and on (job) config_center_raft_has_leader{site=""} == 1
    for: 30s
    labels:
      severity: critical
    annotations:
      summary: The site {{ $labels.site }} is cut off
      description: 'None of its observers is known to reach the leader. If they run, they serve the configs that they have, and refuse changes. Check the link, then: config-center deploy verify'
      runbook_url: /docs/runbooks.html#configcentersitecutoff
  - alert: ConfigCenterSiteBehind
    expr: min by (job, site) (config_center_raft_applied_index{site!=""} and config_center_raft_has_leader == 1) < on (job) group_left max by (job) (config_center_raft_commit_index{site=""} offset 2m)
    for: 2m
    labels:
      severity: warning
    annotations:
      summary: The site {{ $labels.site }} is more than two minutes behind
      description: An observer reaches the leader, but its clients get changes late. The link or its disk is too slow, or it is receiving a snapshot.
      runbook_url: /docs/runbooks.html#configcentersitebehind
  - alert: ConfigCenterClockWrong
    expr: config_center_clock_ahead_seconds != 0
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: The clock of {{ $labels.host }} is wrong
      description: 'It differs by {{ $value | humanizeDuration }} from those of the other nodes. Synchronise it: timedatectl'
      runbook_url: /docs/runbooks.html#configcenterclockwrong
  - alert: ConfigCenterPeerUnreachable
    expr: max by (job, peer) (config_center_raft_peer_reachable) == 0 unless on (job, peer) label_replace( last_over_time(config_center_info[1d]) and on (job, instance) up == 0, "peer", "$1", "node_id", "(.*)")
    for: 2m
    labels:
      severity: warning
    annotations:
      summary: The leader does not reach node {{ $labels.peer }}
      description: The leader has had no response for two minutes. If that node is running, check the network between them.
      runbook_url: /docs/runbooks.html#configcenterpeerunreachable
  - alert: ConfigCenterFollowerBehind
    expr: max by (job, peer) (config_center_raft_peer_lag > 1000 and config_center_raft_peer_reachable == 1)
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: Node {{ $labels.peer }} is {{ $value }} entries behind
      description: It is reachable, but does not catch up. Its disk or CPU is too slow, or it is receiving a snapshot.
      runbook_url: /docs/runbooks.html#configcenterfollowerbehind
  - alert: ConfigCenterCommitSlow
    expr: instance:config_center_commit_duration_seconds:p99_rate5m > 0.5
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Changes on {{ $labels.host }} take {{ $value | humanizeDuration }}
      description: This is the 99th percentile of the time from the proposal until the change is served. Check the disks and the network between the nodes.
      runbook_url: /docs/runbooks.html#configcentercommitslow
  - alert: ConfigCenterLogWriteSlow
    expr: instance:config_center_log_write_duration_seconds:p99_rate5m > 0.1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: The disk of {{ $labels.host }} takes {{ $value | humanizeDuration }} to write the log
      description: This is the 99th percentile. Changes wait for every node of their site, unless it is much slower than the others.
      runbook_url: /docs/runbooks.html#configcenterlogwriteslow
  - alert: ConfigCenterLogTrouble
    expr: config_center_log_trouble == 1 or config_center_stalled == 1 unless (config_center_raft_has_leader == 0 and ignoring (kind) config_center_oldest_work_seconds{kind="commit"} > 0)
    for: 30s
    labels:
      severity: critical
    annotations:
      summary: The node on {{ $labels.host }} cannot write or apply its log
      description: 'Its disk is full, broken or hangs. The node continues to serve reads. On the host: journalctl -u config-center'
      runbook_url: /docs/runbooks.html#configcenterlogtrouble
  - alert: ConfigCenterStateReplaced
    expr: time() - (config_center_state_replaced_timestamp_seconds > 0) < 3600
    for: 0m
    labels:
      severity: critical
    annotations:
      summary: The node on {{ $labels.host }} had a corrupt or differing state
      description: It stopped serving that state, and fetches another one by itself. The reason is in damaged-state/reason in its data directory.
      runbook_url: /docs/runbooks.html#configcenterstatereplaced
  - alert: ConfigCenterNodesDiffer
    expr: config_center_state_differing_nodes > 0
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: The node on {{ $labels.host }} has other results than another node
      description: The difference was not repaired. Clients may get different responses from the nodes.
      runbook_url: /docs/runbooks.html#configcenternodesdiffer
  - alert: ConfigCenterCommandFailed
    expr: max by (job) (increase(config_center_failed_commands_total[1h])) > 0
    for: 0m
    labels:
      severity: warning
    annotations:
      summary: A change has hit a bug in config-center, and was undone
      description: 'Other changes are not affected. For who tried what: config-center audit --outcome internal'
      runbook_url: /docs/runbooks.html#configcentercommandfailed
  - alert: ConfigCenterConfigUnloadable
    expr: config_center_unloadable_configs > 0
    for: 0m
    labels:
      severity: critical
    annotations:
      summary: The node on {{ $labels.host }} cannot load some configs
      description: 'Configs whose reads fail there: {{ $value }}. The node''s log names them. Publish them again, or roll them back.'
      runbook_url: /docs/runbooks.html#configcenterconfigunloadable
  - alert: ConfigCenterDiskLow
    expr: config_center_disk_free_bytes < 2 * config_center_disk_free_min_bytes
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: The node on {{ $labels.host }} will soon refuse changes
      description: '{{ $value | humanize1024 }}B are free on the disk with its data. Below server.min_free_disk, the node refuses changes.'
      runbook_url: /docs/runbooks.html#configcenterdisklow
  - alert: ConfigCenterRestarts
    expr: changes(process_start_time_seconds{job="config-center"}[30m]) > 2
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: The node on {{ $labels.host }} has started {{ $value }} times in half an hour
      description: 'It crashes, or another program restarts it. On the host: journalctl -u config-center'
      runbook_url: /docs/runbooks.html#configcenterrestarts
  - alert: ConfigCenterFileDescriptorsNearLimit
    expr: process_open_fds{job="config-center"} / process_max_fds{job="config-center"} > 0.8
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: The node on {{ $labels.host }} uses {{ $value | humanizePercentage }} of its file descriptors
      description: 'Each connection uses one. At the limit, new connections are refused: raise LimitNOFILE, or find the clients that open so many connections.'
      runbook_url: /docs/runbooks.html#configcenterfiledescriptorsnearlimit
  - alert: ConfigCenterVersionsDiffer
    expr: count by (job) (count by (job, version) (config_center_info)) > 1
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: Nodes run {{ $value }} different versions
      description: 'An upgrade is incomplete, or one node was not upgraded: config-center deploy verify -t topology.yaml'
      runbook_url: /docs/runbooks.html#configcenterversionsdiffer
  - alert: ConfigCenterCertificateExpiring
    expr: config_center_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: A certificate on {{ $labels.host }} expires in {{ $value | humanizeDuration }}
      description: 'It is used for {{ $labels.use }}. Replace its file, then: systemctl reload config-center'
      runbook_url: /docs/runbooks.html#configcentercertificateexpiring
- name: archive
  rules:
  - alert: ConfigCenterArchiveDown
    expr: count by (job) (config_center_archive_up == 0 unless config_center_raft_has_leader == 0)
    for: 2m
    labels:
      severity: critical
    annotations:
      summary: The archive in PostgreSQL is unavailable
      description: 'Nodes that report this: {{ $value }}. They keep all changes that the archive does not have. For the reason: config-center cluster archive status'
      runbook_url: /docs/runbooks.html#configcenterarchivedown
  - alert: ConfigCenterArchiveBehind
    expr: max by (job) (config_center_archive_lag_seconds unless config_center_raft_has_leader == 0) > 60
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: The archive in PostgreSQL is {{ $value | humanizeDuration }} behind
      description: 'Nothing is lost: the nodes keep all data that the archive does not have. For the reason: config-center cluster archive status'
      runbook_url: /docs/runbooks.html#configcenterarchivebehind
  - alert: ConfigCenterArchiveWentBack
    expr: sum by (job) (increase(config_center_archive_went_back_total[1h])) > 0
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: PostgreSQL has lost changes of the archive
      description: The nodes have written their own data again. This happens if a replica becomes the primary before it has received everything.
      runbook_url: /docs/runbooks.html#configcenterarchivewentback
- name: edge
  rules:
  - alert: ConfigCenterEdgeCopyDown
    expr: count by (job) (config_center_edge_up == 0 unless config_center_raft_has_leader == 0)
    for: 2m
    labels:
      severity: critical
    annotations:
      summary: The copy in Redis is not updated
      description: 'Nodes that report this: {{ $value }}. Programs that read from Redis get outdated configs, or none. For the reason: config-center cluster edge status'
      runbook_url: /docs/runbooks.html#configcenteredgecopydown
  - alert: ConfigCenterEdgeCopyBehind
    expr: max by (job) (config_center_edge_lag_seconds unless config_center_raft_has_leader == 0) > 60
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: The copy in Redis is {{ $value | humanizeDuration }} behind
      description: 'Programs that read from Redis get outdated configs. For the reason: config-center cluster edge status'
      runbook_url: /docs/runbooks.html#configcenteredgecopybehind
- name: maintenance
  rules:
  - alert: ConfigCenterMaintenanceFails
    expr: increase(config_center_maintenance_failures_total[8d]) > 0 and time() - config_center_maintenance_last_success_timestamp_seconds > 2 * 86400
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: The maintenance of the data directory on {{ $labels.host }} has failed
      description: Possible causes include a corrupt index. The log of the node shows the reason.
      runbook_url: /docs/runbooks.html#configcentermaintenancefails
  - alert: ConfigCenterHostNotMaintained
    expr: time() - config_center_maintenance_of_hosts_last_success_timestamp_seconds > 35 * 86400
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: The last maintenance of {{ $labels.host }} was {{ $value | humanizeDuration }} ago
      description: Its security updates are not installed, and old files are not deleted.
      runbook_url: /docs/runbooks.html#configcenterhostnotmaintained
- name: config-center-recording
  rules:
  - record: job_status:config_center_http_requests:rate5m
    expr: sum by (job, status) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[5m]))
  - record: instance:config_center_http_request_duration_seconds:p99_rate5m
    expr: histogram_quantile(0.99, sum by (job, host, instance, le) (rate(config_center_http_request_duration_seconds_bucket{route!~"/v1/login|/livez|/readyz|/healthz"}[5m])))
  - record: instance:config_center_commit_duration_seconds:p99_rate5m
    expr: histogram_quantile(0.99, sum by (job, host, instance, le) (rate(config_center_commit_duration_seconds_bucket[5m])))
  - record: instance:config_center_log_write_duration_seconds:p99_rate5m
    expr: histogram_quantile(0.99, sum by (job, host, instance, le) (rate(config_center_log_write_duration_seconds_bucket[5m])))
  - record: instance:config_center_watch_delay_seconds:p99_rate5m
    expr: histogram_quantile(0.99, sum by (job, host, instance, le) (rate(config_center_watch_delay_seconds_bucket[5m])))
- name: config-center-slo-recording
  rules:
  - record: job:config_center_http_errors:ratio_rate5m
    expr: (sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz", status=~"5.."}[5m])) or 0 * sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[5m]))) / sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[5m]))
  - record: job:config_center_http_errors:ratio_rate30m
    expr: (sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz", status=~"5.."}[30m])) or 0 * sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[30m]))) / sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[30m]))
  - record: job:config_center_http_errors:ratio_rate1h
    expr: (sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz", status=~"5.."}[1h])) or 0 * sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[1h]))) / sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[1h]))
  - record: job:config_center_http_errors:ratio_rate2h
    expr: (sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz", status=~"5.."}[2h])) or 0 * sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[2h]))) / sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[2h]))
  - record: job:config_center_http_errors:ratio_rate6h
    expr: (sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz", status=~"5.."}[6h])) or 0 * sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[6h]))) / sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[6h]))
  - record: job:config_center_http_errors:ratio_rate1d
    expr: (sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz", status=~"5.."}[1d])) or 0 * sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[1d]))) / sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[1d]))
  - record: job:config_center_http_errors:ratio_rate3d
    expr: (sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz", status=~"5.."}[3d])) or 0 * sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[3d]))) / sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[3d]))
  - record: job:config_center_http_slow:ratio_rate5m
    expr: 1 - sum by (job) (rate(config_center_http_request_duration_seconds_bucket{route!~"/livez|/readyz|/healthz", le="0.25"}[5m])) / sum by (job) (rate(config_center_http_request_duration_seconds_count{route!~"/livez|/readyz|/healthz"}[5m]))
  - record: job:config_center_http_slow:ratio_rate30m
    expr: 1 - sum by (job) (rate(config_center_http_request_duration_seconds_bucket{route!~"/livez|/readyz|/healthz", le="0.25"}[30m])) / sum by (job) (rate(config_center_http_request_duration_seconds_count{route!~"/livez|/readyz|/healthz"}[30m]))
  - record: job:config_center_http_slow:ratio_rate1h
    expr: 1 - sum by (job) (rate(config_center_http_request_duration_seconds_bucket{route!~"/livez|/readyz|/healthz", le="0.25"}[1h])) / sum by (job) (rate(config_center_http_request_duration_seconds_count{route!~"/livez|/readyz|/healthz"}[1h]))
  - record: job:config_center_http_slow:ratio_rate2h
    expr: 1 - sum by (job) (rate(config_center_http_request_duration_seconds_bucket{route!~"/livez|/readyz|/healthz", le="0.25"}[2h])) / sum by (job) (rate(config_center_http_request_duration_seconds_count{route!~"/livez|/readyz|/healthz"}[2h]))
  - record: job:config_center_http_slow:ratio_rate6h
    expr: 1 - sum by (job) (rate(config_center_http_request_duration_seconds_bucket{route!~"/livez|/readyz|/healthz", le="0.25"}[6h])) / sum by (job) (rate(config_center_http_request_duration_seconds_count{route!~"/livez|/readyz|/healthz"}[6h]))
  - record: job:config_center_http_slow:ratio_rate1d
    expr: 1 - sum by (job) (rate(config_center_http_request_duration_seconds_bucket{route!~"/livez|/readyz|/healthz", le="0.25"}[1d])) / sum by (job) (rate(config_center_http_request_duration_seconds_count{route!~"/livez|/readyz|/healthz"}[1d]))
  - record: job:config_center_http_slow:ratio_rate3d
    expr: 1 - sum by (job) (rate(config_center_http_request_duration_seconds_bucket{route!~"/livez|/readyz|/healthz", le="0.25"}[3d])) / sum by (job) (rate(config_center_http_request_duration_seconds_count{route!~"/livez|/readyz|/healthz"}[3d]))
- name: config-center-slo
  rules:
  - alert: ConfigCenterAvailabilityBurnsFast
    expr: job:config_center_http_errors:ratio_rate1h > 14.4 * 0.001 and job:config_center_http_errors:ratio_rate5m > 14.4 * 0.001 or job:config_center_http_errors:ratio_rate6h > 6 * 0.001 and job:config_center_http_errors:ratio_rate30m > 6 * 0.001
    for: 2m
    labels:
      severity: critical
    annotations:
      summary: The monthly error budget for failed requests will be used up within days
      description: '{{ $value | humanizePercentage }} of the requests get a status of 5xx; the objective is 0.1 %.'
      runbook_url: /docs/runbooks.html#configcenteravailabilityburnsfast
  - alert: ConfigCenterAvailabilityBurnsSlowly
    expr: job:config_center_http_errors:ratio_rate1d > 3 * 0.001 and job:config_center_http_errors:ratio_rate2h > 3 * 0.001 or job:config_center_http_errors:ratio_rate3d > 1 * 0.001 and job:config_center_http_errors:ratio_rate6h > 1 * 0.001
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: More requests fail than the objective allows
      description: '{{ $value | humanizePercentage }} of the requests get a status of 5xx; the objective is 0.1 %.'
      runbook_url: /docs/runbooks.html#configcenteravailabilityburnsslowly
  - alert: ConfigCenterLatencyBurnsFast
    expr: job:config_center_http_slow:ratio_rate1h > 14.4 * 0.01 and job:config_center_http_slow:ratio_rate5m > 14.4 * 0.01 or job:config_center_http_slow:ratio_rate6h > 6 * 0.01 and job:config_center_http_slow:ratio_rate30m > 6 * 0.01
    for: 2m
    labels:
      severity: critical
    annotations:
      summary: The monthly error budget for slow requests will be used up within days
      description: '{{ $value | humanizePercentage }} of the requests take longer than 250 ms; the objective is 1 %.'
      runbook_url: /docs/runbooks.html#configcenterlatencyburnsfast
  - alert: ConfigCenterLatencyBurnsSlowly
    expr: job:config_center_http_slow:ratio_rate1d > 3 * 0.01 and job:config_center_http_slow:ratio_rate2h > 3 * 0.01 or job:config_center_http_slow:ratio_rate3d > 1 * 0.01 and job:config_center_http_slow:ratio_rate6h > 1 * 0.01
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: More requests are slow than the objective allows
      description: '{{ $value | humanizePercentage }} of the requests take longer than 250 ms; the objective is 1 %.'
      runbook_url: /docs/runbooks.html#configcenterlatencyburnsslowly
