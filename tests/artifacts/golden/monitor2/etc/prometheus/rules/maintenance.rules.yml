# Alerting rules for maintenance. Written by config-center deploy: add your own rules in
# /etc/prometheus/custom.d.
groups:
  - name: maintenance
    rules:
      - alert: ConfigCenterMaintenanceFails
        # By default, maintenance runs once a week.
        expr: >-
          increase(config_center_maintenance_failures_total[8d]) > 0 and time() - config_center_maintenance_last_success_timestamp_seconds > 2 * 86400
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The maintenance of the data directory on {{ $labels.host }} has failed"
          description: "Possible causes include a corrupt index. The log of the node shows the reason."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcentermaintenancefails"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcentermaintenancefails"

      - alert: ConfigCenterHostNotMaintained
        # Only hosts that have had maintenance before.
        expr: >-
          time() - config_center_maintenance_of_hosts_last_success_timestamp_seconds > 35 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The last maintenance of {{ $labels.host }} was {{ $value | humanizeDuration }} ago"
          description: "Its security updates are not installed, and old files are not deleted."
          runbook_url: "https://10.0.0.10:443/docs/runbooks.html#configcenterhostnotmaintained"
          runbook_copy_url: "https://10.0.0.52:9090/user/runbooks.html#configcenterhostnotmaintained"
