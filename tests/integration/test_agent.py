"""config-center agent and run: files and programs that follow configs, also while the server is away."""

import contextlib
import http.server
import json
import os
import pathlib
import select
import shlex
import signal
import socket
import subprocess
import sys
import threading
import time

import pytest

from harness.agent import BackgroundCommand, wait_for_state
from harness.certificates import CertificateAuthority
from harness.client import Client, config_path, log_in
from harness.command import Command
from harness.errors import has_reason
from harness.machine import fill_disk, mounted_disk
from harness.node import BINARY, TIMEOUT_FACTOR, free_port, wait_until
from harness.ports import Ports
from harness.zip_files import make_zip

pytestmark = pytest.mark.ci


@pytest.fixture
def offline_cli(reader):
    """The same command line while no server answers."""

    def call(*arguments, **kwargs):
        node = reader.node
        node.signal(signal.SIGSTOP)
        try:
            return reader(*arguments, **kwargs)
        finally:
            node.signal(signal.SIGCONT)

    return call


# --- run ---


def parse_variables(text):
    return dict(line.split("=", 1) for line in text.splitlines() if "=" in line)


def test_run_starts_a_program_with_configs_as_variables(reader, admin, address, app):
    admin.publish(f"dev/{app}/default/base.properties", b"server.port=1\ndb-url=jdbc:${server.port}\n")
    admin.publish(address, b"server:\n  port: 80\nhosts:\n- name: one\n- name: two\n")
    seen = parse_variables(
        reader("run", "--from", f"dev/{app}/default/base.properties", "--from", address, "--", "env").stdout
    )
    assert (seen["SERVER_PORT"], seen["DBURL"], seen["HOSTS_1_NAME"]) == ("80", "jdbc:80", "two")
    # The last given config takes precedence.
    seen = parse_variables(
        reader(
            "run",
            "--from",
            f"dev/{app}/default/",
            "--from",
            f"dev/{app}/default/base.properties",
            "--variable-prefix",
            "SHOP_",
            "--",
            "env",
        ).stdout
    )
    assert seen["SHOP_SERVER_PORT"] == "1" and "SERVER_PORT" not in seen


def test_run_gives_the_values_that_the_server_merges(reader, admin, app):
    for name, content in {
        "application.yml": b"db: local\nhosts: [a, b]\nspring.profiles.group.prod: mq\nurl: //${DB_HOST:local}\n",
        "application-dev.yml": b"db: dev\ndebug: true\n",
        "application-prod.yml": b"db: prod\nhosts: [c]\n",
        "application-mq.properties": b"queue=q\n",
    }.items():
        admin.publish(f"dev/{app}/default/{name}", content)
    merged = admin.get(f"/v1/merged/dev/{app}/default?profiles=prod&resolve=true", expect=200).json()["keys"]
    expected = {name.upper().replace(".", "_").replace("[", "_").strip("]"): value for name, value in merged.items()}
    assert (expected["DB"], expected["QUEUE"], expected["URL"]) == ("prod", "q", "//local")
    run = ["run", "--from", f"dev/{app}/default/", "--profile", "prod", "--variable-prefix", "X_", "--", "env"]
    seen = parse_variables(reader(*run).stdout)
    assert {name[2:]: value for name, value in seen.items() if name.startswith("X_")} == expected
    reader.variables["DB_HOST"] = "db.example.com"
    assert parse_variables(reader(*run).stdout)["X_URL"] == "//db.example.com"


def test_program_replaces_the_process_of_run(reader, admin, address):
    admin.publish(address, b"a: 1\n")
    assert reader("run", "--from", address, "--", "sh", "-c", "exit 7", expect=7).stdout == ""
    assert "No such file" in reader("run", "--from", address, "--", "no-such-program", expect=127).stderr
    reader("run", "--from", address, "--", "/etc/passwd", expect=126)
    result = reader("run", "--from", address, "--", "sh", "-c", "ls /proc/self/fd | wc -l")
    assert int(result.stdout) <= 4, "the connection to the server is closed"


def test_variables_of_an_env_file_stay_as_they_are(reader, admin, app):
    directory = f"dev/{app}/default/"
    admin.publish(directory + ".env", "APP_NAME=\"My shop\"\nexport TF_VAR_region=eu # where\nDIR='${BASE:-/var}'\n")
    admin.publish(directory + "application.yaml", "server.port: 80\ntitle: ${APP_NAME}\n")
    admin.publish(directory + "old.env", "OLD=1\n", format="text")
    ran = reader("run", "--from", directory, "--", "env")
    assert parse_variables(ran.stdout).items() >= {
        ("APP_NAME", "My shop"),
        ("TF_VAR_region", "eu"),
        ("DIR", "${BASE:-/var}"),
        ("SERVER_PORT", "80"),
        ("TITLE", "My shop"),
    }
    assert "old.env is left out" in ran.stderr


@pytest.mark.parametrize(
    "style, names",
    [
        ("spring", {"LOGGING_MINLEVEL", "HOSTS_0", "HTTP_PROXY"}),
        ("dotnet", {"Logging__MinLevel", "hosts__0", "http_proxy"}),
        ("unchanged", {"Logging.MinLevel", "http_proxy"}),
    ],
)
def test_names_of_variables_have_a_style(reader, admin, address, style, names):
    admin.publish(address, "Logging: {MinLevel: mark}\nhosts: [mark]\nhttp_proxy: mark\n")
    seen = parse_variables(
        reader("run", "--override", "--from", address, "--variable-style", style, "--", "env").stdout
    )
    assert {name for name, value in seen.items() if value == "mark"} == names


def test_placeholders_and_names_can_be_left_alone(reader, admin, address):
    admin.publish(address, 'host: ${env:HOST}\ndir: ${DIR:-/var/log}\n"a\\nb": 1\n')
    assert (
        parse_variables(reader("run", "--from", address, "--keep-placeholders", "--", "env").stdout)["DIR"]
        == "${DIR:-/var/log}"
    )
    settings = reader.home / "agent.yaml"
    same = {"configs": [address], "keep_placeholders": True}
    files = [
        {"path": str(reader.home / "out.json"), "format": "json", **same},
        {"path": str(reader.home / "out.env"), "format": "env", "variable_style": "unchanged", **same},
    ]
    settings.write_text(json.dumps({"files": files}))
    assert "a name can have only" in reader("agent", "--config", settings, "--once").stderr
    assert json.loads((reader.home / "out.json").read_text())["host"] == "${env:HOST}"
    assert (reader.home / "out.env").read_text() == "dir='${DIR:-/var/log}'\nhost='${env:HOST}'\n"


def test_run_keeps_existing_variables_unless_requested(reader, admin, address):
    admin.publish(address, b"home: /shop\npath: /bin\n")
    retained = reader("run", "--from", address, "--", "env")
    assert parse_variables(retained.stdout)["HOME"] == str(reader.home) and "HOME, PATH" in retained.stderr
    override = ["--override", "--allow-variable", "HOME", "--allow-variable", "PATH"]
    assert parse_variables(reader("run", *override, "--from", address, "--", "env").stdout)["HOME"] == "/shop"


@pytest.mark.parametrize(
    "name",
    [
        *("BASH_ENV", "ENV", "LD_PRELOAD", "NODE_OPTIONS", "PYTHONPATH", "PYTHONSTARTUP", "JAVA_TOOL_OPTIONS"),
        *("RUBYOPT", "PERL5OPT", "DOTNET_STARTUP_HOOKS", "npm_config_script_shell", "PATH"),
    ],
)
def test_run_refuses_a_variable_that_loads_code_unless_it_is_allowed(reader, admin, app, name):
    address = f"dev/{app}/default/shop.env"
    admin.publish(address, f"{name}=/nowhere\n")
    run, program = ["run", "--override", "--from", address], ["--", "/usr/bin/env"]
    refused = reader(*run, "--allow-variable", "OTHER", *program, expect=1)
    assert has_reason(refused.stderr, "agent_variable_loads_code", name=name) and refused.stdout == ""
    assert parse_variables(reader(*run, "--allow-variable", name, *program).stdout)[name] == "/nowhere"


def test_an_env_file_gets_no_variable_that_loads_code_unless_it_is_allowed(reader, admin, address):
    def run_agent(expect, **options):
        file = {"path": str(output), "format": "env", "configs": [address], **options}
        (reader.home / "agent.yaml").write_text(json.dumps({"files": [file]}))
        return reader("agent", "--config", reader.home / "agent.yaml", "--once", expect=expect)

    output = reader.home / "out.env"
    admin.publish(address, b"node.options: --require=/nowhere\n")
    assert has_reason(run_agent(1).stderr, "agent_variable_loads_code", name="NODE_OPTIONS") and not output.exists()
    run_agent(0, allow_variables=["NODE_OPTIONS"])
    assert output.read_text() == 'NODE_OPTIONS="--require=/nowhere"\n'


def test_run_sets_variables_that_only_resemble_those_that_load_code(reader, admin, address):
    admin.publish(address, b"env: production\nnode.env: production\ndata.path: /data\n")
    seen = parse_variables(reader("run", "--from", address, "--", "env").stdout)
    assert (seen["ENV"], seen["NODE_ENV"], seen["DATA_PATH"]) == ("production", "production", "/data")


def test_run_reports_a_change_that_would_load_code_as_refused(start, admin, address):
    admin.publish(address, b"pool: 4\n")
    program = start("run", "--restart", "--from", address, "--", "sh", "-c", "echo started; exec sleep 600")
    program.wait_for(program.output, "the program has started")
    admin.publish(address, b"pool: 4\nnode.options: --inspect\n")
    assert "NODE_OPTIONS" in wait_for_state(program, admin, address, "refused")["refusal"]["reason"]
    program.end()
    assert program.output() == "started\n"


def test_run_reports_unreadable_configs(reader, admin, address, app):
    assert has_reason(
        reader("run", "--from", address, "--", "env", expect=1).stderr, "agent_config_not_found", name=address
    )
    admin.publish(f"dev/{app}/default/motd.txt", b"hello")
    assert has_reason(
        reader("run", "--from", f"dev/{app}/default/motd.txt", "--", "env", expect=1).stderr,
        "agent_format_without_keys",
        format="text",
    )
    assert has_reason(
        reader("run", "--from", "dev/another/default/a.yaml", "--", "env", expect=1).stderr,
        "key_for_other_applications",
    )
    reader.variables["CONFIG_CENTER_TOKEN"] = "cck_unknown"
    reader("run", "--from", address, "--start-timeout", "1h", "--", "env", expect=1)
    for invalid in (
        ["--", "env"],
        ["--from", address],
        ["--from", "dev", "--", "env"],
        ["--from", address, "--signal", "HUPP", "--", "env"],
    ):
        reader("run", *invalid, expect=2)


def test_run_uses_the_last_copy_while_no_server_answers(reader, offline_cli, admin, address):
    admin.publish(address, b"port: 80\n")
    arguments = ["run", "--start-timeout", "1ms", "--from", address, "--", "env"]
    assert has_reason(offline_cli(*arguments, expect=1).stderr, "agent_copy_not_found")
    reader("run", "--from", address, "--", "env")
    copies = list((reader.home / ".cache/config-center").iterdir())
    assert [oct(copy.stat().st_mode & 0o777) for copy in copies] == ["0o600"]
    result = offline_cli(*arguments)
    assert parse_variables(result.stdout)["PORT"] == "80" and "no server responds" in result.stderr
    assert has_reason(offline_cli("run", "--no-copy", *arguments[1:], expect=1).stderr, "agent_copy_disabled")
    copies[0].write_text("{")
    assert has_reason(offline_cli(*arguments, expect=1).stderr, "agent_copy_corrupt")


def test_run_finds_its_copy_with_another_list_of_servers(reader, admin, address):
    admin.publish(address, b"port: 80\n")
    reader("run", "--from", address, "--", "true")
    elsewhere = f"http://127.0.0.1:{free_port()}"
    result = reader("run", "--server", elsewhere, "--start-timeout", "1ms", "--from", address, "--", "env")
    assert parse_variables(result.stdout)["PORT"] == "80"


@contextlib.contextmanager
def rejecting_server(*rejections):
    """A server that sends each (status, headers, reason) once, and the last one from then on → its URL, and the times of
    the requests."""
    requested = []

    class RejectingHandler(http.server.BaseHTTPRequestHandler):
        def respond(self):
            status, headers, reason = rejections[min(len(requested), len(rejections) - 1)]
            requested.append(time.monotonic())
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            code = {401: "unauthenticated", 403: "permission_denied", 503: "unavailable"}[status]
            body = json.dumps({"error": {"code": code, "reason": reason, "values": {}, "message": reason}}).encode()
            self.send_response(status)
            for name, value in {**headers, "Content-Length": len(body)}.items():
                self.send_header(name, value)
            self.end_headers()
            if self.command != "HEAD":
                self.wfile.write(body)

        do_GET = do_HEAD = do_POST = respond

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), RejectingHandler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}", requested
        finally:
            server.shutdown()


@pytest.mark.parametrize("arguments", [("get", "KEY"), ("run", "--from", "KEY", "--", "true"), ("watch", "KEY")])
def test_clients_wait_for_retry_after(command, address, arguments):
    with rejecting_server((503, {"Retry-After": "1"}, "busy"), (403, {}, "the_end")) as (url, requested):
        command("--server", url, *(address if word == "KEY" else word for word in arguments), expect=1)
    assert requested[1] - requested[0] >= 1


@pytest.mark.parametrize(("reason", "persists"), [("node_left_behind", True), ("busy", False)])
def test_command_line_tries_longer_at_nodes_that_are_behind(command, address, reason, persists):
    """Other refusals are repeated for two seconds."""
    with rejecting_server(
        (503, {"Retry-After": "2"}, reason), (503, {"Retry-After": "1"}, reason), (403, {}, "the_end")
    ) as (
        url,
        _,
    ):
        assert ("the_end" in command("--server", url, "get", address, expect=1).stderr) == persists


@pytest.mark.parametrize("status", [401, 403])
def test_refusal_by_a_stale_server_is_not_final(reader, admin, address, status):
    admin.publish(address, b"port: 80\n")
    reader("run", "--from", address, "--", "true")
    with rejecting_server((status, {"X-Config-Stale": "true"}, "unknown_key")) as (url, _):
        result = reader("run", "--server", url, "--start-timeout", "1ms", "--from", address, "--", "env")
        assert parse_variables(result.stdout)["PORT"] == "80"
        with contextlib.closing(BackgroundCommand(reader, "watch", "--server", url, address)) as watch:
            watch.wait_for(lambda: "retrying in" in watch.log(), "the watch goes on")


def test_instances_with_other_labels_or_names_do_not_share_a_copy(reader, admin, address):
    admin.publish(address, b"port: 80\n")
    for variables in ({}, {"CONFIG_CENTER_LABELS": "canary"}, {"CONFIG_CENTER_INSTANCE": "two"}):
        reader.variables.update(variables)
        reader("run", "--from", address, "--", "true")
    assert len(list((reader.home / ".cache/config-center").iterdir())) == 3


def test_run_restarts_the_program_when_its_variables_change(start, admin, address):
    admin.publish(address, b"port: 1\n")
    running = start(
        "run",
        "--restart",
        "--from",
        address,
        "--",
        "sh",
        "-c",
        'trap "echo stopped; exit 3" TERM; echo port $PORT; while :; do sleep 0.01; done',
    )
    running.wait_for(lambda: "port 1\n" in running.output(), "it runs")
    admin.publish(address, b"# the same\nport: 1\n")
    admin.publish(address, b"port: 2\n")
    running.wait_for(lambda: running.output() == "port 1\nstopped\nport 2\n", "it runs with the new value")
    admin.delete(config_path(address), expect=200)
    running.wait_for_log("the program keeps its variables")
    assert running.end() == 3  # the status of the program
    assert running.output() == "port 1\nstopped\nport 2\nstopped\n"


def test_run_goes_back_to_the_last_good_content_also_after_its_own_restart(start, admin, address):
    admin.publish(address, b"pool: 1\n")
    program = "echo $POOL; [ $POOL != 0 ] || exit 9; exec sleep 1000"
    running = start("run", "--restart", "--from", address, "--", "sh", "-c", program)
    wait_for_state(running, admin, address, "applied")
    admin.publish(address, b"pool: 0\n")
    assert "status 9" in wait_for_state(running, admin, address, "refused")["refusal"]["reason"]
    running.wait_for(lambda: running.output().split() == ["1", "0", "1"], "it goes back")
    running.end()
    running.start()
    running.wait_for(lambda: running.output().split()[3:] == ["0", "1"], "it goes back to its copy")
    admin.publish(address, b"pool: 0 # the same\n")
    admin.publish(address, b"pool: 2\n")
    running.wait_for(lambda: running.output().split()[3:] == ["0", "1", "2"], "it takes only the next content")


def test_run_reports_a_program_that_fails_without_a_good_content(reader, admin, address):
    admin.publish(address, b"pool: 0\n")
    reader("run", "--restart", "--from", address, "--", "sh", "-c", "exit 9", expect=9)
    (instance,) = admin.get("/v1/instances", query={"address": address}, expect=200).json()["items"]
    assert instance["state"] == "refused"


def test_run_with_a_signal_reports_a_content_as_delivered_at_most(start, admin, address):
    admin.publish(address, b"a: 1\n")
    running = start("run", "--signal", "CONT", "--from", address, "--", "sleep", "1000")
    wait_for_state(running, admin, address, "delivered")
    admin.publish(address, b"no keys", format="text")
    wait_for_state(running, admin, address, "refused")
    revision = admin.publish(address, b"a: 2\n", format="yaml")["revision"]
    wait_for_state(running, admin, address, "delivered", revision)


def test_run_kills_a_program_that_does_not_stop_for_a_restart(start, admin, address):
    admin.publish(address, b"port: 1\n")
    running = start(
        "run",
        "--restart",
        "--stop-timeout",
        "10ms",
        "--from",
        address,
        "--",
        "sh",
        "-c",
        'trap "" TERM; echo port $PORT; exec sleep 1000',
    )
    running.wait_for(lambda: "port 1\n" in running.output(), "it runs")
    admin.publish(address, b"port: 2\n")
    running.wait_for(lambda: running.output() == "port 1\nport 2\n", "it runs again")
    assert running.end(signal.SIGQUIT) == 128 + signal.SIGQUIT


def test_run_forwards_signals_and_restarts_once_per_change(start, admin, address):
    admin.publish(address, b"port: 1\n")
    running = start(
        "run",
        "--signal",
        "USR2",
        "--from",
        address,
        "--",
        "sh",
        "-c",
        'trap "echo changed" USR2; trap "echo hello" HUP; echo runs; while :; do sleep 0.01; done',
    )
    running.wait_for(lambda: running.output() == "runs\n", "it runs")
    admin.publish(address, b"port: 2\n")
    running.wait_for(lambda: running.output() == "runs\nchanged\n", "it is told")
    running.process.send_signal(signal.SIGHUP)
    running.wait_for(lambda: running.output() == "runs\nchanged\nhello\n", "a signal is passed on")
    assert running.end() == 128 + signal.SIGTERM


def is_running(process):
    try:
        return pathlib.Path(f"/proc/{process}/stat").read_text().rpartition(") ")[2][0] != "Z"
    except FileNotFoundError, ProcessLookupError:
        return False


@pytest.mark.parametrize("service", ["", 'trap "" TERM;'], ids=["stops", "must be killed"])
def test_run_stops_the_service_of_a_start_script(start, admin, address, service):
    admin.publish(address, b"port: 1\n")
    script = f"sh -c '{service} echo $$; exec sleep 1000'; echo ended"
    running = start(
        "run", "--restart", "--stop-timeout", "10ms" if service else "1h", "--from", address, "--", "sh", "-c", script
    )
    running.wait_for(lambda: running.output().count("\n") == 1, "it runs")
    admin.publish(address, b"port: 2\n")
    running.wait_for(lambda: running.output().count("\n") == 2, "it runs again")
    old, new = running.output().split()
    assert not is_running(old) and is_running(new)
    assert running.end() == 128 + signal.SIGTERM
    assert not is_running(new)


def test_run_leaves_no_process_when_the_program_ends_or_run_is_killed(reader, start, admin, address):
    admin.publish(address, b"port: 1\n")
    run = ["run", "--restart", "--from", address, "--", "sh", "-c"]
    assert not is_running(reader(*run, "sleep 1000 & echo $!; exit 4", expect=4).stdout.strip())
    running = start(*run, "echo $$; exec sleep 1000")
    running.wait_for(lambda: running.output().endswith("\n"), "it runs")
    running.end(signal.SIGKILL)
    wait_until(lambda: not is_running(running.output().strip()), "the program has ended")


class Shell:
    """An interactive shell with job control on a terminal."""

    def __init__(self, command):
        self.keyboard, terminal = os.openpty()
        self.process = subprocess.Popen(
            ["setsid", "--ctty", "bash", "--norc", "--noediting", "+o", "history", "-i"],
            stdin=terminal,
            stdout=terminal,
            stderr=terminal,
            env={**command.environment(), "PS1": "prompt>"},
        )
        os.close(terminal)
        self.unread = ""

    def type(self, keys, until):
        """Returns the output before `until`."""

        def has_output():
            while select.select([self.keyboard], [], [], 0)[0]:
                self.unread += os.read(self.keyboard, 4096).decode()
            return until in self.unread

        os.write(self.keyboard, keys.encode())
        wait_until(has_output, f"{until!r} after {keys!r}")
        before, _, self.unread = self.unread.partition(until)
        return before

    def close(self):
        os.close(self.keyboard)
        self.process.wait(60 * TIMEOUT_FACTOR)


INTERACTIVE_PROGRAM = """
import os, signal, sys, threading
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT, signal.SIGQUIT})
def echo():
    for line in sys.stdin:
        os.write(1, f"read {line.strip()} with {os.environ['PORT']}\\n".encode())
if sys.argv[1] == "reads":
    threading.Thread(target=echo, daemon=True).start()
os.write(1, f"runs with {os.environ['PORT']}\\n".encode())
while signal.sigwait({signal.SIGINT, signal.SIGQUIT}) == signal.SIGINT:
    os.write(1, b"interrupted\\n")
os._exit(5)
"""


@pytest.mark.parametrize("kind", ["reads", "only writes"])
def test_program_uses_the_terminal_as_without_run(reader, admin, address, tmp_path, kind):
    admin.publish(address, b"port: 1\n")
    (tmp_path / "program.py").write_text(INTERACTIVE_PROGRAM)
    run = [BINARY, "run", "--restart", "--from", address, "--", sys.executable, tmp_path / "program.py", kind]
    shell = Shell(reader)
    try:
        shell.type("", until="prompt>")
        shell.type(shlex.join(map(str, run)) + "\n", until="runs with 1")
        if kind == "reads":
            shell.type("a\n", until="read a with 1")
        admin.publish(address, b"port: 2\n")
        shell.type("", until="runs with 2")
        if kind == "reads":
            shell.type("b\n", until="read b with 2")
        assert "Stopped" in shell.type("\x1a", until="prompt>")
        shell.type("fg\n", until="program.py")
        wait_until(lambda: os.tcgetpgrp(shell.keyboard) != shell.process.pid, "the job has the terminal")
        if kind == "reads":
            shell.type("c\n", until="read c with 2")
        shell.type("\x03", until="interrupted")
        assert "interrupted" not in shell.type("\x1c", until="prompt>")
        shell.type("echo status $?\n", until="status 5")
    finally:
        shell.close()


# --- agent ---


def settings(directory, text, **values):
    file = directory / "agent.yaml"
    for name, value in {"folder": directory, **values}.items():
        text = text.replace(f"<{name}>", str(value))
    file.write_text(text)
    return file


def test_agent_writes_files_once(reader, admin, address, app, tmp_path):
    admin.publish(address, b"port: 80\n")
    admin.publish(f"dev/{app}/default/secret.txt", b"x", secret="true")
    result = reader(
        "agent",
        "--once",
        "--file",
        f"{address}={tmp_path}/a.yaml",
        "--file",
        f"dev/{app}/default/secret.txt=relative",
        "--command",
        f"echo told >> {tmp_path}/told",
    )
    assert (tmp_path / "a.yaml").read_bytes() == b"port: 80\n" and (reader.home / "relative").read_bytes() == b"x"
    assert oct((reader.home / "relative").stat().st_mode & 0o777) == "0o600"
    assert (tmp_path / "told").read_text() == "told\n", "once for all files"
    assert "file replaced" in result.stderr
    assert reader("agent", "--once", "--file", f"{address}={tmp_path}/a.yaml").stderr == "", "nothing is to do"
    as_text = reader("agent", "--once", "--file", f"{address}={tmp_path}/c.yaml", "--log-format", "text").stderr
    assert f"agent: file replaced file={tmp_path}/c.yaml " in as_text
    assert has_reason(
        reader("agent", "--once", "--file", f"{address}x={tmp_path}/b.yaml", expect=1).stderr, "agent_config_not_found"
    )
    for invalid in (
        [],
        ["--file", address],
        ["--file", f"{address}=a", "--config", "b"],
        ["--config", settings(tmp_path, "files: 1")],
    ):
        reader("agent", *invalid, expect=2)


def test_agent_writes_no_value_that_it_may_not_decrypt(node, admin, address, app, tmp_path):
    encrypted = admin.post(f"/v1/encrypt/dev/{app}", b"correct horse", expect=200).json()["encrypted"]
    admin.publish(address, f"password: {encrypted}\n")
    token = admin.post("/v1/keys", {"application": app, "secrets": False}, expect=201).json()["key"]
    command = Command(tmp_path / "other-home", node, CONFIG_CENTER_TOKEN=token)
    rejected = command("agent", "--once", "--file", f"{address}={tmp_path}/a.yaml", expect=1)
    assert has_reason(rejected.stderr, "access_key_missing_permission") and not (tmp_path / "a.yaml").exists()


def test_agent_updates_files_and_runs_a_command_once_per_change(start, admin, app, tmp_path):
    admin.post(
        f"/v1/import/dev/{app}",
        make_zip({"default/one.conf": b"1", "default/two.conf": b"1"}),
        headers={"Content-Type": "application/zip"},
        expect=200,
    )
    file = settings(
        tmp_path,
        """
files:
- {path: <folder>/one, config: dev/<app>/default/one.conf, mode: 0640, command: &tell "cat <folder>/one <folder>/two >> <folder>/told"}
- {path: <folder>/two, config: dev/<app>/default/two.conf, command: *tell}
""",
        app=app,
    )
    reported = tmp_path / "told"
    running = start("agent", "--config", file)
    running.wait_for(lambda: reported.exists() and reported.read_text() == "11", "it is told of the first content")
    admin.post(
        f"/v1/import/dev/{app}",
        make_zip({"default/one.conf": b"2", "default/two.conf": b"2"}),
        headers={"Content-Type": "application/zip"},
        expect=200,
    )
    running.wait_for(lambda: reported.read_text() == "1122", "it is told once, when both are there")
    assert oct((tmp_path / "one").stat().st_mode & 0o777) == "0o640"
    admin.delete(config_path(f"dev/{app}/default/one.conf"), expect=200)
    running.wait_for_error("agent_config_not_found")
    assert (tmp_path / "one").read_text() == "2", "what is deleted stays on disk"
    assert running.end() == 0


def test_agent_runs_both_commands_of_a_file_that_is_there_twice(reader, admin, address, tmp_path):
    admin.publish(address, b"a: 1\n")
    one, two = ("{path: <folder>/a, config: <key>, command: touch <folder>/%s}" % name for name in ("first", "second"))
    reader("agent", "--once", "--config", settings(tmp_path, f"files: [{one}, {two}]", key=address))
    assert (tmp_path / "a").read_bytes() == b"a: 1\n"
    assert (tmp_path / "first").exists() and (tmp_path / "second").exists()


def test_agent_keeps_good_files_when_new_content_is_invalid(start, admin, address, tmp_path):
    admin.publish(address, b"a: good\n")
    target, seen = tmp_path / "watched/a.yaml", tmp_path / "seen"
    target.parent.mkdir()
    running = start(
        "agent",
        "--file",
        f"{address}={target}",
        "--check",
        f'ls -A {target.parent} >> {seen}; grep good "$CONFIG_CENTER_FILE" || {{ echo it is bad; exit 9; }}',
    )
    running.wait_for(lambda: target.exists(), "the file is there")
    admin.publish(address, b"a: wrong\n")
    running.wait_for_log("exit status 9: it is bad")
    assert set(seen.read_text().split()) == {"a.yaml"}, "no unchecked file is ever beside it"
    assert target.read_text() == "a: good\n"
    admin.publish(address, b"a: good again\n")
    running.wait_for(lambda: target.read_text() == "a: good again\n", "the next good one is taken")


def test_agent_reports_checks_and_commands_for_the_config_that_has_changed(
    start, admin, make_user, address, app, tmp_path
):
    other, go = f"dev/{app}/default/other.yaml", tmp_path / "go"
    go.touch()
    admin.publish(address, b"a: 1\n")
    admin.publish(other, b"b: 1\n")
    text = """
files:
- path: <folder>/a
  configs: dev/<app>/default/
  format: properties
  check: 'until [ -e <folder>/go ]; do sleep 0.05; done; ! grep invalid $CONFIG_CENTER_FILE # a token'
  command: '! grep fatal <folder>/a'
"""
    agent = start("agent", "--config", settings(tmp_path, text, app=app))
    assert wait_for_state(agent, admin, address, "delivered")["instance"] == socket.gethostname().removeprefix(
        "localhost"
    )
    go.unlink()
    wait_for_state(agent, admin, address, "running", admin.publish(address, b"a: invalid\n")["revision"])
    go.touch()
    reason = wait_for_state(agent, admin, address, "refused")["refusal"]["reason"]
    assert "a=invalid" in reason and "a token" not in reason
    wait_for_state(agent, admin, other, "delivered")
    wait_for_state(agent, admin, address, "delivered", admin.publish(address, b"a: 2\n")["revision"])

    # The agent removes its secrets from the output, so the readers of `address` see it.
    wait_for_state(agent, admin, other, "delivered", admin.publish(other, b"b: 2\n", secret="true")["revision"])
    admin.publish(address, b"a: fatal\n")
    reason = wait_for_state(agent, admin, address, "refused")["refusal"]["reason"]
    assert "the reload of" in reason and "a=fatal" in reason
    (seen,) = make_user("developer", application=app).items("/v1/instances", address=address)
    assert seen["refusal"]["reason"] == reason


@pytest.mark.parametrize("hook", ["command", "confirm"])
def test_refused_file_gives_way_to_the_last_good_content_on_disk_and_in_the_copy(
    start, offline_cli, admin, address, app, tmp_path, hook
):
    other, file, tried = f"dev/{app}/default/other.yaml", tmp_path / "a", tmp_path / "tried"
    admin.publish(address, b"a: good\n")
    admin.publish(other, b"b: 1\n")
    text = """
confirm_timeout: 0s
files:
- {path: <folder>/a, config: <key>, <hook>: "cat <folder>/a >> <folder>/tried; grep good <folder>/a"}
- {path: <folder>/b, config: <other>}
"""
    arguments = ["agent", "--config", settings(tmp_path, text, key=address, other=other, hook=hook)]
    agent = start(*arguments)
    wait_for_state(agent, admin, address, "applied" if hook == "confirm" else "delivered")
    admin.publish(address, b"a: bad\n")
    wait_for_state(agent, admin, address, "refused")
    wait_for_state(agent, admin, other, "delivered", admin.publish(other, b"b: 2\n")["revision"])
    wait_for_state(agent, admin, address, "refused")
    assert file.read_text() == "a: good\n" and tried.read_text() == "a: good\na: bad\na: good\n"
    agent.end()
    file.unlink()
    offline_cli(*arguments, "--once", "--start-timeout=1ms")
    assert file.read_text() == "a: good\n" and (tmp_path / "b").read_text() == "b: 2\n"


def test_missing_file_gets_the_last_good_content_if_the_published_one_fails_its_check(
    start, reader, admin, address, tmp_path
):
    file, ready, booting = tmp_path / "a", tmp_path / "ready", tmp_path / "booting"
    check = f'test ! -e {booting} && grep good "$CONFIG_CENTER_FILE"'
    arguments = ["agent", "--file", f"{address}={file}", "--check", check]
    admin.publish(address, b"a: good\n")
    reader(*arguments, "--once")
    file.unlink()
    admin.publish(address, b"a: bad\n")
    booting.touch()
    agent = start(*arguments, "--ready-file", ready)
    wait_for_state(agent, admin, address, "refused")
    assert not file.exists() and not ready.exists()
    booting.unlink()
    wait_until(ready.exists, "the program can start")
    wait_for_state(agent, admin, address, "refused")
    assert file.read_text() == "a: good\n" and "succeeded now" not in agent.log()
    wait_for_state(agent, admin, address, "delivered", admin.publish(address, b"a: good again\n")["revision"])
    assert file.read_text() == "a: good again\n"


def test_last_good_content_is_not_checked_for_a_file_that_exists(reader, admin, address, tmp_path):
    file, checked = tmp_path / "a", tmp_path / "checked"
    check = f'tee -a {checked} <"$CONFIG_CENTER_FILE" | grep good'
    arguments = ["agent", "--once", "--file", f"{address}={file}", "--check", check]
    admin.publish(address, b"a: good\n")
    reader(*arguments)
    file.write_text("a: by hand\n")
    admin.publish(address, b"a: bad\n")
    reader(*arguments, expect=1)
    assert (file.read_text(), checked.read_text()) == ("a: by hand\n", "a: good\na: bad\n")


def test_file_from_the_last_good_content_has_no_deleted_config_and_the_mode_of_a_secret(reader, admin, app, tmp_path):
    prefix, file = f"dev/{app}/default/", tmp_path / "a"
    text = "files: [{path: <folder>/a, configs: [<prefix>], format: yaml, check: grep good $CONFIG_CENTER_FILE}]"
    arguments = ["agent", "--once", "--config", settings(tmp_path, text, prefix=prefix)]
    admin.publish(prefix + "a.yaml", b"a: good\n")
    admin.publish(prefix + "b.yaml", b"b: deleted\n")
    reader(*arguments)
    file.unlink()
    admin.delete(config_path(prefix + "b.yaml"), expect=200)
    admin.publish(prefix + "a.yaml", b"a: bad\n", secret="true")
    reader(*arguments, expect=1)
    assert (file.read_text(), file.stat().st_mode & 0o777) == ("a: good\n", 0o600)


def test_shared_confirmation_waits_for_the_commands_of_all_its_files(reader, admin, address, tmp_path):
    admin.publish(address, b"a: 1\n")
    text = """
confirm_timeout: 0s
files:
- {path: <folder>/a, config: <key>, command: "true", confirm: test -e <folder>/told}
- {path: <folder>/b, config: <key>, command: touch <folder>/told, confirm: test -e <folder>/told}
"""
    reader("agent", "--once", "--config", settings(tmp_path, text, key=address))


def test_agent_goes_back_to_its_copy_if_it_was_killed_during_a_reload(reader, admin, address, tmp_path):
    agent = ["agent", "--once", "--file", f"{address}={tmp_path}/a", "--command"]
    admin.publish(address, b"a: good\n")
    reader(*agent, "true")
    admin.publish(address, b"a: bad\n")
    reader(*agent, "kill -KILL $PPID", expect=-signal.SIGKILL)
    reader(*agent, f"grep good {tmp_path}/a", expect=1)
    assert (tmp_path / "a").read_text() == "a: good\n"


def test_new_content_stays_if_the_program_fails_with_the_old_one_too(reader, admin, address, tmp_path):
    (tmp_path / "a").write_text("keeps the program from starting")
    admin.publish(address, b"a: mended\n")
    reader("agent", "--once", "--file", f"{address}={tmp_path}/a", "--command", "false", expect=1)
    assert (tmp_path / "a").read_text() == "a: mended\n"


def test_agent_reports_again_after_a_restart_of_the_node(make_node, tmp_path, address):
    node = make_node(server_port=free_port())
    admin = log_in(node)
    admin.publish(address, b"a: 1\n")
    command = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token, CONFIG_CENTER_INSTANCE="one")
    with contextlib.closing(
        BackgroundCommand(command, "agent", "--file", f"{address}={tmp_path}/a", "--check", "false")
    ) as agent:
        wait_for_state(agent, admin, address, "refused")
        node.stop()
        node.start()
        wait_for_state(agent, log_in(node), address, "refused")


def test_watch_reports_the_result_of_its_command(start, admin, address):
    admin.publish(address, b"a: good\n")
    watch = start("watch", address, "--initial", "--exec", "grep -q good")
    wait_for_state(watch, admin, address, "applied")
    admin.publish(address, b"a: bad\n")
    assert "status 1" in wait_for_state(watch, admin, address, "refused")["refusal"]["reason"]


@pytest.mark.parametrize("reason", ["one revision", "one command"])
def test_agent_replaces_files_that_belong_together_or_none(reader, admin, app, tmp_path, reason):
    def release(**contents):
        files = {f"default/{name}": content for name, content in contents.items()}
        for part in [files] if reason == "one revision" else [{name: files[name]} for name in files]:
            admin.post(f"/v1/import/dev/{app}", make_zip(part), headers={"Content-Type": "application/zip"}, expect=200)

    def contents():
        return [(tmp_path / name).read_text() for name in ("crt", "key.pem", "other")]

    text = """
files:
- {path: <folder>/crt, config: dev/<app>/default/crt, <command>}
- {path: <folder>/key.pem, config: dev/<app>/default/key, <command>
   check: 'case $CONFIG_CENTER_FILE in *.pem) ! grep broken $CONFIG_CENTER_FILE;; *) false;; esac'}
- {path: <folder>/other, config: dev/<app>/default/other}
"""
    command = f"command: echo >> {tmp_path}/reloads," if reason == "one command" else ""
    agent = ["agent", "--once", "--config", settings(tmp_path, text, app=app, command=command)]
    release(crt=b"1", key=b"1", other=b"1")
    reader(*agent)
    release(crt=b"2", key=b"broken")
    release(other=b"2")
    assert f"only together with {tmp_path}/key.pem" in reader(*agent, expect=1).stderr
    assert contents() == ["1", "1", "2"]
    release(key=b"2")
    reader(*agent)
    assert contents() == ["2", "2", "2"]
    if command:
        assert (tmp_path / "reloads").read_text() == "\n\n"


def test_agent_restores_files_if_a_later_one_cannot_be_replaced(reader, admin, address, tmp_path):
    admin.publish(address, b"a: 2\n")
    (tmp_path / "one").write_text("old")
    (tmp_path / "two").mkdir()
    files = [f"--file={address}={tmp_path}/{name}" for name in ("one", "new", "two")]
    reader("agent", "--once", *files, "--command", f"touch {tmp_path}/told", expect=1)
    assert (tmp_path / "one").read_text() == "old"
    assert not (tmp_path / "new").exists() and not (tmp_path / "told").exists()


def test_merged_json_has_the_data_of_the_configs(reader, admin, app, tmp_path):
    data = {"pin": "1234", "debug": False, "blocked": [], "tags": {}, "proxy": None, "limits": {"a.example.com": 5}}
    admin.publish(f"dev/{app}/default/application.json", json.dumps({**data, "debug": True}).encode())
    admin.publish(f"dev/{app}/default/application-prod.yml", b"debug: false\n")
    text = "{profiles: prod, files: [{path: <folder>/a, configs: dev/<app>/default/, format: json}]}"
    reader("agent", "--once", "--config", settings(tmp_path, text, app=app))
    assert json.loads((tmp_path / "a").read_text()) == data
    assert json.loads(reader("get", f"dev/{app}", "--merged", "--profiles", "prod", "--as", "json").stdout) == data
    admin.get(f"/v1/merged/dev/{app}/default?as=xml", expect=400)


def test_templates_and_formats(reader, start, admin, address, app, tmp_path):
    admin.publish(address, b"port: 80\nhosts: [one, two]\n")
    template = tmp_path / "nginx.template"
    template.write_text("listen {{prot}};\n")
    file = settings(
        tmp_path,
        """
files:
- {path: <folder>/nginx.conf, configs: dev/<app>/default/, template: <folder>/nginx.template}
- {path: <folder>/shop.env, configs: dev/<app>/default/, format: env}
- {path: <folder>/shop.json, configs: [dev/<app>/default/], format: json}
""",
        app=app,
    )
    running = start("agent", "--config", file)
    running.wait_for_error("template_key_not_found", name="prot")
    running.wait_for(lambda: (tmp_path / "shop.json").exists(), "the other files are written")
    assert not (tmp_path / "nginx.conf").exists()
    assert (tmp_path / "shop.env").read_text() == 'HOSTS_0="one"\nHOSTS_1="two"\nPORT="80"\n'
    assert json.loads((tmp_path / "shop.json").read_text()) == {"port": 80, "hosts": ["one", "two"]}
    corrected = tmp_path / "corrected"
    corrected.write_text("listen {{port}};\n{{#hosts}}\nserver {{.}};\n{{/hosts}}\n")
    corrected.replace(template)  # in one step: a retry would accept an empty template
    running.wait_for(lambda: (tmp_path / "nginx.conf").exists(), "the template that was corrected is used")
    assert (tmp_path / "nginx.conf").read_text() == "listen 80;\nserver one;\nserver two;\n"


def test_agent_repeats_a_failed_command_also_after_a_restart(start, admin, address, tmp_path):
    admin.publish(address, b"a: 1\n")
    running = start(
        "agent", "--file", f"{address}={tmp_path}/a", "--command", f"cat {tmp_path}/ready && touch {tmp_path}/told"
    )
    running.wait_for_log("command failed")
    running.end(signal.SIGKILL)
    (tmp_path / "ready").write_text("")
    running.start()
    running.wait_for(lambda: (tmp_path / "told").exists(), "the command is run, though the file has not changed")


def test_agent_starts_with_the_last_copy_and_catches_up(make_node, tmp_path, app):
    node = make_node(server_port=free_port())  # nobody else gets it while the node is stopped
    admin = Client(node)
    admin.token = admin.post(
        "/v1/login", {"username": "admin", "password": node.variables["CONFIG_CENTER_ADMIN_PASSWORD"]}, expect=200
    ).json()["token"]
    address = f"dev/{app}/default/a"
    admin.publish(address, b"1")
    ports = Ports()
    servers = f"http://127.0.0.1:{ports.take()},{node.url}"  # the first port is closed
    command = Command(tmp_path / "home", CONFIG_CENTER_SERVER=servers, CONFIG_CENTER_TOKEN=admin.token)
    target = tmp_path / "a"
    arguments = ["agent", "--file", f"{address}={target}"]
    command(*arguments, "--once")
    target.unlink()
    node.stop()
    running = BackgroundCommand(command, *arguments, "--start-timeout", "1ms")
    try:
        running.wait_for(lambda: target.exists() and target.read_text() == "1", "the file comes from the copy")
        running.wait_for_log("no server responds")
        node.start()
        admin.publish(address, b"2")
        running.wait_for(lambda: target.read_text() == "2", "it catches up")
        assert running.end() == 0
    finally:
        running.close()
        ports.close()


def test_agent_uses_the_next_server_if_a_certificate_is_not_trusted(make_node, reader, node, admin, address, tmp_path):
    admin.publish(address, b"1")
    certificate, private_key = CertificateAuthority(tmp_path / "authority").issue("server")
    other = make_node(server_tls_certificate_file=certificate, server_tls_key_file=private_key)
    # The first server is chosen at random.
    command = Command(
        tmp_path / "home",
        CONFIG_CENTER_SERVER=",".join([f"https://127.0.0.1:{other.port}"] * 9 + [node.url]),
        CONFIG_CENTER_TOKEN=reader.variables["CONFIG_CENTER_TOKEN"],
    )
    command("agent", "--once", "--file", f"{address}={tmp_path}/a")
    assert (tmp_path / "a").read_bytes() == b"1"


def test_agent_waits_for_a_server_without_a_copy(start, node, admin, address, tmp_path):
    admin.publish(address, b"1")
    node.signal(signal.SIGSTOP)
    try:
        running = start("agent", "--file", f"{address}={tmp_path}/a", "--start-timeout", "1ms")
        running.wait_for_log("no server responds; files are not updated")
    finally:
        node.signal(signal.SIGCONT)
    running.wait_for(lambda: (tmp_path / "a").exists(), "the file is there")


@pytest.mark.root
def test_a_check_without_room_for_its_file_refuses_nothing(start, admin, address, tmp_path):
    with mounted_disk(tmp_path / "disk", "1m") as disk:
        admin.publish(address, b"a: 1\n")
        text = f"files:\n- {{config: {address}, path: <folder>/a.yaml, check: 'true'}}\n"
        running = start("agent", "--config", settings(tmp_path, text), TMPDIR=str(disk))
        wait_for_state(running, admin, address, "delivered")
        filler = fill_disk(disk, leave=0)
        revision = admin.publish(address, b"a: " + b"x" * 100_000 + b"\n")["revision"]
        running.wait_for_log("No space left on device")
        running.wait_for(lambda: wait_for_state(running, admin, address, "running")["behind"], "it is behind")
        filler.unlink()
        assert not wait_for_state(running, admin, address, "delivered", revision)["behind"]
        running.end()


@pytest.mark.root
def test_agent_keeps_old_files_on_a_full_disk_and_in_a_missing_directory(start, admin, address, tmp_path):
    with mounted_disk(tmp_path / "disk", "1m") as disk:
        admin.publish(address, b"a: 1\n")
        running = start("agent", "--file", f"{address}={disk}/a.yaml", "--file", f"{address}={tmp_path}/later/a.yaml")
        running.wait_for_log("No such file or directory")
        running.wait_for(lambda: (disk / "a.yaml").exists(), "the file is there")
        filler = fill_disk(disk, leave=0)
        long = b"a: " + b"x" * 100_000 + b"\n"
        admin.publish(address, long)
        running.wait_for_log("No space left on device")
        wait_for_state(running, admin, address, "running")  # A refusal would roll the change back.
        assert (disk / "a.yaml").read_bytes() == b"a: 1\n"
        filler.unlink()
        (tmp_path / "later").mkdir()
        running.wait_for(
            lambda: (disk / "a.yaml").read_bytes() == long and (tmp_path / "later/a.yaml").exists(), "it is tried again"
        )
        running.end()


def test_agent_reloads_its_settings_after_a_signal(start, admin, address, tmp_path):
    admin.publish(address, b"a: 1\n")
    text = "files: [{path: <folder>/<name>, config: <key>}]"
    running = start("agent", "--config", settings(tmp_path, text, key=address, name="one"))
    running.wait_for(lambda: (tmp_path / "one").exists(), "the first file is there")
    settings(tmp_path, "files: [{pth: a}]")
    running.process.send_signal(signal.SIGHUP)
    running.wait_for_log("cannot use the new settings; keeping the old ones")
    settings(tmp_path, text, key=address, name="two")
    running.process.send_signal(signal.SIGHUP)
    running.wait_for(lambda: (tmp_path / "two").exists(), "the second file is there")
    assert running.end() == 0


def test_agent_keeps_its_settings_if_it_may_not_read_a_new_config(start, admin, address, tmp_path):
    admin.publish(address, b"a: 1\n")
    one, two = "{path: <folder>/one, config: <key>}", "{path: <folder>/two, config: dev/another/default/a}"
    running = start("agent", "--config", settings(tmp_path, f"files: [{one}]", key=address))
    running.wait_for(lambda: (tmp_path / "one").exists(), "the first file is there")
    settings(tmp_path, f"files: [{one}, {two}]", key=address)
    running.process.send_signal(signal.SIGHUP)
    running.wait_for_log("cannot use the new settings; keeping the old ones")
    admin.publish(address, b"a: 2\n")
    running.wait_for(lambda: (tmp_path / "one").read_text() == "a: 2\n", "the first file is still updated")
    assert running.end() == 0


def test_agent_repeats_a_failed_command_also_with_other_settings(start, admin, address, tmp_path):
    admin.publish(address, b"a: 1\n")
    admin.publish(f"{address}.txt", b"1")
    one = '{path: <folder>/one, config: <key>, command: "cat <folder>/ready && touch <folder>/told"}'
    running = start("agent", "--config", settings(tmp_path, f"files: [{one}]", key=address))
    running.wait_for_log("command failed")
    settings(tmp_path, f"files: [{one}, {{path: <folder>/two, config: <key>.txt}}]", key=address)
    running.process.send_signal(signal.SIGHUP)
    running.wait_for(lambda: (tmp_path / "two").exists(), "the new settings are used")
    (tmp_path / "ready").write_text("")
    running.wait_for(lambda: (tmp_path / "told").exists(), "the command is run, though the file has not changed")


# --- agent as a sidecar ---


@pytest.mark.root
def test_new_file_gets_the_group_of_a_set_group_id_directory(reader, admin, address, tmp_path):
    admin.publish(address, b"password: 1\n", secret="true")
    shared = tmp_path / "shared"
    shared.mkdir()
    os.chown(shared, -1, 2000)
    shared.chmod(0o2775)
    reader("agent", "--once", "--file", f"{address}={shared}/a", "--mode", "0640")
    assert ((shared / "a").stat().st_gid, (shared / "a").stat().st_mode & 0o7777) == (2000, 0o640)
    assert has_reason(
        reader("agent", "--file", f"{address}={shared}/a", "--mode", "rw", expect=2).stderr, "agent_setting_not_mode"
    )


def test_agent_is_ready_when_all_files_are_written(reader, start, admin, address, tmp_path):
    ready, notified = tmp_path / "ready", tmp_path / "notified"
    agent = start(
        "agent", "--file", f"{address}={tmp_path}/a", "--ready-file", ready, "--command", f"echo >> {notified}"
    )
    agent.wait_for_error("agent_config_not_found")
    assert "not ready" in reader("agent", "--is-ready", ready, expect=1).stderr
    admin.publish(address, b"a: 1\n")
    agent.wait_for(ready.exists, "the ready file")
    reader("agent", "--is-ready", ready)
    assert (tmp_path / "a").read_text() == "a: 1\n" and not notified.exists()
    # The application runs now. So a change that the agent finds at its next start is notified.
    agent.end()
    admin.publish(address, b"a: 2\n")
    agent.start()
    agent.wait_for(notified.exists, "the command")


def test_agent_is_ready_with_the_last_copy(reader, offline_cli, admin, address, tmp_path):
    admin.publish(address, b"a: 1\n")
    reader("agent", "--once", "--file", f"{address}={tmp_path}/a")
    offline_cli(
        "agent",
        "--once",
        "--file",
        f"{address}={tmp_path}/b",
        "--ready-file",
        tmp_path / "ready",
        "--start-timeout=1ms",
    )
    assert (tmp_path / "ready").exists() and (tmp_path / "b").read_text() == "a: 1\n"


def test_agent_signals_a_process_by_name_and_not_its_workers(reader, admin, address, tmp_path):
    name = f"a) program with a long name {os.getpid()}"
    write = ["agent", "--once", "--file", f"{address}={tmp_path}/a", "--signal", "HUP", "--process", name]
    admin.publish(address, b"a: 1\n")
    assert has_reason(reader(*write).stderr, "agent_process_not_found")
    # The main process blocks the signal, to wait for it. It would end the worker.
    script = """
import os, signal, sys
if (worker := os.fork()) == 0:
    sys.stdin.read()
    sys.exit(0)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGHUP])
print(flush=True)
signal.sigwait([signal.SIGHUP])
print(os.waitpid(worker, 0)[1])
"""
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with subprocess.Popen([f"/bin/{name}", "-c", script], executable="/usr/bin/python3", **pipes) as program:
        try:
            program.stdout.readline()
            admin.publish(address, b"a: 2\n")
            reader(*write)
            assert program.communicate(timeout=60 * TIMEOUT_FACTOR)[0] == "0\n"
        finally:
            program.kill()


@pytest.mark.parametrize("by", ["process", "pid_file"])
def test_agent_refuses_a_content_whose_signal_ends_the_program(start, admin, address, tmp_path, by):
    name = f"program-{by}-{os.getpid()}"
    receiver = name if by == "process" else tmp_path / "pid"
    text = (
        f"{{ready_file: <folder>/ready, files: [{{path: <folder>/a, config: <key>, signal: USR1, {by}: {receiver}}}]}}"
    )
    admin.publish(address, b"a: 1\n")
    agent = start("agent", "--config", settings(tmp_path, text, key=address))
    agent.wait_for((tmp_path / "ready").exists, "the ready file")
    with subprocess.Popen([name, "-c", "read line"], executable="/bin/sh", stdin=subprocess.PIPE) as program:
        (tmp_path / "pid").write_text(str(program.pid))
        admin.publish(address, b"a: 2\n")
        assert program.wait(60 * TIMEOUT_FACTOR) == -signal.SIGUSR1
    assert "ended after the signal" in wait_for_state(agent, admin, address, "refused")["refusal"]["reason"]
    agent.wait_for(lambda: (tmp_path / "a").read_text() == "a: 1\n", "the last good content is back")


@pytest.mark.parametrize("action", ["url: 'http://127.0.0.1:<port>/'", "signal: HUP, pid_file: <folder>/none"])
def test_agent_does_not_refuse_at_once_if_it_cannot_reach_the_program(start, admin, address, tmp_path, action):
    other = address.replace("application", "other")
    for config_address in (address, other):
        admin.publish(config_address, b"a: 1\n")
    # The results of both commands are reported together.
    text = (
        f"files: [{{path: <folder>/a, config: <key>, {action}}}, {{path: <folder>/b, config: <other>, command: ':'}}]"
    )
    agent = start("agent", "--config", settings(tmp_path, text, key=address, other=other, port=free_port()))
    wait_for_state(agent, admin, other, "delivered")
    assert wait_for_state(agent, admin, address, "running").get("refusal") is None and "command failed" in agent.log()


def test_agent_repeats_a_request_until_it_succeeds(start, admin, address, tmp_path):
    received = []

    class Application(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            received.append((self.path, self.headers["Authorization"], (tmp_path / "a").read_text()))
            self.send_response(503 if len(received) == 1 else 204)
            self.end_headers()

    admin.publish(address, b"a: 1\n")
    with http.server.HTTPServer(("127.0.0.1", 0), Application) as server:
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}/reload?token=hidden"
        agent = start("agent", "--file", f"{address}={tmp_path}/a", "--url", url)
        wait_for_state(agent, admin, address, "applied")
        server.shutdown()
    assert received == [("/reload?token=hidden", None, "a: 1\n")] * 2
    assert "status 503" in agent.log() and "hidden" not in agent.log()


def test_empty_variables_do_not_replace_the_settings_file(make_node, tmp_path, address):
    node, authority = make_node(), CertificateAuthority(tmp_path / "authority")
    admin = log_in(node)
    admin.publish(address, b"a: 1\n")
    (tmp_path / "token").write_text(admin.token)
    certificate, private_key = authority.issue("node")
    node.stop()
    node.settings |= {
        "server_port": free_port(),
        "server_tls_certificate_file": certificate,
        "server_tls_key_file": private_key,
        "server_tls_client_ca_file": authority.certificate,
    }
    node.start(wait=False)  # its probe has no client certificate
    settings = {
        "servers": [f"https://127.0.0.1:{node.settings['server_port']}"],
        "token_file": tmp_path / "token",
        "ca_file": authority.certificate,
        "cert_file": certificate,
        "cert_key_file": private_key,
        "copies": tmp_path / "copies",
        "start_timeout": f"{30 * TIMEOUT_FACTOR}s",
        "files": [{"path": tmp_path / "written", "config": address}],
    }
    (tmp_path / "agent.yaml").write_text(json.dumps(settings, default=str))
    names = ("SERVER", "TOKEN", "TOKEN_FILE", "CA_FILE", "CERT_FILE", "CERT_KEY_FILE", "COPIES")
    command = Command(tmp_path / "home", **{f"CONFIG_CENTER_{name}": "" for name in names})
    command("agent", "--config", tmp_path / "agent.yaml", "--once")
    assert (tmp_path / "written").read_text() == "a: 1\n" and len(list((tmp_path / "copies").iterdir())) == 1
