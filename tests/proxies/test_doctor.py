"""doctor passes the settings of the page, and finds each mistake in them, with the setting that mends it."""

import base64
import contextlib
import json
import os
import re

import pytest

from harness.certificates import CertificateAuthority
from harness.client import Client
from harness.command import Command
from harness.real_proxies import PAGE, PROXIES, Caddy, HAProxy, Nginx, Traefik, replace_setting, three_nodes
from harness.source_address_proxy import SourceAddressProxy

CLIENT = "127.0.9.9"  # the machine of doctor; the proxies have 127.0.0.1


@pytest.fixture(scope="module")
def nodes(tmp_path_factory):
    settings = {"server_trusted_proxies": "127.0.0.1", "server_max_wait": "4s"}
    with contextlib.closing(three_nodes(tmp_path_factory.mktemp("nodes"), **settings)) as nodes:
        yield nodes


@pytest.fixture
def doctor(closing, directories, nodes):
    """doctor(kind, settings) → {check: finding} of those that are not ok."""

    def run(kind, settings, nodes=nodes, scheme="http", options=()):
        proxy = closing(kind(next(directories), nodes, settings)).start()
        closing(SourceAddressProxy(CLIENT, (proxy.port, proxy.port + 1000)))
        process = Command(next(directories)).start(
            "doctor", f"{scheme}://{CLIENT}:{proxy.port}", "-o", "json", *options
        )
        output, errors = process.communicate()
        assert output, errors
        report = json.loads(output)
        assert report["proxy"].lower() == kind.__name__.lower()
        has_failed = any(check["result"] == "failed" for check in report["checks"])
        assert (process.returncode, report["passed"]) == ((1, False) if has_failed else (0, True))
        findings = {check["check"]: check for check in report["checks"] if check["result"] != "ok"}
        if kind is Nginx:
            assert findings.pop("health_checks", {"result": "unknown"})["result"] == "unknown"
        if findings.get("client_address", {}).get("result") == "unknown":  # SourceAddressProxy is a NAT
            assert f"as {CLIENT}." in findings.pop("client_address")["message"]
        if kind is Caddy:
            assert findings.pop("body_size")["result"] == "unknown"
            assert "cannot forward TCP" in findings.pop("nacos_grpc")["advice"]
        return findings

    return run


@pytest.mark.parametrize("kind", PROXIES)
def test_settings_of_the_page_pass(doctor, kind):
    assert doctor(kind, kind.documented_config()) == {}


@pytest.mark.parametrize(
    ("kind", "checks"),
    [
        (Nginx, {"outer_url", "client_address", "body_size", "nacos_grpc"}),
        (Traefik, {"client_address", "paths", "health_checks", "nacos_grpc"}),
        (Caddy, {"client_address", "health_checks"}),
        (HAProxy, {"client_address", "health_checks", "nacos_grpc"}),
    ],
)
def test_defaults_of_proxy_and_nodes(doctor, closing, directories, kind, checks):
    nodes = closing(three_nodes(next(directories), server_max_wait="2s"))
    findings = doctor(kind, kind.defaults, nodes)
    assert set(findings) == checks
    assert "server.trusted_proxies" in str(findings["client_address"])


# The proxy, a setting of the page, what takes its place, the check, and its result.
MISCONFIGURATIONS = [
    (Nginx, "proxy_set_header Host $http_host;", "", "outer_url", "failed"),
    (Nginx, "proxy_set_header Host $http_host;", "proxy_set_header Host $host;", "outer_url", "failed"),
    (Nginx, "proxy_set_header X-Forwarded-For $remote_addr;", "", "client_address", "failed"),
    (Nginx, 'proxy_set_header Forwarded "";', "", "forwarded_header", "warning"),
    (Nginx, "client_max_body_size 8m;", "", "body_size", "failed"),
    (Nginx, "proxy_pass http://nodes;", "proxy_pass http://nodes/;", "paths", "failed"),
    (Traefik, "http: {sanitizePath: false}", "", "paths", "failed"),
    (
        Traefik,
        'headers: {customRequestHeaders: {Forwarded: ""}}',
        "headers: {frameDeny: true}",
        "forwarded_header",
        "warning",
    ),
    (Caddy, "header_up -Forwarded", "", "forwarded_header", "warning"),
    (HAProxy, "option forwardfor", "", "client_address", "failed"),
    (HAProxy, "http-request del-header Forwarded", "", "forwarded_header", "warning"),
    (HAProxy, "timeout server 60s", "timeout server 2s", "long_poll", "failed"),
]


@pytest.mark.parametrize(("kind", "right", "invalid", "check", "result"), MISCONFIGURATIONS)
def test_setting_that_is_missing_is_named(doctor, kind, right, invalid, check, result):
    findings = doctor(kind, replace_setting(kind.documented_config(), right, invalid))
    assert {name: (value["result"], value["proxy_setting"]) for name, value in findings.items()} == {
        check: (result, right)
    }


SHORT_TRAEFIK = "  serversTransports: {short: {forwardingTimeouts: {responseHeaderTimeout: 2s}}}\n  middlewares:\n"
# The proxy, {a part of the page: what takes its place}, and the check. The page needs no setting against these.
CACHE = "proxy_cache all; proxy_cache_valid 200 10m;"
WITH_CACHE = {"upstream nodes": "proxy_cache_path cache keys_zone=all:1m; upstream nodes"}
HARMFUL = [
    (Nginx, WITH_CACHE | {"location / {": f"location / {{ {CACHE} proxy_ignore_headers Cache-Control;"}, "caching"),
    (Nginx, {"location / {": "location /v1/ { return 302 https://login.example.com/; } location / {"}, "protocols"),
    (Nginx, {"location / {": "location / { proxy_read_timeout 2s;"}, "long_poll"),
    (
        Nginx,
        {"proxy_http_version 1.1;": "proxy_http_version 1.0; proxy_ignore_headers X-Accel-Buffering;"},
        "event_stream",
    ),
    (Nginx, {"location / {": 'location / { proxy_set_header Authorization "";'}, "requests"),
    (Nginx, {"location / {": "location / { limit_except GET POST { deny all; }"}, "requests"),
    (Nginx, {"location / {": "location /console/assets/ { return 404; } location / {"}, "console"),
    (
        Traefik,
        {"  middlewares:\n": SHORT_TRAEFIK, "healthCheck": "serversTransport: short\n        healthCheck"},
        "long_poll",
    ),
    (
        Traefik,
        {
            "healthCheck": "passHostHeader: false\n        healthCheck",
            "Forwarded: ": 'X-Forwarded-Host: "", Forwarded: ',
        },
        "outer_url",
    ),
    (Caddy, {"lb_retries 2": "transport http {\n response_header_timeout 2s\n }"}, "long_poll"),
]


@pytest.mark.parametrize(("kind", "changes", "check"), HARMFUL)
def test_setting_that_does_harm_is_found(doctor, kind, changes, check):
    settings = kind.documented_config()
    for old, new in changes.items():
        settings = replace_setting(settings, old, new)
    findings = doctor(kind, settings)
    assert {name: value["result"] for name, value in findings.items()} == {check: "failed"}
    if check == "long_poll":
        assert findings[check]["node_setting"] == "server.max_wait: 1s" and "60s" in findings[check]["proxy_setting"]


@pytest.mark.parametrize(
    ("kind", "pattern"), [(Traefik, r"healthCheck.*"), (Caddy, r"health_.*"), (HAProxy, r"option httpchk.*")]
)
def test_missing_health_check_is_found(doctor, closing, directories, kind, pattern):
    nodes = closing(three_nodes(next(directories), server_trusted_proxies="127.0.0.1", server_max_wait="1s"))
    [finding] = doctor(kind, re.sub(pattern, "", kind.documented_config()), nodes).values()
    assert (finding["check"], finding["result"]) == ("health_checks", "failed")
    assert finding["proxy_setting"] in PAGE


def test_login_of_a_gateway_is_named(closing, directories, nodes):
    gateway = "if ($uri != /openapi.json) { return 302 https://login.example.com/?next=a; }"
    proxy = closing(
        Nginx(
            next(directories),
            nodes,
            replace_setting(Nginx.documented_config(), "location / {", f"location / {{ {gateway}"),
        )
    ).start()
    assert "302 to https://login.example.com/ " in Command(next(directories))("doctor", proxy.url, expect=1).stderr


def test_node_with_other_settings_is_found(doctor, closing, directories):
    nodes = closing(three_nodes(next(directories), server_trusted_proxies="127.0.0.1", server_max_wait="1s"))
    nodes[2].restart(server_trusted_proxies="")
    assert "server.trusted_proxies" in doctor(Nginx, Nginx.documented_config(), nodes)["same_settings"]["message"]


def test_settings_have_the_numbers_of_the_installation(doctor, closing, directories):
    settings = {"server_trusted_proxies": "127.0.0.1", "server_max_wait": "1s", "server_url": "http://127.0.0.1:1"}
    findings = doctor(
        Nginx, Nginx.documented_config(), closing(three_nodes(next(directories), server_max_body="16MiB", **settings))
    )
    assert findings["body_size"]["proxy_setting"] == "client_max_body_size 16m;"
    assert findings["outer_url"]["result"] == "failed", "nothing answers at server.url"


@pytest.mark.parametrize("passes_on", [True, False])
def test_two_proxies_in_a_row(closing, directories, passes_on):
    """Each has an address of its own."""
    nodes = closing(three_nodes(next(directories), server_trusted_proxies="127.0.0.5,127.0.0.6", server_max_wait="1s"))
    settings = replace_setting(Nginx.documented_config(), "location / {", "location / { proxy_bind 127.0.0.5;")
    if passes_on:
        settings = replace_setting(settings, "$remote_addr", "$proxy_add_x_forwarded_for")
    inner = closing(Nginx(next(directories), nodes, settings)).start()
    settings = replace_setting(Nginx.documented_config(), "location / {", "location / { proxy_bind 127.0.0.6;")
    outer = closing(Nginx(next(directories), [inner] * 3, settings.split("stream {")[0])).start()
    checks = Command(next(directories)).json("doctor", outer.url)["checks"]
    [finding] = [check for check in checks if check["check"] == "client_address"]
    assert finding["result"] == "ok" if passes_on else "as 127.0.0.6." in finding["message"]


def test_cache_of_nginx_keeps_no_config(closing, directories, nodes):
    settings = replace_setting(Nginx.documented_config(), "location / {", f"location / {{ {CACHE}")
    proxy = closing(Nginx(next(directories), nodes, replace_setting(settings, *next(iter(WITH_CACHE.items()))))).start()
    address = "dev/cached/default/application.properties"
    nodes.client(1).publish(address, "a=1")
    for path in (f"/v1/configs/{address}", f"/v1/kv/{address}", "/spring/dev/cached/default", "/v1/users"):
        Client(proxy, nodes.token, validate=False).get(path, expect=200)
        Client(proxy, validate=False).get(path, expect=(401, 403))


def test_proxy_protocol_of_a_proxy_that_is_not_trusted(doctor, closing, directories):
    nodes = closing(three_nodes(next(directories), server_max_wait="1s"))
    findings = doctor(Nginx, Nginx.documented_config(), nodes)
    assert set(findings) == {"client_address", "nacos_grpc"}
    assert "server.trusted_proxies" in findings["nacos_grpc"]["advice"]


@pytest.mark.parametrize("scheme_is_sent", [True, False])
def test_tls_at_the_proxy(doctor, directories, scheme_is_sent):
    authority = CertificateAuthority(next(directories))
    certificate, key = authority.issue("proxy", names=f"IP:{CLIENT}")
    settings = replace_setting(
        Nginx.documented_config(),
        "listen 8848;",
        f"listen 8848 ssl; ssl_certificate {certificate}; ssl_certificate_key {key};",
    )
    line = "proxy_set_header X-Forwarded-Proto $scheme;"
    findings = doctor(
        Nginx,
        settings if scheme_is_sent else replace_setting(settings, line),
        scheme="https",
        options=["--ca-file", authority.certificate],
    )
    expected = {} if scheme_is_sent else {"outer_url": line, "scheme": line}
    assert {name: value["proxy_setting"] for name, value in findings.items()} == expected


def test_large_import_behind_the_default_of_nginx_reports_why_and_goes_in_parts(closing, directories, nodes):
    proxy = closing(Nginx(next(directories), nodes, Nginx.defaults)).start()
    command = Command(next(directories), proxy, CONFIG_CENTER_TOKEN=nodes.token)
    command("app", "add", "large")
    (files := command.home / "files/default").mkdir(parents=True)
    for number in range(4):
        (files / f"{number}.txt").write_text(base64.b64encode(os.urandom(400_000)).decode())
    assert "client_max_body_size" in command("apply", "files", "--to", "dev/large", "--yes", expect=1).stderr
    command("apply", "files", "--to", "dev/large", "--yes", "--in-parts")
    assert len(command.json("list", "dev/large")) == 4
