"""What the outcome of a change says if its instances cannot vouch for it, or if the trouble is that of many."""

import contextlib
import http.server
import itertools
import threading

from harness.agent import reader, start, wait_for_state  # noqa: F401 (fixtures)
from harness.baking import NEW, Shop
from harness.changes import CHANGES, read
from harness.node import wait_until


def roll_out(admin, address, content):
    """Returns the change, once its steps have ended."""
    steps = {"instances": 1, "percents": [100], "interval": "2s", "then_publish": True}
    body = {"edits": [{"address": address, "content": content}], "targeting": {"name": "canary", "steps": steps}}
    number = admin.post(CHANGES, body, expect=201).json()["number"]
    return wait_until(lambda: (change := read(admin, number))["state"] != "rolling_out" and change, "the steps end", 60)


def test_a_value_that_an_inherited_variable_hides_is_not_applied(start, admin, address):  # noqa: F811 (a fixture)
    admin.publish(address, "pool: 4\n")
    running = start("run", "--restart", "--from", address, "--", "sh", "-c", "echo $POOL; sleep 1000", POOL="1")
    wait_for_state(running, admin, address, "applied")
    evidence = roll_out(admin, address, "pool: 8\n")["evidence"]
    assert evidence["overridden_keys"] == ["pool"] and not evidence.get("validated") and not evidence.get("healthy")
    wait_for_state(running, admin, address, "delivered")
    assert set(running.output().split()) == {"1"}


def test_counters_of_one_worker_at_a_time_make_no_change_healthy(start, admin, address, tmp_path):  # noqa: F811 (a fixture)
    reads = itertools.count()

    class Workers(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            number = next(reads)
            self.send_response_only(200)
            self.end_headers()
            self.wfile.write(b'http_requests_total{status="2xx"} %d\n' % (number + 30_000 * (number % 2)))

    with http.server.HTTPServer(("127.0.0.1", 0), Workers) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            admin.publish(address, "pool: 4\n")
            url = f"http://127.0.0.1:{server.server_port}/metrics"
            agent = start("agent", "--file", f"{address}={tmp_path}/shop.yaml", CONFIG_CENTER_METRICS_URL=url)
            wait_until(lambda: "their counters jump" in agent.log(), "the agent warns", 90)
            evidence = roll_out(admin, address, "pool: 8\n")["evidence"]
        finally:
            server.shutdown()
    assert evidence["unusable_metrics"] and not evidence.get("healthy")


def test_an_outage_of_several_applications_rolls_back_the_change_of_none(node, admin, app):
    with contextlib.ExitStack() as stack:
        shops = [stack.enter_context(contextlib.closing(Shop(node, admin, f"{app}-{name}"))) for name in "abc"]
        changes = {shop: shop.publish() for shop in shops[:2]}
        for shop in shops:
            shop.fails = lambda values: True
        for shop, number in changes.items():
            assert shop.wait_for_stop(number)["stop"]["rollback_withheld"] == "not_cause"
        for shop in shops:
            shop.fails = lambda values: False
        for shop, number in changes.items():
            shop.wait_until_all_have(2)
            assert (read(admin, number)["state"], shop.content()) == ("published", NEW)
        assert all(program.pools == [1] for program in shops[2].programs)
