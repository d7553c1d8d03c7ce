"""Waiting for changes: long poll, POST /v1/watch, server-sent events."""

import socket
import threading

import pytest

from harness.client import Client, config_path
from harness.node import SANITIZER, TIMEOUT_FACTOR, wait_until
from harness.watchers import BackgroundCall, poll, wait_for_watchers
from harness.zip_files import make_zip

pytestmark = pytest.mark.long


@pytest.fixture(autouse=True)
def no_watchers(node):
    """A stream of the test before counts until the node notices that its client left."""
    wait_for_watchers(node, 0)


def watch(client, items, wait="0s", expect=200):
    return client.post("/v1/watch", {"wait": wait, "items": items}, expect=expect)


# --- long poll ---


def test_next_publish_responds_to_a_poll(node, admin, address):
    first = admin.publish(address, b"a: 1\n")
    waiting = poll(node, admin, address, first["revision"])
    wait_for_watchers(node, 1)
    second = admin.publish(address, b"a: 2\n")
    response = waiting.result()
    assert (response.status, response.body, response.revision) == (200, b"a: 2\n", second["revision"])


def test_poll_with_an_old_revision_gets_a_response_immediately(admin, address):
    first = admin.publish(address, b"a: 1\n")
    admin.publish(address, b"a: 2\n")
    for after in (0, first["revision"]):
        assert admin.get(config_path(address), query={"after": after, "wait": "60s"}, expect=200).body == b"a: 2\n"


def test_poll_returns_304_with_the_next_revision_after_a_timeout(admin, address, app):
    mine = admin.publish(address, b"a: 1\n")["revision"]
    other = admin.publish(f"dev/{app}/default/other", b"x")["revision"]
    response = admin.get(config_path(address), query={"after": mine, "wait": "50ms"}, expect=304)
    assert response.body == b"" and response.revision >= other
    assert admin.get(config_path(address), query={"after": mine}, expect=304).revision >= other  # wait is 0 by default


def test_poll_waits_for_a_config_that_does_not_exist(node, admin, address):
    waiting = poll(node, admin, address, 0)
    wait_for_watchers(node, 1)
    admin.publish(address, b"a: 1\n")
    assert waiting.result().body == b"a: 1\n"


def test_deletion_responds_to_a_poll(node, admin, address):
    published = admin.publish(address, b"a: 1\n")
    waiting = poll(node, admin, address, published["revision"])
    wait_for_watchers(node, 1)
    deleted = admin.delete(config_path(address), expect=200).json()
    response = waiting.result()
    assert (response.status, response.headers["X-Config-Deleted"], response.revision) == (
        404,
        "true",
        deleted["revision"],
    )
    # and a later request is answered at once
    assert (
        admin.get(config_path(address), query={"after": published["revision"], "wait": "60s"}, expect=404).revision
        == deleted["revision"]
    )
    # nothing is newer than the deletion
    assert admin.get(config_path(address), query={"after": deleted["revision"]}).status == 304


def test_other_configs_do_not_answer_a_poll(node, admin, address, app):
    published = admin.publish(address, b"a: 1\n")
    waiting = poll(node, admin, address, published["revision"])
    wait_for_watchers(node, 1)
    for name in ("application.yaml.bak", "application.yam", "x"):
        admin.publish(f"dev/{app}/default/{name}", b"x")
    second = admin.publish(address, b"a: 2\n")
    response = waiting.result()
    assert (response.status, response.body, response.revision) == (200, b"a: 2\n", second["revision"])


def test_rollback_and_import_answer_a_poll(node, admin, address, app):
    admin.publish(address, b"a: 1\n")
    second = admin.publish(address, b"a: 2\n")
    waiting = poll(node, admin, address, second["revision"])
    wait_for_watchers(node, 1)
    third = admin.post("/v1/releases/" + address, query={"rollback": 1}, expect=200).json()
    assert waiting.result().body == b"a: 1\n"
    waiting = poll(node, admin, address, third["revision"])
    wait_for_watchers(node, 1)
    admin.post(f"/v1/import/dev/{app}", make_zip({"default/application.yaml": b"a: 4\n"}), expect=200)
    assert waiting.result().body == b"a: 4\n"


def test_responses_many_waiting_clients(node, admin, address):
    first = admin.publish(address, b"a: 1\n")
    waiting = [poll(node, admin, address, first["revision"]) for _ in range(50)]
    wait_for_watchers(node, 50)
    second = admin.publish(address, b"a: 2\n")
    assert {w.result().revision for w in waiting} == {second["revision"]}
    wait_for_watchers(node, 0)


@pytest.mark.parametrize(
    "query",
    [
        {"after": "x"},
        {"after": -1},
        {"after": 1, "wait": "30"},
        {"after": 1, "wait": "6m"},
        {"after": 1, "wait": "-1s"},
        {"wait": "x"},
    ],
)
def test_rejects_invalid_polls(admin, address, query):
    admin.publish(address, b"a: 1\n")
    admin.get(config_path(address), query=query, expect=400)


# --- no missed changes ---


def test_no_change_is_missed_between_check_and_wait(node, admin, app):
    """A client publishes as soon as its watcher has the last change, so each publish competes with the watcher's next
    poll. A missed change would block both."""
    rounds = 150 if SANITIZER else 400
    failures = []

    def pair(number):
        address = f"dev/{app}/default/{number}"
        try:
            publisher, watcher = Client(node, admin.token), Client(node, admin.token)
            has = threading.Semaphore(1)
            published = []

            def publish():
                for n in range(rounds):
                    assert has.acquire(timeout=60 * TIMEOUT_FACTOR), (
                        f"the watcher of {address} has not got change {n - 1}"
                    )
                    published.append(publisher.publish(address, f"{n}")["revision"])

            publishing = BackgroundCall(publish)
            seen, after = [], 0
            while len(seen) < rounds:
                response = watcher.get(config_path(address), query={"after": after, "wait": "40s"}, expect=200)
                assert response.revision > after, "a watcher went back"
                after = response.revision
                seen.append(response.text)
                has.release()
            publishing.result()
            assert seen == [str(n) for n in range(rounds)]
        except BaseException as error:
            failures.append(error)

    pairs = [threading.Thread(target=pair, args=(n,)) for n in range(6)]
    for item in pairs:
        item.start()
    for item in pairs:
        item.join()
    assert not failures, failures[0]


@pytest.mark.parametrize("mode", ["poll", "watch", "stream"])
def test_every_watcher_gets_the_latest_release_under_concurrent_publishes(node, admin, app, mode):
    """Three clients publish to three configs as fast as possible. Each watcher must get the last release of all of
    them, with increasing revisions."""
    keys = [f"dev/{app}/default/{n}" for n in range(3)]
    publishes = 40 if SANITIZER else 150
    last = {}

    def publish(address):
        client = Client(node, admin.token)
        for n in range(publishes):
            client.publish(address, f"{n}")
        last[address] = client.publish(address, "last")["revision"]

    def by_poll(address):
        client, after = Client(node, admin.token), 0
        while True:
            response = client.get(config_path(address), query={"after": after, "wait": "60s"}, expect=200)
            assert response.revision > after
            after = response.revision
            if response.body == b"last":
                return {address: after}

    def by_watch(_):
        client, finished, revision = Client(node, admin.token), {}, 0
        while len(finished) < len(keys):
            response = watch(client, [{"prefix": f"dev/{app}/", "revision": revision}], "60s").json()
            revisions = [c["revision"] for c in response["changes"]]
            assert revisions == sorted(revisions) and revisions[0] > revision
            revision = response["revision"]
            finished |= {
                change["address"]: change["revision"] for change in response["changes"] if change["size"] == len("last")
            }
        return finished

    def by_stream(address):
        with Client(node, admin.token).events(config_path(address)) as events:
            at = 0
            while event := events.next():
                assert int(event["id"]) == event["data"]["revision"] > at
                at = event["data"]["revision"]
                if event["data"]["size"] == 4:
                    return {address: at}
        raise AssertionError("the stream ended")

    observe = {"poll": by_poll, "watch": by_watch, "stream": by_stream}[mode]
    observing = [BackgroundCall(lambda key=key: observe(key)) for key in keys for _ in range(3)]
    publishing = [BackgroundCall(lambda key=key: publish(key)) for key in keys]
    for item in publishing:
        item.result(120)
    for item in observing:
        for key, revision in item.result().items():
            assert revision == last[key]


# --- POST /v1/watch ---


def test_watch_of_several_configs_returns_newer_ones_oldest_first(admin, app):
    keys = [f"dev/{app}/default/{n}" for n in range(4)]
    published = [admin.publish(address, b"x") for address in keys]
    response = watch(admin, [{"address": address, "revision": 0} for address in reversed(keys)]).json()
    assert [c["address"] for c in response["changes"]] == keys
    assert [c["revision"] for c in response["changes"]] == [p["revision"] for p in published]
    assert response["changes"][0] == {
        "address": keys[0],
        "revision": published[0]["revision"],
        "release": 1,
        "format": "text",
        "md5": published[0]["md5"],
        "sha256": published[0]["sha256"],
        "size": 1,
        "deleted": False,
        "secret": False,
    }
    assert response["revision"] >= published[-1]["revision"]


def test_each_item_has_its_own_revision(admin, app):
    keys = [f"dev/{app}/default/{n}" for n in range(3)]
    revisions = [admin.publish(address, b"x")["revision"] for address in keys]
    response = watch(
        admin,
        [
            {"address": keys[0], "revision": revisions[0]},
            {"address": keys[1], "revision": revisions[1] - 1},
            {"address": keys[2], "revision": revisions[2]},
        ],
    ).json()
    assert [c["address"] for c in response["changes"]] == [keys[1]]


def test_watch_waits_for_the_first_change_of_any_item(node, admin, app):
    keys = [f"dev/{app}/default/{n}" for n in range(3)]
    at = [admin.publish(address, b"x")["revision"] for address in keys][-1]
    waiting = BackgroundCall(
        lambda: watch(Client(node, admin.token), [{"address": k, "revision": at} for k in keys], "60s")
    )
    wait_for_watchers(node, 1)
    changed = admin.publish(keys[1], b"y")
    assert [c["revision"] for c in waiting.result().json()["changes"]] == [changed["revision"]]


def test_prefix_includes_later_configs(node, admin, app):
    at = admin.publish(f"dev/{app}/default/there", b"x")["revision"]
    waiting = BackgroundCall(
        lambda: watch(Client(node, admin.token), [{"prefix": f"dev/{app}/", "revision": at}], "60s")
    )
    wait_for_watchers(node, 1)
    admin.publish(f"dev/{app}-other/default/new", b"x")
    new = f"dev/{app}/beijing/new.yaml"
    admin.publish(new, b"a: 1\n")
    assert [c["address"] for c in waiting.result().json()["changes"]] == [new]


def test_change_that_matches_two_items_is_returned_once(admin, app):
    address = f"dev/{app}/default/a"
    admin.publish(address, b"x")
    items = [
        {"address": address, "revision": 0},
        {"prefix": f"dev/{app}/", "revision": 0},
        {"prefix": f"dev/{app}/def", "revision": 0},
    ]
    assert [c["address"] for c in watch(admin, items).json()["changes"]] == [address]


def test_deletion_is_a_change(admin, address):
    admin.publish(address, b"a: 1\n")
    deleted = admin.delete(config_path(address), expect=200).json()
    (change,) = watch(admin, [{"address": address, "revision": deleted["revision"] - 1}]).json()["changes"]
    assert (change["deleted"], change["revision"]) == (True, deleted["revision"])


def test_timeout_returns_an_empty_list_with_the_next_revision(admin, app, address):
    at = admin.publish(address, b"a: 1\n")["revision"]
    other = admin.publish(f"dev/{app}/default/other", b"x")["revision"]
    response = watch(admin, [{"address": address, "revision": at}], "50ms").json()
    assert response["changes"] == [] and response["revision"] >= other


def test_accepts_up_to_ten_thousand_items(node, admin, app):
    items = [{"address": f"dev/{app}/default/{n}", "revision": 0} for n in range(10_000)]
    waiting = BackgroundCall(lambda: watch(Client(node, admin.token), items, "60s"))
    wait_for_watchers(node, 1)
    admin.publish(items[7777]["address"], b"x")
    assert [c["address"] for c in waiting.result().json()["changes"]] == [items[7777]["address"]]
    watch(admin, items + [{"address": "dev/a/b/c", "revision": 0}], expect=400)


@pytest.mark.parametrize(
    "body",
    [
        b"{}",
        b'{"items": []}',
        b'{"items": [{}]}',
        b'{"items": [{"address": "dev/a/b/c"}], "wait": "6m"}',
        b'{"items": [{"address": "dev/a/b/c", "prefix": "dev/"}]}',
        b'{"items": [{"address": "no-key", "revision": 0}]}',
        b'{"items": [{"address": "dev/a/b/c", "revision": "1"}]}',
        b'{"items": [{"address": "dev/a/b/c", "revision": -1}]}',
        b'{"items": "all"}',
        b'{"items": [{"address": "dev/a/b/c", "revison": 1}]}',
    ],
)
def test_rejects_invalid_watches(admin, body):
    assert (
        admin.post("/v1/watch", body, headers={"Content-Type": "application/json"}, expect=400).error[0]
        == "invalid_argument"
    )


# --- server-sent events ---


def test_stream_sends_each_change(admin, address):
    first = admin.publish(address, b"a: 1\n")
    with admin.events(config_path(address)) as events:
        assert events.status == 200
        assert events.headers["Content-Type"].startswith("text/event-stream")
        assert "no-cache" in (events.headers["Cache-Control"] or "") or "no-store" in (
            events.headers["Cache-Control"] or ""
        )
        event = events.next()
        assert (event["event"], int(event["id"])) == ("published", first["revision"])
        for number in range(2, 5):
            published = admin.publish(address, f"a: {number}\n")
            event = events.next()
            assert event["data"] == {
                "address": address,
                "revision": published["revision"],
                "release": number,
                "format": "yaml",
                "md5": published["md5"],
                "sha256": published["sha256"],
                "size": 5,
                "deleted": False,
                "secret": False,
            }
        deleted = admin.delete(config_path(address), expect=200).json()
        event = events.next()
        assert (event["event"], int(event["id"]), event["data"]["deleted"]) == ("deleted", deleted["revision"], True)
        admin.publish(address, b"a: 9\n")
        assert events.next()["event"] == "published"


def test_stream_continues_after_the_last_event_of_the_client(admin, address):
    first = admin.publish(address, b"a: 1\n")
    second = admin.publish(address, b"a: 2\n")
    with admin.events(config_path(address), query={"after": first["revision"]}) as events:
        assert int(events.next()["id"]) == second["revision"]
    with admin.events(config_path(address), headers={"Last-Event-ID": str(second["revision"])}) as events:
        third = admin.publish(address, b"a: 3\n")
        assert int(events.next()["id"]) == third["revision"]


def test_stream_of_many_configs_sends_the_latest_releases_in_order(admin, app):
    at = admin.publish(f"dev/{app}/default/start", b"x")["revision"]
    body = {"items": [{"prefix": f"dev/{app}/", "revision": at}]}
    with admin.events("/v1/watch", body, method="POST") as events:
        assert events.status == 200
        revisions = [admin.publish(f"dev/{app}/default/{n % 3}", f"{n}")["revision"] for n in range(9)]
        seen = []
        while not seen or seen[-1] < revisions[-1]:
            event = events.next()
            seen.append(int(event["id"]))
            assert event["data"]["address"].startswith(f"dev/{app}/")
        assert seen == sorted(set(seen)) and set(seen) <= set(revisions)
        assert set(revisions[-3:]) <= set(seen)  # replaced releases can be skipped


def test_client_far_behind_gets_everything_once_and_in_order(admin, app):
    names = [f"{number:04}" for number in range(3000)]
    first = admin.post(
        f"/v1/import/dev/{app}", make_zip({f"default/{name}": name.encode() for name in names[:2000]}), expect=200
    ).json()
    for name in names[2000:2050]:
        admin.publish(f"dev/{app}/default/{name}", name.encode())
    last = admin.post(
        f"/v1/import/dev/{app}", make_zip({f"default/{name}": name.encode() for name in names[2050:]}), expect=200
    ).json()
    everything = [f"dev/{app}/default/{name}" for name in names]
    with admin.events("/v1/watch", {"items": [{"prefix": f"dev/{app}/", "revision": 0}]}, method="POST") as events:
        reported = [events.next()["data"] for _ in names]
        assert [item["address"] for item in reported] == everything
        assert (reported[0]["revision"], reported[-1]["revision"]) == (first["revision"], last["revision"])
    at, pages = 0, []
    while page := watch(admin, [{"prefix": f"dev/{app}/", "revision": at}]).json():
        if not page["changes"]:
            break
        at, pages = page["revision"], pages + [[change["address"] for change in page["changes"]]]
    assert sum(pages, []) == everything and len(pages) > 1


def test_idle_stream_sends_keepalives(admin, address):
    admin.publish(address, b"a: 1\n")
    with admin.events(config_path(address)) as events:
        events.next()
        assert events.line().startswith(":")


# --- permissions ---


def test_watch_needs_read_permission(admin, anonymous_client, make_user, address, app):
    admin.publish(address, b"a: 1\n")
    stranger = make_user("viewer", application=f"{app}-other")
    stranger.get(config_path(address), query={"after": 0, "wait": "60s"}, expect=403)
    watch(stranger, [{"address": address, "revision": 0}], "60s", expect=403)
    with stranger.events(config_path(address)) as events:
        assert events.status == 403
    watch(anonymous_client, [{"address": address, "revision": 0}], expect=401)
    anonymous_client.get(config_path(address), query={"after": 0, "wait": "60s"}, expect=401)


def test_prefix_returns_only_readable_configs(admin, make_user, app):
    mine, other = f"dev/{app}/default/a", f"dev/{app}-other/default/a"
    viewer = make_user("viewer", application=app)
    admin.publish(other, b"x")
    admin.publish(mine, b"x")
    for prefix in ("", "dev/", f"dev/{app}", f"dev/{app}/"):
        assert [c["address"] for c in watch(viewer, [{"prefix": prefix, "revision": 0}]).json()["changes"]] == [mine]
    watch(viewer, [{"prefix": f"dev/{app}-other/", "revision": 0}], expect=403)


@pytest.mark.parametrize("end", ["grant", "logout", "disabled", "password"])
def test_client_that_loses_its_permission_gets_no_content(node, admin, make_user, address, app, end):
    admin.publish(address, b"a: 1\n")
    at = admin.read(address).revision
    viewer = make_user("viewer", application=app)
    waiting = BackgroundCall(
        lambda: Client(node, viewer.token).get(config_path(address), query={"after": at, "wait": "60s"})
    )
    watching = BackgroundCall(
        lambda: watch(Client(node, viewer.token), [{"address": address, "revision": at}], "60s", expect=(401, 403))
    )
    wait_for_watchers(node, 2)
    if end == "grant":
        admin.send("DELETE", f"/v1/users/{viewer.name}/grants", {"role": "viewer", "application": app}, expect=200)
    elif end == "logout":
        viewer.post("/v1/logout", expect=204)
    elif end == "disabled":
        admin.put(f"/v1/users/{viewer.name}", {"disabled": True}, expect=200)
    else:
        admin.put(f"/v1/users/{viewer.name}/password", {"password": "another password"}, expect=204)
    admin.publish(address, b"secret: 2\n")
    response = waiting.result()
    assert response.status in (401, 403) and b"secret" not in response.body
    watching.result()


def test_stream_ends_with_its_permission(admin, make_user, address, app):
    admin.publish(address, b"a: 1\n")
    viewer = make_user("viewer", application=app)
    with viewer.events(config_path(address)) as events:
        assert events.next()["event"] == "published"
        viewer.post("/v1/logout", expect=204)
        admin.publish(address, b"a: 2\n")
        assert events.next() is None


# --- slow and disconnected clients ---


def test_disconnected_clients_are_purged(node, admin, address):
    at = admin.publish(address, b"a: 1\n")["revision"]
    request = (
        f"GET {config_path(address)}?after={at}&wait=5m HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {admin.token}\r\n\r\n"
    ).encode()
    sockets = []
    for _ in range(300):
        connection = socket.create_connection(("127.0.0.1", node.port))
        connection.sendall(request)
        sockets.append(connection)
    wait_for_watchers(node, 300)
    for number, connection in enumerate(sockets):
        if number % 2:  # an abrupt end, as of a killed client
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b"\1\0\0\0\0\0\0\0")
        connection.close()
    wait_for_watchers(node, 0)
    wait_until(lambda: node.descriptor_count() < 150, "their sockets are closed")
