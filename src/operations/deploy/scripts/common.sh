#!/bin/bash
# Messages, and the ways in which a script ends early. These end the whole script, also the calls that follow in it.

# say PHRASE [FIELD=VALUE]…: prints a line with a phrase of errors.toml. script_output_to_message() parses it.
say() {
  local IFS=$'\x1f'
  printf '\x1e%s\x1d\n' "$*"
}

# pending PHRASE [FIELD=VALUE]…: ends a check whose step is not done. `deploy plan` shows the message.
pending() {
  say "$@"
  exit 1
}

# die PHRASE [FIELD=VALUE]…: ends an action or an undo that has failed.
die() {
  say "$@" >&2
  exit 1
}

# The same with the output of a program, which is not translated.
pending_with_output() {
  echo "$1"
  exit 1
}

die_with_output() {
  echo "$1" >&2
  exit 1
}

# For a step that is done once in each run. $marker: a file in the folder of the run.
check_marker() {
  : "${marker?}" "${phrase?}"
  [[ -e "$marker" ]] || pending "$phrase"
}

set_marker() {
  : "${marker?}"
  install -d -m 0700 "${marker%/*}"
  touch "$marker"
}
