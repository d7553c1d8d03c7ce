#!/bin/bash
# What a host needs before it is configured: packages, and the user of the node.
source apt.sh

# $packages: names, separated by spaces.
check_packages() {
  : "${packages?}"
  local package missing=
  for package in $packages; do
    is_installed "$package" || missing+=" $package"
  done
  [[ -z "$missing" ]] || pending packages_will_be_installed packages="${missing# }"
}

install_packages() {
  : "${packages?}"
  local names
  read -ra names <<<"$packages"
  # Services must not start before their configuration exists.
  if [[ ! -e /usr/sbin/policy-rc.d ]]; then
    trap 'rm -f /usr/sbin/policy-rc.d' EXIT
    printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
    chmod 755 /usr/sbin/policy-rc.d
  fi
  apt_install install "${names[@]}"
}

check_user() {
  : "${service_dir?}"
  id config-center >/dev/null 2>&1 || pending will_be_created
  [[ "$(stat -c '%a %U' /etc/config-center/secrets 2>/dev/null)" == '700 config-center' && -d "$service_dir/releases" ]] ||
    pending directories_will_be_created
}

create_user() {
  : "${service_dir?}" "${data_dir?}"
  id config-center >/dev/null 2>&1 ||
    useradd --system --user-group --home-dir "$data_dir" --no-create-home --shell /usr/sbin/nologin config-center
  install -d -m 0755 "$service_dir/releases"
  install -d -m 0750 -g config-center /etc/config-center
  install -d -m 0700 -o config-center -g config-center /etc/config-center/secrets
}

debian_release() {
  sed -n 's/^VERSION_ID="\?\([0-9]*\).*/\1/p' /etc/os-release
}

check_package_files() {
  : "${directory?}" "${fingerprint?}"
  [[ "$(cat "$directory/fingerprint" 2>/dev/null)" == "$fingerprint $(debian_release)" ]] || pending will_be_uploaded
}

# Makes a repository in $directory from the archive $upload_file: of its files, and of those in its directory for this release of
# Debian. Does the same as dpkg-scanpackages, which minimal systems do not have.
install_package_files() {
  : "${directory?}" "${fingerprint?}" "${upload_file?}"
  local file release
  release=$(debian_release)
  trap 'rm -rf "$upload_file" "$directory.new"' EXIT
  rm -rf "$directory.new"
  install -d -m 0755 "$directory.new"
  cd "$directory.new" || exit
  tar -xf "$upload_file" --no-same-owner
  [[ ! -d "$release" ]] || find "$release" -maxdepth 1 -name '*.deb' -exec mv -t . {} +
  find . -mindepth 1 -maxdepth 1 ! -name '*.deb' -exec rm -rf {} +
  compgen -G '*.deb' >/dev/null || die packages_missing_debian_release release="$release"
  for file in *.deb; do
    dpkg-deb -f "./$file"
    printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' "$file" "$(stat -c %s "./$file")" "$(sha256sum <"$file" | cut -d' ' -f1)"
  done >Packages
  echo "deb [trusted=yes] file:$directory ./" >sources.list
  chmod 0644 ./*
  chmod 0755 .
  cd /
  rm -rf "$directory"
  mv "$directory.new" "$directory"
  apt_update
  echo "$fingerprint $release" >"$directory/fingerprint"
}
