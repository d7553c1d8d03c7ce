"""The alerting rules of the product, and the existing metrics that they can use."""

import functools
import json
import subprocess

import yaml

from harness import ROOT, TESTS
from harness.node import BINARY

DIRECTORY = ROOT / "monitoring/rules"
DATA = TESTS / "monitoring/data"
# Labels that Prometheus and the target files add to each series.
TARGET = {"job", "instance", "host", "site"}
# Alerts that a busy machine may cause.
SLOW = {
    "ConfigCenterCommitSlow",
    "ConfigCenterLatencyBurnsFast",
    "ConfigCenterLatencyBurnsSlowly",
    "ConfigCenterLogWriteSlow",
    "ConfigCenterSlowRequests",
    "ConfigCenterWatchersLate",
}


def files():
    return sorted(DIRECTORY.glob("*.rules.yml"))


@functools.cache
def all_rules():
    return [rule for file in files() for group in yaml.safe_load(file.read_text())["groups"] for rule in group["rules"]]


def alerts():
    return [rule for rule in all_rules() if "alert" in rule]


def recordings():
    return [rule for rule in all_rules() if "record" in rule]


@functools.cache
def node_metrics():
    """The series of a node with their labels, from the catalog of the program."""
    result = subprocess.run(
        [BINARY, "node", "metrics", "-o", "json"], capture_output=True, text=True, timeout=60, check=True
    )
    series = {}
    for metric in json.loads(result.stdout)["metrics"]:
        labels = set(metric["labels"])
        if metric["type"] == "histogram":
            series.update(
                {
                    metric["name"] + "_bucket": labels | {"le"},
                    metric["name"] + "_sum": labels,
                    metric["name"] + "_count": labels,
                }
            )
        else:
            series[metric["name"]] = labels
    return series


@functools.cache
def third_party_metrics():
    """The series of other programs, recorded from real ones (tests/monitoring/test_with_real_programs.py)."""
    series = {
        "up": set(),
        "scrape_duration_seconds": set(),
        "scrape_samples_scraped": set(),
        "node_textfile_mtime_seconds": {"file"},
    }  # exists only if there is such a file
    for file in DATA.glob("*.metrics"):
        for line in file.read_text().splitlines():
            if not line.startswith("#"):
                name, *labels = line.split()
                series[name] = series.get(name, set()) | set(labels)
    return series
