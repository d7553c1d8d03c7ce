"""A backup is opened without the machine that made it: docs/operators/backup.md#the-recovery-secret."""

import shutil

import pytest

from harness.client import log_in
from harness.command import Command
from harness.errors import has_reason
from harness.node import ADMIN_PASSWORD, StartError
from harness.terminal import run_on_terminal

ADDRESS, CONTENT = "dev/shop/default/database", b"password=s3cr3t"
OTHER_SECRET = "seven purple walruses juggle"
CONFIGURED_KEY = "an encryption key from the settings, long enough"


@pytest.fixture
def operator(tmp_path):
    """The command line on a machine that has nothing but the backups."""
    return Command(tmp_path / "operator", CONFIG_CENTER_BACKUP_STORAGE_PATH=str(tmp_path / "backups"))


@pytest.fixture
def make(make_node, tmp_path):
    return lambda **settings: make_node(backup_storage_path=tmp_path / "backups", **settings)


@pytest.fixture
def with_secret(tmp_path):
    def options(secret):
        (tmp_path / "secret").write_text(secret + "\n")
        return "--recovery-secret-file", tmp_path / "secret"

    return options


def generated_key(node):
    return (node.data / "secrets" / "encryption_key").read_text()


def lose(node):
    node.kill()
    shutil.rmtree(node.data)


@pytest.fixture
def lost(make, operator):
    """A node with default settings that is lost after a backup. `key` was its encryption key."""
    node = make()
    log_in(node).publish(ADDRESS, CONTENT, secret="true")
    assert "the current password of admin opens it" in operator("backup", "create", "--data-dir", node.data).stdout
    node.key = generated_key(node)
    lose(node)
    return node


def test_password_of_admin_restores_the_data_and_the_key(lost, operator, with_secret):
    restore = ("backup", "restore", "latest", "--data-dir", lost.data, "--yes")
    assert has_reason(operator(*restore, expect=1).stderr, "or_give_recovery_secret")
    assert has_reason(operator(*restore, *with_secret(OTHER_SECRET), expect=1).stderr, "recovery_secret_wrong")
    operator(*restore, *with_secret(ADMIN_PASSWORD))
    assert generated_key(lost) == lost.key
    assert log_in(lost.start()).read(ADDRESS).body == CONTENT


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_secret_can_be_saved_as_on_windows(lost, operator, tmp_path, encoding):
    (file := tmp_path / "secret").write_bytes(f"{ADMIN_PASSWORD}\r\n".encode(encoding))
    assert "is good" in operator("backup", "verify", "latest", "--recovery-secret-file", file).stdout


def test_all_commands_accept_the_secret(lost, operator, with_secret, tmp_path):
    secret = with_secret(ADMIN_PASSWORD)
    [listed] = operator.json("backup", "list", *secret)
    assert operator.json("backup", "show", listed["name"], *secret)["configs"] == 1
    operator("backup", "download", "latest", tmp_path / "copy", *secret)
    operator("backup", "verify", tmp_path / "copy", "--level", "restored", *secret)
    operator("backup", "export", "latest", ADDRESS, tmp_path / "exported", "--reveal", *secret)
    assert (tmp_path / "exported").read_bytes() == CONTENT
    operator("backup", "key", "latest", tmp_path / "key", *secret)
    assert (tmp_path / "key").read_text() == lost.key and (tmp_path / "key").stat().st_mode & 0o077 == 0
    operator("backup", "key", "latest", tmp_path / "exported", *secret, expect=1)
    assert lost.key.strip().encode() not in (tmp_path / "copy").read_bytes()


def test_terminal_asks_for_the_secret(lost, operator):
    status, output = run_on_terminal(
        operator, "backup", "verify", "latest", prompt="Recovery secret of", reply=ADMIN_PASSWORD + "\n"
    )
    assert status == 0 and "is good" in output and ADMIN_PASSWORD not in output


def test_restore_at_startup_accepts_the_secret(lost):
    del lost.variables["CONFIG_CENTER_ADMIN_PASSWORD"]
    lost.settings["backup_restore_from"] = "latest"
    with pytest.raises(StartError) as failed:
        lost.start()
    assert has_reason(failed.value.output, "or_give_recovery_secret")
    lost.settings["backup_recovery_secret"] = ADMIN_PASSWORD
    assert log_in(lost.start()).read(ADDRESS).body == CONTENT
    assert generated_key(lost) == lost.key
    assert log_in(lost.restart()).read(ADDRESS).body == CONTENT


def test_restore_over_a_new_installation_keeps_its_key_too(lost, operator, with_secret):
    lost.settings["backup_restore_from"] = "none"
    lost.start().stop()
    replaced_key = generated_key(lost)
    operator("backup", "restore", "latest", "--data-dir", lost.data, "--replace", "--yes", *with_secret(ADMIN_PASSWORD))
    assert log_in(lost.start()).read(ADDRESS).body == CONTENT
    assert [path.read_text() for path in (lost.data / "secrets").glob("encryption_key.*")] == [replaced_key]


def test_node_with_another_configured_key_is_told_how_to_get_the_right_one(lost, operator, with_secret):
    operator.variables["CONFIG_CENTER_SECURITY_ENCRYPTION_KEY"] = CONFIGURED_KEY
    restore = ("backup", "restore", "latest", "--data-dir", lost.data, "--yes", *with_secret(ADMIN_PASSWORD))
    assert has_reason(operator(*restore, expect=1).stderr, "recovered_key_must_be_configured")
    assert operator("backup", "key", "latest", "-", *with_secret(ADMIN_PASSWORD)).stdout == lost.key


def test_secret_follows_the_administrators(make, operator, with_secret, tmp_path):
    node = make()
    cli = Command(tmp_path / "cli", node)

    def back_up(name):
        return operator.json("backup", "create", tmp_path / name, "--data-dir", node.data)["recovery_users"]

    cli("login", "--username", "admin", "--password-stdin", input=ADMIN_PASSWORD)
    cli("user", "add", "li", "--password-stdin", input=OTHER_SECRET)
    cli("user", "grant", "li", "admin")
    assert back_up("first") == ["admin"]
    operator("backup", "show", tmp_path / "first", *with_secret(OTHER_SECRET), expect=1)
    cli("login", "--username", "li", "--password-stdin", input=OTHER_SECRET)
    cli("user", "disable", "admin", "--yes")
    assert back_up("second") == ["li"]
    operator("backup", "show", tmp_path / "second", *with_secret(OTHER_SECRET))
    operator("backup", "show", tmp_path / "second", *with_secret(ADMIN_PASSWORD), expect=1)


def test_warns_if_no_password_can_open_the_backup(make, operator):
    node = make()
    operator.variables["CONFIG_CENTER_SECURITY_LOCAL_PASSWORDS"] = "false"
    assert "set backup.recovery_secret_file" in operator("backup", "create", "--data-dir", node.data).stderr


@pytest.mark.parametrize(
    ("settings", "opening", "other"),
    [
        ({}, ADMIN_PASSWORD, OTHER_SECRET),
        ({"backup_recovery_secret": OTHER_SECRET}, OTHER_SECRET, ADMIN_PASSWORD),
        (
            {"backup_recovery_secret": OTHER_SECRET, "security_encryption_key": CONFIGURED_KEY},
            OTHER_SECRET,
            ADMIN_PASSWORD,
        ),
    ],
)
def test_scheduled_backup_carries_the_key(make, operator, with_secret, clock, settings, opening, other):
    node = make(variables=clock.environment, backup_schedule_cron="* * * * *", **settings)
    clock.advance_until(lambda: "created and verified a backup" in node.log(), "a backup was made")
    lose(node)
    operator("backup", "verify", "latest", *with_secret(opening))
    operator("backup", "verify", "latest", *with_secret(other), expect=1)


def test_configured_key_is_not_carried_by_default(make, operator, with_secret):
    node = make(security_encryption_key=CONFIGURED_KEY)
    with_key = Command(operator.home, CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=CONFIGURED_KEY, **operator.variables)
    with_key("backup", "create", "--data-dir", node.data)
    rejected = operator("backup", "show", "latest", *with_secret(ADMIN_PASSWORD), expect=1).stderr
    assert has_reason(rejected, "backup_encrypted") and not has_reason(rejected, "or_give_recovery_secret")


def test_weak_recovery_secret_is_refused(make):
    with pytest.raises(StartError) as failed:
        make(backup_recovery_secret="password")
    assert "backup.recovery_secret" in failed.value.output and failed.value.status == 2
