"""An answer is made once for each change, and is never served after a change, or to a caller who may not see it."""

import base64
import itertools
import re

import pytest

from harness.changes import start_gray, stop
from harness.client import Client, config_path
from harness.nacos_grpc import NacosGrpc
from harness.node import Node, free_port, wait_until
from harness.watchers import BackgroundCall, wait_for_watchers

FILLER = "".join(f"filler.{n}={n}\n" for n in range(200)) + "copy=${filler.1}\n"  # large enough to be compressed
OWN = "application.properties"
MERGING = [
    "/v1/merged/dev/{app}/default?configs=application&resolve=true",
    "/v1/merged/dev/{app}/default?configs=application&as=yaml",
    "/spring/dev/{app}/default",
    "/spring/dev/{app}-default.yml",
    "/spring/dev/{app}-default.json",
]
DIRECTORY = "/v1/kv/dev/{app}/?recurse"
TRANSACTIONS = {"txn get": ("get", "default/application.properties"), "txn recurse": ("get-tree", "")}
RENDERED = [
    *TRANSACTIONS,
    *MERGING,
    "/spring/dev/{app}/default/default/application.properties",
    "/apollo/dev/configs/{app}/default/application",
    "/apollo/dev/configfiles/{app}/default/application",
    "/apollo/dev/configfiles/json/{app}/default/application",
    "/nacos/v2/cs/config?tenant=dev&group={app}&dataId=application.properties",
    "/nacos/v3/client/cs/config?namespaceId=dev&groupName={app}&dataId=application.properties",
    "/v1/kv/dev/{app}/default/application.properties",
    DIRECTORY,
    DIRECTORY + "&pretty",
]
# Each is the content itself, which is only compressed.
RAW = [
    "/v1/configs/dev/{app}/default/application.properties",
    "/apollo/dev/configfiles/raw/{app}/default/application",
    "/nacos/v1/cs/configs?tenant=dev&group={app}&dataId=application.properties",
    "/v1/kv/dev/{app}/default/application.properties?raw",
]
ALL = RENDERED + RAW
instances = itertools.count()


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(
        tmp_path_factory.mktemp("answers"), protocols_nacos="true", protocols_nacos_grpc_port=free_port()
    ).start()
    yield node
    node.stop()
    node.check_log()


@pytest.fixture
def publish(admin, app):
    def publish(line, name=OWN, **query):
        return admin.publish(f"dev/{app}/default/{name}", f"{FILLER}{line}\n".encode(), **query)

    return publish


@pytest.fixture
def new_key(admin, app):
    return lambda **kwargs: admin.post("/v1/keys", {"application": app, **kwargs}, expect=201).json()["key"]


@pytest.fixture
def fetch(node, app):
    """Each request is that of a new instance, on a new connection: so they reach all threads."""

    def fetch(path, token, labels=""):
        client = Client(node, token, validate=False)
        headers = {"Accept-Encoding": "gzip", "X-Config-Instance": f"i-{next(instances)}", "X-Config-Labels": labels}
        if path in TRANSACTIONS:
            verb, name = TRANSACTIONS[path]
            response = client.put("/v1/txn", [{"KV": {"Verb": verb, "Key": f"dev/{app}/{name}"}}], headers=headers)
        else:
            response = client.get(path.format(app=app), headers=headers)
        client.close()
        return response

    return fetch


def decode_body(response):
    """With the values of Consul decoded."""
    values = re.findall(rb'"Value": ?"([^"]*)"', response.content)
    return (b"".join(map(base64.b64decode, values)) or response.content).decode()


def cache_misses(node):
    return node.metrics()["config_center_answer_cache_misses_total"]


def test_all_clients_share_a_response_until_a_source_changes(node, admin, app, publish, new_key, fetch):
    keys = [new_key(), new_key(), admin.token]
    publish("b=0", name="unrelated.properties")
    for value in ("first-value", "second-value"):
        publish(f"a={value}")
        before = cache_misses(node)
        for path in ALL:
            response = fetch(path, keys[0])
            assert value in decode_body(response) and response.headers["Content-Encoding"] == "gzip", path
        assert cache_misses(node) == before + len(RENDERED) + 1
        admin.publish(f"dev/{app}-other/default/{OWN}", value.encode())
        admin.publish(f"staging/{app}/default/{OWN}", value.encode())
        for key, path in itertools.product(keys, ALL):
            assert value in decode_body(fetch(path, key)), path
        publish(f"b={value}", name="unrelated.properties")
        for path in ALL:
            if "recurse" not in path:
                assert value in decode_body(fetch(path, keys[1])), path
        assert cache_misses(node) == before + len(RENDERED) + 1


def test_read_of_an_old_version_does_not_replace_the_published_answer(node, publish, new_key, fetch):
    key = new_key()
    publish("a=old-value")
    publish("a=new-value")
    fetch(RAW[0], key)
    assert "old-value" in decode_body(fetch(RAW[0] + "?release=1", key))
    before = cache_misses(node)
    assert "new-value" in decode_body(fetch(RAW[0], key))
    assert cache_misses(node) == before


def test_source_that_appears_or_is_deleted_changes_the_response(admin, app, publish, new_key, fetch):
    key = new_key()
    publish("spring.config.import=optional:more.properties")
    for exists in (False, True, False, True):
        if exists:
            publish("b=imported-value", name="more.properties")
        else:
            admin.delete(config_path(f"dev/{app}/default/more.properties"))
        for path in [*MERGING, DIRECTORY]:
            response = fetch(path, key)
            assert response.status == 200 and ("imported-value" in decode_body(response)) == exists, path
        assert ("more.properties" in decode_body(fetch("/v1/kv/dev/{app}/?keys", key))) == exists


def test_instances_with_the_same_gray_release_share_a_response(node, admin, app, publish, new_key, fetch):
    key = new_key()
    publish("a=main-value")
    content = f"{FILLER}a=gray-value\nspring.config.import=optional:more.properties\n"
    change = start_gray(admin, f"dev/{app}/default/{OWN}", content, labels=["blue"])

    def check(blue):
        for path in ALL:
            assert "main-value" in decode_body(fetch(path, key)) and blue in decode_body(fetch(path, key, "blue")), path

    check("gray-value")
    before = cache_misses(node)
    check("gray-value")
    assert cache_misses(node) == before
    publish("b=imported-value", name="more.properties")  # only the gray release imports it
    for path in MERGING:
        assert "imported-value" not in decode_body(fetch(path, key)), path
        assert "imported-value" in decode_body(fetch(path, key, "blue")), path
    stop(admin, change)
    check("main-value")


@pytest.mark.parametrize("encrypted", [False, True], ids=["secret config", "sealed value"])
def test_secrets_reach_only_callers_who_may_see_them_now(
    node, admin, app, publish, new_key, make_user, fetch, encrypted
):
    user, without_secrets = make_user("viewer", application=app), new_key(secrets=False)
    grpc = NacosGrpc(node.host, node.settings["protocols_nacos_grpc_port"], None)

    def sees(token):
        seen = {"hunter2" in decode_body(fetch(path, token)) for path in ALL}
        grpc.headers = {"accessToken": token}
        query = {"tenant": "dev", "group": app, "dataId": OWN}
        return seen | {"hunter2" in grpc.request("ConfigQueryRequest", query).get("content", "")}

    publish("password=hunter2")
    assert sees(user.token) == {True}
    if encrypted:
        value = admin.post(f"/v1/encrypt/dev/{app}", b"hunter2", expect=200).json()["encrypted"]
        publish(f"password={value}")
    else:
        publish("password=hunter2", secret="true")
    key = new_key()
    assert [sees(token) for token in (user.token, key, without_secrets, key)] == [{False}, {True}, {False}, {True}]
    assert {fetch(path, key).headers["Content-Encoding"] for path in ALL} == {None}

    grants, grant = f"/v1/users/{user.name}/grants", {"role": "admin", "application": app}
    admin.post(grants, grant, expect=200)
    assert sees(user.token) == {True}
    admin.send("DELETE", grants, grant, expect=200)
    assert sees(user.token) == {False}
    grpc.close()


@pytest.mark.parametrize("where", ["own config", "gray release", "shared config", "encrypted twice"])
def test_a_program_gets_the_plain_value_or_an_error(node, admin, app, publish, new_key, fetch, where):
    def encrypt(value, application=app):
        return admin.post(f"/v1/encrypt/dev/{application}", value, expect=200).json()["encrypted"]

    address, shared, paths = f"dev/{app}/default/{OWN}", f"dev/application/default/{OWN}", ALL
    publish("password=none")
    if where == "gray release":
        start_gray(admin, address, "password=" + encrypt("hunter2"), percent=100)
    elif where == "shared config":
        admin.publish(shared, "shared.password=" + encrypt("hunter2", "application"))
        paths = MERGING
    else:
        publish("password=" + encrypt(encrypt("hunter2") if where == "encrypted twice" else "hunter2"))
        paths = [*ALL, f"/v1/configs/{address}?release=2"]
    if where != "shared config":
        paths = [*paths, f"/v1/configs/{address}?after=0&wait=1s"]
    grpc = NacosGrpc(node.host, node.settings["protocols_nacos_grpc_port"], None)
    # The first access key fills the caches.
    for token, is_served in ((new_key(), where != "encrypted twice"), (new_key(secrets=False), False)):
        snapshot = Client(node, token).post(f"/v1/merged/dev/{app}/default", {})
        for path, response in [("snapshot", snapshot), *((path, fetch(path, token)) for path in paths)]:
            assert (response.status == 200) == ("hunter2" in decode_body(response)) == is_served, (path, response)
            assert response.status in (200, 403, 409) and not re.search(r"SEALED\(\w", decode_body(response)), path
        if where != "shared config":
            grpc.headers = {"accessToken": token}
            reply = grpc.request("ConfigQueryRequest", {"tenant": "dev", "group": app, "dataId": OWN})
            assert "hunter2" in reply["content"] if is_served else reply["errorCode"] == 403
    grpc.close()
    if where == "shared config":
        admin.delete(config_path(shared), expect=200)


@pytest.mark.parametrize("encrypted", [False, True], ids=["secret config", "sealed value"])
def test_each_reveal_from_a_shared_response_is_audited(admin, app, publish, new_key, make_user, fetch, encrypted):
    if encrypted:
        publish("password=" + admin.post(f"/v1/encrypt/dev/{app}", b"hunter2", expect=200).json()["encrypted"])
    else:
        publish("password=hunter2", secret="true")
    user, key = make_user("admin", application=app), new_key()
    requests = set()
    for path in RENDERED:
        fetch(path, key)
        response = fetch(path, user.token)
        assert "hunter2" in decode_body(response), path
        requests.add(response.headers["X-Request-Id"])

    def reveals():
        return admin.items("/v1/audit", action="config.reveal", actor=user.name)

    wait_until(lambda: sum(record.get("count", 1) for record in reveals()) >= len(requests), "all are recorded")


def test_one_response_is_made_for_all_woken_clients(node, publish, new_key, fetch):
    key = new_key()
    for number in range(20):
        index = publish("a=old-value", name=f"{number}.properties")["revision"]
    waiting = [BackgroundCall(lambda n=n: fetch(f"{DIRECTORY}&index={index}&wait={60 + n}s", key)) for n in range(20)]
    wait_for_watchers(node, len(waiting))
    before = cache_misses(node)
    publish("a=new-value", name="0.properties")
    assert all("new-value" in decode_body(client.result()) for client in waiting)
    assert cache_misses(node) == before + 1


def test_watchers_share_a_list_of_changes_only_if_they_may_see_the_same(node, admin, app, publish, new_key):
    for number in range(5):
        publish("a=1", name=f"{number}.properties", secret="true" if number == 4 else "false")

    def checksums(token):
        response = Client(node, token).post("/v1/watch", {"items": [{"prefix": f"dev/{app}/"}]}, expect=200)
        return [bool(change.get("md5")) for change in response.json()["changes"]]

    keys, without_secrets, before = [new_key(), new_key()], new_key(secrets=False), cache_misses(node)
    assert checksums(keys[0]) == checksums(keys[1]) == [True] * 5
    assert cache_misses(node) == before + 1
    assert checksums(without_secrets) == [True] * 4 + [False]
