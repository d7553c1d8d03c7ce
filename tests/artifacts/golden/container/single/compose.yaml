# Made by: config-center deploy container write
# Edit .env, create the secret files with the commands in it, and run: docker compose up -d --wait
name: config-center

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
  secrets: [jwt_secret, encryption_key, tls.pem, tls.pem.key]
  healthcheck:
    test: ["CMD", "/app/config-center", "node", "health", "--ready"]
    interval: 5s
    timeout: 3s
    retries: 3
    start_period: 20s
  depends_on:
    move-backups: {condition: service_completed_successfully, required: false}
  deploy:
    resources:
      limits: {cpus: "${NODE_CPUS:?}", memory: "${NODE_MEMORY:?}", pids: 512}

x-node-environment: &node-environment
  CONFIG_CENTER_BACKUP_RESTORE_FROM: "${RESTORE_FROM:-}"
  APP_ENV: "production"
  CONFIG_CENTER_BACKUP_STORAGE_PATH: "/var/lib/config-center-backups"
  CONFIG_CENTER_MONITORING_PROMETHEUS_PORT: "8849"
  CONFIG_CENTER_SECURITY_ENCRYPTION_KEY_FILE: "/run/secrets/encryption_key"
  CONFIG_CENTER_SECURITY_JWT_SECRET_FILE: "/run/secrets/jwt_secret"
  CONFIG_CENTER_SERVER: "http://127.0.0.1:8848"
  CONFIG_CENTER_SERVER_HOST: "::"
  CONFIG_CENTER_SERVER_PORT: "8848"
  CONFIG_CENTER_SERVER_TLS_CERTIFICATE_FILE: "/run/secrets/tls.pem"
  CONFIG_CENTER_SERVER_TLS_KEY_FILE: "/run/secrets/tls.pem.key"
  CONFIG_CENTER_SERVER_TLS_PLAIN_HTTP_FROM: "127.0.0.1"
  DATA_DIR: "/var/lib/config-center"
  TEMP_DIR: "/tmp"

services:
  config-center:
    <<: *node
    hostname: config-center
    environment:
      <<: *node-environment
    ports: ["8848:8848/tcp", "9848:9848/tcp"]
    volumes:
      - {type: volume, source: "config-center", target: "/var/lib/config-center"}
      - {type: bind, source: "./backups/nodes", target: "/var/lib/config-center-backups"}

  # Up to version 2.0, the nodes kept their backups with their data.
  move-backups:
    <<: *service
    image: "${CONFIG_CENTER_IMAGE:?}"
    user: "10001:10001"
    hostname: move-backups
    command: ["deploy", "move-backups", "/nodes/config-center"]
    environment:
      CONFIG_CENTER_BACKUP_STORAGE_PATH: "/var/lib/config-center-backups"
    restart: "no"
    network_mode: none
    healthcheck: {disable: true}
    tmpfs: [/var/lib/config-center]
    volumes:
      - {type: bind, source: "./backups/nodes", target: "/var/lib/config-center-backups"}
      - {type: volume, source: "config-center", target: "/nodes/config-center"}
    deploy:
      resources:
        limits: {cpus: "1", memory: "256m", pids: 64}

volumes:
  config-center: {}

secrets:
  jwt_secret: {file: "${SECRETS_DIR:?}/jwt_secret"}
  encryption_key: {file: "${SECRETS_DIR:?}/encryption_key"}
  tls.pem: {file: "${SECRETS_DIR:?}/tls.pem"}
  tls.pem.key: {file: "${SECRETS_DIR:?}/tls.pem.key"}
