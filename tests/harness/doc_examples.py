"""Runs the examples of the pages, pasted into a shell unchanged."""

import os
import re
import signal
import subprocess

from harness import ROOT
from harness.machine import with_private_network
from harness.node import BINARY, TIMEOUT_FACTOR, environment


def blocks(page, name):
    """The ```sh blocks between <!-- name --> and <!-- /name -->, in their order."""
    parts = re.findall(f"<!-- {name} -->(.*?)<!-- /{name} -->", (ROOT / page).read_text(), re.S)
    assert parts, f"{page} has nothing between <!-- {name} --> and <!-- /{name} -->"
    return [block for part in parts for block in re.findall(r"^```sh\n(.*?)^```$", part, re.S | re.M)]


def run(directory, script, *, at, before="", own="", path="", pages=1):
    """(status, output) of a bash session in the directory `at`, which stops at the first error. Its home and temporary
    files are in `directory`, the binary is in PATH (with `path`), and its network is separate. `before` runs first. Its
    jobs and the processes in `own` end with the session. It counts as hung after two minutes for each of its `pages`."""
    file = directory / "script"
    file.write_text(
        "set -eEuo pipefail\ntrap 'echo \"failed: $BASH_COMMAND\"' ERR\n"
        + before
        + f"trap 'kill {own} $(jobs -p) 2>/dev/null || true; wait' EXIT\n"
        + script.replace('PATH="$PWD/build/release:$PATH"\n', "")  # the binary under test can be of another build
    )
    variables = environment(directory, TMPDIR=str(directory))
    variables["PATH"] = f"{os.path.dirname(BINARY)}:{path}{variables['PATH']}"
    session = subprocess.Popen(
        with_private_network("bash", file),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        cwd=at,
        env=variables,
        text=True,
        start_new_session=True,
    )
    try:
        output, _ = session.communicate(timeout=120 * pages * TIMEOUT_FACTOR)
    except subprocess.TimeoutExpired as late:
        logs = "".join(
            f"\n--- {log}:\n{log.read_text(errors='replace')[-3000:]}" for log in sorted(directory.rglob("*.log"))
        )
        raise AssertionError(
            f"not at its end after {late.timeout} s; so far:\n{(late.stdout or b'').decode()}{logs}"
        ) from late
    finally:
        try:
            os.killpg(session.pid, signal.SIGKILL)  # also ends processes of a failed session
        except ProcessLookupError:
            pass
    return session.returncode, output
