"""The commands of the first tour, as a reader runs them."""

import re

from harness import ROOT

FIRST = "docs/users/tour.md"


def first_tour():
    """Like a reader, it waits until all three instances have printed what the text says."""
    part = re.search("<!-- tour -->(.*)<!-- /tour -->", (ROOT / FIRST).read_text(), re.S)[1]
    steps = re.findall(r"^```sh\n(.*?)^```$|prints `(the pool [^`]*)`", part, re.S | re.M)
    assert [line.split()[-2] for _, line in steps if line] == ["10", "20", "30"]
    wait = (
        """until [ "$(grep -o '{}' "$HOME/tours.log" | wc -l)" -ge 3 ]; do kill -0 "${{shop[@]}}"; sleep 0.1; done\n"""
    )
    return "".join(block or wait.format(line) for block, line in steps)


def assert_bad_value_was_stopped(output):
    assert "pool_size must be positive" in output and "exit status 3" in output
    assert "the pool has -1" not in output
