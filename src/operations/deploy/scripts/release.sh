#!/bin/bash
# The releases of the program on a host: $service_folder/releases/$release, and the link $current to the one that runs.
source apt.sh

check_release() {
  : "${service_folder?}" "${release?}"
  [[ -x "$service_folder/releases/$release/bin/config-center" ]] || pending will_be_installed
}

refuse_missing_release() {
  : "${release?}"
  die release_not_on_host release="$release"
}

# unpack_program FOLDER: bin and lib of the package $uploaded.
unpack_program() {
  : "${uploaded?}"
  if [[ "$uploaded" == *.deb ]]; then
    dpkg-deb --fsys-tarfile "$uploaded" | tar -x -C "$1" --no-same-owner --exclude=./usr/share --strip-components=2 ./usr
  else
    tar -xzf "$uploaded" -C "$1" --no-same-owner --no-wildcards-match-slash --exclude='config-center-*/share' --strip-components=1
  fi
}

# $depends: the Depends field of the package.
install_release() {
  : "${service_folder?}" "${release?}" "${current?}" "${uploaded?}" "${depends?}"
  local folder=$service_folder/releases/$release needed free
  # shellcheck disable=SC2064  # $folder is local
  trap "rm -rf '$uploaded' '$folder.new'" EXIT
  needed=$(($(stat -c %s "$uploaded") * 5 / 1024))
  free=$(df -Pk "$service_folder" | awk 'NR == 2 {print $4}')
  ((free >= needed)) || die release_needs_disk_space free="$free" folder="$service_folder" needed="$needed"
  # Renamed at the end, so that a release is complete or missing.
  rm -rf "$folder.new"
  install -d -m 0755 "$folder.new"
  (umask 022 && unpack_program "$folder.new")
  if ! "$folder.new/bin/config-center" --version >/dev/null 2>&1; then
    apt_install satisfy "$depends"
    "$folder.new/bin/config-center" --version >/dev/null
  fi
  touch "$folder.new" # the age of a release is that of its installation
  mv "$folder.new" "$folder"
  # The link is needed to validate settings and for `node health` before the first start of a node.
  [[ -e "$current" ]] || ln -s "releases/$release" "$current"
}

link_current() {
  : "${current?}"
  ln -sfn "$1" "$current.new"
  mv -T "$current.new" "$current"
}

choose_release() {
  : "${run?}" "${release?}" "${current?}"
  install -d -m 0700 "$run"
  [[ -e "$run/release" ]] || readlink "$current" >"$run/release" || true
  link_current "releases/$release"
}

choose_release_before() {
  : "${run?}"
  [[ ! -s "$run/release" ]] || link_current "$(cat "$run/release")"
}
