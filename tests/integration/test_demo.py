"""config-center demo: a living example that touches no real data and leaves nothing behind."""

import contextlib
import json
import os
import pathlib
import re
import signal
import socket
import subprocess

import pytest

from harness.node import BINARY, TIMEOUT_FACTOR, environment, wait_until


class Demo:
    def __init__(self, home, *arguments, **variables):
        self.home, self.temporary = home, home / "a folder's name"
        self.temporary.mkdir()
        self.output = home / "output"
        with open(self.output, "w") as output:
            self.process = subprocess.Popen(
                [BINARY, "demo", *arguments],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=subprocess.STDOUT,
                cwd=home,
                env=environment(home, **{"TMPDIR": str(self.temporary), **variables}),
                start_new_session=True,
            )

    def read_output(self, text):
        wait_until(lambda: text in self.output.read_text() or self.process.poll() is not None, text, 60)
        assert text in self.output.read_text()
        return self.output.read_text()

    def run(self, *arguments):
        """A command in another terminal, after the line that the demo has printed."""
        source = re.search(r"^  (source .*)$", self.read_output("Ctrl-C"), re.M)[1]
        return subprocess.run(
            ["bash", "-ec", f'{source}; exec "$@"', "bash", BINARY, *arguments],
            capture_output=True,
            text=True,
            env=environment(self.home),
        )

    def fetch(self, *arguments):
        result = self.run(*arguments, "-o", "json")
        assert result.returncode == 0, result.stderr
        return json.loads(result.stdout)

    def node_process(self):
        return int(pathlib.Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text())

    def status(self):
        return self.process.wait(60 * TIMEOUT_FACTOR)

    def left_behind(self):
        return list(self.temporary.iterdir())


@pytest.fixture
def start(tmp_path):
    started = []

    def start(*arguments, **variables):
        started.append(Demo(tmp_path, *arguments, **variables))
        return started[-1]

    yield start
    for demo in started:
        demo.process.terminate()
        demo.status()


def has_ended(process):
    try:
        return pathlib.Path(f"/proc/{process}/stat").read_text().rpartition(") ")[2].startswith("Z")
    except OSError:
        return True


def test_instances_follow_what_the_visitor_does(start):
    demo = start("--port", "0")
    assert len(re.findall(r"http://", demo.read_output("Ctrl-C"))) == 1
    visits, gateway = (f"prod/petclinic-{name}/default/application.yml" for name in ("visits", "gateway"))

    [waiting] = demo.fetch("change", "list", "--waiting")
    assert (waiting["author"], waiting["edits"][0]["address"]) == ("chen", visits)
    assert demo.run("change", "publish", str(waiting["number"]), "--yes").returncode == 1
    demo.fetch("change", "approve", str(waiting["number"]), "--if-match", str(waiting["revision"]))
    demo.fetch("change", "publish", str(waiting["number"]), "--yes")
    pods = [item["instance"] for item in demo.fetch("instances", visits)]
    assert len(pods) == 3 and all(re.fullmatch(r"petclinic-visits-\w{9}-\w{5}", pod) for pod in pods)
    for pod in pods:
        demo.read_output(f"  {pod} has change {waiting['number']} of {visits}")  # It came with the steps of prod.
    wait_until(lambda: {item["release"] for item in demo.fetch("instances", visits)} == {2}, "all have release 2")

    [(canary, change)] = [(it["instance"], it["change"]) for it in demo.fetch("instances", gateway) if it.get("change")]
    demo.fetch("change", "stop", str(change))
    demo.read_output(f"{canary} has release 1 of {gateway}")

    demo.fetch("rollback", visits, "1", "--change-request", "Not yet", "--yes")
    number = re.search(r"maria has approved change (\d+)", demo.read_output("maria has approved"))[1]
    demo.fetch("change", "publish", number, "--yes")
    demo.read_output(f"  {pods[0]} has release 3 of {visits}")


def test_a_team_publishes_from_git(start):
    demo = start("--port", "0")
    assert demo.fetch("team", "show", "clinic")["applications"] == ["petclinic-vets", "petclinic-visits"]
    latest = demo.fetch("change", "list", "prod/petclinic-vets", "--state", "published")[0]
    shown = demo.run("change", "show", str(latest["number"])).stdout
    assert "author: configs-ci\n" in shown and "github.com/petclinic/configs@" in shown and "by: maria" in shown


def test_a_bad_value_is_stopped_at_one_instance_and_a_good_one_reaches_all(start, tmp_path):
    demo = start("--port", "0")
    assert "retries: -1" in demo.read_output("Ctrl-C")
    address = "staging/petclinic-gateway/default/application.yml"
    text = demo.run("get", address).stdout
    changed = tmp_path / "application.yml"

    changed.write_text(text.replace("retries: 2", "retries: -1"))
    stopped = demo.run("publish", address, "--file", str(changed))
    assert stopped.returncode == 3
    [name] = re.findall(r"(\S+) refuses the new content", demo.read_output("petclinic.retries must not be negative"))
    assert name in stopped.stderr and "must not be negative" in stopped.stderr
    assert demo.run("get", address).stdout == text

    demo.fetch("env", "set", "staging", "--steps", "1,100%", "--every", "1s")
    changed.write_text(text.replace("retries: 2", "retries: 3"))
    result = demo.run("publish", address, "--file", str(changed))
    assert result.returncode == 0, result.stderr
    assert "retries: 3" in demo.run("get", address).stdout
    assert [item["state"] for item in demo.fetch("instances", address)] == ["applied"] * 20

    # A new config and a deletion take the steps too.
    new = address.replace("application.yml", "new.yml")
    assert "first on" in demo.run("publish", new, "--file", str(changed)).stderr
    deleted = demo.run("delete", new, "--yes")
    assert "first on" in deleted.stderr and f"deleted {new}" in deleted.stdout


@pytest.mark.ci
def test_a_valid_value_that_fails_requests_is_stopped(start, tmp_path):
    demo = start("--port", "0")
    assert "timeout: 3ms" in demo.read_output("Ctrl-C")
    address = "staging/petclinic-gateway/default/application.yml"
    text = demo.run("get", address).stdout
    changed = tmp_path / "application.yml"

    changed.write_text(text.replace("timeout: 3s", "timeout: 3ms"))
    assert demo.run("publish", address, "--file", str(changed)).returncode == 3
    [change] = demo.fetch("change", "list", "--state", "stopped")
    assert change["stop"]["kind"] == "failing"
    assert demo.run("get", address).stdout == text


def test_ignores_the_settings_of_real_nodes_and_a_taken_port(start, tmp_path):
    (tmp_path / "real.yaml").write_text(f"data_dir: {tmp_path}/real\n")
    with socket.socket() as other:
        other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        with contextlib.suppress(OSError):  # it is taken already
            other.bind(("127.0.0.1", 8848))
            other.listen()
        demo = start(
            "-o",
            "json",
            CONFIG_PATH=str(tmp_path / "real.yaml"),
            DATA_DIR=str(tmp_path / "real"),
            APP_ENV="production",
            CONFIG_CENTER_SERVER_HOST="0.0.0.0",
            CONFIG_CENTER_RAFT_JOIN="true",
            CONFIG_CENTER_NO_SETTING="1",
            CONFIG_CENTER_SERVER="http://127.0.0.1:1",
            CONFIG_CENTER_ADMIN_PASSWORD="the password of a real node",
        )
        report = json.loads(demo.read_output("}"))
    assert report["console"] == f"{report['server']}/#demo={report['password']}"
    assert "real" not in report["password"]
    assert os.stat(report["directory"]).st_mode & 0o077 == 0
    port = int(report["server"].removeprefix("http://127.0.0.1:"))
    socket.create_connection(("127.0.0.1", port)).close()
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.2", port))
    assert {path.name for path in tmp_path.iterdir()} == {"real.yaml", "output", demo.temporary.name}


@pytest.mark.parametrize("sent", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP])
@pytest.mark.parametrize("is_ready", [False, True])
def test_a_signal_leaves_nothing_behind(start, sent, is_ready):
    demo = start("--port", "0")
    wait_until(demo.left_behind, "it has a folder")
    if is_ready:
        demo.read_output("Ctrl-C")
    os.killpg(demo.process.pid, sent)
    assert demo.status() == 0
    assert demo.left_behind() == []


def test_the_node_cleans_up_after_kill_9(start):
    demo = start("--port", "0")
    demo.read_output("Ctrl-C")
    node = demo.node_process()
    os.killpg(demo.process.pid, signal.SIGKILL)
    wait_until(lambda: has_ended(node), "the node has ended")
    assert demo.left_behind() == []


def test_ends_with_its_node(start):
    demo = start("--port", "0")
    demo.read_output("Ctrl-C")
    os.kill(demo.node_process(), signal.SIGKILL)
    assert demo.status() == 1
    demo.read_output("the node exited")
    assert demo.left_behind() == []


def test_a_failed_start_reports_why_and_leaves_nothing_behind(start):
    with socket.create_server(("127.0.0.1", 0)) as other:
        port = str(other.getsockname()[1])
        demo = start("--port", port)
        assert demo.status() == 1
    assert port in demo.read_output("cannot start the node")
    assert "server.port" not in demo.read_output("choose another --port")
    assert demo.left_behind() == []
