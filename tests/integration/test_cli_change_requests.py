"""Change requests with the command line."""

import re

from harness.change_requests import ENVIRONMENT, REQUESTS, clock, guarded, key, node, open_request, read, review
from harness.client import config
from harness.command import Command
from harness.errors import has_reason
from harness.terminal import Terminal

__all__ = ["clock", "guarded", "key", "node"]  # fixtures: pytest finds them by their names


def number_in(output):
    return re.search(r"change request (\d+)", output)[1]


def test_review_shows_what_changes_besides_the_text(admin, cli, guarded):
    def shown(key, **change):
        request = admin.post(REQUESTS, {"title": "Tidy", "configs": [{"address": key, **change}]}, expect=201).json()
        return cli("change", "show", str(request["number"])).stdout

    same_text = shown(guarded, content="a: 1\n", format="text", secret=True)
    assert "the format changes from yaml to text" in same_text and "becomes secret" in same_text
    assert "no difference" not in same_text
    assert "new config in text format" in shown(guarded + ".new.yaml", content="a: 1\n", format="text")

    admin.put(config(guarded), b"a: 2\n", query={"secret": "true"}, headers={"X-Config-Emergency": "test"}, expect=200)
    assert "will no longer be secret" in shown(guarded, content="a: 2\n", secret=False)
    assert "will be deleted" in shown(guarded, delete=True)


def test_takes_a_change_through_its_review(node, admin, make_user, cli, guarded, tmp_path):
    li = make_user("developer")
    author = Command(tmp_path / "li", node, CONFIG_CENTER_TOKEN=li.token)
    author("draft", "save", guarded, "--file", "-", input="a: 2\n")
    number = number_in(author("change", "open", guarded, "--title", "Raise a", "-d", "It is slow.").stdout)
    assert "0 of 1" in cli("change", "list", ENVIRONMENT).stdout
    assert "approval" in cli("change", "publish", number, expect=1).stderr, "it does not ask for --yes first"
    shown = cli("change", "show", number)
    assert (
        "-a: 1\n+a: 2\n" in shown.stdout
        and "It is slow." in shown.stdout
        and f"change approve {number} --if-match" in shown.stderr
    )
    cli("change", "comment", number, "why 2?", "--on", f"{guarded}:1")
    assert has_reason(
        cli("change", "comment", number, "why?", "--on", f"{guarded}:99", expect=1).stderr,
        "review_line_out_of_range",
        line=99,
    )
    cli("change", "send-back", number, "-m", "3 is enough")
    author("draft", "save", guarded, "--file", "-", input="a: 3\n")
    author("change", "update", number, guarded)
    seen = re.search(r"--if-match (\d+)", cli("change", "show", number).stderr)[1]
    author("change", "approve", number, "--if-match", seen, expect=1)
    assert "1 of 1" in cli("change", "approve", number, "--if-match", seen).stdout
    assert "to be published at" in cli("change", "publish", number, "--at", "2096-01-01T00:00").stdout
    cli("change", "publish", number, "--unschedule")
    assert "published 1 config" in cli("change", "publish", number).stdout
    assert admin.read(guarded).body == b"a: 3\n"
    assert f"(change request {number})" in cli("history", guarded).stdout

    number = number_in(cli("change", "open", guarded, "--file", "-", "-t", "Again", input="a: 4\n").stdout)
    assert "change withdraw" not in cli("change", "withdraw", number, "--yes").stdout
    refused = cli("publish", guarded, "--file", "-", input="a: 5\n", expect=1).stderr
    assert has_reason(refused, "add_change_request_option") and "whoami" not in refused
    cli("publish", guarded, "--file", "-", "--emergency", "the shop is down", input="a: 5\n")
    assert "(emergency: the shop is down)" in cli("history", guarded).stdout


def test_approves_only_content_that_was_shown(cli, admin, make_user, guarded):
    li = make_user("developer")
    request = open_request(li, guarded)
    number = str(request["number"])
    assert "--if-match" in cli("change", "approve", number, expect=2).stderr
    terminal = Terminal(cli, "change", "approve", number)
    assert "+a: 2" in terminal.read_until(lambda shown: "Really approve" in shown)
    li.put(f"{REQUESTS}/{number}", {"configs": [{"address": guarded, "content": "a: 666\n"}]}, expect=200)
    terminal.type("y\n")
    assert terminal.end() == 1 and has_reason(terminal.shown, "change_request_changed")
    assert read(li, request)["approvals"] == []

    # Content without approvals is also published only after the user has seen it.
    admin.put(f"/v1/environments/{ENVIRONMENT}", {"approvals": 0}, expect=200)
    assert "--yes" in cli("change", "publish", number, expect=2).stderr
    terminal = Terminal(cli, "change", "publish", number)
    assert "+a: 666" in terminal.read_until(lambda shown: "Really publish" in shown)
    terminal.type("y\n")
    assert terminal.end() == 0
    assert admin.read(guarded).body == b"a: 666\n"


def test_an_outdated_change_request_must_be_updated_first(cli, make_user, guarded):
    number = open_request(make_user("developer"), guarded)["number"]
    cli("publish", guarded, "--file", "-", "--emergency", "the shop is down", input="a: 5\n")
    told = cli("change", "show", number).stderr
    assert f"change update {number} {guarded} --file FILE" in told and "--if-match" not in told


def test_names_the_approvals_that_new_content_removes(cli, make_user, guarded):
    li, zhang = make_user("developer"), make_user("publisher")
    request = open_request(li, guarded)
    review(zhang, request)
    updated = cli("change", "update", request["number"], guarded, "--file", "-", input="a: 3\n").stdout
    assert f"removed the approval of {zhang.name}" in updated


def test_update_replaces_the_named_configs_and_keeps_the_others(cli, admin, make_user, guarded, app):
    """If one of two configs was published in an emergency, only this one must be updated."""
    other, li = f"{ENVIRONMENT}/{app}/default/other.yaml", make_user("developer")
    request = li.post(
        REQUESTS,
        {"title": "Both", "configs": [{"address": key, "content": "a: 2\n"} for key in (guarded, other)]},
        expect=201,
    ).json()
    review(admin, request)
    cli("publish", guarded, "--file", "-", "--emergency", "the shop is down", input="a: 5\n")
    assert has_reason(
        cli("change", "publish", request["number"], expect=1).stderr, "update_change_request", number=request["number"]
    )

    def update(*arguments, **more):
        cli("change", "update", request["number"], *arguments, **more)
        return {config["address"]: config["content"] for config in read(li, request)["configs"]}

    assert update(guarded, "--file", "-", input="a: 6\n") == {guarded: "a: 6\n", other: "a: 2\n"}
    assert [config["outdated"] for config in read(li, request)["configs"]] == [False, False]
    assert update("--without", other) == {guarded: "a: 6\n"}
    assert "is not in change request" in cli("change", "update", request["number"], "--without", other, expect=2).stderr
    assert "change withdraw" in cli("change", "update", request["number"], "--without", guarded, expect=2).stderr


def test_names_several_configs_to_delete(cli, admin, guarded, app):
    other = f"{ENVIRONMENT}/{app}/default/other.yaml"
    admin.put(config(other), b"a: 1\n", headers={"X-Config-Emergency": "a%20test"}, expect=201)
    opened = cli.json("change", "open", "--delete", guarded, "--delete", other, "-t", "Old ones")
    assert [(each["address"], each["delete"]) for each in opened["configs"]] == [(guarded, True), (other, True)]


def test_starts_a_gray_release_of_a_request(cli, admin, make_user, guarded):
    request = open_request(make_user("developer"), guarded)
    number = request["number"]
    review(admin, request)
    assert "--gray" in cli("change", "publish", number, "--percent", "20", expect=2).stderr
    started = cli("change", "publish", number, "--gray", "canary", "--steps", "5%,100%", "--every", "1h")
    assert "started the gray release canary" in started.stdout and f"change publish {number}" in started.stderr
    assert "gray release canary" in cli("change", "list", ENVIRONMENT).stdout
    assert "100% at" in cli("gray", "list", guarded).stdout
    cli("gray", "promote", guarded, "canary")
    assert admin.read(guarded).body == b"a: 2\n"
    assert f"(change request {number})" in cli("history", guarded).stdout


def test_names_the_other_configs_of_a_gray_release(cli, admin, make_user, guarded, app):
    other = f"{ENVIRONMENT}/{app}/default/other.yaml"
    admin.put(config(other), b"b: 1\n", headers={"X-Config-Emergency": "a%20test"}, expect=201)
    request = (
        make_user("developer")
        .post(
            REQUESTS,
            {"title": "Both", "configs": [{"address": each, "content": "c: 1\n"} for each in (guarded, other)]},
            expect=201,
        )
        .json()
    )
    review(admin, request)
    cli("change", "publish", request["number"], "--gray", "canary", "--percent", "20")
    for action in (
        ("change", guarded, "canary", "--percent", "30"),
        ("abandon", guarded, "canary", "--dry-run"),
        ("promote", guarded, "canary"),
    ):
        assert f"also applies to {other}" in cli("gray", *action).stderr, action
    assert admin.read(other).body == b"c: 1\n"


def test_apply_keeps_one_open_change_request_for_a_folder(node, admin, guarded, app, tmp_path):
    made = admin.post("/v1/keys", {"environment": ENVIRONMENT, "role": "developer"}, expect=201).json()
    pipeline = Command(tmp_path / "runner", node, CONFIG_CENTER_TOKEN=made["key"])
    folder = tmp_path / "shop"
    (folder / "default").mkdir(parents=True)
    (folder / "default/application.yaml").write_text("a: 2\n")
    old = f"{ENVIRONMENT}/{app}/default/old.yaml"
    admin.put(config(old), b"x: 1\n", headers={"X-Config-Emergency": "a%20test"}, expect=201)
    apply = ("apply", folder, "--to", f"{ENVIRONMENT}/{app}", "--prune", "--change-request", "Release 2.1")
    number = number_in(pipeline(*apply, "-m", "commit 17").stdout)
    (folder / "default/application.yaml").write_text("a: 3\n")
    assert number_in(pipeline(*apply).stdout) == number, "the next run updates it"
    request = admin.get(f"{REQUESTS}/{number}", expect=200).json()
    assert request["author"] == "key:" + made["id"]
    assert {each["address"]: each.get("content") for each in request["configs"] if not each.get("delete")} == {
        guarded: "a: 3\n"
    }
    assert [each["address"] for each in request["configs"] if each.get("delete")] == [old]
    (folder / "default/application.yaml").write_text("a: 1\n")
    (folder / "default/old.yaml").write_text("x: 1\n")
    assert "would be withdrawn" in pipeline(*apply, "--dry-run").stderr
    assert f"withdrew change request {number}" in pipeline(*apply).stdout, "it would publish what was reverted"
    assert admin.get(f"{REQUESTS}/{number}", expect=200).json()["status"] == "withdrawn"
    assert "no change request" in pipeline(*apply).stdout
    assert "--emergency" in pipeline(*apply, "--emergency", "the shop is down", expect=2).stderr, "it would be ignored"
    assert admin.read(guarded).body == b"a: 1\n"
