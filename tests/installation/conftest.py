"""Fixtures for installing as a new user does: outside the checkout, with an empty home directory and so no caches."""

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from harness import ROOT
from harness.conformance.install_lines import serve_directory
from harness.conformance.subjects import copy_sources
from harness.installation import CLIENT, GIT_URL, Newcomer, Release
from harness.node import BINARY, Node
from harness.packages import packaging_environment
from harness.public_clients import run


@pytest.fixture(scope="session")
def release(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Release]:
    directory = tmp_path_factory.mktemp("www") / "releases"
    with serve_directory(directory) as url:
        programs = "--binary", BINARY, "--client", CLIENT
        run(ROOT / "script/release", directory, url, *programs, env=packaging_environment())
        yield Release(directory, url)


@pytest.fixture(scope="session")
def git_mirror(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A repository with the files of the work tree, so that the tests also see what is not committed."""
    mirror = copy_sources(tmp_path_factory.mktemp("git") / "config-center.git", ".")
    run("git", "init", "--quiet", "--initial-branch=main", mirror)
    run("git", "add", ".", cwd=mirror)
    run(
        "git", "-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--quiet", "-m", "All", cwd=mirror
    )
    return mirror


@pytest.fixture
def newcomer(make_node: Callable[[], Node], tmp_path: Path) -> Newcomer:
    return Newcomer(make_node(), tmp_path)


@pytest.fixture
def with_release(newcomer: Newcomer, release: Release) -> Newcomer:
    newcomer.variables["RELEASES"] = release.url
    return newcomer


@pytest.fixture
def with_git(newcomer: Newcomer, git_mirror: Path) -> Newcomer:
    """Its Git takes the mirror for the server of the pages."""
    server = GIT_URL.removesuffix(".git")  # Go leaves the suffix out
    rules = f'[url "{git_mirror.as_uri()}"]\ninsteadOf = {GIT_URL}\ninsteadOf = {server}\n'
    (newcomer.home / ".gitconfig").write_text(rules)
    newcomer.variables["GIT_ALLOW_PROTOCOL"] = "file:https"  # Go would otherwise also try SSH, which no rule covers
    return newcomer
