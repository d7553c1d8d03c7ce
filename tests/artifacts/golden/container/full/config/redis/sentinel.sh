#!/bin/sh
# Made by: config-center deploy container write
# A Sentinel rewrites its file, so the file is created once, in the volume.
set -eu
umask 077
if [ ! -s /data/sentinel.conf ]; then
  password="$(cat /run/secrets/cache_password)"
  cat > /data/sentinel.conf.new <<END
dir /data

# The password of the Sentinels, for clients and for each other.
requirepass $password
sentinel sentinel-pass $password

# The address for the other Sentinels.
sentinel resolve-hostnames yes
sentinel announce-hostnames yes
sentinel announce-ip $(hostname)
sentinel announce-port 26379

# 2 of 3 Sentinels must agree that the primary has failed.
sentinel monitor config-center $PRIMARY 6379 2
sentinel auth-pass config-center $password
sentinel down-after-milliseconds config-center 5000
sentinel failover-timeout config-center 60000
sentinel parallel-syncs config-center 1

# Clients cannot configure scripts.
sentinel deny-scripts-reconfig yes
END
  mv /data/sentinel.conf.new /data/sentinel.conf
fi
sed -E '/^(#|$|port |tls-)/d' /data/sentinel.conf | cat - /config/sentinel-port.conf > /data/sentinel.conf.new
mv /data/sentinel.conf.new /data/sentinel.conf
exec redis-sentinel /data/sentinel.conf
