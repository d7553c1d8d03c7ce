"""How Python parsers read documents. Input and output: script/parsers."""

import base64
import datetime
import json
import sys
import tomllib

import ruamel.yaml
import tomli
import yaml


def to_tagged_json(value):
    match value:
        case bool() | None | str():
            return value
        case int():
            return {"$int": str(value)}
        case float():
            return {"$float": repr(value)}
        case dict():
            return {
                key if isinstance(key, str) else f"!{type(key).__name__} {key}": to_tagged_json(entry)
                for key, entry in value.items()
            }
        case list() | tuple():
            return [to_tagged_json(item) for item in value]
        case set():
            return {"$set": sorted(map(str, value))}
        case datetime.datetime() | datetime.date() | datetime.time():
            return {"$date": value.isoformat()}
    return {f"${type(value).__name__}": str(value)}


PARSERS = {
    "yaml": {
        "PyYAML": yaml.safe_load,
        "ruamel.yaml": lambda content: ruamel.yaml.YAML(typ="safe", pure=True).load(content),
    },
    "toml": {
        "tomllib": lambda content: tomllib.loads(content.decode()),
        "tomli": lambda content: tomli.loads(content.decode()),
    },
    "json": {"Python json": json.loads},
}

for line in sys.stdin:
    name, format_, content = line.rstrip("\n").split("\t")
    for parser, read in PARSERS.get(format_, {}).items():
        try:
            result = to_tagged_json(read(base64.b64decode(content)))
        except Exception as error:
            result = {"refuses": f"{type(error).__name__}: {error}"}
        print(json.dumps([parser, name, result]))
