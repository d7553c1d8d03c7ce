"""Change requests with the command line."""

import re

from harness.change_requests import (
    ENVIRONMENT,
    REQUESTS,
    address,
    clock,
    node,
    open_request,
    protected_config,
    read,
    review,
)
from harness.client import config_path
from harness.command import Command
from harness.errors import has_reason
from harness.terminal import Terminal

__all__ = ["clock", "protected_config", "address", "node"]  # fixtures: pytest finds them by their names


def parse_number(output):
    return re.search(r"change request (\d+)", output)[1]


def test_review_shows_what_changes_besides_the_text(admin, cli, protected_config):
    def show_request(config_address, **change):
        request = admin.post(
            REQUESTS, {"title": "Tidy", "configs": [{"address": config_address, **change}]}, expect=201
        ).json()
        return cli("change", "show", str(request["number"])).stdout

    same_text = show_request(protected_config, content="a: 1\n", format="text", secret=True)
    assert "the format changes from yaml to text" in same_text and "becomes secret" in same_text
    assert "no difference" not in same_text
    assert "new config in text format" in show_request(protected_config + ".new.yaml", content="a: 1\n", format="text")

    admin.put(
        config_path(protected_config),
        b"a: 2\n",
        query={"secret": "true"},
        headers={"X-Config-Emergency": "test"},
        expect=200,
    )
    assert "will no longer be secret" in show_request(protected_config, content="a: 2\n", secret=False)
    assert "will be deleted" in show_request(protected_config, delete=True)


def test_takes_a_change_through_its_review(node, admin, make_user, cli, protected_config, tmp_path):
    li = make_user("developer")
    author = Command(tmp_path / "li", node, CONFIG_CENTER_TOKEN=li.token)
    author("draft", "save", protected_config, "--file", "-", input="a: 2\n")
    number = parse_number(author("change", "open", protected_config, "--title", "Raise a", "-d", "It is slow.").stdout)
    assert "0 of 1" in cli("change", "list", ENVIRONMENT).stdout
    assert "approval" in cli("change", "publish", number, expect=1).stderr, "it does not ask for --yes first"
    result = cli("change", "show", number)
    assert (
        "-a: 1\n+a: 2\n" in result.stdout
        and "It is slow." in result.stdout
        and f"change approve {number} --if-match" in result.stderr
    )
    cli("change", "comment", number, "why 2?", "--on", f"{protected_config}:1")
    assert has_reason(
        cli("change", "comment", number, "why?", "--on", f"{protected_config}:99", expect=1).stderr,
        "review_line_out_of_range",
        line=99,
    )
    cli("change", "send-back", number, "-m", "3 is enough")
    author("draft", "save", protected_config, "--file", "-", input="a: 3\n")
    author("change", "update", number, protected_config)
    seen = re.search(r"--if-match (\d+)", cli("change", "show", number).stderr)[1]
    author("change", "approve", number, "--if-match", seen, expect=1)
    assert "1 of 1" in cli("change", "approve", number, "--if-match", seen).stdout
    assert "to be published at" in cli("change", "publish", number, "--at", "2096-01-01T00:00").stdout
    cli("change", "publish", number, "--unschedule")
    assert "published 1 config" in cli("change", "publish", number).stdout
    assert admin.read(protected_config).body == b"a: 3\n"
    assert f"(change request {number})" in cli("history", protected_config).stdout

    number = parse_number(cli("change", "open", protected_config, "--file", "-", "-t", "Again", input="a: 4\n").stdout)
    assert "change withdraw" not in cli("change", "withdraw", number, "--yes").stdout
    rejected = cli("publish", protected_config, "--file", "-", input="a: 5\n", expect=1).stderr
    assert has_reason(rejected, "add_change_request_option") and "whoami" not in rejected
    cli("publish", protected_config, "--file", "-", "--emergency", "the shop is down", input="a: 5\n")
    assert "(emergency: the shop is down)" in cli("history", protected_config).stdout


def test_approves_only_content_that_was_shown(cli, admin, make_user, protected_config):
    li = make_user("developer")
    request = open_request(li, protected_config)
    number = str(request["number"])
    assert "--if-match" in cli("change", "approve", number, expect=2).stderr
    terminal = Terminal(cli, "change", "approve", number)
    assert "+a: 2" in terminal.read_until(lambda displayed: "Really approve" in displayed)
    li.put(f"{REQUESTS}/{number}", {"configs": [{"address": protected_config, "content": "a: 666\n"}]}, expect=200)
    terminal.type("y\n")
    assert terminal.end() == 1 and has_reason(terminal.output, "change_request_changed")
    assert read(li, request)["approvals"] == []

    # Content without approvals is also published only after the user has seen it.
    admin.put(f"/v1/environments/{ENVIRONMENT}", {"approvals": 0}, expect=200)
    assert "--yes" in cli("change", "publish", number, expect=2).stderr
    terminal = Terminal(cli, "change", "publish", number)
    assert "+a: 666" in terminal.read_until(lambda displayed: "Really publish" in displayed)
    terminal.type("y\n")
    assert terminal.end() == 0
    assert admin.read(protected_config).body == b"a: 666\n"


def test_an_outdated_change_request_must_be_updated_first(cli, make_user, protected_config):
    number = open_request(make_user("developer"), protected_config)["number"]
    cli("publish", protected_config, "--file", "-", "--emergency", "the shop is down", input="a: 5\n")
    output = cli("change", "show", number).stderr
    assert f"change update {number} {protected_config} --file FILE" in output and "--if-match" not in output


def test_names_the_approvals_that_new_content_removes(cli, make_user, protected_config):
    li, zhang = make_user("developer"), make_user("publisher")
    request = open_request(li, protected_config)
    review(zhang, request)
    updated = cli("change", "update", request["number"], protected_config, "--file", "-", input="a: 3\n").stdout
    assert f"removed the approval of {zhang.name}" in updated


def test_update_replaces_the_named_configs_and_keeps_the_others(cli, admin, make_user, protected_config, app):
    """If one of two configs was published in an emergency, only this one must be updated."""
    other, li = f"{ENVIRONMENT}/{app}/default/other.yaml", make_user("developer")
    request = li.post(
        REQUESTS,
        {
            "title": "Both",
            "configs": [
                {"address": config_address, "content": "a: 2\n"} for config_address in (protected_config, other)
            ],
        },
        expect=201,
    ).json()
    review(admin, request)
    cli("publish", protected_config, "--file", "-", "--emergency", "the shop is down", input="a: 5\n")
    assert has_reason(
        cli("change", "publish", request["number"], expect=1).stderr, "update_change_request", number=request["number"]
    )

    def update(*arguments, **kwargs):
        cli("change", "update", request["number"], *arguments, **kwargs)
        return {config["address"]: config["content"] for config in read(li, request)["configs"]}

    assert update(protected_config, "--file", "-", input="a: 6\n") == {protected_config: "a: 6\n", other: "a: 2\n"}
    assert [config["outdated"] for config in read(li, request)["configs"]] == [False, False]
    assert update("--without", other) == {protected_config: "a: 6\n"}
    assert "is not in change request" in cli("change", "update", request["number"], "--without", other, expect=2).stderr
    assert (
        "change withdraw" in cli("change", "update", request["number"], "--without", protected_config, expect=2).stderr
    )


def test_names_several_configs_to_delete(cli, admin, protected_config, app):
    other = f"{ENVIRONMENT}/{app}/default/other.yaml"
    admin.put(config_path(other), b"a: 1\n", headers={"X-Config-Emergency": "a%20test"}, expect=201)
    opened = cli.json("change", "open", "--delete", protected_config, "--delete", other, "-t", "Old ones")
    assert [(config["address"], config["delete"]) for config in opened["configs"]] == [
        (protected_config, True),
        (other, True),
    ]


def test_starts_a_gray_release_of_a_request(cli, admin, make_user, protected_config):
    request = open_request(make_user("developer"), protected_config)
    number = request["number"]
    review(admin, request)
    assert "--gray" in cli("change", "publish", number, "--percent", "20", expect=2).stderr
    started = cli("change", "publish", number, "--gray", "canary", "--steps", "5%,100%", "--every", "1h")
    assert "started the gray release canary" in started.stdout and f"change publish {number}" in started.stderr
    assert "gray release canary" in cli("change", "list", ENVIRONMENT).stdout
    assert "100% at" in cli("gray", "list", protected_config).stdout
    cli("gray", "promote", protected_config, "canary")
    assert admin.read(protected_config).body == b"a: 2\n"
    assert f"(change request {number})" in cli("history", protected_config).stdout


def test_names_the_other_configs_of_a_gray_release(cli, admin, make_user, protected_config, app):
    other = f"{ENVIRONMENT}/{app}/default/other.yaml"
    admin.put(config_path(other), b"b: 1\n", headers={"X-Config-Emergency": "a%20test"}, expect=201)
    request = (
        make_user("developer")
        .post(
            REQUESTS,
            {
                "title": "Both",
                "configs": [
                    {"address": config_address, "content": "c: 1\n"} for config_address in (protected_config, other)
                ],
            },
            expect=201,
        )
        .json()
    )
    review(admin, request)
    cli("change", "publish", request["number"], "--gray", "canary", "--percent", "20")
    for action in (
        ("change", protected_config, "canary", "--percent", "30"),
        ("abandon", protected_config, "canary", "--dry-run"),
        ("promote", protected_config, "canary"),
    ):
        assert f"also applies to {other}" in cli("gray", *action).stderr, action
    assert admin.read(other).body == b"c: 1\n"


def test_apply_keeps_one_open_change_request_for_a_directory(node, admin, protected_config, app, tmp_path):
    created = admin.post("/v1/keys", {"environment": ENVIRONMENT, "role": "developer"}, expect=201).json()
    pipeline = Command(tmp_path / "runner", node, CONFIG_CENTER_TOKEN=created["key"])
    directory = tmp_path / "shop"
    (directory / "default").mkdir(parents=True)
    (directory / "default/application.yaml").write_text("a: 2\n")
    old = f"{ENVIRONMENT}/{app}/default/old.yaml"
    admin.put(config_path(old), b"x: 1\n", headers={"X-Config-Emergency": "a%20test"}, expect=201)
    apply = ("apply", directory, "--to", f"{ENVIRONMENT}/{app}", "--prune", "--change-request", "Release 2.1")
    number = parse_number(pipeline(*apply, "-m", "commit 17").stdout)
    (directory / "default/application.yaml").write_text("a: 3\n")
    assert parse_number(pipeline(*apply).stdout) == number, "the next run updates it"
    request = admin.get(f"{REQUESTS}/{number}", expect=200).json()
    assert request["author"] == "key:" + created["id"]
    assert {config["address"]: config.get("content") for config in request["configs"] if not config.get("delete")} == {
        protected_config: "a: 3\n"
    }
    assert [config["address"] for config in request["configs"] if config.get("delete")] == [old]
    (directory / "default/application.yaml").write_text("a: 1\n")
    (directory / "default/old.yaml").write_text("x: 1\n")
    assert "would be withdrawn" in pipeline(*apply, "--dry-run").stderr
    assert f"withdrew change request {number}" in pipeline(*apply).stdout, "it would publish what was reverted"
    assert admin.get(f"{REQUESTS}/{number}", expect=200).json()["status"] == "withdrawn"
    assert "no change request" in pipeline(*apply).stdout
    assert "--emergency" in pipeline(*apply, "--emergency", "the shop is down", expect=2).stderr, "it would be ignored"
    assert admin.read(protected_config).body == b"a: 1\n"
