"""config-center promote: copies configs and keys from one environment to another, as drafts."""

import shlex

import pytest

from harness.client import config_path, draft_path
from harness.errors import format_message, has_reason
from harness.terminal import Terminal

SOURCE = b"""# of staging
server:
  port: 8090  # raised
spring:
  datasource:
    url: jdbc:staging
    password: staging-password
cache: on-disk
"""
TARGET = b"""server:
  port: 8080
spring:
  datasource:
    url: jdbc:prod
    password: prod-password
old: 1
"""
PROMOTED = SOURCE.replace(b"jdbc:staging", b"jdbc:prod").replace(b"staging-password", b"prod-password")


@pytest.fixture
def keys(admin, app):
    """A config that was equal in two environments, and has then been changed in staging."""
    source, target = (f"{environment}/{app}/default/application.yaml" for environment in ("staging", "prod"))
    admin.publish(source, TARGET)
    admin.publish(source, SOURCE)
    admin.publish(target, TARGET)
    return source, target


def promote(client, app, expect=200, source="staging", to="prod", **body):
    return client.post("/v1/promote", {"from": f"{source}/{app}", "to": to, **body}, expect=expect).json()


def by_name(promotion):
    return {config["address"].split("/", 3)[3]: config for config in promotion["configs"]}


def test_application_becomes_drafts_with_the_addresses_of_the_target(admin, cli, app, keys):
    for name, scopes in {"same.txt": ("staging", "prod"), "new.yaml": ("staging",), "there.txt": ("prod",)}.items():
        for scope in scopes:
            admin.publish(f"{scope}/{app}/default/{name}", b"a: 1\n")
    planned = promote(admin, app, dry_run=True)
    assert planned["saved"] is False and planned["missing"] == []
    assert {name: value["result"] for name, value in by_name(planned).items()} == {
        "application.yaml": "keys",
        "new.yaml": "new",
        "same.txt": "unchanged",
        "there.txt": "target_only",
    }
    changed = by_name(planned)["application.yaml"]
    assert changed["keys"] == [
        {"key": "cache", "after": "on-disk", "reason": "changed_in_source"},
        {"key": "old", "before": "1", "reason": "changed_in_source"},
        {"key": "server.port", "before": "8080", "after": "8090", "reason": "changed_in_source"},
    ]
    assert changed["kept"] == ["spring.datasource.url", "spring.datasource.password"]
    assert (changed["from_release"], changed["release"]) == (2, 1)
    assert admin.items("/v1/drafts", application=app) == []

    output = cli("promote", f"staging/{app}", "prod", "--dry-run", "--diff").stdout
    assert (
        "server.port" in output
        and "-  port: 8080" in output
        and "2 configs would change, 1 unchanged\nnothing was saved" in output
    )
    assert "unchanged in prod: default/application.yaml: spring.datasource.url" in output
    output = cli("promote", f"staging/{app}", "prod").stdout
    assert "saved as drafts in prod" in output and f"config-center draft publish 'prod/{app}/*/*'" in output
    drafts = admin.items("/v1/drafts", application=app)
    assert [draft["address"] for draft in drafts] == [
        f"prod/{app}/default/{name}" for name in ("application.yaml", "new.yaml")
    ]
    assert len({draft["revision"] for draft in drafts}) == 1, "all in one commit"
    assert admin.get(draft_path(keys[1]), expect=200).body == PROMOTED
    assert admin.read(keys[1]).body == TARGET, "nothing is published"

    cli("draft", "publish", f"prod/{app}/*/*", "--yes")
    again = promote(admin, app)
    assert not again["saved"] and {config["result"] for config in again["configs"]} == {"unchanged", "target_only"}
    [left] = [
        config
        for config in admin.get("/v1/compare", query={"left": f"staging/{app}", "right": f"prod/{app}"}).json()[
            "configs"
        ]
        if config["difference"] == "keys"
    ]
    assert {key["key"] for key in left["keys"]} == {"spring.datasource.url", "spring.datasource.password"}


def test_selected_keys_are_copied_into_the_text_of_the_target(admin, cli, app, keys):
    cli("promote", f"staging/{app}", "prod", "--config", "application.yaml", "--key", "server.port", "cache")
    assert admin.get(draft_path(keys[1]), expect=200).body == TARGET.replace(b"8080", b"8090").replace(
        b"old: 1", b"cache: on-disk\nold: 1"
    )
    # Further keys are added to the same draft.
    promote(admin, app, keys=["old"])
    assert admin.get(draft_path(keys[1]), expect=200).body == TARGET.replace(b"8080", b"8090").replace(
        b"old: 1", b"cache: on-disk"
    )
    assert "'server.*'" in cli("promote", f"staging/{app}", "prod", "--key", "server", expect=1).stderr.replace(
        '"', "'"
    )
    assert cli("promote", f"staging/{app}", "prod", "--key", "none.*", expect=1).stderr.endswith(
        format_message("promotion_key_not_found", key="none.*") + "\n"
    )
    cli("promote", f"staging/{app}", "prod", "--config", "none.yaml", expect=1)


def test_promotion_keeps_the_edits_of_the_own_draft(admin, cli, app, keys):
    admin.put(draft_path(keys[1]), TARGET.replace(b"server:\n", b"server:\n  mine: 1\n"), expect=200)
    admin.publish(keys[1], TARGET.replace(b"prod-password", b"rotated"))
    [planned] = promote(admin, app, dry_run=True)["configs"]
    assert [row["key"] for row in planned["keys"] if row["reason"] == "in_draft"] == ["server.mine"]
    cli("promote", f"staging/{app}", "prod")
    cli("draft", "publish", keys[1])
    assert admin.read(keys[1]).text == (
        "server:\n  mine: 1\n  port: 8090\n"
        "spring:\n  datasource:\n    url: jdbc:prod\n    password: rotated\n"
        "cache: on-disk\n"
    )


def test_key_that_the_draft_and_the_source_have_changed_needs_a_decision(admin, app, keys):
    admin.put(draft_path(keys[1]), TARGET.replace(b"8080", b"80"), expect=200)
    assert has_reason(promote(admin, app, expect=400), "promotion_has_conflicts", key="server.port")


def test_draft_that_gets_nothing_is_no_part_of_the_promotion(admin, app):
    path = publish_both(admin, app, "a.yaml", "a: 1\n", "a: 1\n")
    admin.put(path, b"a: 1\nmine: 1\n", expect=200)
    assert [config["result"] for config in promote(admin, app)["configs"]] == ["unchanged"]
    assert admin.get(path, expect=200).text == "a: 1\nmine: 1\n"


def test_promotion_can_open_a_change(admin, cli, app, keys):
    target_only = f"prod/{app}/default/old.yaml"
    admin.publish(target_only, b"a: 1\n")
    admin.put("/v1/environments/prod", {"approvals": 1}, expect=200)
    try:
        assert f"config-center change open 'prod/{app}/*/*'" in cli("promote", f"staging/{app}", "prod").stdout
        title = ("--change-request", f"Release of {app}")
        assert "to be deleted" in cli("promote", f"staging/{app}", "prod", "--prune", *title, "--dry-run").stdout
        assert "opened change" in cli("promote", f"staging/{app}", "prod", "--prune", *title).stdout
        request = cli.json("promote", f"staging/{app}", "prod", "--prune", *title)
        assert {config["address"]: config.get("remove", False) for config in request["edits"]} == {
            keys[1]: False,
            target_only: True,
        }
        [request] = admin.items("/v1/changes", application=app, state="open")
        assert request["title"] == f"Release of {app}", "it was updated, not opened again"
        assert "--change-request" in cli("promote", f"staging/{app}", "prod", "--prune", expect=2).stderr
    finally:
        admin.put("/v1/environments/prod", {"approvals": 0}, expect=200)


def test_change_of_a_promotion_is_complete_or_rejected(admin, cli, app, keys):
    """If it is refused, no drafts are left."""
    admin.put(f"/v1/schemas/{keys[1]}", {"properties": {"cache": {"const": "in-memory"}}}, expect=201)
    command = ("promote", f"staging/{app}", "prod", "--change-request", f"Release of {app}")
    for extra in (["--dry-run"], []):
        assert has_reason(cli(*command, *extra, expect=1).stderr, "violation_wrong_value", subject="cache")
    assert admin.items("/v1/drafts", application=app) == admin.items("/v1/changes", application=app, state="open") == []


def test_change_is_closed_when_the_source_is_reverted(admin, cli, app, keys):
    command = ("promote", f"staging/{app}", "prod", "--change-request", f"Release of {app}")
    number = cli.json(*command)["number"]
    admin.publish(keys[0], TARGET)
    assert "would be closed" in cli(*command, "--dry-run").stderr
    result = cli(*command)
    assert f"closed change {number}" in result.stdout
    assert f"older draft of {keys[1]}" in result.stderr, "drafts stay when a change is closed"
    assert "no change is needed" in cli(*command).stdout


def test_next_step_publishes_only_what_was_promoted(admin, cli, app):
    """Drafts of an earlier promotion, whose source was reverted, are named, and not published."""
    first, second = (f"{app}/default/{name}.yaml" for name in "ab")
    for environment in ("dev", "staging"):
        for key in (first, second):
            admin.publish(f"{environment}/{key}", b"x: 1\n")
    admin.publish(f"dev/{first}", b"x: 2\n")
    cli("promote", f"dev/{app}", "staging")
    admin.publish(f"dev/{first}", b"x: 1\n")
    admin.publish(f"dev/{second}", b"x: 9\n")
    result = cli("promote", f"dev/{app}", "staging")
    assert f"config-center draft publish staging/{second}\n" in result.stdout
    assert f"older draft of staging/{first}" in result.stderr


def test_asks_for_missing_environment_specific_keys(admin, cli, app):
    admin.publish(f"staging/{app}/default/application.yaml", SOURCE)
    address = f"prod/{app}/default/application.yaml"
    missing = [
        {"config": address, "key": f"spring.datasource.{name}", "in_source": value}
        for name, value in (("url", "jdbc:staging"), ("password", "***"))
    ]
    assert promote(admin, app, dry_run=True)["missing"] == missing
    rejected = promote(admin, app, expect=400)["error"]
    assert rejected["details"]["missing"] == missing and has_reason(
        rejected, "promotion_values_missing", count=2, environment="prod"
    )
    admin.get(draft_path(address), expect=404)
    for extra in ([], ["--dry-run"]):
        assert "--set" in cli("promote", f"staging/{app}", "prod", *extra, expect=1).stderr

    terminal = Terminal(cli, "promote", f"staging/{app}", "prod", "--set", "spring.datasource.url=jdbc:prod")
    terminal.read_until(lambda displayed: "spring.datasource.password of" in displayed)
    assert not terminal.echoes()
    terminal.type("typed\n")
    assert terminal.end() == 0
    text = admin.get(draft_path(address), expect=200).text
    assert "url: jdbc:prod" in text and "password: typed" in text and "staging" not in text.replace("# of staging", "")

    cli(
        "promote", f"staging/{app}", "prod", "--set", "spring.datasource.url=x", "--unset", "spring.datasource.password"
    )
    assert "password" not in admin.get(draft_path(address), expect=200).text
    assert has_reason(
        cli("promote", f"staging/{app}", "prod", "--set", "nonsense=1", expect=1).stderr, "promotion_value_unused"
    )


def test_environment_specific_keys_can_be_set_globally_and_per_application(admin, cli, make_user, app, keys):
    assert "recognized without patterns" in cli("env", "keys", "list").stdout
    cli("env", "keys", "add", "server.port", "!spring.datasource.password", "--app", app)
    [changed] = promote(admin, app, dry_run=True)["configs"]
    assert changed["kept"] == ["server.port", "spring.datasource.url"]
    cli("env", "keys", "delete", "server.port", "--app", app)
    assert "pattern server.port not found" in cli("env", "keys", "delete", "server.port", "--app", app, expect=1).stderr
    cli("env", "keys", "reset", "--app", app)
    try:
        admin.put("/v1/environment-keys", {"patterns": ["!*"]}, expect=200)
        [changed] = promote(admin, app, dry_run=True)["configs"]
        assert changed["kept"] == [] and "spring.datasource.url" in {key["key"] for key in changed["keys"]}
    finally:
        cli("env", "keys", "reset")
    assert admin.get("/v1/environment-keys", expect=200).json()["default"] is True
    admin.put("/v1/environment-keys", {"patterns": ["a\nb"]}, expect=400)
    make_user("publisher", application=app).put(
        "/v1/environment-keys", {"application": app, "patterns": []}, expect=403
    )
    assert admin.items("/v1/audit", action="environment_keys.update", target=app)


def test_keeps_drafts_of_other_users(admin, cli, make_user, app, keys):
    other = make_user("developer", application=app)
    other.put(draft_path(keys[1]), b"mine: 1\n", expect=200)
    assert by_name(promote(admin, app, dry_run=True))["application.yaml"]["draft"]["author"] == other.name
    planned = cli("promote", f"staging/{app}", "prod", "--dry-run", expect=1)
    assert "1 config would change" in planned.stdout and has_reason(
        planned.stderr, "promotion_would_replace_draft", author=other.name, key=keys[1]
    )
    assert promote(admin, app, dry_run=True)["refused"]["details"]["author"] == other.name
    cli("promote", f"staging/{app}", "prod", "--dry-run", "--force")
    rejected = promote(admin, app, expect=412)["error"]
    assert other.name in rejected["message"] and rejected["details"]["author"] == other.name
    assert admin.get(draft_path(keys[1]), expect=200).body == b"mine: 1\n"
    cli("promote", f"staging/{app}", "prod", "--force")
    assert admin.get(draft_path(keys[1]), expect=200).body == PROMOTED


def test_needs_read_access_to_the_source_and_draft_access_to_the_target(admin, make_user, app, keys):
    make_user("developer", environment="prod").post("/v1/promote", {"from": f"staging/{app}", "to": "prod"}, expect=403)
    viewer = make_user("viewer", application=app)
    promote(viewer, app, expect=403)
    promote(make_user("developer", application=app), app)
    assert admin.items("/v1/audit", action="draft.promote", target=keys[1])[0]["after"]
    for body in (
        {"from": "", "to": "prod"},
        {"from": f"staging/{app}", "to": "staging"},
        {"from": f"staging/{app}"},
    ):
        admin.post("/v1/promote", body, expect=400)
    for body in ({"from": f"staging/{app}", "to": "pord"}, {"from": "staging/none-such", "to": "prod"}):
        admin.post("/v1/promote", body, expect=404)


def test_repeated_request_returns_the_first_result(admin, app, keys):
    body = {"from": f"staging/{app}", "to": "prod"}
    first = admin.post("/v1/promote", body, headers={"Idempotency-Key": f"promote-{app}"}, expect=200)
    again = admin.post("/v1/promote", body, headers={"Idempotency-Key": f"promote-{app}"}, expect=200)
    assert again.headers["X-Config-Repeated"] == "true" and again.json()["revision"] == first.json()["revision"]
    admin.post("/v1/promote", {**body, "keys": ["cache"]}, headers={"Idempotency-Key": f"promote-{app}"}, expect=422)


# --- secrets ---


def test_secret_config_stays_secret_and_needs_the_permission(admin, make_user, app):
    name = "passwords.properties"
    admin.put(config_path(f"staging/{app}/default/{name}"), b"pin=staging-pin\n", query={"secret": "true"}, expect=201)
    developer = make_user("developer", application=app)
    assert by_name(promote(developer, app))[name]["result"] == "hidden"
    guess = {"from": f"staging/{app}", "to": "prod", "dry_run": True, "configs": [name]}
    for pattern in ("*", "no-such-key*"):
        developer.post("/v1/promote", {**guess, "keys": [pattern]}, expect=404)
    admin.get(draft_path(f"prod/{app}/default/{name}"), expect=404)

    planned = by_name(promote(admin, app, dry_run=True, diff=True))[name]
    assert planned["secret"] and "diff" not in planned and "staging-pin" not in str(planned)
    assert "staging-pin" not in str(promote(admin, app, expect=400))
    promote(admin, app, take=["pin"])
    [seen] = admin.items("/v1/drafts", application=app)
    assert seen["secret"] is True
    assert developer.get(draft_path(seen["address"]), expect=200).body == b"***"
    # Nor by way of an open change.
    desired = {"address": seen["address"], "draft_revision": seen["revision"]}
    developer.post("/v1/changes", {"title": "pins", "edits": [{**desired, "secret": False}]}, expect=403)
    request = developer.post("/v1/changes", {"title": "pins", "edits": [desired]}, expect=201).json()["number"]
    assert "staging-pin" not in developer.get(f"/v1/changes/{request}", expect=200).text
    publisher = make_user("publisher", application=app)
    publisher.put(config_path(seen["address"]), query={"from": "draft", "secret": "false"}, expect=403)
    publisher.put(config_path(seen["address"]), query={"from": "draft"}, expect=201)
    assert developer.get(config_path(seen["address"]), expect=200).body == b"***"
    assert admin.get(config_path(seen["address"]), expect=200).body == b"pin=staging-pin\n"


def test_single_encrypted_values_are_encrypted_for_the_target(admin, cli, make_user, app):
    source, target = (f"{environment}/{app}/default/application.yaml" for environment in ("staging", "prod"))
    encrypted = cli("secret", "encrypt", f"staging/{app}", input="correct-horse\n").stdout.strip()
    admin.publish(source, f"pin: {encrypted}\npool: 1\n".encode())
    developer = make_user("developer", application=app)
    assert promote(developer, app, dry_run=True)["missing"] == [{"config": target, "key": "pin", "in_source": "***"}], (
        "it may not be seen, so not be taken"
    )
    promote(developer, app, take=["pin"], expect=400)
    promote(admin, app, take=["pin"])
    assert admin.get(draft_path(target), expect=200).text.startswith("pin: SEALED(")
    admin.put(config_path(target), query={"from": "draft"}, expect=201)
    assert admin.get(config_path(target), expect=200).text == 'pin: "correct-horse"\npool: 1\n'
    assert not promote(admin, app, take=["pin"])["saved"], "the same value is no change"

    admin.publish(source, f"pin: {encrypted}\npool: 2\n".encode())
    promote(developer, app)
    assert developer.get(draft_path(target), expect=200).text.endswith("pool: 2\n")
    promote(admin, app, values={"pin": "another"}, force=True)
    text = developer.get(draft_path(target), expect=200).text
    assert text.startswith("pin: SEALED(") and "another" not in text
    admin.put(config_path(target), query={"from": "draft"}, expect=200)
    assert "another" in admin.get(config_path(target), expect=200).text


def test_promotion_does_not_confirm_a_guess_of_a_value_in_the_target(admin, make_user, app):
    """The user may see secrets in the source, where a guess can be published, but not in the target."""
    source, target = (f"{environment}/{app}/default/application.yaml" for environment in ("staging", "prod"))

    def publish(client, address, value):
        scope = "/".join(address.split("/")[:2])
        encrypted = client.post(f"/v1/encrypt/{scope}", value.encode(), expect=200).json()["encrypted"]
        client.publish(address, f"pin: {encrypted}\n".encode(), force="true")

    publish(admin, target, "4711")
    user = make_user("admin", environment="staging")
    admin.post(f"/v1/users/{user.name}/grants", {"role": "developer", "environment": "prod"}, expect=200)
    results = []
    for guess in ("4710", "4711"):
        publish(user, source, guess)
        promotion = promote(user, app, dry_run=True, take=["pin"])
        results.append(
            [
                (config["result"], config["keys"], config["kept"], config["kept_values"])
                for config in promotion["configs"]
            ]
        )
    assert results[0] == results[1]


def test_secrets_of_the_target_are_kept_unless_they_are_taken(admin, cli, app):
    for scope in ("staging", "prod"):
        encrypted = cli("secret", "encrypt", f"{scope}/{app}", input=f"{scope}\n").stdout.strip()
        admin.publish(f"{scope}/{app}/default/a.yaml", f"greeting: {encrypted}\n".encode())
        admin.publish(f"{scope}/{app}/default/b.yaml", f"word: {scope}\n".encode(), secret="true")
        admin.publish(f"{scope}/{app}/default/c.txt", f"{scope}\n".encode(), secret="true")
        admin.publish(f"{scope}/{app}/default/tls.key", f"{scope}\n".encode())
    planned = promote(admin, app, dry_run=True)["configs"]
    assert {item["result"] for item in planned} == {"unchanged"}
    assert [[(value["key"], value["after"]) for value in item["kept_values"]] for item in planned] == [
        [(key, "***")] for key in ("greeting", "word", "c.txt", "tls.key")
    ]
    cli("promote", f"staging/{app}", "prod", "--take", "*")
    cli("draft", "publish", f"prod/{app}/*/*", "--yes")
    for name in ("a.yaml", "b.yaml", "c.txt", "tls.key"):
        assert "staging" in admin.read(f"prod/{app}/default/{name}").text


# --- addresses and credentials ---

# {0} belongs to the environment, {1} is promoted.
TEXTS = {
    "a.yaml": "eureka.defaultZone: http://{0}:8761/\ndb.pwd: {0}\nmain: Server={0};Uid=a\npeers: ['{0}:7000']\n"
    "env:\n- name: DB_PASSWORD\n  value: {0}\n- name: POOL\n  value: '{1}'\n",
    ".env": '# version {1}\nexport DB_HOST={0}\nPOOL={1}\nMAIL_PASS="{0}" # rotated\n',
    "a.ini": "[db]\r\nhost = {0}\r\npool = {1}\r\n[cache]\r\nhost = {0}-cache\r\n",
    "nginx.conf": "upstream a {{\n  server {0}:8080;\n}}\nlocation /a {{\n  proxy_pass http://{0};\n  expires {1};\n}}\n",
    "a.php": "<?php\ndefine('DB_USER', '{0}');\nreturn [\n  'password' => '{0}',\n  'pool' => {1},\n];\n",
    "a.xml": '<a xmlns="http://example.com/{1}">\n  <add key="DbHost" value="{0}"/>\n  <db url="jdbc:{0}" pool="{1}"/>\n'
    "  <password>{0}</password>\n  <property><name>s3.secret</name><value>{0}</value></property>\n</a>\n",
}


def publish_both(admin, app, name, source, target):
    admin.publish(f"staging/{app}/default/{name}", source.encode())
    admin.publish(f"prod/{app}/default/{name}", target.encode())
    return draft_path(f"prod/{app}/default/{name}")


def test_addresses_and_credentials_are_kept_in_all_formats(admin, app):
    drafts = {
        publish_both(admin, app, name, text.format("staging", 9), text.format("prod", 5)): text.format("prod", 9)
        for name, text in TEXTS.items()
    }
    promote(admin, app, take_conflicts=True)
    for path, text in drafts.items():
        assert admin.get(path, expect=200).text == text.replace("# version 9", "# version 5"), "with its own comments"


@pytest.mark.parametrize("name", TEXTS)
def test_new_config_gets_no_value_of_the_source_without_a_decision(admin, app, name):
    admin.publish(f"staging/{app}/default/{name}", TEXTS[name].format("staging", 9).encode())
    missing = promote(admin, app, expect=400)["error"]["details"]["missing"]
    promote(admin, app, values={f"{name}:{item['key']}": "given" for item in missing})
    text = admin.get(draft_path(f"prod/{app}/default/{name}"), expect=200).text
    assert "staging" not in text and text.count("given") == TEXTS[name].count("{0}")


@pytest.mark.parametrize(
    ("name", "source", "target", "result"),
    [
        ("a.yaml", "main: db\nn: 2\n", "main: db.example.com\n", "main: db.example.com\nn: 2\n"),
        (".env", "A=2\nB=2\n", "A=1\nDB_PASSWORD=p\nB=1\n", "A=2\nDB_PASSWORD=p\nB=2\n"),
        ("a.conf", "server s:80;\nn 2;", "server p:80;\nserver q:80;\nn 1;", "server p:80;\nserver q:80;\nn 2;"),
        ("a.xml", '<db pool="2"/>', '<db pool="1" password="p"/>', '<db pool="2" password="p"/>'),
    ],
)
def test_keeps_what_only_the_target_shows_to_be_specific(admin, app, name, source, target, result):
    path = publish_both(admin, app, name, source, target)
    promote(admin, app, take_conflicts=True)
    assert admin.get(path, expect=200).text == result


def test_single_keys_of_single_configs_are_taken_or_kept(admin, cli, app):
    a, b = (
        publish_both(admin, app, f"{name}.yaml", "host: s\npool: 2\nnew: 1\n", "host: p\npool: 1\n") for name in "ab"
    )
    choices = ("--take", "a.yaml:host", "--take", "a.yaml:pool", "--keep", "b.yaml:pool", "--keep", "a.yaml:new")
    cli("promote", f"staging/{app}", "prod", *choices)
    assert admin.get(a, expect=200).text == "host: s\npool: 2\n"
    assert admin.get(b, expect=200).text == "host: p\npool: 1\nnew: 1\n"
    assert has_reason(
        cli("promote", f"staging/{app}", "prod", "--keep", "pol", expect=1).stderr, "promotion_key_not_found"
    )
    assert has_reason(
        cli("promote", f"staging/{app}", "prod", "--keep", "l[0]", expect=1).stderr,
        "promotion_cannot_keep_item",
        list="l",
    )


def test_rows_lead_to_the_result_and_kept_values_from_there_to_the_source(admin, app):
    source = "routes:\n- {id: new, n: 1}\n- {id: a, host: s, n: 2}\n"
    path = publish_both(admin, app, "a.yaml", source, "routes:\n- {id: a, host: p, n: 1}\n")
    [planned] = promote(admin, app, dry_run=True, take_conflicts=True)["configs"]
    assert planned["keys"] == [
        {"key": "routes[0]", "after": "{id: new, n: 1}", "item": "new", "reason": "differs"},
        {"key": "routes[1].n", "before": "1", "after": "2", "item": "a", "reason": "differs"},
    ]
    assert planned["kept_values"] == [
        {"key": "routes[1].host", "before": "p", "after": "s", "item": "a", "reason": "environment_specific"}
    ]
    promote(admin, app, take_conflicts=True)
    assert admin.get(path, expect=200).text == source.replace("host: s", "host: p")
    admin.delete(path, expect=200)
    [planned] = promote(admin, app, dry_run=True, keep=["routes"])["configs"]
    assert [value["key"] for value in planned["kept_values"]] == ["routes[0]", "routes[1].host", "routes[1].n"]


def test_kept_values_are_paired_as_the_promotion_pairs_them(admin, app):
    manifest = "kind: A\nmetadata.name: web-{0}\ne: {0} > {1}\nl:\n- name: a-{0}\n---\nmetadata.name: web-{0}\n"
    for name, source, target in (
        ("a.yaml", manifest.format("staging", 2), manifest.format("prod", 1)),
        ("a.sh", "A=1\nB=1\nDB_PASSWORD=s # rotated\n", "DB_PASSWORD=p\nA=1\nB=1\n"),
    ):
        admin.publish(f"staging/{app}/default/{name}", source.encode())
        admin.publish(f"prod/{app}/default/{name}", target.encode())
    planned = by_name(promote(admin, app, dry_run=True))

    def rows(name, which):
        return [(item["key"], item.get("before"), item.get("after")) for item in planned[name][which]]

    assert [(conflict["key"], conflict["reason"]) for conflict in planned["a.yaml"]["conflicts"]] == [
        ("e", "names_source")
    ]
    assert rows("a.yaml", "kept_values") == [
        ("l[0].name", "a-prod", "a-staging"),
        ("metadata.name", "web-prod", "web-staging"),
        ("metadata.name (document 2)", "web-prod", "web-staging"),
    ]
    assert rows("a.sh", "keys") == []
    assert rows("a.sh", "kept_values") == [
        ("DB_PASSWORD", "line 1", "line 3"),
        ("DB_PASSWORD", "DB_PASSWORD=***", "DB_PASSWORD=*** # rotated"),
    ]


def test_history_shows_each_change_in_a_long_value(admin, cli, app):
    equal = "".join(f"  line{i}=some ordinary text\n" for i in range(12))
    for pool, auth in ((1, "true"), (9, "false")):
        admin.publish(f"prod/{app}/default/a.yaml", f"f: |\n  pool={pool}\n{equal}  auth={auth}\n".encode())
    assert r"f pool=1…auth=true\n → pool=9…auth=false\n" in cli("history", f"prod/{app}").stdout


def test_rows_show_no_password(admin, app):
    additions = {
        "a.yaml": ("env:\n- name: A\n", "- {name: DB_PASSWORD, value: hunter2}\n- {name: B, token: hunter2}\n"),
        ".env": ("A=1\n", "DB_PASSWORD=hunter2\n# OLD_PASSWORD=hunter2\nCACHE=redis://user:hunter2@cache\nPOOL=2\n"),
        "a.conf": ("A=1\n", "DB_PASSWORD=hunter2\n# OLD_PASSWORD=hunter2\nredis://user:hunter2@cache\n"),
        "a.xml": ("<a>\n", '<db user="u" password="hunter2"/>\n<!-- <password>hunter2</password> -->\n'),
    }
    for name, (common, added) in additions.items():
        end = "</a>\n" if name == "a.xml" else ""
        publish_both(admin, app, name, common + added + end, common + end)
    for choice in ({"take": ["*"]}, {"keep": ["*"]}, {}):
        planned = promote(admin, app, dry_run=True, **choice)
        assert all(config["keys"] or config["kept_values"] for config in planned["configs"])
        assert "hunter2" not in str(planned)


def test_preview_shows_all_of_a_large_new_document(admin, app):
    document = "".join(f"setting{n}: {n}\n" for n in range(300))
    publish_both(admin, app, "a.yaml", "a: 1\n---\n" + document, "a: 1\n")
    [row] = promote(admin, app, dry_run=True)["configs"][0]["keys"]
    assert "setting299: 299" in row["after"]


def test_choices_can_name_a_document(admin, app):
    source, target = "a: 2\nhost: s\n---\nkind: B\na: 2\nhost: s\n", "a: 1\nhost: p\n---\nkind: B\na: 1\nhost: p\n"
    publish_both(admin, app, "a.yaml", source, target)
    choices = {"keep": ["a (document 2)"], "take": ["host (document 2)"], "take_conflicts": True}
    [planned] = promote(admin, app, dry_run=True, **choices)["configs"]
    assert [row["key"] for row in planned["keys"]] == ["a", "host (document 2)"]


def test_hints_can_be_copied_into_a_shell(admin, cli, app):
    path = publish_both(admin, app, "a.yaml", "a: 1\n---\nkind: B\nit's.host: s\n", "a: 1\n")
    output = cli("promote", f"staging/{app}", "prod", "--dry-run", expect=1).stdout
    [hint] = [line[line.index("--take") : -1] for line in output.splitlines() if line.startswith("missing value")]
    cli("promote", f"staging/{app}", "prod", *shlex.split(hint))
    assert "host: s" in admin.get(path, expect=200).text


@pytest.mark.parametrize("changed", [0, 1], ids=["source", "target"])
def test_outdated_preview_is_rejected(admin, app, keys, changed):
    fingerprint = promote(admin, app, dry_run=True)["fingerprint"]
    admin.publish(keys[changed], (SOURCE, TARGET)[changed] + b"unseen: 1\n")
    assert has_reason(promote(admin, app, expect=412, fingerprint=fingerprint), "promotion_preview_outdated")
    admin.get(draft_path(keys[1]), expect=404)
    assert promote(admin, app, fingerprint=promote(admin, app, dry_run=True)["fingerprint"])["saved"]


def test_force_replaces_only_the_draft_that_was_previewed(admin, make_user, app, keys):
    other = make_user("developer", application=app)
    fingerprint = promote(admin, app, dry_run=True)["fingerprint"]
    other.put(draft_path(keys[1]), b"mine: 1\n", expect=200)
    refusal = promote(admin, app, expect=412, fingerprint=fingerprint, force=True)
    assert has_reason(refusal, "promotion_preview_outdated")
    assert admin.get(draft_path(keys[1]), expect=200).body == b"mine: 1\n"


# --- the base ---


def test_first_promotion_asks_about_values_and_keeps_the_text_of_the_target(admin, cli, app):
    target = "# prod\nreplicas: 10  # load\nallowed: [a, own]\nold: 1\nhost: p\n"
    path = publish_both(admin, app, "a.yaml", "# staging\nhost: s\ncache: 1\nreplicas: 1\nallowed: [a]\n", target)
    [planned] = promote(admin, app, dry_run=True)["configs"]
    assert [(row["key"], row["reason"]) for row in planned["conflicts"]] == [
        ("allowed", "differs"),
        ("replicas", "differs"),
    ]
    assert [row["key"] for row in planned["keys"]] == ["cache"]
    assert {row["key"]: row["reason"] for row in planned["kept_values"]} == {
        "host": "environment_specific",
        "old": "only_in_target",
    }
    command = ("promote", f"staging/{app}", "prod")
    assert has_reason(cli(*command, expect=1).stderr, "promotion_has_conflicts", count=2)
    assert has_reason(cli(*command, "--key", "repl*", expect=1).stderr, "promotion_has_conflicts", count=1)
    admin.get(path, expect=404)
    cli(*command, "--key", "replicas")
    assert admin.get(path, expect=200).text == target.replace("10", "1")
    cli(*command, "--keep", "allowed")
    assert admin.get(path, expect=200).text == target.replace("10", "1") + "cache: 1\n"


class Pair:
    """A config whose first promotion, with the choices in `options`, has been published."""

    def __init__(self, admin, cli, app, *options):
        self.admin, self.cli, self.app = admin, cli, app
        self.source, self.target = (f"{environment}/{app}/default/a.yaml" for environment in ("staging", "prod"))
        publish_both(admin, app, "a.yaml", "host: s\na: 1\nb: 1\n", "host: p\na: 0\nb: 0\n")
        self.promote_and_publish("--take-conflicts", *options)

    def set(self, address, **values):
        for key, value in values.items():
            self.cli("set", address, f"{key}={value}")

    def promote(self, *options, expect=0):
        return self.cli("promote", f"staging/{self.app}", "prod", *options, expect=expect)

    def promote_and_publish(self, *options):
        self.promote(*options)
        self.cli("draft", "publish", self.target)

    def reasons(self):
        [config] = promote(self.admin, self.app, dry_run=True)["configs"]
        rows = config["keys"] + config.get("kept_values", []) + config.get("conflicts", [])
        return {row["key"]: row["reason"] for row in rows if row["key"] != "host"}


def test_kept_key_stays_until_the_source_changes_it_again(admin, cli, app):
    pair = Pair(admin, cli, app, "--keep", "a")
    pair.set(pair.source, b=2)
    assert pair.reasons() == {"a": "unchanged_in_source", "b": "changed_in_source"}
    pair.promote_and_publish()
    assert admin.read(pair.target).text == "host: p\na: 0\nb: 2\n"

    pair.set(pair.source, a=2)
    assert has_reason(pair.promote(expect=1).stderr, "promotion_has_conflicts", key="a")
    preview = pair.promote("--dry-run", expect=1).stdout
    assert "a: changed in both environments (--take a, or --keep a)" in preview
    assert "a: prod has 0, staging has 2" in preview
    pair.promote("--keep", "a")
    assert pair.reasons() == {"a": "unchanged_in_source"}, "the decision counts although it needs no draft"
    pair.promote_and_publish("--take", "a")
    assert pair.reasons() == {}


def test_base_moves_with_a_published_change_and_back_with_a_rollback(admin, cli, app):
    pair = Pair(admin, cli, app)
    pair.set(pair.source, a=2)

    def open_change():
        return str(cli.json("promote", f"staging/{app}", "prod", "--change-request", "Release")["number"])

    cli("change", "close", open_change(), "--yes")
    cli("draft", "discard", pair.target, "--yes")
    assert pair.reasons() == {"a": "changed_in_source"}
    cli("change", "publish", open_change(), "--yes")
    pair.set(pair.target, a=5)
    assert pair.reasons() == {"a": "unchanged_in_source"}
    cli("rollback", pair.target, "2", "--yes")
    assert pair.reasons() == {"a": "changed_in_source"}


def test_selected_keys_move_only_their_base(admin, cli, app):
    pair = Pair(admin, cli, app)
    pair.set(pair.source, a=2, b=2)
    pair.promote_and_publish("--key", "a")
    pair.set(pair.source, a=3)
    assert pair.reasons() == {"a": "changed_in_source", "b": "changed_in_source"}


def test_secret_that_was_left_out_is_not_asked_for_again(admin, cli, app):
    encrypted = cli("secret", "encrypt", f"staging/{app}", input="correct-horse\n").stdout.strip()
    draft = publish_both(admin, app, "a.yaml", f"pin: {encrypted}\na: 1\n", "a: 0\n")
    promote(admin, app, values={"pin": None}, take=["a"])
    cli("draft", "publish", f"prod/{app}/default/a.yaml")
    admin.publish(f"staging/{app}/default/a.yaml", f"pin: {encrypted}\na: 2\n".encode())
    promote(admin, app)
    assert admin.get(draft, expect=200).text == "a: 2\n"


def test_comparison_leaves_out_what_a_promotion_keeps(admin, cli, app):
    for name, text in TEXTS.items():
        publish_both(admin, app, name, text.format("staging", 5), text.format("prod", 5))
    scopes = (f"staging/{app}", f"prod/{app}")
    assert f"no other differences; {len(TEXTS)} equal" in cli("diff", *scopes, "--exit-code").stdout
    assert len(cli.json("diff", *scopes, "--all")["configs"]) == len(TEXTS)
    publish_both(admin, app, "b.yaml", "host: s\npool: 2\nmail.host: s\n", "host: p\npool: 1\n")
    [different] = cli.json("diff", *scopes)["configs"]
    assert [key["key"] for key in different["keys"]] == ["mail.host", "pool"], "a missing address is a difference"
