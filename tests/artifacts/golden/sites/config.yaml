# Written by config-center deploy. Your changes here are noticed, and overwritten only when you say so.
# Own settings go into components.app.settings of topology.yaml, those of one host into host_settings.
# What there is: config-center node settings reference. What is in force: config-center node settings show /etc/config-center/config.yaml
app_env: production
data_dir: /var/lib/config-center

backup:
  schedule.enabled: false

monitoring:
  prometheus_port: 8849
  tls: true

protocols:
  apollo_port: 8080

raft:
  address: 10.1.0.21:7848
  join: true
  join_as: observer
  node_id: 4
  secret_file: /etc/config-center/secrets/raft.secret
  site: singapore
  tls.ca_file: /etc/config-center/tls/raft-ca.pem
  tls.certificate_file: /etc/config-center/tls/raft.pem
  tls.key_file: /etc/config-center/tls/raft.key

server:
  host: 0.0.0.0
  port: 8848
  tls.certificate_file: /etc/config-center/tls/host.pem
  tls.key_file: /etc/config-center/tls/host.key
  tls.plain_http_from:
    - 127.0.0.1
    - "::1"
    - 10.1.0.21
    - 10.1.0.22
  trusted_proxies:
    - 10.1.0.21
    - 10.1.0.22
