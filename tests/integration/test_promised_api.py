"""/v1 only grows: openapi.json keeps what tests/data/promised_api.json promises."""

import json

import pytest

from harness.promised_api import CURRENT, PROMISED, breaks, operations, promise_of

CONFIG = "/v1/configs/{env}/{app}/{cluster}/{name}"


def test_description_keeps_every_promise():
    found = breaks(json.loads(PROMISED.read_text()), json.loads(CURRENT.read_text()))
    assert not found, "these changes break clients of /v1 (see docs/developers/releasing.md):\n" + "\n".join(found)


class Planted:
    """Two promised operations without references, for a test to change."""

    def __init__(self):
        promised = json.loads(PROMISED.read_text())
        promised["paths"] = {path: promised["paths"][path] for path in (CONFIG, "/v1/watch")}
        self.promised = promised
        self.operations = operations(promised)
        self.publish, self.read = self.operations[f"PUT {CONFIG}"], self.operations[f"GET {CONFIG}"]
        self.parameters = self.publish["parameters"]
        self.formats = self.parameters["query parameter format"]["schema"]["enum"]
        watch = self.operations["POST /v1/watch"]
        self.request = watch["requestBody"]["content"]["application/json"]["schema"]
        self.response = watch["responses"]["200"]["content"]["application/json"]["schema"]
        self.error = watch["responses"]["400"]["content"]["application/json"]["schema"]["properties"]["error"]

    def breaks(self):
        paths = {}
        for name, operation in self.operations.items():
            method, path = name.split()
            paths.setdefault(path, {})[method.lower()] = operation | {"parameters": [*operation["parameters"].values()]}
        return breaks(self.promised, {"security": [], "components": {}, "paths": paths})


BREAKING = {
    f"DELETE {CONFIG}: removed": lambda api: api.operations.pop(f"DELETE {CONFIG}"),
    "has another operationId": lambda api: api.publish.update(operationId="put"),
    "fewer kinds of authentication": lambda api: api.read["security"].remove({}),
    "query parameter comment: removed": lambda api: api.parameters.pop("query parameter comment"),
    "query parameter comment: now required": lambda api: api.parameters["query parameter comment"].update(
        required=True
    ),
    "query parameter why: now required": lambda api: api.parameters.update(
        why={"in": "query", "name": "why", "required": True}
    ),
    "query parameter format: value toml removed": lambda api: api.formats.remove("toml"),
    "request: now required": lambda api: api.publish["requestBody"].update(required=True),
    "request, application/octet-stream: removed": lambda api: api.publish["requestBody"]["content"].clear(),
    "wait: removed": lambda api: api.request["properties"].pop("wait"),
    "wait: string has become integer": lambda api: api.request["properties"]["wait"].update(type="integer"),
    "wait: now required": lambda api: api.request["required"].append("wait"),
    "items: maxItems accepts less": lambda api: api.request["properties"]["items"].update(maxItems=10),
    "items[], prefix: removed": lambda api: api.request["properties"]["items"]["items"]["oneOf"][1]["properties"].pop(
        "prefix"
    ),
    "201: removed": lambda api: api.publish["responses"].pop("201"),
    "200, ETag: removed": lambda api: api.read["responses"]["200"]["headers"].pop("ETag"),
    "changes[], md5: removed": lambda api: api.response["properties"]["changes"]["items"]["properties"].pop("md5"),
    "revision: integer has become string": lambda api: api.response["properties"]["revision"].update(type="string"),
    "revision: can have a new form": lambda api: api.response["properties"]["revision"].update(
        type=["integer", "null"]
    ),
    "revision: now optional": lambda api: api.response["required"].remove("revision"),
    "code: value conflict removed": lambda api: api.error["properties"]["code"]["enum"].remove("conflict"),
}

HARMLESS = {
    "schemas in place of references": lambda api: None,
    "new operation": lambda api: api.operations.update({"GET /v1/new": api.read}),
    "new optional parameter": lambda api: api.parameters.update(why={"in": "query", "name": "why"}),
    "new value of a parameter": lambda api: api.formats.append("ini"),
    "new optional member of a request": lambda api: api.request["properties"].update(why={"type": "string"}),
    "new form of a request": lambda api: api.request["properties"]["wait"].update(type=["string", "integer"]),
    "higher limit": lambda api: api.request["properties"]["items"].update(maxItems=10**9),
    "new member of a response": lambda api: (
        api.response["properties"].update(node={"type": "string"}),
        api.response["required"].append("node"),
    ),
    "new status of an error": lambda api: api.publish["responses"].update({"418": {}}),
}


@pytest.mark.parametrize("sentence", BREAKING)
def test_breaking_change_is_named(sentence):
    api = Planted()
    BREAKING[sentence](api)
    [found] = api.breaks()
    assert sentence in found


@pytest.mark.parametrize("change", HARMLESS)
def test_harmless_change_passes(change):
    api = Planted()
    HARMLESS[change](api)
    assert api.breaks() == []


def test_member_that_is_named_like_a_text_for_readers_is_promised():
    schema = {"description": "An application", "properties": {"description": {"type": "string", "example": "Shop"}}}
    kept = promise_of({"security": [], "paths": {}, "components": {"schemas": {"Application": schema}}})
    assert kept["components"]["schemas"]["Application"] == {"properties": {"description": {"type": "string"}}}
