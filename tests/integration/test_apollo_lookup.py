"""Which config answers for a namespace. The expected answers are those of Apollo 2.5.2 on MySQL."""

import concurrent.futures
import itertools
import json

import pytest

from harness.accounts import make_key
from harness.client import Client, config_path
from harness.fake_apollo import signature_headers
from harness.node import wait_until
from harness.zip_files import make_zip


@pytest.fixture
def client(node, admin):
    return Client(node, admin.token, validate=False)


def keys(client, path, **query):
    response = client.get(f"/apollo/dev/configs/{path}", query=query, expect=(200, 404))
    return response.json()["configurations"] if response.status == 200 else None


def poll(client, app, name, after, **query):
    query |= {"appId": app, "notifications": json.dumps([{"namespaceName": name, "notificationId": after}])}
    [notifications] = client.get("/apollo/dev/notifications/v2", query=query, expect=200).json()
    assert notifications["namespaceName"] == name
    return notifications["notificationId"]


def import_namespaces(admin, app, files):
    listed = {
        name: {"format": "yaml" if name.endswith("yml") else "properties", "declared_type": "apollo"} for name in files
    }
    return admin.post(
        f"/v1/import/dev/{app}", make_zip(files | {".config-center.json": json.dumps({"configs": listed})}), expect=200
    )


def test_the_order_is_cluster_then_data_center_then_default(admin, client, app):
    for cluster in ("default", "north", "SHAJQ"):
        admin.publish(f"dev/{app}/{cluster}/application.properties", f"db={cluster}")
    for cluster, center, found in (
        ("default", "north", "north"),
        ("north", "SHAJQ", "north"),
        ("shajq", "north", "SHAJQ"),
        ("other", "shajq", "SHAJQ"),
        ("other", "shaj", "default"),
    ):
        assert keys(client, f"{app}/{cluster}/application", dataCenter=center) == {"db": found}


def test_each_spelling_finds_its_namespace_among_similar_names(admin, client, app):
    admin.publish(f"dev/{app}/default/abc.properties", "name=of default")
    for name in ("AB", "ABD", "AbCd", "Ab_", "aB", "aBc", "abd"):
        admin.publish(f"dev/{app}/north/{name}.properties", f"name={name}")
    for letters in itertools.product("aA", "bB", "cC"):
        assert keys(client, f"{app}/North/{''.join(letters)}") == {"name": "aBc"}
    assert [keys(client, f"{app}/north/{name}")["name"] for name in ("AB", "aB", "ab")] == ["AB", "aB", "AB"]


def test_a_poll_in_other_case_waits_for_releases_and_deletions(node, admin, client, app):
    address = f"dev/{app}/SHAJQ/Redis.properties"
    admin.publish(address, "a=1")
    seen = poll(client, app.upper(), "redis", -1, dataCenter="shajq")
    for change in (lambda: admin.publish(address, "a=2"), lambda: admin.delete(config_path(address), expect=200)):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(poll, client, app.upper(), "redis", str(seen), dataCenter="shajq")
            wait_until(lambda: node.metrics()["config_center_watchers"] >= 1, "the poll waits")
            change()
            assert waiting.result() > seen
            seen = waiting.result()


def test_an_app_id_in_other_case_needs_the_key_of_its_application(node, admin, app):
    admin.publish(f"dev/{app}/default/application.properties", "a=1")
    admin.publish(f"dev/{app}-2/default/application.properties", "a=2")
    own, foreign = (make_key(admin, application)["key"] for application in (app, f"{app}-2"))
    path, stranger = f"/apollo/dev/configs/{app.upper()}/default/application", Client(node, validate=False)
    response = stranger.get(path, headers=signature_headers(app.upper(), own, path), expect=200).json()
    assert (response["appId"], response["configurations"]) == (app.upper(), {"a": "1"})
    assert app not in stranger.get(path, headers=signature_headers(app.upper(), foreign, path), expect=401).text
    rejection = Client(node, foreign, validate=False).get(path, expect=403).text
    assert app not in rejection.replace(f"{app}-2", "")


def test_an_imported_yaml_never_answers_for_application(admin, client, app):
    import_namespaces(admin, app, {"default/application.yml": "a: 1\n"})
    admin.publish(f"dev/{app}/default/application.yml", "a: 2\n")
    assert keys(client, f"{app}/default/application") is None
    assert keys(client, f"{app}/default/application.yml") == {"content": "a: 2\n"}

    namespace = f"/openapi/v1/envs/DEV/apps/{app}/clusters/default/namespaces/application"
    client.post(f"{namespace}/items", {"key": "b", "value": "1"}, expect=200)
    client.post(f"{namespace}/releases", {"releaseTitle": "First"}, expect=200)
    assert keys(client, f"{app}/default/application") == {"b": "1"}


def test_a_later_yaml_does_not_hide_imported_properties(admin, client, app):
    imported = import_namespaces(admin, app, {"default/application.properties": "name=商店\n"})
    assert "properties-not-ascii" not in imported.text
    admin.publish(f"dev/{app}/north/application.yml", "a: 1\n")
    assert keys(client, f"{app}/north/application") == {"name": "商店"}


def test_the_raw_file_of_properties_has_the_merged_keys(admin, client, app):
    admin.publish(f"dev/application/default/{app}.properties", "# public\nhost=r1\nport=6379\n")
    admin.publish(f"dev/{app}/default/{app}.properties", "host=own\n")
    raw = client.get(f"/apollo/dev/configfiles/raw/{app}/default/{app}", expect=200).text
    assert raw.split() == ["host=own", "port=6379"]


def test_final_slashes_and_a_poll_without_a_namespace_are_accepted(admin, client, app):
    admin.publish(f"dev/{app}/default/application.properties", "a=1")
    assert keys(client, f"{app}/default/application/") == {"a": "1"}
    assert client.get("/apollo/dev/services/config/", expect=200).json()[0]["homepageUrl"].endswith("/apollo/dev/")
    notifications = client.get(
        "/apollo/dev/notifications", query={"appId": app, "cluster": "default"}, expect=200
    ).json()
    assert notifications["namespaceName"] == "application"
