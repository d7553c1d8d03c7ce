name: Load balancers
description: Traffic of HAProxy
jobs: haproxy_process_start_time_seconds
panels:
  - title: Load balancers up
    description: "Share of all load balancers"
    type: gauge
    query: 'avg(up{$on, job="haproxy"})'
    unit: percentunit
    max: 1
    warning: 1
    critical: 0.5
  - title: Active nodes
    description: "On each load balancer"
    type: graph
    query: 'haproxy_backend_active_servers{$on, proxy="nodes"}'
    legend: "{{host}}"
    unit: short
  - title: Connections in use
    description: "Share of the limit"
    type: gauge
    query: 'max(haproxy_process_current_connections{$on} / haproxy_process_max_connections{$on})'
    unit: percentunit
    max: 1
    warning: 0.8
    critical: 0.95
  - title: Idle time
    description: "Share of the time of HAProxy"
    type: gauge
    query: 'min(haproxy_process_idle_time_percent{$on})'
    unit: percent
    max: 100
    warning: 30
    critical: 10
  - title: Responses
    description: "Per second, by class of status"
    type: graph
    query: 'sum by (code) (rate(haproxy_backend_http_responses_total{$on, proxy="nodes"}[$__rate_interval]))'
    legend: "{{code}}"
    unit: reqps
  - title: Sessions by node
    description: "Per second"
    type: graph
    query: 'sum by (server) (rate(haproxy_server_sessions_total{$on, proxy="nodes"}[$__rate_interval]))'
    legend: "{{server}}"
    unit: reqps
  - title: Traffic
    description: "Bytes sent to clients per second"
    type: graph
    query: 'rate(haproxy_frontend_bytes_out_total{$on, proxy!="statistics"}[$__rate_interval])'
    legend: "{{host}} {{proxy}}"
    unit: Bps
  - title: State of each node
    description: "As seen by each load balancer"
    type: table
    query: 'haproxy_server_status{$on, proxy="nodes"} == 1'
    unit: short
