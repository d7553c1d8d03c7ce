# Made by: config-center deploy container write
global:
  scrape_interval: 15s
  evaluation_interval: 15s
  external_labels: {installation: "Shop production"}
# You can add your own rules there.
rule_files: [/etc/prometheus/rules/*.yml]
alerting:
  alertmanagers: [{static_configs: [{targets: ["alertmanager:9093"]}]}]
scrape_configs:
  - job_name: config-center
    static_configs:
      - {targets: ["config-center-app1:8849"], labels: {host: "config-center-app1"}}
      - {targets: ["config-center-app2:8849"], labels: {host: "config-center-app2"}}
      - {targets: ["config-center-app3:8849"], labels: {host: "config-center-app3"}}
  - job_name: haproxy
    static_configs:
      - {targets: ["haproxy-lb1:8404"], labels: {host: "haproxy-lb1"}}
      - {targets: ["haproxy-lb2:8404"], labels: {host: "haproxy-lb2"}}
  - job_name: prometheus
    static_configs:
      - {targets: ["localhost:9090"], labels: {host: "localhost"}}
  - job_name: alertmanager
    static_configs:
      - {targets: ["alertmanager:9093"], labels: {host: "alertmanager"}}
  - job_name: grafana
    static_configs:
      - {targets: ["grafana:3000"], labels: {host: "grafana"}}
