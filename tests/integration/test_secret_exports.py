"""An export has secrets only on request, and a file that gets one is closed to others."""

import io
import os
import shutil
import subprocess
import zipfile

import pytest

from harness.accounts import make_key
from harness.client import draft_path
from harness.command import Command

TOKEN = b"api.token=Zebra77Crossing\n"


@pytest.fixture(autouse=True)
def usual_umask():
    before = os.umask(0o022)
    yield
    os.umask(before)


@pytest.fixture
def secret(admin, app, address):
    """A secret config, beside the plain one at `address`."""
    admin.publish(address, b"pool: 4\n")
    secret = f"dev/{app}/default/tokens.properties"
    admin.publish(secret, TOKEN, secret="true")
    return secret


def read_tree(directory):
    return b"".join(path.read_bytes() for path in directory.rglob("*") if path.is_file())


def mode(path):
    return path.stat().st_mode & 0o777


@pytest.mark.parametrize("whole_environment", [False, True])
def test_the_api_masks_unless_a_permitted_caller_asks(admin, make_user, app, secret, whole_environment):
    path, name = f"/v1/export/dev/{app}", "default/tokens.properties"
    if whole_environment:
        path, name = "/v1/export/dev", f"{app}/{name}"

    def export(client, **query):
        return zipfile.ZipFile(io.BytesIO(client.get(path, query=query, expect=200).body)).read(name)

    assert export(admin) == export(make_user("viewer"), reveal="true") == b"***"
    assert export(admin, reveal="true") == TOKEN


@pytest.mark.parametrize("options", [(), ("--by-application",)])
def test_the_command_masks_unless_asked(cli, app, secret, tmp_path, options):
    directory = tmp_path / "dev"
    file, manifest = directory / app / "default/tokens.properties", directory / ".config-center.json"
    assert "--reveal" in cli("export", "dev", directory, *options).stderr
    assert b"Zebra" not in read_tree(directory) and file.read_bytes() == b"***" and mode(file) == 0o644

    cli("export", "dev", directory, "--reveal", *options)
    assert file.read_bytes() == TOKEN and mode(file) == 0o600
    assert mode(manifest) == 0o600, "it has the checksum of the secret"
    assert mode(directory / app / "default/application.yaml") == 0o644

    cli("export", "dev", directory, *options)
    assert b"Zebra" not in read_tree(directory)


@pytest.mark.parametrize("options", [(), ("--draft",), ("--change-request", "More connections")])
def test_applying_an_export_leaves_the_secret_alone(admin, cli, app, secret, tmp_path, options):
    directory = tmp_path / "out"
    cli("export", f"dev/{app}", directory)
    admin.publish(secret, b"api.token=newer\n")
    (directory / "default/application.yaml").write_text("pool: 5\n")
    assert "application.yaml" in str(cli.json("apply", directory, "--yes", *options))
    assert admin.read(secret).body == b"api.token=newer\n" and admin.read(secret).release_number == 2
    admin.get(draft_path(secret), expect=404)
    assert "tokens.properties" not in str(admin.items("/v1/changes", application=app, state="active"))


def test_a_secret_can_be_revealed_after_its_mask_was_applied(cli, app, secret, tmp_path):
    cli("export", f"dev/{app}", tmp_path / "out")
    cli("apply", tmp_path / "out", "--yes")
    cli("export", f"dev/{app}", tmp_path / "out", "--reveal")
    assert (tmp_path / "out/default/tokens.properties").read_bytes() == TOKEN


def test_the_pipeline_of_the_guide_works_with_secrets(node, admin, cli, app, address, secret, tmp_path):
    value = admin.post(f"/v1/encrypt/dev/{app}", b"hunter2", expect=200).json()["encrypted"]
    admin.publish(f"dev/{app}/default/database.yaml", f"password: {value}\n")
    repository = tmp_path / "repository"
    cli("export", f"dev/{app}", repository / "shop")
    cli("apply", repository / "shop", "--dry-run")
    assert b"Zebra" not in read_tree(repository) and b"hunter2" not in read_tree(repository)
    subprocess.run(["git", "init", "--quiet", repository], check=True)
    subprocess.run(["git", "-C", repository, "add", "."], check=True)

    checkout = shutil.copytree(repository, tmp_path / "checkout") / "shop"
    (checkout / "default/application.yaml").write_text("pool: 5\n")
    token = make_key(admin, app, environment="dev", role="publisher")["key"]
    pipeline = Command(tmp_path / "runner", node, CONFIG_CENTER_TOKEN=token, CI="true")
    pipeline("lint", "--strict", *(path for path in checkout.rglob("*") if path.is_file()))
    for options in (["--dry-run"], ["--yes"], ["--yes"]):
        pipeline("apply", checkout, "--to", f"dev/{app}", "--prune", *options)
    assert admin.read(address).body == b"pool: 5\n"
    assert admin.read(secret).body == TOKEN and admin.read(secret).release_number == 1


@pytest.mark.parametrize(("before", "after"), [(0o644, 0o600), (0o666, 0o600), (0o640, 0o640)])
def test_an_existing_file_is_closed_to_others_when_it_gets_a_secret(admin, cli, app, secret, tmp_path, before, after):
    value = admin.post(f"/v1/encrypt/dev/{app}", b"hunter2", expect=200).json()["encrypted"]
    admin.publish(f"dev/{app}/default/database.yaml", f"password: {value}\n")
    for name, *command in (
        ("secret", "get", secret, "--output-file"),
        ("value", "get", f"dev/{app}/default/database.yaml", "--output-file"),
        ("merged", "get", f"dev/{app}", "--merged", "--output-file"),
        ("all.zip", "export", f"dev/{app}", "--reveal"),
    ):
        file = tmp_path / name
        file.touch()
        file.chmod(before)
        cli(*command, file)
        assert mode(file) == after and file.stat().st_size > 0, name
