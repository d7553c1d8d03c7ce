#!/bin/bash
# Moves the database to a server that cannot be a replica, because it has another major version: by dump and restore.
#
#   $state_dir/database-read-only  on the old primary: it runs as a standby for the move, and stays one afterwards
source postgresql.sh

check_no_replica() {
  if is_standby; then pending database_host_is_replica; fi
}

reject_replica() {
  die database_target_is_replica command="$(print_reset_command)"
}

check_read_only() {
  : "${state_dir?}" "${access_file?}" "${access?}"
  [[ -e "$state_dir/database-read-only" && "$(sql 'SELECT pg_is_in_recovery()')" == t ]] && grep -qF "$access" "$access_file" && return 0
  pending will_be_restarted
}

remove_access() {
  : "${access_file?}"
  sed -i '/# for the move$/d' "$access_file"
}

# A standby answers reads, and no client can write to it, also after a restart. The nodes keep what they cannot write.
# $access: the line of pg_hba.conf for the new host.
make_read_only() {
  : "${state_dir?}" "${access_file?}" "${access?}" "${database_data?}" "${database_unit?}"
  if [[ ! -e "$state_dir/database-read-only" ]]; then
    [[ "$(sql 'SELECT pg_is_in_recovery()')" == f ]] || die database_not_running_primary
    sql CHECKPOINT # shortens the restart
    touch "$state_dir/database-read-only"
  fi
  remove_access
  echo "$access  # for the move" >>"$access_file"
  as_postgres touch "$database_data/standby.signal"
  systemctl restart "$database_unit"
}

make_writable() {
  : "${state_dir?}" "${database_data?}" "${database_unit?}"
  [[ -e "$state_dir/database-read-only" ]] || return 0
  remove_access
  systemctl stop "$database_unit"
  rm -f "$database_data/standby.signal" "$state_dir/database-read-only"
  systemctl start "$database_unit"
}

# Restores all of the database $name, or nothing. $source: the connection string for the old primary.
copy_database() {
  : "${name?}" "${owner?}" "${password?}" "${source?}" "${database_bin_dir?}" "${database_port?}"
  # No replica exists yet that could confirm a commit.
  local -x PGOPTIONS='-c synchronous_commit=local -c statement_timeout=0'
  local tables
  tables=$(sql 'SELECT count(*) FROM pg_stat_user_tables' "$name")
  if ((tables > 0)); then # of an interrupted move, or of an earlier time
    sql "ALTER DATABASE \"$name\" RENAME TO before_move_$(date +%s)"
    sql "CREATE DATABASE \"$name\" OWNER \"$owner\""
  fi
  set -o pipefail
  PGPASSWORD=$password as_postgres "$database_bin_dir/pg_dump" -w --format=custom --compress=0 -d "$source" |
    as_postgres "$database_bin_dir/pg_restore" --single-transaction --no-owner --no-privileges --role="$owner" \
      -p "$database_port" -d "$name"
  sql ANALYZE "$name"
}
