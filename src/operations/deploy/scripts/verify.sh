#!/bin/bash
# The probes of `deploy verify`. Each succeeds, or prints the problem and fails; status 3 is a warning. None changes any data.
source common.sh
source http.sh
source redis.sh

# retry_for SECONDS COMMAND…: repeats the command until it succeeds.
retry_for() {
  local attempts=$((2 * $1))
  shift
  until ("$@") >/dev/null 2>&1; do
    ((--attempts > 0)) || return 1
    sleep 0.5
  done
}

# $readiness_check: a script that succeeds when the service is ready.
verify_service() {
  : "${unit?}" "${readiness_check?}"
  systemctl is-active --quiet "$unit" || die service_not_active state="$(systemctl is-active "$unit")" unit="$unit"
  retry_for 15 eval "$readiness_check" || die service_not_ready
  say service_active_since time="$(systemctl show -P ActiveEnterTimestamp "$unit")"
}

# $replicas: the names of $count replicas, as a list of SQL.
replicas_are_streaming() {
  : "${port?}" "${replicas?}" "${count?}"
  local query="SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND application_name IN ($replicas)"
  [[ "$(runuser -u postgres -- psql -XAtq -p "$port" -c "$query")" == "$count" ]]
}

verify_database_replication() {
  cd / || exit
  retry_for 30 replicas_are_streaming || die replicas_not_connected count="$count"
}

cache_is_replicating() {
  redis_cli info replication | grep -qE '^master_link_status:up|^connected_slaves:[1-9]'
}

verify_cache_replication() {
  retry_for 30 cache_is_replicating || die cache_does_not_replicate
}

sentinels_have_quorum() {
  : "${primary_name?}"
  redis_cli sentinel ckquorum "$primary_name" | grep -q '^OK'
}

verify_sentinel_quorum() {
  retry_for 30 sentinels_have_quorum || die sentinels_missing_quorum
}

# $observer: yes or no.
verify_leader() {
  : "${binary?}" "${port?}" "${observer?}"
  local health=("$binary" node health --ready --server "http://127.0.0.1:$port")
  retry_for 15 "${health[@]}" --for-writes && return
  if [[ "$observer" == yes ]] && "${health[@]}" >/dev/null 2>&1; then die observer_cut_off; fi
  die node_refuses_changes
}

nodes_are_up() {
  : "${port?}" "${path?}" "${backend?}" "${nodes?}"
  local page node
  page=$(http_get 127.0.0.1 "$port" "$path") || return 1
  for node in $nodes; do
    grep -qF "haproxy_server_status{proxy=\"$backend\",server=\"$node\",state=\"UP\"} 1" <<<"$page" || return 1
  done
}

verify_balancer() {
  retry_for 15 nodes_are_up || die balancer_misses_node
}

verify_virtual_address() {
  : "${binary?}" "${url?}" "${address?}"
  retry_for 15 "$binary" node health --ready --server "$url" ||
    die virtual_address_silent address="$address"
}

has_address() {
  [[ -n "$(ip -o addr show to "$address")" ]]
}

address_is_taken() {
  has_address || timeout 1 bash -c "exec 9<>/dev/tcp/$address/$port"
}

# Succeeds on the host that has the address. After a start, keepalived needs some time to choose it.
holds_virtual_address() {
  : "${address?}" "${port?}"
  retry_for 15 address_is_taken || true
  has_address
}

# One target on each line. $login: USER:PASSWORD; empty without TLS. $excluded_sites: sites to ignore, separated by |.
list_prometheus_targets() {
  : "${address?}" "${port?}" "${endpoint?}" "${login?}" "${excluded_sites?}"
  local path='/api/v1/targets?state=active' body
  body=$(if [[ -n "$login" ]]; then https_get "$endpoint" "$path" "$login"; else http_get "$address" "$port" "$path"; fi) ||
    return
  grep -vE "\"site\":\"($excluded_sites)\"" <<<"${body//'{"discoveredLabels"'/$'\n'}"
}

targets_are_up() {
  local targets
  targets=$(list_prometheus_targets) && ! grep -qE '"health":"(down|unknown)"' <<<"$targets"
}

verify_targets() {
  retry_for 45 targets_are_up && return
  list_prometheus_targets | tr ',' '\n' | grep -E '"(scrapeUrl|lastError|health)"' | paste - - - | grep -v '"up"' | head -5
  exit 1
}

# $urls: the entry points. $balancers: the addresses of the load balancers; empty if this host is one of them.
verify_entry_points() {
  : "${binary?}" "${user?}" "${settings?}" "${urls?}" "${balancers?}"
  local url report balancer address
  for url in $urls; do
    retry_for 15 "$binary" node health --ready --server "$url" || die entry_point_not_ready url="$url"
  done
  cd / || exit
  report=$(runuser -u "$user" -- "$binary" cluster probe --config "$settings" --server "${urls// /,}" 2>&1) || die_with_output "$report"
  for balancer in $balancers; do
    for address in "$balancer" $(getent ahosts "$balancer" | cut -d ' ' -f 1); do
      awk -v address="$address" '$2 == address { found = 1 } END { exit !found }' <<<"$report" || continue
      say client_address_hidden address="$address"
      exit 3
    done
  done
}

# send_request ADDRESS PORT CA_FILE ALPN REQUEST: prints the response, until the server closes the connection. The request
# has escapes. An empty CA_FILE means no TLS.
send_request() {
  if [[ -n "$3" ]]; then
    local host=$1
    [[ "$host" != *:* ]] || host="[$host]"
    printf %b "$5" | timeout 5 openssl s_client -quiet -verify_return_error -CAfile "$3" -alpn "$4" -connect "$host:$2"
  else
    { printf %b "$5" >&9 && timeout 5 cat <&9; } 9<>"/dev/tcp/$1/$2"
  fi
}

# Sends the preface of HTTP/2. A node answers with a SETTINGS frame; a load balancer only forwards bytes.
probe_grpc() {
  local preface='PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0'
  # Not a pipeline, which would wait for the end of the connection.
  [[ "$(od -An -tx1 -j3 -N6 < <(send_request "$1" "$2" "$3" h2 "$preface"))" == ' 04 00 00 00 00 00' ]]
}

# Any response of a node has a request id. Those of a load balancer have none.
probe_node_http() {
  send_request "$1" "$2" "$3" http/1.1 'GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n' |
    grep -qi '^x-request-id:'
}

# $endpoints: a line "PROTOCOL grpc|http ADDRESS PORT [CA_FILE]" for each.
verify_protocol_ports() {
  : "${endpoints?}"
  local protocol kind address port ca check
  while read -r protocol kind address port ca; do
    [[ -n "$protocol" ]] || continue
    if [[ "$kind" == grpc ]]; then check=probe_grpc; else check=probe_node_http; fi
    retry_for 5 "$check" "$address" "$port" "$ca" ||
      die protocol_port_silent protocol="$protocol" port="$port" address="$address"
  done <<<"$endpoints"
}
