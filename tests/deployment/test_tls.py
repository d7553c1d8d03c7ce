"""Switches an installation from plain HTTP to TLS without any failed request."""

import http.client

from harness.deployment.installation import VIRTUAL_IP, Installation
from harness.deployment.load import Load

HOSTS = ["lb1", "lb2", "app1", "app2", "app3", "db1", "db2", "cache1", "cache2"]
COMPONENTS = f"""  load_balancer: {{hosts: [lb1, lb2], virtual_address: {VIRTUAL_IP}/24, interface: eth0, router_id: 62}}
  app: {{hosts: [app1, app2, app3], settings: {{security.trusted_network: true}}}}
  database: {{primary: db1, replicas: [db2]}}
  cache: {{primary: cache1, replicas: [cache2], sentinels: [cache1, cache2, db1]}}
  prometheus: {{host: db2}}
  exporters: {{}}
"""
PLAIN = "security: {tls: {enabled: false}}\n"


def get_over_plain_http(**headers):
    connection = http.client.HTTPConnection(VIRTUAL_IP, timeout=30)
    connection.request("GET", "/v1/environments", headers=headers)
    response = connection.getresponse()
    return response.status, response.read().decode(), response.getheader("Location")


def test_enables_tls_in_an_installation_without_a_pause(testbed, packages, tmp_path):
    shop = Installation(testbed, tmp_path, COMPONENTS, HOSTS, extra=PLAIN)
    shop("deploy", "apply", "--package", packages.good)
    password = (tmp_path / "secrets" / "admin").read_text().strip()

    shop.replace(PLAIN, "")
    assert "plain_http: serve" in shop("deploy", "apply", expect=1), "it must be said what becomes of clients"
    assert get_over_plain_http()[0] == 401

    shop.file.write_text(shop.file.read_text() + "security: {tls: {plain_http: serve}}\n")
    with Load(VIRTUAL_IP, password) as load:
        shop("deploy", "apply")
    assert load.failures == []
    assert shop.pending_steps() == []
    with Load(VIRTUAL_IP, password, shop.ca_file) as load:
        assert shop.json("deploy", "verify")["passed"]
    assert load.failures == []

    shop.replace("serve", "refuse")
    shop("deploy", "apply")
    status, body, _ = get_over_plain_http(Authorization="Bearer token")
    assert status == 400 and f"https://{VIRTUAL_IP}" in body
    assert get_over_plain_http(Accept="text/html")[::2] == (308, f"https://{VIRTUAL_IP}/v1/environments")
