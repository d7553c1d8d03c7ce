# Written by config-center deploy. Your changes here are noticed, and overwritten only when you say so.
# To add receivers and routes, change monitoring.alerts in topology.yaml.
route:
  receiver: operators
  group_by: [alertname, installation, job]
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 4h
  routes:
    - receiver: watchdog
      matchers:
        - alertname="Watchdog"
      group_wait: 0s
      group_interval: 1m
      repeat_interval: 1m
    - receiver: nobody
      matchers:
        - alertname="ConfigCenterTest"
      group_by:
        - alertname
        - receiver
        - test
      group_wait: 0s
      group_interval: 1m
      routes:
        - receiver: operators
          matchers:
            - receiver="operators"
        - receiver: chat
          matchers:
            - receiver="chat"
        - receiver: on-call
          matchers:
            - receiver="on-call"
        - receiver: watchdog
          matchers:
            - receiver="watchdog"
    - receiver: on-call
      matchers:
        - severity="critical"
        - job=~"config-center|postgres"
      repeat_interval: 1h
      routes:
        - receiver: chat
          matchers:
            - host="app1"
          group_by:
            - host

inhibit_rules:
  # Send one alert for a host that is down, and not one for each of its services.
  - source_matchers: ['alertname="HostDown"']
    target_matchers: ['alertname!="HostDown"']
    equal: [installation, host]
  # Send one alert for a site that is cut off, and not one for each of its hosts.
  - source_matchers: ['alertname="ConfigCenterSiteCutOff"']
    target_matchers: ['alertname=~"HostDown|ComponentDown|LoadBalancersDown|ConfigCenterNodeDown"']
    equal: [installation, site]
  # Send the cause, and not its consequences.
  - source_matchers: ['alertname="PostgresNoPrimary"']
    target_matchers: ['alertname=~"ConfigCenterArchive(Down|Behind)"']
    equal: [installation]
  - source_matchers: ['alertname="ConfigCenterArchiveDown"']
    target_matchers: ['alertname="ConfigCenterArchiveBehind"']
    equal: [installation]
  - source_matchers: ['alertname="RedisNoPrimary"']
    target_matchers: ['alertname=~"ConfigCenterEdgeCopy(Down|Behind)"']
    equal: [installation]
  - source_matchers: ['alertname="ConfigCenterEdgeCopyDown"']
    target_matchers: ['alertname="ConfigCenterEdgeCopyBehind"']
    equal: [installation]
  - source_matchers: ['alertname="LoadBalancersDown"']
    target_matchers: ['alertname="VirtualAddressNowhere"']
    equal: [installation]
  # Do not send a warning while a critical alert with the same name and host is active.
  - source_matchers: ['severity="critical"']
    target_matchers: ['severity="warning"']
    equal: [alertname, installation, host]

receivers:
  - name: nobody
  - name: operators
    email_configs:
      - send_resolved: true
        headers:
          Subject: "{{ .Status | toUpper }} ({{ .CommonLabels.severity }}): {{ (index .Alerts 0).Annotations.summary }}{{ if gt (len .Alerts) 1 }} (and more: {{ len .Alerts }} in all){{ end }}"
        auth_password_file: /etc/prometheus/smtp_password
        auth_username: alerts
        from: alerts@example.org
        smarthost: smtp.example.org:587
        to: operators@example.org
  - name: chat
    slack_configs:
      - send_resolved: true
        title: "{{ .Status | toUpper }} ({{ .CommonLabels.severity }}): {{ .CommonLabels.alertname }}, {{ .CommonLabels.installation }}"
        text: "{{ range .Alerts }}{{ .Annotations.summary }}\n{{ .Annotations.description }}\n{{ with .Annotations.runbook_url }}Runbook: {{ . }}\n{{ end }}{{ with .Annotations.runbook_copy_url }}If the nodes are down: {{ . }}\n{{ end }}{{ end }}"
        api_url_file: /etc/prometheus/slack_url
        channel: "#operators"
  - name: on-call
    pagerduty_configs:
      - send_resolved: true
        severity: "{{ if eq .CommonLabels.severity \"critical\" }}critical{{ else }}warning{{ end }}"
        description: "{{ (index .Alerts 0).Annotations.summary }}{{ if gt (len .Alerts) 1 }} (and more: {{ len .Alerts }} in all){{ end }}"
        details:
          runbook: "{{ (index .Alerts 0).Annotations.runbook_url }}"
          runbook_copy: "{{ (index .Alerts 0).Annotations.runbook_copy_url }}"
        routing_key_file: /etc/prometheus/pagerduty_key
  - name: watchdog
    webhook_configs:
      - send_resolved: true
        http_config:
          follow_redirects: false
        url: https://watcher.example.org/alive
