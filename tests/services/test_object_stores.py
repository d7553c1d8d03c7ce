"""Backups in object stores, by the commands and by the clock. For Azure and Google, see also
tests/backends/test_cloud_emulators.py."""

import pytest

from harness.backup_storage import data, make_storage, stores
from harness.certificates import CertificateAuthority
from harness.command import Command
from harness.errors import has_reason
from harness.faulty_proxy import FaultyProxy
from harness.object_store_checks import check_commands, check_refusal, check_scheduled_backups
from harness.object_stores import BUCKET, FakeAzure, FakeGcs, Swift

__all__ = ["data", "make_storage", "stores"]  # fixtures: pytest finds them by their names


@pytest.mark.parametrize("name", ("s3", "gcs with a key"))
def test_stores_backups(make_storage, make_node, tmp_path, name):
    check_commands(make_storage(name), make_node, tmp_path)


@pytest.mark.parametrize("name", ("azure", "gcs"))
def test_reads_all_pages_of_a_list(make_storage, name):
    """The stand-ins send two names in a page. Azurite would need thousands, and fake-gcs-server sends all at once."""
    storage = make_storage(name)
    for number in range(4):
        storage.store.put(f"{storage.prefix}/0-before-the-backup-{number}", b"")
    created = storage.cli.json("backup", "create")
    assert [item["file"] for item in storage.list()] == [created["file"]]


@pytest.mark.parametrize("name, invalid", (("s3", f"{Swift.USER} {Swift.KEY}-not"), ("azure", None), ("gcs", None)))
def test_missing_permission_is_reported_immediately_without_secrets(make_storage, tmp_path, name, invalid):
    storage = make_storage(name)
    provided = storage.cli.variables["CONFIG_CENTER_BACKUP_STORAGE_CREDENTIALS"]
    if name == "azure":
        invalid = provided.replace("AccountKey=A", "AccountKey=B")
    elif name == "gcs":
        invalid = FakeGcs(tmp_path).settings(0)["credentials"].replace("certificate", "")
        invalid = invalid.replace(
            invalid[invalid.index("http://") : invalid.index("/token")],
            provided[provided.index("http://") : provided.index("/token")],
        )
    check_refusal(storage, invalid, secrets=(Swift.KEY, "PRIVATE KEY", FakeAzure.KEY[1:]))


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
        (
            """{type: gcs, path: bucket, credentials: '{"type": "external_account"}'}""",
            "google_credentials_type_unsupported",
        ),
        (
            "{type: s3, path: bucket, credentials: a b, endpoint: 'http://a:hunter2@127.0.0.1'}",
            "store_endpoint_has_credentials",
        ),
    ):
        file.write_text(f"backup: {{schedule: {{enabled: true}}, storage: {storage}}}\n")
        output = Command(tmp_path / "home")("node", "settings", "check", "--config", file, expect=2).stderr
        assert has_reason(output, reason) and "backup.storage" in output and "hunter2" not in output


def test_stores_verifies_and_prunes_scheduled_backups(make_storage, make_node, tmp_path):
    check_scheduled_backups(make_storage("s3"), make_node, tmp_path)
