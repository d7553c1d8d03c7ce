"""Clients that are generated from /openapi.json as docs/reference/api.md says. Each is a program with the same commands:

publish NAME   publishes its input in prod/shop/default, and prints the SHA-256 from the response
read NAME      prints the content, or the code of the error
watch NAME     waits for the config, and prints its SHA-256
import APP     imports the zip in its input, and prints the number of configs
export APP     prints the zip
"""

import concurrent.futures
import contextlib
import hashlib
import io
import pathlib
import shutil
import subprocess
import zipfile

import pytest

from harness import public_clients
from harness.frameworks.center import SHOP, Center
from harness.node import wait_until
from harness.public_clients import run

HERE = pathlib.Path(__file__).resolve().parent

CONTENTS = {
    "db/pool.properties": 'size=5\r\nname="the \\"shop\\""\r\ngreeting=你好 🙂\r\nlast=no newline'.encode(),
    "one-string.json": '"é, in quotes"'.encode(),
    "spaces.json": b'{ "b": 1.0,\r\n\t"a": "\\u00e9" }\n\n',
    "form.txt": b" a=1&b=%20+2\n",
}


@pytest.fixture(scope="module")
def description(tmp_path_factory):
    directory = tmp_path_factory.mktemp("description")
    with contextlib.closing(Center(directory / "node")) as center:
        (directory / "openapi.json").write_text(center.start().unchecked.get("/openapi.json", expect=200).text)
    return directory / "openapi.json"


@pytest.fixture(scope="module")
def in_python(description, python, tmp_path_factory):
    directory = tmp_path_factory.mktemp("in_python")
    (directory / "settings.yaml").write_text("post_hooks: []\n")
    options = "--meta none --output-path center_api --config settings.yaml --fail-on-warning".split()
    run(python, "-m", "openapi_python_client", "generate", "--path", description, *options, cwd=directory)
    return [python, shutil.copy(HERE / "python/generated.py", directory)]


@pytest.fixture(scope="module")
def in_typescript(description, npm):
    programs = npm / "node_modules/.bin"
    run(programs / "openapi-typescript", description, "-o", "api.d.ts", cwd=npm)
    options = "--strict --skipLibCheck --target es2022 --module nodenext --types node".split()
    run(programs / "tsc", *options, "generated.mts", cwd=npm)
    return ["node", npm / "generated.mjs"]


@pytest.fixture(scope="module")
def in_go(description, tmp_path_factory):
    directory = shutil.copytree(HERE / "go_generated", tmp_path_factory.mktemp("in_go") / "client")
    public_clients.go(directory, directory / "generator", "github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen")
    (directory / "api").mkdir()
    run(
        directory / "generator",
        *"-generate types,client -package api -o api/api.go".split(),
        description,
        cwd=directory,
    )
    public_clients.go(directory, directory / "client")
    return [directory / "client"]


@pytest.fixture(params=["in_python", "in_typescript", "in_go"])
def client(request, center):
    """client(command, name, input) → its output."""
    program = [*request.getfixturevalue(request.param), center.url, center.key(role="publisher")]
    return lambda command, name, provided=b"": subprocess.check_output([*program, command, name], input=provided)


def sha256(content):
    return hashlib.sha256(content).hexdigest().encode()


def test_description_is_valid(python, description):
    run(python, "-m", "openapi_spec_validator", description)


def test_client_publishes_and_reads_byte_for_byte(client):
    for name, content in CONTENTS.items():
        assert client("publish", name, content) == sha256(content)
        assert client("read", name) == content
    assert client("read", "missing") == b"not_found"


def test_client_waits_for_a_change(client, center):
    with concurrent.futures.ThreadPoolExecutor() as threads:
        watching = threads.submit(client, "watch", "db/pool.yaml")
        wait_until(lambda: watching.done() or center.watchers() == 1, "the client waits")
        center.publish(SHOP + "db/pool.yaml", "size: 5\n")
        assert watching.result() == sha256(b"size: 5\n")


def test_client_imports_and_exports_a_zip_byte_for_byte(client):
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in CONTENTS.items():
            archive.writestr(f"default/{name}", content)
    assert int(client("import", "shop", packed.getvalue())) == len(CONTENTS)
    with zipfile.ZipFile(io.BytesIO(client("export", "shop"))) as archive:
        assert {name: archive.read(f"default/{name}") for name in CONTENTS} == CONTENTS
