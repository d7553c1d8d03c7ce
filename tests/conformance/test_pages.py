"""The pages about the libraries: a new user pastes their commands and programs into an empty directory."""

import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import sys

import pytest

from harness import ROOT
from harness.client import log_in
from harness.conformance.install_lines import blocks, serve_directory, write_program
from harness.conformance.subjects import LIBRARIES, VERSION, copy_sources
from harness.node import ADMIN_PASSWORD, BINARY, wait_until
from harness.public_clients import run

pytestmark = pytest.mark.long

GUIDE = "docs/users/libraries.md"
CONFIG = "prod/shop/default/order.yaml"
# How the examples are started in their directories.
EXAMPLES = {
    "cpp": "cmake -B build && cmake --build build && build/shop",
    "go": "go run .",
    "python": "python3 -m venv .venv && .venv/bin/pip install ../../clients/python && .venv/bin/python shop.py",
    "node": "npm ci --prefix ../../clients/node && npm install && npm start",
    "java": "mvn -q -f ../../clients/java/client package -DskipTests && "
    "java -cp ../../clients/java/client/target/config-center-client-*.jar Main.java",
}


def step(number):
    """The commands of a numbered section of the guide, block by block."""
    heading = re.search(rf"^## ({number}\. .*)", (ROOT / GUIDE).read_text(), re.M)[1]
    return [text for _, text in blocks(GUIDE, heading)]


class User:
    """Has a node and a clone as script/server leaves them, and a shell in which step 1 of the guide has run."""

    def __init__(self, node, directory):
        self.node, self.admin, self.directory = node, log_in(node), directory / "project"
        self.directory.mkdir()
        self.clone = copy_sources(directory / "clone", "clients", *(f"examples/{library}" for library in LIBRARIES))
        (self.clone / "build/data").mkdir(parents=True)
        (self.clone / "build/data/admin-password").write_text(ADMIN_PASSWORD)
        (self.clone / "build/release").symlink_to(os.path.dirname(os.path.abspath(BINARY)))
        # The tools keep their caches and settings in the real home directory.
        self.variables = {
            **os.environ,
            "XDG_CONFIG_HOME": str(directory / "settings"),
            "TMPDIR": str(directory),
            "CONFIG_CENTER_COPIES": str(directory / "copies"),
            "CMAKE_CXX_COMPILER_LAUNCHER": "ccache",
            "CCACHE_BASEDIR": str(directory),
        }
        [prepare] = step(1)
        self.continues_after(f'cd "{self.clone}"\n{prepare}cd -')

    def continues_after(self, script):
        """Runs a script. Later ones get its variables and its current directory, as in one terminal."""
        file = self.clone.with_name("variables")
        self.runs(f'set -a\n{script}\nenv -0 > "{file}"')
        self.variables = dict(part.split("=", 1) for part in file.read_text().split("\0") if part)
        self.directory = pathlib.Path(self.variables["PWD"])

    def _shell(self, script):
        return ["bash", "-euc", script.replace("http://127.0.0.1:8848", self.node.url)]

    def runs(self, script, status=0):
        result = subprocess.run(
            self._shell(script),
            cwd=self.directory,
            env=self.variables,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        assert result.returncode == status, f"{script}\n{result.stdout[-4000:]}"
        return result.stdout

    def export_access_key(self):
        self.variables["CONFIG_CENTER_TOKEN"] = self.variables["ACCESS_KEY"]

    @contextlib.contextmanager
    def starts(self, script):
        """Yields a function that waits until the script has printed a text, and returns all output."""

        def prints(text, seconds=60):
            def has_printed():
                assert process.poll() is None, output.read_text()[-4000:]
                return re.search(text, output.read_text())

            return wait_until(has_printed, f"{script} prints {text}", seconds).string

        output = self.directory.with_name("output")
        with open(output, "w") as file:
            process = subprocess.Popen(
                self._shell(script), cwd=self.directory, env=self.variables, stdout=file, stderr=file, process_group=0
            )
        try:
            yield prints
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    def sees_changes(self, script):
        with self.starts(script) as prints:
            prints(r"greeting\W+hello", 600)  # The script may first compile the library.
            self.admin.publish(CONFIG, "greeting: bye\n")
            prints(r"greeting\W+bye")


@pytest.fixture
def user(make_node, tmp_path):
    return User(make_node(), tmp_path)


@pytest.mark.parametrize("language", LIBRARIES)
def test_program_of_connect_follows_changes(user, language, tmp_path):
    """tests/installation does this with a whole release, and without caches."""
    source = copy_sources(tmp_path / "source", f"clients/{language}", "script/package-libraries", "VERSION")
    run("git", "init", "--quiet", source)
    run("git", "add", ".", cwd=source)
    run(source / "script/package-libraries", language)
    with serve_directory(tmp_path / "releases") as url:
        script = ROOT / "packaging/release_directory.py"
        run(sys.executable, script, tmp_path / "releases", url, VERSION, "--libraries", source / "build/libraries")
        # Go would keep this build of the module for the next run, in which the same version has other content.
        user.variables |= {"RELEASES": url, "GOMODCACHE": str(tmp_path / "modules"), "GOFLAGS": "-modcacherw"}
        user.export_access_key()
        install, start = write_program(language, user.directory)
        user.runs(install)
        user.sees_changes(start)


@pytest.mark.parametrize("language", LIBRARIES)
def test_example_follows_changes(user, language):
    user.export_access_key()
    user.sees_changes(f'cd "$CLONE/examples/{language}" && {EXAMPLES[language]}')


@pytest.mark.parametrize("language", ["python"])
def test_program_of_the_readme_reads_its_config(user, language):
    install, _ = step(2)
    user.continues_after(install)
    [(_, program)] = blocks("README.md", "Connect a program")
    (user.directory / "main.py").write_text(program)
    user.export_access_key()
    assert user.runs(".venv/bin/python main.py") == "hello\n"


@pytest.mark.parametrize("language", ["python"])
def test_walkthrough_stops_a_bad_change_shows_why_and_publishes_the_fix(user, language):
    (install, start), [bad_change], [find_out], [fix, clean_up] = map(step, (2, 3, 4, 5))
    reason = "greeting is longer than 10 characters"
    user.continues_after(install)
    with user.starts(start + 'echo "program=$program"; wait') as prints:
        prints("greeting: hello")

        assert reason in user.runs(bad_change, status=3)
        assert user.runs(f"config-center get {CONFIG}") == "greeting: hello\n"

        found = user.runs(find_out)
        assert "a very warm welcome" in found and reason in found
        assert "stopped" in found and "gray release" not in found

        user.runs(fix)
        printed = prints("greeting: welcome")
        assert "a very warm welcome" not in printed

        user.runs(re.search(r"program=\d+\n", printed)[0] + clean_up)
        assert "steps" not in user.admin.get("/v1/environments/prod").json()


def test_request_of_the_protocol_gets_the_snapshot_that_the_page_shows(user):
    (_, request), (_, displayed) = blocks("docs/reference/client-protocol.md", "The request")
    displayed = json.loads(displayed)
    user.admin.publish(CONFIG, "greeting: hello\npool:\n  size: 8\nversion: 1.10\n")
    user.export_access_key()
    snapshot = json.loads(user.runs(request))
    assert snapshot | {"cursor": displayed["cursor"], "revision": displayed["revision"]} == displayed
