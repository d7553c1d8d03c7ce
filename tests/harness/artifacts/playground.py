"""A running playground, and its fixtures."""

import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

import pytest

from harness.node import BINARY, TIMEOUT_FACTOR, environment, wait_until

ADDRESS = "dev/shop/default/application.yaml"


class Playground:
    def __init__(self, home, *arguments):
        self.home = home
        self.errors = home / "errors"
        with open(self.errors, "ab") as errors:
            self.process = subprocess.Popen(
                [BINARY, "deploy", "playground", "-o", "json", *map(str, arguments)],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=errors,
                env=environment(home, TMPDIR=str(home)),
                cwd=home,
            )
        text = b""
        for line in self.process.stdout:
            text += line
            try:
                self.info = json.loads(text)
                break
            except ValueError:
                pass
        else:
            raise AssertionError(f"it ended:\n{self.read_output()}")
        self.directory = self.info["directory"]

    def read_output(self):
        return self.errors.read_text()

    def has_restarted(self, name):
        return self.read_output().count(f"{name}: ready") >= 2

    def find_pid(self, name):
        return next(component["process"] for component in self.info["components"] if component["name"] == name)

    def kill(self, name):
        os.kill(self.find_pid(name), signal.SIGKILL)
        wait_until(lambda: self.has_restarted(name), f"{name} is ready again", 60)

    def remaining_processes(self):
        """Command lines of processes that work in its directory."""
        found = []
        for path in pathlib.Path("/proc").glob("[0-9]*"):
            try:
                if os.readlink(path / "cwd").startswith(self.directory):
                    found.append((path / "cmdline").read_text())
            except OSError:
                pass
        return found

    def stop(self, signal_number=signal.SIGTERM):
        self.process.send_signal(signal_number)
        status = self.process.wait(60 * TIMEOUT_FACTOR)
        assert status == 0, f"exit status {status}:\n{self.read_output()}"
        assert self.remaining_processes() == []

    def close(self):
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()
            wait_until(lambda: not self.remaining_processes(), "all are gone with it", 60)

    # --- its server ---

    def command(self, *arguments, server=None, variables=None, **kwargs):
        trust = {"CONFIG_CENTER_CA_FILE": self.info["ca_file"]} if "ca_file" in self.info else {}
        result = subprocess.run(
            [BINARY, *map(str, arguments)],
            capture_output=True,
            text=True,
            timeout=60 * TIMEOUT_FACTOR,
            env=environment(
                self.home, CONFIG_CENTER_SERVER=server or self.info["nodes"][0], **trust, **(variables or {})
            ),
            **kwargs,
        )
        assert result.returncode == 0, f"{arguments}: {result.stdout}{result.stderr}"
        return result.stdout

    def log_in(self, server=None):
        who = self.info["administrator"]
        self.command("login", "--username", who["name"], "--password-file", who["password_file"], server=server)

    def is_replicated(self, server):
        """Whether the archive and Redis have everything."""
        return all(
            json.loads(self.command("cluster", item, "status", "-o", "json", server=server)).get("lag_revisions") == 0
            for item in ("archive", "edge")
        )

    def publish(self, content, server=None):
        self.command("publish", ADDRESS, "--file", "-", input=content, server=server)


@pytest.fixture
def home():
    """Where also PostgreSQL's user may pass. Not below pytest's directory, which every pytest that starts closes to others."""
    path = pathlib.Path(tempfile.mkdtemp(prefix="config-center-test-"))
    path.chmod(0o711)
    yield path

    def try_remove():
        shutil.rmtree(path, ignore_errors=True)
        return not path.exists()

    wait_until(try_remove, "the nodes of the playground have ended, and write no more files")


@pytest.fixture
def start_playground(home):
    playgrounds = []

    def start(*arguments):
        playgrounds.append(Playground(home, *arguments))
        return playgrounds[-1]

    yield start
    for playground in playgrounds:
        playground.close()
