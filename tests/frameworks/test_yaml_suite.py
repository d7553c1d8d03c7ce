"""The public YAML test suite. We follow the specification wherever PyYAML and libyaml agree with it. SnakeYAML,
go-yaml and serde_yaml are derived from these two."""

import json
import subprocess

import pytest
import yaml

from harness.node import BINARY, environment
from harness.public_clients import run


def count_accepting_parsers(text):
    """How many of the two accept the syntax."""
    count = 0
    for loader in yaml.SafeLoader, yaml.CSafeLoader:
        try:
            list(yaml.parse(text, loader))
            count += 1
        except yaml.YAMLError:
            pass
    return count


@pytest.fixture(scope="module")
def cases(npm, tmp_path_factory):
    """By name: whether it is valid, its readers, and whether `lint` refuses it, as a publish would."""
    cases, directory = json.loads(run("node", npm / "yaml_cases.mjs")), tmp_path_factory.mktemp("yaml")
    for name, case in cases.items():
        (directory / name).write_bytes(case["yaml"].encode())
    command = [BINARY, "lint", "--format", "yaml", "-o", "json", *cases]
    linted = subprocess.run(command, cwd=directory, env=environment(directory), stdout=subprocess.PIPE)
    for case, line in zip(cases.values(), linted.stdout.splitlines(), strict=True):
        case.update(readers=count_accepting_parsers(case["yaml"]), refused=json.loads(line)["verdict"] == "refuse")
    assert len(cases) == 402
    return cases


def names(cases, **expected):
    return {name for name, case in cases.items() if expected.items() <= case.items()}


def test_rejects_what_the_specification_and_both_parsers_reject(cases):
    assert len(names(cases, valid=False, readers=0)) > 70
    assert names(cases, valid=False, readers=0, refused=False) == set()


def test_accepts_what_the_specification_and_both_parsers_accept(cases):
    assert names(cases, valid=True, readers=2, refused=True) == set()
