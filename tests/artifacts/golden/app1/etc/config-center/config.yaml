# Written by config-center deploy. Your changes here are noticed, and overwritten only when you say so.
# Own settings go into components.app.settings of topology.yaml, those of one host into host_settings.
# What there is: config-center node settings reference. What is in force: config-center node settings show /etc/config-center/config.yaml
app_env: production
data_dir: /var/lib/config-center

backup:
  storage.path: /var/lib/config-center-backups

cache:
  password_file: /etc/config-center/secrets/cache.password
  sentinel_password_file: /etc/config-center/secrets/cache.sentinel_password
  sentinel_primary: config-center
  sentinels:
    - 10.0.0.41:26379
    - 10.0.0.42:26379
    - 10.0.0.51:26379
  tls.ca_file: /etc/ssl/config-center/ca.pem
  tls.enabled: true

database:
  database: config_center
  host:
    - 10.0.0.31:5432
    - 10.0.0.32:5432
    - 10.0.0.33:5432
  password_file: /etc/config-center/secrets/database.password
  root_certificate: /etc/ssl/config-center/ca.pem
  sslmode: verify-full
  username: config_center

monitoring:
  prometheus_port: 8849
  tls: true

raft:
  address: 10.0.0.21:7848
  node_id: 1
  peers:
    - 1@10.0.0.21:7848
    - 2@10.0.0.22:7848
    - 3@10.0.0.23:7848
  secret_file: /etc/config-center/secrets/raft.secret

security:
  encryption_key_file: /etc/config-center/secrets/security.encryption_key
  jwt_secret_file: /etc/config-center/secrets/security.jwt_secret

server:
  host: 0.0.0.0
  port: 8848
  tls.certificate_file: /etc/config-center/tls/host.pem
  tls.key_file: /etc/config-center/tls/host.key
  tls.plain_http_from:
    - 127.0.0.1
    - "::1"
    - 10.0.0.11
    - 10.0.0.12
  trusted_proxies:
    - 10.0.0.11
    - 10.0.0.12
