#!/bin/bash
# The operator's own PostgreSQL and Redis, and the operator's files on the hosts of the nodes.
# A check prints its finding. Status 0: passed, 1: failed, 3: a warning, 4: it is not possible here.
source common.sh

# addresses: one "HOST PORT" on each line.
check_reachable() {
  : "${addresses?}"
  local host port reached=0 missing=()
  while read -r host port; do
    # shellcheck disable=SC2016  # expanded by the inner shell
    if timeout 5 bash -c 'exec 3<>"/dev/tcp/$1/$2"' reach "$host" "$port" 2>/dev/null </dev/null; then
      reached=$((reached + 1))
    else
      missing+=("$host:$port")
    fi
  done <<<"$addresses"
  ((${#missing[@]} > 0)) || return 0
  say external_server_unreachable addresses="${missing[*]}"
  ((reached > 0)) && return 3
  return 1
}

# Lets `program` log in. files: one "NAME CONTENT_IN_BASE64" on each line, among them config.yaml.
log_in() (
  : "${program?}" "${files?}"
  local name content connect_output status=0
  [[ -x "$program" ]] || exit 4
  umask 077
  directory=$(mktemp -d)
  trap 'rm -rf "$directory"' EXIT
  cd "$directory"
  printf '%s\n' "$files" | while read -r name content; do
    printf %s "$content" | base64 -d >"$name"
  done
  connect_output=$(env -i timeout 60 "$program" node settings connect config.yaml 2>&1) || status=$?
  ((status != 124)) || connect_output=$(say external_server_silent)
  printf '%s\n' "${connect_output#config-center node settings connect: }" | sed '/^ok: /d; s/^warning: //'
  ((status == 0)) || exit 1
  [[ "$connect_output" != *'warning: '* ]] || exit 3
)

# checksum_file: a file with the checksum of the settings that worked last. Unchanged settings are not tested again, so that an
# outage of the server does not prevent a deployment.
check_login_tested() {
  : "${checksum_file?}" "${checksum?}"
  [[ "$(cat "$checksum_file" 2>/dev/null)" == "$checksum" ]] || pending will_be_tested
}

test_login() {
  : "${checksum_file?}" "${checksum?}"
  local status
  set +e
  (set -e; log_in >&2)
  status=$?
  set -e
  ((status == 0 || status == 3)) || exit 1
  install -d -m 0700 "$(dirname "$checksum_file")"
  echo "$checksum" >"$checksum_file"
}

# file: an absolute path that a setting names.
check_node_file() {
  : "${file?}"
  [[ -f "$file" ]] ||
    pending node_file_missing
  case "$(realpath "$file")" in
    /home/* | /root/* | /run/user/* | /tmp/* | /var/tmp/*)
      pending node_file_hidden ;;
  esac
  # Before the first deployment there is no such user. A deployment gives the files in its own directory to the node.
  if id config-center >/dev/null 2>&1 && ! is_in_config_directory && ! node_can_read; then
    pending node_file_unreadable
  fi
}

is_in_config_directory() { [[ ! -L "$file" && "$(realpath "$file")" == /etc/config-center/* ]]; }

node_can_read() { runuser -u config-center -- test -r "$file" 2>/dev/null; }

# checksum_file: a file with the checksum of `file` at the last deployment.
check_node_file_current() {
  : "${file?}" "${checksum_file?}"
  check_node_file
  node_can_read || pending will_be_made_readable
  [[ "$(cat "$checksum_file" 2>/dev/null)" == "$(sha256sum <"$file")" ]] ||
    pending node_file_changed
}

# start_record: the description of the node's last start. The node is restarted if its first line is not the expected one.
adopt_node_file() {
  : "${file?}" "${checksum_file?}" "${start_record?}"
  check_node_file >&2
  if is_in_config_directory && ! node_can_read; then
    chown -h config-center:config-center "$file"
    runuser -u config-center -- chmod 0600 "$file" || true # fails if the node cannot open a directory
  fi
  node_can_read || die node_file_directory_unreadable
  [[ ! -s "$start_record" ]] || sed -i '1s/.*/outdated/' "$start_record"
  install -d -m 0700 "$(dirname "$checksum_file")"
  sha256sum <"$file" >"$checksum_file"
}
