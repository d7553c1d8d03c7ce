"""The features whose cost can grow with releases, changes, comments, commits or instances."""

import contextlib

from features.scene import CHANGE_NUMBER, Scene, feature
from harness.accounts import make_key
from harness.changes import change_path, open_change, start_gray, stop
from harness.client import Client, config_path, releases_path
from harness.command import Command
from harness.git_repository import Repository
from harness.node import wait_until

ADDRESS = "dev/shop/default/application.yaml"


class Releases(Scene):
    usual_size, unit = 200, "releases"

    def prepare(self):
        self.first = self.publish_releases(ADDRESS, self.size)

    def publish_releases(self, address, count):
        """Returns the first one. Each has a password in clear text."""
        first = self.document = self.make_document(5000)
        for number in range(count):
            self.admin.publish(address, f"password: {self.make_name()}\n{self.document.text}")
            self.document = self.document.edit(part=1 + number % (len(first) - 1))
        return first

    @feature("history")
    def history(self):
        self.http("GET", releases_path(ADDRESS), step="a page", shows='"release"')
        self.cli("history", ADDRESS, "--limit", self.size, "-o", "json", shows=ADDRESS)
        self.cli("diff", ADDRESS, f"1..{self.size}", step="diff", shows="password")

    @feature("audit")
    def audit(self):
        self.http("GET", "/v1/audit", target="shop", step="a page", shows=ADDRESS)
        self.cli("audit", "--target", "dev/shop", "--export", "-", step="export", shows=ADDRESS)

    @feature("blame")
    def blame(self):
        self.cli("explain", ADDRESS, shows="admin")
        key, value = self.first.entries().popitem()
        self.cli("explain", "dev/shop", key, step="a key that never changed", shows=value)

    @feature("rollback")
    def rollback(self):
        self.cli("rollback", ADDRESS, "1", "--yes", "--old-passwords", step="to the first", shows="release")
        self.command("rollback", ADDRESS, self.size, "--yes", "--old-passwords")

    @feature("hide the history")
    def hide_history(self):
        application = f"dev/{self.make_name()}"
        address = f"{application}/default/application.yaml"
        self.publish_releases(address, self.size // 10)  # hiding parses each of them several times
        encrypted = self.admin.post(f"/v1/encrypt/{application}", self.make_name(), expect=200).json()["encrypted"]

        with self.measure_hiding("an encrypted value"):
            self.admin.publish(address, f"password: {encrypted}\n{self.document.text}")
        with self.measure_hiding("a secret config"):
            self.admin.publish(address, self.document.text, secret="true")

    @contextlib.contextmanager
    def measure_hiding(self, step):
        """The leader rewrites the history after the response."""

        def count_finished():
            return self.node.log().count("encrypted the secrets in earlier releases")

        before = count_finished()
        with self.measure(step, "HTTP"):
            yield
            wait_until(lambda: count_finished() > before, "the history is encrypted")


class GrayReleases(Scene):
    usual_size, unit = 19, "gray releases"

    def prepare(self):
        for _ in range(self.size):
            address, document = f"dev/shop/default/{self.make_name()}.yaml", self.make_document()
            self.admin.publish(address, document.text)
            self.last = start_gray(self.admin, address, document.edit().text, percent=10)["number"]

    @feature("change list")
    def list_changes(self):
        self.http("GET", "/v1/changes", state="active", limit=1000, shows=f'"number":{self.last}')
        self.cli("change", "list", shows=self.last)

    @feature("beside other changes")
    def beside_others(self):
        document = self.make_document()
        self.http("PUT", config_path(ADDRESS), document.text, step="publish", shows=CHANGE_NUMBER)
        body = {"edits": [{"address": ADDRESS, "content": document.edit().text}], "targeting": {"percent": 10}}
        stop(self.admin, self.http("POST", "/v1/changes", body, step="gray release", shows='"rolling_out"').json())
        instance = {"X-Config-Instance": self.make_name()}
        self.http(
            "POST", "/v1/merged/dev/shop/default", {}, headers=instance, step="merged", shows=document.latest_value
        )


class Comments(Scene):
    usual_size, unit = 90, "comments"

    def prepare(self):
        self.document = self.make_document(20_000)
        self.change = open_change(self.admin, ADDRESS, self.document.text)
        for number in range(self.size):
            self.last = self.make_name()
            body = {"verdict": "comment", "text": self.last, "address": ADDRESS, "line": 1 + number % 500}
            self.admin.post(change_path(self.change, "reviews"), body, expect=200)

    @feature("review")
    def review(self):
        self.cli("change", "show", self.change["number"], step="show", shows=self.last)
        self.cli("change", "comment", self.change["number"], "Why?", step="comment", shows=self.change["number"])
        self.document = self.document.edit()
        edit = {"address": ADDRESS, "content": f"{self.make_name()}: 1\n{self.document.text}"}
        self.http("PUT", change_path(self.change), {"edits": [edit]}, step="update", shows='"open"')


class Instances(Scene):
    usual_size, unit = 300, "instances"

    def prepare(self):
        self.document = self.make_document(5000)
        revision = self.admin.publish(ADDRESS, self.document.text)["revision"]
        self.program = Client(self.node, make_key(self.admin, "shop", environment="dev")["key"], validate=False)
        self.unused_key = self.document.entries().popitem()[0]
        self.report = {
            "state": "applied",
            "configs": [{"address": ADDRESS, "revision": revision}],
            "unused_keys": [self.unused_key],
        }
        self.names = [self.make_name() for _ in range(self.size)]
        self.read_and_report()

    def read_and_report(self):
        for name in self.names:
            headers = {"X-Config-Instance": name, "X-Config-Labels": f"zone={name[0]}"}
            self.program.get(config_path(ADDRESS), headers=headers, expect=200)
            self.program.post("/v1/instances/reports", self.report, headers=headers, expect=204)

    @feature("instances")
    def instances(self):
        self.http("GET", "/v1/instances/counts", address=ADDRESS, step="count", shows=f'"instances":{self.size}')
        self.cli("instances", ADDRESS, step="list", shows=max(self.names))
        self.cli("instances", "dev/shop", "--unused-keys", step="unused keys", shows=self.unused_key)

    @feature("reports")
    def reports(self):
        with self.measure("one of each instance", "HTTP"):
            self.read_and_report()

    @feature("steps")
    def steps(self):
        audience = {"configs": [ADDRESS], "targeting": {"percent": 50}}
        self.http("POST", "/v1/changes/audience", audience, step="audience", shows='"matches":true')
        edit = {"address": ADDRESS, "content": self.document.edit().text}
        body = {"edits": [edit], "targeting": {"steps": {"instances": 1, "percents": [50, 100], "interval": "1h"}}}
        change = self.http("POST", "/v1/changes", body, step="start", shows='"rolling_out"').json()
        self.cli("change", "show", change["number"], step="show", shows=ADDRESS)
        self.http("POST", change_path(change, "stop"), {}, step="stop", shows='"stopped"')


class Commits(Scene):
    usual_size, unit = 20, "commits of a push"

    def prepare(self):
        self.repository = Repository(self.directory / "git")
        key = self.admin.post("/v1/keys", {"environment": "dev", "role": "publisher"}, expect=201).json()["key"]
        self.job = Command(self.directory / "job", self.node, CONFIG_CENTER_TOKEN=key, CI="true")
        self.job.variables["GIT_URL"] = "https://git.example/configs"
        self.push(1)
        self.job("apply", "dev", "--yes", cwd=self.repository.directory)

    def push(self, count):
        for number in range(count):
            files = {f"dev/shop{number % 10}/application.yaml": self.make_document().text}
            self.job.variables["GIT_COMMIT"] = self.repository.commit(self.make_name(), files)

    @feature("pipeline")
    def pipeline(self):
        since = "--since", self.job.variables["GIT_COMMIT"]
        self.push(self.size)
        job = {"command": self.job, "cwd": self.repository.directory, "shows": "shop0"}
        self.cli("apply", "dev", "--prune", "--markdown", *since, step="preview", **job)
        self.cli("apply", "dev", "--prune", "--yes", "--wait", *since, step="apply", **job)


SCENES = [Releases, GrayReleases, Comments, Instances, Commits]
