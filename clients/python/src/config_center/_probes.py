"""Reads the program's health and its counts of requests from its own URLs."""

import contextlib
import math
import re
import threading
import time
from collections import defaultdict, deque
from collections.abc import Collection
from typing import Any, NamedTuple
from urllib.parse import SplitResult

from ._requests import Counts, Outcome, http_outcome, is_probe
from ._settings import Settings
from ._transport import Transport

PROBE_TIMEOUT = 1.0
# One fall can be the restart of a worker. Two within this many reads mean that each read shows another worker.
JUMP_WINDOW = 20

# In order of preference, each with one second in its unit.
_DURATIONS = {
    "http_server_request_duration_seconds": 1,
    "http_server_request_duration": 1,
    "http_server_duration_milliseconds": 1000,
    "http_server_duration": 1000,
    "http_server_requests_seconds": 1,
    "http_request_duration_seconds": 1,
    "flask_http_request_duration_seconds": 1,
    "starlette_request_duration_seconds": 1,
    "django_http_requests_latency_seconds_by_view_method": 1,
}
_COUNTERS = (
    "http_requests_total",
    "http_request_total",
    "flask_http_request_total",
    "django_http_responses_total_by_status_view_method_total",
    "http_server_requests_total",
)
_STATUS_LABELS = ("http_response_status_code", "http_status_code", "status_code", "status", "code")
_ROUTE_LABELS = ("http_route", "http_target", "route", "handler", "path", "uri", "view")
_GRPC_FAILURES = ("unknown", "deadlineexceeded", "unimplemented", "internal", "unavailable", "dataloss")
_WARNINGS = {
    "no_metric": "The metrics URL has no known metric of HTTP or gRPC requests, or none yet.",
    "no_status": "The requests at the metrics URL have no status label, so rollouts cannot see failures. "
    "Add the label `status`, or use the middleware.",
    "counters_jump": "The counters at the metrics URL keep falling, so they are no longer reported. With several "
    "workers, turn on the exporter's multiprocess mode, or use the middleware.",
}
_SAMPLE = re.compile(
    r'^((?:http|flask|starlette|django|grpc_server)_\w+)(?:[ \t]*\{((?:[^"}\n]|"(?:[^"\\\n]|\\.)*")*)\}|[ \t])[ \t]*(\S+)',
    re.M,
)
_LABEL = re.compile(r'(\w+)\s*=\s*"((?:[^"\\]|\\.)*)"')


class _Sample(NamedTuple):
    outcome: Outcome | None
    bound: float
    value: float


class _Page:
    """Holds the samples of a page in the Prometheus text format. Those of probes count as 0."""

    def __init__(self, text: str, probe_paths: Collection[str]) -> None:
        self._series: defaultdict[str, list[_Sample]] = defaultdict(list)
        for name, label_text, number in _SAMPLE.findall(text):
            labels = dict(_LABEL.findall(label_text))
            route = next(filter(None, map(labels.get, _ROUTE_LABELS)), "")
            is_work = not is_probe(route, probe_paths) and labels.get("grpc_service") != "grpc.health.v1.Health"
            with contextlib.suppress(ValueError):
                if 0 <= (value := float(number)) < 2**53:
                    bound = float(labels.get("le", math.inf))
                    self._series[name].append(_Sample(_find_outcome(labels), bound, value if is_work else 0))

    def count_requests(self) -> Counts | str:
        """Returns the name of a warning if the page has no usable counts."""
        family = next((name for name in _DURATIONS if self._series[f"{name}_count"]), "")
        http, grpc = self._series[f"{family}_count"], self._series["grpc_server_handled_total"]
        if not _has_status(http):
            http = next((self._series[name] for name in _COUNTERS if self._series[name]), http)
        if not grpc and not _has_status(http):
            return "no_status" if http else "no_metric"
        counts = self._add_up(http, family, _DURATIONS.get(family, 1))
        return counts.plus(self._add_up(grpc, "grpc_server_handling_seconds", 1)) if grpc else counts

    def _add_up(self, requests: list[_Sample], family: str, second: int) -> Counts:
        slow, buckets = 0.0, self._series[f"{family}_bucket"]
        if bounds := [bucket.bound for bucket in buckets if bucket.bound <= second]:
            largest = max(bounds)
            slow = _total(self._series[f"{family}_count"]) - _total([b for b in buckets if b.bound == largest])
        return Counts(
            completed=_total(requests),
            failed=_total([sample for sample in requests if sample.outcome == "failed"]),
            declined=_total([sample for sample in requests if sample.outcome == "declined"]),
            slow=max(0, min(slow, _total(requests))),
            seconds=_total(self._series[f"{family}_sum"]) / second,
        )


def _find_outcome(labels: dict[str, str]) -> Outcome | None:
    if code := labels.get("grpc_code", "").replace("_", "").lower():
        return "failed" if code in _GRPC_FAILURES else "ok" if code in ("ok", "canceled", "cancelled") else "declined"
    status = next(filter(None, map(labels.get, _STATUS_LABELS)), None)
    return http_outcome(status) if status else None


def _has_status(samples: list[_Sample]) -> bool:
    return any(sample.outcome for sample in samples)


def _total(samples: list[_Sample]) -> float:
    return sum(sample.value for sample in samples)


class Probes:
    def __init__(self, settings: Settings) -> None:
        self.latest: dict[str, Any] = {"healthy": None, "requests": None, "metrics_problem": None}
        """Holds these members of a process's report, as `read` has found them."""
        self._settings = settings
        self._warnings: set[str] = set()
        self._completed = 0.0
        self._falls: deque[bool] = deque(maxlen=JUMP_WINDOW)

    def read(self) -> None:
        """Takes at most PROBE_TIMEOUT for both URLs."""
        deadline = time.monotonic() + PROBE_TIMEOUT
        health_url, metrics_url = self._settings.health_url, self._settings.metrics_url
        statuses: list[int] = []
        if health_url:
            thread = threading.Thread(target=lambda: statuses.append(self._get(health_url, deadline)[0]), daemon=True)
            try:
                thread.start()
            except RuntimeError:  # The interpreter is ending.
                return
        if metrics_url and self.latest["metrics_problem"] != "counters_jump":
            self._read_metrics(metrics_url, deadline)
        if health_url:
            thread.join(max(0, deadline - time.monotonic()))
            healthy = any(200 <= status < 400 for status in statuses)
            if healthy or self.latest["healthy"] is not None:  # A program that is starting is not unhealthy.
                self.latest["healthy"] = healthy

    def _read_metrics(self, url: SplitResult, deadline: float) -> None:
        status, page = self._get(url, deadline)
        if status != 200:
            self.latest.update(requests=None, metrics_problem=None)
            return
        result = _Page(page.decode(errors="replace"), self._settings.probe_paths).count_requests()
        if isinstance(result, Counts):
            self._falls.append(result.completed < self._completed)
            self._completed = result.completed
            if sum(self._falls) < 2:
                self.latest.update(requests=result.to_report(), metrics_problem=None)
                return
            result = "counters_jump"
        self.latest.update(requests=None, metrics_problem=None if result == "no_metric" else result)
        if result not in self._warnings:
            self._warnings.add(result)
            self._settings.logger.warning(_WARNINGS[result])

    def _get(self, url: SplitResult, deadline: float) -> tuple[int, bytes]:
        with contextlib.suppress(Exception), contextlib.closing(Transport(self._settings)) as transport:
            response, content = transport.get(url, deadline)
            return response.status, content
        return 0, b""
