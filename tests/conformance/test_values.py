"""Which values a program gets."""

from harness.conformance.application import Application
from harness.conformance.stub_proxy import StubProxy, response
from harness.conformance.subjects import values


def test_values_keep_their_types(start, shop):
    shop.commit({"order.yaml": 'greeting: "007"\npool:\n  size: 8\nhosts: [a, b]\n'})
    start(shop).get("007", size=8, hosts=["a", "b"])


def test_missing_key_has_its_default_and_unknown_key_is_ignored(start, shop):
    shop.commit({"order.yaml": "pool: {size: 8, idle: 2}\nhosts: [a]\ncolor: blue\n"})
    programs = start(shop).get(size=8, hosts=["a"])
    shop.commit({"order.yaml": "greeting: hello\n"})
    programs.get("hello", size=1, hosts=[])


def test_null_counts_as_a_missing_key(start, shop):
    shop.commit({"order.yaml": "greeting: hello\npool:\nhosts:\n"})
    programs = start(shop).get("hello")
    shop.commit({"order.yaml": "greeting:\npool: {size: null}\nhosts: [a]\n"})
    programs.get(hosts=["a"])


def test_config_can_have_any_name_and_any_format_with_keys(start, shop):
    shop.commit({"order.yaml": "greeting: yaml\n", "nginx.conf": "has no keys"})
    programs = start(shop).get("yaml")
    shop.commit({"order.yaml": None, "settings.json": '{"greeting": "json", "pool": {"size": 2}}'})
    programs.get("json", size=2)
    shop.commit({"settings.json": None, "shop.toml": 'greeting = "toml"\n[pool]\nsize = 3\n'})
    programs.get("toml", size=3)
    shop.commit({"shop.toml": None, "db.properties": "greeting=properties\npool.size=4\nhosts[0]=a\n"})
    programs.get("properties", size=4, hosts=["a"])
    shop.commit({"db.properties": None, "shop.env": "greeting=env\n"})
    programs.get("env")


def test_text_takes_a_value_of_properties_that_looks_like_a_number_or_a_boolean(start, shop):
    shop.commit({"order.properties": "greeting=1234\n"})
    programs = start(shop).get("1234")
    shop.commit({"order.properties": "greeting=true\n"})
    programs.get("true")


def test_any_text_and_a_large_config_arrive_unchanged(start, shop):
    greeting, hosts = '你好 "🌍" \\ \n\t<&>', [f"主机-{number}.example.com" for number in range(5000)]
    shop.publish(greeting, hosts=hosts)
    start(shop).get(greeting, hosts=hosts)


def test_maps_are_merged_and_lists_are_replaced(start, shop):
    shop.commit(
        {
            "application.yaml": "greeting: application\npool: {idle: 2}\n",
            "base.yaml": "greeting: base\npool: {size: 8}\nhosts: [a, b]\n",
            "order.yaml": "greeting: order\nhosts: [c]\n",
        }
    )
    start(shop).get("application", size=8, hosts=["c"])


def test_program_can_name_its_configs(start, shop):
    shop.commit({"a.yaml": "greeting: a\n", "b.yaml": "greeting: b\nhosts: [b]\n", "c.yaml": "pool: {size: 8}\n"})
    start(shop, "--config", "b.yaml", "--config", "a.yaml").get("a", hosts=["b"])


def test_config_of_a_profile_is_used_only_with_it(start, shop):
    shop.commit(
        {
            "application.yaml": "greeting: hello\nhosts: [a]\n",
            "application-eu.yaml": "greeting: hallo\n",
            "application-us.yaml": "greeting: howdy\npool: {size: 8}\n",
        }
    )
    start(shop).get("hello", hosts=["a"])
    start(shop, "--profile", "eu").get("hallo", hosts=["a"])


def test_dash_in_a_name_means_a_profile_only_if_the_program_has_one(start, shop):
    shop.commit(
        {"order.yaml": "greeting: hello\n", "order-db.yaml": "hosts: [a]\n", "order-eu.yaml": "pool: {size: 8}\n"}
    )
    start(shop).get("hello", size=8, hosts=["a"])
    start(shop, "--profile", "eu").get("hello", size=8)


def test_config_of_the_cluster_replaces_that_of_default(start, shop):
    shop.commit({"order.yaml": "greeting: hello\npool: {size: 8}\n", "db.yaml": "hosts: [a]\n"})
    programs = start(shop, named=f"{shop.path}/north").get("hello", size=8, hosts=["a"])
    shop.commit({"north/order.yaml": "greeting: north\n"})
    programs.get("north", size=1, hosts=["a"])


def test_shared_application_has_a_lower_priority(start, admin):
    shop, shared = Application(admin, "dev"), "dev/application/default/application.yaml"  # no other test uses dev
    admin.publish(shared, "greeting: shared\npool: {size: 8}\n")
    shop.commit({"application.yaml": "greeting: own\n"})
    programs = start(shop).get("own", size=8)
    admin.publish(shared, "greeting: shared\npool: {size: 9}\n")
    programs.get("own", size=9)


def test_placeholders_stay_by_default(start, shop):
    shop.publish("${pool.size} and ${HOME}", size=8)
    start(shop).get("${pool.size} and ${HOME}", size=8)


def test_placeholders_are_replaced_on_request(start, shop):
    shop.publish("${pool.size} connections", size=8)
    start(shop, "--resolve").get("8 connections", size=8)


def test_environment_can_come_from_a_variable(start, shop):
    shop.publish("hello")
    start(shop, named=shop.name, environment="prod").get("hello")


def test_empty_variable_counts_as_not_set(start, shop):
    shop.publish("hello")
    start(shop, token_file="", ca_file="", cert_file="", cert_key_file="", labels="", copies="").get("hello")


def test_url_of_a_server_can_have_a_path(start, shop, node, closing):
    shop.publish("hello")
    stub_proxy = closing(StubProxy(node, "/config"))
    for program in start(shop, servers=[stub_proxy.url + "/"]).get("hello"):
        assert " /config/v1/" in stub_proxy.requests(program.name)[0].line


def test_unknown_members_of_a_snapshot_are_ignored(start, shop, stub_proxy):
    snapshot = {"cursor": "?", "revision": 1, "secret": False, "sources": [], "values": values("hello"), "new": [{}]}
    stub_proxy.respond_with(response(200, snapshot), b"")
    start(shop, servers=[stub_proxy]).get("hello")
