"""Recognises errors by their reason, so that rewording an errors.toml breaks no test."""

import functools
import re
import tomllib

from harness import ROOT
from harness.client import Response

_FIELD = re.compile(r"\{([a-z][a-z0-9_]*)(:q|\|[^|{}]*\|[^|{}]*)?\}")


def has_reason(actual, reason, /, **values):
    """Whether `actual` reports an error, a cause or a phrase with this reason and these values.

    A response or its decoded JSON must name the reason. A text, such as a command's output or a log, must contain the
    catalog's English sentence for it, or the command line's, which lacks the advice. An unknown reason or field raises an exception."""
    pattern = _pattern(reason, values)
    if isinstance(actual, str):
        if f"cli_{reason}" in _catalog() and values.keys() <= _fields(f"cli_{reason}"):
            pattern += "|" + _pattern(f"cli_{reason}", values)
        return re.search(pattern, actual, re.DOTALL) is not None
    return any(
        error["reason"] == reason and all(str(error["values"][name]) == str(value) for name, value in values.items())
        for error in _find_errors(actual.json() if isinstance(actual, Response) else actual)
    )


def format_message(reason, /, **values):
    """The English sentence, for comparing a whole text. It needs a value for every field."""
    return _FIELD.sub(lambda field: _format_field(field[2], values[field[1]]), _catalog()[reason])


@functools.cache
def _catalog():
    return {
        reason: sentences["en"]
        for file in (ROOT / "src").rglob("errors.toml")
        for reasons in tomllib.loads(file.read_text(encoding="utf-8")).values()
        for reason, sentences in reasons.items()
    }


def list_command_line_sentences():
    """For each reason that the command line words without its advice: the fields of the two sentences."""
    reasons = [reason.removeprefix("cli_") for reason in _catalog() if reason.startswith("cli_")]
    return {reason: (_fields(reason), _fields(f"cli_{reason}")) for reason in reasons}


def _fields(reason):
    return {name for name, _ in _FIELD.findall(_catalog()[reason])}


def _format_field(form, value):
    if not form:
        return str(value)
    return f'"{value}"' if form == ":q" else form.split("|")[1 if value == 1 else 2]


def _pattern(reason, values):
    first, *rest = _FIELD.split(_catalog()[reason])
    if unknown := values.keys() - rest[::3]:
        raise KeyError(f"{reason} has no field {', '.join(unknown)}")
    pattern = re.escape(first)
    for name, form, text in zip(rest[::3], rest[1::3], rest[2::3]):
        pattern += (re.escape(_format_field(form, values[name])) if name in values else ".*?") + re.escape(text)
    # A leading wildcard would make the search quadratic. Logs escape quotation marks.
    return pattern.removeprefix(".*?").replace('"', r'\\?"')


def _find_errors(value):
    if isinstance(value, dict):
        if "reason" in value and "values" in value:
            yield value
        value = list(value.values())
    if isinstance(value, list):
        for item in value:
            yield from _find_errors(item)
