# Alerting rules for the nodes and their Raft cluster. Written by config-center deploy: add your own rules in
# /etc/prometheus/custom.d.
groups:
  - name: config-center
    rules:
      - alert: ConfigCenterNodeDown
        expr: up{job="config-center"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The node on {{ $labels.host }} is down"
          description: "Prometheus has not reached {{ $labels.instance }} for a minute. On the host: journalctl -u config-center"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenternodedown"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenternodedown"

      - alert: ConfigCenterNotMonitored
        expr: absent(up{job="config-center"})
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "No node is monitored"
          description: "Prometheus has no targets in the job config-center, so no other alert of the nodes can fire. Check its targets and /etc/prometheus/targets."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenternotmonitored"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenternotmonitored"

      - alert: ConfigCenterNoLeader
        # Observers in sites have ConfigCenterSiteCutOff and ConfigCenterPeerUnreachable.
        expr: config_center_raft_has_leader{site=""} == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The node on {{ $labels.host }} has no leader"
          description: "It refuses changes, and its configs can be outdated. Check that more than half of the nodes are running and connected: config-center cluster status"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenternoleader"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenternoleader"

      - alert: ConfigCenterTwoLeaders
        # If a target goes down while Prometheus restarts, its last values stay for five minutes.
        expr: sum by (job) (config_center_raft_role{role="leader"} unless on (job, instance) up == 0) > 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} nodes are leaders"
          description: "Only one of them can have a majority. This also happens if nodes of two clusters are in the same job. Check each node: config-center cluster status"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcentertwoleaders"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcentertwoleaders"

      - alert: ConfigCenterQuorumAtRisk
        # Without the labels of the leader: it is healthy, and a new leader must not restart the waiting time.
        expr: >-
          max by (job) (config_center_raft_voters_reachable
              <= ignoring (membership) floor(config_center_raft_members{membership="voter"} / 2) + 1
            and ignoring (membership) config_center_raft_members{membership="voter"} > 2)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "If one more node fails, changes are impossible"
          description: "The leader reaches {{ $value }} voters, including itself, which is the smallest majority. Restart the other nodes: config-center cluster status"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterquorumatrisk"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterquorumatrisk"

      - alert: ConfigCenterLeaderChangesOften
        expr: >-
          max by (job) (max_over_time(config_center_raft_term[15m]) - min_over_time(config_center_raft_term[15m])) > 3
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "There were {{ $value }} elections in 15 minutes"
          description: "Each election stops changes for about a second. The network between the nodes, their disks or their CPUs are too slow for raft.election_timeout."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterleaderchangesoften"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterleaderchangesoften"

      - alert: ConfigCenterStale
        # A node without a leader has an alert of its own.
        expr: config_center_stale == 1 unless config_center_raft_has_leader == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The node on {{ $labels.host }} can serve outdated configs"
          description: "It has no contact with a leader, is behind it, or is much slower than the others. Other nodes can have acknowledged newer changes."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterstale"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterstale"

      - alert: ConfigCenterSiteCutOff
        # A cut link usually also separates the site from Prometheus, which then has only `up`.
        expr: >-
          max by (job, site) (config_center_raft_has_leader{site!=""} or 0 * up{job="config-center", site!=""}) == 0
            and on (job) config_center_raft_has_leader{site=""} == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The site {{ $labels.site }} is cut off"
          description: "None of its observers is known to reach the leader. If they run, they serve the configs that they have, and refuse changes. Check the link, then: config-center deploy verify"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcentersitecutoff"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcentersitecutoff"

      - alert: ConfigCenterSiteBehind
        expr: >-
          min by (job, site) (config_center_raft_applied_index{site!=""} and config_center_raft_has_leader == 1)
            < on (job) group_left max by (job) (config_center_raft_commit_index{site=""} offset 2m)
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The site {{ $labels.site }} is more than two minutes behind"
          description: "An observer reaches the leader, but its clients get changes late. The link or its disk is too slow, or it is receiving a snapshot."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcentersitebehind"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcentersitebehind"

      - alert: ConfigCenterClockWrong
        expr: config_center_clock_ahead_seconds != 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The clock of {{ $labels.host }} is wrong"
          description: "It differs by {{ $value | humanizeDuration }} from those of the other nodes. Synchronise it: timedatectl"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterclockwrong"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterclockwrong"

      - alert: ConfigCenterPeerUnreachable
        # A node that is down has an alert of its own.
        expr: >-
          max by (job, peer) (config_center_raft_peer_reachable) == 0
            unless on (job, peer) label_replace(
              last_over_time(config_center_info[1d]) and on (job, instance) up == 0, "peer", "$1", "node_id", "(.*)")
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The leader does not reach node {{ $labels.peer }}"
          description: "The leader has had no response for two minutes. If that node is running, check the network between them."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterpeerunreachable"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterpeerunreachable"

      - alert: ConfigCenterFollowerBehind
        expr: max by (job, peer) (config_center_raft_peer_lag > 1000 and config_center_raft_peer_reachable == 1)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.peer }} is {{ $value }} entries behind"
          description: "It is reachable, but does not catch up. Its disk or CPU is too slow, or it is receiving a snapshot."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterfollowerbehind"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterfollowerbehind"

      - alert: ConfigCenterCommitSlow
        expr: instance:config_center_commit_duration_seconds:p99_rate5m > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Changes on {{ $labels.host }} take {{ $value | humanizeDuration }}"
          description: "This is the 99th percentile of the time from the proposal until the change is served. Check the disks and the network between the nodes."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcentercommitslow"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcentercommitslow"

      - alert: ConfigCenterLogWriteSlow
        expr: instance:config_center_log_write_duration_seconds:p99_rate5m > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.host }} takes {{ $value | humanizeDuration }} to write the log"
          description: "This is the 99th percentile. Changes wait for every node of their site, unless it is much slower than the others."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterlogwriteslow"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterlogwriteslow"

      - alert: ConfigCenterLogTrouble
        # A node that only waits for a commit without a leader has an alert of its own.
        expr: >-
          config_center_log_trouble == 1 or config_center_stalled == 1
            unless (config_center_raft_has_leader == 0 and ignoring (kind) config_center_oldest_work_seconds{kind="commit"} > 0)
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The node on {{ $labels.host }} cannot write or apply its log"
          description: "Its disk is full, broken or hangs. The node continues to serve reads. On the host: journalctl -u config-center"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterlogtrouble"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterlogtrouble"

      - alert: ConfigCenterStateReplaced
        expr: time() - (config_center_state_replaced_timestamp_seconds > 0) < 3600
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: "The node on {{ $labels.host }} had a corrupt or differing state"
          description: "It stopped serving that state, and fetches another one by itself. The reason is in damaged-state/reason in its data directory."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterstatereplaced"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterstatereplaced"

      - alert: ConfigCenterNodesDiffer
        expr: config_center_state_differing_nodes > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The node on {{ $labels.host }} has other results than another node"
          description: "The difference was not repaired. Clients may get different responses from the nodes."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenternodesdiffer"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenternodesdiffer"

      - alert: ConfigCenterCommandFailed
        expr: max by (job) (increase(config_center_failed_commands_total[1h])) > 0
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: "A change has hit a bug in config-center, and was undone"
          description: "Other changes are not affected. For who tried what: config-center audit --outcome internal"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcentercommandfailed"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcentercommandfailed"

      - alert: ConfigCenterConfigUnloadable
        expr: config_center_unloadable_configs > 0
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: "The node on {{ $labels.host }} cannot load some configs"
          description: "Configs whose reads fail there: {{ $value }}. The node's log names them. Publish them again, or roll them back."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterconfigunloadable"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterconfigunloadable"

      - alert: ConfigCenterDiskLow
        expr: config_center_disk_free_bytes < 2 * config_center_disk_free_min_bytes
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The node on {{ $labels.host }} will soon refuse changes"
          description: "{{ $value | humanize1024 }}B are free on the disk with its data. Below server.min_free_disk, the node refuses changes."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterdisklow"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterdisklow"

      - alert: ConfigCenterRestarts
        expr: changes(process_start_time_seconds{job="config-center"}[30m]) > 2
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The node on {{ $labels.host }} has started {{ $value }} times in half an hour"
          description: "It crashes, or another program restarts it. On the host: journalctl -u config-center"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterrestarts"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterrestarts"

      - alert: ConfigCenterFileDescriptorsNearLimit
        expr: process_open_fds{job="config-center"} / process_max_fds{job="config-center"} > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The node on {{ $labels.host }} uses {{ $value | humanizePercentage }} of its file descriptors"
          description: "Each connection uses one. At the limit, new connections are refused: raise LimitNOFILE, or find the clients that open so many connections."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterfiledescriptorsnearlimit"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterfiledescriptorsnearlimit"

      - alert: ConfigCenterVersionsDiffer
        expr: count by (job) (count by (job, version) (config_center_info)) > 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Nodes run {{ $value }} different versions"
          description: "An upgrade is incomplete, or one node was not upgraded: config-center deploy verify -t topology.yaml"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterversionsdiffer"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterversionsdiffer"

      - alert: ConfigCenterCertificateExpiring
        expr: config_center_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "A certificate on {{ $labels.host }} expires in {{ $value | humanizeDuration }}"
          description: "It is used for {{ $labels.use }}. Replace its file, then: systemctl reload config-center"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcentercertificateexpiring"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcentercertificateexpiring"
