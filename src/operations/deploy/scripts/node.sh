#!/bin/bash
# Commands for the node on this host. `node_variables` (files/node_service.h) has the variables.
source http.sh

# as_node PROGRAM ARGUMENTS: runs a command of config-center as the node's user, with its settings.
as_node() {
  : "${node_user?}" "${node_settings?}"
  # That user may have no access to the current folder.
  (cd / && runuser -u "$node_user" -- "$@" --config "$node_settings")
}

is_leader() {
  : "${metrics_port?}" "${metrics_path?}"
  http_get 127.0.0.1 "$metrics_port" "$metrics_path" | grep -q '^config_center_raft_role{role="leader"} 1'
}
