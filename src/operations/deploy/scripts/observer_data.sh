#!/bin/bash
# A restore gives the voters a new log, so an observer must join again without its data.
#
#   $restore               the number of the run that restored the voters last
#   $kept/after-restore    that number, once the observer has no data from before it
#   $run/observer-data     the folder to which this run has moved the data
source services.sh

check_observer_data() {
  : "${kept?}" "${restore?}"
  [[ "$(cat "$kept/after-restore" 2>/dev/null)" == "$restore" ]] || pending will_be_fetched
}

# The data folder itself stays, because it can be a mount point. cleaning.sh deletes the other one in time.
set_observer_data_aside() {
  : "${kept?}" "${run?}" "${restore?}" "${unit?}" "${data:?}"
  local aside
  aside=$data.left-$(date +%s)
  install -d -m 0700 "$kept" "$run"
  if [[ -e "$data/raft" ]]; then
    systemctl stop "$unit"
    install -d -m 0700 "$aside"
    echo "$aside" >"$run/observer-data"
    find "$data" -mindepth 1 -maxdepth 1 \( -name 'state.db*' -o -name raft \) -exec mv -t "$aside" {} +
  fi
  echo "$restore" >"$kept/after-restore"
}

put_observer_data_back() {
  : "${kept?}" "${run?}" "${unit?}" "${data:?}"
  local aside
  rm -f "$kept/after-restore"
  aside=$(cat "$run/observer-data" 2>/dev/null) || return 0
  systemctl stop "$unit"
  if [[ -e "$aside/raft" ]]; then rm -rf "$data/raft"; fi
  if [[ -e "$aside/state.db" ]]; then rm -f "$data"/state.db*; fi
  find "$aside" -mindepth 1 -maxdepth 1 -exec mv -t "$data" {} +
  rmdir "$aside"
}

start_with_data_put_back() {
  : "${run?}"
  [[ ! -e "$run/observer-data" ]] || start_as_before
}
