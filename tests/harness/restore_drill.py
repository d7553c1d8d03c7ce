"""The drill for the worst day of an installation, with only the command line. The test of each way to install makes the
backups and the restores, with the commands of its guide:

    drill.fill(); back up; drill.change_access(); restore in place; drill.check_present_is_kept()
    drill.remember(); back up; destroy the data; restore; drill.check_nothing_is_missing()"""

import json
import subprocess

from harness.node import BINARY, wait_until

DATABASE, TOKENS = "dev/shop/default/database.yaml", "dev/shop/default/tokens.properties"
PASSWORD, USER_PASSWORD = "Drill8Marker", "the long words of a viewer"


def run_locally(*command, variables, check, input):
    return subprocess.run(command, env=variables, check=check, input=input, capture_output=True, text=True, timeout=300)


class RestoreDrill:
    def __init__(self, directory, variables, admin_password, run=run_locally):
        """`variables` name the server and its CA. `run` is like run_locally(), in a network that reaches the server."""
        self._directory, self._variables, self._admin_password, self._run = directory, variables, admin_password, run
        self._old_key = self._new_key = self._audit_log = self._remembered = None

    def _try(self, user, *arguments, input="", **variables):
        home = self._directory / f"home-of-{user}"
        home.mkdir(exist_ok=True)
        variables = {**self._variables, "HOME": str(home), **variables}
        return self._run(BINARY, *arguments, variables=variables, check=False, input=input)

    def _as(self, user, *arguments, **kwargs):
        result = self._try(user, *arguments, **kwargs)
        assert result.returncode == 0, f"{user}: {arguments}: {result.stdout}{result.stderr}"
        return result.stdout

    def _json(self, *arguments):
        return json.loads(self._as("admin", *arguments, "-o", "json"))

    def _log_in(self, user):
        password = self._admin_password if user == "admin" else USER_PASSWORD
        return self._try(user, "login", "--username", user, "--password-stdin", input=password)

    def _wait_for_admin(self):
        wait_until(lambda: self._try("admin", "node", "health", "--for-writes").returncode == 0, "a leader", 120)
        result = self._log_in("admin")
        assert result.returncode == 0, result.stderr

    def _publish(self, address, content, *options):
        self._as("admin", "publish", address, "--file", "-", "--yes", *options, input=content)

    def _add_key(self):
        return self._json("key", "add", "shop", "--environment", "dev")

    def _read_as_program(self, key, address):
        return self._try("program", "get", address, "--consistency", "strong", CONFIG_CENTER_TOKEN=key["key"])

    def _read_audit_log(self):
        records = map(json.loads, self._as("admin", "audit", "--export", "-").splitlines())
        return {(record["id"], record["time"], record["action"], record["target"]) for record in records}

    def _read_everything(self):
        """A restore may publish the contents again, so only the releases from before it are compared."""
        return {
            "configs": {
                address: self._read_as_program(self._new_key, address).stdout for address in (DATABASE, TOKENS)
            },
            "releases": [self._as("admin", "get", DATABASE, "--release", number) for number in ("1", "2")],
            "users": [(user["name"], user["disabled"], user["grants"]) for user in self._json("user", "list")],
            "keys": [key["id"] for key in self._json("key", "list")],
        }

    def fill(self):
        self._wait_for_admin()
        self._as("admin", "app", "add", "shop")
        for pool in (3, 4):
            self._publish(DATABASE, f"password: {PASSWORD}\npool: {pool}\n")
        self._publish(TOKENS, "token=t0ps3cret\n", "--secret")
        for user in ("viewer", "leaver"):
            self._as("admin", "user", "add", user, "--password-stdin", input=USER_PASSWORD)
            self._as("admin", "user", "grant", user, "viewer", "--environment", "dev")
            assert self._log_in(user).returncode == 0
        self._old_key = self._add_key()
        assert PASSWORD in self._as("viewer", "get", DATABASE, "--consistency", "strong")

    def change_access(self):
        """Replaces the key, encrypts the password, revokes a user, and publishes the value that the restore undoes."""
        self._new_key = self._add_key()
        self._as("admin", "key", "delete", self._old_key["id"], "--yes")
        encrypted = self._as("admin", "secret", "encrypt", "dev/shop", input=PASSWORD).strip()
        self._publish(DATABASE, f"password: {encrypted}\npool: 0\n")
        self._as("admin", "user", "disable", "leaver", "--yes")
        self._audit_log = self._read_audit_log()

    def check_present_is_kept(self):
        self._wait_for_admin()
        read = self._read_as_program(self._new_key, DATABASE)
        assert read.stdout.replace('"', "") == f"password: {PASSWORD}\npool: 4\n", read.stderr
        assert self._read_as_program(self._old_key, DATABASE).returncode != 0
        assert self._log_in("leaver").returncode != 0
        assert self._log_in("viewer").returncode == 0
        for release in ((), ("--release", "1"), ("--release", "2")):
            shown = self._as("viewer", "get", DATABASE, *release)
            assert "pool" in shown and PASSWORD not in shown
        assert self._audit_log <= self._read_audit_log()

    def remember(self):
        self._remembered, self._audit_log = self._read_everything(), self._read_audit_log()
        assert "t0ps3cret" in self._remembered["configs"][TOKENS]

    def check_nothing_is_missing(self):
        self.check_present_is_kept()
        assert self._read_everything() == self._remembered
