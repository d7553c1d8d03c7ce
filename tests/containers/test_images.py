"""The images, as Docker builds them from the Dockerfile."""

import contextlib
import io
import json
import os
import shutil
import subprocess
import sys
import tarfile

import pytest

from harness import ROOT
from harness.docker_daemon import Docker

VERSION = (ROOT / "VERSION").read_text().split()[0]
IMAGES = {"server": "config-center", "agent": "config-center-agent"}


def read_files(docker, image):
    container = docker("create", image).strip()
    with tarfile.open(fileobj=io.BytesIO(docker("export", container, text=False))) as archive:
        return {member.name: member for member in archive}


@pytest.mark.parametrize("image, megabytes", [("config-center", 63), ("config-center-agent", 12)])
def test_is_small(docker, image, megabytes):
    size = docker.inspect(image)["Size"]
    print(f"{image}: {size / 1e6:.1f} MB")
    assert size <= megabytes * 1e6


@pytest.mark.parametrize(
    "image, programs",
    [
        ("config-center", {"app/bin/config-center", "app/libexec/config-center", "app/lib/config-center/ld.so"}),
        ("config-center-agent", {"app/config-center-agent"}),
    ],
)
def test_has_no_shell_and_no_other_program(docker, image, programs):
    found = {
        name for name, file in read_files(docker, image).items() if file.isfile() and file.mode & 0o111 and file.size
    }
    assert found == programs
    assert docker("run", "--rm", image, "--version") == f"config-center {VERSION}\n"


def test_only_the_data_and_tmp_can_be_written(docker):
    files = [file for file in read_files(docker, "config-center").values() if not file.issym()]
    writable = {file.name: (file.uid, file.mode & 0o7777) for file in files if file.uid != 0 or file.mode & 0o022}
    assert writable == {"tmp": (0, 0o1777), "var/lib/config-center": (10001, 0o700)}


@pytest.mark.parametrize("image", IMAGES.values())
def test_names_no_server_and_knows_its_version(docker, image):
    config = docker.inspect(image)["Config"]
    assert not [variable for variable in config["Env"] if variable.startswith("CONFIG_CENTER_SERVER=")]
    assert config["Labels"]["org.opencontainers.image.version"] == VERSION and config["User"] == "10001:10001"


@pytest.mark.parametrize("target", IMAGES)
def test_is_the_same_without_docker(docker, package_directory, target):
    created = subprocess.run(
        [ROOT / "script/image", package_directory, target, f"{target}:made"], check=True, capture_output=True
    )
    docker("load", input=created.stdout, text=False)

    def describe(image):
        files = {name: (file.mode, file.uid, file.size) for name, file in read_files(docker, image).items()}
        config = docker.inspect(image)["Config"]
        return files, {
            name: value for name, value in config.items() if value and name not in ("ArgsEscaped", "WorkingDir")
        }

    assert describe(f"{target}:made") == describe(IMAGES[target])


def test_lists_of_components_are_valid_cyclonedx(package_directory, tmp_path):
    pip = [sys.executable, "-m", "pip", "install", "--quiet", "--root-user-action=ignore", "--target", tmp_path]
    subprocess.run([*pip, "cyclonedx-python-lib[json-validation]==11.5.0"], check=True)
    validate = """if True:
        import sys
        from cyclonedx.schema import SchemaVersion
        from cyclonedx.validation.json import JsonStrictValidator
        if error := JsonStrictValidator(SchemaVersion.V1_5).validate_str(sys.stdin.read()):
            sys.exit(str(error)[:500])"""

    def is_valid(document):
        command, variables = [sys.executable, "-c", validate], {"PYTHONPATH": str(tmp_path)}
        return subprocess.run(command, input=json.dumps(document), text=True, env=variables).returncode == 0

    server, agent = (json.loads(file.read_text()) for file in sorted(package_directory.glob("*.cdx.json")))
    assert is_valid(server) and is_valid(agent)
    assert not is_valid({**agent, "components": [{"name": "without a type"}]})


@pytest.mark.stress
def test_is_built_from_the_source(make_disk_directory):
    """On a new Debian with this machine's mirror and CA certificates, instead of a base image from a registry."""
    base = make_disk_directory() / "base"
    mirror = subprocess.check_output([ROOT / "script/debian_mirror"], text=True).split()
    subprocess.run(["debootstrap", "--variant=minbase", "bookworm", base, *mirror], check=True)
    if os.path.isdir(own := "/usr/local/share/ca-certificates"):
        shutil.copytree(own, base / own[1:])
    shutil.copy(shutil.which("micromamba"), base / "bin")
    with contextlib.closing(Docker(make_disk_directory(), private_network=False)) as docker:
        system = subprocess.check_output(["tar", "-c", "-C", base, "."])
        trust = "ENV NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt"
        docker("import", "--change", trust, "-", "base", input=system, text=False)
        for target, image in IMAGES.items():
            build = ["build", "--network=host", "--build-arg=BASE_IMAGE=base", "--target", target, "-t", image, ROOT]
            docker(*build, "--build-arg=MICROMAMBA_IMAGE=base", timeout=None, capture_output=False)
            assert docker("run", "--rm", "--network=none", image, "--version") == f"config-center {VERSION}\n"
