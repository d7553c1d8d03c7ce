"""explain and blame: where a value comes from, what it overrides, and who changed it."""

import itertools
import random
import re

import pytest

from harness.changes import open_change, publish, review, start_gray
from harness.client import Client, config_path, log_in, releases_path
from harness.node import wait_until

SHARED = "application"


def explain(client, scope, key, **query):
    """`scope`: environment/application/cluster."""
    return client.get(f"/v1/explain/{scope}", query={"key": key, **query}, expect=200).json()


def blame(client, key, **query):
    """For each line the version that changed it, or why that is unknown."""
    found = client.get(f"/v1/blame/{key}", query=query, expect=200).json()
    names = [change.get("unknown", change["release"]) for change in found["changes"]]
    return [names[lines["change"]] for lines in found["lines"] for _ in range(lines["count"])]


def overridden_values(found):
    return [(item["config"], item["line"], item.get("value"), item["overridden_by"]) for item in found["overridden"]]


def encrypt(admin, scope, value):
    return admin.post("/v1/encrypt/" + scope.rsplit("/", 1)[0], value, expect=200).json()["encrypted"]


def reveals(admin, scope):
    return [record for record in admin.items("/v1/audit", action="config.reveal") if record["target"].startswith(scope)]


@pytest.fixture
def env(admin, app):
    """An environment of its own, because the shared application belongs to it."""
    admin.put(f"/v1/environments/env-{app}", {}, expect=201)
    return f"env-{app}"


@pytest.fixture
def scope(env, app):
    return f"{env}/{app}/default"


@pytest.fixture
def address(scope):
    return f"{scope}/application.yaml"


def make_instance(node, admin, env, app):
    return Client(node, admin.post("/v1/keys", {"environment": env, "application": app}, expect=201).json()["key"])


def test_names_the_source_and_what_it_overrides(admin, cli, env, app, scope, address):
    shared, north = f"{env}/{SHARED}/default/application.properties", f"{env}/{app}/north/application-eu.yaml"
    admin.publish(shared, b"# for all\npool.size=50\n")
    admin.publish(address, b"name: shop\npool:\n  size: 20\n")
    admin.publish(f"{scope}/application-eu.yaml", b"pool: {size: 5}\n")
    admin.publish(north, b"pool:\n  size: 10\n")
    admin.publish(north, b"pool:\n  size: 3\n", comment="fewer connections")
    admin.publish(north, b"# moved\nother: 1\npool:\n    size: 3 # keep small\n")

    found = explain(admin, f"{env}/{app}/north", "pool.size", profiles="eu")
    assert found["source"] == {"config": north, "line": 4, "release": 3, "value": "3"}
    assert (found["changed"]["release"], found["changed"]["author"], found["previous"]) == (2, "admin", "10")
    assert overridden_values(found) == [
        (address, 3, "20", "priority"),
        (shared, 2, "50", "priority"),
        (f"{scope}/application-eu.yaml", 1, "5", "cluster"),
    ]
    assert found["unread"] == []

    output = cli("explain", f"{env}/{app}/north", "pool.size", "--profiles", "eu").stdout
    assert output.startswith("pool.size = 3\n") and f"{north}:4" in output
    assert re.search(r"release 2, change \d+: fewer connections", output)
    assert "Similar:   pool.size" in cli("explain", f"{env}/{app}", "pool", expect=1).stdout


def random_content(chance, name):
    def document():
        keys = {item: chance.randrange(1000) for item in "abc" if chance.random() < 0.5}
        return keys | {f"l[{i}]": chance.randrange(1000) for i in range(chance.randrange(3))} | {"z": 0}

    separator, divider = ("=", "#---\n") if name.endswith("properties") else (": ", "---\n")
    documents = [document()]
    if name.startswith(("application.", "common.")):
        documents.append({"spring.config.activate.on-profile": chance.choice(["eu", "default", "us"])} | document())
    if name == "application.yaml" and chance.random() < 0.5:
        documents[0] |= chance.choice([{"spring.profiles.include": "us"}, {"spring.config.import": "common.yaml"}])
    return divider.join("".join(f"{key}{separator}{value}\n" for key, value in item.items()) for item in documents)


@pytest.mark.parametrize("seed", range(3))
def test_value_is_the_one_that_the_instance_gets(node, admin, env, app, seed):
    """Random configs of both applications and clusters, with profiles, imports, lists and gray releases."""
    chance, contents = random.Random(seed), {}
    names = ["application.yaml", "application.properties", "application-eu.yaml", "application-us.yaml", "common.yaml"]
    for owner, cluster, name in itertools.product([app, SHARED], ["default", "north"], names):
        address = f"{env}/{owner}/{cluster}/{name}"
        if (owner, cluster) == (app, "default") or chance.random() < 0.6:
            contents[address, None] = random_content(chance, name)
            admin.publish(address, contents[address, None].encode())
            if chance.random() < 0.5:
                content = random_content(chance, name)
                change = start_gray(admin, address, content, **chance.choice([{"percent": 50}, {"labels": ["x"]}]))
                contents[address, change["number"]] = content

    client, gray = make_instance(node, admin, env, app), 0
    for cluster, (instance, labels) in itertools.product(["default", "north"], [("p-1", "x"), ("p-2", "y")]):
        headers = {"X-Config-Instance": instance, "X-Config-Labels": labels}
        responses = [
            ({"profiles": item}, client.get(f"/v1/merged/{env}/{app}/{cluster}?profiles={item}", headers=headers))
            for item in ("default", "eu")
        ]
        responses = [(query, response.json()["keys"]) for query, response in responses]
        other = Client(node, client.token, validate=False)
        label = "" if cluster == "default" else f"/{cluster}"
        spring = other.get(f"/spring/{env}{label}/{app}-us,eu.properties", headers=headers, expect=200).text
        responses.append(
            (
                {"profiles": "us,eu", "configs": "application"},
                dict(line.replace(": ", "=").split("=") for line in spring.splitlines()),
            )
        )
        for namespace in ("application", "common"):
            path = f"/apollo/{env}/configs/{app}/{cluster}/{namespace}"
            responses.append(({"namespace": namespace}, other.get(path, headers=headers).json()["configurations"]))

        for (query, got), address in itertools.product(responses, ["a", "b", "c", "l[0]", "l[1]"]):
            source = explain(admin, f"{env}/{app}/{cluster}", address, instance=instance, **query).get("source", {})
            assert source.get("value") == got.get(address), (cluster, instance, query, address)
            if source:
                line = contents[source["config"], source.get("change")].splitlines()[source["line"] - 1]
                assert line.replace(": ", "=") == f"{address}={source['value']}"
                gray += "change" in source
    assert gray > 0


def test_item_of_a_replaced_list_has_no_value(admin, scope, address):
    admin.publish(address, b"hosts:\n  - a\n  - b\npoolSize: 1\n")
    admin.publish(f"{scope}/application-eu.yaml", b"hosts: [c]\npool-size: 2\n")
    found = explain(admin, scope, "hosts[1]", profiles="eu")
    assert "source" not in found and overridden_values(found) == [(address, 3, "b", "list")]
    assert explain(admin, scope, "poolSize", profiles="eu")["source"]["value"] == "2"


def test_gray_release_while_it_runs_and_after_it_is_published(admin, make_user, scope, address):
    li = make_user("publisher")
    admin.publish(address, b"a: 1\nb: 1\n")
    change = start_gray(li, address, "a: 2\nb: 1\n", labels=["x"])
    assert explain(admin, scope, "a")["source"]["value"] == "1"
    found = explain(admin, scope, "a", labels="x")
    assert found["changed"].items() >= {"change": change["number"], "in_progress": True, "author": li.name}.items()
    assert found["previous"] == "1"
    assert overridden_values(found) == [(address, 1, "1", "change")]
    untouched = explain(admin, scope, "b", labels="x")["changed"]
    assert (untouched["author"], untouched.get("in_progress")) == ("admin", None)

    publish(admin, change)
    changed = explain(admin, scope, "a")["changed"]
    assert (changed["release"], changed["author"], changed["draft_author"]) == (2, "admin", li.name)


def test_reviewed_change_and_rollbacks(admin, make_user, env, scope, address):
    li, zhang = make_user("publisher"), make_user("publisher")
    admin.publish(address, b"a: 1\n")
    request = open_change(li, address)
    review(zhang, request)
    publish(zhang, request)
    changed = explain(admin, scope, "a")["changed"]
    assert (changed["draft_author"], changed["author"]) == (li.name, zhang.name)
    assert changed["change"] == request["number"]

    for version in (1, 2, 1, 4):
        admin.post(releases_path(address), query={"rollback": version}, expect=200)
    found = explain(admin, scope, "a")
    assert (found["changed"]["release"], found["changed"]["rolled_back_from"]) == (6, 4)
    assert (found["origin"]["release"], found["origin"]["change"]) == (2, request["number"])


def test_blame_follows_values_and_compares_other_lines_as_text(admin, cli, scope, address):
    admin.publish(address, b"# one\na: 1\nb: 1\n")
    admin.publish(address, b"# one\na: 1\nb: 2\n")
    admin.publish(address, b"# one\n# two\nb: 2  # why\na: 1\n---\nspring.config.activate.on-profile: eu\na: 1")
    assert blame(admin, address) == [1, 3, 2, 1, 3, 3, 3]
    assert blame(admin, address, release=2) == [1, 1, 2]
    assert "b: 2  # why" in cli("explain", address).stdout.splitlines()[3]

    admin.delete(config_path(address), expect=200)
    admin.get(f"/v1/blame/{address}", expect=404)
    admin.publish(address, b"a: 1\n")
    assert blame(admin, address) == [4], "it was created again"

    for content in (b"x\ny\n", b"w\nx\ny\n", b"w\ny\nz\n"):
        admin.publish(f"{scope}/notes.txt", content)
    assert blame(admin, f"{scope}/notes.txt") == [2, 1, 3]


def test_blame_follows_list_items(admin, scope, address):
    for content in ("- id: a\n  n: 1\n- id: b\n  n: '1'\n", "- id: c\n  n: 1\n- id: a\n  n: 1\n- id: b\n  n: 1\n"):
        admin.publish(address, ("l:\n" + content).encode())
    assert blame(admin, address) == [1, 2, 2, 1, 1, 1, 2]


def test_blame_sees_a_notation_a_tag_and_the_scope_of_a_value(admin, address):
    for content in ("a: 1.10\nb: !Ref x\nif:\n- x\n- z\n- w\n", "a: 1.1\nb: !Sub x\nif:\n- w\n- x\n- z\n"):
        admin.publish(address, content.encode())
    assert blame(admin, address) == [2, 2, 1, 2, 1, 1]


def test_deleted_history_is_said_and_not_guessed(make_node):
    admin, address = log_in(make_node(history_releases=2)), "dev/shop/default/application.yaml"
    for number in range(1, 6):
        admin.publish(address, f"old: 1\nnew: {number}\n".encode())
    wait_until(lambda: len(admin.items(releases_path(address))) == 2, "old releases are deleted")
    changed = explain(admin, "dev/shop/default", "old")["changed"]
    assert (changed["unknown"], changed["release"], changed.get("author")) == ("history_deleted", 4, None)
    assert blame(admin, address) == ["history_deleted", 5]


def test_work_is_limited_for_a_long_history(admin, scope):
    address = f"{scope}/application.properties"
    for number in range(14):
        admin.publish(address, f"old=1\nnew={number}\nlarge={'x' * 1_000_000}\n".encode())
    changed = explain(admin, scope, "old")["changed"]
    assert changed["unknown"] == "history_too_long" and "author" not in changed
    assert blame(admin, address) == ["history_too_long", 14, "history_too_long"]


def test_nothing_depends_on_what_the_caller_may_not_see(admin, make_user, env, app, scope, address):
    viewer, secret = make_user("viewer", application=app), f"{scope}/application-eu.yaml"
    admin.publish(address, b"a: 1\n")
    admin.publish(secret, b"b: 1\n", secret="true")
    before = explain(viewer, scope, "a", profiles="eu", reveal="true")
    assert before["unread"] == [
        {"name": secret, "reason": "secret"},
        {"name": f"{env}/{SHARED}", "reason": "shared_application"},
    ]
    admin.publish(secret, b"a: hunter2\n")
    admin.publish(f"{env}/{SHARED}/default/application-eu.yaml", b"a: 3\n")
    assert explain(viewer, scope, "a", profiles="eu", reveal="true") == before
    viewer.get(f"/v1/blame/{secret}", expect=403)

    admin.publish(secret, b"a: hunter2\nc: 1\n", secret="false")
    assert blame(viewer, secret) == ["history_secret"] * 2, "it would tell what the secret release had"
    assert blame(admin, secret) == [2, 3]
    viewer.get(f"/v1/blame/{secret}", query={"release": 2}, expect=403)


def test_secret_values_are_shown_only_on_request_and_audited(admin, cli, make_user, scope, address):
    encrypted = encrypt(admin, scope, b'a: "b"')
    admin.publish(address, b"password: plain\n")
    admin.publish(address, f"password: {encrypted}\n".encode())
    admin.publish(f"{scope}/application-eu.yaml", b"password: hunter2\n", secret="true")
    found = explain(admin, scope, "password", profiles="eu")
    assert [(item.get("value"), item["secret"]) for item in (found["source"], *found["overridden"])] == [
        (None, True)
    ] * 2
    assert "previous" not in explain(admin, scope, "password")
    viewer = make_user("viewer")
    assert "value" not in explain(viewer, scope, "password", reveal="true")["source"]

    assert explain(admin, scope, "password", reveal="true")["source"]["value"] == 'a: "b"'
    wait_until(lambda: address in {reveal["target"] for reveal in reveals(admin, scope)}, "it is audited")
    # The keys of a secret config are secret, too. An encrypted value counts only if it is shown.
    assert {(reveal["target"], reveal.get("count", 1)) for reveal in reveals(admin, scope)} == {
        (f"{scope}/application-eu.yaml", 1),
        (address, 1),
    }

    application = scope.rsplit("/", 1)[0]
    assert cli("secret", "decrypt", application, encrypted).stdout == 'a: "b"\n'
    viewer.post(f"/v1/decrypt/{application}", {"encrypted": encrypted}, expect=403)
    admin.post(f"/v1/decrypt/{application}-other", {"encrypted": encrypted}, expect=400)


def test_encrypted_profile_is_reported(admin, scope, address):
    admin.publish(address, f"a: 1\nspring.profiles.include: {encrypt(admin, scope, b'eu')}\n".encode())
    assert explain(admin, scope, "a")["unread"] == [{"name": address, "reason": "encrypted_directive"}]


def test_check_names_passwords_in_plain_text(admin, scope, address):
    content = f"db:\n  password: hunter2\n  size: 1\napi:\n  password: {encrypt(admin, scope, b'x')}\n"
    checked = admin.post("/v1/check", {"address": address, "content": content}, expect=200).json()
    assert checked["plain_secrets"] == [{"key": "db.password", "line": 2}]
