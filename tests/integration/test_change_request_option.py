"""--change-request TITLE: each command that publishes opens a change request instead."""

import pytest

from harness.change_requests import REQUESTS, publish, read, review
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
    admin.put(f"/v1/gray/{address}", {"content": "a: 2\nb: 1\n", "percent": 1}, query={"gray": "old"}, expect=201)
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
        "gray start {key} --name new --percent 5 --file {file}",
        "gray change {key} old --percent 50 --file {file}",
        "gray promote {key} old",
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
        assert "would open a change request" in author(*arguments, "--dry-run").stdout
        assert admin.items(REQUESTS, application=app) == []
    request = author.json(*arguments)
    assert (request["title"], request["description"], request["reviewers"]) == ("Raise a", "It is slow.", ["admin"])
    assert admin.read(address).body == b"a: 1\nb: 1\n"
    review(admin, request)
    publish(admin, request)
    if words.startswith("delete"):
        admin.get(config_path(address), expect=404)
    else:
        assert admin.read(address).body == b"a: 2\nb: 1\n"


def test_commands_with_the_same_title_build_one_request(admin, author, address):
    def run(*arguments):
        return author.json(*arguments, "--change-request", "Tune")

    request = run("set", address, "b=2", "-m", "It is slow.", "--reviewer", "admin")
    run("edit", address)
    other = address.replace("a.yaml", "b.txt")
    author("publish", other, "--file", "-", "--change-request", "Tune", input="new\n")
    current = read(admin, request)
    assert {config["address"]: config["content"] for config in current["configs"]} == {
        address: "a: 2\nb: 2\n",
        other: "new\n",
    }
    assert (current["description"], current["reviewers"]) == ("It is slow.", ["admin"])
    assert [config["address"] for config in run("set", address, "a=1", "b=1")["configs"]] == [other], (
        "it is as published again"
    )


def test_promote_names_reviewers(admin, author, address, app):
    admin.publish(f"dev/{app}/default/a.yaml", b"a: 2\nb: 1\n")
    request = author.json("promote", f"dev/{app}", ENVIRONMENT, "--change-request", "Release", "--reviewer", "admin")
    assert request["reviewers"] == ["admin"]


def test_an_empty_title_or_a_second_way_publishes_nothing(admin, author, address):
    for extra in (["--change-request", ""], ["--change-request", "T", "--emergency", "now"], ["--reviewer", "admin"]):
        author("set", address, "a=2", *extra, expect=2)
    same = author("publish", address, "--file", "-", "--change-request", "T", input="a: 1\nb: 1\n")
    assert "no change request is needed" in same.stdout
