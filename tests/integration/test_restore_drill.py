"""A restore takes back contents, and keeps the present: docs/reference/backup-rules.md."""

import base64
import json
import shutil

import pytest

from harness.accounts import make_key
from harness.changes import open_change, publish
from harness.client import Client, config_path, log_in
from harness.command import Command
from harness.encryption import encrypt, wait_until_files_lack
from harness.node import ADMIN_PASSWORD, wait_until

pytestmark = pytest.mark.ci

ADDRESS, PASSWORD, WORDS = "dev/shop/default/db.yaml", "Restored8Marker", "the words of a viewer"


@pytest.fixture
def cli(tmp_path):
    return Command(tmp_path / "home")


def add_viewer(admin, name):
    admin.put(f"/v1/users/{name}", {"password": WORDS}, expect=201)
    admin.post(f"/v1/users/{name}/grants", {"role": "viewer"}, expect=200)


def back_up(cli, node, tmp_path):
    cli("backup", "create", file := tmp_path / "before.ccbackup", "--data-dir", node.data)
    return file


def restore(cli, node, file, *options):
    output = cli("backup", "restore", file, "--data-dir", node.data, "--replace", "--yes", *options)
    node.start()
    return output


def read_status(node, key):
    return Client(node, key["key"]).get(config_path(ADDRESS)).status


def audit_log(admin):
    return [(record["id"], record["action"], record["target"]) for record in admin.items("/v1/audit")]


@pytest.mark.parametrize("compare", [True, False], ids=["since", "own data"])
def test_a_restore_in_place_takes_back_only_the_contents(cli, make_node, tmp_path, compare):
    node = make_node()
    admin = log_in(node)
    add_viewer(admin, "leaver")
    admin.publish(ADDRESS, f"password: Former{PASSWORD}\npool: 3\n")
    admin.publish(ADDRESS, f"password: {PASSWORD}\npool: 4\n")
    change = open_change(admin, ADDRESS, f"password: {PASSWORD}\npool: 4\nsize: 2\n")
    old_key = make_key(admin, "shop", environment="dev")
    backup = back_up(cli, node, tmp_path)

    new_key = make_key(admin, "shop", environment="dev")
    admin.delete(f"/v1/keys/{old_key['id']}", expect=200)
    admin.publish(ADDRESS, f"password: {encrypt(admin, 'dev/shop', PASSWORD)}\npool: 0\n")
    admin.delete("/v1/users/leaver", expect=200)
    add_viewer(admin, "newcomer")
    admin.read(ADDRESS)
    wait_until(lambda: any(action == "config.reveal" for _, action, _ in audit_log(admin)), "the reveal is recorded")
    wait_until_files_lack(node, PASSWORD)
    before = audit_log(admin)
    node.stop()
    since = tmp_path / "since.json"
    since.write_text(cli("backup", "compare", backup, "--data-dir", node.data, "-o", "json").stdout)
    assert not base64.b64decode(json.loads(since.read_text())["present"]).startswith(b"\x28\xb5\x2f\xfd")  # zstd
    restore(cli, node, backup, *(("--since", since) if compare else ()))

    assert (read_status(node, old_key), read_status(node, new_key)) == (401, 200)
    assert Client(node, new_key["key"]).read(ADDRESS).text.replace('"', "") == f"password: {PASSWORD}\npool: 4\n"
    admin, viewer = log_in(node), log_in(node, "newcomer", WORDS)
    assert admin.get("/v1/users/leaver").status == 404
    assert audit_log(admin)[-len(before) :] == before
    publish(admin, change)
    shown = [viewer.read(ADDRESS).text, *(viewer.read(ADDRESS, release=number).text for number in (1, 2))]
    assert all("pool" in text and PASSWORD not in text for text in shown) and "size: 2" in shown[0]
    wait_until_files_lack(node, PASSWORD)


def test_changes_that_are_only_in_the_log_are_kept(cli, make_node, tmp_path):
    node = make_node()
    admin = log_in(node)
    admin.publish(ADDRESS, "pool: 4\n")
    old_key = make_key(admin, "shop", environment="dev")
    backup = back_up(cli, node, tmp_path)
    node.stop()
    shutil.copy(node.data / "state.db", tmp_path / "state.db")
    admin = log_in(node.start())
    new_key = make_key(admin, "shop", environment="dev")
    admin.delete(f"/v1/keys/{old_key['id']}", expect=200)
    node.kill()
    # Like a state that had not committed these changes yet.
    for file in node.data.glob("state.db*"):
        file.unlink()
    shutil.copy(tmp_path / "state.db", node.data / "state.db")

    assert "key.revoke" in cli("backup", "compare", backup, "--data-dir", node.data).stdout
    cli("backup", "create", later := tmp_path / "later.ccbackup", "--data-dir", node.data)
    assert "no changes" in cli("backup", "compare", later, "--data-dir", node.data).stdout
    restore(cli, node, backup)
    assert (read_status(node, old_key), read_status(node, new_key)) == (401, 200)


def test_a_deleted_application_returns_with_its_rules_but_without_its_access(cli, make_node, tmp_path):
    node = make_node()
    admin = log_in(node)
    admin.publish(ADDRESS, "pool: 4\n")
    admin.put("/v1/schemas/dev/shop/default/db.yaml", {"required": ["pool"]}, expect=201)
    admin.put("/v1/applications/shop", {"anonymous_read": {"dev": True}}, expect=200)
    key = make_key(admin, "shop", environment="dev")
    backup = back_up(cli, node, tmp_path)
    admin.delete(config_path(ADDRESS), expect=200)
    admin.delete("/v1/applications/shop", expect=200)
    node.stop()
    restore(cli, node, backup)

    admin = log_in(node)
    assert admin.read(ADDRESS).text == "pool: 4\n"
    admin.publish(ADDRESS, "size: 4\n", expect=400)
    assert read_status(node, key) == Client(node).get(config_path(ADDRESS)).status == 401


def test_access_that_an_intruder_has_granted_can_be_discarded(cli, make_node, tmp_path):
    node = make_node()
    admin = log_in(node)
    admin.publish(ADDRESS, "pool: 4\n")
    add_viewer(admin, "li")
    kept, revoked = (make_key(admin, "shop", environment="dev") for _ in range(2))
    backup = back_up(cli, node, tmp_path)
    stolen = make_key(admin, "shop", environment="dev")
    admin.delete(f"/v1/keys/{revoked['id']}", expect=200)
    add_viewer(admin, "intruder")
    admin.post("/v1/users/li/grants", {"role": "admin"}, expect=200)
    admin.put("/v1/users/li", {"password": "the new words of li"}, expect=200)
    admin.put("/v1/applications/shop", {"anonymous_read": {"dev": True}}, expect=200)
    before = audit_log(admin)
    node.stop()
    output = restore(cli, node, backup, "--discard-new-access").stdout

    assert stolen["id"] in output and "intruder" in output
    assert [read_status(node, key) for key in (kept, revoked, stolen)] == [200, 401, 401]
    assert Client(node).get(config_path(ADDRESS)).status == 401
    admin, li = log_in(node), log_in(node, "li", "the new words of li")
    assert admin.get("/v1/users/intruder").status == 404
    assert li.read(ADDRESS).text == "pool: 4\n" and li.publish(ADDRESS, "pool: 5\n", expect=403)
    assert set(before) <= set(audit_log(admin))


def test_an_older_backup_gets_the_access_of_the_latest_once_the_data_is_lost(make_node, tmp_path):
    storage = tmp_path / "backups"
    node = make_node(backup_storage_path=storage)
    cli = Command(
        tmp_path / "home", CONFIG_CENTER_BACKUP_STORAGE_PATH=str(storage), CONFIG_CENTER_ADMIN_PASSWORD=ADMIN_PASSWORD
    )
    admin = log_in(node)
    admin.publish(ADDRESS, "pool: 4\n")
    old_key = make_key(admin, "shop", environment="dev")
    older = cli.json("backup", "create", "--data-dir", node.data)["name"]
    new_key = make_key(admin, "shop", environment="dev")
    admin.delete(f"/v1/keys/{old_key['id']}", expect=200)
    admin.publish(ADDRESS, "pool: 0\n")
    latest = cli.json("backup", "create", "--data-dir", node.data)["name"]
    node.stop()
    shutil.rmtree(node.data)

    assert f"as of the later backup {latest}" in restore(cli, node, older).stderr
    assert read_status(node, old_key) == 401
    assert Client(node, new_key["key"]).read(ADDRESS).text == "pool: 4\n"

    log_in(node).delete(f"/v1/keys/{new_key['id']}", expect=200)
    after_restore = cli.json("backup", "create", "--data-dir", node.data)["name"]
    node.stop()
    shutil.rmtree(node.data)
    assert f"as of the later backup {after_restore}" in restore(cli, node, older).stderr
    assert (read_status(node, old_key), read_status(node, new_key)) == (401, 401)


@pytest.mark.parametrize("present", ["running node", "later backup"])
def test_an_export_from_a_backup_hides_what_has_become_secret_since(make_node, tmp_path, present):
    storage, tokens = tmp_path / "backups", "dev/shop/default/tokens.yaml"
    node = make_node(backup_storage_path=storage)
    cli = Command(
        tmp_path / "home", CONFIG_CENTER_BACKUP_STORAGE_PATH=str(storage), CONFIG_CENTER_ADMIN_PASSWORD=ADMIN_PASSWORD
    )
    admin = log_in(node)
    admin.publish(ADDRESS, f"password: {PASSWORD}\npool: 4\n")
    admin.publish(tokens, "first: Token9Marker\n")
    older = back_up(cli, node, tmp_path)
    encrypted = encrypt(admin, "dev/shop", PASSWORD)
    admin.publish(ADDRESS, f"password: {encrypted}\npool: 5\n")
    admin.publish(tokens, "first: another\n", secret="true")
    admin.publish("dev/shop/default/later.yaml", "a: 1\n")
    if present == "later backup":
        cli("backup", "create", "--data-dir", node.data)
        node.stop()
        shutil.rmtree(node.data)

    def export(name, *options):
        cli("backup", "export", older, "dev/shop/default", tmp_path / name, "--data-dir", node.data, *options)
        return {file.name: file.read_text() for file in (tmp_path / name).glob("*.yaml")}

    assert export("masked") == {"db.yaml": f"password: {encrypted}\npool: 4\n", "tokens.yaml": "***"}
    assert export("revealed", "--reveal")["tokens.yaml"] == "first: Token9Marker\n"
    assert (tmp_path / "revealed/tokens.yaml").stat().st_mode & 0o077 == 0


def replace_key_and_encrypt(cli, node, tmp_path):
    """Returns a backup from before that, and both keys. The node is stopped."""
    admin = log_in(node)
    admin.publish(ADDRESS, f"password: {PASSWORD}\n")
    add_viewer(admin, "li")
    old_key = make_key(admin, "shop", environment="dev")
    backup = back_up(cli, node, tmp_path)
    new_key = make_key(admin, "shop", environment="dev")
    admin.delete(f"/v1/keys/{old_key['id']}", expect=200)
    admin.publish(ADDRESS, f"password: {encrypt(admin, 'dev/shop', PASSWORD)}\n")
    node.stop()
    return backup, old_key, new_key


def assert_present_is_kept(node, old_key, new_key):
    assert (read_status(node, old_key), read_status(node, new_key)) == (401, 200)
    assert PASSWORD in Client(node, new_key["key"]).read(ADDRESS).text
    assert PASSWORD not in log_in(node, "li", WORDS).read(ADDRESS).text


@pytest.mark.parametrize("state", ["restored, but not started", "missing", "damaged"])
def test_the_present_is_read_from_the_log_if_the_state_is_unusable(cli, make_node, tmp_path, state):
    node = make_node()
    backup, old_key, new_key = replace_key_and_encrypt(cli, node, tmp_path)
    if state == "missing":
        (node.data / "state.db").unlink()
    elif state == "damaged":
        with open(node.data / "state.db", "r+b") as file:
            file.write(bytes(3 * 4096))
    else:
        cli("backup", "restore", backup, "--data-dir", node.data, "--replace", "--yes")
    assert "key.revoke" in cli("backup", "compare", backup, "--data-dir", node.data).stdout
    assert "warning" not in restore(cli, node, backup).stderr
    assert_present_is_kept(node, old_key, new_key)


def test_a_password_stays_secret_if_a_backup_without_its_config_is_restored_first(cli, make_node, tmp_path):
    node = make_node()
    log_in(node)
    cli("backup", "create", too_old := tmp_path / "too-old.ccbackup", "--data-dir", node.data)
    backup, old_key, new_key = replace_key_and_encrypt(cli, node, tmp_path)
    restore(cli, node, too_old)
    log_in(node)
    node.stop()
    restore(cli, node, backup)
    assert_present_is_kept(node, old_key, new_key)
