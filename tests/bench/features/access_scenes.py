"""The features whose cost can grow with teams or encrypted values."""

import json

from features.scene import CHANGE_NUMBER, Scene, feature
from harness.client import Client, config_path


class Teams(Scene):
    """Each team has a member, a group, three applications, roles, rules, a schema and an access key."""

    usual_size, unit = 30, "teams"

    def prepare(self):
        self.names = [self.make_name() for _ in range(self.size)]
        self.admin.put("/v1/users/li", {"password": "a good password"}, expect=201)
        self.command("access", "export", "access")
        self.command("access", "apply", self.write_teams(), "--yes")
        for name in self.names:
            self.admin.post("/v1/keys", {"application": f"{name}-0", "environment": "dev"}, expect=201)
        self.member = Client(self.node, validate=False)
        login = {"username": "li", "password": "a good password"}
        self.member.token = self.member.post("/v1/login", login, expect=200).json()["token"]
        self.last = max(self.names)

    def write_teams(self):
        """Each call gives all teams, applications and schemas a new description."""

        def describe(name):
            return {
                "description": self.make_name(),
                "applications": [{"name": f"{name}-{number}", "description": self.make_name()} for number in range(3)],
                "members": [{"name": "li"}],
                "groups": [{"name": f"{name}-developers"}],
                "grants": [{"role": "developer"}, {"role": "publisher", "environment": "dev"}],
                "rules": [{"environment": "prod", "approvals": 2}],
                "schemas": [{"pattern": f"*/{name}-0/*/*.yaml", "schema": {"title": self.make_name()}}],
            }

        return self.write_files("access", {f"teams/{name}.yaml": json.dumps(describe(name)) for name in self.names})

    @feature("access")
    def access(self):
        self.cli("access", "export", self.make_name(), step="export", shows="files")
        self.cli("access", "apply", self.write_teams(), "--dry-run", "--prune", step="dry run", shows=self.last)
        self.cli("access", "apply", "access", "--yes", step="apply", shows=self.last)

    @feature("list")
    def list_all(self):
        for subject in "team", "app", "key", "schema":
            self.cli(subject, "list", step=f"{subject}s", shows=self.last)
        self.cli("app", "access", f"{self.last}-0", step="access to an application", shows=f"{self.last}-developers")
        self.cli("audit", "--team", self.last, step="audit of a team", shows=self.last)

    @feature("a member of all teams")
    def member_of_all(self):
        address = f"dev/{self.last}-0/default/application.yaml"
        with self.measure("publish", "HTTP"):
            assert "change" in self.member.publish(address, self.make_document().text)
        with self.measure("list applications", "HTTP"):
            assert len(self.member.items("/v1/applications")) >= 3 * self.size
        with self.measure("whoami", "HTTP"):
            assert self.last in self.member.get("/v1/whoami", expect=200).text


class EncryptedValues(Scene):
    """The config has 5 kB of other keys for each value."""

    usual_size, unit = 10, "encrypted values"
    address = "dev/shop/default/application.yaml"

    def prepare(self):
        self.document = self.make_document(5000 * self.size)
        self.publish_passwords("staging/shop")
        self.publish_passwords("dev/shop")

    def encrypt_passwords(self, application):
        """Returns a text with new passwords, of which the last one is `password`."""
        lines = []
        for number in range(self.size):
            self.password = self.make_name()
            encrypted = self.admin.post(f"/v1/encrypt/{application}", self.password, expect=200).json()["encrypted"]
            lines.append(f"db{number}:\n  password: {encrypted}\n")
        self.document = self.document.edit()
        return self.document.text + "".join(lines)

    def publish_passwords(self, application):
        self.admin.publish(f"{application}/default/application.yaml", self.encrypt_passwords(application))

    @feature("encrypted values")
    def encrypted_values(self):
        text = self.encrypt_passwords("dev/shop")
        self.http("PUT", config_path(self.address), text, step="publish", shows=CHANGE_NUMBER)
        decrypted = {"X-Config-Values": "decrypted"}
        self.http("GET", config_path(self.address), headers=decrypted, step="read", shows=self.password)
        self.http("POST", "/v1/merged/dev/shop/default", {}, headers=decrypted, step="merged", shows=self.password)
        self.cli("diff", "dev/shop", "staging/shop", step="diff", shows=self.document.latest_value)
        self.cli("export", "dev/shop", self.make_name(), "--reveal", step="export", shows="config")
        self.cli("rollback", self.address, "--yes", step="rollback that keeps them", shows="release")

    @feature("rotate the encryption key")
    def rotate(self):
        self.cli("cluster", "encryption", "rotate", "--yes", shows="key")


SCENES = [Teams, EncryptedValues]
