"""Reads each case with a usual loader and with the library. See "The differential test" in ../../README.md."""

import json
import sys
from typing import Any

import dotenv
import pydantic
import pydantic_settings

import config_center

SCALARS = {"string": str, "bool": bool, "int": int, "float": float, "any": Any}
SOURCES = {
    "yaml": pydantic_settings.YamlConfigSettingsSource,
    "json": pydantic_settings.JsonConfigSettingsSource,
    "toml": pydantic_settings.TomlConfigSettingsSource,
    "env": pydantic_settings.DotEnvSettingsSource,
}


def make_type(description, base=pydantic.BaseModel):
    if isinstance(description, str):
        return SCALARS[description]
    [(kind, inner)] = description.items()
    if kind == "list":
        return list[make_type(inner)]
    if kind == "map":
        return dict[str, make_type(inner)]
    fields = {}
    for index, (key, member) in enumerate(inner.items()):
        is_name = key.isidentifier() and key[0] != "_" and not hasattr(base, key)
        field = pydantic.Field(None) if is_name else pydantic.Field(None, alias=key)
        fields[key if is_name else f"field{index}"] = (make_type(member) | None, field)
    return pydantic.create_model("Model", __base__=base, **fields)


def with_pydantic_settings(case):
    def make_class(*files):
        class Base(pydantic_settings.BaseSettings, **{"extra": "ignore", **case["options"]}):
            @classmethod
            def settings_customise_sources(cls, settings_cls, **_):
                return tuple(SOURCES[case["format"]](settings_cls, file) for file in files)

        return make_type(case["type"], Base)

    return lambda: make_class(case["file"])().model_dump(), lambda: read(case, make_class()).model_dump()


def with_dotenv(case):
    return lambda: dotenv.dotenv_values(case["file"]), lambda: read(case, make_type(case["type"]))


def read(case, kind):
    with config_center.open(sys.argv[1], kind, configs=[case["config"]]) as config:
        return config.value


def to_json(value):
    """Keeps the differences that JSON would hide."""
    if isinstance(value, dict):
        return {key if isinstance(key, str) else f"<{key!r}>": to_json(member) for key, member in value.items()}
    if isinstance(value, list):
        return [to_json(item) for item in value]
    return value if isinstance(value, str | int | float | None) else f"<{value!r}>"


def attempt(load):
    try:
        return {"value": to_json(load())}
    except Exception as error:
        return {"error": str(error)}


for case in json.load(sys.stdin):
    loader, library = {"pydantic-settings": with_pydantic_settings, "python-dotenv": with_dotenv}[case["loader"]](case)
    print(json.dumps({"loader": attempt(loader), "library": attempt(library)}))
