#!/bin/bash
# Deletes what deployments have left and no longer need, and reports a finished maintenance to Prometheus.
source common.sh

# Prints one path on each line.
list_leftovers() {
  : "${program_dir?}" "${state_dir?}" "${data_dir?}"
  local number
  # The current release and the two newest others stay.
  find "$program_dir/releases" -mindepth 1 -maxdepth 1 -printf '%T@ %p\n' 2>/dev/null | sort -rn | cut -d' ' -f2- |
    grep -vxF "$(readlink -f "$program_dir/current")" | tail -n +3
  # The ten newest runs stay, and all that have replaced files: `deploy destroy` restores the oldest copy of each.
  for number in $(find "$state_dir/runs" -mindepth 1 -maxdepth 1 -printf '%f\n' 2>/dev/null | grep -x '[0-9]*' | sort -rn | tail -n +11); do
    [[ -n "$(find "$state_dir/runs/$number" -name '*.written' -print -quit)" ]] || echo "$state_dir/runs/$number"
  done
  # The data of a removed node stay for 30 days.
  find "$data_dir".left-* -maxdepth 0 -mtime +30 2>/dev/null || true
  # Every user can create a name here. The part after a newline in it would be taken for another path.
  find /var/tmp -maxdepth 1 -name 'config-center-*' ! -name $'*\n*' -mtime +0
}

check_leftovers() {
  local paths
  paths=$(list_leftovers)
  [[ -n "$paths" ]] || return 0
  xargs -d '\n' -n 1 du -sh <<<"$paths"
  return 1
}

delete_leftovers() {
  list_leftovers | xargs -d '\n' -r rm -rf
}

# $textfile_dir: the directory from which the exporter of the host reads metrics.
check_reported() {
  : "${textfile_dir?}" "${marker?}"
  [[ ! -d "$textfile_dir" || -e "$marker" ]] || pending will_be_written
}

report_maintenance() {
  : "${textfile_dir?}"
  local file=$textfile_dir/config-center-maintenance.prom
  echo "config_center_maintenance_of_hosts_last_success_timestamp_seconds $(date +%s)" >"$file.new"
  chmod 0644 "$file.new"
  mv "$file.new" "$file"
  set_marker
}
