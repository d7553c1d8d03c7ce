"""What /v1 has promised, and which changes of openapi.json would break a client that relies on it.

tests/harness/released_data.py records them for each release."""

import json

from harness import ROOT

CURRENT = ROOT / "src/contract/openapi.json"
PROMISED = ROOT / "tests/data/promised_api.json"

FOR_READERS = {"description", "summary", "example", "examples", "tags"}
LOWER_LIMITS = "minimum", "exclusiveMinimum", "minLength", "minItems"
UPPER_LIMITS = "maximum", "exclusiveMaximum", "maxLength", "maxItems"


def essence(value, name=None):
    """A part of a description without its texts and examples. Any request can fail with any status, so 400 stands for
    all errors."""
    if isinstance(value, list):
        return [essence(item) for item in value]
    if not isinstance(value, dict):
        return value
    if name == "properties":
        return {member: essence(schema) for member, schema in value.items()}
    if name == "responses":
        value = {status: response for status, response in value.items() if not (status.isdigit() and status > "400")}
    return {key: essence(part, key) for key, part in value.items() if key not in FOR_READERS}


def promise_of(description):
    return essence({key: description[key] for key in ("security", "paths", "components")})


def operations(description):
    """{"GET /v1/keys": operation}, with references replaced by their targets, and with what it inherits."""

    def resolved(value):
        if isinstance(value, list):
            return [resolved(item) for item in value]
        if not isinstance(value, dict):
            return value
        parts = {key: resolved(part) for key, part in value.items() if key != "$ref"}
        if "$ref" not in value:
            return parts
        kind, name = value["$ref"].removeprefix("#/components/").split("/")
        return resolved(description["components"][kind][name]) | parts

    found = {}
    for path, methods in resolved(description["paths"]).items():
        shared = methods.pop("parameters", [])
        for method, operation in methods.items():
            parameters = {
                f"{one['in']} parameter {one['name']}": one for one in shared + operation.get("parameters", [])
            }
            found[f"{method.upper()} {path}"] = {
                "security": description["security"],
                **operation,
                "parameters": parameters,
            }
    return found


def breaks(promised, description):
    """A sentence for each promise that the description does not keep."""
    return list(each_kept("", operations(promised), operations(promise_of(description)), operation_breaks))


def each_kept(place, old, new, compare, *arguments):
    for name in old:
        here = f"{place}, {name}" if place else name
        yield from compare(here, old[name], new[name], *arguments) if name in new else [f"{here}: removed"]


def operation_breaks(place, old, new):
    if old["operationId"] != new["operationId"]:
        yield f"{place}: has another operationId, which names the function in generated clients"
    if any(way not in new["security"] for way in old["security"]):
        yield f"{place}: accepts fewer kinds of authentication"
    old_inputs, new_inputs = (one["parameters"] | {"request": one.get("requestBody", {})} for one in (old, new))
    yield from each_kept(place, old_inputs, new_inputs, message_breaks, "request")
    for name, one in new_inputs.items():
        if one.get("required") and not old_inputs.get(name, {}).get("required"):
            yield f"{place}, {name}: now required"
    yield from each_kept(place, old["responses"], new["responses"], message_breaks, "response")


def message_breaks(place, old, new, side):
    """Compares a parameter, header, body or response. `side` is "request" or "response"."""
    if side == "response" and old.get("required") and not new.get("required"):
        yield f"{place}: now optional"
    if "schema" in old:
        yield from schema_breaks(place, old["schema"], new.get("schema", {}), side)
    for part in "headers", "content":
        yield from each_kept(place, old.get(part, {}), new.get(part, {}), message_breaks, side)


def forms(schema):
    """The alternatives of a schema, each with one type."""
    if alternatives := schema.get("oneOf", schema.get("anyOf")):
        return [form for alternative in alternatives for form in forms(alternative)]
    if isinstance(schema.get("type"), list):
        return [schema | {"type": one} for one in schema["type"]]
    return [schema | {"enum": [schema["const"]]} if "const" in schema else schema]


def schema_breaks(place, old, new, side):
    old_forms, new_forms = forms(old), forms(new)
    found = [[list(form_breaks(place, before, now, side)) for now in new_forms] for before in old_forms]
    for candidates in found:
        yield from min(candidates, key=len)
    if side == "response" and len(new_forms) > 1 and any(all(column) for column in zip(*found, strict=True)):
        yield f"{place}: can have a new form"


def form_breaks(place, old, new, side):
    if "type" in old and old["type"] != new.get("type"):
        yield f"{place}: {old['type']} has become {new.get('type', 'anything')}"
        return
    for key in "format", "default":
        if key in old and old[key] != new.get(key):
            yield f"{place}: has another {key}"
    if "enum" in new:
        yield from (f"{place}: value {value} removed" for value in old.get("enum", []) if value not in new["enum"])
    old_required, new_required = set(old.get("required", [])), set(new.get("required", []))
    if side == "request":
        yield from (f"{place}, {name}: now required" for name in sorted(new_required - old_required))
        yield from (f"{place}: {key} accepts less" for key in new if is_stricter(key, old.get(key), new[key]))
    else:
        lost = (old_required - new_required) & set(new.get("properties", {}))
        yield from (f"{place}, {name}: now optional" for name in sorted(lost))
    yield from each_kept(place, old.get("properties", {}), new.get("properties", {}), schema_breaks, side)
    for key in "items", "additionalProperties":
        if isinstance(old.get(key), dict):
            yield from schema_breaks(f"{place}[]", old[key], new.get(key) or {}, side)


def is_stricter(key, old, new):
    if key in LOWER_LIMITS:
        return old is None or new > old
    if key in UPPER_LIMITS:
        return old is None or new < old
    if key == "pattern":
        return new != old
    return key in ("type", "enum") and old is None


def in_lines(value, depth):
    """JSON with one line for each operation and component, so that a renewal can be reviewed."""
    if depth == 0 or not isinstance(value, dict):
        return json.dumps(value, separators=(",", ":"), sort_keys=True)
    return "{\n" + ",\n".join(f"{json.dumps(key)}:{in_lines(value[key], depth - 1)}" for key in sorted(value)) + "}"


def record_promises():
    PROMISED.write_text(in_lines(promise_of(json.loads(CURRENT.read_text())), 3) + "\n")
