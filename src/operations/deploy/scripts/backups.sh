#!/bin/bash
# Backups of a node's data in $directory on its host, and the restore from one of them. $file is the backup.
source common.sh
source node.sh

create_backup_directory() {
  : "${directory?}" "${node_user?}"
  install -d -m 0700 -o "$node_user" -g "$node_user" "$directory"
}

# install_upload FILE: all users may write to the directory of $upload_file, so the node uses a copy that only it can read.
install_upload() {
  : "${upload_file?}"
  install -m 0600 -o "$node_user" -g "$node_user" "$upload_file" "$1"
  rm -f "$upload_file"
}

# verify_backup [OPTION]: prints the description as JSON. Deletes a backup that is not valid.
verify_backup() {
  : "${binary?}" "${file?}"
  as_node "$binary" backup verify "$file" "$@" -o json && return 0
  rm -f "$file"
  return 1
}

# Keeps the two newest, and those of the runs in $retained_runs, separated by spaces.
delete_old_backups() {
  : "${directory?}" "${retained_runs?}"
  local name
  find "$directory" -maxdepth 1 -name '*.ccbackup' -printf '%T@ %f\n' | sort -rn | tail -n +3 | while read -r _ name; do
    [[ " $retained_runs " == *" ${name%.ccbackup} "* ]] || rm -f "$directory/$name"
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
  create_backup_directory
  delete_old_backups
  trap 'rm -f "$file.new"' EXIT
  rm -f "$file.new"
  as_node "$binary" backup create "$file.new" >/dev/null
  as_node "$binary" backup verify "$file.new" >/dev/null
  mv "$file.new" "$file"
}

# $version: that of the release to deploy. The link $current_link ends with VERSION-CHECKSUM.
check_downgrade() {
  : "${current_link?}" "${version?}"
  local running
  running=$(readlink "$current_link") || return 0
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
  create_backup_directory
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
  create_backup_directory
  install_upload "$file"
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
  : "${binary?}" "${file?}" "${changes?}" "${run_dir?}"
  install -d -m 0700 "$run_dir"
  as_node "$binary" backup compare "$file" -o json >"$changes.new"
  mv "$changes.new" "$changes"
}

delete_recorded_changes() {
  : "${changes?}"
  rm -f "$changes"
}

# $run_dir/aside names the directory to which the restore has moved the previous data.
check_restored() {
  : "${run_dir?}"
  [[ -s "$run_dir/aside" ]] || pending will_be_restored
}

# $since_file: the place for the uploaded changes since the backup; empty for a backup of another installation.
restore_data() {
  : "${target_binary?}" "${file?}" "${since_file?}" "${members?}" "${run_dir?}"
  local output
  install -d -m 0700 "$run_dir"
  [[ -z "$since_file" ]] || install_upload "$since_file"
  output=$(as_node "$target_binary" backup restore "$file" ${since_file:+--since "$since_file"} --peers "$members" --replace --yes -o json)
  printf %s "$output" | sed -n 's/.*"aside": *"\([^"]*\)".*/\1/p' >"$run_dir/aside"
  [[ -s "$run_dir/aside" ]] || die previous_data_not_named output="$output"
  rm -f "$file" ${since_file:+"$since_file"}
}

# The node's user can write the names that are used here, so the data is moved with its permissions, not with root's.
undo_restore() {
  : "${node_user?}" "${node_unit?}" "${data_dir:?}" "${run_dir?}"
  local old_data_dir entry
  old_data_dir=$(cat "$run_dir/aside" 2>/dev/null) || true
  # The restore was decided, but has not moved all data yet: see server/node/backup/restore.cc.
  if [[ -e "$data_dir/restoring/ready" ]]; then old_data_dir=$data_dir/$(cat "$data_dir/restoring/ready"); fi
  systemctl stop "$node_unit"
  rm -rf "$data_dir/restoring"
  if [[ -n "$old_data_dir" && -d "$old_data_dir" ]]; then
    if [[ -e "$old_data_dir/state.db" ]]; then rm -f "$data_dir/state.db-wal" "$data_dir/state.db-shm"; fi
    for entry in "$old_data_dir"/*; do
      [[ -e "$entry" ]] || continue
      runuser -u "$node_user" -- rm -rf "${data_dir:?}/${entry##*/}"
      runuser -u "$node_user" -- mv "$entry" "$data_dir/"
    done
    runuser -u "$node_user" -- rmdir "$old_data_dir"
  fi
  rm -f "$run_dir/aside"
}
