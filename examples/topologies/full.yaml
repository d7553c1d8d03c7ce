# The whole of it: two load balancers with a virtual address, three nodes, PostgreSQL with two replicas, Redis with a
# replica and three Sentinels, Prometheus, Alertmanager and Grafana. What is commented out shows what there is, with its
# default or an example.
name: config-center

# How the hosts are reached. What is left out is as your own ssh configuration and agent have it; host keys must be known.
ssh:
  user: deploy              # root, or a user with passwordless sudo
  # port: 22
  # key: ~/.ssh/id_ed25519
  # jump: admin@bastion.example.org

hosts:
  lb1: {address: 10.0.0.11}
  lb2: {address: 10.0.0.12}
  app1: {address: 10.0.0.21}
  app2: {address: 10.0.0.22}
  app3: {address: 10.0.0.23}
  db1: {address: 10.0.0.31}
  db2: {address: 10.0.0.32}
  db3: {address: 10.0.0.33}
  cache1: {address: 10.0.0.41}
  cache2: {address: 10.0.0.42}
  monitor1: {address: 10.0.0.51}
  # here: {local: true}     # this machine, without SSH
  # far: {address: 10.1.0.5, ssh: {user: root, port: 2222, key: ~/.ssh/far, jump: lb1}}

# packages: ./debs          # a directory of .deb files, from which alone hosts install that reach no archive of packages

components:
  load_balancer:
    hosts: [lb1, lb2]
    virtual_address: 10.0.0.10/24
    interface: eth0
    # tls_port: 443         # clients of Nacos 2 and 3 also use the port 1000 above it
    # port: 80              # of plain HTTP, which gets a redirect or an error: security.tls.plain_http
    # stats_port: 8404
    # apollo_port: 8080     # for the nodes' protocols.apollo_port, if they have it; default: the same number
    # spring_port: 8888     # the same for protocols.spring_port
    # router_id: 51         # VRRP's: unlike any other in the network

  app:
    hosts: [app1, app2, app3]
    # port: 8848
    # raft_port: 7848
    # metrics_port: 8849
    # data_dir: /var/lib/config-center
    # settings:             # of all nodes: config-center node settings reference
    #   server.timeout: 30s
    #   sso.client_secret_file: secrets/sso   # relative: beside this file, and copied to the nodes. Absolute: on their hosts
    # host_settings:
    #   app1: {log.level: debug}

  database:
    primary: db1
    replicas: [db2, db3]
    # port: 5432
    # database: config_center
    # username: config_center
    # settings:             # of postgresql.conf
    #   shared_buffers: 1GB

  cache:
    primary: cache1
    replicas: [cache2]
    # An odd number, on hosts that fail independently: two hosts of Redis are not enough for a majority.
    sentinels: [cache1, cache2, monitor1]
    # port: 6379
    # sentinel_port: 26379
    # primary_name: config-center
    # max_memory: 512mb
    # tls: true             # false: for programs that read the copy themselves and speak no TLS

  prometheus:
    host: monitor1
    # port: 9090

  alertmanager:
    host: monitor1
    # port: 9093

  # Installed from the repository of Grafana Labs, unless you give a file.
  grafana:
    host: monitor1
    # port: 3000
    # package: ./grafana_12.0.0_amd64.deb
    # repository: https://mirror.example.org/grafana    # a mirror
    # key_fingerprint: …    # of the key that signs the repository, if Grafana Labs replaces it

  exporters: {node_port: 9100, postgres_port: 9187, redis_port: 9121}

# Observers far from the voters, on hosts of their own: docs/operators/sites.md.
# sites:
#   singapore:
#     observers: [far]
#     environments: [prod]              # whose secrets they can decrypt
#     settings: {log.level: info}       # of these observers
#     load_balancer:                    # as in components
#       hosts: [far]
#       tls_port: 443
#       port: 80
#       stats_port: 8404
#       apollo_port: 8080
#       spring_port: 8888
#       virtual_address: 10.1.0.10/24
#       interface: eth0
#       router_id: 51
#     tls:                              # as in security
#       names: [config.sg.example.org]
#       certificate_file: sg.example.org.pem
#       key_file: sg.example.org.key

# Your own PostgreSQL or Redis (also Valkey), instead of components.database or components.cache.
# external:
#   database:
#     host: postgres.example.org        # or a list: the primary and its replicas, each with or without a port
#     port: 5432
#     database: config_center
#     username: config_center           # needs CREATE on the database; no superuser
#     password_file: secrets/postgres
#     sslmode: verify-full
#     root_certificate: postgres-ca.pem # default: the CA certificates of the hosts
#   cache:
#     host: redis.example.org           # or the Sentinels
#     port: 6379
#     username: config-center           # default: the default user
#     password_file: secrets/redis
#     key_prefix: "config-center:"
#     sentinels: ["10.0.0.61:26379", "10.0.0.62:26379", "10.0.0.63:26379"]
#     sentinel_primary: mymaster
#     sentinel_password_file: secrets/sentinel
#     tls: {enabled: true, ca_file: redis-ca.pem, certificate_file: redis-client.pem, key_file: secrets/redis-client.key}

# What the hosts must have; `config-center deploy check` measures it.
requirements:
  hardware:
    cpu: {cores: 2, threads: 2, frequency: 0}     # GHz; 0: no requirement
    memory: {total: 2, swap: 0}                   # GB
    disk: {total: 20, iops: 500, bandwidth: 50}   # GB, MB/s
    network: {bandwidth: 100, latency: 10}        # Mbps, ms
  software:
    os:
      name: debian
      version: ">=12 <14"
      # architecture: x86_64
    runtime:
      libc: ">=2.36"
      kernel: ">=5.10"
      # libstdc++: ">=12"
    dependencies:
      - {name: postgresql, version: ">=15 <18", type: database}
      - {name: redis-server, version: ">=7", type: cache}
      - {name: prometheus, version: ">=2.40", type: monitoring}

# Beside what comes with the product: its rules, and its dashboards.
monitoring:
  metrics:
    scrape_interval: 15s    # 1s to 1m
    retention_period: 15d
    # targets:              # what else is asked for metrics
    #   - {job: shop, path: /metrics, targets: ["10.0.0.71:9000"], labels: {team: shop}}
  # alerts:
  #   rules:
  #     - name: ShopSlow
  #       expr: histogram_quantile(0.99, sum by (le) (rate(shop_request_seconds_bucket[5m]))) > 1
  #       duration: 10m
  #       labels: {severity: warning}
  #       annotations: {summary: "The shop is slow"}
  #   receivers:            # of a type email, slack, webhook or pagerduty; secrets in files on Alertmanager's host
  #     - name: operators
  #       type: email
  #       config: {to: operators@example.org, from: alerts@example.org, smarthost: "smtp.example.org:587"}
  #     - name: on-call
  #       type: pagerduty
  #       config: {routing_key_file: /etc/prometheus/pagerduty_key}
  #   routes:               # who is told of what; of the rest, the first receiver
  #     - {receiver: on-call, matchers: ['severity="critical"'], repeat_interval: 1h, continue: true}   # also try the next routes
  #     - receiver: operators
  #       matchers: ['team="shop"']
  #       group_by: [alertname]
  #       group_wait: 30s
  #       group_interval: 5m
  #       routes:
  #         - {receiver: on-call, matchers: ['alertname="ShopSlow"']}
  # dashboards:
  #   refresh_interval: 30s
  #   templates:
  #     - name: Shop
  #       description: Requests of the shop
  #       jobs: shop
  #       refresh: 1m
  #       panels:
  #         - {title: Requests, type: graph, query: "sum(rate(shop_requests_total[$__rate_interval]))", refresh: 1m}

security:
  secrets_dir: secrets      # beside this file: what is generated once, mode 0600
  # node_certificates: false   # each node proves its name to the others; default: true if there are sites
  # tls:                    # everything speaks TLS, with certificates of an authority of its own, secrets/tls/ca.pem
  #   names: [config.example.org]       # by which clients call the installation
  #   plain_http: refuse    # serve: TLS ends at a proxy before the load balancers, or clients are still changed over
  #   certificate_file: example.org.pem # that the load balancers show to clients by these names, and its key
  #   key_file: example.org.key
  #   enabled: true

# Of the nodes' state, encrypted, each of them verified; the leader makes them, on its host. These are settings of the nodes.
backup:
  schedule: {cron: "0 3 * * *", enabled: true}    # five fields, or @daily; TZ=Europe/Berlin before them
  retention: {max_backups: 7, max_age: 30d}
  # archive: included       # referenced: backups leave out the history in the archive
  # restore_from: none      # for one deployment: start without data although there are backups
  # priority: idle
  # verify: {restored_every: 7d}                  # a trial restore; default: never
  # storage:                # default: /var/lib/config-center-backups on each voter's host
  #   type: s3              # local, s3, azure or gcs
  #   path: backups/shop    # a bucket and a prefix; for local a directory, such as /backups
  #   endpoint: https://s3.example.org
  #   region: us-east-1
  #   addressing: automatic
  #   credentials_file: secrets/storage           # KEY_ID SECRET
  #   credentials: {access_key_id: KEY_ID, secret_access_key: SECRET}   # instead of the file; not for a file in Git
  #   ca_file: storage-ca.pem
  #   timeout: 30s

# For `config-center deploy container write|dockerfile|compose|env`.
container:
  base_image: debian:bookworm-slim
  ports:
    - {container_port: 8848, host_port: 8848, protocol: tcp}
  # volumes:                # into every node; data are in volumes of Docker's unless one is for app.data_dir
  #   - {host_path: /etc/ssl/certs, container_path: /etc/ssl/certs, read_only: true}
  environment: {LOG_LEVEL: info}
  health_check: {command: [/app/config-center, node, health, --ready], interval: 5s, timeout: 3s, retries: 3}
