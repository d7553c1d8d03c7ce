# For `promtool test rules`: what makes each alert of monitoring/rules/load_balancers.rules.yml fire, and what does not.
rule_files: [../../../monitoring/rules/load_balancers.rules.yml, ../../../monitoring/rules/recording.rules.yml]
evaluation_interval: 1m
tests:
  - name: 'LoadBalancersDown fires: both are down'
    interval: 1m
    input_series:
      - {series: 'up{job="haproxy", instance="10.0.0.11:8404", host="lb1"}', values: '0x12'}
      - {series: 'up{job="haproxy", instance="10.0.0.12:8404", host="lb2"}', values: '0x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: LoadBalancersDown
        exp_alerts:
          - exp_labels: {job: 'haproxy', severity: 'critical'}
            exp_annotations:
              summary: 'No load balancer is running'
              description: 'Clients cannot use the virtual address. On the hosts: journalctl -u haproxy -u keepalived'
              runbook_url: '/docs/runbooks.html#loadbalancersdown'
  - name: 'LoadBalancersDown is silent: one of them is'
    interval: 1m
    input_series:
      - {series: 'up{job="haproxy", instance="10.0.0.11:8404", host="lb1"}', values: '0x12'}
      - {series: 'up{job="haproxy", instance="10.0.0.12:8404", host="lb2"}', values: '1x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: LoadBalancersDown, exp_alerts: []}
  - name: 'LoadBalancerNoNodes fires: no node is left'
    interval: 1m
    input_series:
      - {series: 'haproxy_backend_active_servers{job="haproxy", instance="10.0.0.11:8404", host="lb1", proxy="nodes"}', values: '0x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: LoadBalancerNoNodes
        exp_alerts:
          - exp_labels: {job: 'haproxy', severity: 'critical'}
            exp_annotations:
              summary: 'Load balancers that reach no node: 1'
              description: 'Their clients get 503. Check /readyz of the nodes, and the network between them and the load balancers.'
              runbook_url: '/docs/runbooks.html#loadbalancernonodes'
  - name: 'LoadBalancerNoNodes is silent: one is; the balancer''s other proxy has none'
    interval: 1m
    input_series:
      - {series: 'haproxy_backend_active_servers{job="haproxy", instance="10.0.0.11:8404", host="lb1", proxy="nodes"}', values: '1x12'}
      - {series: 'haproxy_backend_active_servers{job="haproxy", instance="10.0.0.11:8404", host="lb1", proxy="statistics"}', values: '0x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: LoadBalancerNoNodes, exp_alerts: []}
  - name: 'LoadBalancerNodeDown fires: one node is not reached'
    interval: 1m
    input_series:
      - {series: 'haproxy_server_status{job="haproxy", instance="10.0.0.11:8404", host="lb1", proxy="nodes", server="app1", state="DOWN"}', values: '1x12'}
      - {series: 'haproxy_server_status{job="haproxy", instance="10.0.0.11:8404", host="lb1", proxy="nodes", server="app1", state="UP"}', values: '0x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: LoadBalancerNodeDown
        exp_alerts:
          - exp_labels: {job: 'haproxy', server: 'app1', severity: 'warning'}
            exp_annotations:
              summary: 'The node app1 gets no requests'
              description: 'Load balancers for which it is not ready: 1. If the node is running, its /readyz shows the reason.'
              runbook_url: '/docs/runbooks.html#loadbalancernodedown'
  - name: 'LoadBalancerNodeDown is silent: one is taken out on purpose, one is up'
    interval: 1m
    input_series:
      - {series: 'haproxy_server_status{job="haproxy", instance="10.0.0.11:8404", host="lb1", proxy="nodes", server="app1", state="DRAIN"}', values: '1x12'}
      - {series: 'haproxy_server_status{job="haproxy", instance="10.0.0.11:8404", host="lb1", proxy="nodes", server="app1", state="DOWN"}', values: '0x12'}
      - {series: 'haproxy_server_status{job="haproxy", instance="10.0.0.11:8404", host="lb1", proxy="nodes", server="app2", state="UP"}', values: '1x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: LoadBalancerNodeDown, exp_alerts: []}
  - name: 'LoadBalancerConnectionsNearLimit fires: nine of ten'
    interval: 1m
    input_series:
      - {series: 'haproxy_process_current_connections{job="haproxy", instance="10.0.0.11:8404", host="lb1"}', values: '90x12'}
      - {series: 'haproxy_process_max_connections{job="haproxy", instance="10.0.0.11:8404", host="lb1"}', values: '100x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: LoadBalancerConnectionsNearLimit
        exp_alerts:
          - exp_labels: {host: 'lb1', instance: '10.0.0.11:8404', job: 'haproxy', severity: 'warning'}
            exp_annotations:
              summary: '90% of the connections of the load balancer on lb1 are in use'
              description: 'At the limit, new clients wait for a free connection. Each watcher uses one.'
              runbook_url: '/docs/runbooks.html#loadbalancerconnectionsnearlimit'
  - name: 'LoadBalancerConnectionsNearLimit is silent: half of them'
    interval: 1m
    input_series:
      - {series: 'haproxy_process_current_connections{job="haproxy", instance="10.0.0.11:8404", host="lb1"}', values: '50x12'}
      - {series: 'haproxy_process_max_connections{job="haproxy", instance="10.0.0.11:8404", host="lb1"}', values: '100x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: LoadBalancerConnectionsNearLimit, exp_alerts: []}
  - name: 'VirtualAddressNowhere fires: neither has it'
    interval: 1m
    input_series:
      - {series: 'config_center_virtual_address_held{job="node", instance="10.0.0.11:9100", host="lb1", address="10.0.0.10"}', values: '0x12'}
      - {series: 'config_center_virtual_address_held{job="node", instance="10.0.0.12:9100", host="lb2", address="10.0.0.10"}', values: '0x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: VirtualAddressNowhere
        exp_alerts:
          - exp_labels: {address: '10.0.0.10', job: 'node', severity: 'critical'}
            exp_annotations:
              summary: 'No load balancer has the address 10.0.0.10'
              description: 'Clients cannot use it. On the hosts: journalctl -u keepalived'
              runbook_url: '/docs/runbooks.html#virtualaddressnowhere'
  - name: 'VirtualAddressNowhere is silent: one has it; there is none'
    interval: 1m
    input_series:
      - {series: 'config_center_virtual_address_held{job="node", instance="10.0.0.11:9100", host="lb1", address="10.0.0.10"}', values: '1x12'}
      - {series: 'config_center_virtual_address_held{job="node", instance="10.0.0.12:9100", host="lb2", address="10.0.0.10"}', values: '0x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: VirtualAddressNowhere, exp_alerts: []}
  - name: 'VirtualAddressTwice fires: both have it'
    interval: 1m
    input_series:
      - {series: 'config_center_virtual_address_held{job="node", instance="10.0.0.11:9100", host="lb1", address="10.0.0.10"}', values: '1x12'}
      - {series: 'config_center_virtual_address_held{job="node", instance="10.0.0.12:9100", host="lb2", address="10.0.0.10"}', values: '1x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: VirtualAddressTwice
        exp_alerts:
          - exp_labels: {address: '10.0.0.10', job: 'node', severity: 'critical'}
            exp_annotations:
              summary: '2 load balancers have the address 10.0.0.10'
              description: 'They do not receive each other''s messages, so clients reach one or the other. Check that the network permits IP protocol 112.'
              runbook_url: '/docs/runbooks.html#virtualaddresstwice'
  - name: 'VirtualAddressTwice is silent: it moves from one to the other'
    interval: 1m
    input_series:
      - {series: 'config_center_virtual_address_held{job="node", instance="10.0.0.11:9100", host="lb1", address="10.0.0.10"}', values: '1x4 0x12'}
      - {series: 'config_center_virtual_address_held{job="node", instance="10.0.0.12:9100", host="lb2", address="10.0.0.10"}', values: '0x3 1x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: VirtualAddressTwice, exp_alerts: []}
  - name: 'VirtualAddressNotWatched fires: the file is not written any more'
    interval: 1m
    input_series:
      - {series: 'node_textfile_mtime_seconds{job="node", instance="10.0.0.11:9100", host="lb1", file="/var/lib/prometheus/node-exporter/config-center.prom"}', values: '0+60x5 300x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: VirtualAddressNotWatched
        exp_alerts:
          - exp_labels: {file: '/var/lib/prometheus/node-exporter/config-center.prom', host: 'lb1', instance: '10.0.0.11:9100', job: 'node', severity: 'warning'}
            exp_annotations:
              summary: 'On lb1, keepalived is down'
              description: 'It has not checked HAProxy for a minute, so it cannot move the virtual address. On the host: journalctl -u keepalived'
              runbook_url: '/docs/runbooks.html#virtualaddressnotwatched'
  - name: 'VirtualAddressNotWatched is silent: it is written; another file is old'
    interval: 1m
    input_series:
      - {series: 'node_textfile_mtime_seconds{job="node", instance="10.0.0.11:9100", host="lb1", file="/var/lib/prometheus/node-exporter/config-center.prom"}', values: '0+60x12'}
      - {series: 'node_textfile_mtime_seconds{job="node", instance="10.0.0.11:9100", host="lb1", file="/var/lib/prometheus/node-exporter/apt.prom"}', values: '0x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: VirtualAddressNotWatched, exp_alerts: []}
