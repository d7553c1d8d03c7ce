name: Sites
description: The voters, as the site "main", and each site of observers
jobs: config_center_info
panels:
  - title: Nodes with a leader, by site
    description: "Share of the site's nodes; 0 if it is cut off"
    type: graph
    query: 'label_replace(avg by (site) (config_center_raft_has_leader{$on} or 0 * up{$on}), "site", "main", "site", "")'
    legend: "{{site}}"
    unit: percentunit
  - title: Lag, by site
    description: "Log entries that the slowest node lacks; the nodes are not asked at the same moment"
    type: graph
    query: 'label_replace(clamp_min(scalar(max(config_center_raft_commit_index{$on})) - min by (site) (config_center_raft_applied_index{$on}), 0), "site", "main", "site", "")'
    legend: "{{site}}"
    unit: short
  - title: Requests, by site
    description: "Per second, without health checks"
    type: graph
    query: 'label_replace(sum by (site) (rate(config_center_http_requests_total{$on, route!~"/livez|/readyz|/healthz"}[$__rate_interval])), "site", "main", "site", "")'
    legend: "{{site}}"
    unit: reqps
  - title: Commit latency, by site
    description: "Of the changes made through the site, 99th percentile; includes the way to the leader and back"
    type: graph
    query: 'label_replace(histogram_quantile(0.99, sum by (site, le) (rate(config_center_commit_duration_seconds_bucket{$on}[$__rate_interval]))), "site", "main", "site", "")'
    legend: "{{site}}"
    unit: s
