"""config-center cluster probe, on which `deploy verify` rests: no action of users makes it fail, and it leaves nothing."""

import pytest

from harness.client import log_in
from harness.command import Command
from harness.errors import format_message, has_reason

SECRET = "signs the probes and the tokens of these tests"


@pytest.fixture
def probe(tmp_path):
    def run(*nodes, secret=SECRET, expect=0):
        command = Command(
            tmp_path / "home",
            CONFIG_CENTER_SECURITY_JWT_SECRET=secret,
            CONFIG_CENTER_SERVER_TIMEOUT="1s" if expect else "60s",
        )
        return command.json("cluster", "probe", "--server", ",".join(node.url for node in nodes), expect=expect)

    return run


def test_works_whatever_users_have_done_and_leaves_nothing(make_node, probe):
    node = make_node(security_jwt_secret=SECRET)
    admin = log_in(node)
    admin.delete("/v1/mappings/nacos-namespace/public", expect=(200, 204))
    admin.delete("/v1/environments/dev", expect=(200, 204))
    admin.put("/v1/environments/prod", {"approvals": 2}, expect=200)
    node.restart(limits_requests_per_address=1)  # also writes the audit record of the login

    def visible():
        status = admin.get("/v1/cluster", expect=200).json()
        return status["revision"], status["counts"]

    before = visible()
    assert probe(node) == {"passed": True, "servers": [{"server": node.url, "client_address": "127.0.0.1"}]}
    node.restart(limits_requests_per_address=0)
    assert visible() == before


def test_needs_the_secret_of_the_nodes(make_node, probe):
    node = make_node(security_jwt_secret=SECRET)
    assert has_reason(probe(node, secret="another " + SECRET, expect=1)["message"], "probe_not_signed")
    log_in(node, validate=False).put("/probes/x", expect=401)


def test_fails_if_a_server_does_not_get_the_change(make_node, probe):
    one, other = (make_node(name=name, security_jwt_secret=SECRET) for name in ("one", "other"))
    message = probe(one, other, expect=1)["message"]
    assert message == format_message("probe_not_found_elsewhere", writer=one.url, reader=other.url)
