#!/bin/bash
# Which Redis server is the primary, and which may become it. A server can follow a primary of an older major version,
# but not of a newer one: it then deletes its data and cannot load the primary's.
#
#   $servers, $sentinels  their addresses, separated by spaces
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

# Prints $file, of a server on $local_address or of a sentinel, with the current primary.
render_with_current_primary() {
  : "${file?}" "${local_address?}" "${redis_port?}"
  local primary
  primary=$(current_primary)
  if [[ -z "$primary" ]]; then
    cat "$file"
  elif grep -q '^sentinel monitor ' "$file"; then
    awk -v primary="$primary" '/^sentinel monitor / {$4 = primary} {print}' "$file"
  elif [[ "$primary" == "$local_address" ]]; then
    sed '/^replicaof /d' "$file"
  elif grep -qxF "replicaof $primary $redis_port" "$file"; then
    cat "$file"
  else
    sed '/^replicaof /d' "$file"
    echo "replicaof $primary $redis_port"
  fi
}

# The file of a new host names the initial primary. If the host had that role, it would start as a second, empty one.
check_initial_role() {
  : "${file?}" "${state_dir?}" "${unit?}"
  [[ -f "$file" && ! -e "$state_dir/started/$unit" ]] || return 0
  render_with_current_primary | cmp -s - "$file" || pending will_be_changed
}

set_initial_role() {
  : "${file?}" "${unit?}"
  local content
  systemctl stop "$unit" # it would write the file again
  content=$(render_with_current_primary)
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
# a server with 0. $state_dir/cache-priority has the value before that.
desired_priority() {
  : "${local_address?}" "${state_dir?}"
  local local_version versions
  local_version=$(major_version "$local_address")
  ((local_version > 0)) || return 0
  versions=$(major_versions)
  if ((local_version < ${versions##*$'\n'})); then
    [[ "$(redis_cli config get replica-priority | tail -n 1)" == 0 ]] || echo 0
  elif [[ -e "$state_dir/cache-priority" && "${versions%%$'\n'*}" != 0 ]]; then
    cat "$state_dir/cache-priority"
  fi
}

check_priority() {
  : "${file?}" "${redis_ca?}"
  skip_if_inactive
  grep -q "^${redis_ca:+tls-}port [1-9]" "$file" || return 0 # before a change to TLS or back
  [[ -z "$(desired_priority)" ]] || pending will_be_changed
}

set_priority() {
  : "${state_dir?}"
  local priority
  priority=$(desired_priority)
  [[ -n "$priority" ]] || return 0
  [[ "$priority" != 0 ]] || redis_cli config get replica-priority | tail -n 1 >"$state_dir/cache-priority"
  [[ "$(redis_cli config set replica-priority "$priority")" == OK && "$(redis_cli config rewrite)" == OK ]] ||
    die cache_priority_refused
  [[ "$priority" == 0 ]] || rm "$state_dir/cache-priority"
}

# Runs on the host of the sentinel with $local_address.
fail_over() {
  : "${servers?}" "${local_address?}" "${primary_name?}"
  local address latest_version old_primary response attempt new_primary
  latest_version=$(major_versions | tail -n 1)
  for address in $servers; do
    if [[ "$(info_field "$address" role)" == slave ]] && (($(major_version "$address") < latest_version)); then
      die cache_replica_too_old address="$address"
    fi
  done
  old_primary=$(current_primary)
  response=$(sentinel "$local_address" failover "$primary_name")
  [[ "$response" == OK ]] || die cache_failover_refused response="$response"
  for ((attempt = 0; attempt < 150; attempt++)); do
    new_primary=$(current_primary)
    [[ -z "$new_primary" || "$new_primary" == "$old_primary" ]] || return 0
    sleep 0.2
  done
  die cache_primary_unchanged primary="$old_primary"
}
