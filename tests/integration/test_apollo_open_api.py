"""Apollo's Open API as pipelines use it. The real client runs in test_protocol_clients.py."""

import base64
import concurrent.futures

import pytest

from harness.accounts import make_key
from harness.client import Client, config, draft
from harness.errors import has_reason


class Namespace:
    """The requests for one namespace, with a token as Apollo's clients send it."""

    def __init__(self, node, token, app, name="application", environment="DEV", cluster="default"):
        self.http, self.token = Client(node, checked=False), token
        self.environment = f"/openapi/v1/envs/{environment}"
        self.all = f"{self.environment}/apps/{app}/clusters/{cluster}/namespaces"
        self.path = f"{self.all}/{name}"

    def send(self, method, path, body=None, expect=200, **query):
        headers = {"Authorization": self.token}
        answer = self.http.send(method, path, body, query=query, headers=headers, expect=expect)
        return answer.json() if answer.body else None

    def ask(self, method, path, body=None, expect=200, **query):
        return self.send(method, self.path + path, body, expect, **query)

    def set(self, key, value, expect=200):
        return self.ask("PUT", f"/items/{key}", {"key": key, "value": value}, expect, createIfNotExists="true")

    def items(self):
        return {item["key"]: item["value"] for item in self.ask("GET", "")["items"]}

    def release(self, expect=200, **more):
        return self.ask("POST", "/releases", {"releaseTitle": "A title", "releasedBy": "apollo", **more}, expect)

    def roll_back(self, release, expect=200):
        return self.send("PUT", f"{self.environment}/releases/{release}/rollback", "null", expect, operator="apollo")


@pytest.fixture
def namespace(node, admin, app):
    """namespace(NAME, …) → that namespace of the application, for its pipeline."""
    token = make_key(admin, app, role="publisher")["key"]
    return lambda *where, **more: Namespace(node, token, app, *where, **more)


@pytest.fixture
def key(app):
    return f"dev/{app}/default/application.properties"


def test_items_are_a_draft_until_they_are_released(admin, namespace, key):
    admin.publish(key, "# the pool\nsize = 1\nold=1\n")
    one = namespace()
    assert one.ask("POST", "/items", {"key": "名字", "value": "a\nb"})["value"] == "a\nb"
    one.ask("PUT", "/items/size", {"key": "size", "value": 2})
    one.ask("DELETE", "/items/old", operator="apollo")
    assert one.ask("GET", "/items/size")["value"] == "2"
    assert one.ask("GET", "/releases/latest")["configurations"] == {"size": "1", "old": "1"}

    release = one.release(releaseComment="More")
    assert (release["name"], release["comment"]) == ("A title", "More")
    assert release["configurations"] == {"size": "2", "名字": "a\nb"}
    assert one.ask("GET", "/releases/latest") == release
    assert admin.read(key).text == "# the pool\nsize = 2\n名字=a\\nb\n"
    admin.get(draft(key), expect=404)
    [record] = admin.items("/v1/audit", action="config.publish", target=key, actor=release["dataChangeCreatedBy"])
    assert record["actor"].startswith("key:ck_")


def test_first_item_creates_the_namespace_in_its_own_cluster(admin, namespace, app, key):
    admin.publish(key, "a=1\n")
    one = namespace(cluster="beijing")
    one.ask("GET", "", expect=404)
    assert one.ask("GET", "/releases/latest") is None
    assert "create an item first" in one.release(expect=404)["message"]
    one.set("b", "2")
    one.release()
    assert admin.read(f"dev/{app}/beijing/application.properties").text == "b=2\n"
    assert admin.read(key).text == "a=1\n"


def test_wrong_requests_change_nothing(admin, namespace, key):
    admin.publish(key, "a=1\n")
    one = namespace()
    for method, path, body, status in (
        ("POST", "/items", {"key": "a", "value": "2"}, 400),
        ("POST", "/items", {"key": "b"}, 400),
        ("POST", "/items", "{", 400),
        ("PUT", "/items/a", {"key": "b", "value": "2"}, 400),
        ("PUT", "/items/b", {"key": "b", "value": "2"}, 404),
        ("DELETE", "/items/b", None, 404),
        ("GET", "/items/b", None, 404),
        ("GET", "/encodedItems/!", None, 400),
        ("POST", "/releases", {}, 400),
    ):
        one.ask(method, path, body, status)
    assert "no environment" in namespace(environment="FAT").set("a", "2", expect=400)["message"]
    admin.get(draft(key), expect=404)


def test_keys_with_slashes_are_encoded_and_items_have_pages(admin, namespace, key):
    admin.publish(key, "a=1\nb=2\n/c/d?=3\n")
    one = namespace()
    assert one.ask("GET", "/encodedItems/" + base64.b64encode(b"/c/d?").decode())["value"] == "3"
    pages = [one.ask("GET", "/items", page=page, size=2) for page in range(3)]
    assert [[item["key"] for item in page["content"]] for page in pages] == [["a", "b"], ["/c/d?"], []]
    assert pages[0]["total"] == 3


def test_changes_the_config_that_clients_read(admin, namespace, app):
    folder = f"prod/{app}/default/"
    admin.publish(folder + "application.yaml", "pool:\n  size: 1 # few\n")
    flat, text = namespace(environment="PRO"), namespace("rules.json", environment="PRO")
    flat.set("pool.size", "2")
    flat.release()
    assert admin.read(folder + "application.yaml").text == "pool:\n  size: 2 # few\n"
    text.set("content", '{"long": "%s"}' % ("x" * 200_000))
    listed = text.send("GET", text.all)
    assert [(each["namespaceName"], each["format"], each["items"][0]["key"]) for each in listed] == [
        ("application.yaml", "yaml", "content"),
        ("rules.json", "json", "content"),
    ]


def test_concurrent_changes_of_items_are_all_kept(namespace):
    one = namespace()
    with concurrent.futures.ThreadPoolExecutor(4) as threads:
        list(threads.map(lambda number: one.set(f"k{number}", "v"), range(8)))
    assert one.items() == {f"k{number}": "v" for number in range(8)}


def test_release_does_not_undo_a_publish_since_the_first_change(admin, namespace, key):
    admin.publish(key, "a=1\n")
    one = namespace()
    one.set("b", "2")
    admin.publish(key, "a=hotfix\n")
    one.set("c", "3")
    assert has_reason(one.release(expect=412)["message"], "draft_base_changed")
    assert admin.read(key).text == "a=hotfix\n"


def test_rollback_undoes_only_its_own_release(admin, namespace, key):
    one = namespace()
    one.set("a", "1")
    first = one.release()["id"]
    one.roll_back(first, expect=400)
    one.set("a", "2")
    second = one.release()["id"]
    one.roll_back(second)
    assert admin.read(key).text == "a=1\n"
    one.roll_back(second, expect=412)
    one.roll_back(one.ask("GET", "/releases/latest")["id"], expect=400)

    one.set("a", "3")
    one.release()
    one.roll_back(one.release()["id"])
    one.set("a", "3")
    one.roll_back(one.release()["id"])
    assert admin.read(key).text == "a=3\n", "a release without changes has its own ID"


def test_roles_apply(node, admin, namespace, app, key):
    admin.publish(key, "a=1\n")
    reader = Namespace(node, make_key(admin, app)["key"], app)
    developer = Namespace(node, make_key(admin, app, role="developer")["key"], app)
    assert reader.ask("GET", "/releases/latest")["configurations"] == {"a": "1"}
    reader.ask("GET", "/items", expect=403)
    reader.set("a", "2", expect=403)
    developer.set("a", "2")
    developer.release(expect=403)
    released = namespace().release()
    assert released["configurations"] == {"a": "2"}
    developer.roll_back(released["id"], expect=403)
    Namespace(node, "", app).ask("GET", "/releases/latest", expect=401)


def test_approvals_freeze_times_and_schemas_apply(node, admin, namespace, app):
    path, key = f"/v1/environments/{app}", f"{app}/{app}/default/application.properties"
    admin.put(path, {}, expect=201)
    admin.publish(key, "a=1\n")
    second = admin.publish(key, "a=2\n")["revision"]
    admin.put("/v1/schemas/" + key, {"properties": {"a": {"type": "integer"}}}, expect=201)
    one = namespace(environment=app)
    one.set("a", "text")
    assert "must be an integer" in one.release(expect=400)["message"]
    one.set("a", "3")
    freeze = {"from": "2026-01-01T00:00:00Z", "until": "2096-01-01T00:00:00Z"}
    for rules, reason in (
        ({"approvals": 1}, "change_request_required"),
        ({"approvals": 0, "freezes": [freeze]}, "environment_frozen"),
    ):
        admin.put(path, rules, expect=200)
        assert has_reason(one.release(expect=403)["message"], reason)
        assert has_reason(one.roll_back(second, expect=403)["message"], reason)
        one.release(expect=403, isEmergencyPublish=True)
    assert admin.read(key).text == "a=2\n"
    Namespace(node, admin.token, app, environment=app).release(isEmergencyPublish=True)
    assert admin.read(key).text == "a=3\n"


def test_pipeline_cannot_see_or_take_over_a_secret_config(node, admin, namespace, app, key):
    admin.publish(key, "password=hunter2\n", secret="true")
    one, of_admin = namespace(), Namespace(node, admin.token, app)
    for _ in ("without a draft", "with the draft of another"):
        one.set("a", "1", expect=403)
        for path in ("", "/items", "/items/password", "/items/absent", "/releases/latest"):
            one.ask("GET", path, expect=403)
        assert "items" not in one.send("GET", one.all)[0]
        of_admin.set("b", "2")
    assert "configurations" not in one.release()
    assert of_admin.items() == {"password": "hunter2", "b": "2"}
    assert Client(node, one.token).get(config(key)).text == "***"


def test_encrypted_values_stay_encrypted(node, admin, namespace, app, key):
    sealed = admin.post(f"/v1/encrypt/dev/{app}", "hunter2", expect=200).json()["encrypted"]
    admin.publish(key, f"password={sealed}\n")
    for one in (namespace(), Namespace(node, admin.token, app)):
        one.set("a", "1")
        assert one.release()["configurations"] == {"password": sealed, "a": "1"}
    namespace().set("password", "in clear")
    namespace().release(expect=400)


def test_other_requests_are_told_what_to_use(namespace, app):
    one = namespace()
    for method, path in (("POST", f"/openapi/v1/apps/{app}/appnamespaces"), ("GET", one.path + "/branches")):
        assert "config-center app" in one.send(method, path, expect=400)["message"]


def test_names_and_keys_are_found_in_other_capitals(node, admin, app):
    key = f"dev/{app}/SHAJQ/Limits.properties"
    admin.publish(key, "pool=1\n")
    one = Namespace(node, make_key(admin, app, role="publisher")["key"], app.upper(), "limits", cluster="shajq")
    one.set("POOL", "2")
    assert one.ask("GET", "/items/Pool")["key"] == "pool"
    one.release()
    assert admin.read(key).text == "pool=2\n"


def test_each_cluster_has_all_namespaces_of_its_application(admin, namespace, app, key):
    admin.publish(key, "a=1\n")
    admin.publish(f"dev/{app}/north/limits.properties", "b=1\n")
    one = namespace("limits")
    assert one.items() == {}
    assert [each["namespaceName"] for each in one.send("GET", one.all)] == ["application", "limits"]
    assert one.release()["configurations"] == {}
    namespace("limits", cluster="nroth").ask("GET", "", expect=404)
    namespace("limist").ask("GET", "", expect=404)


def test_an_item_of_a_public_namespace_does_not_become_an_override_by_mistake(admin, namespace, app, key):
    admin.publish(key, "a=1\n")
    admin.publish(f"dev/application/default/{app}.properties", "host=r1\n")
    one = namespace(app)
    assert "appId application" in one.set("host", "r2", expect=400)["message"]
    admin.publish(f"dev/{app}/default/{app}.properties", "port=1\n")
    one.set("host", "r2")
    assert one.ask("GET", "")["isPublic"]
