#!/usr/bin/env python3
"""Runs clang-tidy on the sources of the program. Tests are not checked; script/lint checks new files, tests too.

  script/tidy.py FILE...   these files
  script/tidy.py           all files, in the groups of cmake/Unity.cmake

Groups are faster, because clang-tidy reads the headers of libraries once for all their files. But only a single file
shows missing includes and unused using declarations.
"""

import concurrent.futures
import json
import os
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
# As for the compiler: cmake/ccache_launcher.
MALLOC_ENV = {"LD_PRELOAD": "libjemalloc.so.2", "MALLOC_CONF": "thp:always,metadata_thp:always,dirty_decay_ms:-1"}
# A group includes .cc files. The second check only looks at the group's own lines.
GROUP_CHECKS = "--checks=-bugprone-suspicious-include,-misc-unused-using-decls"


def find_includers(root):
    """For each header, the files that include it directly."""
    includers = {}
    for file in sorted([*root.glob("src/**/*.cc"), *root.glob("src/**/*.h")]):
        for header in re.findall(r'^#include "(.+)"', file.read_text(), re.M):
            includers.setdefault(f"src/{header}", []).append(str(file.relative_to(root)))
    return includers


def select_units(root, files, units):
    """The units by which clang-tidy sees the files, in their order. For a header, that is its own .cc file, or else the
    nearest one that includes it."""
    includers = find_includers(root)
    found = []
    for file in dict.fromkeys(files):
        candidates = [file]
        for candidate in candidates:  # grows: a breadth-first search
            if candidate in units:
                found.append(candidate)
                break
            source = candidate.removesuffix(".h") + ".cc"
            nearest = sorted(includers.get(candidate, []), key=lambda includer: includer != source)
            candidates += [includer for includer in nearest if includer not in candidates]
    return list(dict.fromkeys(found))


def configure(build_dir, *options):
    """Creates the compile commands and the generated headers. Returns the files that are compiled, and the programs'
    main files."""
    subprocess.run(["cmake", "--preset", "lint", "-B", build_dir, *options], stdout=subprocess.DEVNULL, check=True)
    subprocess.run(["cmake", "--build", build_dir, "--target", "generated"], stdout=subprocess.DEVNULL, check=True)
    commands = json.loads((ROOT / build_dir / "compile_commands.json").read_text())
    compiled = {os.path.relpath(os.path.realpath(command["file"]), ROOT) for command in commands}
    return compiled | {f"src/{main.name}" for main in ROOT.glob("src/*.cc")}


def tidy(build_dir, files, *options):
    """Prints the findings, and returns whether there are none."""

    def check(file):
        command = ["clang-tidy-22", "--quiet", "-p", build_dir, *options, file]
        result = subprocess.run(command, env=os.environ | MALLOC_ENV, capture_output=True, text=True)
        if result.returncode != 0:
            print(result.stdout + result.stderr, end="", flush=True)
        return result.returncode == 0

    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        return all(list(pool.map(check, files)))


def main(arguments):
    requested = [os.path.relpath(os.path.realpath(argument), ROOT) for argument in arguments]
    os.chdir(ROOT)
    subprocess.run(["script/bootstrap", "tidy"], check=True)
    if not arguments:
        build_dir = "build/lint-unity"
        compiled = configure(build_dir, "-DCC_UNITY_BATCH_SIZE=80")
        # Not the generated sources, and not the group of config-center-agent, which repeats files of other groups.
        files = sorted(file for file in compiled if re.match(rf"src/|{build_dir}/src/.*/unity/", file))
        description = f"all files, in {len(files)} groups"
        options = [GROUP_CHECKS]
    else:
        build_dir, options = "build/lint", []
        units = {file for file in configure(build_dir) if file.startswith("src/")}
        if unknown := [file for file in requested if not select_units(ROOT, [file], units)]:
            sys.exit(f"script/tidy.py: {unknown[0]} is not a source of the program\n\n{__doc__}")
        files = select_units(ROOT, requested, units)
        description = ", ".join(files)
    if not files:
        sys.exit("script/tidy.py: found no file to check")
    is_clean = tidy(build_dir, files, *options)
    print(f"clang-tidy checked {description}: {'no findings' if is_clean else 'see the findings above'}")
    return 0 if is_clean else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
