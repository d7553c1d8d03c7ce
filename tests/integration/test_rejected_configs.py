"""A config that 1.1.0 has stored, and that the parser now rejects."""

import hashlib
import json
import subprocess

import pytest

from harness.client import log_in
from harness.command import Command
from harness.state_file import edited_state

REJECTED, CONTENT = "dev/shop/default/db.yaml", b"hosts: [a\n"


@pytest.fixture
def node(make_node):
    node = make_node()
    admin = log_in(node)
    admin.publish("dev/shop/default/application.yaml", "port: 80\n")
    admin.publish(REJECTED, CONTENT, format="text")
    admin.publish("dev/cart/default/.env", "HOST=db\nURL=http://${HOST}\n", secret="true")
    node.stop()
    with edited_state(node) as state:
        assert state.execute("UPDATE release SET format = 'yaml' WHERE format = 'text'").rowcount == 1
    return node.start()


def test_its_bytes_are_served_but_no_merged_read_omits_it(node, cli):
    admin = log_in(node)
    assert admin.read(REJECTED).body == CONTENT
    for response in (admin.post("/v1/merged/dev/shop/default", {}), admin.get("/v1/merged/dev/shop/default")):
        assert response.status >= 400 and REJECTED in response.json()["error"]["message"]
    for words in ("get dev/shop --merged", "explain dev/shop port", "run --no-copy --from dev/shop/default/ -- true"):
        assert REJECTED in cli(*words.split(), expect=1).stderr, words
    admin.publish(REJECTED, "hosts: [a]\n")
    assert cli("get", "dev/shop", "--merged", "hosts[0]").stdout == "a\n"


def relabel_as_1_1(backup):
    parts = backup.parent / "parts"
    parts.mkdir()
    checksum_header = backup.read_bytes()[-40:-32]
    subprocess.run(["tar", "--zstd", "-xf", backup, "-C", parts], check=True)
    manifest = json.loads((parts / "manifest.json").read_text()) | {"product": "1.1.0"}
    del manifest["manifest_sha256"]
    text = json.dumps(manifest)[:-1]
    (parts / "manifest.json").write_text(f'{text},"manifest_sha256":"{hashlib.sha256(text.encode()).hexdigest()}"}}\n')
    subprocess.run(["tar", "--zstd", "-cf", backup, "-C", parts, "manifest.json", "state.db"], check=True)
    packed = backup.read_bytes()
    backup.write_bytes(packed + checksum_header + hashlib.sha256(packed).digest())


def test_backup_verify_lists_it_for_a_backup_of_1_1(node, tmp_path):
    command, backup = Command(node.directory), tmp_path / "old.tar.zst"
    command("backup", "create", backup, "--data-dir", node.data, "--unencrypted")

    def verify(*options):
        return command("backup", "verify", backup, *options).stdout

    assert "read_differently" not in json.loads(verify("-o", "json"))
    relabel_as_1_1(backup)
    secret, rejected = json.loads(verify("--data-dir", node.data, "-o", "json"))["read_differently"]
    assert secret == {"address": "dev/cart/default/.env", "reason": "values", "keys": ["URL"]}
    assert (rejected["address"], rejected["reason"]) == (REJECTED, "rejected")
    without_key = verify()
    assert "not checked" in without_key and "merged reads fail until it is corrected: line" in without_key
