#!/usr/bin/env bash
# A flag of OpenFeature's flagd gets a member "description". flagd's JSON Schema allows it, and flagd and the library for Node.js ignore it.
# The library for Python passes all members of a flag to a constructor, so it rejects the whole document, with an error that has no text.
# A running service keeps its old flags; after a restart, it has the defaults of its code for all flags.
# For a configuration center: a valid schema and a working flagd do not show that each service can read the flags.
# Seen:
#   valid by flagd's schema in Node.js: cart is true
#   Python without the description: cart is True
#   Python with the description: ParseError None
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

npm install --silent --no-audit --no-fund @openfeature/flagd-core@4.0.1
python3 -m pip install -q --disable-pip-version-check --root-user-action=ignore --target python openfeature-flagd-core==2.0.0
cat > flags.json <<'JSON'
{
  "flags": {
    "page": {
      "description": "The new page",
      "state": "ENABLED", "variants": {"new": true, "old": false}, "defaultVariant": "old"
    },
    "cart": {"state": "ENABLED", "variants": {"new": true, "old": false}, "defaultVariant": "new"}
  }
}
JSON
cat > surprise.js <<'JS'
const { readFileSync } = require('node:fs')
const { FlagdCore } = require('@openfeature/flagd-core')

const flags = new FlagdCore()
const strictValidation = true
flags.setConfigurations(readFileSync('flags.json', 'utf8'), strictValidation)
console.log(`valid by flagd's schema in Node.js: cart is ${flags.resolveBooleanEvaluation('cart', false, {}).value}`)
JS
cat > surprise.py <<'PYTHON'
import sys

from openfeature.contrib.tools.flagd.core import FlagdCore
from openfeature.exception import ParseError

flags = FlagdCore()
try:
    flags.set_flags(sys.stdin.read())
    print("cart is", flags.resolve_boolean_value("cart", False).value)
except ParseError as error:
    print("ParseError", error.error_message)
PYTHON
export PYTHONPATH=python
{
  node surprise.js
  echo "Python without the description: $(grep -v description flags.json | python3 surprise.py)"
  echo "Python with the description: $(python3 surprise.py < flags.json)"
} | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
