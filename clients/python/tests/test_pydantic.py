import datetime
import json
import pickle
import traceback
import uuid
from dataclasses import dataclass
from decimal import Decimal
from pathlib import Path
from typing import Annotated, Literal

import pytest
from pydantic import AliasChoices, BaseModel, BeforeValidator, ConfigDict, Field, Json, SecretStr, StrictBool
from pydantic import create_model, model_validator
from pydantic_settings import BaseSettings, DotEnvSettingsSource, SettingsConfigDict
from typing_extensions import TypedDict

import config_center
from config_center import Fake, RefusedError
from config_center._decode import make_decoder
from config_center._keys import KeyUsage
from config_center._snapshot import parse_snapshot
from config_center.pydantic_settings import ConfigCenterSource


class Database(BaseModel):
    password: SecretStr | None = None
    size: int = Field(1, gt=0, alias="pool-size")
    hosts: list[str] = []
    port: int | str = 0
    id: uuid.UUID | None = None


class Settings(BaseSettings):
    model_config = SettingsConfigDict(env_prefix="SHOP_", env_nested_delimiter="__")
    greeting: str = ""
    database: Database = Database()


class CenterFirst(Settings):
    @classmethod
    def settings_customise_sources(cls, settings_cls, init_settings, env_settings, **_):
        return init_settings, ConfigCenterSource(settings_cls, "prod/shop"), env_settings


def test_a_text_field_takes_numbers_and_booleans():
    value = Fake(Database, {"password": 1234, "hosts": [1.5, True], "port": 80, "pool-size": 2, "other": 1}).value
    assert value == Database(password="1234", hosts=["1.5", "true"], port=80, **{"pool-size": 2})


def decode(kind, **snapshot):
    """Returns the value and the unused keys."""
    keys = KeyUsage()
    value = make_decoder(kind)(parse_snapshot(json.dumps({"cursor": "c", **snapshot}).encode()).values, keys)
    return value, keys.unused


class Image(TypedDict):
    tag: str


class Tagged(BaseModel):
    kind: Literal["tagged"]
    version: str


class Counted(BaseModel):
    kind: Literal["counted"]
    version: float


@pytest.mark.parametrize(
    "kind, format, value, expected",
    [
        (str | None, "yaml", 1.1, "1.10"),
        (str | list[str], "yaml", 1.1, "1.10"),
        (float | str, "yaml", 1.1, 1.1),
        (Path, "yaml", 1.1, Path("1.10")),
        (Decimal, "yaml", 1.1, Decimal("1.10")),
        (Literal["1.10"], "yaml", 1.1, "1.10"),
        (tuple[float, str], "yaml", [1.1, 1.1], (1.1, "1.10")),
        (Image | None, "yaml", {"tag": 1.1}, {"tag": "1.10"}),
        (Image | str, "yaml", {"tag": 1.1}, {"tag": "1.10"}),
        (float, "yaml", "-.inf", float("-inf")),
        (StrictBool, "yaml", "off", False),
        (list[int], "env", "1, 02", [1, 2]),
        (Image, "env", '{"TAG": 1.10}', {"tag": "1.10"}),
        (Json[list[int]], "env", "[1]", [1]),
        (Annotated[list[str], BeforeValidator(lambda text: text.split())], "env", 80, ["80"]),
        (
            Annotated[Counted | Tagged, Field(discriminator="kind")],
            "yaml",
            {"kind": "tagged", "version": 1.1},
            Tagged(kind="tagged", version="1.10"),
        ),
    ],
)
def test_a_field_of_a_model_reads_what_is_written(kind, format, value, expected):
    literals = dict.fromkeys(["/key", "/key/1", "/key/tag", "/key/version"], "1.10") if format == "yaml" else {}
    model, unused = decode(
        create_model("Model", key=(kind, ...)), values={"key": value}, literals=literals, formats={"": format}
    )
    assert (repr(model.key), unused) == (repr(expected), [])


def test_a_key_is_unused_only_if_the_model_cannot_take_it():
    class Open(Database, extra="allow"):
        pass

    class Migrating(Database):
        @model_validator(mode="before")
        @classmethod
        def rename(cls, values):
            return {"port": values["other"]}

    assert [decode(kind, values={"other": 1})[1] for kind in (Database, Open, Migrating)] == [["other"], [], []]


@pytest.mark.parametrize(
    "config, variables, unused",
    [
        ({}, {"GREETING": "1.10", "DATABASE": '{"hosts": ["a"]}', "LEGACY": 5}, []),
        (
            {"env_prefix": "SHOP_", "extra": "ignore"},
            {"SHOP_GREETING": True, "GREETING": "b", "LIMIT": 5},
            ["GREETING"],
        ),
        ({"env_prefix": "SHOP_", "extra": "allow"}, {"SHOP_COLOR": 1}, []),
        ({"env_nested_delimiter": "__"}, {"DATABASE__PORT": 80, "DATABASE__HOSTS": '["a"]'}, []),
        ({"case_sensitive": True, "extra": "ignore"}, {"GREETING": "a", "greeting": "b"}, ["GREETING"]),
        ({"env_ignore_empty": True}, {"LIMIT": ""}, []),
        ({"env_parse_none_str": "none"}, {"LIMIT": "none"}, []),
    ],
)
def test_settings_get_from_an_env_config_what_they_get_from_the_file(config, variables, unused, tmp_path):
    class Shop(BaseSettings, **config):
        greeting: str = ""
        database: Database = Database()
        limit: int | None = Field(1, validation_alias=AliasChoices("limit", "legacy"))

    lines = [f"{name}='{value if isinstance(value, str) else json.dumps(value)}'" for name, value in variables.items()]
    (tmp_path / ".env").write_text("\n".join(lines))
    assert decode(Shop, values=variables, formats={"": "env"}) == (Shop(_env_file=tmp_path / ".env"), unused)


def test_variables_override_other_formats_in_settings_and_unknown_keys_are_not_refused():
    values = {"greeting": "a", "database": {"port": 1, "hosts": [1.1]}, "color": "red"}
    values |= {"SHOP_DATABASE__PORT": 2, "OTHER": {"a": 1}}
    formats = {"": "yaml", "/SHOP_DATABASE__PORT": "env", "/OTHER": "env"}
    assert decode(Settings, values=values, formats=formats, literals={"/database/hosts/0": "1.10"}) == (
        Settings(greeting="a", database={"port": "2", "hosts": ["1.10"]}),
        ["color", "OTHER.a"],
    )


def test_nested_settings_take_the_variables_with_their_own_prefix(monkeypatch):
    class Cache(BaseSettings, env_prefix="CACHE_", env_file=".env", extra="ignore"):
        host: str
        port: int = 1

    class Shop(BaseSettings):
        cache: Cache = Field(default_factory=Cache)

    monkeypatch.setenv("CACHE_PORT", "3")
    shop, unused = decode(Shop, values={"CACHE_HOST": "a", "CACHE_PORT": 2, "OTHER": 1}, formats={"": "env"})
    assert (shop.cache.host, shop.cache.port, unused) == ("a", 3, ["OTHER"])


def test_settings_keep_their_own_source_for_env_files():
    class Commas(DotEnvSettingsSource):
        def decode_complex_value(self, field_name, field, value):
            return value.split(",")

    class Shop(BaseSettings):
        hosts: list[str] = []

        @classmethod
        def settings_customise_sources(cls, settings_cls, **_):
            return (Commas(settings_cls, env_prefix="SHOP_"),)

    assert Fake(Shop, {"SHOP_HOSTS": "a,b"}, format="env").value.hosts == ["a", "b"]


@pytest.mark.filterwarnings("ignore:Config key")
@pytest.mark.parametrize("config", [{"yaml_config_section": "apps.shop"}, {"toml_table_header": ("apps", "shop")}])
def test_settings_can_name_their_section(config):
    class Shop(Settings):
        model_config = config

    assert Fake(Shop, {"greeting": "a", "apps": {"shop": {"greeting": "b"}}}).value.greeting == "b"


def test_a_strict_model_in_a_dataclass():
    class Strict(BaseModel):
        model_config = ConfigDict(strict=True)
        day: datetime.date

    @dataclass
    class Shop:
        sale: Strict

    assert Fake(Shop, {"sale": {"day": "2030-12-31"}}).value.sale.day == datetime.date(2030, 12, 31)
    with pytest.raises(RefusedError, match="sale.day: Field required"):
        Fake(Shop, {"sale": {}})


def test_a_refusal_quotes_no_value():
    class Cat(BaseModel):
        kind: Literal["cat"]

    class Dog(BaseModel):
        kind: Literal["dog"]

    class Shop(Database):
        pet: Cat | Dog = Field(discriminator="kind")

    secret = "hunter2"
    with pytest.raises(RefusedError) as refused:
        Fake(Shop, {"pool-size": 0, "id": secret, "pet": {"kind": secret}})
    assert refused.value.reason == (
        "pool-size: Input should be greater than 0; id: Input is invalid (uuid_parsing); "
        "pet: Input is invalid (union_tag_invalid)"
    )
    assert secret not in "".join(traceback.format_exception(refused.value))


def test_variables_have_priority_in_settings(monkeypatch):
    monkeypatch.setenv("SHOP_DATABASE__HOSTS", '["local"]')
    value = Fake(Settings, {"GREETING": 1, "database": {"hosts": ["a"], "port": 5}, "unknown": 1}).value
    assert value == Settings(greeting="1", database={"hosts": ["local"], "port": 5})
    assert pickle.loads(pickle.dumps(value)) == value


def test_a_source_sets_the_priority_and_needs_no_server_in_a_fake(monkeypatch):
    monkeypatch.setenv("SHOP_GREETING", "variable")
    fake = Fake(CenterFirst)
    assert fake.value.greeting == "variable"
    fake.set({"greeting": "center"})
    assert fake.value.greeting == "center"


def test_a_source_reads_once_and_keeps_the_good_copy(server):
    server.publish(greeting=1234, unknown=1)
    assert CenterFirst().greeting == "1234"
    server.publish(database={"pool-size": 0})
    assert CenterFirst().greeting == "1234"
    assert CenterFirst(greeting="argument").greeting == "argument"


def test_a_class_with_a_source_follows_changes(server):
    server.publish(greeting="one")
    with config_center.open("prod/shop", CenterFirst) as config:
        server.publish(greeting="two")
        server.wait_for(applied="2")
        assert config.value.greeting == "two"
    assert len({request["process"]["id"] for request in server.requests}) == 1
