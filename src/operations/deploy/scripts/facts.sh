#!/bin/bash
# Describes the host in lines "name=value" (hosts/host_facts.h). Unknown values have no line. These functions run as the
# user of ssh, and a command that fails does not end them. They change nothing.
source apt.sh

# print_package NAME: its installed version, or else the one that APT would install.
print_package() {
  local candidate
  if is_installed "$1"; then
    echo "package=$1 $(dpkg-query -W -f='${Version}' "$1")"
  else
    candidate=$(apt-cache policy "$1" 2>/dev/null | sed -n 's/^ *Candidate: *//p')
    [[ -z "$candidate" || "$candidate" == '(none)' ]] || echo "installable=$1 $candidate"
  fi
}

# What decides whether a deployment is possible. $packages: names, separated by spaces.
print_system() {
  : "${packages?}"
  local libc cluster package
  export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
  # shellcheck source=/dev/null
  (. /etc/os-release && echo "os=$ID" && echo "version=${VERSION_ID:-}")
  echo "package_architecture=$(dpkg --print-architecture 2>/dev/null)"
  libc=$(getconf GNU_LIBC_VERSION 2>/dev/null) && echo "libc=${libc#glibc }"
  for cluster in /etc/postgresql/[0-9]*/main; do
    [[ ! -d "$cluster" ]] || echo "postgresql_cluster=$(cut -d/ -f4 <<<"$cluster")"
  done
  systemctl is-active --quiet redis-server.service 2>/dev/null && echo redis_runs=yes
  compgen -G '/var/lib/apt/lists/*_Packages*' >/dev/null && echo package_lists=yes
  for package in $packages; do print_package "$package"; done
}

print_hardware() {
  local cores mhz
  cores=$(lscpu -p=CORE,SOCKET 2>/dev/null | grep -v '^#' | sort -u | wc -l)
  ((cores > 0)) && echo "cores=$cores"
  echo "threads=$(getconf _NPROCESSORS_ONLN)"
  mhz=$(lscpu 2>/dev/null | sed -n 's/^CPU max MHz: *//p')
  [[ -n "$mhz" ]] || mhz=$(sed -n 's/^cpu MHz[^0-9]*//p' /proc/cpuinfo | sort -n | tail -1)
  [[ -n "$mhz" ]] && echo "mhz=$mhz"
  sed -n 's/^MemTotal: *\([0-9]*\) kB/memory_kb=\1/p; s/^SwapTotal: *\([0-9]*\) kB/swap_kb=\1/p' /proc/meminfo
  echo "architecture=$(uname -m)"
}

print_settings() {
  : "${state_dir?}"
  local value name directory
  echo "kernel=$(uname -r)"
  [[ -d /run/systemd/system ]] && echo systemd=yes
  if ((EUID == 0)) || sudo -n true 2>/dev/null; then echo root=yes; fi
  # The directory itself proves nothing: the lock creates it, and `deploy destroy` leaves it. Only root can look inside.
  if [[ -e "$state_dir/written" ]] || { [[ -d "$state_dir" && ! -x "$state_dir" ]] && sudo -n test -e "$state_dir/written" 2>/dev/null; }; then
    echo installed=yes
  fi
  value=$(dpkg-query -W -f='${Version}' libstdc++6 2>/dev/null) && echo "libstdcxx=$value"
  echo "open_files=$(ulimit -Hn)"
  for name in net.core.somaxconn vm.overcommit_memory fs.file-max; do
    value=$(cat "/proc/sys/${name//.//}" 2>/dev/null) && echo "setting=$name $value"
  done
  for directory in /etc /opt /var/lib; do
    [[ ",$(findmnt -no OPTIONS -T "$directory" 2>/dev/null)," == *,ro,* ]] && echo "read_only=$directory"
  done
  ss -Hltn 2>/dev/null | awk '{sub(/.*:/, "", $4); print "port=" $4}'
}

# measure_rate AMOUNT COMMAND: prints the amount divided by the time of the command, if that succeeds.
measure_rate() {
  local start_ns
  start_ns=$(date +%s%N)
  "${@:2}" 2>/dev/null && awk -v amount="$1" -v time="$(($(date +%s%N) - start_ns))" 'BEGIN {print amount * 1e9 / time}'
}

# fio_field NUMBER FILE OPTIONS: in the terse form, field 48 is the KiB written in a second, and 49 the writes.
fio_field() {
  fio --name=check --filename="$2" --size=64M --direct=1 --output-format=terse --terse-version=3 "${@:3}" 2>/dev/null | cut -d';' -f"$1"
}

# Writes a temporary file on the disk of the directory $data_dir.
print_disk() (
  : "${data_dir?}"
  directory=$data_dir
  while [[ ! -d "$directory" ]]; do directory=$(dirname "$directory"); done
  df -Pk "$directory" | awk 'NR == 2 {print "disk_kb=" $4}'
  [[ -w "$directory" ]] || directory=/var/tmp
  file=$(mktemp -p "$directory" .config-center-check.XXXXXX) || exit 0
  trap 'rm -f "$file"' EXIT
  iops=$(measure_rate 500 dd if=/dev/zero of="$file" bs=4k count=500 oflag=direct,dsync conv=notrunc)
  bandwidth=$(measure_rate 67.108864 dd if=/dev/zero of="$file" bs=1M count=64 oflag=direct conv=notrunc,fdatasync)
  if command -v fio >/dev/null; then
    measurement=$(fio_field 49 "$file" --rw=randwrite --bs=4k --sync=dsync --time_based --runtime=2)
    [[ -n "$measurement" ]] && iops=$measurement
    measurement=$(fio_field 48 "$file" --rw=write --bs=1M --end_fsync=1)
    [[ -n "$measurement" ]] && bandwidth=$(awk -v kib="$measurement" 'BEGIN {print kib * 1.024 / 1000}')
  fi
  [[ -n "$iops" ]] && echo "iops=$iops"
  [[ -n "$bandwidth" ]] && echo "bandwidth=$bandwidth"
)

# The average of five pings to each of the addresses $peer_addresses, all at the same time.
print_network() {
  : "${peer_addresses?}"
  local address
  for address in $peer_addresses; do
    getent ahosts "$address" >/dev/null || echo "unresolved=$address"
    ping -c 5 -i 0.2 -W 1 -q "$address" 2>/dev/null | awk -F/ -v address="$address" '/^rtt/ {print "latency=" address, $5}' &
  done
  wait
}

describe_system() {
  print_system
  echo done=yes
}

describe_host() {
  print_system
  print_hardware
  print_settings
  print_disk
  print_network
  echo done=yes
}
