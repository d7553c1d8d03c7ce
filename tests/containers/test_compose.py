"""Installations with Docker Compose: the example, and those of `config-center deploy container write`."""

import io
import json
import re
import subprocess
import tarfile

import pytest

from harness import ROOT
from harness.conda_packages import package_bin_directory
from harness.doc_examples import blocks
from harness.errors import has_reason
from harness.node import BINARY, wait_until
from harness.restore_drill import RestoreDrill

ADDRESS = "dev/shop/default/配置.yaml"
THREE_NODES = """
name: shop
hosts: {a: {address: 10.0.0.1}, b: {address: 10.0.0.2}, c: {address: 10.0.0.3}}
components: {app: {hosts: [a, b, c]}}
"""


class Installation:
    def __init__(self, docker, directory, home, url):
        self.docker, self.directory = docker, directory
        self.variables = {"HOME": str(home), "CONFIG_CENTER_SERVER": url, "CONFIG_CENTER_IMAGE": "config-center"}
        if url.startswith("https"):
            self.variables["CONFIG_CENTER_CA_FILE"] = str(directory / "secrets/tls.pem")

    def compose(self, *arguments, **kwargs):
        return self.docker.compose(self.directory, *arguments, variables=self.variables, **kwargs)

    def up(self):
        self.compose("up", "--detach", "--wait", "--no-build")

    def run_guide_section(self, section, **variables):
        """Runs the commands between <!-- section --> and <!-- /section --> of the guide, and returns their output."""
        docker = f'docker() {{ shift; {package_bin_directory("docker-compose")}/docker-compose "$@"; }}\n'
        script = docker + "".join(blocks("docs/operators/containers.md", section))
        variables = {**self.variables, **variables}
        return self.docker.run("bash", "-euc", script, cwd=self.directory, variables=variables, input="").stdout

    def __call__(self, *arguments, **kwargs):
        """The command line, outside of the containers."""
        return self.docker.run(BINARY, *arguments, variables=self.variables, **kwargs).stdout

    def password(self, data="/var/lib/config-center"):
        """As the documentation says. Only the first leader has it."""
        for service in self.compose("config", "--services").split():
            if packed := self.compose("cp", f"{service}:{data}/admin-password", "-", text=False, check=False):
                return tarfile.open(fileobj=io.BytesIO(packed)).extractfile("admin-password").read().decode()
        return None

    def log_in_and_publish(self, content, **kwargs):
        password = wait_until(lambda: self.password(**kwargs), "a node has the first password")
        self("login", "--username", "admin", "--password-stdin", input=password)
        self("app", "add", "shop")
        self("publish", ADDRESS, "--file", "-", input=content)


@pytest.fixture
def start(docker, tmp_path):
    started = []

    def start(directory, url):
        started.append(Installation(docker, directory, tmp_path, url))
        started[-1].up()
        return started[-1]

    yield start
    for process in started:
        print(process.compose("logs", "--tail", "40"))
        process.compose("down", "--volumes", "--timeout", "0")


@pytest.fixture
def example(start):
    installation = start(ROOT / "examples/compose", "http://127.0.0.1:8848")
    installation.log_in_and_publish("port: 1\n")
    return installation


def generated_files(directory, topology=None):
    """The files of `deploy container write`, and the secrets as its .env describes them."""
    if topology:
        (directory / "topology.yaml").write_text(topology)
    options = ["-t", directory / "topology.yaml"] if topology else []
    subprocess.run([BINARY, "deploy", "container", "write", directory, *options], check=True)
    commands = "".join(re.findall(r"^#   (.*\n)", (directory / ".env").read_text(), re.M))
    subprocess.run(["bash", "-euc", commands], cwd=directory, check=True)
    return directory


def test_example_keeps_its_data_in_a_new_container(example):
    container = example.compose("ps", "--quiet").strip()
    example.compose("stop")
    assert example.docker.inspect(container)["State"]["ExitCode"] == 0, "process 1 ends by SIGTERM"
    example.compose("down")
    example.up()
    assert example("get", ADDRESS) == "port: 1\n"


def test_example_publishes_the_port_of_nacos(example):
    # Docker accepts connections at a published port even if nothing listens, so this needs a response of HTTP/2.
    curl = ["curl", "-s", "--http2-prior-knowledge", "-H", "content-type: application/grpc", "-d", "", "-i"]
    assert example.docker.run(*curl, "http://127.0.0.1:9848/Request/request").stdout.startswith("HTTP/2 200")


def test_node_has_time_zones_and_writes_zip_files_and_backups(example, tmp_path):
    example("env", "set", "prod", "--freeze", "Fri 16:00-Mon 08:00 Europe/Berlin")
    example("export", "dev/shop", tmp_path / "shop.zip")
    example("apply", tmp_path / "shop.zip", "--to", "staging/shop")
    assert example("get", ADDRESS.replace("dev", "staging")) == "port: 1\n"
    example.compose("exec", "config-center", "config-center", "backup", "create")


def test_agent_finds_the_server_of_its_file_by_name(example, tmp_path):
    directory = tmp_path / "agent"
    directory.mkdir()
    directory.chmod(0o777)
    (directory / "key").write_text(
        json.loads(example("key", "create", "shop", "--all-environments", "-o", "json"))["key"]
    )
    (directory / "agent.yaml").write_text(
        f"servers: [http://config-center:8848]\ntoken_file: /work/key\nfiles: [{{config: {ADDRESS}, path: /work/shop.yaml}}]\n"
    )
    run = ["run", "--detach", "--read-only", "--network", "config-center_default", "--volume", f"{directory}:/work"]
    agent, file = (
        example.docker(*run, "config-center-agent", "--config", "/work/agent.yaml").strip(),
        directory / "shop.yaml",
    )
    try:
        wait_until(
            lambda: file.exists() or not example.docker.inspect(agent)["State"]["Running"], "the file is written"
        )
        assert file.read_text() == "port: 1\n"
        example("publish", ADDRESS, "--file", "-", input="port: 2\n")
        wait_until(lambda: file.read_text() == "port: 2\n", "the file is replaced")
    finally:
        example.docker("stop", agent)
        print(example.docker.run("/usr/bin/docker", "logs", agent).stderr)
    assert example.docker.inspect(agent)["State"]["ExitCode"] == 0


def test_three_nodes_with_tls_go_on_without_one_and_come_back(start, tmp_path):
    shop = start(generated_files(tmp_path, THREE_NODES), "https://localhost:8848")
    shop.log_in_and_publish("port: 1\n")
    shop.compose("stop", "config-center-b")
    shop("publish", ADDRESS, "--file", "-", input="port: 2\n")
    shop.compose("down")
    shop.up()
    for port in (8848, 8849, 8850):
        read = ["get", ADDRESS, "--server", f"https://localhost:{port}"]
        shop("login", "--username", "admin", "--password-stdin", *read[2:], input=shop.password())
        wait_until(lambda read=read: shop(*read) == "port: 2\n", f"the node at {port} has the last change")


def test_written_dockerfile_has_the_data_directory_of_the_topology(docker, package_directory, start, tmp_path):
    directory = generated_files(
        tmp_path, "name: one\nhosts: {a: {address: 10.0.0.1}}\ncomponents: {app: {hosts: [a], data_dir: /d}}"
    )
    [archive] = package_directory.glob("config-center-images-*.tgz")
    subprocess.run(["tar", "-xf", archive, "--exclude=Dockerfile"], cwd=directory, check=True)
    docker("build", "--build-arg", "FILES=package", "-t", "other-folder", directory)
    (directory / "compose.override.yaml").write_text("services: {config-center: {image: other-folder}}")
    start(directory, "https://localhost:8848").log_in_and_publish("port: 1\n", data="/d")


def test_restore_in_place_and_after_the_volumes_are_deleted(start, tmp_path):
    shop = start(generated_files(tmp_path), "https://localhost:8848")
    drill = RestoreDrill(tmp_path, shop.variables, shop.password(), shop.docker.run)
    drill.fill()
    backup = re.search(r"\d{8}T\d{6}Z-r\d+", shop.run_guide_section("backup"))[0]
    drill.change_access()
    shop.run_guide_section("restore", BACKUP=backup)
    drill.check_present_is_kept()

    drill.remember()
    shop.run_guide_section("backup")
    shop.compose("down", "-v")
    shop.compose("up", "--detach")
    wait_until(lambda: has_reason(shop.compose("logs"), "waits_beside_backups"), "the empty node says what to do")
    shop.run_guide_section("restore-lost")
    drill.check_nothing_is_missing()


def test_three_nodes_are_restored_from_the_directory_that_they_share(start, tmp_path):
    shop = start(generated_files(tmp_path, THREE_NODES), "https://localhost:8848")
    nodes = [f"config-center-{host}" for host in "abc"]

    def back_up(node):
        return json.loads(shop.compose("exec", "-T", node, "config-center", "backup", "create", "-o", "json"))["name"]

    def run_backup_command(node, *arguments, input=""):
        return shop.compose("run", "--rm", "-T", node, "backup", *arguments, input=input)

    drill = RestoreDrill(tmp_path, shop.variables, wait_until(shop.password, "the first password"), shop.docker.run)
    drill.fill()
    backup = back_up(nodes[1])
    drill.change_access()
    shop.compose("stop")
    reports = [run_backup_command(node, "compare", backup, "-o", "json") for node in nodes]
    since = max(reports, key=lambda report: json.loads(report)["revision"])
    for node in nodes:
        run_backup_command(node, "restore", backup, "--since", "-", "--replace", "--yes", input=since)
    shop.up()
    drill.check_present_is_kept()

    drill.remember()
    back_up(nodes[2])
    shop.compose("down", "-v")
    shop.run_guide_section("restore-lost")
    drill.check_nothing_is_missing()


def test_upgrade_moves_the_backups_off_the_data_volume(start, tmp_path):
    like_2_0 = generated_files(tmp_path) / "compose.override.yaml"
    like_2_0.write_text('services: {config-center: {environment: {CONFIG_CENTER_BACKUP_STORAGE_PATH: ""}}}')
    shop = start(tmp_path, "https://localhost:8848")
    backup = re.search(r"\d{8}T\d{6}Z-r\d+", shop.run_guide_section("backup"))[0]
    assert not [*(tmp_path / "backups/nodes").iterdir()]
    like_2_0.unlink()
    shop.run_guide_section("upgrade")
    assert (tmp_path / f"backups/nodes/{backup}.ccbackup").exists()
    shop.compose("exec", "config-center", "config-center", "backup", "verify", "latest")
