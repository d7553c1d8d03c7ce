#!/bin/bash
# The lock of an installation: the directory $state_dir/lock, with a file that names its holder.
source common.sh

# Prints nothing if the lock is free.
show_holder() {
  : "${state_dir?}"
  [[ -d "$state_dir/lock" ]] || return 0
  print_holder
}

# A lock without a holder is of an operation that has just started, or that was killed at that moment.
print_holder() {
  local name
  name=$(cat "$state_dir/lock/holder" 2>/dev/null) || true
  echo "${name:-an operation that has just started}"
}

# Prints nothing if it has taken the lock, and otherwise the other holder.
acquire_lock() {
  : "${state_dir?}" "${holder?}"
  local error
  install -d -m 0700 "$state_dir"
  if error=$(mkdir "$state_dir/lock" 2>&1); then
    echo "$holder" >"$state_dir/lock/holder" && return 0
    remove_lock
    return 1
  fi
  [[ -d "$state_dir/lock" ]] || die_with_output "$error"
  print_holder
}

# Another operation may have removed the lock and taken it again.
release_lock() {
  : "${state_dir?}" "${holder?}"
  if [[ "$(cat "$state_dir/lock/holder" 2>/dev/null)" == "$holder" ]]; then remove_lock; fi
}

remove_lock() {
  rm -rf "${state_dir:?}/lock"
}
