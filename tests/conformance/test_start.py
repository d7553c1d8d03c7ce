"""The start of a program, and the copy on disk."""

import os
import stat

import pytest

from harness.conformance.stub_proxy import NO_RESPONSE, error, response
from harness.conformance.subjects import values
from harness.node import free_port

SHORT_TIMEOUT = ("--start-timeout", "1")
LONG_TIMEOUT = ("--start-timeout", "3600")  # a program that ends has not waited for it


def file_mode(path):
    return stat.S_IMODE(path.stat().st_mode)


def test_start_waits_for_a_server(start, shop, stub_proxy):
    shop.publish("hello")
    stub_proxy.respond_with(error(503))
    programs = start(shop, *LONG_TIMEOUT, servers=[stub_proxy])
    stub_proxy.wait_for(programs, 2)
    stub_proxy.forward()
    programs.get("hello")


def test_start_without_a_server_and_a_copy_fails_with_the_last_error(start, shop):
    address = f"127.0.0.1:{free_port()}"
    start(shop, *SHORT_TIMEOUT, servers=[f"http://{address}"]).fail(address)


def test_start_timeout_also_ends_a_request_without_a_response(start, shop, stub_proxy):
    start(shop, *SHORT_TIMEOUT, servers=[stub_proxy.respond_with(NO_RESPONSE)]).fail()


def test_stale_snapshot_is_used_when_the_start_timeout_ends(start, shop, stub_proxy):
    stale = response(200, {"cursor": "stale", "values": values("stale")}, X_Config_Stale="true")
    servers = [stub_proxy.respond_with(stale, NO_RESPONSE), f"{stub_proxy.url}/other"]
    for program in start(shop, "--start-timeout", "4", servers=servers).get("stale"):
        assert stub_proxy.requests(program.name)[1].json()["after"] == "stale", (
            f"{program.name} would take an older one"
        )


def test_no_content_is_a_failure_at_the_start(start, shop, stub_proxy):
    start(shop, "--start-timeout", "3", servers=[stub_proxy.respond_with(response(204))]).fail("204")


def test_application_without_configs_fails_at_once(start, shop):
    start(shop, *LONG_TIMEOUT).fail(shop.name)


def test_wrong_access_key_fails_at_once_with_the_message_of_the_server(start, shop, admin):
    shop.publish("hello")
    _, message = admin.get("/v1/whoami", headers={"Authorization": "Bearer wrong"}, expect=401).error
    start(shop, *LONG_TIMEOUT, token="wrong").fail(message[:20])


def test_refused_start_without_a_copy_is_reported_and_fails(start, shop):
    shop.publish("bad", size=0)
    programs = start(shop, *LONG_TIMEOUT)
    programs.fail("pool.size must be positive")
    shop.wait_state(programs, "refused", "pool.size must be positive")


def test_refused_start_uses_the_copy(start, shop):
    shop.publish("hello")
    start(shop).get("hello").close()
    shop.publish("bad", size=0)
    programs = start(shop, *LONG_TIMEOUT).get("hello")
    shop.wait_state(programs, "refused", "pool.size must be positive")
    shop.publish("corrected")
    programs.get("corrected")


def test_start_without_a_server_uses_the_copy_and_follows_later(start, shop, stub_proxy):
    shop.publish("first")
    programs = start(shop, servers=[stub_proxy]).get("first")
    shop.publish("hello")
    programs.get("hello")
    shop.wait_state(programs, "applied")
    programs.close()
    programs = start(shop, *SHORT_TIMEOUT, servers=[stub_proxy.respond_with(error(503))]).get("hello")
    for program in programs:
        assert "copy" in program.log(), f"{program.name} does not warn"
    shop.publish("bye")
    stub_proxy.forward()
    programs.get("bye")


def test_copy_is_saved_before_the_start_returns(start, shop, stub_proxy):
    shop.publish("hello")
    start(shop, servers=[stub_proxy]).get("hello").kill()
    start(shop, *SHORT_TIMEOUT, servers=[stub_proxy.respond_with(error(503))]).get("hello")


def test_copy_has_no_refused_content(start, shop, stub_proxy):
    shop.publish("hello")
    programs = start(shop, servers=[stub_proxy]).get("hello")
    shop.publish("bad", size=0)
    shop.wait_state(programs, "refused")
    programs.close()
    start(shop, *SHORT_TIMEOUT, servers=[stub_proxy.respond_with(error(503))]).get("hello")


def test_published_content_has_priority_over_the_copy(start, shop):
    shop.publish("hello")
    start(shop).get("hello").close()
    start(shop, *LONG_TIMEOUT).get("hello").close()
    shop.publish("bye")
    start(shop).get("bye")


def test_revoked_access_key_does_not_start_with_the_copy(start, shop):
    shop.publish("hello")
    start(shop).get("hello").close()
    shop.revoke_access_key()
    start(shop, *LONG_TIMEOUT).fail()


def test_only_its_owner_can_read_the_copy(start, shop):
    shop.publish("t0ps3cret", secret="true")
    for program in start(shop).get("t0ps3cret"):
        [copy] = program.copies()
        assert (file_mode(copy), file_mode(copy.parent)) == (0o600, 0o700), program.name


def test_corrupt_copy_counts_as_none(start, shop, stub_proxy):
    shop.publish("hello")
    programs = start(shop, servers=[stub_proxy]).get("hello")
    programs.close()
    for copy in (copy for program in programs for copy in program.copies()):
        copy.write_bytes(copy.read_bytes()[:-20])
    start(shop, *SHORT_TIMEOUT, servers=[stub_proxy.respond_with(error(503))]).fail()
    start(shop, servers=[stub_proxy.forward()]).get("hello")


@pytest.mark.parametrize("kind", ["link", "pipe", pytest.param("file of another user", marks=pytest.mark.root)])
def test_copy_that_another_user_can_have_made_counts_as_none(start, shop, stub_proxy, kind):
    shop.publish("hello")
    programs = start(shop, servers=[stub_proxy]).get("hello")
    programs.close()
    for copy in [copy for program in programs for copy in program.copies()]:
        if kind == "link":
            copy.symlink_to(copy.rename(copy.with_name("target")))
        elif kind == "pipe":
            copy.unlink()
            os.mkfifo(copy)
        else:
            os.chown(copy, 65534, -1)
    start(shop, *SHORT_TIMEOUT, servers=[stub_proxy.respond_with(error(503))]).fail()


def test_copy_is_not_used_by_another_instance_or_with_other_labels(start, shop, stub_proxy):
    shop.publish("hello")
    start(shop, servers=[stub_proxy]).get("hello").close()
    stub_proxy.respond_with(error(503))
    for programs in [
        start(shop, *SHORT_TIMEOUT, servers=[stub_proxy], **other) for other in ({"instance": "b"}, {"labels": "blue"})
    ]:
        programs.fail()


def test_copy_is_not_used_for_another_installation(start, shop):
    shop.publish("hello")
    start(shop).get("hello").close()
    start(shop, *SHORT_TIMEOUT, servers=[f"http://127.0.0.1:{free_port()}"], token="another").fail()


def test_copy_is_found_with_the_servers_in_another_order(start, shop, stub_proxy):
    shop.publish("hello")
    away = f"http://127.0.0.1:{free_port()}"
    start(shop, servers=[stub_proxy, away]).get("hello").close()
    start(shop, *SHORT_TIMEOUT, servers=[away, stub_proxy.respond_with(error(503))]).get("hello")


def test_copies_can_be_moved_or_turned_off(start, shop, tmp_path):
    shop.publish("hello")
    for program in start(shop, copies="none").get("hello"):
        assert not program.copies() and not program.copies("none"), program.name
    for program in start(shop, copies=tmp_path / "{name}/var/copies").get("hello"):
        assert not program.copies() and program.copies("var/copies"), program.name


def test_copy_that_cannot_be_written_is_a_warning(start, shop):
    shop.publish("hello")
    programs = start(shop, copies="/dev/null/copies").get("hello")
    shop.publish("bye")
    for program in programs.get("bye"):
        assert "copy" in program.log(), f"{program.name} does not warn"
