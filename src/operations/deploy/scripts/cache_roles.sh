#!/bin/bash
# Which Redis server is the primary, and which may become it. A server can follow a primary of an older major version,
# but not of a newer one: it then deletes its data and cannot load the primary's.
#
#   $servers, $sentinels  their addresses, separated by blanks
source redis.sh
source services.sh

# sentinel ADDRESS COMMAND
sentinel() {
  : "${sentinel_port?}"
  redis_port=$sentinel_port redis_cli -h "$1" sentinel "${@:2}"
}

# Prints the address of the primary; nothing if no sentinel answers.
current_primary() {
  : "${sentinels?}" "${primary_name?}" "${redis_port?}"
  local address response
  for address in $sentinels; do
    response=$(sentinel "$address" get-master-addr-by-name "$primary_name" 2>/dev/null) || continue
    [[ "$response" == *$'\n'"$redis_port" ]] || continue
    echo "${response%$'\n'*}"
    return 0
  done
}

# Prints $file, of a server on $own_address or of a sentinel, with the current primary.
with_current_primary() {
  : "${file?}" "${own_address?}" "${redis_port?}"
  local primary
  primary=$(current_primary)
  if [[ -z "$primary" ]]; then
    cat "$file"
  elif grep -q '^sentinel monitor ' "$file"; then
    awk -v primary="$primary" '/^sentinel monitor / {$4 = primary} {print}' "$file"
  elif [[ "$primary" == "$own_address" ]]; then
    sed '/^replicaof /d' "$file"
  elif grep -qxF "replicaof $primary $redis_port" "$file"; then
    cat "$file"
  else
    sed '/^replicaof /d' "$file"
    echo "replicaof $primary $redis_port"
  fi
}

# The file of a new host names the initial primary. If the host had that role, it would start as a second, empty one.
check_first_role() {
  : "${file?}" "${kept?}" "${unit?}"
  [[ -f "$file" && ! -e "$kept/started/$unit" ]] || return 0
  with_current_primary | cmp -s - "$file" || pending will_be_changed
}

set_first_role() {
  : "${file?}" "${unit?}"
  local content
  systemctl stop "$unit" # it would write the file again
  content=$(with_current_primary)
  printf '%s\n' "$content" >"$file"
}

# info_field ADDRESS NAME: prints nothing if the server does not answer.
info_field() {
  redis_cli -h "$1" info server replication 2>/dev/null | tr -d '\r' | sed -n "s/^$2://p"
}

# major_version ADDRESS: prints 0 if the server does not answer.
major_version() {
  local version
  version=$(info_field "$1" redis_version)
  version=${version%%.*}
  echo "${version:-0}"
}

major_versions() {
  : "${servers?}"
  local address
  for address in $servers; do major_version "$address"; done | sort -n
}

# Prints the replica-priority that this server must get; nothing if it has the right one. The sentinels never promote
# a server with 0. $kept/cache-priority has the value before that.
wanted_priority() {
  : "${own_address?}" "${kept?}"
  local own versions
  own=$(major_version "$own_address")
  ((own > 0)) || return 0
  versions=$(major_versions)
  if ((own < ${versions##*$'\n'})); then
    [[ "$(redis_cli config get replica-priority | tail -n 1)" == 0 ]] || echo 0
  elif [[ -e "$kept/cache-priority" && "${versions%%$'\n'*}" != 0 ]]; then
    cat "$kept/cache-priority"
  fi
}

check_priority() {
  : "${file?}" "${redis_ca?}"
  skip_if_inactive
  grep -q "^${redis_ca:+tls-}port [1-9]" "$file" || return 0 # before a change to TLS or back
  [[ -z "$(wanted_priority)" ]] || pending will_be_changed
}

set_priority() {
  : "${kept?}"
  local wanted
  wanted=$(wanted_priority)
  [[ -n "$wanted" ]] || return 0
  [[ "$wanted" != 0 ]] || redis_cli config get replica-priority | tail -n 1 >"$kept/cache-priority"
  [[ "$(redis_cli config set replica-priority "$wanted")" == OK && "$(redis_cli config rewrite)" == OK ]] ||
    die cache_priority_refused
  [[ "$wanted" == 0 ]] || rm "$kept/cache-priority"
}

# Runs on the host of the sentinel with $own_address.
fail_over() {
  : "${servers?}" "${own_address?}" "${primary_name?}"
  local address newest before response attempt now
  newest=$(major_versions | tail -n 1)
  for address in $servers; do
    if [[ "$(info_field "$address" role)" == slave ]] && (($(major_version "$address") < newest)); then
      die cache_replica_too_old address="$address"
    fi
  done
  before=$(current_primary)
  response=$(sentinel "$own_address" failover "$primary_name")
  [[ "$response" == OK ]] || die cache_failover_refused response="$response"
  for ((attempt = 0; attempt < 150; attempt++)); do
    now=$(current_primary)
    [[ -z "$now" || "$now" == "$before" ]] || return 0
    sleep 0.2
  done
  die cache_primary_unchanged primary="$before"
}
