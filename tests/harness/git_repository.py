"""A Git repository with configs, and the clones in which its CI jobs run."""

import itertools
import subprocess
import time

from harness.node import environment


class Repository:
    """The branch main, whose commits are a minute apart unless a test says otherwise."""

    def __init__(self, directory):
        self.directory, self.clones = directory / "origin", (directory / f"clone-{n}" for n in itertools.count())
        self.times = itertools.count(int(time.time()) - 86400, 60)
        self.directory.mkdir(parents=True)
        self.git("init", "-q", "-b", "main")

    def git(self, *arguments, author="li", age=0, cwd=None):
        """`age` moves the time of a commit back by that many seconds."""
        user = ["-c", f"user.name={author.title()} Example", "-c", f"user.email={author}@example.com"]
        date = f"@{next(self.times) - age} +0000"
        variables = environment(self.directory.parent, GIT_COMMITTER_DATE=date)
        return subprocess.check_output(
            ["git", *user, *map(str, arguments)], cwd=cwd or self.directory, env=variables, text=True
        ).strip()

    def commit(self, message, files, **kwargs):
        """`files` maps "environment/application/name" to a content, or to None to delete it. Names below "access/"
        are plain paths. Returns the hash."""
        for name, content in files.items():
            parts = name.split("/")
            cluster = ["default"] if parts[2:] and parts[0] != "access" else []
            file = self.directory.joinpath(*parts[:2], *cluster, *parts[2:])
            file.parent.mkdir(parents=True, exist_ok=True)
            if content is None:
                file.unlink()
            else:
                file.write_text(content)
        self.git("add", "-A")
        self.git("commit", "-q", "--allow-empty", "-m", message, **kwargs)
        return self.git("rev-parse", "HEAD")

    def revert(self, **kwargs):
        self.git("revert", "--no-edit", "HEAD", **kwargs)
        return self.git("rev-parse", "HEAD")

    def clone(self, commit="main", depth=0):
        """Returns a checkout that knows no later commit. With the depth 0, it has the whole history."""
        clone = next(self.clones)
        self.git("init", "-q", "-b", "main", clone)
        self.git("remote", "add", "origin", self.directory.as_uri(), cwd=clone)
        self.git("fetch", "-q", *([f"--depth={depth}"] if depth else []), "origin", commit, cwd=clone)
        self.git("checkout", "-q", "--detach", "FETCH_HEAD", cwd=clone)
        return clone
