"""Logins and leavers with the real slapd."""

import contextlib
import pathlib
import shlex
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.authority import Authority
from harness.client import Client, log_in
from harness.errors import has_reason
from harness.ldap.directories import SERVICE_PASSWORD, Slapd, password_of
from harness.ldap.logins import attempt, person, user, wait_for_logout, wait_for_refusal
from harness.node import ADMIN_PASSWORD, free_port, wait_until

FAILING = "config_center_ldap_check_failing"


def failed_rounds(node):
    return sum(each.get("message", "").startswith("cannot check the users of the directory") for each in node.records())


def first_error(admin, name="anna"):
    steps = admin.get("/v1/ldap/check", query={"name": name}, expect=200).json()["steps"]
    return next((step["name"], step["error"]["reason"]) for step in steps if "error" in step)


# --- logins ---


@pytest.mark.parametrize("way", ["ldaps", "StartTLS", "plain text"])
def test_only_the_right_password_logs_in(slapd, make_node, way):
    slapd.add_person("anna")
    url = slapd.ldaps_url if way == "ldaps" else slapd.url
    node = make_node(slapd, ldap_servers=url, ldap_plain_text=str(way == "plain text").lower())
    assert person(node, "anna").get("/v1/whoami").json()["name"] == "anna"
    attempt(node, "anna", "wrong", expect=401)


def test_all_refusals_look_the_same_and_the_audit_log_has_the_reasons(slapd, make_node):
    slapd.add_person("anna")
    slapd.add_person("twin")
    slapd.add("cn=twin,ou=people,dc=test", objectClass="inetOrgPerson", cn="twin", sn="twin", uid="twin")
    node = make_node(slapd)
    admin, right = log_in(node), password_of("anna")
    usual = attempt(node, "admin", "wrong", expect=401).error
    for name, password, reason, values in [
        ("anna", "wrong", "ldap_password_wrong", {}),
        ("anna", "", "ldap_password_unusable", {}),
        ("twin", password_of("twin"), "ldap_several_entries", {"count": 2}),
        ("a*", right, "ldap_no_entry", {"base": "dc=test"}),
        ("anna)(uid=*", right, "ldap_no_entry", {"base": "dc=test"}),
    ]:
        assert attempt(node, name, password, expect=401).error == usual
        wait_for_refusal(admin, reason, **values)
    assert [each["name"] for each in admin.items("/v1/users")] == ["admin"]


def test_user_is_known_by_the_entry_and_has_no_password_here(slapd, make_node):
    anna = slapd.add_person("anna")
    node = make_node(slapd)
    admin = log_in(node)
    assert attempt(node, " ANNA", password_of("anna"), expect=200).json()["user"] == "anna"
    slapd.rename(anna, "uid=anna.b")
    assert attempt(node, "anna.b", password_of("anna"), expect=200).json()["user"] == "anna"
    slapd.add_person("anna")
    attempt(node, "anna", password_of("anna"), expect=401)
    wait_for_refusal(admin, "ldap_user_name_taken")
    refused = admin.put("/v1/users/anna/password", {"password": "a password of its own"}, expect=400)
    assert has_reason(refused, "password_is_in_ldap")


def test_person_never_becomes_a_local_user(slapd, make_node):
    slapd.add_person("admin")
    node = make_node(slapd)
    for name in ("admin", "Admin"):
        attempt(node, name, password_of("admin"), expect=401)
    assert first_error(log_in(node), "admin") == ("user", "ldap_user_name_taken")


def test_console_logs_in_while_local_passwords_are_off(slapd, make_node):
    slapd.add_person("anna")
    browser = Client(make_node(slapd, security_local_passwords="false"))
    assert browser.get("/v1/session").json()["password"]
    session = browser.post(
        "/v1/session",
        {"username": "anna", "password": password_of("anna")},
        headers={"X-Requested-With": "config-center-console"},
        expect=200,
    )
    assert session.json()["user"]["display_name"] == "Anna"


def test_lockout_counts_all_spellings_of_a_name_and_comes_before_the_bind(slapd, make_node):
    anna = slapd.add_person("anna")
    node = make_node(slapd, security_login_failures=2, security_login_lock="1h")
    attempt(node, "Anna", "first", expect=401)
    attempt(node, "ANNA ", "second", expect=401)
    attempt(node, "\uff41nna", "third", expect=429)  # slapd takes the wide letter for "a"
    assert slapd.accepts(anna, password_of("anna"))


def test_program_with_an_old_password_does_not_lock_the_account(slapd, make_node):
    anna = slapd.add_person("anna")
    node = make_node(slapd, security_login_failures=100)
    for _ in range(5):
        attempt(node, "anna", "an old password", expect=401)
    person(node, "anna")
    assert slapd.accepts(anna, password_of("anna"))


# --- groups ---


def test_groups_of_all_kinds_give_roles_through_teams(slapd, make_node, command_of):
    anna = slapd.add_person("anna")
    shop = slapd.add_group("shop", anna)
    sales = slapd.add_group("sales", shop)
    slapd.modify(shop, "add", "member", sales)  # a circle
    slapd.add_group("others")
    slapd.add("cn=unique,ou=groups,dc=test", objectClass="groupOfUniqueNames", cn="unique", uniqueMember=anna)
    slapd.add("cn=unix,ou=groups,dc=test", objectClass="posixGroup", cn="unix", gidNumber=100, memberUid="anna")
    node = make_node(slapd)
    cli = command_of(node, "admin", ADMIN_PASSWORD)
    cli("team", "add", "sales")
    cli("team", "member", "add", "sales", "--group", "CN=Sales, OU=Groups, DC=test")
    cli("team", "grant", "sales", "viewer")

    checked = cli.json("ldap", "check", "anna")
    steps = ["server", "certificate", "service_account", "entry", "groups", "user"]
    assert [step["name"] for step in checked["steps"]] == steps
    assert checked["groups"] == [f"cn={name},ou=groups,dc=test" for name in ("sales", "shop", "unique", "unix")]
    assert {grant["role"] for grant in checked["grants"]} == {"viewer"}
    assert has_reason(cli("ldap", "check", "nobody", expect=1).stdout, "ldap_no_entry", base="dc=test")

    client = person(node, "anna")
    assert checked["grants"][0] in client.get("/v1/whoami").json()["grants"]
    slapd.modify(shop, "delete", "member", anna)
    wait_until(lambda: client.get("/v1/whoami", expect=200).json()["grants"] == [], "the role ends without a login")


# --- leavers ---


def test_leaver_is_disabled_until_the_account_is_active_again(slapd, make_node):
    anna, bert = slapd.add_person("anna"), slapd.add_person("bert")
    node = make_node(slapd)
    admin, clients = log_in(node), [person(node, "anna"), person(node, "bert")]
    for dn in (anna, bert):
        slapd.modify(dn, "replace", "pwdAccountLockedTime", "000001010000Z")
    for client in clients:
        wait_for_logout(client)
    assert user(admin, "anna")["disabled_by_directory"]

    admin.put("/v1/users/anna", {"disabled": True}, expect=200)
    for dn in (anna, bert):
        slapd.modify(dn, "delete", "pwdAccountLockedTime")
    wait_until(lambda: not user(admin, "bert")["disabled"], "the user is enabled")
    person(node, "bert")
    clients[1].get("/v1/whoami", expect=401)
    attempt(node, "anna", password_of("anna"), expect=401)  # the decision of an administrator stays


def test_lock_after_wrong_passwords_is_no_leaving(slapd, make_node):
    anna, bert = slapd.add_person("anna"), slapd.add_person("bert")
    node = make_node(slapd)
    locked, leaver = person(node, "anna"), person(node, "bert")
    assert not any(slapd.accepts(anna, password) for password in ("a", "b", "c", password_of("anna")))
    slapd.delete(bert)
    wait_for_logout(leaver)
    locked.get("/v1/whoami", expect=200)


@pytest.mark.parametrize("fault", ["away", "hangs", "cut short", "shows nobody", "wrong base", "wrong password"])
def test_directory_with_a_fault_removes_nobody(slapd, make_node, fault):
    group = slapd.add_group("shop", slapd.add_person("anna"), slapd.add_person("bert"))
    node = make_node(slapd)
    tokens = [person(node, name).token for name in ("anna", "bert")]
    {
        "away": slapd.kill,
        "hangs": lambda: (slapd.pause(), node.restart(ldap_timeout="200ms")),
        "cut short": lambda: node.restart(ldap_bind_dn="cn=limited,dc=test"),
        "shows nobody": lambda: node.restart(ldap_bind_dn="cn=blind,dc=test"),
        "wrong base": lambda: node.restart(ldap_base="ou=nothing,dc=test"),
        "wrong password": lambda: node.restart(ldap_bind_password="not " + SERVICE_PASSWORD),
    }[fault]()
    wait_until(lambda: failed_rounds(node) >= 2, "the leader has tried twice")
    assert node.metrics()[FAILING] == 1
    for token in tokens:
        Client(node, token).get("/v1/whoami", expect=200)
    assert user(log_in(node), "bert")["groups"] == [group]


def test_metric_shows_an_outage_until_it_ends(slapd, make_node):
    slapd.add_person("anna")
    node = make_node(slapd, ldap_timeout="1s")
    person(node, "anna")
    slapd.pause()
    wait_until(lambda: node.metrics()[FAILING] == 1, "the check fails")
    slapd.resume()
    wait_until(lambda: node.metrics()[FAILING] == 0, "the check works")


# --- servers ---


def test_directory_that_hangs_delays_only_its_own_logins(slapd, make_node):
    with socket.create_server(("127.0.0.1", 0)) as silent, ThreadPoolExecutor() as threads:
        url = f"ldaps://127.0.0.1:{silent.getsockname()[1]}"
        node = make_node(slapd, ldap_servers=url, ldap_timeout="60s")
        waiting = threads.submit(attempt, node, "anna", "any", 503)
        with silent.accept()[0]:
            admin = log_in(node)
            admin.publish("dev/shop/default/a.txt", "text")
            assert admin.read("dev/shop/default/a.txt").text == "text" and not waiting.done()
            silent.close()
        assert url not in waiting.result().text


def test_only_the_first_login_waits_for_a_dead_server(slapd, make_node):
    slapd.add_person("anna")
    with socket.create_server(("127.0.0.1", 0)) as silent:
        servers = [f"ldaps://127.0.0.1:{port}" for port in (free_port(), silent.getsockname()[1])]
        node = make_node(slapd, ldap_servers=",".join([*servers, slapd.url]), ldap_timeout="6s")
        for _ in range(3):
            person(node, "anna")
        silent.setblocking(False)
        silent.accept()[0].close()
        with pytest.raises(BlockingIOError):
            silent.accept()


@pytest.mark.parametrize("scheme", ["ldap", "ldaps"])
def test_certificate_of_another_authority_is_refused(slapd, make_node, tmp_path, scheme):
    slapd.add_person("anna")
    node = make_node(
        slapd,
        ldap_servers=slapd.url if scheme == "ldap" else slapd.ldaps_url,
        ldap_ca_file=Authority(tmp_path / "other").certificate,
        variables={"LDAPTLS_REQCERT": "never"},
    )
    attempt(node, "anna", password_of("anna"), expect=503)
    assert first_error(log_in(node)) == ("certificate", "ldap_certificate_untrusted")


def test_certificate_for_another_name_is_refused(make_node, tmp_path):
    with contextlib.closing(Slapd(tmp_path / "slapd", names="DNS:other.example")) as slapd:
        slapd.start().fill().add_person("anna")
        node = make_node(slapd)
        attempt(node, "anna", password_of("anna"), expect=503)
        assert first_error(log_in(node)) == ("certificate", "ldap_certificate_for_other_name")


# --- the package for any Linux ---


@pytest.mark.unsanitized
def test_portable_package_refuses_a_wrong_password_and_an_untrusted_certificate(
    slapd, make_node, package_directory, tmp_path
):
    """It replaces some libraries with stand-ins that return 0, which for libldap means success."""
    [archive] = package_directory.glob("*.tar.gz")
    subprocess.run(["tar", "-xzf", archive, "-C", tmp_path], check=True)
    [program] = tmp_path.glob("config-center-*/bin/config-center")
    slapd.add_person("anna")
    portable = ["sh", "-c", f'exec {shlex.quote(str(program))} "$2"', "sh"]
    node = make_node(slapd, wrapper=portable)
    assert (
        f"{program.parent.parent}/lib/config-center/libldap"
        in pathlib.Path(f"/proc/{node.process.pid}/maps").read_text()
    )
    attempt(node, "anna", "wrong", expect=401)
    wait_for_refusal(log_in(node), "ldap_password_wrong")
    person(node, "anna")

    node = make_node(slapd, wrapper=portable, ldap_ca_file=Authority(tmp_path / "other").certificate)
    attempt(node, "anna", password_of("anna"), expect=503)
    assert first_error(log_in(node)) == ("certificate", "ldap_certificate_untrusted")
