#!/usr/bin/env bash
# A client of Apollo sends the notification id of the last answer with its next long poll, and the server holds that poll.
# ctrip-apollo 4.5.1 does so for properties. For a namespace of the type JSON it stores the id under `limits.json`, and looks it up
# under `limits`. So each poll has the id 0, is answered at once, and is followed by the next without a pause.
# For a configuration center: one idle instance sends requests as fast as it can, and reports no error.
# Seen:
#   ctrip-apollo 4.5.1
#   PROPERTIES: ids of the polls 0 7
#   JSON: ids of the polls 0 0 0 0 0
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

npm install --prefix . --silent --no-audit --no-fund ctrip-apollo@4.5.1
cat > main.js <<'JS'
const type = process.argv[2]
const ids = []
// What an Apollo server does for a namespace whose newest notification id is 7. It ends at the poll that it would hold, or at the fifth.
const server = require('http').createServer((request, response) => {
  const polled = new URL(request.url, 'http://server').searchParams.get('notifications')
  if (!polled) return response.end(JSON.stringify({ releaseKey: 'one', configurations: { content: '{}' } }))
  const [{ namespaceName, notificationId }] = JSON.parse(polled)
  if (ids.push(notificationId) < 5 && notificationId < 7) return response.end(JSON.stringify([{ namespaceName, notificationId: 7 }]))
  console.log(`${type}: ids of the polls ${ids.join(' ')}`)
  process.exit(0)
}).listen(0, '127.0.0.1', () => {
  require('ctrip-apollo')({ host: `http://127.0.0.1:${server.address().port}`, appId: 'shop' }).namespace('limits', type).ready()
})
JS
{
  node -p '"ctrip-apollo " + require("ctrip-apollo/package.json").version'
  node main.js PROPERTIES
  node main.js JSON
} | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
