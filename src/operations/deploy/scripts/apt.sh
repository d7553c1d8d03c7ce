#!/bin/bash
# Installs packages with APT. `apt_shell_variables` (steps/local_repository.h) has the variables.
#
#   $apt_sources  the only list of sources to use; empty: those of the host
source common.sh

# apt_get ARGUMENTS: asks no questions, and waits for another APT that runs.
apt_get() {
  : "${apt_sources?}"
  local options=(-q -o DPkg::Lock::Timeout=120 -o Dpkg::Options::=--force-confold)
  [[ -z "$apt_sources" ]] || options+=(-o "Dir::Etc::sourcelist=$apt_sources" -o Dir::Etc::sourceparts=- -o APT::Get::List-Cleanup=0)
  DEBIAN_FRONTEND=noninteractive apt-get "${options[@]}" "$@"
}

# A source of the host that cannot be reached is no error: the others may have the packages.
apt_update() {
  : "${apt_sources?}"
  if [[ -n "$apt_sources" ]]; then apt_get update >/dev/null; else apt_get update >/dev/null 2>&1 || true; fi
}

# apt_install install|satisfy ARGUMENTS: updates the package lists only if the first attempt fails.
apt_install() {
  local output
  apt_get -y --no-install-recommends "$@" >/dev/null 2>&1 && return 0
  apt_update
  output=$(apt_get -y --no-install-recommends "$@" 2>&1) && return 0
  die_with_output "$(grep -E '^E:|^dpkg: error|Depends: ' <<<"$output" || tail -n 5 <<<"$output")"
}

# is_installed PACKAGE
is_installed() {
  [[ "$(dpkg-query -W -f='${db:Status-Abbrev}' "$1" 2>/dev/null)" == ?i* ]]
}
