"""The program that the rolling upgrade starts from: that of the newest release in tests/data/releases with a commit.

As a program, it builds that commit in build/releases, unless an earlier run has. CONFIG_CENTER_OTHER_BINARY names a
program to use instead."""

import os
import pathlib
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
_RECORD = max(ROOT.glob("tests/data/releases/*/commit"), key=lambda file: [*map(int, file.parent.name.split("."))])
COMMIT = _RECORD.read_text().strip()
_BUILT = ROOT / "build/releases" / COMMIT / "config-center"
PROGRAM = os.path.abspath(os.environ.get("CONFIG_CENTER_OTHER_BINARY") or _BUILT)


def extract(directory, *paths):
    """Writes these paths of the baseline's commit below the directory, and returns that."""
    archive = subprocess.check_output(["git", "archive", COMMIT, *paths], cwd=ROOT)
    subprocess.run(["tar", "-xC", directory], input=archive, check=True)
    return directory


def build():
    if subprocess.run(["git", "cat-file", "-e", COMMIT], cwd=ROOT, stderr=subprocess.DEVNULL).returncode:
        sys.exit(f"The baseline {COMMIT} is not in {ROOT}. In a shallow clone, run `git fetch --unshallow`.")
    source = _BUILT.parent / "source"
    source.mkdir(parents=True, exist_ok=True)
    # The files keep the time of their commit, so an interrupted build continues.
    subprocess.run(["git", "archive", "--output", source / "source.tar", COMMIT], cwd=ROOT, check=True)
    # The baseline looks for the compiler of its time, and a later one has warnings that it does not expect.
    compiler = "-DCMAKE_C_COMPILER=clang-22 -DCMAKE_CXX_COMPILER=clang++-22 -DCMAKE_CXX_FLAGS=-w"
    for command in (
        "tar -xf source.tar",
        f"cmake --preset package -DCC_CONSOLE=OFF {compiler} -Wno-deprecated --log-level=WARNING",
        "cmake --build --preset package --target config-center",
    ):
        subprocess.run(command.split(), cwd=source, check=True)
    (source / "build/package/config-center").replace(_BUILT)
    shutil.rmtree(source)


if __name__ == "__main__" and PROGRAM == str(_BUILT) and not _BUILT.exists():
    build()
