"""The tours of the documentation work as written: all of them, one after the other, in one bash session that stops at the
first error. It has its own home and network, in which a node already runs on the default ports, as script/server leaves
one. The Chinese pages have the same blocks (script/check_docs.py)."""

import re

from harness import ROOT, doc_examples
from harness.artifacts.tour import FIRST, assert_bad_value_was_stopped, first_tour
from harness.machine import needs_namespaces

SHARED_NODE_TOURS = [
    "docs/users/rollback.md",
    "docs/users/users-and-roles.md",
    "docs/users/shared-configs.md",
    "docs/users/secrets.md",
    "docs/operators/production.md",
]
STANDALONE_TOURS = [
    "docs/operators/three-nodes.md",
    "docs/users/playground.md",
    "docs/operators/backup.md",
]

# The variables of the reader point to the other node, which no tour may change or stop.
BEFORE = r"""
exec > "$HOME/tours.log" 2>&1
config-center serve --data-dir "$HOME/other" > "$HOME/other.log" 2>&1 & other=$!
disown $other
until config-center node health --for-writes 2> /dev/null; do kill -0 $other; sleep 0.1; done
exported() { export -p | grep -v ' PATH='; }
at_first="$(exported)"
export CONFIG_CENTER_SERVER=http://127.0.0.1:8848 CONFIG_CENTER_TOKEN=of-the-other-node
"""
AFTER_EACH = 'diff <(echo "$at_first") <(exported); kill -0 $other\n'


@needs_namespaces
def test_all_tours_work_in_one_shell(home):
    tours = [
        (FIRST, first_tour()),
        *((page, "".join(doc_examples.blocks(page, "tour"))) for page in SHARED_NODE_TOURS),
        ("the end of the first", "".join(doc_examples.blocks(FIRST, "end of the tour"))),
        *((page, "".join(doc_examples.blocks(page, "tour"))) for page in STANDALONE_TOURS),
    ]
    script = "".join(f"echo '=== {name}'\n{commands}{AFTER_EACH}" for name, commands in tours)
    status, _ = doc_examples.run(home, script, at=ROOT, before=BEFORE, own="$other", pages=len(tours))
    output = (home / "tours.log").read_text()
    assert status == 0, f"the tours end with status {status}:\n{output[-6000:]}"

    printed = dict(re.findall(r"=== ([^\n]*)\n(.*?)(?==== |\Z)", output, re.S))
    assert_bad_value_was_stopped(printed[FIRST])
    assert "redis.host=redis.dev\nredis.timeout=500\n" in printed["docs/users/shared-configs.md"]
    annas, administrators = printed["docs/users/secrets.md"].split(" as admin ")
    assert "reveal permission" in annas and "exit status 1" in annas and "SEALED(" in annas
    assert "t0ps3cret" not in annas and "correct horse" not in annas
    assert "correct horse" in administrators
    assert re.findall("greeting: (.*)", printed["docs/operators/three-nodes.md"]) == ["hello", *["still here"] * 2]
    assert printed["docs/users/playground.md"].count("postgres1: ready") == 3  # once at the start, and both at the end


def test_pages_by_task_have_no_command_that_is_not_run():
    for page in SHARED_NODE_TOURS:
        assert len(doc_examples.blocks(page, "tour")) == (ROOT / page).read_text().count("```sh\n"), page
