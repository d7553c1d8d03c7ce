#!/bin/bash
# Installs Grafana, which is not part of Debian: from a file, or from a repository whose key has a known fingerprint.
source apt.sh

check_grafana() {
  is_installed grafana || pending will_be_installed
}

# source_line KEY_FILE. With the fingerprint, APT ignores all other keys in the file.
source_line() {
  : "${repository?}" "${fingerprint?}"
  echo "deb [signed-by=$1,$fingerprint] $repository stable main"
}

# first_error FILE
first_error() {
  grep -m 1 -E '^(W: GPG|W: OpenPGP|E:)' "$1" || tail -1 "$1"
}

# try_repository APT_OPTION…: downloads the key to $scratch/key.asc, and verifies the index of the repository with it.
# Uses APT's proxy settings, and changes none of its files.
try_repository() {
  : "${repository?}" "${fingerprint?}"
  scratch=$(mktemp -d)
  trap 'rm -rf "$scratch"' EXIT
  chmod 0755 "$scratch"
  mkdir -p "$scratch/lists/partial"
  local options=(-o Acquire::Retries=0 -o Acquire::http::Timeout=15 -o Acquire::https::Timeout=15 "$@")
  /usr/lib/apt/apt-helper "${options[@]}" download-file "$repository/gpg.key" "$scratch/lists/key" >"$scratch/log" 2>&1 ||
    die_with_output "$(say grafana_repository_unreachable repository="$repository")
$(first_error "$scratch/log")"
  install -m 0644 "$scratch/lists/key" "$scratch/key.asc"
  source_line "$scratch/key.asc" >"$scratch/sources.list"
  apt-get update -q --error-on=any "${options[@]}" -o Dir::Etc::sourcelist="$scratch/sources.list" -o Dir::Etc::sourceparts=- \
    -o Dir::State::lists="$scratch/lists" -o Dir::Cache="$scratch" >"$scratch/log" 2>&1 ||
    die_with_output "$(say grafana_repository_not_signed repository="$repository" fingerprint="$fingerprint")
$(first_error "$scratch/log")"
}

has_ca_certificates() {
  [[ -s /etc/ssl/certs/ca-certificates.crt ]]
}

probe_grafana_repository() {
  is_installed grafana && return
  # A new host gets its CA certificates with the installation. The signature is verified in any case.
  if has_ca_certificates; then try_repository; else try_repository -o Acquire::https::Verify-Peer=false; fi
}

# $problem: the phrase for what is wrong with $path on the operator's machine; empty: nothing.
probe_grafana_file() {
  : "${problem?}" "${path?}"
  [[ -z "$problem" ]] || is_installed grafana || die "$problem" path="$path"
}

install_grafana_from_repository() {
  local key=/etc/apt/keyrings/config-center-grafana.asc list=/etc/apt/sources.list.d/config-center-grafana.list
  if [[ "$repository" == https:* ]] && ! has_ca_certificates; then
    apt-get update -q >/dev/null 2>&1 || true
    apt_install install ca-certificates
  fi
  try_repository
  install -D -m 0644 "$scratch/key.asc" "$key"
  source_line "$key" | install -D -m 0644 /dev/stdin "$list"
  apt-get update -q >/dev/null 2>&1 || true # another source may fail
  apt_install install grafana
}

install_grafana_from_file() {
  : "${file?}"
  trap 'rm -f "$file"' EXIT
  apt_install install "$file"
}

install_grafana_from_package_files() {
  apt_install install grafana
}
