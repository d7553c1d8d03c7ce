"""Prints what the evaluator of flagd's provider does with each JSON document of tests/data/flagd.toml."""

import json
import sys

from openfeature.contrib.tools.flagd.core import FlagdCore
from openfeature.evaluation_context import EvaluationContext
from openfeature.exception import TypeMismatchError


def fails(flags, name, plan):
    user = EvaluationContext("user-1", {"plan": plan, "version": "1.2.3", "email": "a@example.com"})
    for resolve, default in [
        (flags.resolve_boolean_value, False),
        (flags.resolve_string_value, ""),
        (flags.resolve_float_value, 0.0),
        (flags.resolve_object_value, {}),
    ]:
        try:
            return resolve(name, default, user).error_code is not None
        except TypeMismatchError:
            continue
        except Exception:
            return True
    return True


def verdict(content):
    flags = FlagdCore()
    try:
        names = flags.set_flags_and_get_changed_keys(content)
    except Exception:
        return "rejects"
    return "fails" if any(fails(flags, name, plan) for name in names for plan in ("free", "gold")) else "ok"


with open(sys.argv[1]) as file:
    print("value", json.dumps({case["name"]: verdict(case["content"]) for case in json.load(file)}))
