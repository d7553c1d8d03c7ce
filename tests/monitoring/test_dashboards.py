"""The dashboards in the form for Grafana's host: Grafana accepts them, they follow the rules of the public dashboard
linter, and they use only exported metrics. Debian has no package of Grafana, so its schema is checked instead."""

import json
import re

import pytest
import yaml

from harness import ROOT
from harness.monitoring import grafana, rules
from harness.monitoring.dashboards import DASHBOARDS, PANELS, TARGETS, expand_variables
from harness.monitoring.promql import extract_names, parse_label_list, tokenize
from harness.monitoring.rule_checks import all_series, find_unknown_names, promtool

# With those that a topology adds, of a second host.
ALL = {
    f"{path.parts[-8]} {path.stem}": json.loads(path.read_text())
    for path in sorted(
        (ROOT / "tests/artifacts/golden").glob("monitor*/var/lib/grafana/dashboards/config-center/*.json")
    )
}
# Of Grafana's, those that are used here.
UNITS = {"short", "percent", "percentunit", "s", "bytes", "Bps", "reqps", "ops", "bool", "dateTimeFromNow"}
TEMPLATED = {"type": "prometheus", "uid": "${datasource}"}
# Some alerts belong to no job or instance.
WITHOUT_MATCHERS = {"Active alerts"}
# These use a fixed range, and say so.
DAILY = {"Successful and failed backups", "Latest backup succeeded"}
EVERY = {"alertname", "alertstate", "severity"}  # labels of Prometheus's own ALERTS


def case_id(case):
    return ": ".join(part for part in case if isinstance(part, str))


def test_every_template_exists():
    assert DASHBOARDS.keys() == {path.stem for path in (ROOT / "monitoring/dashboards").iterdir()}


@pytest.mark.parametrize("dashboard", ALL.values(), ids=ALL.keys())
def test_grafana_accepts_them(dashboard):
    assert grafana.validate_dashboard(dashboard) == []
    for panel in dashboard["panels"]:
        # The first threshold has no lower limit, and the others are in ascending order.
        first, *steps = [step["value"] for step in panel["fieldConfig"]["defaults"]["thresholds"]["steps"]]
        assert first is None and steps == sorted(steps)
        names = [target["refId"] for target in panel["targets"]]
        assert len(set(names)) == len(names)


@pytest.mark.parametrize(
    "member, value",
    [
        ("schemaVersion", 16),
        ("uid", "a b"),
        ("refresh", "often"),
        ("panels", []),
        ("panels", [{"type": "graph"}]),
        ("panels", [{"type": "gauge", "title": "x"}]),
        ("tilte", "x"),
    ],
)
def test_detects_what_grafana_does_not_accept(member, value):
    assert grafana.validate_dashboard({**DASHBOARDS["nodes"], member: value})


def test_includes_each_type_of_panel():
    types = {
        panel["type"]
        for path in (ROOT / "monitoring/dashboards").iterdir()
        for panel in yaml.safe_load(path.read_text())["panels"]
    }
    assert types == {"graph", "gauge", "table", "heatmap"}
    assert {panel["type"] for _, panel in PANELS} == {"timeseries", "gauge", "table", "heatmap"}


@pytest.mark.parametrize("dashboard", DASHBOARDS.values(), ids=DASHBOARDS.keys())
def test_can_be_found_but_not_edited(dashboard):
    assert dashboard["editable"] is False and dashboard["title"] and dashboard["description"]
    assert re.fullmatch(r"[a-z_-]{1,40}", dashboard["uid"])
    assert isinstance(dashboard["schemaVersion"], int) and "id" not in dashboard
    assert dashboard["refresh"] and dashboard["time"] == {"from": "now-1h", "to": "now"} and dashboard["timezone"]


def test_uids_and_titles_are_unique():
    assert len({dashboard["uid"] for dashboard in DASHBOARDS.values()}) == len(DASHBOARDS)
    assert len({dashboard["title"] for dashboard in DASHBOARDS.values()}) == len(DASHBOARDS)


@pytest.mark.parametrize("dashboard", DASHBOARDS.values(), ids=DASHBOARDS.keys())
def test_data_source_job_and_instance_can_be_selected(dashboard):
    source, *choices = dashboard["templating"]["list"]
    assert (source["name"], source["type"], source["label"], source["query"]) == (
        "datasource",
        "datasource",
        "Data source",
        "prometheus",
    )
    assert [choice["name"] for choice in choices] == ["job", "instance"]
    assert [choice.get("allValue") for choice in choices] == [None, ".+"]  # only the jobs of the dashboard
    for choice in choices:
        assert choice["label"] == choice["name"].capitalize() and choice["datasource"] == TEMPLATED
        assert choice["multi"] and choice["includeAll"] and choice["refresh"] == 2
        requested = re.fullmatch(r"label_values\((.*), (\w+)\)", choice["query"]["query"])
        assert requested[2] == choice["name"]
        assert list(find_unknown_names(expand_variables(requested[1]), all_series())) == []


@pytest.mark.parametrize("name, panel", PANELS, ids=map(case_id, ((name, panel["title"]) for name, panel in PANELS)))
def test_panels_have_descriptions(name, panel):
    assert panel["title"] and panel["description"]
    assert panel["datasource"] == TEMPLATED and panel["targets"]
    unit = panel["fieldConfig"]["defaults"]["unit"]
    assert unit in UNITS
    assert panel["type"] != "heatmap" or panel["options"]["yAxis"]["unit"] == unit
    assert panel["type"] != "gauge" or len(panel["fieldConfig"]["defaults"]["thresholds"]["steps"]) == 3


@pytest.mark.parametrize("dashboard", DASHBOARDS.values(), ids=DASHBOARDS.keys())
def test_panels_do_not_overlap(dashboard):
    taken = set()
    for panel in dashboard["panels"]:
        grid = panel["gridPos"]
        cells = {
            (x, y) for x in range(grid["x"], grid["x"] + grid["w"]) for y in range(grid["y"], grid["y"] + grid["h"])
        }
        assert not cells & taken and max(x for x, _ in cells) < 24
        taken |= cells
    assert len({panel["id"] for panel in dashboard["panels"]}) == len(dashboard["panels"])


def parse_selectors(expression):
    """Each metric with its matchers."""
    return re.findall(r"([a-zA-Z_:][\w:]*)\{([^}]*)\}", expression)


@pytest.mark.parametrize("name, title, target", TARGETS, ids=map(case_id, TARGETS))
def test_queries_use_the_selected_job_and_instance(name, title, target):
    assert target["datasource"] == TEMPLATED
    assert "$on" not in target["expr"]
    if title in WITHOUT_MATCHERS or target["expr"].startswith("schedule:"):
        return
    selectors = parse_selectors(target["expr"])
    assert len(selectors) >= 1
    for metric, matchers in selectors:
        assert 'job=~"$job"' in matchers and 'instance=~"$instance"' in matchers, metric
    # ... and no metric is used without braces.
    assert {metric for metric, _ in selectors} == extract_names(expand_variables(target["expr"])).metrics.keys()


@pytest.mark.parametrize("name, title, target", TARGETS, ids=map(case_id, TARGETS))
def test_counters_are_shown_as_rates_with_a_suitable_range(name, title, target):
    expression, panel = target["expr"], next(panel for _, panel in PANELS if panel["title"] == title)
    assert set(re.findall(r"\[([^\]]*)\]", expression)) <= ({"1d"} if title in DAILY else {"$__rate_interval"})
    if panel["type"] == "table":
        return  # it shows the current value
    for metric, _ in parse_selectors(expression):
        if re.search("_(total|seconds_count|seconds_sum|bucket)$", metric):
            assert re.search(rf"(rate|increase)\({metric}\{{", expression), metric


@pytest.mark.parametrize("name, title, target", TARGETS, ids=map(case_id, TARGETS))
def test_queries_use_only_exported_metrics(name, title, target):
    series = {**all_series(), "ALERTS": EVERY}
    assert list(find_unknown_names(expand_variables(target["expr"]), series)) == []
    legend = set(re.findall(r"\{\{(\w+)\}\}", target["legendFormat"]))
    existing = rules.TARGET.union(*(series[metric] for metric, _ in parse_selectors(target["expr"])))
    assert legend <= existing
    grouped = [
        parse_label_list(tokens, at + 1, ")")[0]
        for tokens in [tokenize(expand_variables(target["expr"]))]
        for at, (_, word) in enumerate(tokens)
        if word == "by"
    ]
    if grouped:
        assert legend <= set(grouped[0]), "the legend names a label that aggregation takes away"


def test_prometheus_accepts_the_queries(tmp_path):
    """Checks them as recording rules, because promtool checks no single queries."""
    file = tmp_path / "queries.rules.yml"
    file.write_text(
        json.dumps(
            {
                "groups": [
                    {
                        "name": "queries",
                        "rules": [
                            {"record": f"query:number:{number}", "expr": expand_variables(target["expr"])}
                            for number, (_, _, target) in enumerate(TARGETS)
                        ],
                    }
                ]
            }
        )
    )
    assert f"{len(TARGETS)} rules found" in promtool("check", "rules", file)
