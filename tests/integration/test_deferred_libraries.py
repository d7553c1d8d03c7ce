"""A release loads most shared libraries on first use (cmake/FastStart.cmake), and a node loads all at its start."""

import pathlib
import re
import subprocess
import zipfile

import pytest

from harness.node import BINARY

DEFERRED = {"libarchive", "libcurl", "libhiredis", "libldap", "libnghttp2", "libpq", "libsqlite3"}


@pytest.fixture(scope="module", autouse=True)
def program_headers():
    text = subprocess.check_output(["readelf", "--wide", "--dynamic", "--segments", BINARY], text=True)
    if "BIND_NOW" not in text:
        pytest.skip("only the hardened presets defer libraries")
    return text


def deferred_among(text):
    return set(re.findall(r"/(lib[a-z0-9]+)[-.0-9]*\.so", text)) & DEFERRED


def loaded_by(cli, *arguments):
    cli.variables["LD_DEBUG"] = "libs"
    return deferred_among(cli(*arguments).stderr)


def test_a_command_loads_only_what_it_calls(cli, app, address):
    (cli.home / "application.yaml").write_text("port: 80\n")
    assert not loaded_by(cli, "publish", address, "--file", "application.yaml")
    assert not loaded_by(cli, "get", address)
    assert loaded_by(cli, "export", f"dev/{app}", "shop.zip") <= {"libarchive"}
    with zipfile.ZipFile(cli.home / "shop.zip") as archive:
        assert archive.read("default/application.yaml") == b"port: 80\n"


def test_the_version_is_printed_only_if_all_libraries_load(cli, tmp_path):
    """`deploy` installs the packages that the program needs if this fails."""
    assert loaded_by(cli, "--version") == DEFERRED
    (tmp_path / "libcurl.so.4").write_text("damaged")
    cli.variables = {"LD_LIBRARY_PATH": str(tmp_path)}
    assert "libcurl.so.4" in cli("--version", expect=127).stderr
    cli("user", "whoami")


def test_a_node_has_loaded_all_and_its_tables_of_functions_are_read_only(node, program_headers):
    maps = pathlib.Path(f"/proc/{node.process.pid}/maps").read_text()
    assert deferred_among(maps) == DEFERRED
    pattern = rf"^(\w+)-(\w+) (\S+) .* {re.escape(str(pathlib.Path(BINARY).resolve()))}$"
    mappings = [(int(start, 16), int(end, 16), mode) for start, end, mode in re.findall(pattern, maps, re.M)]
    address, size = (
        int(field, 16) for field in re.search(r"GNU_RELRO +\S+ (\S+) \S+ \S+ (\S+)", program_headers).groups()
    )
    first = mappings[0][0] + address
    assert {mode for start, end, mode in mappings if start < first + size and first < end} == {"r--p"}
