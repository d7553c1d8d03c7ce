"""Shared fixtures of the tests on hosts."""

import os
import pathlib
import platform

import pytest

from harness.hosts.bed import RELEASE, Bed
from harness.hosts.installation import Packages

collect_ignore = [] if RELEASE == "12" else ["test_replacing_hosts.py"]  # it begins with hosts of Debian 12


@pytest.fixture(scope="session")
def packages(request, tmp_path_factory):
    prebuilt = os.environ.get("CONFIG_CENTER_TEST_PACKAGES")
    # A package runs on the release that built it, and on later ones.
    assert prebuilt or platform.freedesktop_os_release()["VERSION_ID"] <= RELEASE, (
        "hosts of Debian 12 cannot run a program that was built here: run script/package on Debian 12, "
        "and name its output directory in CONFIG_CENTER_TEST_PACKAGES"
    )
    directory = pathlib.Path(prebuilt).resolve() if prebuilt else request.getfixturevalue("package_directory")
    return Packages(directory, tmp_path_factory.mktemp("packages"))


@pytest.fixture(scope="module")
def current_bed(request, tmp_path_factory):
    """A function that returns the hosts of the module. It replaces them if a test has failed since they were created."""
    bed, failures = None, 0

    def current():
        nonlocal bed, failures
        if bed and failures != request.session.testsfailed:
            used, bed = bed, None
            used.close()
        if not bed:
            failures = request.session.testsfailed
            bed = Bed(request.module.HOSTS, tmp_path_factory.mktemp("bed"))
        return bed

    yield current
    if bed:
        bed.close()


@pytest.fixture
def bed(current_bed):
    """The hosts that the module names in HOSTS. Its tests share them to save time. A failed test can leave them in any
    state, so the next test gets new ones."""
    return current_bed()
