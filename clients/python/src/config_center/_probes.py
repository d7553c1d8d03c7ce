"""Reads the program's health and its counts of requests from its own URLs."""

import contextlib
import math
import re
import threading
import time
from collections import defaultdict
from typing import Any
from urllib.parse import SplitResult

from ._settings import Settings
from ._transport import Transport

PROBE_TIMEOUT = 1.0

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
)
_STATUS_LABELS = ("http_response_status_code", "http_status_code", "status_code", "status", "code")
_ROUTE_LABELS = ("http_route", "http_target", "route", "handler", "path", "uri", "view")
# Requests for these pages go on when the real traffic has ceased.
_MONITORING_PAGES = ("metrics", "prometheus", "prometheus-django-metrics", "health", "healthz", "livez", "readyz")
_SAMPLE = re.compile(
    r'^((?:http|flask|starlette|django)_\w+)(?:[ \t]*\{((?:[^"}\n]|"(?:[^"\\\n]|\\.)*")*)\}|[ \t])[ \t]*(\S+)', re.M
)
_LABEL = re.compile(r'(\w+)\s*=\s*"((?:[^"\\]|\\.)*)"')


def count_requests(page: str) -> dict[str, int] | None:
    """Returns None if a page in the Prometheus text format has no known family."""
    series: defaultdict[str, list[tuple[str | None, float, float]]] = defaultdict(list)
    for name, text, number in _SAMPLE.findall(page):
        labels = dict(_LABEL.findall(text))
        status = next((labels[label] for label in _STATUS_LABELS if label in labels), None)
        route = next(filter(None, map(labels.get, _ROUTE_LABELS)), "")
        is_work = route.rstrip("/").rpartition("/")[2] not in _MONITORING_PAGES
        with contextlib.suppress(ValueError):
            if 0 <= (value := float(number)) < 2**53:
                series[name].append((status, float(labels.get("le", math.inf)), value if is_work else 0))

    totals, slow = [], 0.0
    if family := next((name for name in _DURATIONS if series[f"{name}_count"]), None):
        totals, buckets = series[f"{family}_count"], series[f"{family}_bucket"]
        if bounds := [bound for _, bound, _ in buckets if bound <= _DURATIONS[family]]:
            largest = max(bounds)
            slow = sum(value for *_, value in totals) - sum(value for _, bound, value in buckets if bound == largest)
    if all(status is None for status, *_ in totals):
        totals = next((series[name] for name in _COUNTERS if series[name]), totals)
    if not totals:
        return None
    completed = int(sum(value for *_, value in totals))
    failed = int(sum(value for status, _, value in totals if status and status.startswith("5")))
    return {"completed": completed, "failed": failed, "slow": max(0, min(int(slow), completed))}


class Probes:
    def __init__(self, settings: Settings) -> None:
        self.latest: dict[str, Any] = {"healthy": None, "requests": None}
        """Holds these members of a process's report, as `read` has found them."""
        self._settings = settings
        self._has_warned = False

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
        if metrics_url:
            status, page = self._get(metrics_url, deadline)
            self.latest["requests"] = count_requests(page.decode(errors="replace")) if status == 200 else None
            if status == 200 and not self.latest["requests"] and not self._has_warned:
                self._has_warned = True
                self._settings.logger.warning("The metrics URL has no known metric of HTTP requests, or none yet.")
        if health_url:
            thread.join(max(0, deadline - time.monotonic()))
            healthy = any(200 <= status < 400 for status in statuses)
            if healthy or self.latest["healthy"] is not None:  # A program that is starting is not unhealthy.
                self.latest["healthy"] = healthy

    def _get(self, url: SplitResult, deadline: float) -> tuple[int, bytes]:
        with contextlib.suppress(Exception), contextlib.closing(Transport(self._settings)) as transport:
            response, content = transport.get(url, deadline)
            return response.status, content
        return 0, b""
