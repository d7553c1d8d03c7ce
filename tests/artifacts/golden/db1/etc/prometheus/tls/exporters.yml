# Written by config-center deploy. Your changes here are noticed, and overwritten only when you say so.
# This file has no settings.
tls_server_config:
  cert_file: /etc/prometheus/tls/host.pem
  key_file: /etc/prometheus/tls/host.key
  client_auth_type: RequireAndVerifyClientCert
  client_ca_file: /etc/ssl/config-center/ca.pem
