"""script/package: the content of the packages, and that the same commit gives the same bytes."""

import gzip
import hashlib
import json
import os
import pathlib
import re
import runpy
import shlex
import shutil
import subprocess
import tarfile
import urllib.parse
import zipfile

import pytest

from harness import ROOT, machine
from harness.errors import has_reason
from harness.node import ADMIN_PASSWORD, BINARY, Node
from harness.packages import packaging_environment

VERSION = (ROOT / "VERSION").read_text().split()[0]
AGENT = pathlib.Path(BINARY).with_name("config-center-agent")
PROGRAM, UNIT = "usr/bin/config-center", "lib/systemd/system/config-center.service"

pytestmark = pytest.mark.unsanitized  # a program with sanitizers is not what is packed


def run(*arguments, **kwargs):
    result = subprocess.run(
        [str(argument) for argument in arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True, **kwargs
    )
    assert result.returncode == 0, (
        f"{' '.join(map(str, arguments))}: {result.returncode}\n{result.stdout}\n{result.stderr}"
    )
    return result.stdout


@pytest.fixture(scope="module")
def outputs(package_directory, tmp_path_factory):
    """Two directories with packages of the same program, created at different times in different environments."""
    directory = tmp_path_factory.mktemp("other") / "another directory"
    program, home, temporary = (directory / name for name in ("a program", "home", "tmp"))
    temporary.mkdir(parents=True)
    shutil.copyfile(BINARY, program)
    program.chmod(0o700)
    locale = {"TZ": "Asia/Shanghai", "LANG": "zh_CN.UTF-8", "LC_ALL": "C.UTF-8"}
    environment = packaging_environment() | locale | {"HOME": home, "TMPDIR": temporary}
    command = [ROOT / "script/package", "--binary", program, "--agent", AGENT, "--output", "out"]
    run(*command, cwd=directory, env=environment)
    assert list(temporary.iterdir()) == [] and not home.exists(), "something is left"
    return package_directory, directory / "out"


@pytest.fixture(scope="module")
def architecture():
    return run("dpkg", "--print-architecture").strip()


@pytest.fixture(scope="module")
def tarball_root(outputs, architecture, tmp_path_factory):
    """The .tar.gz, unpacked."""
    directory = tmp_path_factory.mktemp("unpacked")
    run("tar", "-xzf", outputs[0] / f"config-center-{VERSION}-{architecture}.tar.gz", "-C", directory)
    assert [path.name for path in directory.iterdir()] == [f"config-center-{VERSION}"]
    return directory / f"config-center-{VERSION}"


@pytest.fixture(scope="module")
def deb_package(outputs, architecture):
    return outputs[0] / f"config-center_{VERSION}_{architecture}.deb"


@pytest.fixture(scope="module")
def deb_root(deb_package, tmp_path_factory):
    """The .deb, unpacked."""
    directory = tmp_path_factory.mktemp("installed")
    run("dpkg-deb", "-x", deb_package, directory)
    return directory


def test_builds_are_reproducible(outputs, architecture):
    names = [
        "SHA256SUMS",
        f"config-center-{VERSION}-{architecture}.cdx.json",
        f"config-center-{VERSION}-{architecture}.tar.gz",
        f"config-center-agent-{VERSION}-{architecture}",
        f"config-center-agent-{VERSION}-{architecture}.cdx.json",
        f"config-center-images-{VERSION}-{architecture}.tgz",
        f"config-center_{VERSION}_{architecture}.deb",
    ]
    for directory in outputs:
        assert sorted(path.name for path in directory.iterdir()) == names
        run("sha256sum", "--check", "--strict", "SHA256SUMS", cwd=directory)
    for name in names:
        assert (outputs[0] / name).read_bytes() == (outputs[1] / name).read_bytes(), name


def test_program_contains_no_path_of_the_build_directory(tarball_root):
    # A path would make the program differ between directories. Its build ID also depends on the symbols, which are not
    # packaged.
    absolute = re.compile(rb"(?<![\w.-])" + re.escape(bytes(ROOT)) + b"/")  # in a clone at /src, not "../src/"
    assert not absolute.search((tarball_root / "libexec/config-center").read_bytes())
    assert not absolute.search(AGENT.read_bytes())
    if pathlib.Path(BINARY).parent.name in ("release", "package"):  # see cmake/Paths.cmake
        assert not absolute.search(pathlib.Path(BINARY).read_bytes())


def test_small_program_is_beside_the_packages(outputs, architecture):
    program = outputs[0] / f"config-center-agent-{VERSION}-{architecture}"
    assert program.read_bytes() == AGENT.read_bytes()
    assert run(program, "--version") == f"config-center {VERSION}\n"


def test_manifest_lists_every_file(tarball_root, architecture):
    manifest = json.loads((tarball_root / "manifest.json").read_text())
    assert (manifest["version"], manifest["architecture"]) == (VERSION, architecture)
    assert re.fullmatch(r"[0-9a-f]{40}(-modified)?", manifest["commit"])
    found = {
        str(path.relative_to(tarball_root)): {"sha256": hashlib.sha256(path.read_bytes()).hexdigest()}
        for path in tarball_root.rglob("*")
        if path.is_file() and path.name != "manifest.json"
    }
    assert manifest["files"] == found
    assert {
        "bin/config-center",
        "share/config-center/config-center.service",
        "share/config-center/config.yaml",
        "share/bash-completion/completions/config-center",
        "share/zsh/site-functions/_config-center",
        "share/doc/config-center/LICENSE",
        "share/doc/config-center/third-party.txt.gz",
        "share/doc/config-center/README.md",
        "share/doc/config-center/CHANGELOG.md",
    } <= found.keys()


def test_archive_members_belong_to_root_and_have_the_time_of_the_commit(outputs, architecture):
    with tarfile.open(outputs[0] / f"config-center-{VERSION}-{architecture}.tar.gz") as archive:
        members = archive.getmembers()
    assert {(member.uid, member.gid, member.uname) for member in members} == {(0, 0, "")}
    assert len({member.mtime for member in members}) == 1
    assert {oct(member.mode) for member in members} == {"0o755", "0o644"}


def test_both_packages_contain_the_same_working_program(tarball_root, deb_root):
    assert (tarball_root / "libexec/config-center").read_bytes() == (deb_root / PROGRAM).read_bytes()
    assert run(deb_root / PROGRAM, "--version") == f"config-center {VERSION}\n"
    assert ".debug_info" not in run("readelf", "-S", deb_root / PROGRAM)


def read_components(file):
    return {component["name"]: component for component in json.loads(file.read_text())["components"]}


def test_debian_package_needs_only_libraries_that_debian_12_and_13_both_have(deb_root, deb_package):
    """tests/deployment runs it on both."""
    trace = subprocess.run([deb_root / PROGRAM, "--version"], env={"LD_DEBUG": "libs"}, capture_output=True, text=True)
    loaded = {name: file for file, name in re.findall(r"calling init: (\S*/(\S+?)[-.0-9]*\.so\S*)", trace.stderr)}
    packed = {name for name, file in loaded.items() if file.startswith(str(deb_root))}
    assert {"libfmt", "libhiredis", "libldap"} <= packed and "libicudata" not in packed
    assert {"libc", "libssl", "libcurl", "libpq"} <= loaded.keys()
    assert not {"libc", "libssl", "libcurl", "libpq"} & packed, "they get the security updates of the host"
    required = set(re.findall(r"lib[^ ,]+", run("dpkg-deb", "--field", deb_package, "Depends")))
    listed = read_components(deb_root / "usr/share/doc/config-center/sbom.cdx.json")
    assert "libpq5" in required and not required & listed.keys()


# --- on any Linux ---


@pytest.fixture
def empty_root(tarball_root, tmp_path):
    """The words that run the program in a root file system with nothing but the package, and a link to it."""
    root = tmp_path / "root"
    shutil.copytree(tarball_root, root / "a folder", ignore=shutil.ignore_patterns("share"), copy_function=os.link)
    (root / "links").mkdir()
    (root / "links/cc").symlink_to("../a folder/bin/config-center")
    unshare = [shutil.which("unshare"), *([] if os.geteuid() == 0 else ["--map-root-user"])]
    return ["env", "PATH=/links", *unshare, f"--root={root}", "cc"]


@machine.needs_namespaces
def test_node_and_command_line_run_in_an_empty_root(empty_root, tmp_path):
    root, key = tmp_path / "root", "dev/shop/default/配置.txt"
    node = Node(tmp_path / "node", variables={"DATA_DIR": "/data"})
    node.start(wrapper=["sh", "-c", f'exec {shlex.join(empty_root)} "$2"', "sh"])  # instead of the usual program

    def cli(*arguments):
        return run(*empty_root, *arguments, env={"CONFIG_CENTER_SERVER": node.url, "HOME": "/", "DATA_DIR": "/data"})

    try:
        assert pathlib.Path(f"/proc/{node.process.pid}/comm").read_text() == "config-center\n"
        (root / "text").write_text(ADMIN_PASSWORD)
        cli("login", "--username", "admin", "--password-file", "text")
        cli("app", "add", "shop")
        cli("publish", key, "--file", "text")
        cli("export", "dev/shop", "shop.zip")  # the locale
        assert "default/配置.txt" in zipfile.ZipFile(root / "shop.zip").namelist()
        cli("apply", "shop.zip", "--to", "staging/shop")
        assert cli("get", key.replace("dev", "staging")) == ADMIN_PASSWORD
        cli("env", "set", "prod", "--freeze", "Fri 16:00-Mon 08:00 Europe/Berlin")  # time zones
        cli("user", "reset-password", "admin", "--password-file", "text")  # the socket, without /proc
        cli("backup", "create", "/backups")  # without /tmp
        cli("deploy", "topology", "init", "--template", "single", "-t", "topology.yaml")
        assert "ExecStart=/a folder/bin/config-center " in cli(
            "deploy", "maintenance", "schedule", "-t", "topology.yaml"
        )
        node.stop()
    finally:
        node.close()


def test_programs_that_it_starts_get_nothing_of_its_libraries(tarball_root, cli):
    cli("app", "add", "shop")
    cli("publish", key := "dev/shop/default/a.properties", "--file", "-", input="a=1")
    displayed = run(tarball_root / "bin/config-center", "run", "--from", key, "--", "env", env=cli.environment())
    assert "A=1" in displayed and str(tarball_root) not in displayed


def test_has_the_public_certificate_authorities_and_none_of_this_machine(tarball_root):
    def certificates(*files):
        return {match for file in files for match in re.findall(r"(?s)BEGIN.*?END", file.read_text())}

    packed = certificates(tarball_root / "lib/config-center/ca-certificates.crt")
    assert len(packed) > 100 and packed == certificates(*pathlib.Path("/usr/share/ca-certificates/mozilla").iterdir())


def test_function_that_the_program_calls_gets_no_stand_in(tmp_path):
    """For libldap, one that returns 0 would accept every password. tests/ldap tries a wrong one."""
    bundle = runpy.run_path(str(ROOT / "packaging/portable/bundle.py"))
    bundle["STUBBED_LIBRARIES"]["libldap"] = 0
    run(ROOT / "packaging/undefer", BINARY, tmp_path / "program")
    with pytest.raises(SystemExit, match="calls libldap"):
        bundle["main"](tmp_path / "program", tmp_path / "lib")


def test_launcher_reports_what_is_missing(tarball_root, tmp_path):
    result = subprocess.run([shutil.copy(tarball_root / "bin/config-center", tmp_path)], capture_output=True, text=True)
    assert result.returncode == 127 and "Unpack the whole package" in result.stderr


def test_components_are_listed_with_their_licenses(outputs, tarball_root, architecture):
    """tests/containers validates the format."""
    server = read_components(outputs[0] / f"config-center-{VERSION}-{architecture}.cdx.json")
    assert {"libc6", "libpq5", "libsasl2-2", "libicu-dev", "tzdata", "raft", "rust-std", "react"} <= server.keys()
    assert not [name for name in server if re.search("krb5|libxml2|vitest", name)]
    # A library that is added to the build must be found, or added to packaging/components.py.
    building = (ROOT / "script/bootstrap").read_text().partition("\nlibraries=(")[2].partition("\n)")[0]
    headers = re.findall(r" ([a-z][\w+.-]*-dev)\b", building)
    sources = set(run("dpkg-query", "--show", "--showformat=${source:Package}\n", *headers).split())
    listed = {urllib.parse.unquote(item.get("purl", "")).partition("upstream=")[2] for item in server.values()}
    assert len(sources) > 20 and sources <= listed
    agent = read_components(outputs[0] / f"config-center-agent-{VERSION}-{architecture}.cdx.json")
    assert {"libc6-dev", "libssl-dev"} <= agent.keys() and "react" not in agent
    notices = gzip.decompress((tarball_root / "share/doc/config-center/third-party.txt.gz").read_bytes()).decode()
    assert all(item["purl"] in notices for item in server.values() if "purl" in item)
    assert "GNU LESSER GENERAL PUBLIC LICENSE" in notices


# --- the Debian package ---


def test_installed_settings_are_valid(deb_root, tmp_path):
    settings = deb_root / "etc/config-center/config.yaml"
    variables = {"PATH": os.environ["PATH"], "HOME": str(tmp_path), "DATA_DIR": str(tmp_path / "data")}
    assert run(deb_root / PROGRAM, "node", "settings", "check", settings, env=variables).endswith("valid\n")
    # Includes the commented-out settings, except those that name files.
    example = re.sub(r"^# ?(?=( *[a-z_]+:| *- )|$)", "", settings.read_text(), flags=re.M)
    (tmp_path / "config.yaml").write_text(re.sub(r"/etc/config-center", str(tmp_path), example))
    for name in ("raft_secret", "jwt_secret", "encryption_key"):
        (tmp_path / name).write_text(os.urandom(32).hex())
    run(
        "openssl",
        "req",
        "-x509",
        "-newkey",
        "ec",
        "-pkeyopt",
        "ec_paramgen_curve:prime256v1",
        "-nodes",
        "-subj",
        "/CN=node",
        "-keyout",
        tmp_path / "server.key",
        "-out",
        tmp_path / "server.pem",
    )
    displayed = run(deb_root / PROGRAM, "node", "settings", "show", tmp_path / "config.yaml", env=variables)
    assert "production" in displayed and "2@10.0.0.2:7848" in displayed and "server.pem" in displayed


def test_debian_package_declares_dependencies_and_configuration_files(deb_package, deb_root):
    fields = run("dpkg-deb", "--field", deb_package)
    assert f"Version: {VERSION}\n" in fields and "Package: config-center\n" in fields
    assert re.search(r"^Depends: adduser, .*\blibc6 \(>= ", fields, re.M) and "libsqlite3" in fields
    control = deb_root.parent / "control"
    run("dpkg-deb", "--control", deb_package, control)
    assert (control / "conffiles").read_text() == "/etc/config-center/config.yaml\n"
    for script in ("postinst", "prerm", "postrm"):
        run("sh", "-n", control / script)
        assert not re.search(r"systemctl.*\b(re)?start\b|systemctl.*\benable\b", (control / script).read_text())
    run("md5sum", "--check", "--strict", "--quiet", control / "md5sums", cwd=deb_root)
    listed = run("dpkg-deb", "--contents", deb_package).splitlines()
    assert {line.split()[1] for line in listed} == {"root/root"}
    assert (deb_root / "usr/share/doc/config-center/copyright").exists()


@pytest.mark.root
@machine.needs_namespaces
@pytest.mark.parametrize("variable", ["", "CONFIG_CENTER_SECURITY_TRUSTED_NETWORK=true"])
def test_upgrade_fails_if_the_running_node_would_not_start_again(deb_root, tmp_path, variable):
    """`sleep` stands for the node, whose unit may give it the missing setting as a variable."""
    secrets = {name: os.urandom(32).hex() for name in ("jwt_secret", "encryption_key")}
    settings = json.dumps({"app_env": "production", "server": {"host": "0.0.0.0"}, "security": secrets})
    script = f"""set -e
        mount -t tmpfs -o mode=755 none /run; mkdir -p /run/systemd/system /run/bin /run/deb /run/etc; mkdir -m 777 /run/data
        cp -a /etc/. /run/etc; mount --bind /run/etc /etc; mount --bind {deb_root} /run/deb; chmod 755 /run/deb
        mount -t overlay -o lowerdir=/run/deb/usr:/usr none /usr
        mkdir -p /etc/config-center; echo '{settings}' >/etc/config-center/config.yaml
        adduser --system --group --quiet --no-create-home config-center
        chgrp config-center /etc/config-center/config.yaml; chmod 640 /etc/config-center/config.yaml
        env -i DATA_DIR=/run/data/node {variable} /bin/sleep 600 &
        until [ "$(cat /proc/$!/comm)" = sleep ]; do sleep 0.05; done
        printf '#!/bin/sh\\n[ "$1" != show ] || echo %s\\n' $! >/run/bin/systemctl; chmod 755 /run/bin/systemctl
        PATH=/run/bin:/usr/sbin:/usr/bin sh {ROOT}/packaging/debian/postinst configure 2.0.0"""
    namespaces = ["unshare", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child"]
    result = subprocess.run([*namespaces, "sh", "-c", script], capture_output=True, text=True, timeout=300)
    assert result.returncode == (0 if variable else 1), result.stderr
    assert has_reason(result.stderr, "plain_http_in_production") == (not variable), result.stderr


@pytest.mark.parametrize(
    "shell, file",
    [
        ("bash", "usr/share/bash-completion/completions/config-center"),
        ("zsh", "usr/share/zsh/vendor-completions/_config-center"),
    ],
)
def test_completions_match_the_program(deb_root, shell, file):
    assert (deb_root / file).read_text() == run(deb_root / PROGRAM, "completion", shell)
    run(shell, "-n", deb_root / file)


def test_unit_is_valid_and_restricted(deb_root, tarball_root, tmp_path):
    unit = ROOT / "packaging/config-center.service"
    assert (
        (deb_root / UNIT).read_bytes()
        == (tarball_root / "share/config-center/config-center.service").read_bytes()
        == unit.read_bytes()
    )
    machine.require_program("systemd-analyze")
    copy = tmp_path / "config-center.service"  # with the program where it is here
    copy.write_text(unit.read_text().replace("/usr/bin/config-center", str(deb_root / PROGRAM)))
    result = subprocess.run(
        ["systemd-analyze", "verify", "--man=no", "--recursive-errors=no", copy], capture_output=True, text=True
    )
    assert (result.returncode, result.stdout + result.stderr) == (0, "")
    run("systemd-analyze", "security", "--offline=true", "--no-pager", "--threshold=20", unit)


def test_rejects_invalid_arguments(tmp_path):
    for arguments, output in (
        (["--outptu", "x"], "--outptu"),
        (["--output"], "needs a value"),
        (["--architecture", "riscv64"], "only arm64 has a cross build"),
        (["--binary", "/bin/true"], "VERSION says"),
    ):
        result = subprocess.run(
            [ROOT / "script/package", *arguments],
            capture_output=True,
            text=True,
            cwd=tmp_path,
            env=packaging_environment(),
        )
        assert result.returncode != 0 and output in result.stderr
    assert list(tmp_path.iterdir()) == []
