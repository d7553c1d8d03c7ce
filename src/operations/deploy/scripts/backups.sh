#!/bin/bash
# Backups of a node's data in $directory on its host, and the restore from one of them. $file is the backup.
source common.sh
source node.sh

create_backup_directory() {
  : "${directory?}" "${node_user?}"
  # Its parent is the data directory, which a node that has never run does not have.
  install -d -m 0700 -o "$node_user" -g "$node_user" "${directory%/*}" "$directory"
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
  : "${binary?}" "${file?}" "${archive?}"
  export CONFIG_CENTER_BACKUP_ARCHIVE=$archive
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
  verify_backup --without-archive # the database may be down now; its restore is a transaction that checks each row
}

show_changes() {
  : "${binary?}" "${file?}"
  as_node "$binary" backup compare "$file"
}

check_changes_recorded() {
  : "${changes?}"
  [[ -e "$changes" ]] || pending will_be_recorded
}

# Uses the release that restores, because another one may not read what it writes.
record_changes() {
  : "${target_binary?}" "${file?}" "${changes?}" "${run_dir?}"
  install -d -m 0700 "$run_dir"
  as_node "$target_binary" backup compare "$file" -o json >"$changes.new"
  mv "$changes.new" "$changes"
}

# A node without data compares with a later backup. If it has none, the record is empty. Should the comparison fail for
# another reason, the restore of a cluster refuses to ignore that backup.
record_any_changes() {
  : "${target_binary?}" "${file?}" "${changes?}" "${run_dir?}"
  install -d -m 0700 "$run_dir"
  as_node "$target_binary" backup compare "$file" -o json >"$changes.new" 2>/dev/null || : >"$changes.new"
  mv "$changes.new" "$changes"
}

delete_recorded_changes() {
  : "${changes?}"
  rm -f "$changes"
}

# $run_dir/restored.json is the output of the restore.
check_restored() {
  : "${run_dir?}"
  [[ -e "$run_dir/restored.json" ]] || pending will_be_restored
}

# json_text NAME: prints the text with this name in the JSON of the standard input.
json_text() {
  sed -n "s/.*\"$1\": *\"\([^\"]*\)\".*/\1/p"
}

# $since_file: the place for the uploaded changes since the backup; empty if they are unknown.
restore_data() {
  : "${target_binary?}" "${file?}" "${since_file?}" "${access_option?}" "${members?}" "${run_dir?}"
  local output since=()
  install -d -m 0700 "$run_dir"
  [[ -z "$since_file" ]] || install_upload "$since_file"
  [[ ! -s "$since_file" ]] || since=(--since "$since_file")
  output=$(as_node "$target_binary" backup restore "$file" "${since[@]}" \
    ${access_option:+"$access_option"} --peers "$members" --replace --yes -o json)
  [[ "$output" == *'"aside":'* ]] || die previous_data_not_named output="$output"
  echo "$output" >"$run_dir/restored.json"
  rm -f ${since_file:+"$since_file"}
}

# The backup is deleted when the archive is done.
check_archive_restored() {
  : "${file?}"
  [[ ! -e "$file" ]] || pending will_be_restored
}

# The restore of the state has a note if the archive is missing, another cluster's, or older than the backup. Any other
# archive stays: it also has the history since the backup, and no longer has the passwords that were encrypted since.
restore_archive() {
  : "${target_binary?}" "${file?}" "${run_dir?}"
  local output previous
  if grep -q '"set_aside":' "$run_dir/restored.json"; then
    : # A single node has filled the empty database itself.
  elif ! grep -q '"note": *"[^"]' "$run_dir/restored.json"; then
    say archive_is_kept
  elif ! grep -q '"dump_sha256":' "$run_dir/restored.json"; then
    say backup_has_no_history
  else
    output=$(as_node "$target_binary" backup restore "$file" --only-archive --replace --yes -o json)
    previous=$(json_text set_aside <<<"$output")
    [[ -z "$previous" ]] || say previous_archive_renamed name="$previous"
  fi
  delete_backup
}

# The node's user can write the names that are used here, so the data is moved with its permissions, not with root's.
undo_restore() {
  : "${node_user?}" "${node_unit?}" "${data_dir:?}" "${run_dir?}"
  local old_data_dir entry
  old_data_dir=$(json_text aside 2>/dev/null <"$run_dir/restored.json") || true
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
  elif [[ -z "$old_data_dir" && -e "$run_dir/restored.json" ]]; then # the node had no data
    rm -rf "$data_dir/raft" "$data_dir"/state.db*
  fi
  rm -f "$run_dir/restored.json"
}
