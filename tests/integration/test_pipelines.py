"""Configs in Git: config-center apply, by a pipeline that has an access key with a role."""

import pytest

from harness.changes import CHANGES, read
from harness.client import config_path
from harness.command import Command
from harness.errors import has_reason


@pytest.fixture
def pipeline(node, cli, tmp_path):
    """The command line of a pipeline: an access key for one environment, and no user."""
    created = cli.json("key", "create", "--environment", "dev", "--role", "publisher")
    assert (created["role"], created["applications"], created["environment"]) == ("publisher", [], "dev")
    return Command(tmp_path / "runner", node, CONFIG_CENTER_TOKEN=created["key"])


def test_apply_makes_an_application_match_a_directory(pipeline, admin, app, tmp_path):
    directory = tmp_path / "shop"
    (directory / "default").mkdir(parents=True)
    (directory / "default" / "a.yaml").write_text("a: 1\n")
    old = f"dev/{app}/default/old.yaml"
    (directory / "default" / "old.yaml").write_text("x: 1\n")
    pipeline("apply", directory, "--to", f"dev/{app}", "--include", "old.yaml")
    (directory / "default" / "old.yaml").unlink()
    planned = pipeline("apply", directory, "--to", f"dev/{app}", "--prune", "--dry-run").stdout
    assert "+a: 1" in planned and "deleted" in planned and "nothing was changed" in planned
    admin.get(config_path(old), expect=200)

    pipeline("apply", directory, "--to", f"dev/{app}", "--prune", "--yes", "-m", "commit 17")
    assert admin.read(f"dev/{app}/default/a.yaml").body == b"a: 1\n"
    admin.get(config_path(old), expect=404)
    [release] = admin.items(f"/v1/releases/dev/{app}/default/a.yaml")
    assert release["author"].startswith("key:ck_") and release["comment"] == "commit 17"


def test_target_comes_from_the_export_or_the_directory_name(cli, admin, app, address, tmp_path):
    admin.publish(address, b"a: 1\n")
    directory = tmp_path / "somewhere"
    cli("export", f"dev/{app}", directory)
    (directory / "default" / "application.yaml").write_text("a: 2\n")
    cli("apply", directory)
    assert admin.read(address).body == b"a: 2\n"

    directory = tmp_path / "dev"
    (directory / app / "default").mkdir(parents=True)
    (directory / app / "default" / "application.yaml").write_text("a: 3\n")
    cli("apply", directory)
    assert admin.read(address).body == b"a: 3\n"


def test_access_key_has_its_role_only_in_its_place(pipeline, admin, make_user, app, address):
    admin.publish(address, b"a: 1\n")
    assert has_reason(
        pipeline("publish", f"prod/{app}/default/application.yaml", "--file", "-", input="a: 1\n", expect=1).stderr,
        "access_key_missing_permission",
    )
    admin.put(config_path(address), b"password: x\n", query={"secret": "true"}, expect=200)
    assert has_reason(pipeline("get", address, expect=1).stderr, "access_key_missing_permission"), (
        "a pipeline publishes, and is no application"
    )
    assert has_reason(pipeline("user", "list", expect=1).stderr, "access_key_missing_permission")

    publisher = make_user("publisher")
    publisher.post("/v1/keys", {"environment": "dev", "role": "publisher"}, expect=403)
    assert admin.post("/v1/keys", {"role": "admin"}, expect=400)
    assert admin.post("/v1/keys", {"environment": "dev"}, expect=400), "a key for all applications names its role"
    assert admin.post("/v1/keys", {"role": "publisher"}, expect=400), "a key needs a scope"


def test_access_key_with_a_role_only_reads_the_shared_application(node, cli, admin, app, address, tmp_path):
    shared = "dev/application/default/common.yaml"
    admin.publish(shared, b"a: 1\n")
    created = cli.json("key", "create", app, "--environment", "dev", "--role", "publisher")
    pipeline = Command(tmp_path / "runner", node, CONFIG_CENTER_TOKEN=created["key"])
    pipeline("publish", address, "--file", "-", input="a: 1\n")
    assert pipeline("get", shared).stdout == "a: 1\n"
    assert has_reason(
        pipeline("publish", shared, "--file", "-", input="a: 2\n", expect=1).stderr, "access_key_missing_permission"
    )


def test_stored_output_contains_no_secrets(pipeline, cli, admin, app, address, tmp_path):
    admin.put(config_path(address), b"pin: 0420\n", query={"secret": "true"}, expect=201)
    for command in (cli, pipeline):
        planned = command("publish", address, "--file", "-", "--dry-run", input="pin: 0777\n")
        assert "0420" not in planned.stdout + planned.stderr and "0777" not in planned.stdout + planned.stderr
        assert "yaml-leading-zero" in planned.stderr and "secret" in planned.stdout
    directory = tmp_path / "shop"
    (directory / "default").mkdir(parents=True)
    (directory / "default" / "application.yaml").write_text("pin: 0777\n")
    (directory / "default" / "other.yaml").write_text("a: 1\n")
    assert "0777" not in pipeline("apply", directory, "--to", f"dev/{app}", "--dry-run").stdout
    for _ in range(2):
        pipeline("apply", directory, "--to", f"dev/{app}", "--yes")
    assert admin.read(f"dev/{app}/default/other.yaml").release_number == 1, "what is no secret is not published again"


# --- reviews ---


def open_changes(admin, app):
    """The contents of the open changes, by their titles."""
    return {
        change["title"]: {config["address"]: config.get("content") for config in read(admin, change)["edits"]}
        for change in admin.items(CHANGES, application=app, state="open")
    }


def test_directories_with_the_same_title_share_a_change(pipeline, admin, app, tmp_path):
    def apply(cluster, content):
        (tmp_path / cluster).mkdir(exist_ok=True)
        (tmp_path / cluster / "a.yaml").write_text(content)
        return pipeline("apply", tmp_path / cluster, "--to", f"dev/{app}/{cluster}", "--change-request", "Release 2.1")

    keys = [f"dev/{app}/{cluster}/a.yaml" for cluster in ("beijing", "default")]
    for address in keys:
        admin.publish(address, b"a: 1\n")
    apply("beijing", "a: 2\n")
    apply("default", "a: 3\n")
    assert open_changes(admin, app) == {"Release 2.1": dict(zip(keys, ["a: 2\n", "a: 3\n"]))}
    apply("beijing", "a: 1\n")
    assert open_changes(admin, app) == {"Release 2.1": {keys[1]: "a: 3\n"}}
    apply("beijing", "a: 1\n")
    assert "supersedes change" in apply("default", "a: 1\n").stderr
    assert open_changes(admin, app) == {}


def test_dry_run_of_a_change_fails_for_the_same_reason(pipeline, admin, app, address, tmp_path):
    admin.publish(address, b"a: 1\n")
    directory = tmp_path / "shop"
    directory.mkdir()
    (directory / "application.yaml").write_text("a: 2\n")
    for extra in (["--dry-run"], []):
        rejected = pipeline(
            "apply", directory, "--to", f"dev/{app}/default", "--change-request", "x" * 300, *extra, expect=1
        )
        assert has_reason(rejected.stderr, "change_title_too_long", size=300)
    assert open_changes(admin, app) == {}


@pytest.mark.parametrize("method", ["review", "drafts"])
def test_published_changes_of_an_exported_directory_are_no_conflict(
    cli, admin, make_user, app, address, tmp_path, method
):
    where, directory, other = f"dev/{app}", tmp_path / "out", make_user("publisher")
    file = directory / "default/application.yaml"
    admin.publish(address, b"a: 1\n")
    cli("export", where, directory)

    def propose(content):
        file.write_text(content)
        if method == "drafts":
            cli("apply", directory, "--to", where, "--draft")
        else:
            cli("apply", directory, "--change-request", content.strip())

    def publish():
        if method == "drafts":
            other.put(config_path(address), query={"from": "draft"}, expect=200)
        else:
            [change] = admin.items(CHANGES, application=app, state="open")
            other.post(f"/v1/changes/{change['number']}/publish", {}, expect=200)

    for content in ("a: 2\n", "a: 3\n"):
        propose(content)
        publish()
        assert admin.read(address).text == content
    other.put(config_path(address), b"a: 4\n", expect=200)
    file.write_text("a: 5\n")
    assert other.name in cli("apply", directory, expect=1).stderr, "this is a change of another user"
    file.write_text("a: 3\n")
    cli("export", where, directory)
    assert file.read_text() == "a: 4\n", "a file that was published is not an edited one"


def test_apply_includes_hidden_files_and_leaves_excluded_ones_alone(command, admin, app, tmp_path):
    command.variables["CONFIG_CENTER_TOKEN"] = admin.token
    directory = tmp_path / "git"
    (directory / "default").mkdir(parents=True)
    (directory / "default/.env").write_text("A=1\n")
    (directory / "README.md").write_text("not in a cluster\n")
    admin.publish(f"dev/{app}/default/notes.md", b"made here")
    command("apply", directory, "--to", f"dev/{app}", "--hidden", "--exclude", "*.md", "--prune", "--yes")
    assert [item["address"].rpartition("/")[2] for item in command.json("list", f"dev/{app}")] == [".env", "notes.md"]
