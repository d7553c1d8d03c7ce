"""A string that is set, by the console's operation or by `config-center set`, reads back as that string, and no other
byte of the config changes. The strings are generated from pieces that mean something in some format."""

import itertools
import json
import operator
import random
import tomllib

import pytest

AMBIGUOUS = ["", "012345", "1.10", "NO", "12:30", "null", "0x1F", "~", "true", "1e3", "5", "2027-01-03", ".inf", "[]"]
PIECES = [
    *AMBIGUOUS,
    *" \t\n\r\"'\\#!:=,-?&*|>%@`${}[]",
    *["a", "x y", ": ", " #", "- ", "---", "<<", "'''", '"""', "\\n", "\\u0041", "${KEEP}", "$KEEP", "export "],
    *["é", "中", "😀", "\x01", "\x1b", "\x7f", "\x85", "\xa0", "\u2028", "\ufeff"],
]

# For each format: a content, in which § is the value of the key v, and ways to write the value that is replaced.
TEMPLATES = {
    "yaml": [
        ("# 头\nKEEP:   1.10  # stays\nv: §  # why\nlast: 'x'\n", ["old", "'old'", '"old"', "7"]),
        ("\ufeffKEEP: 1.10\r\n\r\nv: §\r\nlast: x", ["old", "'old'"]),
        ("{KEEP: 1.10, v: §, last: x}\n", ["old", "7"]),
    ],
    "json": [
        ('{\n    "KEEP" :  1.10,\n    "v": §,\n    "last": "头"\n}\n', ['"old"', "7"]),
        ('{"KEEP":1.10,"v":§}', ['"old"', "null"]),
    ],
    "toml": [
        ("# 头\nKEEP   = 1.10 # stays\nv = §  # why\n\n[table]\nlast = 'x'\n", ['"old"', "'old'", '"""old"""', "7"]),
        ("KEEP = 1.10\r\nv=§", ['"old"']),
    ],
    "properties": [("# 头\nKEEP : 1.10\nv = §\nlast x\\\n  y\n", ["old", "7"]), ("KEEP=1.10\r\nv=§", ["old", ""])],
    "env": [
        ("# 头\nexport KEEP=1.10\nv=§ # why\nlast='x'\n", ["old", "'old'", '"old"']),
        ("KEEP=1.10\r\nv=§", ["old", ""]),
    ],
}
INDEPENDENT_PARSERS = {"json": json.loads, "toml": tomllib.loads}

pytestmark = pytest.mark.parametrize("config_format", TEMPLATES)


def generate_strings(generator, count):
    return AMBIGUOUS + ["".join(generator.choices(PIECES, k=generator.randint(1, 4))) for _ in range(count)]


def is_insertion(before, after):
    """Whether `after` is `before` with text inserted at one place."""
    common = sum(1 for _ in itertools.takewhile(bool, map(operator.eq, before, after)))
    return len(after) > len(before) and after.endswith(before[common:])


def list_entries(admin, items):
    return admin.post("/v1/entries", {"items": items}, expect=200).json()["items"]


def read_as_a_program(admin, app):
    """The values of the application, as a library gives them to string fields."""
    snapshot = admin.post(f"/v1/merged/dev/{app}/default", {}, expect=200).json()
    literals = snapshot.get("literals", {})
    return {
        key: value if isinstance(value, str) else literals.get(f"/{key}", json.dumps(value))
        for key, value in snapshot["values"].items()
        if value is not None
    }


@pytest.mark.parametrize("key", ["v", "added"])
def test_the_operation_of_the_console_changes_only_the_value(admin, seed, config_format, key):
    generator = random.Random(seed)
    for value in generate_strings(generator, 60):
        template, old_values = generator.choice(TEMPLATES[config_format])
        before = template.replace("§", generator.choice(old_values))
        item = {"format": config_format, "content": before}
        edit = {"key": key, "value": value, "add": key == "added", "string": True}
        original, edited = list_entries(admin, [item, {**item, "edits": [edit]}])
        case = f"{value!r} in {before!r}: {edited.get('content', edited)!r}"
        assert "error" not in edited, case

        after = edited["content"]
        head, tail = template.split("§")
        assert after.startswith(head) and after.endswith(tail) if key == "v" else is_insertion(before, after), case
        expected = {entry["key"]: (entry["value"], entry["type"]) for entry in original["entries"]}
        actual = {entry["key"]: (entry["value"], entry["type"]) for entry in edited["entries"]}
        assert actual == {**expected, key: (value, "string")}, case
        if parse := INDEPENDENT_PARSERS.get(config_format):
            assert parse(after) == {**parse(before), key: value}, case


def test_programs_get_what_the_command_has_set(cli, admin, app, seed, config_format):
    generator = random.Random(seed)
    address = f"dev/{app}/default/application.{config_format}"
    values = {f"k{number}": value for number, value in enumerate(generate_strings(generator, 40))}
    added = {f"new{number}": value for number, value in enumerate(generate_strings(generator, 40))}
    start, line, end = {
        "yaml": ("# 头\n", "{}:  old  # why\n", "KEEP: 1.10\n"),
        "json": ("{\n", '  "{}" : "old",\n', '  "KEEP": 1.10\n}\n'),
        "toml": ("# 头\n", "{}  = 'old'  # why\n", "KEEP = 1.10\n"),
        "properties": ("# 头\n", "{} = old\n", "KEEP=1.10\n"),
        "env": ("KEEP=1.10\n", "export {}=old # why\n", "# 尾\n"),
    }[config_format]
    before = start + "".join(line.format(key) for key in values) + end
    admin.publish(address, before.encode())

    def read_without_values():
        content = admin.read(address).content
        [listed] = list_entries(admin, [{"format": config_format, "content": content.decode()}])
        for entry in reversed(listed["entries"]):
            if entry["key"] in values:
                content = content[: entry["begin"]] + content[entry["end"] :]
        return content

    layout = read_without_values()
    cli("set", address, *(f"{key}={value}" for key, value in values.items()), "--yes")
    assert read_without_values() == layout
    cli("set", address, *(f"{key}={value}" for key, value in added.items()), "--add", "--yes")
    assert is_insertion(layout, read_without_values())
    assert read_as_a_program(admin, app) == {"KEEP": "1.10", **values, **added}
