"""The public clients of Apollo, Consul and Spring Cloud Config, in pinned versions, against a node."""

import os
import shutil
import subprocess

import pytest

from harness import TESTS
from harness.client import log_in
from harness.command import Command
from harness.machine import require_program
from harness.node import TIMEOUT_FACTOR, Node, free_port, wait_until
from harness.public_clients import assert_receives_change, go, java, python, run


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(
        tmp_path_factory.mktemp("clients"), security_anonymous_read="true", notifications_receivers="any"
    ).start()
    yield node
    node.stop()
    node.check_log()


@pytest.fixture(scope="module")
def admin(node):
    return log_in(node)


# --- Apollo ---


@pytest.fixture(params=["without a key", "signed"])
def secret(request, admin, app):
    if request.param == "signed":
        return admin.post("/v1/keys", {"application": app, "environment": "dev"}, expect=201).json()["key"]
    return ""


@pytest.fixture
def change(admin, app):
    """Publishes the initial configs of Apollo's clients. Calling the result publishes the change that they wait for."""
    address = f"dev/{app}/default/"
    admin.publish(address + "application.properties", "greeting=你好, world\nlines=one\\ntwo\nsame=1\n")
    admin.publish(address + "rules.yaml", "server:\n  port: 8080\n  hosts: [a, b]\n")
    admin.publish(address + "limits.json", '{\n  "limit": 10\r\n}\n')
    admin.publish("dev/application/default/TEST.common.properties", "from=all\n")
    return lambda: admin.publish(address + "application.properties", "greeting=bye\nsame=1\nnew=1\n")


def test_apollo_client_for_java(tmp_path, node, app, secret, change):
    command = java(tmp_path, "apollo", TESTS / "apollo_clients/ApolloClient.java")
    settings = [
        f"-Dapp.id={app}",
        f"-Dapollo.meta={node.url}/apollo/dev",
        f"-Dapollo.cache-dir={tmp_path}",
        f"-Dapollo.access-key.secret={secret}",
    ]
    assert_receives_change([*command, *settings, "ApolloClient"], tmp_path, change)


def test_apollo_open_api_client_for_java(tmp_path, node, admin, app):
    token = admin.post("/v1/keys", {"application": app, "role": "publisher"}, expect=201).json()["key"]
    run(*java(tmp_path, "apollo", TESTS / "apollo_clients/Pipeline.java"), "Pipeline", node.url, token, app)
    assert admin.read(f"dev/{app}/default/application.properties").release_number == 3


def test_agollo_for_go(tmp_path, node, app, secret, change):
    go(TESTS / "apollo_clients", tmp_path / "client")
    assert_receives_change([str(tmp_path / "client"), f"{node.url}/apollo/dev", app, secret], tmp_path, change)


def test_apollo_client_for_python(tmp_path, node, app, secret, change):
    interpreter = python(tmp_path, "apollo-client-python==0.2.5")
    assert_receives_change(
        [interpreter, str(TESTS / "apollo_clients" / "client.py"), f"{node.url}/apollo/dev", app, secret],
        tmp_path,
        change,
    )


def test_ctrip_apollo_for_node(tmp_path, node, app, change):
    require_program("npm")
    run("npm", "install", "--prefix", str(tmp_path), "--silent", "--no-audit", "--no-fund", "ctrip-apollo@4.5.1")
    shutil.copy(TESTS / "apollo_clients" / "client.js", tmp_path)
    assert_receives_change(["node", "client.js", f"{node.url}/apollo/dev", app], tmp_path, change)


# --- Spring Cloud Config ---


@pytest.mark.parametrize("boot, cloud", [("3.5.16", "2025.0.0"), ("4.2.0", "2026.0.0")])
def test_spring_boot_applications(tmp_path, node, admin, app, boot, cloud):
    address = f"dev/{app}/default/"
    admin.publish("dev/application/default/application.yml", "who: all\nfrom: all\n")
    admin.publish(
        address + "application.yml", "who: app\nhosts: [a, b]\nref: '${who} ${absent:none}'\n---\ngreeting: 你好\n"
    )
    admin.publish(address + "application.properties", "temporary=1\n")
    admin.publish(address + "application-dev.yml", "who: app-dev\nhosts: [z]\n")
    admin.publish(address + "application-b.yml", "who: app-b\n")
    command = java(
        tmp_path,
        "spring",
        TESTS / "spring_clients/SpringClient.java",
        f"-Dboot.version={boot}",
        f"-Dcloud.version={cloud}",
    )

    def change():
        admin.publish(
            address + "application.yml", "who: app\ngreeting: bye\nhosts: [a, b]\nref: '${who} ${absent:none}'\n"
        )
        admin.delete(f"/v1/configs/{address}application.properties", expect=200)

    assert_receives_change([*command, "SpringClient", f"{node.url}/spring/dev", app], tmp_path, change)


def test_notification_refreshes_a_spring_boot_application(tmp_path, node, admin, app):
    config_address, subscription, port = (
        f"dev/{app}/default/application.yml",
        f"/v1/notifications/subscriptions/{app}",
        free_port(),
    )
    admin.publish(config_address, "greeting: hello\n")
    command = java(tmp_path, "spring", TESTS / "spring_clients/RefreshedClient.java", "-Pweb")

    def change():
        address = f"http://operator:correct-horse@localhost:{port}"
        admin.put(subscription, {"application": app, "form": "spring-refresh", "address": address}, expect=201)
        admin.publish(config_address, "greeting: bye\n")
        wait_until(lambda: [item["state"] for item in deliveries()] == ["delivered"], "it is delivered", 180)

    def deliveries():
        return admin.get(f"{subscription}/deliveries", expect=200).json()["items"]

    assert_receives_change(
        [
            *command,
            "RefreshedClient",
            f"--spring.application.name={app}",
            f"--server.port={port}",
            f"--spring.config.import=configserver:{node.url}/spring/dev",
            "--management.endpoints.web.exposure.include=refresh",
            "--spring.security.user.name=operator",
            "--spring.security.user.password=correct-horse",
            "--logging.level.root=off",
        ],
        tmp_path,
        change,
    )
    [delivery] = deliveries()
    # On a busy machine the first attempt may refresh and time out. The next one then finds no changed key.
    assert "greeting" in delivery["response"] or delivery["attempts"] > 1


def test_sample_services_start_with_configs_of_a_node(tmp_path, node, admin):
    files = TESTS / "data/spring-services"
    services = sorted(file.stem for file in files.glob("*.yml") if file.stem != "application")
    admin.put("/v1/environments/parcels", {}, expect=201)
    cli = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    cli("migrate", "import", files, "--to", "parcels", "--from", "spring", "--include", "*.yml")
    command = java(tmp_path, "spring", TESTS / "spring_clients/SampleServices.java")
    seen = run(
        *command,
        "SampleServices",
        f"{node.url}/spring/parcels",
        str(files),
        *services,
        env={**os.environ, "LANG": "C.UTF-8"},
    )
    reported = {tuple(line.split()[:2]): int(line.split()[2]) for line in seen.splitlines() if line.count(" ") == 2}
    assert set(reported) == {(service, profile) for service in services for profile in ("default", "docker")}
    assert min(reported.values()) > 10, reported


# --- /v1 ---

GENERATED_CLIENT = """
import io, sys
from generated import AuthenticatedClient
from generated.api.configs import publish_config
from generated.types import File
url, token, *key = sys.argv[1:]
publish_config.sync(*key, client=AuthenticatedClient(url, token), body=File(io.BytesIO("a: 你好\\n".encode())))
"""


def test_client_generated_from_the_openapi_document_has_all_operations(tmp_path, node, admin, address):
    interpreter = python(tmp_path, "openapi-python-client==0.29.1")
    (tmp_path / "settings.yaml").write_text("post_hooks: []\n")
    options = ["--url", node.url + "/openapi.json", "--meta", "none", "--config", "settings.yaml"]
    options += ["--output-path", "generated", "--fail-on-warning"]
    run(interpreter, "-m", "openapi_python_client", "generate", *options, cwd=tmp_path)
    run(interpreter, "-c", GENERATED_CLIENT, node.url, admin.token, *address.split("/"), cwd=tmp_path)
    assert admin.read(address).text == "a: 你好\n"


def test_go_client_of_consul(tmp_path, make_node, app):
    node, directory = make_node(), f"dev/{app}/default/"
    go(TESTS / "consul_clients", tmp_path / "clients")
    ran = subprocess.run(
        [str(tmp_path / "clients"), f"http://127.0.0.1:{node.port}", log_in(node).token, directory],
        capture_output=True,
        text=True,
        timeout=300 * TIMEOUT_FACTOR,
    )
    assert ran.returncode == 0, ran.stdout + ran.stderr
