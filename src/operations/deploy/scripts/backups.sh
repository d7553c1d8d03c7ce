#!/bin/bash
# Backups of a node's data in $folder on its host, and the restore from one of them. $file is the backup.
source common.sh
source node.sh

make_backup_folder() {
  : "${folder?}" "${node_user?}"
  install -d -m 0700 -o "$node_user" -g "$node_user" "$folder"
}

# take_upload FILE: all users may write to the folder of $uploaded, so the node uses a copy that only it can read.
take_upload() {
  : "${uploaded?}"
  install -m 0600 -o "$node_user" -g "$node_user" "$uploaded" "$1"
  rm -f "$uploaded"
}

# verify_backup [OPTION]: prints the description as JSON. Deletes a backup that is not valid.
verify_backup() {
  : "${binary?}" "${file?}"
  as_node "$binary" backup verify "$file" "$@" -o json && return 0
  rm -f "$file"
  return 1
}

# Keeps the two newest, and those of the runs in $needed, separated by blanks.
delete_old_backups() {
  : "${folder?}" "${needed?}"
  local name
  find "$folder" -maxdepth 1 -name '*.ccbackup' -printf '%T@ %f\n' | sort -rn | tail -n +3 | while read -r _ name; do
    [[ " $needed " == *" ${name%.ccbackup} "* ]] || rm -f "$folder/$name"
  done
}

# A stopped or new node has no data that the other nodes do not have.
check_backup_before_run() {
  : "${node_unit?}" "${file?}"
  systemctl is-active --quiet "$node_unit" || return 0
  [[ -e "$file" ]] || pending will_be_made_and_verified
}

back_up_before_run() {
  : "${binary?}" "${file?}"
  # Only the state, because an upgrade does not change the archive.
  export CONFIG_CENTER_BACKUP_ARCHIVE=referenced
  make_backup_folder
  delete_old_backups
  trap 'rm -f "$file.new"' EXIT
  rm -f "$file.new"
  as_node "$binary" backup create "$file.new" >/dev/null
  as_node "$binary" backup verify "$file.new" >/dev/null
  mv "$file.new" "$file"
}

# $version: that of the release to deploy. The link $current ends with VERSION-CHECKSUM.
check_downgrade() {
  : "${current?}" "${version?}"
  local running
  running=$(readlink "$current") || return 0
  running=${running##*/}
  if dpkg --compare-versions "$version" lt "${running%-*}"; then check_marker; fi
}

# The backup of this run stands in for the data. A stopped node has made none.
try_downgrade() {
  : "${target_binary?}" "${file?}" "${version?}"
  local output
  if [[ -e "$file" ]] && ! output=$(as_node "$target_binary" backup verify "$file" 2>&1); then
    die older_version_cannot_read_data version="$version" output="$output"
  fi
  set_marker
}

create_backup() {
  : "${binary?}" "${file?}"
  make_backup_folder
  as_node "$binary" backup create "$file" >/dev/null
  verify_backup
}

show_backup() {
  : "${binary?}" "${file?}"
  as_node "$binary" backup show "$file" -o json
}

delete_backup() {
  : "${file?}"
  rm -f "$file"
}

check_received() {
  : "${file?}"
  [[ -e "$file" ]] || pending will_be_uploaded
}

receive_backup() {
  : "${file?}"
  make_backup_folder
  take_upload "$file"
}

receive_and_verify_backup() {
  receive_backup
  verify_backup --without-archive # only the state is restored, perhaps while the database is down
}

show_changes() {
  : "${binary?}" "${file?}"
  as_node "$binary" backup compare "$file"
}

check_changes_recorded() {
  : "${changes?}"
  [[ -e "$changes" ]] || pending will_be_recorded
}

# Uses the current release, because the release that wrote the state must also read it.
record_changes() {
  : "${binary?}" "${file?}" "${changes?}" "${run?}"
  install -d -m 0700 "$run"
  as_node "$binary" backup compare "$file" -o json >"$changes.new"
  mv "$changes.new" "$changes"
}

delete_recorded_changes() {
  : "${changes?}"
  rm -f "$changes"
}

# $run/aside names the folder to which the restore has moved the previous data.
check_restored() {
  : "${run?}"
  [[ -s "$run/aside" ]] || pending will_be_restored
}

# $since: the place for the uploaded changes since the backup; empty for a backup of another installation.
restore_data() {
  : "${target_binary?}" "${file?}" "${since?}" "${members?}" "${run?}"
  local output
  install -d -m 0700 "$run"
  [[ -z "$since" ]] || take_upload "$since"
  output=$(as_node "$target_binary" backup restore "$file" ${since:+--since "$since"} --peers "$members" --replace --yes -o json)
  printf %s "$output" | sed -n 's/.*"aside": *"\([^"]*\)".*/\1/p' >"$run/aside"
  [[ -s "$run/aside" ]] || die previous_data_not_named output="$output"
  rm -f "$file" ${since:+"$since"}
}

# The node's user can write the names that are used here, so the data is moved with its permissions, not with root's.
undo_restore() {
  : "${node_user?}" "${node_unit?}" "${data:?}" "${run?}"
  local aside each
  aside=$(cat "$run/aside" 2>/dev/null) || true
  # The restore was decided, but has not moved all data yet: see server/node/backup/restore.cc.
  if [[ -e "$data/restoring/ready" ]]; then aside=$data/$(cat "$data/restoring/ready"); fi
  systemctl stop "$node_unit"
  rm -rf "$data/restoring"
  if [[ -n "$aside" && -d "$aside" ]]; then
    if [[ -e "$aside/state.db" ]]; then rm -f "$data/state.db-wal" "$data/state.db-shm"; fi
    for each in "$aside"/*; do
      [[ -e "$each" ]] || continue
      runuser -u "$node_user" -- rm -rf "${data:?}/${each##*/}"
      runuser -u "$node_user" -- mv "$each" "$data/"
    done
    runuser -u "$node_user" -- rmdir "$aside"
  fi
  rm -f "$run/aside"
}
