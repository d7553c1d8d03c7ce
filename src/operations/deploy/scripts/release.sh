#!/bin/bash
# The releases of the program on a host: $service_dir/releases/$release, and the link $current_link to the one that runs.
source apt.sh

check_release() {
  : "${service_dir?}" "${release?}"
  [[ -x "$service_dir/releases/$release/bin/config-center" ]] || pending will_be_installed
}

reject_missing_release() {
  : "${release?}"
  die release_not_on_host release="$release"
}

# unpack_program DIR: bin and lib of the package $upload_file.
unpack_program() {
  : "${upload_file?}"
  if [[ "$upload_file" == *.deb ]]; then
    dpkg-deb --fsys-tarfile "$upload_file" | tar -x -C "$1" --no-same-owner --exclude=./usr/share --strip-components=2 ./usr
  else
    tar -xzf "$upload_file" -C "$1" --no-same-owner --no-wildcards-match-slash --exclude='config-center-*/share' --strip-components=1
  fi
}

# $depends: the Depends field of the package.
install_release() {
  : "${service_dir?}" "${release?}" "${current_link?}" "${upload_file?}" "${depends?}"
  local directory=$service_dir/releases/$release required_kb free_kb
  # shellcheck disable=SC2064  # $directory is local
  trap "rm -rf '$upload_file' '$directory.new'" EXIT
  required_kb=$(($(stat -c %s "$upload_file") * 5 / 1024))
  free_kb=$(df -Pk "$service_dir" | awk 'NR == 2 {print $4}')
  ((free_kb >= required_kb)) || die release_needs_disk_space free="$free_kb" directory="$service_dir" needed="$required_kb"
  # Renamed at the end, so that a release is complete or missing.
  rm -rf "$directory.new"
  install -d -m 0755 "$directory.new"
  (umask 022 && unpack_program "$directory.new")
  if ! "$directory.new/bin/config-center" --version >/dev/null 2>&1; then
    apt_install satisfy "$depends"
    "$directory.new/bin/config-center" --version >/dev/null
  fi
  touch "$directory.new" # the age of a release is that of its installation
  mv "$directory.new" "$directory"
  # The link is needed to validate settings and for `node health` before the first start of a node.
  [[ -e "$current_link" ]] || ln -s "releases/$release" "$current_link"
}

link_current() {
  : "${current_link?}"
  ln -sfn "$1" "$current_link.new"
  mv -T "$current_link.new" "$current_link"
}

activate_release() {
  : "${run_dir?}" "${release?}" "${current_link?}"
  install -d -m 0700 "$run_dir"
  [[ -e "$run_dir/release" ]] || readlink "$current_link" >"$run_dir/release" || true
  link_current "releases/$release"
}

activate_previous_release() {
  : "${run_dir?}"
  [[ ! -s "$run_dir/release" ]] || link_current "$(cat "$run_dir/release")"
}
