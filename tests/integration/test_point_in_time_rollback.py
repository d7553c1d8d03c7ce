"""A rollback to a time undoes each difference in what instances read, or names it."""

import random
import time

import pytest

from harness.changes import CHANGES, change_path, open_change, read, start_gray, stop, target
from harness.client import config_path, log_in, releases_path
from harness.command import Command
from harness.errors import has_reason
from harness.node import Node, free_port

LABELS = ("", "blue", "green")


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(
        tmp_path_factory.mktemp("shared"),
        protocols_nacos="true",
        protocols_nacos_grpc_port=free_port(),
        security_anonymous_read="true",
    ).start()
    yield node
    node.stop()
    node.check_log()


def put_gray(admin, address, name, content):
    return start_gray(admin, address, content, name=name, labels=[name])


def active_gray_releases(admin, address):
    return [item["name"] for item in admin.items(CHANGES, config=address, state="in_progress")]


def preview(admin, **query):
    return admin.get("/v1/rollback", query=query, expect=200).json()


def tomorrow():
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 86400))


def reasons(seen):
    return [item["reason"].removeprefix("rollback_leaves_") for item in seen.get("not_undone", [])]


def test_stops_the_gray_releases_that_have_begun_since_in_the_same_revision(admin, cli, app):
    scope = f"prod/{app}"
    same, changed = f"{scope}/default/same.yaml", f"{scope}/default/changed.yaml"
    admin.publish(same, b"a: 1\n", secret="true")
    admin.publish(changed, b"a: 1\n")
    earlier = put_gray(admin, changed, "old", "a: 1\nb: 7\n")["revision"]
    admin.publish(changed, b"a: 2\n")
    put_gray(admin, changed, "blue", "a: 3\n")
    seen = preview(admin, scope=scope, to=earlier)
    put_gray(admin, same, "green", "a: 4\n")
    admin.post("/v1/rollback", query={"scope": scope, "to": earlier, "previewed": seen["revision"]}, expect=412)

    assert "green" not in cli("rollback", scope, "--to", earlier, "--dry-run").stderr
    output = cli("rollback", scope, "--to", earlier, "--yes").stdout
    assert f"rolled back {same}" not in output
    assert output.count("stops change") == 2 and "(blue)" in output and "(green)" in output
    assert (active_gray_releases(admin, same), active_gray_releases(admin, changed)) == ([], ["old"])
    assert len(admin.items(releases_path(same))) == 1 and admin.read(changed).body == b"a: 1\n"
    assert "nothing to roll back" in cli("rollback", scope, "--to", earlier).stdout


def test_fails_if_it_can_only_name_differences(admin, cli, app):
    environment = "env-" + app
    admin.put(f"/v1/environments/{environment}", {}, expect=201)
    scope = f"{environment}/{app}"
    address = f"{scope}/default/a.yaml"
    admin.publish(address, b"a: 1\n")
    blue, green = put_gray(admin, address, "blue", "a: 2\n"), put_gray(admin, address, "green", "a: 3\n")
    earlier = green["revision"]
    stop(admin, green)
    target(admin, blue, labels=["blue", "red"])
    admin.publish(f"{environment}/application/default/application.yaml", b"b: 1\n")
    admin.put(f"/v1/mappings/nacos-group/G{app}", {"target": app}, expect=201)
    admin.put(f"/v1/mappings/nacos-group/unrelated{app}", {"target": "application"}, expect=201)

    seen = preview(admin, scope=scope, to=earlier)
    assert reasons(seen) == ["changed_gray", "ended_gray", "other_scope", "new_mapping"]
    output = cli("rollback", scope, "--to", earlier, "--yes", expect=1).stderr
    commands = [line.split("config-center ")[-1].split() for line in output.splitlines() if ": config-center " in line]
    for command in commands[-2:]:
        cli(*command, "--yes")
    assert reasons(preview(admin, scope=scope, to=earlier)) == ["changed_gray", "ended_gray"]


def test_one_config_names_those_of_its_name_that_instances_also_read(admin, app):
    environment = "env-" + app
    admin.put(f"/v1/environments/{environment}", {}, expect=201)
    address = f"{environment}/{app}/north/a.yaml"
    others = [f"{environment}/{item}" for item in (f"{app}/default/a.yaml", "application/default/a.properties")]
    admin.publish(address, b"a: 1\n")
    earlier = admin.items(releases_path(address))[0]["revision"]
    admin.publish(f"{environment}/application/default/a2.yaml", b"a: 1\n")
    assert reasons(preview(admin, scope=address, to=earlier)) == []
    for other in others:
        admin.publish(other, b"a: 2\n")
    named = preview(admin, scope=address, to=earlier)["not_undone"]
    assert len(named) == 2 and all(other in str(item) for other, item in zip(others, named))


def test_names_the_scheduled_changes_that_will_still_be_published(admin, cli, app):
    scope = f"dev/{app}"
    keys = [f"{scope}/default/{name}.yaml" for name in ("later", "merged")]
    for address in keys:
        earlier = admin.publish(address, b"a: 1\n")["revision"]
    admin.publish(keys[1], b"a: 0\n")
    later, _ = changes = [open_change(admin, keys[0]), open_change(admin, keys[1], "a: 0\nb: 1\n")]
    for change in changes:
        admin.post(change_path(change, "publish"), {"publish_at": tomorrow()}, expect=202)

    assert reasons(preview(admin, scope=scope, to=earlier)) == ["schedule", "schedule"]
    output = cli("rollback", scope, "--to", earlier, "--yes").stdout
    assert has_reason(output, "rollback_leaves_schedule", number=later["number"]) and "publish_at" in read(admin, later)
    cli("change", "pause", later["number"])
    assert "publish_at" not in read(admin, later)


def test_a_plain_rollback_stops_a_newer_gray_release_and_goes_no_further(admin, cli, address):
    for text in (b"a: 1\n", b"a: 2\n"):
        admin.publish(address, text)
    put_gray(admin, address, "blue", "a: 4\n")
    number = put_gray(admin, address, "blue", "a: 3\n")["number"]
    assert "a 3 → 2" in cli("rollback", address, "--dry-run").stdout and active_gray_releases(admin, address)
    assert f"stopped change {number}" in cli("rollback", address).stdout
    output = cli("rollback", address).stdout
    assert has_reason(output, "rollback_of_stopped_change", number=number) and f"rollback {address} 1" in output
    assert (active_gray_releases(admin, address), admin.read(address).body) == ([], b"a: 2\n")


def test_an_older_gray_release_is_stopped_only_on_request(admin, cli, address):
    admin.publish(address, b"a: 1\n")
    number = put_gray(admin, address, "blue", "a: 1\nb: 3\n")["number"]
    admin.publish(address, b"a: 2\n")
    cli("rollback", address)
    assert admin.read(address, change=number).body == b"a: 1\nb: 3\n"
    admin.publish(address, b"a: 4\n")
    cli("rollback", address, "--stop-gray")
    assert (active_gray_releases(admin, address), admin.read(address).body) == ([], b"a: 1\n")


def test_a_plain_rollback_undoes_the_publish_that_a_gray_release_has_followed(admin, cli, address):
    admin.publish(address, b"a: 1\n")
    opened_earlier = open_change(admin, address, "a: 2\n")
    gray = put_gray(admin, address, "blue", "a: 1\nb: 3\n")
    admin.post(change_path(opened_earlier, "publish"), {}, expect=200)
    cli("rollback", address)
    assert (active_gray_releases(admin, address), admin.read(address).body) == (["blue"], b"a: 1\n")
    assert admin.read(address, change=gray["number"]).body == b"a: 1\nb: 3\n"


def test_stops_a_change_that_creates_a_config(admin, cli, app, address):
    earlier = admin.publish(address, b"a: 1\n")["revision"]
    new = f"dev/{app}/default/new.yaml"
    change = put_gray(admin, new, "blue", "a: 1\n")
    cli("rollback", f"dev/{app}", "--to", earlier, "--yes")
    assert read(admin, change)["state"] == "stopped"
    admin.get(config_path(new), expect=404)


@pytest.mark.parametrize("words", ["{address}", "{address} 1", "--revision {revision}", "{scope} --to {first}"])
def test_keeps_the_current_passwords_unless_asked_for_the_old_ones(admin, cli, app, words):
    scope, address = f"dev/{app}", f"dev/{app}/default/a.yaml"
    encrypted = admin.post(f"/v1/encrypt/dev/{app}", b"the-new-one", expect=200).json()["encrypted"]
    first = admin.publish(address, b"pool: 5\npassword: the-old-one\napi-token: first-token\n")["revision"]
    revision = admin.publish(address, f"pool: 1\npassword: {encrypted}\napi-token: second-token\n")["revision"]
    output = cli("rollback", *words.format(address=address, scope=scope, first=first, revision=revision).split(), "-y")
    assert has_reason(output.stderr, "rollback_keeps_passwords", names="password, api-token")
    assert cli("get", address, "--encrypted").stdout == f"pool: 5\npassword: {encrypted}\napi-token: second-token\n"

    # Nothing else is left to undo, which must not pass for a rollback.
    for arguments in (["1"], ["1", "--keep-passwords"]):
        refusal = cli("rollback", address, *arguments, expect=1).stderr
        assert has_reason(refusal, "rollback_only_passwords") and "--old-passwords" in refusal
    assert has_reason(cli("rollback", scope, "--to", first, "-y", expect=1).stderr, "rollback_only_passwords")
    output = cli("rollback", address, 1, "--old-passwords").stderr
    assert has_reason(output, "rollback_restores_password", names="password, api-token") and "the-old" not in output
    assert "the-old-one" not in cli("get", address, "--encrypted").stdout
    assert [cli("get", address, key).stdout for key in ("password", "api-token")] == ["the-old-one\n", "first-token\n"]


def test_keeps_the_passwords_for_a_publisher_who_may_not_see_them(admin, make_user, address):
    admin.publish(address, b"pool: 5\npassword: the-old-one\n", secret="true")
    admin.publish(address, b"pool: 1\npassword: the-new-one\n")
    publisher = make_user("publisher")
    previewed = preview(publisher, scope=address, release=1)
    assert "old_passwords" not in previewed
    assert [note["reason"] for note in previewed["kept_passwords"]] == ["rollback_keeps_hidden_passwords"]
    publisher.post(releases_path(address), query={"rollback": 1}, expect=200)
    assert admin.read(address).text == "pool: 5\npassword: the-new-one\n"


@pytest.mark.parametrize(
    ("earlier", "current", "is_kept"),
    [("k3jd8s", "p0wq7x", True), ("YWJj==", "eHl6==", True), ("mode=a", "mode=b", False)],
)
def test_a_secret_text_of_one_word_is_a_password(admin, app, earlier, current, is_kept):
    address = f"dev/{app}/default/warehouse"
    admin.publish(address, earlier + "\n", secret="true")
    admin.publish(address, current + "\n")
    admin.post(releases_path(address), query={"rollback": 1}, expect=412 if is_kept else 200)
    assert admin.read(address).text == (current if is_kept else earlier) + "\n"


# The name of a config, and its content with a place for a password and for another value.
WITH_PASSWORD = [
    ("env.yaml", "env:\n  - name: POOL\n    value: 'OTHER'\n  - name: DB_PASSWORD\n    value: @PW\n"),
    ("users.json", '{"users": [{"name": "li", "password": "@PW", "pool": "OTHER"}]}'),
    ("args.yaml", "args: [--pool=OTHER, --password, @PW]\n"),
    ("tokens.toml", 'pool = "OTHER"\npasswords = ["@PW"]\n'),
    ("list.properties", "db[0].password=@PW\ndb[0].pool=OTHER\ndb[0].name=shop\n"),
    ("anchor.yaml", "a: {password: &p @PW, pool: OTHER}\nb: {password: *p}\n"),
    ("url.yaml", "url: postgres://shop:@PW@OTHER.example/shop\n"),
    ("odbc.properties", "connection=Server=OTHER;Password=@PW\n"),
    ("jasypt.properties", "db.login=ENC(@PW)\npool=OTHER\n"),
    ("file.yaml", "data:\n  app.ini: |\n    pool = OTHER\n    password = @PW\n"),
    ("beans.xml", '<b><property name="password" value="@PW&amp;"/><property name="pool" value="OTHER"/></b>'),
    ("two.xml", "<a>\n<db><password>fixed-one</password></db>\n<db><password>@PW</password></db>\n<p>OTHER</p></a>"),
    ("env.txt", 'POOL=OTHER\nDB_PASSWORD="@PW"\n'),
]


@pytest.mark.parametrize(("name", "text"), WITH_PASSWORD, ids=[name for name, _ in WITH_PASSWORD])
def test_finds_and_keeps_a_password_wherever_it_is(admin, app, name, text):
    def content(password, other):
        return text.replace("@PW", password).replace("OTHER", other).encode()

    address = f"dev/{app}/default/{name}"
    for password, other in (("hunter2old", "good"), ("s3cr3tnew", "good"), ("s3cr3tnew", "fine"), ("s3cr3tnew", "bad")):
        admin.publish(address, content(password, other))
    assert not {"old_passwords", "kept_passwords"} & preview(admin, scope=address, release=3).keys()
    [warning] = preview(admin, scope=address, release=1, keep_passwords="false")["old_passwords"]
    [note] = preview(admin, scope=address, release=1)["kept_passwords"]
    assert "hunter2old" not in str([warning, note])
    admin.post("/v1/rollback", query={"scope": address, "release": 1}, expect=200)
    assert admin.read(address).body.replace(b'"', b"") == content("s3cr3tnew", "good").replace(b'"', b"")


def test_names_the_passwords_that_it_cannot_keep(admin, app):
    address = f"dev/{app}/default/a.xml"
    admin.publish(address, b"<a><password>first-old</password><password>second-old</password></a>")
    admin.publish(address, b"<a><password>the-new-one</password></a>")
    [warning] = preview(admin, scope=address, release=1, keep_passwords="false")["old_passwords"]
    assert has_reason(warning, "rollback_password_ambiguous")
    admin.post("/v1/rollback", query={"scope": address, "release": 1}, expect=412)
    admin.post(releases_path(address), query={"rollback": 1}, expect=412)
    admin.publish(address, b"<a/>")
    assert preview(admin, scope=address, release=2)["old_passwords"][0]["reason"] == "rollback_adds_password"


def test_a_reviewed_rollback_stops_the_same_gray_releases(admin, cli, app):
    scope = f"prod/{app}"
    same, changed = f"{scope}/default/same.yaml", f"{scope}/default/changed.yaml"
    for address in (same, changed):
        admin.publish(address, b"a: 1\n")
    earlier = put_gray(admin, changed, "old", "a: 1\nb: 7\n")["revision"]
    admin.publish(changed, b"a: 2\n")
    later = [put_gray(admin, changed, "blue", "a: 3\n"), put_gray(admin, same, "green", "a: 4\n")]
    number = cli.json("rollback", scope, "--to", earlier, "--change-request", "back")["number"]
    assert read(admin, number)["supersedes"] == [change["number"] for change in later]
    assert active_gray_releases(admin, same) == ["green"]

    cli("change", "publish", number)
    assert (active_gray_releases(admin, same), active_gray_releases(admin, changed)) == ([], ["old"])
    assert len(admin.items(releases_path(same))) == 1 and admin.read(changed).body == b"a: 1\n"


@pytest.mark.parametrize("guess", ["the-real-one", "another-one"])
def test_keeping_the_passwords_confirms_no_guess(admin, make_user, address, guess):
    admin.publish(address, b"password = the-real-one\n", secret="true", format="text")
    publisher = make_user("publisher")
    publisher.publish(address, f"password = other-one\npassword = {guess}\n")
    query = {"scope": address, "release": 1}
    assert has_reason(publisher.get("/v1/rollback", query=query, expect=412), "rollback_cannot_keep_passwords")
    admin.get("/v1/rollback", query=query, expect=200 if guess == "the-real-one" else 412)


@pytest.mark.parametrize("guess", ["the-real-one", "another-one"])
def test_a_hidden_password_is_kept_or_the_rollback_is_refused(admin, make_user, address, guess):
    admin.publish(address, b"pool: 1\nuser: shop\npassword: the-real-one\n", secret="true")
    publisher = make_user("publisher")
    publisher.publish(address, f"pool: 2\nuser: shop\npassword: {guess}\n")
    query = {"scope": address, "release": 1}
    publisher.post("/v1/rollback", query=query, expect=200)
    assert admin.read(address).text == f"pool: 1\nuser: shop\npassword: {guess}\n"

    publisher.publish(address, f"pool: 2\nuser: cart\npassword: {guess}\n")
    assert has_reason(publisher.post("/v1/rollback", query=query, expect=412), "rollback_cannot_keep_passwords")


def test_a_revision_that_has_started_a_gray_release_is_undone(admin, cli, address):
    admin.publish(address, b"a: 1\n")
    blue = put_gray(admin, address, "blue", "a: 2\n")
    started = put_gray(admin, address, "green", "a: 3\n")["revision"]
    assert "(green)" in cli("rollback", "--revision", started, "--yes").stdout
    assert active_gray_releases(admin, address) == ["blue"] and len(admin.items(releases_path(address))) == 1

    widened = target(admin, blue, labels=["blue", "red"]).json()["state_revision"]
    cli("rollback", "--revision", widened, "--yes", expect=1)
    assert active_gray_releases(admin, address) == ["blue"]


def test_a_revision_names_what_does_not_come_back(admin, cli, app, address):
    admin.publish(address, b"a: 1\n")
    blue = put_gray(admin, address, "blue", "a: 2\n")
    deleted = admin.delete(f"/v1/applications/{app}", query={"with_configs": "true"}, expect=200).json()["revision"]
    output = cli("rollback", "--revision", deleted).stderr
    assert has_reason(output, "rollback_leaves_ended_gray", number=blue["number"])
    assert has_reason(output, "rollback_leaves_deleted_application")


def test_reports_what_a_deleted_application_has_lost_and_which_schema_rejects(admin, app):
    address = f"dev/{app}/default/a.yaml"
    earlier = admin.publish(address, b"a: 1\n")["revision"]
    admin.delete(config_path(address), expect=200)
    admin.delete(f"/v1/applications/{app}", expect=200)
    assert reasons(preview(admin, scope=f"dev/{app}", to=earlier)) == ["deleted_application"]
    admin.put(f"/v1/schemas/*/{app}/*/a.yaml", {"required": ["b"]}, expect=201)
    seen = preview(admin, scope=f"dev/{app}", to=earlier)
    assert has_reason(seen["refusal"], "rollback_against_schema", patterns=[f"*/{app}/*/a.yaml"])


def test_goes_back_to_the_revision_of_a_restored_backup(make_node, command, tmp_path):
    node = make_node()
    admin = log_in(node)
    address = "dev/shop/default/a.yaml"
    admin.publish(address, b"a: 0\n")
    admin.publish(address, b"a: 1\n")
    last = admin.publish("dev/pay/default/a.yaml", b"a: 1\n")["revision"]
    node.stop()
    backup = command.json("backup", "create", tmp_path, "--data-dir", node.data)["file"]
    command("backup", "restore", backup, "--data-dir", node.data, "--replace", "--yes")
    admin = log_in(node.start())
    Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)("rollback", address)
    assert admin.read(address).body == b"a: 0\n"
    admin.get("/v1/rollback", query={"scope": "dev/shop", "to": last + 1000}, expect=404)
    admin.post("/v1/rollback", query={"scope": "dev/shop", "to": last}, expect=200)
    assert admin.read(address).body == b"a: 1\n"


@pytest.mark.parametrize("seed", range(12))
def test_instances_read_what_they_read_then_unless_the_preview_names_it(node, admin, app, seed):
    chance, scope = random.Random(seed), f"prod/{app}"
    names = ("application.properties", "other.properties")
    anonymous_client = type(admin)(node, validate=False)

    def change(number):
        address, label = f"{scope}/default/{chance.choice(names)}", chance.choice(LABELS[1:])
        description = chance.choice(("publish", "publish", "gray", "gray", "gray", "stop", "release", "delete", "map"))
        text = f"a={number}\n"
        # Refusals, such as the end of a gray release that does not run, change nothing.
        if description == "publish":
            admin.publish(address, text.encode(), expect=(200, 201, 412))
        elif description == "gray":
            edits = [{"address": address, "content": text}]
            admin.post(CHANGES, {"edits": edits, "targeting": {"name": label, "labels": [label]}})
        elif description == "delete":
            admin.delete(config_path(address))
        elif description == "map":
            admin.put(f"/v1/mappings/nacos-group/G{app}", {"target": chance.choice((app, "application"))})
        else:
            for gray in admin.items(CHANGES, config=address, state="in_progress"):
                if gray["name"] == label:
                    admin.post(change_path(gray, "stop" if description == "stop" else "publish"), {})

    def read_all():
        """By what the preview would have to name, and by request."""
        found = {}
        for name in names:
            for label in LABELS:
                headers = {"X-Config-Labels": label} if label else {}
                address, nacos = f"{scope}/default/{name}", f"/nacos/v1/cs/configs?tenant=prod&dataId={name}&group="
                for causes, path in (
                    ((address,), config_path(address)),
                    ((address,), f"/v1/kv/{address}?raw"),
                    ((address,), f"/apollo/prod/configfiles/json/{app}/default/{name}?label={label}"),
                    ((scope,), f"/spring/prod/{app}-default.properties"),
                    ((address,), nacos + app),
                    ((address, f"G{app}"), f"{nacos}G{app}"),
                ):
                    response = anonymous_client.get(path, headers=headers)
                    found[causes, path, label] = response.body if response.status == 200 else None
        return found

    for name in names:
        admin.publish(f"{scope}/default/{name}", b"a=first\n")
    unread = {path for (_, path, _), body in read_all().items() if b"first" not in (body or b"")}
    assert all(f"G{app}" in path for path in unread), unread
    for number in range(chance.randrange(6)):
        change(number)
    earlier, before = admin.publish(f"dev/{app}/default/mark.txt", b"x")["revision"], read_all()
    for number in range(10, 10 + chance.randrange(2, 10)):
        change(number)

    seen = preview(admin, scope=scope, to=earlier)
    admin.post("/v1/rollback", query={"scope": scope, "to": earlier, "previewed": seen["revision"]}, expect=200)
    named = " ".join(item["message"] for item in seen.get("not_undone", []))
    for (causes, path, label), body in read_all().items():
        if body != before[causes, path, label]:
            # An instance without a label is in no gray release.
            assert any(cause in named for cause in (causes if label else causes[1:])), (path, label, named)


@pytest.mark.parametrize(
    ("earlier", "current"),
    [
        ("db: {user: first, password: the-old-one}", "db: {user: second, password: the-new-one}"),
        ("url: postgres://first:the-old-one@db/x", "url: postgres://second:the-new-one@db/x"),
        ("password: the-old-one", "password: ${logins.db}\nlogins: {db: the-new-one}"),
    ],
)
def test_a_password_that_cannot_work_in_the_earlier_release_needs_a_decision(admin, address, earlier, current):
    admin.publish(address, f"{earlier}\npool: 1\n")
    admin.publish(address, f"{current}\npool: 2\n")
    refusal = admin.post(releases_path(address), query={"rollback": 1}, expect=412)
    assert has_reason(refusal, "rollback_cannot_keep_passwords")


@pytest.mark.parametrize("path", ["/v1/rollback", "/v1/releases/{}"])
def test_a_deleted_config_comes_back_with_its_last_passwords(admin, address, path):
    admin.publish(address, "password: the-old-one\npool: 1\n")
    admin.publish(address, "password: the-new-one\npool: 2\n")
    admin.delete(config_path(address), expect=200)
    query = {"rollback": 1} if "{}" in path else {"scope": address, "release": 1}
    admin.post(path.format(address), query=query, expect=(200, 201))
    assert admin.read(address).text == "password: the-new-one\npool: 1\n"
