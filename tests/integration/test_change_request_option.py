"""--change-request TITLE: each command that publishes opens a change for review instead."""

import re

import pytest

from harness.changes import CHANGES, publish, read, review, start_gray
from harness.client import config_path
from harness.command import Command
from harness.errors import has_reason

ENVIRONMENT = "reviewed"


@pytest.fixture
def address(admin, app):
    """A published config with a gray release, in an environment that requires an approval."""
    address = f"{ENVIRONMENT}/{app}/default/a.yaml"
    admin.put(f"/v1/environments/{ENVIRONMENT}", {"approvals": 0}, expect=(200, 201))
    admin.publish(address, b"a: 1\nb: 1\n")
    start_gray(admin, address, "a: 2\nb: 1\n", name="old", percent=1)
    admin.put(f"/v1/environments/{ENVIRONMENT}", {"approvals": 1}, expect=200)
    return address


@pytest.fixture
def author(node, make_user, tmp_path):
    editor = "sed -i 's/a: 1/a: 2/'"
    return Command(tmp_path / "li", node, CONFIG_CENTER_TOKEN=make_user("publisher").token, EDITOR=editor)


@pytest.mark.parametrize(
    "words",
    [
        "publish {key} --file {file}",
        "publish {key} --from-draft",
        "draft publish {key}",
        "set {key} a=2",
        "edit {key}",
        "delete {key} --yes",
        "apply {directory} --to {scope}",
    ],
)
def test_the_rejection_names_the_option_that_opens_a_request(admin, author, address, app, tmp_path, words):
    directory = tmp_path / "configs"
    directory.mkdir()
    (directory / "a.yaml").write_text("a: 2\nb: 1\n")
    if "draft" in words:
        author("draft", "save", address, "--file", directory / "a.yaml")
    arguments = words.format(
        key=address, file=directory / "a.yaml", directory=directory, scope=address.rpartition("/")[0]
    ).split()
    assert has_reason(author(*arguments, expect=1).stderr, "add_change_request_option")

    arguments += ["--change-request", "Raise a", "-m", "It is slow.", "--reviewer", "admin"]
    if not words.startswith("edit"):
        assert re.search("would (open a change|ask for a review)", author(*arguments, "--dry-run").stdout)
        assert admin.items(CHANGES, application=app, state="open") == []
    request = author.json(*arguments)
    if words.startswith("apply"):
        [request] = [read(admin, change) for change in request["changes"]]
    assert (request["title"], request["description"], request["reviewers"]) == ("Raise a", "It is slow.", ["admin"])
    assert admin.read(address).body == b"a: 1\nb: 1\n"
    review(admin, request)
    publish(admin, request)
    if words.startswith("delete"):
        admin.get(config_path(address), expect=404)
    else:
        assert admin.read(address).body == b"a: 2\nb: 1\n"


@pytest.mark.parametrize(
    "words", ["{key}", "{key} 1", "{scope}", "--change {change}", "--revision {revision}", "{scope} --to {before}"]
)
def test_developer_who_rolls_back_is_told_of_the_option(node, admin, make_user, app, tmp_path, words):
    key = f"prod/{app}/default/a.yaml"
    before = admin.publish(key, b"a: 1\n")["revision"]
    latest = admin.publish(key, b"a: 2\n")
    developer = Command(tmp_path / "dev", node, CONFIG_CENTER_TOKEN=make_user("developer", application=app).token)
    viewer = Command(tmp_path / "viewer", node, CONFIG_CENTER_TOKEN=make_user("viewer", application=app).token)
    arguments = ["rollback", *words.format(key=key, scope=f"prod/{app}", before=before, **latest).split(), "--yes"]
    assert "--change-request" not in viewer(*arguments, expect=1).stderr
    assert has_reason(developer(*arguments, expect=1).stderr, "add_change_request_option")
    assert "opened change" in developer(*arguments, "--change-request", "Back").stdout


def test_approval_of_an_outdated_change_says_so(admin, cli, author, address):
    change = author.json("set", address, "b=2", "--change-request", "Raise b")
    approve = ("change", "approve", change["number"], "--if-match", change["revision"])
    admin.put(config_path(address), b"a: 1\nb: 3\n", headers={"X-Config-Emergency": "test"}, expect=200)
    assert f"change {change['number']} is outdated and cannot be published" in cli(*approve).stderr


def test_commands_with_the_same_title_build_one_request(admin, author, address):
    def run(*arguments):
        return author.json(*arguments, "--change-request", "Tune")

    request = run("set", address, "b=2", "-m", "It is slow.", "--reviewer", "admin")
    run("edit", address)
    other = address.replace("a.yaml", "b.txt")
    author("publish", other, "--file", "-", "--change-request", "Tune", input="new\n")
    current = read(admin, request)
    assert {config["address"]: config["content"] for config in current["edits"]} == {
        address: "a: 2\nb: 2\n",
        other: "new\n",
    }
    assert (current["description"], current["reviewers"]) == ("It is slow.", ["admin"])
    assert [config["address"] for config in run("set", address, "a=1", "b=1")["edits"]] == [other], (
        "it is as published again"
    )


def test_each_application_gets_its_own_change(admin, author, address, app):
    other = address.replace(app, f"{app}-other")
    admin.put(config_path(other), b"a: 1\n", headers={"X-Config-Emergency": "test"}, expect=201)
    first, second = author.json("set", address, other, "a=2", "--change-request", "Both")["changes"]
    assert (first["application"], second["application"]) == (app, f"{app}-other")
    assert author.json("set", other, "a=1", "--change-request", "Both")["state"] == "closed"
    assert read(admin, first)["state"] == "open"


def test_a_gray_release_needs_its_review_too(author, address):
    started = author("change", "open", address, "--file", "-", "--percent", "5", input="a: 3\n", expect=1)
    assert "without its audience" in started.stderr and "--change-request" not in started.stderr


def test_promote_names_reviewers(admin, author, address, app):
    admin.publish(f"dev/{app}/default/a.yaml", b"a: 2\nb: 1\n")
    review = ("--change-request", "Release", "--reviewer", "admin")
    request = author.json("promote", f"dev/{app}", ENVIRONMENT, "--take", "a", *review)
    assert request["reviewers"] == ["admin"]


def test_an_empty_title_or_a_second_way_publishes_nothing(admin, author, address):
    for extra in (["--change-request", ""], ["--change-request", "T", "--emergency", "now"], ["--reviewer", "admin"]):
        author("set", address, "a=2", *extra, expect=2)
    same = author("publish", address, "--file", "-", "--change-request", "T", input="a: 1\nb: 1\n")
    assert "no review is needed" in same.stdout
