"""Fixtures of the conformance suite: script/test conformance. See README.md."""

import concurrent.futures
import contextlib
import pathlib

import pytest

from harness import ROOT
from harness.client import log_in
from harness.cluster.cluster import Cluster
from harness.cluster.network import LoopbackNetwork
from harness.conformance.application import Application
from harness.conformance.differences import AGENT_DIFFERS
from harness.conformance.stub_proxy import StubProxy
from harness.conformance.subjects import DEFAULT_SUBJECTS, SUBJECTS, Program, ProgramGroup, build
from harness.node import Node, free_port
from harness.token_issuer import FakeIssuer


def pytest_addoption(parser):
    parser.addoption("--subjects", default=",".join(DEFAULT_SUBJECTS), help="test only these, separated by commas")
    parser.addoption("--builds", default=ROOT / "build/conformance", help="the directory that keeps the built programs")


def pytest_configure(config):
    if unknown := set(selected_subjects(config)) - set(SUBJECTS):
        raise pytest.UsageError(f"--subjects: {', '.join(unknown)} is not one of {', '.join(SUBJECTS)}")


def selected_subjects(config):
    return config.getoption("--subjects").split(",")


def applicable_subjects(item):
    """A test with the parameter `language` is only about that library."""
    if language := getattr(item, "callspec", None) and item.callspec.params.get("language"):
        return [language] if language in selected_subjects(item.config) else []
    return [
        subject
        for subject in selected_subjects(item.config)
        if subject != "agent" or not {item.originalname, item.path.name} & AGENT_DIFFERS.keys()
    ]


def pytest_collection_modifyitems(config, items):
    unused = {item for item in items if item.nodeid.startswith("conformance/") and not applicable_subjects(item)}
    config.hook.pytest_deselected(items=list(unused))
    items[:] = [item for item in items if item not in unused]


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    report = (yield).get_result()
    if report.failed:
        for program in (entry for programs in getattr(item, "started", ()) for entry in programs):
            report.sections.append((f"end of the log of {program.name}", program.log()[-2000:]))


@pytest.fixture(scope="session")
def built_programs(pytestconfig):
    """{subject: its program}"""
    subjects, builds = selected_subjects(pytestconfig), pathlib.Path(pytestconfig.getoption("--builds")).resolve()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return dict(zip(subjects, pool.map(lambda subject: build(subject, builds), subjects)))


@pytest.fixture
def start(request, built_programs, tmp_path):
    """start(application, "--resolve", servers=[…], labels="blue") → ProgramGroup, one of each subject.

    Keywords are variables without CONFIG_CENTER_, in which {name} is the subject; None unsets one. A subject has the
    same home directory, and so the same copies, in all starts of a test. At the end, all programs must close cleanly."""
    started = request.node.started = []
    tokens = set()

    def start(application, *arguments, servers=None, named=None, **settings):
        urls = ",".join(getattr(server, "url", server) for server in servers or [application.admin.node])
        settings = {"server": urls, "token": application.access_key["key"], **settings}
        tokens.add(application.access_key["key"])
        variables = {f"CONFIG_CENTER_{name.upper()}": value for name, value in settings.items()}
        started.append(ProgramGroup())
        for name in applicable_subjects(request.node):
            command = [built_programs[name], named or application.path, *arguments]
            started[-1].append(Program(name, command, tmp_path / name, variables))
        return started[-1]

    yield start
    try:
        for programs in started:
            if programs.is_running and not hasattr(request.node, "has_failed"):
                programs.close()
            assert not [program.name for program in programs for token in tokens if token in program.log()], (
                "a token is logged"
            )
    finally:
        for programs in started:
            programs.kill()


@pytest.fixture(scope="session")
def issuer():
    with FakeIssuer() as issuer:
        yield issuer


@pytest.fixture(scope="session")
def node(tmp_path_factory, issuer):
    """The node of all tests that do not harm it."""
    with contextlib.closing(Node(tmp_path_factory.mktemp("node"), workloads_issuers=issuer.setting)) as node:
        yield node.start()


@pytest.fixture(scope="session")
def admin(node):
    return log_in(node)


@pytest.fixture
def shop(admin):
    """An application without configs at the shared node."""
    return Application(admin)


@pytest.fixture
def stub_proxy(node, closing):
    return closing(StubProxy(node))


@pytest.fixture
def make_node(tmp_path, closing):
    """make_node(**settings) → a running node for this test alone, which keeps its port."""
    return lambda **settings: closing(Node(tmp_path / "server", server_port=free_port(), **settings)).start()


@pytest.fixture
def cluster(tmp_path, closing):
    """Three nodes. Each has a proxy that can cut it off from the others."""
    return closing(Cluster(tmp_path / "group", network=LoopbackNetwork(), delayed=True)).start()
