"""Environments, applications and clusters."""

import pytest

from harness.client import config_path


def test_publish_creates_the_application_and_the_cluster(admin, app):
    admin.publish(f"dev/{app}/beijing/a.txt", b"x")
    assert admin.get(f"/v1/applications/{app}", expect=200).json()["name"] == app
    clusters = admin.get("/v1/clusters", query={"environment": "dev", "application": app}, expect=200).json()["items"]
    assert [c["cluster"] for c in clusters] == ["beijing"]


def test_creates_changes_and_deletes_environments(admin, app):
    path = f"/v1/environments/env-{app}"
    admin.put(path, {"description": "one"}, expect=201)
    admin.put(path, {"description": "two"}, expect=200)
    assert admin.get(path, expect=200).json()["description"] == "two"
    assert f"env-{app}" in {e["name"] for e in admin.get("/v1/environments", expect=200).json()["items"]}
    admin.publish(f"env-{app}/{app}/default/a.txt", b"x")
    assert admin.delete(path, expect=412).error[0] == "conflict"  # it contains a config
    admin.delete(config_path(f"env-{app}/{app}/default/a.txt"), expect=200)
    admin.delete(path, expect=200)
    admin.get(path, expect=404)
    admin.delete(path, expect=404)


def test_applications_have_a_team_and_a_description(admin, app):
    admin.put(f"/v1/teams/of-{app}", {}, expect=201)
    path = f"/v1/applications/{app}"
    admin.put(path, {"team": f"of-{app}", "description": "sells"}, expect=201)
    got = admin.get(path, expect=200).json()
    assert (got["team"], got["description"]) == (f"of-{app}", "sells")
    admin.put(path, {"description": "销售"}, expect=200)
    assert admin.get(path).json()["description"] == "销售"
    assert app in {a["name"] for a in admin.items("/v1/applications")}
    admin.delete(path, expect=200)
    admin.get(path, expect=404)


def test_creates_and_deletes_clusters(admin, app):
    admin.put(f"/v1/applications/{app}", {}, expect=201)
    path = f"/v1/clusters/dev/{app}/shanghai"
    admin.put(path, {"description": "一号机房"}, expect=201)
    admin.put(path, {"description": "二号机房"}, expect=200)
    clusters = admin.get("/v1/clusters", query={"application": app}, expect=200).json()["items"]
    assert [(c["cluster"], c["description"]) for c in clusters] == [("shanghai", "二号机房")]
    admin.delete(path, expect=200)
    assert admin.get("/v1/clusters", query={"application": app}).json()["items"] == []
    admin.delete(path, expect=404)


@pytest.mark.parametrize("body", [b"[]", b"{", b'{"descripton": "typing error"}', b'{"description": 1}', b"\xff"])
def test_rejects_undocumented_json(admin, app, body):
    response = admin.put(f"/v1/applications/{app}", body, headers={"Content-Type": "application/json"}, expect=400)
    assert response.error[0] == "invalid_argument"


def test_the_list_of_applications_has_the_last_change_that_the_caller_may_read(admin, make_user, app):
    def changed(client):
        return next(application for application in client.items("/v1/applications") if application["name"] == app).get(
            "changed"
        )

    admin.put(f"/v1/applications/{app}", {}, expect=201)
    viewer = make_user("viewer", environment="dev")
    admin.put(f"/v1/configs/prod/{app}/default/a.txt", b"1")
    assert changed(admin) == admin.items(f"/v1/releases/prod/{app}/default/a.txt")[0]["time"]
    assert changed(viewer) is None
    admin.put(f"/v1/configs/dev/{app}/default/a.txt", b"1")
    assert changed(viewer) == changed(admin) == admin.items(f"/v1/releases/dev/{app}/default/a.txt")[0]["time"]
