#!/bin/bash
# Runs the scripts of a step (steps/step.h). Each runs in a subshell, so it can end with `exit` and set any variable.
# An action ends at the first command that fails; a check does not.
source common.sh

require_systemd() {
  : "${no_systemd_status?}"
  [[ -d /run/systemd/system ]] || exit "$no_systemd_status"
}

run_check() {
  : "${step_check?}"
  (
    set +e
    eval "$step_check"
  ) 2>&1
}

# Prints the output of the check, and then a line with $end_marker and its exit status.
report_check() {
  : "${end_marker?}"
  local status=0
  run_check || status=$?
  printf '\n%s %s\n' "$end_marker" "$status"
}

run_action() {
  : "${step_action?}"
  (eval "$step_action")
  local output
  output=$(run_check) && return 0
  echo "$(say check_still_reports)$output" >&2
  return 1
}

# A test of `deploy verify`, which ends at the first command that fails.
run_probe() {
  : "${probe?}"
  (eval "$probe") 2>&1
}

print_file() {
  : "${file?}"
  cat "$file"
}
