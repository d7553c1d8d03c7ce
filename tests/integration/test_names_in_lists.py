"""Lists name no application, cluster or config of others."""

from harness.client import Client


def test_mappings_name_only_what_the_caller_reads(node, admin, make_user, app):
    for application in (app, f"foreign-{app}"):
        admin.publish(f"dev/{application}/{application}/{application}.yaml", "a: 1\n")
        admin.put(f"/v1/mappings/nacos-data-id/id-{application}", {"target": f"{application}.yaml"}, expect=201)
        admin.put(f"/v1/mappings/spring-label/label-{application}", {"target": application}, expect=201)

    def names(client):
        return {item["name"] for item in client.get("/v1/mappings", expect=200).json()["items"] if app in item["name"]}

    own = {f"id-{app}", f"label-{app}"}
    assert names(Client(node, admin.post("/v1/keys", {"application": app}, expect=201).json()["key"])) == own
    assert names(make_user("viewer", application=app)) == own
    assert names(make_user("developer", application=app)) == own | {f"id-foreign-{app}"}, "an import needs it"
    assert len(names(admin)) == 4


def test_an_administrator_sees_only_the_roles_that_apply_to_its_application(admin, make_user, app):
    for team in (f"of-{app}", "foreign"):
        admin.put(f"/v1/teams/{team}", {}, expect=201)
    admin.put(f"/v1/applications/{app}", {"team": f"of-{app}"}, expect=201)
    admin.put("/v1/environments/foreign", {}, expect=201)
    insider, local = make_user(), make_user("admin", environment="dev", application=app)
    seen = [{"application": app}, {"environment": "dev"}, {"team": f"of-{app}"}]
    hidden = [{"application": "foreign"}, {"environment": "foreign"}, {"team": "foreign"}]
    path = f"/v1/users/{insider.name}"
    for scope in seen + hidden:
        admin.post(f"{path}/grants", {"role": "viewer", **scope}, expect=200)

    granted = local.post(f"{path}/grants", {"role": "developer", "environment": "dev", "application": app}, expect=200)
    for response in (granted, local.get(path, expect=200)):
        assert len(response.json()["grants"]) == len(seen) + 1 and "foreign" not in response.text
    assert "foreign" not in local.get("/v1/users", expect=200).text
    for client in (admin, insider):
        assert client.get(path, expect=200).text.count("foreign") == len(hidden)
