"""Grafana from a repository. The real one cannot be reached by the tests: this one has a stand-in package."""

import functools
import hashlib
import http.server
import re
import shutil
import subprocess
import threading
from email.utils import formatdate

import pytest

from harness.deployment.installation import Installation
from harness.deployment.testbed import NETWORK
from harness.errors import has_reason

HOSTS = ["monitor1"]


def output(*command):
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


@pytest.fixture
def repository(testbed, packages, tmp_path):
    """Its URL, the fingerprint of the key that signs it, and that of another key in the same key file."""
    root, home = tmp_path / "repository", tmp_path / "gnupg"
    index = root / "dists/stable/main/binary-all/Packages"
    index.parent.mkdir(parents=True)
    home.mkdir(mode=0o700)
    shutil.copy(packages.grafana, root)

    def sha256(file):
        return hashlib.sha256(file.read_bytes()).hexdigest()

    index.write_text(
        output("dpkg-deb", "-f", packages.grafana)
        + f"Filename: grafana.deb\nSize: {packages.grafana.stat().st_size}\nSHA256: {sha256(packages.grafana)}\n"
    )
    release = root / "dists/stable/Release"
    release.write_text(
        f"Suite: stable\nComponents: main\nArchitectures: all\nDate: {formatdate(usegmt=True)}\n"
        f"SHA256:\n {sha256(index)} {index.stat().st_size} main/binary-all/Packages\n"
    )
    gpg = functools.partial(output, "gpg", "--homedir", home, "--batch", "--passphrase", "")
    for name in ("signer", "other"):
        gpg("--quick-generate-key", name, "ed25519", "sign")
    signer, other = re.findall(r"(?m)^fpr:+(\w+):", gpg("--with-colons", "--list-keys"))
    gpg("--local-user", signer, "--output", release.with_name("InRelease"), "--clearsign", release)
    (root / "gpg.key").write_text(gpg("--armor", "--export"))
    output("gpgconf", "--homedir", home, "--kill", "all")
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=root)
    with http.server.ThreadingHTTPServer((f"{NETWORK}.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever).start()
        yield f"http://{NETWORK}.1:{server.server_port}", signer, other
        server.shutdown()


def test_installs_only_what_the_pinned_key_has_signed_and_check_reports_early(testbed, packages, repository, tmp_path):
    url, signer, other = repository

    def shop(source):
        return Installation(
            testbed, tmp_path, f"  app: {{hosts: [monitor1]}}\n  grafana: {{host: monitor1, {source}}}\n"
        )

    assert has_reason(
        shop("package: nowhere.deb")("deploy", "check", expect=1), "grafana_file_missing", path="nowhere.deb"
    )
    assert has_reason(
        shop(f"repository: 'http://{NETWORK}.1:1'")("deploy", "check", expect=1),
        "grafana_repository_unreachable",
        repository=f"http://{NETWORK}.1:1",
    )
    invalid = shop(f"repository: '{url}', key_fingerprint: {other}")
    assert has_reason(
        invalid("deploy", "apply", "--package", packages.good, "--no-check", expect=1),
        "grafana_repository_not_signed",
        fingerprint=other,
    )
    assert "grafana" not in testbed.run("monitor1", "dpkg-query -W; ls /etc/apt/sources.list.d")
    right = shop(f"repository: '{url}', key_fingerprint: {signer}")
    right("deploy", "apply", "--package", packages.good)
    assert right.pending_steps() == []
