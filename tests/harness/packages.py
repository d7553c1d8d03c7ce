"""Runs script/package for the tests that install its output."""

import fcntl
import os
import pathlib
import subprocess

from harness import ROOT
from harness.node import BINARY

AGENT = pathlib.Path(BINARY).with_name("config-center-agent")

# With these variables Git also reads a repository that belongs to another user, whatever the home directory says.
TRUST_REPOSITORY = {"GIT_CONFIG_COUNT": "1", "GIT_CONFIG_KEY_0": "safe.directory", "GIT_CONFIG_VALUE_0": "*"}

BROKEN_PROGRAM = """#!/bin/sh
# Reports the expected version, but does not run.
case "$*" in --version) echo "config-center @VERSION@"; exit 0 ;; "node settings "*) exit 0 ;; esac
echo "this version is broken" >&2; exit 1
"""


def packaging_environment():
    """The environment for script/package. An inherited SOURCE_DATE_EPOCH would hide whether it uses the commit's time."""
    return {name: value for name, value in os.environ.items() if name != "SOURCE_DATE_EPOCH"} | TRUST_REPOSITORY


def build_packages(program, directory):
    """Returns `directory` with the output of script/package for a program and the agent of this build.

    Processes can share the directory: the first one builds, and the others wait for it. Callers only read it."""
    with open(f"{directory}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (directory / "SHA256SUMS").exists():
            command = [ROOT / "script/package", "--binary", program, "--agent", AGENT, "--output", directory]
            subprocess.run(command, env=packaging_environment(), check=True)
    return directory


def repack_deb(original, directory, name, modify):
    """Returns `directory`/`name`.deb, a copy of the package `original` whose unpacked tree `modify` has changed."""
    tree, package = directory / name, directory / f"{name}.deb"
    subprocess.run(["dpkg-deb", "-R", original, tree], check=True)
    modify(tree)
    subprocess.run(
        ["dpkg-deb", "--root-owner-group", "-Zzstd", "-z1", "-b", tree, package], check=True, capture_output=True
    )
    return package


def build_variants(original, directory):
    """Returns two variants of a .deb: one that works but has another checksum, and one whose server does not start."""
    script = BROKEN_PROGRAM.replace("@VERSION@", (ROOT / "VERSION").read_text().split()[0])
    return (
        repack_deb(
            original,
            directory,
            "other",
            lambda tree: (tree / "usr/share/doc/config-center/other").write_text("other\n"),
        ),
        repack_deb(original, directory, "broken", lambda tree: (tree / "usr/bin/config-center").write_text(script)),
    )
