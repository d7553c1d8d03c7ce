#!/bin/bash
# Adds the node with the ID $node to the cluster, or removes it, through the node on this host.
source common.sh

ask_local_node() {
  : "${binary?}" "${port?}"
  "$binary" "$@" --server "http://127.0.0.1:$port"
}

# The session is stored in a temporary home folder, which is deleted at the end of the script.
log_in_as_administrator() {
  HOME=$(mktemp -d) || exit 1
  export HOME
  trap 'rm -rf "$HOME"' EXIT
  # shellcheck source=/dev/null
  . /etc/config-center/secrets/administrator.env
  printf %s "$CONFIG_CENTER_ADMIN_PASSWORD" | ask_local_node login --username admin --password-stdin >/dev/null
}

is_member() {
  : "${node?}"
  ask_local_node cluster status -o json 2>/dev/null | grep -q "^ *\"node\": $node,\$"
}

check_added() {
  log_in_as_administrator
  is_member || pending 'will be added to the cluster'
}

# $observer: yes or no.
add_node() {
  : "${node?}" "${raft_address?}" "${observer?}"
  local options=(--wait 0s)
  [[ "$observer" == no ]] || options+=(--observer)
  log_in_as_administrator
  ask_local_node cluster add "$node@$raft_address" "${options[@]}" >/dev/null
}

check_removed() {
  log_in_as_administrator
  if is_member; then pending 'will be removed'; fi
}

remove_node() {
  : "${node?}"
  log_in_as_administrator
  ask_local_node cluster remove "$node" --yes >/dev/null
}

remove_node_if_added() {
  : "${node?}"
  log_in_as_administrator
  if is_member; then ask_local_node cluster remove "$node" --yes >/dev/null; fi
}
