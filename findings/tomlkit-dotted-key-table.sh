#!/usr/bin/env bash
# A script adds the table db.pool to a TOML file with tomlkit 0.15.3, which keeps comments and layout. The file has dotted keys, such
# as db.host. The other keys should stay where they are.
# tomlkit writes the header [db.pool] directly below the first dotted key, so that the keys after it belong to the new table. The text
# is valid TOML, and the document in memory is right, so that a check before saving passes. With an inline table the text is right.
# For a configuration center: after a pool was added, the service finds neither the port of its database nor its number of workers.
# Seen:
#   tomlkit 0.15.3
#   in memory: {"db": {"host": "a", "pool": {"size": 5}, "port": 6432}, "workers": 8}
#   written: db.host = "a" |  | [db.pool] | size = 5 | db.port = 6432 | workers = 8
#   read again: {"db": {"host": "a", "pool": {"db": {"port": 6432}, "size": 5, "workers": 8}}}
#   with an inline table: {"db": {"host": "a", "pool": {"size": 5}, "port": 6432}, "workers": 8}
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

python3 -m pip install -q --disable-pip-version-check --root-user-action=ignore --target packages tomlkit==0.15.3
cat > surprise.py <<'PYTHON'
import json
import tomllib

import tomlkit


def with_pool(pool):
    document = tomlkit.parse('db.host = "a"\ndb.port = 6432\nworkers = 8\n')
    document["db"]["pool"] = pool
    return document


def show(title, data):
    print(f"{title}:", json.dumps(data, sort_keys=True))


print("tomlkit", tomlkit.__version__)
document = with_pool({"size": 5})
show("in memory", document.unwrap())
print("written:", " | ".join(document.as_string().splitlines()))
show("read again", tomllib.loads(document.as_string()))
inline = tomlkit.inline_table()
inline["size"] = 5
show("with an inline table", tomllib.loads(with_pool(inline).as_string()))
PYTHON
PYTHONPATH=packages python3 surprise.py | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
