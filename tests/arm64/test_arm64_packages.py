"""The packages of the cross build contain only files for arm64, describe them correctly, and run."""

import gzip
import json
import os
import pathlib
import re
import struct
import subprocess
import tarfile

import pytest

from harness import ROOT, doc_examples
from harness.artifacts.tour import FIRST, assert_bad_value_was_stopped, first_tour
from harness.machine import needs_namespaces
from harness.node import BINARY

ROOT = ROOT
VERSION = (ROOT / "VERSION").read_text().split()[0]
SYSROOT = pathlib.Path("/usr/local/lib/config-center-sysroot-arm64")
AARCH64 = 183  # e_machine


def run(*command, **kwargs):
    return subprocess.check_output(command, text=True, **kwargs)


@pytest.fixture(scope="module")
def deb_package(packages):
    return packages / f"config-center_{VERSION}_arm64.deb"


@pytest.fixture(scope="module")
def deb_root(deb_package, tmp_path_factory):
    directory = tmp_path_factory.mktemp("installed")
    run("dpkg-deb", "-x", deb_package, directory)
    return directory


@pytest.fixture(scope="module")
def images(packages, tmp_path_factory):
    """A directory with server/ and agent/, each with config.json and the files in root/."""
    directory = tmp_path_factory.mktemp("images")
    for name in ("server", "agent"):
        with open(directory / f"{name}.tar", "wb") as saved:
            subprocess.run([ROOT / "script/image", packages, name, f"{name}:test"], stdout=saved, check=True)
        with tarfile.open(saved.name) as image:
            image.extractall(directory / name)
        (directory / name / "root").mkdir()
        run("tar", "--no-same-owner", "-xf", directory / name / "layer.tar", "-C", directory / name / "root")
    return directory


@needs_namespaces
def test_first_tour(portable, tmp_path):
    script = first_tour() + "".join(doc_examples.blocks(FIRST, "end of the tour"))
    before = f'exec > "$HOME/tours.log" 2>&1\nPATH="{portable}/bin:$PATH"\n'
    status, _ = doc_examples.run(tmp_path, f"{script}command -v config-center\n", at=ROOT, before=before)
    output = (tmp_path / "tours.log").read_text()
    assert status == 0, output[-6000:]
    assert_bad_value_was_stopped(output)
    assert output.endswith(f"{portable}/bin/config-center\n")


def test_each_program_and_library_is_for_arm64_with_pages_of_up_to_64_kib(portable, deb_root, images):
    for directory in (portable, deb_root, images / "server", images / "agent"):
        files = [file for file in directory.rglob("*") if file.is_file() and file.read_bytes().startswith(b"\x7fELF")]
        assert files
        for file in files:
            assert struct.unpack_from("<H", file.read_bytes(), 18) == (AARCH64,), file
            segments = re.findall(r"LOAD +(\w+) (\w+) .* (\w+)$", run("readelf", "--wide", "--segments", file), re.M)
            assert segments
            for offset, address, alignment in ([int(number, 16) for number in segment] for segment in segments):
                assert alignment >= 65536 and (address - offset) % 65536 == 0, file


@needs_namespaces
@pytest.mark.parametrize("name", ["server", "agent"])
def test_image_runs_with_its_own_files(images, name):
    description = json.loads((images / name / "config.json").read_text())
    assert description["architecture"] == "arm64"
    program = description["config"]["Entrypoint"]
    assert run("unshare", f"--root={images / name / 'root'}", *program, "--version") == f"config-center {VERSION}\n"


def test_debian_package_runs_with_the_libraries_that_it_requires(deb_package, deb_root, package_directory):
    assert run("dpkg-deb", "--field", deb_package, "Architecture") == "arm64\n"
    [of_amd64] = package_directory.glob("*.deb")
    assert run("dpkg-deb", "--field", deb_package, "Depends") == run("dpkg-deb", "--field", of_amd64, "Depends")
    displayed = run("qemu-aarch64-static", "-L", SYSROOT, deb_root / "usr/bin/config-center", "--version")
    assert displayed == f"config-center {VERSION}\n"


def test_components_are_those_of_arm64(packages, portable):
    assert json.loads((portable / "manifest.json").read_text())["architecture"] == "arm64"
    versions = dict(re.findall(r"([^\s:]+)\S*\t(\S+)", run("dpkg-query", f"--root={SYSROOT}", "--show")))
    for program in ("config-center", "config-center-agent"):
        listed = json.loads((packages / f"{program}-{VERSION}-arm64.cdx.json").read_text())["components"]
        debian_components = [item for item in listed if item.get("purl", "").startswith("pkg:deb/")]
        assert {re.search(r"arch=(\w+)", item["purl"])[1] for item in debian_components} == {"arm64", "all"}
        assert {item["name"]: item["version"] for item in debian_components}.items() <= versions.items()
    notices = gzip.decompress((portable / "share/doc/config-center/third-party.txt.gz").read_bytes()).decode()
    assert (SYSROOT / "usr/share/doc/libc6/copyright").read_text() in notices
    assert "License: see the package" not in notices


def test_ninja_finds_the_headers_of_the_sysroot():
    """Otherwise each build would compile everything again."""
    compiler = ["clang++-22", "--target=aarch64-linux-gnu", f"--sysroot={SYSROOT}"]
    headers = re.findall(r"/\S+", run(*compiler, "-M", "-x", "c++", "-", input="#include <vector>"))
    assert headers and not [header for header in headers if not os.path.exists(os.path.normpath(header))]


def test_program_of_another_architecture_is_not_packed(portable, tmp_path):
    for arguments, output in (
        (["--binary", BINARY, "--architecture", "arm64"], "is for amd64, not for arm64"),
        (["--binary", portable / "libexec/config-center"], "is for arm64, not for amd64"),
    ):
        result = subprocess.run(
            [ROOT / "script/package", *arguments, "--output", tmp_path], capture_output=True, text=True
        )
        assert result.returncode == 1 and output in result.stderr
