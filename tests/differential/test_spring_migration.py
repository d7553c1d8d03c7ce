"""Imports repositories, and verifies them against Spring Cloud Config Server.

CONFIG_CENTER_TEST_REPOSITORIES names a directory with more repositories, such as clones of public ones."""

import os
import pathlib
import shutil

import pytest

from harness.command import Command

FILES = {
    "application.yml": "region: eu\nhosts: [a, b, c]\n---\nspring.config.activate.on-profile: cloud\nregion: us\n",
    "application.json": '{"region": "not a key"}',
    "order.yml": "port: 8001\nsecure: false\nhosts: [x]\nspring.config.import: common.yml\n",
    "order-default.properties": "pool=5\n",
    "order-worker.yml": "port: 8002\n",
    "order-worker-dev.yml": "ratio: 0.5\n",
    "common.yml": "timeout: 3\n",
    "field-mapping.json": '{"port": ${port:0}}',
    "logback-dev.xml": "<level>debug</level>",
    "sql/init.sql": "SELECT 1;\n",
}
EXTRA = os.environ.get("CONFIG_CENTER_TEST_REPOSITORIES")


def migrate(servers, home, fill):
    """Returns the command line, and its arguments for the repository that `fill` writes."""
    servers.load({"main": {}})
    servers.admin.put(f"/v1/environments/{servers.environment}-moved", {}, expect=201)
    fill(servers.directory / "main")
    cli = Command(home, servers.admin.node, CONFIG_CENTER_TOKEN=servers.admin.token)
    source = servers.directory / "main", "--to", f"{servers.environment}-moved", "--from", "spring", "--label", "main"
    return cli, (*source, "--source-server", f"http://127.0.0.1:{servers.original.node.port}")


def test_import_is_verified_until_the_old_server_changes(servers, tmp_path):
    def fill(directory):
        for name, content in FILES.items():
            (directory / name).parent.mkdir(parents=True, exist_ok=True)
            (directory / name).write_text(content)

    cli, source = migrate(servers, tmp_path, fill)
    requested = {
        request["request"] for request in cli.json("migrate", "import", *source, "--verify")["verification"]["requests"]
    }
    assert requested >= {"order/worker", "order-worker/dev", "order/cloud", "order/default/field-mapping.json"}

    (servers.directory / "main/order-worker-dev.yml").write_text("ratio: 0.6\n")
    assert cli.json("migrate", "verify", *source, expect=1)["differences"] == [
        {"environment": source[2], "request": "order-worker/dev", "kind": "value", "cause": "value", "key": "ratio"}
    ]
    cli("migrate", "import", *source, "--verify")


if EXTRA:

    @pytest.mark.parametrize("repository", sorted(pathlib.Path(EXTRA).iterdir()), ids=lambda path: path.name)
    def test_repository_needs_no_manual_step(servers, tmp_path, repository):
        cli, source = migrate(servers, tmp_path, lambda directory: shutil.copytree(repository, directory))
        print(*cli("migrate", "import", *source, "--verify", timeout=600).stdout.splitlines()[-2:], sep="\n")
