"""--change-request TITLE: each command that publishes opens a change request instead."""

import pytest

from harness.change_requests import REQUESTS, publish, read, review
from harness.client import config
from harness.command import Command
from harness.errors import has_reason

ENVIRONMENT = "reviewed"


@pytest.fixture
def key(admin, app):
    """A published config with a gray release, in an environment that requires an approval."""
    key = f"{ENVIRONMENT}/{app}/default/a.yaml"
    admin.put(f"/v1/environments/{ENVIRONMENT}", {"approvals": 0}, expect=(200, 201))
    admin.publish(key, b"a: 1\nb: 1\n")
    admin.put(f"/v1/gray/{key}", {"content": "a: 2\nb: 1\n", "percent": 1}, query={"gray": "old"}, expect=201)
    admin.put(f"/v1/environments/{ENVIRONMENT}", {"approvals": 1}, expect=200)
    return key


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
        "apply {folder} --to {place}",
        "gray start {key} --name new --percent 5 --file {file}",
        "gray change {key} old --percent 50 --file {file}",
        "gray promote {key} old",
    ],
)
def test_the_refusal_names_the_option_that_opens_a_request(admin, author, key, app, tmp_path, words):
    folder = tmp_path / "configs"
    folder.mkdir()
    (folder / "a.yaml").write_text("a: 2\nb: 1\n")
    if "draft" in words:
        author("draft", "save", key, "--file", folder / "a.yaml")
    arguments = words.format(key=key, file=folder / "a.yaml", folder=folder, place=key.rpartition("/")[0]).split()
    assert has_reason(author(*arguments, expect=1).stderr, "add_change_request_option")

    arguments += ["--change-request", "Raise a", "-m", "It is slow.", "--reviewer", "admin"]
    if not words.startswith("edit"):
        assert "would open a change request" in author(*arguments, "--dry-run").stdout
        assert admin.items(REQUESTS, application=app) == []
    request = author.json(*arguments)
    assert (request["title"], request["description"], request["reviewers"]) == ("Raise a", "It is slow.", ["admin"])
    assert admin.read(key).body == b"a: 1\nb: 1\n"
    review(admin, request)
    publish(admin, request)
    if words.startswith("delete"):
        admin.get(config(key), expect=404)
    else:
        assert admin.read(key).body == b"a: 2\nb: 1\n"


def test_commands_with_the_same_title_build_one_request(admin, author, key):
    def run(*arguments):
        return author.json(*arguments, "--change-request", "Tune")

    request = run("set", key, "b=2", "-m", "It is slow.", "--reviewer", "admin")
    run("edit", key)
    other = key.replace("a.yaml", "b.txt")
    author("publish", other, "--file", "-", "--change-request", "Tune", input="new\n")
    shown = read(admin, request)
    assert {each["address"]: each["content"] for each in shown["configs"]} == {key: "a: 2\nb: 2\n", other: "new\n"}
    assert (shown["description"], shown["reviewers"]) == ("It is slow.", ["admin"])
    assert [each["address"] for each in run("set", key, "a=1", "b=1")["configs"]] == [other], "it is as published again"


def test_promote_names_reviewers(admin, author, key, app):
    admin.publish(f"dev/{app}/default/a.yaml", b"a: 2\nb: 1\n")
    request = author.json("promote", f"dev/{app}", ENVIRONMENT, "--change-request", "Release", "--reviewer", "admin")
    assert request["reviewers"] == ["admin"]


def test_an_empty_title_or_a_second_way_publishes_nothing(admin, author, key):
    for more in (["--change-request", ""], ["--change-request", "T", "--emergency", "now"], ["--reviewer", "admin"]):
        author("set", key, "a=2", *more, expect=2)
    same = author("publish", key, "--file", "-", "--change-request", "T", input="a: 1\nb: 1\n")
    assert "no change request is needed" in same.stdout
