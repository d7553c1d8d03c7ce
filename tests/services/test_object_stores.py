"""Backups in object stores, by the commands and by the clock."""

import pathlib

import pytest

from harness.backup_storage import content, data, make_storage, stores
from harness.certificates import CertificateAuthority
from harness.client import log_in
from harness.command import Command
from harness.errors import has_reason
from harness.faulty_proxy import FaultyProxy
from harness.node import wait_until
from harness.object_stores import BUCKET, FakeAzure, FakeGcs, Swift
from harness.shifted_clock import DAY, ShiftedClock

__all__ = ["data", "make_storage", "stores"]  # fixtures: pytest finds them by their names


@pytest.mark.parametrize("name", ("s3", "azure", "azure with a signature", "gcs", "gcs with a key"))
def test_stores_backups(make_storage, make_node, tmp_path, name):
    storage = make_storage(name)
    assert "no backups" in storage.cli("backup", "list").stdout
    created = storage.cli.json("backup", "create")
    file, backup = created["file"], created["name"]
    assert file.endswith(f"/{storage.prefix}/{backup}.ccbackup") and created["bytes"] > 8 << 20, "it is put in parts"
    assert storage.names() == [f"{backup}.ccbackup"]
    assert storage.cli.json("backup", "show", backup)["revision"] == created["revision"]
    assert not storage.list()[0]["verified"]
    assert storage.cli.json("backup", "verify", backup)["verified"] == "rows"
    listed = storage.list()
    assert (
        [item["file"] for item in listed] == [file] and listed[0]["verified"] and listed[0]["size"] == created["bytes"]
    )
    local = tmp_path / "here.ccbackup"
    storage.cli("backup", "download", file, local)
    assert local.stat().st_size == created["bytes"]
    storage.cli("backup", "verify", local, "--level", "checksums")
    storage.cli("backup", "export", file, "dev/shop/default/3", tmp_path / "3")
    assert (tmp_path / "3").read_bytes() == content(3)
    assert "no changes since" in storage.cli("backup", "compare", backup).stdout

    target = make_node(start=False, name="there")
    key = (storage.data / "secrets" / "encryption_key").read_text().strip()
    restoring = Command(tmp_path / "restoring", CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=key, **storage.variables)
    restoring("backup", "restore", backup, "--data-dir", target.data, "--nothing-newer", "--yes")
    target.start()
    assert log_in(target).read("dev/shop/default/7").body == content(7)

    newer = storage.cli.json("backup", "create")["name"]
    storage.cli("backup", "verify", newer)
    storage.cli.variables["CONFIG_CENTER_BACKUP_RETENTION_MAX_BACKUPS"] = "1"
    assert storage.cli.json("backup", "prune", "--yes")["removed"] == [file]
    assert sorted(storage.names()) == [f"{newer}.ccbackup", f"{newer}.ccbackup.verified"]


@pytest.mark.parametrize(
    "name, invalid",
    (("s3", f"{Swift.USER} {Swift.KEY}-not"), ("azure", None), ("azure with a signature", None), ("gcs", None)),
)
def test_missing_permission_is_reported_immediately_without_secrets(make_storage, tmp_path, name, invalid):
    storage = make_storage(name)
    provided = storage.cli.variables["CONFIG_CENTER_BACKUP_STORAGE_CREDENTIALS"]
    if name == "azure":
        invalid = provided.replace("AccountKey=A", "AccountKey=B")
    elif name == "azure with a signature":
        invalid = provided.replace("sig=c2", "sig=d3")
    elif name == "gcs":
        invalid = FakeGcs(tmp_path).settings(0)["credentials"].replace("certificate", "")
        invalid = invalid.replace(
            invalid[invalid.index("http://") : invalid.index("/token")],
            provided[provided.index("http://") : provided.index("/token")],
        )
    storage.cli.variables["CONFIG_CENTER_BACKUP_STORAGE_CREDENTIALS"] = invalid
    output = storage.cli("backup", "list", expect=1).stderr
    assert any(has_reason(output, "store_refused", status=status) for status in range(400, 410))
    assert len(storage.proxy.requests) <= 1
    for secret in (Swift.KEY, "sig=", "PRIVATE KEY", FakeAzure.KEY[1:]):
        assert secret not in output
    assert (
        "***" in storage.cli("node", "settings", "show").stdout
        and invalid not in storage.cli("node", "settings", "show").stdout
    )


def test_reads_credentials_from_a_file_or_the_environment_of_the_provider(make_storage, tmp_path):
    storage = make_storage("s3")
    del storage.cli.variables["CONFIG_CENTER_BACKUP_STORAGE_CREDENTIALS"]
    assert has_reason(storage.cli("backup", "list", expect=1).stderr, "s3_credentials_invalid")
    storage.cli.variables.update(AWS_ACCESS_KEY_ID=Swift.USER, AWS_SECRET_ACCESS_KEY=Swift.KEY)
    assert storage.list() == []
    storage.cli.variables.update(AWS_SECRET_ACCESS_KEY="wrong")
    (tmp_path / "credentials").write_text(f"{Swift.USER}\n{Swift.KEY}\n")
    storage.cli.variables["CONFIG_CENTER_BACKUP_STORAGE_CREDENTIALS_FILE"] = str(tmp_path / "credentials")
    assert storage.list() == []
    azure = make_storage("azure")
    connection = azure.cli.variables.pop("CONFIG_CENTER_BACKUP_STORAGE_CREDENTIALS")
    azure.cli.variables["AZURE_STORAGE_CONNECTION_STRING"] = connection
    assert azure.list() == []
    google = make_storage("gcs")
    (tmp_path / "account.json").write_text(google.cli.variables.pop("CONFIG_CENTER_BACKUP_STORAGE_CREDENTIALS"))
    google.cli.variables["GOOGLE_APPLICATION_CREDENTIALS"] = str(tmp_path / "account.json")
    assert google.list() == []


def test_connects_only_to_a_trusted_store(stores, make_storage, tmp_path):
    authority = CertificateAuthority(tmp_path / "authority")
    proxy = FaultyProxy(stores("s3").port, authority.issue("store"))
    try:
        storage = make_storage("s3", endpoint=f"https://127.0.0.1:{proxy.port}")
        assert "certificate" in storage.cli("backup", "list", expect=1).stderr and not proxy.requests
        storage.cli.variables["CONFIG_CENTER_BACKUP_STORAGE_CA_FILE"] = str(authority.certificate)
        created = storage.cli.json("backup", "create")
        assert storage.names() == [f"{created['name']}.ccbackup"]
    finally:
        proxy.close()


def test_supports_the_bucket_in_the_host_name(make_storage):
    storage = make_storage("s3")
    storage.cli.variables.update(
        CONFIG_CENTER_BACKUP_STORAGE_ENDPOINT=f"http://localhost:{storage.proxy.port}",
        CONFIG_CENTER_BACKUP_STORAGE_ADDRESSING="virtual",
    )
    created = storage.cli.json("backup", "create")
    assert storage.names() == [f"{created['name']}.ccbackup"]
    assert all(not request.path.startswith(f"/{BUCKET}") for request in storage.proxy.requests)
    storage.cli("backup", "verify", created["name"])


def test_rejects_an_unusable_storage(make_storage, tmp_path):
    file = tmp_path / "settings.yaml"
    for storage, reason in (
        ("{type: s3, path: bucket}", "s3_credentials_invalid"),
        ("{type: s3, credentials: a b}", "store_bucket_missing"),
        ("{type: s3, path: bucket, credentials: a b, endpoint: nowhere}", "store_endpoint_invalid"),
        ("{type: azure, path: bucket, credentials: a b}", "azure_credentials_invalid"),
        ("{type: gcs, path: bucket, credentials: '{}'}", "service_account_incomplete"),
    ):
        file.write_text(f"backup: {{schedule: {{enabled: true}}, storage: {storage}}}\n")
        output = Command(tmp_path / "home")("node", "settings", "check", "--config", file, expect=2).stderr
        assert has_reason(output, reason) and "backup.storage" in output


@pytest.mark.parametrize("name", ("s3", "azure"))
def test_stores_verifies_and_prunes_scheduled_backups(make_storage, make_node, tmp_path, name):
    """One backup is also restored into a temporary node, which is recorded before the old backup is deleted."""
    storage = make_storage(name)
    node = make_node(
        backup_schedule_enabled="false",
        backup_retention_max_backups=1,
        backup_verify_restored_every="7d",
        **storage.settings,
    )
    admin = log_in(node)
    admin.publish("dev/shop/default/a", b"a: 1\n")
    past = Command(tmp_path / "past", DATA_DIR=str(node.data), **storage.variables)
    three_days_ago = ShiftedClock(tmp_path / "clock", -3 * DAY)
    local = Command(tmp_path / "local", DATA_DIR=str(node.data), **three_days_ago.environment).json("backup", "create")
    storage.store.put(f"{storage.prefix}/{local['name']}.ccbackup", pathlib.Path(local["file"]).read_bytes())
    past("backup", "verify", local["name"])
    node.stop()
    node.settings["backup_schedule_enabled"] = "true"
    node.start()
    listed = wait_until(
        lambda: (all := past.json("backup", "list")) and len(all) == 1 and all[0]["name"] != local["name"] and all,
        "one was made, and the old one went",
        60,
    )
    assert listed[0]["verified"] and listed[0]["restored"] and listed[0]["configs"] == 1
    assert node.metrics()["config_center_backup_success_total"] == 1
    assert any(
        request.method == "GET" and "range" not in request.path and listed[0]["name"] in request.path
        for request in storage.proxy.requests
    ), "read back"
    assert storage.variables["CONFIG_CENTER_BACKUP_STORAGE_CREDENTIALS"] not in node.log()
