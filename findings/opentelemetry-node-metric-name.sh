#!/usr/bin/env bash
# OpenTelemetry's conventions name the histogram of HTTP requests `http.server.request.duration`, with the unit `s`, so that it is the
# same in all languages. The Prometheus exporter for Python appends the unit to the name. The one for Node.js, 0.223.3, does not.
# For a configuration center: a guard that queries the usual name finds no request, and so no error, of a Node.js service.
# Seen:
#   Python, opentelemetry-exporter-prometheus 0.66b2: http_server_request_duration_seconds_count
#   Node.js, @opentelemetry/exporter-prometheus 0.223.3: http_server_request_duration_count
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

python3 -m pip install -q --disable-pip-version-check --root-user-action=ignore --no-compile --target packages \
  opentelemetry-exporter-prometheus==0.66b2 opentelemetry-sdk==1.45.2
echo '{}' > package.json
npm install --silent --no-audit --no-fund @opentelemetry/exporter-prometheus@0.223.3 @opentelemetry/sdk-metrics@2.12.2
cat > surprise.py <<'PYTHON'
import re
from importlib.metadata import version

from opentelemetry.exporter.prometheus import PrometheusMetricReader
from opentelemetry.sdk.metrics import MeterProvider
from prometheus_client import generate_latest

meter = MeterProvider([PrometheusMetricReader()]).get_meter("shop")
meter.create_histogram("http.server.request.duration", unit="s").record(0.1)
name = re.search(r"http_\w+_count", generate_latest().decode())[0]
print(f"Python, opentelemetry-exporter-prometheus {version('opentelemetry-exporter-prometheus')}: {name}")
PYTHON
cat > surprise.cjs <<'JS'
const { PrometheusExporter } = require("@opentelemetry/exporter-prometheus");
const { MeterProvider } = require("@opentelemetry/sdk-metrics");
const { version } = require("./node_modules/@opentelemetry/exporter-prometheus/package.json");

const exporter = new PrometheusExporter({ preventServerStart: true });
const meter = new MeterProvider({ readers: [exporter] }).getMeter("shop");
meter.createHistogram("http.server.request.duration", { unit: "s" }).record(0.1);
const end = (page) => console.log(`Node.js, @opentelemetry/exporter-prometheus ${version}: ${page.match(/http_\w+_count/)}`);
exporter.getMetricsRequestHandler({}, { setHeader() {}, end });
JS
{ PYTHONPATH=packages python3 surprise.py; node surprise.cjs; } | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
