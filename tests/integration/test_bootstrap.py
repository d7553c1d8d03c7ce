"""script/bootstrap chooses packages by their versions. apt is simulated: tests/fresh runs it on real systems."""

import shutil
import subprocess

import pytest

from harness import ROOT

DEBIAN_12 = {"clang-22": "1:22.1.8-1", "libboost1.81-dev": "1.81.0-5"}
DEBIAN_13 = {"clang-22": "1:22.1.8-1", "libboost1.83-dev": "1.83.0-4"}
CURRENT = {"cmake": "4.4.4", "cargo": "1.100.1", "node": "v26.1.0", "python3": "3.15.0"}


@pytest.fixture
def bootstrap(tmp_path):
    """bootstrap({package: version that apt offers}, cargo="1.90.0") → the finished process, and the packages that it
    installed on an empty system with these or current tools. None stands for a system without apt."""
    programs, installed = tmp_path / "bin", tmp_path / "installed"
    programs.mkdir()
    installed.touch()
    (tmp_path / "script").mkdir()
    script = shutil.copy(ROOT / "script/bootstrap", tmp_path / "script")
    for name in "awk comm cut dirname env fold grep head sed sort uname xargs".split():
        (programs / name).symlink_to(shutil.which(name))

    def run(offered, has_micromamba=False, **tools):
        fakes = {name: f"echo {name} {version}" for name, version in (CURRENT | tools).items()}
        fakes |= dict.fromkeys(("rm", "chmod", "systemctl"), "") | {"sudo": '"$@"', "tee": "sed d"}
        if has_micromamba:
            fakes["micromamba"] = f'echo "$@" >>{installed}'
            fakes["ln"] = f'printf "#!/bin/sh\\necho 100.0\\n" >{programs}/"${{2##*/}}"'
        if offered is not None:
            cases = "".join(f"{name}) echo '  Candidate: {version}';; " for name, version in offered.items())
            fakes["apt-cache"] = f"case $2 in {cases}*) echo '  Candidate: (none)';; esac"
            fakes["apt-get"] = f'[ "$1 $2" != "install -y" ] || echo "$@" >>{installed}'
            fakes["dpkg-query"] = ""
        for name, source in fakes.items():
            (programs / name).write_text(f"#!/bin/sh\n{source}\n")
            (programs / name).chmod(0o755)
        process = subprocess.run([script, "build"], env={"PATH": str(programs)}, capture_output=True, text=True)
        return process, set(installed.read_text().split())

    return run


@pytest.mark.parametrize("offered, boost", [(DEBIAN_12, "libboost-json1.81-dev"), (DEBIAN_13, "libboost-json1.83-dev")])
def test_installs_the_packages_that_are_new_enough(bootstrap, offered, boost):
    process, installed = bootstrap(offered)
    assert process.returncode == 0, process.stderr
    assert {name for name in installed if name.startswith(("clang", "libboost-json"))} == {"clang-22", boost}


def test_replaces_only_the_toolchains_that_are_too_old(bootstrap):
    process, installed = bootstrap(DEBIAN_12, has_micromamba=True, cargo="1.99.0", python3="3.11.2")
    assert process.returncode == 0, process.stderr
    assert {name for name in installed if "=" in name} == {"rust=1.100", "python=3.15"}


def test_without_micromamba_names_the_toolchain_that_is_too_old(bootstrap):
    process, installed = bootstrap(DEBIAN_13, cmake="3.31.6")
    assert process.returncode == 1 and "cmake=4.4" in process.stderr and "micromamba" in process.stderr
    assert not installed


def test_installs_nothing_if_apt_offers_only_an_old_tool(bootstrap):
    process, installed = bootstrap(DEBIAN_13 | {"clang-22": "1:21.1.0-1"})
    assert process.returncode == 1 and "Clang 22" in process.stderr and not installed


def test_without_apt_lists_the_requirements_and_leaves_the_decision_to_cmake(bootstrap):
    process, _ = bootstrap(None)
    assert process.returncode == 0 and "Clang 22" in process.stderr and "libnghttp2-dev" in process.stderr
