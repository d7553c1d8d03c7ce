"""Clients that run beside a test."""

import json
import queue
import subprocess
import threading

from harness.node import KILL_WITH_PARENT, TIMEOUT_FACTOR, environment, wait_until


def eventually(poll, expected):
    """Waits until poll() returns the value."""
    seen = []
    try:
        wait_until(lambda: seen.append(poll()) or seen[-1] == expected, repr(expected))
    except AssertionError as error:
        raise AssertionError(f"{error}; last seen: {seen[-1:]}") from None


class Program:
    """A process with its own home directory. A failed test shows the end of its standard error."""

    def __init__(self, directory, command, variables):
        directory.mkdir()
        self._log, self._lines = directory / "log", queue.Queue()
        with open(self._log, "w") as log:
            self._process = subprocess.Popen(
                [*KILL_WITH_PARENT, *map(str, command)],
                cwd=directory,
                env=environment(directory, **variables),
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
            )
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self._process.stdout:
            self._lines.put(line.rstrip("\n"))
        self._lines.put(None)

    def line(self):
        line = self._lines.get(timeout=60 * TIMEOUT_FACTOR)
        assert line is not None, "the program has ended"
        return line

    def value(self):
        """The next value of a program that prints lines with `value JSON`."""
        while not (line := self.line()).startswith("value "):
            assert not line.startswith("error "), line
        return json.loads(line.removeprefix("value "))

    def wait_for_value(self, expected):
        """Skips lines until the program prints this value."""

        def poll():
            line = self.line()
            return json.loads(line.removeprefix("value ")) if line.startswith("value ") else line

        eventually(poll, expected)

    def log(self):
        return self._log.read_text(errors="replace")

    def wait_for_log(self, text, seconds):
        """Fails at once if the program ends without having logged the text."""

        def has_logged():
            status = self._process.poll()
            is_logged = text in self.log()
            assert is_logged or status is None, f"the program has ended with status {status}:\n{self.log()[-4000:]}"
            return is_logged

        wait_until(has_logged, f"the program logs {text!r}", seconds)

    def close(self):
        self._process.kill()
        self._process.wait()
        print(self.log()[-4000:])


class Jvm(Program):
    """An application of jvm/, which answers questions: see Probe.java. `outcome`: "started", or why it has not."""

    def __init__(self, directory, java, properties, arguments):
        directories = dict.fromkeys(
            ["user.home", "java.io.tmpdir", "JM.LOG.PATH", "JM.SNAPSHOT.PATH", "apollo.cache-dir"], directory
        )
        options = [f"-D{name}={value}" for name, value in (directories | properties).items()]
        super().__init__(directory, [*java, *options, "frameworks.Main", *arguments], {})

    def send_query(self, query):
        print(query, file=self._process.stdin, flush=True)
        return self.line()

    def wait_for_response(self, query, expected):
        eventually(lambda: self.send_query(query), expected)
