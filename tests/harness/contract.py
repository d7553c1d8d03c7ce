"""Checks requests and responses against the server's OpenAPI document."""

import copy
import json
import re

import jsonschema
import referencing.jsonschema

METHODS = ("get", "head", "put", "post", "delete", "patch", "options")


class ContractViolation(AssertionError):
    pass


def make_resolver(document):
    return referencing.Registry().resolver_with_root(referencing.jsonschema.DRAFT202012.create_resource(document))


class Contract:
    def __init__(self, document):
        self.document = _forbid_extra_members(document)
        self.resolver = make_resolver(self.document)
        self.validator = jsonschema.Draft202012Validator(self.document)
        self.operations = {}  # (method, template) → operation
        self.parameters = {}  # the same → parameters, those of the path included
        for template, item in self.document["paths"].items():
            for method, operation in item.items():
                if method not in METHODS:
                    continue
                route = (method.upper(), template)
                self.operations[route] = operation
                self.parameters[route] = [
                    self.resolve(p) for p in item.get("parameters", []) + operation.get("parameters", [])
                ]
        self.templates = sorted(self.document["paths"], key=_specific_first)
        self.patterns = {template: _pattern(template) for template in self.templates}
        self.seen = set()  # (method, template, status)

    def fresh_copy(self):
        """The same contract with nothing in `seen`. Faster than a new one."""
        other = copy.copy(self)
        other.seen = set()
        return other

    def resolve(self, node):
        while "$ref" in node:
            node = self.resolver.lookup(node["$ref"]).contents
        return node

    def find_template(self, path):
        for template in self.templates:
            if self.patterns[template].fullmatch(path):
                return template
        return None

    def check(self, method, path, query, response):
        """Raises ContractViolation unless the document allows this answer to this request."""
        template = self.find_template(path)
        if template is None:
            if response.status not in (400, 404):
                raise ContractViolation(f"{method} {path} is not in the document, and answers {response.status}")
            return self._check_body(f"{method} {path}", _error_response(), response)
        route = (method, template)
        where = f"{method} {template} → {response.status}"
        if method == "HEAD" and route not in self.operations:
            route = ("GET", template)
        if route not in self.operations:
            if response.status not in (405, 400):
                raise ContractViolation(f"{where}: the method is not in the document")
            return None
        operation = self.operations[route]
        spec = operation["responses"].get(str(response.status))
        if spec is None:
            raise ContractViolation(f"{where}: the status is not in the document; body: {response.body[:500]!r}")
        if response.status < 400:
            known = {p["name"] for p in self.parameters[route] if p["in"] == "query"}
            for name in query:
                if name not in known:
                    raise ContractViolation(f"{where}: the document does not know the query parameter {name!r}")
        self.seen.add((method, template, response.status))
        spec = self.resolve(spec)
        self._check_headers(where, spec, response)
        if method != "HEAD":
            self._check_body(where, spec, response)
        return None

    def _check_headers(self, where, spec, response):
        documented = {name.lower(): self.resolve(header) for name, header in spec.get("headers", {}).items()}
        for name, header in documented.items():
            value = response.headers.get(name)
            if value is None:
                if header.get("required"):
                    raise ContractViolation(f"{where}: the header {name} is missing")
                continue
            schema = self.resolve(header.get("schema", {}))
            typed = (
                int(value)
                if schema.get("type") == "integer" and value.lstrip("-").isdigit()
                else {"true": True, "false": False}.get(value, value)
                if schema.get("type") == "boolean"
                else value
            )
            self._validate(f"{where}: header {name}", schema, typed)
        for name in response.headers.keys():
            if name.lower().startswith("x-config-") and name.lower() not in documented:
                raise ContractViolation(f"{where}: the header {name} is not in the document")

    def _check_body(self, where, spec, response):
        content = spec.get("content", {})
        media_type = response.headers.get("Content-Type", "").split(";")[0].strip()
        if not content:
            if response.body:
                raise ContractViolation(f"{where}: the document knows no body, here is one: {response.body[:200]!r}")
            return
        if media_type not in {m.split(";")[0].strip() for m in content} and "*/*" not in content:
            raise ContractViolation(f"{where}: {media_type!r} is none of the documented media types {sorted(content)}")
        media = next((c for m, c in content.items() if m.split(";")[0].strip() == media_type), content.get("*/*"))
        if media_type == "application/json" and "schema" in media and media is not content.get("*/*"):
            schema = media["schema"]
            if self.resolve(schema).get("type") == "string":
                return  # content of a config that happens to be JSON
            try:
                value = response.json()
            except ValueError as error:
                raise ContractViolation(f"{where}: not JSON ({error}): {response.body[:200]!r}") from None
            self._validate(where, schema, value)

    def _validate(self, where, schema, value):
        validator = self.validator.evolve(schema=schema)  # Its references are still those of the document.
        errors = sorted(validator.iter_errors(value), key=lambda e: list(map(str, e.path)))
        if errors:
            reported = "; ".join(f"{'/'.join(map(str, e.path)) or 'value'}: {e.message}" for e in errors[:5])
            raise ContractViolation(f"{where}: {reported}\n{json.dumps(value, ensure_ascii=False)[:1000]}")


def _specific_first(template):
    return [(segment.startswith("{"), segment) for segment in template.split("/")], -len(template)


def _pattern(template):
    """A name may contain slashes: the last capture of a template that ends in {name} matches the rest."""
    parts = []
    for segment in template.split("/"):
        if re.fullmatch(r"\{name(\.\.\.)?\}", segment) and template.count("{") >= 4:
            parts.append(".+")
        elif segment.startswith("{"):
            parts.append("[^/]+")
        else:
            parts.append(re.escape(segment))
    return re.compile("/".join(parts))


def _error_response():
    return {
        "content": {
            "application/json": {
                "schema": {
                    "type": "object",
                    "required": ["error", "request_id"],
                    "properties": {
                        "error": {"type": "object", "required": ["code", "message"]},
                        "request_id": {"type": "string"},
                    },
                }
            }
        }
    }


def _forbid_extra_members(document):
    """A copy in which no object may have members that the document does not name."""
    document = copy.deepcopy(document)

    def close(node):
        if isinstance(node, list):
            for child in node:
                close(child)
        elif isinstance(node, dict):
            if node.get("type") == "object" and "properties" in node and "additionalProperties" not in node:
                # For unevaluatedProperties, jsonschema validates each member again, at every level of nesting.
                is_composed = node.keys() & {"$ref", "allOf", "anyOf", "oneOf", "if", "dependentSchemas"}
                node["unevaluatedProperties" if is_composed else "additionalProperties"] = False
            for name, child in list(node.items()):
                if name == "allOf":
                    node["unevaluatedProperties"] = False
                    for part in child:  # the whole is closed, its parts are not
                        for inner in part.get("properties", {}).values():
                            close(inner)
                else:
                    close(child)

    close(document.get("paths", {}))
    close(document.get("components", {}))
    return document
