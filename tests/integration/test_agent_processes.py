"""What agent, run and watch report about their process: its program's health and counts of requests, and a planned end."""

import contextlib
import functools
import http.server
import signal
import threading
import tomllib

import pytest

from harness import TESTS
from harness.agent import wait_for_state
from harness.conformance.stub_proxy import StubProxy
from harness.node import wait_until

pytestmark = pytest.mark.ci


@pytest.fixture
def proxy(reader, node, admin, address):
    admin.publish(address, b"a: 1\n")
    with contextlib.closing(StubProxy(node)) as recorder:
        reader.node = None
        reader.variables |= {"CONFIG_CENTER_SERVER": recorder.url, "CONFIG_CENTER_INSTANCE": "one"}
        yield recorder


@pytest.fixture
def site(tmp_path):
    """A directory, and the URL at which it is served."""
    directory = tmp_path / "site"
    directory.mkdir()
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=directory)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True).start()
        yield directory, f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def reported(proxy, member, instance="one"):
    return [report["process"].get(member) for report in proxy.reports(instance)]


def test_agent_counts_the_requests_on_each_page_of_metrics(start, proxy, site, address, tmp_path):
    directory, url = site
    pages = tomllib.loads((TESTS / "conformance/metrics_pages.toml").read_text())["pages"]
    for number, page in enumerate(pages):
        name = f"page-{number}"
        (directory / name).write_text(page["text"])
        variables = {"CONFIG_CENTER_INSTANCE": name, "CONFIG_CENTER_METRICS_URL": f"{url}/{name}"}
        agent = start("agent", "--file", f"{address}={tmp_path}/{name}", **variables)
    for number, page in enumerate(pages):
        counts = functools.partial(reported, proxy, "requests", f"page-{number}")
        agent.wait_for(lambda counts=counts: len(counts()) >= 3, "the reports are repeated")
        expected = {name: count for name, count in page.get("requests", {}).items() if count}
        assert next(filter(None, counts()), {}) == expected, page["name"]


def test_agent_reports_the_health_once_its_program_was_healthy(start, proxy, site, address, tmp_path):
    directory, url = site
    agent = start("agent", "--file", f"{address}={tmp_path}/a", "--health-url", f"{url}/healthz")
    agent.wait_for(lambda: len(proxy.reports("one")) >= 2, "the reports are repeated")
    assert set(reported(proxy, "healthy")) == {None}
    (directory / "healthz").touch()
    agent.wait_for(lambda: reported(proxy, "healthy")[-1] is True, "it is healthy")
    (directory / "healthz").unlink()
    agent.wait_for(lambda: reported(proxy, "healthy")[-1] is False, "it is unhealthy")


def test_agent_is_one_process_until_it_says_goodbye(start, proxy, address, tmp_path):
    agent = start("agent", "--file", f"{address}={tmp_path}/a")
    agent.wait_for(lambda: proxy.reports("one"), "the first report")
    before = len(proxy.reports("one"))
    agent.process.send_signal(signal.SIGHUP)
    agent.wait_for_log("settings reloaded")
    agent.wait_for(lambda: len(proxy.reports("one")) > before, "a report with the new settings")
    assert agent.end() == 0
    *earlier, last = (report["process"] for report in proxy.reports("one"))
    assert earlier == [{"id": last["id"]}] * len(earlier) and last == {"id": last["id"], "goodbye": True}


def test_goodbye_reaches_the_configs_of_every_state(start, admin, address, tmp_path):
    other = address.replace("application", "other")
    admin.publish(address, b"a: 1\n")
    admin.publish(other, b"b: 1\n")
    files = f"{{path: {tmp_path}/a, config: {address}}}, {{path: {tmp_path}/b, config: {other}, confirm: 'true'}}"
    (tmp_path / "agent.yaml").write_text(f"files: [{files}]")
    agent = start("agent", "--config", tmp_path / "agent.yaml")
    wait_for_state(agent, admin, address, "delivered")
    wait_for_state(agent, admin, other, "applied")
    assert agent.end() == 0
    assert admin.items("/v1/instances", address=address) == admin.items("/v1/instances", address=other) == []


@pytest.mark.parametrize(
    "end, status, goodbye", [("exit 0", 0, True), ("kill $PPID; sleep 1000", 143, True), ("exit 3", 3, None)]
)
def test_run_says_goodbye_only_at_a_planned_end(reader, proxy, address, end, status, goodbye):
    reader("run", "--restart", "--from", address, "--", "sh", "-c", end, expect=status)
    assert reported(proxy, "goodbye")[-1] is goodbye


@pytest.mark.parametrize(
    "options, status, goodbye",
    [
        (["--initial", "--once", "--exec", "true"], 0, True),
        (["--timeout", "100ms", "--exec", "true"], 0, True),
        (["--initial", "--once", "--exec", "false"], 1, None),
    ],
    ids=["job", "job without a change", "failed job"],
)
def test_watch_says_goodbye_only_at_a_planned_end(reader, proxy, address, options, status, goodbye):
    reader("watch", address, *options, expect=status)
    assert reported(proxy, "goodbye")[-1] is goodbye


def test_watch_that_is_stopped_leaves_the_list_and_still_ends_by_the_signal(start, admin, address):
    admin.publish(address, b"a: 1\n")
    watch = start("watch", address, "--initial", "--exec", "true")
    wait_for_state(watch, admin, address, "applied")
    assert watch.end() == -signal.SIGTERM
    assert admin.items("/v1/instances", address=address) == []


def test_run_with_a_signal_names_the_keys_that_need_a_restart(start, proxy, admin, address):
    original = b"pool: {max-size: 1}\nremoved: 1\nsame: 1\n"
    admin.publish(address, original)
    running = start("run", "--signal", "CONT", "--from", address, "--", "sleep", "1000")
    wait_for_state(running, admin, address, "delivered")
    changed = b"added: 1\npool: {max-size: 2}\nsame: 1\n"
    for content, keys in [(changed, ["added", "pool.max-size", "removed"]), (original, None)]:
        wait_for_state(running, admin, address, "delivered", admin.publish(address, content)["revision"])
        assert proxy.reports("one")[-1].get("restart_keys") == keys


def test_restart_by_run_is_not_unhealthy_and_is_applied_once_healthy(start, proxy, site, admin, address):
    directory, url = site
    (directory / "healthz").touch()
    program = f"trap 'rm {directory}/healthz; exit' TERM; echo $A; sleep 1000"
    running = start("run", "--restart", "--health-url", f"{url}/healthz", "--from", address, "--", "sh", "-c", program)
    running.wait_for(lambda: running.output() and True in reported(proxy, "healthy"), "it is healthy")
    revision = admin.publish(address, b"a: 2\n")["revision"]
    running.wait_for(lambda: running.output().split() == ["1", "2"], "it has restarted")
    before = len(proxy.reports("one"))
    running.wait_for(lambda: len(proxy.reports("one")) >= before + 7, "its first five seconds are over")
    assert proxy.reports("one")[-1]["state"] == "applying"
    (directory / "healthz").touch()
    wait_for_state(running, admin, address, "applied", revision)
    assert False not in reported(proxy, "healthy")


@pytest.mark.stress
def test_content_is_not_applied_if_the_program_never_becomes_healthy_again(start, proxy, site, admin, address):
    directory, url = site
    program = f"[ $A = 1 ] && touch {directory}/healthz || rm {directory}/healthz; sleep 1000"
    running = start("run", "--restart", "--health-url", f"{url}/healthz", "--from", address, "--", "sh", "-c", program)
    wait_for_state(running, admin, address, "applied")
    admin.publish(address, b"a: 2\n")
    wait_until(lambda: reported(proxy, "healthy").count(False) >= 3, "its minute to start is over", 120)
    assert proxy.reports("one")[-1]["state"] == "applying"
