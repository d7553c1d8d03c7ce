"""Programs that use the client libraries of other products, built with the packages that they need."""

import fcntl
import functools
import os
import pathlib
import subprocess
import sys
import tempfile

from harness import TESTS
from harness.machine import require_program
from harness.node import TIMEOUT_FACTOR

# Clients run for a few seconds. The optimizing compiler and parallel garbage collection would take longer than they
# save.
FAST_START_JVM_OPTIONS = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]


def run(*command, **kwargs):
    """Runs a command that must succeed, and returns its output."""
    result = subprocess.run(
        list(map(str, command)), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **kwargs
    )
    assert result.returncode == 0, result.stdout[-4000:]
    return result.stdout


def go(source, program, package="."):
    """Builds a package of the module in the directory `source` as the file `program`. Libraries are not optimized, except
    the standard library, which all builds share: the lock prevents that two tests compile it at the same time."""
    require_program("go")
    cache = pathlib.Path(run("go", "env", "GOCACHE").splitlines()[-1])
    cache.mkdir(parents=True, exist_ok=True)
    with open(cache / "config-center.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        run(
            "go",
            "build",
            "-buildvcs=false",
            "-gcflags=all=-N -l -dwarf=false",
            "-gcflags=std=",
            "-ldflags=-w",
            "-o",
            program,
            package,
            cwd=source,
            env={**os.environ, "GOGC": "400"},
        )


def python(directory, *packages, base=sys.executable):
    """Installs the packages in `directory`, and returns the interpreter that has them. Only what is imported is compiled."""
    program = str(directory / "venv/bin/python")
    run(base, "-m", "venv", "--without-pip", directory / "venv")
    run(
        sys.executable,
        "-m",
        "pip",
        "--python",
        program,
        "install",
        "-q",
        "--disable-pip-version-check",
        "--no-compile",
        *packages,
    )
    return program


@functools.cache
def class_path(pom, *properties):
    """Downloads the dependencies of this pom.xml, and returns their class path."""
    with tempfile.NamedTemporaryFile() as file:
        run(
            "mvn",
            "-B",
            "-q",
            "-f",
            pom,
            *properties,
            f"-Dmdep.outputFile={file.name}",
            "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:build-classpath",
            env={**os.environ, "MAVEN_OPTS": " ".join(FAST_START_JVM_OPTIONS)},
        )
        return pathlib.Path(file.name).read_text()


def java(directory, clients, source, *properties):
    """Compiles the class of this file in `directory`, with the dependencies of the pom.xml of `clients` ("apollo",
    "spring"). Returns the command line without the class and its arguments."""
    return java_with_pom(directory, TESTS / f"{clients}_clients/pom.xml", [source], *properties)


def java_with_pom(directory, pom, sources, *properties):
    """Like java(), for any pom.xml and several files."""
    require_program("javac")
    require_program("mvn")
    libraries = class_path(pom, *properties)
    run(
        "javac",
        *(f"-J{option}" for option in FAST_START_JVM_OPTIONS),
        # Spring Boot 2.7 reads class files itself, and refuses those of the latest Java.
        "--release=17",
        "-nowarn",
        "-proc:none",
        "-encoding",
        "UTF-8",
        "-cp",
        libraries,
        "-d",
        directory,
        *sources,
    )
    return ["java", *FAST_START_JVM_OPTIONS, "-Xmx256m", "-Dfile.encoding=UTF-8", "-cp", f"{directory}:{libraries}"]


def assert_receives_change(command, directory, change):
    """The client prints that it is ready, and ends with "done" after the change."""
    environment = {**os.environ, "HOME": str(directory), "LANG": "C.UTF-8"}
    with (
        open(directory / "errors", "w+") as errors,
        subprocess.Popen(
            command,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=errors,
            text=True,
            cwd=directory,
            env=environment,
        ) as client,
    ):
        output = []
        try:
            for line in client.stdout:  # libraries write there, too
                output.append(line)
                if line == "ready\n":
                    change()
                    client.stdin.write("\n")
                    client.stdin.flush()
            status = client.wait(120 * TIMEOUT_FACTOR)
        finally:
            client.kill()
        errors.seek(0)
        assert (status, output[-1:]) == (0, ["done\n"]), "".join(output)[-2000:] + errors.read()[-4000:]
