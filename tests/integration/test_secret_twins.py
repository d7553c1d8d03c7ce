"""Two nodes differ only in their secrets, and get the same requests: each operation of openapi.json with each of its
parameters, and each route of the other protocols. A caller without the permission `reveal` must get equal answers. For
a user with it, each difference needs an audit record, and must be neither cached nor compressed. The second
also holds for the reads of an access key.

A search for a marked value cannot show this: a count, an error or a status can tell a secret, too.

A publisher is refused a key that would override one of a secret, and so can learn that it exists. test_merge_order.py
shows that this tells no value."""

import base64
import io
import itertools
import json
import operator
import re
import socket
import zipfile

import pytest

from harness.api_operations import LOGOUT_OPERATIONS, OPERATIONS, SAMPLE_REQUESTS
from harness.client import Client, log_in
from harness.nacos_grpc import NacosGrpc
from harness.node import Node, free_port, wait_until
from harness.protocol_requests import (
    CONFIG,
    GRPC_REQUESTS,
    PREFIX,
    PROTOCOL_ROUTES,
    REQUESTS,
    operation_parameters,
    request,
)
from harness.zip_files import make_zip

pytestmark = pytest.mark.long

# Of each node: an older release, the published one, and what is not published. The first node has the content that most
# requests send, so these are right guesses there. The second has other keys, lines and sizes.
SECRETS = (
    ("a: 0\n", "a: 1\n", "a: 2\n"),
    ("a: 0\nold: x\n", "# the second\nb: [x, y]\na: other\n", "c: yes\n\nd: z\n"),
)
GUESS = "a: 1\n"
GUESS_MD5 = "e0ccdaf42c593022e15b18cc0e96d201"

# Values for parameters of these names. Parameters that are boolean or have a list of values need none.
VALUES = {
    "release": [1, 2],
    "diff": ["1..2", "published..draft", "1..#{gray}", "1..#{number}"],
    "change": ["{gray}"],
    "after": [0],
    "from": ["draft"],
    "key": ["a", "b"],
    "address": [CONFIG],
    "namespace": ["application"],
}
IMPORT = make_zip({"default/a.yaml": GUESS.encode()})
EXTRA = {
    ("GET", "/v1/configs"): [
        request("/v1/configs", application="app1", q=text, **{"in": scope})
        for text, scope in (("a: 1", "content"), ("b: [", "content"), ("b", "keys"), ("b: [", "all"))
    ],
    ("GET", "/v1/compare"): [
        request("/v1/compare", left="dev/app1", right="staging/app1", ignore_environment_keys=ignore)
        for ignore in ("true", "false")
    ],
    ("POST", "/v1/promote"): [
        request("/v1/promote", {"from": "dev/app1", "to": "staging", "dry_run": True, **extra})
        for extra in ({}, {"keys": ["b"]})
    ],
    ("GET", "/v1/changes/{number}"): [request("/v1/changes/{gray}"), request("/v1/changes/{published}")],
    ("PUT", "/v1/changes/{number}"): [
        request("/v1/changes/{number}", {"edits": [{"address": CONFIG, "content": SECRETS[0][2]}]})
    ],
    ("POST", "/v1/watch"): [request("/v1/watch", {"items": [{"prefix": PREFIX, "revision": 0}]})],
    ("PUT", "/v1/schemas/{env}/{app}/{cluster}/{name}"): [
        request("/v1/schemas/" + CONFIG, {"additionalProperties": False}, dry_run="true")
    ],
    ("POST", "/v1/import/{env}/{app}"): [request("/v1/import/dev/app1", IMPORT, dry_run="true")],
    ("GET", "/v1/rollback"): [
        request("/v1/rollback", scope=CONFIG, release=1),
        request("/v1/rollback", scope=CONFIG),
        request("/v1/rollback", change="{published}"),
    ],
    ("GET", "/v1/audit"): [request("/v1/audit", target=CONFIG, action="config.publish")],
    ("POST", "/nacos/v1/cs/configs/listener"): [
        request("/nacos/v1/cs/configs/listener", f"Listening-Configs=a.yaml%02app1%02{GUESS_MD5}%02dev%01")
    ],
}
# Their answers are about the node or the login, and have random parts.
NOT_COMPARED = LOGOUT_OPERATIONS | {
    at for at in OPERATIONS if at[1].startswith(("/v1/login", "/v1/session", "/v1/cluster/", "/v1/metrics", "/healthz"))
}
NOT_COMPARED |= {("GET", "/v1/cluster"), ("POST", "/v1/keys"), ("GET", "/openapi.json")}


# Besides reads, these decrypt values. The others treat them as text.
DECRYPT_VALUES = ("/v1/configs", "/v1/drafts", "/v1/promote", "/v1/import", "/v1/decrypt", "/v1/txn", "/nacos/v1/cs")


def is_compared(route, kind):
    method, path = route
    rejects_all = path.endswith("{what...}") or (path.startswith("/v1/kv") and method in ("HEAD", "POST"))
    if route in NOT_COMPARED or rejects_all:
        return False
    return kind == "configs" or method == "GET" or path.startswith(DECRYPT_VALUES)


def is_read(route):
    return route[0] == "GET" or route == ("POST", "/v1/watch")


def sample_values(parameter):
    schema = parameter.get("schema", {})
    return ["true"] if schema.get("type") == "boolean" else schema.get("enum") or VALUES.get(parameter["name"], [])


def sample_requests(route):
    if route not in SAMPLE_REQUESTS:
        return [item for item in REQUESTS[route[1]] if "secret.yaml" not in str(item)] + EXTRA.get(route, [])
    first = SAMPLE_REQUESTS[route].kwargs(1, "{" + route[1].rpartition("{")[2].partition("}")[0] + "}")
    if route == ("GET", "/v1/audit"):
        return EXTRA[route]  # the whole log has the records of the differences
    queries = [
        {parameter["name"]: value}
        for parameter in operation_parameters(route)
        if parameter["in"] == "query"
        for value in sample_values(parameter)
    ]
    return [{**first, "query": first["query"] | query} for query in [{}, *queries]] + EXTRA.get(route, [])


class Twin:
    """`kind`: "configs" are secret as a whole; "values" are encrypted in configs that are not."""

    def __init__(self, directory, kind, secrets):
        self.node = Node(
            directory, protocols_nacos="true", protocols_nacos_grpc_port=free_port(), server_trusted_proxies="127.0.0.1"
        ).start()
        self.client = Client(self.node, validate=False)
        self.admin, self.kind, self.secrets = log_in(self.node, validate=False), kind, secrets
        self.tokens = {name: self.user(name, role) for name, role in (("without", "publisher"), ("with", "admin"))}
        self.applications, self.paddings = itertools.count(1), itertools.count()

    def user(self, name, role):
        self.admin.put(f"/v1/users/{name}", {"password": "a good password"}, expect=201)
        for environment in ("dev", "staging"):
            self.admin.post(f"/v1/users/{name}/grants", {"role": role, "environment": environment}, expect=200)
        return log_in(self.node, name, "a good password", validate=False).token

    def content(self, scope, number):
        if self.kind == "configs":
            return self.secrets[number]
        value = self.secrets[number].split()[-1]  # short ones are padded to the same size
        return f"a: {self.admin.post('/v1/encrypt/' + scope, value, expect=200).json()['encrypted']}\n"

    def new_application(self, with_key):
        """With a secret in each place that can have one."""
        admin, name = self.admin, f"app{next(self.applications)}"
        address, secret = CONFIG.replace("app1", name), {"secret": "true"} if self.kind == "configs" else {}
        old, now, proposed = (self.content(f"dev/{name}", number) for number in range(3))
        admin.publish(address, old, **secret)
        published = admin.publish(address, now)
        admin.publish(address.replace("a.yaml", "application.yaml"), now, **secret)
        admin.publish(address.replace("dev/", "staging/"), self.content(f"staging/{name}", 0), **secret)
        admin.put("/v1/drafts/" + address, proposed, expect=200)
        change = {"title": "x", "edits": [{"address": address, "content": proposed}]}
        number = admin.post("/v1/changes", change, expect=201).json()["number"]
        gray = admin.post("/v1/changes", change | {"targeting": {"name": "canary"}}, expect=201).json()["number"]
        # Too late for the secrets, so that each check of one fails, and could name its keys.
        admin.put("/v1/schemas/" + address.replace("a.yaml", "application.yaml"), {"additionalProperties": False})
        if with_key:
            self.tokens["key"] = admin.post("/v1/keys", {"application": name}, expect=201).json()["key"]
        self.names = {"app1": name, "{revision}": published["revision"], "{prepared}": now[3:].strip()}
        self.names |= {"{number}": number, "{gray}": gray, "{published}": published["change"]}

    def revision(self):
        return self.admin.get("/v1/revisions", expect=200).json()["revision"]

    def add_change(self):
        """Returns its number. The callers cannot see it."""
        return self.admin.publish("prod/padding/default/a.txt", str(next(self.paddings)))["change"]

    def catch_up(self, revision):
        for _ in range(revision - self.revision()):
            self.admin.put("/v1/users/with", {"display_name": str(next(self.paddings))}, expect=200)

    def substitute(self, value):
        if isinstance(value, dict):
            return {name: self.substitute(entry) for name, entry in value.items()}
        if isinstance(value, list):
            return [self.substitute(item) for item in value]
        if isinstance(value, str):
            for placeholder, name in self.names.items():
                value = value.replace(placeholder, str(name))
        return value

    def send(self, caller, address, route, sent):
        """Returns the answer without its random parts, and its headers."""
        sent, token = self.substitute(sent), self.tokens[caller]
        if route[0] == "gRPC":
            at = (self.node.host, self.node.settings["protocols_nacos_grpc_port"])
            grpc = NacosGrpc(*at, token, socket.create_connection(at, source_address=(address, 0)))
            response = grpc.request(route[1], sent)
            grpc.close()
            return self.comparable(json.dumps(response)), None
        self.client.token = token
        headers = {"Accept-Encoding": "gzip", "X-Request-Id": "the-same", "X-Forwarded-For": address} | sent["headers"]
        response = self.client.send(route[0], sent["path"], sent["body"], query=sent["query"], headers=headers)
        body = response.content
        if body.startswith(b"PK"):
            with zipfile.ZipFile(io.BytesIO(body)) as files:
                body = b"".join(name.encode() + files.read(name) for name in files.namelist())
        head = [
            header
            for header in response.headers.items()
            if header[0] not in ("Date", "Content-Length", "Content-Encoding")
        ]
        return self.comparable(f"{response.status} {head} {body.decode()}"), response.headers

    def comparable(self, text):
        text = re.sub(r'"Value": ?"([^"]*)"', lambda found: base64.b64decode(found[1]).decode(), text)
        text = re.sub(r"\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-][\d:]+)?|\b\d{13}\b|SEALED\([\w-]+\)|ck_\w+", "", text)
        text = re.sub(
            rf"""(Timeline', '|cluster_id": ?"|timeline": ?"|connectionId": ")[^'"]*|:{self.node.port}\b""", "", text
        )
        # An instance is lost some seconds after its last wait, which can be between the requests to the two nodes.
        text = text.replace('"state":"lost"', '"state":"running"')
        text = re.sub(r'"running":(\d+),"lost":(\d+)', lambda found: f'"running":{int(found[1]) + int(found[2])}', text)
        if '"actor":' in text:
            text = re.sub(r'"(id|request_id|node)":[^,]*', "", text)
        # Checksums of encrypted values differ, as the encryption keys do. Those of decrypted ones come with the values.
        return re.sub(r"[0-9a-f]{12,}", "", text) if self.kind == "values" else text

    def addresses_with_records(self):
        return {record["address"] for record in self.admin.items("/v1/audit", action="config.reveal", limit=1000)}


def differences(twins):
    """Yields the caller, the address, the route, the request and both answers where these differ."""
    cases = [(route, sent) for route in [*OPERATIONS, *PROTOCOL_ROUTES] for sent in sample_requests(route)]
    cases = [(route, sent) for route, sent in cases if is_compared(route, twins[0].kind)]
    cases += [(("gRPC", kind), body) for kind, bodies in GRPC_REQUESTS.items() for body in bodies]
    # Reads come first: a right guess publishes nothing, so the histories differ after it.
    runs = sorted(itertools.product(("without", "with"), cases), key=lambda run: run[1][0][0] not in ("GET", "HEAD"))
    runs += [("key", case) for case in cases if is_read(case[0])]
    before, may_have_changed = None, True
    for number, (caller, (route, sent)) in enumerate(runs, 256):
        needs_key = caller == "key" and "key" not in twins[0].tokens
        if may_have_changed or needs_key:
            revisions = [twin.revision() for twin in twins]
            if revisions != before or needs_key:  # each change meets untouched secrets
                numbers = [twin.add_change() for twin in twins]
                for twin, latest in zip(twins, numbers):
                    for _ in range(max(numbers) - latest):
                        twin.add_change()
                revisions = [twin.revision() for twin in twins]
                for twin in twins:
                    twin.catch_up(max(revisions))
                    twin.new_application(with_key=caller == "key")
                before = [twin.revision() for twin in twins]
        # The records of a request are found by its address.
        address = f"127.1.{number // 250}.{number % 250 + 1}"
        responses = [twin.send(caller, address, route, sent) for twin in twins]
        may_have_changed = route[0] not in ("GET", "HEAD") and not all(text.startswith("4") for text, _ in responses)
        if responses[0][0] != responses[1][0]:
            yield caller, address, route, sent, responses


def describe(route, sent, responses):
    """With the text around the first difference."""
    at = sum(1 for _ in itertools.takewhile(bool, map(operator.eq, *(text for text, _ in responses))))
    first, second = (text[max(0, at - 200) : at + 400] for text, _ in responses)
    return f"{' '.join(route)} {sent}\n  first:  {first}\n  second: {second}"


@pytest.fixture(scope="module", params=["configs", "values"])
def comparison(request, tmp_path_factory):
    twins = [Twin(tmp_path_factory.mktemp("twin"), request.param, secrets) for secrets in SECRETS]
    yield twins, list(differences(twins))
    for twin in twins:
        twin.node.stop()
        twin.node.check_log()


def test_without_the_permission_all_responses_are_equal(comparison):
    leaks = [describe(*rest) for caller, _, *rest in comparison[1] if caller == "without"]
    assert not leaks, "\n".join(leaks)


def test_with_the_permission_each_difference_has_a_record(comparison):
    twins, found = comparison
    assert len([item for item in found if item[0] == "with"]) > 30, "the requests do not reach the secrets"
    recorded = []
    for twin in twins:
        # Records reach the log in their order.
        twin.send("with", "127.2.0.1", ("GET", ""), request("/v1/configs/" + CONFIG))
        wait_until(lambda twin=twin: "127.2.0.1" in twin.addresses_with_records(), "the last record")
        recorded.append(twin.addresses_with_records())
    # A wrong guess replaces the secret, which has a record of its own.
    missing = [
        describe(route, sent, responses)
        for caller, address, route, sent, responses in found
        if caller == "with" and not (all if route[0] == "GET" else any)(address in item for item in recorded)
    ]
    assert not missing, "\n".join(missing)


def test_a_response_that_reports_a_secret_is_neither_cached_nor_compressed(comparison):
    exposed = [
        describe(route, sent, responses)
        for _, _, route, sent, responses in comparison[1]
        for _, headers in responses
        if is_read(route) and ("no-store" not in headers.get("Cache-Control", "") or "Content-Encoding" in headers)
    ]
    assert not exposed, "\n".join(exposed)
