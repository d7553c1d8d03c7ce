"""The build works in any directory, and without Node.js: only the web console needs it."""

import os
import shutil
import subprocess

import pytest

from harness import ROOT

pytestmark = pytest.mark.ci


@pytest.fixture
def configure(tmp_path):
    """configure(option) → (status, output) of CMake on a machine with an old Node.js. Records whether Node.js is used."""
    programs = tmp_path / "bin"
    programs.mkdir()
    for name in ("node", "npm"):
        (programs / name).write_text(f"#!/bin/sh\ntouch '{tmp_path}/asked'\necho v18.20.4\n")
        (programs / name).chmod(0o755)

    def run(*options):
        result = subprocess.run(
            ["cmake", "--preset", "release", "-B", tmp_path / "build", "-DBUILD_TESTING=OFF", *options],
            cwd=ROOT,
            env={**os.environ, "PATH": f"{programs}:{os.environ['PATH']}"},
            capture_output=True,
            text=True,
        )
        return result.returncode, result.stdout + result.stderr

    run.requests = tmp_path / "asked"
    return run


def test_build_without_the_console_needs_no_node_js(configure):
    status, output = configure("-DCC_CONSOLE=OFF")
    assert status == 0, output
    assert not configure.requests.exists()


def test_build_with_the_console_rejects_an_old_node_js(configure):
    status, output = configure()
    assert status != 0
    reported = " ".join(output.split())
    assert (
        "Node.js 26 or later (found: 18.20.4)" in reported
        and "script/bootstrap" in reported
        and "-DCC_CONSOLE=OFF" in reported
    )


@pytest.mark.parametrize("clone", ["/src", "/home/a b/c++"])
def test_compiler_gets_relative_paths_in_a_clone_at_any_place(tmp_path, clone):
    ccache = tmp_path / "ccache"
    ccache.write_text('#!/bin/sh\nprintf "%s\\n" "$@"\n')
    ccache.chmod(0o755)
    unchanged = ["clang++", f'-DFOLDER="{clone}/tests"', "-I/usr/src/x", "-o", "config-center.dir/src/main.cc.o"]
    paths = [f"-I{clone}/src", f"-I{tmp_path}/generated", f"{clone}/src/main.cc"]
    output = subprocess.check_output(
        [ROOT / "cmake/ccache_launcher", clone, "../../", *unchanged, *paths],
        cwd=tmp_path,
        env={**os.environ, "PATH": f"{tmp_path}:{os.environ['PATH']}"},
        text=True,
    )
    assert output.splitlines() == [*unchanged, "-I../../src", "-Igenerated", "../../src/main.cc"]


def test_second_clone_finds_what_the_first_has_compiled_with_a_precompiled_header(tmp_path):
    def cached_build_results(name, header):
        clone = tmp_path / name
        (clone / "cmake").mkdir(parents=True)
        for file in ("Ccache.cmake", "ccache_launcher"):
            shutil.copy(ROOT / "cmake" / file, clone / "cmake")
        (clone / "cmake/precompiled.h").write_text(header)
        (clone / "part.cc").write_text("int answer() { return kAnswer; }\n")
        (clone / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 4.4)\nproject(clone CXX)\ninclude(cmake/Ccache.cmake)\n"
            "add_library(part OBJECT part.cc)\ntarget_precompile_headers(part PRIVATE cmake/precompiled.h)\n"
        )
        variables = os.environ | {"CCACHE_DIR": str(tmp_path / "cache"), "CCACHE_STATSLOG": str(clone / "results")}
        for command in (["-GNinja", "-DCMAKE_CXX_COMPILER=clang++-22", "-Bbuild"], ["--build", "build"]):
            subprocess.run(["cmake", *command], cwd=clone, env=variables, check=True)
        return (clone / "results").read_text().split()

    assert "cache_miss" in cached_build_results("first", "constexpr int kAnswer = 1;\n")
    assert "direct_cache_hit" in cached_build_results("second", "constexpr int kAnswer = 1;\n")
    assert "cache_miss" in cached_build_results("changed", "constexpr int kAnswer = 2;\n")
