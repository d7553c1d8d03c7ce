"""A pipeline and people change the same configs: docs/users/pipelines.md."""

import json
import subprocess

import pytest

from harness.changes import CHANGES, publish, read, review, stop
from harness.client import Client, config_path, log_in
from harness.command import Command
from harness.errors import has_reason

COMMIT = "4ed1a48" + "0" * 33
GITLAB = {"CI_PROJECT_URL": "https://git.example/acme/configs", "CI_COMMIT_SHA": COMMIT, "CI_JOB_URL": "https://ci/7"}
SOURCE = {"repository": "https://git.example/acme/configs", "commit": COMMIT, "run": "https://ci/7"}


class Pipeline:
    """One config in an environment of its own, in the directory of a job that has an access key."""

    def __init__(self, node, admin, environment, tmp_path, name="a.yaml"):
        self.admin, self.environment = admin, environment
        admin.put(f"/v1/environments/{environment}", {}, expect=201)
        created = admin.post("/v1/keys", {"environment": environment, "role": "publisher"}, expect=201).json()
        self.cli = Command(tmp_path / "runner", node, CONFIG_CENTER_TOKEN=created["key"], **GITLAB)
        self.directory = tmp_path / environment
        (self.directory / "shop/default").mkdir(parents=True)
        self.use(name)

    def use(self, name):
        self.config_address, self.file = (
            f"{self.environment}/shop/default/{name}",
            self.directory / "shop/default" / name,
        )

    def apply(self, content, *options, expect=0):
        self.file.write_text(content)
        return self.cli("apply", self.directory, *options, expect=expect).stderr

    def rules(self, **rules):
        self.admin.put(f"/v1/environments/{self.environment}", rules, expect=200)

    def latest_release(self):
        return self.admin.items(f"/v1/releases/{self.config_address}")[0]

    def change(self):
        return self.admin.items(CHANGES, environment=self.environment, state="active")[0]


@pytest.fixture
def job(node, admin, app, tmp_path):
    return Pipeline(node, admin, app, tmp_path)


@pytest.mark.parametrize(
    "name, good, bad, still_bad, corrected",
    [
        ("a.yaml", "pool: 20\n", "pool: 0\n", "# new\n{b: 2, pool: 0}\n", "pool: 10\nb: 2\n"),
        ("a.json", '[{"id":"a","n":2}]', '[{"id":"a","n":0}]', '[{"id":"b"},{"id":"a","n":0}]', '[{"id":"a","n":1}]'),
        ("b.yaml", "debug: false\n", "debug: True\n", "debug: true\n", "debug: false\nb: 2\n"),
        ("a.properties", "a=1\n", "a=1\ndebug=true\n", "debug = true\na=2\n", "a=2\n"),
        ("a.xml", '<a n="2"/>', '<a n="0"/>', '<!-- new -->\n<a  n="0"/>', '<a n="1"/>'),
        ("a.txt", "allow a\nend\n", "end\n", "# new\nend\n", "allow a\nallow b\nend\n"),
    ],
)
def test_what_was_rolled_back_does_not_come_back(job, cli, name, good, bad, still_bad, corrected):
    job.use(name)
    job.apply(good)
    job.apply(bad)
    cli("rollback", job.config_address, "--emergency", "the shop is down")
    output = job.apply(bad, expect=1)
    assert has_reason(output, "pipeline_rolled_back", author="admin")
    assert all(part in output for part in (job.config_address, "the shop is down", "--force"))
    assert has_reason(job.apply(still_bad, expect=1), "pipeline_rolled_back")
    job.apply(corrected)
    job.apply(bad)


EMBEDDED = "data:\n  app.properties: |\n    {}\n    {}\n".format


@pytest.mark.parametrize(
    "name, good, bad, still_bad, corrected",
    [
        ("a.yaml", EMBEDDED("n=2", "x=1"), EMBEDDED("n=0", "x=1"), EMBEDDED("n=0", "x=2"), None),
        ("a.yaml", EMBEDDED("n=2", "x=1"), EMBEDDED("", "x=1"), EMBEDDED("# new", "x=1"), None),
        ("a.yaml", "r: [{id: a}, {id: b}]", "r: [{id: b}, {id: a}]", "r: [{id: c}, {id: b}, {id: a}]", None),
        ("a.txt", "use a\nuse b\n", "use b\nuse a\n", "use c\nuse b\nuse a\n", "use c\nuse a\nuse b\n"),
        ("a.properties", "o=-Xmx2g", "o=-Xmx2m", "o=-Xmx2m -Dx=1", "o=-Xmx4g"),
        ("a.yaml", "pool: 20", "pool: 0", 'pool: "0"', "pool: 10"),
        ("a.yaml", "url: http://a/v1", "url: http://b/v1", "url: http://b/v2", "url: http://c/v1"),
        ("a.yaml", "image: shop:1.2", "image: shop:1.3", "image: hub/shop:1.3", "image: shop:1.3.1"),
    ],
)
def test_only_a_simple_value_counts_as_corrected(job, cli, name, good, bad, still_bad, corrected):
    job.use(name)
    job.apply(good)
    job.apply(bad)
    cli("rollback", job.config_address)
    assert has_reason(job.apply(still_bad, expect=1), "pipeline_rolled_back")
    job.apply(corrected or good + "\nother: 1\n")


def test_a_part_of_a_change_that_was_rolled_back_needs_force_and_the_error_reports_so(job, cli):
    job.apply("pool: 20\nbuild: 1\n")
    job.apply("pool: 0\nbuild: 2\n")
    cli("rollback", job.config_address)
    assert not has_reason(job.apply("pool: 0\nbuild: 2\n", expect=1), "pipeline_has_part_of_change")
    for part in ("pool: 0\nbuild: 3\n", "pool: 10\nbuild: 2\n"):
        assert has_reason(job.apply(part, expect=1), "pipeline_has_part_of_change")
    job.apply("pool: 10\nbuild: 2\n", "--force")
    job.apply("pool: 10\nbuild: 2\nb: 1\n")


def test_each_way_of_a_pipeline_stops_until_it_is_forced(job, cli):
    job.apply("pool: 20\n")
    job.apply("pool: 0\n")
    cli("rollback", job.config_address)
    for options in (["--dry-run"], ["--change-request", "Release"]):
        assert has_reason(job.apply("pool: 0\n", *options, expect=1), "pipeline_rolled_back")
    assert has_reason(
        job.cli("publish", job.config_address, "--file", job.file, expect=1).stderr, "pipeline_rolled_back"
    )
    assert has_reason(cli("apply", job.directory, expect=1).stderr, "pipeline_rolled_back")
    job.apply("pool: 0\n", "--change-request", "Release", "--force")
    job.apply("pool: 0\n", "--force")
    assert job.admin.read(job.config_address).body == b"pool: 0\n"


@pytest.mark.parametrize(
    "method",
    [
        "change open KEY --name canary --percent 100 --file FILE",
        "draft publish KEY",
        "draft publish PATTERN --yes",
        "publish KEY --from-draft",
        "change open KEY --title Release",
        "change open KEY --title Release --file FILE",
        "set KEY pool=0",
    ],
)
def test_the_other_commands_of_a_job_stop_until_they_are_forced(job, cli, method):
    job.apply("pool: 20\n")
    job.apply("pool: 0\n")
    cli("rollback", job.config_address)
    job.apply("pool: 0\n", "--draft")
    words = [
        {"KEY": job.config_address, "PATTERN": job.config_address + "*", "FILE": job.file}.get(part, part)
        for part in method.split()
    ]
    assert has_reason(job.cli(*words, expect=1).stderr, "pipeline_rolled_back")
    job.cli(*words, "--force")


def test_a_job_that_publishes_a_draft_of_a_person_or_sets_a_value_leaves_the_rollback_in_force(job, cli):
    job.apply("pool: 20\nb: 1\n")
    job.apply("pool: 0\nb: 1\n")
    cli("rollback", job.config_address)
    job.cli("set", job.config_address, "b=2")
    cli("get", job.config_address)
    cli("draft", "save", job.config_address, "--file", "-", input="pool: 20\nb: 3\n")
    job.cli("draft", "publish", job.config_address)
    assert has_reason(job.apply("pool: 0\nb: 3\n", expect=1), "pipeline_rolled_back")


def test_a_gray_release_of_a_job_that_a_person_has_stopped_does_not_start_again(job, cli):
    job.apply("pool: 20\n")
    job.file.write_text("pool: 0\n")
    start = ("change", "open", job.config_address, "--name", "canary", "--percent", "100", "--file", job.file)
    for stopper in (job.cli, cli):
        number = job.cli.json(*start)["number"]
        stopper("change", "stop", number)
    assert has_reason(job.cli(*start, expect=1).stderr, "pipeline_change_stopped", number=number, author="admin")


def test_a_change_by_hand_holds_until_git_has_it(job, admin):
    admin.publish(job.config_address, "pool: 20\n")
    job.apply("pool: 20\n")
    admin.publish(job.config_address, "pool: 50\n")
    for outdated in ("pool: 20\n", "pool: 30\n", "b: 1\n"):
        output = job.apply(outdated, expect=1)
        assert has_reason(output, "pipeline_changed_by_hand", author="admin") and '"pool"' in output
    job.apply("pool: 50\n")
    job.apply("pool: 20\n")
    admin.delete(config_path(job.config_address), expect=200)
    assert has_reason(job.apply("pool: 20\n", expect=1), "import_config_deleted", author="admin")


def test_a_secret_config_is_compared_only_with_what_the_pipeline_wrote(job, cli, admin):
    admin.publish(job.config_address, "pin: 1111\n", secret="true")
    for content in ("pin: 2222\n", "pin: 2222\n", "pin: 3333\n"):
        job.apply(content)
    cli("rollback", job.config_address, "--yes", "--old-passwords")
    output = job.apply("pin: 3333\nb: 1\n", expect=1)
    assert has_reason(output, "pipeline_rolled_back") and "pin" not in output
    job.apply("pin: 2222\n")
    admin.publish(job.config_address, "pin: 4444\n")
    assert not has_reason(job.apply("pin: 2222\n", "--dry-run", expect=1), "pipeline_cannot_compare")
    for guess in ("4444", "6666"):
        job.apply(f"pin: {guess}\n", "--dry-run")
    admin.publish(job.config_address, "pin: 5555\n")
    for guess in ("2222", "4444", "5555", "6666"):
        assert has_reason(job.apply(f"pin: {guess}\n", "--dry-run", expect=1), "pipeline_cannot_compare")


def test_the_first_run_does_not_bring_back_a_secret_that_was_changed_by_hand(job, admin):
    admin.publish(job.config_address, "pin: 1111\n", secret="true")
    admin.publish(job.config_address, "pin: 2222\n")
    for guess in ("1111", "2222", "3333"):
        assert has_reason(job.apply(f"pin: {guess}\n", expect=1), "pipeline_cannot_compare")
    assert admin.read(job.config_address).text == "pin: 2222\n"
    job.apply("pin: 2222\n", "--force")
    job.apply("pin: 3333\n")


def test_a_guess_that_resembles_an_old_secret_is_not_confirmed(job, admin):
    admin.publish(job.config_address, "pin: none\n", secret="true")
    job.apply("pin: one two\n")
    admin.publish(job.config_address, "pin: one three\n")
    for guess in ("one three", "one four"):
        job.apply(f"pin: {guess}\n", "--dry-run")


@pytest.mark.parametrize("guess", ["1111", "9999"])
def test_a_rollback_to_a_secret_of_others_confirms_no_guess(job, admin, guess):
    admin.publish(job.config_address, "pin: 1111\n", secret="true")
    job.apply(f"pin: {guess}\n")
    job.cli("rollback", job.config_address)
    assert has_reason(job.apply(f"pin: {guess}\n", "--dry-run", expect=1), "pipeline_cannot_compare")


def test_the_author_of_a_rollback_does_not_know_its_secret(job, admin):
    admin.publish(job.config_address, "pin: 1111\n", secret="true")
    admin.publish(job.config_address, "pin: 2222\n")
    job.cli("rollback", job.config_address)
    admin.publish(job.config_address, "pin: 3333\n")
    for guess in ("9999", "1111"):
        assert has_reason(job.apply(f"pin: {guess}\n", "--dry-run", expect=1), "pipeline_cannot_compare")


def test_a_restore_does_not_forget_a_stopped_rollout(make_node, command, tmp_path):
    node = make_node()
    admin = log_in(node)
    job = Pipeline(node, admin, "live", tmp_path)
    job.apply("pool: 20\n")
    created = admin.post("/v1/keys", {"application": "shop", "environment": "live"}, expect=201).json()
    Client(node, created["key"], validate=False).get(
        config_path(job.config_address), headers={"X-Config-Instance": "a"}, expect=200
    )
    job.rules(steps={"percents": [50, 100], "interval": "1h"})
    job.apply("pool: 0\n", "--no-wait")
    stop(admin, job.change())
    node.stop()
    backup = command.json("backup", "create", tmp_path, "--data-dir", node.data)["file"]
    command("backup", "restore", backup, "--data-dir", node.data, "--replace", "--yes")
    node.start()
    assert has_reason(job.apply("pool: 0\n", "--no-wait", expect=1), "pipeline_change_stopped", author="admin")
    job.apply("pool: 10\n", "--no-wait")


def test_a_stopped_rollout_does_not_start_again_and_a_finished_one_has_its_source(job, node, admin):
    job.apply("pool: 20\n")
    created = admin.post("/v1/keys", {"application": "shop", "environment": job.environment}, expect=201).json()
    Client(node, created["key"], validate=False).get(
        config_path(job.config_address), headers={"X-Config-Instance": "a"}, expect=200
    )
    job.rules(steps={"percents": [50, 100], "interval": "1h"})
    job.apply("pool: 0\n", "--no-wait")
    assert job.change()["source"] == SOURCE
    stop(admin, job.change())
    refusal = job.apply("pool: 0\nb: 1\n", "--no-wait", expect=1)
    assert has_reason(refusal, "pipeline_change_stopped", author="admin")
    assert has_reason(refusal, "pipeline_repeats_key", key="pool")
    job.rules(steps={"percents": [100], "interval": "1s"})
    job.apply("pool: 10\n")
    assert (job.latest_release()["release"], job.latest_release()["source"]) == (2, SOURCE)


def test_a_change_stays_sent_back_and_its_release_has_the_source(make_node, tmp_path):
    node = make_node(security_encryption_key="an encryption key that is long enough")
    admin = log_in(node)
    cli = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    job = Pipeline(node, admin, "live", tmp_path)
    admin.publish(job.config_address, "pool: 20\n", secret="true")
    job.apply("pool: 0\n", "--change-request", "Release")
    first = review(admin, job.change(), "send_back", text="0 stops the shop").json()
    cli("cluster", "encryption", "rotate", "--yes")
    assert "stays sent back" in job.apply("pool: 0\n", "--change-request", "Release")
    assert "stays sent back" in job.apply("pool: 0\n", "--change-request", "Release 2")
    assert (job.change()["number"], job.change()["sent_back"]) == (first["number"], True)
    job.apply("pool: 10\n", "--change-request", "Release 2")
    assert read(admin, job.change())["source"] == SOURCE
    publish(admin, job.change())
    assert job.latest_release()["source"] == SOURCE
    for command in ("history", "explain"):
        assert "from Git: git.example/acme/configs@4ed1a48" in cli(command, job.config_address).stdout


def test_a_run_with_another_title_updates_its_change(job, admin):
    job.apply("pool: 0\n", "--change-request", "Run 1")
    review(admin, job.change(), "comment", text="why 0?")
    job.apply("pool: 0\n", "--change-request", "Run 2")
    job.apply("pool: 10\n", "--change-request", "Run 3")
    assert [item["title"] for item in admin.items(CHANGES, environment=job.environment)] == ["Run 3"]


def test_contents_that_were_sent_back_stay_so_for_others_but_confirm_no_guess(admin, make_user, address):
    configs = [{"address": address, "content": "pin: 1111\n"}, {"address": f"{address}.yaml", "content": "b: 1\n"}]
    first = admin.post(CHANGES, {"title": "First", "edits": configs}, expect=201).json()
    review(admin, first, "send_back", text="no")
    other, again = make_user("developer"), {"title": "Again", "edits": configs[::-1]}
    same = other.post(CHANGES, again, expect=200).json()
    assert (same["number"], same["title"], same["sent_back"]) == (first["number"], "First", True)

    configs = [{"address": address, "content": "pin: 2222\n", "secret": True}]
    review(admin, admin.post(CHANGES, {"title": "Pin", "edits": configs}, expect=201).json(), "send_back", text="no")
    other.post(CHANGES, {"title": "A guess", "edits": configs}, expect=201)


def test_the_source_comes_from_git_without_credentials(job, cli):
    def git(*args):
        user = ["-c", "user.name=li", "-c", "user.email=li@example.com"]
        return subprocess.check_output(["git", "-C", job.directory, *user, *args], text=True).strip()

    job.file.write_text("a: 1\n")
    git("init", "-q")
    git("remote", "add", "origin", "https://li:hunter/2@git.example/acme/configs.git")
    git("add", ".")
    git("commit", "-qm", "First")
    cli("apply", job.directory)
    assert job.latest_release()["source"] == {"repository": SOURCE["repository"], "commit": git("rev-parse", "HEAD")}
    job.file.write_text("a: 2\n")
    cli("apply", job.directory)
    assert "source" not in job.latest_release(), "the commit has another content"


@pytest.mark.parametrize("name", ["a.properties", "a.txt", "a.yaml"])
def test_leftovers_of_git_are_rejected(job, name):
    job.use(name)
    assert has_reason(job.apply("<<<<<<< HEAD\na=1\n=======\na=2\n>>>>>>> main\n", expect=1), "git_conflict_marker")
    assert has_reason(
        job.apply(f"{'<' * 9} HEAD\na=1\n{'=' * 9}\na=2\n{'>' * 9} main\n", expect=1), "git_conflict_marker"
    )
    assert has_reason(
        job.apply("version https://git-lfs.github.com/spec/v1\noid sha256:4d7a\nsize 1\n", expect=1), "git_lfs_pointer"
    )


def test_a_banner_is_no_merge_conflict(job):
    job.use("banner.txt")
    job.apply(f"{'>' * 9} Welcome\n{'=' * 20}\n")


def test_passwords_in_clear_text_are_named_without_their_values(job, cli, admin, make_user):
    output = job.apply("db:\n  password: hunter2\n")
    assert "1 password in clear text" in output and f"{job.config_address}:2 db.password" in output
    linted = cli("lint", "--strict", "-o", "json", job.file, expect=1).stdout
    assert [(problem["code"], problem["line"]) for problem in json.loads(linted)["problems"]] == [("plain-password", 2)]
    cli("lint", "--strict", "--allow-passwords", job.file)
    admin.publish(job.config_address.replace("a.yaml", "b.yaml"), "password: hunter2\n", secret="true")
    found = cli.json("secret", "find", job.environment)
    assert [(item["address"], item["matches"]) for item in found] == [
        (job.config_address, [{"line": 2, "key": "db.password"}])
    ]
    assert "hunter2" not in output + linted + cli("secret", "find").stdout
    assert make_user("viewer", environment="dev").items("/v1/configs", **{"in": "passwords"}) == []


def test_a_page_of_passwords_ends_after_a_megabyte_and_the_command_reads_on(job, cli, admin):
    for name in ("a.yaml", "b.yaml"):
        admin.publish(job.config_address.replace("a.yaml", name), "# " + "x" * 600_000 + "\na: 1\n")
    admin.publish(job.config_address.replace("a.yaml", "c.yaml"), "password: hunter2\n")
    page = admin.get("/v1/configs", query={"environment": job.environment, "in": "passwords"}, expect=200).json()
    assert page["items"] == [] and page["next"]
    assert "c.yaml" in cli("secret", "find", job.environment).stdout
