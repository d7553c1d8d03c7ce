"""The differential test: a library fills a type as the usual loader of its language does from the file."""

import dataclasses
import json
import pathlib
import re
import subprocess

import pytest

from harness import ROOT
from harness.client import config_path
from harness.conformance.application import Application
from harness.conformance.loader_cases import generated_cases, real_cases
from harness.conformance.subjects import build
from harness.node import environment

# {language: {loader: the formats that it reads}}. Each language has its program in loaders/LANGUAGE.
LOADERS = {
    "python": {"pydantic-settings": "yaml json toml env", "python-dotenv": "env"},
    "node": {"yaml": "yaml", "JSON.parse": "json"},
    "go": {"go-yaml": "yaml", "encoding/json": "json"},
}


@dataclasses.dataclass(frozen=True)
class Difference:
    """A row of the table in docs/users/libraries.md. It excuses only generated cases, never a real file."""

    example: str  # the first one in the row
    loaders: str
    format: str
    pattern: str  # is found in the text of each case that may differ
    types: str = "string bool int float any struct map"  # of the field `value`

    def covers(self, loader, case):
        type = case.type["struct"].get("value", "")
        return (
            loader in self.loaders.split()
            and case.format == self.format
            and not case.path
            and (type if isinstance(type, str) else next(iter(type))) in self.types.split()
            and re.search(self.pattern, case.text, re.MULTILINE)
        )


DIFFERENCES = [
    Difference("off", "pydantic-settings", "yaml", r"(?i): (yes|no|on|off|089|0o17|-\.5|[\d.]+e-?\d)$", "any"),
    Difference("off", "pydantic-settings", "yaml", r": (12:30|yes|No|on|OFF)$", "int float any"),
    Difference("off", "go-yaml", "yaml", r": 089$", "any"),
    Difference("0644", "yaml", "yaml", r": (0644|-0x1F|0b11|1_000|1_0\.5|!!float 5)$", "int float any"),
    Difference("0644", "yaml", "yaml", r"<<:|\|\n  a\Z"),
    Difference("2026-01-02", "pydantic-settings yaml go-yaml", "yaml", r": (-?\.inf|\.NaN|2026-.*|\{404: a\})$", "any"),
    Difference("2026-01-02", "pydantic-settings", "toml", r"= (-?inf|nan|2026-.*|03:04:05)$", "any"),
    Difference("1.5", "go-yaml", "yaml", r"(\.\d+|e-3|-\.inf)$", "int"),
    Difference("9007199254740993", "encoding/json", "json", r": 9007199254740993\}", "any"),
    Difference(
        "9007199254740993",
        "yaml",
        "yaml",
        r": (9007199254740993|9223372036854775807|18446744073709551616)$",
        "float any",
    ),
    Difference("9007199254740993", "JSON.parse", "json", r": (9007199254740993|18446744073709551616)\}", "float any"),
    Difference("'${HOST}'", "pydantic-settings python-dotenv", "env", r"='\$\{|=\$FIRST"),
    Difference("${MISSING}", "pydantic-settings python-dotenv", "env", r"=\$\{(MISSING|LATER)\}"),
    Difference("a.b=1", "python-dotenv", "env", r"^A\.B="),
]


@pytest.fixture(scope="module")
def published(admin, tmp_path_factory):
    """The application, and for each case the name of its config and its file."""
    application, directory = Application(admin), tmp_path_factory.mktemp("loaders")
    cases, names = [*real_cases(), *generated_cases()], {}
    for format, text in dict.fromkeys((case.format, case.text) for case in cases):
        name = names[format, text] = f"case{len(names)}.{format}"
        (directory / name).write_bytes(text.encode())
        # If the node rejects a text, the library fails for it.
        admin.put(config_path(application.config_address(name)), text, expect=(201, 400, 422))
    return application, [(case, name := names[case.format, case.text], directory / name) for case in cases]


def run_program(program, application, requests, home):
    variables = environment(
        home,
        CONFIG_CENTER_SERVER=application.admin.node.url,
        CONFIG_CENTER_TOKEN=application.access_key["key"],
        CONFIG_CENTER_COPIES="none",
    )
    result = subprocess.run(
        [program, application.path], input=json.dumps(requests), env=variables, capture_output=True, text=True
    )
    assert result.returncode == 0, result.stderr[-4000:]
    return [json.loads(line) for line in result.stdout.split("\n")[:-1]]


@pytest.mark.parametrize(
    "language, loader", [(language, loader) for language in LOADERS for loader in LOADERS[language]]
)
def test_library_gives_what_the_loader_gives(language, loader, published, pytestconfig, tmp_path):
    application, everything = published
    cases, requests = [], []
    for case, config, file in everything:
        if case.format not in LOADERS[language][loader].split() or (case.options and loader != "pydantic-settings"):
            continue
        if case.language not in (None, language):
            continue
        request = {**dataclasses.asdict(case), "loader": loader, "config": config, "file": str(file)}
        if loader == "python-dotenv":  # it has only this type
            if case.type != {"struct": {"value": "string"}}:
                continue
            request["type"] = {"map": "string"}
        cases.append(case)
        requests.append(request)
    builds = pathlib.Path(pytestconfig.getoption("--builds")).resolve()
    results = run_program(build(language, builds / "loaders", "loaders"), application, requests, tmp_path)

    unexpected, seen, compared = [], set(), 0
    for case, result in zip(cases, results, strict=True):
        if "error" in result["loader"]:
            # A library may take more than the loader, such as a number as a string: vectors.toml says what.
            assert not (case.path or case.language), f"{loader} does not read {case.path or case.text}: {result}"
            continue
        compared += 1
        expected, actual = (json.dumps(result[side], sort_keys=True) for side in ("loader", "library"))
        if expected != actual:
            excuses = [difference for difference in DIFFERENCES if difference.covers(loader, case)]
            seen.update(excuses)
            if not excuses:
                subject = case.path or f"{case.text!r} as {case.type}"
                unexpected.append(f"{subject}\n  {loader}: {expected[:300]}\n  library: {actual[:300]}")
    assert not unexpected, "\n".join(unexpected)
    assert compared > len(cases) / 3, "the loader refuses most cases"
    assert seen == {row for row in DIFFERENCES if loader in row.loaders.split()}, "a listed difference is gone"


@pytest.mark.parametrize("page", ["docs/users/libraries.md", "docs/zh/users/libraries.md"])
def test_page_lists_exactly_these_differences(page):
    examples = re.findall(r"^\| `(.+?)`", (ROOT / page).read_text(), re.MULTILINE)
    assert examples == list(dict.fromkeys(difference.example for difference in DIFFERENCES))
