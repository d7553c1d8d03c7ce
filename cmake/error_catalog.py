"""Turns the files errors.toml below src/ into code. src/base/error.h says how they are written.

  error_catalog.py c++ DIR   an errors.h for each of them, and base/error_catalog.inc with all sentences
  error_catalog.py json         prints the Chinese sentences by reason, for the console

A file is only written if it changes, so a better sentence compiles one file."""

import json
import pathlib
import re
import sys
import tomllib
import typing

SOURCE = pathlib.Path(__file__).resolve().parent.parent / "src"
FIELD = re.compile(r"\{([a-z][a-z0-9_]*)(:q|\|[^|{}]*\|[^|{}]*)?\}")
RESERVED_FIELDS = {"context", "advice"}  # Error::with_context() and Error::with_advice()


class Entry(typing.NamedTuple):
    reason: str
    code: str  # or "phrase"
    english: str
    chinese: str


def field_names(message):
    """In the order of their first use."""
    return list(dict.fromkeys(name for name, _ in FIELD.findall(message)))


def parse_entries(file):
    try:
        tables = tomllib.loads(file.read_text(encoding="utf-8"))
    except tomllib.TOMLDecodeError as error:
        sys.exit(f"{file}: {error}")
    for code, reasons in tables.items():
        for reason, messages in reasons.items():
            if not re.fullmatch(r"[a-z][a-z0-9_]*", reason) or set(messages) != {"en", "zh"}:
                sys.exit(f"{file}: {reason} needs a name in snake_case, and the sentences en and zh")
            english, chinese = messages["en"], messages["zh"]
            # Chinese has no use for a number that only selects a plural.
            printed_fields = {name for name, form in FIELD.findall(english) if not form.startswith("|")}
            if not printed_fields <= set(field_names(chinese)) <= set(field_names(english)):
                sys.exit(f"{file}: the sentences of {reason} have different fields")
            if RESERVED_FIELDS & set(field_names(english)):
                sys.exit(f"{file}: {reason} may not have a field named context or advice")
            if any(form.startswith("|") for _, form in FIELD.findall(chinese)):
                sys.exit(f"{file}: the Chinese sentence of {reason} has a plural")
            yield Entry(reason, code, english, chinese)


def read_catalog():
    """The entries of each file."""
    catalog, known = {}, {}
    for file in sorted(SOURCE.rglob("errors.toml")):
        catalog[file] = list(parse_entries(file))
        for entry in catalog[file]:
            if entry.reason in known:
                sys.exit(f"{file}: {entry.reason} is also in {known[entry.reason]}; use that, or another name")
            known[entry.reason] = file
    return catalog


def type_name(reason):
    return "".join(word.capitalize() for word in reason.split("_"))


def render_header(file, entries):
    lines = [f"// Generated from src/{file.relative_to(SOURCE)}.", "#pragma once", '#include "base/result.h"']
    lines.append("namespace cc::errors {")
    for entry in entries:
        fields = field_names(entry.english)
        values = ", ".join(f"&{name}" for name in fields)
        members = f"MessageArg {', '.join(fields)}; " if fields else ""
        result, factory = ("LocalizedMessage", "localized_message") if entry.code == "phrase" else ("Error", "error")
        lines.append(
            f'struct {type_name(entry.reason)} {{ static constexpr std::string_view kReason = "{entry.reason}"; {members}'
            f"operator {result}() const {{ return make_{factory}(kReason, {{{values}}}); }} }};"
        )
    return "\n".join([*lines, "}", ""])


def render_table(entries):
    def literal(text):
        return json.dumps(text, ensure_ascii=False)

    return "".join(
        f'{{"{entry.reason}", Code::{entry.code.replace("phrase", "internal")}, "{" ".join(field_names(entry.english))}", '
        f"{literal(entry.english)}, {literal(entry.chinese)}}},\n"
        for entry in entries
    )


def write_if_changed(file, text):
    if not file.exists() or file.read_text(encoding="utf-8") != text:
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, encoding="utf-8")


def main(language, output_dir=None):
    catalog = read_catalog()
    entries = sorted(entry for file_entries in catalog.values() for entry in file_entries)
    if language == "json":
        print(json.dumps({entry.reason: entry.chinese for entry in entries}))
        return
    target = pathlib.Path(output_dir)
    for file, file_entries in catalog.items():
        write_if_changed(target / file.relative_to(SOURCE).with_suffix(".h"), render_header(file, file_entries))
    write_if_changed(target / "base/error_catalog.inc", render_table(entries))


if __name__ == "__main__":
    main(*sys.argv[1:])
