"""What a running program does after errors. The lower limits of pauses are exact. The upper limits are generous,
because a busy machine makes each pause longer."""

import pytest

from harness.conformance.stub_proxy import NO_RESPONSE, StubProxy, error, response
from harness.conformance.subjects import values

EARLY = 0.02  # seconds: timers of some runtimes count from the last turn of their event loop
INVALID = {"cursor": "wrong", "revision": 99, "secret": False, "sources": [], "values": values("wrong")}


@pytest.fixture
def programs(start, shop, stub_proxy):
    """They run with "hello", and wait at `stub_proxy`."""
    shop.publish("hello")
    programs = start(shop, servers=[stub_proxy]).get("hello")
    shop.wait_state(programs, "applied")
    return programs


def test_pause_after_failures_doubles_up_to_a_second(programs, shop, stub_proxy):
    stub_proxy.respond_with(error(503)).wait_for(programs, 9)
    for program in programs:
        pauses = stub_proxy.pauses(program.name)[:8]
        assert all(pause > min(0.1 * 2**n, 1) / 2 - EARLY for n, pause in enumerate(pauses)), (program.name, pauses)
        assert sum(pauses[6:]) < 6, (program.name, pauses)  # without the limit, at least 3.2 + 6.4
        assert len({request.connection for request in stub_proxy.requests(program.name)[:9]}) == 9, (
            f"{program.name} reconnects"
        )
        assert 1 <= program.log().count(stub_proxy.url) <= 2, (
            f"{program.name} logs the first error, and not each attempt"
        )
    programs.assert_values_unchanged()
    shop.publish("bye")
    stub_proxy.forward()
    programs.get("bye")


def test_different_errors_of_an_outage_are_logged_but_only_a_few(programs, stub_proxy):
    stub_proxy.respond_with(*(error(503, f"cause {name}") for name in "aabcdef")).wait_for(programs, 8)
    for program in programs:
        assert [program.log().count(f"cause {name}") for name in "abf"] == [1, 1, 0], program.name


def test_waits_that_end_at_once_cause_no_busy_loop_and_no_change(programs, stub_proxy):
    cursor = stub_proxy.requests(programs[0].name)[-1].json()["after"]
    stub_proxy.respond_with(*[response(204), response(200, INVALID | {"cursor": cursor})] * 6).wait_for(programs, 12)
    for program in programs:
        assert sum(stub_proxy.pauses(program.name)) > 0.5, (
            program.name
        )  # 1.1 s, unless the first request was recorded late
    programs.assert_values_unchanged()


def test_retry_after_is_obeyed(programs, shop, stub_proxy):
    stub_proxy.respond_with(error(429, Retry_After=2), error(503, Retry_After=2)).wait_for(programs, 3)
    for program in programs:
        assert min(stub_proxy.pauses(program.name)) > 2 - EARLY, program.name
    shop.publish("bye")
    stub_proxy.forward()
    programs.get("bye")


def test_retry_after_of_one_server_does_not_delay_the_others(start, shop, node, stub_proxy, closing):
    shop.publish("hello")
    other = closing(StubProxy(node)).respond_with(error(503))
    programs = start(shop, servers=[stub_proxy, other]).get("hello")
    shop.wait_state(programs, "applied")
    stub_proxy.respond_with(error(503, Retry_After=3600)).wait_for(programs)
    shop.publish("bye")
    other.forward()
    for program in programs.get("bye"):
        assert len(stub_proxy.requests(program.name)) == 1, program.name


def test_rejection_is_logged_and_repeated_after_a_long_pause(programs, stub_proxy):
    stub_proxy.respond_with(error(403, "the key may not read this")).wait_for(programs, 2)
    for program in programs:
        assert min(stub_proxy.pauses(program.name)) > 2.5 - EARLY, program.name
        assert "the key may not read this" in program.log(), program.name


def test_deleted_application_keeps_its_values(programs, shop, stub_proxy):
    shop.commit({"order.yaml": None})
    stub_proxy.forward().wait_for(programs, 2)
    programs.assert_values_unchanged()
    shop.publish("bye")
    programs.get("bye")


def test_garbage_changes_nothing(programs, shop, node, stub_proxy, closing):
    elsewhere = closing(StubProxy(node))
    garbage = [
        response(200, "<html>Please log in</html>", Content_Type="text/html"),
        response(200, {"values": values("no cursor")}),
        response(200, INVALID | {"values": None}),
        response(200, "[" * 100_000, Content_Type="application/json"),
        response(200, INVALID, Content_Length=1000, Connection="close"),
        response(307, Location=f"{elsewhere.url}/v1/merged/{shop.path}/default"),
        response(500, INVALID, Retry_After="soon"),
        b"\0\xff no HTTP\r\nConnection: close\r\n\r\n",
    ]
    stub_proxy.respond_with(*garbage).wait_for(programs, len(garbage) + 1)
    programs.assert_values_unchanged()
    shop.publish("bye")
    stub_proxy.forward()
    for program in programs.get("bye"):
        assert not elsewhere.requests(program.name), f"{program.name} has followed a redirect"


def test_error_page_of_a_proxy_is_no_rejection(start, shop, stub_proxy):
    shop.publish("hello")
    stub_proxy.respond_with(response(404, "<html>Not found</html>", Content_Type="text/html"))
    programs = start(shop, "--start-timeout", "3600", servers=[stub_proxy])
    stub_proxy.wait_for(programs, 2)
    stub_proxy.forward()
    programs.get("hello")


@pytest.mark.parametrize("reply", [NO_RESPONSE, error(503, Retry_After=60)], ids=["wait", "pause"])
def test_neither_reading_nor_closing_waits_for_the_network(programs, stub_proxy, reply):
    stub_proxy.respond_with(reply).wait_for(programs)
    programs.assert_values_unchanged()
    programs.close(seconds=8)  # the wait would take 15 s
