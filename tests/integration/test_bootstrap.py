"""script/bootstrap chooses packages by their versions. apt is simulated: tests/fresh runs it on real systems."""

import shutil
import subprocess

import pytest

from harness import ROOT

COMMON = {"clang-19": "1:19.1.1-1", "cmake": "3.25.1-1"}
DEBIAN_12 = COMMON | {"libboost1.81-dev": "1.81.0-5", "rustc": "1.63.0+dfsg1-2", "rustc-web": "1.85.0+dfsg3-1"}
DEBIAN_13 = COMMON | {"libboost1.83-dev": "1.83.0-4", "rustc": "1.85.0+dfsg3-1"}
UBUNTU_24_04 = COMMON | {"libboost1.83-dev": "1.83.0-2", "rustc": "1.75.0+dfsg0", "rustc-1.85": "1.85.1+dfsg0"}


@pytest.fixture
def bootstrap(tmp_path):
    """bootstrap({package: version that apt offers}, cargo="1.90.0") → the finished process, and the packages that it
    installed on an empty system with only these tools. None stands for a system without apt."""
    programs, installed = tmp_path / "bin", tmp_path / "installed"
    programs.mkdir()
    installed.touch()
    (tmp_path / "script").mkdir()
    script = shutil.copy(ROOT / "script/bootstrap", tmp_path / "script")
    for name in "awk comm cut dirname env fold grep head sed sort uname xargs".split():
        (programs / name).symlink_to(shutil.which(name))

    def run(offered, package_set="build", **tools):
        fakes = {name: f"echo {name} {version}" for name, version in {"node": "v22.0.0", **tools}.items()}
        fakes |= dict.fromkeys(("npm", "rm", "chmod", "systemctl"), "") | {"sudo": '"$@"', "tee": "sed d"}
        if offered is not None:
            cases = "".join(f"{name}) echo '  Candidate: {version}';; " for name, version in offered.items())
            fakes["apt-cache"] = f"case $2 in {cases}*) echo '  Candidate: (none)';; esac"
            fakes["apt-get"] = f'[ "$1 $2" != "install -y" ] || echo "$@" >>{installed}'
            fakes["dpkg-query"] = ""
        for name, source in fakes.items():
            (programs / name).write_text(f"#!/bin/sh\n{source}\n")
            (programs / name).chmod(0o755)
        process = subprocess.run([script, package_set], env={"PATH": str(programs)}, capture_output=True, text=True)
        return process, set(installed.read_text().split())

    return run


@pytest.mark.parametrize(
    "offered, expected",
    [
        (DEBIAN_12, {"rustc-web", "cargo-web", "libboost-json1.81-dev"}),
        (DEBIAN_13, {"rustc", "cargo", "libboost-json1.83-dev"}),
        (UBUNTU_24_04, {"rustc-1.85", "cargo-1.85", "libboost-json1.83-dev"}),
    ],
)
def test_installs_the_packages_that_are_new_enough(bootstrap, offered, expected):
    process, installed = bootstrap(offered, cargo="1.75.0", rustc="1.75.0")
    assert process.returncode == 0, process.stderr
    assert {name for name in installed if name.startswith(("rustc", "cargo", "libboost-json"))} == expected


@pytest.mark.parametrize(
    "offered, expected",
    [
        (DEBIAN_12, {"rust-web-clippy", "rustfmt-web"}),
        (DEBIAN_13, {"rust-clippy", "rustfmt"}),
        (UBUNTU_24_04, {"rust-1.85-clippy", "rustfmt-1.85"}),
    ],
)
def test_installs_the_linters_of_the_same_rust(bootstrap, offered, expected):
    process, installed = bootstrap(offered, "lint", go="1.24.4")
    assert process.returncode == 0, process.stderr
    assert {name for name in installed if "clippy" in name or "rustfmt" in name} == expected


def test_keeps_tools_that_are_new_enough(bootstrap):
    _, installed = bootstrap(UBUNTU_24_04, cargo="1.100.0", rustc="1.100.0", cmake="4.0.1")
    assert "clang-19" in installed
    assert not {name for name in installed if name.startswith(("rustc", "cargo", "cmake"))}


def test_installs_nothing_if_apt_offers_only_an_old_tool(bootstrap):
    process, installed = bootstrap(DEBIAN_13 | {"cmake": "3.22.1-1"})
    assert process.returncode == 1 and "CMake 3.25" in process.stderr and not installed


def test_without_apt_lists_the_requirements_and_leaves_the_decision_to_cmake(bootstrap):
    process, _ = bootstrap(None)
    assert process.returncode == 0 and "Clang 19" in process.stderr and "libnghttp2-dev" in process.stderr
