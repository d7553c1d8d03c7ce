"""What each release has left in tests/data/releases: a data directory, a backup, the responses of its API, and from
2.0.0 on its public names.

As a program, it records those of CONFIG_CENTER_BINARY. docs/developers/releasing.md says when."""

import json
import pathlib
import re
import sys
import tarfile
import tempfile

import yaml

from harness import ROOT
from harness.changes import pause, start_gray, stop
from harness.client import config_path, draft_path, log_in, releases_path
from harness.command import Command, collect_help
from harness.encryption import wait_until_files_lack, wait_until_keys_retired
from harness.git_repository import Repository
from harness.node import ADMIN_PASSWORD, Node
from harness.promised_api import record_promises

RELEASES = ROOT / "tests/data/releases"
RELEASES_OF_THIS_MAJOR = sorted(RELEASES.glob((ROOT / "VERSION").read_text().split(".")[0] + ".*"))
RELEASE = RELEASES / "1.1.0"
BACKUP = RELEASE / "backup.ccbackup"
RENAMED_MEMBERS = {
    "key": "address",
    "change_request": "change",
    "version": "release",
    "base_version": "base_release",
    "published_version": "published_release",
    "left_version": "left_release",
    "right_version": "right_release",
    "places": "scopes",
    "place_count": "scope_count",
}
# Nothing happens because time has passed since the release.
NO_EXPIRY_SETTINGS = {
    "backup_schedule_enabled": "false",
    "maintenance_schedule_enabled": "false",
    "history_audit": "36500d",
}

APPLICATION = "prod/shop/default/application.yaml"
REVIEWED = "prod/shop/default/limits.yaml"
SECRET = "prod/shop/default/database.properties"
ENCRYPTED = "prod/shop/default/payment.yaml"
MESSAGES = "dev/shop/default/messages.properties"
DELETED = "dev/shop/default/old.json"
GRAY = "dev/shop/default/features.json"
IN_STEPS = "dev/shop/default/cache.yaml"


def with_current_names(response):
    """Renames the members of a 1.1.0 response. Below "keys", a key is that of a document and keeps its name."""
    if isinstance(response, list):
        return [with_current_names(item) for item in response]
    if not isinstance(response, dict):
        return response
    return {
        RENAMED_MEMBERS.get(name, name): value if name == "keys" else with_current_names(value)
        for name, value in response.items()
    }


def load_recorded():
    recorded = json.loads((RELEASE / "recorded.json").read_text())
    recorded["answers"] = {
        path.replace("?version=", "?release="): with_current_names(body) for path, body in recorded["answers"].items()
    }
    return recorded


def messages(version):
    """Large enough to be compressed, and to be stored as a difference."""
    return "".join(f"message.{line}=第 {line} 条消息\n" for line in range(100)) + f"version={version}\n"


def add_users(node, admin):
    """Returns their passwords."""
    passwords = {name: f"password of {name}" for name in ("zhang", "maria", "lead", "left")}
    for name, password in passwords.items():
        admin.put(f"/v1/users/{name}", {"display_name": f"{name} 张", "password": password}, expect=201)
    admin.put("/v1/teams/sales", {"description": "销售"}, expect=201)
    admin.post("/v1/teams/sales/members", {"user": "left"}, expect=200)
    admin.post("/v1/teams/sales/members", {"group": "sales-leads", "admin": True}, expect=200)
    admin.post("/v1/teams/sales/grants", {"role": "developer", "team": "sales"}, expect=200)
    admin.post("/v1/users/zhang/grants", {"role": "publisher", "team": "sales"}, expect=200)
    admin.post("/v1/users/maria/grants", {"role": "publisher", "environment": "prod"}, expect=200)
    admin.post("/v1/teams/sales/members", {"user": "lead", "admin": True}, expect=200)
    lead = log_in(node, "lead", passwords["lead"])
    lead.post("/v1/users/left/grants", {"role": "viewer", "team": "sales"}, expect=200)  # It ends with the membership.
    admin.put("/v1/users/left", {"disabled": True}, expect=200)
    return passwords | {"admin": ADMIN_PASSWORD}


def add_configs(admin):
    admin.put("/v1/applications/shop", {"team": "sales"}, expect=201)
    admin.put("/v1/clusters/prod/shop/shanghai", {"description": "上海"}, expect=201)
    admin.publish(APPLICATION, "pool: 10\n", comment="first")
    admin.publish(APPLICATION, "pool: 99\n", comment="too large")
    admin.post(releases_path(APPLICATION), query={"rollback": 1}, expect=(200, 201))
    admin.publish("prod/shop/shanghai/application.yaml", "pool: 5\n")
    admin.publish(REVIEWED, "orders: 1\n")
    for version in (1, 2, 3):
        admin.publish(MESSAGES, messages(version))
    admin.publish("dev/shop/default/shop.env", "POOL=8\n", format="env")
    admin.publish(DELETED, "{}")
    admin.delete(config_path(DELETED), expect=200)
    admin.put(draft_path("dev/shop/default/next.toml"), "ready = false\n", expect=(200, 201))
    admin.publish(GRAY, '{"checkout": "old"}')
    stop(admin, start_gray(admin, GRAY, '{"checkout": "broken"}', name="alpha", labels=["alpha"]))
    start_gray(admin, GRAY, '{"checkout": "new"}', name="beta", labels=["beta"])
    admin.publish(IN_STEPS, "size: 1\n")
    in_steps = start_gray(admin, IN_STEPS, "size: 2\n", name="steps", steps={"percents": [1, 100], "interval": "1h"})
    pause(admin, in_steps)  # Otherwise its next step would be overdue at each restore.


def add_secrets(node, admin):
    """With an encryption key that was rotated, and with the one after it."""
    admin.publish(SECRET, "password=first\n", secret="true")
    encrypted = admin.post("/v1/encrypt/prod/shop", b"token of the bank", expect=200).json()["encrypted"]
    admin.publish(ENCRYPTED, f"token: {encrypted}\n")
    admin.post("/v1/encryption/rotate", expect=200)
    wait_until_keys_retired(admin)
    admin.publish(SECRET, "password=second\n", secret="true")
    admin.publish("prod/shop/default/mail.yaml", "password: once in clear text\n")
    admin.publish("prod/shop/default/mail.yaml", "password: now a secret\n", secret="true")
    wait_until_files_lack(node, "once in clear text")


def add_rules(admin):
    schema = {"properties": {"pool": {"type": "integer"}}}
    admin.put(f"/v1/schemas/{APPLICATION}", schema, expect=201)
    admin.put("/v1/environment-keys", {"application": "shop", "patterns": ["pool"]}, expect=200)
    admin.put("/v1/mappings/nacos-group/SHOP_GROUP", {"target": "shop"}, expect=201)
    freeze = {"from": "2200-01-01T00:00:00Z", "until": "2200-01-02T00:00:00Z", "reason": "New Year"}
    admin.put("/v1/environments/test", {"freezes": [freeze]}, expect=(200, 201))
    admin.put("/v1/environments/prod", {"production": True, "color": "red", "approvals": 1}, expect=200)


def add_pipeline(node, admin, work):
    """An environment in Git, with the commit that it last applied, and a promotion into its files."""
    rules = {"declared_applications_only": True, "allow_quick_rollback": True}
    admin.put("/v1/environments/staging", rules, expect=200)
    key = admin.post("/v1/keys", {"environment": "staging", "role": "publisher"}, expect=201).json()["key"]
    repository = Repository(work / "git")
    files = {"staging/shop/cache.yaml": "size: 0\n", "staging/shop/merge-order.yaml": "merge: [cache.yaml]\n"}
    repository.commit("Add the shop", files)
    directory = repository.directory / "staging"
    Command(work / "job", node, CONFIG_CENTER_TOKEN=key, CI="true")("apply", directory, "--yes")
    person = Command(work / "person", node, CONFIG_CENTER_TOKEN=admin.token)
    person("promote", IN_STEPS, "staging", "--into", directory, "--take", "size")
    admin.put("/v1/teams/sales/rules/staging", {"approvals": 1, "quick_rollback": True}, expect=200)


def add_reviews(author, reviewer):
    """The first change is published, the second waits for an approval, and the third is scheduled."""
    for orders in (2, 3):
        edits = [{"address": REVIEWED, "content": f"orders: {orders}\n"}]
        number = author.post("/v1/changes", {"title": "More orders", "edits": edits}, expect=201).json()["number"]
        comment = {"verdict": "comment", "text": "为什么？", "address": REVIEWED, "line": 1}
        reviewer.post(f"/v1/changes/{number}/reviews", comment, expect=200)
        if orders == 2:
            approve_and_publish(number, author, reviewer)
    edits = [{"address": "prod/shop/default/sale.yaml", "content": "discount: 10\n"}]
    number = author.post("/v1/changes", {"title": "Sale", "edits": edits}, expect=201).json()["number"]
    approve(number, reviewer)
    author.post(f"/v1/changes/{number}/publish", {"publish_at": "2096-01-01T00:00:00Z"}, expect=202)


def approve(number, reviewer):
    path = f"/v1/changes/{number}"
    seen = {"If-Match": f'"{reviewer.get(path, expect=200).json()["revision"]}"'}
    reviewer.post(f"{path}/reviews", {"verdict": "approve"}, headers=seen, expect=200)


def approve_and_publish(number, author, reviewer):
    approve(number, reviewer)
    author.post(f"/v1/changes/{number}/publish", expect=200)


def add_keys(admin):
    """Returns their secrets."""
    scope = {"application": "shop", "environment": "prod"}
    keys = {
        name: admin.post("/v1/keys", scope | {"description": name}, expect=201).json() for name in ("valid", "revoked")
    }
    admin.delete(f"/v1/keys/{keys['revoked']['id']}", expect=200)
    return {name: key["key"] for name, key in keys.items()}


def add_subscription(admin):
    """To an environment that no test changes, so that nothing is sent."""
    subscription = {"environment": "test", "form": "webhook", "address": "https://hooks.example.org/shop"}
    admin.put("/v1/notifications/subscriptions/team", subscription, expect=201)


def paths_to_record(admin):
    keys = [item["address"] for item in admin.items("/v1/configs")]
    lists = "environments applications configs drafts changes schemas environment-keys mappings"
    lists += " teams teams/sales users keys encryption notifications/subscriptions"
    return [
        *(f"/v1/{name}" for name in lists.split()),
        *(f"/v1/users/{user['name']}" for user in admin.items("/v1/users")),
        *(f"/v1/changes/{change['number']}" for change in admin.items("/v1/changes")),
        *map(config_path, keys),
        *map(releases_path, [*keys, DELETED]),
        *(f"{config_path(address)}?release=1" for address in [*keys, DELETED]),
        "/v1/clusters?environment=prod&application=shop",
        draft_path("dev/shop/default/next.toml"),
        f"/v1/schemas/{APPLICATION}",
    ]


def fetch_body(client, target):
    """Contents as text, the rest as JSON."""
    path, _, query = target.partition("?")
    response = client.get(path, query=dict(pair.split("=") for pair in query.split("&") if pair), expect=200)
    return response.text if path.startswith(("/v1/configs/", "/v1/drafts/")) else response.json()


def value_names(values, prefix=""):
    for name, value in values.items():
        yield prefix + name
        if isinstance(value, dict):
            yield from value_names(value, f"{prefix}{name}.")


def public_names(command):
    """Lines such as "command rollback --to", "setting raft.peers" and "metric config_center_info gauge version"."""
    for path, text in {(): command("help", "options").stdout, **collect_help(command)}.items():
        for option in ["", *re.findall(r"^  (?:-\w,)?(--[\w-]+)", text, re.M)]:
            yield " ".join(["command", *path, option]).strip()
    for setting in command.json("node", "settings", "reference"):
        yield f"setting {setting['name']}"
    metrics = command("node", "metrics").stdout
    for metric, kind, labels in re.findall(r"^\| `(\w+)` \| (\w+) \|[^|]*\|([^|]*)", metrics, re.M):
        for label in ["", *re.findall(r"\w+", labels)]:
            yield f"metric {metric} {kind} {label}".strip()
    for value in value_names(yaml.safe_load((ROOT / "packaging/helm/config-center/values.yaml").read_text())):
        yield f"chart {value}"


def filter_tar_member(member):
    member.uid, member.gid, member.uname, member.gname = 0, 0, "", ""
    return None if member.name.startswith("data/reserve") else member  # 36 MiB of zeros, which a node makes again


def record_release(directory, work):
    node = Node(work / "node", **NO_EXPIRY_SETTINGS).start()
    admin = log_in(node)
    passwords = add_users(node, admin)
    add_configs(admin)
    add_secrets(node, admin)
    add_rules(admin)
    add_pipeline(node, admin, work)
    add_reviews(log_in(node, "zhang", passwords["zhang"]), log_in(node, "maria", passwords["maria"]))
    keys = add_keys(admin)
    add_subscription(admin)
    node.stop()  # What a node only has in memory, such as the last use of a key, is not data.
    admin = log_in(node.start())
    wait_until_keys_retired(admin)
    recorded = {
        "passwords": passwords,
        "keys": keys,
        "encryption_key": (node.data / "secrets/encryption_key").read_text().strip(),
        "answers": {path: fetch_body(admin, path) for path in paths_to_record(admin)},
        "cluster": fetch_body(admin, "/v1/cluster"),
        "audit": admin.items("/v1/audit"),
    }
    node.stop()

    command = Command(work / "home")
    command("backup", "create", work / "backup.ccbackup", "--data-dir", node.data)
    directory.mkdir(parents=True, exist_ok=True)
    (directory / "backup.ccbackup").write_bytes((work / "backup.ccbackup").read_bytes())
    with tarfile.open(directory / "data.tar.gz", "w:gz") as archive:
        archive.add(node.data, "data", filter=filter_tar_member)
    (directory / "recorded.json").write_text(json.dumps(recorded, ensure_ascii=False, indent=1) + "\n")
    (directory / "names.txt").write_text("".join(f"{name}\n" for name in sorted(public_names(command))))


def main():
    with tempfile.TemporaryDirectory() as name:
        work = pathlib.Path(name)
        version = Command(work / "home")("--version").stdout.split()[1]
        if (RELEASES / version).exists():
            sys.exit(f"{version} is already recorded, and its data must not change")
        record_release(RELEASES / version, work)
    record_promises()
    print(RELEASES / version)


if __name__ == "__main__":
    main()
