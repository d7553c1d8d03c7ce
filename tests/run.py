"""Installs what the selected tests need, builds it, and runs them with CTest and pytest.

usage: script/test [--TIER...] [AREA | FILE]... [OPTION...] [ARGUMENT...]

Every test is in one tier. A tier runs all of its tests, or fails. All but the first need root and micromamba.
  --short          the default: unit tests, and the API and CLI of a node
  --ci             faults, databases, console, deployment files and libraries. .ci/run runs it after the short tier
  --release        the packages, with other people's software: clients, proxies, hosts, Docker, Kubernetes, Arm
  --stress         sanitizers, clang-tidy, long random searches and platform variants; it takes many hours

Options:
  --last-failed    repeats only the tests that failed
  --resume         continues the last run of the same command: runs what failed or was not reached
  --preset NAME    tests the build of this CMake preset, such as dev, package or asan

Further arguments go to pytest or CTest, whichever runs the area.

Examples:
  script/test cluster                                  one area, without its stress tests
  script/test tests/integration/test_cli.py -k login   some tests of one file
  script/test unit -R model                            some unit tests
  script/test --short --preset asan unit               the unit tests, with sanitizers
  script/test --ci --last-failed                       after a fix
  script/test --release --resume                       after an interruption
"""

import argparse
import contextlib
import dataclasses
import hashlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from xml.etree import ElementTree

from harness import PYTHON, ROOT, TESTS
from harness.areas import AREAS, SHORT_TARGETS, TIERS
from harness.privileges import is_privileged

JOBS = 3 * len(os.sched_getaffinity(0))  # tests wait for longer than they compute
NO_TESTS_SELECTED = 5  # an exit status of pytest


@dataclasses.dataclass(frozen=True)
class Selection:
    tiers: list
    areas: dict  # Area → the paths that pytest gets for it
    preset: str
    arguments: list  # for the runner
    last_failed: bool
    resume: bool

    def union(self, field):
        """The words of this field in all selected areas."""
        return sorted({word for area in self.areas for word in getattr(area, field).split()})

    @property
    def build_directory(self):
        return ROOT / "build" / self.preset

    @property
    def journal(self):
        """The file that lists the steps and Python tests that have passed in the unfinished run of this selection."""
        identity = repr((self.tiers, list(self.areas.values()), self.preset, self.arguments, self.last_failed))
        return ROOT / "build/journals" / hashlib.sha256(identity.encode()).hexdigest()[:16]


def usage_error(message):
    print(f"script/test: {message}", file=sys.stderr)
    sys.exit(2)


def find_area(word):
    """The area and the absolute path for the name of an area, or for a path in one."""
    path = pathlib.PurePath(os.path.normpath(word).removeprefix(f"{ROOT}/").removeprefix("tests/"))
    if not path.parts or path.parts[0] not in AREAS:
        usage_error(f'"{word}" is not an area, nor a file in one. script/test --help lists the areas')
    area = AREAS[path.parts[0]]
    if len(path.parts) > 1 and not (area.runner == "pytest" and (TESTS / str(path).partition("::")[0]).exists()):
        usage_error(f"there is no Python test {word}. To select CTest tests, use: script/test AREA -R PATTERN")
    return area, str(TESTS / path)


def parse(args):
    parser = argparse.ArgumentParser("script/test", add_help=False, allow_abbrev=False)
    for flag in (*TIERS, "last-failed", "resume"):
        parser.add_argument(f"--{flag}", action="store_true")
    presets = json.loads((TESTS.parent / "CMakePresets.json").read_text())["buildPresets"]
    parser.add_argument("--preset", metavar="NAME", choices=[preset["name"] for preset in presets])
    options, arguments = parser.parse_known_args(args)
    areas = {}
    while arguments and not arguments[0].startswith("-"):
        area, path = find_area(arguments.pop(0))
        areas.setdefault(area, []).append(path)

    tiers = [tier for tier in TIERS if getattr(options, tier)]
    for area in areas:
        if tiers and not set(tiers) & set(area.tiers.split()):
            usage_error(f"{area.name} has no tests in that tier. Its tiers are: {area.tiers}")
    if arguments and not areas:
        usage_error(
            f'unknown option "{arguments[0]}". Those of pytest and CTest follow an area: see script/test --help'
        )
    if arguments and len({area.runner or area.name for area in areas}) > 1:
        usage_error(f'"{arguments[0]}" must follow areas that pytest runs, or that CTest runs: see script/test --help')
    if arguments and (fixed := [area.name for area in areas if area.command and "$@" not in area.command]):
        usage_error(f"{fixed[0]} takes no arguments")
    if areas:
        tiers = tiers or ["short", "ci", "release"]
    else:
        tiers = tiers or ["short"]
        areas = {area: [str(TESTS / area.name)] for area in AREAS.values() if set(tiers) & set(area.tiers.split())}
    if options.last_failed and any(area.command for area in areas):
        usage_error("--last-failed knows only the tests of pytest and CTest: use --resume")
    is_packaged = options.release or ("release" in tiers and any(area.preset == "package" for area in areas))
    preset = options.preset or ("package" if is_packaged else "release")
    return Selection(tiers, areas, preset, arguments, options.last_failed, options.resume)


def call(*command, **options):
    return subprocess.run(command, cwd=ROOT, **options).returncode


def build(selection):
    """Installs and builds what the selection needs, and returns whether that succeeded."""
    packages, targets = selection.union("packages"), selection.union("targets")
    if selection.tiers == ["short"]:
        packages, targets = [], [name for name in targets if name in SHORT_TARGETS.split()]
    if selection.preset in ("asan", "tsan"):
        packages.append("sanitizers")
    if selection.preset not in ("release", "package"):  # only these have the static agent
        targets = [name for name in targets if name != "config-center-agent"]
    if call("script/bootstrap", "test", *packages):
        return False
    if targets and (
        call("cmake", "--preset", selection.preset, "--log-level=WARNING", stdout=subprocess.DEVNULL)
        or call("cmake", "--build", selection.build_directory, "--target", *targets)
    ):
        return False
    return "console" not in packages or not call("console/install", "checks")


def any_of(names):
    return f"^({'|'.join(names)})$"


def run_ctest(selection, areas, environment):
    # CTest's --rerun-failed ignores labels and forgets the failures of one tier when another fails, so we keep names.
    failures, report = (selection.build_directory / name for name in ("failed_tests.txt", "tests.xml"))
    failed = set(failures.read_text().split()) if failures.exists() else set()
    command = ["ctest", "--test-dir", selection.build_directory, "--output-on-failure", "--output-junit", report]
    command += ["--parallel", str(JOBS), "-L", any_of(selection.tiers), "-L", any_of(area.name for area in areas)]
    command += ["--no-tests=ignore", "-R", any_of(failed)] if selection.last_failed else ["--no-tests=error"]
    report.write_text("<testsuite/>")
    status = call(*command, *selection.arguments, env=environment)
    results = {test.get("name"): test.get("status") for test in ElementTree.parse(report).iter("testcase")}
    failures.write_text("\n".join(name for name in sorted({*failed, *results}) if results.get(name) != "run"))
    return status == 0 if results or status else None


def run_pytest(selection, areas, environment):
    """`areas` is the common pool, or one area with its own workers."""
    paths = [path for area in areas for path in selection.areas[area]]
    command = [
        *areas[0].wrapper.split(),
        PYTHON,
        "-m",
        "pytest",
        "-q",
        "-rfE",
        "--instafail",
        "--durations=10",
        *paths,
    ]
    command += [f"--tiers={','.join(selection.tiers)}", f"--journal={selection.journal}"]
    command += [f"--basetemp={tempfile.mkdtemp(dir=environment['TMPDIR'], prefix='')}"]
    command += [f"--timeout={4 * 3600 if 'stress' in selection.tiers else 2400}"]  # it only ends a test that hangs
    workers = areas[0].dedicated_workers or min(JOBS, 8)
    if workers > 1 and (len(paths) > 1 or os.path.isdir(paths[0])):
        # This caches the rewritten assertions, on which every worker would otherwise spend ten seconds.
        call(*command, "--collect-only", env=environment | {"PYTHONDONTWRITEBYTECODE": ""}, capture_output=True)
        # A restarted worker would retry the test that crashed it.
        command += [f"--numprocesses={workers}", "--dist=loadfile", "--max-worker-restart=0"]
    if selection.last_failed:
        command.append("--last-failed")
    status = call(*command, *selection.arguments, env=environment)
    return None if status == NO_TESTS_SELECTED and (selection.last_failed or selection.resume) else status == 0


def run_command(selection, areas, _environment):
    [area] = areas
    script = area.command.replace("script/test", "script/test --resume") if selection.resume else area.command
    return not call("bash", "-euo", "pipefail", "-c", script, area.name, *selection.arguments)


def plan(selection):
    """[(name, function, areas)]. A function returns whether its tests passed, or None if none were left to repeat."""
    areas = list(selection.areas)
    steps = [
        ("ctest", run_ctest, [area for area in areas if area.runner == "ctest"]),
        ("pytest", run_pytest, [area for area in areas if area.runner == "pytest" and not area.dedicated_workers]),
        *((area.name, run_pytest, [area]) for area in areas if area.dedicated_workers),
        *((area.name, run_command, [area]) for area in areas if area.command),
    ]
    return [step for step in steps if step[2]]


def make_temporary_directory():
    """In memory if there is room: on a disk, most tests take half as long again."""
    parent = None
    if "TMPDIR" not in os.environ and os.path.isdir("/dev/shm"):
        memory = os.statvfs("/dev/shm")
        if not memory.f_flag & os.ST_NOEXEC and memory.f_bavail * memory.f_frsize >= 4 << 30:
            parent = "/dev/shm"
    directory = tempfile.mkdtemp(dir=parent, prefix="c")  # short: the path of a socket has at most 107 bytes
    os.chmod(directory, 0o1777)
    return directory


@contextlib.contextmanager
def run_in_background(command):
    """Runs a build on idle processors. Yields a function that waits for it, and returns whether it succeeded."""
    with tempfile.TemporaryFile("w+") as log:
        idle = ["chrt", "--idle", "0", *command.split()]
        process = subprocess.Popen(idle, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0)

        def wait():
            print(f"Waiting for {command}")
            if process.wait():
                log.seek(0)
                print(log.read())
            return process.returncode == 0

        try:
            yield wait
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGTERM)
                process.wait()


def timed(name, function):
    """Runs a step, and returns its row of the summary: name, result and duration."""
    print(f"\n===== {name} =====")
    start = time.monotonic()
    result = {True: "passed", False: "FAILED", None: "nothing to repeat"}[function()]
    return name, result, f"{time.monotonic() - start:5.0f} s"


def run_tests(selection, temporary):
    """Runs every step, also after a failure, and yields the rows of the summary."""
    journal = selection.journal
    if finished := journal.read_text().splitlines():
        print(f"Resuming: {len(finished)} tests and steps passed earlier, and do not run again even if files changed.")
    environment = os.environ | {
        "TMPDIR": temporary,
        "CONFIG_CENTER_BINARY": str(selection.build_directory / "config-center"),
        "CONFIG_CENTER_SANITIZER": {"asan": "address", "tsan": "thread"}.get(selection.preset, ""),
    }
    with contextlib.ExitStack() as stack:
        unbuilt = [area for area in selection.areas if area.build and area.name not in finished]
        builds = {area.name: stack.enter_context(run_in_background(area.build)) for area in unbuilt}
        for name, function, areas in plan(selection):
            if name in finished:
                yield name, "passed earlier", ""
                continue
            row = timed(
                name, lambda: (name not in builds or builds[name]()) and function(selection, areas, environment)
            )
            if row[1] == "passed":
                with journal.open("a") as file:
                    print(name, file=file)
            yield row


def table(rows):
    widths = [max(map(len, column)) for column in zip(*rows)]
    return "\n".join("  " + "  ".join(cell.ljust(width) for cell, width in zip(row, widths)).rstrip() for row in rows)


def main(args):
    if {"--help", "-h"} & set(args):
        areas = sorted(AREAS.values(), key=lambda area: (TIERS.index(area.default_tier), area.name))
        print(f"{__doc__}\nAreas, and their tiers:\n{table([(area.name, area.tiers, area.summary) for area in areas])}")
        return 0
    selection = parse(args)
    if ("--ci" in args or any(area.root for area in selection.areas)) and not is_privileged():
        usage_error("these tests mount file systems and create networks: use sudo, or a privileged container")

    selection.journal.parent.mkdir(parents=True, exist_ok=True)
    selection.journal.open("a" if selection.resume else "w").close()
    start, temporary = time.monotonic(), make_temporary_directory()
    rows = [timed("build", lambda: build(selection))]
    if rows[0][1] == "passed":
        rows += run_tests(selection, temporary)
    failed = any(row[1] == "FAILED" for row in rows)
    if not failed and not selection.journal.read_text():
        print("script/test: no test ran: none of the selected tests has failed, or none matches", file=sys.stderr)
        failed = True
    if not failed:
        selection.journal.unlink()  # a later --resume must not take these results for its own
    rows.append(("total", "FAILED" if failed else "passed", f"{time.monotonic() - start:5.0f} s"))
    print(f"\n{' '.join(['script/test', *args])}:\n{table(rows)}")
    if failed and os.listdir(temporary):
        print(f"\nThe files of the failed tests are in {temporary}: remove them afterwards.")
    else:
        shutil.rmtree(temporary, ignore_errors=True)
    return int(failed)


if __name__ == "__main__":
    sys.stdout.reconfigure(line_buffering=True)  # between the lines of other programs
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        print("\nscript/test: interrupted. To continue, add --resume to the same command.", file=sys.stderr)
        sys.exit(130)
