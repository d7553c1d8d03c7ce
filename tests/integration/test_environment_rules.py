"""Rules of environments: approvals, freeze times and emergencies, for each way to change a config."""

import datetime
import json
import urllib.parse

import pytest

from harness.changes import (
    ENVIRONMENT,
    address,
    clock,
    node,
    open_change,
    protected_config,
    publish,
    start_gray,
    stop,
    target,
)
from harness.client import Client, config_path, draft_path, log_in, releases_path
from harness.errors import has_reason
from harness.node import ADMIN_PASSWORD
from harness.zip_files import make_zip

__all__ = ["clock", "protected_config", "address", "node"]  # fixtures: pytest finds them by their names


def by_nacos(admin, method, key, path="/nacos/v1/cs/configs", **headers):
    """As Nacos' clients send it."""
    environment, application, _, name = key.split("/")
    client = Client(admin.node, validate=False)
    token = client.post(
        "/nacos/v1/auth/login?" + urllib.parse.urlencode({"username": "admin", "password": ADMIN_PASSWORD}), expect=200
    ).json()["accessToken"]
    fields = urllib.parse.urlencode(
        {"tenant": environment, "group": application, "dataId": name, "content": "a: 9\n", "accessToken": token}
    )
    if method == "DELETE":
        return client.delete(f"{path}?{fields}")
    return client.post(path, fields.encode(), headers={**headers, "Content-Type": "application/x-www-form-urlencoded"})


def by_consul(admin, method, path, body=b""):
    return Client(admin.node, admin.token, validate=False).send(method, path, body)


def roll_back_revision(admin, config_address):
    revision = admin.items(releases_path(config_address))[0]["revision"]
    return admin.post(f"/v1/revisions/{revision}/rollback")


def publish_draft(admin, config_address):
    admin.put(draft_path(config_address), b"a: 9\n", query={"force": "true"}, expect=200)
    return admin.put(config_path(config_address), query={"from": "draft"})


WRITE_METHODS = {
    "publish": lambda admin, config_address: admin.put(config_path(config_address), b"a: 9\n"),
    "draft": publish_draft,
    "several": lambda admin, config_address: admin.post(
        "/v1/configs", {"configs": [{"address": config_address, "content": "a: 9\n"}]}
    ),
    "several, deleting": lambda admin, config_address: admin.post(
        "/v1/configs", {"configs": [{"address": config_address, "delete": True}]}
    ),
    "delete": lambda admin, config_address: admin.delete(config_path(config_address)),
    "rollback": lambda admin, config_address: admin.post(releases_path(config_address), query={"rollback": 1}),
    "rollback of a revision": roll_back_revision,
    "import": lambda admin, key: admin.post(
        "/v1/import/" + "/".join(key.split("/")[:2]), make_zip({"default/application.yaml": b"a: 9\n"})
    ),
    "Consul": lambda admin, key: by_consul(admin, "PUT", "/v1/kv/" + key, b"a: 9\n"),
    "Consul, deleting": lambda admin, key: by_consul(admin, "DELETE", "/v1/kv/" + key),
    "Consul, deleting all": lambda admin, key: by_consul(
        admin, "DELETE", "/v1/kv/" + key.rpartition("/")[0] + "?recurse"
    ),
    "Consul, transaction": lambda admin, key: by_consul(
        admin, "PUT", "/v1/txn", json.dumps([{"KV": {"Verb": "set", "Key": key, "Value": "YTogOQo="}}]).encode()
    ),
    "Nacos": lambda admin, key: by_nacos(admin, "POST", key),
    "Nacos, deleting": lambda admin, key: by_nacos(admin, "DELETE", key),
    "Nacos, admin API": lambda admin, key: by_nacos(admin, "POST", key, "/nacos/v3/admin/cs/config"),
}


@pytest.mark.parametrize("method", WRITE_METHODS)
def test_rules_apply_to_each_way_to_change_a_config(admin, protected_config, method):
    """Also for administrators. Without rules, each way works."""
    rejected = WRITE_METHODS[method](admin, protected_config)
    assert rejected.status == 403, rejected
    assert has_reason(rejected.text, "review_required") and "1 approval" in rejected.text
    assert admin.read(protected_config).body == b"a: 1\n"

    admin.put(
        f"/v1/environments/{ENVIRONMENT}",
        {
            "approvals": 0,
            "add_freezes": [{"from": "2026-01-01T00:00:00Z", "until": "2096-01-01T00:00:00Z", "reason": "migration"}],
        },
        expect=200,
    )
    rejected = WRITE_METHODS[method](admin, protected_config)
    assert rejected.status == 403 and "migration" in rejected.text and "2096" in rejected.text, rejected
    assert admin.read(protected_config).body == b"a: 1\n"

    admin.put(f"/v1/environments/{ENVIRONMENT}", {"freezes": []}, expect=200)
    assert WRITE_METHODS[method](admin, protected_config).status == 200
    assert admin.get(config_path(protected_config)).body != b"a: 1\n"


def test_a_beta_release_of_nacos_needs_approvals(admin, protected_config):
    rejected = by_nacos(admin, "POST", protected_config, betaIps="10.0.0.7")
    assert rejected.status == 403 and "1 approval" in rejected.text, rejected


def test_unchanged_content_needs_no_approval(admin, protected_config):
    """So a pipeline can run again without an error."""
    assert admin.put(config_path(protected_config), b"a: 1\n", expect=200).json()["unchanged"]
    admin.put(draft_path(protected_config), b"a: 5\n", expect=200)


def test_emergency_bypasses_the_rules_and_is_recorded(admin, make_user, protected_config):
    li = make_user("publisher")
    header = {"X-Config-Emergency": urllib.parse.quote("商店宕机")}
    assert "emergency" in li.put(config_path(protected_config), b"a: 8\n", headers=header, expect=403).error[1]
    admin.post(f"/v1/users/{li.name}/grants", {"role": "emergency", "environment": ENVIRONMENT}, expect=200)
    assert li.put(config_path(protected_config), b"a: 8\n", headers=header, expect=200).json()["emergency"] is True
    assert admin.items(releases_path(protected_config))[0]["emergency"] == "商店宕机"
    record = next(
        item
        for item in admin.items("/v1/audit", target=protected_config)
        if item["outcome"] == "done" and item["action"] == "config.publish"
    )
    assert record["after"]["emergency"] is True and record["after"]["reason"] == "商店宕机"

    change = open_change(li, protected_config)
    publish(li, change, expect=403)
    publish(li, change, headers=header)
    assert admin.read(protected_config).body == b"a: 2\n"
    admin.delete(config_path(protected_config), headers=header, expect=200)
    admin.post(releases_path(protected_config), query={"rollback": 1}, headers=header, expect=(200, 201))


def test_emergency_is_another_request_than_the_rejected_one(admin, app, protected_config):
    """With the same idempotency key, it would get the first refusal again."""
    once = {"Idempotency-Key": f"urgent-{app}"}
    admin.put(config_path(protected_config), b"a: 8\n", headers=once, expect=403)
    rejected = admin.put(
        config_path(protected_config), b"a: 8\n", headers={**once, "X-Config-Emergency": "shop is down"}, expect=422
    )
    assert has_reason(rejected, "idempotency_key_reused")
    assert (
        admin.put(config_path(protected_config), b"a: 8\n", headers=once, expect=403).headers["X-Config-Repeated"]
        == "true"
    )


def test_rules_apply_to_gray_releases(admin, protected_config):
    """Also for a few instances. Returning to the published content is always allowed."""
    header = {"X-Config-Emergency": "shop is down"}
    assert start_gray(admin, protected_config, "a: 2\n", expect=403)["error"]["reason"] == "review_required"
    gray = start_gray(admin, protected_config, "a: 2\n", percent=10, headers=header)
    target(admin, gray, percent=50, expect=403)
    publish(admin, gray, expect=403)
    stop(admin, gray)


def test_freeze_times_follow_the_clock_of_the_cluster(admin, protected_config, clock):
    now = datetime.datetime.now(datetime.timezone.utc)
    begins, ends = (now + datetime.timedelta(days=days) for days in (10, 12))
    admin.put(
        f"/v1/environments/{ENVIRONMENT}",
        {
            "approvals": 0,
            "freezes": [
                {
                    "from": begins.strftime("%Y-%m-%dT%H:%M:%SZ"),
                    "until": ends.strftime("%Y-%m-%dT%H:%M:%SZ"),
                    "reason": "Christmas",
                }
            ],
        },
        expect=200,
    )
    admin.publish(protected_config, b"a: 2\n")
    clock.set(11 * 86400)
    admin = log_in(admin.node)
    assert "Christmas" in admin.put(config_path(protected_config), b"a: 3\n", expect=403).error[1]
    frozen = admin.get(f"/v1/environments/{ENVIRONMENT}").json()
    assert (
        frozen["frozen_until"].startswith(ends.strftime("%Y-%m-%dT%H:%M:%S")) and frozen["frozen_reason"] == "Christmas"
    )
    clock.set(13 * 86400)
    admin = log_in(admin.node)
    admin.publish(protected_config, b"a: 3\n")
    admin.put(
        f"/v1/environments/{ENVIRONMENT}",
        {"add_freezes": [{"weekly": "Mon 00:00-Sun 24:00", "zone": "Asia/Shanghai"}]},
        expect=400,
    )
    rules = admin.put(
        f"/v1/environments/{ENVIRONMENT}",
        {
            "add_freezes": [
                {"weekly": "Mon 00:00-Fri 00:00", "zone": "Asia/Shanghai"},
                {"weekly": "Thu 00:00-Mon 01:00", "zone": "UTC"},
            ]
        },
        expect=200,
    ).json()
    assert [freeze["weekly"] for freeze in rules["freezes"]] == ["Mon 00:00-Fri 00:00", "Thu 00:00-Mon 01:00"], (
        "what is over is gone"
    )
    admin.put(config_path(protected_config), b"a: 4\n", expect=403)


def test_command_line_sets_the_rules(cli, admin):
    cli("env", "add", "careful", "--approvals", "2", "--freeze", "Fri 16:00-Mon 08:00 Europe/Berlin weekend")
    cli("env", "set", "careful", "--freeze", "2096-12-24T18:00+01:00/2096-12-27T08:00+01:00 Christmas")
    rules = admin.get("/v1/environments/careful", expect=200).json()
    assert rules["approvals"] == 2
    assert rules["freezes"] == [
        {"weekly": "Fri 16:00-Mon 08:00", "zone": "Europe/Berlin", "reason": "weekend"},
        {"from": "2096-12-24T17:00:00.000Z", "until": "2096-12-27T07:00:00.000Z", "reason": "Christmas"},
    ]
    cli("env", "set", "careful", "--no-freezes", "--approvals", "0")
    assert "freezes" not in admin.get("/v1/environments/careful").json()
    assert (
        "Europe/Atlantis"
        in cli("env", "set", "careful", "--freeze", "Fri 16:00-Mon 08:00 Europe/Atlantis", expect=1).stderr
    )
    assert cli("env", "set", "careful", "--freeze", "Christmas", expect=2)
