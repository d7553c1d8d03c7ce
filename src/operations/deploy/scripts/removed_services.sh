#!/bin/bash
# Stops the services that a deployment has started on this host, and that no longer belong to it.
#
#   $own    the units that belong to the host, separated by blanks
#   $nodes  yes: only $node_unit is handled; no: all other units
source services.sh

removed_units() {
  : "${kept?}" "${own?}" "${nodes?}" "${node_unit?}"
  local file name is_node
  for file in "$kept"/started/*; do
    name=${file##*/} is_node=no
    [[ "$name" != "$node_unit" ]] || is_node=yes
    if [[ -e "$file" && "$is_node" == "$nodes" && " $own " != *" $name "* ]]; then echo "$name"; fi
  done
}

check_removed_services() {
  local units
  units=$(removed_units)
  [[ -z "$units" ]] || pending services_will_be_stopped units="${units//$'\n'/ }"
}

# Notes in $run/removed which services were active, for the undo.
stop_removed_services() {
  : "${kept?}" "${run?}"
  local unit
  install -d -m 0700 "$run/removed"
  for unit in $(removed_units); do
    if is_active; then cp "$kept/started/$unit" "$run/removed/"; fi
  done
  for unit in $(removed_units); do
    systemctl disable --now --quiet "$unit"
    rm -f "$kept/started/$unit"
  done
}

start_removed_services() {
  : "${kept?}" "${run?}"
  local file unit status=0
  for file in "$run"/removed/*; do
    [[ -e "$file" ]] || continue
    unit=${file##*/}
    systemctl enable --now --quiet "$unit" && mv "$file" "$kept/started/" && (wait_until_ready_as_before) || status=1
  done
  return "$status"
}

# Renames the data folder, because a node that is added again must start without old data.
stop_removed_node() {
  : "${kept?}" "${node_unit?}" "${data?}"
  [[ -n "$(removed_units)" ]] || return 0
  systemctl disable --now --quiet "$node_unit"
  rm -f "$kept/started/$node_unit"
  if [[ -e "$data" ]]; then
    touch "$data" # cleaning.sh counts its age from now on
    mv "$data" "$data.left-$(date +%s)"
  fi
}
