"""The command line on a terminal, and its behaviour when output, files or server cause errors."""

import contextlib
import http.server
import os
import re
import select
import signal
import socket
import stat
import subprocess
import sys
import textwrap
import threading
import time

import pytest

from harness.certificates import CertificateAuthority
from harness.client import config_path
from harness.command import Command
from harness.faulty_proxy import FaultyProxy
from harness.node import ADMIN_PASSWORD, BINARY, TIMEOUT_FACTOR, wait_until
from harness.terminal import Terminal, run_on_terminal

pytestmark = pytest.mark.ci


@pytest.fixture
def cli(command, admin):
    command.variables["CONFIG_CENTER_TOKEN"] = admin.token
    return command


# --- output that cannot be written ---


@pytest.mark.parametrize(
    "arguments",
    [
        ("get", "KEY"),
        ("list", "-o", "json"),
        ("list",),
        ("export", "dev/APP", "-"),
        ("audit", "--export", "-"),
        ("diff", "KEY", "1..2"),
        ("get", "KEY", "--output-file", "-"),
        ("watch", "KEY", "--initial"),
        ("publish", "KEY", "--file", "-", "--dry-run"),
        ("node", "settings", "reference"),
        ("node", "settings", "show"),
        ("completion", "bash"),
        ("--help",),
        ("get", "--help"),
        ("--version",),
        ("help", "options"),
    ],
    ids=" ".join,
)
def test_failed_output_is_an_error(cli, admin, address, app, arguments):
    admin.publish(address, b"a: 1\n")
    admin.publish(address, b"a: 2\n")
    words = [word.replace("KEY", address).replace("APP", app) for word in arguments]

    def run(**kwargs):
        return subprocess.run(
            [BINARY, *words],
            env=cli.environment(),
            stderr=subprocess.PIPE,
            input=b"a: 3\n",
            timeout=60 * TIMEOUT_FACTOR,
            **kwargs,
        )

    with open("/dev/full", "wb") as full:
        result = run(stdout=full)
    assert result.returncode == 1 and b"standard output: No space left on device" in result.stderr
    result = run(preexec_fn=lambda: os.close(1))
    assert result.returncode == 1 and b"standard output" in result.stderr
    reading, writing = os.pipe()
    os.close(reading)
    result = run(stdout=writing, restore_signals=False)  # SIGPIPE ignored, as some parents leave it
    os.close(writing)
    assert result.returncode == 1 and result.stderr == b"", "who has stopped reading knows it"


# --- output files ---


def test_output_file_keeps_its_type(cli, admin, address, tmp_path):
    admin.publish(address, b"secret: 1\n")
    target, link, private = tmp_path / "target", tmp_path / "link", tmp_path / "private"
    target.write_text("old")
    link.symlink_to(target)
    private.write_text("old")
    private.chmod(0o600)
    for path in (link, private):
        cli("get", address, "--output-file", path)
    assert link.is_symlink() and target.read_text() == "secret: 1\n"
    assert stat.S_IMODE(private.stat().st_mode) == 0o600 and private.read_text() == "secret: 1\n"
    device = os.stat("/dev/null").st_rdev
    cli("get", address, "--output-file", "/dev/null")
    assert stat.S_ISCHR(os.stat("/dev/null").st_mode) and os.stat("/dev/null").st_rdev == device
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    with subprocess.Popen(["cat", pipe], stdout=subprocess.PIPE) as reader:
        cli("get", address, "--output-file", pipe)
        assert reader.communicate(timeout=60 * TIMEOUT_FACTOR)[0] == b"secret: 1\n"
    assert stat.S_ISFIFO(pipe.stat().st_mode)
    assert cli("get", address, "--output-file", "-").stdout == "secret: 1\n"
    assert not (cli.home / "-").exists()


def test_new_files_follow_the_umask(cli, admin, address, app, tmp_path):
    admin.publish(address, b"secret: 1\n")
    script = (
        f"umask 077; '{BINARY}' export dev/{app} {tmp_path}/out && '{BINARY}' export dev/{app} {tmp_path}/out.zip && "
        f"'{BINARY}' get {address} --output-file {tmp_path}/a && '{BINARY}' audit --export {tmp_path}/audit"
    )
    subprocess.run(["sh", "-c", script], env=cli.environment(), check=True, timeout=60 * TIMEOUT_FACTOR)
    created = [
        tmp_path / name for name in ("out", "out/default", "out/default/application.yaml", "out.zip", "a", "audit")
    ]
    assert {path.name: oct(path.stat().st_mode & 0o077) for path in created} == {path.name: "0o0" for path in created}


def test_get_into_a_file_reports_it_as_json(cli, admin, address, tmp_path):
    admin.publish(address, b"a: 1\n")
    body = cli.json("get", address, "--output-file", tmp_path / "out")
    assert body["to"] == str(tmp_path / "out") and body["release"] == 1 and "content" not in body
    assert (tmp_path / "out").read_text() == "a: 1\n"
    assert cli.json("get", address, "--if-none-match", body["revision"]) == {"address": address, "changed": False}


# --- untrusted text ---

HOSTILE = "evil \x1b[31mred\x1b[0m\nFAKE line\r\a \u202e"


def test_tables_contain_no_control_characters(cli, admin, address, app):
    admin.publish(address, b"a: 1\n", comment=HOSTILE)
    admin.put(f"/v1/applications/{app}", {"description": HOSTILE}, expect=200)
    for arguments in (
        ("list", f"dev/{app}"),
        ("history", address),
        ("app", "list"),
        ("app", "show", app),
        ("list", "-o", "json"),
        ("history", address, "-o", "yaml"),
    ):
        output = cli(*arguments).stdout
        assert not set(output) & set("\x1b\r\a\u202e"), arguments
    assert len(cli("list", f"dev/{app}").stdout.splitlines()) == 2
    assert cli.json("history", address)[0]["comment"] == HOSTILE, "a program gets what was written"


@pytest.mark.parametrize(
    "path,body",
    [
        ("/v1/applications/APP", {"team": "a\x1b"}),
        ("/v1/users/APP", {"display_name": "\x1b[2J", "password": "a long enough password"}),
    ],
)
def test_names_of_users_cannot_contain_control_characters(admin, app, path, body):
    admin.put(path.replace("APP", app), body, expect=400)


def test_diff_on_a_terminal_shows_control_characters(cli, admin, address):
    address = address.replace(".yaml", ".txt")
    admin.publish(address, b"a\n")
    admin.publish(address, b"a\n\x1b[1A\x1b[2K\rhidden\n")
    for arguments in (("diff", address, "1..2"), ("get", address)):
        terminal = Terminal(cli, *arguments)
        terminal.read_until(lambda displayed: "hidden" in displayed)
        assert terminal.end() == 0
        assert "\\x1b[1A\\x1b[2K\\rhidden" in terminal.output
    assert "\x1b[1A\x1b[2K\rhidden" in cli("diff", address, "1..2", binary=True).stdout.decode(), (
        "a program gets what was written"
    )


@pytest.mark.parametrize("mode", ["\x03", signal.SIGTERM, signal.SIGHUP, "\x1c"], ids=["^C", "TERM", "HUP", "^\\"])
def test_password_prompt_always_restores_the_echo(command, mode):
    terminal = Terminal(command, "login", "--username", "admin")
    terminal.read_until(lambda displayed: "assword" in displayed)
    assert not terminal.echoes()
    if isinstance(mode, str):
        terminal.type(mode)
    else:
        terminal.process.send_signal(mode)
    wait_until(lambda: terminal.process.poll() is not None, "it ends")
    assert terminal.echoes()
    assert terminal.end() == -{"\x03": signal.SIGINT, "\x1c": signal.SIGQUIT}.get(mode, mode)


def test_password_prompt_asks_again_after_a_stop(command, tmp_path):
    """^Z, and fg: this test acts as the shell of the job."""
    leader = tmp_path / "leader.py"
    leader.write_text(
        textwrap.dedent("""\
        import os, signal, sys, termios
        signal.signal(signal.SIGTTOU, signal.SIG_IGN)
        child = os.fork()
        if child == 0:
            os.setpgid(0, 0)
            os.tcsetpgrp(0, os.getpid())
            signal.signal(signal.SIGTTOU, signal.SIG_DFL)
            os.execv(sys.argv[1], sys.argv[1:])
        _, status = os.waitpid(child, os.WUNTRACED)
        assert os.WIFSTOPPED(status), status
        print("stopped", "echo on" if termios.tcgetattr(0)[3] & termios.ECHO else "echo off", flush=True)
        os.kill(child, signal.SIGCONT)
        _, status = os.waitpid(child, 0)
        sys.exit(os.waitstatus_to_exitcode(status))
        """)
    )
    terminal = Terminal(command, "login", "--username", "admin", leader=(sys.executable, leader))
    terminal.read_until(lambda displayed: "assword" in displayed)
    terminal.type("\x1a")
    terminal.read_until(
        lambda displayed: "stopped echo on" in displayed and "assword" in displayed.partition("stopped echo on")[2]
    )
    assert not terminal.echoes()
    terminal.type(ADMIN_PASSWORD + "\n")
    assert terminal.end() == 0
    assert ADMIN_PASSWORD not in terminal.output


@pytest.mark.parametrize("response,status", [("Yes", 0), ("Y", 0), ("no", 1), ("", 1)])
def test_accepts_every_spelling_of_yes(cli, admin, address, response, status):
    admin.publish(address, b"a: 1\n")
    terminal = Terminal(cli, "delete", address)
    terminal.read_until(lambda displayed: "[y/N]" in displayed)
    terminal.type(response + "\n")
    assert terminal.end() == status


# --- a server of another product ---


@contextlib.contextmanager
def stub_server(body, content_type="application/json"):
    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def respond(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            self.send_response(200)
            self.send_header("Content-Type", content_type)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_PUT = do_POST = do_DELETE = respond

        def log_message(self, *arguments):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
            thread.join()


@pytest.mark.parametrize(
    "body",
    [b"{}", b"[1]", b"3", b'{"items": 1}', b'{"items": [1]}', b"<html></html>", b'{"published": {}, "changes": 1}'],
)
def test_reports_an_unexpected_response_as_an_error(tmp_path, body):
    (tmp_path / "folder").mkdir()
    (tmp_path / "folder" / "a.txt").write_text("x")
    with stub_server(body) as url:
        node_cli = Command(tmp_path / "home", None, CONFIG_CENTER_SERVER=url, CONFIG_CENTER_TOKEN="x")
        address = "dev/shop/default/a"
        for arguments in (
            ("user", "roles"),
            ("apply", tmp_path / "folder", "--to", "dev/shop/default"),
            ("watch", address, "--initial", "--once"),
            ("watch", address, "--once", "--timeout", "1s"),
            ("cluster", "status"),
            ("key", "list"),
            ("user", "list"),
            ("list",),
            ("history", address),
            ("env", "list"),
            ("app", "cluster", "list"),
            ("audit",),
            ("audit", "--export", "-"),
            ("user", "revoke", "a", "viewer", "--dry-run"),
            ("key", "create", "shop", "--environment", "dev"),
            ("publish", address, "--file", "-"),
            ("export", "dev", tmp_path / "out"),
            ("user", "whoami"),
            ("diff", address),
            ("draft", "list"),
        ):
            result = subprocess.run(
                [BINARY, *map(str, arguments)],
                env=node_cli.environment(),
                capture_output=True,
                text=True,
                input="x",
                timeout=60 * TIMEOUT_FACTOR,
            )
            assert result.returncode == 0 or (result.returncode == 1 and result.stderr), (arguments, result.stderr)
            assert "terminate" not in result.stderr, (arguments, result.stderr)
        node_cli("login", "-u", "x", "--password-stdin", input="x", expect=1)
        assert not (node_cli.home / ".config").exists()


def test_does_not_take_another_json_object_for_an_empty_response(tmp_path):
    file = tmp_path / "application.properties"
    file.write_text("a=1\n")
    with stub_server(b'{"status": "ok"}') as url:
        node_cli = Command(tmp_path / "home", None, CONFIG_CENTER_SERVER=url, CONFIG_CENTER_TOKEN="x")
        node_cli("get", "dev/shop", "--merged", "--output-file", file, expect=1)
        node_cli("watch", "dev/shop/default/a", expect=1)
        node_cli("cluster", "archive", "verify", expect=1)
    assert file.read_text() == "a=1\n"


def test_interrupted_audit_export_fails_and_keeps_the_old_file(tmp_path):
    body = b'{"id":1}\n{"id":2}\n{"error":{"code":"unavailable","message":"the disk is gone"}}\n'
    (tmp_path / "audit").write_text("old")
    with stub_server(body, "application/x-ndjson") as url:
        node_cli = Command(tmp_path / "home", None, CONFIG_CENTER_SERVER=url)
        result = node_cli("audit", "--export", tmp_path / "audit", expect=1)
        assert "the disk is gone" in result.stderr and "2 audit records" in result.stderr
        assert (tmp_path / "audit").read_text() == "old"
        node_cli("audit", "--export", "-", expect=1)


# --- TLS ---


@pytest.fixture(scope="module")
def certificates(tmp_path_factory):
    """ca.pem, and server and client certificates that it signed, as files."""
    directory = tmp_path_factory.mktemp("certificates")
    authority = CertificateAuthority(directory)
    for name in ("server", "client"):
        authority.issue(name)
    return directory


def start_tls_node(make_node, certificates):
    return make_node(
        server_tls_certificate_file=certificates / "server.pem",
        server_tls_key_file=certificates / "server.key",
    )


def test_login_stores_the_tls_files(make_node, certificates, tmp_path):
    node = start_tls_node(make_node, certificates)
    node_cli = Command(tmp_path / "home", node)
    rejected = node_cli("login", "-u", "admin", "--password-stdin", input=ADMIN_PASSWORD, expect=1)
    assert "--ca-file" in rejected.stderr
    node_cli(
        "login",
        "-u",
        "admin",
        "--password-stdin",
        "--ca-file",
        os.path.relpath(certificates / "ca.pem", node_cli.home),
        input=ADMIN_PASSWORD,
    )
    assert node_cli.json("user", "whoami", cwd=tmp_path)["name"] == "admin"
    by_variable = Command(tmp_path / "other", node, CONFIG_CENTER_CA_FILE=str(certificates / "ca.pem"))
    assert "log in" in by_variable("user", "whoami", expect=1).stderr.lower()
    untrusting = Command(tmp_path / "third", node)
    assert "--ca-file" in untrusting("watch", "dev/shop", expect=1).stderr, "it does not try for ever"


def log_in(command, servers, certificates):
    options = ("--server", ",".join(servers), "--ca-file", certificates / "ca.pem")
    command("login", "-u", "admin", "--password-stdin", *options, input=ADMIN_PASSWORD)


def test_stored_tls_files_apply_to_all_servers_of_the_login(make_node, certificates, tmp_path):
    node, command = start_tls_node(make_node, certificates), Command(tmp_path / "home")
    with contextlib.closing(FaultyProxy(node.port)) as first:
        log_in(command, [f"https://127.0.0.1:{first.port}", node.url], certificates)
    assert command.json("user", "whoami")["name"] == "admin"


@pytest.mark.parametrize(
    "words", [("login", "-u", "admin", "--password-stdin"), ("user", "whoami"), ("user", "logout")]
)
def test_login_is_not_sent_to_a_list_that_mixes_https_and_http(make_node, certificates, tmp_path, words):
    node, command = start_tls_node(make_node, certificates), Command(tmp_path / "home")
    log_in(command, [node.url], certificates)
    with socket.create_server(("127.0.0.1", 0)) as plain:
        servers = f"http://127.0.0.1:{plain.getsockname()[1]},{node.url}"
        assert "mixes https and http" in command(*words, "--server", servers, input=ADMIN_PASSWORD, expect=2).stderr
        assert select.select([plain], [], [], 0)[0] == [], "nobody has connected"
    assert command.json("user", "whoami")["name"] == "admin"


def test_sends_a_client_certificate(make_node, certificates, tmp_path):
    node = make_node(
        start=False,
        server_tls_certificate_file=certificates / "server.pem",
        server_tls_key_file=certificates / "server.key",
        server_tls_client_ca_file=certificates / "ca.pem",
    )
    node.start(wait=False)
    wait_until(lambda: any(r["message"] == "serving" for r in node.records()), "it serves")
    port = next(r for r in node.records() if r["message"] == "serving")["address"].rsplit(":", 1)[1]
    node_cli = Command(
        tmp_path / "home",
        None,
        CONFIG_CENTER_SERVER=f"https://127.0.0.1:{port}",
        CONFIG_CENTER_CA_FILE=str(certificates / "ca.pem"),
    )
    assert "--cert-file" in node_cli("login", "-u", "admin", "--password-stdin", input=ADMIN_PASSWORD, expect=1).stderr
    node_cli(
        "login",
        "-u",
        "admin",
        "--password-stdin",
        "--cert-file",
        certificates / "client.pem",
        "--cert-key-file",
        certificates / "client.key",
        input=ADMIN_PASSWORD,
    )
    assert node_cli.json("user", "whoami")["name"] == "admin"
    other_key = ["--cert-key-file", certificates / "server.key"]
    assert node_cli("__complete", "user", "show", "adm").stdout.split() == ["admin"]
    assert node_cli("__complete", *other_key, "user", "show", "adm").stdout == "", "the typed key is used"
    assert node_cli(
        "get",
        "dev/a/b/c",
        "--cert-file",
        certificates / "client.pem",
        "--cert-key-file",
        certificates / "server.key",
        expect=2,
    ).stderr


# --- confirmations and tables ---

SHANGHAI_TIME = r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\+08:00"


def test_times_outside_tables_have_the_same_form(cli):
    cli.variables["TZ"] = "Asia/Shanghai"
    for words in (("user", "whoami"), ("backup", "schedule")):
        _, displayed = run_on_terminal(cli, *words, prompt="never", reply="")
        assert re.search(SHANGHAI_TIME, displayed), displayed


def test_tables_fit_the_terminal_and_have_local_times(cli, admin, address):
    admin.publish(address, b"a: 1\n")
    cli.variables["TZ"] = "Asia/Shanghai"
    status, displayed = run_on_terminal(cli, "history", address, prompt="never", reply="")
    assert status == 0 and re.search(SHANGHAI_TIME, displayed) and "Z" not in displayed.split("\n", 1)[1]
    assert all(len(line.rstrip()) <= 80 for line in displayed.splitlines())
    assert re.search(r"T\d\d:\d\d:\d\d\.\d{3}Z", cli("history", address).stdout)


@pytest.mark.parametrize("minutes", [-20, 20])
def test_a_shown_time_selects_its_release_when_the_clocks_go_back(cli, admin, app, address, minutes):
    admin.publish(address, b"a: 1\n")
    change = time.gmtime(time.time() + 60 * minutes)
    day = change.tm_yday - 1
    cli.variables["TZ"] = f"WIN0SUM,{(day + 180) % 365},{day}/{change.tm_hour + 1}:{change.tm_min}"
    _, displayed = run_on_terminal(cli, "history", address, prompt="never", reply="")
    [moment] = re.findall(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\+0\d:00", displayed)
    assert "nothing to roll back" in cli("rollback", f"dev/{app}", "--to", moment).stdout


def test_asks_for_a_confirmation(cli, admin, address):
    admin.publish(address, b"a: 1\n")
    status, displayed = run_on_terminal(cli, "delete", address, prompt=address, reply="n\n")
    assert status == 1 and address in displayed
    assert admin.read(address).body == b"a: 1\n"
    status, displayed = run_on_terminal(cli, "delete", address, prompt=address, reply="y\n")
    assert status == 0
    admin.get(config_path(address), expect=404)


def test_typed_password_is_not_shown(command):
    status, displayed = run_on_terminal(
        command, "login", "--username", "admin", prompt="assword", reply=ADMIN_PASSWORD + "\n"
    )
    assert status == 0 and ADMIN_PASSWORD not in displayed
    command("user", "whoami")
