"""Fixtures for the tests with real containers: script/test containers."""

import contextlib

import pytest

from harness.docker_daemon import Docker


@pytest.fixture(scope="session")
def docker(package_directory, make_disk_directory):
    """A daemon with the images config-center and config-center-agent, which are built from the package."""
    [archive] = package_directory.glob("config-center-images-*.tgz")
    # With old kernels, Docker's overlays cannot be stored in memory.
    with contextlib.closing(Docker(make_disk_directory())) as docker:
        for arguments in (["-t", "config-center"], ["-t", "config-center-agent", "--target", "agent"]):
            with archive.open("rb") as context:
                docker("build", *arguments, "-", stdin=context)
        yield docker
