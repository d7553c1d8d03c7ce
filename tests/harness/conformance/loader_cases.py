"""The configs and types of the differential test. tests/conformance/README.md says how a type is described."""

import dataclasses
import json
import re
import tomllib

import yaml

from harness import ROOT

SCALAR_TYPES = ("string", "bool", "int", "float", "any")


@dataclasses.dataclass(frozen=True)
class Case:
    format: str
    text: str
    type: object
    path: str | None = None  # of a real file
    options: dict = dataclasses.field(default_factory=dict)  # of a class of pydantic-settings
    language: str | None = None  # the only one that has the type


REAL_FILES = """
    tests/data/spring-services/*.yml  tests/data/notifications/*.json  tests/data/flagd.toml  examples/*/*.y*ml
    examples/*/*.json  monitoring/*/*.yml  packaging/config.yaml  packaging/helm/config-center/*.yaml
    packaging/helm/config-center/*.json  CMakePresets.json  clients/node/package.json  clients/python/pyproject.toml
    ruff.toml  src/store/consensus/engine/Cargo.toml  docs/site/navigation.toml
""".split()


def real_cases():
    """Each file with the type that a programmer would declare for it, and without a type."""
    for pattern in REAL_FILES:
        files = sorted(ROOT.glob(pattern))
        assert files, f"no file matches {pattern}"
        for file in files:
            format, text = file.suffix[1:].replace("yml", "yaml"), file.read_text()
            parse = {"yaml": yaml.safe_load, "json": json.loads, "toml": tomllib.loads}[format]
            # The loaders read one document. Each of a file with several stands for a file of its own.
            for document in re.split("(?m)^---\n", text) if format == "yaml" else [text]:
                # Spring's documents for a profile are not merged without it.
                if isinstance(data := parse(document), dict) and "on-profile" not in document:
                    path = str(file.relative_to(ROOT))
                    yield Case(format, document, infer_type([data]), path)
                    yield Case(format, document, {"struct": dict.fromkeys(data, "any")}, path)


def infer_type(samples):
    samples = [sample for sample in samples if sample is not None]
    kinds = {type(sample) for sample in samples}
    if kinds == {list}:
        return {"list": infer_type([item for sample in samples for item in sample])}
    if kinds == {dict}:
        keys = dict.fromkeys(key for sample in samples for key in sample)
        return {"struct": {str(key): infer_type([sample.get(key) for sample in samples]) for key in keys}}
    names = {str: "string", bool: "bool", int: "int", float: "float"}
    return "float" if kinds == {int, float} else names.get(kinds.pop(), "any") if len(kinds) == 1 else "any"


SCALARS = {
    "yaml": r"""
        hello | 订单 | a b | a#b | a #b | http://a:80/?b=c | ${HOME} | 1.2.3 | 10s | '' | "" | ~ | null | Null | 'null'
        true | True | TRUE | tRue | false | 'true' | yes | No | on | OFF | y | N | 'yes'
        0 | -0 | 5 | -5 | +5 | '5' | 007 | 0644 | 089 | 0o17 | 0x1F | -0x1F | 0b11 | 1_000 | 12:30 | 1,000
        9007199254740991 | 9007199254740993 | 9223372036854775807 | 18446744073709551616
        0.1 | 1.10 | 5.0 | 5. | .5 | -.5 | +1.5 | 1e3 | 1E3 | 1e-3 | 1.5e+3 | 1.5e3 | 1_0.5 | 20240101.1 | '0.5'
        .inf | -.inf | .NaN | inf | 2026-01-02 | 2026-01-02T03:04:05Z | '2026-01-02'
        !!str 5 | !!float 5 | !!int "5" | &a 1.10 | "a\tb\u00e9\x41" | 'it''s'
    """,
    "json": r"""
        "hello" | "" | "5" | "true" | "yes" | "a\/b\n\u00e9\ud83d\ude00" | "${HOME}" | ".inf" | null | true | false
        0 | -5 | 1.10 | 5.0 | 1e3 | 1E-3 | 0.30000000000000004 | 1e308 | 9007199254740993 | 18446744073709551616
    """,
    "toml": r"""
        "hello" | 'C:\new' | "\u00e9\t" | "5" | true | 5 | +5 | 0x1F | 0o17 | 0b11 | 1_000 | 9223372036854775807
        1.10 | 5.0 | 1e3 | 1_0.5 | inf | -inf | nan | 2026-01-02 | 2026-01-02T03:04:05Z | 03:04:05
    """,
    "env": r"""
        hello | 订单 | a b | a#b | a #b | a=b | http://a:80/?b=c | '' | "" | null | " a " | 'a # b' | "a" # b | C:\new
        "a\nb" | 'a\nb' | "a\"b" | "a\\b" | it's | pa$$word | a$ | $FIRST | ${FIRST} | "${FIRST}:80" | '${FIRST}'
        ${MISSING} | ${MISSING:-80} | true | True | FALSE | yes | off | y | t | 0 | 1 | 5 | -5 | +5 | "5" | 007 | 0x1F
        1_000 | 9007199254740993 | 0.1 | 0.10 | 5.0 | .5 | 1e3 | inf | 2026-01-02 | a,b | [1] | {"a":1}
    """,
}
TEMPLATES = {"yaml": "value: %s\n", "json": '{"value": %s}', "toml": "value = %s\n", "env": "FIRST=1.10\nVALUE=%s\n"}

STRINGS, NUMBERS = {"list": "string"}, {"list": "int"}
POOL = {"struct": {"name": "string", "size": "int"}}
# The format, the text, and the type of `value`.
DOCUMENTS = [
    ("yaml", "value:\n", POOL),
    ("yaml", "value: |\n  a\n   b\n\n", "string"),
    ("yaml", "value: |\n  a", "string"),
    ("yaml", "value: |+\n  a\n\n", "string"),
    ("yaml", "value: >-\n  a\n  b\n\n  c\n", "string"),
    ("yaml", "value: a\n  b\n", "string"),
    ("yaml", "\ufeff---\r\nvalue: a\r\n...\r\n", "string"),
    ("yaml", "value: []\n", STRINGS),
    ("yaml", "value: {}\n", {"map": "string"}),
    ("yaml", "value:\n- [1, 2]\n- []\n", {"list": NUMBERS}),
    ("yaml", "value: [a, ~, {}]\n", {"list": "any"}),
    ("yaml", "value: {a.b: 1, a: 2, 'c[0]': 3, d/~e: 4, A: 5, '': 6}\n", {"map": "int"}),
    ("yaml", "value: {404: a}\n", {"map": "string"}),
    ("yaml", "value: {404: a}\n", "any"),
    ("yaml", "value: {name: a, size: 2, other: 3}\n", POOL),
    ("yaml", "base: &base {name: a, size: 2}\nvalue: *base\n", POOL),
    ("yaml", "base: &base {name: a, size: 2}\nvalue: {size: 3, <<: *base}\n", POOL),
    ("yaml", "a: &a {size: 1}\nb: &b {name: b, size: 2}\nvalue: {<<: [*a, *b]}\n", POOL),
    ("json", '{"value": {"a.b": 1, "a": 2, "c[0]": 3, "d/~e": 4, "A": 5, "": 6}}', {"map": "int"}),
    ("json", '{"value": [{"name": "a"}, {"size": 2, "other": null}]}', {"list": POOL}),
    ("json", '{"value": [[], {}, null]}', "any"),
    ("toml", 'value.name = "a"\nvalue.size = 2\n', POOL),
    ("toml", '[[value]]\nname = "a"\n[[value]]\nsize = 2\n', {"list": POOL}),
    ("toml", '[value]\n"a.b" = 1\na = 2\n', {"map": "int"}),
    ("toml", 'value = """\na\\\n  b\n"""\n', "string"),
    ("env", "VALUE=\n", "string"),
    ("env", "# a comment\r\n\r\nexport VALUE = a\r\n", "string"),
    ("env", 'VALUE="a\nb"\n', "string"),
    ("env", "VALUE=a\nVALUE=${VALUE}b\n", "string"),
    ("env", "VALUE=${LATER}\nLATER=a\n", "string"),
    ("env", "value=a\n", "string"),
    ("env", "VALUE=a\nA.B=1\n", "string"),
    ("env", 'VALUE=["a", "b"]\n', STRINGS),
    ("env", 'VALUE=\'{"name": "a", "size": 2}\'\n', POOL),
]

# The format, the text of `value`, and its type in loaders/go/types.go.
GO_DOCUMENTS = [
    ("yaml", "{server: {port: 1}, url: a, cache: {size: 2, port: 3}, region: eu, zone: b, size: 4}", "embedding"),
    ("yaml", "{server: {}}", "embedding"),
    ("json", '{"server": {"port": 1}, "url": "a", "size": 2, "port": 3, "REGION": "eu", "zone": "b"}', "embedding"),
    ("json", '{"Server": null}', "embedding"),
    ("yaml", "{yaml_name: a, password: 1.10, computed: c, dash: d, maxidle: 1, id: 2, on: yes, a: 1, b: 2}", "tags"),
    ("yaml", """{quoted: '"a"', private: a}""", "tags"),
    ("json", '{"jsonname": "a", "password": "b", "computed": "c", "-": "d", "maxIdle": 1, "a": 0.1, "b": 2}', "tags"),
    ("json", r'{"id": "9007199254740993", "on": "false", "quoted": "\"a\"", "private": "a"}', "tags"),
    ("yaml", "{z: [1, 1.0], port: 1, url: a, b: {c: off}, d: ~}", "inline"),
    ("yaml", "{timeout: 1h30m, since: 2026-01-02 03:04:05, level: warn, codes: {404: 1.10, -1: off}}", "standard"),
    ("yaml", "{weights: {'::1': 0x10}, flags: {true: .inf}, pair: [1, 2], key: [1, 2], number: 1.10}", "standard"),
    ("yaml", "{big: 123456789012345678901234567890, servers: {a: {port: 1}, b: ~}, since: 2026-01-02}", "standard"),
    ("json", '{"timeout": 5000, "since": "2026-01-02T03:04:05.6+08:00", "level": "WARN+1", "pair": [1]}', "standard"),
    ("json", '{"codes": {"404": "a"}, "weights": {"::1": 2}, "key": "YQ==", "number": 1.10}', "standard"),
    ("json", '{"big": 123456789012345678901234567890, "servers": {"a": {"port": 1}, "b": null}}', "standard"),
    ("json", '{"timeout": "5s", "idle": "1m", "optional": null, "retries": [{"mode": "a"}]}', "json-methods"),
    ("json", '{"idle": null, "optional": 1.10, "raw": {"a": {"z":[1E3,"<"],"b":null}, "b": null}}', "json-methods"),
    ("yaml", "{retries: {a: 1, b: {mode: off}}, order: {z: 1, 404: 2, a: 3}, names: [a, 1.10, no]}", "yaml-methods"),
    ("yaml", "{exported: {timeout: 5s}}", "yaml-methods"),
    ("yaml", "{version: 1.10, mode: 0644, debug: on, limit: -.inf, day: 2026-01-02, codes: {404: 5}}", "node-defaults"),
    ("yaml", "{z: [1.10, '5', 0x1F, True, ~, 089, 2026-01-02], 404: off}", "yaml.Node"),
    ("yaml", "1.10", "yaml.Node"),
]

SETTINGS = {"struct": {"debug": "bool", "version": "string", "limit": "int", "hosts": STRINGS, "pool": POOL}}
VARIABLES = """\
SHOP_DEBUG=False
SHOP_VERSION=1.10
SHOP_HOSTS=["a", "b"]
SHOP_POOL={"name": "json", "size": 1}
SHOP_POOL__SIZE=02
SHOP_POOL.NAME=dotted
DEBUG=1
version=2.0
POOL__NAME=none
OTHER=x
"""
SETTINGS_OPTIONS = [
    {},
    {"case_sensitive": True},
    {"env_prefix": "SHOP_"},
    {"env_prefix": "shop_", "extra": "allow"},
    {"env_prefix": "SHOP_", "env_nested_delimiter": "__"},
    {"env_prefix": "SHOP_", "env_nested_delimiter": "."},
    {"env_prefix": "SHOP_", "enable_decoding": True, "dotenv_filtering": "match_prefix", "extra": "allow"},
    {"env_nested_delimiter": "__", "env_parse_none_str": "none"},
]


def generated_cases():
    """Each scalar as each type, documents with each kind of syntax, and the options of pydantic-settings."""
    for format, lines in SCALARS.items():
        for scalar in (scalar for line in lines.strip().splitlines() for scalar in line.strip().split(" | ")):
            for type in SCALAR_TYPES:
                yield Case(format, TEMPLATES[format] % scalar, {"struct": {"value": type}})
    for format, text, type in DOCUMENTS:
        yield Case(format, text, {"struct": {"value": type}})
    for format, text, type in GO_DOCUMENTS:
        yield Case(format, TEMPLATES[format] % text, {"struct": {"value": type}}, language="go")
    for options in SETTINGS_OPTIONS:
        yield Case("env", VARIABLES, SETTINGS, options=options)
    yield Case("env", "LIMIT=\n", SETTINGS, options={"env_ignore_empty": True})
