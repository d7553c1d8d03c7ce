#!/bin/bash
# Starts, stops and reloads the systemd service $unit.
#
#   $readiness_check                   a script that succeeds when the service is ready
#   $desired_fingerprint               the fingerprint of what the service should run with; its part after '-' covers what is only read at start
#   $state_dir/started/UNIT            the last successful start: its fingerprint in the first line, then its $readiness_check
#   $run_dir/was-active/UNIT           that file before this run, if the service was active
#   $run_dir/was-active/UNIT.inactive  the same, if it was not
source common.sh

is_active() {
  : "${unit?}"
  systemctl is-active --quiet "$unit"
}

# These two come before a check, and end it with "nothing to do".
skip_if_active() {
  if is_active; then exit 0; fi
}

skip_if_inactive() {
  is_active || exit 0
}

passes_readiness_check() {
  : "${readiness_check?}"
  (
    set +e
    eval "$readiness_check"
  )
}

reset_failed() {
  systemctl reset-failed "$unit" 2>/dev/null || true
}

wait_until_ready() {
  : "${unit?}" "${readiness_check?}"
  local attempt restarts_before restarts
  restarts_before=$(systemctl show -P NRestarts "$unit")
  for ((attempt = 0; attempt < 300; attempt++)); do
    # While a systemd job runs, the old process may still answer.
    if [[ -z "$(systemctl show -P Job "$unit")" ]] && is_active && passes_readiness_check; then return 0; fi
    restarts=$(systemctl show -P NRestarts "$unit")
    if ((restarts >= restarts_before + 5)) || systemctl is-failed --quiet "$unit"; then break; fi
    sleep 0.2
  done
  say service_did_not_become_ready unit="$unit" >&2
  journalctl -u "$unit" -n 8 --no-pager -o cat >&2 || true
  exit 1
}

# For a service that an undo has started again, with its previous settings.
wait_until_ready_after_undo() {
  : "${unit?}" "${state_dir?}"
  local readiness_check
  readiness_check=$(tail -n +2 "$state_dir/started/$unit" 2>/dev/null) || true
  wait_until_ready
}

# restart_command FILE: prints the command of systemctl that leads from the start in FILE to $desired_fingerprint, or back.
restart_command() {
  : "${desired_fingerprint?}" "${can_reload?}"
  if [[ "$can_reload" == yes && "$(head -n 1 "$1" 2>/dev/null)" == *"-${desired_fingerprint#*-}" ]]; then
    echo reload-or-restart
  else
    echo restart
  fi
}

check_running() {
  : "${unit?}" "${state_dir?}" "${desired_fingerprint?}"
  local start_record=$state_dir/started/$unit unit_command
  is_active || pending service_will_start
  unit_command=$(restart_command "$start_record")
  [[ "$(head -n 1 "$start_record" 2>/dev/null)" == "$desired_fingerprint" ]] || pending service_outdated command="$unit_command"
  passes_readiness_check || pending service_needs_restart command="$unit_command"
}

start_or_restart() {
  : "${unit?}" "${state_dir?}" "${run_dir?}" "${desired_fingerprint?}" "${readiness_check?}"
  local start_record=$state_dir/started/$unit previous_record=$run_dir/was-active/$unit
  install -d -m 0700 "$state_dir" "$state_dir/started" "$run_dir" "$run_dir/was-active"
  is_active || previous_record+=.inactive
  cp "$start_record" "$previous_record" 2>/dev/null || touch "$previous_record"
  systemctl enable --quiet --no-reload "$unit" 2>/dev/null || true
  reset_failed
  # The first start of a node ends only when the other nodes run. So this waits for readiness, and not for systemd.
  systemctl --no-block "$(restart_command "$start_record")" "$unit"
  wait_until_ready
  printf '%s\n%s\n' "$desired_fingerprint" "$readiness_check" >"$start_record"
}

# After a start with the files that were there: with another fingerprint than before, the next deployment restarts it.
invalidate_changed_fingerprint() {
  : "${unit?}" "${state_dir?}" "${run_dir?}"
  local start_record=$state_dir/started/$unit previous_record=$run_dir/was-active/$unit
  [[ -e "$previous_record" ]] || previous_record+=.inactive
  [[ "$(head -n 1 "$previous_record")" == "$(head -n 1 "$start_record")" ]] || sed -i '1s/.*/unknown/' "$start_record"
}

# Neither file in was-active exists if the step has failed before it changed the service, for example on a full disk.
stop_if_previously_inactive() {
  : "${unit?}" "${state_dir?}" "${run_dir?}"
  local start_record=$state_dir/started/$unit previous_record=$run_dir/was-active/$unit
  [[ -e "$previous_record.inactive" && ! -e "$previous_record" ]] || return 0
  systemctl stop "$unit"
  reset_failed # a service that waits for its next restart counts as failed when it is stopped
  # An earlier step of this run may have stopped the service. Its undo starts it again, and needs this file.
  if [[ -s "$previous_record.inactive" ]]; then cp "$previous_record.inactive" "$start_record"; else rm -f "$start_record"; fi
}

restart_if_previously_active() {
  : "${unit?}" "${state_dir?}" "${run_dir?}"
  local previous_record=$run_dir/was-active/$unit
  [[ -e "$previous_record" ]] || return 0
  reset_failed
  systemctl --no-block "$(restart_command "$previous_record")" "$unit"
  cp "$previous_record" "$state_dir/started/$unit"
  wait_until_ready_after_undo
}

# For the undo of an upgrade. Ends the script, unless the node has to run the new release again.
# $start_previous: the script that starts the previous release.
try_previous_release() {
  : "${start_previous?}" "${run_dir?}" "${release?}"
  if (eval "$start_previous"); then exit 0; fi
  # If the release is the same, another attempt would be useless.
  [[ "$(cat "$run_dir/release" 2>/dev/null)" != "releases/$release" ]] || exit 1
}

restart_with_new_release() {
  : "${unit?}" "${state_dir?}"
  rm -f "$state_dir/started/$unit" # the next deployment restarts it, also with the same release
  reset_failed
  systemctl --no-block restart "$unit"
  wait_until_ready
  die previous_release_does_not_start
}

check_reloaded() {
  : "${unit?}" "${run_dir?}"
  skip_if_inactive
  [[ -e "$run_dir/reloaded-$unit" ]] || pending service_will_reload
}

reload_service() {
  : "${unit?}" "${run_dir?}"
  systemctl reload "$unit"
  wait_until_ready
  install -d -m 0700 "$run_dir"
  touch "$run_dir/reloaded-$unit"
}

check_stopped() {
  if is_active; then pending service_will_stop; fi
}

stop_service() {
  : "${unit?}"
  systemctl stop "$unit"
}

# For systemd a node has started when it listens. It is ready later, when it has caught up with a leader.
start_after_undo() {
  : "${unit?}"
  systemctl start "$unit"
  wait_until_ready_after_undo
}

show_log() {
  : "${unit?}" "${lines?}"
  journalctl -u "$unit" -n "$lines" --no-pager -o short-iso
}
