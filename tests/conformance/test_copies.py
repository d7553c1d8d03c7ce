"""When content has worked, and so replaces the copy on disk."""

import time

import pytest

from harness.conformance.copies import decrypt_copy
from harness.conformance.stub_proxy import NO_RESPONSE, error, response
from harness.conformance.subjects import values
from harness.node import wait_until


def has_saved(program, shop, greeting):
    copies = (copy for copy in program.copies() if copy.suffix == ".json")
    return any(greeting in decrypt_copy(copy, shop.access_key["key"]) for copy in copies)


def assert_saved_after(programs, shop, greeting, seconds):
    """Call it when the programs have just got this content."""
    time.sleep(seconds - 3)
    assert not [program.name for program in programs if has_saved(program, shop, greeting)]
    for program in programs:
        wait_until(lambda: has_saved(program, shop, greeting), f"{program.name} saves its copy", 12)


@pytest.fixture
def programs(start, shop, stub_proxy):
    """They have started with "hello", which is their copy."""
    shop.publish("hello")
    return start(shop, servers=[stub_proxy]).get("hello")


@pytest.fixture
def restart(start, shop, stub_proxy):
    """restart() → programs that find no server."""
    return lambda: start(shop, "--start-timeout", "1", servers=[stub_proxy.respond_with(error(503))])


def send_change_in_progress(stub_proxy, greeting):
    snapshot = {"cursor": greeting, "in_progress": True, "values": values(greeting)}
    stub_proxy.respond_with(response(200, snapshot), NO_RESPONSE, response(204))


def test_content_that_a_crash_follows_is_not_saved(programs, shop, restart):
    shop.publish("deadly")
    shop.wait_state(programs.get("deadly"), "applied")
    programs.kill()
    restart().get("hello")


def test_start_with_a_copy_does_not_replace_it_at_once(programs, start, shop, stub_proxy, restart):
    programs.close()
    shop.publish("deadly")
    start(shop, servers=[stub_proxy]).get("deadly").kill()
    restart().get("hello")


def test_published_content_is_saved_after_ten_seconds_also_if_a_later_one_is_refused(programs, shop):
    shop.publish("proven")
    programs.get("proven")
    shop.publish("bad", size=0)
    assert_saved_after(programs, shop, "proven", 10)


def test_published_content_is_saved_at_a_planned_end(programs, shop, restart):
    shop.publish("proven")
    shop.wait_state(programs.get("proven"), "applied")
    programs.close()
    restart().get("proven")


def test_content_that_the_first_call_of_a_listener_refuses_is_not_saved(programs, start, shop, stub_proxy, restart):
    programs.close()
    shop.publish("throw in listener")
    programs = start(shop, servers=[stub_proxy]).get("throw in listener")
    shop.wait_state(programs, "refused")
    programs.close()
    restart().get("hello")


def test_content_of_a_change_in_progress_is_not_saved_at_a_planned_end(programs, stub_proxy, restart):
    send_change_in_progress(stub_proxy, "on trial")
    stub_proxy.wait_for(programs.get("on trial"), 2)
    programs.close()
    restart().get("hello")


@pytest.mark.release
def test_content_of_a_change_in_progress_is_saved_after_a_minute(programs, shop, stub_proxy):
    send_change_in_progress(stub_proxy, "on trial")
    assert_saved_after(programs.get("on trial"), shop, "on trial", 60)
