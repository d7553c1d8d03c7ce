"""Micronaut, as a client of Spring Cloud Config and of Consul."""

import time

import pytest

from harness.frameworks.center import SHOP
from harness.node import wait_until

# On a busy machine the first request takes longer than the default of 10 s.
APPLICATION = {
    "micronaut.application.name": "shop",
    "micronaut.config-client.enabled": "true",
    "micronaut.config-client.read-timeout": "5m",
}
WATCH = {"consul.client.watch.enabled": "true"}


def spring(center):
    settings = {"enabled": "true", "uri": f"{center.url}/spring/prod", "username": "key", "password": center.key()}
    return APPLICATION | {f"spring.cloud.config.{name}": value for name, value in settings.items()}


def consul(center, format="file"):
    settings = {
        "defaultZone": center.address,
        "asl-token": center.key(),
        "registration.enabled": "false",
        "config.path": SHOP.rstrip("/"),
        "config.format": format,
        "read-timeout": "15m",
    }
    return APPLICATION | {f"consul.client.{name}": value for name, value in settings.items()}


def wait_for_watches(center):
    """Micronaut does not report what has changed before its first blocking query."""
    wait_until(lambda: center.watchers() == 2, "the common and the own keys are watched")


@pytest.mark.parametrize("protocol", [spring, consul])
def test_reads_the_files_of_its_environment(center, start_jvm, protocol):
    center.publish(SHOP + "application.yml", "greeting: hello\nport: 8080\nhosts: [a, b]\n")
    center.publish(SHOP + "application-eu.yml", "greeting: salut\n")
    jvm = start_jvm("micronaut", protocol(center), "eu")
    assert [jvm.send_query(query) for query in ("greeting", "int port", "list hosts")] == ["salut", "8080", "[a, b]"]


def test_watches_single_keys(center, start_jvm):
    center.publish(SHOP + "application/size", "1")
    center.publish(SHOP + "shop/greeting", "hello")
    jvm = start_jvm("micronaut", consul(center, "native") | WATCH)
    assert [jvm.send_query("size"), jvm.send_query("greeting")] == ["1", "hello"]
    wait_for_watches(center)
    center.publish(SHOP + "shop/greeting", "hi")
    jvm.wait_for_response("greeting", "hi")


def test_watch_is_quiet_after_a_change_of_another_application(center, start_jvm):
    center.publish(SHOP + "shop", "greeting: hello\n")
    center.publish(SHOP + "application", "size: 1\n")
    jvm = start_jvm("micronaut", consul(center, "yaml") | WATCH)
    wait_for_watches(center)
    before = center.requests("/v1/kv", 200)
    center.publish("prod/other/default/size", "1")
    time.sleep(5)  # no event shows that requests stay away; a query that does not wait is repeated 15 times a second
    assert 0 < before <= center.requests("/v1/kv", 200) <= before + 6
    center.publish(SHOP + "shop", "greeting: hi\n")
    jvm.wait_for_response("greeting", "hi")
