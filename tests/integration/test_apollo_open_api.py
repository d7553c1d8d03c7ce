"""Apollo's Open API as pipelines use it. The real client runs in test_protocol_clients.py."""

import base64
import concurrent.futures

import pytest

from harness.accounts import make_key
from harness.client import Client, config_path, draft_path
from harness.errors import has_reason


class Namespace:
    """The requests for one namespace, with a token as Apollo's clients send it."""

    def __init__(self, node, token, app, name="application", environment="DEV", cluster="default"):
        self.http, self.token = Client(node, validate=False), token
        self.environment = f"/openapi/v1/envs/{environment}"
        self.all = f"{self.environment}/apps/{app}/clusters/{cluster}/namespaces"
        self.path = f"{self.all}/{name}"

    def send(self, method, path, body=None, expect=200, **query):
        headers = {"Authorization": self.token}
        response = self.http.send(method, path, body, query=query, headers=headers, expect=expect)
        return response.json() if response.body else None

    def fetch(self, method, path, body=None, expect=200, **query):
        return self.send(method, self.path + path, body, expect, **query)

    def set(self, key, value, expect=200):
        return self.fetch("PUT", f"/items/{key}", {"key": key, "value": value}, expect, createIfNotExists="true")

    def items(self):
        return {item["key"]: item["value"] for item in self.fetch("GET", "")["items"]}

    def release(self, expect=200, **kwargs):
        return self.fetch("POST", "/releases", {"releaseTitle": "A title", "releasedBy": "apollo", **kwargs}, expect)

    def roll_back(self, release, expect=200):
        return self.send("PUT", f"{self.environment}/releases/{release}/rollback", "null", expect, operator="apollo")


@pytest.fixture
def namespace(node, admin, app):
    """namespace(NAME, …) → that namespace of the application, for its pipeline."""
    token = make_key(admin, app, role="publisher")["key"]
    return lambda *where, **kwargs: Namespace(node, token, app, *where, **kwargs)


@pytest.fixture
def address(app):
    return f"dev/{app}/default/application.properties"


def test_items_are_a_draft_until_they_are_released(admin, namespace, address):
    admin.publish(address, "# the pool\nsize = 1\nold=1\n")
    client = namespace()
    assert client.fetch("POST", "/items", {"key": "名字", "value": "a\nb"})["value"] == "a\nb"
    client.fetch("PUT", "/items/size", {"key": "size", "value": 2})
    client.fetch("DELETE", "/items/old", operator="apollo")
    assert client.fetch("GET", "/items/size")["value"] == "2"
    assert client.fetch("GET", "/releases/latest")["configurations"] == {"size": "1", "old": "1"}

    release = client.release(releaseComment="More")
    assert (release["name"], release["comment"]) == ("A title", "More")
    assert release["configurations"] == {"size": "2", "名字": "a\nb"}
    assert client.fetch("GET", "/releases/latest") == release
    assert admin.read(address).text == "# the pool\nsize = 2\n名字=a\\nb\n"
    admin.get(draft_path(address), expect=404)
    [record] = admin.items("/v1/audit", action="config.publish", target=address, actor=release["dataChangeCreatedBy"])
    assert record["actor"].startswith("key:ck_")


def test_first_item_creates_its_namespace_but_no_cluster(admin, cli, namespace, app, address):
    admin.publish(address, "a=1\n")
    client = namespace(cluster="beijing")
    refusal = client.send("POST", f"{client.all}/application/items", {"key": "b", "value": "2"}, expect=400)
    cli(*refusal["message"].partition("config-center ")[2].split())
    client = namespace("limits", cluster="beijing")
    client.fetch("GET", "", expect=404)
    assert client.fetch("GET", "/releases/latest") is None
    assert "create an item first" in client.release(expect=404)["message"]
    client.set("b", "2")
    client.release()
    assert admin.read(f"dev/{app}/beijing/limits.properties").text == "b=2\n"
    assert admin.read(address).text == "a=1\n"


def test_wrong_requests_change_nothing(admin, namespace, address):
    admin.publish(address, "a=1\n")
    client = namespace()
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
        client.fetch(method, path, body, status)
    assert "no environment" in namespace(environment="FAT").set("a", "2", expect=400)["message"]
    admin.get(draft_path(address), expect=404)


def test_keys_with_slashes_are_encoded_and_items_have_pages(admin, namespace, address):
    admin.publish(address, "a=1\nb=2\n/c/d?=3\n")
    client = namespace()
    assert client.fetch("GET", "/encodedItems/" + base64.b64encode(b"/c/d?").decode())["value"] == "3"
    pages = [client.fetch("GET", "/items", page=page, size=2) for page in range(3)]
    assert [[item["key"] for item in page["content"]] for page in pages] == [["a", "b"], ["/c/d?"], []]
    assert pages[0]["total"] == 3


def test_changes_the_config_that_clients_read(admin, namespace, app):
    directory = f"prod/{app}/default/"
    admin.publish(directory + "application.yaml", "pool:\n  size: 1 # few\n")
    flat, text = namespace(environment="PRO"), namespace("rules.json", environment="PRO")
    flat.set("pool.size", "2")
    flat.release()
    assert admin.read(directory + "application.yaml").text == "pool:\n  size: 2 # few\n"
    text.set("content", '{"long": "%s"}' % ("x" * 200_000))
    listed = text.send("GET", text.all)
    assert [(item["namespaceName"], item["format"], item["items"][0]["key"]) for item in listed] == [
        ("application.yaml", "yaml", "content"),
        ("rules.json", "json", "content"),
    ]


def test_concurrent_changes_of_items_are_all_kept(namespace):
    client = namespace()
    with concurrent.futures.ThreadPoolExecutor(4) as threads:
        list(threads.map(lambda number: client.set(f"k{number}", "v"), range(8)))
    assert client.items() == {f"k{number}": "v" for number in range(8)}


def test_release_does_not_undo_a_publish_since_the_first_change(admin, namespace, address):
    admin.publish(address, "a=1\n")
    client = namespace()
    client.set("b", "2")
    admin.publish(address, "a=hotfix\n")
    client.set("c", "3")
    client.release()
    assert admin.read(address).text == "a=hotfix\nb=2\nc=3\n"

    client.set("a", "mine")
    admin.publish(address, "a=second hotfix\nb=2\nc=3\n")
    assert has_reason(client.release(expect=412)["message"], "both_change_keys", keys="a")
    assert admin.read(address).text == "a=second hotfix\nb=2\nc=3\n"


def test_release_takes_only_the_items_of_its_caller(admin, namespace, app, address):
    admin.publish(address, "image=1\npool=4\nb=1\n")
    admin.put(draft_path(address), "image=1\npool=0\nb=1\n", expect=200)
    client = namespace()
    assert has_reason(client.release(expect=412)["message"], "apollo_items_of_another_author", author="admin")
    client.set("image", "2")
    with concurrent.futures.ThreadPoolExecutor(4) as threads:
        list(threads.map(lambda number: client.set(f"k{number}", "v"), range(4)))
    admin.publish(address, "image=1\npool=5\nb=1\n")
    expected = {"image": "2", "pool": "5", "b": "1"} | {f"k{number}": "v" for number in range(4)}
    assert client.items() == expected
    assert client.release()["configurations"] == expected
    assert "pool=0" in admin.get(draft_path(address), expect=200).text
    assert admin.items("/v1/changes", application=app, state="open") == []


def test_concurrent_first_items_beside_a_draft_are_all_kept(admin, namespace, address):
    admin.put(draft_path(address), "pool=0\n", expect=200)
    client = namespace()
    with concurrent.futures.ThreadPoolExecutor(4) as threads:
        list(threads.map(lambda number: client.set(f"k{number}", "v"), range(8)))
    assert client.release()["configurations"] == {f"k{number}": "v" for number in range(8)}


def test_items_beside_a_draft_do_not_undo_a_later_publish(admin, namespace, address):
    admin.publish(address, "a=1\n")
    admin.put(draft_path(address), "a=0\n", expect=200)
    client = namespace()
    client.set("a", "2")
    admin.publish(address, "a=hotfix\n")
    assert has_reason(client.release(expect=412)["message"], "apollo_items_outdated", author="admin")
    assert admin.read(address).text == "a=hotfix\n"


@pytest.mark.parametrize("has_draft", [False, True])
def test_a_rollback_holds_after_the_release_of_another_item(admin, cli, namespace, address, has_draft):
    client = namespace()
    for pool in "40":
        client.set("pool", pool)
        client.release()
    cli("rollback", address, "--yes")
    if has_draft:
        admin.put(draft_path(address), "pool=8\n", expect=200)
    client.set("image", "2")
    client.release()
    client.set("pool", "0")
    assert has_reason(client.release(expect=412)["message"], "pipeline_rolled_back", author="admin")
    client.set("pool", "5")
    assert client.release()["configurations"] == {"pool": "5", "image": "2"}


def test_rollback_undoes_only_its_own_release(admin, namespace, address):
    client = namespace()
    client.set("a", "1")
    first = client.release()["id"]
    client.roll_back(first, expect=400)
    client.set("a", "2")
    second = client.release()["id"]
    client.roll_back(second)
    assert admin.read(address).text == "a=1\n"
    client.roll_back(second, expect=412)
    client.roll_back(client.fetch("GET", "/releases/latest")["id"], expect=400)

    client.set("a", "3")
    client.release()
    client.roll_back(client.release()["id"])
    client.set("a", "3")
    client.roll_back(client.release()["id"])
    assert admin.read(address).text == "a=3\n", "a release without changes has its own ID"


def test_roles_apply(node, admin, namespace, app, address):
    admin.publish(address, "a=1\n")
    reader = Namespace(node, make_key(admin, app)["key"], app)
    developer = Namespace(node, make_key(admin, app, role="developer")["key"], app)
    assert reader.fetch("GET", "/releases/latest")["configurations"] == {"a": "1"}
    reader.fetch("GET", "/items", expect=403)
    reader.set("a", "2", expect=403)
    developer.set("a", "2")
    developer.release(expect=403)
    namespace().set("a", "2")
    released = namespace().release()
    assert released["configurations"] == {"a": "2"}
    developer.roll_back(released["id"], expect=403)
    Namespace(node, "", app).fetch("GET", "/releases/latest", expect=401)


def test_approvals_freeze_times_and_schemas_apply(node, admin, namespace, app):
    path, address = f"/v1/environments/{app}", f"{app}/{app}/default/application.properties"
    admin.put(path, {}, expect=201)
    admin.publish(address, "a=1\n")
    second = admin.publish(address, "a=2\n")["revision"]
    admin.put("/v1/schemas/" + address, {"properties": {"a": {"type": "integer"}}}, expect=201)
    client = namespace(environment=app)
    client.set("a", "text")
    assert "must be an integer" in client.release(expect=400)["message"]
    client.set("a", "3")
    freeze = {"from": "2026-01-01T00:00:00Z", "until": "2096-01-01T00:00:00Z"}
    for rules, reason in (
        ({"approvals": 1}, "review_required"),
        ({"approvals": 0, "freezes": [freeze]}, "environment_frozen"),
    ):
        admin.put(path, rules, expect=200)
        assert has_reason(client.release(expect=403)["message"], reason)
        assert has_reason(client.roll_back(second, expect=403)["message"], reason)
        client.release(expect=403, isEmergencyPublish=True)
    assert admin.read(address).text == "a=2\n"
    person = Namespace(node, admin.token, app, environment=app)
    person.set("a", "3")
    person.release(isEmergencyPublish=True)
    assert admin.read(address).text == "a=3\n"


def test_pipeline_cannot_see_or_take_over_a_secret_config(node, admin, namespace, app, address):
    admin.publish(address, "password=hunter2\n", secret="true")
    one, admin_reads = namespace(), Namespace(node, admin.token, app)
    for _ in ("without a draft", "with the draft of another"):
        one.set("a", "1", expect=403)
        for path in ("", "/items", "/items/password", "/items/absent", "/releases/latest"):
            one.fetch("GET", path, expect=403)
        assert "items" not in one.send("GET", one.all)[0]
        admin_reads.set("b", "2")
    assert has_reason(one.release(expect=412)["message"], "apollo_items_of_another_author")
    admin_reads.release()
    assert "configurations" not in one.release()
    assert admin_reads.items() == {"password": "hunter2", "b": "2"}
    Client(node, one.token).get(config_path(address), expect=403)


def test_encrypted_values_stay_encrypted(node, admin, namespace, app, address):
    encrypted = admin.post(f"/v1/encrypt/dev/{app}", "hunter2", expect=200).json()["encrypted"]
    admin.publish(address, f"password={encrypted}\n")
    for item in (namespace(), Namespace(node, admin.token, app)):
        item.set("a", "1")
        assert item.release()["configurations"] == {"password": encrypted, "a": "1"}
    namespace().set("password", "in clear")
    namespace().release(expect=400)


def test_other_requests_are_told_what_to_use(namespace, app):
    client = namespace()
    for method, path in (("POST", f"/openapi/v1/apps/{app}/appnamespaces"), ("GET", client.path + "/branches")):
        assert "config-center app" in client.send(method, path, expect=400)["message"]


def test_names_and_keys_are_found_in_other_case(node, admin, app):
    address = f"dev/{app}/SHAJQ/Limits.properties"
    admin.publish(address, "pool=1\n")
    client = Namespace(node, make_key(admin, app, role="publisher")["key"], app.upper(), "limits", cluster="shajq")
    client.set("POOL", "2")
    assert client.fetch("GET", "/items/Pool")["key"] == "pool"
    client.release()
    assert admin.read(address).text == "pool=2\n"


def test_each_cluster_has_all_namespaces_of_its_application(admin, namespace, app, address):
    admin.publish(address, "a=1\n")
    admin.publish(f"dev/{app}/north/limits.properties", "b=1\n")
    client = namespace("limits")
    assert client.items() == {}
    assert [item["namespaceName"] for item in client.send("GET", client.all)] == ["application", "limits"]
    assert client.release()["configurations"] == {}
    namespace("limits", cluster="nroth").fetch("GET", "", expect=404)
    namespace("limist").fetch("GET", "", expect=404)


def test_an_item_of_a_public_namespace_does_not_become_an_override_by_mistake(admin, namespace, app, address):
    admin.publish(address, "a=1\n")
    admin.publish(f"dev/application/default/{app}.properties", "host=r1\n")
    client = namespace(app)
    assert "appId application" in client.set("host", "r2", expect=400)["message"]
    admin.publish(f"dev/{app}/default/{app}.properties", "port=1\n")
    client.set("host", "r2")
    assert client.fetch("GET", "")["isPublic"]
