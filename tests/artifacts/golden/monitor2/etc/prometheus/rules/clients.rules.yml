# Alerting rules for the requests of clients. Written by config-center deploy: add your own rules in
# /etc/prometheus/custom.d.
groups:
  - name: config-center-clients
    rules:
      - alert: ConfigCenterErrors
        expr: >-
          sum by (job, host, instance) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz", status=~"5.."}[5m]))
              / sum by (job, host, instance) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[5m])) > 0.01
            and sum by (job, host, instance) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz", status=~"5.."}[5m])) > 0.05
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.host }} fail"
          description: "They get a status of 5xx. For the routes, see config_center_http_requests_total; for the reason: journalctl -u config-center"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcentererrors"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcentererrors"

      - alert: ConfigCenterSlowRequests
        expr: >-
          instance:config_center_http_request_duration_seconds:p99_rate5m > 0.2
            and sum by (job, host, instance) (rate(config_center_http_request_duration_seconds_count{route!~"/livez|/readyz|/healthz"}[5m])) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Requests to {{ $labels.host }} take {{ $value | humanizeDuration }}"
          description: "This is the 99th percentile, without long polls and logins."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterslowrequests"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterslowrequests"

      - alert: ConfigCenterWatchersLate
        expr: instance:config_center_watch_delay_seconds:p99_rate5m > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Watchers on {{ $labels.host }} are notified {{ $value | humanizeDuration }} late"
          description: "This is the time from a commit until the last watcher has its response. There are too many watchers on this node, or its CPUs are busy."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterwatcherslate"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterwatcherslate"

      - alert: ConfigCenterConnectionsNearLimit
        expr: config_center_http_connections / config_center_http_connections_max > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of the connections of {{ $labels.host }} are in use"
          description: "Connections above server.max_connections get 503. Raise it, add nodes, or find the clients that open so many connections."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterconnectionsnearlimit"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterconnectionsnearlimit"

      - alert: ConfigCenterFailedLogins
        expr: sum by (job) (increase(config_center_logins_total{outcome!="done"}[10m])) > 50
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanize }} logins failed in ten minutes"
          description: "Possible causes are guessed passwords, or a program with an old secret. For users and addresses: config-center audit --action login"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterfailedlogins"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterfailedlogins"

      - alert: ConfigCenterPermissionDenials
        expr: sum by (job) (increase(config_center_permission_denials_total[10m])) > 100
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanize }} requests were refused for lack of permission in ten minutes"
          description: "A user tries forbidden actions, or a program needs another role. For details: config-center audit --outcome permission_denied"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterpermissiondenials"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterpermissiondenials"

      - alert: ConfigCenterAuditBlocked
        expr: config_center_audit_blocked == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Audit records of {{ $labels.host }} do not reach the {{ $labels.at }}"
          description: "With disk, users get no secrets from this node. With cluster, they get none once 200,000 records wait. For the reason: journalctl -u config-center"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterauditblocked"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterauditblocked"

      - alert: ConfigCenterUnusualDeletes
        expr: >-
          max by (job, environment) (increase(config_center_deletes_total[1h])) > 20
            unless max by (job, environment) (increase(config_center_deletes_total[1h]))
              <= 10 * max by (job, environment) (increase(config_center_deletes_total[1d] offset 1h)) / 24
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanize }} configs were deleted in {{ $labels.environment }} within an hour"
          description: "This is more than ten times the usual number. For the user: config-center audit --action config.delete. Deleted configs can be rolled back."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterunusualdeletes"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterunusualdeletes"

      - alert: ConfigCenterNotificationsFail
        expr: max by (job) (config_center_notifications_failing_receivers) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Receivers that do not accept notifications: {{ $value }}"
          description: "Messages are retried, and marked as failed after notifications.give_up_after. For receivers and reasons: config-center notify list"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenternotificationsfail"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenternotificationsfail"

      - alert: ConfigCenterAccessKeyExpiring
        expr: max by (job) (config_center_access_keys_expiring) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Access keys that expire soon: {{ $value }}"
          description: "Programs with such an access key lose access when it expires. For the access keys: config-center key list --replace"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenteraccesskeyexpiring"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenteraccesskeyexpiring"

      - alert: ConfigCenterChangeFailing
        expr: max by (job, environment) (config_center_changes{state="failing"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Instances in {{ $labels.environment }} are failing with a published change"
          description: "It was not rolled back automatically. For the change: config-center change list --state baking"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterchangefailing"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterchangefailing"

      - alert: ConfigCenterChangePaused
        expr: max by (job, environment) (config_center_changes{state="paused"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "A change in {{ $labels.environment }} is paused"
          description: "Some instances run it and others do not, and later changes of its configs wait. For the change: config-center change list"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterchangepaused"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterchangepaused"

      - alert: ConfigCenterLdapCheckFails
        expr: max by (job) (config_center_ldap_check_failing) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Users cannot be compared with the LDAP directory"
          description: "People who have left keep their logins and roles. For the reason: config-center ldap check USER"
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterldapcheckfails"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterldapcheckfails"
