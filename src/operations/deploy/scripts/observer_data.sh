#!/bin/bash
# A restore gives the voters a new log, so an observer must join again without its data.
#
#   $restore_run              the number of the run that restored the voters last
#   $state_dir/after-restore  that number, once the observer has no data from before it
#   $run_dir/observer-data    the directory to which this run has moved the data
source services.sh

check_observer_data() {
  : "${state_dir?}" "${restore_run?}"
  [[ "$(cat "$state_dir/after-restore" 2>/dev/null)" == "$restore_run" ]] || pending will_be_fetched
}

# The data directory itself stays, because it can be a mount point. cleanup.sh deletes the other one in time.
stash_observer_data() {
  : "${state_dir?}" "${run_dir?}" "${restore_run?}" "${unit?}" "${data_dir:?}"
  local old_data_dir
  old_data_dir=$data_dir.left-$(date +%s)
  install -d -m 0700 "$state_dir" "$run_dir"
  if [[ -e "$data_dir/raft" ]]; then
    systemctl stop "$unit"
    install -d -m 0700 "$old_data_dir"
    echo "$old_data_dir" >"$run_dir/observer-data"
    find "$data_dir" -mindepth 1 -maxdepth 1 \( -name 'state.db*' -o -name raft \) -exec mv -t "$old_data_dir" {} +
  fi
  echo "$restore_run" >"$state_dir/after-restore"
}

restore_observer_data() {
  : "${state_dir?}" "${run_dir?}" "${unit?}" "${data_dir:?}"
  local old_data_dir
  rm -f "$state_dir/after-restore"
  old_data_dir=$(cat "$run_dir/observer-data" 2>/dev/null) || return 0
  systemctl stop "$unit"
  if [[ -e "$old_data_dir/raft" ]]; then rm -rf "$data_dir/raft"; fi
  if [[ -e "$old_data_dir/state.db" ]]; then rm -f "$data_dir"/state.db*; fi
  find "$old_data_dir" -mindepth 1 -maxdepth 1 -exec mv -t "$data_dir" {} +
  rmdir "$old_data_dir"
}

start_with_restored_data() {
  : "${run_dir?}"
  [[ ! -e "$run_dir/observer-data" ]] || start_after_undo
}
