"""The copy in Redis: published configs appear there shortly afterwards, and publishes do not wait for Redis."""

import re
import subprocess
import sys
import threading

import pytest
from redis.exceptions import ResponseError

from harness import ROOT
from harness.client import config_path, log_in
from harness.command import Command
from harness.edge_copy import PREFIX, EdgeCopy, next_message
from harness.errors import has_reason
from harness.migrations import make_history, migrate
from harness.node import KILL_WITH_PARENT, wait_until

ADDRESS = "dev/shop/default/application.yaml"


@pytest.fixture
def cache(make_redis):
    """Without a password, as the examples of docs/users/edge.md have it."""
    return make_redis(password=None)


@pytest.fixture
def server(cache):
    return cache.primary


@pytest.fixture
def redis(server):
    return server.client()


@pytest.fixture
def node(make_node, cache):
    return make_node(**cache.settings())


@pytest.fixture
def admin(node):
    return log_in(node)


@pytest.fixture
def copy(redis, admin):
    """The copy, which is whole already."""
    copy = EdgeCopy(redis)
    wait_until(copy.position, "there is a copy")
    return copy


def edge(admin):
    return admin.get("/v1/edge", expect=200).json()


def wait_for_edge(admin, predicate, description):
    return wait_until(lambda: predicate(status := edge(admin)) and status, description)


def edge_health(admin):
    health = admin.get("/healthz", expect=200).json()
    return health["status"], {check["name"]: check for check in health["checks"]}["edge"]


# --- content ---


def test_copies_content_and_metadata_of_published_configs(admin, copy):
    published = admin.publish(ADDRESS, "greeting: hello\n", comment="the first")
    copy.wait_for(ADDRESS, "greeting: hello\n")
    meta = copy.meta(ADDRESS)
    assert meta["version"] == "1" and meta["revision"] == str(published["revision"]) and meta["format"] == "yaml"
    assert meta["author"] == "admin" and meta["comment"] == "the first" and meta["size"] == "16"
    assert copy.matches_published(admin)


def test_copy_that_has_missed_a_purged_deletion_is_filled_again(node, admin, copy, cache):
    admin.publish(ADDRESS, "a: 1\n")
    copy.wait_for(ADDRESS, "a: 1\n")
    away = log_in(node.restart(cache_host="", history_age="1s"))
    away.delete(f"/v1/configs/{ADDRESS}", expect=200)
    away.publish(ADDRESS + ".other", "a: 1\n")
    wait_until(lambda: away.get(f"/v1/releases/{ADDRESS}").status == 404, "the config is forgotten")
    back = log_in(node.restart(**cache.settings()))
    wait_until(lambda: copy.matches_published(back), "the copy lacks the config")


def test_copies_any_bytes_unchanged(admin, copy):
    content = "价: ¥\r\n\t\u00a0"
    admin.publish("dev/shop/default/a.txt", content)
    copy.wait_for("dev/shop/default/a.txt", content)
    assert copy.matches_published(admin)


def test_imported_history_never_reaches_redis(admin, copy):
    admin.publish(f"{ADDRESS}.first", "a: 1\n")
    copy.wait_for(f"{ADDRESS}.first", "a: 1\n")
    subscription = copy.subscribe()
    migrate(admin, {ADDRESS: make_history("a: 1", "a: 2", "a: 3")})
    assert next_message(subscription)["version"] == 3


def test_secret_content_never_reaches_redis(admin, copy, redis):
    admin.publish(ADDRESS, "password: before\n")
    copy.wait_for(ADDRESS, "password: before\n")
    subscription = copy.subscribe()
    with redis.monitor() as commands:
        admin.publish(ADDRESS, "password: hidden\n", secret="true")
        assert next_message(subscription)["secret"] is True
        admin.publish(ADDRESS, "password: hidden too\n")
        next_message(subscription)
        redis.echo("all of it")
        sent = []
        while not sent or "all of it" not in sent[-1]:
            sent.append(commands.next_command()["command"])
    assert any(ADDRESS in command for command in sent) and not [command for command in sent if "hidden" in command]
    assert copy.content(ADDRESS) is None and copy.meta(ADDRESS)["version"] == "3" and copy.matches_published(admin)
    assert admin.read(ADDRESS).text == "password: hidden too\n"
    admin.publish(ADDRESS, "password: none\n", secret="false")
    copy.wait_for(ADDRESS, "password: none\n")
    assert copy.matches_published(admin)


def test_deletion_removes_both_keys(admin, copy):
    admin.publish(ADDRESS, "a: 1\n")
    copy.wait_for(ADDRESS, "a: 1\n")
    admin.delete(config_path(ADDRESS), expect=200)
    wait_until(lambda: copy.content(ADDRESS) is None, "it is gone")
    assert copy.meta(ADDRESS) == {}


def test_sends_a_message_for_each_change_in_order_with_its_revision(admin, copy):
    subscription = copy.subscribe()
    expected = []
    for i in range(50):
        response = admin.publish(ADDRESS if i % 2 else "dev/shop/default/other.yaml", f"a: {i}\n")
        expected.append(
            {
                "key": response["address"],
                "revision": response["revision"],
                "version": response["release"],
                "deleted": False,
            }
        )
    gone = admin.delete(config_path(ADDRESS), expect=200).json()
    expected.append({"key": ADDRESS, "revision": gone["revision"], "version": 25, "deleted": True})
    assert [next_message(subscription) for _ in expected] == expected


def test_reader_finds_the_content_of_each_message(admin, copy):
    subscription = copy.subscribe()
    for i in range(20):
        admin.publish(ADDRESS, f"a: {i}\n")
        message = next_message(subscription)
        assert int(copy.meta(ADDRESS)["revision"]) >= message["revision"]


def test_position_is_the_revision_of_the_node(admin, copy):
    revision = admin.publish(ADDRESS, "a: 1\n")["revision"]
    wait_until(lambda: copy.position()["revision"] == str(revision), "it is there")
    admin.put("/v1/users/lin", {"password": "a good password"}, expect=201)  # changes no config
    wait_until(lambda: int(copy.position()["revision"]) > revision, "nothing is missing there")


# --- faults of Redis ---


def publish_until(done, admin, address=ADDRESS):
    """Publishes continuously on a separate thread. join() returns the number of publishes, or raises the error."""

    class Publisher(threading.Thread):
        published, wrong = 0, None

        def run(self):
            try:
                while not done.is_set():
                    admin.publish(address, f"n: {self.published}\n")
                    self.published += 1
            except BaseException as e:  # raised again by the thread that joins
                self.wrong = e

        def join(self, timeout=None):
            super().join(timeout)
            if self.wrong:
                raise self.wrong
            return self.published

    publishing = Publisher()
    publishing.start()
    return publishing


def test_fills_an_empty_redis_again(admin, copy, redis):
    for i in range(30):
        admin.publish(f"dev/shop/default/{i}.yaml", f"a: {i}\n")
    wait_until(lambda: copy.matches_published(admin), "all is there")
    subscription = copy.subscribe()
    redis.flushall()
    wait_until(copy.position, "it is filled again")
    assert copy.matches_published(admin)
    message = next_message(subscription)
    assert (message["key"], message["version"]) == ("", 0), "whoever has something from before reads again"
    admin.publish(ADDRESS, "a: 1\n")
    copy.wait_for(ADDRESS, "a: 1\n")


def test_keeps_foreign_keys_and_removes_unpublished_configs(admin, copy, redis):
    redis.set(f"{PREFIX}content:dev/shop/default/gone.yaml", "left over")
    redis.hset(f"{PREFIX}meta:dev/shop/default/gone.yaml", "version", 3)
    redis.set(f"{PREFIX}else", "somebody's")
    redis.set("content:dev/shop/default/gone.yaml", "somebody's")
    redis.delete(f"{PREFIX}position")
    wait_until(copy.position, "it is filled again")
    assert not copy.keys() & {f"{PREFIX}content:dev/shop/default/gone.yaml", f"{PREFIX}meta:dev/shop/default/gone.yaml"}
    assert redis.get(f"{PREFIX}else") == redis.get("content:dev/shop/default/gone.yaml") == "somebody's"
    assert not redis.exists(f"{PREFIX}filling")


def test_publishes_continue_without_redis_and_are_copied_later(admin, copy, server):
    done = threading.Event()
    publishing = publish_until(done, admin)
    wait_until(lambda: copy.content(ADDRESS), "what is published is copied")
    server.kill()
    server.remove()
    status = wait_for_edge(admin, lambda edge: edge.get("error"), "the trouble is told")
    assert str(server.port) in status["error"]
    while_gone = publishing.published
    wait_until(lambda: publishing.published > while_gone + 100, "publishes go on")
    server.start()
    wait_until(copy.position, "it is filled again")
    done.set()
    assert publishing.join() > 100
    wait_until(lambda: copy.matches_published(admin), "all is there")
    wait_for_edge(admin, lambda edge: "error" not in edge and edge["lag_revisions"] == 0, "the trouble is over")


def test_paused_redis_delays_no_request(admin, copy, server):
    server.pause()  # connections stay open, but nothing answers
    try:
        for i in range(20):
            admin.publish(ADDRESS, f"a: {i}\n")
        assert admin.read(ADDRESS).text == "a: 19\n"
        wait_for_edge(admin, lambda edge: has_reason(edge.get("error", ""), "redis_timed_out"), "the trouble is told")
    finally:
        server.resume()
    copy.wait_for(ADDRESS, "a: 19\n")
    assert copy.matches_published(admin)


def test_follows_a_failover_and_writes_missing_changes_again(make_node, make_redis):
    cache = make_redis(replica=True, sentinels=True)
    primary, replica = cache.servers
    admin = log_in(make_node(**cache.settings()))
    old, new = EdgeCopy(primary.client()), EdgeCopy(replica.client())
    admin.publish(ADDRESS, "a: 1\n")
    new.wait_for(ADDRESS, "a: 1\n")
    # The replica gets nothing from here on: later writes are lost with the primary.
    replica.client().replicaof("127.0.0.1", 1)
    admin.publish(ADDRESS, "a: 2\n")
    admin.publish("dev/shop/default/other.yaml", "b: 1\n")
    old.wait_for("dev/shop/default/other.yaml", "b: 1\n")
    primary.kill()
    new.wait_for(ADDRESS, "a: 2\n")
    wait_until(lambda: new.matches_published(admin), "all is there")
    status = wait_for_edge(admin, lambda edge: edge["rewinds"] == 1 and edge["lag_revisions"] == 0, "it is told")
    # The endpoints are those of the last check, which can be from before the failover.
    wait_for_edge(
        admin,
        lambda edge: (
            "error" not in edge
            and [(endpoint["address"], endpoint["role"]) for endpoint in edge["endpoints"]][:1]
            == [(replica.address, "primary")]
        ),
        "it goes on",
    )
    assert status["writing"]


def test_does_not_write_to_a_replica(make_node, make_redis):
    cache = make_redis(replica=True)
    admin = log_in(make_node(**{**cache.settings(), "cache_port": cache.replicas[0].port}))
    status = wait_for_edge(admin, lambda edge: edge.get("error"), "it is told")
    assert has_reason(status["error"], "redis_not_primary") and "cache.sentinels" in status["error"]


# --- copies of other clusters ---


def test_keeps_the_copy_of_another_cluster(make_node, cache, redis):
    first = log_in(make_node(**cache.settings()))
    first.publish(ADDRESS, "a: of the first\n")
    copy = EdgeCopy(redis)
    copy.wait_for(ADDRESS, "a: of the first\n")
    node = make_node(**cache.settings())
    second = log_in(node)
    second.publish(ADDRESS, "a: of the second\n")
    status = wait_for_edge(
        second, lambda edge: has_reason(edge.get("error", ""), "edge_copy_of_other_cluster"), "it is refused"
    )
    assert "cache.key_prefix" in status["error"]
    levels = wait_until(
        lambda: [record["level"] for record in node.records() if record["message"] == "cannot write the edge copy"],
        "the log says so, too",
    )
    assert levels == ["error"]
    assert copy.matches_published(first)
    node.restart(cache_key_prefix="second:")
    EdgeCopy(redis, "second:").wait_for(ADDRESS, "a: of the second\n")
    assert copy.content(ADDRESS) == "a: of the first\n"


@pytest.mark.parametrize("forged", [{"release": "1000000"}, {"revision": "1000000"}, {"release_revision": "1"}])
def test_fills_the_copy_again_after_a_restore(node, admin, copy, redis, forged):
    """After a restore from a backup, the positions are higher or belong to other changes."""
    admin.publish(ADDRESS, "a: 1\n")
    copy.wait_for(ADDRESS, "a: 1\n")
    node.stop()
    redis.set(f"{PREFIX}content:{ADDRESS}", "a: of another history\n")
    redis.set(f"{PREFIX}content:dev/shop/default/gone.yaml", "of another history")
    redis.hset(f"{PREFIX}position", mapping=forged)
    node.start()
    copy.wait_for(ADDRESS, "a: 1\n")
    wait_until(lambda: copy.matches_published(log_in(node)), "all is right")
    assert "does not match the history of this cluster" in node.log()


def test_continues_at_its_position_after_a_restart(node, admin, copy):
    admin.publish(ADDRESS, "a: 1\n")
    copy.wait_for(ADDRESS, "a: 1\n")
    subscription = copy.subscribe()
    node.restart()
    response = log_in(node).publish(ADDRESS, "a: 2\n")
    assert next_message(subscription)["revision"] == response["revision"], "nothing was written twice"


# --- status ---


def test_node_without_redis_reports_that(make_node):
    node = make_node()
    assert "cache.host" in log_in(node).get("/v1/edge", expect=404).json()["error"]["message"]
    assert "edge" not in {check["name"] for check in log_in(node).get("/healthz").json()["checks"]}
    assert not [name for name in node.metrics() if name.startswith("config_center_edge")]


def test_status_is_in_api_command_health_and_metrics(node, admin, copy, server, tmp_path):
    revision = admin.publish(ADDRESS, "a: 1\n")["revision"]
    status = wait_for_edge(admin, lambda edge: edge["revision"] >= revision and edge["batches"] >= 1, "all is there")
    assert status["writing"] and status["lag_revisions"] == 0 and status["lag_seconds"] == 0
    wait_for_edge(
        admin,
        lambda edge: (
            edge["endpoints"]
            and edge["endpoints"][0]["address"] == server.address
            and edge["endpoints"][0]["role"] == "primary"
        ),
        "where it is",
    )
    assert edge_health(admin)[1]["status"] == "ok"
    metrics = node.metrics()
    assert metrics["config_center_edge_up"] == 1 and metrics["config_center_edge_batches_total"] >= 1
    assert metrics["config_center_edge_lag_revisions"] == 0

    command = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    assert server.address in command("cluster", "edge", "status").stdout
    assert command.json("cluster", "edge", "status")["writing"] is True

    server.kill()
    admin.publish(ADDRESS, "a: 2\n")
    wait_for_edge(admin, lambda edge: edge.get("error") and edge["lag_revisions"] >= 1, "it is told")
    state, check = edge_health(admin)
    assert state == "degraded" and check["status"] == "failing" and str(server.port) not in check["message"]
    assert node.probe("/readyz") == 200
    wait_until(lambda: node.metrics()["config_center_edge_errors_total"] >= 1, "the writer has noticed it, too")
    assert node.metrics()["config_center_edge_up"] == 0
    assert "\nerror  " in command("cluster", "edge", "status").stdout


def test_authenticates_and_reports_a_wrong_password(make_node, make_redis):
    cache = make_redis()
    node = make_node(**{**cache.settings(), "cache_password": "another"})
    status = wait_for_edge(log_in(node), lambda edge: edge.get("error"), "it is told")
    assert "cache.password" in status["error"] and "another" not in node.log()
    node.restart(cache_password=cache.password)
    wait_until(EdgeCopy(cache.client()).position, "there is a copy")


# --- examples of docs/users/edge.md ---

PAGE = (ROOT / "docs/users/edge.md").read_text()


def example(language, server):
    return (
        re.search(rf"^```{language}\n(.*?)^```", PAGE[PAGE.index("## Client examples") :], re.S | re.M)
        .group(1)
        .replace("6379", str(server.port))
    )


def test_python_example_of_the_documentation_reads_and_subscribes(admin, copy, server):
    copy.wait_for(admin.publish(ADDRESS, "a: 1\n")["address"], "a: 1\n")
    program = subprocess.Popen(
        [*KILL_WITH_PARENT, sys.executable, "-c", example("python", server)], stdout=subprocess.PIPE, text=True
    )
    try:
        assert program.stdout.readline().split(maxsplit=1)[1] == "a: 1\n"
        program.stdout.readline()  # the end of the content
        revision = admin.publish(ADDRESS, "a: 2\n")["revision"]
        assert program.stdout.readline() == f"{revision} a: 2\n"
    finally:
        program.kill()
        program.communicate()


def test_shell_example_of_the_documentation_reads(admin, copy, server):
    copy.wait_for(admin.publish(ADDRESS, "a: 1\n")["address"], "a: 1\n")
    reading = "".join(line for line in example("sh", server).splitlines(True) if "SUBSCRIBE" not in line)
    reading = reading.replace("redis-cli", f"redis-cli -p {server.port}")
    result = subprocess.run(["sh", "-ec", reading], capture_output=True, text=True, check=True, timeout=60)
    assert result.stdout.startswith("a: 1\n") and "revision" in result.stdout


def test_reader_account_of_the_documentation_can_only_read_and_subscribe(admin, copy, server, redis):
    copy.wait_for(admin.publish(ADDRESS, "a: 1\n")["address"], "a: 1\n")
    redis.execute_command(re.search(r"`(ACL SETUSER .*?)`", PAGE).group(1))
    reader = server.client(username="reader", password="PASSWORD")
    both = reader.pipeline().get(f"{PREFIX}content:{ADDRESS}").hgetall(f"{PREFIX}meta:{ADDRESS}").execute()
    assert both[0] == "a: 1\n" and both[1]["version"] == "1"
    subscription = reader.pubsub()
    subscription.subscribe(f"{PREFIX}changes")
    assert wait_until(subscription.get_message, "an answer")["type"] == "subscribe"
    with pytest.raises(ResponseError):
        reader.delete(f"{PREFIX}content:{ADDRESS}")
    with pytest.raises(ResponseError):
        reader.publish(f"{PREFIX}changes", "{}")
