"""Which configs a program gets: docs/reference/merging.md."""

import json

import pytest

from harness.accounts import make_key
from harness.client import Client, config_path, draft_path

DECLARATION = "merge-order.yaml"


class Shop:
    def __init__(self, node, admin, cli, app, directory):
        self.admin, self.cli, self.directory = admin, cli, directory
        self.scope = f"prod/{app}/default"
        self.program = Client(node, make_key(admin, app, environment="prod")["key"], validate=False)

    def publish(self, name, content, **options):
        return self.admin.publish(f"{self.scope}/{name}", content, **options)

    def apply(self, files, *arguments, expect=0):
        for name, content in files.items():
            (self.directory / name).parent.mkdir(parents=True, exist_ok=True)
            (self.directory / name).write_bytes(content if isinstance(content, bytes) else content.encode())
        return self.cli("apply", self.directory, "--to", self.scope, "--hidden", "--yes", *arguments, expect=expect)

    def values(self):
        return self.program.post(f"/v1/merged/{self.scope}", {}, expect=200).json()["values"]


@pytest.fixture
def shop(node, admin, cli, app, tmp_path):
    return Shop(node, admin, cli, app, tmp_path / "shop")


def test_apply_leaves_variants_out_and_its_proposal_changes_no_value(shop):
    files = {"appsettings.json": '{"Db": "local"}', "appsettings.Docker.json": '{"Db": "compose", "Debug": true}'}
    said = shop.apply(files | {"appsettings.Production.json": '{\n  // moved\n  "db": "db-1",\n}'}).stderr
    assert shop.values() == {"Db": "db-1"} and "[json-comment]" in said
    proposal = said[said.index("merge: [") :].splitlines()[0]
    assert "To declare it" not in shop.apply({DECLARATION: proposal}).stderr
    assert shop.values() == {"Db": "db-1"}
    shop.apply({DECLARATION: proposal + "\nprofiles: {prod: [Docker]}\n"})
    assert shop.values() == {"Db": "compose", "Debug": True}


def test_every_view_has_the_value_of_the_overlay(shop, cli):
    shop.apply(
        {
            "application.yaml": "max_items: 5\ndb:\n  host: db-1\n",
            "application-prod.yaml": "db:\n  # host: db-2\n",
            ".env.production": "MAX_ITEMS=50\nURL=postgres://${NOT_DEFINED}/shop\n",
        }
    )
    expected = {"max_items": 50, "db": {"host": "db-1"}, "MAX_ITEMS": 50, "URL": "postgres://${NOT_DEFINED}/shop"}
    assert shop.values() == expected == json.loads(cli("get", shop.scope, "--merged", "--as", "json").stdout)
    variables = cli("run", "--from", f"{shop.scope}/", "--", "env").stdout.splitlines()
    assert {"MAX_ITEMS=50", "DB_HOST=db-1", f"URL={expected['URL']}"} <= set(variables)
    explained = shop.admin.get(f"/v1/explain/{shop.scope}", query={"key": "max_items"}, expect=200).json()
    assert (explained["source"]["config"], explained["source"]["value"]) == (f"{shop.scope}/.env.production", "50")
    assert [source["value"] for source in explained["overridden"]] == ["5"]


def test_the_first_directory_of_an_application_must_not_leave_a_value_to_the_alphabet(shop):
    assert "docker.yaml would override" in shop.apply({"config.yaml": "a: 1", "docker.yaml": "a: 2"}, expect=1).stderr
    assert "docker.yaml is not merged" in shop.apply({DECLARATION: "merge: [config.yaml]"}).stderr
    assert "config.yaml is no longer merged" in shop.apply({DECLARATION: "merge: [config.yml]"}).stderr


def test_a_directory_with_one_file_for_each_service_needs_no_declaration(shop):
    said = shop.apply({"application.yml": "port: 80", "order.yml": "port: 81", "user.yml": "port: 82"}).stderr
    assert "[edit-ambiguous]" in said


def test_set_keeps_the_comments_of_json(shop, admin, cli):
    shop.publish("a.json", '{\n  "a": 1, // one\n  // "old": 0,\n  "b": 2, // two\n  "c": 3 // three\n}\n')
    cli("set", f"{shop.scope}/a.json", "--unset", "a", "--unset", "c", "--yes")
    cli("set", f"{shop.scope}/a.json", "d = 4", "--add", "--yes")
    assert admin.read(f"{shop.scope}/a.json").text == '{\n  // "old": 0,\n  "b": 2, // two\n  "d": 4\n}\n'


def test_a_name_that_may_be_another_environment_is_refused_before_any_program_runs(shop):
    files = {"config.yaml": "db: live\n", "config-loadtest.yaml": "db: fake\n"}
    said = shop.apply(files, expect=1).stderr
    assert "config-loadtest.yaml" in said
    shop.apply({DECLARATION: said[said.index("merge: [") :].splitlines()[0]})
    assert shop.values() == {"db": "live"}


@pytest.mark.parametrize(
    "name, content", [("redis.yaml", "host: redis\n"), ("mysql-eu.yaml", "zone: eu\n"), ("default.yaml", "a: 1\n")]
)
def test_where_programs_merge_a_publish_must_not_leave_anything_to_the_names(shop, name, content):
    shop.publish("mysql.yaml", "host: mysql\n")
    assert shop.values() == {"host": "mysql"}
    error = shop.publish(name, content, expect=400)["error"]
    assert error["reason"] == "merge_ambiguous" and shop.values() == {"host": "mysql"}
    shop.publish(DECLARATION, f"merge: [{name}, mysql.yaml]\n")
    shop.publish(name, content)
    assert shop.values()["host"] == "mysql" and len(shop.values()) == 1 + (name != "redis.yaml")


def test_a_new_key_is_checked_among_many_configs(shop):
    edits = [{"address": f"{shop.scope}/c{number}x.yaml", "content": f"k{number}: 1\n"} for number in range(250)]
    shop.admin.post("/v1/configs", {"configs": edits}, expect=200)
    shop.values()
    assert shop.publish("c1x.yaml", "k1: 1\nk2: other\n", expect=400)["error"]["reason"] == "merge_ambiguous"
    shop.publish("c1x.yaml", "k1: 1\nnew: 1\n")


def test_a_changed_value_is_checked_among_many_clusters(shop):
    clusters = [shop.scope.replace("default", f"c{number}") for number in range(250)]
    edits = [{"address": f"{cluster}/own.yaml", "content": "own: 1\n"} for cluster in clusters]
    shop.admin.post("/v1/configs", {"configs": edits}, expect=200)
    shop.publish("mysql.yaml", "host: a\n")
    shop.publish("redis.yaml", "host: a\n")
    shop.values()
    assert shop.publish("mysql.yaml", "host: b\n", expect=400)["error"]["reason"] == "merge_ambiguous"


@pytest.mark.parametrize("secret_first", [False, True])
def test_a_secret_must_not_lose_a_key_to_the_alphabet(shop, secret_first):
    plain = {"name": "application.yaml", "content": "dbword: changeme\n"}
    secret = {"name": "secrets.yaml", "content": "dbword: k9T2\n", "secret": "true"}
    first, second = (secret, plain) if secret_first else (plain, secret)
    shop.publish("other.yaml", "a: 1\n")
    shop.values()
    shop.publish(**first)
    error = shop.publish(**second, expect=400)["error"]
    assert error["reason"] == "merge_ambiguous"
    assert "dbword" not in json.dumps(error) and "k9T2" not in json.dumps(error)
    shop.publish(DECLARATION, error["values"]["declaration"])
    shop.publish(**second)
    assert shop.admin.post(f"/v1/merged/{shop.scope}", {}, expect=200).json()["values"] == {"a": 1, "dbword": "k9T2"}


def test_a_password_can_be_changed_in_a_merge_that_was_ambiguous_before(shop, make_user):
    shop.publish("application.yaml", "word: changeme\n")
    shop.values()
    shop.publish("application.yaml", "word: changeme\nb: 1\n")
    shop.publish("secrets.yaml", "word: one\n", secret="true", headers={"X-Config-Emergency": "as it was"})
    shop.publish("secrets.yaml", "word: two\nmore: 1\n")
    make_user("publisher").publish(f"{shop.scope}/secrets.yaml", "word: three\n", force="true")


def test_a_publisher_neither_overrides_nor_guesses_a_secret_that_it_may_not_see(shop, make_user):
    shop.publish("other.yaml", "a: 1\n")
    shop.values()
    shop.publish("secrets.yaml", "word: one\n", secret="true")
    address, publisher = f"{shop.scope}/probe.yaml", make_user("publisher")
    right, wrong = (publisher.publish(address, f"word: {guess}\n", expect=400)["error"] for guess in ("one", "two"))
    assert right["reason"] == "merge_ambiguous" and right["message"] == wrong["message"]
    checked = make_user("developer").post("/v1/check", {"address": address, "content": "word: x\n"}, expect=200)
    assert "secrets.yaml" not in checked.text


def test_a_secret_may_share_a_value_until_that_changes(shop):
    shop.publish("mysql.yaml", "host: a\n")
    shop.values()
    shop.publish("secrets.yaml", "host: a\nword: one\n", secret="true")
    assert shop.publish("mysql.yaml", "host: b\n", expect=400)["error"]["reason"] == "merge_ambiguous"
    assert shop.publish("secrets.yaml", "host: b\nword: one\n", expect=400)["error"]["reason"] == "merge_ambiguous"


def test_the_draft_of_a_secret_is_checked_whoever_publishes_it(shop, make_user):
    shop.publish("application.yaml", "word: changeme\n")
    shop.values()
    shop.publish("secrets.yaml", "a: 1\n", secret="true")
    address = f"{shop.scope}/secrets.yaml"
    shop.admin.put(draft_path(address), "a: 1\nword: one\n", expect=(200, 201))
    refusal = make_user("publisher").put(config_path(address), query={"from": "draft"}, expect=400)
    assert refusal.json()["error"]["reason"] == "merge_ambiguous"


def test_the_import_of_a_secret_must_exist_and_is_not_quoted(shop):
    shop.publish("other.yaml", "a: 1\n")
    shop.values()
    error = shop.publish("application.yaml", "spring.config.import: vault7.yaml\n", secret="true", expect=400)["error"]
    assert error["reason"] == "merge_secret_import_missing" and "vault7" not in json.dumps(error)


def test_where_programs_merge_a_required_import_must_exist(shop, app):
    def importing(location):
        return f"a: 1\nspring.config.import: {location}\n"

    [warning] = shop.publish("application.yaml", importing("first.yaml"))["warnings"]
    assert warning["code"] == "edit-missing-import"
    shop.values()
    shop.publish("application.yaml", importing("first.yaml") + "b: 2\n")
    for location in "db/pol.yaml", "[optional:x.yaml, db/pol.yaml]":
        error = shop.publish("application.yaml", importing(location), expect=400)["error"]
        assert (error["reason"], error["values"]["missing"]) == ("merge_import_missing", "db/pol.yaml")
    for location in "optional:db/pol.yaml", "classpath:more.yaml", "${name}.yaml":
        shop.publish("application.yaml", importing(location))
    shop.publish("application-local.yaml", importing("laptop.yaml"))
    contents = {
        f"{shop.scope}/application.yaml": importing(f"db/pool.yaml,{app}.yaml"),
        f"{shop.scope}/db/pool.yaml": "pool: 5\n",
        f"prod/application/default/{app}.yaml": "shared: 1\n",
    }
    edits = [{"address": address, "content": content} for address, content in contents.items()]
    shop.admin.post("/v1/configs", {"configs": edits}, expect=200)
    assert shop.values()["pool"] == 5


def test_an_emergency_is_not_refused_and_what_it_leaves_can_still_be_edited(shop):
    shop.publish("mysql.yaml", "host: mysql\n")
    shop.values()
    shop.publish("redis.yaml", "host: redis\n", headers={"X-Config-Emergency": "a test"})
    shop.publish("redis.yaml", "host: redis-2\n")
    assert shop.values() == {"host": "redis-2"}


def test_clients_of_single_configs_notice_nothing(shop):
    shop.publish("order.yaml", "port: 1\n")
    shop.program.get(config_path(f"{shop.scope}/order.yaml"), expect=200)
    for name in ("order-service.yaml", "user.yaml"):
        codes = {warning["code"] for warning in shop.publish(name, f"port: {len(name)}\n").get("warnings", [])}
        assert "edit-ambiguous" not in codes


@pytest.mark.parametrize(
    "content", ["merge: []", "merges: [a.yaml]", "merge:\n- {profile}.json", "profiles: {prod: ['a b']}"]
)
def test_a_declaration_that_says_something_else_is_refused(shop, content):
    shop.publish(DECLARATION, content, expect=400)
    assert DECLARATION in shop.publish("merge-order.yml", "merge: [a.yaml]", expect=400)["error"]["message"]


def test_a_secret_that_the_declaration_leaves_out_locks_nobody_out(shop, make_user):
    shop.publish("a.yaml", "a: 1\n")
    shop.publish("b.yaml", "b: 1\n", secret="true")
    shop.publish(DECLARATION, "merge: [a.yaml]\n")
    assert make_user("viewer").post(f"/v1/merged/{shop.scope}", {}, expect=200).json()["values"] == {"a": 1}


def test_a_thousand_configs_are_merged_and_one_more_is_refused(shop):
    for batch in range(3):
        addresses = [f"{shop.scope}/c{batch}x{number}.yaml" for number in range(1000)]
        edits = [{"address": address, "content": f"k{number}: {batch}\n"} for number, address in enumerate(addresses)]
        shop.admin.post("/v1/configs", {"configs": edits}, expect=200)
        if batch < 2:
            shop.admin.post(
                "/v1/configs", {"configs": [{"address": each, "delete": True} for each in addresses]}, expect=200
            )
    snapshot = shop.program.post(f"/v1/merged/{shop.scope}", {}, expect=200).json()
    assert snapshot["values"] == {f"k{number}": 2 for number in range(1000)}
    report = {"after": snapshot["cursor"], "applied": snapshot["cursor"], "wait": "1ms"}
    shop.program.post(f"/v1/merged/{shop.scope}", report, expect=204)
    assert shop.publish("more.yaml", "more: 1\n", expect=(413, 429))["error"]["reason"] == "merge_too_large"


def test_json_that_was_stored_as_text_is_merged_after_the_next_apply(shop):
    shop.publish("appsettings.json", '{"a": 1} // one', format="text")
    shop.apply({"appsettings.json": '{"a": 2} // two'})
    assert shop.values() == {"a": 2}


@pytest.mark.parametrize("encoding", ["utf-16", "utf-32", "utf-8-sig"])
def test_a_byte_order_mark_decides_the_encoding(shop, cli, tmp_path, encoding):
    (tmp_path / "b.env").write_bytes("B=北\r\n".encode(encoding))
    shop.apply({"a.env": "A=é\r\n".encode(encoding)})
    cli("publish", f"{shop.scope}/b.env", "--file", tmp_path / "b.env", "--encoding", "GBK")
    shop.publish("c.env", "C=ü\r\n".encode(encoding))
    assert shop.values() == {"A": "é", "B": "北", "C": "ü"}


def test_other_encodings_must_be_named(shop):
    files = {"a.properties": "a=Café\n".encode("latin-1"), "b.yaml": "b: 北京\n".encode("gbk"), "c.yaml": "c: é\n"}
    assert "--encoding" in shop.apply(files, expect=1).stderr
    assert "garble" in shop.apply({}, "--encoding", "ISO-8859-1", expect=1).stderr
    shop.apply({}, "--encoding", "*.properties=ISO-8859-1", "--encoding", "b.yaml=GBK")
    shop.publish("d.yaml", "d: €\n".encode("cp1252"), headers={"Content-Type": "text/yaml; charset=windows-1252"})
    assert shop.values() == {"a": "Café", "b": "北京", "c": "é", "d": "€"}


@pytest.mark.parametrize(
    "name, content, cause",
    [
        ("store.p12", b"\x30\x82\x00\xff", "binary"),
        ("a.properties", b"a=1\n" + "b=2".encode("utf-16-le"), "U+0000"),
        (".env", "PORT\N{NO-BREAK SPACE}=1\n".encode(), "U+00A0"),
    ],
)
def test_what_nobody_can_see_is_named(shop, name, content, cause):
    assert cause in shop.publish(name, content, expect=400)["error"]["message"]


@pytest.mark.parametrize(
    "name, content, code",
    [
        ("a.yaml", "server:\n  port:8080\n", "yaml-no-mapping"),
        (".env", 'DIR="C:\\temp"\n', "path-escape"),
        ("a.json", '{"dir": "C:\\temp"}', "path-escape"),
        ("a.properties", "Shop:Batch=100\nShop:Folder=orders\n", "properties-duplicate-key"),
        (".env", "A=1\nA=2\n", "env-duplicate-key"),
        (".env", "A=`room #4`\n", "env-backticks"),
        ("a.yaml", "port\N{ZERO WIDTH SPACE}: 1\n", "invisible-character"),
    ],
)
def test_slips_get_a_warning(shop, name, content, code):
    assert code in [warning["code"] for warning in shop.publish(name, content)["warnings"]]


def test_spring_finds_an_extension_in_capitals(shop, app):
    shop.publish("application.YML", "db: db-1\n")
    assert "db-1" in shop.program.get(f"/spring/prod/{app}/default", expect=200).text


def test_diff_shows_quotes_that_end_a_reference(shop, admin, cli, app):
    shop.publish(".env", 'HOST=db\nTARGET="${HOST}/a"\n')
    admin.publish(f"prod/{app}/north/.env", "HOST=db\nTARGET='${HOST}/a'\n")
    assert "'${HOST}/a'" in cli("diff", shop.scope, f"prod/{app}/north").stdout


@pytest.mark.parametrize("pattern, longest", [(r"^[\p{L}\p{N} _-]{1,255}$", 255), (r"^\p{L}.{0,2047}$", 2048)])
def test_a_pattern_of_a_schema_can_count_far(cli, tmp_path, pattern, longest):
    (tmp_path / "schema.json").write_text(json.dumps({"properties": {"name": {"pattern": pattern}}}))
    for length, status in ((0, 1), (1, 0), (longest, 0), (longest + 1, 1)):
        (tmp_path / "a.json").write_text(json.dumps({"name": "北" * length}))
        cli("lint", "--schema", tmp_path / "schema.json", tmp_path / "a.json", expect=status)


@pytest.mark.parametrize("pattern", ["{profile}-config.yaml", "{profile}.db.json", "conf/{profile}_shop.yml"])
def test_a_name_can_begin_with_its_stage(shop, pattern):
    contents = {"dev": '{"x": "dev", "debug": true}', "prod": '{"x": "prod"}', "pre-prod": '{"x": "pre"}'}
    files = {pattern.format(profile=stage): text for stage, text in (contents | {"test": '{"x": "test"}'}).items()}
    said = shop.apply(files).stderr
    assert shop.values() == {"x": "prod"}
    assert f'merge: ["{pattern}"]' in said


def test_the_preview_of_a_declaration_names_the_keys_that_get_another_value(shop, cli, tmp_path):
    shop.apply({"config.yaml": "db: base\nsame: 1", "config.prod.yaml": "db: prod\nsame: 1", "config.qa.yaml": "x: 1"})
    (tmp_path / "order").write_text('merge: [config.qa.yaml, "config.{profile}.yaml", config.yaml]')
    said = cli("publish", f"{shop.scope}/{DECLARATION}", "--file", tmp_path / "order", "--dry-run").stderr
    assert '"db" now comes from config.yaml instead of config.prod.yaml' in said and '"same"' not in said
    assert "config.qa.yaml is now merged" in said


def test_another_spelling_of_a_key_is_the_same_key_in_warnings_and_lists(shop):
    shop.apply({"appsettings.json": '{"Db": "local"}', "appsettings.Production.json": '{"db": "db-1"}'})
    assert [warning["code"] for warning in shop.publish("appsettings.json", '{"Db": "x"}')["warnings"]] == [
        "edit-hidden-key"
    ]
    [row] = shop.admin.get(f"/v1/explain/{shop.scope}", expect=200).json()["keys"]
    assert (row["key"], row["own"]["value"]) == ("Db", "db-1")


def test_run_takes_no_value_of_a_cluster_that_it_does_not_name(shop, admin, cli, app):
    shop.publish("db.yaml", "host: main\n")
    admin.publish(f"prod/{app}/eu/db.yaml", "host: eu\n")
    result = cli("run", "--from", f"prod/{app}/", "--", "printenv", "HOST")
    assert result.stdout == "main\n" and f"prod/{app}/eu/ is left out" in result.stderr


def test_apply_says_where_a_file_without_a_cluster_belongs(admin, cli, app, tmp_path):
    file = tmp_path / "dev" / app / "a.yaml"
    file.parent.mkdir(parents=True)
    file.write_text("a: 1\n")
    assert '"default"' in cli("apply", tmp_path / "dev", "--yes", expect=1).stderr
    (file.parent / "default").mkdir()
    file.rename(file.parent / "default/a.yaml")
    cli("apply", tmp_path / "dev", "--yes")
    assert admin.read(f"dev/{app}/default/a.yaml").text == "a: 1\n"
