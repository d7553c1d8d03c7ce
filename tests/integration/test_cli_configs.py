"""The commands for configs: publish, get, drafts, edit, lists, search, export and import."""

import json
import pathlib
import re
import stat
import zipfile

import pytest

from harness.node import BINARY
from harness.terminal import run_on_terminal

CONTENT = "server:\n  port: 8080\n"


@pytest.fixture
def file(tmp_path):
    path = tmp_path / "application.yaml"
    path.write_text(CONTENT)
    return path


def test_publish_get_history_diff_rollback_delete(cli, address, file, tmp_path):
    first = cli.json("publish", address, "--file", file, "-m", "the first")
    assert (first["address"], first["release"]) == (address, 1)
    assert cli("get", address).stdout == CONTENT
    file.write_text(CONTENT.replace("8080", "9090"))
    assert "release 2" in cli("publish", address, "-f", file, "-m", "another port").stdout
    history = cli.json("history", address)
    assert [(r["release"], r["comment"]) for r in history] == [(2, "another port"), (1, "the first")]
    difference = cli("diff", address, "1..2").stdout
    assert "-  port: 8080" in difference and "+  port: 9090" in difference
    assert cli("get", address, "--release", "1").stdout == CONTENT
    cli("rollback", address, "1", "-m", "back")
    assert cli("get", address).stdout == CONTENT
    cli("delete", address, "--yes")
    cli("get", address, expect=1)


def test_short_address_names_a_config_in_the_default_cluster(cli, app, file, tmp_path):
    short, full = f"dev/{app}/application.yaml", f"dev/{app}/default/application.yaml"
    assert cli.json("publish", short, "--file", file)["address"] == full
    cli("set", short, "server.port=9090")
    cli("set", f"dev/{app}/*.yaml", "url=a/b/c.html", "--add", "--yes")
    assert cli("get", short, "url").stdout.strip() == "a/b/c.html"
    for words in (("get",), ("history",), ("list",), ("explain",), ("change", "list"), ("audit", "--target")):
        assert cli.json(*words, short) == cli.json(*words, full), words
    assert "+  port: 9090" in cli("diff", short, "1..2").stdout
    assert full in cli("watch", short, "--initial", "--once").stdout
    assert "SERVER_PORT=9090" in cli("run", "--from", short, "--", "env").stdout
    cli("rollback", short, "1")
    cli("agent", "--once", "--file", f"{short}={tmp_path / 'copy.yaml'}")
    assert (tmp_path / "copy.yaml").read_text() == CONTENT
    assert cli.json("promote", short, "staging")["configs"][0]["from"] == full
    cli("delete", short, "--yes")
    cli("get", full, expect=1)


def test_short_address_is_not_confused_with_a_cluster(cli, admin, app, tmp_path):
    dotted, plain, no_dot = f"dev/{app}/eu.west/a.yaml", f"dev/{app}/north/a.yaml", f"dev/{app}/default/north"
    for address in (dotted, plain, no_dot):
        admin.publish(address, b"a: 1\n")
    assert [item["address"] for item in cli.json("list", f"dev/{app}/north")] == [plain]
    assert [item["address"] for item in cli.json("list", f"dev/{app}/eu.west/")] == [dotted]
    assert cli("explain", f"dev/{app}/eu.west/").stdout.split()[-2:] == ["a", "1"]
    cli("export", f"dev/{app}/eu.west/", tmp_path / "west")
    assert (tmp_path / "west/a.yaml").exists()
    assert f'did you mean "dev/{app}/eu.west/"?' in cli("list", f"dev/{app}/eu.west", expect=1).stderr
    cluster = f"dev/{app}/eu.west"
    for words in (
        ("export", cluster, tmp_path / "again"),
        ("apply", tmp_path / "west", "--to", cluster),
        ("get", "--merged", cluster),
        ("explain", cluster, "a"),
    ):
        assert f"needs a final slash: {cluster}/" in cli(*words, expect=2).stderr, words
    cli("delete", f"dev/{app}/north", "--yes", expect=2)
    cli("delete", f"dev/{app}/eu.west", "--yes", expect=1)
    assert len(cli.json("list", f"dev/{app}")) == 3


def test_command_that_takes_no_cluster_says_what_it_takes(cli, admin, app):
    cluster = f"dev/{app}/eu.west/"
    first = admin.publish(cluster + "a.yaml", b"a: 1\n")
    admin.publish(cluster + "a.yaml", b"a: 2\n")
    for scope in (cluster, f"dev/{app}/north"):
        for words in (("history",), ("history", "--since", "1h"), ("change", "list"), ("rollback",)):
            assert f"specify the application dev/{app} or" in cli(*words, scope, expect=2).stderr, words
    for words in (("get", cluster), ("diff", cluster), ("set", cluster, "a=3"), ("rollback", cluster, "1")):
        assert f"such as {cluster}application.yaml" in cli(*words, expect=2).stderr, words
    assert "--change N" in cli("rollback", "dev/", expect=2).stderr
    cli("rollback", cluster, "--to", first["revision"], "--yes")
    assert cli("get", cluster + "a.yaml").stdout == "a: 1\n"


def test_content_is_passed_through_byte_for_byte(cli, app, tmp_path):
    content = bytes("\ufeff中文\r\nno newline at the end", "utf-8")
    address = f"dev/{app}/default/a.txt"
    cli("publish", address, "--file", "-", input=content)
    assert cli("get", address, binary=True).stdout == content
    cli("get", address, "--output-file", tmp_path / "out")
    assert (tmp_path / "out").read_bytes() == content


def test_conditions_of_publish(cli, address, file):
    first = cli.json("publish", address, "-f", file, "--new")
    cli("publish", address, "-f", file, "--new", expect=1)
    file.write_text(CONTENT + "# changed\n")
    cli("publish", address, "-f", file, "--if-match", first["revision"])
    assert "revision" in cli("publish", address, "-f", file, "--if-match", first["revision"], expect=1).stderr


def test_config_remains_secret_until_stated_otherwise(cli, address, file, tmp_path):
    def is_secret():
        where = "/".join(address.split("/")[:2])
        [displayed] = [line for line in cli("list", where).stdout.splitlines() if line.startswith(address)]
        [item] = cli.json("list", where)
        assert (
            (" yes " in displayed)
            == item["secret"]
            == cli.json("get", address)["secret"]
            == cli.json("history", address)[0]["secret"]
        )
        return item["secret"]

    cli("publish", address, "--file", file, "--secret")
    assert is_secret()
    assert ", secret)" in cli("publish", address, "--file", file, "--dry-run").stdout
    cli("publish", address, "--file", file)
    assert is_secret()
    # It is also where it is moved to.
    existing = address.replace("dev/", "staging/", 1)
    cli("export", "/".join(address.split("/")[:2]), tmp_path / "out", "--reveal")
    cli("apply", tmp_path / "out", "--to", "/".join(existing.split("/")[:2]))
    assert cli.json("get", existing)["secret"]
    assert "--yes" in cli("publish", address, "--file", file, "--not-secret", expect=2).stderr
    cli("publish", address, "--file", file, "--not-secret", "--yes")
    assert not is_secret()
    cli("publish", address, "--file", file, "--secret", "--not-secret", expect=2)


def test_format_error_names_the_position(cli, address, tmp_path):
    bad = tmp_path / "bad.yaml"
    bad.write_text("a: 1\na: 2\n")
    assert "line 2" in cli("publish", address, "-f", bad, expect=1).stderr
    assert str(tmp_path / "none") in cli("publish", address, "-f", tmp_path / "none", expect=1).stderr


@pytest.mark.parametrize(
    "command_line",
    [
        lambda key, file: ("publish", key, "-f", file),
        lambda key, file: ("delete", key),
        lambda key, file: ("rollback", key, "1"),
        lambda key, file: ("draft", "save", key, "-f", file),
    ],
)
def test_dry_run_shows_the_change_without_applying_it(cli, admin, address, file, command_line):
    admin.publish(address, b"a: 1\n")
    admin.publish(address, b"a: 2\n")
    before = admin.read(address).revision, cli.json("cluster", "status")["revision"]
    cli(*command_line(address, file), "--dry-run")
    assert (admin.read(address).revision, cli.json("cluster", "status")["revision"]) == before


def test_drafts(cli, admin, address, file):
    admin.publish(address, b"a: 1\n")
    cli("draft", "save", address, "--file", file)
    assert cli("draft", "show", address).stdout == CONTENT
    assert address in [d["address"] for d in cli.json("draft", "list", "/".join(address.split("/")[:2]))]
    assert "+server:" in cli("diff", address).stdout
    cli("draft", "publish", address, "-m", "from the draft")
    assert cli("get", address).stdout == CONTENT
    cli("draft", "save", address, "--file", file)
    cli("draft", "discard", address, "--yes")
    cli("draft", "show", address, expect=1)


def test_invalid_draft_is_saved_with_a_warning(cli, admin, address):
    saved = cli("draft", "save", address, "--file", "-", input="a: 1\na: 2\n")
    assert "warning" in saved.stderr and "line 2" in saved.stderr
    assert cli("draft", "show", address).stdout == "a: 1\na: 2\n"
    assert cli("draft", "save", address, "--file", "-", input="a: 1\n").stderr == ""


def test_draft_is_published_only_as_reviewed(cli, admin, address):
    reviewed = cli.json("draft", "save", address, "--file", "-", input="a: 1\n")["revision"]
    newer = cli.json("draft", "save", address, "--file", "-", input="a: 2\n")["revision"]
    cli("draft", "publish", address, "--draft-revision", reviewed, expect=1)
    cli("draft", "publish", address, "--draft-revision", newer)
    assert cli("get", address).stdout == "a: 2\n"


def test_destructive_commands_need_a_confirmation(cli, admin, address):
    admin.publish(address, b"a: 1\n")
    assert "--yes" in cli("delete", address, expect=2).stderr
    assert admin.read(address).body == b"a: 1\n"


def test_several_drafts_are_published_in_one_revision(cli, app):
    keys = [f"dev/{app}/default/{name}" for name in ("a.yaml", "b.yaml", "c.txt")]
    for key in keys:
        cli("draft", "save", key, "--file", "-", input="a: 1\n")
    assert "would publish 2 drafts" in cli("draft", "publish", f"dev/{app}/*/*.yaml", "--dry-run").stdout
    cli("draft", "publish", f"dev/{app}/*/*.yaml", expect=2)  # there is no terminal for a confirmation
    published = cli.json("draft", "publish", f"dev/{app}/*/*.yaml", keys[0], "--yes")
    assert [release["address"] for release in published["published"]] == keys[:2]
    assert {release["revision"] for release in published["published"]} == {published["revision"]}
    cli("draft", "publish", f"dev/{app}/*/*.yaml", "--yes", expect=1)
    cli("draft", "publish", keys[2], keys[0], expect=1)
    assert [item["address"] for item in cli.json("draft", "list", f"dev/{app}")] == keys[2:]


def test_edit_publishes_or_saves_a_draft(cli, admin, address):
    admin.publish(address, b"pool: 5 # small\n")
    cli.variables["EDITOR"] = "sed -i s/5/20/"
    assert "release 2" in cli("edit", address, "-m", "more").stdout
    assert admin.read(address).body == b"pool: 20 # small\n"
    assert "nothing was changed" in cli("edit", address).stdout
    cli.variables["EDITOR"] = "sed -i s/20/30/"
    cli("edit", address, "--draft")
    assert (
        cli("draft", "show", address).stdout == "pool: 30 # small\n"
        and admin.read(address).body == b"pool: 20 # small\n"
    )
    cli.variables["EDITOR"] = "sed -i s/30/40/"
    cli("edit", address, "--draft")
    assert cli("draft", "show", address).stdout == "pool: 40 # small\n", "it goes on with the draft"


def test_rejected_edit_keeps_the_text(cli, admin, address, tmp_path):
    admin.publish(address, b"a: 1\n")
    other = tmp_path / "other.yaml"
    other.write_text("a: 2\n")
    for editor, reason in (
        (f'sh -c \'"{BINARY}" publish {address} --file {other} && echo a: 5 > "$1"\' editor', "both change a"),
        ("sh -c 'echo a: 3 >> \"$1\"' editor", "line"),
    ):
        cli.variables["VISUAL"] = editor
        rejected = cli("edit", address, expect=1).stderr
        assert reason in rejected
        retained = pathlib.Path(rejected.split("saved in ")[1].splitlines()[0])
        assert retained.read_text().startswith("a: ") and stat.S_IMODE(retained.stat().st_mode) == 0o600
        retained.unlink(), retained.parent.rmdir()
    assert admin.read(address).body == b"a: 2\n"


def test_failed_editor_does_not_lose_the_text(cli, admin, address):
    admin.publish(address, b"a: 1\n")
    cli.variables["VISUAL"] = "sh -c 'echo a: 2 > \"$1\"; exit 3' editor"
    rejected = cli("edit", address, expect=1).stderr
    assert "status 3; nothing was changed" in rejected and admin.read(address).body == b"a: 1\n"
    retained = pathlib.Path(rejected.split("saved in ")[1].splitlines()[0])
    assert retained.read_text() == "a: 2\n"
    retained.unlink(), retained.parent.rmdir()
    cli.variables["VISUAL"] = "false"
    assert "saved in" not in cli("edit", address, expect=1).stderr


def test_new_application_is_reported_and_a_similar_name_needs_a_confirmation(cli, admin, file):
    admin.publish("dev/warehouse/default/a.yaml", b"a: 1\n")
    output = cli("publish", "dev/warehuose/default/a.yaml", "--file", file, "--dry-run").stderr
    assert 'creates the application "warehuose"; did you mean "warehouse"?' in output
    status, displayed = run_on_terminal(
        cli, "publish", "dev/warehuose/default/a.yaml", "--file", file, prompt="[y/N]", reply="n\n"
    )
    assert status == 1 and "warehouse" in displayed
    admin.get("/v1/applications/warehuose", expect=404)
    assert (
        'the cluster "defualt" of warehouse'
        in cli("draft", "save", "dev/warehouse/defualt/a.yaml", "--file", file).stderr
    )
    assert cli("publish", "dev/warehouse/default/b.yaml", "--file", file).stderr == ""
    cli("publish", "dev/warehuose/default/a.yaml", "--file", file)
    admin.get("/v1/applications/warehuose", expect=200)


def test_lists_pages_and_search(cli, admin, app):
    for number in range(7):
        admin.publish(f"dev/{app}/default/{number}.txt", f"needle {number}")
    assert len(cli.json("list", f"dev/{app}")) == 7
    result = cli("list", f"dev/{app}", "--limit", "3", "-o", "json")
    assert len(json.loads(result.stdout)) == 3 and "--cursor" in result.stderr
    cursor = re.search(r"--cursor (\S+)", result.stderr)[1].strip("'\"")
    assert len(cli.json("list", f"dev/{app}", "--cursor", cursor)) == 4
    assert [i["name"] for i in cli.json("list", f"dev/{app}", "--search", "needle 4", "--content")] == ["4.txt"]
    assert len(cli.json("list", f"dev/{app}/default/3")) == 1
    cli("list", f"dev/{app}-none", expect=1)


def test_search_prints_matching_lines(cli, admin, app):
    admin.publish(f"dev/{app}/default/a.yaml", b"server:\n  port: 8080\n")
    admin.publish(f"dev/{app}/default/s.yaml", b"server:\n  port: 8081\n", secret="true")
    admin.publish(f"dev/{app}/default/server.port", b"x")
    found = cli("search", "server.port", f"dev/{app}").stdout
    scope = f"dev/{app}/default"
    assert found == f"{scope}/a.yaml:2:   port: 8080\n{scope}/s.yaml:2: (secret)\n{scope}/server.port\n"
    assert "nothing found" in cli("search", "8080", f"dev/{app}", "--keys").stdout


def test_export_and_import_of_directories_and_zips(cli, admin, app, tmp_path):
    files = {
        "default/application.yaml": CONTENT.encode(),
        "default/conf.d/中文.txt": "中文\r\n".encode(),
        "beijing/a.txt": b"",
    }
    for name, content in files.items():
        admin.publish(f"dev/{app}/{name}", content)
    cli("export", f"dev/{app}", tmp_path / "out")
    assert {
        p.relative_to(tmp_path / "out").as_posix(): p.read_bytes()
        for p in (tmp_path / "out").rglob("*")
        if p.is_file() and p.name != ".config-center.json"
    } == files
    cli("export", f"dev/{app}", tmp_path / "out.zip")
    with zipfile.ZipFile(tmp_path / "out.zip") as archive:
        assert {name: archive.read(name) for name in archive.namelist() if name != ".config-center.json"} == files
    output = cli("apply", tmp_path / "out", "--to", f"staging/{app}", "--dry-run").stdout
    assert "would publish 3" in output
    cli("get", f"staging/{app}/beijing/a.txt", expect=1)
    outcome = cli.json("apply", tmp_path / "out", "--to", f"staging/{app}", "-m", "copied")
    assert len(outcome["published"]) == 3
    again = cli.json("apply", tmp_path / "out.zip", "--to", f"staging/{app}")
    assert all(p["unchanged"] for p in again["published"])
    for name, content in files.items():
        assert admin.read(f"staging/{app}/{name}").body == content
