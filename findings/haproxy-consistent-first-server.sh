#!/usr/bin/env bash
# "hash-type consistent" of HAProxy is there so that most keys stay at their server when another one is added or removed.
# That is so for the last server of the list. If the line of the first one is deleted and HAProxy is reloaded, most keys of the
# other servers move too: the place of a server on the ring comes from its number, and that is its position in the list.
# With an "id" on each server line only the keys of the deleted server move.
# For a configuration center: where a sorted list of servers is written from a registry, one lost server empties all caches.
# Seen:
#   HAProxy version 2.6.12
#   of the keys of the other servers move, when
#   the last server is deleted: 0%
#   the first server is deleted: 84%
#   the first server is deleted, and each has an id: 0%
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
trap 'kill $(cat "$folder/pid" 2>/dev/null) 2>/dev/null || true; rm -rf "$folder"' EXIT
cd "$folder"

apt-get -qq download 'haproxy=2.6.12-*' 'liblua5.3-0=5.3.6-*' 2> /dev/null
for package in *.deb; do dpkg-deb -x "$package" .; done
LD_LIBRARY_PATH=$folder/usr/lib/$(dpkg-architecture -q DEB_HOST_MULTIARCH 2> /dev/null || echo x86_64-linux-gnu)
export LD_LIBRARY_PATH

cat > servers.cfg <<'CFG'
defaults
  mode http
  timeout connect 5s
  timeout client 30s
  timeout server 30s
CFG
for n in 1 2 3 4; do
    printf 'frontend cache%s\n  bind unix@%s/cache%s\n  http-request return status 200 content-type text/plain string %s\n' $n "$folder" $n $n
done >> servers.cfg

# The number of the server that HAProxy chooses for each of 1000 keys; the arguments are the lines of the servers.
chosen() {
    { cat servers.cfg; printf '%s\n' "listen caches" "  bind unix@$folder/front" "  balance uri" "  hash-type consistent" "$@"; } > haproxy.cfg
    usr/sbin/haproxy -D -p pid -f haproxy.cfg
    curl -sS --unix-socket front -w '\n' 'http://caches/user/[1-1000]'
    kill "$(cat pid)"
}

# How many keys of the other servers move when the server $1 is deleted; the other arguments are the lines of all four.
moved() {
    local deleted=$1
    shift
    chosen "$@" > before
    chosen "${@:1:deleted-1}" "${@:deleted+1}" > after
    paste before after | awk -v deleted="$deleted" '$1 != deleted { keys++; moved += $1 != $2 } END { printf "%.0f%%\n", 100 * moved / keys }'
}

servers=() with_id=()
for n in 1 2 3 4; do
    servers+=("  server cache$n unix@$folder/cache$n")
    with_id+=("  server cache$n unix@$folder/cache$n id $n")
done
{
    usr/sbin/haproxy -v | grep -o '^HAProxy version [0-9.]*'
    echo "of the keys of the other servers move, when"
    echo "the last server is deleted: $(moved 4 "${servers[@]}")"
    echo "the first server is deleted: $(moved 1 "${servers[@]}")"
    echo "the first server is deleted, and each has an id: $(moved 1 "${with_id[@]}")"
} | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
