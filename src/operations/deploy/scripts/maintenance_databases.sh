#!/bin/bash
# Maintenance of the state of a node, and of the archive in the database $name.
source node.sh
source postgresql.sh

check_node_state() {
  : "${marker?}" "${binary?}"
  [[ ! -e "$marker" ]] || return 0
  local report
  report=$(as_node "$binary" node maintenance --dry-run -o json) || pending_with_output "$report"
  grep -q '"due": *true' <<<"$report" || return 0
  pending_with_output "$(as_node "$binary" node maintenance --dry-run)"
}

maintain_node_state() {
  : "${binary?}"
  as_node "$binary" node maintenance >/dev/null
  set_marker
}

# $servers: the URLs of the nodes, separated by commas. Exits with $warning_status if it cannot compare them.
compare_states() {
  : "${servers?}" "${binary?}" "${warning_status?}"
  local server output
  HOME=$(mktemp -d)
  export HOME
  trap 'rm -rf "$HOME"' EXIT
  # shellcheck source=/dev/null
  . /etc/config-center/secrets/administrator.env
  for server in ${servers//,/ }; do
    output=$(printf %s "$CONFIG_CENTER_ADMIN_PASSWORD" |
      "$binary" login --server "$server" --username admin --password-stdin 2>&1 >/dev/null) && continue
    # Local passwords may be turned off, and maintenance must work without a person.
    echo "$output"
    say admin_login_failed
    exit "$warning_status"
  done
  output=$("$binary" cluster status --checksum --server "$servers" 2>&1 >/dev/null) && return 0
  echo "$output"
  # While many changes are written, the nodes answer at different log entries. This is not an error.
  [[ "$output" != *'cannot be compared'* ]] || exit "$warning_status"
  exit 1
}

archive_sql() {
  : "${name?}"
  sql "$1" "$name"
}

tables_to_vacuum() {
  archive_sql "
    SELECT format('%I.%I', s.schemaname, s.relname) FROM pg_stat_user_tables s JOIN pg_class c ON c.oid = s.relid
    WHERE s.schemaname = 'config_center' AND
      CASE WHEN c.relkind = 'p' THEN coalesce(last_analyze, 'epoch') < now() - interval '7 days'
      ELSE n_dead_tup > 1000 + n_live_tup / 10 OR n_mod_since_analyze > 1000 + n_live_tup / 20 END"
}

# The density of an index is reported by an extension of PostgreSQL, which is installed only for this query.
bloated_indexes() {
  archive_sql "
    BEGIN; SET LOCAL client_min_messages = error; CREATE EXTENSION IF NOT EXISTS pgstattuple SCHEMA public;
    WITH large AS MATERIALIZED (
      SELECT c.oid, n.nspname, c.relname FROM pg_class c JOIN pg_index i ON i.indexrelid = c.oid
      JOIN pg_am a ON a.oid = c.relam JOIN pg_namespace n ON n.oid = c.relnamespace
      WHERE n.nspname = 'config_center' AND c.relkind = 'i' AND a.amname = 'btree' AND i.indisvalid
        AND pg_relation_size(c.oid) > 16777216)
    SELECT format('%I.%I', nspname, relname) FROM large WHERE (public.pgstatindex(oid)).avg_leaf_density < 50;
    ROLLBACK"
}

incomplete_indexes() {
  archive_sql "
    SELECT format('%I.%I', n.nspname, c.relname) FROM pg_class c JOIN pg_index i ON i.indexrelid = c.oid
    JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE n.nspname = 'config_center' AND NOT i.indisvalid AND c.relname ~ '_ccnew[0-9]*\$'"
}

missing_partition() {
  archive_sql "
    SELECT name FROM (SELECT 'audit_' || to_char(date_trunc('month', now() AT TIME ZONE 'UTC') + interval '1 month', 'YYYY_MM')) AS next (name)
    WHERE to_regclass('config_center.audit') IS NOT NULL AND to_regclass('config_center.' || name) IS NULL"
}

# As the leader creates partitions (src/server/archive/batch_writer.cc): CREATE TABLE … PARTITION OF would block clients.
create_partition() {
  : "${owner?}"
  archive_sql "
    SET ROLE \"$owner\";
    DO \$do\$ DECLARE
      month timestamp := date_trunc('month', now() AT TIME ZONE 'UTC') + interval '1 month';
      name text := 'audit_' || to_char(month, 'YYYY_MM');
    BEGIN
      EXECUTE format('CREATE TABLE config_center.%I (LIKE config_center.audit INCLUDING DEFAULTS INCLUDING CONSTRAINTS)', name);
      EXECUTE format('ALTER TABLE config_center.audit ATTACH PARTITION config_center.%I FOR VALUES FROM (%L) TO (%L)', name,
        to_char(month, 'YYYY-MM-DD') || ' 00:00:00+00', to_char(month + interval '1 month', 'YYYY-MM-DD') || ' 00:00:00+00');
    END \$do\$"
}

# report_due PHRASE QUERY
report_due() {
  local relations
  relations=$("$2") || exit 1
  [[ -z "$relations" ]] || say "$1" names="${relations//$'\n'/ }"
}

check_archive() {
  local report
  report=$(
    report_due archive_tables_to_vacuum tables_to_vacuum
    report_due archive_indexes_to_rebuild bloated_indexes
    report_due archive_indexes_to_delete incomplete_indexes
    report_due archive_partitions_to_create missing_partition
  ) || exit 1
  [[ -z "$report" ]] || pending_with_output "$report"
}

# These statements cannot run in a transaction. They do not block clients.
maintain_archive() {
  local tables incomplete bloated partition relation
  tables=$(tables_to_vacuum)
  incomplete=$(incomplete_indexes)
  bloated=$(bloated_indexes)
  partition=$(missing_partition)
  [[ -z "$partition" ]] || create_partition
  for relation in $tables; do archive_sql "VACUUM (ANALYZE, SKIP_LOCKED) $relation"; done
  for relation in $incomplete; do archive_sql "DROP INDEX CONCURRENTLY IF EXISTS $relation"; done
  for relation in $bloated; do archive_sql "REINDEX INDEX CONCURRENTLY $relation"; done
  archive_sql 'SELECT pg_stat_force_next_flush()' >/dev/null
  sleep 1
}
