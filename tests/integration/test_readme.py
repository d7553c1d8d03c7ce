"""The tour of the README works as written. It consists of the ```sh blocks between <!-- tour --> and <!-- /tour -->, in
order, as one bash session that stops at the first error. The session has the binary in PATH, its own home and data
folder, the repository as its working directory, and a separate network, in which another user's node already runs on
the default ports, as script/server leaves one."""

import pytest

import pasted

SOMEBODY_ELSE = (
    'DATA_DIR="$HOME/elsewhere" config-center serve > "$HOME/elsewhere.log" 2>&1 & somebody=$!\n'
    "until curl -fs http://127.0.0.1:8848/readyz > /dev/null; do kill -0 $somebody; sleep 0.1; done\n"
    "disown $somebody\n"
)


@pytest.mark.parametrize(
    "name",
    [
        "README.md",
        "README.zh-CN.md",
        "docs/reference/cli.md",
        "docs/zh/reference/cli.md",
        "docs/operators/backup.md",
        "docs/zh/operators/backup.md",
    ],
)
def test_tour_works_while_another_node_runs(tmp_path, name):
    blocks = pasted.blocks(name, "tour")
    assert len(blocks) >= 3
    status, output = pasted.run(
        tmp_path,
        "\n".join(blocks) + "\nkill -0 $somebody  # it was left alone\n",
        at=pasted.ROOT,
        before=SOMEBODY_ELSE,
        own="$somebody",
    )
    assert status == 0, f"the tour ends with status {status}:\n{output[-6000:]}"
