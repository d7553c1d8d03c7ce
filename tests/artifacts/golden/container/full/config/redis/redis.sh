#!/bin/sh
# Made by: config-center deploy container write
# Redis rewrites its file when another server becomes the primary, so the file is created once, in the volume.
set -eu
umask 077
if [ ! -s /data/redis.conf ]; then
  password="$(cat /run/secrets/cache_password)"
  cat > /data/redis.conf.new <<END
dir /data
replica-announce-ip $(hostname)

# The password for clients, and for connections between the servers.
requirepass $password
masterauth $password
END
  [ -z "${PRIMARY:-}" ] || printf 'replicaof %s 6379\n' "$PRIMARY" >> /data/redis.conf.new
  mv /data/redis.conf.new /data/redis.conf
fi
# The settings of the topology are replaced at each start.
sed -E '/^(#|$|port |tls-|maxmemory |maxmemory-policy |appendonly |appendfsync |min-replicas-to-write |min-replicas-max-lag )/d' /data/redis.conf |
  cat - /config/redis.conf /config/port.conf > /data/redis.conf.new
mv /data/redis.conf.new /data/redis.conf
exec redis-server /data/redis.conf
