# Written by config-center deploy. Your changes here are noticed, and overwritten only when you say so.
# Generated from monitoring.alerts.rules in topology.yaml.
groups:
  - name: topology
    rules:
      - alert: ShopSlow
        expr: histogram_quantile(0.99, sum by (le) (rate(shop_request_seconds_bucket[5m]))) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The \"shop\" is slow: {{ $value }}"
