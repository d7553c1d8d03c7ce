import sys


class Error(Exception):
    """The base class of this library's errors."""


class SettingsError(Error):
    """An argument, a variable or a file that they name is invalid."""


class RejectedError(Error):
    """The server rejected the request, for example its access key. Another server would do the same."""


class UnavailableError(Error):
    """No server sent a snapshot within the start timeout, and there is no usable copy on disk."""


class RefusedError(Error):
    """The values do not fit the type, or the check or a listener refused them."""

    def __init__(self, reason: str) -> None:
        self.reason = reason.encode(errors="replace")[:300].decode(errors="ignore")
        """What the server is told: at most 300 bytes."""
        super().__init__(self.reason)

    def __str__(self) -> str:
        return f"The program refused its config: {self.reason}. Publish a corrected config."


def cancellation_errors() -> tuple[type[BaseException], ...]:
    """Returns asyncio's CancelledError if the program can raise it. Importing asyncio would double the start time."""
    error = getattr(sys.modules.get("asyncio.exceptions"), "CancelledError", None)
    return (error,) if error else ()


def callback_errors() -> tuple[type[BaseException], ...]:
    """What a check or a listener can raise without ending the client's thread. KeyboardInterrupt is left to the program."""
    return (Exception, SystemExit, *cancellation_errors())
