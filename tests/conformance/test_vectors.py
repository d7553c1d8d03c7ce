"""The type of the field decides: each library gives the results of vectors.toml."""

import math
import re
import tomllib

import pytest

from harness import ROOT
from harness.conformance.subjects import LIBRARIES

VECTORS = tomllib.loads((ROOT / "tests/conformance/vectors.toml").read_text())["vectors"]


def configs_of(number, vector):
    """{name: text}, lowest priority first."""
    base = {f"base{number}.yaml": vector["yaml"]} if "yaml" in vector else {}
    return {**base, f"row{number}.{vector['format']}": vector["text"]}


def is_same(actual, expected):
    """Unlike ==, it tells true from 1, and takes NaN for itself."""
    if isinstance(expected, dict):
        return (
            isinstance(actual, dict)
            and actual.keys() == expected.keys()
            and all(is_same(actual[key], expected[key]) for key in expected)
        )
    if isinstance(expected, list):
        return isinstance(actual, list) and len(actual) == len(expected) and all(map(is_same, actual, expected))
    if isinstance(expected, float) and math.isnan(expected):
        return isinstance(actual, float) and math.isnan(actual)
    return actual == expected and isinstance(actual, bool) == isinstance(expected, bool)


def is_right(vector, result, log):
    if "s3cret" in log:
        return False
    if vector.get("refused"):
        return "value" in result.get("refused", "").lower()
    if "value" not in result:
        return False
    value = float(result["value"]) if vector["type"] == "float" else result["value"]
    unused = vector.get("unused", [])
    return (
        is_same(value, vector["value"])
        and bool(log) == bool(unused)
        and all(re.search(rf"(?<![\w.]){re.escape(key)}(?![\w])", log) for key in unused)
    )


@pytest.mark.parametrize("language", LIBRARIES)
def test_library_agrees_with_the_vectors(start, shop, language):
    configs = [configs_of(number, vector) for number, vector in enumerate(VECTORS)]
    shop.commit({name: text for row in configs for name, text in row.items()})
    (program,) = start(shop, "--vectors", copies="none")
    differences = []
    for vector, names in zip(VECTORS, configs):
        if language not in vector.get("except", ()):
            log_start = len(program.log())
            program.send(" ".join([vector["type"], *names]))
            result, log = program.line(), program.log()[log_start:]
            if not is_right(vector, result, log):
                differences.append(f"{vector}\n    gives {result}, and logs {log!r}")
    assert not differences, "\n".join(differences)
