"""config-center deploy playground: its processes run and work together, are restarted after a failure, and stop with it."""

import base64
import contextlib
import hashlib
import json
import os
import pathlib
import re
import signal
import subprocess
import urllib.request

import pytest

from harness.artifacts.playground import ADDRESS
from harness.command import Command
from harness.node import BINARY, environment, wait_until
from harness.packet_capture import PacketCapture
from harness.terminal import Terminal


def test_three_nodes_restart_with_their_data(start_playground, home):
    directory = home / "kept"
    playground = start_playground("--dir", directory)
    assert len(playground.info["nodes"]) == 3
    playground.log_in()
    playground.command("app", "add", "shop")
    playground.publish("a: 1\n")
    playground.kill("node2")
    wait_until(
        lambda: playground.command("get", ADDRESS, server=",".join(playground.info["nodes"])) == "a: 1\n", "it is read"
    )
    playground.stop()
    again = start_playground("--dir", directory)
    assert again.info["nodes"] == playground.info["nodes"]
    assert again.command("get", ADDRESS) == "a: 1\n"
    again.stop(signal.SIGINT)


def test_kill_ends_all_processes_and_removes_temporary_directories(start_playground):
    killed = start_playground("--nodes", 1)
    killed.process.kill()
    wait_until(lambda: not killed.remaining_processes(), "all are gone with it")
    playground = start_playground("--nodes", 1)
    playground.stop()
    assert not os.path.exists(playground.directory)


def test_terminal_shows_a_table_and_ctrl_c_stops(home):
    terminal = Terminal(Command(home), "deploy", "playground", "--nodes", "1", "--dir", home / "kept")
    terminal.read_until(lambda displayed: "Ctrl-C stops it" in displayed)
    assert "COMPONENT" in terminal.output and "administrator   admin" in terminal.output
    terminal.type("\x03")
    assert terminal.end() == 0
    assert "stopped" in terminal.output.rpartition("COMPONENT")[2]


def test_rejects_a_directory_of_another_kind(start_playground, home):
    playground = start_playground("--nodes", 1, "--dir", home / "kept")
    playground.stop()
    result = subprocess.run(
        [BINARY, "deploy", "playground", "--nodes", "3", "--dir", home / "kept"],
        capture_output=True,
        text=True,
        env=environment(home),
    )
    assert result.returncode == 2 and "with other options" in result.stderr


@pytest.mark.root
def test_names_the_package_of_a_missing_program(home):
    empty = home / "empty"
    empty.mkdir()
    hidden = subprocess.run(
        ["unshare", "-m", "sh", "-c", f"mount --bind {empty} /usr/sbin && exec {BINARY} deploy playground --full"],
        capture_output=True,
        text=True,
        env=environment(home),
    )
    assert hidden.returncode == 1 and "haproxy, package haproxy" in hidden.stderr, hidden.stderr


def test_full_installation(start_playground):
    full = start_playground("--full")
    balancer = full.info["load_balancers"][1]
    assert balancer.startswith("https://")
    full.log_in(balancer)
    full.command("app", "add", "shop", server=balancer)
    full.publish("a: 1\n", balancer)
    wait_until(lambda: full.is_replicated(balancer), "it is in the archive and in Redis", 60)

    def failed_health_checks():
        with urllib.request.urlopen(full.info["statistics"][1] + ";csv") as response:
            return len(re.findall(r"^nodes,node\d,.*?,DOWN", response.read().decode(), re.MULTILINE))

    # On a busy machine, the health checks of all nodes can time out together.
    nodes = [full.find_pid(f"node{number}") for number in (1, 2, 3)]
    for pid in nodes:
        os.kill(pid, signal.SIGSTOP)
    wait_until(lambda: failed_health_checks() == 3, "the load balancer counts all nodes as down", 60)
    for pid in nodes:
        os.kill(pid, signal.SIGCONT)
    assert full.command("get", ADDRESS, server=balancer) == "a: 1\n"

    assert [item["package"] for item in full.info["skipped"]] == ["grafana"]  # in no release of Debian

    def targets():
        with urllib.request.urlopen(f"{full.info['prometheus']}/api/v1/targets?state=active") as response:
            return [target["health"] for target in json.load(response)["data"]["activeTargets"]]

    wait_until(lambda: targets() == ["up"] * 16, "Prometheus reaches all", 60)
    for name in ("haproxy2", "redis1", "postgres1", "sentinel1", "prometheus"):
        full.kill(name)
    full.publish("a: 2\n", balancer)
    wait_until(lambda: full.is_replicated(balancer), "it is in the archive and in Redis once more", 120)
    full.stop()
    assert not os.path.exists(full.directory)


def secret_encodings(secret):
    """The secret in plain text and in the encodings that programs use."""
    encoded = {base64.b64encode(b"x" * skip + secret.encode())[4 * (skip + 2) // 3 : -4].decode() for skip in range(3)}
    return {
        secret,
        secret.encode().hex(),
        *encoded,
        *(hashlib.new(kind, secret.encode()).hexdigest() for kind in ("md5", "sha256")),
    }


def find_words(file, words):
    try:
        content = file.read_bytes()
    except FileNotFoundError:  # a temporary file of a program that still runs
        return set()
    return {word for word in words if word.encode() in content}


@pytest.mark.root
def test_secrets_are_not_in_files_logs_databases_or_network_traffic(start_playground, home):
    with PacketCapture() as wire:
        full = start_playground("--full")
        balancer = full.info["load_balancers"][0]

        def use(*arguments, **kwargs):
            return full.command(*arguments, server=balancer, **kwargs)

        full.log_in(balancer)
        use("app", "add", "shop")
        secrets = {
            name: f"{name}-{os.urandom(12).hex()}"
            for name in ("published", "replaced", "drafted", "sealed", "password")
        }
        for content in ("replaced", "published"):
            use("publish", "dev/shop/default/password.txt", "--secret", "--file", "-", input=secrets[content])
        use("draft", "save", "dev/shop/default/password.txt", "--file", "-", input=secrets["drafted"])
        value = use("secret", "encrypt", "dev/shop", input=secrets["sealed"]).strip()
        use("publish", ADDRESS, "--file", "-", input=f"password: {value}\n")
        use("user", "add", "ann", "--password-stdin", input=secrets["password"] + "\n")
        secrets["access key"] = json.loads(use("key", "create", "shop", "--all-environments", "-o", "json"))["key"]
        for node in full.info["nodes"]:  # the load balancer may choose any: each must have the key
            full.log_in(node)
            full.command("get", ADDRESS, "--consistency", "strong", server=node)
        full.log_in(balancer)
        reading = {"CONFIG_CENTER_TOKEN": secrets["access key"]}
        assert use("get", "dev/shop/default/password.txt", variables=reading) == secrets["published"]
        assert secrets["sealed"] in use("get", ADDRESS, variables=reading)
        wait_until(lambda: full.is_replicated(balancer), "it is in the archive and in Redis", 60)
        use("backup", "create", home / "backup.tar.zst", "--unencrypted", "--data-dir", f"{full.directory}/node1/data")
        subprocess.run(["zstd", "-q", "-d", home / "backup.tar.zst"], check=True)
        # Generated secrets are in the directory of the installation, and in the settings files of programs.
        own = {file.read_text().strip() for file in pathlib.Path(full.directory, "secrets").iterdir() if file.is_file()}
        canary = f"canary-{os.urandom(12).hex()}"
        with contextlib.suppress(OSError):  # plain text, which the sniffer must detect
            urllib.request.urlopen(f"{full.info['prometheus']}/{canary}")
        full.process.send_signal(signal.SIGSTOP)  # keeps the files unchanged
        words = {form for secret in secrets.values() for form in secret_encodings(secret)}
        words.remove(
            hashlib.sha256(secrets["access key"].encode()).hexdigest()
        )  # random and long: nodes know keys by it
        files = [file for file in pathlib.Path(full.directory).rglob("*") if file.is_file()] + [home / "backup.tar"]
        assert files[-1].is_file()
        assert {(str(file), word) for file in files for word in find_words(file, words)} == set()
        logs = list(pathlib.Path(full.info["logs"]).iterdir())
        assert len(logs) >= 20 and {(file.name, word) for file in logs for word in find_words(file, own)} == set()
        full.process.send_signal(signal.SIGCONT)
        full.stop()
    assert wire.has({canary}) == {canary}
    assert wire.ports(words | own) == set()
