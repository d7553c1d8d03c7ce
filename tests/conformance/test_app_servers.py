"""The Python and Node.js libraries in real application servers, which fork, recycle and kill their workers."""

import contextlib
import http.client
import os
import pathlib
import signal
import subprocess
import urllib.request

import pytest

from harness import ROOT
from harness.node import KILL_WITH_PARENT, free_port, wait_until
from harness.public_clients import python, run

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
}


@pytest.fixture(scope="module")
def variables(tmp_path_factory):
    """With them, the servers and the libraries are found."""
    packages = ["gunicorn[gevent]==27.0.1", "gevent==26.9.0", "pyuwsgi==2.0.30.post1", ROOT / "clients/python"]
    programs = os.path.dirname(python(tmp_path_factory.mktemp("python"), *packages))
    return {"PATH": f"{programs}:{os.environ['PATH']}", "PYTHONPATH": str(APPS), "PYTHONPYCACHEPREFIX": programs}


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
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()


@pytest.mark.parametrize("language", ["python"])
@pytest.mark.parametrize("server", SERVERS)
def test_workers_follow_changes(shop, variables, closing, server, language):
    shop.publish("hello")
    host = closing(Host(SERVERS[server], variables | settings(shop, "web")))
    host.wait_for("hello")
    shop.publish("bye")
    host.wait_for("bye")


@pytest.mark.parametrize("language", ["python"])
def test_subprocess_under_gevent_runs_no_other_greenlet(shop, variables, language):
    shop.publish("hello")
    output = run("python", APPS / "orders.py", env=variables | settings(shop, "job"), timeout=60)
    assert output.split() == list("0123456789")
