#!/usr/bin/env bash
# A pipeline changes one value of a YAML file with yaml-set of yamlpath 3.9.1. Nothing else should change.
# Other items of the same list change too if they are the same small number or the same switch, and a key anywhere in the file is
# renamed if it is that number. If the new name is taken, that entry is lost. The number 500 changes alone: yaml-set looks for the
# old value by its identity, and Python has only one object for each small number. The exit status is 0 in each case.
# (A file in braces is written back as JSON; the keys are renamed in a file without braces, too.)
# For a configuration center: switching from shard 1 to shard 2 deletes shard 2, and gives its number to the old server.
# Seen:
#   yamlpath 3.9.1
#   weights: [500, 500, 250], set weights[0] to 600: weights: [600, 500, 250]
#   weights: [50, 50, 25], set weights[0] to 60: weights: [60, 60, 25]
#   open: [true, false, true], set open[0] to false: open: [false, false, false]
#   {replicas: 3, levels: {1: low, 3: high}}, set replicas to 4: {"replicas": 4, "levels": {"1": "low", "4": "high"}}
#   {active: 1, shards: {1: old, 2: new}}, set active to 2: {"active": 2, "shards": {"2": "old"}}
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

python3 -m pip install -q --disable-pip-version-check --root-user-action=ignore --no-warn-conflicts --target packages yamlpath==3.9.1 ruamel.yaml==0.19.1
export PYTHONPATH=packages
change() {
  echo "$1" > config.yaml
  packages/bin/yaml-set --nostdin --change "$2" --value "$3" config.yaml
  echo "$1, set $2 to $3: $(sed '/^---$/d; s/^--- //' config.yaml)"
}
{
  echo "yamlpath $(packages/bin/yaml-set --version | grep -o '[0-9.]*$')"
  change 'weights: [500, 500, 250]' 'weights[0]' 600
  change 'weights: [50, 50, 25]' 'weights[0]' 60
  change 'open: [true, false, true]' 'open[0]' false
  change '{replicas: 3, levels: {1: low, 3: high}}' replicas 4
  change '{active: 1, shards: {1: old, 2: new}}' active 2
} | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
