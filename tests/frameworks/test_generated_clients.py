"""Clients that are generated from /openapi.json."""

import json
import pathlib
import shutil

import pytest

from center import SHOP
from public_clients import run

HERE = pathlib.Path(__file__).resolve().parent


@pytest.fixture(autouse=True)
def description(center, tmp_path):
    (tmp_path / "openapi.json").write_text(center.unchecked.get("/openapi.json", expect=200).text)


def test_description_is_valid(python, tmp_path):
    run(python, "-m", "openapi_spec_validator", tmp_path / "openapi.json")


def test_typescript_client_publishes_reads_and_gets_a_typed_error(center, npm, tmp_path):
    (tmp_path / "node_modules").symlink_to(npm / "node_modules")
    shutil.copy(npm / "generated.mts", tmp_path)
    programs = npm / "node_modules/.bin"
    run(programs / "openapi-typescript", "openapi.json", "-o", "api.d.ts", cwd=tmp_path)
    run(
        programs / "tsc",
        *"--strict --skipLibCheck --target es2022 --module nodenext generated.mts".split(),
        cwd=tmp_path,
    )
    printed = run("node", "generated.mjs", center.url, center.key(role="publisher"), cwd=tmp_path)
    assert json.loads(printed) == [True, "size: 5\n", "not_found"]
    assert center.read(SHOP + "db/pool.yaml") == "size: 5\n"
