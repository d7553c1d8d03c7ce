name: Overview
description: The most important metrics
jobs: up
panels:
  - title: Nodes up
    description: "Share of all nodes"
    type: gauge
    query: 'avg(up{$on, job="config-center"})'
    unit: percentunit
    max: 1
    warning: 1
    critical: 0.67
  - title: Nodes with a leader
    description: "Share of all nodes. Without a leader, changes are impossible"
    type: gauge
    query: 'avg(config_center_raft_has_leader{$on} or 0 * up{$on, job="config-center"})'
    unit: percentunit
    max: 1
    warning: 1
    critical: 0.67
  - title: Other components up
    description: "Load balancers, PostgreSQL, Redis, Sentinels, exporters and monitoring"
    type: gauge
    query: 'avg(pg_up{$on} or redis_up{$on} or up{$on, job!="config-center"})'
    unit: percentunit
    max: 1
    warning: 1
    critical: 0.8
  - title: Successful requests
    description: "Share of the last minutes, without health checks; 0 if no node or no load balancer is available"
    type: gauge
    query: 'max(up{$on, job="config-center"}) == 0 or max(up{$on, job="haproxy"}) == 0 or max(haproxy_backend_active_servers{$on, proxy="nodes"}) == 0 or 1 - (sum(rate(config_center_http_requests_total{$on, route!~"/livez|/readyz|/healthz", status=~"5.."}[$__rate_interval])) or vector(0)) / (sum(rate(config_center_http_requests_total{$on, route!~"/livez|/readyz|/healthz"}[$__rate_interval])) > 0)'
    unit: percentunit
    max: 1
    warning: 0.999
    critical: 0.99
  - title: Active alerts
    description: "Each alert has a runbook: /docs/runbooks.html on any node"
    type: table
    query: 'ALERTS{alertstate="firing", alertname!="Watchdog"}'
    unit: short
    width: 24
  - title: Requests
    description: "Per second, by status"
    type: graph
    query: 'sum by (status) (rate(config_center_http_requests_total{$on, route!~"/livez|/readyz|/healthz"}[$__rate_interval]))'
    legend: "{{status}}"
    unit: reqps
  - title: Latency
    description: "Without long polls"
    type: graph
    queries:
      - query: 'histogram_quantile(0.5, sum by (le) (rate(config_center_http_request_duration_seconds_bucket{$on, route!~"/livez|/readyz|/healthz"}[$__rate_interval])))'
        legend: "median"
      - query: 'histogram_quantile(0.99, sum by (le) (rate(config_center_http_request_duration_seconds_bucket{$on, route!~"/livez|/readyz|/healthz"}[$__rate_interval])))'
        legend: "p99"
    unit: s
  - title: Configs
    description: "Currently published"
    type: graph
    query: 'max(config_center_configs{$on})'
    legend: "configs"
    unit: short
  - title: Delay of the archive and the copy in Redis
    description: "Age of the oldest missing change; a gap if it is unknown"
    type: graph
    queries:
      - query: 'max(config_center_archive_lag_seconds{$on}) > 0 or (max(config_center_archive_lag_seconds{$on}) and min(config_center_archive_up{$on}) == 1)'
        legend: "archive"
      - query: 'max(config_center_edge_lag_seconds{$on}) > 0 or (max(config_center_edge_lag_seconds{$on}) and min(config_center_edge_up{$on}) == 1)'
        legend: "Redis copy"
    unit: s
