#!/bin/bash
# Stops the services that a deployment has started on this host, and that no longer belong to it.
#
#   $desired_units  the units that belong to the host, separated by spaces
#   $node_only      yes: only $node_unit is handled; no: all other units
source services.sh

removed_units() {
  : "${state_dir?}" "${desired_units?}" "${node_only?}" "${node_unit?}"
  local file name is_node
  for file in "$state_dir"/started/*; do
    name=${file##*/} is_node=no
    [[ "$name" != "$node_unit" ]] || is_node=yes
    if [[ -e "$file" && "$is_node" == "$node_only" && " $desired_units " != *" $name "* ]]; then echo "$name"; fi
  done
}

check_removed_services() {
  local units
  units=$(removed_units)
  [[ -z "$units" ]] || pending services_will_be_stopped units="${units//$'\n'/ }"
}

# Notes in $run_dir/removed which services were active, for the undo.
stop_removed_services() {
  : "${state_dir?}" "${run_dir?}"
  local unit
  install -d -m 0700 "$run_dir/removed"
  for unit in $(removed_units); do
    if is_active; then cp "$state_dir/started/$unit" "$run_dir/removed/"; fi
  done
  for unit in $(removed_units); do
    systemctl disable --now --quiet "$unit"
    rm -f "$state_dir/started/$unit"
  done
}

start_removed_services() {
  : "${state_dir?}" "${run_dir?}"
  local file unit status=0
  for file in "$run_dir"/removed/*; do
    [[ -e "$file" ]] || continue
    unit=${file##*/}
    systemctl enable --now --quiet "$unit" && mv "$file" "$state_dir/started/" && (wait_until_ready_after_undo) || status=1
  done
  return "$status"
}

# Renames the data directory, because a node that is added again must start without old data.
stop_removed_node() {
  : "${state_dir?}" "${node_unit?}" "${data_dir?}"
  [[ -n "$(removed_units)" ]] || return 0
  systemctl disable --now --quiet "$node_unit"
  rm -f "$state_dir/started/$node_unit"
  if [[ -e "$data_dir" ]]; then
    touch "$data_dir" # cleanup.sh counts its age from now on
    mv "$data_dir" "$data_dir.left-$(date +%s)"
  fi
}
