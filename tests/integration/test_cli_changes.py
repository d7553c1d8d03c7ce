"""Changes with the command line."""

import re

import pytest

from harness.changes import (
    CHANGES,
    ENVIRONMENT,
    address,
    clock,
    node,
    open_change,
    protected_config,
    publish,
    read,
    review,
    start_gray,
    stop,
)
from harness.client import Client, config_path
from harness.command import Command
from harness.errors import has_reason
from harness.terminal import Terminal

__all__ = ["clock", "protected_config", "address", "node"]  # fixtures: pytest finds them by their names


def parse_number(output):
    return re.search(r"change (\d+)", output)[1]


def test_review_shows_what_changes_besides_the_text(admin, cli, protected_config):
    def show_request(config_address, **change):
        request = admin.post(
            CHANGES, {"title": "Tidy", "edits": [{"address": config_address, **change}]}, expect=201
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
    assert "deletes the config" in show_request(protected_config, remove=True)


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
        and f"change approve {number} --if-match" in result.stdout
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
    seen = re.search(r"--if-match (\d+)", cli("change", "show", number).stdout)[1]
    author("change", "approve", number, "--if-match", seen, expect=1)
    assert "1 of 1" in cli("change", "approve", number, "--if-match", seen).stdout
    assert "to be published at" in cli("change", "publish", number, "--at", "2096-01-01T00:00").stdout
    cli("change", "pause", number)
    assert "published 1 config" in cli("change", "publish", number).stdout
    assert admin.read(protected_config).body == b"a: 3\n"
    assert f"#{number}" in cli("history", protected_config).stdout

    number = parse_number(cli("change", "open", protected_config, "--file", "-", "-t", "Again", input="a: 4\n").stdout)
    assert f"closed change {number}" in cli("change", "close", number, "--yes").stdout
    rejected = cli("publish", protected_config, "--file", "-", input="a: 5\n", expect=1).stderr
    assert has_reason(rejected, "add_change_request_option") and "whoami" not in rejected
    cli("publish", protected_config, "--file", "-", "--emergency", "the shop is down", input="a: 5\n")
    assert "(emergency: the shop is down)" in cli("history", protected_config).stdout


def test_approves_only_content_that_was_shown(cli, admin, make_user, protected_config):
    li = make_user("developer")
    request = open_change(li, protected_config)
    number = str(request["number"])
    assert "--if-match" in cli("change", "approve", number, expect=2).stderr
    terminal = Terminal(cli, "change", "approve", number)
    assert "+a: 2" in terminal.read_until(lambda displayed: "Really approve" in displayed)
    li.put(f"{CHANGES}/{number}", {"edits": [{"address": protected_config, "content": "a: 666\n"}]}, expect=200)
    terminal.type("y\n")
    assert terminal.end() == 1 and has_reason(terminal.output, "change_edits_changed")
    assert not read(li, request).get("approvals")

    # Content without approvals is also published only after the user has seen it.
    admin.put(f"/v1/environments/{ENVIRONMENT}", {"approvals": 0}, expect=200)
    assert "--yes" in cli("change", "publish", number, expect=2).stderr
    terminal = Terminal(cli, "change", "publish", number)
    assert "+a: 666" in terminal.read_until(lambda displayed: "Really publish" in displayed)
    terminal.type("y\n")
    assert terminal.end() == 0
    assert admin.read(protected_config).body == b"a: 666\n"


def test_an_outdated_change_must_be_updated_first(cli, make_user, protected_config):
    number = open_change(make_user("developer"), protected_config)["number"]
    cli("publish", protected_config, "--file", "-", "--emergency", "the shop is down", input="a: 5\n")
    output = cli("change", "show", number).stdout
    assert f"change update {number} {protected_config} --file FILE" in output
    assert "change publish" not in output.partition("not possible now")[0]
    assert "add --file FILE" in cli("change", "update", number, protected_config, expect=1).stderr


def test_names_the_approvals_that_new_content_removes(cli, make_user, protected_config):
    li, zhang = make_user("developer"), make_user("publisher")
    request = open_change(li, protected_config)
    review(zhang, request)
    updated = cli("change", "update", request["number"], protected_config, "--file", "-", input="a: 3\n").stdout
    assert f"removed the approval of {zhang.name}" in updated


def test_update_replaces_the_named_configs_and_keeps_the_others(cli, admin, make_user, protected_config, app):
    """If one of two configs was published in an emergency, only this one must be updated."""
    other, li = f"{ENVIRONMENT}/{app}/default/other.yaml", make_user("developer")
    request = li.post(
        CHANGES,
        {
            "title": "Both",
            "edits": [{"address": config_address, "content": "a: 2\n"} for config_address in (protected_config, other)],
        },
        expect=201,
    ).json()
    review(admin, request)
    cli("publish", protected_config, "--file", "-", "--emergency", "the shop is down", input="a: 5\n")
    assert has_reason(
        cli("change", "publish", request["number"], expect=1).stderr, "update_the_change", number=request["number"]
    )

    def update(*arguments, **kwargs):
        cli("change", "update", request["number"], *arguments, **kwargs)
        return {config["address"]: config["content"] for config in read(li, request)["edits"]}

    assert update(protected_config, "--file", "-", input="a: 6\n") == {protected_config: "a: 6\n", other: "a: 2\n"}
    assert not any(edit.get("outdated") for edit in read(li, request)["edits"])
    assert update("--without", other) == {protected_config: "a: 6\n"}
    assert "is not in change" in cli("change", "update", request["number"], "--without", other, expect=2).stderr
    assert "change close" in cli("change", "update", request["number"], "--without", protected_config, expect=2).stderr


def test_names_several_configs_to_delete(cli, admin, protected_config, app):
    other = f"{ENVIRONMENT}/{app}/default/other.yaml"
    admin.put(config_path(other), b"a: 1\n", headers={"X-Config-Emergency": "a%20test"}, expect=201)
    opened = cli.json("change", "open", "--delete", protected_config, "--delete", other, "-t", "Old ones")
    assert [(config["address"], config["remove"]) for config in opened["edits"]] == [
        (protected_config, True),
        (other, True),
    ]


def test_starts_a_gray_release_of_a_reviewed_change(cli, admin, make_user, protected_config):
    change = open_change(make_user("developer"), protected_config)
    number = change["number"]
    review(admin, change)
    assert "--at" in cli("change", "publish", number, "--percent", "20", "--at", "1h", expect=2).stderr
    started = cli("change", "publish", number, "--name", "canary", "--steps", "5%,100%", "--every", "1h")
    assert f"started change {number} as a gray release: 5%" in started.stdout
    assert f"change publish {number}" in started.stderr
    listed = cli("change", "list", protected_config).stdout
    assert "gray release canary" in listed and "100% at" in listed
    cli("change", "pause", number, "-m", "checking the latency")
    shown = cli("change", "show", number).stdout
    assert "paused: admin asked for it: checking the latency" in shown and f"change resume {number}" in shown
    assert "100% at" in cli("change", "resume", number).stdout
    cli("change", "publish", number)
    assert admin.read(protected_config).body == b"a: 2\n"
    assert f"#{number}" in cli("history", protected_config).stdout


def test_a_gray_release_covers_all_configs_of_its_change(cli, admin, make_user, protected_config, app):
    other = f"{ENVIRONMENT}/{app}/default/other.yaml"
    admin.put(config_path(other), b"b: 1\n", headers={"X-Config-Emergency": "a%20test"}, expect=201)
    request = (
        make_user("developer")
        .post(
            CHANGES,
            {
                "title": "Both",
                "edits": [
                    {"address": config_address, "content": "c: 1\n"} for config_address in (protected_config, other)
                ],
            },
            expect=201,
        )
        .json()
    )
    review(admin, request)
    number = request["number"]
    cli("change", "publish", number, "--percent", "20")
    assert "30% of all instances" in cli("change", "publish", number, "--percent", "30").stdout
    assert f"would stop change {number}" in cli("change", "stop", number, "--dry-run").stdout
    assert "+c: 1" in cli("change", "publish", number, "--dry-run").stdout
    assert read(admin, request)["state"] == "rolling_out"
    assert other in cli("change", "publish", number).stdout
    assert admin.read(other).body == b"c: 1\n"


def test_apply_keeps_one_open_change_for_a_directory(node, admin, protected_config, app, tmp_path):
    created = admin.post("/v1/keys", {"environment": ENVIRONMENT, "role": "publisher"}, expect=201).json()
    pipeline = Command(tmp_path / "runner", node, CONFIG_CENTER_TOKEN=created["key"])
    directory = tmp_path / "shop"
    (directory / "default").mkdir(parents=True)
    old = f"{ENVIRONMENT}/{app}/default/old.yaml"
    (directory / "default/old.yaml").write_text("x: 1\n")
    admin.put(f"/v1/environments/{ENVIRONMENT}", {"approvals": 0}, expect=200)
    pipeline("apply", directory, "--to", f"{ENVIRONMENT}/{app}")  # --prune deletes only what it has published
    admin.put(f"/v1/environments/{ENVIRONMENT}", {"approvals": 1}, expect=200)
    (directory / "default/old.yaml").unlink()
    (directory / "default/application.yaml").write_text("a: 2\n")
    apply = ("apply", directory, "--to", f"{ENVIRONMENT}/{app}", "--prune", "--change-request", "Release 2.1")
    number = parse_number(pipeline(*apply, "-m", "commit 17").stdout)
    (directory / "default/application.yaml").write_text("a: 3\n")
    assert parse_number(pipeline(*apply).stdout) == number, "the next run updates it"
    request = admin.get(f"{CHANGES}/{number}", expect=200).json()
    assert request["author"] == "key:" + created["id"]
    assert {config["address"]: config.get("content") for config in request["edits"] if not config.get("remove")} == {
        protected_config: "a: 3\n"
    }
    assert [config["address"] for config in request["edits"] if config.get("remove")] == [old]
    (directory / "default/application.yaml").write_text("a: 1\n")
    (directory / "default/old.yaml").write_text("x: 1\n")
    assert f"would supersede change {number}" in pipeline(*apply, "--dry-run").stderr
    assert f"supersedes change {number}" in pipeline(*apply).stderr, "it would publish what was reverted"
    assert admin.get(f"{CHANGES}/{number}", expect=200).json()["state"] == "closed"
    assert "no change is needed" in pipeline(*apply).stdout
    assert "--emergency" in pipeline(*apply, "--emergency", "the shop is down", expect=2).stderr, "it would be ignored"
    assert admin.read(protected_config).body == b"a: 1\n"


def test_a_stopped_change_says_why_and_can_be_copied(cli, admin, app):
    config = f"dev/{app}/default/a.yaml"
    admin.publish(config, b"a: 1\n")
    start = ("change", "open", config, "--file", "-", "--name", "canary")
    assert "+a: 2" in cli(*start, "--percent", "20", "--dry-run", input="a: 2\n").stdout
    first = cli.json(*start, "--percent", "20", input="a: 2\n")
    second = cli.json(*start, input="a: 3\n")
    assert second["audience"] == first["audience"]
    assert f"change {second['number']} superseded it" in cli("change", "show", first["number"]).stdout
    cli("change", "stop", second["number"], "-m", "orders time out")
    assert cli.json("change", "list", config) == []
    assert "orders time out" in cli("change", "list", config, "--state", "stopped").stdout
    copy = cli.json("change", "open", "--from", second["number"])
    cli("change", "publish", copy["number"])
    assert admin.read(config).body == b"a: 3\n"


def test_a_policy_takes_a_bake_time_and_a_guard(cli, admin, app):
    cli(
        "env", "add", app, "--steps", "1,100%", "--every", "5m", "--bake", "30m", "--guard-webhook", "http://ops.test/x"
    )
    steps = admin.get(f"/v1/environments/{app}", expect=200).json()["steps"]
    assert (steps["interval"], steps["bake_time"], len(steps["guards"])) == ("5m", "30m", 1)
    assert "bake time 30m" in cli("env", "list").stdout
    cli("env", "set", app, "--steps", "none")
    assert "--steps" in cli("env", "set", app, "--bake", "1h", expect=2).stderr
    assert not admin.get(f"/v1/environments/{app}", expect=200).json().get("steps")


@pytest.mark.parametrize("word", ["gray", "rollout"])
def test_other_words_lead_to_the_change_commands(cli, word):
    assert "change list" in cli(word, "list", expect=2).stderr


def test_waits_for_another_change_and_reports_how_each_ends(node, cli, admin, app):
    config = f"{app}/{app}/default/a.yaml"
    cli("env", "add", app)
    cli("publish", config, "--file", "-", "--yes", input="a: 1\nb: 1\n")
    key = admin.post("/v1/keys", {"environment": app, "application": app}, expect=201).json()["key"]
    Client(node, key).get(config_path(config), headers={"X-Config-Instance": "shop-1"}, expect=200)
    cli("env", "set", app, "--steps", "50%,100%", "--every", "1h")

    def start(*arguments, until):
        terminal = Terminal(cli, *arguments)
        return terminal, re.search(until, terminal.read_until(lambda displayed: re.search(until, displayed)))[1]

    first, rolling = start("set", config, "a=2", until=r"change (\d+): 50%")
    second, waiting = start("set", config, "b=2", until=rf"change (\d+): waiting for change {rolling}")
    cli("change", "pause", waiting)
    assert second.end() == 1 and f"change {waiting} is no longer being published" in second.output
    assert f"is waiting for change {rolling}" in cli("change", "publish", waiting, "--no-wait").stdout
    cli("change", "pause", rolling, "-m", "slow")
    assert first.end() == 3 and f"change {rolling} is paused: admin asked for it: slow" in first.output


def test_the_author_of_a_change_cannot_approve_its_copy(make_user, protected_config):
    author, copier, other = make_user("publisher"), make_user("developer"), make_user("publisher")
    change = open_change(author, protected_config)
    for _ in range(2):  # also a copy of the copy
        review(other, change, "close")
        change = copier.post(CHANGES, {"from": change["number"]}, expect=201).json()
        review(author, change, expect=403)
    review(other, change)


@pytest.mark.parametrize("member", [{"reviewers": ["admin"]}, {"description": "why"}])
def test_a_gray_release_refuses_what_belongs_to_a_review(admin, protected_config, member):
    body = {"edits": [{"address": protected_config, "content": "a: 2\n"}], "targeting": {"percent": 10}, **member}
    assert has_reason(admin.post(CHANGES, body, expect=400), "gray_release_with_review")


def test_a_viewer_is_not_misled(node, admin, make_user, cli, app, tmp_path):
    viewer = Command(tmp_path / "viewer", node, CONFIG_CENTER_TOKEN=make_user("viewer").token)
    secret, plain = f"dev/{app}/default/s.yaml", f"dev/{app}/default/a.yaml"
    admin.publish(secret, b"a: 1\n", secret="true")
    number = start_gray(admin, secret, "a: 2\n", percent=10)["number"]
    publish(admin, number)
    assert "becomes secret" not in viewer("change", "show", str(number)).stdout
    number = start_gray(admin, plain, "a: 2\n", percent=10)["number"]
    stop(admin, number)
    assert "--from" not in viewer("change", "show", str(number)).stdout
    assert f"change open --from {number}" in cli("change", "show", str(number)).stdout


def test_a_change_approved_during_a_freeze_says_what_it_waits_for(node, admin, make_user, cli, protected_config):
    body = {"title": "Raise a", "edits": [{"address": protected_config, "content": "a: 2\n"}]}
    key = admin.post("/v1/keys", {"environment": ENVIRONMENT, "role": "publisher"}, expect=201).json()["key"]
    headers = {"X-Config-Pipeline": "repository=git.example/a&commit=17bd064010"}
    change = Client(node, key).post(CHANGES, body, headers=headers, expect=201).json()
    assert "the last approval publishes it" in cli("change", "show", str(change["number"])).stdout
    freeze = {"from": "2026-01-01T00:00:00Z", "until": "2096-01-01T00:00:00Z", "reason": "party"}
    admin.put(f"/v1/environments/{ENVIRONMENT}", {"freezes": [freeze]}, expect=200)
    review(make_user("publisher"), change)
    shown = cli("change", "show", str(change["number"])).stdout
    assert "approved, to be published when the freeze ends" in shown and "the last approval" not in shown
