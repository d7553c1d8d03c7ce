#!/bin/bash
# Breaks and repairs the systemd service $unit for `config-center deploy drill`. All changes are in /run, so a reboot also
# repairs them. A host has one fault at a time.
source services.sh

drill_folder=/run/config-center-drill
drill_unit=config-center-drill.service

# $settings: the file of the node. The path in it can be in quotes.
print_jwt_secret() {
  : "${settings?}"
  cat "$(sed -n -E 's/^  jwt_secret_file: "?([^"]*)"?$/\1/p' "$settings")"
}

drop_in_file() {
  echo "/run/systemd/system/$unit.d/zz-config-center-drill.conf"
}

undo_fault() {
  rm -f "$(drop_in_file)"
  systemctl daemon-reload
  reset_failed
  systemctl --no-block restart "$unit"
  rm -rf "$drill_folder"
}

repair_when_lease_ends() {
  : "${lease?}"
  while (($(date +%s) - $(stat -c %Y "$drill_folder/lease") < lease)); do sleep 2; done
  echo "the drill has not renewed its fault for $lease s: repairing $unit"
  undo_fault
}

# Comes before each fault, so that the host repairs it if the operator's machine goes away. $lease: seconds.
start_lease() {
  : "${unit?}" "${lease?}"
  [[ ! -e "$drill_folder" ]] || die earlier_drill_not_repaired seconds="$lease"
  install -d -m 0700 "$drill_folder"
  echo "$unit" >"$drill_folder/lease"
  {
    declare -p unit lease drill_folder
    declare -f drop_in_file reset_failed undo_fault repair_when_lease_ends
    echo repair_when_lease_ends
  } >"$drill_folder/repair.sh"
  systemd-run --quiet --collect --unit "$drill_unit" bash "$drill_folder/repair.sh"
}

renew() {
  touch --no-create "$drill_folder/lease"
}

# add_settings LINES: for the section [Service].
add_settings() {
  install -d "$(dirname "$(drop_in_file)")"
  printf '[Service]\n%s\n' "$1" >"$(drop_in_file)"
  systemctl daemon-reload
}

stop() {
  start_lease
  systemctl stop "$unit"
}

crash() {
  start_lease
  add_settings Restart=no
  # Reports an error if a process exits before its own signal.
  systemctl kill --signal=KILL "$unit" || true
  systemctl stop "$unit"
}

restart_with_environment() {
  : "${environment?}"
  start_lease
  add_settings "$environment"
  systemctl --no-block restart "$unit"
  wait_until_ready
}

# Does not wait until the service is ready.
repair() {
  : "${unit?}"
  [[ -e "$drill_folder" ]] || return 0
  # The fault of an earlier drill in another service is repaired when its lease ends.
  [[ ! -s "$drill_folder/lease" || "$(cat "$drill_folder/lease")" == "$unit" ]] || return 0
  undo_fault
  systemctl stop "$drill_unit" 2>/dev/null || true
}
