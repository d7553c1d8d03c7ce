#!/bin/bash
# Sets up the primary of PostgreSQL and its replicas, and changes their roles.
#
#   $state_dir/database  the checksum of the statements that have created the roles and slots
source postgresql.sh

check_roles() {
  : "${state_dir?}" "${checksum?}"
  if is_standby || [[ "$(cat "$state_dir/database" 2>/dev/null)" != "$checksum" ]]; then pending will_be_created; fi
}

create_roles() {
  : "${state_dir?}" "${checksum?}" "${statements?}" "${host?}" "${database_port?}"
  if is_standby; then
    [[ ! -e "$state_dir/database-read-only" ]] ||
      die database_moved_away
    die database_primary_is_replica host="$host"
  fi
  # No replica exists yet that could confirm a commit.
  PGOPTIONS='-c synchronous_commit=local' as_postgres psql -Xq -p "$database_port" -v ON_ERROR_STOP=1 <<<"$statements" >/dev/null
  install -d -m 0700 "$state_dir"
  echo "$checksum" >"$state_dir/database"
}

# A primary and its replicas have the same system identifier.
local_system_id() {
  : "${database_bin_dir?}" "${database_data?}"
  "$database_bin_dir/pg_controldata" "$database_data" 2>/dev/null | sed -n 's/^Database system identifier: *//p'
}

# $replication_conninfo: the connection string for the primary.
primary_system_id() {
  : "${replication_conninfo?}"
  as_postgres psql -wXAtq -d "$replication_conninfo dbname=replication replication=true" -c IDENTIFY_SYSTEM | cut -d'|' -f1
}

check_replica() {
  is_standby || pending will_be_created
  local primary
  primary=$(primary_system_id 2>/dev/null)
  [[ -z "$primary" || "$primary" == "$(local_system_id)" ]] || pending will_be_created
}

# Makes an old primary a replica: pg_rewind removes the changes that the new primary does not have. Fails if it cannot.
rewind() {
  : "${database_bin_dir?}" "${database_data?}" "${database_settings?}" "${rewind_conninfo?}"
  as_postgres "$database_bin_dir/pg_rewind" -D "$database_data" --source-server="$rewind_conninfo" \
    --config-file="$database_settings" >/dev/null || return 1
  # After a planned failover there is nothing to rewind, and the slots of the old primary are still there.
  rm -rf "$database_data"/pg_replslot/*
  as_postgres touch "$database_data/standby.signal"
}

clone_primary() {
  : "${state_dir?}" "${database_unit?}" "${database_data?}" "${database_bin_dir?}" "${replication_conninfo?}" "${slot?}"
  local primary
  primary=$(primary_system_id)
  [[ -n "$primary" ]] || exit 1
  if [[ "$primary" != "$(local_system_id)" ]] && has_user_database; then
    die database_has_other_data directory="$database_data" command="$(print_reset_command)"
  fi
  # The slots are deleted with the data. If this host becomes the primary again, they are created again.
  rm -f "$state_dir/database" "$state_dir/database-read-only"
  systemctl stop "$database_unit"
  if [[ "$primary" == "$(local_system_id)" ]] && rewind; then return 0; fi
  rm -rf "$database_data.new"
  as_postgres "$database_bin_dir/pg_basebackup" -d "$replication_conninfo" -D "$database_data.new" -X stream -S "$slot" -c fast
  as_postgres touch "$database_data.new/standby.signal"
  chmod 0700 "$database_data.new"
  rm -rf "$database_data"
  mv "$database_data.new" "$database_data"
}

check_fenced() {
  : "${database_unit?}"
  if ! is_standby && systemctl is-active --quiet "$database_unit"; then pending will_be_stopped; fi
}

# On a clean stop, PostgreSQL sends all remaining data to the replicas. $successor: the host that will be promoted.
fence() {
  : "${database_unit?}" "${successor?}"
  [[ "$(sql "SELECT count(*) FROM pg_stat_replication WHERE application_name = '$successor' AND state = 'streaming'")" == 1 ]] ||
    die database_successor_not_connected host="$successor"
  sql CHECKPOINT
  systemctl stop "$database_unit"
}

check_promoted() {
  if is_standby || ! has_user_database; then pending will_be_promoted; fi
}

promote() {
  has_user_database || die database_has_no_copy
  local attempt
  for ((attempt = 0; attempt < 100; attempt++)); do
    [[ "$(sql 'SELECT pg_last_wal_receive_lsn() = pg_last_wal_replay_lsn()')" != t ]] || break
    sleep 0.2
  done
  [[ "$(sql 'SELECT pg_promote(true, 60)')" == t ]] || die database_promotion_timed_out
  sql CHECKPOINT # pg_rewind reads the new timeline from it
}

# Prints how many bytes of WAL this replica has received.
received_wal_bytes() {
  sql "SELECT pg_wal_lsn_diff(COALESCE(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()), '0/0')::bigint"
}
