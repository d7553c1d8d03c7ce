"""The commands for configs: publish, get, drafts, edit, lists, search, export and import."""

import json
import pathlib
import re
import stat
import zipfile

import pytest

from harness.node import BINARY
from harness.terminal import on_terminal

CONTENT = "server:\n  port: 8080\n"


@pytest.fixture
def file(tmp_path):
    path = tmp_path / "application.yaml"
    path.write_text(CONTENT)
    return path


def test_publish_get_history_diff_rollback_delete(cli, key, file, tmp_path):
    first = cli.json("publish", key, "--file", file, "-m", "the first")
    assert (first["address"], first["release"]) == (key, 1)
    assert cli("get", key).stdout == CONTENT
    file.write_text(CONTENT.replace("8080", "9090"))
    assert "release 2" in cli("publish", key, "-f", file, "-m", "another port").stdout
    history = cli.json("history", key)
    assert [(r["release"], r["comment"]) for r in history] == [(2, "another port"), (1, "the first")]
    difference = cli("diff", key, "1..2").stdout
    assert "-  port: 8080" in difference and "+  port: 9090" in difference
    assert cli("get", key, "--release", "1").stdout == CONTENT
    cli("rollback", key, "1", "-m", "back")
    assert cli("get", key).stdout == CONTENT
    cli("delete", key, "--yes")
    cli("get", key, expect=1)


def test_content_is_passed_through_byte_for_byte(cli, app, tmp_path):
    content = bytes("\ufeff中文\r\nno newline at the end", "utf-8")
    key = f"dev/{app}/default/a.txt"
    cli("publish", key, "--file", "-", input=content)
    assert cli("get", key, binary=True).stdout == content
    cli("get", key, "--output-file", tmp_path / "out")
    assert (tmp_path / "out").read_bytes() == content


def test_conditions_of_publish(cli, key, file):
    first = cli.json("publish", key, "-f", file, "--new")
    cli("publish", key, "-f", file, "--new", expect=1)
    file.write_text(CONTENT + "# changed\n")
    cli("publish", key, "-f", file, "--if-match", first["revision"])
    assert "revision" in cli("publish", key, "-f", file, "--if-match", first["revision"], expect=1).stderr


def test_config_remains_secret_until_stated_otherwise(cli, key, file, tmp_path):
    def is_secret():
        where = "/".join(key.split("/")[:2])
        [shown] = [line for line in cli("list", where).stdout.splitlines() if line.startswith(key)]
        [item] = cli.json("list", where)
        assert (
            (" yes " in shown)
            == item["secret"]
            == cli.json("get", key)["secret"]
            == cli.json("history", key)[0]["secret"]
        )
        return item["secret"]

    cli("publish", key, "--file", file, "--secret")
    assert is_secret()
    assert ", secret)" in cli("publish", key, "--file", file, "--dry-run").stdout
    cli("publish", key, "--file", file)
    assert is_secret()
    # It is also where it is moved to.
    there = key.replace("dev/", "staging/", 1)
    cli("export", "/".join(key.split("/")[:2]), tmp_path / "out")
    cli("apply", tmp_path / "out", "--to", "/".join(there.split("/")[:2]))
    assert cli.json("get", there)["secret"]
    cli("publish", key, "--file", file, "--not-secret")
    assert not is_secret()
    cli("publish", key, "--file", file, "--secret", "--not-secret", expect=2)


def test_format_error_names_the_position(cli, key, tmp_path):
    bad = tmp_path / "bad.yaml"
    bad.write_text("a: 1\na: 2\n")
    assert "line 2" in cli("publish", key, "-f", bad, expect=1).stderr
    assert str(tmp_path / "none") in cli("publish", key, "-f", tmp_path / "none", expect=1).stderr


@pytest.mark.parametrize(
    "command_line",
    [
        lambda key, file: ("publish", key, "-f", file),
        lambda key, file: ("delete", key),
        lambda key, file: ("rollback", key, "1"),
        lambda key, file: ("draft", "save", key, "-f", file),
    ],
)
def test_dry_run_shows_the_change_without_applying_it(cli, admin, key, file, command_line):
    admin.publish(key, b"a: 1\n")
    admin.publish(key, b"a: 2\n")
    before = admin.read(key).revision, cli.json("cluster", "status")["revision"]
    cli(*command_line(key, file), "--dry-run")
    assert (admin.read(key).revision, cli.json("cluster", "status")["revision"]) == before


def test_drafts(cli, admin, key, file):
    admin.publish(key, b"a: 1\n")
    cli("draft", "save", key, "--file", file)
    assert cli("draft", "show", key).stdout == CONTENT
    assert key in [d["address"] for d in cli.json("draft", "list", "/".join(key.split("/")[:2]))]
    assert "+server:" in cli("diff", key).stdout
    cli("draft", "publish", key, "-m", "from the draft")
    assert cli("get", key).stdout == CONTENT
    cli("draft", "save", key, "--file", file)
    cli("draft", "discard", key, "--yes")
    cli("draft", "show", key, expect=1)


def test_invalid_draft_is_saved_with_a_warning(cli, admin, key):
    saved = cli("draft", "save", key, "--file", "-", input="a: 1\na: 2\n")
    assert "warning" in saved.stderr and "line 2" in saved.stderr
    assert cli("draft", "show", key).stdout == "a: 1\na: 2\n"
    assert cli("draft", "save", key, "--file", "-", input="a: 1\n").stderr == ""


def test_draft_is_published_only_as_reviewed(cli, admin, key):
    reviewed = cli.json("draft", "save", key, "--file", "-", input="a: 1\n")["revision"]
    newer = cli.json("draft", "save", key, "--file", "-", input="a: 2\n")["revision"]
    cli("draft", "publish", key, "--draft-revision", reviewed, expect=1)
    cli("draft", "publish", key, "--draft-revision", newer)
    assert cli("get", key).stdout == "a: 2\n"


def test_destructive_commands_need_a_confirmation(cli, admin, key):
    admin.publish(key, b"a: 1\n")
    assert "--yes" in cli("delete", key, expect=2).stderr
    assert admin.read(key).body == b"a: 1\n"


def test_several_drafts_are_published_in_one_revision(cli, app):
    keys = [f"dev/{app}/default/{name}" for name in ("a.yaml", "b.yaml", "c.txt")]
    for key in keys:
        cli("draft", "save", key, "--file", "-", input="a: 1\n")
    assert "would publish 2 drafts" in cli("draft", "publish", f"dev/{app}/*/*.yaml", "--dry-run").stdout
    cli("draft", "publish", f"dev/{app}/*/*.yaml", expect=2)  # there is no terminal for a confirmation
    published = cli.json("draft", "publish", f"dev/{app}/*/*.yaml", keys[0], "--yes")
    assert [each["address"] for each in published["published"]] == keys[:2]
    assert {each["revision"] for each in published["published"]} == {published["revision"]}
    cli("draft", "publish", f"dev/{app}/*/*.yaml", "--yes", expect=1)
    cli("draft", "publish", keys[2], keys[0], expect=1)
    assert [each["address"] for each in cli.json("draft", "list", f"dev/{app}")] == keys[2:]


def test_edit_publishes_or_saves_a_draft(cli, admin, key):
    admin.publish(key, b"pool: 5 # small\n")
    cli.variables["EDITOR"] = "sed -i s/5/20/"
    assert "release 2" in cli("edit", key, "-m", "more").stdout
    assert admin.read(key).body == b"pool: 20 # small\n"
    assert "nothing was changed" in cli("edit", key).stdout
    cli.variables["EDITOR"] = "sed -i s/20/30/"
    cli("edit", key, "--draft")
    assert cli("draft", "show", key).stdout == "pool: 30 # small\n" and admin.read(key).body == b"pool: 20 # small\n"
    cli.variables["EDITOR"] = "sed -i s/30/40/"
    cli("edit", key, "--draft")
    assert cli("draft", "show", key).stdout == "pool: 40 # small\n", "it goes on with the draft"


def test_rejected_edit_keeps_the_text(cli, admin, key, tmp_path):
    admin.publish(key, b"a: 1\n")
    other = tmp_path / "other.yaml"
    other.write_text("a: 2\n")
    for editor, why in (
        (f'sh -c \'"{BINARY}" publish {key} --file {other} && echo b: 1 >> "$1"\' editor', "revision"),
        ("sh -c 'echo a: 3 >> \"$1\"' editor", "line"),
    ):
        cli.variables["VISUAL"] = editor
        refused = cli("edit", key, expect=1).stderr
        assert why in refused
        kept = pathlib.Path(refused.split("saved in ")[1].splitlines()[0])
        assert kept.read_text().startswith("a: ") and stat.S_IMODE(kept.stat().st_mode) == 0o600
        kept.unlink(), kept.parent.rmdir()
    assert admin.read(key).body == b"a: 2\n"


def test_failed_editor_does_not_lose_the_text(cli, admin, key):
    admin.publish(key, b"a: 1\n")
    cli.variables["VISUAL"] = "sh -c 'echo a: 2 > \"$1\"; exit 3' editor"
    refused = cli("edit", key, expect=1).stderr
    assert "status 3; nothing was changed" in refused and admin.read(key).body == b"a: 1\n"
    kept = pathlib.Path(refused.split("saved in ")[1].splitlines()[0])
    assert kept.read_text() == "a: 2\n"
    kept.unlink(), kept.parent.rmdir()
    cli.variables["VISUAL"] = "false"
    assert "saved in" not in cli("edit", key, expect=1).stderr


def test_new_application_is_reported_and_a_similar_name_needs_a_confirmation(cli, admin, file):
    admin.publish("dev/warehouse/default/a.yaml", b"a: 1\n")
    told = cli("publish", "dev/warehuose/default/a.yaml", "--file", file, "--dry-run").stderr
    assert 'creates the application "warehuose"; did you mean "warehouse"?' in told
    status, shown = on_terminal(
        cli, "publish", "dev/warehuose/default/a.yaml", "--file", file, prompt="[y/N]", answer="n\n"
    )
    assert status == 1 and "warehouse" in shown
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
    done = cli("list", f"dev/{app}", "--limit", "3", "-o", "json")
    assert len(json.loads(done.stdout)) == 3 and "--cursor" in done.stderr
    cursor = re.search(r"--cursor (\S+)", done.stderr)[1].strip("'\"")
    assert len(cli.json("list", f"dev/{app}", "--cursor", cursor)) == 4
    assert [i["name"] for i in cli.json("list", f"dev/{app}", "--search", "needle 4", "--content")] == ["4.txt"]
    assert len(cli.json("list", f"dev/{app}/default/3")) == 1
    cli("list", f"dev/{app}-none", expect=1)


def test_search_prints_matching_lines(cli, admin, app):
    admin.publish(f"dev/{app}/default/a.yaml", b"server:\n  port: 8080\n")
    admin.publish(f"dev/{app}/default/s.yaml", b"server:\n  port: 8081\n", secret="true")
    admin.publish(f"dev/{app}/default/server.port", b"x")
    found = cli("search", "server.port", f"dev/{app}").stdout
    place = f"dev/{app}/default"
    assert found == f"{place}/a.yaml:2:   port: 8080\n{place}/s.yaml:2: (secret)\n{place}/server.port\n"
    assert "nothing found" in cli("search", "8080", f"dev/{app}", "--keys").stdout


def test_export_and_import_of_folders_and_zips(cli, admin, app, tmp_path):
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
    shown = cli("apply", tmp_path / "out", "--to", f"staging/{app}", "--dry-run").stdout
    assert "would publish 3" in shown
    cli("get", f"staging/{app}/beijing/a.txt", expect=1)
    outcome = cli.json("apply", tmp_path / "out", "--to", f"staging/{app}", "-m", "copied")
    assert len(outcome["published"]) == 3
    again = cli.json("apply", tmp_path / "out.zip", "--to", f"staging/{app}")
    assert all(p["unchanged"] for p in again["published"])
    for name, content in files.items():
        assert admin.read(f"staging/{app}/{name}").body == content
