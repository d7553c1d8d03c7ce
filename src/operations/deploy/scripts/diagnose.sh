#!/bin/bash
# Prints the state of a host for `config-center deploy diagnose`. A command that fails is part of the result.
source http.sh

show_command() {
  echo
  echo "== $*"
  "$@" 2>&1 || true
}

# $files: those without secrets, one on each line. $units: separated by spaces.
diagnose_host() {
  : "${program_dir?}" "${files?}" "${units?}"
  local file unit
  show_command date
  show_command uname -a
  show_command uptime
  show_command free -m
  show_command df -h
  show_command ip -br addr
  show_command ss -ltn
  show_command systemctl --failed --no-pager
  show_command dpkg-query -W 'postgresql-[0-9]*' redis-server haproxy keepalived prometheus prometheus-alertmanager grafana
  show_command ls -l "$program_dir" "$program_dir/releases"
  while read -r file; do
    [[ -z "$file" ]] || show_command cat "$file"
  done <<<"$files"
  for unit in $units; do
    show_command systemctl status --no-pager -n 0 "$unit"
    show_command journalctl -u "$unit" -n 2000 --no-pager -o short-iso
  done
}

diagnose_node() {
  : "${port?}" "${metrics_port?}"
  show_command http_get 127.0.0.1 "$metrics_port" /metrics
  show_command http_get 127.0.0.1 "$port" /healthz
}
