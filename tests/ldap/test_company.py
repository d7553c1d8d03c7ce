"""A company: teams from the groups of its directory, one Git directory for prod, a leaver and an auditor."""

import subprocess

from harness.client import Client, config_path
from harness.command import Command
from harness.ldap.directories import user_password
from harness.ldap.logins import log_in_user, try_login, wait_for_logout
from harness.node import ADMIN_PASSWORD, environment

GROUPS = {
    "shop-leads": ["lea", "sam"],
    "shop-developers": ["dora"],
    "travel-leads": ["tom"],
    "platform": ["pia"],
    "audit": ["ada"],
}
CART, TRIPS = "prod/cart/default/application.yaml", "prod/trips/default/application.yaml"


def group(name):
    return f"cn={name},ou=groups,dc=test"


def commit(repository, files):
    for name, content in files.items():
        (repository / name).parent.mkdir(parents=True, exist_ok=True)
        (repository / name).write_text(content)
    for words in (
        ["init"],
        ["add", "."],
        ["-c", "user.name=Dora", "-c", "user.email=dora@test", "commit", "-m", "Pools"],
    ):
        subprocess.run(["git", *words], cwd=repository, env=environment(repository), check=True, capture_output=True)


def test_after_the_set_up_no_step_needs_the_administrator(slapd, make_node, make_command, tmp_path):
    dns = {name: slapd.add_person(name) for names in GROUPS.values() for name in names}
    for name, members in GROUPS.items():
        slapd.add_group(name, *(dns[member] for member in members))
    node = make_node(slapd)

    # The set-up. Nobody of the directory has logged in yet.
    admin = make_command(node, "admin", ADMIN_PASSWORD)
    admin("env", "set", "prod", "--approvals", "1")
    for team in ("shop", "travel"):
        admin("team", "add", team)
        admin("team", "member", "add", team, "--group", group(f"{team}-leads"), "--admin")
    for team in ("platform", "audit"):
        admin("team", "add", team)
        admin("team", "member", "add", team, "--group", group(team))
    for role in ("publisher", "keys"):
        admin("team", "grant", "platform", role, "--environment", "prod", "--all-applications")
    admin("team", "grant", "audit", "auditor", "--all-applications")
    cli = {name: make_command(node, name, user_password(name)) for name in dns}
    auditor = log_in_user(node, "ada")

    def admin_changes():
        return [record for record in auditor.items("/v1/audit", actor="admin") if record["action"] != "login"]

    set_up = admin_changes()

    # The teams run themselves.
    cli["lea"]("app", "add", "cart", "--team", "shop")
    cli["lea"]("team", "member", "add", "shop", "--group", group("shop-developers"))
    cli["lea"]("team", "grant", "shop", "developer")
    cli["lea"]("team", "rules", "shop", "prod", "--approvals", "2")
    application_key = cli["lea"].json("key", "add", "cart", "--environment", "prod", "--name", "cart")
    personal = cli["lea"].json("key", "add", "cart", "--environment", "dev", "--role", "publisher", "--name", "laptop")
    cli["tom"]("app", "add", "trips", "--team", "travel")
    cli["tom"]("team", "member", "add", "shop", "tom", expect=1)
    git_key = cli["pia"].json("key", "add", "--environment", "prod", "--role", "publisher", "--name", "git")

    # One commit changes configs of two teams. Each team sees and approves its part.
    commit(tmp_path / "git", {CART: "pool: 20\n", TRIPS: "pool: 5\n"})
    pipeline = Command(tmp_path / "pipeline", node, CONFIG_CENTER_TOKEN=git_key["key"])
    pipeline("apply", tmp_path / "git/prod", "--change-request", "Release 1")
    for own, other, approvers in ((TRIPS, CART, ["tom"]), (CART, TRIPS, ["lea", "sam"])):
        lead = cli[approvers[0]]
        [change] = lead.json("change", "list", "--waiting")
        number = change["number"]
        output = lead("change", "show", number).stdout
        assert own in output and other not in output
        cli["dora"]("change", "approve", number, "--if-match", change["revision"], expect=1)
        for approver in approvers:
            pipeline("change", "publish", number, "--yes", expect=1)
            cli[approver]("change", "approve", number, "--if-match", change["revision"])
        assert lead.json("change", "show", number)["state"] == "published", "by the last approval"
    application = Client(node, application_key["key"])
    assert application.read(CART).text == "pool: 20\n"

    # Lea leaves the company.
    login, laptop = log_in_user(node, "lea"), Client(node, personal["key"])
    laptop.publish(CART.replace("prod", "dev"), "pool: 1\n")
    slapd.delete(dns["lea"])
    wait_for_logout(login)
    laptop.get("/v1/whoami", expect=401)
    try_login(node, "lea", user_password("lea"), expect=401)
    application.read(CART)
    to_replace = {item["id"]: item["replace"] for item in cli["sam"].json("key", "list", "--replace")}
    assert to_replace[application_key["id"]] == "creator_left"
    successor = cli["sam"].json("key", "add", "cart", "--environment", "prod", "--name", "cart")
    cli["sam"]("key", "delete", application_key["id"], "--yes")
    Client(node, successor["key"]).read(CART)

    # The auditor sees who has access and who has approved, and no config.
    report = {item["name"]: item for item in cli["ada"].json("app", "access", "cart", "--environment", "prod")}
    assert {"sam", "dora", "pia"} <= report.keys() and not {"lea", "tom"} & report.keys()
    assert report["sam"]["publish"] == ["prod"] and not report["dora"].get("publish")
    assert {reason["group"] for reason in report["dora"]["reasons"]} == {group("shop-developers")}
    for key, approvers in ((CART, ["lea", "sam"]), (TRIPS, ["tom"])):
        [publish] = auditor.items("/v1/audit", target=key, action="config.publish")
        assert sorted(publish["after"]["approved_by"]) == approvers
    auditor.get(config_path(CART), expect=403)
    assert admin_changes() == set_up
