"""`run ENV/APP` gives a program the values of `get ENV/APP --merged`."""

import pytest

from harness.agent import BackgroundCommand
from harness.client import log_in
from harness.command import Command
from harness.errors import has_reason

CONFIGS = {
    "common/default/application.yaml": "k: {shared: 1, own: 1, cluster: 1, overlay: 1}\nspring.config.import: extra.yaml",
    "common/default/application-dev.yaml": "k: {overlay: shared}",
    "common/default/application-eu.yaml": "k: {profile: eu}",
    "common/default/extra.yaml": "k: {imported: 1}",
    "common/default/redis.yaml": "k: {host: shared, timeout: 1}",
    "common/default/unrelated.yaml": "k: {unrelated: 1}",
    "common/north/redis.yaml": "k: {host: north}",
    "orders/default/application.yaml": "k: {own: 2, cluster: 2, overlay: 2, hidden: 2}",
    "orders/default/redis.yaml": "k: {timeout: 2}",
    "orders/north/application.yaml": "k: {cluster: 3}",
}


@pytest.fixture
def installation(make_node, tmp_path):
    """The node, its administrator, and the command line of a program. The shared application has another name."""
    node = make_node(security_shared_application="common")
    admin = log_in(node)
    for name, content in CONFIGS.items():
        admin.publish(f"dev/{name}", content.encode())
    key = admin.post("/v1/keys", {"application": "orders", "environment": "dev"}, expect=201).json()["key"]
    return node, admin, Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=key)


def run_variables(cli, *arguments):
    lines = cli("run", *arguments, "--", "env").stdout.splitlines()
    return dict(line.lower().replace("_", ".", 1).split("=") for line in lines if line.startswith("K_"))


def merged_keys(cli, *arguments):
    keys = cli.json("get", *arguments, "--merged")["keys"]
    return {key: value for key, value in keys.items() if key.startswith("k.")}


def test_the_values_are_those_of_the_servers_merge_also_without_a_server(installation):
    node, admin, cli = installation
    admin.publish("dev/common/default/broken.properties", b"k.secret=1\n", secret="true")
    for scope in ("dev/orders", "dev/orders/north", "dev/orders/south/", "dev/common"):
        assert run_variables(cli, scope) == merged_keys(cli, scope) != {}, scope
    with_profile = run_variables(cli, "dev/orders", "--profile", "eu")
    assert with_profile == merged_keys(cli, "dev/orders", "--profiles", "eu") and with_profile["k.profile"] == "eu"
    north = run_variables(cli, "dev/orders/north")
    assert north["k.host"] == "north" and north["k.imported"] == "1"
    assert not north.keys() & {"k.unrelated", "k.hidden", "k.secret"}
    node.stop()
    assert run_variables(cli, "dev/orders/north", "--start-timeout", "1ms") == north


def test_a_reader_without_access_to_the_shared_application_gets_its_own_configs(installation, tmp_path):
    node, admin, _ = installation
    admin.put("/v1/applications/orders", {"anonymous_read": {"dev": True}}, expect=200)
    anonymous = Command(tmp_path / "anonymous", node)
    variables = run_variables(anonymous, "dev/orders")
    assert variables == merged_keys(anonymous, "dev/orders") and "k.shared" not in variables


def test_a_change_of_a_shared_config_restarts_the_program(installation, closing):
    _, admin, cli = installation
    program = ("sh", "-c", 'echo "host $K_HOST"; exec sleep 600')
    running = closing(BackgroundCommand(cli, "run", "dev/orders", "--restart", "--", *program))
    running.wait_for(lambda: "host shared" in running.output(), "the program starts")
    admin.publish("dev/common/default/redis.yaml", b"k: {host: moved}")
    running.wait_for(lambda: "host moved" in running.output(), "the program restarts")


def test_from_adds_to_the_application_or_replaces_it(installation):
    _, admin, cli = installation
    extra = ("--from", "dev/common/redis.yaml")
    for arguments in (("dev/orders", *extra), (*extra, "dev/orders")):
        assert run_variables(cli, *arguments) == merged_keys(cli, "dev/orders") | {"k.timeout": "1"}
    assert run_variables(cli, *extra) == {"k.host": "shared", "k.timeout": "1"}
    for arguments in (extra, ("dev/orders",)):
        assert cli("run", *arguments, "printenv", "K_HOST").stdout == "shared\n"
    assert "--from dev/orders/a/b.yaml" in cli("run", "dev/orders/a/b.yaml", "--", "env", expect=2).stderr
    assert "--from dev/orders/default/b.yaml" in cli("run", "dev/orders/b.yaml", "--", "env", expect=2).stderr
    for arguments in (("--", "env"), ("dev/orders",), extra, ("dev", "--", "env")):
        cli("run", *arguments, expect=2)
    cli.variables["CONFIG_CENTER_TOKEN"] = admin.token
    assert has_reason(cli("run", "dev/ordres", "--", "env", expect=1).stderr, "agent_prefix_empty")
