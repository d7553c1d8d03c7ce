"""The counts of requests, and the rules that a middleware and a metrics page share."""

from __future__ import annotations

import operator
import re
from collections.abc import Collection
from typing import Literal, NamedTuple

Outcome = Literal["ok", "declined", "failed"]

_PROBE = re.compile(
    r"^/?actuator(/|$)|(^|/)(metrics|prometheus|prometheus-django-metrics|healthz?(/(live|ready|started))?"
    r"|healthcheck|livez|readyz|liveness|readiness)$"
)


class Counts(NamedTuple):
    completed: float = 0
    failed: float = 0
    declined: float = 0
    slow: float = 0
    seconds: float = 0

    def plus(self, other: Counts) -> Counts:
        return Counts(*map(operator.add, self, other))

    def to_report(self) -> dict[str, int]:
        optional = {"declined": int(self.declined), "duration_ms": round(self.seconds * 1000)}
        report = {"completed": int(self.completed), "failed": int(self.failed), "slow": int(self.slow)}
        return report | {name: value for name, value in optional.items() if value}


def http_outcome(status: str) -> Outcome:
    """Also takes a class of statuses, such as `4xx`."""
    if status.startswith("5"):
        return "failed"
    return "declined" if status.startswith(("3", "4")) and status != "304" else "ok"


def is_probe(route: str, own_paths: Collection[str]) -> bool:
    """Probes go on when the real traffic has ceased. `own_paths` are those of the health and the metrics URL."""
    return route in own_paths or bool(_PROBE.search(route.rstrip("/*")))
