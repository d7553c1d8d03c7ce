# Alerting rules for the objectives: 99.9 % of the requests without a server error, and 99 % within 250 ms, over 30 days.
# Each alert checks a long window, and also a short one, so that it ends soon after its cause. Written by config-center deploy: add your own rules in
# /etc/prometheus/custom.d.
groups:
  - name: config-center-slo
    rules:
      - alert: ConfigCenterAvailabilityBurnsFast
        expr: >-
          job:config_center_http_errors:ratio_rate1h > 14.4 * 0.001
            and job:config_center_http_errors:ratio_rate5m > 14.4 * 0.001
          or
          job:config_center_http_errors:ratio_rate6h > 6 * 0.001
            and job:config_center_http_errors:ratio_rate30m > 6 * 0.001
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The monthly error budget for failed requests will be used up within days"
          description: "{{ $value | humanizePercentage }} of the requests get a status of 5xx; the objective is 0.1 %."
          runbook_url: "https://localhost:8848/docs/runbooks.html#configcenteravailabilityburnsfast"

      - alert: ConfigCenterAvailabilityBurnsSlowly
        expr: >-
          job:config_center_http_errors:ratio_rate1d > 3 * 0.001
            and job:config_center_http_errors:ratio_rate2h > 3 * 0.001
          or
          job:config_center_http_errors:ratio_rate3d > 1 * 0.001
            and job:config_center_http_errors:ratio_rate6h > 1 * 0.001
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "More requests fail than the objective allows"
          description: "{{ $value | humanizePercentage }} of the requests get a status of 5xx; the objective is 0.1 %."
          runbook_url: "https://localhost:8848/docs/runbooks.html#configcenteravailabilityburnsslowly"

      - alert: ConfigCenterLatencyBurnsFast
        expr: >-
          job:config_center_http_slow:ratio_rate1h > 14.4 * 0.01
            and job:config_center_http_slow:ratio_rate5m > 14.4 * 0.01
          or
          job:config_center_http_slow:ratio_rate6h > 6 * 0.01
            and job:config_center_http_slow:ratio_rate30m > 6 * 0.01
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The monthly error budget for slow requests will be used up within days"
          description: "{{ $value | humanizePercentage }} of the requests take longer than 250 ms; the objective is 1 %."
          runbook_url: "https://localhost:8848/docs/runbooks.html#configcenterlatencyburnsfast"

      - alert: ConfigCenterLatencyBurnsSlowly
        expr: >-
          job:config_center_http_slow:ratio_rate1d > 3 * 0.01
            and job:config_center_http_slow:ratio_rate2h > 3 * 0.01
          or
          job:config_center_http_slow:ratio_rate3d > 1 * 0.01
            and job:config_center_http_slow:ratio_rate6h > 1 * 0.01
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "More requests are slow than the objective allows"
          description: "{{ $value | humanizePercentage }} of the requests take longer than 250 ms; the objective is 1 %."
          runbook_url: "https://localhost:8848/docs/runbooks.html#configcenterlatencyburnsslowly"
