#!/bin/bash
# The lock of an installation: the folder $kept/lock, with a file that names its holder.
source common.sh

# Prints nothing if the lock is free.
show_holder() {
  : "${kept?}"
  [[ -d "$kept/lock" ]] || return 0
  print_holder
}

# A lock without a holder is of an operation that has just started, or that was killed at that moment.
print_holder() {
  local name
  name=$(cat "$kept/lock/holder" 2>/dev/null) || true
  echo "${name:-an operation that has just started}"
}

# Prints nothing if it has taken the lock, and otherwise the other holder.
take_lock() {
  : "${kept?}" "${holder?}"
  local error
  install -d -m 0700 "$kept"
  if error=$(mkdir "$kept/lock" 2>&1); then
    echo "$holder" >"$kept/lock/holder" && return 0
    remove_lock
    return 1
  fi
  [[ -d "$kept/lock" ]] || die_with_output "$error"
  print_holder
}

# Another operation may have removed the lock and taken it again.
release_lock() {
  : "${kept?}" "${holder?}"
  if [[ "$(cat "$kept/lock/holder" 2>/dev/null)" == "$holder" ]]; then remove_lock; fi
}

remove_lock() {
  rm -rf "${kept:?}/lock"
}
