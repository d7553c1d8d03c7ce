"""Which files script/lint_new.py takes as new, and which checks they get."""

import subprocess
from pathlib import Path

import pytest

import lint_new


def git(root: Path, *arguments: str) -> str:
    identity = ["-c", "user.name=Test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"]
    return subprocess.check_output(["git", *identity, *arguments], cwd=root, text=True).strip()


def write(root: Path, *names: str) -> None:
    for name in names:
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(f"{name}\n" * 20)


def commit(root: Path) -> str:
    git(root, "add", "--all")
    git(root, "commit", "--message=Change")
    return git(root, "rev-parse", "HEAD")


def test_added_and_untracked_files_are_new_but_not_changed_moved_or_ignored_ones(tmp_path: Path) -> None:
    git(tmp_path, "init")
    write(tmp_path, "changed.cc", "moved.cc", "moved_without_git.cc")
    (tmp_path / ".gitignore").write_text("ignored.cc\n")
    base = commit(tmp_path)
    write(tmp_path, "committed.cc", "removed.cc")
    git(tmp_path, "mv", "moved.cc", "a.cc")
    commit(tmp_path)
    write(tmp_path, "untracked ü.cc", "ignored.cc")
    (tmp_path / "changed.cc").write_text("other\n")
    (tmp_path / "removed.cc").unlink()
    (tmp_path / "moved_without_git.cc").rename(tmp_path / "b.cc")
    status = git(tmp_path, "status", "--porcelain")

    assert lint_new.find_new_files(tmp_path, base) == ["committed.cc", "untracked ü.cc"]
    assert git(tmp_path, "status", "--porcelain") == status


def test_shallow_clone_is_refused_with_the_remedy(tmp_path: Path) -> None:
    git(tmp_path, "init")
    write(tmp_path, "a")
    base = commit(tmp_path)
    write(tmp_path, "b")
    commit(tmp_path)
    git(tmp_path, "clone", "--depth=1", tmp_path.as_uri(), "shallow")
    with pytest.raises(SystemExit, match="git fetch --unshallow"):
        lint_new.find_new_files(tmp_path / "shallow", base)


@pytest.mark.parametrize(
    "file, checks",
    [
        ("src/a_test.cc", ["clang-tidy"]),
        ("src/a.hpp", ["other languages"]),
        ("script/a.py", ["mypy"]),
        ("script/a", ["mypy"]),
        ("tests/harness/a.py", []),
        ("clients/node/src/a.ts", ["ESLint", "tsc"]),
        ("clients/node/tests/a.test.mts", ["ESLint"]),
        ("console/src/a.ts", []),
        ("console/a.config.ts", ["tsc"]),
        ("docs/a.md", []),
    ],
)
def test_file_gets_the_checks_that_do_not_cover_all_files(tmp_path: Path, file: str, checks: list[str]) -> None:
    write(tmp_path, file)
    (tmp_path / file).write_text("#!/usr/bin/env python3\n")
    assert list(lint_new.plan(tmp_path, [file])) == checks
