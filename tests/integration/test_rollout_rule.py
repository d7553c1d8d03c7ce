"""An environment that requires steps: each change becomes a rollout, and commands wait for it."""

import contextlib
import itertools
import json
import signal

import pytest

from harness.backups import back_up
from harness.change_requests import open_request, publish, read, review
from harness.client import Client, config_path, draft_path, log_in
from harness.command import Command
from harness.errors import has_reason
from harness.fleet import Fleet, RefuseConfig, content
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


class Scope:
    """A new environment with a published config, which one instance has read."""

    def __init__(self, node, admin, steps, **query):
        self.admin, self.name = admin, f"live{next(_numbers)}"
        self.config_address = f"{self.name}/shop/default/a.yaml"
        admin.put(f"/v1/environments/{self.name}", {"steps": steps}, expect=201)
        assert admin.publish(self.config_address, OLD, **query)["rollout_skipped"] == "new"
        self.instance = Client(node, self.access_key("viewer"), validate=False)
        self.instance.get(config_path(self.config_address), headers={"X-Config-Instance": "shop-0"}, expect=200)

    def access_key(self, role):
        body = {"application": "shop", "environment": self.name, "role": role}
        return self.admin.post("/v1/keys", body, expect=201).json()["key"]

    def set(self, **rules):
        return self.admin.put(f"/v1/environments/{self.name}", rules, expect=200).json()

    def start(self, content=NEW, **query):
        return self.admin.publish(self.config_address, content, expect=202, **query)["rollout"]["name"]

    def running(self):
        return [
            item["name"] for item in self.admin.get("/v1/gray", query={"address": self.config_address}).json()["items"]
        ]

    def status(self, name):
        return self.admin.get(f"/v1/rollouts/{name}", expect=200).json()

    def abandon(self, name):
        self.admin.delete(f"/v1/gray/{self.config_address}", query={"gray": name, "comment": "too slow"}, expect=200)

    def content(self):
        return self.admin.read(self.config_address).body


@pytest.fixture
def cli(node, admin, tmp_path):
    command = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    (command.home / "new.yaml").write_bytes(NEW)
    return command


@contextlib.contextmanager
def start_command(cli, *arguments):
    with cli.start(*arguments) as process:
        try:
            yield process
        finally:
            process.kill()


def test_the_rule_is_set_shown_and_audited(cli, admin):
    cli("env", "add", "ruled", "--steps", "default", "--exempt", "legacy")
    body = cli.json("env", "show", "ruled")
    assert body["steps"] == {"instances": 1, "percents": [10, 50, 100], "every": "1m"}
    assert body["exempt"] == ["legacy"]
    cli("env", "set", "ruled", "--steps", "50%,10%", expect=1)
    assert "steps" not in cli.json("env", "set", "ruled", "--steps", "none")
    assert admin.items("/v1/audit", target="ruled")[0]["after"]["weakened"] == ["steps"]


def test_a_pipeline_waits_until_its_change_is_published_for_all(node, admin, tmp_path):
    scope = Scope(node, admin, FAST)
    pipeline = Command(tmp_path, node, CONFIG_CENTER_TOKEN=scope.access_key("publisher"))
    admin.publish(f"{scope.name}/shop/default/unused.yaml", OLD)
    (tmp_path / "shop/default").mkdir(parents=True)
    for name in ("a", "unused", "new"):
        (tmp_path / f"shop/default/{name}.yaml").write_bytes(NEW)
    apply = ("apply", "shop", "--to", f"{scope.name}/shop", "-m", "larger")
    assert "would be rolled out" in pipeline(*apply, "--dry-run").stderr

    applied = pipeline(*apply, "-o", "json")
    assert applied.stderr.count("immediately") == 2, "once for each config"
    result = json.loads(applied.stdout)
    assert result["rollout"]["status"] == "published"
    assert {
        item["address"].split("/")[-1]: (item["release"], item.get("rollout_skipped")) for item in result["published"]
    } == {
        "a.yaml": (2, None),
        "unused.yaml": (2, "no_instances"),
        "new.yaml": (1, "new"),
    }
    release = admin.items(f"/v1/releases/{scope.config_address}")[0]
    assert release["author"].startswith("key:") and release["comment"] == "larger"
    assert scope.content() == NEW
    (tmp_path / "shop/default/later.yaml").write_bytes(NEW)
    assert pipeline(*apply).stderr.count("immediately") == 1


def test_a_stop_has_its_own_exit_status_and_keeps_the_draft(node, admin, cli):
    scope = Scope(node, admin, SLOW)
    admin.put(draft_path(scope.config_address), NEW, expect=200)
    with start_command(cli, "draft", "publish", scope.config_address, "-o", "json") as waiting:
        [name] = wait_until(scope.running, "the rollout starts")
        scope.abandon(name)
        out, err = waiting.communicate()
    assert waiting.returncode == 3 and "too slow" in err
    assert json.loads(out)["rollout"]["status"] == "abandoned"
    assert (scope.content(), admin.get(draft_path(scope.config_address), expect=200).body) == (OLD, NEW)


def test_a_stopped_apply_names_what_it_has_published(node, admin, cli, tmp_path):
    scope = Scope(node, admin, SLOW)
    (tmp_path / "shop/default").mkdir(parents=True)
    for name in ("a", "new"):
        (tmp_path / f"shop/default/{name}.yaml").write_bytes(NEW)
    with start_command(cli, "apply", str(tmp_path / "shop"), "--to", f"{scope.name}/shop") as waiting:
        [name] = wait_until(scope.running, "the rollout starts")
        scope.abandon(name)
        err = waiting.communicate()[1]
    assert waiting.returncode == 3
    assert "new.yaml was published immediately" in err and "its content was not published" in err


@pytest.mark.parametrize("reason", ["withdrawn", "sent back", "other contents"])
def test_a_rollout_ends_with_the_contents_of_its_change_request(node, admin, cli, make_user, reason):
    scope = Scope(node, admin, SLOW)
    request = open_request(admin, scope.config_address)
    name = publish(admin, request, expect=202).json()["rollout"]["name"]
    assert f"rolling out as {name}" in cli("change", "show", request["number"]).stderr
    if reason == "withdrawn":
        cli("change", "withdraw", request["number"], "--yes")
    elif reason == "sent back":
        review(make_user("publisher"), request, "send_back", text="too early")
    else:
        cli("change", "update", request["number"], scope.config_address, "--file", "-", input=b"a: 77\n")
    status = scope.status(name)
    assert (status["status"], scope.running(), scope.content()) == ("abandoned", [], OLD)
    assert reason in status["reason"]


def test_a_refused_content_reaches_one_instance_and_the_command_shows_why(node, admin, cli):
    address = "refusing/shop/default/application.properties"
    admin.put("/v1/environments/refusing", {"steps": {"every": "1h"}}, expect=201)
    admin.publish(address, content("old"))
    token = admin.post("/v1/keys", {"application": "shop"}, expect=201).json()["key"]
    with contextlib.closing(
        Fleet(node.port, address, token, [Reporter], RefuseConfig("the pool is too small"), None)
    ) as fleet:
        fleet.start(3)
        fleet.wait_for(
            lambda: (
                [instance["state"] for instance in admin.items("/v1/instances", address=address)] == ["applied"] * 3
            ),
            "all instances have reported",
        )
        assert "the pool is too small" in cli("publish", address, "-f", "-", input=content("bad"), expect=3).stderr
        assert len(fleet.recipients("bad")) == 1


def test_a_second_change_is_refused_and_the_same_one_waits_too(node, admin, cli):
    scope = Scope(node, admin, SLOW)
    assert "rolling out" in cli("publish", scope.config_address, "-f", "new.yaml", "--no-wait").stdout
    [name] = scope.running()
    again = admin.publish(scope.config_address, NEW, expect=202)
    assert again["rollout"]["name"] == name and "release" not in again
    assert name in cli("set", scope.config_address, "a=3", expect=1).stderr
    with start_command(cli, "publish", scope.config_address, "-f", "new.yaml") as waiting:
        assert "rolling out" in waiting.stderr.readline()
        assert "50%" in waiting.stderr.readline()
        waiting.send_signal(signal.SIGINT)
        assert "may continue" in waiting.communicate()[1]
    assert scope.running() == [name]


def test_rollbacks_and_emergencies_go_at_once(node, admin, cli):
    scope = Scope(node, admin, SLOW)
    first = scope.start()
    cli("gray", "promote", scope.config_address, first, expect=1)
    cli("delete", scope.config_address, "--yes", expect=1)
    assert (
        f"abandoned the gray release {first}" in cli("set", scope.config_address, "a=3", "--emergency", "outage").stderr
    )
    second = scope.start()
    cli("rollback", scope.config_address, "1", "--yes")
    assert [scope.status(name)["status"] for name in (first, second)] == ["abandoned", "abandoned"]
    assert (scope.content(), scope.running()) == (OLD, [])
    latest = admin.get("/v1/changes", query={"environment": scope.name}).json()["items"][0]
    assert (latest["action"], latest["config_count"]) == ("config.rollback", 1)


def test_each_emergency_names_the_rollout_that_it_has_abandoned(node, admin, cli):
    scope = Scope(node, admin, SLOW)
    cli.variables["VISUAL"] = "sed -i s/3/4/"
    (cli.home / "shop/default").mkdir(parents=True)
    (cli.home / "shop/default/a.yaml").write_bytes(b"a: 3\n")
    for command in (
        ("apply", "shop", "--to", f"{scope.name}/shop"),
        ("edit", scope.config_address),
        ("change", "publish"),
        ("delete", scope.config_address, "--yes"),
    ):
        if command[0] == "change":
            command += (cli.json("set", scope.config_address, "a=5", "--change-request", "five")["number"],)
        name = scope.start()
        output = cli(*command, "--emergency", "outage").stderr
        assert output.count(f"abandoned the gray release {name}") == 1, command


def test_a_rollback_during_a_rollout_undoes_only_the_rollout(node, admin, cli):
    scope = Scope(node, admin, SLOW)
    good = admin.publish(scope.config_address, b"a: 5\n", headers={"X-Config-Emergency": "outage"})
    name = scope.start()
    assert f"abandon {name}" in cli("rollback", scope.config_address, "--dry-run").stdout
    assert f"abandoned {name}" in cli("rollback", scope.config_address).stdout
    assert scope.status(name)["status"] == "abandoned"

    name = scope.start()
    assert "nothing to roll back" in cli("rollback", scope.name, "--to", scope.status(name)["revision"]).stdout
    assert "2 → 5" in cli("rollback", scope.name, "--to", good["revision"], "--yes").stdout
    assert scope.status(name)["status"] == "abandoned"

    unused = f"{scope.name}/shop/default/unused.yaml"
    admin.publish(unused, OLD)
    name = cli.json("set", scope.config_address, unused, "a=2", "--no-wait")["rollout"]["name"]
    cli("rollback", "--revision", scope.status(name)["revision"])
    assert (scope.status(name)["status"], admin.read(unused).body) == ("abandoned", OLD)
    assert admin.items(f"/v1/releases/{scope.config_address}")[0]["release"] == good["release"]


def test_setting_the_published_value_during_a_rollout_is_a_second_change(node, admin, cli):
    scope = Scope(node, admin, SLOW)
    name = scope.start()
    for configs in (scope.config_address, f"{scope.name}/*/default/a.yaml"):
        assert name in cli("set", configs, "a=1", "--yes", expect=1).stderr
    cli("set", scope.config_address, "a=1", "--emergency", "outage")
    assert scope.status(name)["status"] == "abandoned"


def test_a_rollback_request_passes_without_steps_unless_more_is_added(node, admin, cli, make_user):
    scope, reviewer = Scope(node, admin, SLOW), make_user("publisher")
    added = f"{scope.name}/shop/default/added.yaml"
    revision = admin.publish(added, NEW)["revision"]
    scope.instance.get(config_path(added), headers={"X-Config-Instance": "shop-0"}, expect=200)
    admin.publish(scope.config_address, b"a: 5\n", headers={"X-Config-Emergency": "outage"})
    scope.set(approvals=1)

    def approved_request(request):
        request = read(admin, request)
        review(reviewer, request)
        return request

    mixed = cli.json("rollback", scope.config_address, "--change-request", "Back")
    cli("delete", added, "--change-request", "Back")
    assert len(read(admin, mixed)["configs"]) == 2
    assert has_reason(publish(admin, approved_request(mixed), expect=403), "steps_cannot_delete")
    publish(admin, approved_request(cli.json("rollback", "--revision", revision, "--change-request", "Not that one")))
    admin.get(config_path(added), expect=404)


def test_steps_by_hand_begin_with_no_more_instances_than_the_required_ones(node, admin):
    scope = Scope(node, admin, SLOW)

    def start(steps, expect):
        body = {"content": NEW.decode(), "steps": {"every": "1h", **steps}}
        return admin.put(f"/v1/gray/{scope.config_address}", body, query={"gray": "canary"}, expect=expect)

    assert has_reason(start({"instances": 100, "percents": [1]}, 403), "gray_steps_weaker_than_required")
    assert has_reason(
        start({"instances": 100, "percents": [50, 100], "then_promote": True}, 403), "gray_steps_weaker_than_required"
    )
    start({"instances": 1, "percents": [1]}, 201)


def test_a_rollout_is_published_beside_a_gray_release_with_a_percentage(node, admin):
    scope = Scope(node, admin, FAST)
    admin.put(
        f"/v1/gray/{scope.config_address}", {"content": "a: 9\n", "percent": 1}, query={"gray": "trial"}, expect=201
    )
    name = scope.start()
    wait_until(lambda: scope.status(name)["status"] != "rolling out", "the rollout ends")
    assert (scope.status(name)["status"], scope.running()) == ("published", ["trial"])


def test_other_protocols_are_refused_unless_the_application_is_exempt(node, admin):
    scope = Scope(node, admin, SLOW)
    other = Client(node, admin.token, validate=False)
    nacos = {"tenant": scope.name, "group": "shop", "dataId": "a.yaml", "content": NEW.decode()}
    assert "--exempt shop" in other.put(f"/v1/kv/{scope.config_address}", NEW, expect=403).text
    assert "--exempt shop" in other.post("/nacos/v1/cs/configs", query=nacos, expect=403).text
    scope.set(exempt=["shop"])
    other.put(f"/v1/kv/{scope.config_address}", NEW, expect=200)
    assert scope.content() == NEW
    name = scope.start(b"a: 3\n")
    other.put(f"/v1/kv/{scope.config_address}", NEW, expect=200)
    assert scope.running() == [name], "a write that changes nothing leaves the rollout alone"
    other.put(f"/v1/kv/{scope.config_address}", OLD, expect=200)
    assert scope.running() == []


def test_approvals_and_freeze_times_apply(node, admin, cli, make_user):
    scope = Scope(node, admin, FAST)
    scope.set(approvals=1, freezes=[{"from": "2000-01-01T00:00:00Z", "until": "2100-01-01T00:00:00Z"}])
    request = open_request(admin, scope.config_address)
    review(make_user("publisher"), request)
    publish(admin, request, expect=403)
    scope.set(freezes=[])
    admin.publish(scope.config_address, NEW, expect=403)
    assert cli.json("change", "publish", request["number"])["published"][0]["release"] == 2
    assert (read(admin, request)["status"], scope.content()) == ("published", NEW)


def test_secrecy_changes_at_once_but_not_with_the_content(node, admin):
    scope = Scope(node, admin, FAST)
    admin.publish(scope.config_address, NEW, secret="true", expect=403)
    assert admin.publish(scope.config_address, OLD, secret="true")["rollout_skipped"] == "same_content"
    name = scope.start(b"password: tiger\n")
    wait_until(lambda: scope.status(name)["status"] == "published", "the rollout ends")
    assert scope.content() == b"password: tiger\n"
    assert not any(b"tiger" in file.read_bytes() for file in node.data.glob("state.db*"))


def test_a_config_whose_rollout_was_paused_does_not_differ_from_the_backup(make_node, tmp_path):
    node = make_node()
    admin = log_in(node)
    scope = Scope(node, admin, SLOW)
    cli = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    name = scope.start(b"a: 2\n")
    backup = back_up(cli, node, tmp_path / "backups")
    for option in ("--hold", "--resume"):
        cli("gray", "change", scope.config_address, name, option)
        compared = cli("backup", "compare", backup["file"], "--data-dir", node.data).stdout
        assert "0 configs" in compared and "gray.change" in compared and "now release" not in compared


def test_a_command_waits_through_a_restart_and_a_restored_rollout_is_paused(make_node, tmp_path):
    node = make_node(server_port=free_port())
    admin = log_in(node)
    scope = Scope(node, admin, SLOW)
    cli = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    with start_command(cli, "set", scope.config_address, "a=2") as waiting:
        assert "rolling out" in waiting.stderr.readline()
        [name] = scope.running()
        backup = back_up(cli, node, tmp_path / "backups")
        node.stop()
        assert any("no server is responding" in line for line in waiting.stderr)
        node.start()
        cli("gray", "promote", scope.config_address, name, "--emergency", "now")
        assert "published 1 config" in waiting.communicate()[0]
    assert waiting.returncode == 0

    target = make_node(start=False, name="there")
    encryption = (node.data / "secrets" / "encryption_key").read_text().strip()
    restoring = Command(tmp_path / "there-home", CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=encryption)
    restoring("backup", "restore", backup["file"], "--data-dir", target.data, "--yes")
    scope.admin = log_in(target.start())
    assert scope.status(name)["status"] == "paused"
    scope.admin.post(f"/v1/gray/{scope.config_address}", query={"gray": name}, expect=200)
    scope.start(b"a: 3\n")


@pytest.mark.parametrize("all_nodes", [{"addresses": ["0.0.0.0/0"]}, {"members": ["shop-0", "shop-1", "shop-2"]}])
def test_a_gray_release_by_hand_cannot_name_most_instances(node, admin, all_nodes):
    scope = Scope(node, admin, SLOW)
    for name in ("shop-1", "shop-2"):
        scope.instance.get(config_path(scope.config_address), headers={"X-Config-Instance": name}, expect=200)
    path, query = f"/v1/gray/{scope.config_address}", {"gray": "mine"}
    assert has_reason(
        admin.put(path, {"content": NEW.decode(), **all_nodes}, query=query, expect=403),
        "gray_reaches_too_many",
        limit=50,
    )
    admin.put(path, {"content": NEW.decode(), "members": ["shop-0"]}, query=query, expect=201)
    admin.put(path, all_nodes, query=query, expect=403)


def test_who_starts_the_rollout_of_a_hidden_draft_cannot_confirm_a_guess(node, admin, make_user):
    scope = Scope(node, admin, SLOW, secret="true")
    publisher = make_user("publisher", environment=scope.name)
    admin.put(draft_path(scope.config_address), NEW, expect=200)
    for _ in range(2):  # the second one joins it
        publisher.put(config_path(scope.config_address), query={"from": "draft"}, expect=202)
    for guess in (b"a: 3\n", NEW):
        publisher.put(config_path(scope.config_address), guess, query={"dry_run": "true"}, expect=412)
