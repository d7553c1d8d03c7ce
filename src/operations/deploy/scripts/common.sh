#!/bin/bash
# The ways in which a script ends early. All of them end the whole script, also the calls that follow in it.

# pending MESSAGE: ends a check whose step is not done. `plan` shows the message.
pending() {
  echo "$1"
  exit 1
}

# die MESSAGE: ends an action or an undo that has failed.
die() {
  echo "$1" >&2
  exit 1
}

# For a step that is done once in each run. $marker: a file in the folder of the run.
check_marker() {
  : "${marker?}" "${message?}"
  [[ -e "$marker" ]] || pending "$message"
}

set_marker() {
  : "${marker?}"
  install -d -m 0700 "${marker%/*}"
  touch "$marker"
}
