"""The commands for environments, applications, users, roles, access keys, the audit and the cluster."""

import json

import pytest

from harness.command import Command
from harness.node import ADMIN_PASSWORD, wait_until


def test_environments(cli, app):
    cli("env", "add", f"env-{app}", "--description", "one")
    cli("env", "add", f"env-{app}", expect=1)
    cli("env", "set", f"env-{app}", "--description", "two")
    assert cli.json("env", "show", f"env-{app}")["description"] == "two"
    assert f"env-{app}" in cli("env", "list").stdout
    cli("env", "delete", f"env-{app}", expect=2)
    cli("env", "delete", f"env-{app}", "--yes")
    cli("env", "show", f"env-{app}", expect=1)


def test_environments_have_an_order_a_color_and_a_production_flag(cli, app):
    cli("env", "add", f"env-{app}", "--production", "--color", "red", "--order", "3")
    body = cli.json("env", "show", f"env-{app}")
    assert (body["production"], body["color"], body["order"]) == (True, "red", 3)
    row = next(line for line in cli("env", "list").stdout.splitlines() if line.startswith(f"env-{app}"))
    assert row.split()[1:4] == ["3", "red", "yes"]
    cli("env", "set", f"env-{app}", "--no-production", "--color", "none", "--order", "0")
    body = cli.json("env", "show", f"env-{app}")
    assert not body["production"] and "color" not in body and "order" not in body
    assert "--production" in cli("env", "set", f"env-{app}", expect=2).stderr
    cli("env", "set", f"env-{app}", "--color", "#f00", expect=2)
    cli("env", "delete", f"env-{app}", "--yes")


def test_applications_and_clusters(cli, app):
    cli("app", "add", app, "--parser", "pyyaml")
    cli("app", "set", app, "--description", "sells")
    body = cli.json("app", "show", app)
    assert (body["parsers"], body["description"]) == (["pyyaml"], "sells")
    assert app in cli("app", "list").stdout
    cli("app", "cluster", "set", "dev", app, "beijing", "--description", "too early", expect=1)
    cli("app", "cluster", "add", "dev", app, "beijing", "--description", "x")
    assert "app cluster set" in cli("app", "cluster", "add", "dev", app, "beijing", expect=1).stderr
    assert [c["description"] for c in cli.json("app", "cluster", "list", f"dev/{app}")] == ["x"]
    cli("app", "cluster", "list", f"dev/{app}/beijing", expect=2)
    cli("app", "cluster", "set", "dev", app, "beijing", "--description", "y")
    assert [c["cluster"] for c in cli.json("app", "cluster", "list", f"dev/{app}")] == ["beijing"]
    cli("app", "cluster", "delete", "dev", app, "beijing", "--yes")
    cli("app", "delete", app, "--yes")
    cli("app", "show", app, expect=1)


def test_the_shared_application_is_marked(make_node, tmp_path):
    run = Command(tmp_path, make_node())
    run("login", "--username", "admin", "--password-stdin", input=ADMIN_PASSWORD)
    for application in ("application", "shop"):
        run("publish", f"dev/{application}/default/a.yaml", "--file", "-", "--yes", input="a: 1\n")
        run("key", "add", application, "--environment", "dev")
    for table in (("app", "list"), ("app", "cluster", "list", "dev"), ("key", "list")):
        printed = run(*table).stdout
        assert "application (shared)" in printed and printed.count("(shared)") == 1, table
    assert "the shared application" in run("app", "show", "application").stdout
    assert "shared" not in run("app", "show", "shop").stdout
    granted = run("user", "grant", "admin", "viewer", "--environment", "dev", "--application", "application")
    assert "viewer in environment dev, the shared application" in granted.stdout


def test_users_grants_and_passwords(cli, command, app, tmp_path):
    name = f"user-{app}"
    (tmp_path / "first").write_text("the first password")
    (tmp_path / "second").write_text("the second password")
    cli("user", "add", name, "--display-name", "Li Lei", "--password-file", tmp_path / "first")
    cli("user", "set", name, "--display-name", "李雷")
    cli("user", "grant", name, "publisher", "--environment", "dev", "--application", app)
    body = cli.json("user", "show", name)
    assert (body["display_name"], body["grants"][0]["role"]) == ("李雷", "publisher")
    assert name in cli("user", "list").stdout
    node_cli = Command(tmp_path / "own", command.node)
    node_cli("login", "-u", name, "--password-file", tmp_path / "first")
    node_cli("publish", f"dev/{app}/default/a.txt", "--file", "-", input="x")
    assert "publish" in node_cli("publish", f"prod/{app}/default/a.txt", "--file", "-", input="x", expect=1).stderr
    node_cli("user", "password", "--password-file", tmp_path / "second", "--current-password-file", tmp_path / "first")
    node_cli("login", "-u", name, "--password-file", tmp_path / "second")
    cli("user", "revoke", name, "publisher", "--environment", "dev", "--application", app, expect=2)
    cli("user", "revoke", name, "publisher", "--environment", "dev", "--application", app, "--yes")
    node_cli("publish", f"dev/{app}/default/a.txt", "--file", "-", input="x", expect=1)
    cli("user", "disable", name, expect=2)
    node_cli("user", "whoami")
    cli("user", "disable", name, "--yes")
    node_cli("user", "whoami", expect=1)
    cli("user", "enable", name)
    node_cli("login", "-u", name, "--password-file", tmp_path / "second")
    cli("user", "delete", name, "--yes")
    node_cli("user", "whoami", expect=1)


def test_removing_a_user_lists_what_depends_on_it(cli, command, make_user, address, app, tmp_path):
    leaving = make_user("admin")
    reader = leaving.post("/v1/keys", {"application": app}, expect=201).json()
    writer = leaving.post("/v1/keys", {"application": app, "role": "publisher"}, expect=201).json()
    program = Command(tmp_path / "program", command.node, CONFIG_CENTER_TOKEN=reader["key"])
    pipeline = Command(tmp_path / "pipeline", command.node, CONFIG_CENTER_TOKEN=writer["key"])
    pipeline("publish", address, "--file", "-", input="a: 1\n")
    receiver = {"application": app, "events": ["schema"], "address": "https://hooks.example.com/a"}
    leaving.put(f"/v1/notifications/subscriptions/{app}", receiver, expect=201)

    paused = ["access_key", writer["id"], f"*/{app}", "paused"]
    for planned in (("revoke", leaving.name, "admin"), ("disable", leaving.name)):
        rows = [line.split(maxsplit=3) for line in cli("user", *planned, "--dry-run").stdout.splitlines()]
        assert [*paused[:3], "would be paused"] in rows
    assert len(cli.json("user", "delete", leaving.name, "--dry-run")["dependents"]) == 4
    assert cli.json("key", "delete", writer["id"], "--dry-run")["dependents"][0]["kind"] == "sessions"
    pipeline("get", address)
    assert paused in [
        line.split() for line in cli("user", "revoke", leaving.name, "admin", "--yes").stdout.splitlines()
    ]
    pipeline("get", address, expect=1)
    cli("user", "grant", leaving.name, "admin")
    pipeline("get", address)

    listed = [line.split() for line in cli("user", "disable", leaving.name, "--yes").stdout.splitlines()]
    assert ["access_key", reader["id"], f"*/{app}", "kept"] in listed
    assert paused in listed
    assert ["subscription", app, f"*/{app}", "paused"] in listed
    pipeline("get", address, expect=1)

    effects = {
        dependent["name"]: dependent["effect"]
        for dependent in cli.json("user", "delete", leaving.name, "--yes")["dependents"]
    }
    assert effects == {leaving.name: "ended", reader["id"]: "kept", writer["id"]: "ended", app: "paused"}
    pipeline("get", address, expect=1)
    assert program("get", address).stdout == "a: 1\n"
    assert "paused" not in cli.json("notify", "set", app, "--resume")
    cli("notify", "delete", app, "--yes")


def test_generated_password_is_shown_once_and_works(cli, command, app, tmp_path):
    created = cli.json("user", "add", f"generated-{app}", "--generate")
    node_cli = Command(tmp_path / "own", command.node)
    node_cli("login", "-u", f"generated-{app}", "--password-stdin", input=created["password"])


def test_roles(cli):
    assert {"admin", "developer", "publisher", "operator", "viewer"} <= set(cli("user", "roles").stdout.split())


def test_access_keys(cli, command, admin, address, app, tmp_path):
    admin.publish(address, b"a: 1\n")
    created = cli.json(
        "key",
        "create",
        app,
        "--environment",
        "dev",
        "--expires",
        "1d",
        "--address",
        "127.0.0.0/8",
        "--description",
        "x",
    )
    program = Command(tmp_path / "program", command.node, CONFIG_CENTER_TOKEN=created["key"])
    assert program("get", address).stdout == "a: 1\n"
    program("publish", address, "--file", "-", input="a: 2\n", expect=1)
    listed = cli("key", "list").stdout
    assert created["id"] in listed and created["key"] not in listed
    cli("key", "delete", created["id"], "--yes")
    program("get", address, expect=1)


@pytest.mark.parametrize(
    "arguments",
    [
        ("publish", "nosuchenv/a/default/x", "--file", "-"),
        ("publish", "KEY", "--file", "-", "--new"),
        ("publish", "KEY", "--file", "-", "--if-match", "99999"),
        ("delete", "KEY", "--if-match", "99999"),
        ("rollback", "KEY", "1", "--if-match", "99999"),
        ("delete", "dev/no/such/x"),
        ("draft", "discard", "dev/no/such/x"),
        ("draft", "save", "nosuchenv/a/default/x", "--file", "-"),
        ("draft", "save", "KEY", "--file", "-", "--if-match", "7"),
        ("draft", "publish", "KEY"),
        ("env", "add", "dev"),
        ("env", "set", "nosuch", "--description", "x"),
        ("env", "delete", "nosuch"),
        ("env", "delete", "dev"),
        ("app", "delete", "APP"),
        ("app", "cluster", "delete", "dev", "APP", "default"),
        ("app", "add", "APP"),
        ("app", "set", "nosuch", "--description", "x"),
        ("app", "delete", "nosuch"),
        ("app", "cluster", "add", "dev", "APP", "default"),
        ("app", "cluster", "add", "nosuch", "APP", "beijing"),
        ("app", "cluster", "add", "dev", "nosuch", "beijing"),
        ("app", "cluster", "set", "dev", "APP", "typo", "--description", "x"),
        ("app", "cluster", "delete", "dev", "nosuch", "nosuch"),
        ("key", "add", "APP", "--environment", "dev", "--expires", "2020-01-01"),
        ("key", "add", "APP", "--environment", "nosuch"),
        ("key", "delete", "ck_nosuch"),
        ("user", "add", "admin", "--generate"),
        ("user", "set", "nobody", "--display-name", "x"),
        ("user", "disable", "nobody"),
        ("user", "enable", "nobody"),
        ("user", "password", "nobody"),
        ("user", "delete", "nobody"),
        ("user", "grant", "nobody", "viewer"),
        ("user", "revoke", "nobody", "viewer"),
        ("user", "revoke", "admin", "viewer"),
        ("user", "grant", "admin", "viewer", "--environment", "nosuch"),
        ("user", "delete", "admin"),
        ("user", "disable", "admin"),
        ("user", "revoke", "admin", "admin"),
        ("env", "set", "dev", "--freeze", "2020-01-01T00:00/2020-01-02T00:00"),
        ("app", "set", "APP", "--parser", "nosuch"),
        ("key", "add", "APP", "--environment", "dev", "--address", "nowhere"),
        ("notify", "add", "x", "--environment", "nosuch", "--address", "http://localhost:9/"),
        ("env", "keys", "add", "x", "--app", "nosuch"),
        ("apply", "FOLDER", "--to", "nosuchenv/a/default"),
    ],
    ids=" ".join,
)
def test_dry_run_rejects_what_the_change_would_reject(cli, command, admin, address, app, tmp_path, arguments):
    admin.publish(address, b"a: 1\n")
    (tmp_path / "folder").mkdir()
    (tmp_path / "folder" / "a.txt").write_text("x")
    names = {"KEY": address, "APP": app, "FOLDER": str(tmp_path / "folder")}
    arguments = [names.get(argument, argument) for argument in arguments]
    before = cli.json("cluster", "status")["revision"]
    status = 2 if "2020-01-01" in arguments else 1
    for who in (cli, Command(tmp_path / "nobody", command.node)):
        result = who(*arguments, "--dry-run", expect=status, input="a: 2\n")
        assert "would" not in result.stdout and result.stderr
    assert cli.json("cluster", "status")["revision"] == before


def test_dry_run_needs_a_token_like_the_change(command, app):
    for arguments in (
        ("env", "add", app),
        ("app", "add", app),
        ("app", "cluster", "add", "dev", app, "x"),
        ("key", "add", app, "--environment", "dev"),
        ("user", "add", app, "--generate"),
        ("draft", "save", f"dev/{app}/default/x", "--file", "-"),
        ("publish", f"dev/{app}/default/x", "--file", "-"),
    ):
        assert "log in" in command(*arguments, "--dry-run", expect=1, input="x").stderr.lower(), arguments


def test_audit(cli, admin, address, tmp_path):
    admin.publish(address, b"a: 1\n")
    wait_until(lambda: cli.json("audit", "--target", address), "the record is there", 30)
    assert "config.publish" in cli("audit", "--target", address, "--from", "1h").stdout
    assert cli.json("audit", "--target", address, "--to", "1h") == []
    cli("audit", "--target", address, "--export", tmp_path / "audit.ndjson")
    assert [json.loads(line)["target"] for line in (tmp_path / "audit.ndjson").read_text().splitlines()] == [address]


def test_audit_of_a_target_excludes_similar_names(cli, admin, app):
    for name in (app, app + "2"):
        admin.publish(f"dev/{name}/default/a.yaml", b"a: 1\n")
    wait_until(lambda: cli.json("audit", "--target", f"dev/{app}2"), "the last record is there", 30)
    assert {item["target"] for item in cli.json("audit", "--target", f"dev/{app}")} == {
        f"dev/{app}/default",
        f"dev/{app}/default/a.yaml",
    }


def test_cluster_status(cli):
    status = cli.json("cluster", "status")
    assert (status["role"], status["node_id"], status["leader_id"]) == ("leader", 1, 1)
    assert "leader" in cli("cluster", "status").stdout
