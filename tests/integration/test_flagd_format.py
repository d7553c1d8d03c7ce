"""The check of feature flags in the format of flagd. tests/frameworks/test_openfeature.py runs the real flagd."""

import json
import pathlib
import tomllib

import pytest

from harness.client import config_path
from harness.command import Command
from harness.errors import has_reason

CASES = tomllib.loads((pathlib.Path(__file__).parent.parent / "data/flagd.toml").read_text())
BROKEN = CASES["default is no variant"]["content"]
DOUBTFUL = CASES["result is no variant"]["content"]


@pytest.fixture(scope="module")
def problems(tmp_path_factory):
    """The problems of each case that concern flagd."""
    command = Command(tmp_path_factory.mktemp("lint"))
    files = [command.home / f"{number}.{case.get('format', 'json')}" for number, case in enumerate(CASES.values())]
    for file, case in zip(files, CASES.values(), strict=True):
        file.write_text(case["content"])
    lines = command("lint", "-o", "json", *files, expect=1).stdout.splitlines()
    return {
        name: [problem for problem in json.loads(line)["problems"] if not problem["code"].startswith("yaml-")]
        for name, line in zip(CASES, lines, strict=True)
    }


@pytest.fixture(scope="module")
def shop(admin):
    admin.put("/v1/environments/prod", {}, expect=(200, 201))
    admin.put("/v1/applications/shop", {}, expect=201)
    return "prod/shop/default/"


def test_each_document_has_its_problems_at_their_positions(problems):
    found = {name: [f"{p['line']}:{p['column']} {p['code']}" for p in some] for name, some in problems.items()}
    assert found == {name: case.get("problems", []) for name, case in CASES.items()}


def test_verdicts_agree_with_flagd_and_its_providers(problems):
    for name, case in CASES.items():
        is_rejected = any(problem["severity"] == "error" for problem in problems[name])
        if case["flagd"] == "ok":
            assert not is_rejected, name
        elif case["flagd"] == "rejects":
            assert is_rejected, name
        elif case["flagd"] == "fails":
            assert problems[name], name
        elif is_rejected:  # flagd only logs it
            assert {case.get("python"), case.get("node")} != {"ok"}, name
        if "rejects" in (case.get("python"), case.get("node")):
            assert problems[name], name


@pytest.mark.parametrize(
    "content",
    [
        '{"flags": ["-O2", "-g"], "variants": 2}',
        '{"flags": {"page": true, "variants": {"state": "on"}}}',
        # OpenFeature's in-memory provider, Flipt, Unleash
        '{"flags": {"page": {"variants": {"on": true}, "defaultVariant": "x", "disabled": false}}}',
        '{"flags": [{"key": "page", "enabled": true, "variants": [{"key": "a"}]}]}',
        '{"flags": {"page": {"state": "beta", "variants": {"a": 1, "b": "x"}}}}',
        '{"shop": {"flags": {"page": {"state": "ENABLED", "variants": {"a": 1}, "defaultVariant": "x"}}}}',
        '{"$schema": "https://flagd.dev/schema/v0/targeting.json", "var": "plan"}',
    ],
)
def test_other_configs_with_flags_are_not_checked(tmp_path, content):
    assert Command(tmp_path)("lint", "--strict", "--format", "json", "-", input=content).stdout == ""


def test_no_way_of_publishing_accepts_broken_flags(admin, cli, shop):
    address = shop + "flags.json"
    admin.publish(address, CASES["booleans"]["content"])
    (cli.home / "flags.json").write_text(BROKEN)
    for command in (
        ["publish", address, "--file", "flags.json"],
        ["publish", address, "--file", "flags.json", "--change-request", "Flags"],
        ["change", "open", address, "--name", "canary", "--label", "canary", "--file", "flags.json"],
        ["set", address, "flags.page.defaultVariant=odl"],
    ):
        assert has_reason(cli(*command, expect=1).stderr, "flagd_unknown_default", name="odl", flag="page"), command
    assert admin.get(config_path(address)).text == CASES["booleans"]["content"]
    [problem] = admin.post("/v1/check", {"address": address, "content": BROKEN}, expect=200).json()["problems"]
    assert (problem["severity"], problem["code"], problem["line"]) == ("error", "flagd", 1)


def test_warning_is_in_the_language_of_the_user(cli, shop):
    arguments = "publish", shop + "doubtful.json", "--file", "-", "--force"
    assert has_reason(cli(*arguments, input=DOUBTFUL).stderr, "flagd_unknown_result", name="nwe")
    cli.variables["LANG"] = "zh_CN.UTF-8"
    assert "但它不是变体" in cli(*arguments, input=DOUBTFUL).stderr
    assert "不是开关" in cli(*arguments, input=BROKEN, expect=1).stderr


def test_messages_about_a_secret_config_have_no_names(cli, shop):
    arguments = "publish", shop + "secret.json", "--file", "-", "--secret", "-o", "json"
    for content, status in (BROKEN, 1), (DOUBTFUL, 0):
        result = cli(*arguments, input=content, expect=status)
        assert not any(name in result.stdout + result.stderr for name in ("page", "odl", "nwe"))


def test_environment_can_reject_each_warning(admin, cli, shop, problems):
    codes = {problem["code"] for some in problems.values() for problem in some if problem["severity"] == "warning"}
    admin.put("/v1/environments/strict", {"refuse_warnings": sorted(codes)}, expect=201)
    rejected = cli("publish", "strict/shop/default/flags.json", "--file", "-", input=DOUBTFUL, expect=1)
    assert "flagd-variant" in rejected.stderr
