# Recording rules for expressions that alerts and dashboards use often. Written by config-center deploy: add your own rules in
# /etc/prometheus/custom.d.
groups:
  - name: config-center-recording
    rules:
      - record: job_status:config_center_http_requests:rate5m
        expr: sum by (job, status) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[5m]))

      - record: instance:config_center_http_request_duration_seconds:p99_rate5m
        expr: >-
          histogram_quantile(0.99, sum by (job, host, instance, le) (rate(config_center_http_request_duration_seconds_bucket{route!~"/v1/login|/livez|/readyz|/healthz"}[5m])))

      - record: instance:config_center_commit_duration_seconds:p99_rate5m
        expr: >-
          histogram_quantile(0.99, sum by (job, host, instance, le) (rate(config_center_commit_duration_seconds_bucket[5m])))

      - record: instance:config_center_log_write_duration_seconds:p99_rate5m
        expr: >-
          histogram_quantile(0.99, sum by (job, host, instance, le) (rate(config_center_log_write_duration_seconds_bucket[5m])))

      - record: instance:config_center_watch_delay_seconds:p99_rate5m
        expr: >-
          histogram_quantile(0.99, sum by (job, host, instance, le) (rate(config_center_watch_delay_seconds_bucket[5m])))

      - record: instance:node_cpu_busy:ratio_rate5m
        expr: 1 - avg by (job, host, instance) (rate(node_cpu_seconds_total{mode="idle"}[5m]))

      - record: instance:node_memory_used:ratio
        expr: 1 - node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes

  - name: config-center-slo-recording
    rules:
      - record: job:config_center_http_errors:ratio_rate5m
        expr: >-
          (sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz", status=~"5.."}[5m])) or 0 * sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[5m])))
            / sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[5m]))

      - record: job:config_center_http_errors:ratio_rate30m
        expr: >-
          (sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz", status=~"5.."}[30m])) or 0 * sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[30m])))
            / sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[30m]))

      - record: job:config_center_http_errors:ratio_rate1h
        expr: >-
          (sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz", status=~"5.."}[1h])) or 0 * sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[1h])))
            / sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[1h]))

      - record: job:config_center_http_errors:ratio_rate2h
        expr: >-
          (sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz", status=~"5.."}[2h])) or 0 * sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[2h])))
            / sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[2h]))

      - record: job:config_center_http_errors:ratio_rate6h
        expr: >-
          (sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz", status=~"5.."}[6h])) or 0 * sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[6h])))
            / sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[6h]))

      - record: job:config_center_http_errors:ratio_rate1d
        expr: >-
          (sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz", status=~"5.."}[1d])) or 0 * sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[1d])))
            / sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[1d]))

      - record: job:config_center_http_errors:ratio_rate3d
        expr: >-
          (sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz", status=~"5.."}[3d])) or 0 * sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[3d])))
            / sum by (job) (rate(config_center_http_requests_total{route!~"/livez|/readyz|/healthz"}[3d]))

      - record: job:config_center_http_slow:ratio_rate5m
        expr: >-
          1 - sum by (job) (rate(config_center_http_request_duration_seconds_bucket{route!~"/livez|/readyz|/healthz", le="0.25"}[5m]))
            / sum by (job) (rate(config_center_http_request_duration_seconds_count{route!~"/livez|/readyz|/healthz"}[5m]))

      - record: job:config_center_http_slow:ratio_rate30m
        expr: >-
          1 - sum by (job) (rate(config_center_http_request_duration_seconds_bucket{route!~"/livez|/readyz|/healthz", le="0.25"}[30m]))
            / sum by (job) (rate(config_center_http_request_duration_seconds_count{route!~"/livez|/readyz|/healthz"}[30m]))

      - record: job:config_center_http_slow:ratio_rate1h
        expr: >-
          1 - sum by (job) (rate(config_center_http_request_duration_seconds_bucket{route!~"/livez|/readyz|/healthz", le="0.25"}[1h]))
            / sum by (job) (rate(config_center_http_request_duration_seconds_count{route!~"/livez|/readyz|/healthz"}[1h]))

      - record: job:config_center_http_slow:ratio_rate2h
        expr: >-
          1 - sum by (job) (rate(config_center_http_request_duration_seconds_bucket{route!~"/livez|/readyz|/healthz", le="0.25"}[2h]))
            / sum by (job) (rate(config_center_http_request_duration_seconds_count{route!~"/livez|/readyz|/healthz"}[2h]))

      - record: job:config_center_http_slow:ratio_rate6h
        expr: >-
          1 - sum by (job) (rate(config_center_http_request_duration_seconds_bucket{route!~"/livez|/readyz|/healthz", le="0.25"}[6h]))
            / sum by (job) (rate(config_center_http_request_duration_seconds_count{route!~"/livez|/readyz|/healthz"}[6h]))

      - record: job:config_center_http_slow:ratio_rate1d
        expr: >-
          1 - sum by (job) (rate(config_center_http_request_duration_seconds_bucket{route!~"/livez|/readyz|/healthz", le="0.25"}[1d]))
            / sum by (job) (rate(config_center_http_request_duration_seconds_count{route!~"/livez|/readyz|/healthz"}[1d]))

      - record: job:config_center_http_slow:ratio_rate3d
        expr: >-
          1 - sum by (job) (rate(config_center_http_request_duration_seconds_bucket{route!~"/livez|/readyz|/healthz", le="0.25"}[3d]))
            / sum by (job) (rate(config_center_http_request_duration_seconds_count{route!~"/livez|/readyz|/healthz"}[3d]))
