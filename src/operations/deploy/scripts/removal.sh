#!/bin/bash
# Removes an installation from this host, after its services have stopped.
source common.sh

check_installation_removed() {
  : "${state_dir?}"
  [[ ! -e "$state_dir/written" ]] || pending will_be_removed
}

remove_program() {
  : "${node_unit?}" "${program_dir?}"
  systemctl disable --quiet "$node_unit" 2>/dev/null || true
  rm -rf "$program_dir" /etc/config-center/secrets
}

remove_directory() {
  rm -rf "${directory:?}"
}

clear_directory() {
  [[ ! -d "${directory:?}" ]] || find "$directory/" -mindepth 1 -delete
}

# Restores the oldest saved version of each file, which is the one from before the first deployment.
restore_original_files() {
  : "${state_dir?}"
  local runs file number original
  runs=$(find "$state_dir/runs" -mindepth 1 -maxdepth 1 -printf '%f\n' 2>/dev/null | sort -n)
  while read -r _ file; do
    original=
    for number in $runs; do
      original=$state_dir/runs/$number$file
      if [[ -e "$original.written" || -e "$original" ]]; then break; fi
    done
    [[ -d "${file%/*}" ]] || continue # such as that of an earlier PostgreSQL
    if [[ -e "$original" ]]; then cp -p "$original" "$file"; else rm -f "$file"; fi
  done <"$state_dir/written"
  systemctl daemon-reload
}

# Creates the default cluster again, as the Debian package does. $settings: /etc/postgresql/ and the version.
reset_database() {
  : "${settings?}"
  pg_dropcluster --stop "${settings##*/}" main
  pg_createcluster "${settings##*/}" main >/dev/null
}

# The lock is still held, so it is not deleted here.
purge_deployment_state() {
  find "${state_dir:?}" -mindepth 1 -maxdepth 1 ! -name lock -exec rm -rf {} +
}
