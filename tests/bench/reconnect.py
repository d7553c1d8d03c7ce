"""Clients of all protocols connect over TLS to a node that has just restarted: how long until the last has its configs.

The clients (reconnect_load) are in equal parts those of /v1, Apollo, Spring, Consul, and Nacos by HTTP and by gRPC. Each
has its own address and connection, and fetches a small config and one of 40 kB. Those of Nacos first log in, all with
one user and password, as after the start of their application; in a second run they still have a token. A client that is
refused tries again, after about 1 s, or 5 s for Nacos. Unlike real clients, they start in the same moment, wait 30 s for
a response, do not verify the certificate (P-256), and do not watch afterwards. None resumes a TLS session: tickets end
with the node's process. They run on the cores of the node, so the wall time includes their work."""

import json
import random
import subprocess

from common import Measurement, build_go, cpu_seconds, log_progress, use_binary
from harness.certificates import CertificateAuthority
from harness.client import log_in
from harness.node import ADMIN_PASSWORD
from worst_minute import fill_shop, start_with_nacos

CLIENTS = 15_000


def reconnect(directory, load, clients, with_logins):
    """The report of the load, with the processor seconds of the node as "processor"."""
    node = start_with_nacos(directory)
    _, headers = fill_shop(log_in(node, validate=False), random.Random(1))["Spring, one file"]
    key = headers["X-Config-Token"]
    certificate, private_key = CertificateAuthority(directory / "authority").issue("127.0.0.1")
    node.restart(server_tls_certificate_file=certificate, server_tls_key_file=private_key)
    grpc_port = node.settings["protocols_nacos_grpc_port"]
    command = [
        load,
        f"-http=127.0.0.1:{node.port}",
        f"-grpc=127.0.0.1:{grpc_port}",
        f"-clients={clients}",
        f"-key={key}",
    ]
    if with_logins:
        command += ["-user=admin", f"-password={ADMIN_PASSWORD}"]
    before = cpu_seconds(node.process.pid)
    report = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)
    report["processor"] = cpu_seconds(node.process.pid) - before
    node.stop()
    log_progress(f"  {directory.name}: {report}")
    return report


def format_report(report):
    extra = "> " if report["unfinished"] else ""
    return f"{extra}{report['seconds']:.1f} s; node's processor {report['processor']:.1f} s"


def measure_reconnect(directory, options):
    """With options.against, also the time against that program."""
    load, clients, measurements = build_go("reconnect_load", directory), 2_000 if options.quick else CLIENTS, []
    for with_logins, name, mode in ((True, "logins", "those of Nacos log in"), (False, "tokens", "all have a token")):
        description = f"{clients:,} clients of all protocols reconnect over TLS, {mode}"
        ours = reconnect(directory / f"reconnect-{name}", load, clients, with_logins)
        measurements.append(Measurement(f"{description}: refused", format_report(ours), "", ours["refused"], maximum=0))
        if not options.against:
            continue
        with use_binary(options.against):
            theirs = reconnect(directory / f"reconnect-{name}-before", load, clients, with_logins)
        measurements[-1].before = theirs["refused"]
        description += ": until the last has its configs, against the other build"
        measurements.append(
            Measurement(
                description,
                format_report(ours),
                format_report(theirs),
                ours["seconds"] / theirs["seconds"],
                maximum=0.5,
                unit="×",
            )
        )
    return measurements
