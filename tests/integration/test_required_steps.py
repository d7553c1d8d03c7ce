"""An environment that requires steps: each change becomes a rollout, and commands wait for it."""

import contextlib
import itertools
import json
import signal

import pytest

from harness.backups import back_up
from harness.changes import CHANGES, open_change, publish, read, review, start_gray, stop, target
from harness.client import Client, config_path, draft_path, log_in
from harness.command import Command
from harness.errors import has_reason
from harness.fleet import Fleet, RefuseConfig, content
from harness.fleet_clients import Reporter
from harness.node import Node, free_port, wait_until

OLD, NEW = b"a: 1\n", b"a: 2\n"
FAST, SLOW = {"percents": [100], "interval": "1s"}, {"percents": [50, 100], "interval": "1h"}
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
        assert admin.publish(self.config_address, OLD, **query)["steps_skipped"] == "no_instances"
        self.instance = Client(node, self.access_key("viewer"), validate=False)
        self.instance.get(config_path(self.config_address), headers={"X-Config-Instance": "shop-0"}, expect=200)

    def access_key(self, role):
        body = {"application": "shop", "environment": self.name, "role": role}
        return self.admin.post("/v1/keys", body, expect=201).json()["key"]

    def set(self, **rules):
        return self.admin.put(f"/v1/environments/{self.name}", rules, expect=200).json()

    def start(self, content=NEW, **query):
        return self.admin.publish(self.config_address, content, expect=202, **query)["changes"][0]["number"]

    def running(self):
        return [item["number"] for item in self.admin.items(CHANGES, config=self.config_address, state="in_progress")]

    def status(self, number):
        return read(self.admin, number)

    def wait_until_ended(self, number):
        wait_until(lambda: self.status(number)["state"] not in ("open", "rolling_out"), "the change ends")
        return self.status(number)["state"]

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
    steps = {"instances": 1, "percents": [10, 50, 100], "interval": "1m", "auto_rollback": True, "then_publish": True}
    assert body["steps"] == steps
    assert body["exempt"] == ["legacy"]
    cli("env", "set", "ruled", "--steps", "50%,10%", expect=1)
    cli("env", "set", "ruled", "--steps", "default", "--no-auto-rollback")
    assert admin.items("/v1/audit", target="ruled")[0]["after"]["weakened"] == ["steps"]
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
    result = json.loads(applied.stdout)
    [change] = result["changes"]
    assert change["state"] == "published"
    assert {edit["address"].split("/")[-1]: edit["release"] for edit in scope.status(change["number"])["edits"]} == {
        "a.yaml": 2,
        "unused.yaml": 2,
        "new.yaml": 1,
    }
    release = admin.items(f"/v1/releases/{scope.config_address}")[0]
    assert release["author"].startswith("key:") and release["comment"] == "larger"
    assert scope.content() == NEW


def test_a_stop_has_its_own_exit_status_and_keeps_the_draft(node, admin, cli):
    scope = Scope(node, admin, SLOW)
    admin.put(draft_path(scope.config_address), NEW, expect=200)
    with start_command(cli, "draft", "publish", scope.config_address, "-o", "json") as waiting:
        [number] = wait_until(scope.running, "the rollout starts")
        stop(admin, number, comment="too slow")
        out, err = waiting.communicate()
    assert waiting.returncode == 3 and "too slow" in err
    assert json.loads(out)["changes"][0]["state"] == "stopped"
    assert (scope.content(), admin.get(draft_path(scope.config_address), expect=200).body) == (OLD, NEW)


def test_a_stopped_apply_publishes_nothing(node, admin, cli, tmp_path):
    scope = Scope(node, admin, SLOW)
    (tmp_path / "shop/default").mkdir(parents=True)
    for name in ("a", "new"):
        (tmp_path / f"shop/default/{name}.yaml").write_bytes(NEW)
    with start_command(cli, "apply", str(tmp_path / "shop"), "--to", f"{scope.name}/shop") as waiting:
        [number] = wait_until(scope.running, "the rollout starts")
        stop(admin, number, comment="too slow")
        err = waiting.communicate()[1]
    assert waiting.returncode == 3
    assert "too slow" in err and scope.content() == OLD
    admin.get(config_path(f"{scope.name}/shop/default/new.yaml"), expect=404)


def test_the_edits_of_a_rollout_cannot_be_changed(node, admin, make_user):
    scope = Scope(node, admin, SLOW)
    change = open_change(admin, scope.config_address)
    assert publish(admin, change, expect=202).json()["state"] == "rolling_out"
    review(admin, change, "close", expect=412)
    review(make_user("publisher"), change, "send_back", text="too early", expect=412)
    edits = [{"address": scope.config_address, "content": "a: 77\n"}]
    admin.put(f"{CHANGES}/{change['number']}", {"edits": edits}, expect=412)
    assert scope.running() == [change["number"]]


@pytest.mark.parametrize(
    "second, conditional, outcome, published",
    [
        (b"a: 1\nb: 2\n", True, "published", b"a: 2\nb: 2\n"),
        (b"a: 1\nb: 2\n", False, "published", b"a: 2\nb: 2\n"),
        (b"a: 3\nb: 1\n", True, "open", b"a: 2\nb: 1\n"),
    ],
    ids=["merged", "without a base", "conflict"],
)
def test_a_second_change_waits_and_is_rebased(node, admin, make_user, second, conditional, outcome, published):
    scope = Scope(node, admin, {"percents": [100], "interval": "2s"})
    base = admin.publish(scope.config_address, b"a: 1\nb: 1\n", headers={"X-Config-Emergency": "a test"})
    first = scope.start(b"a: 2\nb: 1\n")
    headers = {"If-Match": f'"{base["revision"]}"'} if conditional else {}
    colleague = make_user("publisher")
    [waiting] = colleague.publish(scope.config_address, second, expect=202, headers=headers)["changes"]
    assert (waiting["state"], waiting["blocked_by"]) == ("open", first)
    if outcome == "open":
        wait_until(lambda: "publisher" not in scope.status(waiting["number"]), "it is no longer pending")
        assert has_reason(scope.status(waiting["number"])["events"][-1]["text"], "edit_conflict")
    else:
        assert scope.wait_until_ended(waiting["number"]) == outcome
    assert scope.content() == published


def test_a_deletion_takes_the_steps(node, admin):
    scope = Scope(node, admin, FAST)
    assert has_reason(admin.delete(config_path(scope.config_address), expect=403), "cannot_delete_last_config")
    admin.publish(f"{scope.name}/shop/default/other.yaml", OLD, headers={"X-Config-Emergency": "a test"})
    [change] = admin.delete(config_path(scope.config_address), expect=202).json()["changes"]
    assert scope.content() == OLD
    assert scope.wait_until_ended(change["number"]) == "published"
    admin.get(config_path(scope.config_address), expect=404)


def test_the_guard_of_a_policy_is_encrypted_and_shown_only_to_publishers(node, admin, make_user):
    guard = {"webhook_url": "https://monitor.example/hidden-path", "token": "hidden-token", "on_failure": "stop"}
    scope = Scope(node, admin, {**SLOW, "bake_time": "2h", "guard": guard})
    shown = {"webhook_url": "https://monitor.example/…", "on_failure": "stop"}
    admin.put("/v1/teams/guarded", {}, expect=201)
    admin.put(f"/v1/teams/guarded/rules/{scope.name}", {"steps": {"guard": guard}}, expect=200)
    assert admin.get("/v1/teams/guarded").json()["rules"][0]["steps"]["guards"] == [shown]
    steps = make_user("publisher").get(f"/v1/environments/{scope.name}").json()["steps"]
    assert (steps["guards"], steps["bake_time"]) == ([shown], "2h")
    viewer = make_user("viewer")
    admin.post("/v1/teams/guarded/members", {"user": viewer.name}, expect=200)
    for path in (f"/v1/environments/{scope.name}", "/v1/environments", "/v1/teams/guarded"):
        assert "monitor.example" not in viewer.get(path, expect=200).text

    def latest_update():
        return admin.items("/v1/audit", target=scope.name)[0]

    assert scope.set(steps={**SLOW, "bake_time": "3h", "guard": shown})["steps"]["guards"] == [shown]
    assert "weakened" not in latest_update()["after"]
    scope.set(steps={"guard": None})
    assert latest_update()["after"]["weakened"] == ["steps"]
    admin.put(f"/v1/environments/{scope.name}", {"steps": {"guard": shown}}, expect=400)
    assert not any(b"hidden-" in file.read_bytes() for file in node.data.rglob("*") if file.is_file())


def test_a_refused_content_reaches_one_instance_and_the_command_shows_why(node, admin, cli):
    address = "refusing/shop/default/application.properties"
    admin.put("/v1/environments/refusing", {"steps": {"interval": "1h"}}, expect=201)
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


def test_the_same_change_joins_a_rollout(node, admin, cli):
    scope = Scope(node, admin, SLOW)
    assert "rolling out" in cli("publish", scope.config_address, "-f", "new.yaml", "--no-wait").stdout
    [number] = scope.running()
    again = admin.publish(scope.config_address, NEW, expect=202)
    assert again["changes"][0]["number"] == number and "release" not in again
    with start_command(cli, "publish", scope.config_address, "-f", "new.yaml") as waiting:
        assert f"change {number}: 50%" in waiting.stderr.readline()
        waiting.send_signal(signal.SIGINT)
        assert "may continue" in waiting.communicate()[1]
    assert scope.running() == [number]


def test_rollbacks_and_emergencies_go_at_once(node, admin, cli):
    scope = Scope(node, admin, SLOW)
    first = scope.start()
    assert publish(admin, first, expect=202).json()["audience"] == {"percent": 50}, "it cannot skip the steps"
    cli("delete", scope.config_address, "--yes", expect=1)
    assert f"supersedes change {first}" in cli("set", scope.config_address, "a=3", "--emergency", "outage").stderr
    second = scope.start()
    cli("rollback", scope.config_address, "1", "--yes")
    assert [scope.status(number)["state"] for number in (first, second)] == ["stopped", "stopped"]
    assert (scope.content(), scope.running()) == (OLD, [])
    latest = admin.get("/v1/changes", query={"environment": scope.name}).json()["items"][0]
    assert (latest["kind"], latest["edit_count"]) == ("rollback", 1)


def test_each_emergency_names_the_rollout_that_it_has_superseded(node, admin, cli):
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
        number = scope.start()
        output = cli(*command, "--emergency", "outage").stderr
        assert output.count(f"supersedes change {number}") == 1, command


def test_a_rollback_during_a_rollout_undoes_only_the_rollout(node, admin, cli):
    scope = Scope(node, admin, SLOW)
    good = admin.publish(scope.config_address, b"a: 5\n", headers={"X-Config-Emergency": "outage"})
    number = scope.start()
    assert f"stop change {number}" in cli("rollback", scope.config_address, "--dry-run").stdout
    result = cli("rollback", scope.config_address)
    assert f"stopped change {number}" in result.stdout and "supersedes" not in result.stderr
    assert scope.status(number)["state"] == "stopped"

    number = scope.start()
    assert "nothing to roll back" in cli("rollback", scope.name, "--to", scope.status(number)["start_revision"]).stdout
    assert "2 → 5" in cli("rollback", scope.name, "--to", good["revision"], "--yes").stdout
    assert scope.status(number)["state"] == "stopped"

    unused = f"{scope.name}/shop/default/unused.yaml"
    admin.publish(unused, OLD)
    number = cli.json("set", scope.config_address, unused, "a=2", "--no-wait")["changes"][0]["number"]
    cli("rollback", "--revision", scope.status(number)["start_revision"], "--yes")
    assert (scope.status(number)["state"], admin.read(unused).body) == ("stopped", OLD)
    assert admin.items(f"/v1/releases/{scope.config_address}")[0]["release"] == good["release"]


def test_setting_the_published_value_during_a_rollout_is_refused(node, admin, cli):
    scope = Scope(node, admin, SLOW)
    number = scope.start()
    for configs in (scope.config_address, f"{scope.name}/*/default/a.yaml"):
        assert has_reason(cli("set", configs, "a=1", "--yes", expect=1).stderr, "change_blocked", number=number)
    cli("set", scope.config_address, "a=1", "--emergency", "outage")
    assert scope.status(number)["state"] == "stopped"


def test_a_reviewed_rollback_passes_without_steps_unless_more_is_added(node, admin, cli, make_user):
    scope, reviewer = Scope(node, admin, SLOW), make_user("publisher")
    added = f"{scope.name}/shop/default/added.yaml"
    revision = admin.publish(added, NEW, headers={"X-Config-Emergency": "a test"})["revision"]
    scope.instance.get(config_path(added), headers={"X-Config-Instance": "shop-0"}, expect=200)
    admin.publish(scope.config_address, b"a: 5\n", headers={"X-Config-Emergency": "outage"})
    scope.set(approvals=1)

    def approved(change):
        change = read(admin, change)
        review(reviewer, change)
        return change

    mixed = cli.json("rollback", scope.config_address, "--change-request", "Back")
    cli("delete", added, "--change-request", "Back")
    assert len(read(admin, mixed)["edits"]) == 2
    assert publish(admin, approved(mixed), expect=202).json()["state"] == "rolling_out"
    stop(admin, mixed)
    publish(admin, approved(cli.json("rollback", "--revision", revision, "--change-request", "Not that one")))
    admin.get(config_path(added), expect=404)


def test_steps_by_hand_begin_with_no_more_instances_than_the_required_ones(node, admin):
    scope = Scope(node, admin, SLOW)

    def start(steps, expect):
        edits = [{"address": scope.config_address, "content": NEW.decode()}]
        return admin.post(CHANGES, {"edits": edits, "targeting": {"steps": {"interval": "1h", **steps}}}, expect=expect)

    assert has_reason(start({"instances": 100, "percents": [1]}, 403), "steps_weaker_than_required")
    assert has_reason(
        start({"instances": 100, "percents": [50, 100], "then_publish": True}, 403), "steps_weaker_than_required"
    )
    start({"instances": 1, "percents": [1]}, 201)


def test_a_rollout_is_published_beside_a_gray_release_with_a_percentage(node, admin):
    scope = Scope(node, admin, FAST)
    trial = start_gray(admin, scope.config_address, OLD.decode() + "b: 9\n", percent=1)
    assert (scope.wait_until_ended(scope.start()), scope.running()) == ("published", [trial["number"]])
    assert admin.read(scope.config_address, change=trial["number"]).body == NEW + b"b: 9\n"


def test_other_protocols_are_refused_unless_the_application_is_exempt(node, admin):
    scope = Scope(node, admin, SLOW)
    other = Client(node, admin.token, validate=False)
    nacos = {"tenant": scope.name, "group": "shop", "dataId": "a.yaml", "content": NEW.decode()}
    assert "--exempt shop" in other.put(f"/v1/kv/{scope.config_address}", NEW, expect=403).text
    assert "--exempt shop" in other.post("/nacos/v1/cs/configs", query=nacos, expect=403).text
    scope.set(exempt=["shop"])
    other.put(f"/v1/kv/{scope.config_address}", NEW, expect=200)
    assert scope.content() == NEW
    number = scope.start(b"a: 3\n")
    other.put(f"/v1/kv/{scope.config_address}", NEW, expect=200)
    assert scope.running() == [number], "a write that changes nothing leaves the rollout alone"
    assert has_reason(other.put(f"/v1/kv/{scope.config_address}", OLD, expect=412).text, "gray_release_conflict")
    other.put(f"/v1/kv/{scope.config_address}", NEW + b"b: 1\n", expect=200)
    assert admin.read(scope.config_address, change=number).body == b"a: 3\nb: 1\n"


def test_approvals_and_freeze_times_apply(node, admin, cli, make_user):
    scope = Scope(node, admin, FAST)
    scope.set(approvals=1, freezes=[{"from": "2000-01-01T00:00:00Z", "until": "2100-01-01T00:00:00Z"}])
    change = open_change(admin, scope.config_address)
    review(make_user("publisher"), change)
    publish(admin, change, expect=403)
    scope.set(freezes=[])
    admin.publish(scope.config_address, NEW, expect=403)
    assert cli.json("change", "publish", change["number"])["edits"][0]["release"] == 2
    assert (read(admin, change)["state"], scope.content()) == ("published", NEW)


def test_secrecy_changes_at_once_but_not_with_the_content(node, admin):
    scope = Scope(node, admin, FAST)
    admin.publish(scope.config_address, NEW, secret="true", expect=403)
    assert admin.publish(scope.config_address, OLD, secret="true")["steps_skipped"] == "same_content"
    number = scope.start(b"password: tiger\n")
    wait_until(lambda: scope.status(number)["state"] == "published", "the rollout ends")
    assert scope.content() == b"password: tiger\n"
    assert not any(b"tiger" in file.read_bytes() for file in node.data.glob("state.db*"))


def test_a_config_whose_rollout_was_paused_does_not_differ_from_the_backup(make_node, tmp_path):
    node = make_node()
    admin = log_in(node)
    scope = Scope(node, admin, SLOW)
    cli = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    number = scope.start(b"a: 2\n")
    backup = back_up(cli, node, tmp_path / "backups")
    for action in ("pause", "resume"):
        cli("change", action, number)
        compared = cli("backup", "compare", backup["file"], "--data-dir", node.data).stdout
        assert "0 configs" in compared and f"change.{action}" in compared and "now release" not in compared


def test_a_command_waits_through_a_restart_and_a_restored_rollout_is_paused(make_node, tmp_path):
    node = make_node(server_port=free_port())
    admin = log_in(node)
    scope = Scope(node, admin, SLOW)
    cli = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    with start_command(cli, "set", scope.config_address, "a=2") as waiting:
        assert "50%" in waiting.stderr.readline()
        [number] = scope.running()
        backup = back_up(cli, node, tmp_path / "backups")
        node.stop()
        assert any("no server is responding" in line for line in waiting.stderr)
        node.start()
        cli("change", "publish", number, "--emergency", "now")
        assert "published 1 config" in waiting.communicate()[0]
    assert waiting.returncode == 0

    target = make_node(start=False, name="there")
    encryption = (node.data / "secrets" / "encryption_key").read_text().strip()
    restoring = Command(tmp_path / "there-home", CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=encryption)
    restoring("backup", "restore", backup["file"], "--data-dir", target.data, "--yes")
    scope.admin = log_in(target.start())
    assert scope.status(number)["state"] == "paused"
    publish(scope.admin, number, headers={"X-Config-Emergency": "now"})
    scope.start(b"a: 3\n")


@pytest.mark.parametrize("all_nodes", [{"ip_ranges": ["0.0.0.0/0"]}, {"members": ["shop-0", "shop-1", "shop-2"]}])
def test_a_gray_release_by_hand_cannot_name_most_instances(node, admin, all_nodes):
    scope = Scope(node, admin, SLOW)
    for name in ("shop-1", "shop-2"):
        scope.instance.get(config_path(scope.config_address), headers={"X-Config-Instance": name}, expect=200)
    refused = start_gray(admin, scope.config_address, NEW.decode(), expect=403, **all_nodes)
    assert refused["error"]["reason"] == "gray_reaches_too_many"
    mine = start_gray(admin, scope.config_address, NEW.decode(), members=["shop-0"])
    assert has_reason(
        target(admin, mine, percent=100 if "ip_ranges" in all_nodes else 1, expect=403, **all_nodes),
        "gray_reaches_too_many",
        limit=50,
    )


def test_a_gray_release_of_a_new_config_cannot_name_most_of_its_future_instances(node, admin):
    scope = Scope(node, admin, SLOW)
    for name in ("shop-0", "shop-1", "shop-2"):
        path, headers = f"/v1/merged/{scope.name}/shop/default", {"X-Config-Instance": name}
        cursor = scope.instance.post(path, {}, headers=headers, expect=200).json()["cursor"]
        scope.instance.post(path, {"after": cursor, "wait": "1s"}, headers=headers)
    new = f"{scope.name}/shop/default/new.yaml"
    refused = start_gray(admin, new, "b: 1\n", expect=403, ip_ranges=["0.0.0.0/0"])
    assert refused["error"]["reason"] == "gray_reaches_too_many"
    mine = start_gray(admin, new, "b: 1\n", members=["shop-0"])
    assert has_reason(target(admin, mine, members=["shop-0", "shop-1"], expect=403), "gray_reaches_too_many")


def test_who_starts_the_rollout_of_a_hidden_draft_cannot_confirm_a_guess(node, admin, make_user):
    scope = Scope(node, admin, SLOW, secret="true")
    publisher = make_user("publisher", environment=scope.name)
    admin.put(draft_path(scope.config_address), NEW, expect=200)
    for _ in range(2):  # the second one joins it
        publisher.put(config_path(scope.config_address), query={"from": "draft"}, expect=202)
    [running] = scope.running()
    for guess in (b"a: 3\n", NEW):
        [change] = publisher.put(config_path(scope.config_address), guess, expect=202).json()["changes"]
        assert change["state"] == "open" and change["number"] != running
