"""After a rotation nothing needs the old key: decision 0071."""

import base64
import re
import shutil

from harness import changes
from harness.apollo import signature
from harness.client import Client, config_path, draft_path, log_in
from harness.command import Command
from harness.encryption import MAGIC, query_state, read_data_bytes, read_wrapped_keys, wait_until_keys_retired

OLD, NEW = "the first encryption key, long enough for it", "the second encryption key, which is as long"
SECRET, VALUES = "dev/shop/default/password.txt", "dev/shop/default/application.properties"
PADDING = "".join(f"key{number}=a value that compresses well\n" for number in range(60))
HOOK = "https://hooks.example.org/with-a-token"


def fill(admin):
    """One of each kind of encrypted item. Returns an encrypted value, a change and an access key."""
    value = admin.post("/v1/encrypt/dev/shop", b"correct-horse", expect=200).json()["encrypted"]
    for version in (1, 2):
        admin.publish(SECRET, f"{version} {value}", secret="true")
        admin.publish(VALUES, f"{PADDING}version={version}\npassword={value}\n")
    admin.put(draft_path(SECRET), f"draft {value}".encode(), expect=200)
    steps = {"percents": [50, 100], "interval": "1h", "guard": {"webhook_url": HOOK}}
    for key, content in ((SECRET, "gray"), (VALUES, f"password={value}\n")):
        changes.start_gray(admin, key, content, percent=10, steps=steps)
    admin.put("/v1/environments/staged", {"steps": steps}, expect=201)
    admin.put("/v1/teams/sales", {}, expect=201)
    admin.put("/v1/teams/sales/rules/staged", {"steps": steps}, expect=200)
    request = changes.open_change(admin, "dev/shop/default/new.txt", "proposed\n", secret=True)
    changes.review(admin, request, "comment", text="why?", address="dev/shop/default/new.txt", line=1)
    subscription = {"environment": "prod", "form": "webhook", "address": HOOK}
    admin.put("/v1/notifications/subscriptions/team", subscription, expect=201)
    return value, request, admin.post("/v1/keys", {"application": "shop", "environment": "dev"}, expect=201).json()


def stored_cells(node):
    tables = [name for (name,) in query_state(node, "SELECT name FROM sqlite_schema WHERE type = 'table'")]
    cells = [cell for table in tables for row in query_state(node, f"SELECT * FROM {table}") for cell in row]
    texts = [cell.encode(errors="surrogateescape") for cell in cells if isinstance(cell, str)]
    return texts + [cell for cell in cells if isinstance(cell, bytes)]


def first_release(admin, address):
    """With its value decrypted: old releases are sent as they are stored."""
    text = admin.read(address, release=1).text
    (value,) = re.findall(r"SEALED\(.*\)", text)
    return text.replace(value, admin.post("/v1/decrypt/dev/shop", {"encrypted": value}, expect=200).json()["value"])


def test_nothing_needs_the_old_key_after_a_rotation(make_node, tmp_path):
    node = make_node(security_encryption_key=OLD)
    admin = log_in(node)
    value, request, access_key = fill(admin)
    (before,) = admin.get("/v1/encryption", expect=200).json()["uses"]
    assert (before["contents"], before["values"], before["credentials"]) == (7, 3, 8)
    current = changes.read(admin, request)
    ((*_, old_keyring),) = read_wrapped_keys(node)
    assert old_keyring in read_data_bytes(node)

    node.restart(security_encryption_key=NEW, security_previous_encryption_key=OLD)
    admin = log_in(node)
    result = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)(
        "cluster", "encryption", "rotate", "--yes"
    )
    assert "nothing needs an old key" in result.stdout
    (after,) = wait_until_keys_retired(admin)["uses"]
    assert after["id"] != before["id"] and after == before | {"id": after["id"]}
    assert old_keyring not in read_data_bytes(node), "the old encryption key opens nothing in the files"
    old_id = bytes.fromhex(before["id"])
    marks = (MAGIC + old_id, base64.urlsafe_b64encode(MAGIC + old_id), value.encode())
    assert not [cell for cell in stored_cells(node) if any(mark in cell for mark in marks)], "also in future tables"
    admin.post("/v1/decrypt/dev/shop", {"encrypted": value}, expect=400)
    (renewed,) = re.findall(
        r"SEALED\(.*\)", admin.get(config_path(VALUES), headers={"X-Config-Values": "encrypted"}).text
    )
    assert renewed != value and admin.publish(VALUES, admin.read(VALUES).body)["unchanged"]
    assert renewed in admin.get(config_path(SECRET), headers={"X-Config-Values": "encrypted"}).text

    del node.settings["security_previous_encryption_key"]
    node.restart()
    admin = log_in(node)
    assert wait_until_keys_retired(admin)["uses"] == [after]
    assert first_release(admin, SECRET) == "1 correct-horse"
    assert first_release(admin, VALUES).endswith("version=1\npassword=correct-horse\n")
    assert renewed in admin.get(draft_path(SECRET), expect=200).text
    assert changes.read(admin, request) == current
    changes.publish(admin, request)
    changes.publish(admin, admin.items(changes.CHANGES, config=SECRET, state="in_progress")[0])
    assert admin.read(SECRET).text == "gray"
    target = "/apollo/dev/configs/shop/default/application"
    Client(node, validate=False).get(target, headers=signature(access_key["key"], target), expect=200)


def test_a_backup_restores_with_the_key_of_its_time(make_node, tmp_path):
    node = make_node(security_encryption_key=OLD)
    fill(log_in(node))
    backups = {OLD: tmp_path / "before.ccbackup", NEW: tmp_path / "after.ccbackup"}

    def backup(key, *arguments, **kwargs):
        return Command(tmp_path / "home", CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=key)("backup", *arguments, **kwargs)

    backup(OLD, "create", backups[OLD], "--data-dir", node.data)
    node.restart(security_encryption_key=NEW, security_previous_encryption_key=OLD)
    admin = log_in(node)
    admin.post("/v1/encryption/rotate", expect=200)
    wait_until_keys_retired(admin)
    backup(NEW, "create", backups[NEW], "--data-dir", node.data)

    del node.settings["security_previous_encryption_key"]
    for key, file in backups.items():
        node.stop()
        shutil.rmtree(node.data)
        backup(key, "restore", file, "--data-dir", node.data, "--yes")
        node.settings["security_encryption_key"] = key
        node.start()
        admin = log_in(node)
        assert first_release(admin, SECRET) == "1 correct-horse"
        assert admin.read(VALUES).text.endswith("password=correct-horse\n")
