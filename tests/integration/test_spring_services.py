"""A team's files, end to end through the real binary: import, publish, read back, change, diff, roll back, watch."""

import json
import pathlib
import signal

import pytest

from harness.client import Client, log_in
from harness.command import Command
from harness.node import ADMIN_PASSWORD, TIMEOUT_FACTOR

SOURCE = pathlib.Path(__file__).parent.parent / "data" / "spring-services"
FILES = {path.name: path.read_bytes() for path in SOURCE.glob("*.yml")}


def test_samples_have_the_traits_of_real_files():
    assert len(FILES) == 9
    assert sum(content.startswith(b"\xef\xbb\xbf") for content in FILES.values()) > 0, (
        "some begin with a byte order mark"
    )
    assert sum(b"\n---" in content for content in FILES.values()) > 0, "some hold several documents"


@pytest.mark.parametrize("mode", ["one by one", "imported"])
def test_files_stay_the_same_byte_for_byte(make_node, tmp_path, mode):
    node = make_node()
    cli = Command(tmp_path / "home", node)
    cli("login", "--username", "admin", "--password-stdin", input=ADMIN_PASSWORD)
    cli("app", "add", "parcels")
    where = "dev/parcels/default"

    if mode == "imported":
        cli("apply", SOURCE, "--to", where, "--include", "*.yml", "--dry-run")
        assert cli.json("list", where) == []
        outcome = cli.json("apply", SOURCE, "--to", where, "--include", "*.yml", "-m", "first import")
        assert {p["address"] for p in outcome["published"]} == {f"{where}/{name}" for name in FILES}
        assert len({p["revision"] for p in outcome["published"]}) == 1
    else:
        for name in FILES:
            cli("publish", f"{where}/{name}", "--file", SOURCE / name, "-m", "first import")

    assert len(cli.json("list", where)) == len(FILES)
    for name, content in FILES.items():
        assert cli("get", f"{where}/{name}", binary=True).stdout == content
    cli("export", where, tmp_path / "back")
    assert {
        path.name: path.read_bytes() for path in (tmp_path / "back").iterdir() if path.name != ".config-center.json"
    } == FILES

    # changes a draft, publishes it, and rolls back; a watcher gets both changes
    key = f"{where}/storefront.yml"
    original = FILES["storefront.yml"]
    changed = original.replace(b"port: 8080", b"port: 8090")
    assert changed != original
    watching = cli.start("watch", key, "--initial", "-o", "json")
    assert json.loads(watching.stdout.readline())["release"] == 1
    cli("draft", "save", key, "--file", "-", input=changed)
    difference = cli("diff", key).stdout
    assert "-  port: 8080" in difference and "+  port: 8090" in difference
    assert cli("get", key, binary=True).stdout == original, "clients do not see drafts"
    cli("draft", "publish", key, "-m", "another port")
    assert json.loads(watching.stdout.readline())["release"] == 2
    assert cli("get", key, binary=True).stdout == changed
    cli("rollback", key, "1", "-m", "8090 is taken")
    assert json.loads(watching.stdout.readline())["release"] == 3
    assert cli("get", key, binary=True).stdout == original
    history = cli.json("history", key)
    assert [r["release"] for r in history] == [3, 2, 1]
    assert history[0]["sha256"] == history[2]["sha256"] != history[1]["sha256"]
    watching.send_signal(signal.SIGINT)
    watching.communicate(timeout=30 * TIMEOUT_FACTOR)

    # and after a kill all of it is still so
    node.kill()
    node.start()
    reader = Client(node, log_in(node).token)
    for name, content in FILES.items():
        assert reader.read(f"{where}/{name}").body == content
