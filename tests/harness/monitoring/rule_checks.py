"""Checks PromQL with promtool, and against the series that programs export."""

import subprocess

from harness.machine import require_program
from harness.monitoring import rules
from harness.monitoring.promql import extract_names


def promtool(*arguments, **kwargs):
    result = subprocess.run(
        [require_program("promtool"), *map(str, arguments)],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=300,
        **kwargs,
    )
    assert result.returncode == 0, f"promtool ends with status {result.returncode}:\n{result.stdout}"
    return result.stdout


def recorded_series():
    """Each recording rule with the labels of its result: those that it groups by, or those of its inputs."""
    series = {}
    for rule in rules.recordings():
        found = extract_names(rule["expr"])
        labels = set(found.labels) or set().union(*(find_labels(metric) for metric in found.metrics))
        series[rule["record"]] = labels - {"le"}
    return series


def find_labels(metric):
    return {**rules.third_party_metrics(), **rules.node_metrics()}.get(metric)


def find_unknown_names(expression, series):
    """Names in the expression that no program exports."""
    found = extract_names(expression)
    assert found.metrics or expression.startswith("vector("), f"no metric in {expression}"
    for metric, labels in found.metrics.items():
        if metric not in series:
            yield f"nothing exports {metric}"
        else:
            for label in labels - series[metric] - rules.TARGET:
                yield f"{metric} has no label {label}"
    anywhere = rules.TARGET.union(*(series.get(metric, set()) for metric in found.metrics))
    for label in found.labels - anywhere:
        yield f"there is no label {label} to group by"


def all_series():
    return {**rules.third_party_metrics(), **rules.node_metrics(), **recorded_series()}
