"""Change requests: reviews, approvals, scheduled publishing."""

import datetime
import json

import pytest

from harness.change_requests import (
    ENVIRONMENT,
    REQUESTS,
    address,
    clock,
    node,
    open_request,
    protected_config,
    publish,
    read,
    review,
)
from harness.client import Client, config_path, draft_path, log_in, releases_path
from harness.command import Command
from harness.errors import has_reason
from harness.node import wait_until

__all__ = ["clock", "protected_config", "address", "node"]  # fixtures: pytest finds them by their names


def test_another_user_reviews_a_change_before_it_is_published(admin, make_user, protected_config, app):
    li, zhang, viewer = make_user("developer"), make_user("publisher"), make_user("viewer")
    other = f"{ENVIRONMENT}/{app}/default/other.json"
    li.put(draft_path(protected_config), b"a: 2\n", expect=200)
    request = li.post(
        REQUESTS,
        {
            "title": "Raise a",
            "description": "It is slow.",
            "configs": [
                {
                    "address": protected_config,
                    "draft_revision": int(li.get(draft_path(protected_config)).headers["X-Config-Revision"]),
                },
                {"address": other, "content": "{}"},
            ],
        },
        expect=201,
    ).json()
    assert (request["status"], request["approvals"], request["approvals_needed"]) == ("open", [], 1)
    assert [item["number"] for item in zhang.items(REQUESTS, environment=ENVIRONMENT, application=app)] == [
        request["number"]
    ]
    assert viewer.get(REQUESTS).status == 403 and viewer.get(f"{REQUESTS}/{request['number']}").status == 403

    seen = read(zhang, request)
    assert "-a: 1" in seen["configs"][0]["diff"] and "+a: 2" in seen["configs"][0]["diff"]
    assert seen["configs"][1]["published_release"] == 0
    review(zhang, request, "comment", text="why 2?", address=protected_config, line=1)
    publish(zhang, request, expect=403)

    review(li, request, expect=403)
    assert review(zhang, request).json()["approvals"] == [zhang.name]
    li.post(f"{REQUESTS}/{request['number']}/publish", {}, expect=403)
    result = publish(zhang, request).json()
    assert {release["address"]: release["release"] for release in result["published"]} == {
        protected_config: 3,
        other: 1,
    }
    assert len({release["revision"] for release in result["published"]}) == 1, "one revision"
    assert admin.read(protected_config).body == b"a: 2\n"
    latest = admin.items(releases_path(protected_config))[0]
    assert (latest["author"], latest["draft_author"], latest["comment"]) == (zhang.name, li.name, "Raise a")
    assert latest["change_request"] == request["number"]
    assert admin.get(draft_path(protected_config)).status == 404, "the draft went with it"
    closed = read(li, request)
    assert (
        closed["status"] == "published"
        and closed["configs"][0]["release"] == 3
        and "content" not in closed["configs"][0]
    )
    assert [event["what"] for event in closed["events"]] == ["open", "comment", "approve", "publish"]
    publish(zhang, request, expect=412)


def test_authors_cannot_approve(node, admin, make_user, protected_config):
    """Authors are the user who opened the request, changed content, wrote the draft, or created the access key that
    did. Access keys cannot approve either."""
    li, zhang, wang = make_user("publisher"), make_user("publisher"), make_user("publisher")
    request = open_request(li, protected_config)
    assert has_reason(review(li, request, expect=403), "author_cannot_approve")
    review(admin, request)
    request = zhang.put(
        f"{REQUESTS}/{request['number']}", {"configs": [{"address": protected_config, "content": "a: 3\n"}]}, expect=200
    ).json()
    assert request["approvals"] == [], "other contents were approved"
    review(zhang, request, expect=403)
    review(li, request, expect=403)
    publish(li, request, expect=403)

    created = admin.post("/v1/keys", {"environment": ENVIRONMENT, "role": "publisher"}, expect=201).json()
    pipeline = Client(node, created["key"])
    request = open_request(pipeline, protected_config)
    assert request["authors"] == ["key:" + created["id"], "admin"]
    review(admin, request, expect=403)
    assert has_reason(review(pipeline, open_request(li, protected_config), expect=403), "access_key_cannot_approve")

    wang.put(draft_path(protected_config), b"a: 4\n", expect=200)
    revision = int(wang.get(draft_path(protected_config)).headers["X-Config-Revision"])
    request = li.post(
        REQUESTS,
        {"title": "Wang's", "configs": [{"address": protected_config, "draft_revision": revision}]},
        expect=201,
    ).json()
    review(wang, request, expect=403)
    review(zhang, request)
    admin.send("DELETE", f"/v1/users/{zhang.name}/grants", {"role": "publisher"}, expect=200)
    now = read(li, request)
    assert (now["approvals"], now["ignored_approvals"]) == ([], [zhang.name])
    assert has_reason(publish(li, request, expect=403), "approvals_missing", approvals=0, needed=1), (
        "who may not publish any more does not count"
    )


def test_publishes_exactly_the_approved_content(admin, make_user, protected_config):
    li, zhang = make_user("publisher"), make_user("publisher")
    request = open_request(li, protected_config)
    seen = dict(request)
    changed = li.put(
        f"{REQUESTS}/{request['number']}",
        {"configs": [{"address": protected_config, "content": "a: 666\n"}]},
        expect=200,
    ).json()
    review(zhang, seen, expect=412)
    zhang.post(f"{REQUESTS}/{request['number']}/reviews", {"verdict": "approve"}, expect=400)
    review(zhang, changed)
    same = li.put(
        f"{REQUESTS}/{request['number']}",
        {"title": "Better", "configs": [{"address": protected_config, "content": "a: 666\n"}]},
        expect=200,
    ).json()
    assert same["approvals"] == [zhang.name] and same["title"] == "Better", "the contents are those that were approved"

    admin.put(config_path(protected_config), b"a: 7\n", headers={"X-Config-Emergency": "hotfix"}, expect=200)
    assert read(li, request)["configs"][0]["outdated"]
    rejected = publish(li, request, expect=412)
    assert has_reason(rejected, "change_published", author="admin", version=3) and has_reason(
        rejected, "update_change_request"
    )
    newer = li.put(
        f"{REQUESTS}/{request['number']}",
        {"configs": [{"address": protected_config, "content": "a: 666\n"}]},
        expect=200,
    ).json()
    assert newer["approvals"] == [], "it is another difference"
    review(zhang, newer)
    publish(li, request)
    assert admin.read(protected_config).body == b"a: 666\n"


def test_can_be_sent_back_reopened_and_withdrawn(make_user, protected_config):
    li, zhang, wang = make_user("developer"), make_user("publisher"), make_user("developer")
    request = open_request(li, protected_config)
    review(zhang, request)
    review(zhang, request, "send_back", text="too much")
    publish(zhang, request, expect=412)
    again = li.put(f"{REQUESTS}/{request['number']}", {}, expect=200).json()
    assert (again["status"], again["approvals"]) == ("open", [])
    review(wang, request, "send_back", text="no", expect=403)
    review(wang, request, "withdraw", expect=403)
    assert review(li, request, "withdraw").json()["status"] == "withdrawn"
    review(zhang, request, "comment", text="a pity", expect=412)
    assert not zhang.items(REQUESTS, author=li.name) and zhang.items(REQUESTS, author=li.name, status="all")


def test_validates_content_like_a_publish(admin, make_user, protected_config, app):
    li = make_user("developer")
    rejected = li.post(
        REQUESTS, {"title": "x", "configs": [{"address": protected_config, "content": "a: 1\na: 2\n"}]}, expect=400
    )
    assert "line 2" in rejected.error[1]
    li.post(REQUESTS, {"title": " ", "configs": [{"address": protected_config, "content": "a: 2\n"}]}, expect=400)
    li.post(REQUESTS, {"title": "x", "configs": []}, expect=400)
    li.post(
        REQUESTS,
        {
            "title": "x",
            "configs": [
                {"address": protected_config, "content": "a: 2\n"},
                {"address": f"dev/{app}/default/a.yaml", "content": "a: 2\n"},
            ],
        },
        expect=400,
    )
    li.post(REQUESTS, {"title": "x", "configs": [{"address": protected_config + "x", "delete": True}]}, expect=404)
    li.post(
        REQUESTS,
        {"title": "x", "configs": [{"address": protected_config, "content": "a: 2\n", "if_match": 1}]},
        expect=412,
    )
    admin.delete(f"/v1/environments/{ENVIRONMENT}", expect=412)


def test_shows_a_secret_to_its_author_and_to_users_with_the_permission_reveal(node, admin, make_user, protected_config):
    secret = "password: correct-horse-battery\n"
    li, zhang = make_user("developer"), make_user("publisher")
    request = open_request(li, protected_config, secret, secret=True)
    assert read(li, request)["configs"][0]["content"] == secret
    hidden = read(zhang, request)["configs"][0]
    assert hidden["masked"] and hidden["content"] == "***" and "correct-horse" not in json.dumps(hidden)
    assert read(admin, request)["configs"][0]["content"] == secret
    assert has_reason(review(zhang, request, expect=403), "approver_cannot_reveal"), "zhang has not seen it"
    review(admin, request)
    publish(zhang, request)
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
    request = open_request(admin, protected_config, "password: correct-horse\n")
    admin.put(config_path(protected_config), b"a: 1\n", query={"secret": "false"}, headers=emergency, expect=200)
    li = make_user("developer")
    assert li.read(protected_config).body == b"a: 1\n"
    assert li.get(draft_path(protected_config), expect=200).body == b"***"
    hidden = read(li, request)["configs"][0]
    assert hidden["masked"] and "correct-horse" not in json.dumps(hidden)


def test_new_user_does_not_inherit_from_a_deleted_one_of_the_same_name(node, admin, make_user, protected_config):
    li, zhang = make_user("publisher"), make_user("publisher")

    def replace(user):
        password = "another good password"
        admin.delete(f"/v1/users/{user.name}", expect=200)
        admin.put(f"/v1/users/{user.name}", {"password": password}, expect=201)
        admin.post(f"/v1/users/{user.name}/grants", {"role": "publisher"}, expect=200)
        return log_in(node, user.name, password)

    request = open_request(li, protected_config)
    li.put(draft_path(protected_config), b"a: 3\n", expect=200)
    review(zhang, request)
    zhang.post(f"{REQUESTS}/{request['number']}/publish", {"at": "2096-01-01T00:00:00Z"}, expect=202)
    replace(zhang)
    now = read(li, request)
    assert now["approvals"] == [] and "publish_at" not in now and now["events"][-1]["what"] == "unschedule"
    publish(li, request, expect=403)

    successor = replace(li)
    now = read(successor, request)
    assert now["author"] == f"deleted/{li.name}" and now["authors"] == [now["author"]]
    assert (
        admin.items("/v1/drafts", environment=ENVIRONMENT, application=protected_config.split("/")[1])[0]["author"]
        == now["author"]
    )
    review(successor, request)
    publish(successor, request)


def test_empty_clusters_need_approvals_if_clients_can_choose_between_clusters(admin, protected_config, app):
    """A Spring client with the labels "eu-1,eu" reads the first cluster that exists."""
    clusters, reason = f"/v1/clusters/{ENVIRONMENT}/{app}", {"X-Config-Emergency": "a new site"}
    admin.put(f"{clusters}/eu", {}, expect=201)
    assert "labels" in admin.put(f"{clusters}/eu-1", {}, expect=403).error[1]
    admin.put(f"{clusters}/eu-1", {}, headers=reason, expect=201)
    admin.put(f"{clusters}/eu-1", {"description": "changes no read"}, expect=200)
    admin.delete(f"{clusters}/eu-1", expect=403)
    admin.delete(f"{clusters}/eu-1", headers=reason, expect=200)


def test_approved_request_can_start_a_gray_release(admin, make_user, protected_config):
    li = make_user("publisher")
    request = open_request(li, protected_config)
    path = f"{REQUESTS}/{request['number']}/publish"
    gray, canary = f"/v1/gray/{protected_config}", {"gray": "canary"}
    some = {"gray": {"name": "canary", "percent": 20}}
    li.post(path, some, expect=403)
    review(admin, request)
    li.post(path, {**some, "at": "2096-01-01T00:00:00Z"}, expect=400)
    started = li.post(path, some, expect=202).json()
    assert (started["status"], started["gray"]) == ("open", ["canary"])
    [release] = admin.get("/v1/gray", query={"address": protected_config}, expect=200).json()["items"]
    assert (release["change_request"], release["percent"], release["author"]) == (request["number"], 20, li.name)
    li.put(gray, {"percent": 100}, query=canary, expect=200)
    assert li.get(config_path(protected_config), headers={"X-Config-Instance": "shop-1"}).body == b"a: 2\n"
    assert admin.read(protected_config).body == b"a: 1\n"

    review(admin, request, "send_back", text="more errors")
    assert has_reason(li.post(gray, query=canary, expect=403), "approvals_missing", approvals=0, needed=1)
    li.put(f"{REQUESTS}/{request['number']}", {}, expect=200)
    review(admin, request)
    publish(li, request)
    assert admin.read(protected_config).body == b"a: 2\n"
    assert admin.get("/v1/gray", query={"address": protected_config}, expect=200).json()["items"] == []


def open_for_two(client, admin, guarded, other):
    """A change request with the content `c: 1` for both configs, approved and published for half of the instances."""
    admin.put(config_path(other), b"b: 1\n", headers={"X-Config-Emergency": "a%20test"}, expect=201)
    request = client.post(
        REQUESTS,
        {
            "title": "Both",
            "configs": [{"address": config_address, "content": "c: 1\n"} for config_address in (guarded, other)],
        },
        expect=201,
    ).json()
    review(admin, request)
    client.post(f"{REQUESTS}/{request['number']}/publish", {"gray": {"name": "canary", "percent": 50}}, expect=202)
    return request


def test_gray_releases_of_a_request_have_the_same_instances(admin, make_user, protected_config, app):
    other = f"{ENVIRONMENT}/{app}/default/other.yaml"
    open_for_two(make_user("publisher"), admin, protected_config, other)
    seen = {
        tuple(
            admin.get(config_path(config_address), headers={"X-Config-Instance": f"shop-{number}"}).body
            for config_address in (protected_config, other)
        )
        for number in range(20)
    }
    assert seen == {(b"c: 1\n", b"c: 1\n"), (b"a: 1\n", b"b: 1\n")}


def test_gray_releases_of_a_request_change_together(admin, make_user, protected_config, app):
    li, other = make_user("publisher"), f"{ENVIRONMENT}/{app}-other/default/other.yaml"
    request = open_for_two(li, admin, protected_config, other)
    gray, canary = f"/v1/gray/{protected_config}", {"gray": "canary"}
    application_publisher = make_user("publisher", application=app)
    for rejected in (
        application_publisher.put(gray, {"percent": 80}, query=canary, expect=403),
        application_publisher.post(gray, query=canary, expect=403),
    ):
        assert has_reason(rejected, "gray_has_configs_of_others") and f"{app}-other" not in rejected.text
    assert li.put(gray, {"percent": 80}, query=canary, expect=200).json()["together_with"] == [other]
    [changed] = li.get("/v1/gray", query={"address": other}, expect=200).json()["items"]
    assert (changed["percent"], changed["group"], changed["together_with"]) == (
        80,
        request["number"],
        [protected_config],
    )
    promoted = li.post(gray, query=canary, expect=200).json()
    assert (promoted["address"], promoted["together_with"]) == (protected_config, [other])
    assert admin.read(other).body == b"c: 1\n"
    assert read(li, request)["status"] == "published"
    assert admin.items(releases_path(other))[0]["change_request"] == request["number"]


def test_gray_releases_of_a_request_are_abandoned_together(admin, make_user, protected_config, app):
    li, other = make_user("publisher"), f"{ENVIRONMENT}/{app}/default/other.yaml"
    request = open_for_two(li, admin, protected_config, other)
    assert li.delete(f"/v1/gray/{other}", query={"gray": "canary"}, expect=200).json()["together_with"] == [
        protected_config
    ]
    assert li.get("/v1/gray", query={"address": protected_config}, expect=200).json()["items"] == []
    assert read(li, request)["status"] == "open"


def in_an_hour():
    return (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=1)).strftime("%Y-%m-%dT%H:%M:%SZ")


def wait_failed(client, request):
    """Waits until the scheduled publish has failed; the reason."""
    return wait_until(
        lambda: next((event["text"] for event in read(client, request)["events"] if event["what"] == "fail"), None),
        "it was tried",
    )


def test_is_published_at_its_scheduled_time(admin, make_user, protected_config, clock):
    li = make_user("publisher")
    request = open_request(li, protected_config)
    path = f"{REQUESTS}/{request['number']}/publish"
    at = in_an_hour()
    li.post(path, {"at": at}, expect=403)
    review(admin, request)
    li.post(path, {"at": "2026-01-01T00:00:00Z"}, expect=400)
    assert li.post(path, {"at": at}, expect=202).json()["scheduled_by"] == li.name
    assert "publish_at" not in li.delete(path, expect=200).json()
    li.post(path, {"at": at}, expect=202)
    clock.set(3601)
    wait_until(lambda: admin.get(config_path(protected_config)).body == b"a: 2\n", "it is published")
    assert admin.items(releases_path(protected_config))[0]["author"] == li.name


def test_remains_open_with_a_reason_if_it_cannot_be_published_at_its_time(admin, make_user, protected_config, clock):
    li = make_user("publisher")
    request = open_request(li, protected_config)
    review(admin, request)
    li.post(f"{REQUESTS}/{request['number']}/publish", {"at": in_an_hour()}, expect=202)
    admin.put(config_path(protected_config), b"a: 7\n", headers={"X-Config-Emergency": "hotfix"}, expect=200)
    clock.set(3601)
    assert has_reason(wait_failed(admin, request), "change_published")
    [failed] = admin.items("/v1/audit", action="change_request.fail", target=f"{ENVIRONMENT}/{request['number']}")
    assert has_reason(failed["after"]["reason"], "change_published"), "notifications send this member"
    now = read(admin, request)
    assert now["status"] == "open" and "publish_at" not in now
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
def test_scheduled_request_obeys_the_rules_of_its_time(
    admin, make_user, protected_config, clock, rules, reason, values
):
    """Those of the time when it was scheduled allowed it."""
    li = make_user("publisher")
    request = open_request(li, protected_config)
    review(admin, request)
    li.post(f"{REQUESTS}/{request['number']}/publish", {"at": in_an_hour()}, expect=202)
    admin.put(f"/v1/environments/{ENVIRONMENT}", rules, expect=200)
    clock.set(3601)
    assert has_reason(wait_failed(admin, request), reason, **values)
    now = read(admin, request)
    assert now["status"] == "open" and "publish_at" not in now
    assert admin.read(protected_config).body == b"a: 1\n"


def test_repeated_request_is_created_once(make_user, admin, protected_config):
    li = make_user("publisher")
    header = {"Idempotency-Key": f"open {li.name}".replace(" ", "-")}
    body = {"title": "Raise a", "configs": [{"address": protected_config, "content": "a: 2\n"}]}
    first, second = (li.post(REQUESTS, body, headers=header, expect=201) for _ in range(2))
    assert first.json()["number"] == second.json()["number"] and second.headers["X-Config-Repeated"] == "true"
    review(admin, first.json())
    header = {"Idempotency-Key": f"publish-{li.name}"}
    done = [publish(li, first.json(), headers=header) for _ in range(2)]
    assert done[0].json()["revision"] == done[1].json()["revision"] and done[1].headers["X-Config-Repeated"] == "true"


def test_backup_contains_rules_and_requests(make_node, tmp_path):
    node = make_node()
    admin = log_in(node)
    config_address = "prod/shop/default/a.yaml"
    admin.publish(config_address, b"a: 1\n")
    admin.put(
        "/v1/environments/prod",
        {"approvals": 2, "add_freezes": [{"weekly": "Fri 16:00-Mon 08:00", "zone": "UTC"}]},
        expect=200,
    )
    request = open_request(admin, config_address)
    command = Command(tmp_path / "home")
    created = command.json("backup", "create", tmp_path / "one.ccbackup", "--data-dir", node.data)
    admin.put("/v1/environments/prod", {"approvals": 0, "freezes": []}, expect=200)
    node.stop()
    command("backup", "restore", created["file"], "--data-dir", node.data, "--replace", "--yes")
    node.start()
    admin = log_in(node)
    rules = admin.get("/v1/environments/prod", expect=200).json()
    assert rules["approvals"] == 2 and rules["freezes"][0]["weekly"] == "Fri 16:00-Mon 08:00"
    admin.put(config_path(config_address), b"a: 2\n", expect=403)
    assert read(admin, request)["configs"][0]["content"] == "a: 2\n"
