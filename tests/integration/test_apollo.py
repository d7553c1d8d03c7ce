"""Apollo's protocol as its clients use it. Real clients run in test_protocol_clients.py."""

import json
import threading
import time
import urllib.parse

import pytest

from harness.apollo import signature
from harness.client import Client, log_in
from harness.node import TIMEOUT_FACTOR, Node, free_port, wait_until


class Apollo:
    """A client of Apollo without credentials, or one that signs with `secret`; `signs` chooses how."""

    def __init__(self, node, secret=None, signs=lambda target: target, base="/apollo/dev", port=None):
        self.http = Client(node, validate=False)
        if port is not None:
            self.http.node = type("Port", (), {"host": node.host, "port": port})
        self.secret, self.signs, self.base = secret, signs, base

    def get(self, path, expect=200, headers=None, **query):
        target = self.base + path + ("?" + urllib.parse.urlencode(query, quote_via=urllib.parse.quote) if query else "")
        headers = dict(headers or {})
        if self.secret is not None:
            headers = {**signature(self.secret, self.signs(target)), **headers}
        return self.http.send("GET", target, headers=headers, expect=expect)

    def configs(self, app, namespace="application", cluster="default", expect=200, **query):
        return self.get(f"/configs/{app}/{cluster}/{namespace}", expect, **query)

    def keys(self, *where, **query):
        return self.configs(*where, **query).json()["configurations"]

    def poll(self, app, ids, expect=200, **query):
        notifications = [{"namespaceName": name, "notificationId": id} for name, id in ids.items()]
        return self.get("/notifications/v2", expect, appId=app, notifications=json.dumps(notifications), **query)


def parse_revisions(response):
    """Those in its release key, such as r127-5d41402a+r90-7c3e11f0."""
    return [int(part[1:].split("-")[0]) for part in response["releaseKey"].split("+")]


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    """Clients of Apollo have no credentials, unless their application has an access key."""
    node = Node(tmp_path_factory.mktemp("apollo"), security_anonymous_read="true").start()
    yield node
    node.stop()
    node.check_log()


@pytest.fixture
def apollo(node):
    return Apollo(node)


@pytest.fixture
def publish(admin, app):
    """publish("application.properties", "a=1") → its revision."""

    def do(name, content, cluster="default", of=app):
        return admin.publish(f"dev/{of}/{cluster}/{name}", content)["revision"]

    return do


def run_in_background(call):
    responses = []
    thread = threading.Thread(target=lambda: responses.append(call()), daemon=True)
    thread.start()

    def result():
        thread.join(60 * TIMEOUT_FACTOR)
        assert responses, "no answer"
        return responses[0]

    return result


def wait_for_watchers(node, number):
    wait_until(lambda: node.metrics()["config_center_watchers"] == number, f"{number} polls wait")


# --- the meta server ---


def test_meta_server_returns_the_address_that_the_client_used(node, apollo):
    services = apollo.get("/services/config", headers={"Host": "config.example:80"}).json()
    assert services == [
        {
            "appName": "apollo-configservice",
            "instanceId": "config.example:80",
            "homepageUrl": "http://config.example:80/apollo/dev/",
        }
    ]
    tls = apollo.get("/services/config", headers={"Host": "c", "X-Forwarded-Proto": "https"}, appId="a", ip="10.0.0.1")
    assert tls.json()[0]["homepageUrl"] == "https://c/apollo/dev/"
    assert apollo.get("/services/admin").json() == apollo.get("/services/meta").json() == []


def test_accepts_a_trailing_slash_in_the_address(node, publish, app):
    publish("application.properties", "a=1\n")
    apollo = Apollo(node, base="/apollo/dev/")
    assert apollo.get("/services/config").json()[0]["homepageUrl"].endswith("/apollo/dev/")
    assert apollo.keys(app) == {"a": "1"}
    assert apollo.poll(app, {"application": -1}).status == 200


# --- reading ---


def test_namespace_is_a_config_without_its_extension(apollo, publish, app):
    revision = publish("application.properties", "greeting=你好, world\nempty=\n")
    response = apollo.configs(app, ip="10.0.0.1", label="", messages="")
    assert response.headers["Content-Type"] == "application/json"
    assert parse_revisions(response.json()) == [revision]
    assert response.json() == {
        "appId": app,
        "cluster": "default",
        "namespaceName": "application",
        "configurations": {"greeting": "你好, world", "empty": ""},
        "releaseKey": response.json()["releaseKey"],
    }
    requested = apollo.configs(app, "Application.properties", headers={"Accept": "text/html, */*; q=0.2"})
    assert requested.json()["namespaceName"] == "Application.properties", "letter for letter"
    assert requested.json()["configurations"]["empty"] == ""
    apollo.configs(app, "other", expect=404)


def test_reads_other_formats_as_keys_or_text(apollo, publish, app):
    text = "server:\r\n  port: 0x10\nhosts: [a, b]\n# 注释\n"
    publish("rules.yaml", text)
    assert apollo.keys(app, "rules") == {"server.port": "16", "hosts[0]": "a", "hosts[1]": "b"}
    for name in ("rules.yaml", "Rules.YAML"):
        assert apollo.keys(app, name) == {"content": text}, "byte for byte"
    publish("rules.properties", "from=properties\n")
    assert apollo.keys(app, "rules") == {"from": "properties"}
    publish("limits.json", '{"a": 1}')
    assert apollo.keys(app, "limits.json") == {"content": '{"a": 1}'}
    publish("x.xml", "<a/>")
    assert apollo.keys(app, "x.xml") == {"content": "<a/>"}
    publish("notes.txt", "a=1")
    assert apollo.keys(app, "notes.txt") == {"content": "a=1"}
    apollo.configs(app, "notes", expect=404)


def test_cluster_falls_back_to_its_data_center_and_to_default(apollo, publish, app):
    publish("application.properties", "from=default\n")
    assert apollo.configs(app, cluster="north").json()["cluster"] == "default"
    publish("application.properties", "from=east\n", cluster="east")
    assert apollo.keys(app, cluster="north") == {"from": "default"}
    assert apollo.keys(app, cluster="north", dataCenter="east") == {"from": "east"}
    publish("application.properties", "from=north\n", cluster="north")
    response = apollo.configs(app, cluster="north", dataCenter="east").json()
    assert (response["cluster"], response["configurations"]) == ("north", {"from": "north"})


def test_known_release_key_returns_304(apollo, publish, app):
    publish("application.properties", "a=1\n")
    key = apollo.configs(app).json()["releaseKey"]
    known = apollo.configs(app, expect=304, releaseKey=key)
    assert known.body == b""
    publish("application.properties", "a=2\n")
    assert apollo.configs(app, releaseKey=key).json()["configurations"] == {"a": "2"}


def test_merges_public_namespaces_below_own_keys(apollo, publish, app):
    name = f"{app}.common"
    shared = publish(f"{name}.properties", "a=shared\nb=shared\n", of="application")
    assert parse_revisions(apollo.configs(app, name).json()) == [shared]
    own = publish(f"{name}.yaml", "b: own\nc: own\n")
    response = apollo.configs(app, name).json()
    assert response["configurations"] == {"a": "shared", "b": "own", "c": "own"}
    assert parse_revisions(response) == [own, shared]
    apollo.configs(app, name, expect=304, releaseKey=response["releaseKey"])
    again = publish(f"{name}.properties", "a=new\n", of="application")
    response = apollo.configs(app, name, releaseKey=response["releaseKey"]).json()
    assert (response["configurations"], parse_revisions(response)) == (
        {"a": "new", "b": "own", "c": "own"},
        [own, again],
    )

    publish(f"{name}.json", "{}", of="application")
    assert apollo.keys(app, f"{name}.json") == {"content": "{}"}
    publish(f"{name}.json", "[]")
    assert apollo.keys(app, f"{name}.json") == {"content": "[]"}, "a text of its own hides the public one"


def test_never_merges_the_namespace_application(apollo, publish, app):
    publish("application.properties", "secret=of all\n", of="application")
    apollo.configs(app, expect=404)


def test_client_without_an_application_reads_public_namespaces(apollo, publish, app):
    publish(f"{app}.public.properties", "public=1\n", of="application")
    publish(f"{app}.public.properties", "own=1\n")
    assert apollo.keys("ApolloNoAppIdPlaceHolder", f"{app}.public") == {"public": "1"}


def test_config_files_have_three_forms(apollo, publish, app):
    publish("application.properties", "# 注释\na\\ b=x\\ny: z\n中=文\n")
    publish("rules.yaml", "a: 1\n")

    def file(form, namespace="application"):
        response = apollo.http.get(f"/apollo/dev/configfiles{form}/{app}/default/{namespace}?&ip=10.0.0.1", expect=200)
        return response.headers["Content-Type"].split(";")[0], response.text

    assert file("/json") == ("application/json", '{"a b":"x\\ny: z","中":"文"}')
    assert file("") == ("text/plain", "a\\ b=x\\ny\\: z\n中=文\n")
    assert file("/raw") == file("")
    assert file("/json", "rules.yaml") == ("application/json", '{"content":"a: 1\\n"}')
    assert file("", "rules.yaml") == ("text/plain", "content=a\\: 1\\n\n")
    assert file("/raw", "rules.yaml") == ("application/yaml", "a: 1\n")
    apollo.get(f"/configfiles/json/{app}/default/none", expect=404)


def test_errors_match_spring_boot(apollo, app):
    error = apollo.configs(app, "none", expect=404).json()
    assert (error["status"], error["error"], error["path"]) == (
        404,
        "Not Found",
        f"/apollo/dev/configs/{app}/default/none",
    )


def test_slash_in_a_name_does_not_reach_another_application(apollo, admin, app):
    admin.publish(f"dev/{app}/inner/default/application.properties", "secret=1\n")
    apollo.get("/configs/inner/default/application", expect=404)
    apollo.http.get(f"/apollo/dev%2F{app}/configs/inner/default/application", expect=400)
    apollo.http.get(f"/apollo/dev/configs/{app}%2Finner/default/application", expect=400)


# --- waiting for changes ---


def test_poll_without_an_id_gets_a_response_immediately(apollo, publish, app):
    revision = publish("application.properties", "a=1\n")
    notifications = apollo.poll(app, {"application": -1, "none": -1}, cluster="north").json()
    label = f"{app}+default+application"
    assert notifications == [
        {"namespaceName": "application", "notificationId": revision, "messages": {"details": {label: revision}}}
    ]
    one = apollo.get(
        "/notifications", appId=app, cluster="default", namespace="application.properties", notificationId=-1
    )
    assert (one.json()["namespaceName"], one.json()["notificationId"]) == ("application", revision)


def test_client_that_ignores_its_first_response_gets_a_second(apollo, publish, app):
    """ctrip-apollo, which starts with the ID 0, would miss a release between its first read and its first poll."""
    revision = publish("application.properties", "a=1\n")
    first = apollo.poll(app, {"application": 0}).json()[0]["notificationId"]
    assert 0 < first < revision
    assert apollo.poll(app, {"application": first}).json()[0]["notificationId"] == revision


def test_publish_answers_waiting_polls(node, apollo, publish, app):
    seen = publish("application.properties", "a=1\n")
    public = f"{app}.common"
    ids = {"application": seen, public: -1, "rules.yaml": -1}
    for name, cluster, of, reported in [
        ("application.yaml", "default", app, "application"),
        ("rules.yaml", "north", app, "rules.yaml"),
        (f"{public}.properties", "default", "application", public),
    ]:
        waiting = run_in_background(lambda: Apollo(node).poll(app, ids, cluster="north"))
        wait_for_watchers(node, 1)
        publish("application.old.properties", f"a={name}\n")  # begins like a namespace, and is another
        content = "a: 1\n" if name.endswith("yaml") else "a=1\n"
        ids[reported] = publish(name, content, cluster=cluster, of=of)
        assert [(item["namespaceName"], item["notificationId"]) for item in waiting().json()] == [
            (reported, ids[reported])
        ]


def test_a_listener_misses_nothing(node, apollo, publish, app):
    """Each notification is followed by a read, as clients do it, during publishes."""
    seen, value = publish("application.properties", "n=0\n"), 0
    done = run_in_background(lambda: [publish("application.properties", f"n={i}\n") for i in range(1, 51)])
    while value < 50:
        notifications = apollo.poll(app, {"application": seen}).json()[0]
        assert notifications["notificationId"] > seen
        seen = notifications["notificationId"]
        now = int(apollo.keys(app, messages=json.dumps(notifications["messages"]), releaseKey="r1")["n"])
        assert now >= value, "never back"
        value = now
    done()


def test_deletion_notifies_clients_that_had_the_config(apollo, admin, publish, app):
    seen = publish("application.properties", "a=1\n")
    deleted = admin.delete(f"/v1/configs/dev/{app}/default/application.properties", expect=200).json()["revision"]
    assert apollo.poll(app, {"application": seen}).json()[0]["notificationId"] == deleted
    publish("other.properties", "a=1\n")
    names = [item["namespaceName"] for item in apollo.poll(app, {"application": -1, "other": -1}).json()]
    assert names == ["other"], "some clients take the 404 that would follow for a dead server"


def test_replaces_notification_ids_of_another_server(apollo, publish, app):
    revision = publish("application.properties", "a=1\n")
    assert apollo.poll(app, {"application": 2**50}).json()[0]["notificationId"] == revision
    old = json.dumps({"details": {f"{app}+default+application": 2**50}})
    assert apollo.keys(app, messages=old, releaseKey="20200101-x") == {"a": "1"}


def test_rejects_an_invalid_poll(apollo, app):
    for notifications in ("", "x", "{}", "[]", '[{"notificationId":1}]', "[1]"):
        assert (
            apollo.get("/notifications/v2", appId=app, notifications=notifications, expect=400).json()["status"] == 400
        )
    apollo.get("/notifications/v2", notifications='[{"namespaceName":"application"}]', expect=400)


def test_stopping_node_answers_304(make_node):
    node = make_node(security_anonymous_read="true")
    seen = log_in(node).publish("dev/shop/default/application.properties", "a=1\n")["revision"]
    waiting = run_in_background(lambda: Apollo(node).poll("shop", {"application": seen}, expect=304))
    wait_for_watchers(node, 1)
    node.stop()
    assert waiting().body == b""


def test_frequent_polls_are_not_answered_with_an_error(make_node):
    """An error would delay the notifications of clients for up to two minutes."""
    node = make_node(security_anonymous_read="true")
    log_in(node).publish("dev/shop/default/application.properties", "a=1\n")
    node.restart(limits_requests_per_address=1)
    statuses = {
        result().status
        for result in [
            run_in_background(lambda: Apollo(node).poll("shop", {"application": -1}, expect=(200, 304)))
            for _ in range(10)
        ]
    }
    assert statuses == {200, 304}


# --- access keys ---


@pytest.fixture
def secret(admin, publish, app):
    publish("application.properties", "a=1\n")
    return admin.post("/v1/keys", {"application": app, "environment": "dev"}, expect=201).json()["key"]


def without_base(target):
    return target.removeprefix("/apollo/dev")


def decode(target):
    path, _, query = target.partition("?")
    return urllib.parse.unquote(path) + ("?" + query if query else "")


def test_ignores_signatures_without_an_access_key(node, publish, app):
    publish("application.properties", "a=1\n")
    assert Apollo(node, secret="").keys(app) == {"a": "1"}, "some clients always sign"


@pytest.mark.parametrize(
    "signs", [lambda target: target, without_base, decode, lambda target: decode(without_base(target))]
)
def test_accepts_signatures_of_different_clients(node, publish, secret, app, signs):
    publish("订单.properties", "b=1\n")
    client = Apollo(node, secret, signs)
    assert client.keys(app, urllib.parse.quote("订单"), ip="10.0.0.1", label="a b") == {"b": "1"}
    assert client.poll(app, {"application": -1}).status == 200
    assert client.get(f"/configfiles/json/{app}/default/application").json() == {"a": "1"}


def test_application_with_an_access_key_rejects_others(node, admin, secret, app):
    target = f"/apollo/dev/configs/{app}/default/application"
    for client in (Apollo(node), Apollo(node, "wrong"), Apollo(node, secret, lambda _: "/other")):
        assert "apollo.access-key.secret" in client.configs(app, expect=401).json()["message"]
        client.poll(app, {"application": -1}, expect=401)
        client.get(f"/configfiles/{app}/default/application", expect=401)
        client.get("/services/config")
    for late in (-61, 120):  # the request may arrive seconds later
        Apollo(node).configs(app, expect=401, headers=signature(secret, target, time.time() + late))
    wait_until(
        lambda: any(app in record["message"] for record in admin.items("/v1/audit", action="authenticate")),
        "it is audited",
    )


def test_access_key_is_required_only_in_its_environment(node, admin, secret, app):
    admin.publish(f"prod/{app}/default/application.properties", "a=2\n")
    Apollo(node).configs(app, expect=401)
    assert Apollo(node, base="/apollo/prod").keys(app) == {"a": "2"}


def test_revoked_key_cannot_sign(node, admin, secret, app):
    second = admin.post("/v1/keys", {"application": app}, expect=201).json()
    assert Apollo(node, second["key"]).keys(app) == {"a": "1"}, "any key of the application will do"
    admin.delete(f"/v1/keys/{second['id']}", expect=200)
    Apollo(node, second["key"]).configs(app, expect=401)
    assert Apollo(node, secret).keys(app) == {"a": "1"}


def test_access_key_works_without_anonymous_reads(make_node):
    node = make_node()
    admin = log_in(node)
    admin.publish("dev/shop/default/application.properties", "a=1\n")
    admin.publish("dev/application/default/TEST.common.properties", "b=1\n")
    Apollo(node).configs("shop", expect=401)
    key = admin.post("/v1/keys", {"application": "shop", "environment": "dev"}, expect=201).json()["key"]
    assert Apollo(node, key).keys("shop") == {"a": "1"}
    assert Apollo(node, key).keys("shop", "TEST.common") == {"b": "1"}, "the shared application is open to all keys"
    bearer = Apollo(node).configs("shop", headers={"Authorization": f"Bearer {key}"})
    assert bearer.json()["configurations"] == {"a": "1"}


def test_key_for_several_applications_or_an_environment_signs_for_each(node, admin, publish, app):
    publish("application.properties", "a=1\n")
    admin.publish(f"dev/{app}/default/db.properties", "password=1\n", secret="true")
    whole = admin.post("/v1/keys", {"environment": "dev", "role": "viewer"}, expect=201).json()
    assert Apollo(node, whole["key"]).keys(app, "db") == {"password": "1"}
    assert Apollo(node).keys(app) == {"a": "1"}, "a key that names no application locks no client out"
    admin.delete(f"/v1/keys/{whole['id']}", expect=200)

    several = admin.post("/v1/keys", {"applications": [f"{app}-other", app], "secrets": False}, expect=201).json()
    assert Apollo(node, several["key"]).keys(app) == {"a": "1"}
    assert "--no-secrets" in Apollo(node, several["key"]).configs(app, "db", expect=403).json()["message"]
    Apollo(node).configs(app, expect=401)


# --- settings ---


def test_serves_one_environment_at_the_root_of_a_port(make_node):
    port = free_port()
    node = make_node(protocols_apollo_port=port, protocols_apollo_environment="dev", security_anonymous_read="true")
    admin = log_in(node)
    seen = admin.publish("dev/shop/default/application.properties", "a=1\n")["revision"]
    apollo = Apollo(node, base="", port=port)
    assert apollo.get("/services/config").json()[0]["homepageUrl"] == f"http://127.0.0.1:{port}/"
    assert apollo.keys("shop") == {"a": "1"}
    waiting = run_in_background(lambda: Apollo(node, base="", port=port).poll("shop", {"application": seen}))
    wait_for_watchers(node, 1)
    admin.publish("dev/shop/default/application.properties", "a=2\n")
    assert waiting().status == 200
    key = admin.post("/v1/keys", {"application": "shop"}, expect=201).json()["key"]
    assert Apollo(node, key, base="", port=port).keys("shop") == {"a": "2"}
    apollo.http.get("/v1/configs/dev/shop/default/application.properties", expect=404)


def test_can_be_disabled(make_node):
    node = make_node(protocols_apollo="false")
    Apollo(node).get("/services/config", expect=404)
