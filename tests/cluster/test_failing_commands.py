"""A command that hits a bug fails alone: all nodes undo it, and go on."""

import itertools

from harness import api_operations as api
from harness.client import config_path, log_in
from harness.errors import has_reason
from harness.node import wait_until
from harness.upgrade import next_release
from harness.zip_files import make_zip, read_zip

CONFIG = "dev/shop/default/a.txt"
NOT_COMMANDS = api.MEMBERSHIP_OPERATIONS | api.DATABASE_OPERATIONS | api.COOKIE_OPERATIONS | api.LOGOUT_OPERATIONS


def inject_failures(node):
    node.stop()
    node.program = next_release.PROGRAM
    node.start()


def test_a_failure_at_each_write_of_each_change_leaves_three_equal_nodes(make_cluster):
    cluster = make_cluster()
    for node in cluster:
        inject_failures(node)
    cluster.wait_converged()
    admin, clients, failures = cluster.client(1), itertools.cycle(map(cluster.client, (1, 2, 3))), 0
    for n, ((method, template), operation) in enumerate(api.SAMPLE_REQUESTS.items()):
        is_read = method in ("GET", "HEAD") or template in api.READ_ONLY_PATHS
        if is_read or (method, template) in NOT_COMMANDS:
            continue
        request = operation.kwargs(n, operation.prepare(admin, n))
        for write in itertools.count(1):
            request["headers"]["X-Request-Id"] = f"fail-write-{write}"
            response = next(clients).send(method, **request)
            if response.status != 500:
                break
            assert has_reason(response, "command_failed"), response
            failures += 1
        assert response.status < 300 and write > 1, (method, template, response)

    admin.publish(CONFIG, b"still possible")
    cluster.wait_converged()
    assert [node.metrics()["config_center_failed_commands_total"] for node in cluster] == [failures] * 3
    assert len(admin.items("/v1/audit", outcome="internal")) == failures
    cluster.stop()
    cluster.start()
    cluster.wait_converged()
    assert cluster.client(2).read(CONFIG).body == b"still possible"


def test_a_large_import_that_fails_halfway_says_so_and_can_be_repeated(make_node):
    node = make_node()
    inject_failures(node)
    admin = log_in(node)
    done = {f"a{number // 10}/default/{number}.txt": b"1" for number in range(100)}
    files = done | {f"large/default/{number}.txt": b"1" for number in range(1000)}
    # Only the command of the large application has so many writes.
    failed = admin.post("/v1/import/dev", make_zip(files), headers={"X-Request-Id": "fail-write-900"})
    assert has_reason(failed, "import_interrupted", count=100, total=1100)
    assert read_zip(admin.get("/v1/export/dev", expect=200).body) == done
    admin.post("/v1/import/dev", make_zip(files), expect=200)
    assert read_zip(admin.get("/v1/export/dev", expect=200).body) == files


def test_released_program_ignores_a_request_to_fail(make_cluster):
    admin = make_cluster().client(1)
    admin.put(config_path(CONFIG), b"made", headers={"X-Request-Id": "fail-write-1"}, expect=201)


def test_node_on_which_alone_a_command_fails_fetches_the_state_again(make_cluster):
    cluster = make_cluster()
    inject_failures(cluster[3])
    leader = cluster.wait_leader(other_than=3)

    cluster.client(leader).put(config_path(CONFIG), b"made", headers={"X-Request-Id": "fail-write-2"}, expect=201)

    wait_until(lambda: (cluster[3].data / "damaged-state/reason").exists(), "it has set its state aside")
    cluster.wait_converged()
    assert cluster.client(3).read(CONFIG, consistency="strong").body == b"made"
