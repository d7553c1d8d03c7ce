#!/usr/bin/env bash
# A client uploads the first half of an object to fake-gcs-server, and then asks how much has arrived, as it must after a lost response.
# One expects the answer of Google Cloud Storage: status 308 with the range so far, and no object yet. The emulator takes the question
# for the end of the upload: it answers 200, and stores the half as the object. Its maintainers know: issues 1362 and 2354 there.
# For a configuration center: the emulator cannot test how a backup resumes, and a client that trusts the status keeps half a backup.
# Seen:
#   first half: status 308
#   status query: status 200
#   object: 262144 of 524288 bytes
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
server=
trap '[[ -z $server ]] || kill "$server"; rm -rf "$folder"' EXIT
cd "$folder"

GOBIN=$folder go install github.com/fsouza/fake-gcs-server@v1.56.1
mkdir -p seed/bucket
head -c 262144 /dev/zero > half
port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
./fake-gcs-server -scheme http -host 127.0.0.1 -port "$port" -backend memory -data seed > log 2>&1 &
server=$!
url="http://127.0.0.1:$port"
curl -s -o /dev/null --retry 30 --retry-delay 1 --retry-connrefused "$url/storage/v1/b/bucket"
upload=$(curl -s -o /dev/null -w '%header{location}' -X POST "$url/upload/storage/v1/b/bucket/o?uploadType=resumable&name=object")
put() { curl -s -o /dev/null -w '%{http_code}' -X PUT -H 'Content-Type: application/octet-stream' -H "Content-Range: bytes $1" --data-binary "$2" "$upload"; }

{
  echo "first half: status $(put 0-262143/524288 @half)"
  echo "status query: status $(put '*/524288' '')"
  echo "object: $(curl -sf "$url/storage/v1/b/bucket/o/object?alt=media" | wc -c) of 524288 bytes"
} | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
