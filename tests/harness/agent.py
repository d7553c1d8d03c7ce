"""A running agent or other long-lived command, and its fixtures."""

import json
import signal
import subprocess

import pytest

from harness.errors import has_reason
from harness.node import BINARY, KILL_WITH_PARENT, TIMEOUT_FACTOR, wait_until


class BackgroundCommand:
    """A running command, with its output in files."""

    def __init__(self, command, *arguments, **variables):
        self.directory = command.home
        self.output_file, self.log_file = self.directory / "output", self.directory / "log"
        self.arguments, self.environment = arguments, {**command.environment(), **variables}
        self.start()

    def start(self):
        with open(self.output_file, "ab") as output, open(self.log_file, "ab") as log:
            self.process = subprocess.Popen(
                [*KILL_WITH_PARENT, BINARY, *map(str, self.arguments)],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=log,
                cwd=self.directory,
                env=self.environment,
            )

    def output(self):
        return self.output_file.read_text()

    def log(self):
        return self.log_file.read_text()

    def messages(self):
        return [json.loads(line)["message"] for line in self.log().splitlines() if line.startswith("{")]

    def wait_for(self, predicate, description):
        def poll():
            assert self.process.poll() is None or predicate(), (
                f"it has ended with {self.process.poll()}:\n{self.log()}\n{self.output()}"
            )
            return predicate()

        return wait_until(poll, f"{description}\n{self.log()}")

    def wait_for_log(self, text):
        return self.wait_for(lambda: text in self.log(), text)

    def wait_for_error(self, reason, **values):
        return self.wait_for(lambda: has_reason(self.log(), reason, **values), reason)

    def end(self, number=signal.SIGTERM):
        self.process.send_signal(number)
        return self.process.wait(60 * TIMEOUT_FACTOR)

    def close(self):
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()


@pytest.fixture
def reader(command, admin, app):
    """The command line with an access key of the application."""
    command.variables["CONFIG_CENTER_TOKEN"] = admin.post(
        "/v1/keys", {"application": app, "environment": "dev"}, expect=201
    ).json()["key"]
    return command


@pytest.fixture
def start(reader):
    started = []

    def launch(*arguments, **variables):
        started.append(BackgroundCommand(reader, *arguments, **variables))
        return started[-1]

    yield launch
    for process in started:
        process.close()


def wait_for_state(running, admin, address, state, revision=None):
    """The only instance of the config, when it has this state, and runs this revision."""

    def find_instance():
        items = admin.get("/v1/instances", query={"address": address}, expect=200).json()["items"]
        assert len(items) <= 1
        return items and items[0]["state"] == state and revision in (None, items[0]["revision"]) and items[0]

    return running.wait_for(find_instance, f"the instance of {address} is {state}")
