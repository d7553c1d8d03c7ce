"""HTTPS: certificates, and reading them again."""

import json
import random
import signal
import ssl
import subprocess

import pytest

from harness.certificates import CertificateAuthority, openssl, peer_common_name
from harness.client import config_path
from harness.node import wait_until
from harness.raw_http import ConnectionClosed, RawConnection, request
from harness.watchers import wait_for_watchers


@pytest.fixture
def tls(make_node, tmp_path):
    authority = CertificateAuthority(tmp_path / "authority")
    certificate, key = authority.issue("first", file_stem="server")
    node = make_node(server_tls_certificate_file=certificate, server_tls_key_file=key)
    return node, authority


def test_serves_clients_that_trust_its_certificate(tls, tmp_path):
    node, authority = tls
    with RawConnection(node, authority.trust()) as raw:
        for _ in range(10):
            assert raw.send(request("GET", "/readyz")).read_response()[0] == 200
    stranger = CertificateAuthority(tmp_path / "stranger")
    with pytest.raises(ssl.SSLCertVerificationError):
        RawConnection(node, stranger.trust())


@pytest.mark.filterwarnings("ignore::DeprecationWarning")
def test_rejects_versions_before_1_2(tls):
    node, authority = tls
    context = authority.trust()
    context.minimum_version, context.maximum_version = ssl.TLSVersion.TLSv1, ssl.TLSVersion.TLSv1_1
    context.set_ciphers("ALL:@SECLEVEL=0")
    with pytest.raises((ssl.SSLError, ConnectionResetError)):
        RawConnection(node, context)


def test_large_content_and_long_polls_work(tls):
    node, authority = tls
    login = json.dumps({"username": "admin", "password": "correct horse battery staple"}).encode()
    with RawConnection(node, authority.trust()) as raw, RawConnection(node, authority.trust()) as watcher:
        token = json.loads(raw.send(request("POST", "/v1/login", body=login)).read_response()[2])["token"]
        content = random.Random(1).randbytes(400_000).hex().encode()
        watcher.send(request("GET", config_path("dev/tls/default/large") + "?after=0&wait=60s", token))
        assert raw.send(request("PUT", config_path("dev/tls/default/large"), token, content)).read_response()[0] == 201
        assert watcher.read_response()[2] == content


def test_stop_does_not_wait_for_streams_and_idle_clients(make_node, tmp_path):
    authority = CertificateAuthority(tmp_path / "authority")
    certificate, key = authority.issue("server")
    node = make_node(server_tls_certificate_file=certificate, server_tls_key_file=key, server_stop_timeout="10m")
    login = json.dumps({"username": "admin", "password": "correct horse battery staple"}).encode()
    with RawConnection(node, authority.trust()) as idle, RawConnection(node, authority.trust()) as stream:
        token = json.loads(idle.send(request("POST", "/v1/login", body=login)).read_response()[2])["token"]
        stream.send(request("GET", config_path("dev/tls/default/none"), token, Accept="text/event-stream"))
        assert stream.head()[0] == 200
        wait_for_watchers(node, 1)
        node.stop(60)
        assert idle.closed() and stream.closed()


def test_plain_http_and_incomplete_handshakes_do_not_affect_others(tls):
    node, authority = tls
    with RawConnection(node) as raw:
        raw.send(request("GET", "/livez"))
        assert raw.closed()
    half = RawConnection(node).send(b"\x16\x03\x01\x02\x00")
    with RawConnection(node, authority.trust()) as raw:
        assert raw.send(request("GET", "/livez")).read_response()[0] == 200
    half.close()


def test_incomplete_handshake_times_out(make_node, tmp_path):
    certificate, key = CertificateAuthority(tmp_path / "authority").issue("first", file_stem="server")
    node = make_node(server_tls_certificate_file=certificate, server_tls_key_file=key, server_header_timeout="500ms")
    with RawConnection(node) as raw:
        raw.send(b"\x16\x03\x01\x02\x00\x01")
        assert raw.closed()


def test_sighup_reloads_certificates_without_closing_connections(tls):
    node, authority = tls
    with RawConnection(node, authority.trust()) as old:
        assert peer_common_name(old) == "first"
        authority.issue("second", file_stem="server")
        node.signal(signal.SIGHUP)

        def is_renewed():
            with RawConnection(node, authority.trust()) as raw:
                return peer_common_name(raw) == "second"

        wait_until(is_renewed, "new connections get the new certificate")
        assert old.send(request("GET", "/livez")).read_response()[0] == 200


def test_sighup_keeps_the_old_certificate_if_the_new_one_is_invalid(tls):
    node, authority = tls
    (authority.directory / "server.pem").write_text("no certificate\n")
    node.signal(signal.SIGHUP)
    wait_until(lambda: any(r["level"] == "error" for r in node.records()), "an error is logged")
    with RawConnection(node, authority.trust()) as raw:
        assert peer_common_name(raw) == "first"


def test_expired_certificate_is_reported_and_does_not_replace_a_valid_one(tls):
    node, authority = tls
    assert any("certificate" in r["message"] and "expires" in r["message"] for r in node.records()), (
        "it is valid for two days only"
    )
    certificate, _ = authority.issue("second", file_stem="server", days=0)
    is_valid = ["openssl", "x509", "-noout", "-checkend", "0", "-in", certificate]
    wait_until(lambda: "will expire" in subprocess.run(is_valid, capture_output=True, text=True).stdout, "it expires")
    node.signal(signal.SIGHUP)
    wait_until(
        lambda: any(r["level"] == "error" and "expired" in str(r) for r in node.records()),
        "the log says why it is not used",
    )
    with RawConnection(node, authority.trust()) as raw:
        assert peer_common_name(raw) == "first"


def test_clients_need_a_certificate_if_configured(make_node, tmp_path):
    authority = CertificateAuthority(tmp_path / "authority")
    certificate, key = authority.issue("server")
    client = authority.issue("client")
    node = make_node(
        start=False,
        server_tls_certificate_file=certificate,
        server_tls_key_file=key,
        server_tls_client_ca_file=authority.certificate,
    )
    node.start(wait=False)
    wait_until(lambda: node._find_serving_record(), "the node serves")
    node.port = int(node._find_serving_record()["address"].rsplit(":", 1)[1])
    with RawConnection(node, authority.trust(client)) as raw:
        assert raw.send(request("GET", "/livez")).read_response()[0] == 200
    with pytest.raises((ssl.SSLError, ConnectionClosed, ConnectionResetError)):
        with RawConnection(node, authority.trust()) as raw:  # with TLS 1.3, the client gets the error at its first read
            raw.send(request("GET", "/livez")).read_response()


def test_tls_1_2_has_forward_secrecy(make_node, tmp_path):
    certificate, key = tmp_path / "server.pem", tmp_path / "server.key"
    openssl(
        "req",
        "-x509",
        "-newkey",
        "rsa:2048",
        "-nodes",
        "-subj",
        "/CN=localhost",
        "-days",
        "2",
        "-keyout",
        key,
        "-out",
        certificate,
    )
    node = make_node(server_tls_certificate_file=certificate, server_tls_key_file=key)
    for ciphers, taken in (
        ("ECDHE-RSA-AES128-GCM-SHA256", True),
        ("ECDHE-RSA-CHACHA20-POLY1305", True),
        ("AES128-GCM-SHA256", False),
        ("AES256-SHA256", False),
        ("ECDHE-RSA-AES128-SHA256", False),
    ):
        context = ssl.create_default_context()
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        context.set_ciphers(ciphers + ":@SECLEVEL=0")
        if taken:
            with RawConnection(node, context) as raw:
                assert raw.send(request("GET", "/livez")).read_response()[0] == 200
        else:
            with pytest.raises((ssl.SSLError, ConnectionResetError)):
                RawConnection(node, context)


@pytest.mark.parametrize("missing", ["certificate", "key", "mismatch"])
def test_invalid_tls_files_prevent_the_start(make_node, tmp_path, missing):
    from harness.node import StartError

    authority = CertificateAuthority(tmp_path / "authority")
    certificate, key = authority.issue("server")
    if missing == "certificate":
        certificate = tmp_path / "none.pem"
    elif missing == "key":
        key.write_text("no key\n")
    else:
        key = authority.issue("other")[1]
    with pytest.raises(StartError) as failed:
        make_node(server_tls_certificate_file=certificate, server_tls_key_file=key)
    assert str(certificate if missing == "certificate" else key) in failed.value.output
