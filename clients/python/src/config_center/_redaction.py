"""Removes secrets from a reason. docs/reference/client-protocol.md has the rules."""

import itertools
import re
import string
from collections.abc import Iterable, Iterator, Sequence

_FRAGMENT_LENGTH = 4
_ESCAPE_DEPTH = 2  # A message that quotes another one escapes its escapes.
# Programs change the case of what they quote, and a query has "+" for a space.
_FOLD = str.maketrans(string.ascii_uppercase + "+", string.ascii_lowercase + " ")
_CONTROLS = dict(zip("abtnvfr", "\a\b\t\n\v\f\r"))
# In these patterns, "#" stands for a hex digit, and "%" for the prefix of a byte.
_UTF8 = "%(?i:(?:c[2-9a-f]|d#)~|e#~~|f[0-4]~~~|##)".replace("~", "%[89ab]#")
_OTHERS = r"|\\u[dD][89abAB]##\\u[dD][c-fC-F]##|\\u####|\\U00(?:0#|10)####|\\."
# \xc3\xa9 is one character in Go, and two in Python.
_ESCAPES = [("%", _UTF8), ("\\", _UTF8.replace("%", r"\\x") + _OTHERS), ("\\", r"\\x##" + _OTHERS)]


def redact(reason: str, secrets: Iterable[str]) -> str:
    """Returns the reason with `***` in place of each secret and each of its fragments, also of escaped ones."""
    fragments = {
        text[start : start + _FRAGMENT_LENGTH]
        for text in (secret.translate(_FOLD) for secret in secrets if secret)
        for start in range(max(1, len(text) - _FRAGMENT_LENGTH + 1))
    }
    if not fragments:
        return reason
    hidden: set[int] = set()
    for text, offsets in _readings(reason, range(len(reason) + 1), _ESCAPE_DEPTH):
        for start, end in _find(text.translate(_FOLD), fragments):
            hidden.update(range(offsets[start], offsets[end]))
    runs = itertools.groupby(range(len(reason)), hidden.__contains__)
    return "".join("***" if is_hidden else "".join(reason[index] for index in run) for is_hidden, run in runs)


def _find(text: str, fragments: set[str]) -> Iterator[tuple[int, int]]:
    for start in range(len(text)):
        for end in range(start + 1, min(start + _FRAGMENT_LENGTH, len(text)) + 1):
            if text[start:end] in fragments and (
                end - start == _FRAGMENT_LENGTH or not (_is_inside_word(text, start) or _is_inside_word(text, end))
            ):
                yield start, end


def _is_inside_word(text: str, index: int) -> bool:
    return index > 0 and re.match("[a-z]{2}|[0-9]{2}", text[index - 1 : index + 1]) is not None


def _readings(text: str, offsets: Sequence[int], depth: int) -> Iterator[tuple[str, Sequence[int]]]:
    """Yields the text and its unescaped forms, each with the offsets in the reason of its characters and its end."""
    yield text, offsets
    for marker, pattern in _ESCAPES:
        if depth and marker in text:
            tokens = list(re.finditer(pattern.replace("#", "[0-9a-fA-F]") + "|.", text, re.DOTALL))
            unescaped = "".join(_unescape(token[0]) for token in tokens)
            yield from _readings(unescaped, [*(offsets[token.start()] for token in tokens), offsets[-1]], depth - 1)


def _unescape(token: str) -> str:
    if len(token) <= 2:
        return _CONTROLS.get(token[1], token[1]) if len(token) == 2 else token
    data = bytes.fromhex(re.sub(r"%|\\.", "", token))
    encoding = {"u": "utf-16-be", "U": "utf-32-be"}.get(token[1], "utf-8" if len(data) > 1 else "latin-1")
    return data.decode(encoding, "replace")[0]
