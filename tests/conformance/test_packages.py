"""The libraries as packages: their own tests, their versions, and what a release publishes."""

import json
import re
import tarfile

import pytest

from harness import ROOT
from harness.conformance.subjects import LIBRARIES, VERSION, copy_sources
from harness.public_clients import run

pytestmark = pytest.mark.long

# Each place that has the version of a library. The tests of requests also compare the User-Agent with VERSION.
VERSIONS = {
    "clients/cpp/CMakeLists.txt": r"project\(config_center VERSION (\S+)",
    "clients/go/client.go": r'const Version = "(.+)"',
    "clients/python/pyproject.toml": r'\nversion = "(.+)"',
    "clients/node/package.json": r'"version": "(.+)"',
    "clients/node/package-lock.json": r'"name": "config-center",\s+"version": "(.+)"',
    "clients/java/pom.xml": r"config-center-parent</artifactId>\s+<version>(.+)<",
    "clients/java/client/pom.xml": r"config-center-parent</artifactId>\s+<version>(.+)<",
    "clients/java/README.md": r"<version>(.+)<",
    "clients/java/README.zh-CN.md": r"<version>(.+)<",
    "clients/java/spring-boot-starter/pom.xml": r"config-center-parent</artifactId>\s+<version>(.+)<",
    "clients/java/spring-boot-starter/README.md": r"<version>(.+)<",
    "clients/java/spring-boot-starter/README.zh-CN.md": r"<version>(.+)<",
    "examples/spring-boot/pom.xml": r"config-center-spring-boot-starter</artifactId>\s+<version>(.+)<",
    "package.json": r'"version": "(.+)"',
    **dict.fromkeys(
        [
            "docs/users/connect.md",
            "docs/users/pipelines.md",
            *(
                f"clients/{language}/README{suffix}.md"
                for language in ("cpp", "go", "python", "node")
                for suffix in ("", ".zh-CN")
            ),
        ],
        r"(?:/go/v2@v|<version>|RELEASES}?/|config.center-(?:client[-/]|cpp-)?)(\d+\.\d+\.\d+)",
    ),
}


@pytest.mark.parametrize("language", LIBRARIES)
def test_own_tests_pass(language):
    run(ROOT / "clients" / language / "test")


def test_libraries_have_the_version_of_the_server():
    found = {file: set(re.findall(pattern, (ROOT / file).read_text())) for file, pattern in VERSIONS.items()}
    assert found == dict.fromkeys(VERSIONS, {VERSION})


def test_manifest_at_the_root_has_the_entry_points_of_the_node_library():
    root, library = (json.loads((ROOT / path / "package.json").read_text()) for path in (".", "clients/node"))
    for field in ("name", "license", "exports", "main", "engines", "dependencies"):
        assert root.get(field) == library.get(field), field


def test_packages_are_built_with_their_license(tmp_path):
    clone = copy_sources(tmp_path / "clone", "clients", "script/package-libraries", "VERSION")
    run("git", "init", "--quiet", clone)
    run("git", "add", ".", cwd=clone)
    run(clone / "script/package-libraries", "cpp", "go", "node", "python")  # Java is in test_java_packages.py.
    out = clone / "build/libraries"
    assert {str(file.relative_to(out)) for file in out.glob("*/*")} == {
        f"cpp/config-center-cpp-{VERSION}.tar.gz",
        f"go/config-center-go-{VERSION}.zip",
        f"node/config-center-{VERSION}.tgz",
        f"python/config_center-{VERSION}.tar.gz",
        f"python/config_center-{VERSION}-py3-none-any.whl",
    }
    for language, required in {"cpp": "CMakeLists.txt", "node": "dist/index.d.ts", "python": "pyproject.toml"}.items():
        with tarfile.open(next((out / language).glob("*gz"))) as archive:
            assert {required, "LICENSE"} <= {name.partition("/")[2] for name in archive.getnames()}, language
