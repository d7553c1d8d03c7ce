"""Misspelled keys in lists, maps and models. tests/conformance has the plain cases."""

import contextlib
from dataclasses import dataclass, field

import pytest
from pydantic import AliasChoices, BaseModel, Field
from pydantic_settings import BaseSettings

import config_center
from config_center import Fake, RefusedError


@dataclass
class Backend:
    host: str = ""
    port: int = 80


@dataclass
class Shop:
    backends: list[Backend] = field(default_factory=list)
    zones: dict[str, Backend] = field(default_factory=dict)
    spare: Backend | None = None


class Model(BaseModel):
    backends: list[Backend] = []
    zones: dict[str, Backend] = {}
    spare: Backend | int | None = None


def expect(reason):
    return pytest.raises(RefusedError, match=reason) if reason else contextlib.nullcontext()


A, B = {"host": "a", "port": 1}, {"host": "b", "note": "unused"}


@pytest.mark.parametrize("kind", [Shop, Model])
@pytest.mark.parametrize(
    "change, reason",
    [
        ({"backends": [{"host": "a", "prot": 1}, B]}, r"backends\[0\].port is gone, .* new key backends\[0\].prot"),
        ({"zones": {"eu": {"hots": "a", "prot": 1}}}, "zones.eu.host, zones.eu.port are gone, .* keys zones.eu.hots, "),
        ({"spare": {"host": "a", "prot": 1}}, "spare.port is gone"),
        ({"backends": [B, A]}, None),
        ({"backends": [A], "new": 1}, None),
        ({"zones": {"us": B}}, None),
    ],
)
def test_only_an_item_or_entry_that_remains_can_lose_a_key(kind, change, reason):
    first = {"backends": [A, B], "zones": {"eu": A}, "spare": A}
    fake = Fake(kind, first)
    with expect(reason):
        fake.set(first | change)


def test_only_a_rollback_can_bring_back_a_misspelled_key(server):
    server.publish(port=1)
    with config_center.open("prod/shop", Backend):
        server.roll_back(prot=1)
        server.wait_for(applied="2")
        server.publish(port=1)
        server.wait_for(applied="3")
        server.publish(prot=1)
        server.wait_for(applied="3", refusal="port is gone, and no field takes the new key prot")


class Settings(BaseSettings):
    timeout: int = Field(0, validation_alias=AliasChoices("timeout", "wait"))


@pytest.mark.parametrize("format", ["env", "yaml"])
@pytest.mark.parametrize(
    "values, reason", [({"TIMEUOT": 1}, "TIMEOUT is gone, .* key TIMEUOT"), ({"WAIT": 1, "NEW": 1}, None)]
)
def test_a_field_of_settings_keeps_its_key_under_another_alias(format, values, reason):
    fake = Fake(Settings, {"TIMEOUT": 1}, format=format)
    with expect(reason):
        fake.set(values)


@pytest.mark.parametrize("kind, reported", [(dict, None), (Backend, []), (Shop, ["port"])])
def test_only_a_type_with_fields_reports_unused_keys(server, kind, reported):
    server.publish(port=1)
    with config_center.open("prod/shop", kind):
        assert server.wait_for(wait="10s")[0].get("unused_keys") == reported
