"""Logins and leavers with Samba as a domain controller. The search starts at the root, which has references."""

import pytest

from harness.client import log_in
from harness.ldap.directories import user_password
from harness.ldap.logins import log_in_user, try_login, user, wait_for_audit, wait_for_logout, wait_for_rejection

pytestmark = pytest.mark.root


@pytest.mark.parametrize("scheme", ["ldaps", "ldap"])
def test_only_the_right_password_logs_in(samba, make_node, scheme):
    name = f"with-{scheme}"
    samba.add_person(name)
    node = make_node(samba, ldap_servers=f"{scheme}://127.0.0.1")
    assert try_login(node, name.upper(), user_password(name), expect=200).json()["user"] == name
    try_login(node, name, "wrong", expect=401)
    wait_for_rejection(log_in(node), "ldap_password_wrong")


def test_plain_text_is_reported_as_the_fault_of_the_server(samba, make_node):
    node = make_node(samba, ldap_servers="ldap://127.0.0.1", ldap_plain_text="true")
    try_login(node, "reader", user_password("reader"), expect=503)
    wait_for_audit(log_in(node), "authentication required")


def test_groups_include_nested_ones_and_the_primary_group(samba, make_node):
    inner = samba.add_group("Inner", samba.add_person("anna"))
    outer = samba.add_group("Outer", inner)
    other = samba.add_group("Other")
    node = make_node(samba)
    log_in_user(node, "anna")
    groups = set(user(log_in(node), "anna")["groups"])
    assert {dn.lower() for dn in (inner, outer, f"CN=Domain Users,CN=Users,{samba.BASE}")} <= groups
    assert other.lower() not in groups


def test_deleted_disabled_and_expired_accounts_lose_their_logins_and_a_renamed_one_does_not(samba, make_node):
    dns = {name: samba.add_person(name) for name in ("renamed", "deleted", "disabled", "expired")}
    node = make_node(samba)
    clients = {name: log_in_user(node, name) for name in dns}
    samba.rename(dns["renamed"], "CN=Married")
    samba.delete(dns["deleted"])
    samba.modify(dns["disabled"], "replace", "userAccountControl", 514)
    samba.modify(dns["expired"], "replace", "accountExpires", 132_000_000_000_000_000)  # 2019
    for name in ("deleted", "disabled", "expired"):
        wait_for_logout(clients[name])
        try_login(node, name, user_password(name), expect=401)
    clients["renamed"].get("/v1/whoami", expect=200)
    wait_for_rejection(log_in(node), "ldap_account_expired")


def test_password_that_must_be_changed_is_named_in_the_audit_log(samba, make_node):
    samba.modify(samba.add_person("newcomer"), "replace", "pwdLastSet", 0)
    node = make_node(samba)
    try_login(node, "newcomer", user_password("newcomer"), expect=401)
    wait_for_rejection(log_in(node), "ldap_password_expired")
