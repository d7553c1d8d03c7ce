"""The commands of the first tour, as a reader runs them."""

import re

from harness import ROOT

FIRST = "docs/users/tour.md"


def first_tour():
    """Like a reader, it waits until the application has printed what the text says."""
    part = re.search("<!-- tour -->(.*)<!-- /tour -->", (ROOT / FIRST).read_text(), re.S)[1]
    steps = re.findall(r"^```sh\n(.*?)^```$|prints `(shop: [^`]*)`", part, re.S | re.M)
    assert [line.split()[-2] for _, line in steps if line] == ["10", "3", "10"]
    wait = """until [ "$(grep ^shop: "$HOME/tours.log" | tail -1)" = '{}' ]; do kill -0 $shop; sleep 0.1; done\n"""
    return "".join(block or wait.format(line) for block, line in steps)
