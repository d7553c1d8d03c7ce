"""Hundreds of assertions rely on has_reason(), so it must be able to fail."""

import pytest

from harness.errors import format_message, has_reason

ERROR = {"reason": "unknown_log_level", "values": {"text": "loud"}}


@pytest.mark.parametrize(
    "actual",
    [
        {"error": ERROR},
        {"reason": "other", "values": {"text": ERROR}},
        format_message("unknown_log_level", text="loud"),
    ],
    ids=["error", "cause", "text"],
)
def test_compares_the_reason_and_its_values(actual):
    assert has_reason(actual, "unknown_log_level")
    assert has_reason(actual, "unknown_log_level", text="loud")
    assert not has_reason(actual, "unknown_log_level", text="lou")
    assert not has_reason(actual, "did_you_mean")


def test_rejects_an_unknown_reason_or_field():
    with pytest.raises(KeyError):
        has_reason("", "no_such_reason")
    with pytest.raises(KeyError):
        has_reason("", "did_you_mean", nmae="a")
