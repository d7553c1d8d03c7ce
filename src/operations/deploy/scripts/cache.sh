#!/bin/bash
# Changes the settings of a Redis server or sentinel that writes its $file itself, so that a deployment cannot replace it.
source redis.sh
source services.sh

# $tls: yes or no.
check_cache_tls() {
  : "${file?}" "${tls?}"
  [[ -f "$file" ]] || return 0
  local actual=no
  if grep -q '^tls-port' "$file"; then actual=yes; fi
  [[ "$actual" == "$tls" ]] || pending will_be_changed_over
}

# $lines: the new settings of ports and certificates.
change_cache_tls() {
  : "${unit?}" "${file?}" "${lines?}" "${run_dir?}"
  install -d -m 0700 "$run_dir"
  systemctl stop "$unit"
  cp -p "$file" "$run_dir/before-tls-$unit"
  sed -i -e '/^port /d' -e '/^tls-/d' "$file"
  printf '%s\n' "${lines%$'\n'}" >>"$file"
}

restore_cache_tls() {
  : "${unit?}" "${file?}" "${run_dir?}"
  [[ -e "$run_dir/before-tls-$unit" ]] || return 0
  systemctl stop "$unit"
  cp -p "$run_dir/before-tls-$unit" "$file"
}

start_cache_after_undo() {
  : "${unit?}" "${run_dir?}"
  [[ -e "$run_dir/before-tls-$unit" ]] || return 0
  start_after_undo
}

skip_if_unreachable() {
  : "${file?}" "${redis_ca?}"
  skip_if_inactive
  # Before a change to TLS, the server has only a port without it, and redis-cli would wait for ever.
  grep -q "^${redis_ca:+tls-}port [1-9]" "$file" || exit 0
}

memory_limit() {
  redis_cli config get maxmemory 2>/dev/null | tail -1
}

# set_memory_limit BYTES
set_memory_limit() {
  [[ "$(redis_cli config set maxmemory "$1")" == OK && "$(redis_cli config rewrite)" == OK ]]
}

check_memory_limit() {
  : "${limit?}"
  skip_if_unreachable
  local actual
  actual=$(memory_limit)
  # 0: no limit. No number: the server does not answer, which its own step reports.
  if [[ "$actual" =~ ^[1-9][0-9]*$ ]] && ((actual < limit)); then pending will_be_raised; fi
}

raise_memory_limit() {
  : "${limit?}" "${run_dir?}"
  install -d -m 0700 "$run_dir"
  memory_limit >"$run_dir/cache-memory"
  set_memory_limit "$limit" || die cache_limit_refused
}

restore_memory_limit() {
  : "${run_dir?}"
  [[ -s "$run_dir/cache-memory" ]] || return 0
  set_memory_limit "$(cat "$run_dir/cache-memory")"
}

required_replicas() {
  redis_cli config get min-replicas-to-write 2>/dev/null | tail -1
}

# set_required_replicas NUMBER
set_required_replicas() {
  [[ "$(redis_cli config set min-replicas-to-write "$1")" == OK && "$(redis_cli config rewrite)" == OK ]]
}

# $replicas: the number that writes require.
check_required_replicas() {
  : "${replicas?}"
  skip_if_unreachable
  local actual
  actual=$(required_replicas)
  if [[ "$actual" =~ ^[0-9]+$ ]] && ((actual != replicas)); then pending will_be_changed; fi
}

change_required_replicas() {
  : "${replicas?}" "${run_dir?}"
  install -d -m 0700 "$run_dir"
  required_replicas >"$run_dir/cache-replicas"
  set_required_replicas "$replicas" || die cache_limit_refused
}

restore_required_replicas() {
  : "${run_dir?}"
  [[ -s "$run_dir/cache-replicas" ]] || return 0
  set_required_replicas "$(cat "$run_dir/cache-replicas")"
}
