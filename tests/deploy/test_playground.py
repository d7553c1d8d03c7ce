"""config-center deploy playground: its processes run and work together, are restarted after a failure, and stop with it."""

import base64
import contextlib
import hashlib
import json
import os
import pathlib
import signal
import subprocess
import urllib.request

import pytest

from harness.command import Command
from harness.deploy.playground import KEY
from harness.node import BINARY, environment, wait_until
from harness.terminal import Terminal
from harness.wire import Listener


def test_three_nodes_restart_with_their_data(play, home):
    folder = home / "kept"
    one = play("--dir", folder)
    assert len(one.told["nodes"]) == 3
    one.log_in()
    one.command("app", "add", "shop")
    one.publish("a: 1\n")
    one.kill("node2")
    wait_until(lambda: one.command("get", KEY, server=",".join(one.told["nodes"])) == "a: 1\n", "it is read")
    one.stop()
    again = play("--dir", folder)
    assert again.told["nodes"] == one.told["nodes"]
    assert again.command("get", KEY) == "a: 1\n"
    again.stop(signal.SIGINT)


def test_kill_ends_all_processes_and_removes_temporary_folders(play):
    killed = play("--nodes", 1)
    killed.process.kill()
    wait_until(lambda: not killed.left(), "all are gone with it")
    one = play("--nodes", 1)
    one.stop()
    assert not os.path.exists(one.folder)


def test_terminal_shows_a_table_and_ctrl_c_stops(home):
    terminal = Terminal(Command(home), "deploy", "playground", "--nodes", "1", "--dir", home / "kept")
    terminal.read_until(lambda shown: "Ctrl-C stops it" in shown)
    assert "COMPONENT" in terminal.shown and "administrator   admin" in terminal.shown
    terminal.type("\x03")
    assert terminal.end() == 0
    assert "stopped" in terminal.shown.rpartition("COMPONENT")[2]


def test_rejects_a_folder_of_another_kind(play, home):
    one = play("--nodes", 1, "--dir", home / "kept")
    one.stop()
    done = subprocess.run(
        [BINARY, "deploy", "playground", "--nodes", "3", "--dir", home / "kept"],
        capture_output=True,
        text=True,
        env=environment(home),
    )
    assert done.returncode == 2 and "with other options" in done.stderr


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


def test_full_installation(play):
    full = play("--full")
    balancer = full.told["load_balancers"][1]
    assert balancer.startswith("https://")
    full.log_in(balancer)
    full.command("app", "add", "shop", server=balancer)
    full.publish("a: 1\n", balancer)
    wait_until(lambda: full.has_arrived(balancer), "it is in the archive and in Redis", 60)
    assert [each["package"] for each in full.told["skipped"]] == ["grafana"]  # in no release of Debian

    def targets():
        with urllib.request.urlopen(f"{full.told['prometheus']}/api/v1/targets?state=active") as answer:
            return [target["health"] for target in json.load(answer)["data"]["activeTargets"]]

    wait_until(lambda: targets() == ["up"] * 16, "Prometheus reaches all", 60)
    for name in ("haproxy2", "redis1", "postgres1", "sentinel1", "prometheus"):
        full.kill(name)
    full.publish("a: 2\n", balancer)
    wait_until(lambda: full.has_arrived(balancer), "it is in the archive and in Redis once more", 120)
    full.stop()
    assert not os.path.exists(full.folder)


def forms_of(secret):
    """The secret in plain text and in the encodings that programs use."""
    encoded = {base64.b64encode(b"x" * skip + secret.encode())[4 * (skip + 2) // 3 : -4].decode() for skip in range(3)}
    return {
        secret,
        secret.encode().hex(),
        *encoded,
        *(hashlib.new(kind, secret.encode()).hexdigest() for kind in ("md5", "sha256")),
    }


def words_in(file, words):
    try:
        content = file.read_bytes()
    except FileNotFoundError:  # a temporary file of a program that still runs
        return set()
    return {word for word in words if word.encode() in content}


@pytest.mark.root
def test_secrets_are_not_in_files_logs_databases_or_network_traffic(play, home):
    with Listener() as wire:
        full = play("--full")
        balancer = full.told["load_balancers"][0]

        def use(*arguments, **more):
            return full.command(*arguments, server=balancer, **more)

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
        use("publish", KEY, "--file", "-", input=f"password: {value}\n")
        use("user", "add", "ann", "--password-stdin", input=secrets["password"] + "\n")
        secrets["access key"] = json.loads(use("key", "create", "shop", "-o", "json"))["key"]
        for node in full.told["nodes"]:  # the load balancer may choose any: each must have the key
            full.log_in(node)
            full.command("get", KEY, "--consistency", "strong", server=node)
        full.log_in(balancer)
        reading = {"CONFIG_CENTER_TOKEN": secrets["access key"]}
        assert use("get", "dev/shop/default/password.txt", variables=reading) == secrets["published"]
        assert secrets["sealed"] in use("get", KEY, variables=reading)
        wait_until(lambda: full.has_arrived(balancer), "it is in the archive and in Redis", 60)
        use("backup", "create", home / "backup.tar.zst", "--unencrypted", "--data-dir", f"{full.folder}/node1/data")
        subprocess.run(["zstd", "-q", "-d", home / "backup.tar.zst"], check=True)
        # Generated secrets are in the folder of the installation, and in the settings files of programs.
        own = {file.read_text().strip() for file in pathlib.Path(full.folder, "secrets").iterdir() if file.is_file()}
        canary = f"canary-{os.urandom(12).hex()}"
        with contextlib.suppress(OSError):  # plain text, which the sniffer must detect
            urllib.request.urlopen(f"{full.told['prometheus']}/{canary}")
        full.process.send_signal(signal.SIGSTOP)  # keeps the files unchanged
        words = {form for secret in secrets.values() for form in forms_of(secret)}
        words.remove(
            hashlib.sha256(secrets["access key"].encode()).hexdigest()
        )  # random and long: nodes know keys by it
        files = [file for file in pathlib.Path(full.folder).rglob("*") if file.is_file()] + [home / "backup.tar"]
        assert files[-1].is_file()
        assert {(str(file), word) for file in files for word in words_in(file, words)} == set()
        logs = list(pathlib.Path(full.told["logs"]).iterdir())
        assert len(logs) >= 20 and {(file.name, word) for file in logs for word in words_in(file, own)} == set()
        full.process.send_signal(signal.SIGCONT)
        full.stop()
    assert wire.has({canary}) == {canary}
    assert wire.ports(words | own) == set()
