"""Configs must satisfy the JSON Schemas of their patterns, with every way of publishing."""

import json

import pytest

from harness.client import Client, config_path, log_in
from harness.errors import format_message, has_reason
from harness.zip_files import make_zip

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
EXPECTED_PROBLEMS = [
    format_message("violation_wrong_value", subject="server.port", expected=format_message("described_integer"))
    + format_message("violating_value", value='"eighty"'),
    format_message("violation_misspelled_key", subject="server.hots", name="host"),
]


def put_schema(admin, pattern, schema, expect=(200, 201), **query):
    return admin.put(f"/v1/schemas/{pattern}", schema, query=query, expect=expect).json()


def import_file(admin, app, content, **kwargs):
    return admin.post(
        f"/v1/import/dev/{app}",
        make_zip({"default/application.yaml": content}),
        headers={"Content-Type": "application/zip"},
        **kwargs,
    )


def test_apply_to_every_way_to_publish(node, admin, cli, app, address, tmp_path):
    admin.publish(address, BAD)  # version 1, from before there was a schema
    admin.publish(address, GOOD)
    put_schema(admin, f"*/{app}/*/application.yaml", SCHEMA)

    def rejection_details(response):
        assert response.status == 400, response
        assert (
            response.error[0] == "invalid_argument"
            and has_reason(response, "content_refused", line=2, column=9)
            and EXPECTED_PROBLEMS[0] in response.error[1]
        )
        return response.json()["error"]["details"]

    details = rejection_details(admin.put(config_path(address), BAD))
    assert [(problem["line"], problem["column"], problem["reason"]) for problem in details["problems"]] == [
        (2, 9, EXPECTED_PROBLEMS[0]),
        (3, 3, EXPECTED_PROBLEMS[1]),
    ]
    rejection_details(admin.post("/v1/configs", {"configs": [{"address": address, "content": BAD.decode()}]}))
    rejection_details(import_file(admin, app, BAD))
    rejection_details(admin.post(f"/v1/releases/{address}", query={"rollback": 1}))
    rejection_details(admin.post(f"/v1/revisions/{admin.get(config_path(address)).revision}/rollback"))
    saved = admin.put(f"/v1/drafts/{address}", BAD, expect=200).json()
    assert not saved["valid"] and EXPECTED_PROBLEMS[0] in saved["problem"]["message"]
    rejection_details(admin.put(config_path(address), query={"from": "draft"}))
    consul = Client(node, admin.token, validate=False).put(f"/v1/kv/{address}", BAD)
    assert consul.status == 400 and EXPECTED_PROBLEMS[0] in consul.text

    file = tmp_path / "application.yaml"
    file.write_bytes(BAD)
    for dry_run in ([], ["--dry-run"]):
        output = cli("publish", address, "--file", file, *dry_run, expect=1).stderr
        assert all(reason in output for reason in EXPECTED_PROBLEMS)
    assert admin.get(config_path(address)).body == GOOD
    admin.publish(address, GOOD + b"  host: a\n")


@pytest.mark.parametrize("method", ["version", "revision", "open change", "gray release"])
def test_rejection_of_a_stored_secret_does_not_reveal_its_keys(admin, make_user, address, method):
    admin.publish(address, BAD, secret="true")
    admin.publish(address, GOOD)
    if method == "version":
        path, extra = f"/v1/releases/{address}", {"query": {"rollback": 1}}
    elif method == "revision":
        path, extra = f"/v1/revisions/{admin.read(address).revision}/rollback", {}
    else:
        body = {"title": "Another port", "edits": [{"address": address, "content": BAD.decode()}]}
        if method == "gray release":
            body["targeting"] = {"percent": 10}
        number = admin.post("/v1/changes", body, expect=201).json()["number"]
        path, extra = f"/v1/changes/{number}/publish", {"body": {}}
    put_schema(admin, address, SCHEMA)

    rejection = make_user("publisher").post(path, expect=400, **extra)
    assert "hots" not in rejection.text
    assert rejection.json()["error"]["reason"] == "hidden_content_refused"
    is_rollback = method in ("version", "revision")
    assert ("hots" in admin.post(path, expect=400, **extra).text) == is_rollback
    assert "hots" in admin.put(config_path(address), BAD, query={"dry_run": "true"}, expect=400).text
    assert admin.read(address).body == GOOD


def test_published_configs_are_kept_and_listed(admin, cli, app, address, tmp_path):
    admin.publish(address, BAD)
    admin.publish(f"dev/{app}/default/other.yaml", GOOD)
    schema = tmp_path / "schema.json"
    schema.write_text(json.dumps(SCHEMA))
    pattern = f"dev/{app}/*/*.yaml"
    for dry_run in (["--dry-run"], []):
        output = cli("schema", "set", pattern, "--file", schema, *dry_run).stdout
        assert (
            "1 of 2 matching published configs violates the schema" in output
            and f"{address}:2:9: {EXPECTED_PROBLEMS[0]}" in output
        )
        assert (pattern in cli("schema", "list").stdout) == (not dry_run)
    assert admin.get(config_path(address)).body == BAD
    # A directory with the unchanged config can still be imported.
    import_file(admin, app, BAD, expect=200)
    assert json.loads(cli("schema", "show", pattern).stdout) == SCHEMA
    assert json.loads(cli("schema", "show", address, "--effective").stdout) == SCHEMA
    cli("schema", "delete", pattern, "--yes")
    assert json.loads(cli("schema", "show", address, "--effective").stdout) == {}
    admin.publish(address, BAD + b"# again\n")


def test_keywords_without_effect_are_reported(admin, cli, app, tmp_path):
    """Up to draft 7, keywords beside $ref are ignored. Ajv checks them anyway, so authors expect them to work."""
    pattern, file = f"*/{app}/*/a.yaml", tmp_path / "schema.json"
    port = {"$ref": "#/definitions/port", "maximum": 1023, "description": "a privileged one"}
    schema = {
        "$schema": "http://json-schema.org/draft-07/schema#",
        "definitions": {"port": {"type": "integer"}},
        "properties": {"port": port},
    }
    file.write_text(json.dumps(schema, indent=1))
    for dry_run in (["--dry-run"], []):
        output = cli("schema", "set", pattern, "--file", file, *dry_run).stderr
        problem = format_message("keywords_ignored_next_to_ref", keywords="maximum")
        assert f"warning: {pattern}:11:4: {problem}. {format_message('fix_wrap_ref')}" in output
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
    result = cli("lint", "--schema", "schema.json", "bad.yaml", "good.properties", cwd=tmp_path, expect=1)
    assert result.stdout.splitlines() == [
        f"bad.yaml:2:9: error: {EXPECTED_PROBLEMS[0]} [schema]",
        f"bad.yaml:3:3: error: {EXPECTED_PROBLEMS[1]} [schema]",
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
    assert log_in(node).put(config_path("dev/shop/default/a.yaml"), BAD).status == 400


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
    response = admin.put(f"/v1/schemas/dev/{app}/default/a.yaml", schema, expect=400)
    assert has_reason(response, reason)


@pytest.mark.unsanitized  # the steps until the limit take minutes with a sanitizer
def test_hostile_schema_does_not_delay_others(admin, app):
    """Each level applies the next one twice, which would take 2^40 steps."""
    defs = {f"s{i}": {"allOf": [{"$ref": f"#/$defs/s{i + 1}"}] * 2} for i in range(40)}
    put_schema(admin, f"dev/{app}/default/*", {"$ref": "#/$defs/s0", "$defs": {**defs, "s40": {"type": "object"}}})
    response = admin.put(config_path(f"dev/{app}/default/a.yaml"), b"a: 1\n", expect=400)
    assert has_reason(response, "violation_check_too_long")
    admin.publish(f"dev/{app}/other/a.yaml", b"a: 1\n")
