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
from harness.node import ADMIN_PASSWORD, BINARY, Node
from harness.packages import packaging_environment

VERSION = (ROOT / "VERSION").read_text().split()[0]
AGENT = pathlib.Path(BINARY).with_name("config-center-agent")
PROGRAM, UNIT = "usr/bin/config-center", "lib/systemd/system/config-center.service"

pytestmark = pytest.mark.unsanitized  # a program with sanitizers is not what is packed


def run(*arguments, **more):
    done = subprocess.run(
        [str(argument) for argument in arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True, **more
    )
    assert done.returncode == 0, f"{' '.join(map(str, arguments))}: {done.returncode}\n{done.stdout}\n{done.stderr}"
    return done.stdout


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
def unpacked(outputs, architecture, tmp_path_factory):
    """The .tar.gz, unpacked."""
    folder = tmp_path_factory.mktemp("unpacked")
    run("tar", "-xzf", outputs[0] / f"config-center-{VERSION}-{architecture}.tar.gz", "-C", folder)
    assert [path.name for path in folder.iterdir()] == [f"config-center-{VERSION}"]
    return folder / f"config-center-{VERSION}"


@pytest.fixture(scope="module")
def debian(outputs, architecture):
    return outputs[0] / f"config-center_{VERSION}_{architecture}.deb"


@pytest.fixture(scope="module")
def installed(debian, tmp_path_factory):
    """The .deb, unpacked."""
    folder = tmp_path_factory.mktemp("installed")
    run("dpkg-deb", "-x", debian, folder)
    return folder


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
    for folder in outputs:
        assert sorted(path.name for path in folder.iterdir()) == names
        run("sha256sum", "--check", "--strict", "SHA256SUMS", cwd=folder)
    for name in names:
        assert (outputs[0] / name).read_bytes() == (outputs[1] / name).read_bytes(), name


def test_program_contains_no_path_of_the_build_folder(unpacked):
    # A path would make the program differ between folders. Its build ID also depends on the symbols, which are not
    # packaged.
    absolute = re.compile(rb"(?<![\w.-])" + re.escape(bytes(ROOT)) + b"/")  # in a clone at /src, not "../src/"
    assert not absolute.search((unpacked / "libexec/config-center").read_bytes())
    assert not absolute.search(AGENT.read_bytes())
    if pathlib.Path(BINARY).parent.name in ("release", "package"):  # see cmake/Paths.cmake
        assert not absolute.search(pathlib.Path(BINARY).read_bytes())


def test_small_program_is_beside_the_packages(outputs, architecture):
    program = outputs[0] / f"config-center-agent-{VERSION}-{architecture}"
    assert program.read_bytes() == AGENT.read_bytes()
    assert run(program, "--version") == f"config-center {VERSION}\n"


def test_manifest_lists_every_file(unpacked, architecture):
    manifest = json.loads((unpacked / "manifest.json").read_text())
    assert (manifest["version"], manifest["architecture"]) == (VERSION, architecture)
    assert re.fullmatch(r"[0-9a-f]{40}(-modified)?", manifest["commit"])
    found = {
        str(path.relative_to(unpacked)): {"sha256": hashlib.sha256(path.read_bytes()).hexdigest()}
        for path in unpacked.rglob("*")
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


def test_both_packages_contain_the_same_working_program(unpacked, installed):
    assert (unpacked / "libexec/config-center").read_bytes() == (installed / PROGRAM).read_bytes()
    assert run(installed / PROGRAM, "--version") == f"config-center {VERSION}\n"
    assert ".debug_info" not in run("readelf", "-S", installed / PROGRAM)


def components_in(file):
    return {each["name"]: each for each in json.loads(file.read_text())["components"]}


def test_debian_package_needs_only_libraries_that_debian_12_and_13_both_have(installed, debian):
    """tests/hosts runs it on both."""
    loaded = dict(re.findall(r"(\S+?)[-.0-9]*\.so\S* => (\S+)", run("ldd", installed / PROGRAM)))
    packed = {name for name, file in loaded.items() if file.startswith(str(installed))}
    assert {"libyaml-cpp", "libfmt", "libpqxx"} <= packed and "libicudata" not in packed
    assert not {"libc", "libssl", "libcurl", "libpq"} & packed, "they get the security updates of the host"
    required = set(re.findall(r"lib[^ ,]+", run("dpkg-deb", "--field", debian, "Depends")))
    listed = components_in(installed / "usr/share/doc/config-center/sbom.cdx.json")
    assert "libpq5" in required and not required & listed.keys()


# --- on any Linux ---


@pytest.fixture
def empty_root(unpacked, tmp_path):
    """The words that run the program in a root file system with nothing but the package, and a link to it."""
    root = tmp_path / "root"
    shutil.copytree(unpacked, root / "a folder", ignore=shutil.ignore_patterns("share"), copy_function=os.link)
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


def test_programs_that_it_starts_get_nothing_of_its_libraries(unpacked, cli):
    cli("app", "add", "shop")
    cli("publish", key := "dev/shop/default/a.properties", "--file", "-", input="a=1")
    shown = run(unpacked / "bin/config-center", "run", "--from", key, "--", "env", env=cli.environment())
    assert "A=1" in shown and str(unpacked) not in shown


def test_has_the_public_certificate_authorities_and_none_of_this_machine(unpacked):
    def certificates(*files):
        return {each for file in files for each in re.findall(r"(?s)BEGIN.*?END", file.read_text())}

    packed = certificates(unpacked / "lib/config-center/ca-certificates.crt")
    assert len(packed) > 100 and packed == certificates(*pathlib.Path("/usr/share/ca-certificates/mozilla").iterdir())


def test_function_that_the_program_calls_gets_no_stand_in(tmp_path):
    """For libldap, one that returns 0 would accept every password. tests/ldap tries a wrong one."""
    bundle = runpy.run_path(str(ROOT / "packaging/portable/bundle.py"))
    bundle["STUBBED_LIBRARIES"]["libldap"] = 0
    with pytest.raises(SystemExit, match=r"calls ldap_\w+ of libldap"):
        bundle["main"](BINARY, tmp_path / "lib")


def test_launcher_says_what_is_missing(unpacked, tmp_path):
    done = subprocess.run([shutil.copy(unpacked / "bin/config-center", tmp_path)], capture_output=True, text=True)
    assert done.returncode == 127 and "Unpack the whole package" in done.stderr


def test_components_are_listed_with_their_licenses(outputs, unpacked, architecture):
    """tests/containers validates the format."""
    server = components_in(outputs[0] / f"config-center-{VERSION}-{architecture}.cdx.json")
    assert {"libc6", "libpq5", "libsasl2-2", "libicu-dev", "tzdata", "raft", "rust-std", "react"} <= server.keys()
    assert not [name for name in server if re.search("krb5|libxml2|vitest", name)]
    # A library that is added to the build must be found, or added to packaging/components.py.
    building = (ROOT / "script/bootstrap").read_text().partition("\nlibraries=(")[2].partition("\n)")[0]
    headers = re.findall(r" ([a-z][\w+.-]*-dev)\b", building)
    sources = set(run("dpkg-query", "--show", "--showformat=${source:Package}\n", *headers).split())
    listed = {urllib.parse.unquote(each.get("purl", "")).partition("upstream=")[2] for each in server.values()}
    assert len(sources) > 20 and sources <= listed
    agent = components_in(outputs[0] / f"config-center-agent-{VERSION}-{architecture}.cdx.json")
    assert {"libc6-dev", "libssl-dev"} <= agent.keys() and "react" not in agent
    notices = gzip.decompress((unpacked / "share/doc/config-center/third-party.txt.gz").read_bytes()).decode()
    assert all(each["purl"] in notices for each in server.values() if "purl" in each)
    assert "GNU LESSER GENERAL PUBLIC LICENSE" in notices


# --- the Debian package ---


def test_installed_settings_are_valid(installed, tmp_path):
    settings = installed / "etc/config-center/config.yaml"
    variables = {"PATH": os.environ["PATH"], "HOME": str(tmp_path), "DATA_DIR": str(tmp_path / "data")}
    assert run(installed / PROGRAM, "node", "settings", "check", settings, env=variables).endswith("valid\n")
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
    shown = run(installed / PROGRAM, "node", "settings", "show", tmp_path / "config.yaml", env=variables)
    assert "production" in shown and "2@10.0.0.2:7848" in shown and "server.pem" in shown


def test_debian_package_declares_dependencies_and_configuration_files(debian, installed):
    fields = run("dpkg-deb", "--field", debian)
    assert f"Version: {VERSION}\n" in fields and "Package: config-center\n" in fields
    assert re.search(r"^Depends: adduser, .*\blibc6 \(>= ", fields, re.M) and "libsqlite3" in fields
    control = installed.parent / "control"
    run("dpkg-deb", "--control", debian, control)
    assert (control / "conffiles").read_text() == "/etc/config-center/config.yaml\n"
    for script in ("postinst", "prerm", "postrm"):
        run("sh", "-n", control / script)
        assert not re.search(r"systemctl.*\b(re)?start\b|systemctl.*\benable\b", (control / script).read_text())
    run("md5sum", "--check", "--strict", "--quiet", control / "md5sums", cwd=installed)
    listed = run("dpkg-deb", "--contents", debian).splitlines()
    assert {line.split()[1] for line in listed} == {"root/root"}
    assert (installed / "usr/share/doc/config-center/copyright").exists()


@pytest.mark.parametrize(
    "shell, file",
    [
        ("bash", "usr/share/bash-completion/completions/config-center"),
        ("zsh", "usr/share/zsh/vendor-completions/_config-center"),
    ],
)
def test_completions_match_the_program(installed, shell, file):
    assert (installed / file).read_text() == run(installed / PROGRAM, "completion", shell)
    run(shell, "-n", installed / file)


def test_unit_is_valid_and_restricted(installed, unpacked, tmp_path):
    unit = ROOT / "packaging/config-center.service"
    assert (
        (installed / UNIT).read_bytes()
        == (unpacked / "share/config-center/config-center.service").read_bytes()
        == unit.read_bytes()
    )
    machine.installed("systemd-analyze")
    copy = tmp_path / "config-center.service"  # with the program where it is here
    copy.write_text(unit.read_text().replace("/usr/bin/config-center", str(installed / PROGRAM)))
    done = subprocess.run(
        ["systemd-analyze", "verify", "--man=no", "--recursive-errors=no", copy], capture_output=True, text=True
    )
    assert (done.returncode, done.stdout + done.stderr) == (0, "")
    run("systemd-analyze", "security", "--offline=true", "--no-pager", "--threshold=20", unit)


def test_rejects_invalid_arguments(tmp_path):
    for arguments, said in (
        (["--outptu", "x"], "--outptu"),
        (["--output"], "needs a value"),
        (["--architecture", "riscv64"], "only arm64 has a cross build"),
        (["--binary", "/bin/true"], "VERSION says"),
    ):
        done = subprocess.run(
            [ROOT / "script/package", *arguments],
            capture_output=True,
            text=True,
            cwd=tmp_path,
            env=packaging_environment(),
        )
        assert done.returncode != 0 and said in done.stderr
    assert list(tmp_path.iterdir()) == []
