"""Teams, roles and rules as files: docs/users/access-as-code.md."""

import contextlib
import json
import re
import urllib.parse

import jsonschema
import pytest
import yaml

from harness import ROOT
from harness.client import log_in
from harness.command import Command
from harness.node import ADMIN_PASSWORD, Node
from harness.receivers import Endpoint
from harness.token_issuer import FakeIssuer

SIGNING_SECRET = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
WORKLOAD = {"issuer": "ci", "claims": {"sub": ["repo:acme/configs:ref:refs/heads/main"]}}
PORT_SCHEMA = {"type": "object", "properties": {"port": {"type": "integer", "maximum": 99}}}


@pytest.fixture(scope="module")
def settings():
    with FakeIssuer() as issuer:
        yield {"workloads_issuers": issuer.setting, "notifications_receivers": "any"}


@pytest.fixture(scope="module")
def receiver():
    with contextlib.closing(Endpoint()) as endpoint:
        yield endpoint


class Site:
    """An installation with three users, its administrator, and a directory of access files."""

    def __init__(self, node, directory):
        self.node, self.admin, self.directory = node, log_in(node), directory / "access"
        self.run = Command(directory / "home", node)
        self.run("login", "--username", "admin", "--password-stdin", input=ADMIN_PASSWORD)
        for user in ("li", "wang", "007"):
            self.admin.put(f"/v1/users/{user}", {"password_hash": ""}, expect=201)

    def export(self):
        self.run("access", "export", self.directory, "--force")
        return read_files(self.directory)

    def write(self, name, content):
        path = self.directory / f"{name}.yaml"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(content if isinstance(content, str) else yaml.safe_dump(content, sort_keys=False))

    def edit(self, name, **members):
        self.write(name, {**(yaml.safe_load((self.directory / f"{name}.yaml").read_text()) or {}), **members})

    def apply(self, *options, expect=0, **variables):
        command = Command(self.run.home, self.node, **variables)
        return command("access", "apply", self.directory, "--yes", *options, expect=expect)

    def plan(self, *options, **variables):
        """What applying would do, as "ACTION KIND NAME"."""
        changes = json.loads(self.apply("--dry-run", "--weaken", "-o", "json", *options, **variables).stdout)["changes"]
        return [f"{change['action']} {change['kind']} {change['name']}" for change in changes]

    def key(self, role):
        return self.run.json("key", "add", "--role", role, "--expires", "1d")["key"]


def read_files(directory):
    return {str(path.relative_to(directory)): path.read_text() for path in directory.rglob("*") if path.is_file()}


@pytest.fixture
def make_site(make_node, tmp_path, settings):
    return lambda name: Site(make_node(name=name, **settings), tmp_path / f"{name}-files")


@pytest.fixture
def site(make_site):
    site = make_site("site")
    site.export()
    return site


def set_up_by_hand(admin, url):
    """A record of each kind, in a team's reach and beyond it."""

    def put(path, body):
        assert admin.put(f"/v1/{path}", body).status in (200, 201), path

    def post(path, body):
        assert admin.post(f"/v1/{path}", body).status in (200, 201), path

    for team in ("sales", "platform", "支付 team"):
        put(f"teams/{urllib.parse.quote(team)}", {"description": f"{team}: #1"})
    put("applications/cart", {"team": "sales", "description": "no", "parsers": ["spring-boot@3.5"]})
    put("applications/orders", {"team": "sales", "anonymous_read": {"dev": True}, "shared_secrets": {"prod": True}})
    put("applications/legacy", {})
    put("applications/application", {"team": "platform", "config_teams": {"redis.yaml": "sales"}})
    guard = {"prometheus_url": f"{url}/hidden-path", "query": "up == 0", "token": "hidden-token", "on_failure": "stop"}
    freezes = [
        {"weekly": "Sun 03:00-Sun 03:01", "zone": "Europe/Berlin", "reason": "backup"},
        {"from": "2099-01-01T00:00:00Z", "until": "2099-01-02T00:00:00Z"},
    ]
    steps = {"percents": [12.5, 100], "interval": "120s", "auto_rollback": False, "guard": guard}
    put("environments/prod", {"approvals": 1, "freezes": freezes, "steps": steps, "exempt": ["legacy", "cart"]})
    put("environments/prod", {"declared_applications_only": True, "allow_quick_rollback": True})
    put("environments/qa", {"color": "cyan", "order": 9, "refuse_warnings": ["all"], "anonymous_read": True})
    put("teams/sales/rules/prod", {"approvals": 2, "quick_rollback": True})
    put("teams/sales/rules/qa", {"steps": {"guard": {"prometheus_url": url, "query": "up == 0"}}})
    post("teams/sales/members", {"user": "li", "admin": True})
    post("teams/sales/members", {"user": "007"})
    post("teams/sales/members", {"group": "CN=Sales, DC=example"})
    post("teams/sales/grants", {"role": "developer", "team": "sales"})
    post("teams/sales/grants", {"role": "publisher", "application": "cart", "environment": "qa"})
    post("teams/platform/members", {"user": "wang"})
    post("teams/platform/grants", {"role": "viewer"})
    post("users/wang/grants", {"role": "secrets", "application": "cart"})
    post("users/li/grants", {"role": "emergency", "team": "sales", "environment": "prod"})
    put("mappings/nacos-group/SALES", {"target": "cart"})
    put("mappings/nacos-group/DEFAULT_GROUP", {"target": "legacy"})
    put("mappings/nacos-group/DEFAULT_GROUP%2Forder*", {"target": "orders"})
    put("mappings/nacos-namespace/public", {"target": "qa"})
    put("environment-keys", {"patterns": ["*.region"]})
    put("environment-keys", {"application": "cart", "patterns": ["z", "!a"]})
    odd = {"enum": [None, "null", "1.0", 0.1, 2**63, "yes", "a: b\n", {}, []], "description": "<<"}
    put("schemas/*/cart/*/application.yaml", json.dumps({"properties": {"a": odd, "b": False}}).encode())
    put("schemas/prod/*/*/redis.json", b"{}")
    put("notifications/subscriptions/sales-chat", {"team": "sales", "form": "slack", "address": f"{url}/hidden-path"})
    hook = {"address": f"{url}/hidden-path", "secret": SIGNING_SECRET, "values": False, "events": ["access"]}
    put("notifications/subscriptions/audit", hook)
    post("keys", {"team": "sales", "environment": "prod", "role": "publisher", "name": "ci", "workload": WORKLOAD})
    post("keys", {"application": "cart", "shared_secrets": False, "workload": WORKLOAD})
    post("keys", {"applications": ["cart", "legacy"], "expires_at": "2099-01-01T00:00:00Z", "workload": WORKLOAD})


def access_reports(admin):
    """Without the IDs of access keys, which are random."""
    return {
        app["name"]: sorted(
            re.sub(r"ck_\w+", "", json.dumps(entry)) for entry in admin.items(f"/v1/applications/{app['name']}/access")
        )
        for app in admin.items("/v1/applications")
    }


def test_an_export_reproduces_the_installation(make_site, receiver):
    first, second = make_site("first"), make_site("second")
    set_up_by_hand(first.admin, receiver.url)
    variables = first.run.json("access", "export", first.directory)["variables"]
    files = read_files(first.directory)
    assert first.plan("--prune") == []
    assert not re.search("hidden|whsec_[A-Z]", "".join(files.values()))
    for name, text in files.items():
        if name.endswith(".yaml"):
            schema = (first.directory / name).parent / re.match(r"# yaml-language-server: \$schema=(.*)", text)[1]
            jsonschema.validate(yaml.safe_load(text), json.loads(schema.read_text()))
    assert first.run("access", "schema", "global").stdout == files["global.schema.json"]
    sales, shared = yaml.safe_load(files["teams/sales.yaml"]), yaml.safe_load(files["global.yaml"])
    assert sales["mappings"] == [{"kind": "nacos-group", "name": "SALES", "target": "cart"}]
    assert len(sales["keys"]) == 2
    assert shared["members"] == [{"team": "platform", "name": "wang"}], "that team reads all applications"

    kinds = {"TOKEN": "hidden-token", "SECRET": SIGNING_SECRET}
    secrets = {name: kinds.get(name.rpartition("_")[2], f"{receiver.url}/hidden-path") for name in variables}
    own_directory, second.directory = second.directory, first.directory
    key = second.key("admin")
    applied = second.apply("--prune", "--weaken", CONFIG_CENTER_TOKEN=key, **secrets)
    assert not re.search("hidden|whsec_[A-Z]", applied.stdout + applied.stderr)
    assert second.plan("--prune", **secrets) == second.plan("--prune", CONFIG_CENTER_TOKEN=second.key("auditor")) == []
    second.directory = own_directory
    assert second.export() == files
    for role in ("admin", "auditor"):
        first.key(role)
    assert access_reports(second.admin) == access_reports(first.admin)

    # An empty installation's files remove all of it again.
    second.directory = (third := make_site("third")).directory
    empty = third.export()
    second.apply("--prune", "--weaken", CONFIG_CENTER_TOKEN=key)
    assert second.export() == empty


def test_the_files_of_the_page_can_be_applied(site, receiver):
    page = (ROOT / "docs/users/access-as-code.md").read_text()
    examples = re.findall(r"^```yaml\n# access/(\S+)\.yaml\n(.*?)^```", page, re.S | re.M)
    assert len(examples) == 3
    for name, text in examples:
        site.write(name, text.replace("issuer: github", "issuer: ci"))
    site.apply(ACCESS_TEAM_SALES__CHAT=f"{receiver.url}/chat")
    assert site.plan() == []


def test_only_prune_deletes_and_never_configs(site):
    site.write("teams/sales", {"members": [{"name": "li"}], "applications": [{"name": "cart"}, {"name": "old"}]})
    site.edit("teams/sales", schemas=[{"pattern": "*/cart/*/a.yaml", "schema": PORT_SCHEMA}])
    site.apply()
    site.admin.publish("dev/cart/default/a.yaml", "port: 1\n")
    site.write("teams/sales", "")
    assert "member sales/li" in site.apply().stdout
    assert site.admin.get("/v1/teams/sales").json()["members"]
    assert "--yes" in site.run("access", "apply", site.directory, "--prune", expect=2).stderr
    refusal = site.apply("--prune", expect=1).stderr
    assert "still has 1 config" in refusal and "--with-configs" not in refusal
    team = site.admin.get("/v1/teams/sales").json()
    assert (team["members"], team["applications"]) == ([], ["cart"])
    assert len(site.admin.items("/v1/schemas")) == 1, "the application that stays keeps its schema"

    site.write("global", "")
    assert "your own role" in site.apply("--prune", expect=1).stderr
    (site.directory / "global.yaml").unlink()
    assert "has no global.yaml" in site.apply("--prune", expect=1).stderr


def test_prune_leaves_an_application_that_only_a_publish_has_created(site):
    site.admin.publish("dev/stray/default/a.yaml", "a: 1\n")
    site.apply("--prune")
    assert site.admin.read("dev/stray/default/a.yaml").text == "a: 1\n"


def test_the_plan_warns_of_a_keyword_that_a_schema_ignores(site):
    schema = {"$schema": "http://json-schema.org/draft-07/schema#", "definitions": {"any": {}}}
    schema["properties"] = {"port": {"$ref": "#/definitions/any", "minimum": 1}}
    schemas = [{"pattern": "*/cart/*/a.yaml", "schema": schema}]
    site.write("teams/sales", {"applications": [{"name": "cart"}], "schemas": schemas})
    result = site.apply("--dry-run")
    assert "ignores keywords next to $ref: minimum" in result.stdout + result.stderr


def test_weakening_needs_its_option(site, receiver):
    guard = {"prometheus_url": receiver.url, "query": "up == 0"}
    freezes = [{"weekly": "Sun 03:00-Sun 03:01", "zone": "UTC"}]
    prod = {"approvals": 2, "freezes": freezes, "steps": {"guard": guard}, "declared_applications_only": True}
    strict = {"applications": [{"name": "cart"}], "rules": [{"environment": "prod", "approvals": 3}]}
    start = {"environments/prod": prod, "teams/strict": strict, "teams/lax": {}}

    def write(files):
        for name, content in {**start, **files}.items():
            site.write(name, content)

    write({})
    site.apply()
    move = {
        "teams/strict": {"rules": strict["rules"], "transfers": [{"application": "cart", "to": "lax"}]},
        "teams/lax": {"applications": [{"name": "cart"}]},
    }
    for rule, files in [
        ("approvals", {"environments/prod": {**prod, "approvals": 1}}),
        ("freezes", {"environments/prod": {**prod, "freezes": []}}),
        ("steps", {"environments/prod": {**prod, "steps": {}}}),
        ("steps", {"environments/prod": {**prod, "steps": {"guard": {**guard, "query": "up == 2"}}}}),
        ("anonymous_read", {"environments/prod": {**prod, "anonymous_read": True}}),
        ("declared_applications_only", {"environments/prod": {**prod, "declared_applications_only": False}}),
        ("quick_rollback", {"teams/lax": {"rules": [{"environment": "prod", "quick_rollback": True}]}}),
        ("approvals", {"teams/strict": {"applications": strict["applications"]}}),
        ("approvals", move),
    ]:
        write(files)
        assert f"({rule}); to allow that, add --weaken" in site.apply("--prune", expect=1).stderr
    write({})
    assert site.plan("--prune") == []
    write({"environments/prod": {**prod, "approvals": 3, "steps": {"guard": {**guard, "on_failure": "stop"}}}})
    site.apply()
    assert site.plan() == []
    write(move)
    site.apply("--weaken")
    assert site.admin.get("/v1/applications/cart").json()["team"] == "lax"


@pytest.fixture(scope="module")
def two_teams(tmp_path_factory, settings, receiver):
    """Only the team sales has a file. Tests leave the installation as it is."""
    directory = tmp_path_factory.mktemp("two-teams")
    node = Node(directory / "node", **settings).start()
    site = Site(node, directory)
    for team, application in [("sales", "cart"), ("billing", "pay"), ("billing", "gone"), ("", "legacy")]:
        if team:
            site.admin.put(f"/v1/teams/{team}", {})
        site.admin.put(f"/v1/applications/{application}", {"team": team}, expect=201)
    site.admin.delete("/v1/applications/gone", expect=200)
    site.admin.put("/v1/mappings/nacos-group/SHARED%2Fpay*", {"target": "pay"}, expect=201)
    site.admin.put("/v1/notifications/subscriptions/billing", {"team": "billing", "address": receiver.url}, expect=201)
    site.admin.post("/v1/teams/sales/grants", {"role": "viewer", "team": "billing"}, expect=200)
    yield site
    node.stop()
    node.check_log()


KEY = "workload: {issuer: ci, claims: {sub: [x]}}"
HOOK = "address: {env: ACCESS_TEAM_SALES__HOOK}"
BEYOND = "reaches beyond"


@pytest.mark.parametrize(
    "section, item, message",
    [
        ("grants", "{role: admin, team: billing}", BEYOND),
        ("grants", "{role: viewer, application: pay}", BEYOND),
        ("grants", "{role: viewer, holder: billing}", BEYOND),
        ("grants", "{role: emergency}", BEYOND),
        ("user_grants", "{user: li, role: viewer, application: legacy}", BEYOND),
        ("members", "{name: li, team: billing}", BEYOND),
        ("members", "{name: li}", "its members get them"),
        ("rules", "{environment: prod, team: billing, approvals: 1}", BEYOND),
        ("applications", "{name: pay}", "transfers in .*teams/billing.yaml"),
        ("applications", "{name: PAY}", "cannot take"),
        ("applications", "{name: gone}", "cannot take"),
        ("applications", "{name: legacy}", "transfers in .*global.yaml"),
        ("applications", "{name: application}", "transfers in .*global.yaml"),
        ("applications", "{name: pay}\ntransfers: [{application: pay, to: sales}]", "cannot take"),
        ("applications", "{name: cart, team: billing}", BEYOND),
        ("applications", "{name: cart, shared_secrets: [prod]}", "unknown key"),
        ("environment_keys", "{patterns: [a]}", BEYOND),
        ("keys", f"{{applications: [cart, pay], {KEY}}}", BEYOND),
        ("keys", f"{{secrets: true, shared_secrets: true, {KEY}}}", BEYOND),
        ("keys", f"{{role: admin, {KEY}}}", "cannot be in a file"),
        ("mappings", "{kind: nacos-group, name: pay, target: cart}", "could redirect"),
        ("mappings", "{kind: nacos-group, name: SHARED/pay-db*, target: cart}", "could redirect"),
        ("mappings", "{kind: nacos-group, name: SHARED/pay*, target: cart}", "does not belong"),
        ("mappings", "{kind: spring-label, name: main, target: cart}", BEYOND),
        ("schemas", "{pattern: '*/ca*/*/a.yaml', schema: {}}", BEYOND),
        ("subscriptions", f"{{name: spy, application: pay, {HOOK}}}", BEYOND),
        ("subscriptions", f"{{name: billing, {HOOK}}}", "does not belong"),
        ("subscriptions", "{name: a, address: {env: CONFIG_CENTER_TOKEN}}", "start with ACCESS_TEAM_SALES__"),
        ("subscriptions", "{name: a, address: {env: ACCESS_TEAM_SALES_EU__HOOK}}", "start with ACCESS_TEAM_SALES__"),
        ("subscriptions", "{name: a, address: {file: ../billing/hook}}", "without a path"),
        ("subscriptions", "{name: a, address: 'http://127.0.0.1/hidden'}", "must not be in a file"),
        ("subscriptions", f"{{name: a, {HOOK}}}", "ACCESS_TEAM_SALES__HOOK has no value"),
        ("rules", "{environment: dev, steps: {guard: {webhook_url: {env: HOME}}}}", "start with ACCESS_TEAM_SALES__"),
        ("rules", "{environment: prod, aprovals: 1}", 'did you mean "approvals"'),
        ("rules", "{environment: prod, approvals: 11}", "at most 10"),
        ("rules", "{environment: prod, approvals: many}", "not a whole number"),
        ("rules", "{environment: prod, steps: {interval: soon}}", "soon"),
        ("rules", "{environment: prod, steps: {percents: [50, 10]}}", "must increase"),
        ("rules", "{environment: prod, steps: {guard: {query: up}}}", "a guard has either"),
        ("rules", "{environment: prod, freezes: [{from: 2099-01-02, until: 2099-01-01}]}", "must end after"),
        ("keys", f"{{role: publisher, secrets: true, {KEY}}}", "only a key with the role viewer"),
        ("rules", "{environment: prod, freezes: [{weekly: Fri 16:00-Mon 08:00, zone: Mars}]}", "Mars"),
        ("rules", "{environment: prdo, approvals: 1}", 'no file declares the environment "prdo"'),
        ("grants", "{role: secrets, environment: ''}", "is empty"),
        ("grants", "{role: owner}", "is not one of"),
        ("grants", "{role: viewer, application: crat}", 'no file declares the application "crat"'),
        ("groups", "{admin: true}", "name is missing"),
        ("members", "{name: nobody}", 'user "nobody" does not exist'),
        ("schemas", "{pattern: '*/cart/*/a.yaml', schema: {type: text}}", "type"),
        ("keys", "{workload: {issuer: unknown, claims: {sub: [x]}}}", "unknown"),
        ("grants", "{role: viewer}\n  - {role: viewer, team: sales}", "is also in"),
    ],
)
def test_a_team_file_is_refused_with_its_line(two_teams, section, item, message):
    two_teams.write("teams/sales", f"description: changed\n{section}:\n  - {item}\n")
    result = two_teams.apply("--weaken", expect=1)
    assert re.search(rf"teams/sales.yaml line [34]: .*{message}", result.stderr), result.stderr
    assert "hidden" not in result.stdout + result.stderr
    assert two_teams.admin.get("/v1/teams/sales").json()["description"] == ""


def test_files_are_read_as_editors_write_them(site):
    text = "description: 销售\nmembers:\n  - {name: 007}\n"
    site.write("teams/sales", text)
    site.apply()
    file = site.directory / "teams/sales.yaml"
    for content in (text.encode("utf-8-sig"), text.replace("\n", "\r\n").encode(), text.encode("utf-16")):
        file.write_bytes(content)
        assert site.plan("--prune") == []
    misplaced = file.rename(file.with_suffix(".yml"))
    assert "sales.yml would not be applied" in site.apply("--prune", expect=1).stderr
    file.symlink_to(misplaced.rename(site.directory.parent / "outside"))
    assert "symbolic link" in site.apply(expect=1).stderr
    file.unlink()
    assert "--force" in site.run("access", "export", site.directory, expect=1).stderr


def test_an_auditor_previews_without_secrets(site):
    token = {"CONFIG_CENTER_TOKEN": site.key("auditor")}
    assert "no changes" in site.apply("--dry-run", "--exit-code", "--prune", **token).stdout
    hook = {"name": "chat", "address": {"env": "ACCESS_TEAM_SALES__CHAT"}}
    site.write("teams/sales", {"description": "\n```\n@all <b>", "subscriptions": [hook]})
    markdown = site.apply("--dry-run", "--markdown", "--exit-code", expect=4, **token).stdout
    heading, block, rest = re.split(r"^```.*$", markdown, flags=re.M)
    assert "2 to create" in heading and "+ subscription chat" in block and "@all" in block and not rest.strip()
    assert "can only preview" in site.apply(expect=1, **token).stderr
    assert site.admin.items("/v1/teams") == []
    assert [record for record in site.admin.items("/v1/audit") if record["outcome"] != "done"] == []
    viewer = site.run.json("key", "add", "--environment", "dev", "--role", "viewer")["key"]
    assert "only a part" in site.apply("--dry-run", expect=1, CONFIG_CENTER_TOKEN=viewer).stderr


def test_a_secret_is_sent_when_it_is_new_or_named(site, receiver, tmp_path):
    hook = {"name": "chat", "form": "slack", "address": {"file": "chat"}}
    rule = {"environment": "prod", "steps": {"guard": {"webhook_url": {"env": "ACCESS_TEAM_SALES__GUARD"}}}}
    site.write("teams/sales", {"subscriptions": [hook], "rules": [rule]})
    file = tmp_path / "secrets/teams/sales/chat"
    file.parent.mkdir(parents=True)
    file.write_text(f"{receiver.url}/first\r\n")
    options = ["--secrets-dir", tmp_path / "secrets"]
    site.apply(*options, ACCESS_TEAM_SALES__GUARD=f"{receiver.url}/guard")
    rule["steps"]["interval"] = "5m"
    site.write("teams/sales", {"subscriptions": [{**hook, "language": "zh"}], "rules": [rule]})
    site.apply()
    assert site.plan() == []
    site.admin.post("/v1/notifications/subscriptions/chat/test", expect=200)
    assert len(receiver.at("/first")) == 1

    file.write_text(f"{receiver.url}/second")
    assert "second" not in site.apply(*options, "--update-secret", "chat").stdout
    site.admin.post("/v1/notifications/subscriptions/chat/test", expect=200)
    assert len(receiver.at("/second")) == 1
    moved = receiver.url.replace("127.0.0.1", "localhost")
    assert "--weaken" in site.apply(expect=1, ACCESS_TEAM_SALES__GUARD=f"{moved}/guard").stderr
    assert "no file names" in site.apply("--update-secret", "chta", expect=1).stderr


def test_a_failed_run_is_resumed(site):
    """The server refuses the mapping only once the same run has made dev require approvals."""
    site.admin.publish("dev/shop/default/a.yaml", "a: 1\n")
    site.edit("environments/dev", approvals=1)
    site.edit("global", mappings=[{"kind": "nacos-group", "name": "G", "target": "shop"}])
    site.write("teams/sales", {"keys": [{"workload": WORKLOAD}]})
    assert "2 of 4 changes were made" in site.apply(expect=1).stderr
    emergency = ["--emergency", "moving to Nacos"]
    assert [change.split()[1] for change in site.plan(*emergency)] == ["mapping", "key"]
    site.apply(*emergency)
    site.apply()
    assert len(site.admin.items("/v1/keys")) == 1


def test_a_schema_and_its_config_are_one_pull_request(site, tmp_path):
    config = tmp_path / "dev/cart/default/a.yaml"
    config.parent.mkdir(parents=True)
    site.edit("environments/dev", declared_applications_only=True)

    def merge(schema, content):
        schemas = [{"pattern": "*/cart/*/a.yaml", "schema": schema}]
        site.write("teams/sales", {"applications": [{"name": "cart"}], "schemas": schemas})
        config.write_text(content)
        output = site.apply().stdout
        site.run("apply", tmp_path / "dev", "--to", "dev", "--yes")
        assert site.admin.read("dev/cart/default/a.yaml").body.decode() == content
        return output

    merge(PORT_SCHEMA, "port: 1\n")
    merge({"properties": {"port": {"type": "integer"}}}, "port: 8080\n")
    assert "1 published config violates" in merge({"required": ["host"]}, "port: 8080\nhost: a\n")


def test_a_file_declares_an_application_that_a_config_has_created(site):
    site.admin.publish("dev/shop/default/a.yaml", "a: 1\n")
    assert "shop" in site.run("access", "export", site.directory, "--force").stderr
    assert site.plan() == ["update application shop"]
    site.apply()
    assert "undeclared" not in site.admin.get("/v1/applications/shop").json()


def test_a_page_of_schemas_with_contents_is_limited(node, admin):
    content = json.dumps({"description": "x" * 250_000})
    for number in range(6):
        admin.put(f"/v1/schemas/*/large/*/{number}.yaml", content.encode(), expect=201)
    page = admin.get("/v1/schemas", query={"content": "true"}).json()
    rest = admin.get("/v1/schemas", query={"content": "true", "cursor": page["next"]}).json()
    assert [item["content"] for item in page["items"] + rest["items"]] == [content] * 6
    assert all("content" not in item for item in admin.items("/v1/schemas"))
