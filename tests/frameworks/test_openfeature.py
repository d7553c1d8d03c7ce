"""docs/users/feature-flags.md with flagd's library and its providers for Python and Node.js."""

import json
import os
import pathlib
import re
import subprocess
import tomllib

import pytest

from harness import public_clients
from harness.client import log_in
from harness.node import BINARY, TIMEOUT_FACTOR, environment, wait_until

HERE = pathlib.Path(__file__).resolve().parent
PAGE = (HERE.parent.parent / "docs/users/feature-flags.md").read_text()
CASES = tomllib.loads((HERE.parent / "data/flagd.toml").read_text())

# Added to the examples of the page: they print the flag for two users whenever it changes, as flagd/main.go does.
PYTHON_LOOP = """
import json, time
last = None
while True:
    now = {plan: {"checkout": has_new_checkout("user-1", plan)} for plan in ("free", "gold")}
    if now != last:
        print("value", json.dumps(last := now), flush=True)
    time.sleep(0.05)
"""
NODE_LOOP = """
let last;
setInterval(async () => {
  const flags = async (plan) => ({ checkout: await hasNewCheckout("user-1", plan) });
  const now = JSON.stringify({ free: await flags("free"), gold: await flags("gold") });
  if (now !== last) console.log("value", (last = now));
}, 50);
"""
FOR_NO_USER, FOR_GOLD, FOR_ALL = (
    {"free": {"checkout": free}, "gold": {"checkout": gold}}
    for free, gold in [(False, False), (False, True), (True, True)]
)


def example(words):
    """The one code block of the page that has these words."""
    [block] = [block for block in re.findall(r"^```\w+\n(.*?)^```$", PAGE, re.S | re.M) if words in block]
    return block


@pytest.fixture(scope="module")
def flagd(tmp_path_factory):
    program = tmp_path_factory.mktemp("flagd") / "flagd"
    public_clients.go(HERE / "flagd", program)
    return program


def test_page(center, start, flagd, python, npm, tmp_path):
    path = f"{os.path.dirname(BINARY)}:{flagd.parent}:{os.environ['PATH']}"

    def run(words, user=center.admin, expect=0, in_terminal=False):
        """Runs an example, and returns its output. In a terminal, the answer to its question is yes."""
        variables = environment(tmp_path, PATH=path, CONFIG_CENTER_SERVER=center.url, CONFIG_CENTER_TOKEN=user.token)
        result = subprocess.run(
            ["script", "-qec", example(words), "/dev/null"] if in_terminal else ["bash", "-ec", example(words)],
            input="y\n",
            capture_output=True,
            cwd=tmp_path,
            env=variables,
            text=True,
            timeout=60 * TIMEOUT_FACTOR,
        )
        assert result.returncode == expect, result.stdout + result.stderr
        return result.stdout

    def start_readers(labels):
        """flagd, and both providers with one agent."""
        variables = {"PATH": path, "SERVER": center.url, "ACCESS_KEY": key, "LABELS": labels}
        directory = tmp_path / f"host-{labels}"
        directory.mkdir()
        (directory / "node_modules").symlink_to(npm / "node_modules")
        (directory / "main.py").write_text(example("import api") + PYTHON_LOOP)
        (directory / "main.mjs").write_text(example("import { OpenFeature }") + NODE_LOOP)

        def start_in_directory(script):
            # With exec, the program ends with the test.
            script = re.sub(r"^(?=config-center |flagd )", "exec ", script, flags=re.M)
            return start("bash", "-ec", f"cd '{directory}'\n{script}", **variables)

        start_in_directory(example("config-center agent"))
        wait_until((directory / "flags.json").exists, "the agent has written the file")
        return [
            start_in_directory(script)
            for script in (example("flagd start"), f"exec {python} main.py", "exec node main.mjs")
        ]

    def change_to(readers, expected):
        """The next value of each reader is this one: it has not seen another one in between."""
        for reader in readers:
            assert reader.value() == expected

    key = re.search(r"ck_\w+_\S+", run("cat > flags.json"))[0]
    others, canaries = start_readers(""), start_readers("canary")
    change_to(others + canaries, FOR_GOLD)

    run("change open")
    change_to(canaries, FOR_ALL)
    before = center.requests("/v1/configs", 304)
    wait_until(lambda: center.requests("/v1/configs", 304) > before + 10, "flagd asks again, and nothing has changed")
    run("change stop")
    change_to(canaries, FOR_GOLD)

    run("state=DISABLED")
    change_to(others + canaries, FOR_NO_USER)
    run("config-center rollback prod/shop/flags.json")
    change_to(others + canaries, FOR_GOLD)

    published = center.read("prod/shop/default/flags.json")
    run("--change-request")
    assert center.read("prod/shop/default/flags.json") == published
    publisher = log_in(center.node, *center.user("publisher"))
    run("change approve", user=publisher, in_terminal=True)
    change_to(others + canaries, FOR_ALL)

    run("--allow-quick-rollback")
    run("The new checkout fails", user=publisher)
    change_to(others + canaries, FOR_GOLD)

    assert f"    {run('config-center lint', expect=1)}" in PAGE


def test_flagd_does_not_get_flags_without_a_key(center, start, flagd):
    center.publish("prod/shop/default/flags.json", '{"flags": {}}')
    source = {"provider": "http", "uri": f"{center.url}/v1/configs/prod/shop/default/flags.json"}
    program = start(flagd, "start", "--sources", json.dumps([source]))
    wait_until(lambda: "401" in program.log(), "flagd is refused")


@pytest.mark.parametrize("reader", ["flagd", "python", "node"])
def test_recorded_results_are_those_of_the_real_evaluators(reader, start, flagd, python, npm, tmp_path):
    cases = [{"name": name, "format": "json", **case} for name, case in CASES.items() if reader in case]
    (tmp_path / "cases.json").write_text(json.dumps(cases))
    command = {
        "flagd": [flagd, "verdicts"],
        "python": [python, HERE / "python/flagd_verdicts.py"],
        "node": ["node", npm / "flagd_verdicts.js"],
    }[reader]
    assert start(*command, tmp_path / "cases.json").value() == {case["name"]: case[reader] for case in cases}
