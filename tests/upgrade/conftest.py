"""Fixtures for the upgrade from the previous release: script/test --upgrade."""

import contextlib
import os
import pathlib
import sys

TESTS = pathlib.Path(__file__).parent.parent
sys.path += [str(TESTS / folder) for folder in ("integration", "cluster", "kubernetes", ".")]

import pytest

pytest.register_assert_rewrite("installed", "processes", "shop")  # before they are imported
# ruff: noqa: E402

import previous_release
from command import Command
from node import BINARY
from reports import pytest_runtest_makereport  # noqa: F401 (a hook)
from shop import Shop


@pytest.fixture(autouse=True)
def previous_program(tmp_path):
    program = previous_release.PROGRAM
    assert os.path.exists(program), f"{program} is missing: script/test --upgrade builds it"
    assert Command(tmp_path, program=program)("--version").stdout.split()[1] == previous_release.VERSION


@pytest.fixture(scope="session")
def packages(tmp_path_factory):
    """The folder with the packages of this version. As for tests/hosts, CONFIG_CENTER_TEST_PACKAGES can name one."""
    if given := os.environ.get("CONFIG_CENTER_TEST_PACKAGES"):
        return pathlib.Path(given).resolve()
    agent = pathlib.Path(BINARY).with_name("config-center-agent")
    return previous_release.pack(previous_release.ROOT, BINARY, agent, tmp_path_factory.mktemp("packages"))


@pytest.fixture
def shop(cluster, tmp_path):
    """Each file has its own `cluster`, which runs the previous release."""
    with contextlib.closing(Shop(cluster.group, cluster.balancer, tmp_path / "clients")) as shop:
        yield shop.start()
