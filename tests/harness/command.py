"""The binary as a command line."""

import json
import pathlib
import re
import subprocess

from harness.node import BINARY, TIMEOUT_FACTOR, environment

HTTP_LOAD = pathlib.Path(BINARY).parent / "tests/bench/http_load"


class Command:
    """command("get", key) runs it to its end; the exit status must be `expect`."""

    def __init__(self, home, node=None, program=BINARY, **variables):
        home.mkdir(parents=True, exist_ok=True)
        self.home, self.node, self.program, self.variables = home, node, program, variables

    @property
    def http_load(self):
        """The load generator of tests/bench, with the same server and login."""
        return Command(self.home, self.node, HTTP_LOAD, **self.variables)

    def environment(self):
        server = {"CONFIG_CENTER_SERVER": self.node.url} if self.node is not None else {}
        return environment(self.home, **server, **self.variables)

    def __call__(self, *arguments, expect=0, input=None, binary=False, cwd=None, timeout=60):
        result = subprocess.run(
            [self.program, *map(str, arguments)],
            input=input.encode() if isinstance(input, str) else input,
            stdin=subprocess.DEVNULL if input is None else None,
            capture_output=True,
            cwd=cwd or self.home,
            env=self.environment(),
            timeout=timeout * TIMEOUT_FACTOR,
        )
        assert result.returncode == expect, (
            f"config-center {' '.join(map(str, arguments))}: exit status "
            f"{result.returncode}, not {expect}\n{result.stdout.decode(errors='replace')}\n"
            f"{result.stderr.decode(errors='replace')}"
        )
        if not binary:
            result.stdout, result.stderr = result.stdout.decode(), result.stderr.decode()
        return result

    def json(self, *arguments, **kwargs):
        return json.loads(self(*arguments, "-o", "json", **kwargs).stdout)

    def start(self, *arguments, **kwargs):
        """Runs on; the caller waits for it or ends it."""
        return subprocess.Popen(
            [self.program, *map(str, arguments)],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            cwd=self.home,
            env=self.environment(),
            text=True,
            **kwargs,
        )


def parse_subcommands(text):
    """The commands that a --help lists. That of the program has two in a line, between its start and its end."""
    if "\nStart here:\n" in text:
        return re.findall(r"  ([a-z]+)  +[A-Z]", text.split("\n\n")[2])
    return re.findall(r"^  (\S+)", "".join(re.findall(r"^Subcommands:\n((?:  .*\n)+)", text, re.M)), re.M)


def collect_help(command, *path):
    """{path: help} of all commands, found as a person would: by --help."""
    text = command(*path, "--help").stdout
    names = parse_subcommands(text)
    if not names:
        return {path: text}
    return {below: text for name in names for below, text in collect_help(command, *path, name).items()}
