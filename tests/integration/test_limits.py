"""Rate limits: limits.requests_per_user, limits.requests_per_address."""

from harness.client import Client, log_in
from harness.node import wait_until

LIMIT = 5
ADDRESS = "dev/shop/default/a.txt"


def send_until_rejected(fetch):
    """Sends more requests than a burst allows, and returns the error."""
    return wait_until(lambda: (response := fetch()).status == 429 and response, "it is too much", 60)


def assert_rejected(response, setting):
    code, message = response.error
    assert code == "exhausted" and setting in message
    assert int(response.headers["Retry-After"]) == response.json()["error"]["details"]["retry_after_seconds"] >= 1


def test_limit_of_a_user_returns_retry_after_and_does_not_affect_others(make_node):
    node = make_node(limits_requests_per_user=LIMIT)
    admin = log_in(node)
    admin.put("/v1/users/lin", {"password": "a good password"}, expect=201)
    admin.post("/v1/users/lin/grants", {"role": "viewer"}, expect=200)
    admin.publish(ADDRESS, "1")
    lin = log_in(node, "lin", "a good password")
    assert_rejected(send_until_rejected(lambda: lin.get(f"/v1/configs/{ADDRESS}")), "limits.requests_per_user")
    assert_rejected(send_until_rejected(lambda: lin.get("/v1/whoami")), "limits.requests_per_user")
    again = log_in(node, "lin", "a good password")
    assert_rejected(
        send_until_rejected(lambda: again.get(f"/v1/configs/{ADDRESS}", query={"after": 0, "wait": "0s"})),
        "limits.requests_per_user",
    )
    wait_until(lambda: lin.get(f"/v1/configs/{ADDRESS}").status == 200, "the time has passed")
    admin.read(ADDRESS)
    assert node.probe("/readyz") == 200


def test_limit_of_an_address_includes_all_its_users(make_node):
    node = make_node(limits_requests_per_address=LIMIT)
    admin, anonymous = log_in(node), Client(node)
    anonymous.token = "no token"
    assert_rejected(send_until_rejected(lambda: anonymous.get("/v1/whoami")), "limits.requests_per_address")
    wait_until(lambda: admin.get("/v1/whoami").status == 200, "the time has passed")
    assert_rejected(send_until_rejected(lambda: admin.get("/v1/whoami")), "limits.requests_per_address")
    for probe in ("/livez", "/readyz", "/healthz"):
        assert node.probe(probe) == 200


def test_no_limits_by_default(make_node):
    admin = log_in(make_node())
    admin.publish(ADDRESS, "1")
    for _ in range(500):
        admin.read(ADDRESS)
