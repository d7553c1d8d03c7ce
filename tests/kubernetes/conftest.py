"""Fixtures for the tests on a real Kubernetes: script/test kubernetes.

To keep the cluster between runs: `testkube up`, then `testkube exec PYTHON -m pytest tests/kubernetes/test_x.py`,
with harness.PYTHON."""

import contextlib
import os

import pytest

from harness.kubernetes.images import load_images
from harness.kubernetes.kube import Namespace
from harness.node import BINARY


@pytest.fixture(scope="session", autouse=True)
def require_testkube():
    """These tests delete pods and volumes, so they must never reach another cluster."""
    if not os.environ.get("TK_INSIDE"):
        pytest.exit("these tests run in the network of testkube: script/test kubernetes", 2)


@pytest.fixture(scope="session")
def images(tmp_path_factory):
    return load_images(BINARY, tmp_path_factory.mktemp("package"))


@pytest.fixture(scope="module")
def make_namespace(tmp_path_factory):
    """make_namespace() → a namespace that is deleted after the last test of the file."""
    with contextlib.ExitStack() as stack:
        yield lambda: stack.enter_context(contextlib.closing(Namespace(tmp_path_factory.mktemp("namespace"))))


@pytest.fixture
def namespace(tmp_path):
    with contextlib.closing(Namespace(tmp_path)) as created:
        yield created


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport():
    report = (yield).get_result()
    if report.failed:
        report.sections += [(f"namespace {namespace.name}", namespace.report()) for namespace in Namespace.existing]
