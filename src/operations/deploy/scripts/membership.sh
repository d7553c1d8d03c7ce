#!/bin/bash
# Adds the node with the ID $node to the cluster, or removes it, through the node on this host.
#
# That needs the administrator's password, which may have been changed. So the checks also count the members in the
# metrics, and compare them with the $members nodes of the topology. $added_marker: a file that exists once the node was added.
source common.sh
source http.sh

# Prints 0 if the node does not respond.
count_members() {
  : "${metrics_port?}" "${metrics_path?}"
  http_get 127.0.0.1 "$metrics_port" "$metrics_path" 2>/dev/null |
    awk '/^config_center_raft_members[{]/ { all += $2 } END { print all + 0 }'
}

run_on_local_node() {
  : "${binary?}" "${port?}"
  "$binary" "$@" --server "http://127.0.0.1:$port"
}

# The session is stored in a temporary home directory, which is deleted at the end of the script.
log_in_as_administrator() {
  HOME=$(mktemp -d) || exit 1
  export HOME
  trap 'rm -rf "$HOME"' EXIT
  # shellcheck source=/dev/null
  . /etc/config-center/secrets/administrator.env
  printf %s "$CONFIG_CENTER_ADMIN_PASSWORD" | run_on_local_node login --username admin --password-stdin >/dev/null
}

log_in_or_die() {
  log_in_as_administrator || die admin_login_failed
}

# Ends the script if the members are unknown. The exit status does not tell: an unhealthy cluster also exits with 1.
is_member() {
  : "${node?}"
  local status
  status=$(run_on_local_node cluster status -o json 2>&1) || true
  grep -q '^ *"members": ' <<<"$status" || die_with_output "$status"
  grep -q "^ *\"node\": $node,\$" <<<"$status"
}

check_added() {
  : "${added_marker?}" "${members?}"
  if [[ -e "$added_marker" ]] && (($(count_members) >= members)); then return 0; fi
  log_in_as_administrator
  is_member || pending will_be_added
}

# $observer: yes or no.
add_node() {
  : "${node?}" "${raft_address?}" "${observer?}" "${added_marker?}"
  local options=(--wait 0s)
  [[ "$observer" == no ]] || options+=(--observer)
  log_in_or_die
  run_on_local_node cluster add "$node@$raft_address" "${options[@]}" >/dev/null
  install -d -m 0700 "${added_marker%/*}"
  touch "$added_marker"
}

check_removed() {
  : "${members?}"
  local count
  if log_in_as_administrator; then
    is_member || return 0
  else
    count=$(count_members)
    ((count == 0 || count > members)) || return 0
  fi
  pending will_be_removed
}

remove_node() {
  : "${node?}"
  log_in_or_die
  run_on_local_node cluster remove "$node" --yes >/dev/null
}

remove_node_if_added() {
  : "${node?}" "${added_marker?}"
  rm -f "$added_marker"
  log_in_or_die
  if is_member; then run_on_local_node cluster remove "$node" --yes >/dev/null; fi
}
