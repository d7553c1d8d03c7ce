"""Password reset without a login, for users who can read the data directory of a node."""

import os
import stat

from harness.client import Client, log_in
from harness.command import Command
from harness.errors import has_reason
from harness.node import ADMIN_PASSWORD


def test_resets_a_password_without_a_login(make_node, tmp_path):
    node = make_node(security_login_failures=3, security_login_lock="24h")
    before = log_in(node)
    for _ in range(3):
        Client(node).post("/v1/login", {"username": "admin", "password": "a wrong one"})
    assert Client(node).post("/v1/login", {"username": "admin", "password": ADMIN_PASSWORD}).status == 429
    cli = Command(tmp_path / "home")
    reset = ("user", "reset-password", "admin", "--data-dir", node.data)
    created = cli.json(*reset)
    admin = log_in(node, "admin", created["password"])
    assert before.get("/v1/whoami").status == 401, "all logins of the user have ended"
    record = admin.get("/v1/audit", query={"limit": 100}, expect=200).json()["items"]
    record = next(item for item in record if item["action"] == "user.reset-password")
    assert (record["actor"], record["target"], record["address"]) == ("system", "admin", f"local user {os.getuid()}")

    (tmp_path / "new").write_text("a password of my own\n")
    assert "password (shown once)" not in cli(*reset, "--password-file", tmp_path / "new").stdout
    admin = log_in(node, "admin", "a password of my own")
    assert has_reason(
        cli("user", "reset-password", "nobody", "--data-dir", node.data, expect=1).stderr,
        "user_not_found",
        name="nobody",
    )
    admin.put("/v1/users/bob", {"password": "password of bob", "disabled": True}, expect=201)
    assert has_reason(
        cli("user", "reset-password", "bob", "--data-dir", node.data, expect=1).stderr,
        "reset_user_disabled",
        user="bob",
    )
    (tmp_path / "short").write_text("short")
    assert "password" in cli(*reset, "--password-file", tmp_path / "short", expect=1).stderr


def test_reset_needs_access_to_the_directory_of_a_running_node(make_node, tmp_path):
    node = make_node()
    socket = node.data / "control.sock"
    assert stat.S_ISSOCK(socket.stat().st_mode) and stat.S_IMODE(socket.stat().st_mode) & 0o077 == 0
    cli = Command(tmp_path / "home")
    node.kill()
    reset = ("user", "reset-password", "admin", "--data-dir", node.data)
    assert has_reason(cli(*reset, expect=1).stderr, "no_node_on_data_directory")
    node.start()
    cli(*reset)
    node.stop()
    assert not socket.exists()
    assert has_reason(cli(*reset, expect=1).stderr, "no_node_on_data_directory")
