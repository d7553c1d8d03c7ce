"""What a process says about itself: its goodbye, its listeners, its health and its requests."""

import http.server
import json
import re
import signal
import threading
import tomllib

import pytest

from harness import ROOT
from harness.changes import change_path
from harness.conformance.application import Application
from harness.conformance.stub_proxy import NO_RESPONSE, error, response
from harness.node import free_port, wait_until

PAGES = tomllib.loads((ROOT / "tests/conformance/metrics_pages.toml").read_text())["pages"]
ALWAYS_PROMISE = ("python", "node")  # The others cannot see each planned exit without the program's help.
WORK = ("healthy", "requests", "metrics_problem")


class Site(http.server.ThreadingHTTPServer):
    """Stands for the program's own port, and has one page. With the status None, it never responds."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.server.headers.append(self.headers)
            status, text = self.server.page
            if status:
                self.wfile.write(response(status, text, Connection="close", Location="/elsewhere"))
            else:
                self.rfile.read()

    def __init__(self, status, text=""):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.page, self.headers, self.url = (status, text), [], f"http://127.0.0.1:{self.server_port}/page?a=b"
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()


@pytest.fixture
def run(start, shop, stub_proxy):
    """run(*arguments, **settings) → programs that have reported "hello" through `stub_proxy`."""

    def run(*arguments, **settings):
        shop.publish("hello")
        programs = start(shop, *arguments, servers=[stub_proxy], **settings).get("hello")
        shop.wait_state(programs, "applied")
        return programs

    return run


def bodies(stub_proxy, program):
    return [request.json() for request in stub_proxy.requests(program.name)]


def wait_for_body(stub_proxy, program, is_expected):
    def find():
        return next(filter(is_expected, bodies(stub_proxy, program)), None)

    try:
        return wait_until(find, f"{program.name} sends the expected request", 12)
    except AssertionError as failure:
        raise AssertionError(f"{failure}; the last ones are {bodies(stub_proxy, program)[-2:]}") from None


def wait_for_work(stub_proxy, programs, **work):
    """Ends all waits at once, as a server does during a rollout, until the programs report exactly this."""

    def has_work(body):
        return {name: value for name, value in body["process"].items() if name in WORK} == work

    stub_proxy.respond_with(response(204))
    for program in programs:
        wait_for_body(stub_proxy, program, has_work)


def show_count(site, stub_proxy, programs, completed):
    """Changes the metrics page, and waits until all programs have reported it."""
    site.page = 200, f'http_requests_total{{code="200"}} {completed}\n'
    wait_for_work(stub_proxy, programs, requests={"completed": completed, "failed": 0, "slow": 0})


def goodbyes(stub_proxy, program):
    return [body for body in bodies(stub_proxy, program) if body["process"].get("goodbye")]


def command(programs, *lines):
    for program in programs:
        for line in lines:
            program.send(line)
            program.line()


def test_each_process_has_one_id_from_its_first_request_to_its_goodbye(run, stub_proxy):
    for _ in range(2):
        run().close()
    for program in (programs := run()):
        ids = [body["process"]["id"] for body in bodies(stub_proxy, program)]
        assert len(set(ids)) == 3 and all(re.fullmatch("[0-9a-f]{16}", id) for id in ids), program.name
        assert [body["process"]["id"] for body in goodbyes(stub_proxy, program)] == list(dict.fromkeys(ids))[:2]
    wait_for_work(stub_proxy, programs)


def test_goodbye_has_the_report_and_the_final_counts(run, stub_proxy):
    programs = run()
    command(programs, "request 0.1 ok", "request 1.5 ok", "request 0.1 failed", "request 2 failed", "healthy true")
    programs.close()
    for program in programs:
        [body] = goodbyes(stub_proxy, program)
        assert "wait" not in body and body["applied"] == body["after"], program.name
        counts = {"completed": 4, "failed": 2, "slow": 2, "duration_ms": 3700}
        assert body["process"]["requests"] == counts, program.name
        assert body["process"]["healthy"] is True, program.name


@pytest.mark.parametrize("status", [0, 3, -signal.SIGTERM])
def test_promised_goodbye_is_said_at_a_planned_exit_and_never_at_an_error(run, stub_proxy, status):
    programs = run()
    programs.is_running = False
    for program in programs:
        program.send(f"exit {status}") if status >= 0 else program.process.terminate()
    for program in programs:
        program.wait_for_exit(status)
        has_promised = any(body["process"].get("says_goodbye") for body in bodies(stub_proxy, program))
        assert has_promised or program.name not in ALWAYS_PROMISE, program.name
        if status == 3 or has_promised:
            # Python does not reveal the status of an exit.
            assert len(goodbyes(stub_proxy, program)) == (status != 3 or program.name == "python"), program.name


def test_refused_start_says_no_goodbye(start, shop, stub_proxy):
    shop.publish("bad", size=0)
    (programs := start(shop, servers=[stub_proxy])).fail()
    assert not [program.name for program in programs if goodbyes(stub_proxy, program)]


def test_server_that_is_polled_again_after_a_failure_gets_the_goodbye(run, stub_proxy):
    programs = run()
    stub_proxy.respond_with(error(503), NO_RESPONSE, response(204)).wait_for(programs, 2)
    programs.close()
    assert not [program.name for program in programs if not goodbyes(stub_proxy, program)]


def test_server_gets_no_goodbye_during_its_backoff(run, stub_proxy):
    programs = run()
    stub_proxy.respond_with(error(503, "overloaded", Retry_After=60))
    for program in programs:
        wait_until(lambda: "overloaded" in program.log(), f"{program.name} backs off", 12)
    programs.close()
    assert not [program.name for program in programs if goodbyes(stub_proxy, program)]


def test_polls_go_on_while_a_listener_runs_and_the_latest_change_waits_for_it(run, shop, stub_proxy):
    def applying(program):
        return [body for body in bodies(stub_proxy, program) if body.get("applying")]

    def wait_for_cursors(count):
        for program in programs:
            wait_until(lambda: len({body["after"] for body in applying(program)}) == count, f"{program.name} polls", 12)

    programs = run()
    shop.publish("wait in listener")
    programs.get("wait in listener")
    wait_for_cursors(1)
    for count, greeting in enumerate(["skipped", "latest"], 2):
        shop.publish(greeting)
        wait_for_cursors(count)
    for program in programs:
        [(wait, applied)] = {(body["wait"], body["applied"]) for body in applying(program)}
        assert wait == "1s" and applied not in {body["after"] for body in applying(program)}, program.name
    for program in programs:
        program.send("release")
    shop.wait_state(programs.get("latest"), "applied")


def test_exception_in_a_listener_refuses_and_brings_the_old_value_back(run, start, shop, stub_proxy):
    programs = run()
    shop.publish("throw in listener")
    programs.get("throw in listener").get("hello")
    shop.wait_state(programs, "refused", "listener")
    for program in programs:
        assert program.log(), f"{program.name} has not logged the exception"
    programs.assert_values_unchanged()
    programs.close()
    programs = start(shop, "--start-timeout", "1", servers=[stub_proxy.respond_with(error(503))]).get("hello")
    shop.publish("bye")
    stub_proxy.forward()
    shop.wait_state(programs.get("bye"), "applied")


def test_refusal_that_a_newer_snapshot_has_overtaken_is_repeated_if_the_value_is_still_bad(run, shop, stub_proxy):
    programs = run()
    shop.publish("wait and throw")
    programs.get("wait and throw")
    cursors = [wait_for_body(stub_proxy, program, lambda body: body.get("applying"))["after"] for program in programs]
    shop.commit({"other.yaml": "other: 1"})
    for program, cursor in zip(programs, cursors):
        wait_for_body(stub_proxy, program, lambda body: body.get("applying") and body["after"] != cursor)
        program.send("release")
        program.send("release")
    shop.wait_state(programs, "refused", "listener")


def test_exception_in_the_first_call_of_a_listener_is_a_refusal_that_keeps_the_value(start, shop, stub_proxy):
    shop.publish("throw in listener")
    programs = start(shop, servers=[stub_proxy]).get("throw in listener")
    for program in programs:
        assert "applied" not in wait_for_body(stub_proxy, program, lambda body: body.get("refusal")), program.name
    programs.assert_values_unchanged()
    shop.publish("bye")
    shop.wait_state(programs.get("bye"), "applied")


def test_restart_keys_are_the_leaves_that_differ_from_the_first_applied_snapshot(start, shop, stub_proxy):
    def publish(greeting, **others):
        shop.commit({"order.yaml": json.dumps({"greeting": greeting, **others})})

    def assert_reported(keys, state="applied"):
        shop.wait_state(programs, state)
        for program in programs:
            assert bodies(stub_proxy, program)[-1].get("restart_keys") == keys, program.name

    first = {"server": {"port": 80, "tls": {"on": True}}, "hosts": ["a"], "servers": 1}
    publish("first", **first)
    programs = start(shop, "--restart-key", "server", "--restart-key", "hosts", servers=[stub_proxy]).get(
        "first", hosts=["a"]
    )
    assert_reported(None)
    for greeting in ("changed", "still changed"):
        publish(greeting, server={"port": 81, "name": "a", "proxy": None}, hosts=["a", "b"], servers=2)
        programs.get(greeting, hosts=["a", "b"])
        assert_reported(changed := ["hosts", "server.name", "server.port", "server.tls.on"])
    publish("throw in check", **first)
    assert_reported(changed, "refused")
    publish("changed back", **first)
    programs.get("changed back", hosts=["a"])
    assert_reported(None)
    for program in programs:
        assert program.log().count("need a restart") == 1 and ", ".join(changed) in program.log(), program.name


def test_program_that_starts_with_its_copy_needs_a_restart_for_what_it_has_missed(run, start, shop, stub_proxy):
    run().close()
    shop.publish("bye")
    stub_proxy.respond_with(error(503))
    programs = start(shop, "--restart-key", "greeting", "--start-timeout", "0.2", servers=[stub_proxy]).get("hello")
    stub_proxy.forward()
    for program in programs.get("bye"):
        wait_for_body(stub_proxy, program, lambda body: body.get("restart_keys") == ["greeting"])


@pytest.mark.release
def test_evidence_of_a_rollout_names_the_restart_keys(start, make_node):
    shop = Application.at(make_node())
    shop.publish("hello")
    programs = start(shop, "--restart-key", "pool").get("hello")
    shop.wait_state(programs, "applied")
    shop.admin.put("/v1/environments/prod", {"steps": {"percents": [100], "interval": "1s"}}, expect=200)
    path = change_path(shop.publish("bye", size=2)["changes"][0])
    programs.get("bye", size=2)
    change = wait_until(lambda: (now := shop.admin.get(path).json())["state"] != "rolling_out" and now, "it ends", 60)
    assert (change["state"], change["evidence"]["restart_keys"]) == ("published", ["pool.size"])


def test_polls_carry_the_health_and_the_counts_of_the_program(run, stub_proxy):
    programs = run()
    command(programs, "healthy false", "request 1 failed")
    counts = {"completed": 1, "failed": 1, "slow": 0, "duration_ms": 1000}
    wait_for_work(stub_proxy, programs, healthy=False, requests=counts)
    command(programs, "healthy true", "request 1.1 ok")
    counts = {"completed": 2, "failed": 1, "slow": 1, "duration_ms": 2100}
    wait_for_work(stub_proxy, programs, healthy=True, requests=counts)


def test_durations_below_a_millisecond_add_up(run, stub_proxy):
    programs = run()
    command(programs, "request 0.0004 ok")
    wait_for_work(stub_proxy, programs, requests={"completed": 1, "failed": 0, "slow": 0})
    command(programs, *["request 0.0004 ok"] * 7)
    wait_for_work(stub_proxy, programs, requests={"completed": 8, "failed": 0, "slow": 0, "duration_ms": 3})


@pytest.mark.parametrize("language", ["python", "go"])
def test_logged_errors_are_counted_except_those_of_the_library(run, shop, stub_proxy, language):
    [program] = programs = run()
    assert bodies(stub_proxy, program)[-1]["process"]["logged_errors"] == 0
    shop.publish("throw in listener")
    shop.wait_state(programs.get("throw in listener").get("hello"), "refused")
    command(programs, "log error", "log warning", "log error")
    programs.close()
    assert [body["process"]["logged_errors"] for body in goodbyes(stub_proxy, program)] == [2]
    assert program.log().count("a job has failed") == 3


def test_counts_are_read_from_the_metrics_url(run, stub_proxy, closing):
    site = closing(Site(200))
    programs = run(metrics_url=site.url)
    # Counts that fall would make the page unusable.
    for page in sorted(PAGES, key=lambda page: page.get("requests", {}).get("completed", 0)):
        print(page["name"])
        site.page = 200, page["text"]
        work = {"requests": page.get("requests"), "metrics_problem": page.get("problem")}
        wait_for_work(stub_proxy, programs, **{name: value for name, value in work.items() if value})
    for status in (500, None):
        site.page = 200, PAGES[0]["text"]
        wait_for_work(stub_proxy, programs, requests=PAGES[0]["requests"])
        site.page = status, PAGES[0]["text"]
        wait_for_work(stub_proxy, programs)
    assert not [headers for headers in site.headers if "Authorization" in headers]


def test_requests_for_the_two_urls_are_no_traffic(run, stub_proxy, closing):
    routes = {"/page": 1, "/ping": 2, "/ping/pong": 4, "/my/page": 8}
    lines = [f'http_requests_total{{code="200",path="{route}"}} {count}\n' for route, count in routes.items()]
    site = closing(Site(200, "".join(lines)))
    programs = run(metrics_url=site.url, health_url=site.url.replace("/page", "/ping"))
    wait_for_work(stub_proxy, programs, healthy=True, requests={"completed": 12, "failed": 0, "slow": 0})


def test_page_without_a_status_is_unusable_while_that_lasts(run, stub_proxy, closing):
    site = closing(Site(200, "http_requests_total 5\n"))
    programs = run(metrics_url=site.url)
    for _ in range(2):
        wait_for_work(stub_proxy, programs, metrics_problem="no_status")
    show_count(site, stub_proxy, programs, 6)
    for program in programs:
        assert len([line for line in program.log().splitlines() if "no status" in line]) == 1, program.name


def test_page_whose_counts_fall_twice_within_20_reads_is_unusable_for_good(run, stub_proxy, closing):
    site = closing(Site(200))
    programs = run(metrics_url=site.url)
    for completed in (500, 400):
        show_count(site, stub_proxy, programs, completed)
    stub_proxy.wait_for(programs, 25)
    for completed in (300, 600):
        show_count(site, stub_proxy, programs, completed)
    site.page = 200, 'http_requests_total{code="200"} 350\n'
    wait_for_work(stub_proxy, programs, metrics_problem="counters_jump")
    stub_proxy.wait_for(programs, 25)
    wait_for_work(stub_proxy, programs, metrics_problem="counters_jump")
    for program in programs:
        assert len([line for line in program.log().splitlines() if "multiprocess" in line]) == 1, program.name


def test_health_url_counts_once_it_was_healthy_and_is_not_asked_for_the_goodbye(run, stub_proxy, closing):
    site = closing(Site(503))
    programs = run(health_url=site.url)
    wait_for_work(stub_proxy, programs)
    for status, healthy in [(200, True), (404, False), (302, True), (None, False), (200, True)]:
        site.page = status, ""
        wait_for_work(stub_proxy, programs, healthy=healthy)
    stub_proxy.respond_with(response(204), NO_RESPONSE, response(204)).wait_for(programs, 2)
    site.page = 503, ""
    programs.close()
    for program in programs:
        assert [body["process"]["healthy"] for body in goodbyes(stub_proxy, program)] == [True], program.name


def test_urls_that_nothing_listens_on_stop_no_change(run, shop):
    url = f"http://127.0.0.1:{free_port()}/"
    programs = run(metrics_url=url, health_url=url)
    shop.publish("bye")
    programs.get("bye")
