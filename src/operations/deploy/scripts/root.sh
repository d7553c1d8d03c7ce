#!/bin/sh
# Runs the script on the standard input with bash as root. This file itself runs with sh, as the user of SSH.

run_as_root() {
  LC_ALL=C PATH=$PATH:/usr/sbin:/sbin
  export LC_ALL PATH
  # Reads the whole script first: from a pipe, bash would read it byte by byte.
  # shellcheck disable=SC2016 # that bash expands it
  set -- bash -euc 'eval "$(cat)"'
  if [ "$(id -u)" = 0 ]; then "$@"; else sudo -n "$@"; fi
}

# The same after it has replaced VERSION in the paths and units of PostgreSQL.
run_as_root_with_version() {
  # The oldest cluster has the data: an upgrade of Debian adds an empty one.
  version=$(find /etc/postgresql/[0-9]*/main -maxdepth 0 2>/dev/null | sort -V | head -n 1 | cut -d/ -f4)
  LC_ALL=C sed -E "s#(postgresql[/@])VERSION#\1${version:-VERSION}#g" | run_as_root
}
