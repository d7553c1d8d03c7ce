# For `promtool test rules`: what makes each alert of monitoring/rules/config-center.rules.yml fire, and what does not.
rule_files: [../../../monitoring/rules/config-center.rules.yml, ../../../monitoring/rules/recording.rules.yml]
evaluation_interval: 1m
tests:
  - name: 'ConfigCenterNodeDown fires: a node that is down, once that has lasted'
    interval: 1m
    input_series:
      - {series: 'up{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '1x2 0x12'}
      - {series: 'up{job="config-center", instance="10.0.0.22:8849", host="app2"}', values: '1x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterNodeDown
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'critical'}
            exp_annotations:
              summary: 'The node on app1 is down'
              description: 'Prometheus has not reached 10.0.0.21:8849 for a minute. On the host: journalctl -u config-center'
              runbook_url: '/docs/runbooks.html#configcenternodedown'
  - name: 'ConfigCenterNodeDown is silent: a node that is restarted'
    interval: 1m
    input_series:
      - {series: 'up{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '1x2 0 1x6'}
      - {series: 'up{job="config-center", instance="10.0.0.22:8849", host="app2"}', values: '1x6'}
    alert_rule_test:
      - {eval_time: 4m, alertname: ConfigCenterNodeDown, exp_alerts: []}
  - name: 'ConfigCenterNotMonitored fires: other jobs, and no node'
    interval: 1m
    input_series:
      - {series: 'up{job="prometheus", instance="10.0.0.51:9090", host="monitor1"}', values: '1x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterNotMonitored
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'critical'}
            exp_annotations:
              summary: 'No node is monitored'
              description: 'Prometheus has no targets in the job config-center, so no other alert of the nodes can fire. Check its targets and /etc/prometheus/targets.'
              runbook_url: '/docs/runbooks.html#configcenternotmonitored'
  - name: 'ConfigCenterNotMonitored is silent: a node that is down is monitored all the same'
    interval: 1m
    input_series:
      - {series: 'up{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: ConfigCenterNotMonitored, exp_alerts: []}
  - name: 'ConfigCenterNoLeader fires: a node without a leader'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_has_leader{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '1x2 0x12'}
      - {series: 'config_center_raft_has_leader{job="config-center", instance="10.0.0.22:8849", host="app2"}', values: '1x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterNoLeader
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'critical'}
            exp_annotations:
              summary: 'The node on app1 has no leader'
              description: 'It refuses changes, and its configs can be outdated. Check that more than half of the nodes are running and connected: config-center cluster status'
              runbook_url: '/docs/runbooks.html#configcenternoleader'
  - name: 'ConfigCenterNoLeader is silent: an election'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_has_leader{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '1x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: ConfigCenterNoLeader, exp_alerts: []}
  - name: 'ConfigCenterTwoLeaders fires: two for longer than an election'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_role{job="config-center", instance="10.0.0.21:8849", host="app1", role="leader"}', values: '1x12'}
      - {series: 'config_center_raft_role{job="config-center", instance="10.0.0.22:8849", host="app2", role="leader"}', values: '1x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterTwoLeaders
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'critical'}
            exp_annotations:
              summary: '2 nodes are leaders'
              description: 'Only one of them can have a majority. This also happens if nodes of two clusters are in the same job. Check each node: config-center cluster status'
              runbook_url: '/docs/runbooks.html#configcentertwoleaders'
  - name: 'ConfigCenterTwoLeaders is silent: one, and who follows'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_role{job="config-center", instance="10.0.0.21:8849", host="app1", role="leader"}', values: '1x12'}
      - {series: 'config_center_raft_role{job="config-center", instance="10.0.0.22:8849", host="app2", role="leader"}', values: '0x12'}
      - {series: 'config_center_raft_role{job="config-center", instance="10.0.0.22:8849", host="app2", role="follower"}', values: '1x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: ConfigCenterTwoLeaders, exp_alerts: []}
  - name: 'ConfigCenterTwoLeaders is silent: the last value of a leader that died while Prometheus restarted'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_role{job="config-center", instance="10.0.0.21:8849", host="app1", role="leader"}', values: '1x6'}
      - {series: 'up{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '1x6 0x5'}
      - {series: 'config_center_raft_role{job="config-center", instance="10.0.0.22:8849", host="app2", role="leader"}', values: '0x6 1x5'}
    alert_rule_test:
      - {eval_time: 10m, alertname: ConfigCenterTwoLeaders, exp_alerts: []}
  - name: 'ConfigCenterQuorumAtRisk fires: two of three voters'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_voters_reachable{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '2x12'}
      - {series: 'config_center_raft_members{job="config-center", instance="10.0.0.21:8849", host="app1", membership="voter"}', values: '3x12'}
      - {series: 'config_center_raft_members{job="config-center", instance="10.0.0.21:8849", host="app1", membership="observer"}', values: '1x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterQuorumAtRisk
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'critical'}
            exp_annotations:
              summary: 'If one more node fails, changes are impossible'
              description: 'The leader reaches 2 voters, including itself, which is the smallest majority. Restart the other nodes: config-center cluster status'
              runbook_url: '/docs/runbooks.html#configcenterquorumatrisk'
  - name: 'ConfigCenterQuorumAtRisk is silent: four of five; one alone, and two, can lose none anyway'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_voters_reachable{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '4x12'}
      - {series: 'config_center_raft_members{job="config-center", instance="10.0.0.21:8849", host="app1", membership="voter"}', values: '5x12'}
      - {series: 'config_center_raft_voters_reachable{job="config-center", instance="10.0.0.22:8849", host="app2"}', values: '1x12'}
      - {series: 'config_center_raft_members{job="config-center", instance="10.0.0.22:8849", host="app2", membership="voter"}', values: '1x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: ConfigCenterQuorumAtRisk, exp_alerts: []}
  - name: 'ConfigCenterLeaderChangesOften fires: a term that goes up each minute'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_term{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '2+1x22'}
      - {series: 'config_center_raft_term{job="config-center", instance="10.0.0.22:8849", host="app2"}', values: '2+1x22'}
    alert_rule_test:
      - eval_time: 20m
        alertname: ConfigCenterLeaderChangesOften
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'There were 15 elections in 15 minutes'
              description: 'Each election stops changes for about a second. The network between the nodes, their disks or their CPUs are too slow for raft.election_timeout.'
              runbook_url: '/docs/runbooks.html#configcenterleaderchangesoften'
  - name: 'ConfigCenterLeaderChangesOften is silent: two elections'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_term{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '2x4 3x4 4x22'}
    alert_rule_test:
      - {eval_time: 20m, alertname: ConfigCenterLeaderChangesOften, exp_alerts: []}
  - name: 'ConfigCenterStale fires: a node that is cut off'
    interval: 1m
    input_series:
      - {series: 'config_center_stale{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x2 1x12'}
      - {series: 'config_center_stale{job="config-center", instance="10.0.0.22:8849", host="app2"}', values: '0x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterStale
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'The node on app1 can serve outdated configs'
              description: 'It has no contact with a leader, is behind it, or is much slower than the others. Other nodes can have acknowledged newer changes.'
              runbook_url: '/docs/runbooks.html#configcenterstale'
  - name: 'ConfigCenterStale is silent: an election'
    interval: 1m
    input_series:
      - {series: 'config_center_stale{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x2 1 0x6'}
    alert_rule_test:
      - {eval_time: 4m, alertname: ConfigCenterStale, exp_alerts: []}
  - name: 'ConfigCenterClockWrong fires: a clock that is two hours behind'
    interval: 1m
    input_series:
      - {series: 'config_center_clock_ahead_seconds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x2 -7200x12'}
      - {series: 'config_center_clock_ahead_seconds{job="config-center", instance="10.0.0.22:8849", host="app2"}', values: '0x14'}
    alert_rule_test:
      - eval_time: 12m
        alertname: ConfigCenterClockWrong
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'The clock of app1 is wrong'
              description: 'It differs by -2h 0m 0s from those of the other nodes. Synchronise it: timedatectl'
              runbook_url: '/docs/runbooks.html#configcenterclockwrong'
  - name: 'ConfigCenterClockWrong is silent: a clock that was corrected'
    interval: 1m
    input_series:
      - {series: 'config_center_clock_ahead_seconds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x2 3x3 0x8'}
    alert_rule_test:
      - {eval_time: 12m, alertname: ConfigCenterClockWrong, exp_alerts: []}
  - name: 'ConfigCenterPeerUnreachable fires: a node that the leader does not hear'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_peer_reachable{job="config-center", instance="10.0.0.21:8849", host="app1", peer="2"}', values: '0x12'}
      - {series: 'config_center_raft_peer_reachable{job="config-center", instance="10.0.0.21:8849", host="app1", peer="3"}', values: '1x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterPeerUnreachable
        exp_alerts:
          - exp_labels: {job: 'config-center', peer: '2', severity: 'warning'}
            exp_annotations:
              summary: 'The leader does not reach node 2'
              description: 'The leader has had no response for two minutes. If that node is running, check the network between them.'
              runbook_url: '/docs/runbooks.html#configcenterpeerunreachable'
  - name: 'ConfigCenterPeerUnreachable is silent: both are heard'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_peer_reachable{job="config-center", instance="10.0.0.21:8849", host="app1", peer="2"}', values: '1x12'}
      - {series: 'config_center_raft_peer_reachable{job="config-center", instance="10.0.0.21:8849", host="app1", peer="3"}', values: '1x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: ConfigCenterPeerUnreachable, exp_alerts: []}
  - name: 'ConfigCenterFollowerBehind fires: a node that falls behind'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_peer_lag{job="config-center", instance="10.0.0.21:8849", host="app1", peer="2"}', values: '5000x12'}
      - {series: 'config_center_raft_peer_reachable{job="config-center", instance="10.0.0.21:8849", host="app1", peer="2"}', values: '1x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterFollowerBehind
        exp_alerts:
          - exp_labels: {job: 'config-center', peer: '2', severity: 'warning'}
            exp_annotations:
              summary: 'Node 2 is 5000 entries behind'
              description: 'It is reachable, but does not catch up. Its disk or CPU is too slow, or it is receiving a snapshot.'
              runbook_url: '/docs/runbooks.html#configcenterfollowerbehind'
  - name: 'ConfigCenterFollowerBehind is silent: one that is not reached is another alert; one that keeps up'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_peer_lag{job="config-center", instance="10.0.0.21:8849", host="app1", peer="2"}', values: '5000x12'}
      - {series: 'config_center_raft_peer_reachable{job="config-center", instance="10.0.0.21:8849", host="app1", peer="2"}', values: '0x12'}
      - {series: 'config_center_raft_peer_lag{job="config-center", instance="10.0.0.21:8849", host="app1", peer="3"}', values: '12x12'}
      - {series: 'config_center_raft_peer_reachable{job="config-center", instance="10.0.0.21:8849", host="app1", peer="3"}', values: '1x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: ConfigCenterFollowerBehind, exp_alerts: []}
  - name: 'ConfigCenterCommitSlow fires: five in a hundred take more than a second'
    interval: 1m
    input_series:
      - {series: 'config_center_commit_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", le="1"}', values: '0+950x32'}
      - {series: 'config_center_commit_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", le="5"}', values: '0+1000x32'}
      - {series: 'config_center_commit_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", le="+Inf"}', values: '0+1000x32'}
      - {series: 'config_center_commit_duration_seconds_count{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0+1000x32'}
    alert_rule_test:
      - eval_time: 30m
        alertname: ConfigCenterCommitSlow
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'Changes on app1 take 4.2s'
              description: 'This is the 99th percentile of the time from the proposal until the change is served. Check the disks and the network between the nodes.'
              runbook_url: '/docs/runbooks.html#configcentercommitslow'
  - name: 'ConfigCenterCommitSlow is silent: all take less than 250 ms'
    interval: 1m
    input_series:
      - {series: 'config_center_commit_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", le="0.25"}', values: '0+1000x32'}
      - {series: 'config_center_commit_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", le="5"}', values: '0+1000x32'}
      - {series: 'config_center_commit_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", le="+Inf"}', values: '0+1000x32'}
      - {series: 'config_center_commit_duration_seconds_count{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0+1000x32'}
    alert_rule_test:
      - {eval_time: 30m, alertname: ConfigCenterCommitSlow, exp_alerts: []}
  - name: 'ConfigCenterLogWriteSlow fires: five in a hundred take more than a second'
    interval: 1m
    input_series:
      - {series: 'config_center_log_write_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", le="1"}', values: '0+950x32'}
      - {series: 'config_center_log_write_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", le="5"}', values: '0+1000x32'}
      - {series: 'config_center_log_write_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", le="+Inf"}', values: '0+1000x32'}
      - {series: 'config_center_log_write_duration_seconds_count{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0+1000x32'}
    alert_rule_test:
      - eval_time: 30m
        alertname: ConfigCenterLogWriteSlow
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'The disk of app1 takes 4.2s to write the log'
              description: 'This is the 99th percentile. Changes wait for every node of their site, unless it is much slower than the others.'
              runbook_url: '/docs/runbooks.html#configcenterlogwriteslow'
  - name: 'ConfigCenterLogWriteSlow is silent: all take less than 10 ms'
    interval: 1m
    input_series:
      - {series: 'config_center_log_write_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", le="0.01"}', values: '0+1000x32'}
      - {series: 'config_center_log_write_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", le="5"}', values: '0+1000x32'}
      - {series: 'config_center_log_write_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", le="+Inf"}', values: '0+1000x32'}
      - {series: 'config_center_log_write_duration_seconds_count{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0+1000x32'}
    alert_rule_test:
      - {eval_time: 30m, alertname: ConfigCenterLogWriteSlow, exp_alerts: []}
  - name: 'ConfigCenterLogTrouble fires: a full disk'
    interval: 1m
    input_series:
      - {series: 'config_center_log_trouble{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x2 1x12'}
      - {series: 'config_center_log_trouble{job="config-center", instance="10.0.0.22:8849", host="app2"}', values: '0x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterLogTrouble
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'critical'}
            exp_annotations:
              summary: 'The node on app1 cannot write or apply its log'
              description: 'Its disk is full, broken or hangs. The node continues to serve reads. On the host: journalctl -u config-center'
              runbook_url: '/docs/runbooks.html#configcenterlogtrouble'
  - name: 'ConfigCenterLogTrouble fires: disks that hang, whether or not their nodes know a leader'
    interval: 1m
    input_series:
      - {series: 'config_center_log_trouble{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x12'}
      - {series: 'config_center_stalled{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x2 1x10'}
      - {series: 'config_center_raft_has_leader{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '1x12'}
      - {series: 'config_center_oldest_work_seconds{job="config-center", instance="10.0.0.21:8849", host="app1", kind="write"}', values: '0x2 60+60x10'}
      - {series: 'config_center_log_trouble{job="config-center", instance="10.0.0.22:8849", host="app2"}', values: '0x12'}
      - {series: 'config_center_stalled{job="config-center", instance="10.0.0.22:8849", host="app2"}', values: '0x2 1x10'}
      - {series: 'config_center_raft_has_leader{job="config-center", instance="10.0.0.22:8849", host="app2"}', values: '1x2 0x10'}
      - {series: 'config_center_oldest_work_seconds{job="config-center", instance="10.0.0.22:8849", host="app2", kind="write"}', values: '0x2 60+60x10'}
    alert_rule_test:
      - eval_time: 4m
        alertname: ConfigCenterLogTrouble
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'critical'}
            exp_annotations:
              summary: 'The node on app1 cannot write or apply its log'
              description: 'Its disk is full, broken or hangs. The node continues to serve reads. On the host: journalctl -u config-center'
              runbook_url: '/docs/runbooks.html#configcenterlogtrouble'
          - exp_labels: {host: 'app2', instance: '10.0.0.22:8849', job: 'config-center', severity: 'critical'}
            exp_annotations:
              summary: 'The node on app2 cannot write or apply its log'
              description: 'Its disk is full, broken or hangs. The node continues to serve reads. On the host: journalctl -u config-center'
              runbook_url: '/docs/runbooks.html#configcenterlogtrouble'
  - name: 'ConfigCenterLogTrouble is silent: a node that is cut off waits for a commit'
    interval: 1m
    input_series:
      - {series: 'config_center_log_trouble{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x12'}
      - {series: 'config_center_stalled{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x2 1x10'}
      - {series: 'config_center_raft_has_leader{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '1x2 0x10'}
      - {series: 'config_center_oldest_work_seconds{job="config-center", instance="10.0.0.21:8849", host="app1", kind="commit"}', values: '0x2 60+60x10'}
    alert_rule_test:
      - {eval_time: 10m, alertname: ConfigCenterLogTrouble, exp_alerts: []}
  - name: 'ConfigCenterLogTrouble is silent: a write that failed once'
    interval: 1m
    input_series:
      - {series: 'config_center_log_trouble{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x2 1 0x6'}
    alert_rule_test:
      - {eval_time: 4m, alertname: ConfigCenterLogTrouble, exp_alerts: []}
  - name: 'ConfigCenterStateReplaced fires: five minutes ago'
    interval: 1m
    input_series:
      - {series: 'config_center_state_replaced_timestamp_seconds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x4 300x10'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterStateReplaced
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'critical'}
            exp_annotations:
              summary: 'The node on app1 had a corrupt or differing state'
              description: 'It stopped serving that state, and fetches another one by itself. The reason is in damaged-state/reason in its data directory.'
              runbook_url: '/docs/runbooks.html#configcenterstatereplaced'
  - name: 'ConfigCenterStateReplaced is silent: before, and more than an hour later'
    interval: 1m
    input_series:
      - {series: 'config_center_state_replaced_timestamp_seconds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x4 300x70'}
    alert_rule_test:
      - {eval_time: 3m, alertname: ConfigCenterStateReplaced, exp_alerts: []}
      - {eval_time: 70m, alertname: ConfigCenterStateReplaced, exp_alerts: []}
  - name: 'ConfigCenterNodesDiffer fires: no majority decides'
    interval: 1m
    input_series:
      - {series: 'config_center_state_differing_nodes{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x2 1x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterNodesDiffer
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'critical'}
            exp_annotations:
              summary: 'The node on app1 has other results than another node'
              description: 'The difference was not repaired. Clients may get different responses from the nodes.'
              runbook_url: '/docs/runbooks.html#configcenternodesdiffer'
  - name: 'ConfigCenterNodesDiffer is silent: the other node has repaired itself'
    interval: 1m
    input_series:
      - {series: 'config_center_state_differing_nodes{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x2 1 0x6'}
    alert_rule_test:
      - {eval_time: 3m, alertname: ConfigCenterNodesDiffer, exp_alerts: []}
      - {eval_time: 4m, alertname: ConfigCenterNodesDiffer, exp_alerts: []}
  - name: 'ConfigCenterCommandFailed fires: one command, five minutes ago'
    interval: 1m
    input_series:
      - {series: 'config_center_failed_commands_total{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x4 1x10'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterCommandFailed
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'A change has hit a bug in config-center, and was undone'
              description: 'Other changes are not affected. For who tried what: config-center audit --outcome internal'
              runbook_url: '/docs/runbooks.html#configcentercommandfailed'
  - name: 'ConfigCenterCommandFailed is silent: before, and more than an hour later'
    interval: 1m
    input_series:
      - {series: 'config_center_failed_commands_total{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x4 1x70'}
    alert_rule_test:
      - {eval_time: 3m, alertname: ConfigCenterCommandFailed, exp_alerts: []}
      - {eval_time: 70m, alertname: ConfigCenterCommandFailed, exp_alerts: []}
  - name: 'ConfigCenterConfigUnloadable fires: two configs'
    interval: 1m
    input_series:
      - {series: 'config_center_unloadable_configs{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x2 2x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterConfigUnloadable
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'critical'}
            exp_annotations:
              summary: 'The node on app1 cannot load some configs'
              description: "Configs whose reads fail there: 2. The node's log names them. Publish them again, or roll them back."
              runbook_url: '/docs/runbooks.html#configcenterconfigunloadable'
  - name: 'ConfigCenterConfigUnloadable is silent: they were published again'
    interval: 1m
    input_series:
      - {series: 'config_center_unloadable_configs{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '2x2 0x6'}
    alert_rule_test:
      - {eval_time: 4m, alertname: ConfigCenterConfigUnloadable, exp_alerts: []}
  - name: 'ConfigCenterDiskLow fires: less than twice the limit'
    interval: 1m
    input_series:
      - {series: 'config_center_disk_free_bytes{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '100000000x12'}
      - {series: 'config_center_disk_free_min_bytes{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '67108864x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterDiskLow
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'critical'}
            exp_annotations:
              summary: 'The node on app1 will soon refuse changes'
              description: '95.37MiB are free on the disk with its data. Below server.min_free_disk, the node refuses changes.'
              runbook_url: '/docs/runbooks.html#configcenterdisklow'
  - name: 'ConfigCenterDiskLow is silent: a gigabyte'
    interval: 1m
    input_series:
      - {series: 'config_center_disk_free_bytes{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '1000000000x12'}
      - {series: 'config_center_disk_free_min_bytes{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '67108864x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: ConfigCenterDiskLow, exp_alerts: []}
  - name: 'ConfigCenterRestarts fires: three starts'
    interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x4 300x4 600x4 900x22'}
    alert_rule_test:
      - eval_time: 20m
        alertname: ConfigCenterRestarts
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'The node on app1 has started 3 times in half an hour'
              description: 'It crashes, or another program restarts it. On the host: journalctl -u config-center'
              runbook_url: '/docs/runbooks.html#configcenterrestarts'
  - name: 'ConfigCenterRestarts is silent: an upgrade, and Prometheus itself started often'
    interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x4 300x22'}
      - {series: 'process_start_time_seconds{job="prometheus", instance="10.0.0.51:9090", host="monitor1"}', values: '0x4 300x4 600x4 900x22'}
    alert_rule_test:
      - {eval_time: 20m, alertname: ConfigCenterRestarts, exp_alerts: []}
  - name: 'ConfigCenterFileDescriptorsNearLimit fires: nine of ten'
    interval: 1m
    input_series:
      - {series: 'process_open_fds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '900x12'}
      - {series: 'process_max_fds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '1000x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterFileDescriptorsNearLimit
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'The node on app1 uses 90% of its file descriptors'
              description: 'Each connection uses one. At the limit, new connections are refused: raise LimitNOFILE, or find the clients that open so many connections.'
              runbook_url: '/docs/runbooks.html#configcenterfiledescriptorsnearlimit'
  - name: 'ConfigCenterFileDescriptorsNearLimit is silent: half of them; another program'
    interval: 1m
    input_series:
      - {series: 'process_open_fds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '500x12'}
      - {series: 'process_max_fds{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '1000x12'}
      - {series: 'process_open_fds{job="prometheus", instance="10.0.0.51:9090", host="monitor1"}', values: '900x12'}
      - {series: 'process_max_fds{job="prometheus", instance="10.0.0.51:9090", host="monitor1"}', values: '1000x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: ConfigCenterFileDescriptorsNearLimit, exp_alerts: []}
  - name: 'ConfigCenterVersionsDiffer fires: two versions, two hours long'
    interval: 1m
    input_series:
      - {series: 'config_center_info{job="config-center", instance="10.0.0.21:8849", host="app1", version="0.1.0", node_id="1"}', values: '1x122'}
      - {series: 'config_center_info{job="config-center", instance="10.0.0.22:8849", host="app2", version="0.2.0", node_id="2"}', values: '1x122'}
    alert_rule_test:
      - eval_time: 2h
        alertname: ConfigCenterVersionsDiffer
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'Nodes run 2 different versions'
              description: 'An upgrade is incomplete, or one node was not upgraded: config-center deploy verify -t topology.yaml'
              runbook_url: '/docs/runbooks.html#configcenterversionsdiffer'
  - name: 'ConfigCenterVersionsDiffer is silent: an upgrade that is going on'
    interval: 1m
    input_series:
      - {series: 'config_center_info{job="config-center", instance="10.0.0.21:8849", host="app1", version="0.1.0", node_id="1"}', values: '1x32'}
      - {series: 'config_center_info{job="config-center", instance="10.0.0.22:8849", host="app2", version="0.2.0", node_id="2"}', values: '1x32'}
    alert_rule_test:
      - {eval_time: 30m, alertname: ConfigCenterVersionsDiffer, exp_alerts: []}
  - name: 'ConfigCenterCertificateExpiring fires: ten days are left'
    interval: 1m
    input_series:
      - {series: 'config_center_tls_certificate_expiry_timestamp_seconds{job="config-center", instance="10.0.0.21:8849", host="app1", use="clients"}', values: '871200x122'}
    alert_rule_test:
      - eval_time: 2h
        alertname: ConfigCenterCertificateExpiring
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'warning', use: 'clients'}
            exp_annotations:
              summary: 'A certificate on app1 expires in 10d 0h 0m 0s'
              description: 'It is used for clients. Replace its file, then: systemctl reload config-center'
              runbook_url: '/docs/runbooks.html#configcentercertificateexpiring'
  - name: 'ConfigCenterCertificateExpiring is silent: two months are left'
    interval: 1m
    input_series:
      - {series: 'config_center_tls_certificate_expiry_timestamp_seconds{job="config-center", instance="10.0.0.21:8849", host="app1", use="clients"}', values: '5184000x122'}
    alert_rule_test:
      - {eval_time: 2h, alertname: ConfigCenterCertificateExpiring, exp_alerts: []}
  - name: 'ConfigCenterSiteCutOff fires: observers without a leader, which is no loss of the majority'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_has_leader{job="config-center", instance="app1:8849", host="app1"}', values: '1x12'}
      - {series: 'up{job="config-center", instance="far1:8849", host="far1", site="far"}', values: '1x12'}
      - {series: 'config_center_raft_has_leader{job="config-center", instance="far1:8849", host="far1", site="far"}', values: '0x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterSiteCutOff
        exp_alerts:
          - exp_labels: {job: 'config-center', site: 'far', severity: 'critical'}
            exp_annotations:
              summary: 'The site far is cut off'
              description: 'None of its observers is known to reach the leader. If they run, they serve the configs that they have, and refuse changes. Check the link, then: config-center deploy verify'
              runbook_url: '/docs/runbooks.html#configcentersitecutoff'
      - {eval_time: 10m, alertname: ConfigCenterNoLeader, exp_alerts: []}
  - name: 'ConfigCenterSiteCutOff fires: Prometheus does not reach the site'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_has_leader{job="config-center", instance="app1:8849", host="app1"}', values: '1x12'}
      - {series: 'up{job="config-center", instance="far1:8849", host="far1", site="far"}', values: '0x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterSiteCutOff
        exp_alerts:
          - exp_labels: {job: 'config-center', site: 'far', severity: 'critical'}
            exp_annotations:
              summary: 'The site far is cut off'
              description: 'None of its observers is known to reach the leader. If they run, they serve the configs that they have, and refuse changes. Check the link, then: config-center deploy verify'
              runbook_url: '/docs/runbooks.html#configcentersitecutoff'
  - name: 'ConfigCenterSiteCutOff is silent: one observer has a leader'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_has_leader{job="config-center", instance="app1:8849", host="app1"}', values: '1x12'}
      - {series: 'up{job="config-center", instance="far1:8849", host="far1", site="far"}', values: '1x12'}
      - {series: 'config_center_raft_has_leader{job="config-center", instance="far1:8849", host="far1", site="far"}', values: '1x12'}
      - {series: 'up{job="config-center", instance="far2:8849", host="far2", site="far"}', values: '0x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: ConfigCenterSiteCutOff, exp_alerts: []}
  - name: 'ConfigCenterSiteCutOff is silent: the voters have no leader either'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_has_leader{job="config-center", instance="app1:8849", host="app1"}', values: '0x12'}
      - {series: 'up{job="config-center", instance="far1:8849", host="far1", site="far"}', values: '1x12'}
      - {series: 'config_center_raft_has_leader{job="config-center", instance="far1:8849", host="far1", site="far"}', values: '0x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: ConfigCenterSiteCutOff, exp_alerts: []}
  - name: 'ConfigCenterSiteBehind fires: an observer that applies less than is committed'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_commit_index{job="config-center", instance="app1:8849", host="app1"}', values: '100+50x12'}
      - {series: 'config_center_raft_has_leader{job="config-center", instance="far1:8849", host="far1", site="far"}', values: '1x12'}
      - {series: 'config_center_raft_applied_index{job="config-center", instance="far1:8849", host="far1", site="far"}', values: '100+5x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterSiteBehind
        exp_alerts:
          - exp_labels: {job: 'config-center', site: 'far', severity: 'warning'}
            exp_annotations:
              summary: 'The site far is more than two minutes behind'
              description: 'An observer reaches the leader, but its clients get changes late. The link or its disk is too slow, or it is receiving a snapshot.'
              runbook_url: '/docs/runbooks.html#configcentersitebehind'
  - name: 'ConfigCenterSiteBehind is silent: an observer that is asked before the voter'
    interval: 1m
    input_series:
      - {series: 'config_center_raft_commit_index{job="config-center", instance="app1:8849", host="app1"}', values: '100+50x12'}
      - {series: 'config_center_raft_has_leader{job="config-center", instance="far1:8849", host="far1", site="far"}', values: '1x12'}
      - {series: 'config_center_raft_applied_index{job="config-center", instance="far1:8849", host="far1", site="far"}', values: '60+50x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: ConfigCenterSiteBehind, exp_alerts: []}
