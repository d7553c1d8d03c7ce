#!/bin/bash
# Made by: config-center deploy container write
set -euo pipefail
umask 077
# PostgreSQL accepts a key only if no other user can read it.
cat /run/secrets/tls.pem.key > /tmp/tls.key
exec docker-entrypoint.sh "$@"
