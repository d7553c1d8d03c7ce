#!/bin/bash
# The PostgreSQL server of this host. `database_shell_variables` (files/database.h) has the variables.
source common.sh

# That user may have no access to the current directory.
as_postgres() {
  (cd / && runuser -u postgres -- "$@")
}

# sql STATEMENTS [DATABASE]: prints the rows of the last statement.
sql() {
  : "${database_port?}"
  as_postgres psql -XAtq -p "$database_port" -d "${2:-postgres}" -v ON_ERROR_STOP=1 -c "$1"
}

is_standby() {
  : "${database_data?}"
  [[ -f "$database_data/standby.signal" ]]
}

# Whether the data directory has a database besides PostgreSQL's own, which have lower numbers.
has_user_database() {
  : "${database_data?}"
  local directory number
  for directory in "$database_data"/base/*; do
    number=${directory##*/}
    if [[ "$number" =~ ^[0-9]+$ ]] && ((number >= 16384)); then return 0; fi
  done
  return 1
}

# Tells the operator how to start again with an empty server.
print_reset_command() {
  : "${database_data?}"
  local version=${database_data%/*}
  version=${version##*/}
  echo "pg_dropcluster --stop $version main && pg_createcluster $version main"
}
