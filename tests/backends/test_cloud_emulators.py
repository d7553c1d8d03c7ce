"""Backups in Azurite and fake-gcs-server, the emulators of Azure's and Google's object stores."""

import functools
import os

import pytest

from harness.backends import Azurite, FakeGcsServer
from harness.backup_storage import make_storage
from harness.machine import require_program
from harness.object_store_checks import check_commands, check_refusal, check_scheduled_backups
from harness.object_stores import FakeGcs
from harness.public_clients import run

__all__ = ["make_storage"]  # a fixture: pytest finds it by its name

AZURITE = "azurite@3.35.0"
FAKE_GCS_SERVER = "github.com/fsouza/fake-gcs-server@v1.56.1"


@pytest.fixture(scope="session")
def install(tmp_path_factory):
    """install(AZURITE) → its program."""

    @functools.cache
    def install(package):
        directory = tmp_path_factory.mktemp("emulator")
        if package == AZURITE:
            options = ("--silent", "--no-audit", "--no-fund", "--prefer-offline", "--ignore-scripts")
            run(require_program("npm"), "install", "--prefix", directory, *options, package)
            return directory / "node_modules/.bin/azurite-blob"
        run("nice", require_program("go"), "install", package, env={**os.environ, "GOBIN": str(directory)})
        return directory / "fake-gcs-server"

    return install


@pytest.fixture
def stores(install, closing, tmp_path):
    """stores(name) → a new emulator, for make_storage."""

    def start(name):
        if name == "gcs":
            return closing(FakeGcsServer(install(FAKE_GCS_SERVER), closing(FakeGcs(tmp_path)))).start()
        return closing(Azurite(install(AZURITE), with_sas=name == "azure with a signature")).start()

    return start


@pytest.mark.parametrize(
    "name, part", (("azure", "blockid="), ("azure with a signature", "blockid="), ("gcs", "upload_id="))
)
def test_stores_backups(make_storage, make_node, tmp_path, name, part):
    storage = make_storage(name)
    check_commands(storage, make_node, tmp_path)
    parts = [request for request in storage.proxy.requests if request.method == "PUT" and part in request.path]
    assert len(parts) >= 4, "each of the two backups was uploaded in several parts"


@pytest.mark.parametrize("name", ("azure", "gcs"))
def test_stores_verifies_and_prunes_scheduled_backups(make_storage, make_node, tmp_path, name):
    check_scheduled_backups(make_storage(name), make_node, tmp_path)


def test_a_forged_shared_access_signature_is_reported_immediately_without_secrets(make_storage):
    storage = make_storage("azure with a signature")
    valid = storage.settings["backup_storage_credentials"]
    check_refusal(storage, valid.replace("sp=rwdl", "sp=rl"), secrets=("sig=",))
