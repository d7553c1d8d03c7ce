"""What tests/conformance cannot show: the option in code, pydantic, and a library that lacks its dependency."""

import sys
from dataclasses import dataclass
from typing import Annotated, Literal

import pytest
from pydantic import BaseModel, BeforeValidator, model_validator
from pydantic_settings import BaseSettings

import config_center

PASSWORD = "Correct4Horse"


@pytest.fixture
def start(server, tmp_path):
    """start(**options) → the values. Only the first start gets a response."""
    server.secrets = ["/password"]
    server.publish(password=PASSWORD)

    def start(**options):
        with config_center.open("prod/shop", dict, start_timeout=60 if server.revision else 0.1, **options) as config:
            server.revision = 0
            [copy] = (tmp_path / "copies").iterdir()
            assert PASSWORD.encode() not in copy.read_bytes()
            return config.value

    return start


def hide_cryptography(monkeypatch):
    for name in ["cryptography", *(name for name in sys.modules if name.startswith("cryptography."))]:
        monkeypatch.setitem(sys.modules, name, None)


def test_the_option_takes_precedence_over_the_variable(start, monkeypatch):
    monkeypatch.setenv("CONFIG_CENTER_COPY_KEY", "of the variable")
    start(copy_key="of the option")
    assert start(copy_key="of the option") == {"password": PASSWORD}
    with pytest.raises(config_center.UnavailableError, match="cannot be decrypted"):
        start()


def test_without_cryptography_the_secrets_are_left_out_and_the_messages_say_so(start, monkeypatch, caplog):
    hide_cryptography(monkeypatch)
    assert start(token="ck_1") == {"password": PASSWORD}
    assert "Install the package cryptography" in caplog.text
    with pytest.raises(config_center.UnavailableError, match="without its secrets.*Install the package cryptography"):
        start(token="ck_1")


def test_without_cryptography_an_encrypted_copy_counts_as_missing(start, monkeypatch):
    start(token="ck_1")
    hide_cryptography(monkeypatch)
    with pytest.raises(config_center.UnavailableError, match="cannot be decrypted. Install the package cryptography"):
        start(token="ck_1")


class Anonymous(BaseModel):
    kind: Literal["anonymous"] = "anonymous"
    host: str = ""
    port: int = 0


class Login(BaseModel):
    password: str


class WithRootParser(BaseModel):
    db: Anonymous
    password: str

    @model_validator(mode="before")
    @classmethod
    def move_password(cls, values):
        return {**values, "password": values["db"]["password"]}


class WithListParser(BaseModel):
    db: Annotated[list[Anonymous], BeforeValidator(lambda items: [{"host": item["password"]} for item in items])]


class WithInit(BaseModel):
    db: Anonymous
    url: str = ""

    def __init__(self, **values):
        super().__init__(**values, url=f"db://shop:{values['db'].get('password')}@db")


class WithUnion(BaseModel):
    db: Anonymous | Login


@dataclass
class Unlocked:
    host: str = ""


@dataclass
class Locked:
    password: Literal["Correct4Horse"]


@dataclass
class WithDataclassUnion:
    db: Locked | Unlocked


@pytest.mark.parametrize(
    ("kind", "db", "secret"),
    [
        (WithRootParser, {"password": PASSWORD}, "/db/password"),
        (WithInit, {"password": PASSWORD}, "/db/password"),
        (WithDataclassUnion, {"password": PASSWORD}, "/db/password"),
        (WithListParser, [{"password": PASSWORD}], "/db/0/password"),
        (WithUnion, {"kind": "login", "host": "a", "port": 1, "password": PASSWORD}, "/db/password"),
    ],
)
def test_without_a_key_a_start_fails_if_a_parser_or_any_type_of_a_union_takes_a_secret(server, kind, db, secret):
    server.secrets = [secret]
    server.publish(db=db)
    with config_center.open("prod/shop", kind) as config:
        assert PASSWORD in repr(config.value)
    server.revision = 0
    with pytest.raises(config_center.UnavailableError, match="CONFIG_CENTER_COPY_KEY"):
        config_center.open("prod/shop", kind, start_timeout=0.1)


class Plain(BaseModel):
    db: Anonymous


class Settings(BaseSettings):
    db: Anonymous


@pytest.mark.parametrize("kind", [Plain, Settings])
def test_without_a_key_a_model_that_takes_no_secret_starts(server, kind):
    server.secrets = ["/db/password"]
    server.publish(db={"host": "a", "password": PASSWORD})
    config_center.open("prod/shop", kind).close()
    server.revision = 0
    with config_center.open("prod/shop", kind, start_timeout=0.1) as config:
        assert config.value.db == Anonymous(host="a")
