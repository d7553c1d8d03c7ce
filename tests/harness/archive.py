"""Publishes releases, and waits until they are archived or purged from the node."""

from harness.client import config_path
from harness.node import wait_until

ADDRESS = "dev/shop/default/application.yaml"
SHORT_RETENTION = {"history_releases": 2, "history_audit": "1s"}


def wait_until_archived(admin):
    """Waits until the archive has everything; its status."""

    def is_caught_up():
        status = admin.get("/v1/archive", expect=200).json()
        revision = admin.get("/v1/cluster", expect=200).json()["revision"]
        return (
            status
            if status["revision"] == revision and not status.get("error") and status["lag_seconds"] == 0
            else None
        )

    return wait_until(is_caught_up, "the archive has everything", 60)


def wait_until_purged(admin, version):
    """Waits until the node has deleted all releases up to this version."""
    for index in range(1, version + 1):
        wait_until(
            lambda: (
                admin.get(config_path(ADDRESS), query={"release": index}, expect=200).headers["X-Config-Source"]
                != "node"
            ),
            f"the node has forgotten version {index}",
        )


def publish(admin, *contents, key=ADDRESS):
    return [admin.publish(key, f"a: {content}\n") for content in contents]
