"""Unchanged frameworks and tools, set up as their own manuals say, as clients of a node: script/test frameworks."""

import functools
import pathlib
import shutil

import pytest

from harness import public_clients
from harness.conda_packages import package_bin_directory
from harness.frameworks.center import Center
from harness.frameworks.programs import Jvm, Program

HERE = pathlib.Path(__file__).resolve().parent


@pytest.fixture
def make_center(closing, directories):
    """make_center(**settings) → a Center of this test alone."""
    return lambda **settings: closing(Center(next(directories), **settings)).start()


@pytest.fixture
def center(make_center):
    return make_center()


@pytest.fixture
def start(closing, directories):
    """start(*command, **variables) → a running Program."""
    return lambda *command, **variables: closing(Program(next(directories), command, variables))


@pytest.fixture(scope="session")
def java(tmp_path_factory):
    """java("dubbo") → the command line for the classes of this directory of jvm/."""

    @functools.cache
    def compile_sources(name):
        source, classes = HERE / "jvm" / name, tmp_path_factory.mktemp(name)
        if (source / "META-INF").is_dir():
            shutil.copytree(source / "META-INF", classes / "META-INF")
        return public_clients.java_with_pom(
            classes, source / "pom.xml", [HERE / "jvm/Probe.java", source / "Main.java"]
        )

    return compile_sources


@pytest.fixture
def start_jvm(java, closing, directories):
    """start_jvm("dubbo", system_properties, *arguments) → a Jvm whose application has started, unless must_start is
    off."""

    def start(name, properties, *arguments, must_start=True):
        jvm = closing(Jvm(next(directories), java(name), properties, arguments))
        jvm.outcome = jvm.line()
        assert jvm.outcome == "started" or not must_start
        return jvm

    return start


@pytest.fixture(scope="session")
def npm(tmp_path_factory):
    """A copy of the directory node/, with the packages that its programs need."""
    directory = tmp_path_factory.mktemp("npm") / "node"
    shutil.copytree(HERE / "node", directory)
    public_clients.run(
        "npm", "install", "--silent", "--no-audit", "--no-fund", "--prefer-offline", "--maxsockets=4", cwd=directory
    )
    return directory


@pytest.fixture(scope="session")
def python(tmp_path_factory):
    """An interpreter with the packages that the programs in python/ need."""
    base = package_bin_directory("python") / "python3"
    return public_clients.python(tmp_path_factory.mktemp("python"), "-r", HERE / "python/requirements.txt", base=base)
