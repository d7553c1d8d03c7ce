"""Errors of the command line: as JSON for programs, and with one piece of advice, which these tests follow."""

import json
import re
import shlex

import pytest

from harness.client import config_path
from harness.command import Command
from harness.errors import has_reason, list_command_line_sentences
from harness.faulty_proxy import FaultyProxy
from harness.node import free_port


def parse_error(result):
    [(name, error)] = json.loads(result.stderr.splitlines()[-1]).items()
    assert name == "error" and error.keys() - {"details"} == {"code", "reason", "message", "values"}
    return error


def only_option(text):
    """The one option that the error names, with its value."""
    [option] = re.findall(r"--[a-z-]+(?: [\w-]+)?", text)
    return shlex.split(option)


@pytest.fixture
def as_caller(node, directories):
    return lambda token: Command(next(directories), node, CONFIG_CENTER_TOKEN=token)


@pytest.fixture
def guarded(cli, admin, app):
    """A config in an environment of its own, whose rules a test can set."""
    cli("env", "add", f"env-{app}")
    address = f"env-{app}/{app}/default/application.yaml"
    admin.publish(address, b"a: 1\n")
    return address


@pytest.mark.parametrize("form", ["json", "yaml"])
def test_an_error_of_the_server_is_that_of_the_api(cli, admin, address, form):
    result = cli("get", address, "-o", form, expect=1)
    assert result.stdout == ""
    assert parse_error(result) == admin.get(config_path(address), expect=404).json()["error"]


@pytest.mark.parametrize(
    "arguments", [["gett"], ["get"], ["get", "--nope", "a"], ["list", "--limit", "x"], ["list", "--content"], []]
)
def test_usage_errors_are_json_in_every_language(command, arguments):
    command.variables["LANG"] = "zh_CN.UTF-8"
    result = command(*arguments, "-o", "json", expect=2)
    error = parse_error(result)
    assert (error["code"], error["reason"], result.stdout) == ("invalid_argument", "invalid_usage", "")
    assert error["message"].isascii() and error["values"] == {"text": error["message"]}


def test_an_argument_that_is_not_text_leaves_the_json_valid(command):
    assert parse_error(command("get\udcff\x1b", "-o", "json", expect=2))["reason"] == "invalid_usage"


def test_an_unreachable_server_is_json_and_has_one_advice(command):
    server = ("--server", f"http://127.0.0.1:{free_port()}")
    for arguments in (["list"], ["team", "add", "a"], ["run", "dev/a", "--no-copy", "--start-timeout", "1ms"]):
        program = ["--", "true"] if arguments[0] == "run" else []
        error = parse_error(command(*arguments, *server, "-o", "json", *program, expect=1))
        assert error["code"] == "unavailable" and has_reason(error, "server_connection_failed")
        assert has_reason(error["message"], "http_check_server_and_url")
        assert "\n" not in error["message"] and "--idempotency-key" not in error["message"]


def test_a_result_stays_alone_on_standard_output_if_the_command_fails(command):
    (command.home / "broken.json").write_text("{")
    result = command("lint", "broken.json", "-o", "json", expect=1)
    assert all("error" not in json.loads(line) for line in result.stdout.splitlines()) and result.stdout
    assert parse_error(result)["reason"] == "result_is_failure"


def test_the_status_of_a_program_or_of_a_difference_is_no_error(cli, admin, address, app):
    admin.publish(address, b"a: 1\n")
    admin.publish(address, b"a: 2\n")
    assert cli("run", f"dev/{app}", "-o", "json", "--", "false", expect=1).stderr == ""
    assert cli("diff", address, "1..2", "--exit-code", "-o", "json", expect=1).stderr == ""


def test_sentences_without_advice_use_only_the_fields_of_their_error():
    sentences = list_command_line_sentences()
    assert "review_required" in sentences
    assert [reason for reason, (sent, shown) in sentences.items() if not shown <= sent] == []


def test_a_missing_approval_or_role_leads_to_a_change_request(cli, as_caller, make_user, guarded):
    cli("env", "set", guarded.split("/")[0], "--approvals", "1")
    for number, caller in enumerate([cli, as_caller(make_user("developer").token)]):
        change = ("set", guarded, f"a={number + 2}")
        refusal = caller(*change, expect=1).stderr
        assert "emergency" not in refusal and "administrator" not in refusal and "whoami" not in refusal
        caller(*change, *only_option(refusal))


def test_a_freeze_offers_an_emergency_only_to_those_who_may_declare_one(cli, as_caller, make_user, guarded):
    cli("env", "set", guarded.split("/")[0], "--freeze", "2020-01-01T00:00/2100-01-01T00:00")
    change = ("set", guarded, "a=2")
    refusal = as_caller(make_user("publisher").token)(*change, expect=1).stderr
    assert has_reason(refusal, "publish_after_freeze") and "emergency" not in refusal
    cli(*change, *only_option(cli(*change, expect=1).stderr))


def test_an_encrypted_value_needs_a_role_and_its_file_an_option(cli, admin, as_caller, make_user, address, app):
    sealed = cli("secret", "encrypt", f"dev/{app}", input="hunter2\n").stdout.strip()
    admin.publish(address, f"password: {sealed}\n".encode())
    user = make_user("developer")
    developer = as_caller(user.token)
    to_file = ("get", address, "--output-file", "copy")
    developer(*to_file, *only_option(developer(*to_file, expect=1).stderr))
    bot = as_caller(cli.json("key", "add", app, "--environment", "dev", "--role", "developer")["key"])
    assert sealed in bot("get", address, *only_option(bot("get", address, expect=1).stderr)).stdout
    assert has_reason(bot("get", address, "password", expect=1).stderr, "ask_for_other_key")
    refusal = developer("run", f"dev/{app}", "--", "true", expect=1).stderr
    assert refusal.endswith("set PASSWORD\n") and "role" not in refusal and "X-Config" not in refusal
    refusal = developer("get", address, "password", expect=1).stderr
    assert ". " not in refusal
    cli("user", "grant", user.name, re.search(r"the role (\w+)", refusal)[1])
    assert developer("get", address, "password").stdout == "hunter2\n"


def test_a_mistyped_name_is_not_told_to_ask_for_a_role(admin, as_caller, make_user):
    admin.publish("dev/warehouse/default/a.yaml", b"a: 1\n")
    viewer = as_caller(make_user("viewer", application="warehouse").token)
    refusal = viewer("get", "dev/warehuose/a.yaml", expect=1).stderr
    assert has_reason(refusal, "did_you_mean", name="dev/warehouse/default/a.yaml") and "role" not in refusal


def test_a_revoked_access_key_is_not_told_to_log_in(cli, command, as_caller, admin, address, app, tmp_path):
    admin.publish(address, b"a: 1\n")
    key = cli.json("key", "add", app, "--environment", "dev")
    cli("key", "delete", key["id"], "--yes")
    (tmp_path / "key").write_text(key["key"])
    for source, result in (
        ("CONFIG_CENTER_TOKEN", as_caller(key["key"])("get", address, expect=1)),
        ("--token-file", command("run", f"dev/{app}", "--token-file", tmp_path / "key", "--", "true", expect=1)),
    ):
        assert has_reason(result.stderr, "replace_credential", source=source) and "log in" not in result.stderr


def test_without_a_login_the_advice_is_a_command_and_no_header(command, address):
    refusal = command("get", address, expect=1).stderr
    assert refusal.endswith(f"config-center login --server {command.node.url}\n") and "Authorization" not in refusal


def test_a_lost_response_names_the_key_that_repeats_the_command_once(node, admin, as_caller, closing, address):
    admin.publish(address, b"a: 1\n")
    proxy, caller = closing(FaultyProxy(node.port)), as_caller(admin.token)
    proxy.fault("lost", times=100, method="PUT")
    publish = ("publish", address, "--file", "-", "--force")
    refusal = caller(*publish, "--server", f"http://127.0.0.1:{proxy.port}", input="a: 2\n", expect=1).stderr
    assert "https" not in refusal
    admin.publish(address, b"a: 3\n")
    caller(*publish, *only_option(refusal), input="a: 2\n")
    assert admin.get(config_path(address), expect=200).content == b"a: 3\n"


def test_a_command_outlasts_a_proxy_that_finds_no_node_for_a_moment(
    node, admin, make_user, as_caller, closing, address
):
    proxy, caller = closing(FaultyProxy(node.port)), as_caller(admin.token)
    server = ("--server", f"http://127.0.0.1:{proxy.port}")
    proxy.fault("late 503", method="PUT")
    caller("publish", address, "--file", "-", *server, input="a: 1\n")
    proxy.fault("503", times=2, method="GET")
    assert caller("get", address, *server).stdout == "a: 1\n" and proxy.clear() == 0
    user = make_user()
    proxy.fault("503", times=2, method="POST")
    caller("login", "--username", user.name, "--password-stdin", *server, input=f"password of {user.name}")
    proxy.fault("503", times=100)
    for arguments in (("get", address), ("node", "health")):
        assert "a proxy returned 503" in caller(*arguments, *server, expect=1).stderr


def test_a_rollback_whose_response_is_lost_says_that_it_has_rolled_back(node, admin, as_caller, closing, address):
    for value in (1, 2):
        admin.publish(address, f"a: {value}\n")
    proxy = closing(FaultyProxy(node.port))
    proxy.fault("lost", method="POST", path="/v1/rollback")
    output = as_caller(admin.token)("rollback", address, "--server", f"http://127.0.0.1:{proxy.port}").stdout
    assert proxy.clear() == 0 and "rolled back change" in output and "nothing to undo" not in output
    assert admin.read(address).text == "a: 1\n"


def test_changing_ones_password_names_the_option_for_the_current_one(as_caller, make_user):
    user = make_user()
    caller, change = as_caller(user.token), ("user", "password", "--password-stdin")
    process = caller.start(*change, start_new_session=True)  # without a terminal
    [option] = only_option(process.communicate()[1])
    (caller.home / "current").write_text(f"password of {user.name}")
    caller(*change, option, "current", input="a rather long new password")
