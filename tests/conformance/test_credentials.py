"""TLS, access keys and tokens of workloads."""

import socket

import pytest

from harness.certificates import CertificateAuthority
from harness.client import Client
from harness.command import Command
from harness.conformance.application import Application
from harness.node import wait_until
from harness.token_issuer import get_when_keys_loaded, pod

SHORT_TIMEOUT = ("--start-timeout", "1")


@pytest.fixture
def authority(tmp_path):
    return CertificateAuthority(tmp_path / "authority")


@pytest.fixture
def shop_with_tls(make_node, authority):
    """shop_with_tls(names of the certificate, **settings) → an application with "hello" at a node that requires TLS."""

    def make(names="IP:127.0.0.1", **settings):
        shop = Application.at(node := make_node())
        shop.publish("hello")
        node.stop()
        certificate, key = authority.issue("server", names=names)
        node.settings.update(server_tls_certificate_file=certificate, server_tls_key_file=key, **settings)
        node.start(wait=False)  # the probe has no client certificate
        wait_until(
            lambda: "serving" in [record.get("message") for record in node.records(since_start=True)], "it serves"
        )
        return shop

    return make


def test_tls_with_a_client_certificate(start, shop_with_tls, authority, tmp_path):
    shop = shop_with_tls(server_tls_client_ca_file=authority.certificate)
    start(shop, *SHORT_TIMEOUT, ca_file=authority.certificate).fail()

    certificate, key = authority.issue("client")
    tls = {"ca_file": authority.certificate, "cert_file": certificate, "cert_key_file": key}
    programs = start(shop, **tls).get("hello")
    variables = {f"CONFIG_CENTER_{name.upper()}": str(file) for name, file in tls.items()}
    cli = Command(tmp_path / "operator", shop.admin.node, CONFIG_CENTER_TOKEN=shop.admin.token, **variables)
    cli("publish", shop.config, "--file", "-", "--yes", input="greeting: bye\n")
    programs.get("bye")


def test_certificate_of_an_unknown_authority_is_not_trusted(start, shop_with_tls, authority, tmp_path):
    shop = shop_with_tls()
    other = CertificateAuthority(tmp_path / "other")
    for programs in [start(shop, *SHORT_TIMEOUT), start(shop, *SHORT_TIMEOUT, ca_file=other.certificate)]:
        programs.fail()
    start(shop, ca_file=authority.certificate).get("hello")


def test_certificate_for_another_host_is_not_trusted(start, shop_with_tls, authority):
    start(shop_with_tls("DNS:other.example.com"), *SHORT_TIMEOUT, ca_file=authority.certificate).fail()


def test_token_file_is_read_for_each_request(start, shop, node, issuer, tmp_path):
    file, new = tmp_path / "token", tmp_path / "new-token"
    file.write_text(shop.access_key["key"] + "\n")
    shop.publish("hello")
    programs = start(shop, token=None, token_file=file).get("hello")

    workload = {"issuer": "ci", "claims": {"kubernetes.io/namespace": [shop.name]}}
    shop.admin.post("/v1/keys", {"application": shop.name, "environment": "prod", "workload": workload}, expect=201)
    new.write_text(token := issuer.token(**pod(shop.name)))
    get_when_keys_loaded(Client(node, token))
    new.rename(file)
    shop.publish("replaced")
    programs.get("replaced")
    shop.revoke_access_key()
    shop.publish("bye")
    programs.get("bye")


def test_token_has_priority_over_the_token_file(start, shop, tmp_path):
    (tmp_path / "token").write_text("wrong")
    shop.publish("hello")
    start(shop, token_file=tmp_path / "token").get("hello")


def test_empty_token_file_fails_the_start_and_is_logged_later(start, shop, stub_proxy, tmp_path):
    (file := tmp_path / "token").write_text("\n")
    shop.publish("hello")
    start(shop, servers=[stub_proxy], token=None, token_file=file).fail("empty")

    file.write_text(shop.access_key["key"])
    programs = start(shop, servers=[stub_proxy], token=None, token_file=file).get("hello")
    shop.wait_state(programs, "applied")
    file.write_text("")
    stub_proxy.forward()
    for program in programs:
        wait_until(lambda: "empty" in program.log(), f"{program.name} logs the empty file")
    file.write_text(shop.access_key["key"])
    shop.publish("bye")
    programs.get("bye")


def test_token_cannot_add_a_header(start, shop, stub_proxy):
    shop.publish("hello")
    programs = start(
        shop, *SHORT_TIMEOUT, servers=[stub_proxy], token=shop.access_key["key"] + "\r\nX-Config-Labels: blue"
    )
    programs.fail()
    assert not [program.name for program in programs if stub_proxy.requests(program.name)]


def test_instance_is_named_after_its_host_by_default(start, shop, stub_proxy):
    shop.publish("hello")
    programs = start(shop, servers=[stub_proxy], instance=None).get("hello")
    agents = {request.headers["User-Agent"] for request in stub_proxy.requests(socket.gethostname())}
    assert len(agents) == len(programs), agents
