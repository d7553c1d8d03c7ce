"""Recent changes, and rollbacks of a revision or back to a time."""

from harness.client import config_path, log_in, releases_path
from harness.node import wait_until


def changes(client, **query):
    return client.get("/v1/changes", query=query, expect=200).json()["items"]


def publish_together(admin, contents):
    configs = [{"address": address, "content": content} for address, content in contents.items()]
    return admin.post("/v1/configs", {"configs": configs}, expect=(200, 201)).json()["revision"]


def preview(client, **target):
    return client.get("/v1/rollback", query=target, expect=200).json()


def content(admin, address):
    response = admin.get(config_path(address))
    return response.body if response.status == 200 else None


def test_lists_one_item_for_each_revision(admin, cli, app):
    keys = [f"prod/{app}/default/{n:02}.yaml" for n in range(15)]
    publish_together(admin, dict.fromkeys(keys, "pool: {size: 10}\n"))
    revision = publish_together(admin, dict.fromkeys(keys, "pool: {size: 3}\n"))
    admin.get(config_path(keys[0]), headers={"X-Config-Instance": "one"}, expect=200)
    latest, first = changes(admin, application=app)
    assert (latest["revision"], latest["scopes"], latest["config_count"]) == (revision, [f"prod/{app}"], 15)
    assert [config["keys"] for config in latest["configs"]] == [[{"key": "pool.size", "left": "10", "right": "3"}]] * 5
    none = dict.fromkeys(("applied", "refused", "running", "lost", "unknown"), 0)
    assert latest["instances"] == {"have": 1, "total": 1, "states": none | {"unknown": 1}}
    assert first["instances"] == {"have": 0, "total": 1, "states": none}
    assert first["configs"][0]["difference"] == "right_only" and first["configs"][0]["changed_since"]

    page = admin.get("/v1/changes", query={"application": app, "limit": 1}, expect=200).json()
    assert changes(admin, application=app, cursor=page["next"]) == [first]
    assert changes(admin, application=app, until=first["time"]) == []
    assert changes(admin, application=app, since="2099-01-01T00:00:00Z") == []
    assert changes(admin, application=app, author="another") == []

    output = cli("history", "prod", "--since", "1h").stdout
    assert "pool.size 10 → 3" in output and "and 10 other configs" in output and "1 of 1 instances" in output
    assert "prdo" in cli("history", "prdo", expect=1).stderr


def test_marks_emergencies_gray_releases_and_rollbacks(admin, cli, app, address):
    admin.publish(address, b"a: 1\n")
    admin.publish(address, b"a: 2\n", headers={"X-Config-Emergency": "down"})
    admin.post(releases_path(address), query={"rollback": 1}, expect=200)
    gray = {"query": {"gray": "canary"}, "expect": (200, 201)}
    admin.put("/v1/gray/" + address, {"content": "a: 5\n", "percent": 10}, **gray)
    [started] = changes(admin, application=app, limit=1)
    assert (started["gray"], started["gray_percent"]) == ("canary", "10")
    assert started["configs"][0]["keys"] == [{"key": "a", "left": "1", "right": "5"}]
    assert f"gray release canary of {address} is running" in cli("history").stdout
    admin.post("/v1/gray/" + address, **gray)
    admin.delete(config_path(address), expect=200)
    actions = ["config.delete", "gray.promote", "gray.start", "config.rollback", "config.publish", "config.publish"]
    assert [change["action"] for change in changes(admin, application=app)] == actions
    assert [change["emergency"] for change in changes(admin, application=app, emergency="true")] == ["down"]

    admin.put("/v1/drafts/" + address, b"a: 6\n", expect=200)
    assert [item["action"] for item in cli.json("audit", "--target", address, "--config-changes")] == actions
    assert [item["after"]["reason"] for item in cli.json("audit", "--target", address, "--emergency")] == ["down"]


def test_shows_nothing_that_the_caller_may_not_read(admin, make_user, app):
    own, secret, other = f"dev/{app}/default/a.yaml", f"dev/{app}/default/s.yaml", f"dev/x{app}/default/a.yaml"
    encrypted = admin.post(f"/v1/encrypt/dev/{app}", b"hunter2", expect=200).json()["encrypted"]
    admin.publish(secret, b"token: public-once\n")
    admin.publish(secret, b"token: hidden\n", secret="true")
    publish_together(admin, {other: "a: 1\n", own: "password: hunter1\n"})
    revision = publish_together(admin, {other: "a: 2\n", own: f"password: {encrypted}\n"})
    admin.publish(other, b"a: 3\n", headers={"X-Config-Emergency": "elsewhere"})
    publisher = make_user("publisher", application=app)

    seen = changes(publisher)
    assert len(seen) == 4 and f"x{app}" not in str(seen) and "token" not in str(seen) and "hunter" not in str(seen)
    assert (seen[0]["revision"], seen[0]["config_count"], seen[0]["scope_count"]) == (revision, 1, 1)
    assert seen[0]["configs"][0]["keys"] == [{"key": "password", "left": "***", "right": "***"}]
    assert seen[2]["configs"][0]["difference"] == "hidden"
    assert changes(publisher, emergency="true") == []
    assert changes(admin, application=app)[2]["configs"][0]["difference"] == "hidden", "a list records no reveal"

    publisher.get("/v1/rollback", query={"scope": "dev", "to": revision}, expect=403)
    publisher.post("/v1/rollback", query={"revision": revision}, expect=403)
    publisher.post("/v1/rollback", query={"revision": revision, "scope": f"dev/{app}"}, expect=200)
    assert content(admin, own) == b"password: hunter1\n" and content(admin, other) == b"a: 3\n"

    # The author of a change request could read the old content in it.
    target = {"scope": secret, "release": 1}
    assert preview(publisher, **target)["configs"][0]["difference"] == "hidden"
    publisher.post("/v1/rollback/change-request", {"title": "Back"}, query=target, expect=403)
    publisher.post("/v1/rollback", query=target, expect=200)
    assert content(publisher, secret) == b"***"


def test_goes_back_to_a_time_in_one_revision(admin, cli, app):
    scope = f"prod/{app}"
    changed, deleted, same, new = (f"{scope}/default/{name}.yaml" for name in ("changed", "deleted", "same", "new"))
    earlier = publish_together(admin, dict.fromkeys((changed, deleted, same), "a: 1\n"))
    for address, text in ((changed, b"a: 2\n"), (same, b"a: 2\n"), (same, b"a: 1\n"), (new, b"a: 1\n")):
        admin.publish(address, text)
    admin.delete(config_path(deleted), expect=200)

    seen = preview(admin, scope=scope, to=earlier)
    differences = {config["name"]: config["difference"] for config in seen["configs"]}
    assert differences == {changed: "keys", deleted: "right_only", new: "left_only"} and "refusal" not in seen
    admin.publish(f"{scope}/default/unseen.yaml", b"a: 1\n")
    admin.post("/v1/rollback", query={"scope": scope, "to": earlier, "previewed": seen["revision"]}, expect=412)
    admin.get("/v1/rollback", query={"scope": scope, "to": "2099-01-01T00:00:00Z"}, expect=400)

    assert "a 2 → 1" in cli("rollback", scope, "--to", str(earlier), "--dry-run").stdout
    assert "--yes" in cli("rollback", scope, "--to", str(earlier), expect=2).stderr
    cli("rollback", scope, "--to", str(earlier), "--yes")
    assert [content(admin, key) for key in (changed, deleted, same, new)] == [b"a: 1\n"] * 3 + [None]
    [back] = changes(admin, application=app, limit=1)
    assert (back["action"], back["config_count"]) == ("config.rollback", 4)
    assert "nothing to roll back" in cli("rollback", scope, "--to", str(earlier)).stdout
    assert "roll back 3 configs" in cli("rollback", scope, "--to", "1h", "--dry-run").stdout
    assert "3 configs differ" in cli("diff", scope, "--left-at", "1h").stdout


def test_a_version_after_to_is_not_taken_for_a_revision(admin, cli, app):
    address = f"prod/{app}/default/a.yaml"
    for text in (b"a: 1\n", b"a: 2\n"):
        admin.publish(address, text)
    assert f"config-center rollback {address} 1" in cli("rollback", address, "--to", "1", "--yes", expect=2).stderr
    assert content(admin, address) == b"a: 2\n"
    assert "roll back 1 config" in cli("rollback", address, "--to", "1h", "--dry-run").stdout


def test_follows_the_rules_of_the_environment(admin, cli, make_user, app):
    environment = "env-" + app
    admin.put(f"/v1/environments/{environment}", {}, expect=201)
    address = f"{environment}/{app}/default/a.yaml"
    admin.publish(address, b"a: text\n")
    admin.publish(address, b"a: 1\n")
    revision = admin.publish(address, b"a: 2\n")["revision"]
    admin.put("/v1/schemas/" + address, {"properties": {"a": {"type": "integer"}}}, expect=201)
    admin.post("/v1/rollback", query={"scope": address, "release": 1}, expect=400)
    admin.put(f"/v1/environments/{environment}", {"approvals": 1}, expect=200)
    assert preview(admin, revision=revision)["refusal"]["reason"] == "change_request_required"
    cli("rollback", environment, "--to", str(revision - 1), "--yes", expect=1)

    request = cli.json("rollback", "--revision", str(revision), "--change-request", "Undo")
    path, seen = f"/v1/change-requests/{request['number']}", {"If-Match": f'"{request["revision"]}"'}
    make_user("publisher").post(path + "/reviews", {"verdict": "approve"}, headers=seen, expect=200)
    admin.post(path + "/publish", {}, expect=200)
    [back] = changes(admin, environment=environment, limit=1)
    assert (back["action"], back["change_request"]) == ("config.rollback", request["number"])
    assert content(admin, address) == b"a: 1\n"


def test_rejects_to_guess_history_that_was_deleted(make_node):
    node = make_node()
    admin = log_in(node)
    probability, once = "dev/shop/default/often.yaml", "dev/shop/default/once.yaml"
    both = publish_together(admin, {probability: "a: 0\n", once: "a: 0\n"})
    for n in range(1, 5):
        admin.publish(probability, f"a: {n}\n".encode())
    node.restart(history_releases=2)
    wait_until(lambda: len(admin.items(releases_path(probability))) == 2, "old releases are deleted")
    assert [change["config_count"] for change in changes(admin)] == [1, 1, 2]
    rejected = admin.post("/v1/rollback", query={"scope": "dev", "to": both}, expect=404)
    assert rejected.json()["error"]["reason"] == "history_not_kept"
    rejected = admin.post(f"/v1/revisions/{both}/rollback", expect=404)
    assert rejected.json()["error"]["reason"] == "revision_not_kept"
