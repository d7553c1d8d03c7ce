"""A real node: a separate process on free ports, with its own data directory."""

import http.client
import json
import os
import signal
import subprocess
import time

from harness import ROOT
from harness.ports import Ports

BINARY = os.path.abspath(os.environ.get("CONFIG_CENTER_BINARY") or ROOT / "build/release/config-center")
SANITIZER = os.environ.get("CONFIG_CENTER_SANITIZER", "")  # "", "address" or "thread"
TIMEOUT_FACTOR = 5  # factor of waits that only end a test that hangs: a busy machine is as slow as a sanitizer
TIME_SCALE = (
    5 if SANITIZER else 1
)  # factor of times that a test may use up: timeouts of nodes and clients, pauses, durations
KILL_WITH_PARENT = ["setpriv", "--pdeathsig", "KILL", "--"]  # with the thread that starts it, to be exact
SERVER_TIME_ZONE = "Asia/Kolkata"  # on UTC, code that mistakes local time for UTC would pass
ADMIN_PASSWORD = "correct horse battery staple"
IDLE_SCHEDULE = (
    f"TZ=UTC 0 {(time.gmtime().tm_hour + 12) % 24} * * *"  # a daily schedule that is not due while a test runs
)

CRASH_MARKERS = (
    "ERROR: AddressSanitizer",
    "ERROR: LeakSanitizer",
    "WARNING: ThreadSanitizer",
    "runtime error:",
    "terminate called",
    "Assertion",
)


class StartError(Exception):
    def __init__(self, status, output):
        super().__init__(f"config-center serve ended with status {status}:\n{output}")
        self.status, self.output = status, output


_ports = Ports()


def free_port():
    """A port that is reserved until the test process ends."""
    return _ports.take()


def environment(home, **kwargs):
    """A minimal environment for a process, without variables of the test."""
    retained = {
        name: value
        for name, value in os.environ.items()
        if name in ("PATH", "LANG", "TZ", "ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS", "LSAN_OPTIONS")
    }
    retained.setdefault("UBSAN_OPTIONS", "print_stacktrace=1")
    # At idle priority a backup would hardly get on beside other tests.
    return {**retained, "LANG": "C.UTF-8", "HOME": str(home), "CONFIG_CENTER_BACKUP_PRIORITY": "normal", **kwargs}


def wait_until(predicate, description, seconds=30):
    """Waits for a condition that must become true. It only fails if the program hangs."""
    started_at = time.monotonic()
    while not (result := predicate()):
        waited = time.monotonic() - started_at
        if waited > seconds * TIMEOUT_FACTOR:
            raise AssertionError(f"{description}: not within {seconds * TIMEOUT_FACTOR} s")
        time.sleep(min(0.01 + waited / 10, 0.1))  # many conditions start a process or ask all nodes
    return result


class Node:
    """Settings are given by name, as keyword arguments: server_port=0, security_login_failures=3."""

    running = []  # all of them, so that a failing test can show their logs
    default_settings = {
        "server_port": 0,
        "monitoring_prometheus_port": 0,
        "server_min_free_disk": "1MiB",
        "backup_schedule_cron": IDLE_SCHEDULE,
        "maintenance_schedule_cron": IDLE_SCHEDULE,
        "protocols_nacos": "false",
    }  # which listens on another port, 1000 higher; tests of it turn it on
    if SANITIZER:
        default_settings["server_timeout"] = f"{30 * TIME_SCALE}s"

    def __init__(self, directory, flags=(), variables=None, admin_password=ADMIN_PASSWORD, **settings):
        self.directory = directory
        self.data = directory / "data"
        self.log_file = directory / "log"
        self.output_file = directory / "output"
        self.program = None  # for the next start, in place of BINARY
        self.flags = list(flags)
        self.settings = {**self.default_settings, **settings}
        if "workloads_issuers" in settings:
            self.settings.setdefault("workloads_audiences", "config-center")  # that of harness.token_issuer
        self.variables = {"DATA_DIR": str(self.data), **(variables or {})}
        if admin_password:
            self.variables["CONFIG_CENTER_ADMIN_PASSWORD"] = admin_password
        self.process = None
        self.host = "127.0.0.1"  # where it is reached
        self.port = self.metrics_port = None
        self.starts = 0
        directory.mkdir(parents=True, exist_ok=True)

    # --- start and stop ---

    def start(self, wait=True, pass_fds=(), wrapper=()):
        assert self.process is None, "it runs already"
        variables = {f"CONFIG_CENTER_{name.upper()}": str(value) for name, value in self.settings.items()}
        self.starts += 1
        self._log_offset = self.log_file.stat().st_size if self.log_file.exists() else 0
        with open(self.log_file, "ab") as log, open(self.output_file, "ab") as output:
            self.process = subprocess.Popen(
                [*KILL_WITH_PARENT, *wrapper, self.program or BINARY, "serve", *self.flags],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=log,
                cwd=self.directory,
                env=environment(self.directory, **{"TZ": SERVER_TIME_ZONE, **variables, **self.variables}),
                pass_fds=pass_fds,
            )
        Node.running.append(self)
        if wait:
            self.wait_ready()
        return self

    def wait_ready(self):
        serving = wait_until(lambda: self._find_serving_record() or self._poll_exit(), "the node serves", 60)
        if serving == "gone":
            status = self._reap()
            raise StartError(status, self.log()[-4000:])
        self.port = int(serving["address"].rsplit(":", 1)[1])
        self.metrics_port = serving["metrics_port"]
        wait_until(lambda: self.probe("/readyz") == 200, "/readyz answers 200")

    def _find_serving_record(self):
        explicit = int(self.settings["server_port"])
        for record in self.records(since_start=True):
            if record.get("message") == "serving":
                return record
        if explicit and self.variables.get("LOG_LEVEL") in ("warn", "error", "off"):
            self.port = explicit
            if self.probe("/readyz") == 200:
                return {"address": f":{explicit}", "metrics_port": int(self.settings["monitoring_prometheus_port"])}
        return None

    def _poll_exit(self):
        return "gone" if self.process.poll() is not None else None

    def probe(self, path, timeout=10):
        """The status of a GET on a new connection, or None if there is no response."""
        connection = http.client.HTTPConnection(self.host, self.port, timeout=timeout)
        if self.settings.get("server_tls_certificate_file"):
            import ssl

            context = ssl.create_default_context()
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            connection = http.client.HTTPSConnection(self.host, self.port, timeout=timeout, context=context)
        try:
            connection.request("GET", path)
            return connection.getresponse().status
        except OSError, http.client.HTTPException:
            return None
        finally:
            connection.close()

    def stop(self, seconds=30):
        """SIGTERM. The node must exit with status 0."""
        self.signal(signal.SIGTERM)
        status = self.wait_for_exit(seconds)
        assert status == 0, f"stopped with status {status}:\n{self.log()[-4000:]}"

    def kill(self):
        """SIGKILL. Fails if the node had already stopped."""
        self.check_running()
        self.process.kill()
        self._reap()

    def check_running(self):
        if self.process is not None and (status := self.process.poll()) is not None:
            raise AssertionError(
                f"the node in {self.directory} has ended by itself with status {status}:\n{self.log()[-6000:]}"
            )

    def restart(self, **settings):
        self.stop()
        self.settings.update(settings)
        return self.start()

    def signal(self, number):
        self.process.send_signal(number)

    def wait_for_exit(self, seconds=30):
        try:
            self.process.wait(seconds * TIMEOUT_FACTOR)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"the node runs on after {seconds * TIMEOUT_FACTOR} s") from None
        return self._reap()

    def _reap(self):
        status = self.process.wait()
        self.process = None
        if self in Node.running:
            Node.running.remove(self)
        return status

    def close(self):
        """Cleans up at the end of a test: kills the node if it still runs, and checks that its log contains no
        forbidden text."""
        if self.process is not None:
            if SANITIZER and self.process.poll() is None:
                self.stop()  # leaks are reported at a clean end only
            else:
                self.kill()
        self.check_log()

    def check_log(self):
        text = self.log()
        for report in CRASH_MARKERS:
            assert report not in text, f"the node's log says:\n{text[text.find(report) :][:6000]}"

    # --- status ---

    @property
    def url(self):
        scheme = "https" if self.settings.get("server_tls_certificate_file") else "http"
        return f"{scheme}://{self.host}:{self.port}"

    def log(self):
        return self.log_file.read_text(errors="replace") if self.log_file.exists() else ""

    def output(self):
        return self.output_file.read_text(errors="replace")

    def records(self, since_start=False):
        """The log's lines, parsed."""
        with open(self.log_file, "rb") as file:
            file.seek(self._log_offset if since_start else 0)
            lines = file.read().decode(errors="replace").splitlines()
        return [json.loads(line) for line in lines if line.startswith("{") and line.endswith("}")]

    def leader_jobs(self, event):
        """The names of the leader's jobs that have "started" or "ended" since the start. It needs LOG_LEVEL=debug."""
        records = self.records(since_start=True)
        return {record["job"] for record in records if record.get("message") == f"leader job {event}"}

    # --- process information ---

    def resident_bytes(self):
        """Resident anonymous memory, in bytes. The pages of files are left out: the kernel decides how many it maps."""
        with open(f"/proc/{self.process.pid}/status") as status:
            [kib] = [line.split()[1] for line in status if line.startswith("RssAnon:")]
        return int(kib) << 10

    def descriptor_count(self):
        return len(os.listdir(f"/proc/{self.process.pid}/fd"))

    def metrics_page(self):
        connection = http.client.HTTPConnection(self.host, self.metrics_port, timeout=30)
        connection.request("GET", "/metrics")
        text = connection.getresponse().read().decode()
        connection.close()
        return text

    def metrics(self):
        """{name{labels}: value} of the metrics page."""
        text = self.metrics_page()
        return {
            name: float(value)
            for name, value in (line.rsplit(" ", 1) for line in text.splitlines() if line and not line.startswith("#"))
        }
