#!/usr/bin/env python3
"""Runs linters and type checkers on the files that were added after release 2.0.0. script/lint installs the tools, and
calls it. ruff and the console's checks cover older files too, so script/lint runs those itself.

  script/lint_new.py          check the new files
  script/lint_new.py --list   only list them
"""

import concurrent.futures
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import tidy

BASE = "d587e0e7ed04341d578cb95e1acc41e7adfe93d3"  # release 2.0.0
ROOT = Path(__file__).resolve().parent.parent
WORK = ROOT / "build/lint-new"
NODE_MODULES = ROOT / "console/node_modules"

Findings = Iterator[str]


def run(*command: str | Path, cwd: Path = ROOT, **env: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, cwd=cwd, env=os.environ | env, capture_output=True, text=True, errors="replace")


def report_failure(result: subprocess.CompletedProcess[str]) -> Findings:
    if result.returncode != 0:
        yield result.stdout + result.stderr or f"{result.args[0]} ended with status {result.returncode}"


def report_without_older(result: subprocess.CompletedProcess[str], is_older: Callable[[str], bool]) -> Findings:
    """For a tool that also checks older files. It prints one finding a line, with indented details."""
    findings = re.findall(r"^[^#\s].*(?:\n[ \t].*)*", result.stdout + result.stderr, re.M)
    if not findings:
        yield from report_failure(result)
    elif result.returncode != 0:
        yield from (finding for finding in findings if not is_older(finding))


def find_new_files(root: Path, base: str) -> list[str]:
    """The files of the work tree that `base` lacks, also untracked ones. A moved file is not new."""
    if run("git", "cat-file", "-e", f"{base}^{{commit}}", cwd=root).returncode != 0:
        sys.exit(
            f"script/lint_new.py: cannot tell which files are new, because this clone lacks the commit {base[:9]}. "
            "In a shallow clone, run: git fetch --unshallow"
        )
    # Git detects renames only among the files of the index, so the untracked ones go into a copy of it.
    with tempfile.TemporaryDirectory() as directory:
        env = os.environ | {"GIT_INDEX_FILE": f"{directory}/index"}
        index = run("git", "rev-parse", "--git-path", "index", cwd=root).stdout.strip()
        shutil.copy2(root / index, env["GIT_INDEX_FILE"])
        subprocess.run(["git", "add", "--all", "--intent-to-add"], cwd=root, env=env, check=True)
        diff = ["git", "diff", "--find-renames", "-l0", "--diff-filter=A", "--name-only", "-z", base, "--"]
        names = subprocess.check_output(diff, cwd=root, env=env, text=True).split("\0")
    return [name for name in names if (root / name).is_file() and not (root / name).is_symlink()]


def is_test(file: str) -> bool:
    return bool(re.search(r"(^|/)tests?/|(^|/)test_[^/]*$|[._]test\.\w+$", file))


def detect_suffix(file: Path) -> str:
    """A script without one goes by its interpreter. The tools of Node.js cannot read such a script."""
    if file.suffix:
        return file.suffix
    with file.open("rb") as stream:
        interpreter = re.match(rb"#!.*[/ ](python|node)", stream.readline(200))
    return {b"python": ".py", b"node": "node"}[interpreter[1]] if interpreter else ""


def group_by_manifest(files: list[str], manifest: str) -> dict[Path | None, list[str]]:
    """By the nearest directory that has this file."""
    groups: dict[Path | None, list[str]] = {}
    for file in files:
        directory = next((ROOT / path for path in Path(file).parents if (ROOT / path / manifest).exists()), None)
        groups.setdefault(directory, []).append(file)
    return groups


def make_empty_directory(name: str) -> Path:
    shutil.rmtree(WORK / name, ignore_errors=True)
    (WORK / name).mkdir(parents=True)
    return WORK / name


def tidy_group(files: list[str], new_files: list[str], flags: list[str]) -> list[str]:
    """Checks the files as one unit: nearly all the time goes to the headers of libraries, which they share."""
    with tempfile.NamedTemporaryFile("w", suffix=".cc", dir=WORK) as unit:
        unit.write("".join(f'#include "{ROOT / file}"\n' for file in files))
        unit.flush()
        only_new = f"--header-filter=/({'|'.join(map(re.escape, new_files))})$"
        options = ["--quiet", "--config-file=.clang-tidy", tidy.GROUP_CHECKS, only_new]
        compiler_options = [*flags, "-w", "-ferror-limit=0"]  # the build reports warnings
        result = run("clang-tidy-22", *options, unit.name, "--", *compiler_options, cwd=ROOT, **tidy.MALLOC_ENV)
    errors = re.findall(r"^(.+?):\d+:\d+: error: (.*) \[clang-diagnostic-error\]$", result.stdout, re.M)
    if not errors or len(files) == 1:
        return list(report_failure(result))
    # Files of different targets may use the same name in an unnamed namespace.
    print(f"clang-tidy splits a group, which takes longer, because of {': '.join(errors[0])}", flush=True)
    apart = [file for file in files if any(path == str(ROOT / file) for path, _ in errors)]
    if len(apart) in (0, len(files)):
        apart = files[::2]
    parts = (apart, [file for file in files if file not in apart])
    return [finding for part in parts for finding in tidy_group(part, new_files, flags)]


def check_cpp(files: list[str]) -> Findings:
    library = [file for file in files if re.match(r"(clients|examples|tests/conformance/programs)/cpp/", file)]
    server = [file for file in files if file not in library]
    groups = [(library, ["-std=c++17", f"-I{ROOT}/clients/cpp/include", '-DCONFIG_CENTER_VERSION=""'])]
    if server:
        compiled = tidy.configure(WORK / "cmake", "-DBUILD_TESTING=ON")
        for file in [file for file in server if file.endswith(".cc") and file not in compiled]:
            server.remove(file)
            yield f"{file}: no CMake target compiles this file, so clang-tidy cannot check it. Add it to one"
        # A group spans targets, so it gets the include paths and the macros of all.
        commands = " ".join(
            entry["command"] for entry in json.loads((WORK / "cmake/compile_commands.json").read_text())
        )
        words = shlex.split(commands.replace(" -isystem ", " -isystem"))
        flags = [*dict.fromkeys(word for word in words if word.startswith(("-I", "-isystem", "-D", "-std=")))]
        groups += [([file for file in server if is_test(file) == tests], flags) for tests in (False, True)]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        for job in [pool.submit(tidy_group, group, files, flags) for group, flags in groups if group]:
            yield from job.result()


def check_rust(files: list[str]) -> Findings:
    for crate, members in group_by_manifest(files, "Cargo.toml").items():
        seen: set[str] = set()
        if crate:
            # A copy, because Cargo writes a Cargo.lock beside Cargo.toml.
            copy = make_empty_directory(f"rust/{crate.relative_to(ROOT)}")
            shutil.copytree(crate, copy, dirs_exist_ok=True, ignore=shutil.ignore_patterns("target"))
            options = ["--quiet", "--all-targets", "--all-features", "--message-format=json"]
            result = run(
                "cargo", "clippy", *options, "--", "--cap-lints=warn", cwd=copy, CARGO_TARGET_DIR=f"{WORK}/cargo"
            )
            findings = []
            for event in map(json.loads, result.stdout.splitlines()):
                if event["reason"] == "compiler-message":
                    message = event["message"]
                    paths = {crate / span["file_name"] for span in message["spans"] if span["is_primary"]}
                    if message["level"] == "error" or paths & {ROOT / file for file in members}:
                        findings.append(f"{crate.relative_to(ROOT)}: {message['rendered']}")
                elif event["reason"] == "compiler-artifact" and Path(event["manifest_path"]).parent == copy:
                    output = Path(event["filenames"][0])  # a file NAME-HASH.d beside it lists the sources
                    for rule in output.parent.glob(f"*-{output.stem.rpartition('-')[2]}.d"):
                        seen |= {os.path.relpath(crate / word, ROOT) for word in rule.read_text().split()}
                    seen.add(os.path.relpath(crate / Path(event["target"]["src_path"]).relative_to(copy), ROOT))
            yield from dict.fromkeys(findings)  # the library and its tests report the same
            if result.returncode != 0:
                yield result.stderr
                continue
        for file in sorted(set(members) - seen):
            yield f"{file}: no crate compiles this file, so Clippy cannot check it. Declare it with `mod` in one"


def check_go(files: list[str]) -> Findings:
    for module, members in group_by_manifest(files, "go.mod").items():
        unseen = {ROOT / file for file in members}
        for system in ("linux", "windows", "darwin"):  # a build constraint may exclude a file
            if not module or not unseen:
                break
            template = "{{.Dir}} {{.GoFiles}} {{.CgoFiles}} {{.TestGoFiles}} {{.XTestGoFiles}}"
            listing = run("go", "list", "-e", "-f", template, "./...", cwd=module, GOOS=system)
            yield from report_failure(listing)
            sources = {
                Path(directory, name)
                for directory, _, names in (line.partition(" [") for line in listing.stdout.splitlines())
                for name in re.findall(r"[^][ ]+", names)
            }
            older = tuple(f"{path.relative_to(module)}:" for path in sources - unseen)
            if packages := {path.parent for path in sources & unseen}:
                # Only compile errors start with "vet:".
                result = run("go", "vet", *sorted(packages), cwd=module, GOOS=system)
                yield from report_without_older(result, lambda finding: finding.removeprefix("./").startswith(older))
            unseen -= sources
        for path in sorted(unseen):
            yield f"{path.relative_to(ROOT)}: no Go module compiles this file, so go vet cannot check it. Add it to one"


def check_java(files: list[str]) -> Findings:
    project = make_empty_directory("java")
    shutil.copy(ROOT / "script/linters/pom.xml", project)
    for file in files:
        (project / "src/main/java" / file).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / file, project / "src/main/java" / file)
    result = run("mvn", "--batch-mode", "--no-transfer-progress", "pmd:check", cwd=project)
    if result.returncode != 0:
        yield from re.findall(r"PMD Failure: (.*)", result.stdout) or report_failure(result)


def check_python_types(files: list[str]) -> Findings:
    # Older modules have no annotations. Modules of different directories may have the same name.
    options = ["--strict", "--follow-imports=silent", "--allow-untyped-calls", "--ignore-missing-imports"]
    options += ["--scripts-are-modules", "--python-version=3.15", f"--cache-dir={WORK}/mypy"]
    for directory in sorted({Path(file).parent for file in files}):
        group = [file for file in files if Path(file).parent == directory]
        yield from report_failure(run("mypy", *options, *group, MYPYPATH="script:tests:clients/python/src"))


def check_javascript(files: list[str]) -> Findings:
    config = "--config=script/linters/eslint.config.mjs"
    yield from report_failure(run(NODE_MODULES / ".bin/eslint", config, "--max-warnings=0", *files))


def check_javascript_types(files: list[str]) -> Findings:
    project = make_empty_directory("typescript") / "tsconfig.json"
    settings = {"extends": f"{ROOT}/script/linters/tsconfig.json", "files": [str(ROOT / file) for file in files]}
    project.write_text(json.dumps(settings))
    result = run("node", NODE_MODULES / "typescript-native/bin/tsc", "--pretty", "false", "--project", project)

    def is_older(finding: str) -> bool:
        location = re.match(r"(.+?\.[cm]?[jt]sx?)\(\d+,\d+\): ", finding)
        return location is not None and location[1] not in files

    yield from report_without_older(result, is_older)


def refuse(files: list[str]) -> Findings:
    for file in files:
        yield f"{file}: no linter checks such a file. Use the suffix of its neighbors, or extend script/lint_new.py"


def plan(root: Path, files: list[str]) -> dict[str, tuple[Callable[[list[str]], Findings], list[str]]]:
    """The checks that have something to do, with their files."""

    def select(suffixes: str) -> list[str]:
        return [file for file in files if detect_suffix(root / file) in suffixes.split()]

    javascript = select(".js .mjs .cjs .jsx .ts .mts .cts .tsx")
    checks = {
        "clang-tidy": (check_cpp, select(".cc .h")),
        "Clippy": (check_rust, select(".rs")),
        "go vet": (check_go, select(".go")),
        "PMD": (check_java, select(".java")),
        "mypy": (check_python_types, [file for file in select(".py .pyi") if not is_test(file)]),
        "ESLint": (check_javascript, [file for file in javascript if not file.startswith("console/")]),
        "tsc": (
            check_javascript_types,
            [file for file in javascript if not is_test(file) and not re.match(r"console/src/.*\.tsx?$", file)],
        ),
        "other languages": (refuse, select(".c .cpp .cxx .hh .hpp .inc .ipp .cs .kt .scala .rb .php .vue node")),
    }
    return {name: check for name, check in checks.items() if check[1]}


def main(arguments: list[str]) -> int:
    if arguments not in ([], ["--list"]):
        sys.exit(__doc__)
    os.chdir(ROOT)
    new_files = find_new_files(ROOT, BASE)
    if arguments:
        sys.stdout.writelines(f"{file}\n" for file in new_files)
        return 0
    WORK.mkdir(parents=True, exist_ok=True)
    status = 0
    for name, (check, files) in plan(ROOT, new_files).items():
        start, result = time.monotonic(), "passed"
        try:
            for finding in check(files):
                print(finding.rstrip())
                status, result = 1, "FAILED"
        except (OSError, subprocess.CalledProcessError) as error:
            print(f"script/lint_new.py: cannot run {name}: {error}. script/lint installs the tools")
            status, result = 1, "FAILED"
        print(f"{name}: {result} (new files: {len(files)}, {time.monotonic() - start:.0f} s)", flush=True)
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
