"""Runs script/package for the tests that install its output."""

import fcntl
import os
import pathlib
import subprocess

from harness import ROOT

# With these variables Git also reads a repository that belongs to another user, whatever the home directory says.
TRUST_REPOSITORY = {"GIT_CONFIG_COUNT": "1", "GIT_CONFIG_KEY_0": "safe.directory", "GIT_CONFIG_VALUE_0": "*"}


def packaging_environment():
    """The environment for script/package. An inherited SOURCE_DATE_EPOCH would hide whether it uses the commit's time."""
    return {name: value for name, value in os.environ.items() if name != "SOURCE_DATE_EPOCH"} | TRUST_REPOSITORY


def build_packages(program, directory):
    """Returns `directory` with the output of script/package for a program and the config-center-agent beside it.

    Processes can share the directory: the first one builds, and the others wait for it. Callers only read it."""
    agent = pathlib.Path(program).with_name("config-center-agent")
    with open(f"{directory}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (directory / "SHA256SUMS").exists():
            command = [ROOT / "script/package", "--binary", program, "--agent", agent, "--output", directory]
            subprocess.run(command, env=packaging_environment(), check=True)
    return directory
