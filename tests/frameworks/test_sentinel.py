"""Alibaba Sentinel, whose flow rules are in a config. Without rules it lets all traffic pass, and reports nothing."""

import pytest

from harness.frameworks.center import SHOP

RULE = '[{"resource":"pay","grade":1,"count":%d}]'


@pytest.mark.parametrize("credential", ["user", "key of the environment"])
def test_follows_rules_by_nacos(center, start_jvm, credential):
    address = "prod/SENTINEL_GROUP/default/shop-flow-rules"
    center.publish(address, RULE % 5)
    login = center.user("viewer") if credential == "user" else ("key", center.key(None))
    jvm = start_jvm("sentinel", {}, "nacos", center.address, *login, "SENTINEL_GROUP", "shop-flow-rules")
    jvm.wait_for_response("limits", "[5]")
    center.publish(address, RULE % 7)
    jvm.wait_for_response("limits", "[7]")
    center.delete(address)
    jvm.wait_for_response("limits", "[]")
    center.publish(address, RULE % 8)
    jvm.wait_for_response("limits", "[8]")


def test_follows_rules_by_apollo(center, start_jvm):
    address = SHOP + "application.properties"
    center.publish(address, "flowRules=" + RULE % 5)
    apollo = {"app.id": "shop", "apollo.meta": f"{center.url}/apollo/prod", "apollo.access-key.secret": center.key()}
    jvm = start_jvm("sentinel", apollo, "apollo", "application", "flowRules")
    jvm.wait_for_response("limits", "[5]")
    center.publish(address, "flowRules=" + RULE % 7)
    jvm.wait_for_response("limits", "[7]")
    center.publish(address, "other=1")
    jvm.wait_for_response("limits", "[]")


def test_follows_rules_by_consul(center, start_jvm):
    address = SHOP + "flow-rules.json"
    center.publish(address, RULE % 5)
    jvm = start_jvm("sentinel", {}, "consul", center.port, center.key(), address)
    jvm.wait_for_response("limits", "[5]")
    center.publish(address, RULE % 7)
    jvm.wait_for_response("limits", "[7]")
    center.delete_for_consul_client(address)
    center.publish(address, RULE % 8)
    jvm.wait_for_response("limits", "[8]")
