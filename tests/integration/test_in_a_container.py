"""What a node meets in a container or a pod: limits, mounted secrets, probes, variables of Services."""

import http.client
import os
import re
import shlex
import signal

import pytest

from harness.certificates import CertificateAuthority, peer_common_name
from harness.client import Client, log_in
from harness.command import Command
from harness.node import StartError, free_port, wait_until
from harness.raw_http import RawConnection


def on_metrics_port(port, path):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    try:
        connection.request("GET", path)
        return connection.getresponse().status
    except ConnectionRefusedError:
        return None
    finally:
        connection.close()


def find_log_records(node, words):
    return [record for record in node.records() if words in record["message"]]


def test_threads_follow_the_processors_that_the_node_may_use(make_node):
    node = make_node(start=False)
    node.start(wrapper=["taskset", "--cpu-list", str(min(os.sched_getaffinity(0)))])
    assert find_log_records(node, "serving")[0]["io_threads"] == 1


def test_variables_of_services_are_ignored(make_node, tmp_path):
    links = {}
    for service in ("CONFIG_CENTER", "CONFIG_CENTER_CACHE", "CONFIG_CENTER_DATABASE"):
        links |= {f"{service}_PORT": "tcp://10.96.0.7:1", f"{service}_PORT_1_TCP_ADDR": "10.96.0.7"}
        links |= {f"{service}_SERVICE_HOST": "10.96.0.7", f"{service}_SERVICE_PORT_HTTP": "1"}
    node = make_node(variables=links)
    command = Command(tmp_path / "home", node, **links, CONFIG_CENTER_SERVER_PORT="tcp://10.96.0.7:1")
    command("node", "health", "--ready")
    assert command.json("node", "settings", "show")["server.port"] == {"value": "8848", "origin": "default"}


def test_first_password_comes_from_a_file_that_is_not_needed_later(make_node, tmp_path):
    file = tmp_path / "password"
    node = make_node(start=False, admin_password=None, variables={"CONFIG_CENTER_ADMIN_PASSWORD_FILE": str(file)})
    file.write_text("")
    with pytest.raises(StartError) as failed:
        node.start()
    assert "CONFIG_CENTER_ADMIN_PASSWORD_FILE" in failed.value.output
    file.write_text("the password in the file\n")
    node.start()
    assert not (node.data / "admin-password").exists()
    file.unlink()
    log_in(node.restart(), "admin", "the password in the file")


def test_node_starts_before_its_name_resolves(make_node):
    address = f"node-a.invalid:{free_port()}"
    node = make_node(start=False, raft_address=address, raft_join="true", raft_secret=os.urandom(32).hex())
    node.start(wait=False)
    port = wait_until(lambda: find_log_records(node, "not ready yet"), "it listens")[0]["metrics_port"]
    assert find_log_records(node, "listening on all addresses")
    assert (on_metrics_port(port, "/livez"), on_metrics_port(port, "/readyz")) == (200, 503)


def test_health_is_checked_without_a_client_certificate(make_node, tmp_path):
    authority = CertificateAuthority(tmp_path / "authority")
    certificate, key = authority.issue("server", names="DNS:config.example.com")
    tls = {"certificate_file": certificate, "key_file": key, "client_ca_file": authority.certificate}
    node = make_node(start=False, server_drain="10m", **{f"server_tls_{name}": file for name, file in tls.items()})
    node.start(wait=False)
    port = wait_until(node._find_serving_record, "the node serves")["metrics_port"]
    settings = {f"CONFIG_CENTER_SERVER_TLS_{name.upper()}": str(file) for name, file in tls.items()}
    in_container = Command(tmp_path / "home", **settings, **node.variables)
    for path in ("/livez", "/readyz", "/readyz?for=writes", "/readyz?" + "&" * 2000, "/metrics"):
        assert on_metrics_port(port, path) == 200, path
    assert on_metrics_port(port, "/v1/cluster") == 404
    assert in_container("node", "health", "--for-writes").stdout == "ok\n"
    in_container("node", "health", "--server", f"http://127.0.0.1:{free_port()}", expect=1)

    node.signal(signal.SIGTERM)
    wait_until(lambda: on_metrics_port(port, "/readyz") == 503, "it is not ready")
    assert on_metrics_port(port, "/livez") == 200
    assert "stopping" in in_container("node", "health", "--ready", expect=1).stdout
    in_container("node", "health")
    node.stop()
    in_container("node", "health", expect=1)


def test_renewed_certificate_is_used_when_its_key_is_there(make_node, tmp_path):
    authority, mount = CertificateAuthority(tmp_path / "authority"), tmp_path / "mount"
    old, new = authority.issue("old"), authority.issue("new")

    def swap_link(version, certificate, key):
        """As the kubelet does it."""
        (mount / version).mkdir(parents=True)
        (mount / version / "tls.crt").hardlink_to(certificate)
        (mount / version / "tls.key").hardlink_to(key)
        (mount / "next").symlink_to(version)
        (mount / "next").replace(mount / "data")

    def served_certificate():
        with RawConnection(node, authority.trust()) as raw:
            return peer_common_name(raw)

    swap_link("1", *old)
    node = make_node(server_tls_certificate_file=mount / "data/tls.crt", server_tls_key_file=mount / "data/tls.key")
    swap_link("2", new[0], old[1])
    wait_until(lambda: find_log_records(node, "the old certificate stays in use"), "it reports the half-renewed pair")
    assert served_certificate() == "old"
    swap_link("3", *new)
    wait_until(lambda: served_certificate() == "new", "it uses the new certificate")


def test_first_login_command_works_with_tls(make_node, tmp_path):
    certificate, key = CertificateAuthority(tmp_path / "authority").issue("server", names="DNS:localhost")
    node = make_node(admin_password=None, server_tls_certificate_file=certificate, server_tls_key_file=key)
    printed = re.search(r"log in with +config-center (.*)", node.output())[1]
    Command(tmp_path / "home")(*shlex.split(printed))


def test_anonymous_reads_may_name_a_service(make_node):
    node = make_node(security_anonymous_read="true")
    log_in(node).publish("dev/shop/default/a", "1")
    for host, status in (("config-center.shop.svc:8848", 200), ("config-center.svc.example.com", 401)):
        assert Client(node).get("/v1/configs/dev/shop/default/a", headers={"Host": host}).status == status
