from __future__ import annotations

import datetime
import enum
import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, make_dataclass
from decimal import Decimal
from pathlib import Path
from typing import Annotated, Any, Literal, NewType, Optional

import pytest

from config_center import Fake, RefusedError, SettingsError
from config_center._decode import make_decoder
from config_center._keys import KeyUsage
from config_center._snapshot import parse_snapshot


class Level(enum.Enum):
    DEBUG = "debug"
    INFO = "info"


@dataclass(frozen=True)
class Pool:
    size: int = 1


@dataclass
class Tree:
    pool: Pool
    name: str | None
    children: list[Tree] = field(default_factory=list)
    max_size: int = field(default=5, metadata={"key": "max-size"})
    limit: int | None = 3


def holder(kind):
    return make_dataclass("Holder", [("key", kind)])


@pytest.mark.parametrize(
    "kind, text, expected",
    [
        (str, "1234", "1234"),
        (str, "true", "true"),
        (str, '""', ""),
        (int, "8.0", 8),
        (int, "0", 0),
        (float, "2", 2.0),
        (float, "2.5", 2.5),
        (bool, "false", False),
        (Decimal, '"0.10"', Decimal("0.10")),
        (Path, '"/tmp"', Path("/tmp")),
        (datetime.date, '"2030-12-31"', datetime.date(2030, 12, 31)),
        (datetime.datetime, '"2030-12-31T00:00:00Z"', datetime.datetime(2030, 12, 31, tzinfo=datetime.timezone.utc)),
        (Level, '"info"', Level.INFO),
        (Level, '"DEBUG"', Level.DEBUG),
        (Literal["a", 2], "2", 2),
        (Optional[int], "null", None),
        (str | int, "5", 5),
        (int | str, '"5"', "5"),
        (list[str], '["a", 1]', ["a", "1"]),
        (Sequence[Pool], '[{"size": 2}]', [Pool(2)]),
        (tuple[int, ...], "[1, 2]", (1, 2)),
        (tuple[str, int], '["a", 2]', ("a", 2)),
        (frozenset[int], "[1, 1]", frozenset([1])),
        (dict[int, Level], '{"404": "info"}', {404: Level.INFO}),
        (Mapping[str, Any], '{"a": [1.5]}', {"a": [1.5]}),
        (Any, "1.5", 1.5),
        (Annotated[NewType("Port", int), "a note"], "80", 80),
    ],
)
def test_types(kind, text, expected):
    values = parse_snapshot(b'{"cursor": "c", "values": {"key": %s}}' % text.encode()).values
    value = make_decoder(holder(kind))(values, KeyUsage()).key
    assert (value, type(value)) == (expected, type(expected))


@pytest.mark.parametrize(
    "kind, format, value, literal, expected",
    [
        (str, "yaml", 1.1, "1.10", "1.10"),
        (Path, "yaml", 1.1, "1.10", Path("1.10")),
        (Decimal, "yaml", 0.1, "0.10", Decimal("0.10")),
        (Decimal, "yaml", 31, "0x1F", Decimal(31)),
        (Literal["1.1", "1.10"], "yaml", 1.1, "1.10", "1.10"),
        (Literal[420], "yaml", 420, "0644", 420),
        (int, "json", 1e22, "1.0000000000000000000001e22", 10**22 + 1),
        (Any, "yaml", 420, "0644", 420),
        (Literal[7], "env", "007", None, 7),
        (int | str, "env", "007", None, "007"),
        (int | bool, "env", "on", None, True),
        (list[str] | str, "env", 80, None, "80"),
        (tuple[str, int], "env", "a, 02", None, ("a", 2)),
        (list[str], "env", '[1.10, true, "a,b"]', None, ["1.10", "true", "a,b"]),
        (dict[int, Pool], "env", '{"1": {"SIZE": "2"}}', None, {1: Pool(2)}),
    ],
)
def test_a_type_reads_what_is_written(kind, format, value, literal, expected):
    """tests/conformance/vectors.toml has the types that all libraries share."""
    snapshot = {"cursor": "c", "values": {"key": value}, "literals": {"/key": literal}, "formats": {"": format}}
    value = make_decoder(holder(kind))(parse_snapshot(json.dumps(snapshot).encode()).values, KeyUsage()).key
    assert repr(value) == repr(expected)


@pytest.mark.parametrize(
    "kind, value, reason",
    [
        (int, "secret", "key must be an integer"),
        (int, True, "key must be an integer"),
        (int, 1.5, "key must be an integer"),
        (int, None, "key is missing"),
        (bool, 1, "key must be true or false"),
        (str, ["secret"], "key must be a text"),
        (Decimal, "secret", "key must be a number"),
        (datetime.date, "secret", "key must be a date such as 2030-12-31"),
        (Level, "secret", "key must be one of debug, info"),
        (list[str], "secret", "key must be a list"),
        (tuple[int, int], [1], "key must be a list of 2 items"),
        (dict[str, list[Pool]], {"a": [{}, {"size": "secret"}]}, "key.a[1].size must be an integer"),
        (Pool | None, "secret", "key must be a map"),
    ],
)
def test_a_reason_names_the_key_and_not_the_value(kind, value, reason):
    with pytest.raises(RefusedError) as refused:
        Fake(holder(kind), {"key": value})
    assert refused.value.reason == reason


def test_missing_null_unknown_and_renamed_keys():
    values = {"unknown": 1, "max-size": 7, "limit": None, "children": [{"pool": None, "max-size": None}]}
    assert Fake(Tree, values).value == Tree(Pool(), None, [Tree(Pool(), None)], 7, None)


def test_each_unused_key_is_logged_once_and_without_its_value(caplog):
    fake = Fake(Tree, {"other": {"a": "secret"}, "children": [{"pool": {"sise": "secret"}}]})
    fake.set({"other": 1, "new": "secret", "children": []})
    fake.set({"new": 2})
    Fake(dict, {"other": 1})
    assert [message.partition(": ")[2] for message in caplog.messages] == ["children[0].pool.sise, other", "new"]


def test_a_fake_can_stand_for_an_untyped_config():
    assert Fake(Tree, {"MAX_SIZE": "07", "NAME": 1}, format="env").value == Tree(Pool(), "1", max_size=7)


def test_an_unsupported_type_fails_before_its_key_is_set():
    with pytest.raises(SettingsError, match="complex"):
        Fake(holder(complex | None))
