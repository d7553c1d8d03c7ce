"""A full installation with a real Prometheus: all metrics in the rules exist, and the rules can be evaluated. With
WRITE_OTHERS_METRICS=1, records the metrics of the other programs in data/, which are used to check the names in rules
without these programs."""

import json
import os
import urllib.parse
import urllib.request

import pytest

from harness.monitoring import rules
from harness.monitoring.dashboards import TARGETS, expand_variables
from harness.monitoring.promql import extract_names
from harness.node import wait_until

# Names without series in a healthy installation, and why.
SILENT = {
    "config_center_virtual_address_held": "the playground has no virtual address",
    "config_center_backup_last_success_timestamp_seconds": "the playground makes no backups",
    "config_center_backup_last_attempt_timestamp_seconds": "the playground makes no backups",
    "config_center_backup_last_verified_timestamp_seconds": "the playground makes no backups",
    "config_center_backup_last_restore_failure_timestamp_seconds": "the playground makes no backups",
    "config_center_backup_failures_total": "the playground makes no backups",
    "config_center_backup_success_total": "the playground makes no backups",
    "config_center_backup_last_bytes": "the playground makes no backups",
    "config_center_backup_last_duration_seconds": "the playground makes no backups",
    "config_center_maintenance_of_hosts_last_success_timestamp_seconds": "the playground has no maintenance",
}
# The machine may have files of others there.
UNKNOWN = {"node_textfile_mtime_seconds"}
# Recording rules without input.
SILENT_RECORDINGS = set()
# Panels without data while there is no problem, or nothing has happened.
SILENT_PANELS = {
    "Errors by route": "no request failed",
    "Requests over a limit": "no request exceeds a limit",
    "Age of the latest backup": "the playground makes no backups",
    "Time since the latest verification": "the playground makes no backups",
    "Latest backup succeeded": "the playground makes no backups",
    "Backup size": "the playground makes no backups",
    "Backup duration": "the playground makes no backups",
    "Successful and failed backups": "the playground makes no backups",
    "Time since the last maintenance": "the playground has no maintenance",
}
OTHERS = ("node", "postgres", "redis", "sentinel", "haproxy", "prometheus", "alertmanager")


class Prometheus:
    def __init__(self, url):
        self.url = url

    def send_query(self, path, **arguments):
        with urllib.request.urlopen(
            f"{self.url}/api/v1/{path}?{urllib.parse.urlencode(arguments)}", timeout=60
        ) as response:
            return json.load(response)["data"]

    def query(self, expression):
        return self.send_query("query", query=expression)["result"]

    def evaluations(self):
        """When each group of rules was evaluated last."""
        return [group["lastEvaluation"] for group in self.send_query("rules")["groups"]]

    def are_all_up(self):
        targets = self.send_query("targets", state="active")["activeTargets"]
        return len(targets) == 16 and all(target["health"] == "up" for target in targets)


@pytest.fixture
def prometheus(start_playground):
    """Of an installation that has been used a little, and scraped often enough for rates."""
    full = start_playground("--full")
    full.log_in()
    full.command("app", "add", "shop")
    for number in range(3):
        full.publish(f"a: {number}\n")
        full.command("get", "dev/shop/default/application.yaml")
    found = Prometheus(full.info["prometheus"])
    wait_until(found.are_all_up, "Prometheus reaches all", 60)

    def reads_have_a_rate():  # it counts only requests after the first sample of their series
        full.command("get", "dev/shop/default/application.yaml")
        return found.query('rate(config_center_http_requests_total{route=~"/v1/configs/.*"}[5m]) > 0')

    wait_until(reads_have_a_rate, "Prometheus sees reads", 60)
    wait_until(lambda: found.query("min(count_over_time(up[5m])) >= 4"), "each was asked four times", 60)
    for _ in range(2):  # the next one may have begun before
        before = found.evaluations()
        wait_until(
            lambda: all(now != earlier for now, earlier in zip(found.evaluations(), before)),
            "the rules are evaluated again",
            60,
        )
    yield found
    full.stop()


def test_rules_work_with_the_real_prometheus(prometheus):
    record_third_party_metrics(prometheus)

    groups = prometheus.send_query("rules")["groups"]
    unhealthy = [
        (rule["name"], rule.get("lastError")) for group in groups for rule in group["rules"] if rule["health"] != "ok"
    ]
    assert unhealthy == []
    assert {rule["name"] for group in groups for rule in group["rules"]} == {
        rule.get("alert") or rule["record"] for rule in rules.all_rules()
    }

    named = {metric for rule in rules.all_rules() for metric in extract_names(rule["expr"]).metrics}
    empty = {metric for metric in named if not prometheus.query(f"count({metric})")}
    assert empty - UNKNOWN == SILENT.keys() & named, "these return nothing, or are listed as silent and are not"
    nothing = {rule["record"] for rule in rules.recordings() if not prometheus.query(rule["expr"])}
    assert nothing == SILENT_RECORDINGS

    silent = {title for _, title, target in TARGETS if not prometheus.query(expand_variables(target["expr"]))}
    silent.discard("Active alerts")  # some may, of this machine: see below
    assert silent ^ SILENT_PANELS.keys() == set(), "these show nothing, or are listed as silent and are not"

    # Only alerts about this machine and the speed of its disk and processors may fire or be pending, and the one that
    # always fires.
    firing = {alert["labels"]["alertname"] for alert in prometheus.send_query("alerts")["alerts"]}
    assert firing >= {"Watchdog"}
    host_alerts = rules.SLOW | {
        "HostBusy",
        "HostMemoryLow",
        "HostClockNotSynchronised",
        "DiskNearlyFull",
        "DiskFillingUp",
    }
    assert firing - {"Watchdog"} <= host_alerts


def record_third_party_metrics(prometheus):
    if not os.environ.get("WRITE_OTHERS_METRICS"):
        return
    rules.DATA.mkdir(exist_ok=True)
    for job in OTHERS:
        labels = {}
        for series in prometheus.send_query("series", **{"match[]": f'{{job="{job}"}}'}):
            names = series.keys() - {"__name__"} - rules.TARGET
            labels.setdefault(series["__name__"], set()).update(names)
        lines = [" ".join([name, *sorted(labels[name])]) for name in sorted(labels)]
        head = "# Written by test_with_real_programs.py: what the job has, with its labels.\n"
        (rules.DATA / f"{job}.metrics").write_text(head + "\n".join(lines) + "\n")


def test_recorded_metrics_match_those_used_to_check_rules():
    assert sorted(path.stem for path in rules.DATA.glob("*.metrics")) == sorted(OTHERS)
