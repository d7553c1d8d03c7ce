# Node 3 of three on one machine. `peers` and the secret are the same for all of them.
data_dir: data/3
server:
  port: 8878
  trusted_proxies: 127.0.0.1  # haproxy.cfg
monitoring:
  prometheus_port: 8879
raft:
  node_id: 3
  peers:
    - 1@127.0.0.1:7858
    - 2@127.0.0.1:7868
    - 3@127.0.0.1:7878
  secret_file: secret
