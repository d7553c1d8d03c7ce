"""The list of changes, and rollbacks of a change, of a revision, or back to a time."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.changes import open_change, publish, read, review, start_gray
from harness.client import config_path, log_in, releases_path
from harness.errors import has_reason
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


def test_lists_one_item_for_each_change(admin, cli, app):
    keys = [f"prod/{app}/default/{n:02}.yaml" for n in range(15)]
    publish_together(admin, dict.fromkeys(keys, "pool: {size: 10}\n"))
    revision = publish_together(admin, dict.fromkeys(keys, "pool: {size: 3}\n"))
    admin.get(config_path(keys[0]), headers={"X-Config-Instance": "one"}, expect=200)
    latest, first = changes(admin, application=app)
    assert (latest["published_revision"], latest["environment"], latest["edit_count"]) == (revision, "prod", 15)
    summaries = [edit["summary"] for edit in latest["edits"]]
    assert [summary["keys"] for summary in summaries] == [[{"key": "pool.size", "left": "10", "right": "3"}]] * 5
    none = dict.fromkeys(("applied", "refused", "delivered", "running", "lost", "unknown"), 0)
    instances = latest["instances"]
    assert (instances["updated_instances"], instances["total"], instances["states"]) == (1, 1, none | {"unknown": 1})
    assert "instances" not in first
    assert first["edits"][0]["summary"]["difference"] == "right_only" and first["edits"][0]["summary"]["superseded"]
    assert len(read(admin, latest)["edits"]) == 15 and len(changes(admin, config=keys[-1])) == 2

    page = admin.get("/v1/changes", query={"application": app, "limit": 1}, expect=200).json()
    assert changes(admin, application=app, cursor=page["next"]) == [first]
    assert changes(admin, application=app, until=first["updated_at"]) == []
    assert changes(admin, application=app, since="2099-01-01T00:00:00Z") == []
    assert changes(admin, application=app, author="another") == []

    output = cli("history", "prod", "--since", "1h").stdout
    assert "pool.size 10 → 3" in output and "and 10 other configs" in output and "1 of 1 instance]" in output
    assert "prdo" in cli("history", "prdo", expect=1).stderr


def test_marks_emergencies_gray_releases_and_rollbacks(admin, cli, app, address):
    admin.publish(address, b"a: 1\n")
    admin.publish(address, b"a: 2\n", headers={"X-Config-Emergency": "down"})
    admin.post(releases_path(address), query={"rollback": 1}, expect=200)
    gray = start_gray(admin, address, "a: 5\n", name="canary", percent=10)
    [started] = changes(admin, application=app, limit=1)
    assert (started["name"], started["audience"]["percent"]) == ("canary", 10)
    assert started["edits"][0]["summary"]["keys"] == [{"key": "a", "left": "1", "right": "5"}]
    assert f"in progress: change {gray['number']} (dev/{app}): gray release canary" in cli("history").stdout
    publish(admin, gray)
    admin.delete(config_path(address), expect=200)
    assert [(change["kind"], change["state"]) for change in changes(admin, application=app)] == [
        ("publish", "published"),
        ("publish", "published"),
        ("rollback", "published"),
        ("publish", "rolled_back"),
        ("publish", "published"),
    ]
    assert [change["emergency_reason"] for change in changes(admin, application=app, emergency="true")] == ["down"]
    assert len(changes(admin, application=app, state="rolled_back,active")) == 1
    admin.get("/v1/changes", query={"state": "gone"}, expect=400)

    actions = ["config.delete", "config.publish", "change.start", "config.rollback", "config.publish", "config.publish"]
    admin.put("/v1/drafts/" + address, b"a: 6\n", expect=200)
    assert [item["action"] for item in cli.json("audit", "--target", f"dev/{app}", "--config-changes")] == actions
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
    assert (seen[0]["published_revision"], seen[0]["edit_count"]) == (revision, 1)
    assert seen[0]["edits"][0]["summary"]["keys"] == [{"key": "password", "left": "***", "right": "***"}]
    assert seen[2]["edits"][0]["summary"]["difference"] == "hidden"
    assert changes(publisher, emergency="true") == []
    hidden = changes(admin, application=app)[2]["edits"][0]["summary"]
    assert hidden["difference"] == "hidden", "a list records no reveal"
    [elsewhere] = changes(admin, application=f"x{app}", limit=1)
    publisher.get(f"/v1/changes/{elsewhere['number']}", expect=404)
    publisher.post("/v1/rollback", query={"change": elsewhere["number"]}, expect=404)

    publisher.get("/v1/rollback", query={"scope": "dev", "to": revision}, expect=403)
    refused = publisher.post("/v1/rollback", query={"revision": revision}, expect=403)
    assert f"config-center rollback dev/{app} --revision {revision}" in refused.text
    own_part = {"revision": revision, "scope": f"dev/{app}", "keep_passwords": "false"}
    publisher.post("/v1/rollback", query=own_part, expect=200)
    assert b"hunter1" not in content(publisher, own)
    assert content(admin, own) == b'password: "hunter1"\n' and content(admin, other) == b"a: 3\n"

    # The author of a change could read the old content in it.
    target = {"scope": secret, "release": 1}
    assert preview(publisher, **target)["configs"][0]["difference"] == "hidden"
    publisher.post("/v1/rollback", query=target | {"title": "Back"}, expect=403)
    publisher.post("/v1/rollback", query=target, expect=200)
    assert content(publisher, secret) == b"***"


@pytest.mark.parametrize("secret", ["false", "true"])
def test_a_review_of_the_same_rollback_is_requested_once(admin, app, secret):
    address = f"dev/{app}/default/a.yaml"

    def request_review(release):
        query = {"scope": address, "release": release, "title": "Back"}
        return admin.post("/v1/rollback", query=query, expect=202).json()["changes"][0]["number"]

    for value in range(3):
        admin.put(f"/v1/configs/{address}", f"a: {value}\n".encode(), query={"secret": secret})
    first = request_review(1)
    assert request_review(1) == first
    assert request_review(2) != first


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
    assert (back["kind"], back["edit_count"]) == ("rollback", 4)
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
    assert preview(admin, revision=revision)["refusal"]["code"] == "permission_denied"
    cli("rollback", environment, "--to", str(revision - 1), "--yes", expect=1)

    change = cli.json("rollback", "--revision", str(revision), "--change-request", "Undo")
    review(make_user("publisher"), change)
    publish(admin, change)
    [back] = changes(admin, environment=environment, limit=1)
    assert (back["kind"], back["number"]) == ("rollback", change["number"])
    assert content(admin, address) == b"a: 1\n"


def test_opens_one_change_for_each_application(admin, app):
    keys = [f"dev/{name}/default/a.yaml" for name in (app, f"x{app}")]
    publish_together(admin, dict.fromkeys(keys, "a: 1\n"))
    revision = publish_together(admin, dict.fromkeys(keys, "a: 2\n"))
    query, headers = {"revision": revision, "title": "Undo"}, {"Idempotency-Key": app}
    opened = admin.post("/v1/rollback", query=query, headers=headers, expect=202).json()["changes"]
    assert [[edit["address"] for edit in read(admin, change)["edits"]] for change in opened] == [[key] for key in keys]
    assert admin.post("/v1/rollback", query=query, headers=headers, expect=202).json()["changes"] == opened


def run_advice(cli, output):
    return cli(*output.split("config-center ")[-1].split())


def test_undoes_all_of_the_latest_change_once_and_says_how_to_go_further(admin, cli, app):
    one, two, new = (f"dev/{app}/default/{name}.yaml" for name in ("one", "two", "new"))
    for value in (1, 2):
        publish_together(admin, dict.fromkeys((one, two), f"a: {value}\n"))
    publish_together(admin, dict.fromkeys((one, two, new), "a: 3\n"))
    open_change(admin, one, "a: 4\n")

    output = cli("rollback", one).stdout
    assert f"{two}  a 3 → 2" in output and f"deleted {new}" in output
    assert [content(admin, key) for key in (one, two, new)] == [b"a: 2\n", b"a: 2\n", None]
    assert f"config-center rollback {one} 1" in cli("rollback", one).stdout
    again = cli("rollback", f"dev/{app}").stdout
    assert has_reason(again, "rollback_of_rollback") and content(admin, one) == b"a: 2\n"

    run_advice(cli, again)
    assert [content(admin, key) for key in (one, two)] == [b"a: 1\n"] * 2
    assert has_reason(run_advice(cli, again).stdout, "rollback_already_done")
    assert len(admin.items(releases_path(one))) == 5


def test_asks_before_it_deletes_a_config_that_has_no_earlier_release(admin, cli, address):
    admin.publish(address, b"a: 1\n")
    assert "--yes" in cli("rollback", address, expect=2).stderr
    assert content(admin, address) == b"a: 1\n"


def test_does_not_undo_a_later_change_without_force(admin, cli, address):
    _, bad, _ = (admin.publish(address, f"a: {n}\n".encode())["change"] for n in (1, 2, 3))
    assert has_reason(cli("rollback", "--change", bad, expect=1).stderr, "rollback_with_force")
    cli("rollback", "--change", bad, "--force")
    assert content(admin, address) == b"a: 1\n"


def test_responders_at_the_same_time_undo_a_change_once(admin, make_user, app, address):
    responders = [make_user("publisher") for _ in range(6)]
    for value in (1, 2, 3):
        admin.publish(address, f"a: {value}\n".encode())

    def roll_back(client):
        return client.post("/v1/rollback", query={"scope": f"dev/{app}"}, expect=200).json()

    with ThreadPoolExecutor(len(responders)) as pool:
        results = list(pool.map(roll_back, responders))
    assert len([result for result in results if "already_undone" not in result]) == 1
    assert content(admin, address) == b"a: 2\n" and len(admin.items(releases_path(address))) == 4


def test_rejects_to_guess_history_that_was_deleted(make_node):
    node = make_node()
    admin = log_in(node)
    probability, once = "dev/shop/default/often.yaml", "dev/shop/default/once.yaml"
    both = publish_together(admin, {probability: "a: 0\n", once: "a: 0\n"})
    for n in range(1, 5):
        admin.publish(probability, f"a: {n}\n".encode())
    node.restart(history_releases=2)
    wait_until(lambda: len(admin.items(releases_path(probability))) == 2, "old releases are deleted")
    assert [change["edit_count"] for change in changes(admin)] == [1, 1, 2]
    rejected = admin.post("/v1/rollback", query={"scope": "dev", "to": both}, expect=404)
    assert rejected.json()["error"]["reason"] == "history_not_kept"
    rejected = admin.post(f"/v1/revisions/{both}/rollback", expect=404)
    assert rejected.json()["error"]["reason"] == "revision_not_kept"
