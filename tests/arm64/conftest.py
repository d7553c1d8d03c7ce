"""Fixtures: the packages of the cross build. The tests run in tests/arm64/emulated."""

import subprocess

import pytest

from harness import ROOT


@pytest.fixture(scope="session")
def packages():
    """The directory with the output of script/package."""
    return ROOT / "build/packages-arm64"


@pytest.fixture(scope="session")
def portable(packages, tmp_path_factory):
    """The .tar.gz, unpacked."""
    directory = tmp_path_factory.mktemp("portable")
    version = (ROOT / "VERSION").read_text().split()[0]
    archive = packages / f"config-center-{version}-arm64.tar.gz"
    subprocess.run(["tar", "-xzf", archive, "--strip-components=1", "-C", directory], check=True)
    return directory
