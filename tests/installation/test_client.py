"""The client and the package, installed from a release directory."""

import json
import re
import subprocess
import zipfile
from pathlib import Path

import pytest

from harness import ROOT, doc_examples
from harness.artifacts.tour import FIRST, assert_bad_value_was_stopped, first_tour
from harness.conformance.install_lines import CONNECT, blocks, write_program
from harness.conformance.subjects import VERSION
from harness.installation import CLIENT, CONFIG, Newcomer
from harness.machine import needs_namespaces
from harness.node import ADMIN_PASSWORD, BINARY
from harness.public_clients import run

ARCHITECTURE = run("dpkg", "--print-architecture").strip()
LOG_IN = (
    f"echo '{ADMIN_PASSWORD}' | config-center login --server http://127.0.0.1:8848 --username admin --password-stdin"
)
TEAM = r"""
groups:
  - {name: 'CN=Li\, Lei, OU=\E5\95\86\E5\BA\97,DC=Test'}
subscriptions:
  - {name: sales-chat, form: slack, address: {env: ACCESS_TEAM_SALES__CHAT}}
"""


def find_missing_commands() -> list[str]:
    """As the page lists them."""
    [sentence] = re.findall(r"It lacks (.*?)\. ", (ROOT / "docs/operators/packaging.md").read_text())
    return re.findall("`(.*?)`", sentence)


@pytest.fixture
def with_client(with_release: Newcomer) -> Newcomer:
    [(_, line)] = blocks(CONNECT, "Command line")
    assert line in (ROOT / "docs/users/pipelines.md").read_text()
    with_release.runs(line.replace("amd64", ARCHITECTURE))
    return with_release


def test_client_is_one_static_file() -> None:
    assert not re.search("INTERP|NEEDED", run("readelf", "--segments", "--dynamic", CLIENT))
    run(ROOT / "script/check_hardening.py", CLIENT)


def test_client_runs_a_program_with_its_configs(with_client: Newcomer) -> None:
    [(_, script)] = blocks(CONNECT, "Shell")
    assert with_client.runs(script).splitlines()[-1] == "hello"


def test_client_uses_its_libraries_for_archives_schemas_xml_and_chinese(with_client: Newcomer) -> None:
    del with_client.variables["CONFIG_CENTER_TOKEN"]
    output = with_client.runs(f"""
        {LOG_IN}
        echo '<a>你好</a>' | config-center publish prod/shop/订单.xml --file -
        config-center export prod/shop all.zip
        config-center delete prod/shop/订单.xml --yes
        config-center apply all.zip --to prod/shop --force --yes
        config-center get prod/shop/订单.xml
        echo '{{"properties": {{"greeting": {{"pattern": "^b"}}}}}}' > schema.json
        config-center get {CONFIG} > order.yaml
        ! config-center lint order.yaml --schema schema.json || exit 1
        LC_ALL=zh_CN.UTF-8 config-center --help
    """)
    assert "<a>你好</a>" in output and "^b" in output and "用法" in output
    assert any(name.endswith("订单.xml") for name in zipfile.ZipFile(with_client.project / "all.zip").namelist())


def test_client_compares_names_and_addresses_as_the_node_does(with_client: Newcomer) -> None:
    """It has only parts of libldap and libcurl for that."""
    del with_client.variables["CONFIG_CENTER_TOKEN"]
    (with_client.project / "access/teams").mkdir(parents=True)
    (with_client.project / "access/teams/sales.yaml").write_text(TEAM)
    with_client.variables["ACCESS_TEAM_SALES__CHAT"] = "HTTPS://chat.example.com:8443/hooks/secret?a=b"
    with_client.runs(f"{LOG_IN} && config-center access apply ./access --yes")
    for program in ("config-center", BINARY):
        with_client.runs(f"{program} access apply ./access --dry-run --exit-code")
    team = json.loads(with_client.runs("config-center team show sales -o json"))
    assert [group["name"] for group in team["groups"]] == [r"cn=li\2c lei,ou=商店,dc=test"]


def test_client_has_all_commands_but_those_that_the_page_lists() -> None:
    def list_commands(program: Path | str, *parents: str) -> set[str]:
        lines = run(program, "__complete", *parents, "").splitlines()
        return {" ".join([*parents, line.split("\t")[0]]) for line in lines}

    full, client = (list_commands(program) | list_commands(program, "user") for program in (BINARY, CLIENT))
    assert "publish" in client and full - client == set(find_missing_commands())


@pytest.mark.parametrize("command", find_missing_commands())
def test_client_says_where_to_get_a_command_that_it_lacks(command: str) -> None:
    words = command.split()
    for arguments in (words, ["help", *words], [*words, "--data-dir", "x"], ["-o", "json", *words]):
        result = subprocess.run([CLIENT, *arguments], capture_output=True, text=True, env={})
        message = json.loads(result.stderr)["error"]["message"] if "json" in arguments else result.stderr
        assert result.returncode == 2 and f'"{command}"' in message and ".deb or .tar.gz" in message


@needs_namespaces
def test_first_tour_works_with_the_installed_programs(with_client: Newcomer) -> None:
    """The package runs the node, and the client all other commands."""
    archive = f"config-center-{VERSION}-{ARCHITECTURE}.tar.gz"
    install_library, _ = write_program("python", with_client.project)
    with_client.runs(f"""
        {install_library}
        curl -fsSL --remote-name-all "$RELEASES/{VERSION}/{archive}" "$RELEASES/{VERSION}/SHA256SUMS"
        sha256sum --check --ignore-missing SHA256SUMS
        tar -xzf {archive}
    """)
    before = """exec > "$HOME/tours.log" 2>&1
        PATH="$HOME/.local/bin:$PATH"
        . .venv/bin/activate
    """
    tour = first_tour() + "".join(doc_examples.blocks(FIRST, "end of the tour"))
    tour = re.sub(r"config-center (serve|node) ", rf"config-center-{VERSION}/bin/\g<0>", tour)
    status, _ = doc_examples.run(with_client.home, tour, at=with_client.project, before=before)
    output = (with_client.home / "tours.log").read_text()
    assert status == 0, output[-6000:]
    assert_bad_value_was_stopped(output)
