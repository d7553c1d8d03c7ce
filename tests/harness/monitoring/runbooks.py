"""The commands in the runbooks."""

import re

from harness import ROOT

DIRECTORY = ROOT / "docs/runbooks"
BLOCK = re.compile(r"^```\w*\n(.*?)^```", re.S | re.M)
SETTING = re.compile(r"[\w.]+: \w+")


def extract_commands(text):
    """Each line of a block of code, and all code in the text that has several words and is not a setting."""
    lines = [line for block in BLOCK.findall(text) for line in block.splitlines()]
    spans = re.findall(r"`([^`\n]+)`", BLOCK.sub("", text))
    return lines + [span for span in spans if " " in span and not SETTING.fullmatch(span)]


def commands():
    """Of all runbooks, each once."""
    return sorted({command for path in DIRECTORY.glob("*.md") for command in extract_commands(path.read_text())})
