"""OpenTofu, with its provider and its backend for Consul."""

import json
import pathlib
import shutil

import pytest

from harness.conda_packages import package_bin_directory
from harness.frameworks.center import SHOP
from harness.node import environment
from harness.public_clients import run

HERE = pathlib.Path(__file__).resolve().parent


@pytest.fixture
def module(center, tmp_path):
    """module("keys") → a function that runs tofu in a copy of this directory of tofu/."""
    [plugin] = package_bin_directory("terraform-provider-consul", "plugins").rglob("terraform-provider-consul*")
    settings = tmp_path / "tofurc"
    settings.write_text(f'provider_installation {{\n  dev_overrides {{ "hashicorp/consul" = "{plugin.parent}" }}\n}}\n')
    variables = environment(
        tmp_path,
        TF_CLI_CONFIG_FILE=str(settings),
        TF_CLI_ARGS="-no-color",
        CONSUL_HTTP_ADDR=center.address,
        CONSUL_HTTP_TOKEN=center.key(role="publisher"),
    )

    def copy(name):
        directory = shutil.copytree(HERE / "tofu" / name, tmp_path / name)
        return lambda arguments: run(
            package_bin_directory("opentofu") / "tofu", *arguments.split(), cwd=directory, env=variables
        )

    return copy


def test_provider_writes_reads_changes_and_destroys_keys(center, module, tmp_path):
    def read(*names):
        return [center.read(SHOP + name) for name in names]

    tofu = module("keys")
    tofu("apply -auto-approve")
    assert read("tf/settings.json", "db/pool/size") == ['{"size":"5"}', "5"]
    outputs = json.loads((tmp_path / "keys/terraform.tfstate").read_text())["outputs"]
    assert outputs["db"]["value"] == {"host": "db1", "pool/size": "5"}
    assert outputs["pool"]["value"] == {"missing": "none", "pool": "5"}
    tofu("plan -detailed-exitcode")  # nothing to do
    center.publish(SHOP + "db/stray", "1")
    tofu("apply -auto-approve -var size=6")
    assert read("tf/pool", "db/pool/size", "db/stray") == ["6", "6", None]
    tofu("destroy -auto-approve")
    assert read("tf/pool", "db/host") == [None, None]


def test_backend_keeps_a_state_and_workspaces_without_locks(center, module):
    tofu = module("state")
    tofu("init")
    tofu("apply -auto-approve")
    tofu("apply -auto-approve -var size=6")
    assert json.loads(center.read(SHOP + "state"))["outputs"]["size"]["value"] == "6"
    tofu("workspace new blue")
    assert tofu("workspace list").split() == ["default", "*", "blue"]
    tofu("workspace select default")
    tofu("workspace delete blue")
    with pytest.raises(AssertionError, match=r"locks\s+are\s+not"):
        tofu("init -reconfigure -backend-config=lock=true")
        tofu("apply -auto-approve")
