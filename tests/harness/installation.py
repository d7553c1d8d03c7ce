"""A new user's machine, for the tests that install from a release directory or from Git."""

import contextlib
import dataclasses
import os
import re
import signal
import subprocess
from pathlib import Path

from harness.client import log_in
from harness.node import BINARY, Node, wait_until
from harness.public_clients import run

CLIENT = Path(BINARY).with_name("config-center-client")
GIT_URL = "https://git.example.com/config-center.git"  # as the pages write it
CONFIG = "prod/shop/default/order.yaml"
# These would lead a tool to the caches of the real home directory, or the client to another server.
LOCAL_VARIABLES = re.compile(r"XDG_|CONFIG_CENTER_|PYTHON|GO(PATH|CACHE|MODCACHE)$|(?i:npm_config_cache)|PIP_CACHE_DIR")


@dataclasses.dataclass(frozen=True)
class Release:
    directory: Path
    url: str


class Newcomer:
    """Has an empty home directory with an empty project, and the access key of an application on a node."""

    def __init__(self, node: Node, directory: Path) -> None:
        self.node, self.admin = node, log_in(node)
        self.home = directory / "home"
        self.project = self.home / "project"
        self.project.mkdir(parents=True)
        self.admin.publish(CONFIG, "greeting: hello\n")
        key = self.admin.post("/v1/keys", {"application": "shop", "environment": "prod"}, expect=201).json()["key"]
        self.variables = {name: value for name, value in os.environ.items() if not LOCAL_VARIABLES.match(name)} | {
            "HOME": str(self.home),
            "PATH": f"{self.home}/.local/bin:{os.environ['PATH']}",
            "MAVEN_OPTS": f"-Duser.home={self.home}",  # Java ignores HOME
            "GOFLAGS": "-modcacherw",  # so that pytest can remove the directory
            "CONFIG_CENTER_TOKEN": key,
        }

    def _shell(self, script: str) -> list[str]:
        return ["bash", "-euc", script.replace("http://127.0.0.1:8848", self.node.url)]

    def runs(self, script: str) -> str:
        return str(run(*self._shell(script), cwd=self.project, env=self.variables, stdin=subprocess.DEVNULL))

    def sees_changes(self, script: str) -> None:
        """Checks that the program prints the greeting, and then a new one."""
        output = self.home / "output"
        with open(output, "w") as file:
            process = subprocess.Popen(
                self._shell(script), cwd=self.project, env=self.variables, stdout=file, stderr=file, process_group=0
            )

        def has_printed(greeting: str) -> bool:
            assert process.poll() is None, output.read_text()[-4000:]
            return bool(re.search(rf"greeting\W+{greeting}", output.read_text()))

        try:
            wait_until(lambda: has_printed("hello"), "the program is built, and prints the greeting", 600)
            self.admin.publish(CONFIG, "greeting: bye\n")
            wait_until(lambda: has_printed("bye"), "the program prints the new greeting", 60)
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
