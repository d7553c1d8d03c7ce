"""A node with corrupt, old, missing or foreign files, with a full disk, and after kill -9."""

import os
import random
import shutil
import signal
import time
import uuid

import pytest

from harness.backups import publish_configs
from harness.client import Client, config_path, log_in, releases_path
from harness.command import Command
from harness.errors import has_reason
from harness.machine import fill_disk, mounted_disk
from harness.node import SANITIZER, TIME_SCALE, StartError, wait_until
from harness.state_file import edited_state, flip_bit
from harness.watchers import poll

pytestmark = [pytest.mark.long, pytest.mark.disk, pytest.mark.ci]


def assert_present(node, token, created):
    reader = Client(node, token)
    for address, (revision, content) in created.items():
        response = reader.read(address)
        assert (response.revision, response.body) == (revision, content), address


def state_files(node):
    return sorted(node.data.glob("state.db*"))


def remove_state(node):
    for file in state_files(node):
        file.unlink()


def copy_state(node, to):
    to.mkdir(exist_ok=True)
    for file in state_files(node):
        shutil.copy2(file, to / file.name)


def put_state(node, source):
    remove_state(node)
    for file in source.glob("state.db*"):
        shutil.copy2(file, node.data / file.name)


@pytest.fixture(params=["log only", "snapshots"])
def node(request, make_node):
    """A node with a complete log, and one whose log consists mostly of snapshots."""
    return make_node(raft_snapshot_entries=100_000 if request.param == "log only" else 16)


# --- state file and log ---


@pytest.mark.parametrize("end", ["stop", "kill"])
def test_rebuilds_a_missing_state_from_the_log(node, end):
    admin = log_in(node)
    published = publish_configs(admin, 150)
    history = admin.items(releases_path("dev/shop/default/3"))
    getattr(node, end)()
    remove_state(node)
    node.start()
    assert_present(node, admin.token, published)
    assert Client(node, admin.token).items(releases_path("dev/shop/default/3")) == history
    assert admin.publish("dev/shop/default/new", b"x")["revision"] > max(revision for revision, _ in published.values())


def test_updates_a_state_that_is_behind(node, tmp_path):
    admin = log_in(node)
    publish_configs(admin, 60)
    node.stop()
    copy_state(node, tmp_path / "old")
    node.start()
    published = publish_configs(admin, 60, start=60)
    node.stop()
    put_state(node, tmp_path / "old")
    node.start()
    assert_present(node, admin.token, published)


def expect_start_failure(node):
    """The reason for which the node does not start."""
    with pytest.raises(StartError) as failed:
        node.start()
    assert failed.value.status == 1
    return failed.value.output


@pytest.mark.parametrize("end", ["stop", "kill"])
def test_large_state_has_one_copy_and_needs_a_backup_without_it(make_node, tmp_path, end):
    node = make_node(raft_snapshot_entries=16, raft_copied_state=0)
    admin = log_in(node)
    published = publish_configs(admin, 150)
    getattr(node, end)()
    node.start()
    assert_present(node, admin.token, published)
    assert not list((node.data / "raft/snapshots").iterdir())
    node.stop()
    copy_state(node, tmp_path / "kept")
    remove_state(node)
    assert has_reason(expect_start_failure(node), "state_behind_log_start")
    put_state(node, tmp_path / "kept")
    node.start()
    assert_present(node, admin.token, published)


def test_rejects_a_state_ahead_of_its_log(node, tmp_path):
    admin = log_in(node)
    publish_configs(admin, 60)
    node.stop()
    shutil.copytree(node.data / "raft", tmp_path / "old-log")
    node.start()
    publish_configs(admin, 60, start=60)
    node.stop()
    shutil.rmtree(node.data / "raft")
    shutil.copytree(tmp_path / "old-log", node.data / "raft")
    output = expect_start_failure(node)
    assert has_reason(output, "state_ahead_of_log") and str(node.data) in output


def test_rejects_a_state_without_its_log(node):
    publish_configs(log_in(node), 30)
    node.stop()
    shutil.rmtree(node.data / "raft")
    assert has_reason(expect_start_failure(node), "state_without_log")


def test_rejects_the_state_of_another_log(node, make_node, tmp_path):
    publish_configs(log_in(node), 40)
    other = make_node(name="other")
    publish_configs(log_in(other), 40)
    for server in (node, other):
        server.stop()
    copy_state(other, tmp_path / "foreign")
    put_state(node, tmp_path / "foreign")
    output = expect_start_failure(node)
    assert has_reason(output, "state_of_another_log")


@pytest.mark.parametrize("where", ["header", "middle", "bit", "cut", "empty"])
def test_rebuilds_a_corrupt_state(node, where):
    admin = log_in(node)
    published = publish_configs(admin, 150)
    node.stop()
    file = node.data / "state.db"
    size = file.stat().st_size
    with open(file, "r+b") as state:
        if where == "header":
            state.write(b"this is no database at all")
        elif where == "middle":
            rng = random.Random(4)
            for page in range(1, size // 4096):
                state.seek(page * 4096)
                state.write(rng.randbytes(200))
        elif where == "bit":
            flip_bit(file, file.read_bytes().index(b"content 149"))
        elif where == "cut":
            state.truncate(size // 2)
        else:
            state.truncate(0)
    node.start()
    assert_present(node, admin.token, published)
    assert (node.metrics()["config_center_state_replaced_timestamp_seconds"] > 0) == (where != "empty")


def test_keeps_a_corrupt_state_that_it_cannot_rebuild(make_node):
    node = make_node(raft_snapshot_entries=16, raft_copied_state=0)
    admin = log_in(node)
    published = publish_configs(admin, 50)
    node.stop()
    flip_bit(node.data / "state.db", 5000)
    corrupt = (node.data / "state.db").read_bytes()
    for _ in range(2):
        output = expect_start_failure(node)
        assert has_reason(output, "state_cannot_be_rebuilt")
    # SQLite counts each opening for writing in the first page.
    assert (node.data / "state.db").read_bytes()[4096:] == corrupt[4096:]
    flip_bit(node.data / "state.db", 5000)  # the fault has passed
    node.start()
    assert_present(node, admin.token, published)
    assert node.metrics()["config_center_state_replaced_timestamp_seconds"] == 0


def test_restore_reads_a_state_that_was_set_aside(node, tmp_path):
    admin, cli = log_in(node), Command(tmp_path / "home")
    key = admin.post("/v1/keys", {"application": "shop"}, expect=201).json()
    backup = tmp_path / "one.ccbackup"
    cli("backup", "create", backup, "--data-dir", node.data, "--unencrypted")
    restore = ("backup", "restore", backup, "--data-dir", node.data, "--replace", "--yes")
    node.stop()
    cli(*restore)
    node.start()
    admin = log_in(node)
    admin.delete(f"/v1/keys/{key['id']}", expect=200)
    seen = admin.publish("dev/shop/default/a", b"lost")
    node.stop()
    (node.data / "damaged-state").mkdir()
    for file in node.data.glob("state.db*"):
        file.rename(node.data / "damaged-state" / file.name)
    shutil.rmtree(node.data / "raft")  # Otherwise the restore would rebuild the state from it.

    output = cli(*restore).stderr
    assert "read from damaged-state" in output and "warning" in output
    node.start()
    assert Client(node, key["key"]).get("/v1/whoami").status == 401
    again = log_in(node).publish("dev/shop/default/a", b"new")
    assert again["revision"] > seen["revision"] and again["release"] > seen["release"]


def test_rejects_a_state_of_a_newer_version(node):
    log_in(node)
    node.stop()
    with edited_state(node) as state:
        (version,) = state.execute("PRAGMA user_version").fetchone()
        assert version > 0
        state.execute(f"PRAGMA user_version = {version + 1000}")
    assert has_reason(expect_start_failure(node), "state_schema_too_new")


def written_segment(node):
    """The segment of the log that was being written, and where its entries end."""
    segment = max(
        (path for path in (node.data / "raft").glob("open-*") if path.read_bytes().strip(b"\0")),
        key=lambda path: path.name,
    )
    return segment, len(segment.read_bytes().rstrip(b"\0"))


def test_removes_an_incomplete_write_at_the_end_of_the_log(make_node):
    """A power failure may leave some sectors of the last write, and not others."""
    node = make_node()
    admin = log_in(node)
    published = publish_configs(admin, 50)
    node.kill()
    segment, used = written_segment(node)
    with open(segment, "r+b") as file:
        file.seek((used + 4096 + 511) // 512 * 512)
        file.write(b"\xff" * 512)
    node.start()
    assert_present(node, admin.token, published)
    assert "dropped an unfinished write" in node.log()


def test_rejects_corrupt_acknowledged_entries_and_changes_nothing(make_node):
    node = make_node()
    admin = log_in(node)
    published = publish_configs(admin, 50)
    node.kill()
    segment, used = written_segment(node)
    content = bytearray(segment.read_bytes())
    content[used - 40] ^= 1
    segment.write_bytes(content)
    output = expect_start_failure(node)
    assert has_reason(output, "raft_log_corrupt") and str(segment) in output
    assert segment.read_bytes() == content
    content[used - 40] ^= 1
    segment.write_bytes(content)
    node.start()
    assert_present(node, admin.token, published)


def test_two_nodes_cannot_share_a_data_directory(make_node):
    node = make_node()
    second = make_node(start=False, name="second", variables={"DATA_DIR": str(node.data)})
    output = expect_start_failure(second)
    assert has_reason(output, "data_directory_in_use_by_process")
    log_in(node).publish("dev/shop/default/a", b"x")


def test_node_id_of_a_data_directory_cannot_change(make_node):
    node = make_node()
    log_in(node)
    node.stop()
    node.settings["raft_node_id"] = 2
    with pytest.raises(StartError) as failed:
        node.start()
    assert "1" in failed.value.output and "node" in failed.value.output


# --- kill -9 ---


def test_repeated_request_after_a_kill_returns_the_first_result(make_node):
    node = make_node()
    admin = log_in(node)
    ids = [str(uuid.uuid4()) for _ in range(20)]
    first = [
        admin.put(config_path(f"dev/shop/default/{n}"), b"x", headers={"Idempotency-Key": ids[n]}).json()
        for n in range(20)
    ]
    node.kill()
    node.start()
    again = Client(node, admin.token)
    for number in range(20):
        response = again.put(config_path(f"dev/shop/default/{number}"), b"x", headers={"Idempotency-Key": ids[number]})
        assert response.headers["X-Config-Repeated"] == "true"
        assert response.json() == first[number]
    assert again.read("dev/shop/default/0").release_number == 1


def test_killed_first_start_is_completed_by_the_next(make_node):
    """After any part of the first start, the next one completes the cluster, and its password works."""
    seed = random.randrange(1 << 32)
    print("seed", seed)
    rng = random.Random(seed)
    for number in range(5 if SANITIZER else 15):
        node = make_node(start=False, name=f"first{number}", admin_password=None)
        node.start(wait=False)
        time.sleep(rng.uniform(0, 0.3 * TIME_SCALE))
        node.kill()
        node.start()
        password = (node.data / "admin-password").read_text().strip()
        log_in(node, "admin", password).publish("dev/shop/default/a", b"x")
        node.kill()


# --- full disks, missing permissions ---


@pytest.fixture
def small_disk(tmp_path):
    """A file system of 64 MiB, for the data directory."""
    with mounted_disk(tmp_path / "disk", "64m") as directory:
        yield directory


@pytest.mark.parametrize("guard", ["16MiB", "0"], ids=["the guard refuses", "the disk refuses"])
@pytest.mark.root
def test_full_disk_allows_reads_and_explains_rejected_writes(make_node, small_disk, guard):
    node = make_node(
        start=False,
        server_min_free_disk=guard,
        raft_snapshot_entries=64,
        variables={"DATA_DIR": str(small_disk / "data")},
    )
    node.data = small_disk / "data"
    node.start()
    admin = log_in(node)
    published = publish_configs(admin, 30)
    filler = fill_disk(small_disk, leave=0)
    rejection, number = None, 0
    while rejection is None:
        number += 1
        assert number < 5000, "a full disk takes everything"
        address, content = f"dev/shop/default/full{number % 10}", os.urandom(20_000).hex().encode()
        response = admin.put(config_path(address), content)
        if response.status in (200, 201):
            published[address] = response.json()["revision"], content
        else:
            rejection = response
            published.pop(address, None)  # according to the response, the result of that change is unknown
    assert rejection.status == 503 and rejection.error[0] == "unavailable"
    assert int(rejection.headers["Retry-After"]) > 0
    assert any(word in rejection.error[1].lower() for word in ("disk", "room", "space", "free")), rejection.error[1]
    # reads and watches continue, and the node reports its status
    wait_until(lambda: admin.get("/healthz").json()["status"] == "degraded", "healthz says degraded")
    assert_present(node, admin.token, {key: value for key, value in published.items() if "full" not in key})
    at = max(revision for revision, _ in published.values())
    watching = poll(node, admin, "dev/shop/default/healed", at)
    admin.get("/readyz", expect=200)

    def reports_failure():
        # A node opens its log again, and finds the disk full at the next write.
        published.pop("dev/shop/default/full0", None)
        admin.put(config_path("dev/shop/default/full0"), os.urandom(20_000).hex().encode())
        return node.metrics()["config_center_log_trouble"] == 1 and admin.get("/v1/cluster", expect=200).json()["error"]

    wait_until(reports_failure, "metrics and status report the trouble")
    # the node recovers with free space
    filler.unlink()
    content = b"room again"
    healed = wait_until(
        lambda: (a := admin.put(config_path("dev/shop/default/healed"), content)).status in (200, 201) and a.json(),
        "writes are taken again",
    )
    published["dev/shop/default/healed"] = healed["revision"], content
    assert watching.result().revision == healed["revision"]
    assert healed["revision"] > at
    wait_until(lambda: admin.get("/healthz").json()["status"] == "ok", "healthz says ok")
    assert_present(node, admin.token, published)
    node.kill()
    node.start()
    assert_present(node, admin.token, published)


@pytest.mark.parametrize("end", ["stop", "kill"])
@pytest.mark.root
def test_node_starts_on_a_full_disk_and_serves_configs(make_node, small_disk, end):
    node = make_node(start=False, server_min_free_disk="1MiB", variables={"DATA_DIR": str(small_disk / "data")})
    node.data = small_disk / "data"
    node.start()
    admin = log_in(node)
    published = publish_configs(admin, 30)
    getattr(node, end)()
    filler = fill_disk(small_disk)
    node.start()
    assert_present(node, admin.token, published)
    for _ in range(5):  # and again, although the disk is still full
        getattr(node, end)()
        node.start()
        assert_present(node, admin.token, published)

    def is_rejected():
        fill_disk(small_disk)  # again, because the node may have freed something since its start
        return admin.put(config_path("dev/shop/default/full"), b"x").status == 503

    wait_until(is_rejected, "changes are refused")
    assert_present(node, admin.token, published)
    node.kill()
    filler.unlink()
    node.start()
    assert_present(node, admin.token, published)


@pytest.mark.root
def test_deletions_work_without_any_disk_space(make_node, tmp_path):
    with mounted_disk(tmp_path / "disk", "192m") as directory:
        node = make_node(start=False, server_min_free_disk="64MiB", variables={"DATA_DIR": str(directory / "data")})
        node.data = directory / "data"
        node.start()
        admin = log_in(node)
        address, other = "dev/shop/default/a", "dev/shop/default/b"
        admin.publish(address, b"x")
        admin.put("/v1/drafts/" + address, b"draft", expect=200)
        # Otherwise the node would free its reserve while the disk is being filled.
        node.signal(signal.SIGSTOP)
        fill_disk(directory)
        node.signal(signal.SIGCONT)
        wait_until(lambda: admin.put(config_path(other), b"more").status == 503, "changes are refused")
        # 404 if the first attempt returned an error after a timeout, but succeeded.
        wait_until(lambda: admin.delete("/v1/drafts/" + address).status in (200, 404), "a draft is discarded")
        admin.delete(config_path(address), expect=200)
        assert admin.put(config_path(other), b"more").status == 503
        node.kill()


def test_accepts_changes_that_free_space_while_others_are_rejected(make_node):
    """As described in docs/runbooks/ConfigCenterDiskLow.md."""
    node = make_node()
    admin = log_in(node)
    address, other = "dev/shop/default/a", "dev/shop/default/b"
    for number in range(5):
        admin.publish(address, str(number).encode())
    admin.publish(other, b"x")
    admin.put("/v1/drafts/" + address, b"draft", expect=200)
    node.restart(server_min_free_disk="1000000GiB", history_releases=2)
    assert admin.put(config_path(address), b"more").status == 503
    wait_until(
        lambda: len(admin.get("/v1/releases/" + address, expect=200).json()["items"]) == 2,
        "older releases are forgotten",
    )
    admin.delete("/v1/drafts/" + address, expect=200)
    admin.delete(config_path(other), expect=200)
    assert admin.get(config_path(other)).status == 404
    assert admin.put(config_path(address), b"more").status == 503


def test_names_a_data_directory_that_cannot_be_created(make_node, tmp_path):
    (tmp_path / "file").write_text("in the way")
    with pytest.raises(StartError) as failed:
        make_node(variables={"DATA_DIR": str(tmp_path / "file" / "data")})
    assert str(tmp_path / "file") in failed.value.output
    assert failed.value.status == 1


def test_names_a_data_directory_that_cannot_be_written(make_node, tmp_path):
    if os.getuid() != 0:
        wrapper = []
    else:
        wrapper = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
    for directory in [tmp_path, *tmp_path.parents]:  # pytest closes its directories to others
        if directory.stat().st_uid == os.getuid() and str(directory).startswith("/tmp/"):
            directory.chmod(directory.stat().st_mode | 0o055)
    data = tmp_path / "closed"
    data.mkdir(mode=0o555)
    node = make_node(start=False, variables={"DATA_DIR": str(data)})
    node.directory.chmod(0o755)
    with pytest.raises(StartError) as failed:
        node.start(wrapper=wrapper)
    assert str(data) in failed.value.output
    assert "permission" in failed.value.output.lower()
    assert failed.value.status == 1
