name: Publishes and audit
description: Changes, logins and refused requests
jobs: config_center_info
panels:
  - title: Changes by outcome
    description: "Changes that have ended; each node counts all of them"
    type: graph
    query: 'sum by (outcome) (max by (environment, outcome) (increase(config_center_changes_total{$on}[$__rate_interval])))'
    legend: "{{outcome}}"
    unit: short
  - title: Active changes
    description: "Changes that are open or in progress, by state"
    type: graph
    query: 'sum by (state) (max by (environment, state) (config_center_changes{$on}))'
    legend: "{{state}}"
    unit: short
  - title: Instances by state
    description: "Programs of all nodes, as counted by the leader"
    type: graph
    query: 'max by (state) (config_center_instances{$on})'
    legend: "{{state}}"
    unit: short
  - title: Publishes
    description: "By environment; each node counts all of them"
    type: graph
    query: 'max by (environment) (increase(config_center_publishes_total{$on}[$__rate_interval]))'
    legend: "{{environment}}"
    unit: short
  - title: Deletes
    description: "By environment"
    type: graph
    query: 'max by (environment) (increase(config_center_deletes_total{$on}[$__rate_interval]))'
    legend: "{{environment}}"
    unit: short
  - title: Logins
    description: "By result"
    type: graph
    query: 'sum by (outcome) (increase(config_center_logins_total{$on}[$__rate_interval]))'
    legend: "{{outcome}}"
    unit: short
  - title: Permission denied
    description: "Requests without the required permission"
    type: graph
    query: 'sum by (host) (increase(config_center_permission_denials_total{$on}[$__rate_interval]))'
    legend: "{{host}}"
    unit: short
  - title: Publishes since the start of the nodes
    description: "By environment"
    type: table
    query: 'max by (environment) (config_center_publishes_total{$on})'
    legend: "published"
    unit: short
  - title: Revision
    description: "Latest revision of each node"
    type: graph
    query: 'config_center_revision{$on}'
    legend: "{{host}}"
    unit: short
