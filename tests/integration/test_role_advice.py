"""A permission error names a role with which the command then works."""

import re
import shlex

import pytest

from harness.command import Command
from harness.errors import has_reason

# Most of these read something first, for which a lesser role would do.
COMMANDS = [
    "set dev/{app}/a.yaml a=2",
    "set dev/{app}/a.yaml a=2 --change-request Raise",
    "delete dev/{app}/a.yaml --yes",
    "rollback dev/{app} --yes",
    "draft publish dev/{app}/a.yaml",
    "env add of-{app}",
    "env set dev --description {app}",
    "env keys add {app}.host",
    "app set {app} --description new",
    "app cluster add dev {app} east",
    "team set {app} --description new",
    "team rules {app} prod --approvals 1",
    "user disable {user} --yes",
    "user list",
    "key delete {key} --yes",
    "notify list",
    "audit",
]


def log_in_without_roles(node, make_user, tmp_path):
    user = make_user()
    return user.name, Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=user.token)


@pytest.mark.parametrize("line", COMMANDS)
def test_the_advised_role_is_enough(node, admin, make_user, tmp_path, app, line):
    for content in (b"a: 0\n", b"a: 1\n"):
        admin.publish(f"dev/{app}/default/a.yaml", content)
    if line.startswith("draft"):
        admin.put(f"/v1/drafts/dev/{app}/default/a.yaml", b"a: 3\n", expect=200)
    admin.put(f"/v1/teams/{app}", {}, expect=201)
    key = admin.post("/v1/keys", {"application": app}, expect=201).json()["id"]
    words = shlex.split(line.format(app=app, key=key, user=make_user().name if "{user}" in line else ""))
    name, command = log_in_without_roles(node, make_user, tmp_path)
    [role] = re.findall(r"grant the role (\w+)", command(*words, expect=1).stderr)
    admin.post(f"/v1/users/{name}/grants", {"role": role}, expect=200)
    command(*words)


def test_adding_a_team_takes_a_global_administrator(node, make_user, tmp_path):
    _, command = log_in_without_roles(node, make_user, tmp_path)
    assert has_reason(command("team", "add", "search", expect=1).stderr, "cannot_add_or_change_team")
