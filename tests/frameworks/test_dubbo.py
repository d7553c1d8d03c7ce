"""Apache Dubbo, with a node as its config center and its metadata center."""

import pytest

from harness.frameworks.center import SHOP
from harness.frameworks.programs import eventually
from harness.node import free_port, wait_until

TIMEOUT = "dubbo.provider.timeout=1234\n"


@pytest.fixture
def provider(start_jvm):
    """provider(properties) → a provider of one service."""

    def start(properties, **kwargs):
        defaults = {
            "dubbo.application.name": "shop",
            "dubbo.application.qos-enable": "false",
            "dubbo.application.logger": "slf4j",
            "dubbo.application.register-mode": "instance",
            "dubbo.protocol.name": "dubbo",
            "dubbo.protocol.port": free_port(),
            "dubbo.registry.address": "memory://127.0.0.1:1?registry-type=service",
        }
        return start_jvm("dubbo", defaults | properties, "1.0.0", **kwargs)

    return start


def nacos(center, user=None, password=None):
    return f"nacos://{center.address}?namespace=prod" + (f"&username={user}&password={password}" if user else "")


@pytest.mark.parametrize("credential", ["user", "key of the environment"])
def test_reads_common_and_own_properties_and_follows_a_rule(center, provider, credential):
    center.publish("prod/dubbo/default/dubbo.properties", TIMEOUT + "dubbo.provider.weight=1\n")
    center.publish(SHOP + "dubbo.properties", "dubbo.provider.weight=7\n")
    login = center.user("viewer") if credential == "user" else ("key", center.key(None))
    jvm = provider({"dubbo.config-center.address": nacos(center, *login)})
    assert [jvm.send_query("exported timeout"), jvm.send_query("exported weight")] == ["1234", "7"]
    jvm.send_query("follow shop.tag-router")
    center.publish("prod/dubbo/default/shop.tag-router", "enabled: true")
    jvm.wait_for_response("rule", "ADDED enabled: true")
    center.delete("prod/dubbo/default/shop.tag-router")
    jvm.wait_for_response("rule", "DELETED null")


def test_reads_anonymously(make_center, provider):
    center = make_center(security_anonymous_read="true")
    center.publish("prod/dubbo/default/dubbo.properties", TIMEOUT)
    assert provider({"dubbo.config-center.address": nacos(center)}).send_query("exported timeout") == "1234"


def test_starts_with_the_key_of_its_application(center, provider):
    center.publish(SHOP + "dubbo.properties", TIMEOUT)
    jvm = provider(
        {"dubbo.config-center.address": nacos(center, "key", center.key()), "dubbo.config-center.group": "shop"}
    )
    assert jvm.send_query("exported timeout") == "1234"


def test_two_applications_report_the_metadata_of_one_interface(center, provider):
    address = nacos(center, "key", center.key(None, role="publisher"))

    def read(group, data_id):
        query = {"tenant": "prod", "group": group, "dataId": data_id}
        response = center.unchecked.get("/nacos/v1/cs/configs", query=query, expect=(200, 404))
        return response.text if response.status == 200 else None

    interface = "frameworks.Main___Greeter"
    for application in "shop", "outlet":
        provider({"dubbo.application.name": application, "dubbo.metadata-report.address": address})
        wait_until(lambda: read("dubbo", f"{interface}:1.0.0::provider:{application}"), "the metadata is reported")
    eventually(lambda: read("mapping", interface), "shop,outlet")


def test_does_not_start_with_a_node_as_its_registry(center, provider):
    """Dubbo hides our reason behind its own message."""
    address = nacos(center, "key", center.key(None, role="publisher"))
    jvm = provider({"dubbo.registry.address": address}, must_start=False)
    assert jvm.outcome != "started"
    assert "Failed to create nacos naming service client" in jvm.log()


def test_reads_from_the_port_for_apollo_and_follows_a_rule(make_center, provider):
    port = free_port()
    center = make_center(protocols_apollo_port=port, protocols_apollo_environment="prod")
    center.publish("prod/application/default/dubbo.properties", TIMEOUT)
    apollo = {"app.id": "shop", "apollo.access-key.secret": center.key()}
    jvm = provider({"dubbo.config-center.address": f"apollo://127.0.0.1:{port}"} | apollo)
    assert jvm.send_query("exported timeout") == "1234"
    jvm.send_query("follow shop.tag-router")
    center.publish("prod/application/default/dubbo.properties", TIMEOUT + "shop.tag-router=enabled: true\n")
    jvm.wait_for_response("rule", "MODIFIED enabled: true")


def test_reads_from_the_path_in_apollo_meta(center, provider):
    center.publish(SHOP + "dubbo.properties", TIMEOUT)
    apollo = {"app.id": "shop", "apollo.access-key.secret": center.key(), "apollo.meta": f"{center.url}/apollo/prod"}
    jvm = provider({"dubbo.config-center.address": f"apollo://{center.address}"} | apollo)
    assert jvm.send_query("exported timeout") == "1234"
