"""The programs under test: how they are built, and how a test runs all of them at the same time."""

import fcntl
import hashlib
import json
import os
import queue
import shutil
import subprocess
import threading

from harness import ROOT
from harness.node import BINARY, CRASH_MARKERS, KILL_WITH_PARENT, TIMEOUT_FACTOR, environment
from harness.public_clients import run

VERSION = (ROOT / "VERSION").read_text().strip()
LIBRARIES = ("cpp", "go", "python", "node", "java")
SUBJECTS = (*LIBRARIES, "agent")
# A JVM for each program would slow the CI tier down. The release tier tests Java in the area conformance-java.
DEFAULT_SUBJECTS = tuple(subject for subject in SUBJECTS if subject != "java")
DEADLINE = 12 * TIMEOUT_FACTOR  # seconds; it only ends a test that hangs
FINDINGS = (*CRASH_MARKERS, "WARNING: DATA RACE")


def list_files(*paths):
    """Those that a clone would have after a commit, relative to ROOT."""
    names = run("git", "ls-files", "-coz", "--exclude-standard", *paths, cwd=ROOT).split("\0")
    return sorted(name for name in names if (ROOT / name).is_file())


def copy_sources(directory, *paths):
    """Makes `directory` a new clone with only these paths."""
    for name in list_files(*paths):
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, directory / name)
    return directory


def build(subject, builds, programs="programs", **variables):
    """Returns the program in the directory `builds`. It is built again only after a change of its sources, not of the
    `variables` for its build script."""
    directory, program = builds / subject, f"tests/conformance/{programs}/{subject}"
    sources = hashlib.sha256()
    for name in list_files(program, f"clients/{subject}"):
        if not name.endswith(".md"):
            sources.update(name.encode() + (ROOT / name).read_bytes())
    builds.mkdir(parents=True, exist_ok=True)
    with open(builds / f"{subject}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        stamp = directory / "sources.sha256"
        if not stamp.exists() or stamp.read_text() != sources.hexdigest():
            shutil.rmtree(directory, ignore_errors=True)
            directory.mkdir()
            run(ROOT / program / "build", directory, env=os.environ | variables)
            stamp.write_text(sources.hexdigest())
    return directory / "program"


def values(greeting="", size=1, hosts=()):
    """A line that a program prints."""
    return {"greeting": greeting, "pool": {"size": size}, "hosts": list(hosts)}


class Program:
    """One process. Its name is that of its subject, and by default also that of its instance."""

    def __init__(self, name, command, home, variables):
        self.name, self.home = name, home
        self.current = None  # the last values that the test has taken
        self._lines = queue.SimpleQueue()
        home.mkdir(exist_ok=True)
        variables = {
            "AGENT": BINARY,
            "GORACE": "atexit_sleep_ms=0",
            "TSAN_OPTIONS": "atexit_sleep_ms=0",
            "CONFIG_CENTER_INSTANCE": name,
            **variables,
        }
        variables = {key: str(value).replace("{name}", name) for key, value in variables.items() if value is not None}
        self._log = home / f"log-{len(list(home.glob('log-*')))}"
        with open(self._log, "wb") as log:
            self.process = subprocess.Popen(
                [*KILL_WITH_PARENT, *map(str, command)],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                cwd=home,
                env=environment(home, **variables),
            )
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        with self.process.stdout as lines:
            for line in lines:
                self._lines.put(line)
        self._lines.put(None)

    def log(self):
        return self._log.read_text(errors="replace")

    def copies(self, directory=".cache/config-center"):
        return sorted(file for file in (self.home / directory).rglob("*") if file.is_file())

    def line(self):
        try:
            line = self._lines.get(timeout=DEADLINE)
        except queue.Empty:
            raise AssertionError(f"{self.name} has printed nothing for {DEADLINE} s after {self.current}") from None
        assert line, f"{self.name} has ended with status {self.process.wait()}:\n{self.log()}"
        return json.loads(line)

    def next(self):
        """The next values that differ from the last ones."""
        while (line := self.line()) == self.current:
            pass
        self.current = line
        return line

    def request_values(self):
        """Makes it read its values from four threads, and print them."""
        self.send("")

    def send(self, line):
        self.process.stdin.write(f"{line}\n".encode())
        self.process.stdin.flush()

    def wait_for_exit(self, status, seconds=DEADLINE):
        try:
            actual = self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"{self.name} runs on after {seconds} s") from None
        assert actual == status, f"{self.name} has ended with status {actual}, not {status}"
        assert not [finding for finding in FINDINGS if finding in self.log()], f"{self.name}:\n{self.log()[-6000:]}"


class ProgramGroup(list):
    """One program of each subject. Each method is a claim about all of them."""

    is_running = True

    def get(self, *expected, **kwargs):
        """Their next values are these, without others in between."""
        desired = values(*expected, **kwargs)
        for program in self:
            assert program.next() == desired, f"{program.name} has {program.current}, not {desired}"[:1000]
        return self

    def assert_values_unchanged(self):
        for program in self:
            program.request_values()
        for program in self:
            assert (line := program.line()) == program.current, (
                f"{program.name} has {line} instead of {program.current}"
            )

    def fail(self, *words):
        """Their start fails with an error that contains these words."""
        self.is_running = False
        for program in self:
            program.process.stdin.close()  # ends one that has started
            program.wait_for_exit(1)
            for word in words:
                assert word in program.log(), f"the error of {program.name} lacks {word!r}"

    def close(self, seconds=DEADLINE):
        """They end with status 0, so without a finding of the race detector or the thread sanitizer."""
        self.is_running = False
        for program in self:
            program.process.stdin.close()
        for program in self:
            program.wait_for_exit(0, seconds)

    def kill(self):
        self.is_running = False
        for program in self:
            program.process.kill()
            program.process.wait()
