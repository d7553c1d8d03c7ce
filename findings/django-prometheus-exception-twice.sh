#!/usr/bin/env bash
# django-prometheus 2.5.0 measures the latency of each view in a histogram, whose count should be the number of requests. Two views
# get ten requests each, and all fail with status 500: one view returns that status, and the other raises an exception.
# The second one counts 20 requests, because the middleware observes the exception, and then the response that Django makes of it.
# For a configuration center: errors divided by that count give an error rate of 50 % when every request fails.
# Seen:
#   django-prometheus 2.5.0
#   returns: 10 responses with status 500, 10 requests in the histogram
#   raises: 10 responses with status 500, 20 requests in the histogram
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

python3 -m pip install -q --disable-pip-version-check --root-user-action=ignore --no-compile --target packages \
  django-prometheus==2.5.0 django==5.2.20 prometheus-client==0.27.0
cat > surprise.py <<'PYTHON'
import logging
from importlib.metadata import version

import django
from django.conf import settings
from django.http import HttpResponse
from django.test import Client
from django.urls import path
from prometheus_client import REGISTRY

middleware = [f"django_prometheus.middleware.Prometheus{when}Middleware" for when in ("Before", "After")]
settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], SECRET_KEY="none", MIDDLEWARE=middleware)
django.setup()
logging.disable()


def raises(request):
    raise RuntimeError("the database is down")


urlpatterns = [path("returns", lambda request: HttpResponse(status=500), name="returns"), path("raises", raises, name="raises")]

print("django-prometheus", version("django-prometheus"))
for view in ("returns", "raises"):
    for _ in range(10):
        Client(raise_request_exception=False).get(f"/{view}")
    labels = {"view": view, "method": "GET"}
    failed = REGISTRY.get_sample_value("django_http_responses_total_by_status_view_method_total", {**labels, "status": "500"})
    count = REGISTRY.get_sample_value("django_http_requests_latency_seconds_by_view_method_count", labels)
    print(f"{view}: {failed:.0f} responses with status 500, {count:.0f} requests in the histogram")
PYTHON
PYTHONPATH=packages python3 surprise.py | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
