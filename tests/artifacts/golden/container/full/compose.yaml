# Made by: config-center deploy container write
# Edit .env, create the secret files with the commands in it, and run: docker compose up -d --wait
name: shop-production

# What all services have in common: nothing of the image can be changed by what runs in it, and no right can be gained.
x-service: &service
  init: true
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  logging:
    driver: json-file
    options: {max-size: 10m, max-file: "5"}

x-node: &node
  <<: *service
  image: "${CONFIG_CENTER_IMAGE:?}"
  user: "10001:10001"
  tmpfs: [/tmp]
  stop_grace_period: 30s
  secrets: [jwt_secret, encryption_key, raft_secret, database_password, cache_password, tls.pem, tls.pem.key]
  healthcheck:
    test: ["CMD", "/app/config-center", "node", "health", "--ready"]
    interval: 5s
    timeout: 3s
    retries: 3
    start_period: 20s
  depends_on:
    move-backups: {condition: service_completed_successfully, required: false}
    postgresql-db1: {condition: service_started}
    postgresql-db2: {condition: service_started}
    postgresql-db3: {condition: service_started}
    redis-cache1: {condition: service_started}
    redis-cache2: {condition: service_started}
    sentinel-cache1: {condition: service_started}
    sentinel-cache2: {condition: service_started}
    sentinel-mon: {condition: service_started}
  deploy:
    resources:
      limits: {cpus: "${NODE_CPUS:?}", memory: "${NODE_MEMORY:?}", pids: 512}

x-node-environment: &node-environment
  CONFIG_CENTER_BACKUP_RESTORE_FROM: "${RESTORE_FROM:-}"
  APP_ENV: "production"
  CONFIG_CENTER_BACKUP_STORAGE_PATH: "/var/lib/config-center-backups"
  CONFIG_CENTER_CACHE_PASSWORD_FILE: "/run/secrets/cache_password"
  CONFIG_CENTER_CACHE_SENTINELS: "sentinel-cache1:26379,sentinel-cache2:26379,sentinel-mon:26379"
  CONFIG_CENTER_CACHE_SENTINEL_PASSWORD_FILE: "/run/secrets/cache_password"
  CONFIG_CENTER_CACHE_SENTINEL_PRIMARY: "config-center"
  CONFIG_CENTER_CACHE_TLS_CA_FILE: "/run/secrets/tls.pem"
  CONFIG_CENTER_CACHE_TLS_ENABLED: "true"
  CONFIG_CENTER_DATABASE_DATABASE: "config_center"
  CONFIG_CENTER_DATABASE_HOST: "postgresql-db1,postgresql-db2,postgresql-db3"
  CONFIG_CENTER_DATABASE_PASSWORD_FILE: "/run/secrets/database_password"
  CONFIG_CENTER_DATABASE_ROOT_CERTIFICATE: "/run/secrets/tls.pem"
  CONFIG_CENTER_DATABASE_SSLMODE: "verify-full"
  CONFIG_CENTER_DATABASE_USERNAME: "config_center"
  CONFIG_CENTER_HISTORY_RELEASES: "5000"
  CONFIG_CENTER_MONITORING_PROMETHEUS_PORT: "8849"
  CONFIG_CENTER_RAFT_LISTEN: "[::]:7848"
  CONFIG_CENTER_RAFT_PEERS: "1@config-center-app1:7848,2@config-center-app2:7848,3@config-center-app3:7848"
  CONFIG_CENTER_RAFT_SECRET_FILE: "/run/secrets/raft_secret"
  CONFIG_CENTER_SECURITY_ENCRYPTION_KEY_FILE: "/run/secrets/encryption_key"
  CONFIG_CENTER_SECURITY_JWT_SECRET_FILE: "/run/secrets/jwt_secret"
  CONFIG_CENTER_SERVER: "http://127.0.0.1:8848"
  CONFIG_CENTER_SERVER_HOST: "::"
  CONFIG_CENTER_SERVER_PORT: "8848"
  CONFIG_CENTER_SERVER_TIMEOUT: "20s"
  CONFIG_CENTER_SERVER_TLS_CERTIFICATE_FILE: "/run/secrets/tls.pem"
  CONFIG_CENTER_SERVER_TLS_KEY_FILE: "/run/secrets/tls.pem.key"
  CONFIG_CENTER_SERVER_TLS_PLAIN_HTTP_FROM: "127.0.0.1"
  CONFIG_CENTER_SERVER_TRUSTED_PROXIES: "10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,fc00::/7"
  DATA_DIR: "/var/lib/config-center"
  LOG_LEVEL: "info"
  TEMP_DIR: "/tmp"

services:
  haproxy-lb1:
    <<: *service
    image: "haproxy:${HAPROXY_VERSION:?}"
    user: "99:99"
    hostname: haproxy-lb1
    ports: ["8848:8848/tcp", "9848:9848/tcp", "127.0.0.1:8404:8404"]
    secrets: [tls.pem, tls.pem.key]
    volumes:
      - {type: bind, source: "./config/haproxy", target: "/usr/local/etc/haproxy", read_only: true}
    stop_grace_period: 95s
    depends_on:
      config-center-app1: {condition: service_started}
      config-center-app2: {condition: service_started}
      config-center-app3: {condition: service_started}
    healthcheck:
      test: ["CMD", "bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/8848"]
      interval: 5s
      timeout: 3s
      retries: 6
      start_period: 20s
    deploy:
      resources:
        limits: {cpus: "1", memory: "256m", pids: 64}

  haproxy-lb2:
    <<: *service
    image: "haproxy:${HAPROXY_VERSION:?}"
    user: "99:99"
    hostname: haproxy-lb2
    ports: ["8849:8848/tcp", "9849:9848/tcp", "127.0.0.1:8405:8404"]
    secrets: [tls.pem, tls.pem.key]
    volumes:
      - {type: bind, source: "./config/haproxy", target: "/usr/local/etc/haproxy", read_only: true}
    stop_grace_period: 95s
    depends_on:
      config-center-app1: {condition: service_started}
      config-center-app2: {condition: service_started}
      config-center-app3: {condition: service_started}
    healthcheck:
      test: ["CMD", "bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/8848"]
      interval: 5s
      timeout: 3s
      retries: 6
      start_period: 20s
    deploy:
      resources:
        limits: {cpus: "1", memory: "256m", pids: 64}

  config-center-app1:
    <<: *node
    hostname: config-center-app1
    environment:
      <<: *node-environment
      CONFIG_CENTER_RAFT_NODE_ID: "1"
    ports: ["8850:8849/tcp"]
    volumes:
      - {type: volume, source: "config-center-app1", target: "/var/lib/config-center"}
      - {type: bind, source: "./backups/nodes", target: "/var/lib/config-center-backups"}
      - {type: bind, source: "/etc/ssl/certs", target: "/etc/ssl/certs", read_only: true}

  config-center-app2:
    <<: *node
    hostname: config-center-app2
    environment:
      <<: *node-environment
      CONFIG_CENTER_LOG_LEVEL: "debug"
      CONFIG_CENTER_RAFT_NODE_ID: "2"
    ports: ["8851:8849/tcp"]
    volumes:
      - {type: volume, source: "config-center-app2", target: "/var/lib/config-center"}
      - {type: bind, source: "./backups/nodes", target: "/var/lib/config-center-backups"}
      - {type: bind, source: "/etc/ssl/certs", target: "/etc/ssl/certs", read_only: true}

  config-center-app3:
    <<: *node
    hostname: config-center-app3
    environment:
      <<: *node-environment
      CONFIG_CENTER_RAFT_NODE_ID: "3"
    ports: ["8852:8849/tcp"]
    volumes:
      - {type: volume, source: "config-center-app3", target: "/var/lib/config-center"}
      - {type: bind, source: "./backups/nodes", target: "/var/lib/config-center-backups"}
      - {type: bind, source: "/etc/ssl/certs", target: "/etc/ssl/certs", read_only: true}

  # Up to version 2.0, the nodes kept their backups with their data.
  move-backups:
    <<: *service
    image: "${CONFIG_CENTER_IMAGE:?}"
    user: "10001:10001"
    hostname: move-backups
    command: ["deploy", "move-backups", "/nodes/config-center-app1", "/nodes/config-center-app2", "/nodes/config-center-app3"]
    environment:
      CONFIG_CENTER_BACKUP_STORAGE_PATH: "/var/lib/config-center-backups"
    restart: "no"
    network_mode: none
    healthcheck: {disable: true}
    tmpfs: [/var/lib/config-center]
    volumes:
      - {type: bind, source: "./backups/nodes", target: "/var/lib/config-center-backups"}
      - {type: volume, source: "config-center-app1", target: "/nodes/config-center-app1"}
      - {type: volume, source: "config-center-app2", target: "/nodes/config-center-app2"}
      - {type: volume, source: "config-center-app3", target: "/nodes/config-center-app3"}
    deploy:
      resources:
        limits: {cpus: "1", memory: "256m", pids: 64}

  postgresql-db1:
    <<: *service
    image: "postgres:${POSTGRESQL_VERSION:?}"
    user: "999:999"
    hostname: postgresql-db1
    environment:
      PGDATA: "/var/lib/postgresql/data/pgdata"
      POSTGRES_INITDB_ARGS: "--data-checksums"
      POSTGRES_PASSWORD_FILE: "/run/secrets/database_password"
    entrypoint: [bash, /config/primary.sh]
    command: [postgres, -c, config_file=/config/postgresql.conf]
    tmpfs: [/tmp, "/run/postgresql:uid=999,gid=999,mode=0755"]
    shm_size: 256m
    secrets: [database_password, replication_password, tls.pem, tls.pem.key]
    volumes:
      - {type: volume, source: "postgresql-db1", target: "/var/lib/postgresql/data"}
      - {type: bind, source: "./config/postgresql", target: "/config", read_only: true}
      - {type: bind, source: "./config/postgresql/first.sql", target: "/docker-entrypoint-initdb.d/first.sql", read_only: true}
    healthcheck:
      test: ["CMD", "pg_isready", "-q", "-h", "127.0.0.1", "-U", "config_center", "-d", "config_center"]
      interval: 5s
      timeout: 3s
      retries: 20
      start_period: 20s
    stop_signal: SIGINT
    stop_grace_period: 60s
    deploy:
      resources:
        limits: {cpus: "${DATABASE_CPUS:?}", memory: "${DATABASE_MEMORY:?}", pids: 512}

  postgresql-db2:
    <<: *service
    image: "postgres:${POSTGRESQL_VERSION:?}"
    user: "999:999"
    hostname: postgresql-db2
    environment:
      PGDATA: "/var/lib/postgresql/data/pgdata"
      POSTGRES_INITDB_ARGS: "--data-checksums"
      POSTGRES_PASSWORD_FILE: "/run/secrets/database_password"
      PRIMARY: "postgresql-db1"
      REPLICA: "db2"
    entrypoint: [bash, /config/replica.sh]
    command: [postgres, -c, config_file=/config/postgresql.conf]
    tmpfs: [/tmp, "/run/postgresql:uid=999,gid=999,mode=0755"]
    shm_size: 256m
    secrets: [database_password, replication_password, tls.pem, tls.pem.key]
    volumes:
      - {type: volume, source: "postgresql-db2", target: "/var/lib/postgresql/data"}
      - {type: bind, source: "./config/postgresql", target: "/config", read_only: true}
    healthcheck:
      test: ["CMD", "pg_isready", "-q", "-h", "127.0.0.1", "-U", "config_center", "-d", "config_center"]
      interval: 5s
      timeout: 3s
      retries: 20
      start_period: 20s
    depends_on:
      postgresql-db1: {condition: service_healthy}
    stop_signal: SIGINT
    stop_grace_period: 60s
    deploy:
      resources:
        limits: {cpus: "${DATABASE_CPUS:?}", memory: "${DATABASE_MEMORY:?}", pids: 512}

  postgresql-db3:
    <<: *service
    image: "postgres:${POSTGRESQL_VERSION:?}"
    user: "999:999"
    hostname: postgresql-db3
    environment:
      PGDATA: "/var/lib/postgresql/data/pgdata"
      POSTGRES_INITDB_ARGS: "--data-checksums"
      POSTGRES_PASSWORD_FILE: "/run/secrets/database_password"
      PRIMARY: "postgresql-db1"
      REPLICA: "db3"
    entrypoint: [bash, /config/replica.sh]
    command: [postgres, -c, config_file=/config/postgresql.conf]
    tmpfs: [/tmp, "/run/postgresql:uid=999,gid=999,mode=0755"]
    shm_size: 256m
    secrets: [database_password, replication_password, tls.pem, tls.pem.key]
    volumes:
      - {type: volume, source: "postgresql-db3", target: "/var/lib/postgresql/data"}
      - {type: bind, source: "./config/postgresql", target: "/config", read_only: true}
    healthcheck:
      test: ["CMD", "pg_isready", "-q", "-h", "127.0.0.1", "-U", "config_center", "-d", "config_center"]
      interval: 5s
      timeout: 3s
      retries: 20
      start_period: 20s
    depends_on:
      postgresql-db1: {condition: service_healthy}
    stop_signal: SIGINT
    stop_grace_period: 60s
    deploy:
      resources:
        limits: {cpus: "${DATABASE_CPUS:?}", memory: "${DATABASE_MEMORY:?}", pids: 512}

  redis-cache1:
    <<: *service
    image: "redis:${REDIS_VERSION:?}"
    user: "999:999"
    hostname: redis-cache1
    entrypoint: [sh, /config/redis.sh]
    secrets: [cache_password, tls.pem, tls.pem.key]
    volumes:
      - {type: volume, source: "redis-cache1", target: "/data"}
      - {type: bind, source: "./config/redis", target: "/config", read_only: true}
    healthcheck:
      test: ["CMD-SHELL", "REDISCLI_AUTH=\"$$(cat /run/secrets/cache_password)\" redis-cli --tls --cacert /run/secrets/tls.pem -p 6379 ping | grep -q PONG"]
      interval: 5s
      timeout: 3s
      retries: 6
      start_period: 20s
    deploy:
      resources:
        limits: {cpus: "1", memory: "${CACHE_MEMORY:?}", pids: 64}

  redis-cache2:
    <<: *service
    image: "redis:${REDIS_VERSION:?}"
    user: "999:999"
    hostname: redis-cache2
    entrypoint: [sh, /config/redis.sh]
    environment:
      PRIMARY: "redis-cache1"
    secrets: [cache_password, tls.pem, tls.pem.key]
    volumes:
      - {type: volume, source: "redis-cache2", target: "/data"}
      - {type: bind, source: "./config/redis", target: "/config", read_only: true}
    healthcheck:
      test: ["CMD-SHELL", "REDISCLI_AUTH=\"$$(cat /run/secrets/cache_password)\" redis-cli --tls --cacert /run/secrets/tls.pem -p 6379 ping | grep -q PONG"]
      interval: 5s
      timeout: 3s
      retries: 6
      start_period: 20s
    depends_on:
      redis-cache1: {condition: service_healthy}
    deploy:
      resources:
        limits: {cpus: "1", memory: "${CACHE_MEMORY:?}", pids: 64}

  sentinel-cache1:
    <<: *service
    image: "redis:${REDIS_VERSION:?}"
    user: "999:999"
    hostname: sentinel-cache1
    entrypoint: [sh, /config/sentinel.sh]
    environment:
      PRIMARY: "redis-cache1"
    secrets: [cache_password, tls.pem, tls.pem.key]
    volumes:
      - {type: volume, source: "sentinel-cache1", target: "/data"}
      - {type: bind, source: "./config/redis", target: "/config", read_only: true}
    healthcheck:
      test: ["CMD-SHELL", "REDISCLI_AUTH=\"$$(cat /run/secrets/cache_password)\" redis-cli --tls --cacert /run/secrets/tls.pem -p 26379 ping | grep -q PONG"]
      interval: 5s
      timeout: 3s
      retries: 6
      start_period: 20s
    depends_on:
      redis-cache1: {condition: service_healthy}
    deploy:
      resources:
        limits: {cpus: "1", memory: "128m", pids: 64}

  sentinel-cache2:
    <<: *service
    image: "redis:${REDIS_VERSION:?}"
    user: "999:999"
    hostname: sentinel-cache2
    entrypoint: [sh, /config/sentinel.sh]
    environment:
      PRIMARY: "redis-cache1"
    secrets: [cache_password, tls.pem, tls.pem.key]
    volumes:
      - {type: volume, source: "sentinel-cache2", target: "/data"}
      - {type: bind, source: "./config/redis", target: "/config", read_only: true}
    healthcheck:
      test: ["CMD-SHELL", "REDISCLI_AUTH=\"$$(cat /run/secrets/cache_password)\" redis-cli --tls --cacert /run/secrets/tls.pem -p 26379 ping | grep -q PONG"]
      interval: 5s
      timeout: 3s
      retries: 6
      start_period: 20s
    depends_on:
      redis-cache1: {condition: service_healthy}
    deploy:
      resources:
        limits: {cpus: "1", memory: "128m", pids: 64}

  sentinel-mon:
    <<: *service
    image: "redis:${REDIS_VERSION:?}"
    user: "999:999"
    hostname: sentinel-mon
    entrypoint: [sh, /config/sentinel.sh]
    environment:
      PRIMARY: "redis-cache1"
    secrets: [cache_password, tls.pem, tls.pem.key]
    volumes:
      - {type: volume, source: "sentinel-mon", target: "/data"}
      - {type: bind, source: "./config/redis", target: "/config", read_only: true}
    healthcheck:
      test: ["CMD-SHELL", "REDISCLI_AUTH=\"$$(cat /run/secrets/cache_password)\" redis-cli --tls --cacert /run/secrets/tls.pem -p 26379 ping | grep -q PONG"]
      interval: 5s
      timeout: 3s
      retries: 6
      start_period: 20s
    depends_on:
      redis-cache1: {condition: service_healthy}
    deploy:
      resources:
        limits: {cpus: "1", memory: "128m", pids: 64}

  prometheus:
    <<: *service
    image: "prom/prometheus:${PROMETHEUS_VERSION:?}"
    user: "65534:65534"
    hostname: prometheus
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - "--storage.tsdb.retention.time=15d"
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - {type: volume, source: "prometheus", target: "/prometheus"}
      - {type: bind, source: "./config/prometheus", target: "/etc/prometheus", read_only: true}
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:9090/-/ready"]
      interval: 5s
      timeout: 3s
      retries: 6
      start_period: 20s
    depends_on:
      alertmanager: {condition: service_started}
    deploy:
      resources:
        limits: {cpus: "1", memory: "${PROMETHEUS_MEMORY:?}", pids: 128}

  alertmanager:
    <<: *service
    image: "prom/alertmanager:${ALERTMANAGER_VERSION:?}"
    user: "65534:65534"
    hostname: alertmanager
    command:
      - --config.file=/etc/alertmanager/alertmanager.yml
      - --storage.path=/alertmanager
      - --cluster.listen-address=
    ports: ["127.0.0.1:9093:9093"]
    volumes:
      - {type: volume, source: "alertmanager", target: "/alertmanager"}
      - {type: bind, source: "./config/alertmanager", target: "/etc/alertmanager", read_only: true}
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:9093/-/ready"]
      interval: 5s
      timeout: 3s
      retries: 6
      start_period: 20s
    deploy:
      resources:
        limits: {cpus: "1", memory: "256m", pids: 128}

  grafana:
    <<: *service
    image: "grafana/grafana:${GRAFANA_VERSION:?}"
    user: "472:0"
    hostname: grafana
    environment:
      GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_PATHS_PROVISIONING: "/config"
      GF_PLUGINS_PREINSTALL_DISABLED: "true"
      GF_SECURITY_ADMIN_PASSWORD__FILE: "/run/secrets/grafana_admin_password"
    secrets: [grafana_admin_password]
    tmpfs: [/tmp]
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - {type: volume, source: "grafana", target: "/var/lib/grafana"}
      - {type: bind, source: "./config/grafana", target: "/config", read_only: true}
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:3000/api/health"]
      interval: 5s
      timeout: 3s
      retries: 6
      start_period: 20s
    depends_on:
      prometheus: {condition: service_started}
    deploy:
      resources:
        limits: {cpus: "1", memory: "512m", pids: 128}

volumes:
  config-center-app1: {}
  config-center-app2: {}
  config-center-app3: {}
  postgresql-db1: {}
  postgresql-db2: {}
  postgresql-db3: {}
  redis-cache1: {}
  redis-cache2: {}
  sentinel-cache1: {}
  sentinel-cache2: {}
  sentinel-mon: {}
  prometheus: {}
  alertmanager: {}
  grafana: {}

secrets:
  jwt_secret: {file: "${SECRETS_DIR:?}/jwt_secret"}
  encryption_key: {file: "${SECRETS_DIR:?}/encryption_key"}
  raft_secret: {file: "${SECRETS_DIR:?}/raft_secret"}
  database_password: {file: "${SECRETS_DIR:?}/database_password"}
  replication_password: {file: "${SECRETS_DIR:?}/replication_password"}
  cache_password: {file: "${SECRETS_DIR:?}/cache_password"}
  grafana_admin_password: {file: "${SECRETS_DIR:?}/grafana_admin_password"}
  tls.pem: {file: "${SECRETS_DIR:?}/tls.pem"}
  tls.pem.key: {file: "${SECRETS_DIR:?}/tls.pem.key"}
