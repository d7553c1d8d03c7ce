"""The server's side of the protocol of client libraries. tests/conformance has the side of the libraries."""

import concurrent.futures

import pytest

from harness.accounts import make_key
from harness.changes import start_gray, stop
from harness.client import Client, config_path, log_in, releases_path
from harness.encryption import encrypt
from harness.node import wait_until

# An ambiguous publish is refused otherwise, but stored configs can be ambiguous.
EMERGENCY = {"X-Config-Emergency": "a test"}


class Program:
    def __init__(self, node, admin, app, name="shop-1"):
        self.access_key, self.app, self.name = make_key(admin, app), app, name
        self.client = Client(node, self.access_key["key"])

    def fetch(self, expect=200, cluster="default", **body):
        path = f"/v1/merged/dev/{self.app}/{cluster}"
        response = self.client.post(path, body, headers={"X-Config-Instance": self.name}, expect=expect)
        return response.json() if response.body else None


@pytest.fixture
def program(node, admin, app):
    return Program(node, admin, app)


@pytest.fixture
def publish(admin, app):
    return lambda name, content, **kwargs: admin.publish(f"dev/{app}/default/{name}", content, **kwargs)


def states(admin, app):
    return {
        config["address"].rsplit("/")[-1]: config["state"]
        for instance in admin.items("/v1/instances", prefix=f"dev/{app}/")
        for config in instance["configs"]
    }


def test_all_configs_with_keys_are_merged_whatever_their_names_are(program, publish):
    publish("ORDER.YAML", "size: 1\nlarge: 123456789012345678901234567890\nhosts: [a]\nhome: ${size}\n")
    publish("db/pool", '{"pool": {"max": 2.50}}', format="json")
    publish(".env", "DEBUG=true\n")
    publish("order-db.toml", "size = 2\n")
    publish("nginx.conf", "worker_processes 1;")
    expected = {"size": 2, "large": 123456789012345678901234567890, "hosts": ["a"], "pool": {"max": 2.5}, "DEBUG": True}
    assert program.fetch()["values"] == expected | {"home": "${size}"}
    publish("application.properties", "size=3\n", headers=EMERGENCY)
    assert program.fetch(resolve=True)["values"] == expected | {"size": 3, "home": 3}
    assert program.fetch(configs=["order-db.toml", "ORDER.YAML"])["values"]["size"] == 1


def test_decrypted_parts_are_marked_where_a_reader_could_resolve_them(admin, app, program, publish):
    odd, plain = (encrypt(admin, f"dev/{app}", value) for value in ("k9${x:y}T2", "hunter2"))
    publish("order.yaml", f"odd: {odd}\nplain: {plain}\nurl: db://é:{plain}@${{HOST}}\nother: ${{HOST}}\n")
    assert program.fetch()["decrypted"] == {"/odd": [[0, 10]], "/url": [[8, 15]]}


def test_profiles_and_clusters_select_variants(admin, app, program, publish):
    publish("order.yaml", "a: base\nb: base\n")
    publish("order-eu.json", '{"a": "eu"}', headers=EMERGENCY)
    publish("order-us.yaml", "c: us\n")
    assert program.fetch(profiles=["eu"])["values"] == {"a": "eu", "b": "base"}
    admin.publish(f"dev/{app}/north/order.yaml", "a: north\n")
    assert program.fetch(cluster="north", configs=["order.yaml"])["values"] == {"a": "north"}


def test_shared_application_is_below_each_own_config(make_node):
    node = make_node()
    admin = log_in(node)
    admin.publish("dev/application/default/application.yaml", "a: shared\nb: shared\n")
    admin.publish("dev/application/default/other.yaml", "c: shared\n")
    program = Program(node, admin, "shop")
    assert program.fetch(expect=404)["error"]["reason"] == "snapshot_without_configs"
    admin.publish("dev/shop/default/order.yaml", "a: own\n")
    first = program.fetch()
    assert first["values"] == {"a": "own", "b": "shared"}
    admin.publish("dev/application/default/application.yaml", "b: new\n")
    assert program.fetch(after=first["cursor"], wait="1m")["values"]["b"] == "new"


def test_mistyped_name_is_refused(program, publish):
    publish("order.yaml", "a: 1\n")
    assert program.fetch(expect=404, configs=["order"])["error"]["reason"] == "snapshot_missing_config"
    program.app = "another"
    program.fetch(expect=403)


def test_wait_ends_only_with_a_change_of_the_snapshot(node, admin, app, program, publish):
    publish("a.yaml", "a: 1\n")
    publish("b.yaml", "b: 1\n")
    first = program.fetch()
    assert program.fetch(expect=204, after=first["cursor"], wait="10ms") is None
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(program.fetch, after=first["cursor"], applied=first["cursor"], wait="1m")
        wait_until(lambda: states(admin, app) == {"a.yaml": "applied", "b.yaml": "applied"}, "the program waits")
        publish("nginx.conf", "not for the program")
        admin.delete(config_path(f"dev/{app}/default/b.yaml"), expect=200)
        second = waiting.result()
    assert second["values"] == {"a": 1}
    assert second["revision"] > first["revision"], "a node without the deletion must know that it is behind"
    assert "nginx.conf" not in states(admin, app)


def test_snapshot_never_has_half_of_a_commit(admin, app, program):
    filler = "".join(f"key{number}: {number}\n" for number in range(3000))  # parsed by a worker

    def commit(number):
        configs = [
            {"address": f"dev/{app}/default/{name}.yaml", "content": f"{filler}{name}: {number}"} for name in "ab"
        ]
        admin.post("/v1/configs", {"configs": configs}, expect=200)

    commit(0)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        publishing = pool.submit(lambda: [commit(number) for number in range(1, 40)])
        while not publishing.done():
            values = program.fetch()["values"]
            assert values["a"] == values["b"]
        publishing.result()


def test_refusal_is_about_the_configs_that_have_changed(admin, app, program, publish):
    publish("a.yaml", "a: 1\n")
    publish("b.yaml", "b: 1\n")
    good = program.fetch()["cursor"]
    publish("b.yaml", "b: 0\n")
    bad = program.fetch(after=good, applied=good, wait="1m")["cursor"]
    assert states(admin, app)["b.yaml"] != "applied", "the report was about the content before"
    program.fetch(expect=204, after=bad, applied=good, refusal="b must be positive", wait="10ms")
    assert states(admin, app) == {"a.yaml": "applied", "b.yaml": "refused"}
    [instance] = admin.items("/v1/instances", address=f"dev/{app}/default/b.yaml")
    assert (instance["release"], instance["refusal"]["reason"]) == (1, "b must be positive")


def test_older_release_that_a_deletion_uncovers_is_not_applied_yet(admin, app, program, publish):
    publish("a.yaml", "a: default\n")
    admin.publish(f"dev/{app}/north/a.yaml", "a: north\n")
    good = program.fetch(cluster="north")["cursor"]
    admin.delete(config_path(f"dev/{app}/north/a.yaml"), expect=200)
    bad = program.fetch(cluster="north", after=good, applied=good, wait="1m")["cursor"]
    [instance] = admin.items("/v1/instances", address=f"dev/{app}/default/a.yaml")
    assert instance["state"] != "applied"
    program.fetch(cluster="north", after=bad, applied=good, refusal="a is wrong")
    assert [item["state"] for item in admin.items("/v1/instances", address=f"dev/{app}/default/a.yaml")] == ["refused"]


def test_refused_deletion_shows_at_the_deleted_config(admin, app, program, publish):
    publish("a.yaml", "a: 1\n")
    publish("b.yaml", "b: 1\n")
    good = program.fetch()["cursor"]
    admin.delete(config_path(f"dev/{app}/default/b.yaml"), expect=200)
    bad = program.fetch(after=good, applied=good, wait="1m")["cursor"]
    program.fetch(after=bad, applied=good, refusal="b is missing")
    assert states(admin, app) == {"a.yaml": "applied", "b.yaml": "refused"}


def test_program_that_is_stuck_does_not_blame_a_later_shared_config(make_node):
    node = make_node()
    admin = log_in(node)
    admin.publish("dev/application/default/application.yaml", "shared: 1\n")
    admin.publish("dev/shop/default/a.yaml", "a: 1\n")
    program = Program(node, admin, "shop")
    good = program.fetch()["cursor"]
    admin.publish("dev/shop/default/a.yaml", "a: 0\n")
    admin.publish("dev/application/default/application.yaml", "shared: 2\n")
    bad = program.fetch(after=good, applied=good, wait="1m")["cursor"]
    program.fetch(after=bad, applied=good, refusal="a must be positive")
    assert states(admin, "shop") == {"a.yaml": "refused"}
    assert states(admin, "application")["application.yaml"] not in ("refused", "applied")


def test_program_is_an_instance_of_a_config_without_keys_yet(admin, app, program, publish):
    publish("flags.yaml", "# none yet\n")
    first = program.fetch()
    program.fetch(after=first["cursor"], applied=first["cursor"])
    assert first["values"] == {} and states(admin, app) == {"flags.yaml": "applied"}


def test_env_files_follow_the_rules_of_names_and_have_no_placeholders(program, publish):
    publish("application.env", "DB=main\nPASSWORD='a${b:c}d'\n")
    publish("application-prod.env", "DB=prod\n")
    publish("z.yaml", "DB: other\nurl: x/${PASSWORD}\n")
    assert program.fetch(resolve=True)["values"] == {"DB": "main", "PASSWORD": "a${b:c}d", "url": "x/a${b:c}d"}
    assert program.fetch(profiles=["prod"])["values"]["DB"] == "prod"


@pytest.mark.parametrize("unknown", ["damaged", "{high}.0.{timeline}", "{revision}.{digest}.other"])
def test_cursor_of_another_history_gets_the_snapshot_and_reports_nothing(admin, app, program, publish, unknown):
    publish("a.yaml", "a: 1\n")
    revision, digest, timeline = program.fetch()["cursor"].split(".")
    cursor = unknown.format(high=10**9, revision=revision, digest=digest, timeline=timeline)
    assert program.fetch(after=cursor, applied=cursor, wait="1m")["values"] == {"a": 1}
    assert states(admin, app)["a.yaml"] != "applied"


def test_gray_release_wakes_only_its_instance(node, admin, app, program, publish):
    publish("a.yaml", "a: 1\n")
    other, first = Program(node, admin, app, "shop-2"), program.fetch()["cursor"]
    change = start_gray(admin, f"dev/{app}/default/a.yaml", "a: 2\n", members=["shop-1"])
    gray = program.fetch(after=first, wait="1m")
    assert gray["values"] == {"a": 2}
    other.fetch(expect=204, after=first, wait="10ms")
    stop(admin, change)
    assert program.fetch(after=gray["cursor"], wait="1m")["values"] == {"a": 1}


def test_a_change_that_renames_a_config_arrives_and_leaves_as_a_whole(node, admin, app, program, publish):
    publish("a.yaml", "a: 1\n")
    publish("old.yaml", "old: 1\n")
    other, first = Program(node, admin, app, "shop-2"), program.fetch()
    edits = [
        {"address": f"dev/{app}/default/old.yaml", "remove": True},
        {"address": f"dev/{app}/default/new.yaml", "content": "new: 1\n"},
    ]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(program.fetch, after=first["cursor"], applied=first["cursor"], wait="1m")
        change = admin.post("/v1/changes", {"edits": edits, "targeting": {"members": ["shop-1"]}}, expect=201).json()
        renamed = waiting.result()
    assert renamed["values"] == {"a": 1, "new": 1}
    assert other.fetch() == first
    other.fetch(expect=204, after=first["cursor"], wait="10ms")
    restored = program.fetch(after=renamed["cursor"], applied=first["cursor"], refusal="unusable", wait="1m")
    stop = admin.get(f"/v1/changes/{change['number']}", expect=200).json()["stop"]
    assert (stop["config"], stop["text"]) == (f"dev/{app}/default/new.yaml", "unusable")
    assert (restored["values"], restored["sources"]) == (first["values"], first["sources"])


def test_remembered_list_of_configs_follows_changes_and_is_right_for_each_instance(node, admin, app, program, publish):
    def both_values():
        return [instance.fetch()["values"] for instance in (program, other)]

    other = Program(node, admin, app, "shop-2")
    publish("a.yaml", "a: 1\n")
    assert both_values() == [{"a": 1}] * 2
    publish("b.yaml", "b: 1\n")
    assert both_values() == [{"a": 1, "b": 1}] * 2
    start_gray(admin, f"dev/{app}/default/b.yaml", "b: 2\n", members=["shop-1"])
    assert both_values() == [{"a": 1, "b": 2}, {"a": 1, "b": 1}]
    assert program.fetch()["revision"] > other.fetch()["revision"]
    admin.delete(config_path(f"dev/{app}/default/a.yaml"), expect=200)
    assert both_values() == [{"b": 2}, {"b": 1}]


def test_secret_is_for_programs_and_not_for_caches(make_user, app, program, publish):
    publish("db.yaml", "password: swordfish\n", secret="true")
    path = f"/v1/merged/dev/{app}/default"
    response = program.client.post(path, {}, headers={"Accept-Encoding": "gzip"}, expect=200)
    assert response.json()["secret"] and "no-store" in response.headers["Cache-Control"]
    assert "Content-Encoding" not in response.headers
    viewer = make_user("viewer")
    viewer.post(path, {}, expect=403)
    viewer.post(path, {"after": response.json()["cursor"], "wait": "10ms"}, expect=403)


def test_revocation_ends_the_wait(admin, app, program, publish):
    publish("a.yaml", "a: 1\n")
    cursor = program.fetch()["cursor"]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(program.fetch, expect=401, after=cursor, applied=cursor, wait="5m")
        wait_until(lambda: states(admin, app) == {"a.yaml": "applied"}, "the program waits")
        admin.delete(f"/v1/keys/{program.access_key['id']}", expect=(200, 204))
        waiting.result()


def test_stopping_node_sends_a_waiting_program_to_another_node(make_node):
    """After a 204, the program would ask the same node again."""
    node = make_node()
    admin = log_in(node)
    admin.publish("dev/shop/default/a.yaml", "a: 1\n")
    program = Program(node, admin, "shop")
    cursor = program.fetch()["cursor"]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(program.fetch, expect=503, after=cursor, applied=cursor, wait="5m")
        wait_until(lambda: states(admin, "shop") == {"a.yaml": "applied"}, "the program waits")
        node.stop()
        assert waiting.result()["error"]["reason"] == "node_stopping_use_another"


@pytest.mark.parametrize(
    "base, overlay, other",
    [
        ("config.yaml", "config.dev.yaml", "config.prod.yaml"),
        ("appsettings.json", "appsettings.Development.json", "appsettings.Production.json"),
        ("default.json", "development.json", "production.json"),
        (".env", ".env.development", ".env.production"),
    ],
)
def test_libraries_agent_and_people_get_one_merge_order(cli, app, program, publish, base, overlay, other):
    for name, value in {base: "base", overlay: "overlay", other: "other"}.items():
        publish(name, f"DB={value}\n" if ".env" in name else f'{{"DB": "{value}"}}')
    publish("application.yaml", "port: 80\n")
    for profiles, expected, left_out in [([], "overlay", other), (["prod"], "other", overlay)]:
        option = ["--profiles", *profiles] if profiles else []
        assert program.fetch(profiles=profiles)["values"] == {"DB": expected, "port": 80}
        merged = cli("get", f"dev/{app}", "--merged", *option)
        assert sorted(merged.stdout.split()) == [f"DB={expected}", "port=80"]
        assert f"left out: {left_out}" in merged.stderr
        assert f"DB = {expected}" in cli("explain", f"dev/{app}", "DB", *option).stdout
        option = ["--profile", *profiles] if profiles else []
        ran = cli("run", "--no-copy", "--from", f"dev/{app}/default/", *option, "--", "printenv", "DB")
        assert ran.stdout == f"{expected}\n"
    assert program.fetch(configs=[base])["values"] == {"DB": "base"}
    assert "DB = base" in cli("explain", f"dev/{app}", "DB", "--configs", base).stdout


def test_imported_config_ranks_where_spring_puts_it(program, publish):
    publish("application.yaml", "pool: 1\nspring.config.import: db.yaml\n")
    publish("db.yaml", "pool: 2\n")
    assert program.fetch()["values"]["pool"] == 2


def test_a_rollback_from_before_a_restart_is_marked(make_node):
    node = make_node()
    admin, address = log_in(node), "dev/shop/default/order.yaml"
    admin.publish(address, "timeuot: 1\n")
    admin.publish(address, "timeout: 1\n")
    program = Program(node, admin, "shop")
    before = program.fetch()["cursor"]
    admin.post(releases_path(address), query={"rollback": 1}, expect=200)
    restored = program.fetch()["cursor"]
    admin.publish(address, "timeuot: 1\nsize: 2\n")
    node.restart()
    assert program.fetch(applied=before)["rollback"]
    assert "rollback" not in program.fetch(applied=restored)


def test_env_file_stored_as_text_is_named_as_left_out(cli, app, publish):
    publish("order.yaml", "a: 1\n")
    publish(".env", "DB=x\n", format="text")
    assert "left out: .env" in cli("get", f"dev/{app}", "--merged").stderr
    assert "Left out:  .env" in cli("explain", f"dev/{app}", "DB", expect=1).stdout


@pytest.mark.parametrize("later", ["order.yaml", "other.yaml"])
@pytest.mark.parametrize("undoing", ["rollback", "stop"])
def test_a_rollback_is_marked_even_if_the_program_sees_only_a_later_publish(
    node, admin, app, program, publish, undoing, later
):
    address = f"dev/{app}/default/order.yaml"
    publish("order.yaml", "timeuot: 1\n")
    bystander = Program(node, admin, app, "shop-2")
    if undoing == "stop":
        gray = start_gray(admin, address, "timeout: 1\n", members=[program.name])
    else:
        publish("order.yaml", "timeout: 1\n")
    applied, untouched = program.fetch(), bystander.fetch()["cursor"]
    assert applied["values"] == {"timeout": 1}
    if undoing == "stop":
        stop(admin, gray)
    else:
        admin.post(releases_path(address), query={"rollback": 1}, expect=(200, 201))
    publish(later, "timeuot: 1\nsize: 2\n")

    snapshot = program.fetch(applied=applied["cursor"])
    assert snapshot["rollback"] and snapshot["values"] == {"timeuot": 1, "size": 2}
    assert bystander.fetch(applied=untouched).get("rollback", False) == (undoing == "rollback")
    assert "rollback" not in program.fetch()
    publish(later, "timeuot: 1\nsize: 3\n")
    assert "rollback" not in program.fetch(applied=snapshot["cursor"])
