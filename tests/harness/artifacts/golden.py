"""The golden files: the files of each host in the installation of examples/topologies/full.yaml. src/operations/deploy/*_test.cc
compare the program with them; the tests here run the programs that use them."""

import dataclasses
import re
import subprocess

from harness import TESTS

GOLDEN = TESTS / "artifacts/golden"


@dataclasses.dataclass
class GoldenFile:
    host: str
    path: str  # on the host
    mode: int
    owner: str
    validator: str  # with {} for the file; empty: none

    @property
    def local_path(self):
        return GOLDEN / self.host / self.path.lstrip("/")

    def __str__(self):
        return self.host + self.path


def files(component=None, host=None):
    """As listed in golden/<host>/<component>.files."""
    found = []
    for listed in sorted(GOLDEN.glob(f"{host or '*'}/{component or '*'}.files")):
        for line in listed.read_text().splitlines():
            mode, owner, path, validator = re.fullmatch(
                r"(\d+) (\S+)(?: secret)?(?: once)? (/\S+)(?:  # (.*))?", line
            ).groups()
            found.append(GoldenFile(listed.parent.name, path, int(mode, 8), owner, validator or ""))
    assert found, f"there are no golden files of {component or 'anything'}"
    return found


def certificate(directory):
    """A certificate of all hosts, which is its own authority: tls.pem, tls.pem.key, and both in both.pem."""
    names = [f"DNS:{host.name}" for host in GOLDEN.iterdir()] + ["DNS:localhost", "IP:127.0.0.1"]
    names += [f"IP:10.0.0.{number}" for number in range(10, 60)]
    directory.mkdir(exist_ok=True)
    subprocess.run(
        [
            "openssl",
            "req",
            "-x509",
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:P-256",
            "-nodes",
            "-days",
            "60",
            "-subj",
            "/CN=tests",
            "-addext",
            f"subjectAltName={','.join(names)}",
            "-keyout",
            directory / "tls.pem.key",
            "-out",
            directory / "tls.pem",
        ],
        check=True,
        capture_output=True,
    )
    (directory / "both.pem").write_text((directory / "tls.pem").read_text() + (directory / "tls.pem.key").read_text())
    return directory


def with_certificate(text, directory):
    """The text of a file, with paths that lead to that certificate."""
    for path, local in (
        ("/etc/haproxy/config-center/host.pem", "both.pem"),
        ("/etc/ssl/config-center/ca.pem", "tls.pem"),
        ("/run/secrets/tls.pem", "tls.pem"),
    ):
        text = text.replace(path, str(directory / local))
    return re.sub(
        r"/etc/[\w/-]+/tls/host\.(pem|key)",
        lambda found: str(directory / ("tls.pem" + (".key" if found[1] == "key" else ""))),
        text,
    )


def find_files(path):
    """The files of that path, on all hosts."""
    return [file for file in files() if file.path == path]
