"""Builds and runs tests, and installs what they need first.

script/test                    the short suite, in about ten minutes
script/test -R integration/cli only these of its tests. Such arguments go to ctest, or to the command of the suite
script/test --faults           another suite
script/test --changed          what CI runs: the suites marked "always", those marked "changed" if they cover a changed
                               file, and a part of one of the others in turn. The changes are those after the commit
                               CI_BASE, or else after origin/main, or else those of the last four hours of commits.
                               After CI_MINUTES, only the suites marked "always" begin; the others are listed as NOT RUN
script/test --all              all tests: each suite that is not marked "release". It takes hours
script/test --release          all suites. Records each result in build/results.json, and runs a suite that has passed
                               again only after a change of what it covers

--allow-skips                  a skipped case does not fail the run
--preset NAME                  tests the build of this preset of CMake, such as package or dev
--dry-run                      only says which suites would run, and why
"""

import contextlib
import dataclasses
import datetime
import fnmatch
import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
import tomllib

import summarize_tests

ROOT = pathlib.Path(__file__).resolve().parent.parent
PYTEST = "/usr/bin/python3 -m pytest -q -p no:cacheprovider -rfEs"
RECENT = 4 * 3600  # seconds


@dataclasses.dataclass(frozen=True)
class Suite:
    """A table of tests/suites.toml, which explains the members."""

    name: str
    what: str
    when: str
    covers: list
    install: list = ()
    preset: str = "release"
    targets: list = ("config-center",)
    root: bool = False
    tests: list = ()
    repeats: list = ()
    filter: list = ()
    parts: int = 1
    command: str = ""

    @property
    def invocation(self):
        return "script/test" + ("" if self.name == "short" else f" --{self.name}")


@dataclasses.dataclass(frozen=True)
class Run:
    suite: Suite
    why: str = ""
    part: int | None = None  # from 0; None: the whole suite

    def __str__(self):
        return self.suite.name + ("" if self.part is None else f", part {self.part + 1} of {self.suite.parts}")


def read_suites(root):
    """{name: Suite}. Their `covers` are complete."""
    table = tomllib.loads((root / "tests/suites.toml").read_text())
    suites = {}
    for name, members in table["suites"].items():
        own = ["tests/{}/test_{}.py".format(*test.split("/", 1)) for test in members.get("tests", []) if "/" in test]
        suites[name] = Suite(name, **members | {"covers": members["covers"] + table["everywhere"] + own})
    return suites


def owner_of(test, suites):
    """The name of the suite that a test of CTest belongs to."""
    matches = [(len(p), suite.name) for suite in suites.values() for p in suite.tests if fnmatch.fnmatchcase(test, p)]
    return max(matches)[1]


# --- choosing ---


def git(root, *arguments, check=True):
    return subprocess.run(["git", *arguments], cwd=root, capture_output=True, text=True, check=check).stdout.strip()


def changed_files(root, base, paths=(".",)):
    """Also those that are not committed."""
    changed = git(root, "diff", "--name-only", "--no-renames", base, "--", *paths).splitlines()
    return changed + git(root, "ls-files", "--others", "--exclude-standard", "--", *paths).splitlines()


def base_of_changes(root, named):
    """The commit that the changes begin after. Empty if that is not known: then everything counts as changed."""
    if named:
        return git(root, "rev-parse", "--quiet", "--verify", f"{named}^{{commit}}", check=False)
    base = git(root, "merge-base", "HEAD", "origin/main", check=False)
    if base and git(root, "diff", "--name-only", base):
        return base
    # A new clone of main does not know which commits were pushed together.
    before = int(git(root, "log", "-1", "--format=%ct")) - RECENT
    return git(root, "rev-list", "-1", "--first-parent", f"--min-age={before}", "HEAD")


def runs_for_changes(root, suites, base):
    runs, turns = [], []
    for suite in suites.values():
        if suite.when == "always":
            runs.append(Run(suite, "always"))
        elif suite.when != "changed":
            continue
        elif not base:
            runs.append(Run(suite, "the changes are not known"))
        elif changed := changed_files(root, base, suite.covers):
            runs.append(Run(suite, f"{changed[0]} has changed since {base[:8]}"))
        else:
            turns += [Run(suite, "its turn", part if suite.parts > 1 else None) for part in range(suite.parts)]
    if turns:
        runs.append(turns[int(git(root, "rev-list", "--count", "HEAD")) % len(turns)])
    return runs


def state_of(root, suite):
    """A hash of all that a suite covers, as it is committed."""
    files = git(root, "ls-files", "--stage", "--", *suite.covers)
    return hashlib.sha256(f"{suite}\n{files}".encode()).hexdigest()


class Results:
    """The last result of each suite for a release, with the state that it is valid for."""

    def __init__(self, root):
        self.root, self.file = root, root / "build/results.json"
        self.by_suite = json.loads(self.file.read_text()) if self.file.exists() else {}

    def why_to_run(self, suite):
        """Empty if it has passed, and nothing that it covers has changed since."""
        last = self.by_suite.get(suite.name)
        if last is None:
            return "it has not run yet"
        if not last["passed"]:
            return f"it failed on {last['commit']}"
        return (
            "" if last["state"] == state_of(self.root, suite) else f"what it covers has changed since {last['commit']}"
        )

    def record(self, suite, run):
        """Calls run(), and returns whether it passed. A pass does not count if the files were changed meanwhile."""
        state, commit = state_of(self.root, suite), git(self.root, "rev-parse", "--short", "HEAD")
        passed = run()
        if state != state_of(self.root, suite) or changed_files(self.root, "HEAD", suite.covers):
            print(f"script/test: files of {suite.name} were changed while it ran, so it counts as failed")
            passed = False
        now = datetime.datetime.now(datetime.UTC).isoformat(timespec="seconds")
        self.by_suite[suite.name] = {"passed": passed, "commit": commit, "state": state, "time": now}
        self.file.parent.mkdir(exist_ok=True)
        self.file.with_suffix(".new").write_text(json.dumps(self.by_suite, indent=2) + "\n")
        self.file.with_suffix(".new").replace(self.file)
        return passed


# --- running ---


def succeeds(*command, **options):
    return subprocess.run(command, cwd=ROOT, **options).returncode == 0


def configure(preset):
    return succeeds("cmake", "--preset", preset, "--log-level=WARNING", stdout=subprocess.DEVNULL)


def build(preset, targets):
    return configure(preset) and succeeds("cmake", "--build", f"build/{preset}", "--target", *targets)


@contextlib.contextmanager
def building_ahead(suites):
    """Builds for these suites of one preset meanwhile, with the processor time that other tests leave while they wait.
    Each suite still builds what is missing, and reports the errors."""
    sets = sorted({name for suite in suites for name in suite.install})
    if not suites or not succeeds("script/bootstrap", *sets) or not configure(suites[0].preset):
        yield
        return
    targets = [target for suite in suites for target in suite.targets]
    command = ["chrt", "--idle", "0", "ninja", "-C", f"build/{suites[0].preset}", f"-j{os.cpu_count()}", *targets]
    with subprocess.Popen(command, cwd=ROOT, stdout=subprocess.DEVNULL) as ninja:
        try:
            yield
        finally:
            ninja.terminate()


def folder_in_memory():
    """A new folder for temporary files, or None if there is no room. On a disk, most tests take half as long again."""
    if "TMPDIR" in os.environ or not os.path.isdir("/dev/shm"):
        return None
    memory = os.statvfs("/dev/shm")
    if memory.f_flag & os.ST_NOEXEC or memory.f_bavail * memory.f_frsize < 4 << 30:
        return None
    folder = tempfile.mkdtemp(dir="/dev/shm", prefix="c")  # short: the path of a socket has at most 107 bytes
    os.chmod(folder, 0o1777)
    return folder


def run_ctest(run, suites, preset, arguments):
    def listed(*filters):
        output = subprocess.check_output(["ctest", "--preset", preset, "--show-only=json-v1", *filters], cwd=ROOT)
        return [test["name"] for test in json.loads(output[output.index(b"{") :])["tests"]]

    suite = run.suite
    chosen = [test for test in listed(*suite.filter) if owner_of(test, suites) in (suite.name, *suite.repeats)]
    if run.part is not None:
        chosen = chosen[run.part :: suite.parts]
    others = "|".join(sorted(set(listed()) - set(chosen)))  # by exclusion, so that -R is left to the caller
    report = ROOT / "build" / preset / "tests.xml"
    report.unlink(missing_ok=True)
    memory = folder_in_memory()
    command = ["ctest", "--preset", preset, "--output-junit", report, "-E", f"^({others})$", *arguments]
    passed = succeeds(*command, env=os.environ | ({"TMPDIR": memory} if memory else {}))
    if memory and passed:
        shutil.rmtree(memory, ignore_errors=True)
    elif memory:
        print(f"script/test: the files of the failed tests are in {memory}, in memory: remove them afterwards")
    return report.exists() and summarize_tests.summarize(report) and passed


def run_command(suite, preset, arguments):
    program = {"CONFIG_CENTER_BINARY": str(ROOT / "build" / preset / "config-center")} if suite.targets else {}
    script = f'pytest() {{ $PYTEST "$@"; }}\n{suite.command}'
    environment = program | os.environ | {"PYTEST": PYTEST}
    return succeeds("bash", "-euo", "pipefail", "-c", script, suite.name, *arguments, env=environment)


def execute(run, suites, preset, arguments):
    """Installs, builds and runs. Returns whether all of that succeeded."""
    suite, preset = run.suite, preset or run.suite.preset
    if suite.install and not succeeds("script/bootstrap", *suite.install):
        return False
    has_program = suite.command and "CONFIG_CENTER_BINARY" in os.environ
    if suite.targets and not has_program and not build(preset, suite.targets):
        return False
    if suite.command:
        return run_command(suite, preset, arguments)
    # The tests of the console are in the builds that have it.
    if (ROOT / "build" / preset / "console").is_dir() and not succeeds("console/install", "checks"):
        return False
    return run_ctest(run, suites, preset, arguments)


def table(rows):
    widths = [max(map(len, column)) for column in zip(*rows)]
    return "\n".join("  " + "  ".join(cell.ljust(width) for cell, width in zip(row, widths)).rstrip() for row in rows)


def list_of(suites):
    return table([(suite.invocation, suite.what + (" (needs root)" if suite.root else "")) for suite in suites])


def refuse(text):
    print(f"script/test: {text}", file=sys.stderr)
    sys.exit(2)


def parse(words, suites):
    """The selection, such as "faults" or "all"; our own options; and the arguments for the suite."""
    selection, options, arguments = None, {}, []
    words = iter(words)
    for word in words:
        if word in ("--allow-skips", "--dry-run", "--help", "-h"):
            options[word] = True
        elif word == "--preset":
            options[word] = next(words, None) or refuse("--preset needs the name of a preset, such as package")
        elif word.startswith("--") and word[2:] in (*suites, "changed", "all", "release"):
            if selection:
                refuse(f"choose either --{selection} or {word}")
            selection = word[2:]
        elif not selection and not arguments and not re.match(r"-\w", word):
            refuse(f'"{word}" is no suite. script/test --help lists them; arguments for ctest can follow --short')
        else:
            arguments.append(word)
    if {"-E", "--exclude-regex"} & {*arguments}:
        refuse("-E would add the tests of other suites: choose tests with -R")
    if arguments and selection in ("changed", "all", "release"):
        refuse(f'--{selection} takes no "{arguments[0]}": give it to one suite')
    if selection == "release" and options.keys() & {"--allow-skips", "--preset"}:
        refuse("a release is tested as tests/suites.toml says: without --allow-skips and --preset")
    return selection or "short", options, arguments


def main(words):
    suites = read_suites(ROOT)
    selection, options, arguments = parse(words, suites)
    if options.keys() & {"--help", "-h"}:
        print(f"{__doc__}\nSuites:\n{table([(f'--{each.name}', each.when, each.what) for each in suites.values()])}")
        return 0
    if "--allow-skips" in options:
        os.environ["CONFIG_CENTER_ALLOW_SKIPS"] = "1"

    results, valid = None, []
    if selection == "changed":
        runs = runs_for_changes(ROOT, suites, base_of_changes(ROOT, os.environ.get("CI_BASE")))
    elif selection == "all":
        runs = [Run(each) for each in suites.values() if each.when != "release" and not (each.root and os.geteuid())]
    elif selection == "release":
        if changed := changed_files(ROOT, "HEAD"):
            refuse(f"{changed[0]} is not committed. A release is a commit: commit or stash your changes")
        # Otherwise the cases that need root would be left out, and their suites recorded as passed.
        if any(each.root for each in suites.values()) and not succeeds("unshare", "--mount", "--net", "true"):
            refuse("--release needs root, with the right to mount and to create networks")
        os.environ.pop("CONFIG_CENTER_ALLOW_SKIPS", None)
        os.environ.pop("CONFIG_CENTER_BINARY", None)
        results = Results(ROOT)
        runs = [Run(each, why) for each in suites.values() if (why := results.why_to_run(each))]
        valid = [each for each in suites.values() if not results.why_to_run(each)]
    else:
        runs = [Run(suites[selection])]
    if "--dry-run" in options:
        print(table([(str(run), run.why) for run in runs]) or "No suite needs to run.")
        return 0
    if os.geteuid() and (needing := [run.suite.name for run in runs if run.suite.root]):
        refuse(f"--{needing[0]} needs root: run it with sudo")

    rows = [(each.name, "passed", f"on {results.by_suite[each.name]['commit']}") for each in valid]
    first = [run for run in runs if run.suite.when == "always" or selection != "changed"]
    sanitized = [run for run in runs if run not in first and run.suite.preset == "asan"]
    others = [run for run in runs if run not in first + sanitized]
    runs, too_late = first + others + sanitized, []
    last_start = time.monotonic() + 60 * float(os.environ.get("CI_MINUTES") or "inf")

    def perform(run):
        if run not in first and time.monotonic() >= last_start:
            too_late.append(run)
            rows.append((str(run), "NOT RUN", f"CI_MINUTES had passed. Run it yourself: {run.suite.invocation}"))
            return
        print(f"\n===== [{runs.index(run) + 1}/{len(runs)}] {run}: {run.suite.what}{run.why and f' ({run.why})'} =====")
        began = time.monotonic()

        def attempt():
            return execute(run, suites, options.get("--preset"), arguments)

        passed = results.record(run.suite, attempt) if results else attempt()
        rows.append(
            (" ".join([str(run), *arguments]), "passed" if passed else "FAILED", f"{time.monotonic() - began:.0f} s")
        )

    for run in first:
        perform(run)
    with building_ahead([] if "--preset" in options else [run.suite for run in sanitized]):
        for run in others:
            perform(run)
    for run in sanitized:
        perform(run)

    whole = [*valid, *(run.suite for run in runs if run.part is None and run not in too_late)]
    if not_run := [each for each in suites.values() if each not in whole]:
        print(f"\nSuites that did not run:\n{list_of(not_run)}")
    print(f"\n{table(rows)}")
    return int(any(row[1] == "FAILED" for row in rows))


if __name__ == "__main__":
    sys.stdout.reconfigure(line_buffering=True)  # between the lines of other programs
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        sys.exit(130)
