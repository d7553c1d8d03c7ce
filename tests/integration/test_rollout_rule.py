"""An environment that requires steps: each change becomes a rollout, and commands wait for it."""

import contextlib
import itertools
import json
import signal

import pytest

from harness.backups import back_up
from harness.change_requests import open_request, publish, read, review
from harness.client import Client, config, draft, log_in
from harness.command import Command
from harness.errors import has_reason
from harness.fleet import Fleet, Refuses, content
from harness.fleet_clients import Reporter
from harness.node import Node, free_port, wait_until

OLD, NEW = b"a: 1\n", b"a: 2\n"
FAST, SLOW = {"percents": [100], "every": "1s"}, {"percents": [50, 100], "every": "1h"}
_numbers = itertools.count()


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("rule"), protocols_nacos="true").start()
    yield node
    node.stop()
    node.check_log()


class Place:
    """A new environment with a published config, which one instance has read."""

    def __init__(self, node, admin, steps, **query):
        self.admin, self.name = admin, f"live{next(_numbers)}"
        self.key = f"{self.name}/shop/default/a.yaml"
        admin.put(f"/v1/environments/{self.name}", {"steps": steps}, expect=201)
        assert admin.publish(self.key, OLD, **query)["rollout_skipped"] == "new"
        self.instance = Client(node, self.access_key("viewer"), checked=False)
        self.instance.get(config(self.key), headers={"X-Config-Instance": "shop-0"}, expect=200)

    def access_key(self, role):
        body = {"application": "shop", "environment": self.name, "role": role}
        return self.admin.post("/v1/keys", body, expect=201).json()["key"]

    def set(self, **rules):
        return self.admin.put(f"/v1/environments/{self.name}", rules, expect=200).json()

    def start(self, content=NEW, **query):
        return self.admin.publish(self.key, content, expect=202, **query)["rollout"]["name"]

    def running(self):
        return [each["name"] for each in self.admin.get("/v1/gray", query={"address": self.key}).json()["items"]]

    def status(self, name):
        return self.admin.get(f"/v1/rollouts/{name}", expect=200).json()

    def abandon(self, name):
        self.admin.delete(f"/v1/gray/{self.key}", query={"gray": name, "comment": "too slow"}, expect=200)

    def content(self):
        return self.admin.read(self.key).body


@pytest.fixture
def cli(node, admin, tmp_path):
    command = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    (command.home / "new.yaml").write_bytes(NEW)
    return command


@contextlib.contextmanager
def started(cli, *arguments):
    with cli.start(*arguments) as process:
        try:
            yield process
        finally:
            process.kill()


def test_the_rule_is_set_shown_and_audited(cli, admin):
    cli("env", "add", "ruled", "--steps", "default", "--exempt", "legacy")
    shown = cli.json("env", "show", "ruled")
    assert shown["steps"] == {"instances": 1, "percents": [10, 50, 100], "every": "1m"}
    assert shown["exempt"] == ["legacy"]
    cli("env", "set", "ruled", "--steps", "50%,10%", expect=1)
    assert "steps" not in cli.json("env", "set", "ruled", "--steps", "none")
    assert admin.items("/v1/audit", target="ruled")[0]["after"]["weakened"] == ["steps"]


def test_a_pipeline_waits_until_its_change_is_published_for_all(node, admin, tmp_path):
    place = Place(node, admin, FAST)
    pipeline = Command(tmp_path, node, CONFIG_CENTER_TOKEN=place.access_key("publisher"))
    admin.publish(f"{place.name}/shop/default/unused.yaml", OLD)
    (tmp_path / "shop/default").mkdir(parents=True)
    for name in ("a", "unused", "new"):
        (tmp_path / f"shop/default/{name}.yaml").write_bytes(NEW)
    apply = ("apply", "shop", "--to", f"{place.name}/shop", "-m", "larger")
    assert "would be rolled out" in pipeline(*apply, "--dry-run").stderr

    applied = pipeline(*apply, "-o", "json")
    assert applied.stderr.count("immediately") == 2, "once for each config"
    done = json.loads(applied.stdout)
    assert done["rollout"]["status"] == "published"
    assert {each["address"].split("/")[-1]: (each["release"], each.get("rollout_skipped")) for each in done["published"]} == {
        "a.yaml": (2, None),
        "unused.yaml": (2, "no_instances"),
        "new.yaml": (1, "new"),
    }
    release = admin.items(f"/v1/releases/{place.key}")[0]
    assert release["author"].startswith("key:") and release["comment"] == "larger"
    assert place.content() == NEW
    (tmp_path / "shop/default/later.yaml").write_bytes(NEW)
    assert pipeline(*apply).stderr.count("immediately") == 1


def test_a_stop_has_its_own_exit_status_and_keeps_the_draft(node, admin, cli):
    place = Place(node, admin, SLOW)
    admin.put(draft(place.key), NEW, expect=200)
    with started(cli, "draft", "publish", place.key, "-o", "json") as waiting:
        [name] = wait_until(place.running, "the rollout starts")
        place.abandon(name)
        out, err = waiting.communicate()
    assert waiting.returncode == 3 and "too slow" in err
    assert json.loads(out)["rollout"]["status"] == "abandoned"
    assert (place.content(), admin.get(draft(place.key), expect=200).body) == (OLD, NEW)


def test_a_stopped_apply_names_what_it_has_published(node, admin, cli, tmp_path):
    place = Place(node, admin, SLOW)
    (tmp_path / "shop/default").mkdir(parents=True)
    for name in ("a", "new"):
        (tmp_path / f"shop/default/{name}.yaml").write_bytes(NEW)
    with started(cli, "apply", str(tmp_path / "shop"), "--to", f"{place.name}/shop") as waiting:
        [name] = wait_until(place.running, "the rollout starts")
        place.abandon(name)
        err = waiting.communicate()[1]
    assert waiting.returncode == 3
    assert "new.yaml was published immediately" in err and "its content was not published" in err


@pytest.mark.parametrize("reason", ["withdrawn", "sent back", "other contents"])
def test_a_rollout_ends_with_the_contents_of_its_change_request(node, admin, cli, make_user, reason):
    place = Place(node, admin, SLOW)
    request = open_request(admin, place.key)
    name = publish(admin, request, expect=202).json()["rollout"]["name"]
    assert f"rolling out as {name}" in cli("change", "show", request["number"]).stderr
    if reason == "withdrawn":
        cli("change", "withdraw", request["number"], "--yes")
    elif reason == "sent back":
        review(make_user("publisher"), request, "send_back", text="too early")
    else:
        cli("change", "update", request["number"], place.key, "--file", "-", input=b"a: 77\n")
    status = place.status(name)
    assert (status["status"], place.running(), place.content()) == ("abandoned", [], OLD)
    assert reason in status["reason"]


def test_a_refused_content_reaches_one_instance_and_the_command_shows_why(node, admin, cli):
    key = "refusing/shop/default/application.properties"
    admin.put("/v1/environments/refusing", {"steps": {"every": "1h"}}, expect=201)
    admin.publish(key, content("old"))
    token = admin.post("/v1/keys", {"application": "shop"}, expect=201).json()["key"]
    with contextlib.closing(Fleet(node.port, key, token, [Reporter], Refuses("the pool is too small"), None)) as fleet:
        fleet.start(3)
        fleet.wait_for(
            lambda: [each["state"] for each in admin.items("/v1/instances", address=key)] == ["applied"] * 3,
            "all instances have reported",
        )
        assert "the pool is too small" in cli("publish", key, "-f", "-", input=content("bad"), expect=3).stderr
        assert len(fleet.got("bad")) == 1


def test_a_second_change_is_refused_and_the_same_one_waits_too(node, admin, cli):
    place = Place(node, admin, SLOW)
    assert "rolling out" in cli("publish", place.key, "-f", "new.yaml", "--no-wait").stdout
    [name] = place.running()
    again = admin.publish(place.key, NEW, expect=202)
    assert again["rollout"]["name"] == name and "release" not in again
    assert name in cli("set", place.key, "a=3", expect=1).stderr
    with started(cli, "publish", place.key, "-f", "new.yaml") as waiting:
        assert "rolling out" in waiting.stderr.readline()
        assert "50%" in waiting.stderr.readline()
        waiting.send_signal(signal.SIGINT)
        assert "may continue" in waiting.communicate()[1]
    assert place.running() == [name]


def test_rollbacks_and_emergencies_go_at_once(node, admin, cli):
    place = Place(node, admin, SLOW)
    first = place.start()
    cli("gray", "promote", place.key, first, expect=1)
    cli("delete", place.key, "--yes", expect=1)
    assert f"abandoned the gray release {first}" in cli("set", place.key, "a=3", "--emergency", "outage").stderr
    second = place.start()
    cli("rollback", place.key, "1", "--yes")
    assert [place.status(name)["status"] for name in (first, second)] == ["abandoned", "abandoned"]
    assert (place.content(), place.running()) == (OLD, [])
    newest = admin.get("/v1/changes", query={"environment": place.name}).json()["items"][0]
    assert (newest["action"], newest["config_count"]) == ("config.rollback", 1)


def test_each_emergency_names_the_rollout_that_it_has_abandoned(node, admin, cli):
    place = Place(node, admin, SLOW)
    cli.variables["VISUAL"] = "sed -i s/3/4/"
    (cli.home / "shop/default").mkdir(parents=True)
    (cli.home / "shop/default/a.yaml").write_bytes(b"a: 3\n")
    for command in (
        ("apply", "shop", "--to", f"{place.name}/shop"),
        ("edit", place.key),
        ("change", "publish"),
        ("delete", place.key, "--yes"),
    ):
        if command[0] == "change":
            command += (cli.json("set", place.key, "a=5", "--change-request", "five")["number"],)
        name = place.start()
        told = cli(*command, "--emergency", "outage").stderr
        assert told.count(f"abandoned the gray release {name}") == 1, command


def test_a_rollback_during_a_rollout_undoes_only_the_rollout(node, admin, cli):
    place = Place(node, admin, SLOW)
    good = admin.publish(place.key, b"a: 5\n", headers={"X-Config-Emergency": "outage"})
    name = place.start()
    assert f"abandon {name}" in cli("rollback", place.key, "--dry-run").stdout
    assert f"abandoned {name}" in cli("rollback", place.key).stdout
    assert place.status(name)["status"] == "abandoned"

    name = place.start()
    assert "nothing to roll back" in cli("rollback", place.name, "--to", place.status(name)["revision"]).stdout
    assert "2 → 5" in cli("rollback", place.name, "--to", good["revision"], "--yes").stdout
    assert place.status(name)["status"] == "abandoned"

    unused = f"{place.name}/shop/default/unused.yaml"
    admin.publish(unused, OLD)
    name = cli.json("set", place.key, unused, "a=2", "--no-wait")["rollout"]["name"]
    cli("rollback", "--revision", place.status(name)["revision"])
    assert (place.status(name)["status"], admin.read(unused).body) == ("abandoned", OLD)
    assert admin.items(f"/v1/releases/{place.key}")[0]["release"] == good["release"]


def test_setting_the_published_value_during_a_rollout_is_a_second_change(node, admin, cli):
    place = Place(node, admin, SLOW)
    name = place.start()
    for configs in (place.key, f"{place.name}/*/default/a.yaml"):
        assert name in cli("set", configs, "a=1", "--yes", expect=1).stderr
    cli("set", place.key, "a=1", "--emergency", "outage")
    assert place.status(name)["status"] == "abandoned"


def test_a_rollback_request_passes_without_steps_unless_more_is_added(node, admin, cli, make_user):
    place, reviewer = Place(node, admin, SLOW), make_user("publisher")
    added = f"{place.name}/shop/default/added.yaml"
    revision = admin.publish(added, NEW)["revision"]
    place.instance.get(config(added), headers={"X-Config-Instance": "shop-0"}, expect=200)
    admin.publish(place.key, b"a: 5\n", headers={"X-Config-Emergency": "outage"})
    place.set(approvals=1)

    def approved(request):
        request = read(admin, request)
        review(reviewer, request)
        return request

    mixed = cli.json("rollback", place.key, "--change-request", "Back")
    cli("delete", added, "--change-request", "Back")
    assert len(read(admin, mixed)["configs"]) == 2
    assert has_reason(publish(admin, approved(mixed), expect=403), "steps_cannot_delete")
    publish(admin, approved(cli.json("rollback", "--revision", revision, "--change-request", "Not that one")))
    admin.get(config(added), expect=404)


def test_steps_by_hand_begin_with_no_more_instances_than_the_required_ones(node, admin):
    place = Place(node, admin, SLOW)

    def start(steps, expect):
        body = {"content": NEW.decode(), "steps": {"every": "1h", **steps}}
        return admin.put(f"/v1/gray/{place.key}", body, query={"gray": "canary"}, expect=expect)

    assert has_reason(start({"instances": 100, "percents": [1]}, 403), "gray_steps_weaker_than_required")
    assert has_reason(
        start({"instances": 100, "percents": [50, 100], "then_promote": True}, 403), "gray_steps_weaker_than_required"
    )
    start({"instances": 1, "percents": [1]}, 201)


def test_a_rollout_is_published_beside_a_gray_release_with_a_percentage(node, admin):
    place = Place(node, admin, FAST)
    admin.put(f"/v1/gray/{place.key}", {"content": "a: 9\n", "percent": 1}, query={"gray": "trial"}, expect=201)
    name = place.start()
    wait_until(lambda: place.status(name)["status"] != "rolling out", "the rollout ends")
    assert (place.status(name)["status"], place.running()) == ("published", ["trial"])


def test_other_protocols_are_refused_unless_the_application_is_exempt(node, admin):
    place = Place(node, admin, SLOW)
    other = Client(node, admin.token, checked=False)
    nacos = {"tenant": place.name, "group": "shop", "dataId": "a.yaml", "content": NEW.decode()}
    assert "--exempt shop" in other.put(f"/v1/kv/{place.key}", NEW, expect=403).text
    assert "--exempt shop" in other.post("/nacos/v1/cs/configs", query=nacos, expect=403).text
    place.set(exempt=["shop"])
    other.put(f"/v1/kv/{place.key}", NEW, expect=200)
    assert place.content() == NEW
    name = place.start(b"a: 3\n")
    other.put(f"/v1/kv/{place.key}", NEW, expect=200)
    assert place.running() == [name], "a write that changes nothing leaves the rollout alone"
    other.put(f"/v1/kv/{place.key}", OLD, expect=200)
    assert place.running() == []


def test_approvals_and_freeze_times_apply(node, admin, cli, make_user):
    place = Place(node, admin, FAST)
    place.set(approvals=1, freezes=[{"from": "2000-01-01T00:00:00Z", "until": "2100-01-01T00:00:00Z"}])
    request = open_request(admin, place.key)
    review(make_user("publisher"), request)
    publish(admin, request, expect=403)
    place.set(freezes=[])
    admin.publish(place.key, NEW, expect=403)
    assert cli.json("change", "publish", request["number"])["published"][0]["release"] == 2
    assert (read(admin, request)["status"], place.content()) == ("published", NEW)


def test_secrecy_changes_at_once_but_not_with_the_content(node, admin):
    place = Place(node, admin, FAST)
    admin.publish(place.key, NEW, secret="true", expect=403)
    assert admin.publish(place.key, OLD, secret="true")["rollout_skipped"] == "same_content"
    name = place.start(b"password: tiger\n")
    wait_until(lambda: place.status(name)["status"] == "published", "the rollout ends")
    assert place.content() == b"password: tiger\n"
    assert not any(b"tiger" in file.read_bytes() for file in node.data.glob("state.db*"))


def test_a_config_whose_rollout_was_paused_does_not_differ_from_the_backup(make_node, tmp_path):
    node = make_node()
    admin = log_in(node)
    place = Place(node, admin, SLOW)
    cli = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    name = place.start(b"a: 2\n")
    made = back_up(cli, node, tmp_path / "backups")
    for option in ("--hold", "--resume"):
        cli("gray", "change", place.key, name, option)
        compared = cli("backup", "compare", made["file"], "--data-dir", node.data).stdout
        assert "0 configs" in compared and "gray.change" in compared and "now release" not in compared


def test_a_command_waits_through_a_restart_and_a_restored_rollout_is_paused(make_node, tmp_path):
    node = make_node(server_port=free_port())
    admin = log_in(node)
    place = Place(node, admin, SLOW)
    cli = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    with started(cli, "set", place.key, "a=2") as waiting:
        assert "rolling out" in waiting.stderr.readline()
        [name] = place.running()
        made = back_up(cli, node, tmp_path / "backups")
        node.stop()
        assert any("no server is responding" in line for line in waiting.stderr)
        node.start()
        cli("gray", "promote", place.key, name, "--emergency", "now")
        assert "published 1 config" in waiting.communicate()[0]
    assert waiting.returncode == 0

    there = make_node(start=False, name="there")
    encryption = (node.data / "secrets" / "encryption_key").read_text().strip()
    restoring = Command(tmp_path / "there-home", CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=encryption)
    restoring("backup", "restore", made["file"], "--data-dir", there.data, "--yes")
    place.admin = log_in(there.start())
    assert place.status(name)["status"] == "paused"
    place.admin.post(f"/v1/gray/{place.key}", query={"gray": name}, expect=200)
    place.start(b"a: 3\n")


@pytest.mark.parametrize("everybody", [{"addresses": ["0.0.0.0/0"]}, {"members": ["shop-0", "shop-1", "shop-2"]}])
def test_a_gray_release_by_hand_cannot_name_most_instances(node, admin, everybody):
    place = Place(node, admin, SLOW)
    for name in ("shop-1", "shop-2"):
        place.instance.get(config(place.key), headers={"X-Config-Instance": name}, expect=200)
    path, query = f"/v1/gray/{place.key}", {"gray": "mine"}
    assert has_reason(
        admin.put(path, {"content": NEW.decode(), **everybody}, query=query, expect=403),
        "gray_reaches_too_many",
        limit=50,
    )
    admin.put(path, {"content": NEW.decode(), "members": ["shop-0"]}, query=query, expect=201)
    admin.put(path, everybody, query=query, expect=403)


def test_who_starts_the_rollout_of_a_hidden_draft_cannot_confirm_a_guess(node, admin, make_user):
    place = Place(node, admin, SLOW, secret="true")
    publisher = make_user("publisher", environment=place.name)
    admin.put(draft(place.key), NEW, expect=200)
    for _ in range(2):  # the second one joins it
        publisher.put(config(place.key), query={"from": "draft"}, expect=202)
    for guess in (b"a: 3\n", NEW):
        publisher.put(config(place.key), guess, query={"dry_run": "true"}, expect=412)
