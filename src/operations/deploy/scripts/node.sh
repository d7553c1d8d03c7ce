#!/bin/bash
# Commands for the node on this host. `node_shell_variables` (files/node_service.h) has the variables.
source common.sh
source http.sh

# as_node PROGRAM ARGUMENTS: runs a command of config-center as the node's user, with its settings.
as_node() {
  : "${node_user?}" "${node_settings?}"
  # That user may have no access to the current directory.
  (cd / && runuser -u "$node_user" -- "$@" --config "$node_settings")
}

# As root, because the node's user cannot create the data directory: systemd does that.
validate_settings() {
  : "${target_binary?}" "${node_settings?}"
  "$target_binary" node settings check "$node_settings" >/dev/null
}

check_settings_accepted() {
  validate_settings 2>/dev/null || pending will_be_checked
}

is_leader() {
  : "${metrics_port?}" "${metrics_path?}"
  http_get 127.0.0.1 "$metrics_port" "$metrics_path" | grep -q '^config_center_raft_role{role="leader"} 1'
}

# voters_are_in_sync LIST WAIT
voters_are_in_sync() {
  : "${binary?}" "${port?}"
  as_node timeout 40 "$binary" cluster status --as-cluster --server "http://127.0.0.1:$port" --voters "$1" --wait "$2" >/dev/null
}

# Comes before a restart. $this_voter and $all_voters: NODE@ADDRESS of this voter, and of all.
wait_for_other_voters() {
  : "${node_unit?}" "${this_voter?}" "${all_voters?}"
  local problems
  systemctl is-active --quiet "$node_unit" || return 0
  # If this node or the cluster does not work, the restart may be the repair. The question also fails if the running
  # node has another secret than its new settings.
  if ! problems=$(voters_are_in_sync "$this_voter" 5s 2>&1); then
    say other_voters_not_checked faults="${problems//$'\n'/ }"
    return 0
  fi
  problems=$(voters_are_in_sync "$all_voters" 30s 2>&1) || die other_voters_not_in_step faults="$problems"
  say other_voters_in_step
}
