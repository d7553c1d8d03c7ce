#!/bin/bash
# What `config-center deploy check --fix` corrects.

set_kernel_settings() {
  : "${settings?}"
  local file=/etc/sysctl.d/60-config-center.conf
  printf '# Written by config-center deploy check --fix.\n%s' "$settings" >"$file"
  sysctl -q -p "$file" || true
}

enable_time_sync() {
  systemctl is-active --quiet chrony ntp || systemctl enable --now --quiet systemd-timesyncd
}
