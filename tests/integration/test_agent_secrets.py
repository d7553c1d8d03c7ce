"""Secrets in the agent and in run: they arrive unchanged, and are in no copy, reason or file that others can read."""

import hashlib
import json
import random
import string
import subprocess
import sys
import urllib.parse

import pytest
import yaml

from harness.agent import wait_for_state
from harness.client import log_in
from harness.command import Command
from harness.errors import has_reason
from harness.node import free_port

pytestmark = pytest.mark.ci

PASSWORD = 'Xq7${x:y}"z/9 &K\\w#v'
PRINT_VARIABLES = ["--", sys.executable, "-c", "import json, os; print(json.dumps(dict(os.environ)))"]


@pytest.fixture
def encrypt(admin, app):
    def call(value):
        return admin.post(f"/v1/encrypt/dev/{app}", value.encode(), expect=200).json()["encrypted"]

    return call


def run_variables(command, *arguments):
    return json.loads(command("run", *arguments, *PRINT_VARIABLES).stdout)


def agent_settings(directory, *files):
    (directory / "agent.json").write_text(json.dumps({"files": files}, default=str))
    return ["agent", "--config", directory / "agent.json"]


def mode_of(file):
    return file.stat().st_mode & 0o777


def without_server():
    """Options for a start at which no server answers."""
    return ["--server", f"http://127.0.0.1:{free_port()}", "--start-timeout", "1ms"]


# --- Values ---


def make_passwords(seed):
    """Random passwords, with many of the characters that mean something in a format or a placeholder."""
    generator = random.Random(seed)
    pieces = [
        *(string.ascii_letters + string.digits + string.punctuation + " \t\n\r"),
        *"é密😀\x7f\x85\u2028\ufeff",
        *["${", "}", "${plain}", "${x:y}", "\\${", "$plain"] * 4,
    ]
    generated = ["".join(generator.choices(pieces, k=generator.randint(1, 12))) for _ in range(30)]
    return [*generated, "k9${x:y}T2", "007", "1.10", "true", "null", " a ", "a\\", "{{plain}}", "a:b"]


FORMATS = {
    "yaml": lambda values: "".join(f"{key}: {value}\n" for key, value in values.items()),
    "json": json.dumps,
    "toml": lambda values: "".join(f'{key} = "{value}"\n' for key, value in values.items()),
    "properties": lambda values: "".join(f"{key}={value}\n" for key, value in values.items()),
    "env": lambda values: "".join(f"{key}={value}\n" for key, value in values.items()),
}


@pytest.mark.parametrize(("seed", "extension"), list(enumerate(FORMATS)))
def test_random_passwords_arrive_unchanged(reader, admin, app, encrypt, tmp_path, seed, extension):
    address = f"dev/{app}/default/shop.{extension}"
    written, expected = {"plain": "other"}, {"plain": "other"}
    passwords = make_passwords(seed)
    for n, password in enumerate(passwords):
        written[f"alone{n}"], expected[f"alone{n}"] = encrypt(password), password
        written[f"url{n}"], expected[f"url{n}"] = f"db://${{alone{n}}}@${{plain}}", f"db://{password}@other"
    first, last = encrypt("a:b/c"), encrypt(passwords[0])
    written |= {"pair": f"{first}:{last}", "triple": f"{last}${{plain}}{first}/{last}"}
    expected |= {"pair": f"a:b/c:{passwords[0]}", "triple": f"{passwords[0]}othera:b/c/{passwords[0]}"}
    admin.publish(address, FORMATS[extension](written))

    for options in ([], without_server()):
        seen = run_variables(reader, *options, "--from", address, "--variable-style", "unchanged")
        assert {key: seen[key] for key in expected} == expected

    (tmp_path / "template").write_text("".join(f"{{{{{key}}}}}|" for key in expected))
    merged = {"configs": [address], "variable_style": "unchanged"}
    files = [{"path": tmp_path / kind, "format": kind, **merged} for kind in ("json", "yaml", "env")]
    files.append({"path": tmp_path / "filled", "template": tmp_path / "template", **merged})
    reader(*agent_settings(tmp_path, *files), "--once")
    as_json = json.loads((tmp_path / "json").read_bytes())
    if extension in ("properties", "env"):  # Their values have no type, so a number is written without quotes.
        as_json = {key: value if isinstance(value, str) else json.dumps(value) for key, value in as_json.items()}
    assert as_json == expected
    assert yaml.load((tmp_path / "yaml").read_bytes(), yaml.BaseLoader) == expected
    assert (tmp_path / "filled").read_bytes().decode() == "".join(f"{value}|" for value in expected.values())
    shell = ["bash", "-c", 'set -a; . "$0"; exec "$@"', tmp_path / "env", *PRINT_VARIABLES[1:]]
    sourced = json.loads(subprocess.run(shell, capture_output=True, check=True).stdout)
    assert {key: sourced[key] for key in expected} == expected


@pytest.mark.parametrize(
    ("name", "content"),
    [
        ("shop.yaml", "db:\n  pool: 4\n  password: {}\n  url: db://${{db.password}}@host\n"),
        ("shop.env", "DB_POOL=4\nDB_PASSWORD={}\nDB_URL=db://${{DB_PASSWORD}}@host\n"),
    ],
)
def test_a_developer_runs_with_a_local_password(node, admin, make_user, app, encrypt, tmp_path, name, content):
    prefix = f"dev/{app}/default/"
    admin.publish(prefix + name, content.format(encrypt(PASSWORD)))
    admin.publish(prefix + "tls.key", "not a variable", secret="true")
    laptop = Command(tmp_path, node, CONFIG_CENTER_TOKEN=make_user("developer", application=app).token)
    refused = laptop("run", "--from", prefix, "--", "env", expect=1)
    assert "set DB_PASSWORD" in refused.stderr and refused.stdout == ""
    assert "refused" not in [item["state"] for item in admin.items("/v1/instances", address=prefix + name)]

    laptop.variables["DB_PASSWORD"] = "local"
    seen = run_variables(laptop, "--from", prefix)
    assert (seen["DB_POOL"], seen["DB_PASSWORD"], seen["DB_URL"]) == ("4", "local", "db://local@host")
    assert laptop("run", "--override", "--from", prefix, "--", "env", expect=1).stdout == ""
    admin.publish(prefix + "more.yaml", "token: t\n", secret="true")
    assert laptop("run", "--from", prefix, "--", "env", expect=1).stdout == ""


# --- Files ---


@pytest.mark.parametrize("is_secret_config", [True, False])
def test_a_file_that_gets_a_secret_is_closed_to_others(reader, admin, address, encrypt, tmp_path, is_secret_config):
    (tmp_path / "all.template").write_text("{{user}} {{password}}")
    (tmp_path / "user.template").write_text("{{user}}")
    files = {
        "raw": {"config": address},
        "merged": {"configs": [address], "format": "json"},
        "filled": {"configs": [address], "template": tmp_path / "all.template"},
        "plain key": {"configs": [address], "template": tmp_path / "user.template"},
        "for a group": {"config": address},
        "with a mode": {"config": address, "mode": "0644"},
    }
    once = [*agent_settings(tmp_path, *({"path": tmp_path / name, **file} for name, file in files.items())), "--once"]
    admin.publish(address, "user: shop\npassword: none\n")
    reader(*once)
    for name in files:
        (tmp_path / name).chmod(0o640 if name == "for a group" else 0o644)
    if is_secret_config:
        admin.publish(address, "user: shop\npassword: none\n", secret="true")
    else:
        admin.publish(address, f"user: shop\npassword: {encrypt(PASSWORD)}\n")
    reader(*once)
    assert {name: mode_of(tmp_path / name) for name in files} == {
        **dict.fromkeys(("raw", "merged", "filled"), 0o600),
        "plain key": 0o600 if is_secret_config else 0o644,
        "for a group": 0o640,
        "with a mode": 0o644,
    }


# --- Copies ---


def read_copies(command):
    return b"".join(file.read_bytes() for file in (command.home / ".cache/config-center").iterdir())


def test_the_copy_opens_only_with_its_access_key(reader, admin, address, app):
    admin.publish(address, "password: Correct4Horse\n", secret="true")
    reader("run", "--from", address, "--", "true")
    assert b"Correct4Horse" not in read_copies(reader) and b"password" not in read_copies(reader)
    assert run_variables(reader, *without_server(), "--from", address)["PASSWORD"] == "Correct4Horse"
    reader.variables["CONFIG_CENTER_TOKEN"] = admin.post("/v1/keys", {"application": app}, expect=201).json()["key"]
    reader("run", *without_server(), "--from", address, "--", "true", expect=1)
    reader("run", "--from", address, "--", "true")
    reader("run", *without_server(), "--from", address, "--", "true")


def test_the_copy_follows_a_new_access_key_in_the_token_file(start, reader, admin, address, app, tmp_path):
    admin.publish(address, "a: 1\n")
    token = tmp_path / "token"
    token.write_text(reader.variables["CONFIG_CENTER_TOKEN"])
    arguments = ["agent", "--token-file", token, "--file", f"{address}={tmp_path}/a"]
    agent = start(*arguments)
    wait_for_state(agent, admin, address, "delivered")
    key = admin.post("/v1/keys", {"application": app}, expect=201).json()["key"]
    token.write_text(key)
    admin.publish(address, "a: 2\n")
    reader_hash = hashlib.sha256(key.encode()).hexdigest().encode()
    copies = reader.home / ".cache/config-center"
    agent.wait_for(lambda: any(reader_hash in file.read_bytes() for file in copies.glob("*.json")), "a new copy")
    agent.end()
    reader(*arguments, "--once", *without_server())


@pytest.fixture
def workload(make_node, tmp_path):
    """A command line whose token is no access key, on a node of its own that the test stops."""
    node = make_node()
    return Command(tmp_path / "workload", node, CONFIG_CENTER_TOKEN=log_in(node).token)


def test_without_a_key_the_copy_has_no_secrets(workload, tmp_path):
    admin, prefix = log_in(workload.node), "dev/shop/default/"
    admin.publish(prefix + "plain.yaml", "pool: 4\n")
    encrypted = admin.post("/v1/encrypt/dev/shop", b"Correct4Horse", expect=200).json()["encrypted"]
    admin.publish(prefix + "value.yaml", f"password: {encrypted}\n")
    admin.publish(prefix + "secret.yaml", "token: Battery5Staple\n", secret="true")
    run = {name: ["run", "--from", f"{prefix}{name}.yaml", "--", "env"] for name in ("plain", "value", "secret")}
    agent = ["agent", "--once", "--file", f"{prefix}secret.yaml={tmp_path}/out"]
    with_key = Command(tmp_path / "with-key", workload.node, **workload.variables, CONFIG_CENTER_COPY_KEY="0f" * 32)
    for command in (workload, with_key):
        for arguments in (*run.values(), agent):
            command(*arguments)
        assert b"Correct4Horse" not in read_copies(command) and b"Battery5Staple" not in read_copies(command)
    workload.node.stop()

    def offline(command, arguments, **kwargs):
        return command(arguments[0], "--start-timeout", "1ms", *arguments[1:], **kwargs)

    assert "POOL=4" in offline(workload, run["plain"]).stdout
    for arguments in (run["value"], run["secret"], agent):
        assert "set CONFIG_CENTER_COPY_KEY" in offline(workload, arguments, expect=1).stderr
    workload.variables["PASSWORD"] = "local"
    assert "PASSWORD=local" in offline(workload, run["value"]).stdout

    (tmp_path / "out").unlink()
    offline(with_key, agent)
    assert (tmp_path / "out").read_text() == "token: Battery5Staple\n"
    assert "PASSWORD=Correct4Horse" in offline(with_key, run["value"]).stdout
    with_key.variables["CONFIG_CENTER_COPY_KEY"] = "1e" * 32
    assert has_reason(offline(with_key, run["value"], expect=1).stderr, "agent_copy_other_key")


def test_a_copy_of_release_2_0_0_opens_and_is_replaced(node, reader, admin, address):
    admin.publish(address, "password: new\n", secret="true")
    reader("run", "--from", address, "--", "true")
    (copy,) = (reader.home / ".cache/config-center").iterdir()
    config = {"key": address, "format": "yaml", "revision": 1, "version": 1, "secret": True}
    old = {
        "servers": [node.url],
        "reader_sha256": hashlib.sha256(reader.variables["CONFIG_CENTER_TOKEN"].encode()).hexdigest(),
        "timeline": "old",
        "revision": 1,
        "configs": [{**config, "content": "password: Correct4Horse\n"}],
    }
    copy.write_text(json.dumps(old))
    for _ in range(2):
        assert run_variables(reader, *without_server(), "--from", address)["PASSWORD"] == "Correct4Horse"
        assert b"Correct4Horse" not in read_copies(reader)


# --- Reasons ---

CHECK = """
import json, os, sys, urllib.parse, yaml
new = yaml.safe_load(open(os.environ["CONFIG_CENTER_FILE"]))
if new["pool"] < 0:
    old, word = yaml.safe_load(open(sys.argv[1]))["word"], new["word"]
    print(old, word, json.dumps(word), ascii(word), urllib.parse.quote_plus(word), word[2:9], sep=" | ")
    print(open(sys.argv[2]).read(), os.environ["CONFIG_CENTER_TOKEN"])
    sys.exit(f"pool must be positive, not {new['pool']}")
"""


def test_a_reason_has_no_secret_and_is_readable(start, reader, admin, make_user, address, app, encrypt, tmp_path):
    new_password, other = "密é" + PASSWORD, f"dev/{app}/default/key.txt"
    admin.publish(address, f"pool: 4\nword: {encrypt('Correct4Horse')}\n")
    admin.publish(other, "Battery5Staple", secret="true")
    check = [sys.executable, "-c", CHECK, tmp_path / "a", tmp_path / "b"]
    files = {"path": tmp_path / "a", "config": address, "check": check}, {"path": tmp_path / "b", "config": other}
    agent = start(*agent_settings(tmp_path, *files))
    wait_for_state(agent, admin, address, "delivered")
    admin.publish(address, f"pool: -3\nword: {encrypt(new_password)}\n")
    reason = wait_for_state(agent, admin, address, "refused")["refusal"]["reason"]
    assert "pool must be positive, not -3" in reason and "*** | *** | " in reason
    output = reason.partition("failed: ")[2]
    forms = [new_password, json.dumps(new_password), ascii(new_password), urllib.parse.quote_plus(new_password)]
    assert reader.variables["CONFIG_CENTER_TOKEN"] not in output
    for secret in (*forms, "Correct4Horse", "Battery5Staple"):
        assert [secret[at : at + 4] for at in range(len(secret) - 3) if secret[at : at + 4] in output] == []
    (seen,) = make_user("developer", application=app).items("/v1/instances", address=address)
    assert seen["refusal"]["reason"] == reason
