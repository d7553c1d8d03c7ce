"""Warnings about what a publish changes: types, keys without effect, and placeholders that lose their key."""

import json

import pytest

from harness.client import config_path


def edit_warnings(response):
    """As (code, line, key or name of the config)."""
    values = [(item, item["localized_message"]["values"]) for item in response.get("warnings", [])]
    return [(w["code"], w["line"], v.get("key") or v.get("name")) for w, v in values if w["code"].startswith("edit-")]


@pytest.fixture
def publish(admin, app):
    def put(name, content, cluster="default", query=""):
        response = admin.put(config_path(f"dev/{app}/{cluster}/{name}") + query, content.encode())
        assert response.status in (200, 201), response.text
        return edit_warnings(response.json())

    return put


@pytest.mark.parametrize(
    "name, before, after",
    [
        *[("a.yaml", "v: 30", f"v: {value}") for value in ("30s", "'30'", "true", "", "[1]", "{b: 1}", "[]")],
        *[("a.yaml", f"v: {value}", "v: a") for value in ("true", "[a, b]", "{b: 1}", "{}")],
        ("a.yaml", "v: [a]", "v: {b: a}"),
        ("a.json", '{"v": "a"}', '{"v": null}'),
        ("a.toml", "v = 1", 'v = "1"'),
        ("a.properties", "v=0.10", "v=1O"),
        (".env", "v=true", "v=ture"),
        (".env", "v=a", "v="),
    ],
)
def test_value_that_changes_its_type(publish, name, before, after):
    assert publish(name, before) == []
    assert publish(name, after) == [("edit-type", 1, "v")]
    assert publish(name, after) == []


@pytest.mark.parametrize(
    "name, before, after",
    [
        ("a.yaml", "v: 1", "v: 1.5"),
        ("a.yaml", "v: 1", "v: ${PORT}"),
        ("a.yaml", "v:", "v: 1"),
        ("a.yaml", "v: [a]", "v: []"),
        ("a.yaml", "v: {a: 1}", "v: {b: x}"),
        ("a.yaml", "v: [-p, 80]", "v: [-v, -p, 80]"),
        ("a.properties", "v=redis", "v=redis\nv.ttl=1"),
        (".env", "v=true", "v=0"),
    ],
)
def test_ordinary_edit_has_no_warning(publish, name, before, after):
    publish(name, before)
    assert publish(name, after) == []


def test_hidden_key_is_reported_only_when_it_changes(publish):
    publish("config.yaml", "a: 1\ndb: local\n")
    assert publish("config.dev.yaml", "db: dev\nhosts: [a]\n") == []
    assert publish("config.yaml", "a: 2\ndb: local\n") == []
    assert publish("config.yaml", "a: 2\ndb: other\n") == [("edit-hidden-key", 2, "db")]
    assert publish("config.yaml", "a: 2\ndb: other\nhosts: [a, b]\n") == [("edit-hidden-key", 3, "hosts")]
    warnings = publish("zone.yaml", "a: 3\n")  # It hides the key of config.yaml.
    assert warnings[0] == ("edit-hidden-key", 1, "a") and [code for code, *_ in warnings[1:]] == ["edit-ambiguous"]


def test_base_and_overlay_can_be_published_together(admin, app):
    configs = [{"address": f"dev/{app}/default/{n}.yaml", "content": f"db: {n}"} for n in ("config", "config.dev")]
    published = admin.post("/v1/configs", {"configs": configs}, expect=200).json()["published"]
    assert [edit_warnings(config) for config in published] == [[], []]


def test_config_that_is_not_merged(publish):
    assert publish(".env", "A=1") == publish("application-prod.yaml", "b: 1") == []
    for name in (".env.production", ".env.example"):
        assert publish(name, "A=2") == [("edit-not-merged", 1, name)]
    assert publish("db.env", "A=2", query="?format=text") == [("edit-not-merged", 1, "db.env")]


def test_placeholder_that_loses_its_key(publish):
    uses = "url=${host}/${port:80}/${POD}\nliteral=\\\\${port}\n"
    assert publish("a.properties", "host=h\nport=1\n" + uses) == []
    assert publish("a.properties", "host=h\n" + uses) == [], "it has a default"
    assert publish("a.properties", uses) == [("edit-placeholder", 1, "host")]


@pytest.mark.parametrize("value, warns", [("${DB}/x", True), ('"$DB"', True), ("'${DB}'", False), ("${DB:-a}", False)])
def test_reference_of_an_env_file_that_loses_its_name(publish, value, warns):
    publish(".env", f"DB=a\nDSN={value}\n")
    assert publish(".env", f"DATABASE=a\nDSN={value}\n") == [("edit-placeholder", 2, "DB")] * warns


@pytest.mark.parametrize("user, cluster", [("b.yaml", "default"), ("application-eu.yaml", "default"), ("b.yaml", "n")])
def test_placeholder_of_another_config(admin, app, publish, user, cluster):
    publish("a.yaml", "host: h\nport: 1\n")
    publish("c.yaml", "port: 1\n")
    publish(user, "url: ${host}:${port}\n", cluster)
    assert publish("a.yaml", "host: h\n") == [], "another config has the key"
    deleted = admin.delete(config_path(f"dev/{app}/default/a.yaml"), expect=200).json()
    assert edit_warnings(deleted) == [("edit-placeholder", 1, "host")]


def test_large_config_has_the_same_warnings(publish):
    def content(host="  host: h\n", port=1):
        filler = "".join(f"  s{number}:\n    port: {port if number == 200 else 1}\n" for number in range(400))
        return f"app:\n{host}{filler}url: ${{app.host}}\n"

    publish("a.yaml", content())
    assert publish("a.yaml", content(port=2)) == []
    assert publish("a.yaml", content(port="x")) == [("edit-type", 404, "app.s200.port")]
    assert publish("a.yaml", content(host="", port="x")) == [("edit-placeholder", 802, "app.host")]
    publish("a.dev.yaml", "app.s200.port: z\n")
    assert publish("a.yaml", content(host="", port="y")) == [("edit-hidden-key", 403, "app.s200.port")]


def test_config_of_a_cluster_is_compared_with_the_one_that_it_replaces(publish):
    publish("a.yaml", "host: h\nurl: ${host}\n")
    assert publish("a.yaml", "url: ${host}\n", "north") == [("edit-placeholder", 1, "host")]


def test_every_way_to_publish_warns(admin, cli, app, publish, tmp_path):
    address = f"dev/{app}/default/a.properties"
    publish("a.properties", "v=1\n")
    checked = admin.post("/v1/check", {"address": address, "content": "v=x\n"}, expect=200).json()
    assert [problem["code"] for problem in checked["problems"]] == ["edit-type"]
    directory = tmp_path / "files" / "default"
    directory.mkdir(parents=True)
    file = directory / "a.properties"
    file.write_text("v=x\n")
    for words in [
        ("publish", address, "--file", file, "--dry-run"),
        ("draft", "save", address, "--file", file),
        ("set", address, "v=x", "--dry-run"),
        ("set", address, "v=x", "--change-request", "t"),
        ("change", "open", address, "--file", file, "--title", "u"),
        ("apply", directory.parent, "--to", f"dev/{app}", "--dry-run"),
        ("apply", directory.parent, "--to", f"dev/{app}", "--yes"),
    ]:
        assert cli(*words).stderr.count("v was a number and is now text") == 1, words
    assert "v was text and is now a number" in cli("set", address, "v=2").stderr


def test_promotion_warns(admin, cli, app):
    admin.publish(f"staging/{app}/default/a.yaml", "v: 1\n")
    admin.publish(f"dev/{app}/default/a.yaml", "v: x\n")
    preview = cli("promote", f"dev/{app}", "staging", "--take", "v", "--dry-run")
    assert "v was a number and is now text" in preview.stderr


def test_warnings_tell_nothing_about_secret_configs_and_quote_no_value(admin, app, publish):
    publish("a.yaml", "pin: 1234\nkey: a\n")
    publish("z.yaml", "key: b\nother: 1\n", query="?secret=true")
    assert publish("z.yaml", "key: b\nother: x\n") == []
    response = admin.put(config_path(f"dev/{app}/default/a.yaml"), b"pin: hunter2\nkey: c\n", expect=200).json()
    assert edit_warnings(response) == [("edit-type", 1, "pin")]
    assert not any(text in json.dumps(response["warnings"]) for text in ("1234", "hunter2", "z.yaml"))
