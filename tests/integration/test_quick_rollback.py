"""A team's rule that lets its publishers undo the latest change at once."""

import pytest

from harness.client import config_path, releases_path
from harness.errors import has_reason

FROZEN = [{"from": "2026-01-01T00:00:00Z", "until": "2096-01-01T00:00:00Z"}]


class Scene:
    """An application of a team, in an environment of its own. All three have the same name."""

    def __init__(self, admin, publisher, name):
        self.admin, self.publisher, self.name = admin, publisher, name
        self.scope = f"{name}/{name}"

    def address(self, config):
        return f"{self.scope}/default/{config}.yaml"

    def publish(self, **contents):
        """Makes one change, and returns its number. None deletes a config."""
        configs = [
            {"address": self.address(config), **({"content": text} if text else {"delete": True})}
            for config, text in contents.items()
        ]
        self.admin.post("/v1/configs", {"configs": configs}, expect=200)
        return self.admin.get("/v1/rollback", query={"scope": self.scope}).json()["change"]["number"]

    def set_rules(self, **rules):
        self.admin.put(f"/v1/environments/{self.name}", {"approvals": 1, **rules}, expect=200)

    def roll_back(self, **target):
        return self.publisher.post("/v1/rollback", query=target or {"scope": self.scope})

    def read(self, config):
        response = self.admin.get(config_path(self.address(config)))
        return response.text if response.status == 200 else None


@pytest.fixture
def scene(admin, make_user, app):
    admin.put(f"/v1/environments/{app}", {"allow_quick_rollback": True}, expect=201)
    admin.put(f"/v1/teams/{app}", {}, expect=201)
    admin.put(f"/v1/teams/{app}/rules/{app}", {"quick_rollback": True}, expect=200)
    admin.put(f"/v1/applications/{app}", {"team": app}, expect=201)
    return Scene(admin, make_user("publisher", environment=app), app)


def test_it_undoes_a_whole_change_despite_approvals_steps_and_a_freeze(admin, scene):
    scene.publish(a="a: 1\n", gone="b: 1\n")
    change = scene.publish(a="a: 2\n", gone=None, added="c: 1\n")
    scene.set_rules(freezes=FROZEN, steps={})
    assert scene.publisher.get("/v1/rollback", query={"scope": scene.scope}).json()["quick"]
    [action] = scene.publisher.get(f"/v1/changes/{change}").json()["actions"]
    assert action["action"] == "roll_back" and "refusal" not in action
    assert scene.roll_back().status == 200
    assert [scene.read(config) for config in ("a", "gone", "added")] == ["a: 1\n", "b: 1\n", None]
    for config in ("a", "gone", "added"):
        record = admin.items("/v1/audit", target=scene.address(config))[0]
        assert record["actor"] == scene.publisher.name and record["after"]["quick_rollback"]


def test_it_takes_the_team_the_environment_and_a_publisher(admin, make_user, scene):
    scene.publish(a="a: 1\n")
    scene.publish(a="a: 2\n")
    rules = f"/v1/teams/{scene.name}/rules/{scene.name}"
    scene.set_rules(allow_quick_rollback=False)
    assert has_reason(scene.roll_back(), "review_required")
    scene.set_rules(allow_quick_rollback=True)
    admin.put(rules, {"quick_rollback": False}, expect=200)
    assert has_reason(scene.roll_back(), "review_required")
    admin.put(rules, {"quick_rollback": True}, expect=200)
    make_user("developer").post("/v1/rollback", query={"scope": scene.scope}, expect=403)
    scene.publisher.post(releases_path(scene.address("a")), query={"rollback": 1}, expect=200)


def test_it_publishes_nothing_but_the_state_before_the_latest_change(scene):
    scene.publish(a="a: 1\n", b="b: 1\n", c="c: 1\n")
    scene.publish(a="a: 2\n")
    earlier = scene.publish(c="c: 2\n")
    latest = scene.publish(a="a: 3\n", b="b: 2\n")
    scene.set_rules()
    for target in (
        {"change": earlier},
        {"scope": scene.address("c")},
        {"change": latest, "scope": scene.address("a")},
        {"scope": scene.address("a"), "release": 2},
        {"scope": scene.address("a"), "release": 1},
    ):
        assert has_reason(scene.roll_back(**target), "review_required"), target
    assert scene.roll_back().status == 200
    rollback = scene.admin.items(releases_path(scene.address("a")))[0]["change"]
    for change in (rollback, earlier):
        assert has_reason(scene.roll_back(change=change), "review_required")
    assert [scene.read(config) for config in "abc"] == ["a: 2\n", "b: 1\n", "c: 2\n"]


def test_it_brings_back_neither_an_older_release_nor_an_old_password(scene):
    for text in ("a: 1\npassword: first-one\n", "a: 2\npassword: first-one\n", "a: 3\npassword: second-one\n"):
        scene.publish(a=text)
    scene.set_rules()
    assert has_reason(scene.roll_back(scope=scene.address("a"), release=1), "review_required")
    assert has_reason(scene.roll_back(scope=scene.scope, keep_passwords="false"), "review_required")
    assert scene.roll_back().status == 200
    assert scene.read("a") == "a: 2\npassword: second-one\n"


def test_it_does_not_cover_a_shared_config_of_another_team(admin, scene):
    admin.put("/v1/teams/owners", {}, expect=201)
    admin.put("/v1/applications/application", {"team": scene.name, "config_teams": {"a.yaml": "owners"}})
    scene.scope = f"{scene.name}/application"
    scene.publish(a="a: 1\n")
    scene.publish(a="a: 2\n")
    scene.set_rules()
    assert has_reason(scene.roll_back(), "review_required")
    admin.put("/v1/applications/application", {"config_teams": {"a.yaml": ""}}, expect=200)
    assert scene.roll_back().status == 200


def test_the_command_line_sets_and_shows_it(admin, cli, scene):
    name = scene.name
    scene.publish(a="a: 1\n")
    scene.publish(a="a: 2\n")
    cli("env", "set", name, "--no-allow-quick-rollback", "--approvals", 1)
    cli("team", "rules", name, name, "--no-quick-rollback")
    assert f"env set {name} --allow-quick-rollback" in cli("team", "rules", name, name, "--quick-rollback").stderr
    cli("env", "set", name, "--allow-quick-rollback")
    for action in ("team.rules", "environment.update"):
        assert admin.items("/v1/audit", target=name, action=action)[0]["after"]["weakened"] == ["quick_rollback"]
    assert "allow_quick_rollback: true" in cli("env", "show", name).stdout
    assert "quick_rollback: true" in cli("team", "show", name).stdout
    preview = cli("rollback", scene.scope, "--dry-run")
    assert "quick rollback" in preview.stdout + preview.stderr
    cli("rollback", scene.scope, "--yes")
    assert scene.read("a") == "a: 1\n"
