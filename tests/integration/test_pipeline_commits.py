"""A pipeline in a real Git repository: the order of commits, authors, previews, waiting and promotion."""

import concurrent.futures
import os
import re
import shutil

import pytest

from harness.changes import CHANGES, read, review, start_gray, stop
from harness.command import Command
from harness.errors import has_reason
from harness.git_repository import Repository


class Project:
    """An environment of its own, whose directory has the same name. Files are named "application/name"."""

    def __init__(self, node, admin, environment, tmp_path):
        self.node, self.admin, self.environment, self.tmp_path = node, admin, environment, tmp_path
        admin.put(f"/v1/environments/{environment}", {}, expect=201)
        self.repository = Repository(tmp_path / "git")
        self.key = self.add_key(role="publisher")

    def add_key(self, role="viewer", **members):
        members |= {"environment": self.environment, "role": role}
        return self.admin.post("/v1/keys", members, expect=201).json()["key"]

    def commit(self, message, files, **kwargs):
        files = {f"{self.environment}/{name}": content for name, content in files.items()}
        return self.repository.commit(message, files, **kwargs)

    def job(self, commit="main", *options, depth=0, key=None):
        """Returns the command line of a job, and its arguments."""
        clone = self.repository.clone(commit, depth)
        command = Command(clone.with_suffix(".home"), self.node, CONFIG_CENTER_TOKEN=key or self.key, CI="true")
        return command, ("apply", clone / self.environment, "--prune", "--yes", *options)

    def run(self, commit="main", *options, expect=0, **kwargs):
        command, arguments = self.job(commit, *options, **kwargs)
        return command(*arguments, expect=expect)

    def start(self, *options, **kwargs):
        command, arguments = self.job("main", *options, **kwargs)
        return command.start(*arguments)

    def rules(self, **rules):
        self.admin.put(f"/v1/environments/{self.environment}", rules, expect=200)

    def address(self, name):
        return f"{self.environment}/{name.replace('/', '/default/')}"

    def published(self):
        prefix = f"{self.environment}/"
        return {
            config["address"].removeprefix(prefix).replace("/default/", "/"): self.admin.read(config["address"]).body
            for config in self.admin.items("/v1/configs", environment=self.environment)
        }

    def changes(self, state="active"):
        return self.admin.items(CHANGES, environment=self.environment, state=state)


@pytest.fixture
def project(node, admin, app, tmp_path):
    return Project(node, admin, app, tmp_path)


def finish(process, expect):
    output = "".join(process.communicate(timeout=300))
    assert process.returncode == expect, output
    return output


def wait_for_progress(process):
    assert any(line.startswith("change ") for line in process.stderr)


@pytest.mark.parametrize("depth, age", [(0, 0), (0, 3600), (1, 0), (1, 3600)])
def test_an_older_commit_changes_nothing(project, depth, age):
    first = project.commit("First", {"cart/a.yaml": "pool: 1\n", "mail/a.yaml": "a: 1\n", "same/a.yaml": "a: 1\n"})
    project.run(first, depth=depth)
    second = project.commit(
        "Second", {"cart/a.yaml": "pool: 2\n", "cart/b.yaml": "b: 1\n", "mail/a.yaml": None}, age=age
    )
    project.run(second, depth=depth)
    newer = project.published()
    assert "mail/a.yaml" not in newer
    for options in [], ["--dry-run"]:
        assert has_reason(project.run(first, *options, depth=depth, expect=1).stderr, "pipeline_commit_is_older")
    project.run(second, depth=depth)
    assert project.published() == newer
    project.run(project.repository.revert(), depth=depth)
    assert project.published()["cart/a.yaml"] == b"pool: 1\n"
    project.run(first, depth=depth)
    project.run(second, "--force", depth=depth)
    assert project.published() == newer


@pytest.mark.parametrize("depth, age", [(0, 3600), (1, 0)])
def test_a_late_job_does_not_add_what_was_reverted(project, depth, age):
    project.run(project.commit("First", {"cart/a.yaml": "pool: 1\n"}))
    late = project.commit("Add mail", {"mail/a.yaml": "a: 1\n"})
    project.repository.revert()
    project.run(project.commit("Nothing", {}, age=age), depth=depth)
    project.run(late, depth=depth, expect=1)
    assert list(project.published()) == ["cart/a.yaml"]


def test_an_older_job_leaves_a_newer_open_change_alone(project):
    first = project.commit("First", {"cart/a.yaml": "pool: 1\n"})
    project.run(first)
    project.rules(approvals=1)
    second = project.commit("Second", {"cart/a.yaml": "pool: 2\n"})
    project.run(project.commit("Third", {"cart/a.yaml": "pool: 3\n", "cart/b.yaml": "b: 1\n"}))
    before = read(project.admin, project.changes()[0])
    project.run(first)
    project.run(second, expect=1)
    assert read(project.admin, before) == before


def test_an_older_job_does_not_undo_what_came_from_a_moved_directory(project):
    first = project.commit("First", {"cart/a.yaml": "pool: 1\n"})
    project.run(first)
    project.commit("Second", {"cart/a.yaml": "pool: 2\n"})
    project.repository.git("mv", project.environment, "moved")
    command, arguments = project.job(project.commit("Move", {}))
    command("apply", arguments[1].with_name("moved"), "--to", project.environment)
    project.run(first, expect=1)
    assert project.published() == {"cart/a.yaml": b"pool: 2\n"}


@pytest.mark.ci
@pytest.mark.parametrize("approvals", [0, 1])
def test_the_latest_of_simultaneous_jobs_wins(project, approvals):
    project.rules(approvals=approvals)
    for pool in 1, 3, 5:
        commits = [project.commit(f"Pool {n}", {"cart/a.yaml": f"pool: {n}\n"}) for n in (pool, pool + 1)]
        jobs = [project.job(commit) for commit in (*commits, commits[1])]
        with concurrent.futures.ThreadPoolExecutor() as pool_of_threads:
            older, *newer = pool_of_threads.map(lambda job: job[0].start(*job[1]), jobs)
        for process in newer:
            finish(process, 0)
        output = older.communicate()[1]
        assert older.returncode == 0 or has_reason(output, "pipeline_commit_is_older")
        if approvals:
            (change,) = project.changes()
            assert read(project.admin, change)["edits"][0]["content"] == f"pool: {pool + 1}\n"
            project.admin.post(f"{CHANGES}/{change['number']}/reviews", {"verdict": "close"}, expect=200)
        else:
            assert project.published() == {"cart/a.yaml": f"pool: {pool + 1}\n".encode()}


def test_a_key_for_one_application_holds_up_no_other(project):
    first = project.commit("First", {"cart/a.yaml": "pool: 1\n"})
    second = project.commit("Second", {"cart/a.yaml": None, "mail/a.yaml": "a: 1\n"})
    project.run(second, key=project.add_key(role="publisher", application="mail"))
    command, arguments = project.job(first)
    command(*arguments[:2])
    assert "cart/a.yaml" in project.published()


def test_a_change_has_the_commits_that_touched_it_and_their_authors_cannot_approve(project, make_user):
    author, coauthor, other = (make_user("publisher") for _ in range(3))
    project.commit("Add cart", {"cart/a.yaml": "pool: 1\n"}, author="wang")
    project.run(project.commit("Add mail", {"mail/a.yaml": "a: 1\n"}))
    titles = {change["application"]: change["title"] for change in project.changes("published")}
    assert titles == {"cart": "Add cart (Wang Example)", "mail": "Add mail (Li Example)"}

    project.rules(approvals=1)
    project.commit("A mistake", {"cart/a.yaml": "pool: 0\n"}, author=other.name)
    project.repository.revert(author=other.name)
    project.commit("Larger pool", {"cart/a.yaml": "pool: 2\n"}, author=author.name)
    trailer = f"Co-authored-by: Somebody <12+{coauthor.name}@users.noreply.github.com>"
    project.commit(f"Add a limit\n\n{trailer}", {"cart/b.yaml": "limit: 1\n"})
    project.run(project.commit("Unrelated", {}, author=other.name))
    change = read(project.admin, project.changes()[0])
    assert change["title"] == f"Add a limit (Li Example); Larger pool ({author.name.title()} Example)"

    commit = project.commit("Mail", {"mail/a.yaml": "a: 2\n"}, author=other.name)
    for depth in 0, 1:
        project.run(commit, depth=depth)
        assert read(project.admin, change) == change
    for user in author, coauthor:
        assert review(user, change, expect=403).json()["error"]["reason"] == "author_cannot_approve"
    review(other, change)
    assert project.admin.items(f"/v1/releases/{project.address('cart/a.yaml')}")[0]["comment"] == change["title"]


def test_git_runs_as_often_for_many_applications_as_for_one(project, tmp_path):
    calls = tmp_path / "calls"
    (tmp_path / "git-wrapper").mkdir()
    wrapper = tmp_path / "git-wrapper/git"
    wrapper.write_text(f'#!/bin/sh\necho >> {calls}\nexec {shutil.which("git")} "$@"\n')
    wrapper.chmod(0o755)
    counts = []
    for count in 1, 30:
        project.commit("Add", {f"many-{n}/a.yaml": f"a: {count}\n" for n in range(count)})
        command, arguments = project.job()
        command.variables["PATH"] = f"{wrapper.parent}:{os.environ['PATH']}"
        calls.write_text("")
        command(*arguments)
        counts.append(len(calls.read_text()))
    assert 0 < counts[0] == counts[1]


def test_a_developer_key_opens_changes_only_where_approvals_are_required(project, make_user):
    project.run(project.commit("First", {"cart/a.yaml": "pool: 1\n", "mail/a.yaml": "a: 1\n"}))
    key = project.add_key(role="developer")
    project.run(key=key)
    project.commit("Second", {"cart/a.yaml": "pool: 2\n"})
    for options in [], ["--dry-run"]:
        assert "may not publish" in project.run("main", *options, key=key, expect=1).stderr
    project.rules(approvals=1)
    for options in ["--dry-run"], []:
        project.run("main", *options, key=key)
    assert len(project.changes()) == 1
    project.run(project.repository.revert(), key=key)
    assert project.changes() == []
    project.run(project.repository.revert(), key=key)
    review(make_user("publisher"), project.changes()[0])
    assert project.published()["cart/a.yaml"] == b"pool: 2\n"


def test_a_reader_previews_as_markdown(project, cli):
    sealed = cli("secret", "encrypt", f"{project.environment}/cart", input="hunter2").stdout.strip()
    first = {"cart/a.yaml": f"pool: 1\nold: 1\npassword: plain-one\npin: {sealed}\n", "same/a.yaml": "a: 1\n"}
    project.run(project.commit("First", first | {"cart/gone.yaml": "a: 1\n"}))
    reader = project.add_key(secrets=False)
    project.run("main", "--exit-code", key=reader)
    project.rules(approvals=2, steps={"instances": 1, "percents": [100], "interval": "1m"})
    text = '"`` @all\\n# <img src=x>"'
    changed = f"pool: 2\nnote: {text}\npassword: plain-two\npin: {sealed}\ncountry: NO\n"
    project.commit("Second", {"cart/a.yaml": changed, "cart/gone.yaml": None})
    preview = project.run("main", "--markdown", "--exit-code", key=reader, expect=4).stdout
    for part in "`pool`: `1` → `2`", "`old` is removed", "`default/gone.yaml` is deleted", "**Warning** in line 5":
        assert part in preview
    assert "Needs 2 approvals. Steps: 1,100% every 1m" in preview and "Instances: " in preview
    assert not any(part in preview for part in ("same", "plain-", "SEALED"))
    outside_code = re.sub(r"(?<!`)(`+)(?!`).*?(?<!`)\1(?!`)", "", preview)
    assert "@all" in preview and not any(part in outside_code for part in ("@", "<", "`"))
    project.run("main", key=reader, expect=1)
    assert project.changes() == []

    project.commit("Broken", {"cart/a.yaml": "a: [\n"})
    refused = project.run("main", "--markdown", key=reader, expect=1).stdout
    assert has_reason(refused, "import_files_invalid") and "#### `cart`" in refused and "Needs" not in refused
    many = {f"big-{n}/{m}.yaml": "".join(f"k{k}: {'x ' * 99}\n" for k in range(12)) for n in range(9) for m in range(4)}
    project.commit("Large", many | {"cart/a.yaml": changed})
    preview = project.run("main", "--markdown", key=reader).stdout
    assert len(preview.encode()) < 31000 and "more application" in preview


def test_a_hotfix_is_drift(project):
    project.run(project.commit("First", {"cart/a.yaml": "pool: 1\n"}))
    project.admin.publish(project.address("cart/a.yaml"), b"pool: 5\n")
    reader = project.add_key(secrets=False)
    assert has_reason(project.run("main", "--exit-code", key=reader, expect=4).stderr, "pipeline_changed_by_hand")
    assert "**Refused**" in project.run("main", "--markdown", key=reader, expect=1).stdout


def test_a_preview_confirms_no_guess_and_shows_nothing_hidden(project, cli):
    project.run(project.commit("First", {"cart/a.yaml": "pool: 1\n"}))
    cli("publish", project.address("cart/pin.yaml"), "--secret", "--file", "-", input="pin: 1234\n")
    project.rules(approvals=1)
    project.run(project.commit("Second", {"cart/a.yaml": "pool: 2\n"}))
    reader = project.add_key(secrets=False)
    project.commit("Back", {"cart/a.yaml": "pool: 1\n"})
    assert "supersede" in project.run("main", "--dry-run").stderr
    assert "supersede" not in project.run("main", "--dry-run", key=reader).stderr
    assert "may not" in project.run("main", "--dry-run", key=project.add_key(application="mail"), expect=1).stderr

    answers = set()
    for guess in "1234", "9999":
        project.commit("Guess", {"cart/pin.yaml": f"pin: {guess}\n"})
        result = project.run("main", "--markdown", "--exit-code", key=reader, expect=4)
        answers.add(result.stdout + result.stderr)
    assert len(answers) == 1
    revealing = project.run("main", "--markdown", "--exit-code", key=project.add_key(), expect=4).stdout
    assert "is secret" in revealing and "1234" not in revealing and "9999" not in revealing


def test_waiting_follows_a_review(project, cli, make_user):
    reviewer = make_user("publisher")
    project.run(project.commit("First", {"cart/a.yaml": "pool: 1\n"}))
    project.rules(approvals=1)
    project.commit("Second", {"cart/a.yaml": "pool: 2\n"})
    assert "is not published after" in project.run("main", "--wait", "--timeout", "1s", expect=1).stderr
    number = project.changes()[0]["number"]
    job, waiting = project.start("--wait"), cli.start("change", "wait", number)
    wait_for_progress(job)
    project.run(project.commit("Third", {"cart/a.yaml": "pool: 3\n"}))
    assert "got other edits" in finish(job, 1)
    job = project.start("--wait")
    wait_for_progress(job)
    review(reviewer, project.changes()[0])
    assert "published 1 config" in finish(job, 0)
    assert "is published" in finish(waiting, 0)

    project.commit("Fourth", {"cart/a.yaml": "pool: 4\n"})
    job = project.start("--wait")
    wait_for_progress(job)
    review(reviewer, project.changes()[0], "send_back", text="too many")
    assert "was sent back" in finish(job, 1)


def test_waiting_ends_with_status_3_after_a_stop(admin, cli, address):
    admin.publish(address, b"a: 1\n")
    change = start_gray(admin, address, "a: 2\n", percent=10)
    waiting = cli.start("change", "wait", change["number"])
    wait_for_progress(waiting)
    stop(admin, change)
    assert "was stopped" in finish(waiting, 3)
    cli("change", "wait", change["number"], "--timeout", "soon", expect=2)


def test_promoted_files_apply_and_are_the_base_of_the_next_promotion(project, admin, cli, app, make_user):
    source, name = f"dev/{app}/default/a.yaml", f"{app}/a.yaml"
    directory = project.repository.directory / project.environment
    promote = ("promote", f"dev/{app}", project.environment, "--into", directory, "--take", "mode")
    admin.publish(source, b"pool: 1\nhost: db.dev\n")
    cli("publish", f"dev/{app}/default/pin.yaml", "--secret", "--file", "-", input="mode: fast\n")
    cli("publish", f"dev/{app}/default/.rules", "--format", "yaml", "--file", "-", input="a: 1\n")
    project.run(project.commit("First", {name: "pool: 0\nhost: db.prod\n"}))
    project.rules(approvals=1)
    cli(*promote, "--take", "pool", "--dry-run")
    for wrong in (directory.with_name("dev"), directory / "cart"):
        refusal = cli(
            "promote", f"dev/{app}", project.environment, "--into", wrong, "--take", "mode", "--take", "pool", expect=2
        )
        assert "is not named after" in refusal.stderr
    assert project.repository.git("status", "--porcelain") == ""
    assert "is secret" in cli(*promote, "--take", "pool").stderr
    assert not list(directory.rglob("pin.yaml")) and admin.items("/v1/drafts", environment=project.environment) == []
    project.run(project.commit("Promote", {}))
    review(make_user("publisher"), project.changes()[0])
    assert project.published() == {name: b"pool: 1\nhost: db.prod\n", f"{app}/.rules": b"a: 1\n"}

    admin.publish(source, b"pool: 2\nhost: db.dev\n")
    file = directory / app / "default/a.yaml"
    file.write_text("pool: 1\nhost: db.prod\nmine: 1\n")
    assert "differs from what is published" in cli(*promote, expect=1).stderr
    project.repository.git("checkout", ".")
    cli(*promote)
    assert file.read_text() == "pool: 2\nhost: db.prod\n"
