# For `promtool test rules`: what makes each alert of monitoring/rules/clients.rules.yml fire, and what does not.
rule_files: [../../../monitoring/rules/clients.rules.yml, ../../../monitoring/rules/recording.rules.yml]
evaluation_interval: 5m
tests:
  - name: 'ConfigCenterErrors fires: one in twenty fails'
    interval: 1m
    input_series:
      - {series: 'config_center_http_requests_total{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", method="GET", status="200"}', values: '0+950x22'}
      - {series: 'config_center_http_requests_total{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", method="GET", status="503"}', values: '0+50x22'}
      - {series: 'config_center_http_requests_total{job="config-center", instance="10.0.0.22:8849", host="app2", route="/v1/configs/{env}/{app}/{cluster}/{name...}", method="GET", status="200"}', values: '0+1000x22'}
      - {series: 'config_center_http_requests_total{job="config-center", instance="10.0.0.22:8849", host="app2", route="/v1/configs/{env}/{app}/{cluster}/{name...}", method="GET", status="503"}', values: '0+0x22'}
    alert_rule_test:
      - eval_time: 20m
        alertname: ConfigCenterErrors
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'critical'}
            exp_annotations:
              summary: '5% of the requests to app1 fail'
              description: 'They get a status of 5xx. For the routes, see config_center_http_requests_total; for the reason: journalctl -u config-center'
              runbook_url: '/docs/runbooks.html#configcentererrors'
  - name: 'ConfigCenterErrors is silent: one in a thousand; one of two, which are all; probes of a node that starts'
    interval: 1m
    input_series:
      - {series: 'config_center_http_requests_total{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", method="GET", status="200"}', values: '0+999x22'}
      - {series: 'config_center_http_requests_total{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", method="GET", status="503"}', values: '0+1x22'}
      - {series: 'config_center_http_requests_total{job="config-center", instance="10.0.0.22:8849", host="app2", route="/readyz", method="GET", status="503"}', values: '0+100x22'}
    alert_rule_test:
      - {eval_time: 20m, alertname: ConfigCenterErrors, exp_alerts: []}
  - name: 'ConfigCenterSlowRequests fires: five in a hundred take more than a second'
    interval: 1m
    input_series:
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="1"}', values: '0+950x32'}
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="5"}', values: '0+1000x32'}
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="+Inf"}', values: '0+1000x32'}
      - {series: 'config_center_http_request_duration_seconds_count{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}"}', values: '0+1000x32'}
    alert_rule_test:
      - eval_time: 30m
        alertname: ConfigCenterSlowRequests
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'Requests to app1 take 4.2s'
              description: 'This is the 99th percentile, without long polls and logins.'
              runbook_url: '/docs/runbooks.html#configcenterslowrequests'
  - name: 'ConfigCenterSlowRequests is silent: a slow request among few, logins, and what is fast'
    interval: 1m
    input_series:
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="1"}', values: '0+9x32'}
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="5"}', values: '0+10x32'}
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="+Inf"}', values: '0+10x32'}
      - {series: 'config_center_http_request_duration_seconds_count{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}"}', values: '0+10x32'}
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.22:8849", host="app2", route="/v1/login", le="1"}', values: '0+0x32'}
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.22:8849", host="app2", route="/v1/login", le="5"}', values: '0+100x32'}
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.22:8849", host="app2", route="/v1/login", le="+Inf"}', values: '0+100x32'}
      - {series: 'config_center_http_request_duration_seconds_count{job="config-center", instance="10.0.0.22:8849", host="app2", route="/v1/login"}', values: '0+100x32'}
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.22:8849", host="app2", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="0.05"}', values: '0+1000x32'}
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.22:8849", host="app2", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="5"}', values: '0+1000x32'}
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.22:8849", host="app2", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="+Inf"}', values: '0+1000x32'}
      - {series: 'config_center_http_request_duration_seconds_count{job="config-center", instance="10.0.0.22:8849", host="app2", route="/v1/configs/{env}/{app}/{cluster}/{name...}"}', values: '0+1000x32'}
    alert_rule_test:
      - {eval_time: 30m, alertname: ConfigCenterSlowRequests, exp_alerts: []}
  - name: 'ConfigCenterWatchersLate fires: one in twenty times it takes seconds'
    interval: 1m
    input_series:
      - {series: 'config_center_watch_delay_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", le="1"}', values: '0+950x32'}
      - {series: 'config_center_watch_delay_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", le="5"}', values: '0+1000x32'}
      - {series: 'config_center_watch_delay_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", le="+Inf"}', values: '0+1000x32'}
      - {series: 'config_center_watch_delay_seconds_count{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0+1000x32'}
    alert_rule_test:
      - eval_time: 30m
        alertname: ConfigCenterWatchersLate
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'Watchers on app1 are notified 4.2s late'
              description: 'This is the time from a commit until the last watcher has its response. There are too many watchers on this node, or its CPUs are busy.'
              runbook_url: '/docs/runbooks.html#configcenterwatcherslate'
  - name: 'ConfigCenterWatchersLate is silent: it takes milliseconds'
    interval: 1m
    input_series:
      - {series: 'config_center_watch_delay_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", le="0.005"}', values: '0+1000x32'}
      - {series: 'config_center_watch_delay_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", le="5"}', values: '0+1000x32'}
      - {series: 'config_center_watch_delay_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", le="+Inf"}', values: '0+1000x32'}
      - {series: 'config_center_watch_delay_seconds_count{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0+1000x32'}
    alert_rule_test:
      - {eval_time: 30m, alertname: ConfigCenterWatchersLate, exp_alerts: []}
  - name: 'ConfigCenterConnectionsNearLimit fires: nine of ten'
    interval: 1m
    input_series:
      - {series: 'config_center_http_connections{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '90x12'}
      - {series: 'config_center_http_connections_max{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '100x12'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConfigCenterConnectionsNearLimit
        exp_alerts:
          - exp_labels: {host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: '90% of the connections of app1 are in use'
              description: 'Connections above server.max_connections get 503. Raise it, add nodes, or find the clients that open so many connections.'
              runbook_url: '/docs/runbooks.html#configcenterconnectionsnearlimit'
  - name: 'ConfigCenterConnectionsNearLimit is silent: half of them'
    interval: 1m
    input_series:
      - {series: 'config_center_http_connections{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '50x12'}
      - {series: 'config_center_http_connections_max{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '100x12'}
    alert_rule_test:
      - {eval_time: 10m, alertname: ConfigCenterConnectionsNearLimit, exp_alerts: []}
  - name: 'ConfigCenterFailedLogins fires: ten a minute, on two nodes'
    interval: 1m
    input_series:
      - {series: 'config_center_logins_total{job="config-center", instance="10.0.0.21:8849", host="app1", outcome="unauthenticated"}', values: '0+8x22'}
      - {series: 'config_center_logins_total{job="config-center", instance="10.0.0.22:8849", host="app2", outcome="exhausted"}', values: '0+2x22'}
    alert_rule_test:
      - eval_time: 20m
        alertname: ConfigCenterFailedLogins
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: '100 logins failed in ten minutes'
              description: 'Possible causes are guessed passwords, or a program with an old secret. For users and addresses: config-center audit --action login'
              runbook_url: '/docs/runbooks.html#configcenterfailedlogins'
  - name: 'ConfigCenterFailedLogins is silent: people who mistype, and many who do not'
    interval: 1m
    input_series:
      - {series: 'config_center_logins_total{job="config-center", instance="10.0.0.21:8849", host="app1", outcome="unauthenticated"}', values: '0+1x22'}
      - {series: 'config_center_logins_total{job="config-center", instance="10.0.0.21:8849", host="app1", outcome="done"}', values: '0+100x22'}
    alert_rule_test:
      - {eval_time: 20m, alertname: ConfigCenterFailedLogins, exp_alerts: []}
  - name: 'ConfigCenterPermissionDenials fires: twenty a minute'
    interval: 1m
    input_series:
      - {series: 'config_center_permission_denials_total{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0+20x22'}
    alert_rule_test:
      - eval_time: 20m
        alertname: ConfigCenterPermissionDenials
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: '200 requests were refused for lack of permission in ten minutes'
              description: 'A user tries forbidden actions, or a program needs another role. For details: config-center audit --outcome permission_denied'
              runbook_url: '/docs/runbooks.html#configcenterpermissiondenials'
  - name: 'ConfigCenterPermissionDenials is silent: one a minute'
    interval: 1m
    input_series:
      - {series: 'config_center_permission_denials_total{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0+1x22'}
    alert_rule_test:
      - {eval_time: 20m, alertname: ConfigCenterPermissionDenials, exp_alerts: []}
  - name: 'ConfigCenterAuditBlocked fires: records have waited for ten minutes'
    interval: 1m
    input_series:
      - {series: 'config_center_audit_blocked{job="config-center", instance="10.0.0.21:8849", host="app1", at="cluster"}', values: '0x9 1x12'}
    alert_rule_test:
      - eval_time: 20m
        alertname: ConfigCenterAuditBlocked
        exp_alerts:
          - exp_labels: {at: 'cluster', host: 'app1', instance: '10.0.0.21:8849', job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'Audit records of app1 do not reach the cluster'
              description: 'With disk, users get no secrets from this node. With cluster, they get none once 200,000 records wait. For the reason: journalctl -u config-center'
              runbook_url: '/docs/runbooks.html#configcenterauditblocked'
  - name: 'ConfigCenterAuditBlocked is silent: a short interruption'
    interval: 1m
    input_series:
      - {series: 'config_center_audit_blocked{job="config-center", instance="10.0.0.21:8849", host="app1", at="cluster"}', values: '0x17 1x4'}
    alert_rule_test:
      - {eval_time: 20m, alertname: ConfigCenterAuditBlocked, exp_alerts: []}
  - name: 'ConfigCenterUnusualDeletes fires: a hundred where there are none else; each node counts them all'
    interval: 1m
    input_series:
      - {series: 'config_center_deletes_total{job="config-center", instance="10.0.0.21:8849", host="app1", environment="prod"}', values: '0x1460 100x1472'}
      - {series: 'config_center_deletes_total{job="config-center", instance="10.0.0.22:8849", host="app2", environment="prod"}', values: '0x1460 100x1472'}
    alert_rule_test:
      - eval_time: 1470m
        alertname: ConfigCenterUnusualDeletes
        exp_alerts:
          - exp_labels: {environment: 'prod', job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: '100 configs were deleted in prod within an hour'
              description: 'This is more than ten times the usual number. For the user: config-center audit --action config.delete. Deleted configs can be rolled back.'
              runbook_url: '/docs/runbooks.html#configcenterunusualdeletes'
  - name: 'ConfigCenterUnusualDeletes is silent: many where there always are many, and few'
    interval: 1m
    input_series:
      - {series: 'config_center_deletes_total{job="config-center", instance="10.0.0.21:8849", host="app1", environment="dev"}', values: '0+1x1472'}
      - {series: 'config_center_deletes_total{job="config-center", instance="10.0.0.21:8849", host="app1", environment="prod"}', values: '0x1460 15x1472'}
    alert_rule_test:
      - {eval_time: 1470m, alertname: ConfigCenterUnusualDeletes, exp_alerts: []}
  - name: 'ConfigCenterNotificationsFail fires: on the leader, which sends them'
    interval: 1m
    input_series:
      - {series: 'config_center_notifications_failing_receivers{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '2x60'}
      - {series: 'config_center_notifications_failing_receivers{job="config-center", instance="10.0.0.22:8849", host="app2"}', values: '0x60'}
    alert_rule_test:
      - eval_time: 45m
        alertname: ConfigCenterNotificationsFail
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'Receivers that do not accept notifications: 2'
              description: 'Messages are retried, and marked as failed after notifications.give_up_after. For receivers and reasons: config-center notify list'
              runbook_url: '/docs/runbooks.html#configcenternotificationsfail'
  - name: 'ConfigCenterNotificationsFail is silent: it was away for ten minutes'
    interval: 1m
    input_series:
      - {series: 'config_center_notifications_failing_receivers{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x10 1x10 0x40'}
    alert_rule_test:
      - {eval_time: 45m, alertname: ConfigCenterNotificationsFail, exp_alerts: []}
  - name: 'ConfigCenterAccessKeyExpiring fires: once for all nodes'
    interval: 1m
    input_series:
      - {series: 'config_center_access_keys_expiring{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '2x80'}
      - {series: 'config_center_access_keys_expiring{job="config-center", instance="10.0.0.22:8849", host="app2"}', values: '2x80'}
    alert_rule_test:
      - eval_time: 70m
        alertname: ConfigCenterAccessKeyExpiring
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'Access keys that expire soon: 2'
              description: 'Programs with such an access key lose access when it expires. For the access keys: config-center key list --replace'
              runbook_url: '/docs/runbooks.html#configcenteraccesskeyexpiring'
  - name: 'ConfigCenterAccessKeyExpiring is silent: the team has replaced it after the message'
    interval: 1m
    input_series:
      - {series: 'config_center_access_keys_expiring{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '1x40 0x40'}
    alert_rule_test:
      - {eval_time: 70m, alertname: ConfigCenterAccessKeyExpiring, exp_alerts: []}
  - name: 'ConfigCenterChangeFailing fires: nobody rolls the change back'
    interval: 1m
    input_series:
      - {series: 'config_center_changes{job="config-center", instance="10.0.0.21:8849", host="app1", environment="prod", state="failing"}', values: '0x4 1x10'}
    alert_rule_test:
      - eval_time: 11m
        alertname: ConfigCenterChangeFailing
        exp_alerts:
          - exp_labels: {job: 'config-center', environment: 'prod', severity: 'warning'}
            exp_annotations:
              summary: 'Instances in prod are failing with a published change'
              description: 'It was not rolled back automatically. For the change: config-center change list --state baking'
              runbook_url: '/docs/runbooks.html#configcenterchangefailing'
  - name: 'ConfigCenterChangeFailing is silent: a change bakes without harm'
    interval: 1m
    input_series:
      - {series: 'config_center_changes{job="config-center", instance="10.0.0.21:8849", host="app1", environment="prod", state="baking"}', values: '1x10'}
    alert_rule_test:
      - {eval_time: 6m, alertname: ConfigCenterChangeFailing, exp_alerts: []}
  - name: 'ConfigCenterChangePaused fires: once for all nodes'
    interval: 1m
    input_series:
      - {series: 'config_center_changes{job="config-center", instance="10.0.0.21:8849", host="app1", environment="prod", state="paused"}', values: '1x30'}
      - {series: 'config_center_changes{job="config-center", instance="10.0.0.22:8849", host="app2", environment="prod", state="paused"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: ConfigCenterChangePaused
        exp_alerts:
          - exp_labels: {job: 'config-center', environment: 'prod', severity: 'warning'}
            exp_annotations:
              summary: 'A change in prod is paused'
              description: 'Some instances run it and others do not, and later changes of its configs wait. For the change: config-center change list'
              runbook_url: '/docs/runbooks.html#configcenterchangepaused'
  - name: 'ConfigCenterChangePaused is silent: the change is resumed after ten minutes'
    interval: 1m
    input_series:
      - {series: 'config_center_changes{job="config-center", instance="10.0.0.21:8849", host="app1", environment="prod", state="paused"}', values: '1x10 0x20'}
      - {series: 'config_center_changes{job="config-center", instance="10.0.0.21:8849", host="app1", environment="prod", state="rolling_out"}', values: '1x30'}
    alert_rule_test:
      - {eval_time: 20m, alertname: ConfigCenterChangePaused, exp_alerts: []}
  - name: 'ConfigCenterLdapCheckFails fires: also if the leader changes'
    interval: 1m
    input_series:
      - {series: 'config_center_ldap_check_failing{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '1x7 0x22'}
      - {series: 'config_center_ldap_check_failing{job="config-center", instance="10.0.0.22:8849", host="app2"}', values: '0x7 1x22'}
    alert_rule_test:
      - eval_time: 15m
        alertname: ConfigCenterLdapCheckFails
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'Users cannot be compared with the LDAP directory'
              description: 'People who have left keep their logins and roles. For the reason: config-center ldap check USER'
              runbook_url: '/docs/runbooks.html#configcenterldapcheckfails'
  - name: 'ConfigCenterLdapCheckFails is silent: the directory has restarted'
    interval: 1m
    input_series:
      - {series: 'config_center_ldap_check_failing{job="config-center", instance="10.0.0.21:8849", host="app1"}', values: '0x8 1x3 0x18'}
    alert_rule_test:
      - {eval_time: 10m, alertname: ConfigCenterLdapCheckFails, exp_alerts: []}
