"""Rollbacks and stops, bulk work and all other requests do not wait for each other's threads."""

import pytest

from harness import changes
from harness.client import log_in, releases_path
from harness.frozen_threads import frozen_threads
from harness.zip_files import make_zip

ADDRESS = "prod/shop/default/a.yaml"
SHARED_WORKERS = ("cc-parse", "cc-validate", "cc-sql-query", "cc-scan")


@pytest.fixture
def node(make_node):
    return make_node(server_workers=1)


@pytest.fixture
def admin(node):
    client = log_in(node)
    for environment in ("dev", "prod"):
        client.put(f"/v1/environments/{environment}", {}, expect=(200, 201))
    for number in (1, 2, 3):
        client.publish(ADDRESS, f"a: {number}\n")
    return client


def test_rollbacks_finish_while_all_other_work_is_stuck(node, admin):
    with frozen_threads(node, "cc-bulk", "cc-background", "cc-large-read", *SHARED_WORKERS):
        undone = admin.post("/v1/rollback", query={"scope": ADDRESS, "release": 2}, expect=200).json()
        assert admin.read(ADDRESS).body == b"a: 2\n"
        admin.post(f"/v1/revisions/{undone['revision']}/rollback", expect=200)
        assert admin.read(ADDRESS).body == b"a: 3\n"
        admin.post(releases_path(ADDRESS), query={"rollback": 1}, expect=(200, 201))
        assert admin.read(ADDRESS).body == b"a: 1\n"


def test_pause_and_stop_finish_while_all_other_work_is_stuck(node, admin):
    steps = {"percents": [10, 100], "interval": "1h"}
    gray = changes.start_gray(admin, ADDRESS, "a: 4\n", name="canary", steps=steps)
    with frozen_threads(node, "cc-bulk", "cc-background", "cc-large-read", *SHARED_WORKERS):
        assert changes.pause(admin, gray).json()["state"] == "paused"
        assert changes.stop(admin, gray).json()["state"] == "stopped"


def test_bulk_work_uses_no_thread_of_other_requests(node, admin):
    files = make_zip({"default/a.yaml": b"a: 4\n"})
    with frozen_threads(node, "cc-background", "cc-rollback", "cc-urgent", "cc-large-read"):
        admin.post("/v1/import/dev/shop", files, query={"dry_run": "true"}, expect=200)
        admin.post("/v1/import/dev/shop", files, expect=200)
        admin.post("/v1/import/dev", make_zip({"cart/default/a.yaml": b"a: 4\n"}), expect=200)
        admin.get("/v1/compare", query={"left": "dev", "right": "prod"}, expect=200)
        admin.post("/v1/promote", {"from": "dev/cart", "to": "prod"}, expect=200)
        admin.get("/v1/export/dev", expect=200)
        admin.get("/v1/export/dev/shop", expect=200)


def test_what_precedes_a_rollback_finishes_while_bulk_work_is_stuck(node, admin):
    with frozen_threads(node, "cc-bulk", "cc-parse", "cc-scan"):
        assert admin.get("/v1/changes", expect=200).json()["items"]
        admin.get(releases_path(ADDRESS), expect=200)
        admin.get("/v1/rollback", query={"scope": "prod/shop"}, expect=200)


def test_idle_thread_knows_each_acknowledged_publish(admin):
    for number in range(4, 24):
        admin.publish(ADDRESS, f"a: {number}\n")
        admin.publish("dev/shop/default/a.yaml", f"a: {number}\n")
        preview = admin.post(
            "/v1/import/dev/shop",
            make_zip({"default/a.yaml": f"a: {number}\n".encode()}),
            query={"dry_run": "true"},
            expect=200,
        )
        assert [config["unchanged"] for config in preview.json()["published"]] == [True]
