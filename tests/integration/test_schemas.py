"""Configs must satisfy the JSON Schemas of their patterns, with every way of publishing."""

import json

import pytest

from harness.client import Client, config, log_in
from harness.errors import has_reason, message_for
from harness.zip_files import zipped

SCHEMA = {
    "type": "object",
    "required": ["server"],
    "properties": {
        "server": {
            "type": "object",
            "required": ["port"],
            "additionalProperties": False,
            "properties": {"port": {"type": "integer", "maximum": 65535}, "host": {"type": "string"}},
        }
    },
}
GOOD = b"server:\n  port: 80\n"
BAD = b"server:\n  port: eighty\n  hots: a\n"
TOLD = [
    message_for("violation_wrong_value", subject="server.port", expected=message_for("described_integer"))
    + message_for("violating_value", value='"eighty"'),
    message_for("violation_misspelled_key", subject="server.hots", name="host"),
]


def put_schema(admin, pattern, schema, expect=(200, 201), **query):
    return admin.put(f"/v1/schemas/{pattern}", schema, query=query, expect=expect).json()


def import_file(admin, app, content, **more):
    return admin.post(
        f"/v1/import/dev/{app}",
        zipped({"default/application.yaml": content}),
        headers={"Content-Type": "application/zip"},
        **more,
    )


def test_apply_to_every_way_to_publish(node, admin, cli, app, key, tmp_path):
    admin.publish(key, BAD)  # version 1, from before there was a schema
    admin.publish(key, GOOD)
    put_schema(admin, f"*/{app}/*/application.yaml", SCHEMA)

    def refused(answer):
        assert answer.status == 400, answer
        assert (
            answer.error[0] == "invalid_argument"
            and has_reason(answer, "content_refused", line=2, column=9)
            and TOLD[0] in answer.error[1]
        )
        return answer.json()["error"]["details"]

    details = refused(admin.put(config(key), BAD))
    assert [(one["line"], one["column"], one["reason"]) for one in details["problems"]] == [
        (2, 9, TOLD[0]),
        (3, 3, TOLD[1]),
    ]
    refused(admin.post("/v1/configs", {"configs": [{"address": key, "content": BAD.decode()}]}))
    refused(import_file(admin, app, BAD))
    refused(admin.post(f"/v1/releases/{key}", query={"rollback": 1}))
    refused(admin.post(f"/v1/revisions/{admin.get(config(key)).revision}/rollback"))
    saved = admin.put(f"/v1/drafts/{key}", BAD, expect=200).json()
    assert not saved["valid"] and TOLD[0] in saved["problem"]["message"]
    refused(admin.put(config(key), query={"from": "draft"}))
    consul = Client(node, admin.token, checked=False).put(f"/v1/kv/{key}", BAD)
    assert consul.status == 400 and TOLD[0] in consul.text

    file = tmp_path / "application.yaml"
    file.write_bytes(BAD)
    for dry_run in ([], ["--dry-run"]):
        told = cli("publish", key, "--file", file, *dry_run, expect=1).stderr
        assert all(reason in told for reason in TOLD)
    assert admin.get(config(key)).body == GOOD
    admin.publish(key, GOOD + b"  host: a\n")


@pytest.mark.parametrize("way", ["version", "revision", "change request", "gray release"])
def test_refusal_of_a_stored_secret_does_not_reveal_its_keys(admin, make_user, key, way):
    admin.publish(key, BAD, secret="true")
    admin.publish(key, GOOD)
    if way == "version":
        path, more = f"/v1/releases/{key}", {"query": {"rollback": 1}}
    elif way == "revision":
        path, more = f"/v1/revisions/{admin.read(key).revision}/rollback", {}
    elif way == "change request":
        request = {"title": "Another port", "configs": [{"address": key, "content": BAD.decode()}]}
        number = admin.post("/v1/change-requests", request, expect=201).json()["number"]
        path, more = f"/v1/change-requests/{number}/publish", {"body": {}}
    else:
        path, more = f"/v1/gray/{key}", {"query": {"gray": "canary"}}
        admin.put(path, {"content": BAD.decode(), "percent": 10}, expect=(200, 201), **more)
    put_schema(admin, key, SCHEMA)

    refusal = make_user("publisher").post(path, expect=400, **more)
    assert "hots" not in refusal.text
    assert refusal.json()["error"]["reason"] == "hidden_content_refused"
    is_rollback = way in ("version", "revision")
    assert ("hots" in admin.post(path, expect=400, **more).text) == is_rollback
    assert "hots" in admin.put(config(key), BAD, query={"dry_run": "true"}, expect=400).text
    assert admin.read(key).body == GOOD


def test_published_configs_are_kept_and_listed(admin, cli, app, key, tmp_path):
    admin.publish(key, BAD)
    admin.publish(f"dev/{app}/default/other.yaml", GOOD)
    schema = tmp_path / "schema.json"
    schema.write_text(json.dumps(SCHEMA))
    pattern = f"dev/{app}/*/*.yaml"
    for dry_run in (["--dry-run"], []):
        told = cli("schema", "set", pattern, "--file", schema, *dry_run).stdout
        assert "1 of 2 matching published configs violate the schema" in told and f"{key}:2:9: {TOLD[0]}" in told
        assert (pattern in cli("schema", "list").stdout) == (not dry_run)
    assert admin.get(config(key)).body == BAD
    # A folder with the unchanged config can still be imported.
    import_file(admin, app, BAD, expect=200)
    assert json.loads(cli("schema", "show", pattern).stdout) == SCHEMA
    assert json.loads(cli("schema", "show", key, "--effective").stdout) == SCHEMA
    cli("schema", "delete", pattern, "--yes")
    assert json.loads(cli("schema", "show", key, "--effective").stdout) == {}
    admin.publish(key, BAD + b"# again\n")


def test_keywords_without_effect_are_reported(admin, cli, app, tmp_path):
    """findings/json-schema-beside-ref.sh"""
    pattern, file = f"*/{app}/*/a.yaml", tmp_path / "schema.json"
    port = {"$ref": "#/definitions/port", "maximum": 1023, "description": "a privileged one"}
    schema = {
        "$schema": "http://json-schema.org/draft-07/schema#",
        "definitions": {"port": {"type": "integer"}},
        "properties": {"port": port},
    }
    file.write_text(json.dumps(schema, indent=1))
    for dry_run in (["--dry-run"], []):
        told = cli("schema", "set", pattern, "--file", file, *dry_run).stderr
        problem = message_for("keywords_ignored_next_to_ref", keywords="maximum")
        assert f"warning: {pattern}:11:4: {problem}. {message_for('fix_wrap_ref')}" in told
    [warning] = put_schema(admin, pattern, schema, dry_run="true")["warnings"]
    assert (warning["severity"], warning["code"], warning["line"]) == ("warning", "schema-ignored-keywords", 1)
    admin.publish(f"dev/{app}/default/a.yaml", b"port: 8080\n")
    schema["properties"]["port"] = {"allOf": [{"$ref": "#/definitions/port"}], "maximum": 1023}
    assert "warnings" not in put_schema(admin, pattern, schema)


def test_can_be_proposed_from_several_environments(admin, cli, app):
    admin.publish(f"dev/{app}/default/a.yaml", b"port: 1\nhost: a\n")
    admin.publish(f"prod/{app}/default/a.yaml", b"port: 2\nlogging:\n  level: INFO\n")
    proposed = json.loads(cli("schema", "propose", f"*/{app}/default/a.yaml").stdout)
    assert proposed["required"] == ["port"]
    assert proposed["properties"]["host"] == {"type": "string"}
    assert "DEBUG" in proposed["properties"]["logging"]["properties"]["level"]["enum"]


def test_can_check_a_file_without_a_server(cli, tmp_path):
    (tmp_path / "schema.json").write_text(json.dumps(SCHEMA))
    (tmp_path / "bad.yaml").write_bytes(BAD)
    (tmp_path / "good.properties").write_text("server.port=80\n")
    done = cli("lint", "--schema", "schema.json", "bad.yaml", "good.properties", cwd=tmp_path, expect=1)
    assert done.stdout.splitlines() == [
        f"bad.yaml:2:9: error: {TOLD[0]} [schema]",
        f"bad.yaml:3:3: error: {TOLD[1]} [schema]",
    ]
    (tmp_path / "none.json").write_text('{"type": "int"}')
    assert has_reason(
        cli("lint", "--schema", "none.json", "bad.yaml", cwd=tmp_path, expect=2).stderr,
        "schema_keyword_invalid",
        keyword="type",
    )


def test_survive_restarts_and_repeated_requests(make_node):
    node = make_node()
    admin = log_in(node)
    put_schema(admin, "*/shop/*/a.yaml", SCHEMA, expect=201)
    put_schema(admin, "*/shop/*/a.yaml", SCHEMA, expect=200)
    node.restart()
    assert log_in(node).put(config("dev/shop/default/a.yaml"), BAD).status == 400


@pytest.mark.parametrize(
    "schema, reason",
    [
        ({"$ref": "https://example.com/schema.json"}, "schema_reference_external"),
        ({"pattern": "(?=x)"}, "schema_pattern_invalid"),
        ({"$ref": "#"}, "schema_endless"),
        ({"unevaluatedProperties": False}, "schema_keyword_not_supported"),
    ],
)
def test_rejects_invalid_schemas(admin, app, schema, reason):
    answer = admin.put(f"/v1/schemas/dev/{app}/default/a.yaml", schema, expect=400)
    assert has_reason(answer, reason)


@pytest.mark.unsanitized  # the steps until the limit take minutes with a sanitizer
def test_hostile_schema_does_not_delay_others(admin, app):
    """Each level applies the next one twice, which would take 2^40 steps."""
    defs = {f"s{i}": {"allOf": [{"$ref": f"#/$defs/s{i + 1}"}] * 2} for i in range(40)}
    put_schema(admin, f"dev/{app}/default/*", {"$ref": "#/$defs/s0", "$defs": {**defs, "s40": {"type": "object"}}})
    answer = admin.put(config(f"dev/{app}/default/a.yaml"), b"a: 1\n", expect=400)
    assert has_reason(answer, "violation_check_too_long")
    admin.publish(f"dev/{app}/other/a.yaml", b"a: 1\n")
