"""config-center-agent: the static program runs without any other file, and reaches a server by DNS and HTTPS."""

import os
import pathlib
import shutil
import socket
import struct
import subprocess
import threading

import pytest

from harness import ROOT
from harness.certificates import CertificateAuthority
from harness.command import Command
from harness.errors import has_reason
from harness.node import BINARY, TIMEOUT_FACTOR

PROGRAM = pathlib.Path(BINARY).with_name("config-center-agent")

# Sanitizers need their libraries. Another root directory and port 53 need root.
pytestmark = [pytest.mark.ci, pytest.mark.unsanitized, pytest.mark.root]


class NameServer:
    """Answers every question for an IPv4 address with 127.0.0.1."""

    def __init__(self):
        self.address = f"127.{os.getpid() % 200 + 20}.{os.getpid() // 200 % 250}.7"
        self.requests = []
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((self.address, 53))
        self.thread = threading.Thread(target=self.serve, daemon=True)
        self.thread.start()

    def serve(self):
        while True:
            query, sender = self.socket.recvfrom(512)
            if not query:
                return
            end = query.index(b"\0", 12) + 5
            question, (kind,) = query[12:end], struct.unpack("!H", query[end - 4 : end - 2])
            self.requests.append(question[1:-5])
            responses = [b"\xc0\x0c" + struct.pack("!HHIH", 1, 1, 60, 4) + bytes([127, 0, 0, 1])] if kind == 1 else []
            self.socket.sendto(
                query[:2] + struct.pack("!HHHHH", 0x8580, 1, len(responses), 0, 0) + question + b"".join(responses),
                sender,
            )

    def close(self):
        self.socket.sendto(b"", (self.address, 53))
        self.thread.join()
        self.socket.close()


@pytest.fixture
def name_server():
    server = NameServer()
    yield server
    server.close()


@pytest.fixture
def run_in_chroot(tmp_path):
    """run_in_chroot("agent", …) runs the program in a file system without any other one."""
    root = tmp_path / "root"
    (root / "etc").mkdir(parents=True)
    shutil.copy(PROGRAM, root / "program")

    def run(*arguments, expect=0, **variables):
        result = subprocess.run(
            ["unshare", "--root", root, "/program", *arguments],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            env=variables,
            timeout=60 * TIMEOUT_FACTOR,
        )
        assert result.returncode == expect, f"{result.returncode}\n{result.stdout}\n{result.stderr}"
        return result

    run.root = root
    return run


def test_is_small_and_needs_no_library(run_in_chroot):
    assert PROGRAM.stat().st_size <= 12 << 20
    assert "NEEDED" not in subprocess.run(["readelf", "-d", PROGRAM], capture_output=True, text=True).stdout
    assert run_in_chroot("--version").stdout.startswith("config-center ")


def test_is_hardened():
    subprocess.run([ROOT / "script/check_hardening.py", PROGRAM], check=True)


@pytest.mark.parametrize("certificates", ["etc/ssl/certs/ca-certificates.crt", "etc/pki/tls/certs/ca-bundle.crt"])
def test_connects_by_dns_and_https(make_node, run_in_chroot, name_server, tmp_path, certificates):
    authority = CertificateAuthority(tmp_path / "authority")
    certificate, key_file = authority.issue("server")
    node = make_node(server_tls_certificate_file=certificate, server_tls_key_file=key_file)
    admin = Command(tmp_path / "home", node, CONFIG_CENTER_CA_FILE=str(authority.certificate))
    (tmp_path / "password").write_text(node.variables["CONFIG_CENTER_ADMIN_PASSWORD"])
    admin("login", "--username", "admin", "--password-file", tmp_path / "password")
    admin("publish", "dev/shop/default/shop.yaml", "--file", "-", "--yes", input="port: 80\n")
    root = run_in_chroot.root
    # Libraries that this list names cannot be loaded, and need not be.
    (root / "etc/nsswitch.conf").write_text("hosts: mymachines resolve [!UNAVAIL=return] files myhostname dns\n")
    (root / "etc/resolv.conf").write_text(f"nameserver {name_server.address}\n")
    variables = {
        "CONFIG_CENTER_SERVER": f"https://localhost:{node.port}",
        "CONFIG_CENTER_TOKEN": admin.json("key", "create", "shop", "--environment", "dev")["key"],
    }
    write = ["--once", "--file", "dev/shop/default/shop.yaml=/shop.yaml"]
    assert has_reason(run_in_chroot(*write, expect=1, **variables).stderr, "server_not_trusted")
    assert b"localhost" in name_server.requests
    (root / certificates).parent.mkdir(parents=True)
    shutil.copy(authority.certificate, root / certificates)
    run_in_chroot(*write, **variables)
    assert (root / "shop.yaml").read_text() == "port: 80\n"
    for extra in ([], ["--restart"]):
        result = run_in_chroot(
            "run", *extra, "--from", "dev/shop/default/shop.yaml", "--", "/program", "--version", **variables
        )
        assert result.stdout.startswith("config-center ")
