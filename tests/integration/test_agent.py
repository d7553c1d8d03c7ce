"""config-center agent and run: files and programs that follow configs, also while the server is away."""

import json
import signal
import subprocess

import pytest

from authority import Authority
from client import Client, config
from command import Command
from machine import fill, mounted_disk
from node import BINARY, DIES_WITH_THE_TEST, PATIENCE, free_port, wait_until
from ports import Ports
from zip_files import zipped


class Running:
    """A running command, with its output in files."""

    def __init__(self, command, *arguments, **variables):
        self.folder = command.home
        self.output_file, self.log_file = self.folder / "output", self.folder / "log"
        self.arguments, self.environment = arguments, {**command.environment(), **variables}
        self.start()

    def start(self):
        with open(self.output_file, "ab") as output, open(self.log_file, "ab") as log:
            self.process = subprocess.Popen(
                [*DIES_WITH_THE_TEST, BINARY, *map(str, self.arguments)],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=log,
                cwd=self.folder,
                env=self.environment,
            )

    def output(self):
        return self.output_file.read_text()

    def log(self):
        return self.log_file.read_text()

    def messages(self):
        return [json.loads(line)["message"] for line in self.log().splitlines() if line.startswith("{")]

    def wait_for(self, true, what):
        def look():
            assert self.process.poll() is None or true(), (
                f"it has ended with {self.process.poll()}:\n{self.log()}\n{self.output()}"
            )
            return true()

        return wait_until(look, f"{what}\n{self.log()}")

    def says(self, text):
        return self.wait_for(lambda: text in self.log(), text)

    def end(self, number=signal.SIGTERM):
        self.process.send_signal(number)
        return self.process.wait(60 * PATIENCE)

    def close(self):
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()


@pytest.fixture
def reader(command, admin, app):
    """The command line with an access key of the application."""
    command.variables["CONFIG_CENTER_TOKEN"] = admin.post(
        "/v1/keys", {"application": app, "environment": "dev"}, expect=201
    ).json()["key"]
    return command


@pytest.fixture
def start(reader):
    started = []

    def begin(*arguments, **variables):
        started.append(Running(reader, *arguments, **variables))
        return started[-1]

    yield begin
    for one in started:
        one.close()


@pytest.fixture
def away(reader):
    """The same command line while no server answers. Each server has its own copies, so the address stays the same."""

    def call(*arguments, **more):
        node = reader.node
        node.signal(signal.SIGSTOP)
        try:
            return reader(*arguments, **more)
        finally:
            node.signal(signal.SIGCONT)

    return call


# --- run ---


def variables_in(text):
    return dict(line.split("=", 1) for line in text.splitlines() if "=" in line)


def test_run_starts_a_program_with_configs_as_variables(reader, admin, key, app):
    admin.publish(f"dev/{app}/default/base.properties", b"server.port=1\ndb-url=jdbc:${server.port}\n")
    admin.publish(key, b"server:\n  port: 80\nhosts:\n- name: one\n- name: two\n")
    seen = variables_in(reader("run", "--key", f"dev/{app}/default/base.properties", "--key", key, "--", "env").stdout)
    assert (seen["SERVER_PORT"], seen["DBURL"], seen["HOSTS_1_NAME"]) == ("80", "jdbc:80", "two")
    # By name below a prefix. The last given config takes precedence.
    seen = variables_in(
        reader(
            "run",
            "--prefix",
            f"dev/{app}/default/",
            "--key",
            f"dev/{app}/default/base.properties",
            "--variable-prefix",
            "SHOP_",
            "--",
            "env",
        ).stdout
    )
    assert seen["SHOP_SERVER_PORT"] == "1" and "SERVER_PORT" not in seen


def test_program_replaces_the_process_of_run(reader, admin, key):
    admin.publish(key, b"a: 1\n")
    assert reader("run", "--key", key, "--", "sh", "-c", "exit 7", expect=7).stdout == ""
    assert "No such file" in reader("run", "--key", key, "--", "no-such-program", expect=127).stderr
    reader("run", "--key", key, "--", "/etc/passwd", expect=126)
    done = reader("run", "--key", key, "--", "sh", "-c", "ls /proc/self/fd | wc -l")
    assert int(done.stdout) <= 4, "the connection to the server is closed"


def test_run_keeps_existing_variables_unless_requested(reader, admin, key):
    admin.publish(key, b"home: /shop\npath: /bin\nld.preload: /tmp/x.so\n")
    kept = reader("run", "--key", key, "--", "env")
    assert variables_in(kept.stdout)["HOME"] == str(reader.home)
    assert "HOME, PATH" in kept.stderr and "LD_PRELOAD is not set" in kept.stderr and "LD_PRELOAD" not in kept.stdout
    assert variables_in(reader("run", "--override", "--key", key, "--", "env").stdout)["HOME"] == "/shop"


def test_run_reports_unreadable_configs(reader, admin, key, app):
    assert f"there is no config {key}" in reader("run", "--key", key, "--", "env", expect=1).stderr
    admin.publish(f"dev/{app}/default/motd.txt", b"hello")
    assert "has the format text" in reader("run", "--key", f"dev/{app}/default/motd.txt", "--", "env", expect=1).stderr
    assert "may not read" in reader("run", "--key", "dev/another/default/a.yaml", "--", "env", expect=1).stderr
    reader.variables["CONFIG_CENTER_TOKEN"] = "cck_unknown"
    reader("run", "--key", key, "--start-timeout", "1h", "--", "env", expect=1)
    for wrong in (
        ["--", "env"],
        ["--key", key],
        ["--key", "dev", "--", "env"],
        ["--key", key, "--signal", "HUPP", "--", "env"],
    ):
        reader("run", *wrong, expect=2)


def test_run_uses_the_last_copy_while_no_server_answers(reader, away, admin, key):
    admin.publish(key, b"port: 80\n")
    arguments = ["run", "--start-timeout", "1ms", "--key", key, "--", "env"]
    assert "there is no copy" in away(*arguments, expect=1).stderr
    reader("run", "--key", key, "--", "env")
    copies = list((reader.home / ".cache/config-center").iterdir())
    assert [oct(copy.stat().st_mode & 0o777) for copy in copies] == ["0o600"]
    done = away(*arguments)
    assert variables_in(done.stdout)["PORT"] == "80" and "no server responds" in done.stderr
    assert "saving a copy is disabled" in away("run", "--no-copy", *arguments[1:], expect=1).stderr
    copies[0].write_text("{")
    assert "damaged" in away(*arguments, expect=1).stderr


def test_run_restarts_the_program_when_its_variables_change(start, admin, key):
    admin.publish(key, b"port: 1\n")
    running = start(
        "run",
        "--restart",
        "--key",
        key,
        "--",
        "sh",
        "-c",
        'trap "echo stopped; exit 3" TERM; echo port $PORT; while :; do sleep 0.01; done',
    )
    running.wait_for(lambda: "port 1\n" in running.output(), "it runs")
    admin.publish(key, b"# the same\nport: 1\n")
    admin.publish(key, b"port: 2\n")
    running.wait_for(lambda: running.output() == "port 1\nstopped\nport 2\n", "it runs with the new value")
    admin.delete(config(key), expect=200)
    running.says("the program keeps its variables")
    assert running.end() == 3  # the status of the program
    assert running.output() == "port 1\nstopped\nport 2\nstopped\n"


def test_run_kills_a_program_that_does_not_stop_for_a_restart(start, admin, key):
    admin.publish(key, b"port: 1\n")
    running = start(
        "run",
        "--restart",
        "--stop-timeout",
        "10ms",
        "--key",
        key,
        "--",
        "sh",
        "-c",
        'trap "" TERM; echo port $PORT; exec sleep 1000',
    )
    running.wait_for(lambda: "port 1\n" in running.output(), "it runs")
    admin.publish(key, b"port: 2\n")
    running.wait_for(lambda: running.output() == "port 1\nport 2\n", "it runs again")
    assert running.end(signal.SIGQUIT) == 128 + signal.SIGQUIT


def test_run_forwards_signals_and_restarts_once_per_change(start, admin, key):
    admin.publish(key, b"port: 1\n")
    running = start(
        "run",
        "--signal",
        "USR2",
        "--key",
        key,
        "--",
        "sh",
        "-c",
        'trap "echo changed" USR2; trap "echo hello" HUP; echo runs; while :; do sleep 0.01; done',
    )
    running.wait_for(lambda: running.output() == "runs\n", "it runs")
    admin.publish(key, b"port: 2\n")
    running.wait_for(lambda: running.output() == "runs\nchanged\n", "it is told")
    running.process.send_signal(signal.SIGHUP)
    running.wait_for(lambda: running.output() == "runs\nchanged\nhello\n", "a signal is passed on")
    assert running.end() == 128 + signal.SIGTERM


# --- agent ---


def settings(folder, text, **values):
    file = folder / "agent.yaml"
    for name, value in {"folder": folder, **values}.items():
        text = text.replace(f"<{name}>", str(value))
    file.write_text(text)
    return file


def test_agent_writes_files_once(reader, admin, key, app, tmp_path):
    admin.publish(key, b"port: 80\n")
    admin.publish(f"dev/{app}/default/secret.txt", b"x", secret="true")
    done = reader(
        "agent",
        "--once",
        "--file",
        f"{key}={tmp_path}/a.yaml",
        "--file",
        f"dev/{app}/default/secret.txt=relative",
        "--command",
        f"echo told >> {tmp_path}/told",
    )
    assert (tmp_path / "a.yaml").read_bytes() == b"port: 80\n" and (reader.home / "relative").read_bytes() == b"x"
    assert oct((reader.home / "relative").stat().st_mode & 0o777) == "0o600"
    assert (tmp_path / "told").read_text() == "told\n", "once for all files"
    assert "file replaced" in done.stderr
    assert reader("agent", "--once", "--file", f"{key}={tmp_path}/a.yaml").stderr == "", "nothing is to do"
    assert "there is no config" in reader("agent", "--once", "--file", f"{key}x={tmp_path}/b.yaml", expect=1).stderr
    for wrong in (
        [],
        ["--file", key],
        ["--file", f"{key}=a", "--config", "b"],
        ["--config", settings(tmp_path, "files: 1")],
    ):
        reader("agent", *wrong, expect=2)


def test_agent_updates_files_and_runs_a_command_once_per_change(start, admin, app, tmp_path):
    admin.post(
        f"/v1/import/dev/{app}",
        zipped({"default/one.conf": b"1", "default/two.conf": b"1"}),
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
    told = tmp_path / "told"
    running = start("agent", "--config", file)
    running.wait_for(lambda: told.exists() and told.read_text() == "11", "it is told of the first content")
    admin.post(
        f"/v1/import/dev/{app}",
        zipped({"default/one.conf": b"2", "default/two.conf": b"2"}),
        headers={"Content-Type": "application/zip"},
        expect=200,
    )
    running.wait_for(lambda: told.read_text() == "1122", "it is told once, when both are there")
    assert oct((tmp_path / "one").stat().st_mode & 0o777) == "0o640"
    admin.delete(config(f"dev/{app}/default/one.conf"), expect=200)
    running.says("there is no config")
    assert (tmp_path / "one").read_text() == "2", "what is deleted stays on disk"
    assert running.end() == 0


def test_agent_runs_both_commands_of_a_file_that_is_there_twice(reader, admin, key, tmp_path):
    admin.publish(key, b"a: 1\n")
    one, two = ("{path: <folder>/a, config: <key>, command: touch <folder>/%s}" % name for name in ("first", "second"))
    reader("agent", "--once", "--config", settings(tmp_path, f"files: [{one}, {two}]", key=key))
    assert (tmp_path / "a").read_bytes() == b"a: 1\n"
    assert (tmp_path / "first").exists() and (tmp_path / "second").exists()


def test_agent_keeps_good_files_when_new_content_is_invalid(start, admin, key, tmp_path):
    admin.publish(key, b"a: good\n")
    target = tmp_path / "a.yaml"
    running = start(
        "agent",
        "--file",
        f"{key}={target}",
        "--check",
        'grep good "$CONFIG_CENTER_FILE" || { echo it is bad; exit 9; }',
    )
    running.wait_for(lambda: target.exists(), "the file is there")
    admin.publish(key, b"a: wrong\n")
    running.says("exit status 9: it is bad")
    # The rejected file is deleted after the message, and exists again during each retry.
    running.wait_for(
        lambda: [path.name for path in tmp_path.glob("*a.yaml*")] == ["a.yaml"], "nothing is left beside the file"
    )
    assert target.read_text() == "a: good\n"
    admin.publish(key, b"a: good again\n")
    running.wait_for(lambda: target.read_text() == "a: good again\n", "the next good one is taken")


def test_templates_and_formats(reader, start, admin, key, app, tmp_path):
    admin.publish(key, b"port: 80\nhosts: [one, two]\n")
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
    running.says('there is no \\"prot\\"')
    running.wait_for(lambda: (tmp_path / "shop.json").exists(), "the other files are written")
    assert not (tmp_path / "nginx.conf").exists()
    assert (tmp_path / "shop.env").read_text() == 'HOSTS_0="one"\nHOSTS_1="two"\nPORT="80"\n'
    assert json.loads((tmp_path / "shop.json").read_text()) == {"port": 80, "hosts": ["one", "two"]}
    corrected = tmp_path / "corrected"
    corrected.write_text("listen {{port}};\n{{#hosts}}\nserver {{.}};\n{{/hosts}}\n")
    corrected.replace(template)  # in one step: a retry would accept an empty template
    running.wait_for(lambda: (tmp_path / "nginx.conf").exists(), "the template that was corrected is used")
    assert (tmp_path / "nginx.conf").read_text() == "listen 80;\nserver one;\nserver two;\n"


def test_agent_repeats_a_failed_command_also_after_a_restart(start, admin, key, tmp_path):
    admin.publish(key, b"a: 1\n")
    running = start(
        "agent", "--file", f"{key}={tmp_path}/a", "--command", f"cat {tmp_path}/ready && touch {tmp_path}/told"
    )
    running.says("command failed")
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
    key = f"dev/{app}/default/a"
    admin.publish(key, b"1")
    ports = Ports()
    servers = f"http://127.0.0.1:{ports.take()},{node.url}"  # the first port is closed
    command = Command(tmp_path / "home", CONFIG_CENTER_SERVER=servers, CONFIG_CENTER_TOKEN=admin.token)
    target = tmp_path / "a"
    arguments = ["agent", "--file", f"{key}={target}"]
    command(*arguments, "--once")
    target.unlink()
    node.stop()
    running = Running(command, *arguments, "--start-timeout", "1ms")
    try:
        running.wait_for(lambda: target.exists() and target.read_text() == "1", "the file comes from the copy")
        running.says("no server responds")
        node.start()
        admin.publish(key, b"2")
        running.wait_for(lambda: target.read_text() == "2", "it catches up")
        assert running.end() == 0
    finally:
        running.close()
        ports.close()


def test_agent_uses_the_next_server_if_a_certificate_is_not_trusted(make_node, reader, node, admin, key, tmp_path):
    admin.publish(key, b"1")
    certificate, private_key = Authority(tmp_path / "authority").issue("server")
    other = make_node(server_tls_certificate_file=certificate, server_tls_key_file=private_key)
    # The first server is chosen at random.
    command = Command(
        tmp_path / "home",
        CONFIG_CENTER_SERVER=",".join([f"https://127.0.0.1:{other.port}"] * 9 + [node.url]),
        CONFIG_CENTER_TOKEN=reader.variables["CONFIG_CENTER_TOKEN"],
    )
    command("agent", "--once", "--file", f"{key}={tmp_path}/a")
    assert (tmp_path / "a").read_bytes() == b"1"


def test_agent_waits_for_a_server_without_a_copy(start, node, admin, key, tmp_path):
    admin.publish(key, b"1")
    node.signal(signal.SIGSTOP)
    try:
        running = start("agent", "--file", f"{key}={tmp_path}/a", "--start-timeout", "1ms")
        running.says("no server responds; files are not updated")
    finally:
        node.signal(signal.SIGCONT)
    running.wait_for(lambda: (tmp_path / "a").exists(), "the file is there")


def test_agent_keeps_old_files_on_a_full_disk_and_in_a_missing_folder(start, admin, key, tmp_path):
    with mounted_disk(tmp_path / "disk", "1m") as disk:
        admin.publish(key, b"a: 1\n")
        running = start("agent", "--file", f"{key}={disk}/a.yaml", "--file", f"{key}={tmp_path}/later/a.yaml")
        running.says("No such file or directory")
        running.wait_for(lambda: (disk / "a.yaml").exists(), "the file is there")
        filler = fill(disk, leave=0)
        long = b"a: " + b"x" * 100_000 + b"\n"
        admin.publish(key, long)
        running.says("No space left on device")
        assert (disk / "a.yaml").read_bytes() == b"a: 1\n"
        filler.unlink()
        (tmp_path / "later").mkdir()
        running.wait_for(
            lambda: (disk / "a.yaml").read_bytes() == long and (tmp_path / "later/a.yaml").exists(), "it is tried again"
        )
        running.end()


def test_agent_reloads_its_settings_after_a_signal(start, admin, key, tmp_path):
    admin.publish(key, b"a: 1\n")
    text = "files: [{path: <folder>/<name>, config: <key>}]"
    running = start("agent", "--config", settings(tmp_path, text, key=key, name="one"))
    running.wait_for(lambda: (tmp_path / "one").exists(), "the first file is there")
    settings(tmp_path, "files: [{pth: a}]")
    running.process.send_signal(signal.SIGHUP)
    running.says("cannot use the new settings; keeping the old ones")
    settings(tmp_path, text, key=key, name="two")
    running.process.send_signal(signal.SIGHUP)
    running.wait_for(lambda: (tmp_path / "two").exists(), "the second file is there")
    assert running.end() == 0


def test_agent_keeps_its_settings_if_it_may_not_read_a_new_config(start, admin, key, tmp_path):
    admin.publish(key, b"a: 1\n")
    one, two = "{path: <folder>/one, config: <key>}", "{path: <folder>/two, config: dev/another/default/a}"
    running = start("agent", "--config", settings(tmp_path, f"files: [{one}]", key=key))
    running.wait_for(lambda: (tmp_path / "one").exists(), "the first file is there")
    settings(tmp_path, f"files: [{one}, {two}]", key=key)
    running.process.send_signal(signal.SIGHUP)
    running.says("cannot use the new settings; keeping the old ones")
    admin.publish(key, b"a: 2\n")
    running.wait_for(lambda: (tmp_path / "one").read_text() == "a: 2\n", "the first file is still updated")
    assert running.end() == 0


def test_agent_repeats_a_failed_command_also_with_other_settings(start, admin, key, tmp_path):
    admin.publish(key, b"a: 1\n")
    admin.publish(f"{key}.txt", b"1")
    one = '{path: <folder>/one, config: <key>, command: "cat <folder>/ready && touch <folder>/told"}'
    running = start("agent", "--config", settings(tmp_path, f"files: [{one}]", key=key))
    running.says("command failed")
    settings(tmp_path, f"files: [{one}, {{path: <folder>/two, config: <key>.txt}}]", key=key)
    running.process.send_signal(signal.SIGHUP)
    running.wait_for(lambda: (tmp_path / "two").exists(), "the new settings are used")
    (tmp_path / "ready").write_text("")
    running.wait_for(lambda: (tmp_path / "told").exists(), "the command is run, though the file has not changed")
