# Written by config-center deploy. Your changes here are noticed, and overwritten only when you say so.
# To add rules and targets, use monitoring in topology.yaml, or /etc/prometheus/custom.d/.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
  external_labels:
    installation: 'config-center'

rule_files:
  - /etc/prometheus/rules/*.rules.yml
  - /etc/prometheus/custom.d/*.rules.yml

alerting:
  alertmanagers:
    - static_configs:
        - targets: ['10.0.0.52:9093']
      scheme: https
      tls_config: {ca_file: /etc/ssl/config-center/ca.pem, cert_file: /etc/prometheus/tls/host.pem, key_file: /etc/prometheus/tls/host.key}
      basic_auth: {username: admin, password_file: /etc/prometheus/tls/password}

# Targets are in files of their own: changes there need no reload.
scrape_configs:
  - job_name: config-center
    scheme: https
    tls_config: {ca_file: /etc/ssl/config-center/ca.pem, cert_file: /etc/prometheus/tls/host.pem, key_file: /etc/prometheus/tls/host.key}
    file_sd_configs:
      - files: ['/etc/prometheus/targets/config-center.json']
  - job_name: haproxy
    scheme: https
    tls_config: {ca_file: /etc/ssl/config-center/ca.pem, cert_file: /etc/prometheus/tls/host.pem, key_file: /etc/prometheus/tls/host.key}
    file_sd_configs:
      - files: ['/etc/prometheus/targets/haproxy.json']
  - job_name: node
    scheme: https
    tls_config: {ca_file: /etc/ssl/config-center/ca.pem, cert_file: /etc/prometheus/tls/host.pem, key_file: /etc/prometheus/tls/host.key}
    file_sd_configs:
      - files: ['/etc/prometheus/targets/node.json']
  - job_name: postgres
    scheme: https
    tls_config: {ca_file: /etc/ssl/config-center/ca.pem, cert_file: /etc/prometheus/tls/host.pem, key_file: /etc/prometheus/tls/host.key}
    file_sd_configs:
      - files: ['/etc/prometheus/targets/postgres.json']
  - job_name: redis
    scheme: https
    tls_config: {ca_file: /etc/ssl/config-center/ca.pem, cert_file: /etc/prometheus/tls/host.pem, key_file: /etc/prometheus/tls/host.key}
    file_sd_configs:
      - files: ['/etc/prometheus/targets/redis.json']
  - job_name: sentinel
    metrics_path: '/scrape'
    scheme: https
    tls_config: {ca_file: /etc/ssl/config-center/ca.pem, cert_file: /etc/prometheus/tls/host.pem, key_file: /etc/prometheus/tls/host.key}
    file_sd_configs:
      - files: ['/etc/prometheus/targets/sentinel.json']
  - job_name: prometheus
    scheme: https
    tls_config: {ca_file: /etc/ssl/config-center/ca.pem, cert_file: /etc/prometheus/tls/host.pem, key_file: /etc/prometheus/tls/host.key}
    basic_auth: {username: admin, password_file: /etc/prometheus/tls/password}
    file_sd_configs:
      - files: ['/etc/prometheus/targets/prometheus.json']
  - job_name: alertmanager
    scheme: https
    tls_config: {ca_file: /etc/ssl/config-center/ca.pem, cert_file: /etc/prometheus/tls/host.pem, key_file: /etc/prometheus/tls/host.key}
    basic_auth: {username: admin, password_file: /etc/prometheus/tls/password}
    file_sd_configs:
      - files: ['/etc/prometheus/targets/alertmanager.json']
  - job_name: grafana
    scheme: https
    tls_config: {ca_file: /etc/ssl/config-center/ca.pem, cert_file: /etc/prometheus/tls/host.pem, key_file: /etc/prometheus/tls/host.key}
    file_sd_configs:
      - files: ['/etc/prometheus/targets/grafana.json']
  - job_name: shop
    metrics_path: '/prometheus'
    file_sd_configs:
      - files: ['/etc/prometheus/targets/own-shop.json']
  - job_name: custom
    file_sd_configs:
      - files: ['/etc/prometheus/custom.d/*.targets.json']
