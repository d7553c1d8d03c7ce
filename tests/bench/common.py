"""Shared by the benchmarks: the targets, the other servers, the loads."""

import contextlib
import io
import json
import os
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import time
import unittest.mock
import urllib.request
import zipfile

from harness import ROOT
from harness import node as nodes
from harness.command import Command
from harness.node import free_port, wait_until

nodes.Node.default_settings["server_max_wait"] = "5m"  # watchers wait until all others have connected

BUILD = pathlib.Path(nodes.BINARY).parent
CLIENTS = 64
SIZE = 256
CONFIGS = 100_000
CONTENT = b"x" * (SIZE - 1) + b"\n"


class Measurement:
    """One line of the table: the results of both servers (or only of ours), and the target, if there is one."""

    def __init__(self, description, ours, theirs, figure, minimum=None, maximum=None, unit=""):
        self.description, self.ours, self.theirs, self.figure = description, ours, theirs, figure
        self.minimum, self.maximum, self.unit = minimum, maximum, unit
        self.before = None  # the same figure of another build

    @property
    def is_met(self):
        return (self.minimum is None or self.figure >= self.minimum) and (
            self.maximum is None or self.figure <= self.maximum
        )

    def _with_unit(self, figure):
        text = (
            f"{figure:,.0f}" if figure >= 100 or isinstance(figure, int) else f"{figure:.{2 if figure >= 0.1 else 4}f}"
        )
        return f"{text} {self.unit}".strip()

    def cells(self):
        """{title: text}"""
        limits = (("≥", self.minimum), ("≤", self.maximum))
        target = ", ".join(f"{sign} {limit:g} {self.unit}".strip() for sign, limit in limits if limit is not None)
        return {
            "measurement": self.description,
            "config-center": self.ours,
            "compared with": self.theirs,
            "before": "" if self.before is None else self._with_unit(self.before),
            "result": self._with_unit(self.figure),
            "target": target,
            "": target and ("met" if self.is_met else "MISSED"),
        }


def log_progress(text):
    print(text, file=sys.stderr, flush=True)


def format_rate(rates):
    return f"{statistics.median(rates):,.0f}/s"


def ratio(ours, theirs):
    """The median of the ratios of consecutive pairs."""
    return statistics.median(a / b for a, b in zip(ours, theirs))


def alternate(load, sides, rounds):
    """The results of `load(side)` in each round, for each of the sides."""
    results = [[] for _ in sides]
    order = list(range(len(sides)))
    for _ in range(rounds):
        for index in order:
            results[index].append(load(sides[index]))
        order.reverse()  # pending disk writes slow down the side that runs next
    return results


def cpu_seconds(*pids):
    """The CPU time of these processes so far, also of threads that have ended. Other load hardly changes it."""
    total = 0
    for pid in pids:
        with contextlib.suppress(OSError):  # the process has ended
            total += time.clock_gettime(~int(pid) << 3 | 2)  # the result of clock_getcpuclockid(), which Python lacks
    return total


def thread_seconds(pid, name):
    """The CPU time of the threads with this name so far."""
    times = []
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):  # the thread has ended
            if (task / "comm").read_text().strip() == name:
                times.append(int((task / "schedstat").read_text().split()[0]))
    assert times, f"there is no thread {name}"
    return sum(times) / 1e9


@contextlib.contextmanager
def use_binary(path):
    """Nodes run this program until the end of the block."""
    with unittest.mock.patch.object(nodes, "BINARY", str(path)), unittest.mock.patch.dict(nodes.Node.default_settings):
        nodes.Node.default_settings.pop("server_max_wait", None)  # an older program would refuse it
        yield


def parameter_name(admin, name):
    """Returns the name under which a node knows a parameter or member. Some targets are against a 1.x build."""
    probe = admin.get("/v1/instances", query={"address": "dev/bench/default/probe.txt"}, expect=(200, 400))
    return name if probe.status == 200 else {"address": "key", "release": "version", "scope": "place"}[name]


def with_baseline(measure):
    """A measurement that also fills the column "before", if there is a build to compare with."""

    def both(directory, options):
        measurements = measure(directory, options)
        if options.against:
            with use_binary(options.against):
                for measurement, before in zip(measurements, measure(directory / "before", options), strict=True):
                    measurement.before = before.figure
        return measurements

    return both


# --- the other servers ---

NGINX = shutil.which("nginx") or "/usr/sbin/nginx"


class Process:
    def __init__(self, arguments, directory, url, env=None):
        directory.mkdir(parents=True, exist_ok=True)
        self.directory, self.url = directory, url
        with open(directory / "log", "ab") as log:
            self.process = subprocess.Popen(
                arguments, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=directory, env=env
            )

    def wait_ready(self):
        wait_until(self._is_ready, f"{self.process.args[0]} serves (see {self.directory}/log)")
        return self

    def _is_ready(self):
        assert self.process.poll() is None, f"{self.process.args[0]} has ended with status {self.process.returncode}"
        try:
            return urllib.request.urlopen(self.url, timeout=5).status == 200
        except OSError:
            return False

    def stop(self):
        self.process.terminate()
        self.process.wait(30)


class ProcessGroup:
    """Run until the end of the block."""

    def __init__(self, processes):
        self.processes = processes

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process in self.processes:
            process.stop()


def start_nginx(directory, workers, certificate=None):
    """Answers CONTENT at `url`, and the directory `files` at `url`/files/. With a (certificate, key) also by TLS 1.3, at
    `tls`. `workers()` has the process ids of its workers."""
    port, tls_port = free_port(), free_port()
    tls = ""
    if certificate:
        tls = "listen 127.0.0.1:{} ssl reuseport; ssl_protocols TLSv1.3; ssl_certificate {}; ssl_certificate_key {};".format(
            tls_port, *certificate
        )
    (directory / "files").mkdir(parents=True)
    (directory / "nginx.conf").write_text(f"""
{"user root;" if os.geteuid() == 0 else ""}
worker_processes {workers};
daemon off;
pid {directory}/pid;
error_log {directory}/log warn;
worker_rlimit_nofile 20000;
events {{ worker_connections 4096; }}
http {{
  access_log off;
  keepalive_requests 1000000000;
  client_body_temp_path {directory}/body; proxy_temp_path {directory}/proxy; fastcgi_temp_path {directory}/fastcgi;
  uwsgi_temp_path {directory}/uwsgi; scgi_temp_path {directory}/scgi;
  server {{
    listen 127.0.0.1:{port} reuseport;
    {tls}
    location /files/ {{ root {directory}; open_file_cache max=100; }}
    location / {{ default_type text/plain; return 200 "{CONTENT.decode().rstrip()}\\n"; }}
  }}
}}
""")
    url = f"http://127.0.0.1:{port}/"
    processes = ProcessGroup(
        [Process([NGINX, "-p", str(directory), "-c", str(directory / "nginx.conf")], directory, url).wait_ready()]
    )
    processes.url, processes.tls = url, f"https://127.0.0.1:{tls_port}/"
    pid = processes.processes[0].process.pid
    processes.files = directory / "files"
    processes.workers = lambda: pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    return processes


def start_etcd(directory, members=1):
    """An etcd cluster with this number of members on this machine. `target`: all their addresses, for etcd_load."""
    ports = [(free_port(), free_port()) for _ in range(members)]
    cluster = ",".join(f"m{number}=http://127.0.0.1:{peer}" for number, (_, peer) in enumerate(ports))
    starting = [
        start_etcd_member(directory / f"m{number}", f"m{number}", port, peer, cluster)
        for number, (port, peer) in enumerate(ports)
    ]
    for process in starting:
        process.wait_ready()
    processes = ProcessGroup(starting)
    processes.target = ",".join(f"127.0.0.1:{port}" for port, _ in ports)
    return processes


def start_etcd_member(directory, name, port, peer, cluster):
    return Process(
        [
            "etcd",
            "--name",
            name,
            "--data-dir",
            str(directory / "data"),
            "--log-level",
            "warn",
            "--listen-client-urls",
            f"http://127.0.0.1:{port}",
            "--advertise-client-urls",
            f"http://127.0.0.1:{port}",
            "--listen-peer-urls",
            f"http://127.0.0.1:{peer}",
            "--initial-advertise-peer-urls",
            f"http://127.0.0.1:{peer}",
            "--initial-cluster",
            cluster,
        ],
        directory,
        f"http://127.0.0.1:{port}/health",
    )


# --- loads ---


def build_go(name, directory):
    """Builds the program in tests/bench/`name` into this directory, and returns its path."""
    subprocess.run(
        ["go", "build", "-buildvcs=false", "-o", directory / name], cwd=ROOT / "tests/bench" / name, check=True
    )
    return directory / name


def wrk_report(url, seconds, headers, threads=2, connections=CLIENTS, flags=()):
    """What wrk prints after a load over keep-alive connections. Any status but 200 is an error."""
    fields = [word for name, value in headers.items() for word in ("-H", f"{name}: {value}")]
    text = subprocess.run(
        ["wrk", "-t", str(threads), "-c", str(connections), "-d", f"{seconds}s", *fields, *flags, url],
        capture_output=True,
        text=True,
        check=True,
    ).stdout
    assert "Non-2xx" not in text and "Socket errors" not in text, text
    return text


def wrk(url, seconds, token=None):
    """Responses per second."""
    report = wrk_report(url, seconds, {"Authorization": f"Bearer {token}"} if token else {})
    return float(re.search(r"Requests/sec:\s+([\d.]+)", report)[1])


def etcd_load(target, operation, seconds):
    text = subprocess.run(
        [
            str(BUILD / "tests/bench/etcd_load"),
            "--target",
            target,
            "--operation",
            operation,
            "--clients",
            str(CLIENTS),
            "--size",
            str(SIZE),
            "--seconds",
            str(seconds),
        ],
        capture_output=True,
        text=True,
        check=True,
    ).stdout
    return json.loads(text)


def run_http_load(node, token, description, *arguments):
    command = Command(node.directory / "home", node, CONFIG_CENTER_TOKEN=token)
    return command.http_load.json(description, *arguments, timeout=300)


def seconds_to_ready(node):
    """Starts a node that has run before, on the same port."""
    node.settings["server_port"] = node.port
    started_at = time.monotonic()
    node.start(wait=False)
    while node.probe("/readyz") != 200:
        assert node.process.poll() is None, node.log()[-2000:]
        time.sleep(0.002)
    return time.monotonic() - started_at


def import_configs(admin, count=CONFIGS):
    """Publishes this number of configs with SIZE bytes each."""
    started_at, batch = time.monotonic(), 5000
    for first in range(0, count, batch):
        out = io.BytesIO()
        with zipfile.ZipFile(out, "w") as archive:
            for number in range(first, first + batch):
                archive.writestr(f"application{number // 1000}/default/{number}.txt", b"%06d " % number + CONTENT[7:])
        admin.post("/v1/import/dev", out.getvalue(), expect=200)
    log_progress(f"  {count:,} configs imported in {time.monotonic() - started_at:.1f} s")


def bare_sync_microseconds(directory):
    """The least that a durable write costs: the median time to overwrite 4 KiB of a file and sync it."""
    block, count, elapsed = b"x" * 4096, 500, []
    with open(directory / "sync", "wb", buffering=0) as file:
        for _ in range(2):  # the first pass allocates the blocks
            file.seek(0)
            for _ in range(count):
                started_at = time.monotonic()
                file.write(block)
                os.fdatasync(file.fileno())
                elapsed.append(time.monotonic() - started_at)
    return statistics.median(elapsed[count:]) * 1e6
