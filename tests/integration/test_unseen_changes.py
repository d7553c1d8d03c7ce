"""A file that the command line sends does not undo what others have published since its user read the config."""

import concurrent.futures
import contextlib
import shutil
import subprocess

import pytest

from harness.accounts import make_key
from harness.agent import BackgroundCommand, wait_for_state
from harness.backups import back_up
from harness.client import config_path, draft_path, log_in
from harness.command import Command
from harness.errors import has_reason
from harness.faulty_proxy import FaultyProxy
from harness.node import free_port

CONTENT = "pool: 4\na: 1\ntimeout: 1\n"
HOTFIX = CONTENT.replace("pool: 4", "pool: 8")
EDITED = CONTENT.replace("timeout: 1", "timeout: 9")
BOTH = HOTFIX.replace("timeout: 1", "timeout: 9")


@pytest.fixture
def li(node, admin, make_user, address, tmp_path):
    """The command line of a publisher who has read the config."""
    admin.publish(address, CONTENT)
    li = Command(tmp_path / "li", node, CONFIG_CENTER_TOKEN=make_user("publisher").token)
    assert li("get", address).stdout == CONTENT
    return li


def publish(command, address, content, *options, expect=0):
    return command("publish", address, "--file", "-", *options, input=content, expect=expect)


@pytest.mark.parametrize(
    "words", ["publish", "publish --dry-run", "publish --change-request Longer", "change open --title Longer"]
)
def test_refusal_names_the_key_the_author_and_the_way_out(admin, li, address, words):
    admin.publish(address, HOTFIX)
    refusal = li(*words.split(), address, "--file", "-", input=EDITED, expect=1).stderr
    assert f"admin changed {address}" in refusal and "undo that for pool;" in refusal and "--base-release 1" in refusal
    assert admin.read(address).text == HOTFIX


@pytest.fixture
def newcomer(node, admin, make_user, address, tmp_path):
    """The command line of a publisher whose file comes from elsewhere."""
    admin.publish(address, CONTENT)
    return Command(tmp_path / "newcomer", node, CONFIG_CENTER_TOKEN=make_user("publisher").token)


@pytest.mark.parametrize(
    "words", ["publish --change-request Longer", "change open --title Longer", "change open --name canary --label blue"]
)
def test_revised_file_keeps_the_base_of_its_first_change(admin, newcomer, address, words):
    newcomer(*words.split(), address, "--file", "-", input=EDITED)
    admin.publish(address, HOTFIX)
    refusal = newcomer(*words.split(), address, "--file", "-", input=EDITED + "b: 1\n", expect=1).stderr
    assert "undo that for pool;" in refusal and "--base-release 1" in refusal


@pytest.mark.parametrize("command", ["publish", "draft save", "change open --title Shorter"])
@pytest.mark.parametrize("base", ["", "--base-release 1"])
def test_taking_back_a_merged_edit_is_refused_rather_than_ignored(admin, li, address, command, base):
    admin.publish(address, HOTFIX)
    publish(li, address, EDITED, "--base-release", 1)
    taken_back = CONTENT.replace("a: 1", "a: 2")
    refused = li(*command.split(), address, "--file", "-", *base.split(), input=taken_back, expect=1).stderr
    assert "you changed timeout in release 3" in refused and "get the config again" in refused
    publish(li, address, EDITED.replace("a: 1", "a: 2"), "--base-release", 1)
    assert admin.read(address).text == BOTH.replace("a: 1", "a: 2")


@pytest.mark.parametrize(
    "words", ["apply {directory} --to {scope}", "publish {scope}/{name} --file {directory}/{name}"]
)
def test_applied_directory_counts_as_writing_and_undoes_nothing(admin, cli, make_user, address, tmp_path, words):
    scope, _, name = address.rpartition("/")
    (directory := tmp_path / "configs").mkdir()
    (directory / name).write_text(CONTENT)
    cli("apply", directory, "--to", scope)
    make_user("publisher").publish(address, HOTFIX)
    (directory / name).write_text(EDITED)
    command = words.format(directory=directory, scope=scope, name=name).split()
    assert "would undo that for pool" in cli(*command, expect=1).stderr and admin.read(address).text == HOTFIX
    (directory / name).write_text(BOTH)
    cli(*command)
    assert admin.read(address).text == BOTH


@pytest.mark.parametrize("was_deleted", [False, True])
@pytest.mark.parametrize(
    "words",
    [
        "publish {address} --file {file} --change-request New",
        "change open {address} --file {file} --title New",
        "apply {directory} --to {scope} --change-request New",
        "apply {directory} --to {scope} --draft",
        "draft save {address} --file {file}",
    ],
)
def test_file_that_has_created_a_config_later_is_based_on_that_release(
    admin, cli, make_user, address, app, tmp_path, words, was_deleted
):
    colleague = make_user("publisher")
    colleague.publish(f"dev/{app}/default/notes.txt", "The application exists.")
    if was_deleted:
        colleague.publish(address, "old: 1\n")
        colleague.delete(config_path(address), expect=200)
    scope, _, name = address.rpartition("/")
    (directory := tmp_path / "configs").mkdir()
    (file := directory / name).write_text(CONTENT)
    cli(*words.format(address=address, file=file, directory=directory, scope=scope).split())
    if "draft" in words:
        cli("publish", address, "--from-draft")
    else:
        cli("change", "publish", admin.items("/v1/changes", application=app, state="open")[0]["number"], "--yes")
    colleague.publish(address, HOTFIX)
    file.write_text(EDITED)
    for options in ([], ["--draft"]):
        assert "would undo that for pool" in cli("apply", directory, "--to", scope, *options, expect=1).stderr
    base = 1 + was_deleted
    assert f"--base-release {base}" in cli("publish", address, "--file", file, expect=1).stderr
    cli("publish", address, "--file", file, "--base-release", base)
    assert admin.read(address).text == BOTH


def test_directory_of_any_size_undoes_nothing(admin, cli, make_user, app, tmp_path):
    scope = f"dev/{app}/default"
    (directory := tmp_path / "configs").mkdir()
    for number in range(1001):
        (directory / f"{number}.txt").write_text("first")
    cli("apply", directory, "--to", scope, "--yes")
    (directory / "1.txt").write_text("second")
    cli("apply", directory, "--to", scope)
    make_user("publisher").publish(f"{scope}/7.txt", "hotfix")
    assert f"changed {scope}/7.txt after you" in cli("apply", directory, "--to", scope, expect=1).stderr
    (directory / "7.txt").write_text("hotfix")
    cli("apply", directory, "--to", scope)
    (directory / "7.txt").write_text("third")
    cli("apply", directory, "--to", scope)
    assert admin.read(f"{scope}/7.txt").text == "third"


def test_export_counts_as_reading(admin, li, address, tmp_path):
    scope = address.rpartition("/")[0]
    admin.publish(address, HOTFIX)
    li("export", scope, tmp_path / "out")
    publish(li, address, BOTH.replace("a: 1", "a: 2"), "--dry-run")
    admin.publish(address, HOTFIX.replace("a: 1", "a: 3"))
    assert "--base-release 2" in publish(li, address, BOTH, expect=1).stderr


def test_exported_directory_is_merged_but_never_drops_an_edit(admin, li, address, tmp_path):
    scope, _, name = address.rpartition("/")
    directory = tmp_path / "out"
    li("export", scope, directory)
    admin.publish(address, HOTFIX)
    (directory / name).write_text(EDITED)
    preview = li("apply", directory, "--dry-run").stdout
    assert "+timeout: 9" in preview and "-pool" not in preview
    assert "export again" in li("apply", directory).stderr
    assert admin.read(address).text == BOTH

    # Against the exported release, taking the edit back would look like no edit at all.
    (directory / name).write_text(CONTENT)
    (directory / "new.txt").write_text("new\n")
    assert has_reason(li("apply", directory, expect=1).stderr, "import_changed_since_export")
    assert "you changed timeout" in li("apply", directory, "--draft", expect=1).stderr

    (directory / name).write_text(EDITED)
    li("export", scope, directory)
    assert (directory / name).read_text() == BOTH


def test_copy_of_an_exported_directory_keeps_its_bases(node, admin, cli, li, address, tmp_path):
    environment, application, *path = address.split("/")
    cli("export", f"{environment}/{application}", tmp_path / "out")
    copy = shutil.copytree(tmp_path / "out", tmp_path / "copy", copy_function=shutil.copyfile)
    admin.publish(address, HOTFIX)
    assert has_reason(li("apply", copy, expect=1).stderr, "import_changed_since_export")
    copy.joinpath(*path).write_text(EDITED)
    li("apply", copy / path[0])
    assert admin.read(address).text == BOTH
    assert [file.parent for file in copy.rglob(".config-center.json")] == [copy]


def test_revisions_that_are_committed_to_git_do_not_count(cli, li, admin, address, tmp_path):
    scope, _, name = address.rpartition("/")
    cli("export", scope, tmp_path / "out")
    admin.publish(address, HOTFIX)
    clone = tmp_path / "clone"
    clone.mkdir()
    for file in (tmp_path / "out").iterdir():
        shutil.copyfile(file, clone / file.name)
    for words in ("init", "add ."):
        subprocess.run(["git", "-C", clone, *words.split()], check=True, capture_output=True)
    manifest = (clone / ".config-center.json").read_text()
    (clone / name).write_text(HOTFIX.replace("pool: 8", "pool: 9"))
    li("get", address)
    li("apply", clone, "--to", scope)
    assert "pool: 9" in admin.read(address).text and (clone / ".config-center.json").read_text() == manifest


def test_exported_file_keeps_its_base_after_a_later_read(admin, li, address, tmp_path):
    scope, _, name = address.rpartition("/")
    li("export", scope, tmp_path / "out")
    admin.publish(address, HOTFIX)
    li("get", address)
    file = tmp_path / "out" / name
    file.write_text(EDITED)
    assert "--base-release 1" in li("publish", address, "--file", file, expect=1).stderr
    li("publish", address, "--file", file, "--force")
    file.write_text(EDITED.replace("timeout: 9", "timeout: 10"))
    li("publish", address, "--file", file)
    assert admin.read(address).text == file.read_text()


def test_edit_is_merged_with_a_publish_while_the_editor_is_open(node, admin, address, tmp_path):
    admin.publish(address, CONTENT)
    hotfix = f"curl -sf -X PUT -H 'Authorization: Bearer {admin.token}' --data-binary '{HOTFIX}' {node.url}{config_path(address)}"
    editor = tmp_path / "editor"
    editor.write_text(f"#!/bin/sh\n{hotfix} >/dev/null && sed -i 's/timeout: 1/timeout: 9/' \"$1\"\n")
    editor.chmod(0o755)
    Command(tmp_path / "editing", node, CONFIG_CENTER_TOKEN=admin.token, EDITOR=str(editor))("edit", address)
    assert admin.read(address).text == BOTH


def test_mistyped_base_is_not_remembered(admin, li, address):
    admin.publish(address, HOTFIX)
    publish(li, address, EDITED, "--change-request", "Longer", "--base-release", 99, expect=1)
    assert "undo that for pool;" in publish(li, address, EDITED, expect=1).stderr


def test_revised_draft_keeps_its_base(admin, newcomer, address):
    newcomer("draft", "save", address, "--file", "-", input=CONTENT + "b: 1\n")
    admin.publish(address, HOTFIX)
    newcomer("draft", "save", address, "--file", "-", input=EDITED)
    newcomer("draft", "publish", address)
    assert admin.read(address).text == BOTH


def test_file_with_a_base_is_merged_and_still_cannot_undo_the_other_change(admin, li, address):
    admin.publish(address, HOTFIX)
    preview = publish(li, address, EDITED, "--base-release", 1, "--dry-run").stdout
    assert "+timeout: 9" in preview and "-pool" not in preview
    publish(li, address, EDITED, "--base-release", 1)
    assert admin.read(address).text == BOTH
    assert "undo that for pool;" in publish(li, address, EDITED, expect=1).stderr
    conflict = publish(li, address, EDITED.replace("pool: 4", "pool: 5"), "--base-release", 1, expect=1).stderr
    assert has_reason(conflict, "edit_conflict") and "pool" in conflict


@pytest.mark.parametrize("words", ["publish --change-request Longer", "change open --title Longer"])
def test_change_with_a_base_is_merged(admin, li, address, words):
    admin.publish(address, HOTFIX)
    change = li.json(*words.split(), address, "--file", "-", "--base-release", 1, input=EDITED)
    li("change", "publish", change["number"])
    assert admin.read(address).text == BOTH


@pytest.mark.parametrize("words", ["get {} pool", "set {} a=2", "history {}", "get {} --release 1"])
def test_command_that_does_not_show_the_latest_content_does_not_count_as_reading_it(admin, li, address, words):
    admin.publish(address, HOTFIX)
    li(*words.format(address).split())
    assert "--base-release 1" in publish(li, address, EDITED, expect=1).stderr


def test_file_passes_after_a_new_read_with_force_or_if_it_has_the_change(admin, li, address):
    admin.publish(address, HOTFIX)
    publish(li, address, BOTH)
    admin.publish(address, HOTFIX)
    li("get", address)
    publish(li, address, EDITED)
    admin.publish(address, HOTFIX)
    publish(li, address, EDITED, expect=1)
    publish(li, address, EDITED, "--force")
    publish(li, address, CONTENT)


def test_own_releases_are_no_obstacle_even_if_another_user_published_the_change(admin, cli, li, address):
    li("set", address, "pool=5")
    number = li.json("change", "open", address, "--file", "-", "--title", "Longer", input=EDITED)["number"]
    cli("change", "publish", number, "--yes")
    publish(li, address, CONTENT)


@pytest.mark.parametrize("words", ["set {} a=2", "rollback {} 1", "edit {}"])
def test_write_is_remembered(admin, cli, make_user, address, words):
    admin.publish(address, CONTENT)
    admin.publish(address, EDITED)
    cli.variables["EDITOR"] = "sed -i 's/a: 1/a: 2/'"
    cli(*words.format(address).split())
    make_user("publisher").publish(address, HOTFIX)
    assert "--base-release 3" in publish(cli, address, EDITED, expect=1).stderr


@pytest.mark.parametrize("name", ["application.yaml", "server.conf"])
def test_a_file_may_correct_a_release_that_was_rolled_back_automatically(node, admin, cli, app, name, tmp_path):
    address, bad = f"prod/{app}/default/{name}", CONTENT.replace("pool: 4", "pool: 0")
    publish(cli, address, CONTENT, "--yes")
    reader = Command(tmp_path / "agent", node, CONFIG_CENTER_TOKEN=make_key(admin, app, environment="prod")["key"])
    options = ("--file", f"{address}={tmp_path}/{name}", "--check", '! grep -q "pool: 0" "$CONFIG_CENTER_FILE"')
    with contextlib.closing(BackgroundCommand(reader, "agent", *options)) as agent:
        wait_for_state(agent, admin, address, "delivered")
        publish(cli, address, bad, "--yes")
        agent.wait_for(lambda: admin.read(address).text == CONTENT, "it is rolled back")
        assert "undo that" in publish(cli, address, bad + "b: 1\n", "--yes", expect=1).stderr
        publish(cli, address, HOTFIX, "--yes")
    assert admin.read(address).text == HOTFIX


def test_memory_belongs_to_one_user_and_survives_a_login(node, admin, cli, make_user, address):
    admin.publish(address, CONTENT)
    cli("get", address)
    other = make_user("publisher")
    other.publish(address, HOTFIX)
    Command(cli.home, node, CONFIG_CENTER_TOKEN=other.token)("get", address)
    publish(Command(cli.home, node, CONFIG_CENTER_TOKEN=admin.token), address, EDITED, expect=1)


def test_deleted_config_is_not_created_again_unnoticed(admin, li, address):
    admin.delete(config_path(address), expect=200)
    assert f"admin deleted {address}" in publish(li, address, EDITED, expect=1).stderr
    li("get", address, expect=1)
    publish(li, address, EDITED)


def test_keys_of_a_secret_config_are_not_named(admin, cli, make_user, address):
    admin.publish(address, CONTENT, secret="true")
    cli("get", address)
    make_user("admin").publish(address, HOTFIX)
    assert "pool" not in publish(cli, address, EDITED, expect=1).stderr


def test_draft_is_based_on_the_release_that_was_read(admin, li, address):
    admin.publish(address, HOTFIX)
    for content, base in ((EDITED, "1"), (BOTH, "2")):
        li("draft", "save", address, "--file", "-", input=content)
        assert admin.get(draft_path(address), expect=200).headers["X-Config-Base-Release"] == base


def test_publish_between_the_check_and_the_request_is_noticed(node, admin, li, address, closing):
    proxy = closing(FaultyProxy(node.port))
    server = ("--server", f"http://127.0.0.1:{proxy.port}")
    li("get", address, *server)
    proxy.fault("held", method="PUT")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        refusal = pool.submit(publish, li, address, EDITED, *server, expect=1)
        assert proxy.held.wait(120)
        admin.publish(address, HOTFIX)
        proxy.release.set()
        assert "undo that for pool;" in refusal.result().stderr
    assert admin.read(address).text == HOTFIX


def test_repeated_command_gets_the_first_result(admin, li, address, app):
    results = [publish(li, address, EDITED, "--idempotency-key", f"once-{app}").stdout for _ in range(2)]
    admin.publish(address, BOTH)
    results.append(publish(li, address, EDITED, "--idempotency-key", f"once-{app}").stdout)
    assert len(set(results)) == 1 and "release 2" in results[0]
    assert "undo that for pool" in publish(li, address, EDITED, "--idempotency-key", f"new-{app}", expect=1).stderr
    assert admin.read(address).text == BOTH


def test_state_directory_that_cannot_be_written_breaks_nothing(li, address):
    (li.home / "file").write_text("")
    li.variables["XDG_STATE_HOME"] = str(li.home / "file")
    assert li("get", address).stderr == publish(li, address, EDITED).stderr == ""


def test_release_number_that_a_restore_has_freed_is_not_taken_for_the_base(make_node, tmp_path):
    node = make_node(server_port=free_port())
    admin = log_in(node)
    same, changed = (f"dev/shop/default/{name}.yaml" for name in ("same", "changed"))
    admin.put("/v1/users/li", {"password": "password of li"}, expect=201)
    admin.post("/v1/users/li/grants", {"role": "publisher"}, expect=200)
    for address in (same, changed):
        admin.publish(address, CONTENT)
    cli = Command(tmp_path / "admin", node, CONFIG_CENTER_TOKEN=admin.token)
    backup = back_up(cli, node, tmp_path / "backups")
    cli("get", same)
    publish(cli, changed, EDITED)
    since = tmp_path / "since.json"
    since.write_text(cli("backup", "compare", backup["file"], "--data-dir", node.data, "-o", "json").stdout)
    node.stop()
    cli("backup", "restore", backup["file"], "--data-dir", node.data, "--since", since, "--replace", "--yes")
    node.start()
    cli.variables["CONFIG_CENTER_TOKEN"] = log_in(node).token
    publish(cli, same, EDITED)
    log_in(node, "li", "password of li").publish(changed, HOTFIX)
    refusal = publish(cli, changed, EDITED, expect=1).stderr
    assert f"li, restore changed {changed}" in refusal and "--base-release" not in refusal


def test_retry_keeps_what_was_published_since(admin, cli, address):
    admin.publish(address, CONTENT)
    number = admin.publish(address, EDITED)["change"]
    cli("rollback", "--change", number)
    admin.publish(address, HOTFIX)
    cli("change", "retry", number)
    assert admin.read(address).text == BOTH
