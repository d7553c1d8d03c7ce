# Alerting rules for the load balancers. Written by config-center deploy: add your own rules in
# /etc/prometheus/custom.d.
groups:
  - name: load-balancers
    rules:
      - alert: LoadBalancersDown
        expr: max by (job, site) (up{job="haproxy"}) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "No load balancer is running{{ with $labels.site }} in the site {{ . }}{{ end }}"
          description: "Clients cannot use the virtual address. On the hosts: journalctl -u haproxy -u keepalived"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#loadbalancersdown"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#loadbalancersdown"

      - alert: LoadBalancerNoNodes
        expr: count by (job, site) (haproxy_backend_active_servers{proxy="nodes"} == 0)
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "Load balancers that reach no node: {{ $value }}"
          description: "Their clients get 503. Check /readyz of the nodes, and the network between them and the load balancers."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#loadbalancernonodes"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#loadbalancernonodes"

      - alert: LoadBalancerNodeDown
        # A node that is down has an alert of its own.
        expr: >-
          count by (job, server) (haproxy_server_status{proxy="nodes", server!~".*:fallback", state="DOWN"} == 1)
            unless on (server) label_replace(up{job="config-center"} == 0, "server", "$1", "host", "(.*)")
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The node {{ $labels.server }} gets no requests"
          description: "Load balancers for which it is not ready: {{ $value }}. If the node is running, its /readyz shows the reason."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#loadbalancernodedown"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#loadbalancernodedown"

      - alert: LoadBalancerConnectionsNearLimit
        expr: haproxy_process_current_connections / haproxy_process_max_connections > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of the connections of the load balancer on {{ $labels.host }} are in use"
          description: "At the limit, new clients wait for a free connection. Each watcher uses one."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#loadbalancerconnectionsnearlimit"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#loadbalancerconnectionsnearlimit"

      - alert: VirtualAddressNowhere
        expr: sum by (job, address) (config_center_virtual_address_held) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "No load balancer has the address {{ $labels.address }}"
          description: "Clients cannot use it. On the hosts: journalctl -u keepalived"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#virtualaddressnowhere"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#virtualaddressnowhere"

      - alert: VirtualAddressTwice
        expr: sum by (job, address) (config_center_virtual_address_held unless on (job, instance) up == 0) > 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} load balancers have the address {{ $labels.address }}"
          description: "They do not receive each other's messages, so clients reach one or the other. Check that the network permits IP protocol 112."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#virtualaddresstwice"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#virtualaddresstwice"

      - alert: VirtualAddressNotWatched
        expr: time() - node_textfile_mtime_seconds{file=~".*/config-center.prom"} > 60
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "On {{ $labels.host }}, keepalived is down"
          description: "It has not checked HAProxy for a minute, so it cannot move the virtual address. On the host: journalctl -u keepalived"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#virtualaddressnotwatched"
          runbook_copy_url: "https://10.0.0.51:9090/user/runbooks.html#virtualaddressnotwatched"
