"""What keeps a large, old installation quick: the index, work in parts, and the end of what only grows."""

import json
import signal

import pytest

from harness.accounts import make_key
from harness.changes import change_path, open_change, review
from harness.client import Client, config_path, log_in, releases_path
from harness.command import Command
from harness.errors import has_reason
from harness.node import wait_until
from harness.state_file import edited_state

pytestmark = pytest.mark.ci

LINES = "".join(f"section{number}:\n  timeout: {number}\n" for number in range(1500))  # 40 kB


def publish_all(admin, contents):
    admin.post(
        "/v1/configs",
        {"configs": [{"address": address, "content": text} for address, text in contents.items()]},
        expect=200,
    )


def parts(client, path, **query):
    found = [client.get(path, query=query, expect=200).json()]
    while "next" in found[-1]:
        found.append(client.get(path, query=query | {"cursor": found[-1]["next"]}, expect=200).json())
    return found


def found_keys(client, text, **where):
    return [config["address"] for config in client.items("/v1/configs", q=text, **{"in": "all"}, **where)]


def wait_for_index(node):
    wait_until(lambda: node.metrics()["config_center_index_lag"] == 0, "the index is complete")


def test_search_has_each_acknowledged_change(admin, address):
    for number in range(20):
        admin.publish(address, f"color: shade{number}of{address.split('/')[1]}\n")
        assert found_keys(admin, f"shade{number}of{address.split('/')[1]}") == [address]


@pytest.mark.parametrize("fault", ["lost", "damaged"])
def test_index_is_built_again(make_node, fault):
    node = make_node()
    log_in(node).publish("dev/shop/default/a.yaml", "color: green\n")
    node.stop()
    for file in node.data.glob("index.db*"):
        file.unlink()
    if fault == "damaged":
        (node.data / "index.db").write_bytes(b"x" * 10_000)
    node.start()
    assert found_keys(log_in(node), "green") == ["dev/shop/default/a.yaml"]
    wait_for_index(node)
    assert found_keys(log_in(node), "green") == ["dev/shop/default/a.yaml"]


def test_lag_of_the_index_is_true_while_it_cannot_be_written(make_node):
    node = make_node()
    admin = log_in(node)
    node.stop()
    for file in node.data.glob("index.db*"):
        file.unlink()
    (node.data / "index.db/in the way").mkdir(parents=True)
    node.start()
    wait_until(lambda: node.metrics()["config_center_index_lag"] > 1, "the lag is known")
    before = node.metrics()["config_center_index_lag"]
    admin.publish("dev/shop/default/a.yaml", "color: green\n")
    wait_until(lambda: node.metrics()["config_center_index_lag"] > before, "the lag grows")
    assert found_keys(admin, "green") == ["dev/shop/default/a.yaml"]


def publish_index_backlog(admin):
    keys = [f"dev/shop{number // 1000:02}/default/{number:05}.txt" for number in range(11_000)]
    for first in range(0, len(keys), 1000):
        publish_all(admin, {key: key for key in keys[first : first + 1000]})
    return keys


def test_large_node_responds_completely_from_its_first_request(make_node):
    node = make_node()
    admin = log_in(node, validate=False)
    keys = publish_index_backlog(admin)
    node.kill()
    node.start()
    assert admin.read(keys[-1]).text == keys[-1]
    admin.publish(keys[-2], "changed")
    assert node.metrics()["config_center_configs"] == len(keys)
    assert admin.get("/v1/kv/dev/", query={"keys": ""}, expect=200).json() == keys
    assert admin.read(keys[-2]).text == "changed"


def test_config_that_a_large_node_cannot_load_after_its_start_fails_alone(make_node):
    node = make_node()
    keys = publish_index_backlog(log_in(node))
    node.stop()
    with edited_state(node) as state:
        state.execute("UPDATE release SET content = x'30' WHERE id = (SELECT max(id) FROM release)")
    admin = log_in(node.start())

    assert has_reason(admin.get(config_path(keys[-1]), expect=500), "config_unloadable", address=keys[-1])
    assert admin.read(keys[-2]).text == keys[-2]
    admin.publish(keys[-1], keys[-1])
    assert admin.read(keys[-1]).text == keys[-1]


def test_many_secret_contents_are_searched_only_in_a_named_application(make_node, tmp_path):
    node = make_node()
    admin, address = log_in(node), "dev/shop/default/db.yaml"
    admin.publish(address, "password: swordfish\n", secret="true")
    for number in range(99):
        admin.publish(f"prod/other/default/{number}.yaml", "password: other\n", secret="true")
    wait_for_index(node)
    assert found_keys(admin, "swordfish") == [address]

    admin.publish("prod/other/default/more.yaml", "password: other\n", secret="true")
    assert parts(admin, "/v1/configs", q="swordfish", **{"in": "all"}) == [{"items": [], "skips_secrets": True}]
    assert found_keys(admin, "shop/default/db") == [address]
    assert found_keys(admin, "swordfish", application="shop") == [address]
    assert found_keys(admin, "swordfish", environment="dev") == [address]
    command = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    assert "secret configs were not searched" in command("search", "swordfish").stderr


def test_long_search_comes_in_parts(admin, cli, app):
    keys = [f"dev/{app}/default/{number:02}.yaml" for number in range(30)]
    publish_all(admin, {key: LINES + ("last:\n  timeout: 7\n" if key == keys[-1] else "last: 7\n") for key in keys})
    pages = parts(admin, "/v1/configs", q="last.timeout", application=app, **{"in": "keys"})
    assert pages[0]["items"] == [] and 0 < pages[0]["remaining"] < len(keys)
    assert [item["address"] for page in pages for item in page["items"]] == keys[-1:]
    assert keys[-1] in cli("search", "last.timeout", f"dev/{app}").stdout


def test_comparison_in_parts_equals_the_whole(make_node, tmp_path):
    node = make_node()
    admin = log_in(node)
    for scope in ("staging", "prod"):
        own = {f"{scope}/shop/default/{n:02}.yaml": LINES + f"size: {len(scope) * (n % 3)}\n" for n in range(60)}
        publish_all(admin, own | {f"{scope}/only-in-{scope}/default/a.txt": "a\n"})
    sides = {"left": "staging", "right": "prod"}
    (whole,) = parts(admin, "/v1/compare", **sides)
    assert (whole["equal"], len(whole["configs"])) == (20, 42)
    assert whole["configs"][-1]["keys"] == [{"key": "size", "left": "14", "right": "8"}]
    pages = parts(admin, "/v1/compare", **sides, limit=10)
    assert [config for page in pages for config in page["configs"]] == whole["configs"]
    assert sum(page["equal"] for page in pages) == 20
    assert max(len(page["configs"]) for page in pages) == 10
    assert pages[0]["remaining"] == 62 - 10 - pages[0]["equal"]

    publish_all(admin, {f"prod/wide/default/{number}.txt": "a\n" for number in range(1000)})
    result = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)("diff", "staging", "prod", "--all")
    assert "1042 configs differ, 20 equal" in result.stdout


def test_commits_tell_what_they_have_touched(admin, make_user, app):
    def touched_by(change, client=admin):
        before = client.get("/v1/revisions", expect=200).json()["revision"]
        change()
        changed = client.get("/v1/revisions", query={"after": before}, expect=200).json().get("changed")
        return None if changed is None else {"/".join(item.values()) for item in changed}

    address, stranger = f"dev/{app}/default/a.yaml", make_user("viewer", environment="prod")
    assert touched_by(lambda: admin.publish(address, "a: 1\n")) == {"application", "cluster", f"config/dev/{app}"}
    assert touched_by(lambda: admin.publish(address, "a: 2\n"), stranger) == set()
    assert touched_by(lambda: admin.post(releases_path(address), query={"rollback": 1}, expect=200)) == {
        f"config/dev/{app}",
        f"change/dev/{app}",
    }
    assert touched_by(lambda: admin.post("/v1/keys", {"application": app}, expect=201)) == {"key"}
    assert touched_by(lambda: admin.post("/v1/keys", {"application": app}, expect=201), stranger) is None
    before = admin.get("/v1/revisions", expect=200).json()["revision"]
    for number in range(100):
        admin.publish(address, f"b: {number}\n")
    assert "changed" not in admin.get("/v1/revisions", query={"after": before}, expect=200).json()


def test_deleted_config_ends_without_a_wrong_response(make_node, tmp_path):
    node = make_node(history_age="1s")
    admin, gone, retained = log_in(node), "dev/shop/default/gone.yaml", "dev/shop/default/kept.yaml"
    admin.publish(retained, "a: 1\n")
    with_both = admin.publish(gone, "password: short\n")["revision"]
    admin.publish(gone, "password: short\n", secret="true")
    admin.delete(config_path(gone), expect=200)
    admin.publish(retained, "a: 2\n")
    wait_until(lambda: admin.get(releases_path(gone)).status == 404, "the deleted config is forgotten")
    wait_until(
        lambda: [item["release"] for item in admin.items(releases_path(retained))] == [2], "the old release is deleted"
    )

    watched = admin.post("/v1/watch", {"items": [{"prefix": "dev/shop/", "revision": with_both}]}, expect=200)
    assert [change["address"] for change in watched.json()["changes"]] == [retained]
    assert int(watched.headers["X-Config-Forgotten"]) > with_both
    for path, query in {
        "/v1/rollback": {"scope": "dev/shop", "to": with_both},
        "/v1/compare": {"left": "dev/shop", "right": "dev/shop", "left_at": with_both},
    }.items():
        assert admin.get(path, query=query, expect=404).json()["error"]["reason"] == "deleted_configs_not_kept"
    again = admin.publish(gone, "a: 1\n")
    assert again["release"] == 1
    with_checksums = [record["revision"] for record in admin.items("/v1/audit", target=gone) if "md5" in str(record)]
    assert with_checksums == [again["revision"]]


def test_watcher_that_was_away_learns_of_a_purged_deletion(make_node, tmp_path):
    node = make_node(history_age="1s")
    admin, gone, retained = log_in(node), "dev/shop/default/gone.yaml", "dev/shop/default/kept.yaml"
    admin.publish(gone, "a: 1\n")
    command = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    with command.start("watch", "dev/shop", "-o", "json") as watcher:
        try:
            wait_until(lambda: node.metrics()["config_center_watchers"] == 1, "it waits")
            watcher.send_signal(signal.SIGSTOP)
            admin.publish(retained, "a: 1\n")  # answers its request
            admin.delete(config_path(gone), expect=200)
            admin.publish(retained, "a: 2\n")
            wait_until(lambda: admin.get(releases_path(gone)).status == 404, "the deleted config is forgotten")
            watcher.send_signal(signal.SIGCONT)
            assert next(item["address"] for item in map(json.loads, watcher.stdout) if item["deleted"]) == gone
        finally:
            watcher.kill()


def test_change_keeps_its_deleted_config_until_it_ends_itself(make_node):
    admin = log_in(make_node(history_age="1s"))
    named, other, retained = (f"dev/shop/default/{name}.yaml" for name in ("named", "other", "kept"))

    for address in (named, other):
        admin.publish(address, "a: 1\n")
    change = open_change(admin, named)
    for address in (named, other):
        admin.delete(config_path(address), expect=200)
    admin.publish(retained, "a: 1\n")
    wait_until(lambda: admin.get(releases_path(other)).status == 404, "a config that was deleted later is forgotten")
    admin.get(releases_path(named), expect=200)
    review(admin, change, "close")
    wait_until(lambda: admin.get(releases_path(named)).status == 404, "the config is forgotten")
    wait_until(lambda: admin.get(change_path(change)).status == 404, "the change is forgotten")


def test_restore_reports_clients_of_a_config_that_was_purged_since_the_backup(make_node, tmp_path):
    node = make_node(history_age="1s")
    admin, gone, backup = log_in(node), "dev/shop/default/gone.yaml", tmp_path / "old.ccbackup"
    command = Command(tmp_path / "home", DATA_DIR=str(node.data))
    admin.publish(gone, "a: 1\n")
    node.stop()
    command("backup", "create", backup)
    node.start()
    admin = log_in(node)
    admin.delete(config_path(gone), expect=200)
    seen = admin.publish("dev/shop/default/other.yaml", "a: 1\n")["revision"]
    wait_until(lambda: admin.get(releases_path(gone)).status == 404, "the deleted config is forgotten")
    node.stop()
    assert "this list omits configs" in command("backup", "compare", backup).stdout
    (tmp_path / "since.json").write_text(command("backup", "compare", backup, "-o", "json").stdout)
    command("backup", "restore", backup, "--since", tmp_path / "since.json", "--replace", "--yes")
    node.start()
    assert log_in(node).read(gone).revision > seen


def test_revoked_access_key_ends_and_stays_rejected(make_node):
    node = make_node(history_age="1s")
    admin = log_in(node)
    access_key = make_key(admin, "shop")
    admin.delete(f"/v1/keys/{access_key['id']}", expect=(200, 204))
    wait_until(lambda: access_key["id"] not in admin.get("/v1/keys", expect=200).text, "the access key is forgotten")
    Client(node, access_key["key"]).get("/v1/whoami", expect=401)


def test_series_of_a_deleted_environment_go(admin, node, app):
    def series():
        return [name for name in node.metrics() if f'environment="{app}"' in name]

    admin.put(f"/v1/environments/{app}", {}, expect=201)
    admin.publish(f"{app}/shop/default/a.yaml", "a: 1\n")
    admin.read(f"{app}/shop/default/a.yaml")
    admin.delete(config_path(f"{app}/shop/default/a.yaml"), expect=200)
    wait_until(series, "the environment has series")
    admin.delete(f"/v1/environments/{app}", expect=200)
    wait_until(lambda: not series(), "they are gone")


def test_schemas_are_limited_for_each_application(make_node):
    admin = log_in(make_node(), validate=False)
    for number in range(1000):
        admin.put(f"/v1/schemas/*/full/*/{number}.yaml", "{}", expect=201)
    assert admin.put("/v1/schemas/*/full/*/more.yaml", "{}").json()["error"]["reason"] == "too_many_schemas"
    admin.put("/v1/schemas/*/shop/*/a.yaml", '{"required": ["port"]}', expect=201)
    admin.put("/v1/schemas/*/s*/*/a.yaml", '{"required": ["host"]}', expect=201)
    for content in ("port: 1\n", "host: a\n"):
        admin.publish("dev/shop/default/a.yaml", content, expect=400)
    admin.publish("dev/shop/default/a.yaml", "port: 1\nhost: a\n")
