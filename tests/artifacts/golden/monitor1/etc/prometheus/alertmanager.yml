# Receivers of alerts. config-center created this file once and does not change it: edit it here. Alternatively, set
# receivers in monitoring.alerts of topology.yaml, and config-center generates the file.
# After a change:  amtool check-config alertmanager.yml && systemctl reload prometheus-alertmanager
route:
  receiver: operators
  group_by: [alertname, installation, job]
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 4h
  routes:
    # It always fires: an external monitor can report when it no longer arrives.
    - matchers: ['alertname="Watchdog"']
      receiver: nobody
    # For config-center deploy monitoring test-alert operators. Add the same two lines for each of your receivers.
    - matchers: ['alertname="ConfigCenterTest"']
      receiver: nobody
      group_by: [alertname, receiver, test]
      group_wait: 0s
      group_interval: 1m
      routes:
        - matchers: ['receiver="operators"']
          receiver: operators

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
  # REPLACE THIS: until then, alerts are shown only on Alertmanager's own page. Keep passwords in files that
  # only the user prometheus may read.
  - name: operators
    # webhook_configs:
    #   - url: https://alerts.example.org/config-center
    # email_configs:
    #   - to: operators@example.org
    #     from: alertmanager@example.org
    #     smarthost: smtp.example.org:587
    #     auth_username: alertmanager
    #     auth_password_file: /etc/prometheus/smtp_password
    #     send_resolved: true
    # slack_configs:
    #   - api_url_file: /etc/prometheus/slack_url
    #     channel: '#operators'
    #     send_resolved: true
    # pagerduty_configs:
    #   - routing_key_file: /etc/prometheus/pagerduty_key
