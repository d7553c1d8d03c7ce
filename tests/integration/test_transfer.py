"""Export and import: the exported directory or ZIP of a node has the same content in another one."""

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
    yield Command(node.directory / "home", node, CONFIG_CENTER_TOKEN=log_in(node).token)
    node.stop()
    node.check_log()


def hostile_names(rng, count):
    """Names that are legal, and that file systems, shells, zips and JSON have opinions on; none is the directory of another."""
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
        segments = ["".join(rng.choices(letters, k=rng.randint(1, 20))).strip() for _ in range(rng.randint(1, 4))]
        if all(segment and segment not in (".", "..") for segment in segments):
            names.add("/".join(segments) + rng.choice(EXTENSIONS))
    return [name for name in sorted(names) if not any(name.startswith(other + "/") for other in names)]


def list_configs(cli, where):
    """{key below the environment: (format, checksum)}"""
    return {item["address"].partition("/")[2]: (item["format"], item["sha256"]) for item in cli.json("list", where)}


@pytest.mark.parametrize("form", ["folder", "zip"])
@pytest.mark.parametrize("depth", [1, 2, 3], ids=["environment", "application", "cluster"])
def test_export_and_import_round_trip_any_names(cli, empty, admin, app, tmp_path, form, depth):
    seed = random.randrange(1 << 32)
    print("seed", seed)
    rng = random.Random(seed)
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
        for name in hostile_names(rng, 40):
            if (depth, form) == (3, "zip") and "\\" in name and "/" not in name:
                continue
            kind = rng.choice(list(CONTENT))
            admin.publish(f"{environment}/{cluster}/{name}", CONTENT[kind].encode(), format=kind)
    where = "/".join([environment, "shop", "default"][:depth])
    existing = list_configs(cli, where)
    assert len(existing) > 30
    to = tmp_path / ("out" if form == "folder" else "out.zip")
    assert f"exported {len(existing)} configs" in cli("export", where, to).stdout
    result = empty("apply", to, "--to", where)
    assert "left out" not in result.stderr
    assert list_configs(empty, where) == existing
    again = empty.json("apply", to, "--to", where)
    assert all(release["unchanged"] for release in again["published"])


def test_export_rejects_names_that_a_zip_would_change(cli, admin, app, tmp_path):
    admin.publish(f"dev/{app}/default/a\\b", b"x")
    to = tmp_path / "out.zip"
    assert "export to a directory" in cli("export", f"dev/{app}/default", to, expect=1).stderr
    assert not to.exists()
    cli("export", f"dev/{app}/default", tmp_path / "out")
    assert (tmp_path / "out" / "a\\b").read_bytes() == b"x"


def test_export_by_application_has_the_same_content(cli, empty, admin, app, tmp_path):
    environment = f"env-{app}"
    for caller in (cli, empty):
        caller("env", "add", environment)
    for number in range(3):
        admin.publish(f"{environment}/{app}-{number}/default/settings", b"{}", format="json")
    cli("export", environment, tmp_path / "parts", "--by-application")
    cli("export", environment, tmp_path / "whole.zip")
    outcome = empty.json("apply", tmp_path / "parts", "--to", environment, "--by-application")
    assert len(outcome["published"]) == 3 and len({release["revision"] for release in outcome["published"]}) == 3
    assert all(
        release["unchanged"]
        for release in empty.json("apply", tmp_path / "whole.zip", "--to", environment)["published"]
    )
    assert list_configs(empty, environment) == list_configs(cli, environment)


def test_skips_and_reports_hidden_files_of_other_programs(cli, app, tmp_path):
    directory = tmp_path / "clone"
    (directory / ".git").mkdir(parents=True)
    (directory / ".git" / "config").write_text("x")
    (directory / ".env").write_text("A=1")
    (directory / "a.txt").write_text("x")
    (directory / "outside").symlink_to("/etc/hostname")
    result = cli("apply", directory, "--to", f"dev/{app}/default")
    assert "hidden: .env, .git/ (to include them: --hidden)" in result.stderr and "outside" in result.stderr
    assert [item["name"] for item in cli.json("list", f"dev/{app}")] == ["a.txt"]
    cli("apply", directory, "--to", f"dev/{app}/default", "--hidden")
    assert [item["name"] for item in cli.json("list", f"dev/{app}")] == [".env", ".git/config", "a.txt"]


def test_export_reports_conflicting_names_before_it_writes(cli, empty, admin, app, tmp_path):
    for name in ("a", "a/b"):
        admin.publish(f"dev/{app}/default/{name}", b"x")
    rejected = cli("export", f"dev/{app}", tmp_path / "out", expect=1).stderr
    assert "default/a and default/a/b" in rejected and ".zip" in rejected
    assert not (tmp_path / "out").exists()
    cli("export", f"dev/{app}", tmp_path / "out.zip")
    empty("apply", tmp_path / "out.zip", "--to", f"dev/{app}")
    assert list_configs(empty, f"dev/{app}") == list_configs(cli, f"dev/{app}")


def test_config_can_have_the_name_of_the_manifest(cli, empty, admin, app, tmp_path):
    admin.publish(f"dev/{app}/default/.config-center.json", b"{}")
    assert f"export dev/{app} instead" in cli("export", f"dev/{app}/default", tmp_path / "out", expect=1).stderr
    cli("export", f"dev/{app}", tmp_path / "out")
    empty("apply", tmp_path / "out", "--to", f"dev/{app}")
    assert list_configs(empty, f"dev/{app}") == list_configs(cli, f"dev/{app}")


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
    node_cli = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=log_in(node).token)
    rng = random.Random(1)
    for application in ("shop", "mail"):
        (tmp_path / "big" / application / "default").mkdir(parents=True)
        (tmp_path / "big" / application / "default" / "a.txt").write_text(
            "".join(rng.choices("abcdefghijklmnop", k=1_000_000))
        )
    rejected = node_cli("apply", tmp_path / "big", "--to", "dev", expect=1).stderr
    assert "server.max_body" in rejected and "--by-application" in rejected
    assert node_cli.json("list", "dev") == []
    assert len(node_cli.json("apply", tmp_path / "big", "--to", "dev", "--by-application")["published"]) == 2


def test_large_import_is_divided_into_several_requests(make_node, tmp_path):
    node = make_node(server_max_body="1MiB", server_max_content="1MiB")
    node_cli = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=log_in(node).token)
    rng = random.Random(1)
    directory = tmp_path / "shop" / "default"
    directory.mkdir(parents=True)
    for number in range(5):
        (directory / f"{number}.txt").write_text("".join(rng.choices("abcdefghijklmnop", k=900_000)))
    node_cli("publish", "dev/shop/default/old.txt", "--file", "-", input="old")
    rejected = node_cli("apply", tmp_path / "shop", "--to", "dev/shop", expect=1).stderr
    assert "server.max_body" in rejected and "--in-parts" in rejected
    outcome = node_cli.json("apply", tmp_path / "shop", "--to", "dev/shop", "--in-parts", "--prune", "--yes")
    assert {release["address"] for release in outcome["published"]} == {
        f"dev/shop/default/{number}.txt" for number in range(5)
    }
    assert outcome["deleted"] == ["dev/shop/default/old.txt"]
    assert len({release["revision"] for release in outcome["published"]}) > 1

    # Exports of any size can be imported.
    node_cli("export", "dev/shop", tmp_path / "out")
    for number in range(5):
        (tmp_path / "out" / "default" / f"{number}.txt").write_text("".join(rng.choices("abcdefghijklmnop", k=900_000)))
    assert len(node_cli.json("apply", tmp_path / "out", "--to", "dev/shop", "--in-parts")["published"]) == 5


def build_zip(path, files):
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
    for extra in ((), ("--dry-run",)):
        rejected = cli("apply", to, "--to", where, *extra, expect=1).stderr
        assert has_reason(rejected, "import_changed_since_export", count=2, total=3) and "(hotfix)" in rejected
        assert (
            "default/a.txt: anna published release 2" in rejected
            and "default/b.txt: anna published release 2" in rejected
        )
    assert cli("get", f"{where}/a.txt").stdout == "hers\n"
    cli("apply", to, "--to", where, "--force")
    assert cli("get", f"{where}/a.txt").stdout == "first\n"


def test_exported_directory_can_be_edited_and_imported_repeatedly(cli, node, admin, app, tmp_path):
    where, directory = f"dev/{app}/default", tmp_path / "out"
    cli("publish", f"{where}/a.txt", "--file", "-", input="0\n")
    cli("export", where, directory)
    for number in range(1, 4):
        (directory / "a.txt").write_text(f"{number}\n")
        (directory / f"new-{number}.txt").write_text("x\n")
        cli("apply", directory, "--to", where)
    as_anna(cli, node, admin, tmp_path)("publish", f"{where}/new-1.txt", "--file", "-", input="hers\n")
    (directory / "new-1.txt").write_text("mine\n")
    assert has_reason(cli("apply", directory, "--to", where, expect=1).stderr, "import_config_published", author="anna")


def test_names_all_invalid_files(cli, app, tmp_path):
    for name in ("a.json", "b.json", "c.json"):
        (tmp_path / name).write_text("{")
    rejected = cli("apply", tmp_path, "--to", f"dev/{app}/default", "--include", "*.json", expect=1).stderr
    assert all(f"default/{name}: " in rejected for name in ("a.json", "b.json", "c.json"))


def test_imports_zips_of_other_systems_and_products(cli, app, tmp_path):
    result = cli(
        "apply",
        build_zip(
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
    assert "created by an operating system: " in result.stderr and "Thumbs.db" in result.stderr
    assert [item["name"] for item in cli.json("list", f"dev/{app}")] == ["ガ.yaml"]

    result = cli(
        "apply",
        build_zip(
            tmp_path / "nacos.zip",
            {
                f"{app}/order-service": "pool: 5\n",
                ".metadata.yml": f"metadata:\n- {{dataId: order-service, group: {app}, type: yaml}}\n",
            },
        ),
        "--to",
        f"dev/{app}",
    )
    assert "export from Nacos" in result.stderr
    assert list_configs(cli, f"dev/{app}/default")[f"{app}/default/order-service"][0] == "yaml"

    cli(
        "apply",
        build_zip(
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
    result = cli("apply", tmp_path, "--to", f"dev/{app}/default", "--format", "chart.*=text")
    assert "[json-comment]" in result.stderr and "appsettings.json" in result.stderr
    assert {form for form, _ in list_configs(cli, f"dev/{app}").values()} == {"json", "text"}


def test_dry_run_shows_the_changes_of_an_import(cli, app, tmp_path):
    where = f"dev/{app}/default"
    cli("publish", f"{where}/a.txt", "--file", "-", input="old\n")
    (tmp_path / "a.txt").write_text("new\n")
    output = cli("apply", tmp_path, "--to", where, "--diff").stdout
    assert "-old\n+new\n" in output and "nothing was changed" in output
    cli("apply", tmp_path, "--to", where, "--draft")
    assert cli("get", f"{where}/a.txt").stdout == "old\n" and cli("draft", "show", f"{where}/a.txt").stdout == "new\n"


def test_deletes_configs_missing_from_the_directory_on_request(cli, app, tmp_path):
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


def test_keeps_configs_whose_files_are_links_to_other_directories(cli, app, tmp_path):
    where, directory = f"dev/{app}/default", tmp_path / "shop"
    names = ["a.txt", "common.txt", "conf.d/b.txt"]
    for name in [*names, "conf.d.old", "old.txt"]:
        cli("publish", f"{where}/{name}", "--file", "-", input="x\n")
    directory.mkdir()
    (directory / "a.txt").write_text("y\n")
    (directory / "common.txt").symlink_to("../common.txt")
    (directory / "conf.d").symlink_to(tmp_path)
    assert "common.txt, conf.d" in cli("apply", directory, "--to", where, "--prune", "--yes").stderr
    assert [item["name"] for item in cli.json("list", where)] == names


def test_export_does_not_overwrite_edited_files(cli, app, tmp_path):
    where, directory = f"dev/{app}/default", tmp_path / "out"
    cli("publish", f"{where}/a.txt", "--file", "-", input="1\n")
    cli("export", where, directory)
    cli("publish", f"{where}/a.txt", "--file", "-", input="2\n")
    cli("export", where, directory)
    assert (directory / "a.txt").read_text() == "2\n"
    (directory / "a.txt").write_text("mine\n")
    assert "a.txt" in cli("export", where, directory, expect=1).stderr
    assert (directory / "a.txt").read_text() == "mine\n"
    cli("export", where, directory, "--force")
    assert (directory / "a.txt").read_text() == "2\n"
