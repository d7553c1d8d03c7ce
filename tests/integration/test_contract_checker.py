"""The other tests rely on harness/contract.py to notice members that the OpenAPI document lacks."""

import json

import pytest

from harness.client import Response
from harness.contract import Contract, ContractViolation

PLAIN = {"type": "object", "properties": {"a": {"type": "integer"}}}
NESTED = {"type": "object", "properties": {"inner": PLAIN}}
COMPOSED = {"allOf": [PLAIN, NESTED]}


def check_response(schema, body):
    responses = {"200": {"content": {"application/json": {"schema": schema}}}}
    # The round trip separates the schemas that share an object, as in a real document.
    document = json.loads(json.dumps({"paths": {"/a": {"get": {"responses": responses}}}}))
    response = Response(200, {"Content-Type": "application/json"}, json.dumps(body).encode())
    Contract(document).check("GET", "/a", {}, response)


@pytest.mark.parametrize(
    ("schema", "valid", "invalid"),
    [
        pytest.param(PLAIN, {"a": 1}, {"a": 1, "extra": 1}, id="plain"),
        pytest.param(NESTED, {"inner": {"a": 1}}, {"inner": {"extra": 1}}, id="nested"),
        pytest.param(COMPOSED, {"a": 1, "inner": {}}, {"a": 1, "extra": 1}, id="allOf"),
        pytest.param(COMPOSED, {"inner": {"a": 1}}, {"inner": {"extra": 1}}, id="nested in allOf"),
    ],
)
def test_undocumented_member_is_rejected(schema, valid, invalid):
    check_response(schema, valid)
    with pytest.raises(ContractViolation, match="extra"):
        check_response(schema, invalid)
