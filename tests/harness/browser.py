"""Runs the browser tests in console/test/servers, which need servers that only this harness can start."""

import json
import os
import subprocess

from harness import ROOT
from harness.node import BINARY


def run_browser_tests(name, settings, **facts):
    """Fails unless the tests of NAME.ts pass. They start a node with `settings`, which are named as for Node."""
    variables = {f"CONFIG_CENTER_{setting.upper()}": str(value) for setting, value in settings.items()}
    result = subprocess.run(
        ["node", "--import", "tsx/esm", "--test", "--test-force-exit", f"test/servers/{name}.ts"],
        cwd=ROOT / "console",
        env={
            **os.environ,
            "CONFIG_CENTER_BINARY": os.path.abspath(BINARY),
            "NODE_SETTINGS": json.dumps(variables),
            "SERVER_FACTS": json.dumps(facts),
        },
        capture_output=True,
        text=True,
    )
    assert result.returncode == 0, result.stdout + result.stderr
