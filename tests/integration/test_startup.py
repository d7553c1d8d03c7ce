"""Starting a node: the first start and its password, addresses, limits; logs, signals and systemd."""

import json
import os
import pathlib
import pty
import re
import signal
import socket
import subprocess
import sys

import pytest

from harness.client import Client, log_in
from harness.command import Command
from harness.machine import needs_ipv6, needs_namespaces, with_private_network
from harness.node import BINARY, TIMEOUT_FACTOR, StartError, environment, free_port, wait_until


@needs_namespaces
def test_serve_works_without_settings(tmp_path):
    """In its own directory and on the default ports, in a separate network."""
    script = (
        "import subprocess, sys, time, urllib.request\n"
        f"server = subprocess.Popen([{BINARY!r}, 'serve'])\n"
        "for _ in range(3000):\n"
        "    time.sleep(0.02)\n"
        "    try:\n"
        "        print(urllib.request.urlopen('http://127.0.0.1:8848/readyz').status)\n"
        "        print(urllib.request.urlopen('http://127.0.0.1:8849/metrics').status)\n"
        "        break\n"
        "    except OSError:\n"
        "        pass\n"
        "server.terminate()\n"
        "sys.exit(server.wait())\n"
    )
    result = subprocess.run(
        with_private_network(sys.executable, "-c", script),
        cwd=tmp_path,
        env=environment(tmp_path),
        capture_output=True,
        text=True,
        timeout=90 * TIMEOUT_FACTOR,
    )
    assert result.returncode == 0, result.stderr
    assert result.stdout.count("200") >= 2
    assert (tmp_path / "config-center-data").is_dir()


def read_initial_password(node):
    """Without a terminal, the welcome text names the password file, and no log contains the password."""
    reported = re.findall(r"password +in the file (\S+)", node.output())
    if not reported:
        return None
    assert re.search(r"serves (\S+), console \1/console/\n", node.output())
    password = pathlib.Path(reported[0]).read_text().strip()
    assert password not in node.output() + node.log()
    return password


@pytest.mark.parametrize(
    "description,setting,other",
    [
        ("server_port", "server.port", "prometheus_port"),
        ("monitoring_prometheus_port", "monitoring.prometheus_port", "server.port"),
    ],
)
def test_first_start_names_the_setting_of_a_port_in_use_and_the_next_shows_the_password(
    make_node, description, setting, other
):
    node = make_node(start=False, admin_password=None)
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        taken.listen()
        node.settings[description] = taken.getsockname()[1]
        with pytest.raises(StartError) as failed:
            node.start()
    assert failed.value.status == 1
    assert setting in failed.value.output and other not in failed.value.output
    assert read_initial_password(node) is None
    node.settings[description] = 0
    node.start()
    log_in(node, password=read_initial_password(node))
    greeted = node.output()
    node.restart()
    assert node.output() == greeted, "it greets once"


def test_first_start_with_invalid_tls_files_creates_nothing(make_node, tmp_path):
    node = make_node(
        start=False,
        admin_password=None,
        server_tls_certificate_file=tmp_path / "no",
        server_tls_key_file=tmp_path / "no",
    )
    with pytest.raises(StartError):
        node.start()
    node.settings.update(server_tls_certificate_file="", server_tls_key_file="")
    node.start()
    log_in(node, password=read_initial_password(node))


def test_next_start_prints_a_welcome_that_could_not_be_written(make_node):
    node = make_node(start=False, admin_password=None)
    real, node.output_file = node.output_file, pathlib.Path("/dev/full")
    node.start()
    node.stop()
    node.output_file = real
    node.start()
    log_in(node, password=read_initial_password(node))


def test_address_of_another_machine_is_reported_as_server_host(make_node):
    with pytest.raises(StartError) as failed:
        make_node(server_host="192.0.2.1")
    assert "server.host" in failed.value.output and "server.port" not in failed.value.output


@needs_ipv6
def test_welcome_shows_an_ipv6_address_in_brackets(make_node):
    node = make_node(start=False, server_host="::1", admin_password=None)
    node.start(wait=False)
    wait_until(lambda: "http://[::1]:" in node.output(), "it greets")
    url = re.search(r"--server (\S+) ", node.output())[1]
    node_cli = Command(node.directory / "home", CONFIG_CENTER_SERVER=url)
    node_cli("login", "--username", "admin", "--password-file", node.data / "admin-password")


def test_idle_connections_leave_files_for_changes(make_node):
    """Users and configs can be changed while clients use all connections, and the log contains the maximum number."""
    node = make_node(start=False)
    node.start(wrapper=["bash", "-c", 'ulimit -n 256 && exec "$@"', "bash"])
    admin = log_in(node)
    (reported,) = [r for r in node.records() if "limit of open files" in r["message"]]
    assert (reported["connections"], reported["open_files"], reported["level"]) == (128, 256, "info")
    admin.close()  # the node would close this connection for a newer one, perhaps just when it is used again
    idle = [socket.create_connection(("127.0.0.1", port)) for port in [node.port] * 256 + [node.metrics_port] * 60]
    wait_until(lambda: node.metrics()["config_center_http_connections"] >= 120, "the node is full")
    for number in range(10):
        admin.put(f"/v1/users/user-{number}", {"password": "a long enough password"}, expect=201)
        admin.publish("dev/shop/default/a", str(number))
    for connection in idle:
        connection.close()
    wait_until(lambda: node.probe("/readyz") == 200, "there is room again")


def test_warns_if_the_limit_of_open_files_is_below_the_configured_connections(make_node):
    node = make_node(start=False, server_max_connections=1000, server_workers=10)
    node.start(wrapper=["bash", "-c", 'ulimit -n 1024 && exec "$@"', "bash"])
    (reported,) = [r for r in node.records() if "limit of open files" in r["message"]]
    assert (reported["connections"], reported["max_connections"], reported["level"]) == (
        1024 - 240 - 10 * 8,
        1000,
        "warn",
    )


def test_last_output_of_a_failed_start_is_a_log_line(make_node):
    node = make_node(start=False, server_host="192.0.2.1")
    with pytest.raises(StartError):
        node.start()
    lines = node.log().splitlines()
    assert all(line.startswith("{") for line in lines)
    assert "192.0.2.1" in json.loads(lines[-1])["reason"]
    text = make_node(start=False, server_host="192.0.2.1", log_format="text")
    with pytest.raises(StartError):
        text.start()
    assert text.log().splitlines()[-1].startswith("config-center serve: cannot listen")


def test_second_node_is_rejected_before_it_changes_the_directory(make_node):
    """It must not complete, migrate or repair files of the running node."""
    node = make_node()
    admin = log_in(node)
    admin.publish("dev/shop/default/a.yaml", b"a: 1\n")
    left = [node.data / "state.db.incoming", node.data / "state.db.restored"]
    for path in left:  # as a crash in the middle of a restore leaves them
        path.write_bytes((node.data / "state.db").read_bytes())

    def files():  # files in the directory, except those that the running node prepares for its log, and its audit journal
        paths = (path for path in node.data.rglob("*") if not path.name.startswith("open-"))
        return {path: path.stat().st_ino for path in paths if not path.is_relative_to(node.data / "audit")}

    before = files()
    second = make_node(start=False, name="second", variables={"DATA_DIR": str(node.data)})
    with pytest.raises(StartError) as failed:
        second.start()
    assert failed.value.status == 1
    assert str(node.data) in failed.value.output and str(node.process.pid) in failed.value.output
    assert files() == before
    assert [r["release"] for r in admin.get("/v1/releases/dev/shop/default/a.yaml", expect=200).json()["items"]] == [1]
    for path in left:
        path.unlink()


def test_sighup_changes_the_log_level(make_node, tmp_path):
    path = tmp_path / "settings.yaml"
    path.write_text("log:\n  level: info\n")
    node = make_node(flags=["--config", str(path)])
    client = Client(node)
    client.get("/livez", expect=200)
    assert not any(r["level"] == "debug" for r in node.records())
    path.write_text("log:\n  level: debug\n")
    node.signal(signal.SIGHUP)

    def debugs():
        client.get("/livez", expect=200)
        return any(r["level"] == "debug" for r in node.records())

    wait_until(debugs, "debug lines are logged")
    path.write_text("log:\n  level: nonsense\n")
    node.signal(signal.SIGHUP)
    wait_until(lambda: any(r["level"] == "error" for r in node.records()), "the log has the error")
    client.get("/livez", expect=200)


def test_logs_are_json_except_on_a_terminal_or_by_setting(make_node):
    node = make_node()
    lines = [line for line in node.log().splitlines() if line]
    assert lines and all(line.startswith("{") for line in lines)
    for record in node.records():
        assert {"time", "level", "module", "message"} <= set(record)
    port = free_port()
    text = make_node(start=False, server_port=port, log_format="text")
    text.start(wait=False)
    text.port = port
    wait_until(lambda: text.probe("/readyz") == 200, "it serves")
    assert not text.records() and " info " in text.log()


def test_logs_are_text_on_a_terminal(tmp_path):
    master, slave = pty.openpty()
    variables = {
        "DATA_DIR": str(tmp_path / "data"),
        "CONFIG_CENTER_SERVER_PORT": "0",
        "CONFIG_CENTER_MONITORING_PROMETHEUS_PORT": "0",
    }
    process = subprocess.Popen(
        [BINARY, "serve"], stdin=slave, stdout=slave, stderr=slave, env=environment(tmp_path, **variables)
    )
    os.close(slave)
    seen = b""
    while b"serving" not in seen or b"serves http" not in seen:
        seen += os.read(master, 4096)
    process.terminate()
    try:
        while os.read(master, 4096):
            pass
    except OSError:
        pass  # the end of a terminal
    assert process.wait(30 * TIMEOUT_FACTOR) == 0
    assert b'{"time"' not in seen
    [displayed] = re.findall(rb"password +(\S+) +\(shown once", seen)
    assert displayed == (tmp_path / "data" / "admin-password").read_bytes().strip(), (
        "the first password is printed on a terminal"
    )
    os.close(master)


@pytest.mark.parametrize("abstract", [False, True])
def test_notifies_systemd_of_start_and_stop(make_node, tmp_path, abstract):
    name = f"\0config-center-test-{os.getpid()}" if abstract else str(tmp_path / "notify")
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notified:
        notified.bind(name)
        notified.settimeout(60 * TIMEOUT_FACTOR)
        node = make_node(start=False, variables={"NOTIFY_SOCKET": name.replace("\0", "@")})
        node.start(wait=False)
        assert b"READY=1" in notified.recv(4096)
        node.wait_ready()
        node.signal(signal.SIGTERM)
        assert b"STOPPING=1" in notified.recv(4096)
        assert node.wait_for_exit() == 0
