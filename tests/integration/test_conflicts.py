"""Changes of other users are not overwritten silently, and a change is repeated only on request."""

import io
import uuid
import zipfile

import pytest

from harness.client import config_path, draft_path
from harness.errors import has_reason


@pytest.fixture
def colleague(make_user):
    return make_user("publisher")


def make_zip(files):
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        for name, content in files.items():
            archive.writestr(name, content)
    return packed.getvalue()


def details(response):
    return response.json()["error"]["details"]


def test_draft_does_not_replace_a_newer_release(admin, colleague, address):
    admin.publish(address, b"size: 5\n")
    admin.put(draft_path(address), b"size: 9\n", expect=200)
    colleague.put(config_path(address), b"size: 6\ntimeout: 7s\n", query={"comment": "hotfix"}, expect=200)

    rejected = admin.put(config_path(address), query={"from": "draft"}, expect=412)
    assert details(rejected)["author"] == colleague.name and details(rejected)["comment"] == "hotfix"
    assert admin.read(address).body == b"size: 6\ntimeout: 7s\n"

    assert admin.put(draft_path(address), b"size: 9\ntimeout: 7s\n", expect=200).json()["base_release"] == 2
    admin.put(config_path(address), query={"from": "draft"}, expect=200)


def test_force_publishes_an_outdated_draft(admin, address):
    admin.publish(address, b"size: 5\n")
    admin.put(draft_path(address), b"size: 9\n", expect=200)
    admin.publish(address, b"size: 6\n")
    admin.put(config_path(address), query={"from": "draft", "force": "true"}, expect=200)
    assert admin.read(address).body == b"size: 9\n"


def test_draft_of_another_user_is_replaced_only_with_force(admin, colleague, address):
    theirs = colleague.put(draft_path(address), b"a: theirs\n", expect=200).json()["revision"]
    rejected = admin.put(draft_path(address), b"a: mine\n", expect=412)
    assert details(rejected)["author"] == colleague.name
    admin.delete(draft_path(address), expect=412)
    assert admin.get(draft_path(address)).body == b"a: theirs\n"
    admin.put(draft_path(address), b"a: both\n", headers={"If-Match": f'"{theirs}"'}, expect=200)


def test_one_request_id_can_cover_several_changes(admin, app):
    trace = {"X-Request-Id": "one-trace"}
    pool, limit = f"dev/{app}/default/pool.yaml", f"dev/{app}/default/limit.yaml"
    admin.put(config_path(pool), b"size: 1\n", headers=trace, expect=201)
    admin.put(config_path(limit), b"limit: 1\n", headers=trace, expect=201)
    admin.publish(pool, b"size: 2\n")
    admin.put(config_path(pool), b"size: 1\n", headers=trace, expect=200)
    assert admin.read(pool).body == b"size: 1\n"


def test_idempotency_key_is_valid_for_one_change(admin, address):
    used = {"Idempotency-Key": f'"{uuid.uuid4()}"'}
    admin.put(config_path(address), b"a: 1\n", headers=used, expect=201)
    bare = {"Idempotency-Key": used["Idempotency-Key"].strip('"')}
    assert admin.put(config_path(address), b"a: 1\n", headers=bare, expect=201).headers["X-Config-Repeated"] == "true"
    admin.put(config_path(address), b"a: 2\n", headers=used, expect=422)
    for bad in ('""', "a b", "x" * 256):
        admin.put(config_path(address), b"a: 2\n", headers={"Idempotency-Key": bad}, expect=400)
    assert admin.read(address).release_number == 1


def test_unchanged_content_creates_no_release(admin, address):
    first = admin.put(config_path(address), b"a: 1\n", expect=201).json()
    again = admin.put(config_path(address), b"a: 1\n", expect=200).json()
    del first["change"]  # No change was made.
    assert again == {**first, "unchanged": True}
    assert admin.put(config_path(address), b"a: 1\n", query={"force": "true"}, expect=200).json()["release"] == 2


def test_rolls_back_all_changes_of_a_revision(admin, app):
    old, new = f"dev/{app}/default/old.yaml", f"dev/{app}/default/new.yaml"
    admin.publish(old, b"a: 1\n")
    files = {"default/old.yaml": "a: 2\n", "default/new.yaml": "b: 1\n"}
    imported = admin.post(f"/v1/import/dev/{app}", make_zip(files), expect=200).json()
    changes = admin.get(f"/v1/revisions/{imported['revision']}", expect=200).json()["changes"]
    assert {c["address"]: c["previous_release"] for c in changes} == {old: 1, new: 0}
    admin.post(f"/v1/revisions/{imported['revision']}/rollback", expect=200)
    assert admin.read(old).body == b"a: 1\n"
    admin.get(config_path(new), expect=404)


def test_command_line_shows_all_three_versions_of_a_conflict(cli, address):
    def publish(text, *command):
        return cli(*(command or ("publish",)), address, "--file", "-", input=text)

    publish("size: 5\ntimeout: 1s\n")
    publish("size: 9\ntimeout: 1s\n", "draft", "save")
    publish("size: 6\ntimeout: 7s\n")
    rejected = cli("draft", "publish", address, expect=1)
    assert has_reason(rejected.stderr, "other_side_published", author="admin", release=2)
    output = cli("diff", address).stdout
    assert "+timeout: 7s" in output and "+size: 9" in output
    cli("draft", "publish", address, "--force")


def test_command_line_repeats_a_request_with_the_same_key(cli, admin, address):
    for _ in range(2):
        cli(
            "--idempotency-key",
            f"once-{address}".replace("/", "."),
            "publish",
            address,
            "--file",
            "-",
            "--force",
            input="a: 1\n",
        )
    assert admin.read(address).release_number == 1


# --- exports ---


@pytest.fixture
def exported(cli, admin, colleague, app, tmp_path):
    """dev and an application of it, exported before a colleague published a hotfix; the key, and the two directories."""
    address = f"dev/{app}/default/a.yaml"
    admin.publish(address, b"size: 5\n")
    cli("export", "dev", tmp_path / "dev")
    cli("export", f"dev/{app}", tmp_path / "app")
    colleague.put(config_path(address), b"size: 5\ntimeout: 7s\n", expect=200)
    return address, tmp_path / "dev", tmp_path / "app"


def test_moved_export_and_its_parts_are_recognised(cli, admin, colleague, exported, app, tmp_path):
    address, dev, directory = exported
    moved = directory.rename(tmp_path / "moved")
    for source in (moved, dev / app):
        assert colleague.name in cli("apply", source, "--to", f"dev/{app}", expect=1).stderr
    assert admin.read(address).body == b"size: 5\ntimeout: 7s\n"


def test_drafts_of_an_export_are_based_on_the_exported_versions(cli, admin, exported, app):
    address, _, directory = exported
    (directory / "default/a.yaml").write_text("size: 9\n")
    cli("apply", directory, "--to", f"dev/{app}", "--draft")
    assert admin.get(draft_path(address), expect=200).headers["X-Config-Base-Release"] == "1"
    admin.put(config_path(address), query={"from": "draft"}, expect=200)
    assert admin.read(address).body == b"size: 9\ntimeout: 7s\n"


def test_import_of_drafts_saves_none_if_one_belongs_to_another_user(cli, admin, colleague, app, tmp_path):
    for name in "abc":
        (tmp_path / "files").mkdir(exist_ok=True)
        (tmp_path / f"files/{name}.yaml").write_text("size: 9\n")
    colleague.put(draft_path(f"dev/{app}/default/b.yaml"), b"size: 7\n", expect=200)
    for extra in (["--dry-run"], []):
        assert (
            colleague.name
            in cli(
                "apply", tmp_path / "files", "--to", f"dev/{app}/default", "--draft", "--yes", *extra, expect=1
            ).stderr
        )
    assert [draft["address"] for draft in admin.items("/v1/drafts", application=app)] == [f"dev/{app}/default/b.yaml"]


def test_import_does_not_restore_a_deleted_config(cli, admin, app, tmp_path):
    for name in "ab":
        admin.publish(f"dev/{app}/default/{name}.txt", b"x")
    cli("export", f"dev/{app}", tmp_path / "files")
    admin.delete(config_path(f"dev/{app}/default/b.txt"), expect=200)
    assert "b.txt" in cli("export", f"dev/{app}", tmp_path / "files").stderr
    cli("apply", tmp_path / "files", "--to", f"dev/{app}")
    assert admin.get(config_path(f"dev/{app}/default/b.txt")).status == 404


def test_mirrored_directory_keeps_hidden_configs_that_it_omits(cli, admin, app, tmp_path):
    (tmp_path / "files").mkdir()
    for name in ("a.txt", ".env"):
        admin.publish(f"dev/{app}/default/{name}", b"A=x")
        (tmp_path / "files" / name).write_text("A=y")
    cli("apply", tmp_path / "files", "--to", f"dev/{app}/default", "--prune", "--yes")
    assert admin.read(f"dev/{app}/default/.env").body == b"A=x"


def test_export_does_not_overwrite_an_edited_zip(cli, admin, app, tmp_path):
    admin.publish(f"dev/{app}/default/a.txt", b"x")
    cli("export", f"dev/{app}", tmp_path / "a.zip")
    cli("export", f"dev/{app}", tmp_path / "a.zip")
    (tmp_path / "a.zip").write_bytes(make_zip({"default/a.txt": "mine"}))
    assert "default/a.txt" in cli("export", f"dev/{app}", tmp_path / "a.zip", expect=1).stderr


def test_access_key_is_created_once(admin, app):
    make = {"body": {"application": app}, "headers": {"Idempotency-Key": str(uuid.uuid4())}}
    first, again = (admin.post("/v1/keys", **make, expect=201).json() for _ in range(2))
    assert first["key"] == again["key"]


# --- dry runs ---


def test_dry_run_rejects_what_the_command_rejects(cli, admin, colleague, address):
    admin.publish(address, b"size: 5\n")
    revision = admin.publish(address, b"size: 6\n")["revision"]
    admin.put(draft_path(address), b"size: 9\n", expect=200)
    colleague.put(config_path(address), b"size: 5\ntimeout: 7s\n", expect=200)
    for command in (
        ["draft", "publish", address],
        ["publish", address, "--from-draft"],
        ["rollback", "--revision", revision],
    ):
        for extra in ([], ["--dry-run"]):
            assert colleague.name in cli(*command, *extra, expect=1).stderr, (command, extra)
        cli(*command, "--dry-run", "--force")
    assert f"rollback SCOPE --revision {revision}" in cli("rollback", "--revision", revision, expect=1).stderr
    colleague.put(draft_path(address), b"size: 7\n", query={"force": "true"}, expect=200)
    for command in (["draft", "save", address, "--file", "-"], ["draft", "discard", address, "--yes"]):
        for extra in ([], ["--dry-run"]):
            assert colleague.name in cli(*command, *extra, input="size: 1\n", expect=1).stderr, (command, extra)


def test_a_revision_is_advised_only_if_there_is_a_draft_to_replace(cli, colleague, address):
    save = ("draft", "save", address, "--file", "-", "--if-match", "1")
    assert "--if-match REVISION" not in cli(*save, input="size: 1\n", expect=1).stderr
    colleague.put(draft_path(address), b"size: 7\n", expect=200)
    refusal = cli(*save, input="size: 1\n", expect=1).stderr
    assert "--if-match REVISION" in refusal and "--force" not in refusal
