#!/usr/bin/env bash
# A client asks `rclone serve s3` for two bytes of an object of five bytes, and then for the open uploads of the bucket.
# One expects the answers of S3: status 206 with the two bytes, and an empty list. The two bytes come with status 200, which in HTTP
# means that the server has ignored the range and sends the whole object. The list is an error until the bucket has had an upload.
# For a configuration center: a client that trusts the status takes a part of a backup for all of it, and its cleanup fails in a new bucket.
# Seen:
#   rclone v1.73.3
#   bytes 1-2 of "hello": status 200, "el"
#   open uploads: status 404, NoSuchUpload
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
server=
trap '[[ -z $server ]] || kill "$server"; rm -rf "$folder"' EXIT
cd "$folder"

micromamba create -y -q -p "$folder/programs" -c conda-forge rclone=1.73.3 > /dev/null
mkdir -p store/bucket
printf hello > store/bucket/object
port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
programs/bin/rclone serve s3 --addr "127.0.0.1:$port" store 2> log &
server=$!
bucket="http://127.0.0.1:$port/bucket"
curl -s -o /dev/null --retry 30 --retry-delay 1 --retry-connrefused "$bucket"

{
  programs/bin/rclone version | sed -n '1s/-DEV//;1p'
  status=$(curl -s -o body -w '%{http_code}' -H 'Range: bytes=1-2' "$bucket/object")
  echo "bytes 1-2 of \"hello\": status $status, \"$(<body)\""
  status=$(curl -s -o body -w '%{http_code}' "$bucket?uploads")
  echo "open uploads: status $status, $(sed -n 's|.*<Code>\(.*\)</Code>.*|\1|p' body)"
} | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
