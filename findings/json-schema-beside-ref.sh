#!/usr/bin/env bash
# A JSON Schema of draft 7 says of a port: {"$ref": "#/definitions/port", "maximum": 1023}. Is 8080 valid? Ajv 8.17.1, the
# usual validator of Node.js, says no, and jsonschema 4.26.0 for Python says yes. Both accept the schema: up to draft 7 the standard
# has everything beside $ref ignored, and Ajv checks it all the same.
# From draft 2019-09 on the standard has it checked, and both say no. With "allOf": [{"$ref": …}] they agree in every draft.
# For a configuration center: a limit that was tried with one validator does not hold where configs are published.
# Seen:
#   Ajv 8.17.1: draft 7: invalid, draft 2020-12: invalid
#   jsonschema 4.26.0: draft 7: valid, draft 2020-12: invalid
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

# shellcheck disable=SC2016 # $ref is a keyword of JSON Schema
schema='{"type": "object", "definitions": {"port": {"type": "integer"}}, "properties": {"port": {"$ref": "#/definitions/port", "maximum": 1023}}}'
echo "{\"\$schema\": \"http://json-schema.org/draft-07/schema#\", ${schema#\{}" > draft-7.json
echo "{\"\$schema\": \"https://json-schema.org/draft/2020-12/schema\", ${schema#\{}" > draft-2020-12.json

npm install --silent --no-audit --no-fund ajv@8.17.1
cat > surprise.js <<'JS'
const verdict = (Ajv, file) => new Ajv({ logger: false }).validate(require(file), { port: 8080 }) ? 'valid' : 'invalid'
const { version } = require('ajv/package.json')
console.log(`Ajv ${version}: draft 7: ${verdict(require('ajv'), './draft-7.json')}, ` +
  `draft 2020-12: ${verdict(require('ajv/dist/2020'), './draft-2020-12.json')}`)
JS
python3 -m pip install -q --disable-pip-version-check --root-user-action=ignore --target packages jsonschema==4.26.0
cat > surprise.py <<'PYTHON'
import importlib.metadata
import json

import jsonschema


def verdict(file):
    try:
        jsonschema.validate({"port": 8080}, json.load(open(file)))
        return "valid"
    except jsonschema.ValidationError:
        return "invalid"


version = importlib.metadata.version("jsonschema")
print(f"jsonschema {version}: draft 7: {verdict('draft-7.json')}, draft 2020-12: {verdict('draft-2020-12.json')}")
PYTHON
{ node surprise.js; PYTHONPATH=packages python3 surprise.py; } | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
