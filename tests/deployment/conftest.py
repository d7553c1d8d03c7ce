"""Shared fixtures of the tests on hosts."""

import os
import pathlib
import platform

import pytest

from harness.deployment.installation import Packages
from harness.deployment.testbed import RELEASE, HostTestbed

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
def current_testbed(request, tmp_path_factory):
    """A function that returns the hosts of the module. It replaces them if a test has failed since they were created."""
    testbed, failures = None, 0

    def current():
        nonlocal testbed, failures
        if testbed and failures != request.session.testsfailed:
            used, testbed = testbed, None
            used.close()
        if not testbed:
            failures = request.session.testsfailed
            testbed = HostTestbed(request.module.HOSTS, tmp_path_factory.mktemp("bed"))
        return testbed

    yield current
    if testbed:
        testbed.close()


@pytest.fixture
def testbed(current_testbed):
    """The hosts that the module names in HOSTS. Its tests share them to save time. A failed test can leave them in any
    state, so the next test gets new ones."""
    return current_testbed()
