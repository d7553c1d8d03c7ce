"""The features that work on the content of one config, for each format and shape."""

import json

from features.meter import index_seconds, wait_until_settled
from features.scene import CHANGE_NUMBER, Scene, feature
from features.shapes import SHAPES, YAML
from harness.changes import change_path, open_change, stop
from harness.client import config_path, draft_path, releases_path
from harness.command import Command
from harness.node import wait_until

SCHEMA = {
    "$defs": {
        "value": {
            "additionalProperties": {"$ref": "#/$defs/value"},
            "items": {"$ref": "#/$defs/value"},
            "propertyNames": {"pattern": "^.{1,2048}$"},
            "minimum": 0,
        }
    },
    "$ref": "#/$defs/value",
}


def has_keys(shape):
    return shape.key is not None


def is_merged(shape):
    return shape.is_merged


def is_ordinary(shape):
    return shape.is_ordinary


def is_merged_and_ordinary(shape):
    return shape.is_merged and shape.is_ordinary


class LargeDocument(Scene):
    """`document` is published at `address`, and differs in 2% of its values from the release before."""

    shapes, usual_size = SHAPES, 95_000

    def prepare(self):
        self.name = {"env": ".env", "text": "nginx.conf"}.get(self.shape.format, f"application.{self.shape.format}")
        self.address, self.document = self.locate("dev/shop"), self.make_document(self.size)
        for address in self.locate("staging/shop"), self.address:
            self.admin.publish(address, self.document.text)
        self.publish_edit()

    def locate(self, application):
        return f"{application}/default/{self.name}"

    def edit(self):
        """Returns the next text, which the caller publishes."""
        self.document = self.document.edit()
        return self.document.text

    def publish_edit(self):
        """Returns the release. A new one also keeps the node from answering with a cached response."""
        return self.admin.publish(self.address, self.edit())["release"]

    def publish_copy(self, **query):
        """Publishes the document in an application of its own, for features that would disturb the others."""
        application = f"dev/{self.make_name()}"
        self.admin.publish(self.locate(application), self.document.text, **query)
        return application

    def cli_for_yaml(self, *arguments, **kwargs):
        """For commands that only pass a content on, so that its format and shape cannot matter to them."""
        if self.shape is YAML:
            self.cli(*arguments, **kwargs)

    @feature("publish")
    def publish(self):
        self.http("PUT", config_path(self.address), self.edit(), shows=CHANGE_NUMBER)
        if self.shape is YAML:
            self.cli(
                "publish", self.address, "--file", self.write_file(self.name, self.edit()), "--force", shows="release"
            )

    @feature("publish with a base", has_keys)
    def publish_with_base(self):
        base, ours = self.publish_edit(), self.document.edit(part=25)
        self.publish_edit()
        self.http("PUT", config_path(self.address), ours.text, base_release=base, shows=CHANGE_NUMBER)
        merged = self.admin.read(self.address).text
        assert ours.latest_value in merged and self.document.latest_value in merged
        self.publish_edit()

    @feature("get", lambda shape: shape is YAML)
    def get(self):
        self.http("GET", config_path(self.address), shows=self.document.latest_value)
        self.cli("get", self.address, shows=self.document.latest_value)

    @feature("edit", is_ordinary)
    def edit_in_editor(self):
        edited = self.command.home / self.write_file(self.name, self.edit())
        command = Command(self.command.home, self.node, CONFIG_CENTER_TOKEN=self.admin.token, EDITOR=f"cp {edited}")
        self.cli("edit", self.address, "--yes", command=command, shows="release")
        assert self.document.latest_value in self.admin.read(self.address).text

    @feature("get a key", has_keys)
    def get_key(self):
        key, value = self.document.entries().popitem()
        self.cli("get", self.address, key, shows=value)

    @feature("merged", is_merged)
    def merged(self):
        self.publish_edit()
        self.http("POST", "/v1/merged/dev/shop/default", {"resolve": True}, shows=self.document.latest_value)
        self.cli_for_yaml("get", "dev/shop", "--merged", "--as", "yaml", shows=self.document.latest_value)

    @feature("overlay", lambda shape: shape.is_merged and shape.is_ordinary and shape.format != "env")
    def overlay(self):
        application, overlay = self.publish_copy(), self.document.edit()
        address = self.locate(application).replace("application.", "application-dev.")
        self.http("PUT", config_path(address), overlay.text, step="publish", shows='"release":1')
        self.http("POST", f"/v1/merged/{application}/default", {}, step="merged", shows=overlay.latest_value)

    @feature("other protocols", lambda shape: str(shape) in ("yaml", "properties"))
    def other_protocols(self):
        self.publish_edit()
        namespace, shows = self.name.removesuffix(".properties"), self.document.latest_value
        self.http("GET", "/spring/dev/shop/default", interface="Spring", shows=shows)
        self.http("GET", "/spring/dev/shop-default.yml", step="as a file", interface="Spring", shows=shows)
        self.http("GET", f"/apollo/dev/configs/shop/default/{namespace}", interface="Apollo", shows=shows)
        self.http("GET", f"/v1/kv/{self.address}", interface="Consul", shows=self.address)

    @feature("agent and run", is_merged_and_ordinary)
    def agent_and_run(self):
        output = {
            "path": str(self.command.home / f"{self.make_name()}.json"),
            "configs": ["dev/shop/"],
            "format": "json",
        }
        settings = self.write_file("agent.json", json.dumps({"files": [output]}))
        self.cli("agent", "--once", "--config", settings, step="agent", shows=output["path"])
        self.cli("run", "dev/shop", "--", "env", step="run", shows=self.document.latest_value)

    @feature("set", has_keys)
    def set_keys(self):
        entries = self.document.edit().entries()
        self.cli("set", self.address, *(f"{key}={value}" for key, value in entries.items()), shows="published 1")
        assert entries.popitem()[1] in self.admin.read(self.address).text
        if self.shape.is_ordinary:  # Some other shapes have more keys than a request may list.
            edits = [{"key": key, "value": value} for key, value in entries.items()][:20]  # the limit of a request
            item = {"format": self.shape.format, "content": self.document.text, "edits": edits}
            self.http("POST", "/v1/entries", {"items": [item]}, shows=edits[-1]["value"])
        self.publish_edit()

    @feature("lint")
    def lint(self):
        self.cli("lint", self.write_file(self.name, self.document.text), "-o", "json", shows=self.name)
        if self.shape.is_ordinary:
            self.http("POST", "/v1/check", {"address": self.address, "content": self.document.text}, shows="problems")

    @feature("schema", is_merged)
    def schema(self):
        address = self.locate(self.publish_copy())
        self.admin.put(f"/v1/schemas/{address}", SCHEMA, expect=201)
        self.http("PUT", config_path(address), self.document.edit().text, step="publish", shows='"release":2')

    @feature("propose a schema", is_merged_and_ordinary)
    def propose_schema(self):
        address = self.locate(f"dev/{self.make_name()}")
        self.admin.publish(address, self.make_document(self.size // 40).text)  # a schema can have 256 KiB
        self.cli("schema", "propose", address, shows="properties")

    @feature("search index")
    def update_search_index(self):
        def wait_for_index():
            wait_until_settled(self.node.process.pid)
            wait_until(lambda: self.node.metrics()["config_center_index_lag"] == 0, "the search index is complete")

        wait_for_index()
        with self.measure("after a publish", "HTTP", index_seconds):
            self.publish_edit()
            wait_for_index()

    @feature("search", is_ordinary)
    def search(self):
        value = self.document.latest_value
        self.http("GET", "/v1/configs", application="shop", q=value, **{"in": "all"}, shows=self.address)
        self.cli_for_yaml("secret", "find", "dev/shop", "-o", "json", step="for passwords", shows="[]")

    @feature("diff of releases")
    def diff_releases(self):
        release, edited = self.publish_edit(), self.document.edit()
        query = {"diff": f"{release - 1}..{release}"}
        self.http("GET", releases_path(self.address), **query, shows=self.document.latest_value)
        file = self.write_file(self.name, edited.text)
        self.cli("diff", self.address, "--file", file, step="and a file", shows=edited.latest_value)

    @feature("diff of environments", max_publishes=3)
    def diff_environments(self):
        self.http("GET", "/v1/compare", left="dev/shop", right="staging/shop", shows=self.name)
        self.cli_for_yaml("diff", "dev/shop", "staging/shop", shows=self.name)

    @feature("promote", max_publishes=5)
    def promote(self):
        draft = draft_path(self.locate("staging/shop"))
        self.http("POST", "/v1/promote", {"from": "dev/shop", "to": "staging"}, shows='"saved":true')
        assert self.document.latest_value in self.admin.get(draft, expect=200).text
        self.admin.delete(draft, expect=200)
        self.cli_for_yaml("promote", "dev/shop", "staging", "--dry-run", step="dry run", shows=self.name)

    @feature("blame")
    def blame(self):
        address = self.locate(self.publish_copy())
        self.admin.publish(address, self.document.edit().text)
        self.http("GET", f"/v1/blame/{address}", shows='"release":2')
        self.cli_for_yaml("explain", address, shows="admin")

    @feature("explain", is_merged_and_ordinary)
    def explain(self):
        application = self.publish_copy()
        key, value = self.document.entries().popitem()
        self.http("GET", f"/v1/explain/{application}/default", key=key, step="a key", shows=value)
        self.cli_for_yaml("explain", application, step="all keys", shows=".pool.size")

    @feature("draft", lambda shape: shape is YAML)
    def draft(self):
        self.http("PUT", draft_path(self.address), self.edit(), step="save", shows='"valid":true')
        self.cli("draft", "publish", self.address, "--yes", step="publish", shows="release")

    @feature("review", is_ordinary)
    def review(self):
        edit = {"address": self.address, "content": self.edit()}
        change = self.http("POST", "/v1/changes", {"title": "t", "edits": [edit]}, step="open", shows='"open"').json()
        self.cli("change", "show", change["number"], step="show", shows=self.document.latest_value)
        self.http("POST", change_path(change, "publish"), {}, step="publish", shows='"published"')

    @feature("merge into changes", is_merged_and_ordinary)
    def merge_into_changes(self):
        ours = self.document.edit(part=25)
        body = {"edits": [{"address": self.address, "content": ours.text}], "targeting": {"percent": 20}}
        change = self.admin.post("/v1/changes", body, expect=201).json()
        self.http("PUT", config_path(self.address), self.edit(), step="a gray release", shows=CHANGE_NUMBER)
        stop(self.admin, change)
        change = open_change(self.admin, self.address, self.document.edit(part=25).text)
        self.publish_edit()
        self.http("POST", change_path(change, "publish"), {}, step="an open change", shows='"published"')
        self.publish_edit()

    @feature("rollback", is_ordinary)
    def rollback(self):
        before = self.document
        release = self.publish_edit()
        self.http("GET", "/v1/rollback", scope=self.address, release=release - 1, step="preview", shows=self.name)
        self.http("POST", "/v1/rollback", scope=self.address, release=release - 1, shows=f'"release":{release + 1}')
        self.document = before

    @feature("secret config", is_ordinary)
    def secret_config(self):
        address = self.locate(self.publish_copy(secret="true"))
        edited = self.document.edit()
        self.http("PUT", config_path(address), edited.text, step="publish", shows='"release":2')
        self.http("GET", config_path(address), step="read", shows=edited.latest_value)
        self.cli("rollback", address, "--yes", step="rollback", shows="release")
