"""Changes to the configs of several teams, the rules of a team, and what the audit log and refusals say of them."""

import pytest

from harness.changes import CHANGES, change_path, clock, node, open_change, publish, read, review
from harness.client import Client, config_path
from harness.command import Command
from harness.errors import has_reason

__all__ = ["clock", "node"]  # fixtures: pytest finds them by their names

SHARED = "application"
FREEZE = {"from": "2020-01-01T00:00:00Z", "until": "2099-01-01T00:00:00Z", "reason": "sale"}


@pytest.fixture
def shop(app):
    return f"{app}-shop"


@pytest.fixture
def travel(app):
    return f"{app}-travel"


@pytest.fixture
def keys(admin, app, shop, travel):
    """A config of each of two teams, whose names are those of their applications, in an environment of this test."""
    admin.put(f"/v1/environments/{app}", {}, expect=201)
    found = {}
    for name in (shop, travel):
        admin.put(f"/v1/teams/{name}", {}, expect=201)
        admin.put(f"/v1/applications/{name}", {"team": name}, expect=201)
        found[name] = f"{app}/{name}/default/a.yaml"
        admin.publish(found[name], "a: 1\n")
    return found


@pytest.fixture
def require(admin, app, keys):
    """require(shop, approvals=2) sets rules of the team."""
    return lambda team, **rules: admin.put(f"/v1/teams/{team}/rules/{app}", rules, expect=200)


@pytest.fixture
def parts(admin, app, keys):
    """A shared config of each team."""
    admin.put(f"/v1/applications/{SHARED}", {}, expect=(200, 201))
    admin.put(f"/v1/applications/{SHARED}", {"config_teams": {f"{team}.yaml": team for team in keys}}, expect=200)
    found = {team: f"{app}/{SHARED}/default/{team}.yaml" for team in keys}
    for address in found.values():
        admin.publish(address, "a: 1\n")
    return found


@pytest.fixture
def both(admin, app, parts):
    """An open change with both shared configs, each of which needs an approval."""
    admin.put(f"/v1/environments/{app}", {"approvals": 1}, expect=200)
    edits = [{"address": address, "content": "a: 2\n"} for address in parts.values()]
    return admin.post(CHANGES, {"title": "Git main", "edits": edits}, expect=201).json()


def waiting_changes(user, app):
    return [item["number"] for item in user.items(CHANGES, environment=app, waiting="true")]


def test_a_change_has_one_application(admin, keys):
    edits = [{"address": address, "content": "a: 2\n"} for address in keys.values()]
    admin.post(CHANGES, {"title": "Git main", "edits": edits}, expect=400)


def test_each_team_approves_its_part(admin, make_user, app, shop, travel, parts, both):
    li, wang = make_user("publisher", team=shop), make_user()
    admin.post(f"/v1/teams/{travel}/members", {"user": wang.name, "admin": True}, expect=200)
    assert read(li, both)["possible_approvers"] == [li.name]
    assert read(wang, both)["possible_approvers"] == [wang.name]
    admin.put(change_path(both), {"reviewers": [li.name]}, expect=200)
    assert waiting_changes(li, app) == waiting_changes(wang, app) == [both["number"]], (
        "a reviewer stands for one part only"
    )

    assert review(li, both).json()["approvals_missing"] == 1
    assert waiting_changes(li, app) == []
    admin.post(f"/v1/users/{li.name}/grants", {"role": "publisher", "team": travel}, expect=200)
    assert has_reason(publish(admin, both, expect=403), "approvals_missing", approvals=0, needed=1), (
        "li has not seen that part"
    )
    assert "approvals_missing" not in review(wang, both).json()
    publish(admin, both)

    for name, approver in ((shop, li), (travel, wang)):
        [record, *_] = admin.items("/v1/audit", target=parts[name], action="config.publish")
        assert record["after"]["approved_by"] == [approver.name]


def test_a_role_that_is_granted_during_the_review_approves_nothing_unseen(admin, make_user, shop, travel, parts, both):
    li = make_user("publisher", team=shop)
    seen = [edit["address"] for edit in read(li, both)["edits"]]
    admin.post(f"/v1/users/{li.name}/grants", {"role": "publisher", "team": travel}, expect=200)
    review(li, both, configs=[parts[shop] + ".other"], expect=403)
    assert review(li, both, configs=seen).json()["approvals_missing"] == 1
    assert "approvals_missing" not in review(li, both, configs=list(parts.values())).json()


def test_a_team_learns_no_names_of_the_other_configs(admin, make_user, app, shop, travel, parts, both):
    li = make_user("publisher", team=shop)
    path = change_path(both)
    review(admin, both, "comment", text="for all")
    review(admin, both, "comment", text="for the others", address=parts[travel], line=1)
    seen = read(li, both)
    assert ([edit["address"] for edit in seen["edits"]], seen["hidden_edit_count"]) == ([parts[shop]], 1)
    assert [event["text"] for event in seen["events"] if event["action"] == "comment"] == ["for all"]
    assert li.items(CHANGES, environment=app, application=SHARED, state="open")

    for response in (
        li.get("/v1/audit", query={"target": parts[shop]}, expect=200),
        li.get(path, expect=200),
        li.get(CHANGES, query={"state": "open"}, expect=200),
        publish(li, both, expect=403),
        review(li, both, "close", expect=403),
        li.put(path, {"edits": [{"address": parts[shop], "keep": True}]}, expect=403),
        review(li, both, "comment", text="mine?", thread=3, expect=404),
        review(li, both, "send_back", text="too much"),
    ):
        assert travel not in response.text and "for the others" not in response.text


def test_each_team_can_stop_a_gray_release_of_both_but_not_widen_it(
    cli, node, admin, make_user, shop, travel, both, tmp_path
):
    li, number = make_user("publisher", team=shop), both["number"]
    command = Command(tmp_path / "li", node, CONFIG_CENTER_TOKEN=li.token)
    command("change", "approve", number, "--if-match", both["revision"])
    review(make_user("publisher", team=travel), both)
    cli("change", "publish", number, "--steps", "10%,100%", "--every", "1h", "--no-wait")
    command("change", "publish", number, "--percent", "90", expect=1)
    command("change", "pause", number)
    command("change", "resume", number, expect=1)
    command("change", "stop", number)
    assert read(admin, both)["state"] == "stopped"


def test_a_team_reads_its_own_records_and_not_those_of_a_namesake(admin, make_user, shop, travel, require):
    require(shop, approvals=1)
    auditor = make_user("auditor", team=shop)
    namesake = admin.put(f"/v1/users/{shop}", {"password": "correct horse battery"}, expect=201).json()["name"]
    assert admin.items("/v1/audit", target=namesake)[0]["action"] == "user.create"
    assert [record["action"] for record in auditor.items("/v1/audit", target=shop)] == [
        "grant.add",
        "team.rules",
        "config.publish",
        "cluster.create",
        "application.create",
        "team.create",
    ]
    auditor.get("/v1/audit", query={"target": travel}, expect=403)


def test_a_change_that_too_few_users_can_approve_reports_so(cli, make_user, shop, keys, require):
    require(shop, approvals=10)
    make_user("publisher", application=shop)
    assert "too few users can approve" in cli("set", keys[shop], "a=2", "--change-request", "More").stderr


def test_the_rules_of_a_team_apply_to_its_applications_in_all_protocols(admin, app, shop, travel, keys, require):
    consul = Client(admin.node, admin.token, validate=False)
    require(shop, approvals=2)
    assert f"team {shop}" in admin.put(config_path(keys[shop]), b"a: 2\n", expect=403).error[1]
    assert consul.put(f"/v1/kv/{keys[shop]}", b"a: 2\n").status == 403
    assert open_change(admin, keys[shop])["approvals_needed"] == 2
    [listed] = [environment for environment in admin.items("/v1/environments") if environment["name"] == app]
    assert listed["teams"] == [{"team": shop, "applications": [shop], "approvals": 2}]

    require(shop, approvals=0, freezes=[FREEZE])
    assert "sale" in admin.put(config_path(keys[shop]), b"a: 2\n", expect=403).error[1]
    admin.publish(keys[travel], "a: 2\n")


def test_notices_and_hints_know_the_rules_of_a_team(cli, admin, app, shop, travel, require):
    require(shop, freezes=[FREEZE])
    assert f"{app} is frozen for the team {shop}" in cli("history", app).stdout
    for name, hint in ((shop, "change open"), (travel, "draft publish")):
        admin.publish(f"dev/{name}/default/new.yaml", "a: 1\n")
        assert hint in cli("promote", f"dev/{name}", app).stdout


def test_the_steps_of_a_team_make_a_rollout(node, admin, app, shop, travel, keys, require):
    require(shop, steps={"percents": [50, 100], "interval": "1h"})
    for name, address in keys.items():
        access_key = admin.post("/v1/keys", {"application": name, "environment": app}, expect=201).json()["key"]
        Client(node, access_key, validate=False).get(
            config_path(address), headers={"X-Config-Instance": name}, expect=200
        )
    assert Client(node, admin.token, validate=False).put(f"/v1/kv/{keys[shop]}", b"a: 3\n").status >= 400
    assert "changes" in admin.publish(keys[shop], "a: 2\n", expect=202)
    admin.publish(keys[travel], "a: 2\n", expect=200)


def test_an_application_does_not_leave_the_rules_of_its_team_unnoticed(admin, make_user, shop, keys, require):
    require(shop, approvals=1)
    make_user("admin", application=shop).put(f"/v1/applications/{shop}", {"team": ""}, expect=403)
    admin.put(config_path(keys[shop]), b"a: 2\n", expect=403)
    admin.put(f"/v1/applications/{shop}", {"team": ""}, expect=200)
    assert admin.items("/v1/audit", target=shop, action="application.update")[0]["after"]["weakened"] == ["approvals"]
    admin.publish(keys[shop], "a: 2\n")


def test_a_rejection_names_the_way_that_is_open(node, admin, make_user, shop, keys, tmp_path):
    lead, developer = make_user(), make_user("developer", application=shop)
    admin.post(f"/v1/teams/{shop}/members", {"user": lead.name, "admin": True}, expect=200)
    command = Command(tmp_path / "developer", node, CONFIG_CENTER_TOKEN=developer.token)
    assert "--change-request" in command("set", keys[shop], "a=2", expect=1).stderr
    assert (
        lead.name in make_user("viewer", application=shop).put(config_path(keys[shop]), b"a: 2\n", expect=403).error[1]
    )
    assert (
        lead.name
        not in make_user("viewer", application="other").put(config_path(keys[shop]), b"a", expect=403).error[1]
    )


def test_the_table_of_the_audit_log_shows_roles_and_reasons(cli, make_user, shop, keys):
    user = make_user("publisher", application=shop)
    assert "role=publisher" in cli("audit", "--target", user.name, "--action", "grant.add").stdout
    cli("set", keys[shop], "a=2", "--emergency", "outage")
    assert "outage" in cli("audit", "--target", keys[shop]).stdout
