"""Counts the errors that the program logs, without changing what its logging does."""

import functools
import logging
import os
from typing import Any

from ._options import LOGGER

_OWN_DIRECTORY = os.path.dirname(__file__) + os.sep

count = 0


@functools.cache
def start_counting() -> None:
    """A handler would disable `basicConfig` and `lastResort`, and miss the loggers that do not propagate."""
    create = logging.getLogRecordFactory()

    def create_and_count(*args: Any, **kwargs: Any) -> logging.LogRecord:
        global count
        record = create(*args, **kwargs)
        # A record of `makeLogRecord` has no level yet.
        if (record.levelno or 0) >= logging.ERROR and not _is_own(record):
            count += 1
        return record

    logging.setLogRecordFactory(create_and_count)


def _is_own(record: logging.LogRecord) -> bool:
    """The program can give the library one of its own loggers."""
    return record.name == LOGGER.name or str(record.pathname).startswith(_OWN_DIRECTORY)


def _reset() -> None:
    global count
    count = 0


if hasattr(os, "register_at_fork"):  # not on Windows
    os.register_at_fork(after_in_child=_reset)
