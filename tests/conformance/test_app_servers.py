"""The Python and Node.js libraries in real application servers, which fork, recycle and kill their workers."""

import contextlib
import http.client
import os
import pathlib
import signal
import subprocess
import threading
import urllib.request

import pytest

from harness import ROOT
from harness.changes import change_path
from harness.conformance.application import Application
from harness.node import KILL_WITH_PARENT, free_port, wait_until
from harness.public_clients import python

pytestmark = [pytest.mark.release, pytest.mark.long]

APPS = pathlib.Path(__file__).with_name("apps")
GUNICORN = "gunicorn --no-control-socket --workers 2 --bind 127.0.0.1:{port} shop"
UWSGI = "pyuwsgi --processes 2 --die-on-term --need-app --http-socket 127.0.0.1:{port} --module shop"
SERVERS = {
    "gunicorn": GUNICORN,
    "gunicorn-preload": f"{GUNICORN} --preload",
    "gunicorn-gevent": f"{GUNICORN} --worker-class gevent",
    "gunicorn-gevent-preload": f"{GUNICORN} --worker-class gevent --preload",
    "uwsgi": f"{UWSGI} --master",
    "uwsgi-without-master": UWSGI,
    "uwsgi-lazy": f"{UWSGI} --master --lazy-apps",
    "uwsgi-hooks": f"{UWSGI} --master --py-call-uwsgi-fork-hooks",
    "uwsgi-decorators": f"{UWSGI} --master --env IMPORT=uwsgidecorators",
    "uvicorn": "uvicorn --workers 2 --lifespan off --no-access-log --port {port} shop:asgi",
    "cluster": "node shop.cjs {port}",
}
# With these options, each worker is replaced after 10 requests.
RECYCLING = {
    "gunicorn-preload": "--max-requests 10",
    "uwsgi": "--max-requests 10 --min-worker-lifetime 1",
    "cluster": "10",
}


def servers(names):
    return pytest.mark.parametrize(
        "server, language", [(name, "node" if name == "cluster" else "python") for name in names]
    )


@pytest.fixture(scope="module")
def variables(tmp_path_factory, built_programs):
    """With them, the servers and the libraries are found."""
    packages = ["gunicorn[gevent]==27.0.1", "gevent==26.9.0", "pyuwsgi==2.0.30.post1", "uvicorn==0.58.0"]
    programs = os.path.dirname(python(tmp_path_factory.mktemp("python"), *packages, ROOT / "clients/python"))
    return {
        "PATH": f"{programs}:{os.environ['PATH']}",
        "PYTHONPATH": str(APPS),
        "PYTHONPYCACHEPREFIX": programs,
        "NODE_PATH": ":".join(str(program.with_name("node_modules")) for program in built_programs.values()),
    }


def settings(shop, name, server=None):
    return {
        "APPLICATION": shop.path,
        "CONFIG_CENTER_SERVER": (server or shop.admin.node).url,
        "CONFIG_CENTER_TOKEN": shop.access_key["key"],
        "CONFIG_CENTER_INSTANCE": name,
        "CONFIG_CENTER_COPIES": "none",
    }


class Host:
    """Runs one application server, whose workers answer with their process ID and the greeting."""

    def __init__(self, command, variables):
        self.name, self._port = variables["CONFIG_CENTER_INSTANCE"], free_port()
        command = [*KILL_WITH_PARENT, *command.format(port=self._port).split()]
        self.process = subprocess.Popen(command, env=variables, cwd=APPS, process_group=0)
        self.has_failed = False  # a request of its traffic
        self._closed = threading.Event()

    def start_traffic(self):
        def send():
            while not self._closed.wait(0.1):
                self.has_failed |= not self.ask()

        threading.Thread(target=send, daemon=True).start()

    def ask(self):
        """Returns (worker, greeting), or None."""
        with contextlib.suppress(OSError, http.client.HTTPException):
            with urllib.request.urlopen(f"http://127.0.0.1:{self._port}", timeout=10) as response:
                return tuple(response.read().decode().split(" ", 1))

    def wait_for(self, greeting):
        """Waits until two workers have answered with it."""
        workers = set()

        def both_have_answered():
            workers.update(answer[0] for answer in (self.ask() for _ in range(10)) if answer and answer[1] == greeting)
            return len(workers) >= 2

        wait_until(both_have_answered, f"two workers of {self.name} have {greeting}", 20)

    def close(self):
        self._closed.set()
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()


@servers(SERVERS)
def test_workers_follow_changes_and_keep_their_promise_of_a_goodbye(
    shop, stub_proxy, variables, closing, server, language
):
    def processes(flag):
        sent = [request.json()["process"] for request in stub_proxy.requests("web")]
        return {process["id"] for process in sent if process.get(flag)}

    shop.publish("hello")
    host = closing(Host(SERVERS[server], variables | settings(shop, "web", stub_proxy)))
    host.wait_for("hello")
    shop.publish("bye")
    host.wait_for("bye")
    assert processes("says_goodbye") or "uwsgi" in server
    host.process.terminate()
    wait_until(lambda: processes("says_goodbye") <= processes("goodbye"), "all say goodbye")


@pytest.fixture
def roll_out(make_node, variables, closing):
    """roll_out(command, greeting) → the change after its end, and three hosts."""

    def roll_out(command, greeting):
        shop = Application.at(make_node())
        shop.publish("hello")
        hosts = [closing(Host(command, variables | settings(shop, f"web-{number}"))) for number in range(3)]
        for host in hosts:
            host.wait_for("hello")
        shop.wait_state(hosts, "applied")
        for host in hosts:
            host.start_traffic()
        steps = {"instances": 1, "percents": [100], "interval": "12s"}
        shop.admin.put("/v1/environments/prod", {"steps": steps}, expect=200)
        path = change_path(shop.publish(greeting)["changes"][0])
        change = wait_until(
            lambda: (now := shop.admin.get(path).json())["state"] != "rolling_out" and now, "it ends", 60
        )
        return change, hosts

    return roll_out


@servers(RECYCLING)
def test_change_that_kills_workers_is_stopped_at_one_host(roll_out, server, language):
    change, hosts = roll_out(SERVERS[server], "crash")
    assert change["state"] == "stopped", change
    assert sum(host.has_failed for host in hosts) == 1


@servers(RECYCLING)
def test_recycled_workers_stop_no_change(roll_out, server, language):
    change, hosts = roll_out(f"{SERVERS[server]} {RECYCLING[server]}", "bye")
    assert change["state"] == "published", change.get("stop")
    for host in hosts:
        host.wait_for("bye")


@pytest.mark.parametrize("language", ["python"])
def test_gevent_runs_no_greenlet_in_a_subprocess_and_says_goodbye_at_sigterm(shop, stub_proxy, variables, language):
    shop.publish("hello")
    variables = variables | settings(shop, "job", stub_proxy)
    job = subprocess.run(["python", APPS / "orders.py"], env=variables, stdout=subprocess.PIPE, text=True, timeout=60)
    assert (job.stdout.split(), job.returncode) == (list("0123456789"), -signal.SIGTERM)
    processes = [request.json()["process"] for request in stub_proxy.requests("job")]
    assert len({process["id"] for process in processes}) == 1 and processes[-1]["goodbye"]


@pytest.mark.parametrize("language", ["python"])
@pytest.mark.parametrize(
    "end, status",
    [("gevent.spawn(os.write, 1, b'too late'); os._exit(0)", 0), ("gevent.spawn(lambda: os._exit(1)).join()", 1)],
    ids=["planned", "failed"],
)
def test_exit_under_gevent_runs_no_greenlet_and_says_goodbye_if_planned(
    shop, stub_proxy, variables, language, end, status
):
    shop.publish("hello")
    program = "import gevent.monkey; gevent.monkey.patch_all(); import config_center, os, sys\n"
    program += f"config_center.open({shop.path!r}, dict)\n{end}"
    variables = variables | settings(shop, "job", stub_proxy)
    job = subprocess.run(["python", "-c", program], env=variables, stdout=subprocess.PIPE, text=True, timeout=60)
    assert (job.stdout, job.returncode) == ("", status)
    assert any(request.json()["process"].get("goodbye") for request in stub_proxy.requests("job")) == (status == 0)
