"""Measures TLS, compared with nginx, and reads of secret configs, compared with other configs."""

import os

from common import CONTENT, Measurement, format_rate, log_progress, ratio, start_nginx, wrk
from harness.certificates import CertificateAuthority
from harness.client import config_path, log_in
from harness.node import Node

PLAIN, SECRET = "dev/bench/default/read.txt", "dev/bench/default/secret.txt"


def create_reader_key(node):
    """An access key, as applications have it."""
    admin = log_in(node, validate=False)
    admin.publish(PLAIN, CONTENT)
    admin.publish(SECRET, CONTENT, secret="true")
    return admin.post("/v1/keys", {"application": "bench"}, expect=201).json()["key"]


def measure_tls(directory, options):
    certificate = CertificateAuthority(directory / "authority").issue("127.0.0.1")
    node = Node(directory / "tls").start()
    key = create_reader_key(node)
    node.restart(server_tls_certificate_file=certificate[0], server_tls_key_file=certificate[1])
    ours, theirs = [], []
    with start_nginx(directory / "nginx", os.cpu_count(), certificate) as other:
        for _ in range(options.rounds):
            theirs.append(wrk(other.tls, options.seconds))
            ours.append(wrk(node.url + config_path(PLAIN), options.seconds, key))
            log_progress(f"  TLS: {ours[-1]:,.0f}/s, nginx {theirs[-1]:,.0f}/s")
    node.stop()
    return [
        Measurement(
            "read through TLS 1.3, 64 connections, against nginx `return 200`",
            format_rate(ours),
            format_rate(theirs),
            ratio(ours, theirs),
            minimum=0.8,
            unit="×",
        )
    ]


def measure_secrets(directory, options):
    node = Node(directory / "secrets").start()
    key = create_reader_key(node)
    secret, plain = [], []
    for _ in range(options.rounds):
        plain.append(wrk(node.url + config_path(PLAIN), options.seconds, key))
        secret.append(wrk(node.url + config_path(SECRET), options.seconds, key))
        log_progress(f"  secret: {secret[-1]:,.0f}/s, ordinary {plain[-1]:,.0f}/s")
    node.stop()
    return [
        Measurement(
            "read of a secret config, against an ordinary one",
            format_rate(secret),
            format_rate(plain),
            ratio(secret, plain),
            minimum=0.8,
            unit="×",
        )
    ]


MEASUREMENTS = {"tls": measure_tls, "secrets": measure_secrets}
