"""Every entry point makes every check, except those that it skips on purpose: the table in
docs/decisions/0096-an-edit-has-a-base.md. test_merging.py has its column of bases."""

import io
import urllib.parse
import zipfile

import pytest

from harness import changes
from harness.client import Client, config_path, draft_path
from harness.node import Node

NAME = "application.yaml"
GOOD = "pool: 4\n"


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("entry-points"), protocols_nacos="true").start()
    yield node
    node.stop()
    node.check_log()


class Config:
    """A config in an environment of its own. Each entry point gives it `content`, and returns the last response."""

    def __init__(self, node, admin, app):
        self.node, self.admin, self.client, self.app = node, admin, admin, app
        self.address, self.source = f"{app}/{app}/default/{NAME}", f"{app}-source/{app}/default/{NAME}"
        for environment in (app, f"{app}-source"):
            admin.put(f"/v1/environments/{environment}", {}, expect=201)

    def edit(self, content):
        return {"address": self.address, "content": content}

    def publish(self, content):
        return self.client.put(config_path(self.address), content)

    def transaction(self, content):
        return self.client.post("/v1/configs", {"configs": [self.edit(content)]})

    def save_draft(self, content):
        return self.client.put(draft_path(self.address), content)

    def publish_draft(self, content):
        self.admin.put(draft_path(self.address), content, query={"empty": "true"}, expect=(200, 201))
        return self.client.put(config_path(self.address), query={"from": "draft"})

    def change(self, content):
        return self.client.post(changes.CHANGES, {"title": "Edit", "edits": [self.edit(content)]})

    def gray_release(self, content):
        return self.client.post(changes.CHANGES, {"edits": [self.edit(content)], "targeting": {"labels": ["a"]}})

    def import_zip(self, content, **query):
        packed = io.BytesIO()
        with zipfile.ZipFile(packed, "w") as archive:
            archive.writestr(f"default/{NAME}", content)
        return self.client.post(f"/v1/import/{self.app}/{self.app}", packed.getvalue(), query=query)

    def import_for_review(self, content):
        return self.import_zip(content, title="Import")

    def consul(self, content):
        return Client(self.node, self.client.token, validate=False).put(f"/v1/kv/{self.address}", content)

    def nacos(self, content):
        form = {"tenant": self.app, "group": self.app, "dataId": NAME, "content": content}
        target = "/nacos/v1/cs/configs?" + urllib.parse.urlencode(form | {"accessToken": self.client.token})
        return Client(self.node, validate=False).post(target)

    def rollback(self, _):
        return self.client.post(f"/v1/releases/{self.address}", query={"rollback": 1})

    def rollback_of_change(self, _):
        return self.client.post("/v1/rollback", query={"scope": self.address})

    def promotion(self, content):
        self.admin.publish(self.source, content, empty="true")
        return self.client.post("/v1/promote", {"from": self.source, "to": self.app, "take_conflicts": True})


# Each check has a content that fails it, and what must be set up for that.


def syntax(config, make_user):
    return "pool: [\n"


def blank_content(config, make_user):
    return "\n"


def schema(config, make_user):
    config.admin.put(f"/v1/schemas/{config.address}", {"properties": {"pool": {"maximum": 8}}}, expect=201)
    return "pool: 9\n"


def refused_warning(config, make_user):
    config.admin.put(f"/v1/environments/{config.app}", {"refuse_warnings": ["yaml-yes-no"]}, expect=200)
    return "pool: 4\ncountry: no\n"


def clear_text(config, make_user):
    encrypted = config.admin.post(f"/v1/encrypt/{config.app}/{config.app}", "old", expect=200).json()["encrypted"]
    config.admin.publish(config.address, f"pool: 4\npassword: {encrypted}\n")
    return "pool: 4\npassword: new\n"


def permission(config, make_user):
    config.client = make_user("viewer")
    return "pool: 5\n"


CHECKS = [syntax, blank_content, schema, refused_warning, clear_text, permission]
# The checks that each entry point skips. The source of a rollback or a promotion always has a valid syntax.
SKIPPED = {
    "publish": [],
    "transaction": [],
    "save_draft": [syntax, schema, refused_warning, clear_text],
    "publish_draft": [blank_content],
    "change": [],
    "gray_release": [],
    "import_zip": [],
    "import_for_review": [],
    "consul": [],
    "nacos": [],
    "rollback": [blank_content, refused_warning, clear_text],
    "rollback_of_change": [blank_content, refused_warning, clear_text],
    "promotion": [blank_content, schema, refused_warning, clear_text],
}
NEEDS_VALID_SOURCE = ("rollback", "rollback_of_change", "promotion")
OLD_CONTENTS = {
    blank_content: "\n",
    schema: "pool: 9\n",
    refused_warning: "pool: 4\ncountry: no\n",
    permission: "pool: 5\n",
}


@pytest.mark.parametrize(
    ("entry_point", "check"),
    [(name, check) for name in SKIPPED for check in CHECKS if check != syntax or name not in NEEDS_VALID_SOURCE],
)
def test_entry_point_skips_only_its_own_checks(node, admin, app, make_user, entry_point, check):
    config = Config(node, admin, app)
    admin.publish(config.address, OLD_CONTENTS.get(check, "password: new\n"), empty="true")
    admin.publish(config.address, GOOD)
    content = check(config, make_user)
    before = admin.read(config.address).revision
    response = getattr(config, entry_point)(content)
    if check in SKIPPED[entry_point]:
        assert response.status < 300, response
    else:
        assert response.status == (403 if check == permission else 400), response
        assert admin.read(config.address).revision == before
