#!/usr/bin/env bash
# A Node.js program removes one of two [[servers]] from a TOML file with @decimalturn/toml-patch 3.3.0, which writes changed data into
# the old text to keep its comments. The other server has a table [servers.limits], and should keep it.
# That table is deleted too, without an error, whether the removed server stands before or after it. Written as an inline table, it stays.
# For a configuration center: taking one server out of service removes the limits of another.
# Seen:
#   @decimalturn/toml-patch 3.3.0
#   table, first server removed: [{"name":"kept"}]
#   table, last server removed: [{"name":"kept"}]
#   inline table, first server removed: [{"name":"kept","limits":{"rate":5}}]
#   inline table, last server removed: [{"name":"kept","limits":{"rate":5}}]
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

npm install --silent --no-audit --no-fund @decimalturn/toml-patch@3.3.0
cat > surprise.mjs <<'JS'
import { readFileSync } from 'node:fs'
import { parse, patch } from '@decimalturn/toml-patch'

const { name, version } = JSON.parse(readFileSync('node_modules/@decimalturn/toml-patch/package.json'))
console.log(name, version)
const removed = '[[servers]]\nname = "removed"\n'
for (const [form, limits] of [['table', '[servers.limits]\nrate = 5'], ['inline table', 'limits = { rate = 5 }']]) {
  const kept = `[[servers]]\nname = "kept"\n${limits}\n`
  for (const [place, text] of [['first', `${removed}\n${kept}`], ['last', `${kept}\n${removed}`]]) {
    const data = parse(text)
    data.servers = data.servers.filter((server) => server.name === 'kept')
    console.log(`${form}, ${place} server removed: ${JSON.stringify(parse(patch(text, data)).servers)}`)
  }
}
JS
node surprise.mjs | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
