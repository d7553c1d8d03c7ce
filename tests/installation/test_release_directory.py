"""script/release: later versions and architectures join the directory, and what is released never changes."""

import hashlib
import json
import shutil
import subprocess
from pathlib import Path

import pytest

from harness import ROOT
from harness.conformance.install_lines import serve_directory
from harness.conformance.subjects import VERSION, copy_sources
from harness.installation import Newcomer, Release
from harness.public_clients import run

pytestmark = pytest.mark.long

LATER = f"{VERSION.partition('.')[0]}.100.0"  # as text, it would come before most other versions
POM = """<project xmlns="http://maven.apache.org/POM/4.0.0">
<modelVersion>4.0.0</modelVersion><groupId>example</groupId><artifactId>example</artifactId><version>1</version>
<repositories><repository><id>config-center</id><url>${env.RELEASES}/maven</url></repository></repositories>
<dependencies><dependency>
<groupId>io.github.configcenter</groupId><artifactId>config-center-client</artifactId><version>[2,)</version>
</dependency></dependencies></project>
"""


def make_packages(directory: Path, name: str, content: bytes = b"package") -> Path:
    """Stands in for the output of script/package."""
    directory.mkdir()
    (directory / name).write_bytes(content)
    (directory / "SHA256SUMS").write_text(f"{hashlib.sha256(content).hexdigest()}  {name}\n")
    return directory


def read_tree(directory: Path) -> dict[Path, bytes]:
    return {file: hashlib.sha256(file.read_bytes()).digest() for file in directory.rglob("*") if file.is_file()}


@pytest.fixture
def copy(release: Release, tmp_path: Path) -> Path:
    return Path(shutil.copytree(release.directory, tmp_path / "releases"))


def test_each_tool_finds_both_versions_after_a_later_release(newcomer: Newcomer, copy: Path, tmp_path: Path) -> None:
    scripts = "script/release", "script/package-libraries", "packaging/release_directory.py"
    source = copy_sources(tmp_path / "source", "clients", "VERSION", *scripts)
    for pattern in ("VERSION", "clients/*/package*.json", "clients/*/pyproject.toml", "clients/**/pom.xml"):
        for file in source.glob(pattern):
            count = 2 if file.name == "package-lock.json" else 1
            file.write_text(file.read_text().replace(VERSION, LATER, count))
    run("git", "init", "--quiet", source)
    run("git", "add", ".", cwd=source)
    with serve_directory(copy) as url:
        packages = make_packages(tmp_path / "packages", f"config-center_{LATER}_amd64.deb")
        run(source / "script/release", copy, url, "--packages", packages)
        newcomer.variables["RELEASES"] = url

        newcomer.runs("python3 -m venv .venv")
        assert f"{LATER}, {VERSION}" in newcomer.runs(
            '.venv/bin/pip index versions -i "$RELEASES/python" config-center'
        )
        newcomer.runs(f'.venv/bin/pip install --no-deps -i "$RELEASES/python" config-center=={VERSION}')

        newcomer.runs("npm init --yes")
        for wanted, expected in {"latest": LATER, VERSION: VERSION}.items():
            newcomer.runs(f'npm install --no-audit --registry "$RELEASES/npm" config-center@{wanted}')
            manifest = newcomer.project / "node_modules/config-center/package.json"
            assert json.loads(manifest.read_text())["version"] == expected

        go_list = 'GOPROXY="$RELEASES/go" GOSUMDB=off go list -m -versions config-center.example/go/v2@latest'
        assert f"v{VERSION} v{LATER}" in newcomer.runs(go_list)

        (newcomer.project / "pom.xml").write_text(POM)
        assert f"client:jar:{LATER}" in newcomer.runs("mvn --batch-mode dependency:list")
    for version in (VERSION, LATER):
        run("sha256sum", "--check", "--strict", "SHA256SUMS", cwd=copy / version)
        assert f'href="{version}/config-center-cpp-{version}.tar.gz"' in (copy / "index.html").read_text()


def test_another_architecture_joins_its_version(release: Release, copy: Path, tmp_path: Path) -> None:
    before, name = read_tree(copy), f"config-center_{VERSION}_other.deb"
    run(ROOT / "script/release", copy, release.url, "--packages", make_packages(tmp_path / "packages", name))
    changed = {file.name for file, checksum in read_tree(copy).items() if before.get(file) != checksum}
    assert changed == {name, "SHA256SUMS", "index.html"}
    checked = run("sha256sum", "--check", "--strict", "SHA256SUMS", cwd=copy / VERSION)
    assert len(checked.splitlines()) == len(list((copy / VERSION).glob("config-center*")))


def test_refusals_leave_the_directory_as_it_was(release: Release, copy: Path, tmp_path: Path) -> None:
    before, released = read_tree(copy), next(copy.glob("*/*.deb")).name
    damaged = make_packages(tmp_path / "damaged", released)
    (damaged / released).write_text("pack")
    for arguments, message in (
        ([release.url, "--packages", make_packages(tmp_path / "changed", released)], "must not change"),
        (
            [release.url, "--packages", make_packages(tmp_path / "old", "config-center_1.0.0_amd64.deb")],
            "not of version",
        ),
        ([release.url, "--packages", damaged], "differs from SHA256SUMS"),
        ([release.url, "--packages", tmp_path], "name the output of script/package"),
        ([release.url, "--output", tmp_path], "leave it out"),
        (["--skip-tests"], "the URL at which"),
    ):
        command = [str(word) for word in (ROOT / "script/release", copy, *arguments)]
        result = subprocess.run(command, capture_output=True, text=True)
        assert result.returncode != 0 and message in result.stderr, result.stderr
    assert read_tree(copy) == before
