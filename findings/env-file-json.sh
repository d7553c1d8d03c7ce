#!/usr/bin/env bash
# An environment file has a value with JSON and one with dollar signs, in double quotes, with backslashes as a shell needs them.
# All programs that load the file should get the same two values.
# Node.js 26.10.0 reads the JSON as {\ and reports nothing: its value ends at the first quotation mark, also after a backslash.
# dotenv 18.0.10 keeps all backslashes, so that the JSON is invalid, and python-dotenv 1.2.4 those before dollar signs.
# In single quotes all four read the same. For a configuration center: it should write such values in single quotes. Ours does.
# Seen:
#   shell:         {"max": 10}      pa$$word
#   Node.js:       {\               pa\$\$word
#   dotenv:        {\"max\": 10}    pa\$\$word
#   python-dotenv: {"max": 10}      pa\$\$word
#   all four, in single quotes: {"max": 10} pa$$word
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

micromamba create -y -q -p "$folder/programs" -c conda-forge nodejs=26.10.0 > /dev/null
export PATH="$folder/programs/bin:$PATH" PYTHONPATH=packages
npm install --silent --no-audit --no-fund dotenv@18.0.10
python3 -m pip install -q --disable-pip-version-check --root-user-action=ignore --target packages python-dotenv==1.2.4
cat > double.env <<'ENV'
LIMITS="{\"max\": 10}"
PASSWORD="pa\$\$word"
ENV
cat > single.env <<'ENV'
LIMITS='{"max": 10}'
PASSWORD='pa$$word'
ENV

# Each prints the two values of the file $1.
# shellcheck source=/dev/null
shell() { (. "./$1" && printf '%s\n' "$LIMITS" "$PASSWORD"); }
# shellcheck disable=SC2016 # a template of JavaScript
Node.js() { node --env-file="$1" -e 'console.log(`${process.env.LIMITS}\n${process.env.PASSWORD}`)'; }
dotenv() { node -e 'console.log(Object.values(require("dotenv").parse(fs.readFileSync(process.argv[1]))).join("\n"))' "$1"; }
python-dotenv() { python3 -c 'import dotenv, sys; print(*dotenv.dotenv_values(sys.argv[1]).values(), sep="\n")' "$1"; }

readers=(shell Node.js dotenv python-dotenv)
{
  for reader in "${readers[@]}"; do
    mapfile -t values < <($reader double.env)
    printf '%-14s %-16s %s\n' "$reader:" "${values[@]}"
  done
  for reader in "${readers[@]}"; do $reader single.env | paste -s -d ' '; done | sort -u | sed 's/^/all four, in single quotes: /'
} | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
