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

KEY = "dev/shop/default/application.yaml"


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
                self.told = json.loads(text)
                break
            except ValueError:
                pass
        else:
            raise AssertionError(f"it ended:\n{self.said()}")
        self.folder = self.told["directory"]

    def said(self):
        return self.errors.read_text()

    def is_ready_again(self, name):
        return self.said().count(f"{name}: ready") >= 2

    def processes_of(self, name):
        return next(each["process"] for each in self.told["components"] if each["name"] == name)

    def kill(self, name):
        os.kill(self.processes_of(name), signal.SIGKILL)
        wait_until(lambda: self.is_ready_again(name), f"{name} is ready again", 60)

    def left(self):
        """Command lines of processes that work in its folder."""
        found = []
        for each in pathlib.Path("/proc").glob("[0-9]*"):
            try:
                if os.readlink(each / "cwd").startswith(self.folder):
                    found.append((each / "cmdline").read_text())
            except OSError:
                pass
        return found

    def stop(self, how=signal.SIGTERM):
        self.process.send_signal(how)
        status = self.process.wait(60 * TIMEOUT_FACTOR)
        assert status == 0, f"exit status {status}:\n{self.said()}"
        assert self.left() == []

    def close(self):
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()
            wait_until(lambda: not self.left(), "all are gone with it", 60)

    # --- its server ---

    def command(self, *arguments, server=None, variables=None, **more):
        trust = {"CONFIG_CENTER_CA_FILE": self.told["ca_file"]} if "ca_file" in self.told else {}
        done = subprocess.run(
            [BINARY, *map(str, arguments)],
            capture_output=True,
            text=True,
            timeout=60 * TIMEOUT_FACTOR,
            env=environment(
                self.home, CONFIG_CENTER_SERVER=server or self.told["nodes"][0], **trust, **(variables or {})
            ),
            **more,
        )
        assert done.returncode == 0, f"{arguments}: {done.stdout}{done.stderr}"
        return done.stdout

    def log_in(self, server=None):
        who = self.told["administrator"]
        self.command("login", "--username", who["name"], "--password-file", who["password_file"], server=server)

    def has_arrived(self, server):
        """Whether the archive and Redis have everything."""
        return all(
            json.loads(self.command("cluster", each, "status", "-o", "json", server=server)).get("lag_revisions") == 0
            for each in ("archive", "edge")
        )

    def publish(self, content, server=None):
        self.command("publish", KEY, "--file", "-", input=content, server=server)


@pytest.fixture
def home():
    """Where also PostgreSQL's user may pass. Not below pytest's folder, which every pytest that starts closes to others."""
    path = pathlib.Path(tempfile.mkdtemp(prefix="config-center-test-"))
    path.chmod(0o711)
    yield path

    def removed():
        shutil.rmtree(path, ignore_errors=True)
        return not path.exists()

    wait_until(removed, "the nodes of the playground have ended, and write no more files")


@pytest.fixture
def play(home):
    all_of_them = []

    def start(*arguments):
        all_of_them.append(Playground(home, *arguments))
        return all_of_them[-1]

    yield start
    for each in all_of_them:
        each.close()
