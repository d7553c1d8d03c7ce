"""The command line as such: help, usage, exit statuses, health, login, output, completion."""

import contextlib
import json
import os
import re
import stat
import subprocess

import pytest
import yaml

from harness.command import Command
from harness.errors import has_reason
from harness.faulty_proxy import FaultyProxy
from harness.machine import require_program
from harness.node import ADMIN_PASSWORD, BINARY, TIMEOUT_FACTOR, free_port, wait_until

# --- help, usage, exit statuses ---


def test_missing_and_unknown_commands_are_usage_errors(command):
    assert "serve" in command(expect=2).stderr
    result = command("pubish", expect=2)
    assert "publish" in result.stderr and not result.stdout
    assert "--file" in command("publish", "dev/a/b/c", "--flie", "x", expect=2).stderr
    command("get", expect=2)
    command("get", "dev/shop", expect=2)
    command("get", "dev/shop/default/a", "-o", "xml", expect=2)
    command("history", "dev/shop/default/a", "one-too-many", expect=2)
    command("rollback", "dev/shop/default/a", "minus-one", expect=2)
    command("diff", "dev/shop/default/a", "0..1", expect=2)
    command("publish", "dev/shop/default/a", "--from-draft", "--format", "json", expect=2)
    command("list", "--limit", "-1", expect=2)
    command("get", "dev/shop/default/a", "--if-none-match", "-1", expect=2)
    command("delete", "dev/shop/default/a", "--if-match", "-1", "--yes", expect=2)
    command("export", "dev/shop", "", expect=2)
    command("apply", "", "--to", "dev/shop", expect=2)
    for nothing in ("", "/", "dev//a", "//"):
        command("watch", nothing, expect=2)
    command("watch", "dev/shop", "--timeout", "9999999999d", expect=2)


@pytest.mark.parametrize(
    "arguments",
    [
        ("user", "grant", "li", "publisher", "--environment", ""),
        ("key", "create", "shop", "--environment", "dev", "--expires", ""),
        ("key", "create", "", "--role", "publisher", "--environment", "dev"),
        ("apply", ".", "--to", "dev/shop", "--change-request", "", "--yes"),
        ("change", "publish", "1", "--at", "", "--yes"),
        ("draft", "publish", "dev/shop/default/a", "--draft-revision", ""),
        ("notify", "add", "x", "--environment", "", "--address", "http://localhost"),
        ("env", "keys", "reset", "--app", ""),
        ("user", "grant", "li", "publisher", "--environment=", "--application", "shop"),
        ("change", "list", ""),
        ("publish", "dev/shop/default/a", "--file", "a", "--server", ""),
    ],
    ids=" ".join,
)
def test_empty_value_is_not_the_same_as_no_option(command, arguments):
    """In a script it is an unset variable: the role would apply everywhere, or the change would be published at once."""
    assert ": the value is empty" in command(*arguments, expect=2).stderr


def test_empty_text_removes_the_old_one(cli, app):
    cli("team", "add", f"of-{app}")
    cli("app", "add", app, "--team", f"of-{app}", "--description", "sells")
    cli("app", "set", app, "--team", "", "--description=")
    body = cli.json("app", "show", app)
    assert "team" not in body and body["description"] == ""


def test_help_is_also_a_command(command):
    assert command("help", "draft", "save").stdout == command("draft", "save", "--help").stdout
    assert command("help").stdout == command("--help").stdout


@pytest.mark.parametrize(
    "options", [["-o", "json"], ["-ojson"], ["--output=json"], ["--idempotency-key", "get", "-o", "json"]]
)
def test_global_options_can_precede_the_command(cli, options):
    assert json.loads(cli(*options, "env", "list").stdout) == cli.json("env", "list")
    assert json.loads(cli(*options, "ls", "staging").stdout) == cli.json("list", "staging")
    assert "--limit" in cli("__complete", *options, "list", "--li").stdout


def test_a_complete_command_is_completed_like_a_part_of_one(command):
    assert [line.split()[0] for line in command("__complete", "app").stdout.splitlines()] == ["apply", "app"]


def test_errors_have_status_1_and_explain_what_to_do(cli, command, address, tmp_path):
    assert address in cli("get", address, expect=1).stderr
    stranger = Command(tmp_path / "stranger", command.node)
    assert "login" in stranger("get", address, expect=1).stderr
    stranger.variables["CONFIG_CENTER_TOKEN"] = "nonsense"
    assert "CONFIG_CENTER_TOKEN" in stranger("user", "whoami", expect=1).stderr
    stranger.variables = {"CONFIG_CENTER_SERVER": "http://127.0.0.1:1"}
    nobody = Command(tmp_path / "nobody", None, CONFIG_CENTER_SERVER="http://127.0.0.1:1")
    assert "127.0.0.1:1" in nobody("list", expect=1).stderr
    assert (
        "nonsense://"
        in Command(tmp_path / "nobody", None, CONFIG_CENTER_SERVER="nonsense://x")("list", expect=2).stderr
    )


def test_version(command):
    assert re.fullmatch(r"config-center \d+\.\d+\.\d+\n", command("--version").stdout)
    assert command("--version").stdout == command("--version").stdout
    assert "--version" in command("rollback", "dev/shop/default/a.yaml", "--version", "7", expect=2).stderr


# --- health ---


def test_health_needs_no_login(tmp_path, node):
    stranger = Command(tmp_path / "stranger", node)
    assert stranger("node", "health").stdout == "ok\n"
    assert stranger("node", "health", "--ready").stdout == "ok\n"
    assert stranger.json("node", "health", "--for-writes") == {"healthy": True, "message": "ok"}


def test_health_explains_a_server_that_is_not_ready_and_reports_a_missing_one(tmp_path, make_node):
    port = free_port()
    joining = make_node(
        start=False,
        server_port=port,
        raft_node_id=2,
        raft_address=f"127.0.0.1:{free_port()}",
        raft_join="true",
        raft_secret="s" * 32,
    )
    joining.port = port
    joining.start(wait=False)
    wait_until(lambda: joining.probe("/livez") == 200, "the node is alive")
    fetch = Command(tmp_path / "asking", joining)
    assert fetch("node", "health").stdout == "ok\n"
    assert has_reason(fetch("node", "health", "--ready", expect=1).stdout, "node_not_ready_yet")
    joining.close()
    assert "127.0.0.1" in fetch("node", "health", expect=1).stderr


# --- login ---


def test_login_protects_the_token_and_logout_revokes_it(command, tmp_path, admin):
    (tmp_path / "password").write_text(ADMIN_PASSWORD)
    command("login", "--username", "admin", "--password-file", tmp_path / "password")
    retained = command.home / ".config/config-center/credentials.json"
    assert stat.S_IMODE(retained.stat().st_mode) == 0o600
    assert ADMIN_PASSWORD not in retained.read_text()
    assert command.json("user", "whoami")["name"] == "admin"
    token = re.search(r"eyJ[\w.-]+", retained.read_text())[0]
    command("user", "logout")
    assert token not in retained.read_text()
    command("user", "whoami", expect=1)
    command.variables["CONFIG_CENTER_TOKEN"] = token
    command("user", "whoami", expect=1)  # revoked on the server, too


def test_login_reads_the_password_from_standard_input(command):
    command("login", "--username", "admin", "--password-stdin", input=ADMIN_PASSWORD)
    command("user", "whoami")


def test_wrong_password_fails_and_stores_nothing(command):
    command("login", "--username", "admin", "--password-stdin", input="wrong password", expect=1)
    assert not (command.home / ".config/config-center/credentials.json").exists()


def test_password_cannot_be_an_argument(command):
    assert "--password " not in command("login", "--help").stdout.replace("--password-", "")


def test_server_of_the_login_is_the_default(command, tmp_path):
    url = command.node.url
    command("--server", url, "login", "--username", "admin", "--password-stdin", input=ADMIN_PASSWORD)
    elsewhere = Command(command.home, None)
    assert elsewhere.json("user", "whoami")["name"] == "admin"


def test_login_remembers_all_its_servers_and_logout_forgets_them(command):
    elsewhere = Command(command.home, None)
    with contextlib.closing(FaultyProxy(command.node.port)) as first:
        servers = f"127.0.0.1:{first.port},{command.node.url}"
        elsewhere("--server", servers, "login", "--username", "admin", "--password-stdin", input=ADMIN_PASSWORD)
    assert command.node.url in elsewhere("user", "whoami").stdout
    elsewhere("user", "logout")
    saved = json.loads((command.home / ".config/config-center/credentials.json").read_text())
    assert not saved.get("current") and not saved.get("servers")


def test_login_fails_before_asking_for_the_password_if_it_cannot_be_stored(command):
    directory = command.home / ".config/config-center"
    directory.mkdir(parents=True)
    (directory / "credentials.json").write_text("{")
    (directory / "credentials.json").chmod(0o600)
    assert (
        "log in again"
        in command("login", "--username", "admin", "--password-stdin", input=ADMIN_PASSWORD, expect=1).stderr
    )


def test_login_explains_what_to_do_without_a_server(tmp_path):
    nobody = Command(tmp_path / "nobody", None, CONFIG_CENTER_SERVER=f"http://127.0.0.1:{free_port()}")
    refusal = nobody("login", "-u", "a", "--password-stdin", input="x", expect=1).stderr
    assert has_reason(refusal, "http_check_server_and_url")


# --- output ---


def test_output_formats(cli, admin, address):
    admin.publish(address, b"a: 1\n", comment='with: colon, "quotes"\nand a line')
    as_json = cli.json("history", address)
    as_yaml = yaml.safe_load(cli("history", address, "-o", "yaml").stdout)
    assert as_yaml == as_json
    table = cli("history", address).stdout.splitlines()
    assert table[0].split()[0] == "RELEASE"
    assert yaml.safe_load(cli("get", address, "-o", "yaml").stdout)["content"] == "a: 1\n"


def test_output_to_a_file_is_plain(cli, admin, address):
    admin.publish(address, b"a: 1\n")
    admin.publish(address, b"a: 2\n")
    for arguments in (("diff", address, "1..2"), ("list",), ("history", address)):
        result = cli(*arguments)
        assert "\x1b" not in result.stdout + result.stderr


# --- completion ---


def test_completion_for_bash(command, tmp_path):
    script = tmp_path / "completion"
    script.write_text(command("completion", "bash").stdout)

    def complete(*args):
        line = " ".join(args)
        program = (
            f"source {script}; COMP_WORDS=({' '.join(repr(w) for w in args)}); COMP_CWORD={len(args) - 1}; "
            f"COMP_LINE={line!r}; COMP_POINT={len(line)}; "
            'function_name=$(complete -p config-center | sed -E "s/.*-F ([^ ]+).*/\\1/"); '
            '"$function_name" config-center; printf "%s\\n" "${COMPREPLY[@]}"'
        )
        result = subprocess.run(
            ["bash", "-c", program],
            capture_output=True,
            text=True,
            timeout=60 * TIMEOUT_FACTOR,
            env={**command.environment(), "PATH": f"{os.path.dirname(BINARY)}:{os.environ['PATH']}"},
        )
        assert result.returncode == 0, result.stderr
        return set(result.stdout.split())

    assert complete("config-center", "pub") == {"publish"}
    assert {"save", "show", "discard"} <= complete("config-center", "draft", "")
    assert "--from-draft" in complete("config-center", "publish", "--fr")
    assert complete("config-center", "publish", "k", "--format=ya") == {"yaml"}
    assert complete("config-center", "draft", '"sa') == {"save"}
    assert complete("config-center", "draft", "'sa") == {"save"}
    assert complete("config-center", "publish", '"a key with blanks"', "--fr") == {"--from-draft"}


def test_completion_for_zsh_is_valid(command, tmp_path):
    script = command("completion", "zsh").stdout
    assert script.startswith("#compdef config-center")
    assert "publish" in script
    (tmp_path / "script").write_text(script)
    checked = subprocess.run([require_program("zsh"), "-n", tmp_path / "script"], capture_output=True, text=True)
    assert checked.returncode == 0, checked.stderr
    command("completion", "fish", expect=2)


def test_completion_queries_the_server(cli, admin, address):
    admin.publish(address, b"a: 1\n")
    environment, app, _, name = address.split("/")
    assert f"dev/{app}/" in cli("__complete", "get", f"dev/{app}"[:-1]).stdout.split()
    assert address in cli("__complete", "get", f"dev/{app}/default/").stdout.split()
    assert cli("__complete", "get", f"dev/{app}/").stdout.split() == [f"dev/{app}/{name}", f"dev/{app}/default/"]
    assert cli("__complete", "publish", address, "--format=y").stdout.split() == ["--format=yaml"]
    assert cli("__complete", "user", "show", "adm").stdout.split() == ["admin"]
    assert cli("__complete", "env", "show", "de").stdout.split() == ["dev"]
    assert app in cli("__complete", "app", "show", app[:3]).stdout.split()
