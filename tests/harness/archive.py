"""Publishes releases, and waits until they are archived or purged from the node."""

from harness.client import config
from harness.node import wait_until

KEY = "dev/shop/default/application.yaml"
FORGETFUL = {"history_releases": 2, "history_audit": "1s"}


def archived(admin):
    """Waits until the archive has everything; its status."""

    def there():
        status = admin.get("/v1/archive", expect=200).json()
        revision = admin.get("/v1/cluster", expect=200).json()["revision"]
        return (
            status
            if status["revision"] == revision and not status.get("error") and status["lag_seconds"] == 0
            else None
        )

    return wait_until(there, "the archive has everything", 60)


def wait_until_forgotten(admin, version):
    """Waits until the node has deleted all releases up to this version."""
    for each in range(1, version + 1):
        wait_until(
            lambda: admin.get(config(KEY), query={"release": each}, expect=200).headers["X-Config-Source"] != "node",
            f"the node has forgotten version {each}",
        )


def publish(admin, *contents, key=KEY):
    return [admin.publish(key, f"a: {content}\n") for content in contents]
