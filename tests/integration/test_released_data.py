"""The data and names of each 2.x release keep working. A 1.1.0 backup restores with nothing lost, and all other ways
from 1.x are refused without harm: docs/reference/compatibility.md."""

import http.server
import json
import re
import subprocess
import threading

import pytest

from harness import changes
from harness.client import Client, config_path, log_in, releases_path
from harness.command import Command
from harness.encryption import wait_until_keys_retired
from harness.node import StartError
from harness.released_data import (
    APPLICATION,
    BACKUP,
    ENCRYPTED,
    GRAY,
    IN_STEPS,
    MESSAGES,
    NO_EXPIRY_SETTINGS,
    RELEASE,
    RELEASES,
    RELEASES_OF_THIS_MAJOR,
    REVIEWED,
    SECRET,
    approve_and_publish,
    fetch_body,
    load_recorded,
    messages,
    public_names,
)


def project_onto(now, earlier):
    """Without the members that later versions have added."""
    if isinstance(now, dict) and isinstance(earlier, dict):
        return {name: project_onto(value, earlier[name]) for name, value in now.items() if name in earlier}
    if isinstance(now, list) and isinstance(earlier, list) and len(now) == len(earlier):
        return list(map(project_onto, now, earlier))
    return now


@pytest.fixture
def node(make_node):
    return make_node(start=False, admin_password=None, **NO_EXPIRY_SETTINGS)


def unpack_data_directory(node, release=RELEASE):
    subprocess.run(["tar", "--no-same-owner", "-xzf", release / "data.tar.gz", "-C", node.directory], check=True)


def snapshot_directory(directory):
    """The times also show a file that was created and deleted again."""
    return {
        path: (path.stat().st_mode, path.stat().st_mtime_ns, path.is_file() and path.read_bytes())
        for path in (directory, *directory.rglob("*"))
    }


def restore_with_key(node, recorded, backup=BACKUP):
    node.settings["security_encryption_key"] = recorded["encryption_key"]
    command = Command(node.directory, CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=recorded["encryption_key"])
    verified = command("backup", "verify", backup).stdout
    assert "programs get the same values" in verified or backup != BACKUP
    command("backup", "restore", backup, "--data-dir", node.data, "--nothing-newer", "--yes")


def follow_error_advice(node, _):
    """Runs the commands in the message. The recorded backup is the result of the first, which needs 1.1.0."""
    unpack_data_directory(node)
    command = Command(node.directory)
    rejection = command("backup", "list", "--data-dir", f"{node.data}/", expect=1).stderr
    create, *steps = re.findall(r"^  [^:]+: +(.+)", rejection, re.M)
    script = [f'config-center() {{ "{command.program}" "$@"; }}', f'cp "{BACKUP}" {create.split()[3]}', *steps]
    subprocess.run(["bash", "-ec", "\n".join(script)], cwd=node.directory, env=command.environment(), check=True)


def convert_answers_of_1_x(answers):
    """Yields the paths that still exist, each with the answer that it must give now."""
    for path, earlier in answers.items():
        if path.startswith(("/v1/gray", "/v1/change")) or "?gray=" in path:
            continue  # check_changes() compares these.
        for item in earlier.get("items", []) if isinstance(earlier, dict) else []:
            item.pop("gray_contents", None)
            if "events" in item:
                item["events"] = ["change" if name == "gray-release" else name for name in item["events"]]
                item["events"].remove("change-request")
        yield path, earlier


def check_responses(admin, answers, audit):
    wait_until_keys_retired(admin)  # A new node first checks its own files.
    for path, earlier in answers:
        assert project_onto(fetch_body(admin, path), earlier) == earlier, path
    oldest = admin.items("/v1/audit")[-len(audit) :]
    assert project_onto(oldest, audit) == audit


def check_changes(admin, answers):
    """Change requests, gray releases and the history have become changes."""
    for number in (1, 2, 3):
        request, change = answers[f"/v1/change-requests/{number}"], changes.read(admin, number)
        assert change["state"] == request["status"]
        for name in ("title", "author", "authors", "approvals", "revision", "publish_at", "published_revision"):
            assert (change.get(name) or None) == (request.get(name) or None), name
        assert change.get("publisher") == request.get("scheduled_by")
        for edit, config in zip(change["edits"], request["configs"], strict=True):
            assert (edit["address"], edit["diff"]) == (config["address"], config["diff"])
        for event, earlier in zip(change["events"], request["events"], strict=True):
            assert event["action"] == earlier["what"]
            assert all(event.get(name) == earlier.get(name) for name in ("id", "time", "user", "text", "line", "quote"))

    listed = admin.items(changes.CHANGES)
    grays = {change["name"]: change for change in listed if change.get("name")}
    assert {name: change["state"] for name, change in grays.items()} == {
        "alpha": "stopped",
        "beta": "rolling_out",
        "steps": "paused",
    }
    assert admin.read(GRAY, change=grays["alpha"]["number"]).json() == {"checkout": "broken"}
    assert admin.get(config_path(GRAY), headers={"X-Config-Labels": "beta"}).json() == {"checkout": "new"}
    assert admin.read(GRAY).json() == {"checkout": "old"}
    assert admin.read(IN_STEPS, change=grays["steps"]["number"]).text == "size: 2\n"
    assert (grays["steps"]["audience"]["percent"], grays["steps"]["steps"]["percents"]) == (1, [1, 100])

    assert [
        (change["published_revision"], change["author"], change["title"], change["edit_count"])
        for change in listed
        if change.get("published_revision")
    ] == [
        (item["revision"], item["author"], item["comment"], item["config_count"])
        for item in answers["/v1/changes"]["items"]
        if item["action"].startswith("config.")
    ]


def check_access(node, recorded):
    application = Client(node, recorded["keys"]["valid"])
    assert application.read(SECRET).text == "password=second\n"
    assert "token of the bank" in application.read(ENCRYPTED).text
    application.get(config_path(MESSAGES), expect=403)
    Client(node, recorded["keys"]["revoked"]).get(config_path(APPLICATION), expect=401)
    Client(node).post("/v1/login", {"username": "left", "password": recorded["passwords"]["left"]}, expect=401)


def check_writes(author, reviewer):
    assert author.publish(MESSAGES, messages(4))["release"] == 4
    assert author.read(MESSAGES, release=2).text == messages(2)
    author.post(releases_path(MESSAGES), query={"rollback": 1}, expect=(200, 201))
    assert author.read(MESSAGES).text == messages(1)
    changes.publish(author, author.items(changes.CHANGES, config=GRAY, state="in_progress")[0])
    assert author.read(GRAY).json() == {"checkout": "new"}

    assert "approval" in author.put(config_path(APPLICATION), "pool: 11\n", expect=403).text
    invalid = {"title": "Not a number", "edits": [{"address": APPLICATION, "content": "pool: many\n"}]}
    assert "must be an integer" in author.post(changes.CHANGES, invalid, expect=400).text
    [waiting] = author.items(changes.CHANGES, config=REVIEWED, state="open")
    approve_and_publish(waiting["number"], author, reviewer)
    assert author.read(REVIEWED).text == "orders: 3\n"


@pytest.mark.parametrize("restore", [restore_with_key, follow_error_advice])
def test_backup_restores_with_nothing_lost(node, restore):
    recorded = load_recorded()
    restore(node, recorded)
    node.start()

    def user(name):
        return log_in(node, name, recorded["passwords"][name])

    check_responses(user("admin"), convert_answers_of_1_x(recorded["answers"]), recorded["audit"])
    check_changes(user("admin"), recorded["answers"])
    check_access(node, recorded)
    check_writes(user("zhang"), user("maria"))


@pytest.mark.parametrize("source", ["data directory", "log", "backup"])
@pytest.mark.parametrize("release", RELEASES_OF_THIS_MAJOR, ids=lambda release: release.name)
def test_data_of_an_earlier_release_is_complete_and_usable(node, release, source):
    recorded = json.loads((release / "recorded.json").read_text())
    if source == "backup":
        restore_with_key(node, recorded, release / "backup.ccbackup")
    else:
        unpack_data_directory(node, release)
    if source == "log":  # A node that was killed has its last changes only there.
        for file in node.data.glob("state.db*"):
            file.unlink()
    node.start()

    def user(name):
        return log_in(node, name, recorded["passwords"][name])

    check_responses(user("admin"), recorded["answers"].items(), recorded["audit"])
    check_access(node, recorded)
    check_writes(user("zhang"), user("maria"))


@pytest.mark.ci  # It starts the program for each command, only to read its help.
def test_verify_names_the_upgrade_steps_of_the_features_in_use(tmp_path):
    release = RELEASES / "2.0.0"
    key = json.loads((release / "recorded.json").read_text())["encryption_key"]
    command = Command(tmp_path, CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=key)
    steps = json.loads(command("backup", "verify", release / "backup.ccbackup", "-o", "json").stdout)["upgrade_steps"]
    examples = {step["heading"]: step["example"] for step in steps}
    assert examples.keys() >= {"Secrets", "Gray releases", "Steps", "Production without steps"}
    assert examples["Teams"] == "sales" and "Single sign-on" not in examples
    assert re.search(r"\nTeams +sales\n", command("backup", "verify", release / "backup.ccbackup").stdout)


def test_each_feature_that_verify_can_name_has_a_heading_in_the_changelog():
    root = RELEASES.parents[2]
    sources = ["src/store/state/sqlite/used_features.cc", "src/cli/servers/backup/upgrade_report.cc"]
    named = re.findall(r'(?:add\(|features.push_back\(\{)"(.+?)"', "".join((root / s).read_text() for s in sources))
    headings = re.findall(r"^#### (.+)", (root / "CHANGELOG.md").read_text(), re.M)
    assert {*named, "Nodes", "Programs", "Scripts"} == set(headings)


def test_no_name_of_an_earlier_release_is_gone(tmp_path):
    promised = {name for release in RELEASES_OF_THIS_MAJOR for name in (release / "names.txt").read_text().splitlines()}
    assert {name.split()[0] for name in promised} == {"command", "setting", "metric", "chart"}
    assert sorted(promised - {*public_names(Command(tmp_path))}) == []


@pytest.mark.parametrize("log", ["raft", "restoring/raft"])
def test_serve_rejects_the_data_directory_untouched(node, log):
    unpack_data_directory(node)
    (node.data / log).parent.mkdir(exist_ok=True)
    (node.data / "raft").rename(node.data / log)
    before = snapshot_directory(node.data)
    node.settings["backup_restore_from"] = BACKUP
    with pytest.raises(StartError, match="config-center backup restore"):
        node.start()
    assert snapshot_directory(node.data) == before


@pytest.mark.parametrize(
    "words",
    [
        "backup compare BACKUP",
        "backup create",
        "backup download latest copy.ccbackup",
        "backup export BACKUP dev/shop exported",
        "backup list",
        "backup prune --yes",
        "backup restore BACKUP --replace --yes",
        "backup show BACKUP",
        "backup verify BACKUP",
        "cluster recover --yes",
        "node maintenance",
        "user reset-password admin",
    ],
)
def test_offline_command_rejects_the_data_directory_untouched(node, words):
    unpack_data_directory(node)
    before = snapshot_directory(node.data)
    arguments = [BACKUP if word == "BACKUP" else word for word in words.split()]
    rejected = Command(node.directory)(*arguments, "--data-dir", node.data, expect=1)
    assert "compatibility.md" in rejected.stderr
    assert snapshot_directory(node.data) == before


@pytest.mark.parametrize("words", ["status", "set-members --prepare --voters 2@127.0.0.1:1 --yes"])
def test_jobs_before_a_helm_upgrade_reject_the_cluster(tmp_path, words):
    status = json.dumps(load_recorded()["cluster"]).encode()

    class OldNode(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(status)

    with http.server.HTTPServer(("127.0.0.1", 0), OldNode) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        command = Command(tmp_path, CONFIG_CENTER_SERVER=f"127.0.0.1:{server.server_port}", CONFIG_CENTER_TOKEN="any")
        rejected = command("cluster", *words.split(), expect=1)
    assert "1.1.0" in rejected.stderr and "compatibility.md" in rejected.stderr
