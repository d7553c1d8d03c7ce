"""An encrypted value arrives as it was encrypted, and hides nothing beside it: docs/users/secrets.md."""

import json
import random
import tomllib
from xml.etree import ElementTree

import pytest
import yaml

from harness.accounts import make_key
from harness.client import Client, config_path
from harness.command import Command
from harness.errors import has_reason

MEBIBYTE = 1 << 20
PIECES = (
    *"\"'`\\$#!&*|>%@:=,;[]{}()<~/ \t\r\n07aZé密\x7f\x85\u2028\ufeff😀",
    *("${host}", "${x:y}", "\\${", "$host", "${HOST:-d}", ": ", " #", "\r\n", "\\u0041", "]]>", "-->", "SEALED("),
)
LOOKALIKES = ("12345678", "007", "true", "off", "null", "1e5", "1.10", "k9${x:y}T2", "[1, 2]", " padded ")
# Each has the keys `host`, `password`, `url` and `copy`.
TEMPLATES = {
    "a.yaml": "host: db\npassword: TOKEN  # a comment\nurl: 'x://${host}/TOKEN'\ncopy: ${password}\n",
    "a.json": '{"host": "db", "password": "TOKEN",\n"url": "x://${host}/TOKEN",\n"copy": "${password}"}',
    "a.toml": 'host = "db"\npassword = \'TOKEN\'\nurl = "x://${host}/TOKEN"\ncopy = "${password}"\n',
    "a.properties": "host=db\npassword TOKEN\nurl=x://${host}/\\\n  TOKEN\ncopy=${password}\n",
    "a.env": 'host=db\npassword=TOKEN\nurl="x://${host}/TOKEN"\ncopy=${password}\n',
}


def make_passwords(seed: str, count: int) -> list[str]:
    generator = random.Random(seed)
    return [*LOOKALIKES, *("".join(generator.choices(PIECES, k=generator.randint(1, 8))) for _ in range(count))]


def read_text(snapshot: dict, key: str) -> str:
    """What a string field gets."""
    value = snapshot["values"][key]
    return value if isinstance(value, str) else snapshot["literals"].get(f"/{key}", json.dumps(value))


@pytest.fixture
def encrypt(admin, app):
    return lambda value: admin.post(f"/v1/encrypt/dev/{app}", value.encode(), expect=200).json()["encrypted"]


@pytest.fixture
def publish(admin, app):
    return lambda name, content, **kwargs: admin.publish(f"dev/{app}/default/{name}", content.encode(), **kwargs)


@pytest.fixture
def program(node, admin, app):
    return Client(node, make_key(admin, app)["key"], validate=False)


@pytest.fixture
def merged(app):
    return f"/v1/merged/dev/{app}/default"


@pytest.mark.parametrize("name", TEMPLATES)
def test_any_password_arrives_unchanged_in_every_merged_form(app, encrypt, publish, program, merged, name):
    stored = name.replace("a.", "application.")
    for password in make_passwords(name, 25):
        publish(stored, TEMPLATES[name].replace("TOKEN", encrypt(password)))
        expected = {"host": "db", "password": password, "url": f"x://db/{password}", "copy": password}
        snapshot = program.post(merged, {"resolve": True}, expect=200).json()
        assert {key: read_text(snapshot, key) for key in expected} == expected
        assert sorted(snapshot["secrets"]) == ["/copy", "/password", "/url"]
        formats = snapshot["formats"]
        assert formats.get("/password", formats[""]) in ("properties", "env"), "it fills a field of any type"
        assert program.get(merged, query={"resolve": "true"}, expect=200).json()["keys"] == expected
        if name in ("a.yaml", "a.json", "a.toml"):
            document = program.get(merged, query={"resolve": "true", "as": "json"}, expect=200).json()["document"]
            assert json.loads(document) == expected
        if name in ("a.yaml", "a.properties"):
            assert program.get(f"/spring/dev/{app}-default.json", expect=200).json() == expected
        if name == "a.yaml":
            assert yaml.safe_load(program.get(f"/spring/dev/{app}/default/default/{stored}").text) == expected


def test_any_password_arrives_unchanged_in_a_file(admin, app, encrypt, program):
    readers = {
        "a.yaml": ("v: [TOKEN]\n", lambda text: yaml.safe_load(text)["v"][0]),
        "a.json": ('{"v": "TOKEN"}', lambda text: json.loads(text)["v"]),
        "a.toml": ('v = "TOKEN"\n', lambda text: tomllib.loads(text)["v"]),
        "a.xml": ("<v><!-- a comment -->TOKEN</v>", lambda text: ElementTree.fromstring(text).text),
        "a.txt": ("TOKEN", lambda text: text),
    }
    for password in make_passwords("files", 15):
        token = encrypt(password)
        for name, (template, read) in readers.items():
            # Each has a cluster of its own, so that they are not merged.
            address = f"dev/{app}/{name[2:]}/{name}"
            admin.publish(address, template.replace("TOKEN", token).encode())
            assert read(program.read(address).body.decode()) == password, name


def test_a_password_with_a_comma_is_one_item_of_a_list(app, encrypt, publish, program):
    publish("application.properties", f"passwords[]=a,{encrypt('b,c')}\n")
    (source,) = program.get(f"/spring/dev/{app}/default", expect=200).json()["propertySources"]
    assert source["source"] == {"passwords[0]": "a", "passwords[1]": "b,c"}


def test_a_snapshot_lists_the_values_that_have_a_secret(publish, program, merged):
    publish("plain.yaml", "port: 80\nurl: x://${db.password}\nindirect: ${url}\nhome: ${port}\n")
    assert "secrets" not in program.post(merged, {"resolve": True}, expect=200).json()
    publish("db.yaml", "db: {password: horse, pins: [1234], none: null}\na/b: x\n", secret="true")
    publish("a.env", "TOKEN=battery\n", secret="true")
    publish("b.env", "HEADER=${MISSING:-Bearer $TOKEN}\nLEVEL=${MISSING:-info}\n")
    own = {"/db/password", "/db/pins/0", "/a~1b", "/TOKEN", "/HEADER"}
    body = {"configs": ["plain.yaml", "db.yaml", "a.env", "b.env"]}
    assert set(program.post(merged, body, expect=200).json()["secrets"]) == own
    resolved = program.post(merged, body | {"resolve": True}, expect=200).json()
    assert set(resolved["secrets"]) == own | {"/url", "/indirect"}


@pytest.mark.parametrize(
    ("name", "template", "old", "new"),
    [
        ("a.json", '{"password": "TOKEN"}', "(", "\\u0028"),
        ("a.json", '{"password": "TOKEN"}', "SEALED", "\\u0053EALED"),
        ("a.yaml", 'password: "TOKEN"', "(", "\\x28"),
        ("a.toml", 'password = "TOKEN"', "(", "\\U00000028"),
        ("a.properties", "password=TOKEN", "(", "\\("),
        ("a.properties", "password=TOKEN", "SEALED", "SEA\\\n  LED"),
        ("a.xml", "<password>TOKEN</password>", "(", "&#x28;"),
    ],
)
def test_an_escaped_marker_is_refused(admin, app, encrypt, name, template, old, new):
    content = template.replace("TOKEN", encrypt("horse").replace(old, new))
    refused = admin.put(config_path(f"dev/{app}/default/{name}"), content.encode(), expect=400)
    assert has_reason(refused, "encrypted_value_escaped")


@pytest.mark.parametrize("name", TEMPLATES)
def test_an_encrypted_value_does_not_lower_the_size_limit(app, encrypt, publish, program, merged, name):
    password = "a: \"b\" 'c' #d \\ ${host}\n"
    content = TEMPLATES[name].replace("TOKEN", encrypt(password))
    line = {"a.yaml": "k{:06}: {}\n", "a.json": '"k{:06}": "{}", ', "a.toml": 'k{:06} = "{}"\n'}.get(
        name, "k{:06}={}\n"
    )
    count = (MEBIBYTE - len(content)) // len(line.format(0, "v" * 200))
    padding = "".join(line.format(number, "v" * 200) for number in range(count))
    # The JSON has its password on a line of a mebibyte.
    publish(name, "{" + padding + content[1:] if name == "a.json" else padding + content)
    values = program.post(merged, {"resolve": True}, expect=200).json()["values"]
    assert (values["password"], len(values)) == (password, count + 4)
    if name in ("a.json", "a.toml"):
        text = program.read(f"dev/{app}/default/{name}").text
        values = json.loads(text) if name == "a.json" else tomllib.loads(text)
        assert (values["password"], values["url"]) == (password, "x://${host}/" + password)


def test_a_large_config_is_refused_if_a_line_alone_would_be_misread(admin, app, encrypt, publish, program):
    address, padding, token = f"dev/{app}/default/a.yaml", "# padding\n" * 10_000, encrypt("a, b")
    refused = admin.put(config_path(address), f"{padding}v: [\n  {token},\n  c\n]\n".encode(), expect=400)
    assert has_reason(refused, "encrypted_value_not_on_one_line")
    publish("a.yaml", f'{padding}# {token}\nv: [\n  "{token}",\n  c\n]\n')
    assert yaml.safe_load(program.read(address).text) == {"v": ["a, b", "c"]}


def test_a_person_sees_the_plain_keys_of_the_merged_view(node, admin, app, make_user, encrypt, publish, merged):
    token, viewer = encrypt("correct-horse"), make_user("viewer", application=app)
    publish("plain.yaml", f"port: 80\npassword: {token}\nurl: x:${{port}}/${{password}}\nheader: ${{hidden}}\n")
    publish("tokens.yaml", "hidden: battery\n", secret="true")
    query = {"resolve": "true", "as": "yaml"}
    # The second round gets cached responses.
    for _ in range(2):
        full = admin.get(merged, query=query, expect=200).json()
        assert full["keys"]["url"] == "x:80/correct-horse" and "masked" not in full
        seen = viewer.get(merged, query=query, expect=200)
        assert seen.json()["keys"] == {"port": "80", "password": token, "url": f"x:80/{token}", "header": "${hidden}"}
        assert seen.json()["masked"] == [f"dev/{app}/default/tokens.yaml"]
        assert "correct-horse" not in seen.text and "battery" not in seen.text
        only_secret = {"configs": "tokens.yaml"}
        assert admin.get(merged, query=only_secret, expect=200).json()["keys"] == {"hidden": "battery"}
        assert viewer.get(merged, query=only_secret, expect=200).json()["keys"] == {}
    viewer.get(merged, headers={"X-Config-Values": "decrypted"}, expect=403)
    viewer.get(merged, headers={"X-Config-Instance": "shop-1"}, expect=403)
    viewer.post(merged, {}, expect=403)
    Client(node, make_key(admin, app, secrets=False)["key"]).get(merged, expect=403)


def test_get_prints_the_plain_keys_of_the_merged_view(node, app, make_user, encrypt, publish, tmp_path):
    token, scope = encrypt("correct-horse"), f"dev/{app}"
    cli = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=make_user("viewer", application=app).token)
    publish("plain.yaml", f"port: 80\ndb: {{password: {token}}}\n")
    assert cli("get", scope, "--merged").stdout == f"port=80\ndb.password={token}\n"
    publish("tokens.yaml", "hidden: battery\n", secret="true")
    result = cli("get", scope, "--merged", "port")
    assert result.stdout == "80\n" and f"{scope}/default/tokens.yaml" in result.stderr
    # These are for programs.
    file = tmp_path / "merged"
    for words in (["db"], ["db.password"], ["hidden"], ["--output-file", file]):
        result = cli("get", scope, "--merged", *words, expect=1)
        assert not result.stdout and "reveal" in result.stderr
    assert not file.exists()
