"""The programs that script/bootstrap installs from conda-forge."""

import pathlib

import pytest

from harness import TESTS

DIRECTORY = pathlib.Path("/usr/local/lib/config-center-stack")


def package_bin_directory(package, subdirectory="bin"):
    """The directory with the programs of a package in a file tests/*/packages.txt."""
    suites = {
        line: file.parent.name
        for file in TESTS.glob("*/packages.txt")
        for line in file.read_text().splitlines()
        if line.startswith(f"{package}=")
    }
    [(pinned, suite)] = suites.items()  # suites that share a package use the same version
    directory = DIRECTORY / pinned.replace("=", "-") / subdirectory
    if not directory.is_dir():
        pytest.fail(f"{pinned} is not installed: script/bootstrap {suite}")
    return directory
