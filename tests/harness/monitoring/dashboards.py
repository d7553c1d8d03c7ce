"""The rendered Grafana dashboards, with their panels and queries."""

import json

from harness import ROOT

DIRECTORY = ROOT / "tests/artifacts/golden/monitor1/var/lib/grafana/dashboards/config-center"
DASHBOARDS = {path.stem: json.loads(path.read_text()) for path in sorted(DIRECTORY.glob("*.json"))}
PANELS = [(name, panel) for name, dashboard in DASHBOARDS.items() for panel in dashboard["panels"]]
TARGETS = [(name, panel["title"], target) for name, panel in PANELS for target in panel["targets"]]


def expand_variables(expression):
    """Replaces variables like Grafana before a query."""
    return expression.replace("$job", ".+").replace("$instance", ".+").replace("$__rate_interval", "1m")
