"""Real faults in a full playground: the right alerts reach Alertmanager, no others are active, no panel about the broken
component looks healthy, and everything resolves after the repair. Meanwhile, reads succeed and a watcher gets every
change. The rules are the shipped ones, with shorter waits."""

import concurrent.futures
import contextlib
import dataclasses
import http.client
import json
import os
import pathlib
import re
import signal
import ssl
import subprocess
import threading
import time
import urllib.error
import urllib.parse
import urllib.request

import pytest
import yaml

from harness.artifacts.playground import ADDRESS
from harness.monitoring.dashboards import DASHBOARDS
from harness.node import BINARY, TIMEOUT_FACTOR, environment, wait_until

pytestmark = [pytest.mark.release, pytest.mark.long]

# Watchdog always fires. The others summarize the last minutes or hours, so they rightly outlast a fault.
IGNORED = re.compile(
    "Watchdog|PrometheusNotificationsDropped|ConfigCenter"
    r"(\w+Burns\w+|CommitSlow|Errors|LeaderChangesOften|LogWriteSlow|Restarts|SlowRequests|WatchersLate)"
)
# A restart or failover activates other alerts for a moment. The shipped rules wait at least 30 seconds for that reason.
MAX_TRANSIENT_SECONDS = 20

# Panels are named "dashboard: title", optionally with ": legend". They are gauges, or graphs of a lag.
LAGS = "overview: Delay of the archive and the copy in Redis"
OTHERS, REQUESTS = "overview: Other components up", "overview: Successful requests"
NODES = ["overview: Nodes up", "overview: Nodes with a leader"]
ARCHIVE = ["data: Archive available", "data: Archive lag", f"{LAGS}: archive"]
COPY = ["data: Copy in Redis updated", "data: Lag of the copy in Redis", f"{LAGS}: Redis copy"]
BALANCERS = [OTHERS, "load_balancers: Load balancers up"]
DATABASES, CACHES = [OTHERS, "data: PostgreSQL servers up"], [OTHERS, "data: Redis servers up"]
BACKUP = "backups: Latest backup succeeded"


@dataclasses.dataclass
class Fault:
    """Kills `components`, or restarts them with `settings`. An alert is "NAME", or "NAME HOST" if the host matters."""

    components: list
    alerts: list
    panels: list
    allowed_alerts: tuple = ()
    settings: dict | None = None
    leader: int = 1  # the node that leads when the fault begins
    outage: bool = False


def down(components, alerts, panels, **kwargs):
    item = "ConfigCenterNodeDown" if components[0].startswith("node") else "ComponentDown"
    return Fault(components, [*alerts, *(f"{item} {name}" for name in components)], panels, **kwargs)


NO_ARCHIVE = ["PostgresNoPrimary", "ConfigCenterArchiveDown"]
ARCHIVE_BEHIND, COPY_BEHIND = ("ConfigCenterArchiveBehind",), ("ConfigCenterEdgeCopyBehind",)
FAULTS = {
    "follower": down(["node2"], ["ConfigCenterQuorumAtRisk"], NODES),
    "leader": down(["node1"], ["ConfigCenterQuorumAtRisk"], NODES),
    "load balancer": down(["haproxy1"], [], BALANCERS),
    "all load balancers": down(
        ["haproxy1", "haproxy2"],
        ["LoadBalancersDown"],
        [*BALANCERS, REQUESTS, "load_balancers: Connections in use"],
        outage=True,
    ),
    "all nodes": down(
        ["node1", "node2", "node3"], ["LoadBalancerNoNodes"], [*NODES, REQUESTS, *ARCHIVE, *COPY], outage=True
    ),
    "database replica": down(["postgres2"], [], DATABASES, allowed_alerts=("PostgresSlotUnused",)),
    "database primary": down(["postgres1"], NO_ARCHIVE, DATABASES + ARCHIVE, allowed_alerts=ARCHIVE_BEHIND),
    "all databases": down(
        ["postgres1", "postgres2", "postgres3"], NO_ARCHIVE, DATABASES + ARCHIVE, allowed_alerts=ARCHIVE_BEHIND
    ),
    "cache primary": down(["redis1"], [], CACHES),
    "all caches": down(
        ["redis1", "redis2"], ["RedisNoPrimary", "ConfigCenterEdgeCopyDown"], CACHES + COPY, allowed_alerts=COPY_BEHIND
    ),
    "sentinel": down(["sentinel3"], [], [OTHERS, "data: Sentinels with a quorum"]),
    "full disk": Fault(
        ["node3"],
        ["ConfigCenterDiskLow node3", "ConfigCenterLogTrouble node3"],
        ["nodes: Nodes with enough disk space"],
        settings={"server": {"min_free_disk": "1048576GiB"}},
    ),
    "wrong passwords and backup path": Fault(
        ["node2"],
        ["ConfigCenterArchiveDown", "ConfigCenterEdgeCopyDown", "ConfigCenterBackupFails"],
        [*ARCHIVE, *COPY, BACKUP],
        allowed_alerts=(*ARCHIVE_BEHIND, *COPY_BEHIND, "ConfigCenterBackupTooOld", "ConfigCenterBackupNotVerified"),
        settings={
            "database": {"password": "a-wrong-password"},
            "cache": {"password": "a-wrong-password"},
            "backup": {
                "schedule": {"enabled": True, "cron": "* * * * *"},
                "storage": {"type": "local", "path": "/dev/null/backups"},
                "archive": "referenced",
                "priority": "normal",
            },
        },
        leader=2,
    ),
}


def eventually(check, *arguments, seconds=120):
    """Repeats `check` until its assertions hold, or raises its last failure."""
    deadline = time.monotonic() + seconds * TIMEOUT_FACTOR
    while True:
        try:
            return check(*arguments)
        except AssertionError:
            if time.monotonic() > deadline:
                raise
        time.sleep(0.5)


def get_json(url):
    with urllib.request.urlopen(url, timeout=60) as response:
        return json.load(response)


def query(playground, expression):
    url = f"{playground.info['prometheus']}/api/v1/query?query={urllib.parse.quote(expression)}"
    return get_json(url)["data"]["result"]


def find_pid(playground, name):
    """Finds the current process of a component by its log, because the playground prints only the first one."""
    for child in subprocess.check_output(["pgrep", "-P", str(playground.process.pid)], text=True).split():
        with contextlib.suppress(OSError):
            if os.readlink(f"/proc/{child}/fd/1").endswith(f"/{name}.log"):
                return int(child)
    raise AssertionError(f"{name} is not running:\n{playground.read_output()}")


@contextlib.contextmanager
def kill_components(playground, names):
    """Suspends the supervisor during the block, so that it restarts the components only afterward."""
    starts = {name: playground.read_output().count(f"{name}: ready") for name in names}
    playground.process.send_signal(signal.SIGSTOP)
    try:
        for name in names:
            os.killpg(find_pid(playground, name), signal.SIGKILL)
        yield
    finally:
        playground.process.send_signal(signal.SIGCONT)
    wait_until(
        lambda: all(playground.read_output().count(f"{name}: ready") > starts[name] for name in names),
        f"{names} restart",
        120,
    )


@contextlib.contextmanager
def inject_fault(playground, fault):
    if not fault.settings:
        eventually(playground.command, "cluster", "transfer", fault.leader)
        with kill_components(playground, fault.components):
            yield
        return
    [node] = fault.components
    file = pathlib.Path(playground.directory, node, "config.yaml")
    original = file.read_text()
    settings = yaml.safe_load(original)
    for section, values in fault.settings.items():
        settings[section] |= values
    with kill_components(playground, [node]):
        file.write_text(yaml.safe_dump(settings))
    eventually(playground.command, "cluster", "transfer", fault.leader)
    yield
    with kill_components(playground, [node]):
        file.write_text(original)


def shorten_waits(playground):
    directory = pathlib.Path(playground.directory, "prometheus")
    with kill_components(playground, ["prometheus"]):
        for file in directory.glob("rules/*"):
            file.write_text(re.sub(r"(?m)^( +for:) [1-9]\w+$", r"\1 3s", file.read_text()))
        file = directory / "prometheus.yml"
        settings = yaml.safe_load(file.read_text())
        settings["global"] |= {"scrape_interval": "2s", "evaluation_interval": "1s"}
        # That this machine is busy, or its disk full, says nothing about the installation.
        settings["scrape_configs"] = [job for job in settings["scrape_configs"] if job["job_name"] != "node"]
        file.write_text(yaml.safe_dump(settings))
        (directory / "data").rename(directory / "discarded")  # It may already have samples of this machine.
    # An alert that fires earlier is dropped, and sent again only after a minute.
    url = playground.info["prometheus"] + "/api/v1/alertmanagers"
    wait_until(lambda: get_json(url)["data"]["activeAlertmanagers"], "Prometheus finds Alertmanager")


def alert_names(labels):
    return {labels["alertname"], f"{labels['alertname']} {labels.get('host')}"}


def is_unexpected(labels, expected):
    return not IGNORED.fullmatch(labels["alertname"]) and alert_names(labels).isdisjoint(expected)


def assert_alerts(playground, required=(), allowed=()):
    """Alertmanager has the required alerts, and no unexpected one is there, or even pending in Prometheus."""
    delivered = get_json(playground.info["alertmanager"] + "/api/v2/alerts")
    active = get_json(playground.info["prometheus"] + "/api/v1/alerts")["data"]["alerts"]
    missing = set(required).difference(*(alert_names(alert["labels"]) for alert in delivered))
    unexpected = [
        alert["labels"] for alert in delivered + active if is_unexpected(alert["labels"], [*required, *allowed])
    ]
    assert not missing and not unexpected, f"missing: {missing}, unexpected: {unexpected}"


def assert_no_false_alarm(playground, fault, since):
    """Checks Prometheus' history, which also has the alerts that have resolved since that monotonic time."""
    history = query(playground, f"max_over_time((time() - ALERTS_FOR_STATE)[{time.monotonic() - since:.0f}s:1s])")
    assert not set(fault.alerts).difference(*(alert_names(release["metric"]) for release in history))
    for release in history:
        if is_unexpected(release["metric"], [*fault.alerts, *fault.allowed_alerts]):
            seconds = float(release["value"][1])
            print(f"  {release['metric']['alertname']} was active for {seconds:.0f} s")
            assert seconds <= MAX_TRANSIENT_SECONDS, release["metric"]


@contextlib.contextmanager
def continuous_reads(balancers, tls, token):
    """Every read during the block must succeed. It tries the next load balancer only if it gets no response."""
    done = threading.Event()

    def read():
        for url in balancers:
            request = urllib.request.Request(
                f"{url}/v1/configs/{ADDRESS}", headers={"Authorization": f"Bearer {token}"}
            )
            try:
                with urllib.request.urlopen(request, context=tls, timeout=30) as response:
                    return response.read()
            except urllib.error.HTTPError as error:
                raise AssertionError(f"{url} responded with {error.code}: {error.read()}") from None
            except OSError, http.client.HTTPException:
                if url == balancers[-1]:
                    raise

    def keep_reading():
        while not done.wait(0.1):
            assert read().startswith(b"fault: ")

    with concurrent.futures.ThreadPoolExecutor() as threads:
        reader = threads.submit(keep_reading)
        try:
            yield
        finally:
            done.set()
        reader.result()


def start_watcher(playground, balancers, file):
    """The process appends each content that it gets to the file."""
    file.touch()
    options = ["--server", balancers, "--ca-file", playground.info["ca_file"], "--initial", "--exec", f"cat >>{file}"]
    return subprocess.Popen([BINARY, "watch", ADDRESS, *options], env=environment(playground.home))


def looks_healthy(playground, name):
    """Asks Prometheus as Grafana would: a gauge is green, or a lag is shown as less than a second."""
    dashboard, title, *legend = name.split(": ")
    [panel] = [item for item in DASHBOARDS[dashboard]["panels"] if item["title"] == title]
    [target] = [item for item in panel["targets"] if legend in ([], [item["legendFormat"]])]
    expression = target["expr"].replace("$job", ".+").replace("$instance", ".+").replace("$__rate_interval", "1m")
    displayed = [float(item["value"][1]) for item in query(playground, expression)]
    if panel["type"] != "gauge":
        return any(value < 1 for value in displayed)
    steps = panel["fieldConfig"]["defaults"]["thresholds"]["steps"]
    return "green" in [
        [step["color"] for step in steps if step["value"] is None or step["value"] <= value][-1] for value in displayed
    ]


def test_alerts_fire_and_resolve(start_playground, request, tmp_path):
    playground = start_playground("--full")
    balancers = ",".join(playground.info["load_balancers"])
    tls = ssl.create_default_context(cafile=playground.info["ca_file"])

    def assert_panels(panels, healthy):
        # The panels about requests need traffic, whether it succeeds or not.
        with contextlib.suppress(OSError):
            urllib.request.urlopen(playground.info["load_balancers"][0] + "/v1/session", context=tls, timeout=5).close()
        assert [panel for panel in panels if looks_healthy(playground, panel) != healthy] == []

    def assert_serves(stopped_copies=()):
        assert playground.command("get", ADDRESS, server=balancers) == published[-1]
        assert watched.read_text() == "".join(published)
        for copy in {"archive", "edge"}.difference(stopped_copies):
            status = json.loads(playground.command("cluster", copy, "status", "-o", "json", server=balancers))
            assert status.get("lag_revisions") == 0, copy

    shorten_waits(playground)
    playground.log_in()
    eventually(playground.log_in, balancers)
    playground.command("app", "add", "shop")
    key = json.loads(playground.command("key", "add", "shop", "--all-environments", "-o", "json"))["key"]
    published, watched = ["fault: none\n"], tmp_path / "watched"
    playground.publish(published[-1])
    watcher = start_watcher(playground, balancers, watched)
    request.addfinalizer(watcher.wait)
    request.addfinalizer(watcher.kill)
    eventually(assert_serves)
    # A healthy playground makes no backups.
    eventually(assert_panels, {panel for fault in FAULTS.values() for panel in fault.panels} - {BACKUP}, True)
    eventually(assert_alerts, playground)

    for name, fault in FAULTS.items():
        print(time.strftime("%X"), name, flush=True)
        started_at = time.monotonic()
        reads = (
            contextlib.nullcontext() if fault.outage else continuous_reads(playground.info["load_balancers"], tls, key)
        )
        with reads, inject_fault(playground, fault):
            if not fault.outage:
                published.append(f"fault: {name}\n")
                eventually(playground.publish, published[-1], balancers)
                copies = {"archive": "ConfigCenterArchiveDown", "edge": "ConfigCenterEdgeCopyDown"}
                eventually(assert_serves, [copy for copy, alert in copies.items() if alert in fault.alerts])
            eventually(assert_alerts, playground, fault.alerts, fault.allowed_alerts)
            # Rates cover a minute, so after a longer wait a misleading panel could merely have run out of data.
            eventually(assert_panels, fault.panels, False, seconds=20)
        eventually(assert_alerts, playground)
        eventually(assert_serves)
        assert_no_false_alarm(playground, fault, started_at)
    playground.stop()
