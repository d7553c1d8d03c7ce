"""Spring Cloud Alibaba 2025 with Spring Cloud Gateway. tests/nacos_spring_clients has the plain use of an older one."""

import pytest

from harness.frameworks.center import SHOP


@pytest.fixture
def application(center, start_jvm):
    """application(password, imports, settings of spring.cloud.nacos) → the application shop. None omits a setting."""

    def start(password, imports, settings=None, annotated=False, **kwargs):
        nacos = {
            "server-addr": center.address,
            "username": "key",
            "password": password,
            "config.namespace": "prod",
            "discovery.enabled": "false",
        } | (settings or {})
        properties = {
            "spring.application.name": "shop",
            "spring.config.import": ",".join(imports),
            "spring.nacos.config.health-indicator.enabled": "true",
            "server.address": "127.0.0.1",
            "server.port": 0,
            "test.annotated": annotated,
        } | {f"spring.cloud.nacos.{name}": value for name, value in nacos.items() if value is not None}
        return start_jvm("alibaba", properties, **kwargs)

    return start


def routes(*names):
    items = [f"  - {{id: {name}, uri: 'http://127.0.0.1:9', predicates: ['Path=/{name}/**']}}\n" for name in names]
    return "spring.cloud.gateway.server.webflux.routes:\n" + "".join(items)


def test_follows_shared_configs_annotated_fields_and_routes(center, application):
    center.publish(SHOP + "shop.yaml", routes("a"))
    center.publish(SHOP + "limits.properties", "most=1\n")
    center.publish("prod/application/default/common.yaml", "shared: 1\n")
    imports = ["nacos:common.yaml?group=application", "nacos:shop.yaml?group=shop", "optional:nacos:eu.yaml?group=shop"]
    jvm = application(center.key(), imports, annotated=True)
    assert [jvm.send_query(query) for query in ("shared", "@field", "health", "routes")] == ["1", "1", "UP", "[a]"]
    center.publish(SHOP + "limits.properties", "most=2\n")
    jvm.wait_for_response("@field", "2")
    jvm.wait_for_response("@listener", "2")
    center.publish("prod/application/default/common.yaml", "shared: 2\n")
    jvm.wait_for_response("shared", "2")
    center.publish(SHOP + "shop.yaml", routes("b", "c"))
    jvm.wait_for_response("routes", "[b, c]")


def test_reads_without_namespace_and_group(center, application):
    configs = {"shop.yaml": "a: 1\n", "com.example:shop_v2.1.properties": "b=2\n", "shop": "c=3\n"}
    for name, content in configs.items():
        center.publish(f"dev/DEFAULT_GROUP/default/{name}", content)
    imports = [f"nacos:{name}" for name in configs]
    jvm = application(center.key("DEFAULT_GROUP", "dev"), imports, {"config.namespace": None})
    assert [jvm.send_query(key) for key in "abc"] == ["1", "2", "3"]


def test_reads_two_groups_and_a_secret_config_with_one_key(center, application):
    center.publish("prod/DEFAULT_GROUP/default/shop.yaml", "a: 1\n")
    center.publish("prod/DATABASE_GROUP/default/mysql.yaml", "b: 2\n", secret="true")
    jvm = application(center.key(None), ["nacos:shop.yaml", "nacos:mysql.yaml?group=DATABASE_GROUP"])
    assert [jvm.send_query(key) for key in "ab"] == ["1", "2"]


def test_is_told_that_there_is_no_service_discovery(center, application):
    center.publish(SHOP + "shop.yaml", "a: 1\n")
    jvm = application(center.key(), ["nacos:shop.yaml?group=shop"], {"discovery.enabled": "true"}, must_start=False)
    assert "Service discovery is not supported" in jvm.outcome


def test_uses_a_second_address_for_configs(center, application):
    center.publish(SHOP + "shop.yaml", "a: 1\n")
    settings = {
        "server-addr": "127.0.0.1:9",
        "username": "nacos",
        "config.server-addr": center.address,
        "config.username": "key",
        "config.password": center.key(),
    }
    jvm = application("of the other server", ["nacos:shop.yaml?group=shop"], settings)
    assert jvm.send_query("a") == "1"
    center.publish(SHOP + "shop.yaml", "a: 2\n")
    jvm.wait_for_response("a", "2")
