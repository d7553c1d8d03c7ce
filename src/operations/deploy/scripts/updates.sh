#!/bin/bash
# Security updates of the packages that the components on this host need.
#
#   $packages  those of the components, separated by spaces
#   $binary    the program of the node; empty if the host has none
source apt.sh

check_package_lists() {
  [[ -n "$(find /var/lib/apt/lists -maxdepth 0 -mtime -1)" ]] || pending will_be_updated
}

update_package_lists() {
  apt_update
  touch /var/lib/apt/lists
}

# No package depends on the libraries that the program loads. All are searched at once, because each search reads the
# lists of all packages; and also under /usr, since /lib has become a link. The program names those that it loads on
# first use in an ELF note.
library_packages() {
  : "${binary?}"
  [[ -n "$binary" ]] || return 0
  LD_PRELOAD=$(LC_ALL=C grep -saoP '"soname":\["\K[^"]+' "$binary" | xargs) ldd "$binary" 2>/dev/null |
    sed -n 's|.* => \(/[^ ]*\) .*|\1 /usr\1|p' | xargs -r dpkg -S 2>/dev/null | cut -d: -f1 | sort -u
}

required_packages() {
  : "${packages?}"
  echo "$packages $(library_packages)" |
    xargs -r apt-cache depends --recurse --installed --no-suggests --no-recommends --no-conflicts --no-breaks \
      --no-replaces --no-enhances 2>/dev/null | grep '^[a-z0-9]' | sort -u
}

# Prints "NAME [VERSION] (NEW VERSION …)" for each. All updates in the operator's package files count.
pending_updates() {
  : "${apt_sources?}"
  local required word name rest
  required=$(required_packages)
  apt_get -s -o Debug::NoLocking=1 upgrade 2>/dev/null | while read -r word name rest; do
    [[ "$word" == Inst && $'\n'$required$'\n' == *$'\n'"$name"$'\n'* ]] || continue
    if [[ -n "$apt_sources" || "${rest,,}" == *security* ]]; then echo "$name $rest"; fi
  done
}

check_updates() {
  local updates
  updates=$(pending_updates)
  [[ -z "$updates" ]] || pending_with_output "$updates"
}

install_updates() {
  local names output
  mapfile -t names < <(pending_updates | cut -d' ' -f1 | sort -u)
  output=$(apt_get install -y --only-upgrade --no-install-recommends "${names[@]}" 2>&1) || die_with_output "$(tail -n 5 <<<"$output")"
}

# Restarts a service that still uses the old libraries, since only some packages restart their services. Starts it if a
# package has stopped it: all services ran before the update.
restart_after_updates() {
  : "${unit?}"
  local pid
  pid=$(systemctl show -P MainPID "$unit")
  if grep -qE '\.so[.0-9]* \(deleted\)' "/proc/$pid/maps" 2>/dev/null; then systemctl restart "$unit"; fi
  systemctl is-active --quiet "$unit" || systemctl start "$unit"
}

# A check of the installation's health between two hosts, as a step. $probe: its script.
check_gate() {
  : "${probe?}"
  (eval "$probe") >/dev/null 2>&1 || pending will_be_checked
}

pass_gate() {
  : "${probe?}"
  (eval "$probe") >&2
}
