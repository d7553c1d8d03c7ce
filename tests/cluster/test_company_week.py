"""A week of three teams in one Git repository, with the printed jobs of docs/users/pipelines.md, on three nodes."""

import contextlib
import itertools

import pytest

from harness.changes import CHANGES, read, review
from harness.client import Client, log_in
from harness.command import Command
from harness.errors import has_reason
from harness.git_repository import Repository
from harness.node import wait_until
from harness.printed_jobs import GitHubJobs
from harness.refusing_program import Program

pytestmark = pytest.mark.ci

# Each application has its team, a person who writes its commits, and one who reviews them.
TEAMS = {
    "cart": ("sales", "li", "zhang"),
    "billing": ("payments", "wang", "zhao"),
    "finder": ("search", "chen", "sun"),
}
KEYS = {
    "ADMIN": "--role admin",
    "AUDITOR": "--role auditor",
    "READER": "--role viewer --no-secrets --environment staging",
    "PUBLISHER": "--role publisher --environment staging",
    "PROD_PUBLISHER": "--role publisher --environment prod",
    # The jobs' own keys cannot create a key with a secret, so the next one is made in advance.
    "NEXT_PROD_PUBLISHER": "--role publisher --environment prod",
}
PROD_RULES = "production: true\napprovals: 1\ndeclared_applications_only: true\n"
LONG_STEPS = "rules: [{environment: prod, steps: {instances: 1, percents: [100], interval: 1h}}]\n"


def team_file(application, more=""):
    team, author, reviewer = TEAMS[application]
    return {
        f"access/teams/{team}.yaml": f"applications: [{{name: {application}}}]\n"
        f"members: [{{name: {author}}}, {{name: {reviewer}, admin: true}}]\ngrants: [{{role: publisher}}]\n{more}"
    }


def pool_limit(maximum):
    return f'schemas: [{{pattern: "*/cart/*/a.yaml", schema: {{properties: {{pool: {{maximum: {maximum}}}}}}}}}]\n'


def pool(application, size, environments=("staging", "prod")):
    return {f"{environment}/{application}/a.yaml": f"pool: {size}\n" for environment in environments}


class Company:
    """The administrator's only session creates the users and the access keys. Requests go to the nodes in turn."""

    def __init__(self, cluster, directory, closing):
        self.cluster, self.directory, self.closing = cluster, directory, closing
        self.nodes = itertools.cycle(list(cluster))
        self.repository, self.secrets, self.tokens = Repository(directory / "git"), {}, {}
        self.jobs = GitHubJobs(None, self.repository, self.secrets)
        admin = Client(self.next_node(), cluster.token)
        for name in (name for _, *names in TEAMS.values() for name in names):
            admin.put(f"/v1/users/{name}", {"password": f"password of {name}"}, expect=201)
            self.tokens[name] = log_in(admin.node, name, f"password of {name}").token
        self.key_ids = {name: self.add_key(cluster.token, name) for name in KEYS}
        self.command(cluster.token)("access", "export", self.repository.directory / "access")
        self.head = self.repository.commit("Export the access", {}, author="platform")

    def next_node(self):
        self.cluster.wait_caught_up()
        return next(self.nodes)

    def command(self, token):
        return Command(self.directory / "home", self.next_node(), CONFIG_CENTER_TOKEN=token)

    def add_key(self, token, name):
        """Stores a new key as the secret of the jobs, and returns its ID."""
        created = self.command(token).json("key", "add", *KEYS[name].split(), "--expires", "30d")
        self.secrets[f"CONFIG_CENTER_{name}"] = created["key"]
        return created["id"]

    def reviewer(self, application):
        return Client(self.next_node(), self.tokens[TEAMS[application][2]])

    def value(self, environment, application):
        return self.reviewer(application).read(f"{environment}/{application}/default/a.yaml").text

    def start_program(self, application):
        """Returns it with the ID of its key, which its team creates."""
        owner = self.command(self.tokens[TEAMS[application][2]])
        created = owner.json("key", "add", application, "--environment", "prod", "--no-secrets")
        program = Program(self.next_node(), created["key"], application, f"{application}-{created['id'][-4:]}")
        program.start()
        self.closing.callback(program.stopping.set)
        wait_until(lambda: program.values, "the program has started")
        return program, created["id"]

    def propose(self, branch, files, author, expect=0):
        """Pushes to the branch of a pull request, and returns the comment that it gets."""
        git = self.repository.git
        git("checkout", "-q", *([branch] if git("branch", "--list", branch) else ["-b", branch]))
        self.repository.commit(branch.replace("-", " ").capitalize(), files, author=author)
        git("checkout", "-q", "main")
        self.jobs.node = self.next_node()
        return self.jobs.preview(branch, expect)

    def merge(self, branch):
        self.repository.git("merge", "-q", "--no-ff", "--no-edit", branch, author="platform")
        return self.push()

    def push(self):
        """Returns the latest commit, and the one that main had at the last push."""
        before, self.head = self.head, self.repository.git("rev-parse", "main")
        return self.head, before

    def start(self, job, push):
        self.jobs.node = self.next_node()
        process = self.closing.enter_context(self.jobs.start(job, *push))
        self.closing.callback(process.kill)
        return process

    def run(self, job, push, expect=0):
        return self.jobs.finish(self.start(job, push), expect)

    def stage(self, push):
        for job in "access", "publish", "prune-access", "outcome":
            self.run(job, push)

    def start_prod(self, push, *applications):
        """Returns the job, and the changes for whose reviews it waits."""
        job = self.start("prod", push)

        def find_change(application):
            assert job.poll() is None, job.stdout.read()
            return self.reviewer(application).items(CHANGES, application=application, state="open")

        return job, [wait_until(lambda a=name: find_change(a), f"{name} has a change", 90)[0] for name in applications]

    def approve(self, change):
        review(self.reviewer(change["application"]), change)

    def release(self, push, *applications):
        job, changes = self.start_prod(push, *applications)
        for change in changes:
            self.approve(change)
        self.jobs.finish(job)


@pytest.fixture
def company(make_cluster, tmp_path):
    with contextlib.ExitStack() as closing:
        yield Company(make_cluster(), tmp_path, closing)


def onboard_the_teams(company):
    rules = {"access/environments/prod.yaml": PROD_RULES}
    rules["access/environments/staging.yaml"] = "declared_applications_only: true\n"
    files = rules | team_file("cart", pool_limit(10)) | team_file("billing") | pool("cart", 1) | pool("billing", 1)
    company.propose("start", files, "platform")
    first = company.merge("start")
    company.stage(first)
    company.release(first, "cart", "billing")

    # The third team brings its application and its first configs in one pull request.
    typo = company.propose("add-search", team_file("finder") | pool("findr", 1), "chen", expect=1)
    assert has_reason(typo, "application_not_declared")
    renamed = dict.fromkeys(pool("findr", 1)) | pool("finder", 1)
    comment = company.propose("add-search", renamed, "chen")
    assert "`pool` is added: `1`" in comment and "search/sun" in comment and "cart" not in comment
    push = company.merge("add-search")
    company.stage(push)
    company.release(push, "finder")
    assert [company.value("prod", application) for application in TEAMS] == ["pool: 1\n"] * 3
    return first


def change_a_schema_with_its_config(company):
    assert "at most 10" in company.propose("larger-pool", pool("cart", 20), "li", expect=1)
    assert "`pool`: `1` → `20`" in company.propose("larger-pool", team_file("cart", pool_limit(50)), "li")
    push = company.merge("larger-pool")
    company.stage(push)
    job, [change] = company.start_prod(push, "cart")
    assert change["title"] == "Larger pool (Li Example)"
    review(Client(company.next_node(), company.tokens["li"]), change, expect=403)
    assert company.value("prod", "cart") == "pool: 1\n"
    company.approve(change)
    company.jobs.finish(job)
    assert company.value("prod", "cart") == "pool: 20\n"


def stop_and_revert_a_bad_change(company):
    company.propose("add-steps", team_file("billing", LONG_STEPS), "wang")
    company.stage(company.merge("add-steps"))
    program, _ = company.start_program("billing")

    company.repository.commit("No pool", pool("billing", 0), author="wang")
    push = company.push()
    company.stage(push)
    job, [change] = company.start_prod(push, "billing")
    company.approve(change)
    company.jobs.finish(job, expect=3)
    assert read(company.reviewer("billing"), change)["state"] == "stopped"
    assert {"pool": 0} in program.offered and program.values == {"pool": 1}

    company.repository.revert(author="wang")
    push = company.push()
    company.stage(push)
    company.release(push)
    assert company.value("staging", "billing") == company.value("prod", "billing") == "pool: 1\n"


def make_a_hotfix_while_others_go_on(company):
    hotfix = company.command(company.tokens["li"]).json(
        "set", "prod/cart/a.yaml", "pool=30", "--change-request", "Hotfix"
    )
    company.approve(read(company.reviewer("cart"), hotfix))
    company.command(company.tokens["li"])("change", "publish", hotfix["number"])
    assert company.value("prod", "cart") == "pool: 30\n"

    # Neither the hotfix that Git lacks nor another team's broken file holds up the third team.
    company.repository.commit("Break a file", pool("billing", "[", ["staging"]), author="wang")
    assert has_reason(company.run("publish", company.push(), expect=1), "import_files_invalid")
    company.propose("more-workers", pool("finder", 2), "chen")
    push = company.merge("more-workers")
    company.stage(push)
    company.release(push, "finder")
    assert [company.value("prod", name) for name in TEAMS] == ["pool: 30\n", "pool: 1\n", "pool: 2\n"]

    company.repository.commit("Repair the file", pool("billing", 1), author="wang")
    company.repository.commit("Take over the hotfix", pool("cart", 30), author="li")
    push = company.push()
    company.stage(push)
    company.release(push)


def rerun_old_jobs_and_run_two_at_once(company, first):
    company.run("access", first)
    assert has_reason(company.run("publish", first, expect=1), "pipeline_commit_is_older")
    company.run("prune-access", first)
    assert [company.value("staging", name) for name in TEAMS] == ["pool: 30\n", "pool: 1\n", "pool: 2\n"]

    company.repository.commit("Three workers", pool("finder", 3, ["staging"]), author="chen")
    older = company.push()
    company.repository.commit("Four workers", pool("finder", 4, ["staging"]), author="chen")
    newer_job, older_job = company.start("publish", company.push()), company.start("publish", older)
    company.jobs.finish(newer_job)
    output = older_job.communicate()[0]
    assert older_job.returncode == 0 or has_reason(output, "pipeline_commit_is_older"), output
    assert company.value("staging", "finder") == "pool: 4\n"


def promote_across_a_key_rotation(company):
    chen = company.command(company.tokens["chen"])
    chen("promote", "staging/finder", "prod", "--into", company.repository.directory / "prod")
    company.repository.commit("Promote the workers", {}, author="chen")
    push = company.push()
    company.stage(push)
    job, [change] = company.start_prod(push, "finder")

    # The team replaces its program's key, and the pipeline's key is replaced while its change is open.
    _, old_key = company.start_program("finder")
    program, _ = company.start_program("finder")
    company.command(company.tokens["sun"])("key", "delete", old_key, "--yes")
    company.secrets["CONFIG_CENTER_PROD_PUBLISHER"] = company.secrets["CONFIG_CENTER_NEXT_PROD_PUBLISHER"]
    company.command(company.secrets["CONFIG_CENTER_ADMIN"])("key", "delete", company.key_ids["PROD_PUBLISHER"], "--yes")
    company.jobs.finish(job, expect=1)
    job, [same] = company.start_prod(push, "finder")
    assert same["number"] == change["number"]
    assert any(line.startswith(f"change {change['number']}") for line in job.stdout)
    company.approve(read(company.reviewer("finder"), change))
    company.jobs.finish(job)
    wait_until(lambda: program.values == {"pool": 4}, "the program has the promoted value")


def test_a_week_needs_no_force_no_emergency_and_no_administrator(company):
    def list_audit(**filters):
        return Client(company.next_node(), company.secrets["CONFIG_CENTER_AUDITOR"]).items("/v1/audit", **filters)

    administered = list_audit(actor="admin")
    first = onboard_the_teams(company)
    change_a_schema_with_its_config(company)
    stop_and_revert_a_bad_change(company)
    make_a_hotfix_while_others_go_on(company)
    rerun_old_jobs_and_run_two_at_once(company, first)
    promote_across_a_key_rotation(company)

    # The installation is what Git says.
    origin = company.repository.directory
    auditor = company.command(company.secrets["CONFIG_CENTER_AUDITOR"])
    auditor("access", "apply", origin / "access", "--prune", "--dry-run", "--exit-code")
    for key, environment in ("READER", "staging"), ("PROD_PUBLISHER", "prod"):
        company.command(company.secrets[f"CONFIG_CENTER_{key}"])(
            "apply", origin / environment, "--prune", "--exit-code"
        )
    assert all(company.reviewer(name).items(CHANGES, state="active") == [] for name in TEAMS)
    assert administered and list_audit(actor="admin") == administered
    assert not any(option in str(company.jobs.workflow) for option in ("--force", "--emergency", "--weaken"))
