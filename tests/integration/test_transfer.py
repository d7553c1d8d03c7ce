"""Export and import: the exported folder or ZIP of a node has the same content in another one."""

import json
import random
import zipfile

import pytest

from harness.client import log_in
from harness.command import Command
from harness.errors import has_reason

CONTENT = {
    "properties": "键=值\r\n",
    "yaml": "a: 1\n# 中文\n",
    "json": '{"a": 1}',
    "toml": "a = 1\n",
    "xml": "<a/>",
    "text": "\ufeff any\ttext",
}
EXTENSIONS = ("", ".yaml", ".yml", ".json", ".properties", ".toml", ".xml", ".txt", ".zip", ".env")


@pytest.fixture
def cli(command, admin):
    command.variables["CONFIG_CENTER_TOKEN"] = admin.token
    return command


@pytest.fixture(scope="module")
def empty(tmp_path_factory):
    """Another node, and its command line, as the administrator."""
    from harness.node import Node

    node = Node(tmp_path_factory.mktemp("empty")).start()
    yield Command(node.folder / "home", node, CONFIG_CENTER_TOKEN=log_in(node).token)
    node.stop()
    node.check_log()


def hostile_names(dice, count):
    """Names that are legal, and that file systems, shells, zips and JSON have opinions on; none is the folder of another."""
    letters = list("abcXYZ019 .-_~%#:;,'\"\\*?[]{}()<>|&$!@=+^`") + ["中", "é", "🎉", "ä"]
    names = {
        ".env",
        ".git/config",
        "conf/.hidden/x.txt",
        "-rf",
        "a b",
        "CON",
        "settings",
        "%2e%2e",
        "..a",
        "a..",
        "~",
        "日本/語.yaml",
        "s" * 255,
        "/".join(["d" * 100] * 5),
        ".config-center.json.txt",
    }
    while len(names) < count:
        segments = ["".join(dice.choices(letters, k=dice.randint(1, 20))).strip() for _ in range(dice.randint(1, 4))]
        if all(segment and segment not in (".", "..") for segment in segments):
            names.add("/".join(segments) + dice.choice(EXTENSIONS))
    return [name for name in sorted(names) if not any(name.startswith(other + "/") for other in names)]


def configs_of(cli, where):
    """{key below the environment: (format, checksum)}"""
    return {item["address"].partition("/")[2]: (item["format"], item["sha256"]) for item in cli.json("list", where)}


@pytest.mark.parametrize("form", ["folder", "zip"])
@pytest.mark.parametrize("depth", [1, 2, 3], ids=["environment", "application", "cluster"])
def test_export_and_import_round_trip_any_names(cli, empty, admin, app, tmp_path, form, depth):
    seed = random.randrange(1 << 32)
    print("seed", seed)
    dice = random.Random(seed)
    environment = f"env-{app}-{form}"
    cli("env", "add", environment)
    empty("env", "add", environment)
    clusters = (
        ["shop/default", ".hidden shop/.cluster", "shop/中 文"]
        if depth == 1
        else ["shop/default", "shop/.c"]
        if depth == 2
        else ["shop/default"]
    )
    for cluster in clusters:
        for name in hostile_names(dice, 40):
            if (depth, form) == (3, "zip") and "\\" in name and "/" not in name:
                continue
            kind = dice.choice(list(CONTENT))
            admin.publish(f"{environment}/{cluster}/{name}", CONTENT[kind].encode(), format=kind)
    where = "/".join([environment, "shop", "default"][:depth])
    there = configs_of(cli, where)
    assert len(there) > 30
    to = tmp_path / ("out" if form == "folder" else "out.zip")
    assert f"exported {len(there)} configs" in cli("export", where, to).stdout
    done = empty("apply", to, "--to", where)
    assert "left out" not in done.stderr
    assert configs_of(empty, where) == there
    again = empty.json("apply", to, "--to", where)
    assert all(each["unchanged"] for each in again["published"])


def test_export_rejects_names_that_a_zip_would_change(cli, admin, app, tmp_path):
    admin.publish(f"dev/{app}/default/a\\b", b"x")
    to = tmp_path / "out.zip"
    assert "export to a folder" in cli("export", f"dev/{app}/default", to, expect=1).stderr
    assert not to.exists()
    cli("export", f"dev/{app}/default", tmp_path / "out")
    assert (tmp_path / "out" / "a\\b").read_bytes() == b"x"


def test_export_by_application_has_the_same_content(cli, empty, admin, app, tmp_path):
    environment = f"env-{app}"
    for one in (cli, empty):
        one("env", "add", environment)
    for number in range(3):
        admin.publish(f"{environment}/{app}-{number}/default/settings", b"{}", format="json")
    cli("export", environment, tmp_path / "parts", "--by-application")
    cli("export", environment, tmp_path / "whole.zip")
    outcome = empty.json("apply", tmp_path / "parts", "--to", environment, "--by-application")
    assert len(outcome["published"]) == 3 and len({each["revision"] for each in outcome["published"]}) == 3
    assert all(
        each["unchanged"] for each in empty.json("apply", tmp_path / "whole.zip", "--to", environment)["published"]
    )
    assert configs_of(empty, environment) == configs_of(cli, environment)


def test_skips_and_reports_hidden_files_of_other_programs(cli, app, tmp_path):
    folder = tmp_path / "clone"
    (folder / ".git").mkdir(parents=True)
    (folder / ".git" / "config").write_text("x")
    (folder / ".env").write_text("A=1")
    (folder / "a.txt").write_text("x")
    (folder / "outside").symlink_to("/etc/hostname")
    done = cli("apply", folder, "--to", f"dev/{app}/default")
    assert "hidden: .env, .git/ (to include them: --hidden)" in done.stderr and "outside" in done.stderr
    assert [item["name"] for item in cli.json("list", f"dev/{app}")] == ["a.txt"]
    cli("apply", folder, "--to", f"dev/{app}/default", "--hidden")
    assert [item["name"] for item in cli.json("list", f"dev/{app}")] == [".env", ".git/config", "a.txt"]


def test_export_reports_conflicting_names_before_it_writes(cli, empty, admin, app, tmp_path):
    for name in ("a", "a/b"):
        admin.publish(f"dev/{app}/default/{name}", b"x")
    refused = cli("export", f"dev/{app}", tmp_path / "out", expect=1).stderr
    assert "default/a and default/a/b" in refused and ".zip" in refused
    assert not (tmp_path / "out").exists()
    cli("export", f"dev/{app}", tmp_path / "out.zip")
    empty("apply", tmp_path / "out.zip", "--to", f"dev/{app}")
    assert configs_of(empty, f"dev/{app}") == configs_of(cli, f"dev/{app}")


def test_config_can_have_the_name_of_the_manifest(cli, empty, admin, app, tmp_path):
    admin.publish(f"dev/{app}/default/.config-center.json", b"{}")
    assert f"export dev/{app} instead" in cli("export", f"dev/{app}/default", tmp_path / "out", expect=1).stderr
    cli("export", f"dev/{app}", tmp_path / "out")
    empty("apply", tmp_path / "out", "--to", f"dev/{app}")
    assert configs_of(empty, f"dev/{app}") == configs_of(cli, f"dev/{app}")


def test_other_programs_can_read_the_zip(cli, admin, app, tmp_path):
    admin.publish(f"dev/{app}/default/settings", b'{"a": 1}', format="json")
    admin.publish(f"dev/{app}/default/a.yaml", b"a: 1\n")
    cli("export", f"dev/{app}", tmp_path / "out.zip")
    with zipfile.ZipFile(tmp_path / "out.zip") as archive:
        assert sorted(archive.namelist()) == [".config-center.json", "default/a.yaml", "default/settings"]
        listing = json.loads(archive.read(".config-center.json"))
    assert listing["from"]["place"] == f"dev/{app}"
    assert {name: config["format"] for name, config in listing["configs"].items()} == {
        "default/a.yaml": "yaml",
        "default/settings": "json",
    }


def test_import_that_is_too_large_explains_what_to_do(make_node, tmp_path):
    node = make_node(server_max_body="1MiB", server_max_content="1MiB")
    own = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=log_in(node).token)
    dice = random.Random(1)
    for application in ("shop", "mail"):
        (tmp_path / "big" / application / "default").mkdir(parents=True)
        (tmp_path / "big" / application / "default" / "a.txt").write_text(
            "".join(dice.choices("abcdefghijklmnop", k=1_000_000))
        )
    refused = own("apply", tmp_path / "big", "--to", "dev", expect=1).stderr
    assert "server.max_body" in refused and "--by-application" in refused
    assert own.json("list", "dev") == []
    assert len(own.json("apply", tmp_path / "big", "--to", "dev", "--by-application")["published"]) == 2


def test_large_import_is_divided_into_several_requests(make_node, tmp_path):
    node = make_node(server_max_body="1MiB", server_max_content="1MiB")
    own = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=log_in(node).token)
    dice = random.Random(1)
    folder = tmp_path / "shop" / "default"
    folder.mkdir(parents=True)
    for number in range(5):
        (folder / f"{number}.txt").write_text("".join(dice.choices("abcdefghijklmnop", k=900_000)))
    own("publish", "dev/shop/default/old.txt", "--file", "-", input="old")
    refused = own("apply", tmp_path / "shop", "--to", "dev/shop", expect=1).stderr
    assert "server.max_body" in refused and "--in-parts" in refused
    outcome = own.json("apply", tmp_path / "shop", "--to", "dev/shop", "--in-parts", "--prune", "--yes")
    assert {each["address"] for each in outcome["published"]} == {f"dev/shop/default/{number}.txt" for number in range(5)}
    assert outcome["deleted"] == ["dev/shop/default/old.txt"]
    assert len({each["revision"] for each in outcome["published"]}) > 1

    # Exports of any size can be imported.
    own("export", "dev/shop", tmp_path / "out")
    for number in range(5):
        (tmp_path / "out" / "default" / f"{number}.txt").write_text(
            "".join(dice.choices("abcdefghijklmnop", k=900_000))
        )
    assert len(own.json("apply", tmp_path / "out", "--to", "dev/shop", "--in-parts")["published"]) == 5


def zip_of(path, files):
    with zipfile.ZipFile(path, "w") as archive:
        for name, content in files.items():
            archive.writestr(name, content)
    return path


def as_anna(cli, node, admin, tmp_path):
    """The command line of another user."""
    admin.put("/v1/users/anna", {"password": "the password of anna"}, expect=(200, 201))
    admin.post("/v1/users/anna/grants", {"role": "admin"}, expect=200)
    return Command(tmp_path / "anna", node, CONFIG_CENTER_TOKEN=log_in(node, "anna", "the password of anna").token)


@pytest.mark.parametrize("form", ["folder", "zip"])
def test_import_does_not_overwrite_later_changes_of_others(cli, node, admin, app, tmp_path, form):
    where = f"dev/{app}/default"
    for name in ("a.txt", "b.txt", "c.txt"):
        cli("publish", f"{where}/{name}", "--file", "-", input="first\n")
    to = tmp_path / ("out" if form == "folder" else "out.zip")
    cli("export", where, to)
    anna = as_anna(cli, node, admin, tmp_path)
    anna("publish", f"{where}/a.txt", "--file", "-", "-m", "hotfix", input="hers\n")
    anna("publish", f"{where}/b.txt", "--file", "-", input="hers\n")
    for more in ((), ("--dry-run",)):
        refused = cli("apply", to, "--to", where, *more, expect=1).stderr
        assert has_reason(refused, "import_changed_since_export", count=2, total=3) and "(hotfix)" in refused
        assert (
            "default/a.txt: anna published release 2" in refused
            and "default/b.txt: anna published release 2" in refused
        )
    assert cli("get", f"{where}/a.txt").stdout == "hers\n"
    cli("apply", to, "--to", where, "--force")
    assert cli("get", f"{where}/a.txt").stdout == "first\n"


def test_exported_folder_can_be_edited_and_imported_repeatedly(cli, node, admin, app, tmp_path):
    where, folder = f"dev/{app}/default", tmp_path / "out"
    cli("publish", f"{where}/a.txt", "--file", "-", input="0\n")
    cli("export", where, folder)
    for number in range(1, 4):
        (folder / "a.txt").write_text(f"{number}\n")
        (folder / f"new-{number}.txt").write_text("x\n")
        cli("apply", folder, "--to", where)
    as_anna(cli, node, admin, tmp_path)("publish", f"{where}/new-1.txt", "--file", "-", input="hers\n")
    (folder / "new-1.txt").write_text("mine\n")
    assert has_reason(cli("apply", folder, "--to", where, expect=1).stderr, "import_config_published", author="anna")


def test_names_all_invalid_files(cli, app, tmp_path):
    for name in ("a.json", "b.json", "c.json"):
        (tmp_path / name).write_text("{")
    refused = cli("apply", tmp_path, "--to", f"dev/{app}/default", "--include", "*.json", expect=1).stderr
    assert all(f"default/{name}: " in refused for name in ("a.json", "b.json", "c.json"))


def test_imports_zips_of_other_systems_and_products(cli, app, tmp_path):
    done = cli(
        "apply",
        zip_of(
            tmp_path / "mac.zip",
            {
                "default/カ\u3099.yaml": "a: 1\n",
                "default/.DS_Store": b"\0\0\0\1Bud1",
                "__MACOSX/default/._a": b"\0\5",
                "default/Thumbs.db": b"\xd0",
            },
        ),
        "--to",
        f"dev/{app}",
    )
    assert "created by an operating system: " in done.stderr and "Thumbs.db" in done.stderr
    assert [item["name"] for item in cli.json("list", f"dev/{app}")] == ["ガ.yaml"]

    done = cli(
        "apply",
        zip_of(
            tmp_path / "nacos.zip",
            {
                f"{app}/order-service": "pool: 5\n",
                ".metadata.yml": f"metadata:\n- {{dataId: order-service, group: {app}, type: yaml}}\n",
            },
        ),
        "--to",
        f"dev/{app}",
    )
    assert "export from Nacos" in done.stderr
    assert configs_of(cli, f"dev/{app}/default")[f"{app}/default/order-service"][0] == "yaml"

    cli(
        "apply",
        zip_of(
            tmp_path / "apollo.zip",
            {f"me/{app}/app.metadata": "{}", f"me/{app}/DEV/{app}+default+application.properties": "a = 1\n"},
        ),
        "--to",
        f"dev/{app}",
    )
    assert cli("get", f"dev/{app}/default/application.properties").stdout == "a = 1\n"


def test_detects_files_with_a_wrong_extension(cli, app, tmp_path):
    (tmp_path / "appsettings.json").write_text('{\n  // why\n  "a": 1\n}\n')
    (tmp_path / "chart.yaml").write_text("{{ template }}: {\n")
    assert "chart.yaml" in cli("apply", tmp_path, "--to", f"dev/{app}/default", expect=1).stderr
    done = cli("apply", tmp_path, "--to", f"dev/{app}/default", "--format", "chart.*=text")
    assert "JSON with comments" in done.stderr and "appsettings.json" in done.stderr
    assert {form for form, _ in configs_of(cli, f"dev/{app}").values()} == {"text"}


def test_dry_run_shows_the_changes_of_an_import(cli, app, tmp_path):
    where = f"dev/{app}/default"
    cli("publish", f"{where}/a.txt", "--file", "-", input="old\n")
    (tmp_path / "a.txt").write_text("new\n")
    shown = cli("apply", tmp_path, "--to", where, "--diff").stdout
    assert "-old\n+new\n" in shown and "nothing was changed" in shown
    cli("apply", tmp_path, "--to", where, "--draft")
    assert cli("get", f"{where}/a.txt").stdout == "old\n" and cli("draft", "show", f"{where}/a.txt").stdout == "new\n"


def test_deletes_configs_missing_from_the_folder_on_request(cli, app, tmp_path):
    where = f"dev/{app}/default"
    for name in ("a.txt", "b.txt"):
        cli("publish", f"{where}/{name}", "--file", "-", input="x\n")
    cli("publish", f"dev/{app}/other/c.txt", "--file", "-", input="x\n")
    (tmp_path / "a.txt").write_text("y\n")
    assert "--yes" in cli("apply", tmp_path, "--to", where, "--prune", expect=2).stderr
    assert "would be deleted" in cli("apply", tmp_path, "--to", where, "--prune", "--dry-run").stderr
    assert cli("get", f"{where}/a.txt").stdout == "x\n"
    cli("apply", tmp_path, "--to", where, "--prune", "--yes")
    assert [item["address"].removeprefix(f"dev/{app}/") for item in cli.json("list", f"dev/{app}")] == [
        "default/a.txt",
        "other/c.txt",
    ]


def test_keeps_configs_whose_files_are_links_to_other_folders(cli, app, tmp_path):
    where, folder = f"dev/{app}/default", tmp_path / "shop"
    names = ["a.txt", "common.txt", "conf.d/b.txt"]
    for name in [*names, "conf.d.old", "old.txt"]:
        cli("publish", f"{where}/{name}", "--file", "-", input="x\n")
    folder.mkdir()
    (folder / "a.txt").write_text("y\n")
    (folder / "common.txt").symlink_to("../common.txt")
    (folder / "conf.d").symlink_to(tmp_path)
    assert "common.txt, conf.d" in cli("apply", folder, "--to", where, "--prune", "--yes").stderr
    assert [item["name"] for item in cli.json("list", where)] == names


def test_export_does_not_overwrite_edited_files(cli, app, tmp_path):
    where, folder = f"dev/{app}/default", tmp_path / "out"
    cli("publish", f"{where}/a.txt", "--file", "-", input="1\n")
    cli("export", where, folder)
    cli("publish", f"{where}/a.txt", "--file", "-", input="2\n")
    cli("export", where, folder)
    assert (folder / "a.txt").read_text() == "2\n"
    (folder / "a.txt").write_text("mine\n")
    assert "a.txt" in cli("export", where, folder, expect=1).stderr
    assert (folder / "a.txt").read_text() == "mine\n"
    cli("export", where, folder, "--force")
    assert (folder / "a.txt").read_text() == "2\n"
