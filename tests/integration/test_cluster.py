"""Cluster features with a single node: read consistency, status, and the commands for members."""

import contextlib
import threading

import pytest

from harness.client import Client, log_in
from harness.command import Command
from harness.errors import has_reason
from harness.node import ADMIN_PASSWORD, TIMEOUT_FACTOR, free_port, wait_until
from harness.proxy import Proxy

ADDRESS = "dev/fresh/default/a"


@pytest.fixture
def cli(tmp_path, node, admin):
    return Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)


# --- reads ---


def test_read_waits_for_the_revision_of_the_client(node, admin):
    has = admin.publish(ADDRESS, b"1")["revision"]
    assert admin.read(ADDRESS, min_revision=has).body == b"1"
    responses = []
    reading = threading.Thread(
        target=lambda: responses.append(
            Client(node, admin.token).get(f"/v1/configs/{ADDRESS}", query={"min_revision": has + 1}, expect=200)
        )
    )
    reading.start()
    published = admin.publish(ADDRESS, b"2")["revision"]
    reading.join(60 * TIMEOUT_FACTOR)
    assert published == has + 1
    assert responses[0].body == b"2" and responses[0].revision == published


def test_missing_revision_returns_504_with_that_of_the_node(make_node):
    node = make_node()
    admin = log_in(node, validate=False)
    own = admin.get("/v1/cluster", expect=200).json()["revision"]
    node.restart(server_timeout="300ms")  # the requests above do not meet this limit on a slow machine
    for path in ("/v1/configs/dev/a/b/c", "/v1/configs", "/v1/users"):
        response = admin.get(path, query={"min_revision": own + 100}, expect=504)
        assert response.headers["Retry-After"] == "1"
        assert response.json()["error"]["details"]["revision"] == own


def test_strong_read_includes_acknowledged_changes(node, admin):
    for number in range(20):
        content = f"{number}".encode()
        admin.publish(ADDRESS, content)
        assert (
            Client(node, admin.token).get(f"/v1/configs/{ADDRESS}", query={"consistency": "strong"}, expect=200).body
            == content
        )
    listed = admin.get("/v1/configs", query={"consistency": "strong", "prefix": "a"}, expect=200).json()["items"]
    assert ADDRESS in [item["address"] for item in listed]
    code, message = admin.get(f"/v1/configs/{ADDRESS}", query={"consistency": "weak"}, expect=400).error
    assert code == "invalid_argument" and "strong" in message


def test_watch_ahead_of_the_node_is_not_sent_back(admin):
    revision = admin.publish(ADDRESS, b"x")["revision"]
    response = admin.get(f"/v1/configs/{ADDRESS}", query={"after": revision + 50}, expect=304)
    assert response.revision == revision + 50


# --- status ---


def test_node_with_a_leader_is_ready_for_everything_and_not_stale(admin, anonymous_client):
    anonymous_client.get("/readyz", query={"for": "writes"}, expect=200)
    anonymous_client.get("/readyz", query={"for": "reads"}, expect=200)
    anonymous_client.get("/readyz", query={"for": "lunch"}, expect=400)
    reported = anonymous_client.get("/healthz", expect=200).json()["checks"]
    assert all(item["message"] for item in reported)
    checks = {item["name"]: item["status"] for item in reported}
    assert checks == {"reads": "ok", "writes": "ok", "freshness": "ok", "audit": "ok"}
    assert "X-Config-Stale" not in admin.get("/v1/configs", expect=200).headers
    cluster = admin.get("/v1/cluster", expect=200).json()
    assert not cluster["stale"]
    assert [
        (member["node"], member["membership"], member["is_leader"], member["behind"]) for member in cluster["members"]
    ] == [(1, "voter", True, 0)]


def test_node_with_a_full_disk_is_ready_only_for_reads(make_node):
    node = make_node()
    admin = log_in(node)
    node.restart(server_min_free_disk="1000000GiB")
    anonymous_client = Client(node)
    anonymous_client.get("/readyz", expect=200)
    assert anonymous_client.get("/readyz", query={"for": "writes"}, expect=503).headers["Retry-After"] == "1"
    assert Client(node, admin.token).get("/v1/configs", expect=200)


# --- the commands ---


def test_commands_support_read_consistency(cli, admin):
    revision = admin.publish(ADDRESS, b"x")["revision"]
    for mode in (("--consistency", "strong"), ("--min-revision", revision)):
        assert cli("get", ADDRESS, *mode).stdout == "x"
        assert ADDRESS in cli("list", "dev/fresh", *mode).stdout
        assert cli.json("history", ADDRESS, *mode)[0]["revision"] == revision
        cli("draft", "list", *mode)
        cli("diff", ADDRESS, "1..published", *mode)
    cli("get", ADDRESS, "--consistency", "weak", expect=2)
    cli("get", ADDRESS, "--min-revision", "-1", expect=2)


def test_command_line_uses_the_next_server_if_one_is_down(cli, node, admin):
    dead = f"http://127.0.0.1:{free_port()}"
    servers = f"{dead},{node.url}"
    admin.publish(ADDRESS, b"x")
    assert cli("get", ADDRESS, "--server", servers).stdout == "x"
    assert cli("publish", ADDRESS, "--file", "-", "--server", servers, input="y").returncode == 0
    assert admin.read(ADDRESS).body == b"y"
    assert dead in cli("get", ADDRESS, "--server", f"{dead},{dead}", expect=1).stderr
    cli("get", ADDRESS, "--server", f"{node.url},ftp://nowhere", expect=2)


def test_login_is_valid_for_the_other_servers_of_a_list(tmp_path, node):
    cli = Command(tmp_path / "home", node)
    dead = f"http://127.0.0.1:{free_port()}"
    servers = f"{dead},{node.url}"
    logged_in = cli("login", "--username", "admin", "--password-stdin", "--server", servers, input=ADMIN_PASSWORD)
    assert node.url in logged_in.stdout and dead not in logged_in.stdout
    assert cli.json("user", "whoami", "--server", servers)["name"] == "admin"
    assert node.url in cli("user", "logout", "--server", servers).stdout


def test_status_shows_members_and_checksum(cli):
    text = cli("cluster", "status", "--checksum").stdout
    assert "MEMBERSHIP" in text and "voter" in text and "checksum" in text
    first = cli.json("cluster", "status", "--checksum")["checksum"]
    assert len(first["sha256"]) == 64
    assert "checksum" not in cli.json("cluster", "status")


def wait_until_log_is_quiet(admin):
    """Returns the last log entry of a new node, once it has written all that follows its start and one login."""
    jobs = {"store the keys of tokens", "name a new timeline", "raise the version of the cluster"}
    wait_until(lambda: jobs <= admin.node.leader_jobs("ended"), "the jobs of a new leader have ended")
    wait_until(lambda: admin.items("/v1/audit", action="login"), "the login is in the audit log")
    return admin.get("/v1/cluster", query={"checksum": "true"}, expect=200).json()["checksum"]["applied"]


def test_status_detects_different_data_and_does_not_compare_a_node_with_itself(make_node, tmp_path):
    """Two single-node clusters simulate two partitioned nodes, which do not know each other."""
    secret = "one secret for both of the nodes of this test"
    nodes = [make_node(security_jwt_secret=secret, variables={"LOG_LEVEL": "debug"}) for _ in range(2)]
    admins = [log_in(node) for node in nodes]
    # Only nodes at the same entry are compared. The jobs of a start run concurrently, and the number of entries that
    # they write depends on their order. So the node that has fewer gets one more with each publish.
    entries = [wait_until_log_is_quiet(admin) for admin in admins]
    for admin, entry in zip(admins, entries):
        for number in range(entry, max(entries) + 1):
            admin.publish(ADDRESS, str(number))
    cli = Command(tmp_path / "home", nodes[0], CONFIG_CENTER_TOKEN=admins[0].token)
    twice = f"{nodes[0].url},{nodes[0].url.replace('127.0.0.1', 'localhost')}"
    assert "are both node 1" in cli("cluster", "status", "--checksum", "--server", twice, expect=2).stderr
    apart = cli("cluster", "status", "--checksum", "--server", f"{nodes[0].url},{nodes[1].url}", expect=1)
    assert "different at log entry" in apart.stdout
    assert "delete its data directory" in apart.stderr


def test_a_list_of_members_is_checked_before_anything_is_changed(cli):
    assert "--voters" in cli("cluster", "set-members", "--yes", expect=2).stderr
    assert "node-d@10.0.0.4:7848" in cli("cluster", "set-members", "--voters", "4@host", "--yes", expect=2).stderr
    assert "node-d@10.0.0.4:7848" in cli("cluster", "status", "--voters", "4@host", expect=2).stderr


def test_changes_of_members_show_their_effect_and_ask(cli):
    assert (
        "would add node 4 at 10.0.0.4:7848 as an observer"
        in cli("cluster", "add", "4@10.0.0.4:7848", "--observer", "--dry-run").stdout
    )
    cli("cluster", "add", "1@10.0.0.4:7848", "--dry-run", expect=1)
    for invalid in ("4", "4@host", "4@host:0", "4@host:99999", "x y@host:1", "0@host:1", "host:1"):
        assert "node-d@10.0.0.4:7848" in cli("cluster", "add", invalid, expect=2).stderr
    for command in (("cluster", "promote"), ("cluster", "demote"), ("cluster", "transfer")):
        assert "cluster status" in cli(*command, 9, "--dry-run", expect=1).stderr
        assert "nothing was changed" in cli(*command, 1, "--dry-run").stdout
        cli(*command, "x y", expect=2)
    assert "--yes" in cli("cluster", "remove", 9, expect=2).stderr
    assert "nothing was changed" in cli("cluster", "remove", 1, "--dry-run").stdout
    assert "node 9 is not in the cluster" in cli("cluster", "remove", 9, "--yes").stdout


def test_recover_needs_a_stopped_node(cli, node, tmp_path):
    assert has_reason(
        cli("cluster", "recover", "--data-dir", node.data, "--yes", expect=1).stderr, "data_directory_in_use_by_process"
    )
    assert has_reason(
        cli("cluster", "recover", "--data-dir", tmp_path / "mistyped", "--yes", expect=1).stderr,
        "data_directory_has_no_log",
    )
    assert not (tmp_path / "mistyped").exists()
    output = cli("cluster", "recover", "--data-dir", node.data, expect=2).stderr
    assert "had is lost" in output and "--yes" in output
    cli("cluster", "recover", "--data-dir", node.data, "--node-id", "0", expect=2)


# --- several nodes ---

SECRET = "what signs the tokens of all nodes of a group"


def test_login_is_valid_on_a_node_that_proves_its_membership(make_node, tmp_path):
    """Two nodes with the same secret simulate a cluster."""
    first, second, stranger = (
        make_node(name=name, security_jwt_secret=secret)
        for name, secret in (("first", SECRET), ("second", SECRET), ("stranger", SECRET[::-1]))
    )
    cli = Command(tmp_path / "home")
    cli("login", "--server", first.url, "-u", "admin", "--password-stdin", input=ADMIN_PASSWORD)
    assert cli.json("user", "whoami", "--server", second.url)["name"] == "admin"
    assert "log in" in cli("user", "whoami", "--server", stranger.url, expect=1).stderr.lower()
    interval = f"127.0.0.1:{free_port()}"
    with contextlib.closing(Proxy(interval, f"127.0.0.1:{second.port}")):
        rejected = cli("user", "whoami", "--server", f"http://{interval}", expect=1).stderr
    assert "log in" in rejected.lower(), "who passes the question on does not get the token"


def test_comparison_continues_without_a_stopped_node(node, cli):
    down = f"http://127.0.0.1:{free_port()}"
    result = cli("cluster", "status", "--checksum", "--server", f"{node.url},{down}", expect=1)
    rows = result.stdout.splitlines()
    assert node.url in rows[1] and down in rows[2] and "unreachable" in rows[2]
    assert "the result is incomplete: only 1 of 2 nodes" in result.stdout and "identical" not in result.stdout
    assert "cannot reach 1 of 2 nodes" in result.stderr
