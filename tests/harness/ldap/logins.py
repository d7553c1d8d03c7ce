"""Logins of people of a directory, and what a node records of them."""

import json

from harness.client import Client, log_in
from harness.errors import has_reason
from harness.ldap.directories import user_password
from harness.node import wait_until


def log_in_user(node, name):
    return log_in(node, name, user_password(name))


def try_login(node, name, password, expect):
    return Client(node).post("/v1/login", {"username": name, "password": password}, expect=expect)


def wait_for_audit(admin, words):
    wait_until(lambda: words in json.dumps(admin.items("/v1/audit", action="login")), f"the audit log says: {words}")


def wait_for_rejection(admin, reason, **values):
    wait_until(
        lambda: has_reason(json.dumps(admin.items("/v1/audit", action="login")), reason, **values),
        f"the audit log has {reason}",
    )


def wait_for_logout(client):
    wait_until(lambda: client.get("/v1/whoami").status == 401, "the login has ended")


def user(admin, name):
    return admin.get(f"/v1/users/{name}", expect=200).json()
