"""Two nodes differ only in their secrets, and get the same requests: each operation of openapi.json with each of its
parameters, and each route of the other protocols. A caller without the permission `reveal` must get equal answers. For
a user with it, each difference needs an audit record, and must be neither cached nor compressed. The second
also holds for the reads of an access key.

A search for a marked value cannot show this: a count, an error or a status can tell a secret, too."""

import base64
import io
import itertools
import json
import os
import re
import socket
import zipfile

import pytest

from harness.api_operations import DOES, ENDS_THE_LOGIN, OPERATIONS
from harness.client import Client, log_in
from harness.nacos_grpc import NacosGrpc
from harness.node import Node, free_port, wait_until
from harness.protocol_requests import CONFIG, FOLDER, GRPC_REQUESTS, PROTOCOL_ROUTES, REQUESTS, parameters_of, request
from harness.zip_files import zipped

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
    "diff": ["1..2", "published..draft"],
    "gray": ["canary"],
    "after": [0],
    "from": ["draft"],
    "key": ["a", "b"],
    "address": [CONFIG],
    "namespace": ["application"],
}
IMPORT = zipped({"default/a.yaml": GUESS.encode()})
MORE = {
    ("GET", "/v1/configs"): [
        request("/v1/configs", application="app1", q=text, **{"in": place})
        for text, place in (("a: 1", "content"), ("b: [", "content"), ("b", "keys"), ("b: [", "all"))
    ],
    ("GET", "/v1/compare"): [
        request("/v1/compare", left="dev/app1", right="staging/app1", ignore_environment_keys=ignore)
        for ignore in ("true", "false")
    ],
    ("POST", "/v1/promote"): [
        request("/v1/promote", {"from": "dev/app1", "to": "staging", "dry_run": True, **more})
        for more in ({}, {"keys": ["b"]})
    ],
    ("PUT", "/v1/change-requests/{number}"): [
        request("/v1/change-requests/{number}", {"configs": [{"address": CONFIG, "content": SECRETS[0][2]}]})
    ],
    ("POST", "/v1/watch"): [request("/v1/watch", {"items": [{"prefix": FOLDER, "revision": 0}]})],
    ("PUT", "/v1/schemas/{env}/{app}/{cluster}/{name}"): [
        request("/v1/schemas/" + CONFIG, {"additionalProperties": False}, dry_run="true")
    ],
    ("POST", "/v1/import/{env}/{app}"): [request("/v1/import/dev/app1", IMPORT, dry_run="true")],
    ("GET", "/v1/rollback"): [request("/v1/rollback", scope=CONFIG, release=1)],
    ("GET", "/v1/audit"): [request("/v1/audit", target=CONFIG, action="config.publish")],
    ("POST", "/nacos/v1/cs/configs/listener"): [
        request("/nacos/v1/cs/configs/listener", f"Listening-Configs=a.yaml%02app1%02{GUESS_MD5}%02dev%01")
    ],
}
# Their answers are about the node or the login, and have random parts.
NOT_COMPARED = ENDS_THE_LOGIN | {
    at for at in OPERATIONS if at[1].startswith(("/v1/login", "/v1/session", "/v1/cluster/", "/v1/metrics", "/healthz"))
}
NOT_COMPARED |= {("GET", "/v1/cluster"), ("POST", "/v1/keys"), ("GET", "/openapi.json")}


# Besides reads, these decrypt values. The others treat them as text.
DECRYPT_VALUES = ("/v1/configs", "/v1/drafts", "/v1/promote", "/v1/import", "/v1/decrypt", "/v1/txn", "/nacos/v1/cs")


def is_compared(route, kind):
    method, path = route
    refuses_all = path.endswith("{what...}") or (path.startswith("/v1/kv") and method in ("HEAD", "POST"))
    if route in NOT_COMPARED or refuses_all:
        return False
    return kind == "configs" or method == "GET" or path.startswith(DECRYPT_VALUES)


def is_read(route):
    return route[0] == "GET" or route == ("POST", "/v1/watch")


def values_of(parameter):
    schema = parameter.get("schema", {})
    return ["true"] if schema.get("type") == "boolean" else schema.get("enum") or VALUES.get(parameter["name"], [])


def requests_of(route):
    if route not in DOES:
        return [each for each in REQUESTS[route[1]] if "secret.yaml" not in str(each)] + MORE.get(route, [])
    first = DOES[route].kwargs(1, "{" + route[1].rpartition("{")[2].partition("}")[0] + "}")
    if route == ("GET", "/v1/audit"):
        return MORE[route]  # the whole log has the records of the differences
    queries = [
        {each["name"]: value} for each in parameters_of(route) if each["in"] == "query" for value in values_of(each)
    ]
    return [{**first, "query": first["query"] | query} for query in [{}, *queries]] + MORE.get(route, [])


class Twin:
    """`kind`: "configs" are secret as a whole; "values" are encrypted in configs that are not."""

    def __init__(self, folder, kind, secrets):
        self.node = Node(
            folder, protocols_nacos="true", protocols_nacos_grpc_port=free_port(), server_trusted_proxies="127.0.0.1"
        ).start()
        self.client = Client(self.node, checked=False)
        self.admin, self.kind, self.secrets = log_in(self.node, checked=False), kind, secrets
        self.tokens = {name: self.user(name, role) for name, role in (("without", "publisher"), ("with", "admin"))}
        self.applications, self.paddings = itertools.count(1), itertools.count()

    def user(self, name, role):
        self.admin.put(f"/v1/users/{name}", {"password": "a good password"}, expect=201)
        for environment in ("dev", "staging"):
            self.admin.post(f"/v1/users/{name}/grants", {"role": role, "environment": environment}, expect=200)
        return log_in(self.node, name, "a good password", checked=False).token

    def content(self, place, number):
        if self.kind == "configs":
            return self.secrets[number]
        value = self.secrets[number].split()[-1]  # short ones are padded to the same size
        return f"a: {self.admin.post('/v1/encrypt/' + place, value, expect=200).json()['encrypted']}\n"

    def new_application(self, with_key):
        """With a secret in each place that can have one."""
        admin, name = self.admin, f"app{next(self.applications)}"
        key, secret = CONFIG.replace("app1", name), {"secret": "true"} if self.kind == "configs" else {}
        old, now, proposed = (self.content(f"dev/{name}", number) for number in range(3))
        admin.publish(key, old, **secret)
        revision = admin.publish(key, now)["revision"]
        admin.publish(key.replace("a.yaml", "application.yaml"), now, **secret)
        admin.publish(key.replace("dev/", "staging/"), self.content(f"staging/{name}", 0), **secret)
        admin.put("/v1/drafts/" + key, proposed, expect=200)
        change = {"title": "x", "configs": [{"address": key, "content": proposed}]}
        number = admin.post("/v1/change-requests", change, expect=201).json()["number"]
        admin.put("/v1/gray/" + key, {"content": proposed}, query={"gray": "canary"}, expect=201)
        # Too late for the secrets, so that each check of one fails, and could name its keys.
        admin.put("/v1/schemas/" + key.replace("a.yaml", "application.yaml"), {"additionalProperties": False})
        if with_key:
            self.tokens["key"] = admin.post("/v1/keys", {"application": name}, expect=201).json()["key"]
        self.names = {"app1": name, "{revision}": revision, "{number}": number, "{prepared}": now[3:].strip()}

    def revision(self):
        return self.admin.get("/v1/revisions", expect=200).json()["revision"]

    def catch_up(self, revision):
        for _ in range(revision - self.revision()):
            self.admin.put("/v1/users/with", {"display_name": str(next(self.paddings))}, expect=200)

    def filled(self, value):
        if isinstance(value, dict):
            return {name: self.filled(each) for name, each in value.items()}
        if isinstance(value, list):
            return [self.filled(each) for each in value]
        if isinstance(value, str):
            for placeholder, name in self.names.items():
                value = value.replace(placeholder, str(name))
        return value

    def ask(self, caller, address, route, sent):
        """Returns the answer without its random parts, and its headers."""
        sent, token = self.filled(sent), self.tokens[caller]
        if route[0] == "gRPC":
            at = (self.node.host, self.node.settings["protocols_nacos_grpc_port"])
            grpc = NacosGrpc(*at, token, socket.create_connection(at, source_address=(address, 0)))
            answer = grpc.request(route[1], sent)
            grpc.close()
            return self.comparable(json.dumps(answer)), None
        self.client.token = token
        headers = {"Accept-Encoding": "gzip", "X-Request-Id": "the-same", "X-Forwarded-For": address} | sent["headers"]
        answer = self.client.send(route[0], sent["path"], sent["body"], query=sent["query"], headers=headers)
        body = answer.content
        if body.startswith(b"PK"):
            with zipfile.ZipFile(io.BytesIO(body)) as files:
                body = b"".join(name.encode() + files.read(name) for name in files.namelist())
        head = [
            each for each in answer.headers.items() if each[0] not in ("Date", "Content-Length", "Content-Encoding")
        ]
        return self.comparable(f"{answer.status} {head} {body.decode()}"), answer.headers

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
        return {each["address"] for each in self.admin.items("/v1/audit", action="config.reveal", limit=1000)}


def differences(twins):
    """Yields the caller, the address, the route, the request and both answers where these differ."""
    cases = [(route, sent) for route in [*OPERATIONS, *PROTOCOL_ROUTES] for sent in requests_of(route)]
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
                for twin in twins:
                    twin.catch_up(max(revisions))
                    twin.new_application(with_key=caller == "key")
                before = [twin.revision() for twin in twins]
        # The records of a request are found by its address.
        address = f"127.1.{number // 250}.{number % 250 + 1}"
        answers = [twin.ask(caller, address, route, sent) for twin in twins]
        may_have_changed = route[0] not in ("GET", "HEAD") and not all(text.startswith("4") for text, _ in answers)
        if answers[0][0] != answers[1][0]:
            yield caller, address, route, sent, answers


def described(route, sent, answers):
    """With the text around the first difference."""
    at = len(os.path.commonprefix([text for text, _ in answers]))
    first, second = (text[max(0, at - 200) : at + 400] for text, _ in answers)
    return f"{' '.join(route)} {sent}\n  first:  {first}\n  second: {second}"


@pytest.fixture(scope="module", params=["configs", "values"])
def compared(request, tmp_path_factory):
    twins = [Twin(tmp_path_factory.mktemp("twin"), request.param, secrets) for secrets in SECRETS]
    yield twins, list(differences(twins))
    for twin in twins:
        twin.node.stop()
        twin.node.check_log()


def test_without_the_permission_all_answers_are_equal(compared):
    leaks = [described(*rest) for caller, _, *rest in compared[1] if caller == "without"]
    assert not leaks, "\n".join(leaks)


def test_with_the_permission_each_difference_has_a_record(compared):
    twins, found = compared
    assert len([each for each in found if each[0] == "with"]) > 30, "the requests do not reach the secrets"
    recorded = []
    for twin in twins:
        # Records reach the log in their order.
        twin.ask("with", "127.2.0.1", ("GET", ""), request("/v1/configs/" + CONFIG))
        wait_until(lambda twin=twin: "127.2.0.1" in twin.addresses_with_records(), "the last record")
        recorded.append(twin.addresses_with_records())
    # A wrong guess replaces the secret, which has a record of its own.
    missing = [
        described(route, sent, answers)
        for caller, address, route, sent, answers in found
        if caller == "with" and not (all if route[0] == "GET" else any)(address in each for each in recorded)
    ]
    assert not missing, "\n".join(missing)


def test_an_answer_that_tells_a_secret_is_neither_cached_nor_compressed(compared):
    exposed = [
        described(route, sent, answers)
        for _, _, route, sent, answers in compared[1]
        for _, headers in answers
        if is_read(route) and ("no-store" not in headers.get("Cache-Control", "") or "Content-Encoding" in headers)
    ]
    assert not exposed, "\n".join(exposed)
