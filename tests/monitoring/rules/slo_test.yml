# For `promtool test rules`: what makes each alert of monitoring/rules/slo.rules.yml fire, and what does not.
rule_files: [../../../monitoring/rules/recording.rules.yml, ../../../monitoring/rules/slo.rules.yml]
evaluation_interval: 5m
tests:
  - name: 'ConfigCenterAvailabilityBurnsFast fires: one in twenty fails'
    interval: 1m
    input_series:
      - {series: 'config_center_http_requests_total{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", method="GET", status="200"}', values: '0+950x92'}
      - {series: 'config_center_http_requests_total{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", method="GET", status="503"}', values: '0+50x92'}
    alert_rule_test:
      - eval_time: 90m
        alertname: ConfigCenterAvailabilityBurnsFast
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'critical'}
            exp_annotations:
              summary: 'The monthly error budget for failed requests will be used up within days'
              description: '5% of the requests get a status of 5xx; the objective is 0.1 %.'
              runbook_url: '/docs/runbooks.html#configcenteravailabilityburnsfast'
  - name: 'ConfigCenterAvailabilityBurnsFast is silent: one in five hundred fails'
    interval: 1m
    input_series:
      - {series: 'config_center_http_requests_total{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", method="GET", status="200"}', values: '0+998x92'}
      - {series: 'config_center_http_requests_total{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", method="GET", status="503"}', values: '0+2x92'}
    alert_rule_test:
      - {eval_time: 90m, alertname: ConfigCenterAvailabilityBurnsFast, exp_alerts: []}
  - name: 'ConfigCenterAvailabilityBurnsSlowly fires: four in a thousand fail, for days'
    interval: 1m
    input_series:
      - {series: 'config_center_http_requests_total{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", method="GET", status="200"}', values: '0+996x1562'}
      - {series: 'config_center_http_requests_total{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", method="GET", status="503"}', values: '0+4x1562'}
    alert_rule_test:
      - eval_time: 26h
        alertname: ConfigCenterAvailabilityBurnsSlowly
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'More requests fail than the objective allows'
              description: '0.4% of the requests get a status of 5xx; the objective is 0.1 %.'
              runbook_url: '/docs/runbooks.html#configcenteravailabilityburnsslowly'
  - name: 'ConfigCenterAvailabilityBurnsSlowly is silent: it is over'
    interval: 1m
    input_series:
      - {series: 'config_center_http_requests_total{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", method="GET", status="200"}', values: '0+1000x1562'}
      - {series: 'config_center_http_requests_total{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", method="GET", status="503"}', values: '0+4x1200 4804x1562'}
    alert_rule_test:
      - {eval_time: 26h, alertname: ConfigCenterAvailabilityBurnsSlowly, exp_alerts: []}
  - name: 'ConfigCenterLatencyBurnsFast fires: one in five is slow'
    interval: 1m
    input_series:
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="0.25"}', values: '0+800x92'}
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="5"}', values: '0+1000x92'}
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="+Inf"}', values: '0+1000x92'}
      - {series: 'config_center_http_request_duration_seconds_count{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}"}', values: '0+1000x92'}
    alert_rule_test:
      - eval_time: 90m
        alertname: ConfigCenterLatencyBurnsFast
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'critical'}
            exp_annotations:
              summary: 'The monthly error budget for slow requests will be used up within days'
              description: '20% of the requests take longer than 250 ms; the objective is 1 %.'
              runbook_url: '/docs/runbooks.html#configcenterlatencyburnsfast'
  - name: 'ConfigCenterLatencyBurnsFast is silent: one in fifty is slow'
    interval: 1m
    input_series:
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="0.25"}', values: '0+980x92'}
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="5"}', values: '0+1000x92'}
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="+Inf"}', values: '0+1000x92'}
      - {series: 'config_center_http_request_duration_seconds_count{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}"}', values: '0+1000x92'}
    alert_rule_test:
      - {eval_time: 90m, alertname: ConfigCenterLatencyBurnsFast, exp_alerts: []}
  - name: 'ConfigCenterLatencyBurnsSlowly fires: four in a hundred are slow, for days'
    interval: 1m
    input_series:
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="0.25"}', values: '0+960x1562'}
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="5"}', values: '0+1000x1562'}
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="+Inf"}', values: '0+1000x1562'}
      - {series: 'config_center_http_request_duration_seconds_count{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}"}', values: '0+1000x1562'}
    alert_rule_test:
      - eval_time: 26h
        alertname: ConfigCenterLatencyBurnsSlowly
        exp_alerts:
          - exp_labels: {job: 'config-center', severity: 'warning'}
            exp_annotations:
              summary: 'More requests are slow than the objective allows'
              description: '4% of the requests take longer than 250 ms; the objective is 1 %.'
              runbook_url: '/docs/runbooks.html#configcenterlatencyburnsslowly'
  - name: 'ConfigCenterLatencyBurnsSlowly is silent: four in a thousand are'
    interval: 1m
    input_series:
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="0.25"}', values: '0+996x1562'}
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="5"}', values: '0+1000x1562'}
      - {series: 'config_center_http_request_duration_seconds_bucket{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}", le="+Inf"}', values: '0+1000x1562'}
      - {series: 'config_center_http_request_duration_seconds_count{job="config-center", instance="10.0.0.21:8849", host="app1", route="/v1/configs/{env}/{app}/{cluster}/{name...}"}', values: '0+1000x1562'}
    alert_rule_test:
      - {eval_time: 26h, alertname: ConfigCenterLatencyBurnsSlowly, exp_alerts: []}
