"""An environment that accepts only declared applications."""

import urllib.parse

import pytest

from harness.client import Client, config_path, draft_path
from harness.errors import has_reason
from harness.node import Node
from harness.zip_files import make_zip


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("declared"), protocols_nacos="true").start()
    yield node
    node.stop()
    node.check_log()


@pytest.fixture(scope="module", autouse=True)
def strict_prod(admin):
    admin.put("/v1/environments/prod", {"declared_applications_only": True}, expect=200)


def in_prod(app):
    return f"prod/{app}/default/a.yaml"


def unchecked(admin):
    return Client(admin.node, admin.token, validate=False)


def by_nacos(admin, app):
    fields = {"tenant": "prod", "group": app, "dataId": "a.yaml", "content": "a: 1\n", "accessToken": admin.token}
    headers = {"Content-Type": "application/x-www-form-urlencoded"}
    return unchecked(admin).post("/nacos/v1/cs/configs", urllib.parse.urlencode(fields).encode(), headers=headers)


def by_import(admin, app, **query):
    return admin.post("/v1/import/prod", make_zip({f"{app}/default/a.yaml": b"a: 1\n"}), query=query)


WAYS = {
    "publish": lambda admin, app: admin.put(config_path(in_prod(app)), b"a: 1\n"),
    "dry run": lambda admin, app: admin.put(config_path(in_prod(app)), b"a: 1\n", query={"dry_run": "true"}),
    "emergency": lambda admin, app: admin.put(
        config_path(in_prod(app)), b"a: 1\n", headers={"X-Config-Emergency": "x"}
    ),
    "check": lambda admin, app: admin.post("/v1/check", {"address": in_prod(app), "content": "a: 1\n"}),
    "draft": lambda admin, app: admin.put(draft_path(in_prod(app)), b"a: 1\n"),
    "change": lambda admin, app: admin.post(
        "/v1/changes", {"title": "New", "edits": [{"address": in_prod(app), "content": "a: 1\n"}]}
    ),
    "import": by_import,
    "preview of an import": lambda admin, app: by_import(admin, app, dry_run="true"),
    "Consul": lambda admin, app: unchecked(admin).put(f"/v1/kv/{in_prod(app)}", b"a: 1\n"),
    "Nacos": by_nacos,
    "cluster": lambda admin, app: admin.put(f"/v1/clusters/prod/{app}/east", {}),
    "schema": lambda admin, app: admin.put(f"/v1/schemas/{in_prod(app)}", {"type": "object"}),
    "access key": lambda admin, app: admin.post("/v1/keys", {"application": app, "environment": "prod"}),
    "role": lambda admin, app: admin.post(
        "/v1/users/admin/grants", {"role": "viewer", "application": app, "environment": "prod"}
    ),
}


@pytest.mark.parametrize("way", WAYS)
def test_a_typo_creates_nothing(admin, app, way):
    assert "accepts only declared applications" in WAYS[way](admin, app).text
    admin.get(f"/v1/applications/{app}", expect=404)
    admin.put(f"/v1/applications/{app}", {}, expect=201)
    accepted = WAYS[way](admin, app)
    assert accepted.status < 300 and "declared" not in accepted.text, accepted


def test_a_config_in_another_environment_declares_nothing(admin, cli, app):
    admin.publish(f"dev/{app}/default/a.yaml", b"a: 1\n")
    assert cli.json("app", "show", app)["undeclared"]
    for preview in (["--dry-run"], []):
        refused = cli("promote", f"dev/{app}", "prod", *preview, expect=1).stderr
        assert has_reason(refused, "application_only_named")
    cli("team", "add", f"of-{app}")
    cli("app", "set", app, "--team", f"of-{app}")
    admin.publish(in_prod(app), b"a: 1\n")


def test_turning_it_on_locks_no_application_out_and_turning_it_off_weakens(admin, cli, app):
    admin.publish(f"staging/{app}/default/a.yaml", b"a: 1\n")
    cli("env", "set", "staging", "--declared-applications-only")
    admin.publish(f"staging/{app}/default/b.yaml", b"b: 1\n")
    admin.publish(f"staging/{app}x/default/a.yaml", b"a: 1\n", expect=403)
    cli("env", "set", "staging", "--no-declared-applications-only")
    assert admin.items("/v1/audit", target="staging")[0]["after"]["weakened"] == ["declared_applications_only"]
    admin.publish(f"staging/{app}x/default/a.yaml", b"a: 1\n")
