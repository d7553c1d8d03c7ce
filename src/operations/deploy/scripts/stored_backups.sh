#!/bin/bash
# The backups that a node has stored in $backup_dir on this host. These functions need no installed program.
source common.sh

# Prints "log" if the node has been a member of a cluster, and then the path of each backup. Up to version 2.0, the
# backups were in the data directory.
describe_stored_data() {
  : "${data_dir?}" "${backup_dir?}"
  if compgen -G "$data_dir/raft/[0-9]*" >/dev/null || compgen -G "$data_dir/raft/open-*" >/dev/null ||
    compgen -G "$data_dir/raft/snapshot*" >/dev/null; then echo log; fi
  find -H "$data_dir/backups" ${backup_dir:+"$backup_dir"} -maxdepth 1 -type f -name '[0-9]*.ccbackup' 2>/dev/null || true
}

# Comes before the data directory is deleted. The node's user can write the names that are used here, so the files are
# moved with its permissions, not with root's.
move_backups_out_of_data() {
  : "${data_dir:?}" "${backup_dir?}" "${default_backup_dir?}" "${node_user?}"
  move_backup_files "$data_dir/backups" "$default_backup_dir"
  if [[ "$backup_dir/" == "$data_dir"/* ]]; then move_backup_files "$backup_dir" "$default_backup_dir"; fi
  move_backup_files "$data_dir/before-deployments" "$default_backup_dir/before-deployments"
}

# move_backup_files FROM TO
move_backup_files() {
  compgen -G "$1/*.ccbackup" >/dev/null || return 0
  install -d -m 0700 -o "$node_user" -g "$node_user" "$default_backup_dir"
  (
    cd /
    runuser -u "$node_user" -- mkdir -p "$2"
    runuser -u "$node_user" -- mv -t "$2" "$1"/*.ccbackup*
  )
}
