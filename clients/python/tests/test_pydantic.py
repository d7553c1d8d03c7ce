import datetime
import pickle
import traceback
import uuid
from dataclasses import dataclass
from typing import Literal

import pytest
from pydantic import BaseModel, ConfigDict, Field, SecretStr
from pydantic_settings import BaseSettings, SettingsConfigDict

import config_center
from config_center import Fake, RefusedError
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
    assert len({request["port"] for request in server.requests}) == 1
