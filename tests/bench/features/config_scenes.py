"""The features that work on many configs or applications."""

import base64
import contextlib
import json

from features.scene import CHANGE_NUMBER, Scene, feature
from harness.changes import change_path, stop
from harness.client import config_path
from harness.fake_apollo import FakeApollo
from harness.fake_nacos import FakeNacos
from harness.node import free_port, wait_until
from harness.receivers import Endpoint
from harness.zip_files import make_uncompressed_zip, read_zip


class ManyDocuments(Scene):
    """Has `documents`, {name below the environment: Document}."""

    def fill(self, names, environments=("dev",)):
        self.documents = {name: self.make_document() for name in names}
        for environment in environments:
            self.import_texts(environment, {name: document.text for name, document in self.documents.items()})

    def edit_all(self):
        """{name: its next text}"""
        self.documents = {name: document.edit() for name, document in self.documents.items()}
        return {name: document.text for name, document in self.documents.items()}

    def import_texts(self, environment, texts):
        return self.admin.post(f"/v1/import/{environment}", make_uncompressed_zip(texts), expect=200).json()

    @property
    def last_name(self):
        return max(self.documents)

    @property
    def last_value(self):
        return self.documents[self.last_name].latest_value


class ConfigsOfOneApplication(ManyDocuments):
    usual_size, unit = 99, "configs of one application"

    def prepare(self):
        self.fill([f"shop/default/{self.make_name()}.yaml" for _ in range(self.size)], ("dev", "staging"))
        self.import_texts("dev", self.edit_all())

    def make_edits(self):
        return [{"address": f"dev/{name}", "content": text} for name, text in self.edit_all().items()]

    @feature("publish together")
    def publish_together(self):
        self.http("POST", "/v1/configs", {"configs": self.make_edits()}, shows=self.last_name)

    @feature("apply")
    def apply(self):
        directory = self.make_name()
        self.cli("export", "dev", directory, step="export", shows=self.size)
        self.write_files(directory, self.edit_all())
        apply = "apply", directory, "--to", "dev"
        self.cli(*apply, "--dry-run", step="dry run", shows=self.last_name)
        self.cli(*apply, "--markdown", step="Markdown", shows="shop")
        self.cli(*apply, "--yes", "--prune", shows=self.last_name)

    @feature("set in all")
    def set_in_all(self):
        name = self.make_name()
        self.cli("set", "dev/shop/*/*", f"{name}=1", "--add", "--dry-run", shows=self.last_name)

    @feature("merged")
    def merged(self):
        self.import_texts("dev", self.edit_all())
        self.http("POST", "/v1/merged/dev/shop/default", {}, shows=self.last_value)
        self.cli("get", "dev/shop", "--merged", shows=self.last_value)
        self.cli("explain", "dev/shop", step="explain", shows=self.last_value)
        self.cli("run", "dev/shop", "--", "env", step="run", shows=self.last_value)

    @feature("add a config")
    def add_config(self):
        path = config_path(f"dev/shop/default/{self.make_name()}.yaml")
        self.http("PUT", path, self.make_document().text, shows='"release":1')
        self.http("DELETE", path, step="delete it", shows=CHANGE_NUMBER)

    @feature("merge declaration")
    def merge_declaration(self):
        path = config_path("dev/shop/default/merge-order.yaml")
        names = [name.rpartition("/")[2] for name in self.documents]
        self.random.shuffle(names)
        self.http("PUT", path, json.dumps({"merge": names}), step="publish", shows=CHANGE_NUMBER)
        self.http("POST", "/v1/merged/dev/shop/default", {}, step="merged", shows=self.last_value)
        self.admin.delete(path, expect=200)

    @feature("watch")
    def watch(self):
        items = [{"address": f"dev/{name}", "revision": 0} for name in self.documents]
        self.http("POST", "/v1/watch", {"items": items}, shows=self.last_name)
        self.http("GET", "/v1/kv/dev/shop/", recurse="", interface="Consul", shows=self.last_name)

    @feature("diff of scopes")
    def diff(self):
        self.cli("diff", "dev/shop", "staging/shop", shows=self.last_value)

    @feature("promote all")
    def promote(self):
        self.cli(
            "promote", "dev/shop", "staging", "--into", f"{self.make_name()}/staging", step="into files", shows="shop"
        )
        self.cli("promote", "dev/shop", "staging", shows="shop")
        self.cli("draft", "list", "staging", step="list the drafts", shows=self.last_name)
        self.cli(
            "draft",
            "publish",
            "staging/shop/*/*",
            "--yes",
            step="publish the drafts",
            shows=f"published {self.size} configs",
        )
        self.import_texts("dev", self.edit_all())

    @feature("review")
    def review(self):
        body = {"title": "All", "edits": self.make_edits()}
        addresses = [edit["address"] for edit in body["edits"]]
        self.http("POST", "/v1/changes/preview", {"configs": addresses}, step="preview", shows="modes")
        change = self.http("POST", "/v1/changes", body, step="open", shows='"open"').json()
        self.http("PUT", change_path(change), {"edits": self.make_edits()}, step="update", shows='"open"')
        self.cli("change", "show", change["number"], step="show", shows=self.last_value)
        self.cli("change", "publish", change["number"], "--yes", step="publish", shows=f"published {self.size} configs")

    @feature("steps")
    def steps(self):
        before, steps = self.documents, {"percents": [10, 100], "interval": "1h"}
        body = {"title": "All", "edits": self.make_edits(), "targeting": {"steps": steps}}
        change = self.http("POST", "/v1/changes", body, step="start", shows='"rolling_out"').json()
        self.http("POST", change_path(change, "pause"), {}, step="pause", shows='"paused"')
        self.http("POST", change_path(change, "stop"), {}, step="stop", shows='"stopped"')
        retry = {"from": change["number"], "targeting": {"percent": 10}}
        stop(self.admin, self.http("POST", "/v1/changes", retry, step="retry", shows='"rolling_out"').json())
        self.documents = before

    @feature("rollback")
    def rollback(self):
        before = self.documents
        self.import_texts("dev", self.edit_all())
        self.cli("rollback", "dev/shop", "--yes", shows="shop")
        self.documents = before

    @feature("schema for all")
    def schema(self):
        file = self.write_file("schema.json", json.dumps({"type": "object", "title": self.make_name()}))
        self.cli("schema", "set", "*/shop/*/*.yaml", "--file", file, shows="shop")
        self.admin.delete("/v1/schemas/*/shop/*/*.yaml", expect=200)

    @feature("lint")
    def lint(self):
        directory = self.write_files(self.make_name(), {name: item.text for name, item in self.documents.items()})
        self.cli("lint", *(f"{directory}/{name}" for name in self.documents), "-o", "json", shows=self.last_name)


class ConfigsOfOneEnvironment(ManyDocuments):
    usual_size, unit = 1000, "configs of one environment"

    def prepare(self):
        self.fill([f"shop{number % 20}/default/{self.make_name()}.yaml" for number in range(self.size)])

    def add_environment(self):
        name = self.make_name()
        self.admin.put(f"/v1/environments/{name}", {}, expect=201)
        return name

    @feature("backup")
    def backup(self):
        file, data = f"{self.make_name()}.ccbackup", ("--data-dir", self.node.data)
        self.cli("backup", "create", file, *data, step="create", shows=file)
        self.cli("backup", "verify", file, *data, "--level", "restored", step="verify", shows=file)
        self.cli("backup", "compare", file, *data, step="compare", shows="revision")
        self.cli("backup", "export", file, "dev", self.make_name(), *data, step="export", shows="config")
        file, copy = f"{self.make_name()}.tar.zst", self.make_name()
        self.command("backup", "create", file, *data, "--unencrypted")
        self.cli(
            "backup",
            "restore",
            file,
            "--data-dir",
            copy,
            "--nothing-newer",
            "--yes",
            step="restore",
            shows="the node will be at revision",
        )

    @feature("export")
    def export(self):
        assert len(read_zip(self.http("GET", "/v1/export/dev", shows=self.last_name).content)) == self.size

    @feature("list")
    def list_configs(self):
        self.cli("list", "dev", shows=self.last_name)
        self.cli("search", "enabled", "dev", step="search", shows=self.last_name)
        self.cli("secret", "find", "dev", "-o", "json", step="find passwords", shows="[]")

    @feature("import")
    def import_zip(self):
        content = make_uncompressed_zip({name: document.text for name, document in self.documents.items()})
        path = f"/v1/import/{self.add_environment()}"
        self.http("POST", path, content, dry_run="true", step="dry run", shows=self.last_name)
        self.http("POST", path, content, shows=self.last_name)

    @feature("copy an environment")
    def copy_environment(self):
        self.http("POST", f"/v1/environments/{self.make_name()}", {"from": "dev"}, shows=self.last_name)

    @feature("migrate from Consul")
    def migrate_consul(self):
        items = [
            {"key": name, "flags": 0, "value": base64.b64encode(document.text.encode()).decode()}
            for name, document in self.documents.items()
        ]
        file, environment = self.write_file("consul.json", json.dumps(items)), self.add_environment()
        self.cli("migrate", "import", file, "--from", "consul", "--to", environment, "--yes", shows=environment)


class Applications(ManyDocuments):
    usual_size, unit = 300, "applications"

    def prepare(self):
        self.fill([f"{self.make_name()}/default/application.yaml" for _ in range(self.size)], ("dev", "staging"))
        self.import_texts("dev", self.edit_all())
        self.last_application = self.last_name.partition("/")[0]

    @feature("list")
    def list_all(self):
        self.cli("app", "list", step="applications", shows=self.last_application)
        self.cli("history", "dev", step="history", shows="admin")
        self.http("GET", "/v1/changes", state="published", step="a page of changes", shows='"number"')
        self.cli("search", "enabled", "dev", step="search", shows=self.last_name)

    @feature("diff of scopes")
    def diff(self):
        self.cli("diff", "dev", "staging", shows=self.last_value)

    @feature("promote all")
    def promote(self):
        self.cli("promote", "dev", "staging", "--dry-run", shows=self.last_application)

    @feature("apply")
    def apply(self):
        directory = self.make_name()
        self.cli("export", "dev", directory, step="export", shows=directory)
        self.write_files(directory, self.edit_all())
        self.cli("apply", directory, "--to", "dev", "--yes", shows=self.last_name)

    @feature("rollback")
    def rollback(self):
        before, revision = self.documents, self.admin.get("/v1/revisions", expect=200).json()["revision"]
        self.import_texts("dev", self.edit_all())
        self.cli("rollback", "dev", "--to", revision, "--yes", shows=self.last_application)
        self.documents = before


class NacosServer(Scene):
    usual_size, unit = 30, "configs in Nacos"

    def prepare(self):
        # The migration verifies its result through this protocol.
        self.node.restart(protocols_nacos="true", protocols_nacos_grpc_port=free_port())

    @feature("migrate from Nacos")
    def migrate(self):
        namespace, plan = self.make_name(), f"{self.make_name()}.yaml"
        with FakeNacos({namespace: namespace}) as old:
            for number in range(self.size):
                location, document = (
                    f"{namespace}/{namespace}-{number // 10}/{self.make_name()}.yaml",
                    self.make_document(),
                )
                for release in document, document.edit():
                    old.publish(location, release.text, type="yaml")
            self.cli("migrate", "plan", old.url, "--from", "nacos", "--plan", plan, step="plan", shows=plan)
            self.cli("migrate", "run", plan, step="run", shows="no differences")


class ApolloServer(Scene):
    usual_size, unit = 30, "namespaces in Apollo"

    def prepare(self):
        pass

    @feature("migrate from Apollo")
    def migrate(self):
        environment, plan = self.make_name(), f"{self.make_name()}.yaml"
        with FakeApollo() as old:
            for number in range(self.size):
                location = f"{environment}-{number // 10}/default/{self.make_name()}"
                for _ in range(2):
                    old.release(location, self.make_document().entries())
            source = old.url, "--from", "apollo", "--to", environment
            self.cli("migrate", "plan", *source, "--plan", plan, step="plan", shows=plan)
            self.cli("migrate", "run", plan, step="run", shows="no differences")


class Subscriptions(Scene):
    usual_size, unit = 10, "subscriptions"

    def prepare(self):
        self.node.restart(notifications_receivers="any")
        self.receiver = self.resources.enter_context(contextlib.closing(Endpoint()))
        for number in range(self.size):
            subscription = {"environment": "dev", "form": "webhook", "address": f"{self.receiver.url}/{number}"}
            self.admin.put(f"/v1/notifications/subscriptions/hook-{number}", subscription, expect=201)

    @feature("notifications")
    def notify(self):
        self.receiver.received.clear()
        with self.measure("a publish reaches all", "HTTP"):
            self.admin.publish("dev/shop/default/application.yaml", self.make_document().text)
            wait_until(lambda: len({path for path, _ in self.receiver.received}) == self.size, "all have the message")
        self.cli("notify", "list", step="list", shows=f"hook-{self.size - 1}")


SCENES = [ConfigsOfOneApplication, ConfigsOfOneEnvironment, Applications, NacosServer, ApolloServer, Subscriptions]
