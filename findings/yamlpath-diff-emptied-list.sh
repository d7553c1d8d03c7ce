#!/usr/bin/env bash
# A pipeline compares two YAML files with yaml-diff of yamlpath 3.9.1, whose exit status is 1 if their data differ.
# It reports a list that lost one of its two servers. If the list lost both, it prints nothing, and its status is 0: it chooses how to
# compare two lists by the first item of the right one, and does not compare them if there is none. With the files swapped, it
# reports both servers.
# For a configuration center: the review of a release that leaves a service without any server shows no change.
# Seen:
#   yamlpath 3.9.1
#   [a, b] -> [a]: status 1, changes: 1
#   [a, b] -> []: status 0, changes: 0
#   [{host: a}, {host: b}] -> []: status 0, changes: 0
#   [] -> [a, b]: status 1, changes: 2
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

python3 -m pip install -q --disable-pip-version-check --root-user-action=ignore --no-warn-conflicts --target packages yamlpath==3.9.1 ruamel.yaml==0.19.1
export PYTHONPATH=packages
compare() {
  local status=0
  echo "servers: $1" > old.yaml
  echo "servers: $2" > new.yaml
  packages/bin/yaml-diff old.yaml new.yaml > report || status=$?
  echo "$1 -> $2: status $status, changes: $(grep -c '^[acd] servers' report)"
}
{
  echo "yamlpath $(packages/bin/yaml-diff --version | grep -o '[0-9.]*$')"
  compare '[a, b]' '[a]'
  compare '[a, b]' '[]'
  compare '[{host: a}, {host: b}]' '[]'
  compare '[]' '[a, b]'
} | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
