"""config-center watch."""

import json
import signal

import pytest

from harness.changes import start_gray
from harness.client import config_path, log_in
from harness.command import Command
from harness.errors import has_reason
from harness.node import TIMEOUT_FACTOR, free_port, wait_until


def test_prints_each_change(cli, admin, address):
    admin.publish(address, b"a: 1\n")
    watching = cli.start("watch", address, "--initial", "-o", "json")
    try:
        assert json.loads(watching.stdout.readline())["release"] == 1
        admin.publish(address, b"a: 2\n")
        assert json.loads(watching.stdout.readline())["release"] == 2
        admin.delete(config_path(address), expect=200)
        assert json.loads(watching.stdout.readline())["deleted"] is True
    finally:
        watching.send_signal(signal.SIGINT)
        watching.communicate(timeout=30 * TIMEOUT_FACTOR)


def test_runs_a_command_with_the_content(cli, admin, address, tmp_path):
    out = tmp_path / "out"
    admin.publish(address, b"a: 1\n")
    script = f'cat >> {out}; echo "$CONFIG_CENTER_CONFIG $CONFIG_CENTER_RELEASE $CONFIG_CENTER_DELETED" >> {out}; cat "$CONFIG_CENTER_FILE" >> {out}'
    cli("watch", address, "--initial", "--once", "--exec", script)
    assert out.read_text() == f"a: 1\n{address} 1 false\na: 1\n"


def test_command_gets_the_content_that_applications_get(cli, admin, app, address, tmp_path):
    """With decrypted values, or that of a gray release."""
    out = tmp_path / "out"
    watch = ["watch", address, "--initial", "--once", "--exec", f"cat > {out}"]
    encrypted = admin.post(f"/v1/encrypt/dev/{app}", b"correct-horse", expect=200).json()["encrypted"]
    admin.publish(address, f"password: {encrypted}\n".encode())
    cli(*watch)
    assert "correct-horse" in out.read_text() and "SEALED(" not in out.read_text()
    start_gray(admin, address, "a: gray\n", labels=["blue"])
    cli.variables["CONFIG_CENTER_LABELS"] = "blue"
    cli(*watch)
    assert out.read_text() == "a: gray\n"


def test_command_does_not_run_with_a_masked_secret(cli, admin, make_user, app, address, tmp_path):
    """It would replace the file of a program by ***."""
    admin.publish(address, b"a: 1\n", secret="true")
    admin.publish(f"dev/{app}/default/z.txt", b"readable")
    out = tmp_path / "out"
    cli.variables["CONFIG_CENTER_TOKEN"] = make_user("viewer").token
    rejected = cli("watch", address, "--initial", "--once", "--exec", f"cat > {out}", expect=1)
    assert has_reason(rejected.stderr, "user_missing_permission_in_scope")
    assert not out.exists()
    output = cli("watch", f"dev/{app}", "--initial", "--timeout", "200ms", "--exec", f"cat >> {out}").stderr
    assert has_reason(output, "user_missing_permission_in_scope") and out.read_text() == "readable"


def test_reports_a_failing_command_once(cli, admin, address):
    admin.publish(address, b"a: 1\n")
    assert "status 7" in cli("watch", address, "--initial", "--once", "--exec", "exit 7", expect=1).stderr


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_interrupted_watch_deletes_the_content_file(cli, admin, address, tmp_path, number):
    """The hook reads the content from a file. It gets the signal too, and the command waits for its end."""
    admin.publish(address, b"secret: 1\n")
    temporary = tmp_path / "temporary"
    temporary.mkdir()
    cli.variables["TMPDIR"] = str(temporary)
    hook = f"trap 'echo asked > {tmp_path}/asked; exit 0' INT TERM; cp $CONFIG_CENTER_FILE {tmp_path}/seen; while :; do sleep 0.05; done"
    watching = cli.start("watch", address, "--initial", "--exec", hook)
    wait_until(lambda: (tmp_path / "seen").exists(), "the hook runs")
    assert list(temporary.iterdir())
    watching.send_signal(number)
    assert watching.wait(60 * TIMEOUT_FACTOR) == -number
    watching.communicate()
    assert (tmp_path / "asked").exists()
    assert not list(temporary.iterdir())


def test_reports_that_the_content_file_cannot_be_written(cli, admin, address):
    admin.publish(address, b"a: 1\n")
    cli.variables["TMPDIR"] = "/nonexistent"
    assert "/nonexistent" in cli("watch", address, "--initial", "--once", "--exec", "true", expect=1).stderr


def test_rejects_an_unknown_environment(cli):
    assert "nosuchenv" in cli("watch", "nosuchenv/shop", expect=1).stderr


def test_ends_at_its_timeout(cli, admin, address):
    admin.publish(address, b"a: 1\n")
    cli("watch", address, "--timeout", "200ms")
    cli("watch", address, "--timeout", "200ms", "--once", expect=1)
    cli("watch", address, "--timeout", "soon", expect=2)


def test_continues_after_a_restart_of_the_server(make_node, tmp_path):
    node = make_node(server_port=free_port())
    admin = log_in(node)
    address = "dev/shop/default/a.txt"
    admin.publish(address, b"1")
    cli = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    watching = cli.start("watch", address, "--initial", "-o", "json")
    try:
        assert json.loads(watching.stdout.readline())["release"] == 1
        node.kill()
        node.start()
        admin.publish(address, b"2")
        assert json.loads(watching.stdout.readline())["release"] == 2
    finally:
        watching.send_signal(signal.SIGINT)
        watching.communicate(timeout=30 * TIMEOUT_FACTOR)
