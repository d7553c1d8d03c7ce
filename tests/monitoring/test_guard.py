"""A real Prometheus, which scrapes itself, guards the steps of a change."""

import json

import pytest

from harness.changes import read, start_gray
from harness.client import log_in
from harness.monitoring.stack import Program, fetch
from harness.node import wait_until

pytestmark = pytest.mark.release


@pytest.fixture
def prometheus(closing, tmp_path):
    settings = tmp_path / "prometheus.yml"
    arguments = [f"--config.file={settings}", f"--storage.tsdb.path={tmp_path}/series"]
    server = closing(Program("prometheus", tmp_path / "prometheus", arguments))
    job = {"job_name": "self", "scrape_interval": "1s", "static_configs": [{"targets": [server.address]}]}
    settings.write_text(json.dumps({"scrape_configs": [job]}))
    server.start()
    wait_until(lambda: json.loads(fetch(f"{server.url}/api/v1/query", query="up"))["data"]["result"], "it has scraped")
    return server


def test_query_decides_the_steps(prometheus, make_node):
    admin = log_in(make_node(notifications_receivers="any"))

    def roll_out(application, query):
        address = f"dev/{application}/default/a.properties"
        admin.publish(address, b"a=1\n")
        guard = {"prometheus_url": prometheus.url, "query": query, "on_failure": "stop"}
        steps = {"percents": [10, 50], "interval": "1s", "then_publish": True, "guard": guard}
        change = start_gray(admin, address, "a=2\n", steps=steps)
        return wait_until(
            lambda: (now := read(admin, change))["state"] in ("published", "stopped") and now, f"{query} decides"
        )

    assert roll_out("healthy", 'up{job="self"} == 0')["state"] == "published"
    for application, query, reason in [
        ("failing", 'up{job=~"self|a b&c"} + 1 > 1', "1 result"),
        ("mistyped", "rate(up[1m]", "unclosed left parenthesis"),
    ]:
        change = roll_out(application, query)
        assert change["state"] == "stopped" and reason in change["stop"]["text"], change["stop"]
