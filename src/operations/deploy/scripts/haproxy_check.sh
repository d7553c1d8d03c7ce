#!/bin/bash
# keepalived asks this every second: does HAProxy answer? Whether it reaches nodes plays no part: when no node is
# there, the other load balancer has none either, and "503" at once is a better answer than none.

# The exporter of the host, where there is one, tells Prometheus whether the virtual address is here.
report_virtual_address() {
  : "${exported?}" "${address?}"
  local held=0 file=$exported/config-center.prom
  [[ -d "$exported" ]] || return 0
  umask 022 # keepalived's umask would prevent other users from reading
  [[ -z "$(ip -o address show to "$address")" ]] || held=1
  echo "config_center_virtual_address_held{address=\"$address\"} $held" >"$file.new" && mv "$file.new" "$file"
}

check_haproxy() {
  : "${port?}" "${path?}"
  local response
  report_virtual_address
  exec 3<>"/dev/tcp/127.0.0.1/$port" || exit 1
  printf 'GET %s HTTP/1.0\r\n\r\n' "$path" >&3
  IFS= read -r -t 1 response <&3
  [[ "$response" == "HTTP/"*" 200 "* ]]
}
