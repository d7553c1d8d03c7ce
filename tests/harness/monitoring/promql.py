"""Finds the names in a PromQL expression: metrics with their required labels, and the labels that it groups by. It is
not a parser: promtool has already checked the expression."""

import dataclasses
import re

# Keywords that are followed by a list of labels in parentheses.
GROUPING = {"by", "without", "on", "ignoring", "group_left", "group_right"}
KEYWORDS = GROUPING | {
    "and",
    "or",
    "unless",
    "bool",
    "offset",
    "inf",
    "nan",
    "sum",
    "min",
    "max",
    "avg",
    "count",
    "group",
    "stddev",
    "stdvar",
    "topk",
    "bottomk",
    "quantile",
    "count_values",
}

TOKEN = re.compile(
    r"""
    (?P<text>"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`)
  | (?P<range>\[[^\]]*\])
  | (?P<variable>\$\w+)
  | (?P<number>\d[\w.]*)
  | (?P<name>[a-zA-Z_:][\w:]*)
  | (?P<sign>=~|!~|!=|==|<=|>=|[-+*/%^<>=(){},@])
  | (?P<blank>\s+)
""",
    re.X,
)


@dataclasses.dataclass
class ExpressionNames:
    metrics: dict  # metric → its required labels
    labels: set  # that are grouped by


def tokenize(expression):
    offset, found = 0, []
    while offset < len(expression):
        token = TOKEN.match(expression, offset)
        assert token, f"not understood: {expression[offset:]!r}"
        if token.lastgroup != "blank":
            found.append((token.lastgroup, token.group()))
        offset = token.end()
    return found


def parse_label_list(tokens, offset, until):
    """The names in a list whose bracket is at `offset`, without their values, and the end of the list."""
    names = []
    while tokens[offset][1] != until:
        if tokens[offset][0] == "name":
            names.append(tokens[offset][1])
        offset += 1
    return names, offset


def extract_names(expression):
    tokens = tokenize(expression)
    named = ExpressionNames({}, set())
    offset = 0
    while offset < len(tokens):
        kind, word = tokens[offset]
        following = tokens[offset + 1][1] if offset + 1 < len(tokens) else ""
        if kind != "name":
            offset += 1
        elif word in GROUPING and following == "(":
            labels, offset = parse_label_list(tokens, offset + 1, ")")
            named.labels |= set(labels)
        elif word.lower() in KEYWORDS or following == "(":
            offset += 1  # an operator or a function
        else:
            labels = []
            if following == "{":
                labels, offset = parse_label_list(tokens, offset + 1, "}")
            named.metrics.setdefault(word, set()).update(labels)
            offset += 1
    return named
