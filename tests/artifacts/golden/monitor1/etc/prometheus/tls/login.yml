# Written by config-center deploy. Your changes here are noticed, and overwritten only when you say so.
# The password is "monitoring" in the secrets of the installation.
tls_server_config:
  cert_file: /etc/prometheus/tls/host.pem
  key_file: /etc/prometheus/tls/host.key
basic_auth_users:
  admin: $2b$05$L0DkMRiwLxCwXRizKhHiLuyuYoYEZupWidZMYFBmAYS0IzzsaxxpK
