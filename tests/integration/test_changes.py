"""Changes: approvals, gray releases after a review, and scheduled publishing."""

import datetime
import json

import pytest

from harness.changes import (
    CHANGES,
    ENVIRONMENT,
    address,
    change_path,
    clock,
    node,
    open_change,
    pause,
    protected_config,
    publish,
    read,
    review,
    stop,
    target,
)
from harness.client import Client, config_path, draft_path, log_in, releases_path
from harness.command import Command
from harness.errors import has_reason
from harness.node import ADMIN_PASSWORD, wait_until

__all__ = ["clock", "protected_config", "address", "node"]  # fixtures: pytest finds them by their names


def test_another_user_reviews_a_change_before_it_is_published(admin, make_user, protected_config, app):
    li, zhang, viewer = make_user("developer"), make_user("publisher"), make_user("viewer")
    other = f"{ENVIRONMENT}/{app}/default/other.json"
    li.put(draft_path(protected_config), b"a: 2\n", expect=200)
    change = li.post(
        CHANGES,
        {
            "title": "Raise a",
            "description": "It is slow.",
            "edits": [
                {
                    "address": protected_config,
                    "draft_revision": int(li.get(draft_path(protected_config)).headers["X-Config-Revision"]),
                },
                {"address": other, "content": "{}"},
            ],
        },
        expect=201,
    ).json()
    assert (change["state"], change.get("approvals", []), change["approvals_needed"]) == ("open", [], 1)
    assert [
        item["number"] for item in zhang.items(CHANGES, environment=ENVIRONMENT, application=app, state="open")
    ] == [change["number"]]
    assert viewer.items(CHANGES, state="open") == [] and viewer.get(change_path(change)).status == 404

    seen = read(zhang, change)
    assert "-a: 1" in seen["edits"][0]["diff"] and "+a: 2" in seen["edits"][0]["diff"]
    assert seen["edits"][1]["create"]
    review(zhang, change, "comment", text="why 2?", address=protected_config, line=1)
    publish(zhang, change, expect=403)

    review(li, change, expect=403)
    assert review(zhang, change).json()["approvals"] == [zhang.name]
    li.post(change_path(change, "publish"), {}, expect=403)
    result = publish(zhang, change).json()
    assert {release["address"]: release["release"] for release in result["edits"]} == {
        protected_config: 3,
        other: 1,
    }
    assert {admin.read(config).revision for config in (protected_config, other)} == {result["published_revision"]}, (
        "one revision"
    )
    assert admin.read(protected_config).body == b"a: 2\n"
    latest = admin.items(releases_path(protected_config))[0]
    assert (latest["author"], latest["draft_author"], latest["comment"]) == (zhang.name, li.name, "Raise a")
    assert latest["change"] == change["number"]
    assert admin.get(draft_path(protected_config)).status == 404, "the draft went with it"
    closed = read(li, change)
    assert closed["state"] == "published" and closed["edits"][0]["release"] == 3
    assert [event["action"] for event in closed["events"]] == ["open", "comment", "approve", "publish"]
    publish(zhang, change, expect=412)


def test_authors_cannot_approve(node, admin, make_user, protected_config):
    """Authors are the user who opened the change, changed content, wrote the draft, or created the access key that
    did. Access keys cannot approve either."""
    li, zhang, wang = make_user("publisher"), make_user("publisher"), make_user("publisher")
    change = open_change(li, protected_config)
    assert has_reason(review(li, change, expect=403), "author_cannot_approve")
    review(admin, change)
    change = zhang.put(
        change_path(change), {"edits": [{"address": protected_config, "content": "a: 3\n"}]}, expect=200
    ).json()
    assert change.get("approvals", []) == [], "other contents were approved"
    review(zhang, change, expect=403)
    review(li, change, expect=403)
    publish(li, change, expect=403)

    created = admin.post("/v1/keys", {"environment": ENVIRONMENT, "role": "publisher"}, expect=201).json()
    pipeline = Client(node, created["key"])
    change = open_change(pipeline, protected_config)
    assert change["authors"] == ["key:" + created["id"], "admin"]
    review(admin, change, expect=403)
    assert has_reason(review(pipeline, open_change(li, protected_config), expect=403), "access_key_cannot_approve")

    wang.put(draft_path(protected_config), b"a: 4\n", expect=200)
    revision = int(wang.get(draft_path(protected_config)).headers["X-Config-Revision"])
    change = li.post(
        CHANGES,
        {"title": "Wang's", "edits": [{"address": protected_config, "draft_revision": revision}]},
        expect=201,
    ).json()
    review(wang, change, expect=403)
    review(zhang, change)
    admin.send("DELETE", f"/v1/users/{zhang.name}/grants", {"role": "publisher"}, expect=200)
    now = read(li, change)
    assert (now.get("approvals", []), now["ignored_approvals"]) == ([], [zhang.name])
    assert has_reason(publish(li, change, expect=403), "approvals_missing", approvals=0, needed=1), (
        "who may not publish any more does not count"
    )


def test_publishes_exactly_the_approved_content(admin, make_user, protected_config):
    li, zhang = make_user("publisher"), make_user("publisher")
    change = open_change(li, protected_config)
    seen = dict(change)
    changed = li.put(
        change_path(change),
        {"edits": [{"address": protected_config, "content": "a: 666\n"}]},
        expect=200,
    ).json()
    review(zhang, seen, expect=412)
    zhang.post(change_path(change, "reviews"), {"verdict": "approve"}, expect=400)
    review(zhang, changed)
    same = li.put(
        change_path(change),
        {"title": "Better", "edits": [{"address": protected_config, "content": "a: 666\n"}]},
        expect=200,
    ).json()
    assert same.get("approvals", []) == [zhang.name] and same["title"] == "Better", (
        "the contents are those that were approved"
    )

    admin.put(config_path(protected_config), b"a: 7\n", headers={"X-Config-Emergency": "hotfix"}, expect=200)
    assert read(li, change)["edits"][0]["outdated"]
    rejected = publish(li, change, expect=412)
    assert has_reason(rejected, "edit_conflict", key=protected_config)
    newer = li.put(
        change_path(change),
        {"edits": [{"address": protected_config, "content": "a: 666\n"}]},
        expect=200,
    ).json()
    assert newer.get("approvals", []) == [], "it is another difference"
    review(zhang, newer)
    publish(li, change)
    assert admin.read(protected_config).body == b"a: 666\n"


def test_can_be_sent_back_reopened_and_closed(make_user, protected_config):
    li, zhang, wang = make_user("developer"), make_user("publisher"), make_user("developer")
    change = open_change(li, protected_config)
    review(zhang, change)
    review(zhang, change, "send_back", text="too much")
    publish(zhang, change, expect=412)
    again = li.put(change_path(change), {}, expect=200).json()
    assert again["state"] == "open" and not again.get("sent_back") and not again.get("approvals")
    review(wang, change, "send_back", text="no", expect=403)
    review(wang, change, "close", expect=403)
    assert review(li, change, "close").json()["state"] == "closed"
    review(zhang, change, "comment", text="a pity", expect=412)
    assert not zhang.items(CHANGES, author=li.name, state="active") and zhang.items(CHANGES, author=li.name)


def test_validates_content_like_a_publish(admin, make_user, protected_config, app):
    li = make_user("developer")
    rejected = li.post(
        CHANGES, {"title": "x", "edits": [{"address": protected_config, "content": "a: 1\na: 2\n"}]}, expect=400
    )
    assert "line 2" in rejected.error[1]
    li.post(CHANGES, {"title": " ", "edits": [{"address": protected_config, "content": "a: 2\n"}]}, expect=400)
    li.post(CHANGES, {"title": "x", "edits": []}, expect=400)
    li.post(
        CHANGES,
        {
            "title": "x",
            "edits": [
                {"address": protected_config, "content": "a: 2\n"},
                {"address": f"dev/{app}/default/a.yaml", "content": "a: 2\n"},
            ],
        },
        expect=400,
    )
    li.post(CHANGES, {"title": "x", "edits": [{"address": protected_config + "x", "remove": True}]}, expect=404)
    li.post(
        CHANGES,
        {"title": "x", "edits": [{"address": protected_config, "content": "a: 2\n", "expected_revision": 1}]},
        expect=412,
    )
    admin.delete(f"/v1/environments/{ENVIRONMENT}", expect=412)


def test_shows_a_secret_to_its_author_and_to_users_with_the_permission_reveal(node, admin, make_user, protected_config):
    secret = "password: correct-horse-battery\n"
    li, zhang = make_user("developer"), make_user("publisher")
    change = open_change(li, protected_config, secret, secret=True)
    assert read(li, change)["edits"][0]["content"] == secret
    hidden = read(zhang, change)["edits"][0]
    assert hidden["masked"] and "content" not in hidden and "correct-horse" not in json.dumps(hidden)
    assert read(admin, change)["edits"][0]["content"] == secret
    assert has_reason(review(zhang, change, expect=403), "approver_cannot_reveal"), "zhang has not seen it"
    review(admin, change)
    publish(zhang, change)
    assert (
        admin.read(protected_config).text == secret
        and admin.get(config_path(protected_config)).headers["X-Config-Secret"] == "true"
    )
    assert zhang.read(protected_config).text == "***"
    node.restart()
    for file in node.data.rglob("*"):
        assert not file.is_file() or b"correct-horse" not in file.read_bytes(), file


def test_keeps_content_hidden_that_was_written_for_a_secret_config(admin, make_user, protected_config):
    """Also when the config is not secret any more."""
    emergency = {"X-Config-Emergency": "a%20test"}
    admin.put(
        config_path(protected_config), b"password: battery\n", query={"secret": "true"}, headers=emergency, expect=200
    )
    admin.put(draft_path(protected_config), b"password: correct-horse\n", expect=200)
    change = open_change(admin, protected_config, "password: correct-horse\n")
    admin.put(config_path(protected_config), b"a: 1\n", query={"secret": "false"}, headers=emergency, expect=200)
    li = make_user("developer")
    assert li.read(protected_config).body == b"a: 1\n"
    assert li.get(draft_path(protected_config), expect=200).body == b"***"
    hidden = read(li, change)["edits"][0]
    assert hidden["masked"] and "correct-horse" not in json.dumps(hidden)


def test_new_user_does_not_inherit_from_a_deleted_one_of_the_same_name(node, admin, make_user, protected_config):
    li, zhang = make_user("publisher"), make_user("publisher")

    def replace(user):
        password = "another good password"
        admin.delete(f"/v1/users/{user.name}", expect=200)
        admin.put(f"/v1/users/{user.name}", {"password": password}, expect=201)
        admin.post(f"/v1/users/{user.name}/grants", {"role": "publisher"}, expect=200)
        return log_in(node, user.name, password)

    change = open_change(li, protected_config)
    li.put(draft_path(protected_config), b"a: 3\n", expect=200)
    review(zhang, change)
    zhang.post(change_path(change, "publish"), {"publish_at": "2096-01-01T00:00:00Z"}, expect=202)
    replace(zhang)
    now = read(li, change)
    assert now.get("approvals", []) == [] and "publish_at" not in now and now["events"][-1]["action"] == "unschedule"
    publish(li, change, expect=403)

    successor = replace(li)
    now = read(successor, change)
    assert now["author"] == f"deleted/{li.name}" and now["authors"] == [now["author"]]
    assert (
        admin.items("/v1/drafts", environment=ENVIRONMENT, application=protected_config.split("/")[1])[0]["author"]
        == now["author"]
    )
    review(successor, change)
    publish(successor, change)


def test_empty_clusters_need_approvals_if_clients_can_choose_between_clusters(admin, protected_config, app):
    """A Spring client with the labels "eu-1,eu" reads the first cluster that exists."""
    clusters, reason = f"/v1/clusters/{ENVIRONMENT}/{app}", {"X-Config-Emergency": "a new site"}
    admin.put(f"{clusters}/eu", {}, expect=201)
    assert "labels" in admin.put(f"{clusters}/eu-1", {}, expect=403).error[1]
    admin.put(f"{clusters}/eu-1", {}, headers=reason, expect=201)
    admin.put(f"{clusters}/eu-1", {"description": "changes no read"}, expect=200)
    admin.delete(f"{clusters}/eu-1", expect=403)
    admin.delete(f"{clusters}/eu-1", headers=reason, expect=200)


def test_approved_change_can_become_a_gray_release(admin, make_user, protected_config):
    li = make_user("publisher")
    change = open_change(li, protected_config)
    target(li, change, percent=20, expect=403)
    review(admin, change)
    li.post(change_path(change, "publish"), {"targeting": {}, "publish_at": "2096-01-01T00:00:00Z"}, expect=400)
    started = target(li, change, percent=20).json()
    assert (started["state"], started["audience"]["percent"]) == ("rolling_out", 20)
    target(li, change, percent=100)
    assert li.get(config_path(protected_config), headers={"X-Config-Instance": "shop-1"}).body == b"a: 2\n"
    assert admin.read(protected_config).body == b"a: 1\n"

    admin.put(f"/v1/environments/{ENVIRONMENT}", {"approvals": 2}, expect=200)
    assert has_reason(publish(li, change, expect=403), "approvals_missing", approvals=1, needed=2)
    review(make_user("publisher"), change)
    assert publish(li, change).json()["state"] == "published"
    assert admin.read(protected_config).body == b"a: 2\n"


def test_instances_get_all_edits_of_a_gray_release_or_none(admin, make_user, protected_config, app):
    li, other = make_user("publisher"), f"{ENVIRONMENT}/{app}/default/other.yaml"
    admin.put(config_path(other), b"b: 1\n", headers={"X-Config-Emergency": "a%20test"}, expect=201)

    def start(**body):
        change = li.post(CHANGES, body, expect=201).json()
        review(admin, change)
        target(li, change, percent=50)
        return change

    def served():
        return {
            tuple(
                admin.get(config_path(config), headers={"X-Config-Instance": f"shop-{number}"}).body
                for config in (protected_config, other)
            )
            for number in range(20)
        }

    old, new = (b"a: 1\n", b"b: 1\n"), (b"c: 1\n", b"c: 1\n")
    first = start(title="Both", edits=[{"address": item, "content": "c: 1\n"} for item in (protected_config, other)])
    assert served() == {old, new}
    stopped = stop(li, first, comment="too early").json()
    assert (stopped["state"], stopped["stop"]["text"], served()) == ("stopped", "too early", {old})
    publish(li, first, expect=412)

    second = start(**{"from": first["number"]})
    assert second["title"] == "Both" and served() == {old, new}
    publish(li, second)
    assert served() == {new}
    assert admin.items(releases_path(other))[0]["change"] == second["number"]


def test_only_who_may_read_a_secret_edit_can_copy_it(admin, make_user, protected_config):
    li, zhang = make_user("developer"), make_user("publisher")
    change = open_change(li, protected_config, "password: correct-horse\n", secret=True)
    zhang.post(CHANGES, {"from": change["number"]}, expect=403)
    copy = admin.post(CHANGES, {"from": change["number"]}, expect=201).json()
    assert read(admin, copy)["edits"][0]["content"] == "password: correct-horse\n"
    assert read(zhang, copy)["edits"][0]["masked"]


def in_an_hour():
    return (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=1)).strftime("%Y-%m-%dT%H:%M:%SZ")


def wait_failed(client, change):
    """Waits until the scheduled publish has failed; the reason."""
    return wait_until(
        lambda: next((event["text"] for event in read(client, change)["events"] if event["action"] == "fail"), None),
        "it was tried",
    )


def test_is_published_at_its_scheduled_time(admin, make_user, protected_config, clock):
    li = make_user("publisher")
    change = open_change(li, protected_config)
    path = change_path(change, "publish")
    at = in_an_hour()
    li.post(path, {"publish_at": at}, expect=403)
    review(admin, change)
    li.post(path, {"publish_at": "2026-01-01T00:00:00Z"}, expect=400)
    assert li.post(path, {"publish_at": at}, expect=202).json()["publisher"] == li.name
    assert "publish_at" not in pause(li, change).json()
    li.post(path, {"publish_at": at}, expect=202)
    clock.set(3601)
    wait_until(lambda: admin.get(config_path(protected_config)).body == b"a: 2\n", "it is published")
    assert admin.items(releases_path(protected_config))[0]["author"] == li.name


def test_remains_open_with_a_reason_if_it_cannot_be_published_at_its_time(
    admin, make_user, protected_config, clock, app
):
    li = make_user("publisher")
    change = open_change(li, protected_config)
    review(admin, change)
    li.post(change_path(change, "publish"), {"publish_at": in_an_hour()}, expect=202)
    admin.put(config_path(protected_config), b"a: 7\n", headers={"X-Config-Emergency": "hotfix"}, expect=200)
    clock.set(3601)
    assert has_reason(wait_failed(admin, change), "edit_conflict")
    [failed] = admin.items("/v1/audit", action="change.fail", target=f"{ENVIRONMENT}/{app}/#{change['number']}")
    assert has_reason(failed["after"]["reason"], "edit_conflict"), "notifications send this member"
    now = read(admin, change)
    assert now["state"] == "open" and "publish_at" not in now
    assert admin.read(protected_config).body == b"a: 7\n"


@pytest.mark.parametrize(
    "rules, reason, values",
    [
        (
            {"freezes": [{"from": "2026-01-01T00:00:00Z", "until": "2096-01-01T00:00:00Z", "reason": "party"}]},
            "environment_frozen",
            {},
        ),
        ({"approvals": 2}, "approvals_missing", {"approvals": 1, "needed": 2}),
    ],
    ids=["freeze", "approvals"],
)
def test_scheduled_change_obeys_the_rules_of_its_time(admin, make_user, protected_config, clock, rules, reason, values):
    """Those of the time when it was scheduled allowed it."""
    li = make_user("publisher")
    change = open_change(li, protected_config)
    review(admin, change)
    li.post(change_path(change, "publish"), {"publish_at": in_an_hour()}, expect=202)
    admin.put(f"/v1/environments/{ENVIRONMENT}", rules, expect=200)
    clock.set(3601)
    assert has_reason(wait_failed(admin, change), reason, **values)
    now = read(admin, change)
    assert now["state"] == "open" and "publish_at" not in now
    assert admin.read(protected_config).body == b"a: 1\n"


def test_repeated_change_is_created_once(make_user, admin, protected_config):
    li = make_user("publisher")
    header = {"Idempotency-Key": f"open {li.name}".replace(" ", "-")}
    body = {"title": "Raise a", "edits": [{"address": protected_config, "content": "a: 2\n"}]}
    first, second = (li.post(CHANGES, body, headers=header, expect=201) for _ in range(2))
    assert first.json()["number"] == second.json()["number"] and second.headers["X-Config-Repeated"] == "true"
    review(admin, first.json())
    header = {"Idempotency-Key": f"publish-{li.name}"}
    done = [publish(li, first.json(), headers=header) for _ in range(2)]
    assert done[0].json()["revision"] == done[1].json()["revision"] and done[1].headers["X-Config-Repeated"] == "true"


def test_backup_contains_rules_and_changes(make_node, tmp_path):
    node = make_node()
    admin = log_in(node)
    config_address = "prod/shop/default/a.yaml"
    admin.publish(config_address, b"a: 1\n")
    admin.put(
        "/v1/environments/prod",
        {"approvals": 2, "add_freezes": [{"weekly": "Fri 16:00-Mon 08:00", "zone": "UTC"}]},
        expect=200,
    )
    change = open_change(admin, config_address)
    command = Command(tmp_path / "home")
    created = command.json("backup", "create", tmp_path / "one.ccbackup", "--data-dir", node.data)
    node.stop()
    node = make_node(start=False)
    secret = {"CONFIG_CENTER_ADMIN_PASSWORD": ADMIN_PASSWORD}
    Command(tmp_path / "elsewhere", **secret)("backup", "restore", created["file"], "--data-dir", node.data, "--yes")
    admin = log_in(node.start())
    rules = admin.get("/v1/environments/prod", expect=200).json()
    assert rules.get("approvals", []) == 2 and rules["freezes"][0]["weekly"] == "Fri 16:00-Mon 08:00"
    admin.put(config_path(config_address), b"a: 2\n", expect=403)
    assert read(admin, change)["edits"][0]["content"] == "a: 2\n"
