"""The root key in Vault's transit engine: docs/operators/vault.md."""

import base64
import json
import secrets

import pytest

from harness.client import log_in
from harness.command import Command
from harness.errors import has_reason
from harness.node import StartError, wait_until
from harness.token_issuer import FakeIssuer, pod

ADDRESS = "dev/shop/default/database.properties"
CONTENT = b"password=only-with-vault\n"


def publish_secret(node):
    log_in(node).publish(ADDRESS, CONTENT, secret="true")


def read_secret(node):
    return log_in(node).read(ADDRESS).body


def node_command(node):
    variables = {f"CONFIG_CENTER_{name.upper()}": str(value) for name, value in node.settings.items()}
    return Command(node.directory / "home", DATA_DIR=str(node.data), **variables)


def wait_for_log(node, words):
    def has_logged():
        node.check_running()
        records = node.records(since_start=True)
        return any("waiting for Vault" in record["message"] and words in json.dumps(record) for record in records)

    wait_until(has_logged, f"the node says: {words}")


def expect_start_failure(node):
    with pytest.raises(StartError) as failed:
        node.start()
    return failed.value.output


def test_the_key_is_in_no_file_and_backups_need_vault(vault, make_node, tmp_path):
    vault.write_token()
    node = make_node(**vault.settings()).start()
    publish_secret(node)
    backup = node_command(node).json("backup", "create", tmp_path)["file"]
    restored = make_node(**vault.settings())
    node_command(restored)("backup", "restore", backup, "--nothing-newer", "--yes")
    assert read_secret(restored.start()) == CONTENT

    clear = vault.shell("vault write -field=plaintext transit/decrypt/config-center ciphertext=@encryption_key")
    token = (vault.directory / "token").read_bytes()
    for file in (path for server in (node, restored) for path in server.directory.rglob("*") if path.is_file()):
        content = file.read_bytes()
        assert not any(item in content for item in (clear.encode(), base64.b64decode(clear), token, CONTENT)), file

    vault.kill()
    assert has_reason(node_command(node)("backup", "verify", backup, expect=1).stderr, "vault_decryption")
    del node.settings["security_encryption_key_file"]
    assert read_secret(node.restart(security_encryption_key=clear)) == CONTENT, "the way for an emergency"


def test_a_running_node_goes_on_and_a_starting_one_reports_what_it_waits_for(vault, make_node):
    node = make_node(**vault.settings()).start(wait=False)
    wait_for_log(node, "vault.token_file")
    vault.write_token()
    node.wait_ready()

    vault.kill()
    publish_secret(node)
    assert read_secret(node) == CONTENT
    node.stop()
    node.start(wait=False)
    wait_for_log(node, vault.url)
    node.stop()

    node.start(wait=False)
    vault.start()
    wait_for_log(node, "sealed")
    vault.unseal()
    node.wait_ready()
    assert read_secret(node) == CONTENT
    vault.kill()
    node_command(node)("user", "reset-password", "admin")


def test_a_node_ends_with_the_cause_if_waiting_cannot_help(vault, make_node):
    vault.write_token("default")
    assert has_reason(
        expect_start_failure(make_node(**vault.settings())), "vault_denies", path="transit/decrypt/config-center"
    )
    vault.write_token()
    assert has_reason(expect_start_failure(make_node(**vault.settings(vault_ca_file=""))), "remote_not_trusted")
    assert has_reason(expect_start_failure(make_node(**vault.settings(vault_url=""))), "vault_url_missing")
    assert "https://" in expect_start_failure(make_node(**vault.settings(vault_url="http://vault.example.com")))
    vault.shell("vault write -f transit/keys/other")
    vault.shell("vault write -f -field=ciphertext transit/datakey/wrapped/other > encryption_key")
    assert "authentication failed" in expect_start_failure(make_node(**vault.settings()))


def test_an_installation_keeps_its_key_and_changes_the_root_key(vault, make_node):
    vault.write_token()
    clear = secrets.token_hex(32)
    node = make_node(security_encryption_key=clear).start()
    publish_secret(node)
    (vault.directory / "clear_key").write_text(clear + "\n")
    vault.run_doc_block("keep")
    del node.settings["security_encryption_key"]
    assert read_secret(node.restart(**vault.settings())) == CONTENT

    vault.run_doc_block("rewrap")
    vault.shell("vault write transit/keys/config-center/config min_decryption_version=2")
    assert "too old" in expect_start_failure(make_node(**vault.settings()))
    vault.shell("mv encryption_key.new encryption_key")
    assert read_secret(node.restart()) == CONTENT


def test_an_installation_changes_to_a_key_from_vault(vault, make_node):
    vault.write_token()
    clear = secrets.token_hex(32)
    node = make_node(security_encryption_key=clear).start()
    publish_secret(node)
    del node.settings["security_encryption_key"]
    node.restart(**vault.settings(security_previous_encryption_key=clear))
    cli = Command(node.directory / "home", node, CONFIG_CENTER_TOKEN=log_in(node).token)
    cli("cluster", "encryption", "rotate", "--yes")
    del node.settings["security_previous_encryption_key"]
    assert read_secret(node.restart()) == CONTENT


def test_a_pod_logs_in_with_its_own_token_and_leaves_none_in_vault(vault, make_node):
    with FakeIssuer() as issuer:
        vault.shell(
            f"vault auth enable jwt; vault write auth/jwt/config jwks_url={issuer.url}/keys;"
            "vault write auth/jwt/role/nodes role_type=jwt user_claim=sub bound_audiences=config-center"
            " bound_subject=system:serviceaccount:space:web token_policies=config-center"
        )
        settings = vault.settings(vault_role="nodes", vault_login_path="auth/jwt")
        (vault.directory / "token").write_text(issuer.token(**pod("other")))
        assert has_reason(expect_start_failure(make_node(**settings)), "vault_login")
        (vault.directory / "token").write_text(issuer.token(**pod("space")))
        publish_secret(make_node(**settings).start())
    assert len(json.loads(vault.shell("vault list -format=json auth/token/accessors"))) == 1, "that of root"
