#!/usr/bin/env python3
"""Writes corpus/fuzz_api: for each operation of openapi.json the requests of its examples: unchanged, with each query
parameter and each header, and without a login. With --check, compares them with the existing files."""

import io
import json
import pathlib
import sys
import urllib.parse
import zipfile

HERE = pathlib.Path(__file__).resolve().parent
CORPUS = HERE / "corpus" / "fuzz_api"
DOCUMENT = json.loads((HERE.parents[1] / "src/contract/openapi.json").read_text())
METHODS = ("get", "head", "put", "post", "delete")
SEPARATOR = b"\x1e"


def resolve_ref(node):
    while "$ref" in node:
        at = DOCUMENT
        for part in node["$ref"].removeprefix("#/").split("/"):
            at = at[part]
        node = at
    return node


def make_zip():
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w") as archive:
        archive.writestr(zipfile.ZipInfo("default/a.yaml"), "a: 1\n")
        archive.writestr(zipfile.ZipInfo("shop/default/b.json"), '{"b": 2}')
    return out.getvalue()


def example_body(operation):
    """Its media type and its example."""
    for media, content in operation.get("requestBody", {}).get("content", {}).items():
        example = content.get("example")
        if operation["operationId"].startswith("import"):
            return "application/zip", make_zip()
        text = example if isinstance(example, str) else json.dumps(example)
        return media.replace("application/octet-stream", "text/plain"), text.encode()
    return None, b""


def format_example(example):
    return str(example).lower() if isinstance(example, bool) else str(example)


def request(method, path, who="admin", query=None, header=None, media=None, body=b""):
    target = path + ("?" + urllib.parse.urlencode(query) if query else "")
    lines = [f"{who} {method.upper()} {target}"]
    if media:
        lines.append(f"Content-Type: {media}")
    if header:
        lines.append("{}: {}".format(*header))
    return "\n".join(lines).encode() + b"\n\n" + body


# The protocols that openapi.json does not describe.
PROTOCOL_PATHS = {
    "apollo": [
        "/apollo/prod/services/config",
        "/apollo/prod/configs/order-service/default/application?ip=10.0.0.1&dataCenter=north",
        "/apollo/prod/configs/order-service/default/application?releaseKey=r5%2Br3&messages=%7B%22details%22%3A%7B%22a%22%3A4%7D%7D",
        "/apollo/prod/configfiles/json/shop/north/a.txt",
        "/apollo/prod/configfiles/raw/shop/default/a.txt",
        "/apollo/prod/configfiles/order-service/default/application",
        "/apollo/prod/notifications?appId=shop&cluster=default&namespace=a.txt&notificationId=-1",
        "/apollo/prod/notifications/v2?appId=shop&notifications=%5B%7B%22namespaceName%22%3A%22a.txt%22%2C%22notificationId%22%3A1%7D%5D",
    ],
    "consul": [
        "/v1/kv/prod/shop/default/a.txt?raw",
        "/v1/kv/prod/?recurse&dc=dc1&index=1&wait=1s",
        "/v1/kv/prod/shop/?keys&separator=/",
    ],
    "nacos": [
        "/nacos/v1/cs/configs?tenant=prod&group=shop&dataId=a.txt",
        "/nacos/v3/client/cs/config?namespaceId=prod&groupName=shop&dataId=a.txt",
        "/nacos/v3/admin/cs/config/list?namespaceId=prod&search=blur&dataId=a*&pageNo=1&pageSize=10",
    ],
    "spring": [
        "/spring/prod/order-service/default",
        "/spring/prod/shop,order-service/dev,b/feature(_)x",
        "/spring/prod/order-service-dev.yml",
        "/spring/prod/default/order-service-dev.properties?resolvePlaceholders=false",
        "/spring/prod/order-service-dev.json",
        "/spring/prod/shop/dev/default/a.txt",
        "/spring/prod/shop/dev/a.txt?useDefaultLabel",
    ],
}


OPEN_API = "/openapi/v1/envs/PRO/apps/shop/clusters/default/namespaces"
APOLLO_PIPELINE = [
    ("post", "/application/items", {"key": "a/b", "value": "1"}),
    ("put", "/application/items/c?createIfNotExists=true", {"key": "c", "value": "2"}),
    ("put", "/a.txt/items/content", {"key": "content", "value": "text"}),
    ("get", "/application/items?page=0&size=1", None),
    ("delete", "/application/encodedItems/YS9i", None),
    ("post", "/application/releases", {"releaseTitle": "A title", "isEmergencyPublish": True}),
    ("get", "/application/releases/latest", None),
    ("get", "?fillItemDetail=true", None),
]


NACOS_FORM = b"tenant=prod&group=shop&dataId=a.txt&content=2&type=text&desc=A+comment"
NACOS_MESSAGE = {"tenant": "prod", "group": "shop", "dataId": "a.txt", "content": "3", "additionMap": {"desc": "a"}}
CONSUL_OPERATION = {"Verb": "set", "Key": "prod/shop/default/a.txt", "Value": "NA==", "Flags": 1}
PROTOCOL_WRITES = {
    "nacos_writes": [
        request("post", "/nacos/v1/cs/configs", body=NACOS_FORM),
        request("post", "/nacos/v1/cs/configs", header=("betaIps", "10.0.0.1,fe80::1%eth0"), body=NACOS_FORM),
        request("delete", "/nacos/v1/cs/configs?tenant=prod&group=shop&dataId=a.txt&beta=true"),
        request(
            "grpc", "ConfigPublishRequest", header=("clientIp", "10.0.0.1"), body=json.dumps(NACOS_MESSAGE).encode()
        ),
    ],
    "consul_writes": [
        request("put", "/v1/kv/prod/shop/default/b.txt?flags=7&cas=0", body=b"text"),
        request("put", "/v1/txn", body=json.dumps([{"KV": CONSUL_OPERATION}]).encode()),
        request("delete", "/v1/kv/prod/shop/default/b?recurse"),
    ],
}


def seeds():
    for name, requests in PROTOCOL_WRITES.items():
        yield name, SEPARATOR.join(requests)
    yield (
        "apollo_open_api",
        SEPARATOR.join(
            request(method, OPEN_API + path, body=json.dumps(body).encode() if body else b"")
            for method, path, body in APOLLO_PIPELINE
        ),
    )
    for name, paths in PROTOCOL_PATHS.items():
        yield (
            name,
            SEPARATOR.join(request("get", path, who=who) for path in paths for who in ("admin", "zhang", "nobody")),
        )
    for template, item in DOCUMENT["paths"].items():
        for method in METHODS:
            if method not in item:
                continue
            operation = item[method]
            parameters = [
                resolve_ref(parameter) for parameter in item.get("parameters", []) + operation.get("parameters", [])
            ]
            path = template
            for parameter in parameters:
                if parameter["in"] == "path":
                    path = path.replace(
                        "{" + parameter["name"] + "}", urllib.parse.quote(format_example(parameter["example"]))
                    )
            media, body = example_body(operation)
            requests = [request(method, path, media=media, body=body)]
            for parameter in parameters:
                if parameter["in"] == "query":
                    requests.append(
                        request(
                            method,
                            path,
                            query={parameter["name"]: format_example(parameter.get("example", "x"))},
                            media=media,
                            body=body,
                        )
                    )
                elif parameter["in"] == "header":
                    requests.append(
                        request(
                            method,
                            path,
                            header=(parameter["name"], format_example(parameter["example"])),
                            media=media,
                            body=body,
                        )
                    )
            requests += [request(method, path, who=who, media=media, body=body) for who in ("zhang", "nobody")]
            if template == "/v1/watch":
                requests.append(request(method, path, header=("Accept", "text/event-stream"), media=media, body=body))
            yield operation["operationId"], SEPARATOR.join(requests)


def main():
    expected = dict(seeds())
    if "--check" in sys.argv:
        invalid = [
            name
            for name, seed in expected.items()
            if not (CORPUS / name).is_file() or (CORPUS / name).read_bytes() != seed
        ]
        if invalid:
            sys.exit(f"not what the examples of openapi.json make: {', '.join(invalid)}; run {__file__}")
        return
    CORPUS.mkdir(parents=True, exist_ok=True)
    for name, seed in expected.items():
        (CORPUS / name).write_bytes(seed)


main()
