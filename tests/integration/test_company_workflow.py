"""Two teams, approvals, steps, a secret made by hand and a pipeline, all at once: docs/users/pipelines.md.

Each of these works alone in other tests. Together, ordinary work must need no --force and no emergency."""

import subprocess

import pytest

from harness.changes import CHANGES, read, review
from harness.client import config_path, log_in
from harness.command import Command
from harness.errors import has_reason
from harness.node import wait_until
from harness.refusing_program import REASON, Program

TEAMS = {"cart": "sales", "billing": "payments"}
CART = "prod/cart/default/application.yaml"
SHORT_STEPS = {"instances": 1, "percents": [100], "interval": "2s"}


class Company:
    """A Git repository for prod, its pipeline, one publisher in each team, and two programs of each application."""

    def __init__(self, node, tmp_path):
        self.node, self.tmp_path, self.admin = node, tmp_path, log_in(node)
        self.directory, self.people, self.programs = tmp_path / "prod", {}, []
        for application, team in TEAMS.items():
            self.admin.put(f"/v1/teams/{team}", {}, expect=201)
            self.admin.put(f"/v1/applications/{application}", {"team": team}, expect=201)
            self.admin.put(f"/v1/users/{team}", {"password": f"password of {team}"}, expect=201)
            self.admin.post(f"/v1/users/{team}/grants", {"role": "publisher", "team": team}, expect=200)
            self.people[application] = log_in(node, team, f"password of {team}")
        self.directory.mkdir()
        self.git("init", "-q")
        self.git("remote", "add", "origin", "https://git.example/acme/configs.git")
        self.replace_key("configs-ci")

    def replace_key(self, name):
        created = self.admin.post("/v1/keys", {"environment": "prod", "role": "publisher", "name": name}, expect=201)
        self.job = Command(self.tmp_path / name, self.node, CONFIG_CENTER_TOKEN=created.json()["key"], CI="true")

    def git(self, *arguments):
        user = ["-c", "user.name=li", "-c", "user.email=li@example.com"]
        subprocess.run(["git", "-C", self.directory, *user, *arguments], check=True, capture_output=True)

    def commit(self, message, files):
        """`files` maps "application/name" to a content, or to None to delete the file."""
        for name, content in files.items():
            file = self.directory / name.replace("/", "/default/")
            file.parent.mkdir(parents=True, exist_ok=True)
            if content is None:
                file.unlink()
            else:
                file.write_text(content)
        self.git("add", "-A")
        self.git("commit", "-qm", message)

    def revert(self):
        self.git("revert", "--no-edit", "HEAD")

    def run(self, *options, expect=0):
        result = self.job("apply", self.directory, "--prune", "--yes", *options, expect=expect)
        return result.stdout + result.stderr

    def rules(self, **rules):
        self.admin.put("/v1/environments/prod", rules, expect=200)

    def start_programs(self):
        for application in TEAMS:
            key = self.admin.post("/v1/keys", {"application": application, "environment": "prod"}, expect=201).json()
            self.programs += [Program(self.node, key["key"], application, f"{application}-{n}") for n in (1, 2)]
        for program in self.programs:
            program.start()
        wait_until(lambda: all(len(program.offered) for program in self.programs), "the programs have started")

    def expect_values(self, application, values):
        programs = [program for program in self.programs if program.application == application]
        wait_until(lambda: all(program.values == values for program in programs), f"{application} has {values}")

    def active_changes(self):
        return {change["application"]: change for change in self.admin.items(CHANGES, state="active")}

    def approve(self, application):
        change = self.active_changes()[application]
        review(self.people[application], change)
        return change

    def expect_state(self, change, state):
        wait_until(lambda: read(self.admin, change)["state"] == state, f"change {change['number']} is {state}")

    def command_of(self, application):
        return Command(self.tmp_path / application, self.node, CONFIG_CENTER_TOKEN=self.people[application].token)


@pytest.fixture
def company(make_node, tmp_path):
    company = Company(make_node(security_encryption_key="an encryption key that is long enough"), tmp_path)
    company.commit("Start", {"cart/application.yaml": "pool: 10\n", "billing/application.yaml": "retries: 3\n"})
    company.run()
    yield company
    for program in company.programs:
        program.stopping.set()
    for program in company.programs:
        program.join()


def test_a_week_of_ordinary_work_needs_no_force_and_no_emergency(company):
    admin, secret = company.admin, {"token": "t0ps3cret"}
    company.commit("Raise the pool", {"cart/application.yaml": "pool: 12\n", "cart/old.yaml": "legacy: true\n"})
    company.run()
    admin.publish("prod/cart/default/tokens.yaml", "token: t0ps3cret\n", secret="true")
    company.start_programs()
    company.rules(approvals=1, steps=SHORT_STEPS)
    before = {"pool": 12, "legacy": True, **secret}
    company.expect_values("cart", before)

    # Each team approves a change of its own, and that publishes it. The secret is not the pipeline's to prune.
    bad = {"cart/application.yaml": "pool: 0\nttl: 5\n", "cart/checkout.yaml": "checkout: v2\n"}
    company.commit("New checkout", {**bad, "billing/application.yaml": "retries: 4\n"})
    assert "has not published it: prod/cart/default/tokens.yaml" in company.run()
    assert [change["title"] for change in company.active_changes().values()] == ["New checkout (li)"] * 2
    cart, billing = company.approve("cart"), company.approve("billing")
    company.expect_state(cart, "stopped")
    company.expect_state(billing, "published")

    # Nothing of the stopped change is left, and one program has never seen it.
    company.expect_values("cart", before)
    company.expect_values("billing", {"retries": 4})
    admin.get(config_path("prod/cart/default/checkout.yaml"), expect=404)
    assert sum(any("checkout" in values for values in program.offered) for program in company.programs) == 1

    # The person on call does not undo the last good release.
    said = company.command_of("cart").start("rollback", CART, "--yes").communicate()
    assert "stopped" in "".join(said)
    assert admin.read(CART).text == "pool: 12\n"

    # The stop is a record. Its text may quote the secret, so only those who may see that get it.
    company.node.stop()
    company.node.start()
    for client in (admin, *company.people.values()):
        client.close()
    stop = read(company.people["cart"], cart)["stop"]
    assert (stop["kind"], stop["config"], stop["key"]) == ("refused", CART, "pool")
    assert stop["instances"] in (["cart-1"], ["cart-2"])
    assert read(admin, cart)["stop"]["text"] == REASON

    # The mistake of one team does not hold up the other.
    company.commit("More retries", {"billing/application.yaml": "retries: 5\n"})
    assert has_reason(company.run(expect=1), "pipeline_change_stopped_automatically", number=cart["number"])
    assert list(company.active_changes()) == ["billing"]
    company.expect_state(company.approve("billing"), "published")

    # The correction keeps the other value and the new file, and comes with a new access key.
    company.replace_key("configs-ci-2")
    company.commit("Fix the pool", {"cart/application.yaml": "pool: 8\nttl: 5\n"})
    company.run()
    company.expect_state(company.approve("cart"), "published")
    company.expect_values("cart", {**before, "pool": 8, "ttl": 5, "checkout": "v2"})

    # A deletion takes the steps too.
    company.commit("Remove the old file", {"cart/old.yaml": None})
    company.run()
    deletion = company.approve("cart")
    company.expect_state(deletion, "published")
    assert read(admin, deletion)["start_revision"]
    company.expect_values("cart", {"pool": 8, "ttl": 5, "checkout": "v2", **secret})

    company.run()
    assert company.active_changes() == {}
    assert admin.items(CHANGES, emergency="true") == []


@pytest.mark.parametrize("stage", ["open", "rolling_out", "stopped", "published", "rolled_back"])
@pytest.mark.parametrize("files", [{"cart/application.yaml": "pool: 20\n"}, {}], ids=["edit and new", "new"])
def test_git_revert_takes_a_commit_back_at_each_stage(company, stage, files):
    company.start_programs()
    if stage == "open":
        company.rules(approvals=1)
    elif stage in ("rolling_out", "stopped"):
        company.rules(steps={"percents": [99, 100], "interval": "1h"})
    company.commit("Try", {**files, "cart/new.yaml": "new: 1\n"})
    company.run("--no-wait")
    change = company.admin.items(CHANGES, application="cart")[0]
    if stage == "stopped":
        company.command_of("cart")("change", "stop", change["number"])
        assert has_reason(company.run("--no-wait", expect=1), "pipeline_change_stopped")
    elif stage == "rolled_back":
        company.command_of("cart")("rollback", "--change", change["number"], "--yes")
    company.expect_state(change, stage)

    company.revert()
    company.run()
    assert company.active_changes() == {}
    company.expect_values("cart", {"pool": 10})


def test_a_later_commit_supersedes_its_rollout_and_a_rerun_joins_it(company):
    company.start_programs()
    company.rules(steps={"percents": [50, 100], "interval": "1h"})
    numbers = []
    for content in ("pool: 20\nttl: 1\n", None, "pool: 20\nttl: 2\n", "pool: 20\nttl: 1\n"):
        if content:
            company.commit("Next", {"cart/application.yaml": content})
        company.run("--no-wait")
        numbers.append(company.active_changes()["cart"]["number"])
    assert numbers[0] == numbers[1] < numbers[2] < numbers[3]


def test_a_frozen_application_is_refused_by_itself(company):
    freeze = {"from": "2020-01-01T00:00:00Z", "until": "2099-01-01T00:00:00Z"}
    company.admin.put("/v1/teams/sales/rules/prod", {"freezes": [freeze]}, expect=200)
    billing = "prod/billing/default/application.yaml"
    company.commit("Both", {"cart/application.yaml": "pool: 20\n", "billing/application.yaml": "retries: 4\n"})
    assert has_reason(company.run("--dry-run", expect=1), "environment_frozen")
    assert company.admin.read(billing).text == "retries: 3\n"
    assert has_reason(company.run(expect=1), "environment_frozen")
    assert (company.admin.read(CART).text, company.admin.read(billing).text) == ("pool: 10\n", "retries: 4\n")


def test_prune_deletes_what_the_pipeline_has_found_equal_and_not_what_was_made_again_by_hand(company):
    adopted = "prod/cart/default/adopted.yaml"
    for is_in_git in (True, False):
        company.admin.publish(adopted, "a: 1\n")
        if is_in_git:
            company.commit("Adopt", {"cart/adopted.yaml": "a: 1\n"})
            company.run()
            company.revert()
        company.run()
        company.admin.get(config_path(adopted), expect=404 if is_in_git else 200)


@pytest.mark.parametrize("second", [{"cart/application.yaml": "pool: 31\n"}, {"cart/extra.yaml": "ttl: 1\n"}])
def test_a_commit_that_needs_approvals_supersedes_its_rollout_at_once(company, second):
    company.commit("Extra", {"cart/extra.yaml": "ttl: 1\n"})
    company.run()
    company.start_programs()
    company.rules(approvals=1, steps={"percents": [50, 100], "interval": "1h"})
    company.commit("First", {"cart/application.yaml": "pool: 30\n", "cart/extra.yaml": "ttl: 2\n"})
    company.run()
    first = company.approve("cart")
    company.expect_state(first, "rolling_out")
    company.run("--no-wait")
    assert [change["number"] for change in company.admin.items(CHANGES, state="active")] == [first["number"]]

    company.commit("Second", second)
    assert "gray release" not in company.run("--dry-run")
    output = company.run()
    assert f"supersedes change {first['number']}" in output and "gray release" not in output
    assert read(company.admin, first)["stop"]["kind"] == "superseded"
    company.expect_values("cart", {"pool": 10, "ttl": 1})
    company.expect_state(company.approve("cart"), "rolling_out")


@pytest.mark.parametrize("conflicts", [False, True])
def test_a_waiting_commit_does_not_undo_the_rollout_of_a_person(company, conflicts):
    company.commit("More", {"cart/application.yaml": "pool: 10\nttl: 1\nhost: a\n"})
    company.run()
    company.start_programs()
    company.rules(steps=SHORT_STEPS)
    company.command_of("cart")("set", CART, "pool=50", "--no-wait")
    company.commit("Host", {"cart/application.yaml": f"pool: {20 if conflicts else 10}\nttl: 1\nhost: b\n"})
    company.run("--no-wait")
    if conflicts:
        wait_until(lambda: company.active_changes()["cart"].get("problem"), "the change says why it stays open")
    else:
        wait_until(lambda: not company.active_changes(), "both are published")
    company.run("--no-wait", expect=1)
    company.expect_values("cart", {"pool": 50, "ttl": 1, "host": "a" if conflicts else "b"})


def test_each_directory_of_a_repository_prunes_only_its_own_configs(company):
    def apply(team):
        company.job("apply", company.directory / team, "--to", "prod", "--prune", "--yes")

    for team, name in (("one", "a.yaml"), ("one", "b.yaml"), ("two", "c.yaml")):
        file = company.directory / team / "cart" / "default" / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text("a: 1\n")
    company.commit("Two directories", {})
    apply("one")
    apply("two")
    company.replace_key("another-key")
    company.git("rm", "-q", "one/cart/default/b.yaml")
    company.commit("Remove", {})
    apply("one")
    for name, status in {"a.yaml": 200, "b.yaml": 404, "c.yaml": 200, "application.yaml": 200}.items():
        company.admin.get(config_path(f"prod/cart/default/{name}"), expect=status)


def test_a_developer_key_follows_its_rollout_and_takes_it_back(company):
    company.start_programs()
    company.rules(approvals=1, steps={**SHORT_STEPS, "interval": "1h"})
    key = company.admin.post("/v1/keys", {"environment": "prod", "role": "developer"}, expect=201).json()["key"]
    company.job.variables["CONFIG_CENTER_TOKEN"] = key
    company.commit("Raise the pool", {"cart/application.yaml": "pool: 20\n"})
    company.run()
    change = company.approve("cart")
    company.expect_state(change, "rolling_out")
    assert f"change {change['number']} (prod/cart) is rolling out" in company.run("--no-wait")

    company.git("checkout", "-q", "HEAD~")
    company.run()
    assert read(company.admin, change)["state"] == "rolling_out"
    company.git("checkout", "-q", "-")
    company.revert()
    company.run()
    company.expect_state(change, "stopped")
    company.expect_values("cart", {"pool": 10})
