"""The protocol of Spring Cloud Config as its clients use it. Its real client runs in test_protocol_clients.py."""

import base64
import json

import pytest

from harness.client import Client, log_in
from harness.node import Node, free_port, wait_until

VERSIONED = "application/vnd.spring-cloud.config-server.v2+json"


class Spring:
    def __init__(self, node, headers=None, base="/spring/dev", port=None):
        self.http = Client(node, validate=False)
        if port is not None:
            self.http.node = type("Port", (), {"host": node.host, "port": port})
        self.headers, self.base = headers or {}, base

    def get(self, path, expect=200, **headers):
        headers = {"Accept": VERSIONED, "Accept-Charset": "utf-8", **self.headers, **headers}
        return self.http.get(self.base + path, headers=headers, expect=expect)

    def sources(self, path):
        """[(name without the environment, {key: value})] of all sources with keys, the first wins."""
        sources = [
            (source["name"].removeprefix("dev/"), source["source"])
            for source in self.get(path).json()["propertySources"]
        ]
        assert len(sources) == len(dict(sources)), "clients lose one of two sources of the same name"
        return [(name, source) for name, source in sources if source]

    def names(self, path):
        return [name for name, _ in self.sources(path)]


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(
        tmp_path_factory.mktemp("spring"), security_anonymous_read="true", security_shared_application="all"
    ).start()
    yield node
    node.stop()
    node.check_log()


@pytest.fixture
def spring(node):
    return Spring(node)


@pytest.fixture
def publish(admin, app):
    """publish("application.yml", "a: 1") → its revision."""

    def do(name, content, cluster="default", of=app):
        return admin.publish(f"dev/{of}/{cluster}/{name}", content)["revision"]

    return do


@pytest.fixture
def shared(admin, publish):
    """Configs of the shared application."""
    publish("application.yml", "who: all\n", of="all")
    publish("application-dev.yml", "who: all-dev\n", of="all")
    yield
    for item in admin.items("/v1/configs", application="all"):
        admin.delete("/v1/configs/" + item["address"], expect=200)


# --- configs at the start of an application ---


def test_response_matches_the_real_server(spring, publish, app):
    revision = publish("application.yml", "server: {port: 8080}\nhosts: [a, 你]\nnone: ~\n")
    response = spring.get(f"/{app}/default")
    assert response.headers["Content-Type"] == VERSIONED
    assert response.json() == {
        "name": app,
        "profiles": ["default"],
        "label": None,
        "version": str(revision),
        "state": None,
        "propertySources": [
            {
                "name": f"dev/{app}/default/application.yml",
                "source": {"server.port": 8080, "hosts[0]": "a", "hosts[1]": "你", "none": ""},
            }
        ],
    }
    assert spring.get(f"/{app}/default", Accept="application/json").headers["Content-Type"] == "application/json"


def test_sources_have_the_order_of_their_precedence(spring, publish, shared, app):
    for profile in ("", "-dev", "-b"):
        publish(f"application{profile}.yml", f"who: app{profile}\n")
    expected = [
        f"{app}/default/application-b.yml",
        f"{app}/default/application-dev.yml",
        "all/default/application-dev.yml",
        f"{app}/default/application.yml",
        "all/default/application.yml",
    ]
    assert spring.names(f"/{app}/dev,b") == expected
    assert spring.names(f"/{app}/default") == expected[3:]
    assert spring.names(f"/{app}/Dev") == expected[3:], "profiles compare exactly"
    assert spring.names(f"/{app}-unknown/dev") == [expected[2], expected[4]]
    assert spring.get(f"/{app}/dev,b").json()["profiles"] == ["dev,b"]


def test_last_of_several_names_takes_precedence(spring, publish, app):
    publish("application.yml", "a: 1\n")
    publish("application.yml", "a: 2\n", of=app + "-other")
    assert spring.names(f"/{app},{app}-other/default") == [
        f"{app}-other/default/application.yml",
        f"{app}/default/application.yml",
    ]


def test_reads_all_formats_with_keys_in_the_order_of_spring_boot(spring, publish, app):
    for name, content in [
        ("application.toml", "a = 1\n"),
        ("application.json", '{"a": 1}'),
        ("application.yaml", "a: 1\n"),
        ("application.yml", "a: 1\n"),
        ("application.properties", "a=1\n"),
        ("application.xml", "<a/>"),
    ]:
        publish(name, content)
    endings = [name.rsplit(".", 1)[1] for name in spring.names(f"/{app}/default")]
    assert endings == ["properties", "yml", "yaml", "json", "toml"]
    assert {source["a"] for _, source in spring.sources(f"/{app}/default")} == {"1", 1}


def test_repeated_names_count_once(spring, publish, app):
    publish("application-dev.yml", "".join(f"key{number}: dev\n" for number in range(1000)))  # merged on a worker
    publish("application-eu.yml", "key0: eu\n")
    assert spring.sources(f"/{app},{app}/dev,eu,dev") == spring.sources(f"/{app}/dev,eu")
    assert spring.get(f"/{app}-dev,eu,dev.json").json()["key0"] == "eu"


def test_label_is_a_cluster(spring, publish, admin, app):
    publish("application.yml", "from: default\n")
    publish("application-dev.yml", "from: default\n")
    publish("application.yml", "from: north\n", cluster="north")
    assert spring.names(f"/{app}/dev/north") == [f"{app}/default/application-dev.yml", f"{app}/north/application.yml"]
    assert spring.get(f"/{app}/dev/north").json()["label"] == "north"
    assert spring.get(f"/{app}/dev/none", expect=404).json()["status"] == 404, "then clients try the next label"
    admin.put(f"/v1/drafts/dev/{app}/none/notes.txt", b"x", expect=200)
    assert spring.get(f"/{app}/dev/none", expect=404), "a draft changes nothing for clients"
    admin.put(f"/v1/clusters/dev/{app}/empty", {}, expect=201)
    assert spring.names(f"/{app}/default/empty") == [f"{app}/default/application.yml"]
    publish("x/application.yml", "from: feature/x\n", cluster="feature")
    assert spring.sources(f"/{app}/default/feature(_)x")[0][1] == {"from": "feature/x"}


def test_documents_of_a_config_are_one_source_but_for_those_of_some_profiles(spring, publish, app):
    condition = "spring.config.activate.on-profile"
    publish(
        "application.yml",
        f"a: 1\nhosts: [x, y]\n---\na: 2\nhosts: [z]\n---\n{condition}: '!dev'\na: 3\n---\n{condition}: dev & eu\na: 4\n",
    )
    name = f"{app}/default/application.yml"
    always = (name, {"a": 2, "hosts[0]": "z"})
    assert spring.sources(f"/{app}/default") == [(name + " (document #2)", {condition: "!dev", "a": 3}), always]
    assert spring.sources(f"/{app}/dev") == [always]
    assert spring.sources(f"/{app}/dev,eu") == [(name + " (document #3)", {condition: "dev & eu", "a": 4}), always]


def test_numbers_and_booleans_keep_their_types(spring, publish, app):
    publish("application.yml", "y: [off, 010, 0.5, '7', .inf, 123456789012345678901234]\n")
    publish("application.json", '{"j": [true, 1.5]}')
    publish("application.toml", "t = [false, 3]\n")
    publish("application.properties", "p=5\n")
    expected = {
        "j": [True, 1.5],
        "p": ["5"],
        "t": [False, 3],
        "y": [False, 8, 0.5, "7", "Infinity", 123456789012345678901234],
    }
    found = {next(iter(source))[0]: list(source.values()) for _, source in spring.sources(f"/{app}/default")}
    assert json.dumps(found, sort_keys=True) == json.dumps(expected)
    merged = spring.get(f"/{app}-default.json").json()
    assert json.dumps(merged, sort_keys=True) == json.dumps(expected | {"p": "5"})


def test_old_profile_key_is_a_condition(spring, publish, app):
    publish("application.yml", "db: local\n---\nspring.profiles: dev\ndb: d\n---\nspring: {profiles: prod}\ndb: p\n")
    assert [source for _, source in spring.sources(f"/{app}/dev")] == [{"db": "d"}, {"db": "local"}]


def test_follows_included_profiles_groups_and_imports(spring, publish, shared, app):
    publish("application.yml", "spring: {profiles: {include: mq, group.prod: db}, config.import: log.yml}\n")
    for name in ("application-mq.yml", "application-db.yml", "application-eu.yml"):
        publish(name, "a: 1\n")
    publish("log.yml", "a: 1\n", of="all")
    assert spring.names(f"/{app}/prod") == [
        f"{app}/default/application-mq.yml",
        f"{app}/default/application-db.yml",
        "all/default/log.yml",
        f"{app}/default/application.yml",
        "all/default/application.yml",
    ]
    publish("application-eu.yml", "spring.profiles.include: db\n")
    assert "application-eu.yml" in spring.get(f"/{app}/eu", expect=400).json()["message"]


def test_rejects_requests_that_it_would_misunderstand(spring, publish, app):
    publish("application.yml", "a: 1\n")
    assert "send-all-labels" in spring.get(f"/{app}/dev/default,north", expect=400).json()["message"]
    spring.get(f"/{app}-dev.yml?resolvePlaceholders=never", expect=400)
    spring.get("/default/shop.yml", expect=404)


def test_configs_without_keys_remain_empty_sources(spring, publish, admin, app):
    """A running application keeps a source that the response lacks."""
    publish("application-dev.yml", "a: 1\n")
    publish("application.properties", "a=2\n")
    publish("application.yml", "a: 3\n")
    publish("application.yml", "a: 4\n", cluster="north")
    admin.delete(f"/v1/configs/dev/{app}/default/application-dev.yml", expect=200)
    publish("application.properties", "# a=2\n")
    sources = [
        (source["name"], source["source"]) for source in spring.get(f"/{app}/dev/north").json()["propertySources"]
    ]
    assert [source for source in sources if f"/{app}/" in source[0]] == [
        (f"dev/{app}/default/application-dev.yml", {}),
        (f"dev/{app}/north/application.yml", {"a": 4}),
        (f"dev/{app}/default/application.properties", {}),
        (f"dev/{app}/default/application.yml", {}),
    ]


def test_version_comes_from_the_sources_of_the_application(spring, publish, app):
    revision = publish("application.yml", "a: 1\n")
    publish("application.yml", "a: 1\n", of=app + "-other")
    assert spring.get(f"/{app}/default").json()["version"] == str(revision)
    assert spring.get(f"/{app}-none/default").json()["version"] is None


# --- merged files ---


@pytest.fixture
def merged(publish, shared, app):
    publish(
        "application.yml",
        "hosts: [a, b, c]\nserver: {port: 1, name: 'a: b'}\nref: ${who} ${absent} ${absent:x}\n中: '012'\n",
    )
    publish("application-dev.yml", "who: app-dev\nhosts: [z]\n")


def test_returns_all_sources_as_one_file(spring, merged, app):
    text = spring.get(f"/{app}-dev.properties").text
    assert sorted(text.splitlines()) == sorted(
        ["hosts[0]=z", "server.port=1", "server.name=a\\: b", "ref=app-dev ${absent} x", "中=012", "who=app-dev"]
    )
    expected = {
        "hosts": ["z"],
        "server": {"port": 1, "name": "a: b"},
        "ref": "app-dev ${absent} x",
        "中": "012",
        "who": "app-dev",
    }
    assert spring.get(f"/{app}-dev.json").json() == expected
    for ending in ("yml", "yaml"):
        lines = spring.get(f"/default/{app}-dev.{ending}").text.splitlines()
        assert "hosts:" in lines and "  - z" in [line.rstrip() for line in lines] and "  port: 1" in lines
    assert spring.get(f"/{app}-dev.json?resolvePlaceholders=false").json()["ref"] == "${who} ${absent} ${absent:x}"
    spring.get(f"/{app.replace('-', '')}.yml", expect=404)


def test_returns_a_config_as_published(spring, publish, app):
    publish("logback.xml", "<a/>\n")
    publish("logback-dev.xml", "<dev/>\n")
    response = spring.get(f"/{app}/default/default/logback.xml")
    assert (response.text, response.headers["Content-Type"]) == ("<a/>\n", "application/xml")
    assert spring.get(f"/{app}/dev/logback.xml?useDefaultLabel").text == "<dev/>\n"
    publish("ssl/ca.txt", "pem")
    assert spring.get(f"/{app}/default/default/ssl/ca.txt").text == "pem"
    spring.get(f"/{app}/default/default/none.xml", expect=404)


def test_replaces_placeholders_in_a_plain_file(spring, publish, app):
    publish("application-dev.yml", "port: 80\n")
    publish("nginx.conf", text := "${port} ${host:db} ${uri} \\${port}")
    path = f"/{app}/dev/default/nginx.conf"
    assert spring.get(path).text == "80 db ${uri} ${port}"
    assert spring.get(path + "?resolvePlaceholders=false").text == text
    assert spring.get(path, Accept="application/octet-stream").text == text
    assert spring.get(f"/{app}/dev/default/{app}.yml").text == "port: 80\n", "its name in a repository"


# --- credentials ---


def basic(user, password):
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


def test_accepts_an_access_key_in_every_position(make_node):
    node = make_node()
    admin = log_in(node)
    admin.publish("dev/shop/default/application.yml", "a: 1\n")
    admin.publish("dev/bank/default/application.yml", "a: 1\n")
    admin.publish("dev/application/default/application.yml", "b: 1\n")
    key = admin.post("/v1/keys", {"application": "shop", "environment": "dev"}, expect=201).json()["key"]
    for headers in (basic("any", key), {"X-Config-Token": key}, {"Authorization": f"Bearer {key}"}):
        client = Spring(node, headers)
        assert client.names("/shop/default") == ["shop/default/application.yml", "application/default/application.yml"]
        client.get("/bank/default", expect=403)
    for headers in ({}, basic("admin", "correct horse battery staple"), {"X-Config-Token": "x"}):
        error = Spring(node, headers).get("/shop/default", expect=401).json()
        assert (error["status"], error["error"], error["path"]) == (401, "Unauthorized", "/spring/dev/shop/default")
    wait_until(
        lambda: any("shop" in record["target"] for record in admin.items("/v1/audit", outcome="unauthenticated")),
        "it is audited: the application may not say why it has no configuration",
    )


def test_slash_in_a_name_does_not_reach_another_application(spring, publish, app):
    publish("default/application.yml", "secret: 1\n", cluster="inner")
    spring.get(f"/{app}%2Finner/default", expect=400)
    assert spring.http.get(f"/spring/dev%2F{app}/inner/default", expect=400).json()["status"] == 400


# --- settings ---


def test_serves_one_environment_at_the_root_of_a_port(make_node):
    port = free_port()
    node = make_node(protocols_spring_port=port, protocols_spring_environment="dev", security_anonymous_read="true")
    log_in(node).publish("dev/shop/default/application.yml", "a: 1\n")
    assert Spring(node, base="", port=port).names("/shop/default") == ["shop/default/application.yml"]
    assert Spring(node, base="", port=port).get("/shop-dev.properties").text == "a=1\n"


def test_can_be_disabled(make_node):
    node = make_node(protocols_spring="false")
    Spring(node).get("/shop/default", expect=404)
