# Settings of this node. Nothing needs to be set: without any it serves on 127.0.0.1:8848, alone, and makes its secrets
# itself. `config-center node settings reference` lists all settings; `config-center node settings check FILE` says what is wrong with
# a file. The service's data directory is /var/lib/config-center.

backup:
  storage:
    path: /var/lib/config-center-backups   # mount another disk here, or name an object store

# app_env: production        # refuses to start without secrets that it is given, or without TLS on other addresses
#
# server:
#   host: 0.0.0.0
#   tls:
#     certificate_file: /etc/config-center/server.pem
#     key_file: /etc/config-center/server.key
#
# raft:                      # the same peers and secret on all nodes of a cluster
#   node_id: 1
#   peers:
#     - 1@10.0.0.1:7848
#     - 2@10.0.0.2:7848
#     - 3@10.0.0.3:7848
#   secret_file: /etc/config-center/raft_secret
#
# security:
#   jwt_secret_file: /etc/config-center/jwt_secret
#   encryption_key_file: /etc/config-center/encryption_key
