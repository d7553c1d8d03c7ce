"""The commands of docs/users/bots.md work, and their access key can only read and propose."""

import os
import subprocess

from harness import ROOT, doc_examples
from harness.command import Command
from harness.errors import has_reason
from harness.node import BINARY, TIMEOUT_FACTOR

PAGE = "docs/users/bots.md"
CONFIG, SECRET = "prod/shop/application.yaml", "prod/shop/tokens.yaml"


def run_blocks(cli, *blocks):
    variables = cli.environment()
    variables["PATH"] = f"{os.path.dirname(BINARY)}:{variables['PATH']}"
    result = subprocess.run(
        ["bash", "-euo", "pipefail", "-c", "".join(blocks)],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        cwd=cli.home,
        env=variables,
        timeout=120 * TIMEOUT_FACTOR,
        check=False,
    )
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


def test_a_bot_reads_and_proposes_but_cannot_approve_publish_or_see_secrets(cli, node, make_user, directories):
    create, use, handle_error, revoke = blocks = doc_examples.blocks(PAGE, "bot")
    assert len(blocks) == (ROOT / PAGE).read_text().count("```sh\n")
    cli("app", "add", "shop")
    sealed = cli("secret", "encrypt", "prod/shop", input="hunter2\n").stdout.strip()
    for pool in (10, 20):
        cli("publish", CONFIG, "--file", "-", input=f"db:\n  pool: {pool}\n  password: {sealed}\n")
    cli("publish", SECRET, "--file", "-", "--secret", input="token: hunter2\n")

    output = run_blocks(cli, create, use, handle_error)
    assert "pool: 20" in output and "hunter2" not in output and output.endswith("\naccess_key_missing_permission\n")
    key_file = cli.home / "bot.key"
    assert key_file.stat().st_mode & 0o077 == 0
    bot = Command(next(directories), node, CONFIG_CENTER_TOKEN_FILE=str(key_file))
    [own] = bot.json("change", "list")
    cli("set", CONFIG, "db.pool=50", "--change-request", "By a person")
    other = cli.json("change", "list")[0]

    def approve(change):
        return "change", "approve", change["number"], "--if-match", change["revision"]

    for forbidden in (
        approve(own),
        approve(other),
        ("change", "publish", own["number"], "--yes"),
        ("set", CONFIG, "db.pool=1", "--emergency", "it is urgent"),
        ("rollback", CONFIG, "--yes"),
        ("delete", CONFIG, "--yes"),
        ("get", CONFIG, "db.password"),
        ("get", SECRET, "token"),
        ("secret", "decrypt", "prod/shop", sealed),
        ("key", "add", "shop", "--environment", "prod"),
    ):
        result = bot(*forbidden, "-o", "json", expect=1)
        assert '"code":"permission_denied"' in result.stderr, (forbidden, result.stderr)
    for arguments in (("get", CONFIG, "--encrypted"), ("history", "prod/shop"), ("search", "hunter", "prod/shop")):
        assert "hunter2" not in bot(*arguments).stdout
    bot("export", "prod/shop", "copy", "--reveal")
    exported = [file.read_text() for file in (bot.home / "copy").rglob("*.yaml")]
    assert len(exported) == 2 and "hunter2" not in "".join(exported)
    bot("change", "comment", other["number"], "This is too many")
    bot("draft", "save", "prod/shop/new.yaml", "--file", "-", input="a: 1\n")
    assert has_reason(cli(*approve(own), expect=1).stderr, "author_cannot_approve")
    assert bot("get", CONFIG, "db.pool").stdout == "20\n"

    reviewer = Command(next(directories), node, CONFIG_CENTER_TOKEN=make_user("admin").token)
    reviewer(*approve(own))
    reviewer("change", "publish", own["number"], "--yes")
    assert bot("get", CONFIG, "db.pool").stdout == "30\n"
    run_blocks(cli, revoke)
    assert has_reason(bot("get", CONFIG, expect=1).stderr, "credential_not_accepted")
