"""Our libraries for Go and Python beside agollo and apollo-client-python, against the same three nodes at the same time.

Each instance is a process of library_clients/ with one address, and prints the time at which its listener got a value.
All save a copy on disk. Apollo's clients pause for 2 s after a change, so a publish is measured both after a quiet time
and soon after another one.

For the errors, each instance has a proxy that answers 503 without Retry-After. agollo then pauses for 32 s, so after
exactly 40 s all its instances would be equally late. Therefore the errors last from 25 to 55 s, 40 s in the median. They
end at the same time, and the figure is the time from then until a program has what was published meanwhile."""

import contextlib
import queue
import statistics
import subprocess
import threading
import time

from cluster import start_cluster
from common import Measurement, log_progress
from harness import ROOT
from harness.accounts import make_key
from harness.conformance.stub_proxy import StubProxy, error
from harness.node import KILL_WITH_PARENT, environment
from harness.public_clients import python, run

SOURCE = ROOT / "tests/bench/library_clients"
CONFIG = "prod/shop/default/application.properties"
BASELINES = {"Go": "agollo", "Python": "apollo-client-python"}
# Seconds. They also fall evenly on the 2 s for which apollo-client-python pauses.
OUTAGES = [40 + 4.25 * (3.5 - number) for number in range(8)]


class Instance:
    def __init__(self, command, home, url, key):
        home.mkdir(parents=True)
        self._lines, self._log = queue.SimpleQueue(), home / "log"
        with open(self._log, "w") as log:
            self._process = subprocess.Popen(
                [*KILL_WITH_PARENT, *command, url, key],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
                cwd=home,
                env=environment(home, CONFIG_CENTER_INSTANCE=home.name),
            )
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self._process.stdout:
            self._lines.put(line.split())
        self._lines.put(None)

    def wait_for_number(self, word):
        """Waits for a line that begins with this word."""
        while line := self._lines.get(timeout=120):
            if line[0] == word:
                return float(line[1])
        raise AssertionError(f"{self._log.parent.name} has ended:\n{self._log.read_text()[-2000:]}")

    def seconds_to_read(self):
        print(file=self._process.stdin, flush=True)
        return self.wait_for_number("read")

    def close(self):
        self._process.kill()
        self._process.wait()


def build(directory):
    """{library: its command}"""
    run("go", "build", "-buildvcs=false", "-o", f"{directory}/", "./ours", "./agollo", cwd=SOURCE)
    client = [python(directory, "apollo-client-python==0.2.5", ROOT / "clients/python"), SOURCE / "client.py"]
    return {
        "Go": [directory / "ours"],
        "agollo": [directory / "agollo"],
        "Python": [*client, "ours"],
        "apollo-client-python": [*client, "apollo"],
    }


def compare_medians(description, seconds, maximum, unit="ms"):
    """Compares the medians of {library: seconds}."""

    def format_times(library):
        figures = [duration * {"ms": 1e3, "ns": 1e9}[unit] for duration in seconds[library]]
        return f"{statistics.median(figures):,.1f} {unit} ({min(figures):,.1f} to {max(figures):,.1f})"

    for ours, theirs in BASELINES.items():
        figure = statistics.median(seconds[ours]) / statistics.median(seconds[theirs])
        yield Measurement(
            f"{description}: {ours}, against {theirs}",
            format_times(ours),
            format_times(theirs),
            figure,
            maximum=maximum,
            unit="×",
        )


def measure_libraries(directory, options):
    def start(urls, greeting):
        """{library: an instance for each of urls()}"""
        fleet = {}
        for library, command in commands.items():
            fleet[library] = []
            for url in urls():
                home = directory / f"{library}-{greeting}-{len(fleet[library])}"
                fleet[library].append(instances.enter_context(contextlib.closing(Instance(command, home, url, key))))
                fleet[library][-1].wait_for_number(greeting)
        return fleet

    def delays(fleet, greeting, since):
        return {
            library: [instance.wait_for_number(greeting) - since for instance in fleet[library]] for library in fleet
        }

    def publish(greeting):
        started_at = time.time()
        admin.publish(CONFIG, f"greeting={greeting}\n")
        return started_at

    def merge_rounds(rounds):
        return {library: [entry for item in rounds for entry in item[library]] for library in commands}

    def start_proxies():
        stub_proxies.append(
            [servers.enter_context(contextlib.closing(StubProxy(cluster[n % 3 + 1]))) for n in range(len(OUTAGES))]
        )
        return [stub_proxy.url for stub_proxy in stub_proxies[-1]]

    directory.mkdir(parents=True)
    commands, stub_proxies = build(directory), []
    with contextlib.ExitStack() as servers:
        cluster = servers.enter_context(contextlib.closing(start_cluster(directory / "nodes")))
        admin = cluster.client(cluster.wait_leader())
        key = make_key(admin, "shop", environment="prod")["key"]

        publish("first")
        with contextlib.ExitStack() as instances:
            fleet, quiet, soon = start(lambda: [node.url for node in cluster], "first"), [], []
            for number in range(3 * options.rounds):
                time.sleep(5)
                started_at = publish(f"quiet-{number}")
                quiet.append(delays(fleet, f"quiet-{number}", started_at))
                time.sleep(max(0, started_at + 1 - time.time()))
                soon.append(delays(fleet, f"soon-{number}", publish(f"soon-{number}")))
            reads = {library: [instance.seconds_to_read() for instance in fleet[library]] for library in fleet}

        publish("before")
        with contextlib.ExitStack() as instances:
            fleet = start(start_proxies, "before")
            log_progress(f"  errors for {OUTAGES[0]:.0f} s")
            end = time.time() + 5 + OUTAGES[0]
            for seconds, *together in zip(OUTAGES, *stub_proxies):
                time.sleep(max(0, end - seconds - time.time()))
                for stub_proxy in together:
                    stub_proxy.respond_with(error(503))
            publish("after")
            time.sleep(max(0, end - time.time()))
            for stub_proxy in (stub_proxy for proxies in stub_proxies for stub_proxy in proxies):
                stub_proxy.forward()
            recovered = delays(fleet, "after", end)

    return [
        *compare_medians("from a publish to the program, after a quiet time", merge_rounds(quiet), maximum=0.1),
        *compare_medians("from a publish to the program, 1 s after another", merge_rounds(soon), maximum=0.1),
        *compare_medians("from the end of 40 s of errors to the program", recovered, maximum=0.1),
        *compare_medians("reading a value", reads, maximum=1, unit="ns"),
    ]


MEASUREMENTS = {"libraries": measure_libraries}
