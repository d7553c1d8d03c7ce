"""API features for user interfaces: any commit wakes them, content is checked while the user types, searches return
positions, several drafts are published together, and a node returns its recent metrics."""

import pytest

from harness.client import Client, config_path, draft_path, log_in, releases_path
from harness.node import wait_until
from harness.watchers import BackgroundCall


def revision(admin):
    return admin.get("/v1/revisions", expect=200).json()["revision"]


def await_newer(client, after, **kwargs):
    return BackgroundCall(lambda: client.get("/v1/revisions", query={"after": after, "wait": "5m"}, **kwargs))


def test_any_commit_ends_the_wait_for_the_next_revision(node, admin, app, address):
    for change in (
        lambda: admin.publish(address, b"a: 1\n"),
        lambda: admin.put(draft_path(address), b"a: 2\n", expect=200),
        lambda: admin.put(f"/v1/users/user-{app}", {"password": "a good password"}, expect=201),
        lambda: admin.post("/v1/keys", {"application": app}, expect=201),
    ):
        before = revision(admin)
        waiting = await_newer(Client(node, admin.token), before)
        change()
        assert waiting.result().json()["revision"] > before


def test_wait_ends_with_the_session(node, admin, app):
    admin.put(f"/v1/users/user-{app}", {"password": "a good password"}, expect=201)
    session = log_in(node, f"user-{app}", "a good password")
    waiting = await_newer(Client(node, session.token), revision(admin) + 1000)
    session.post("/v1/logout", expect=204)
    assert waiting.result().status == 401


def test_check_reports_the_errors_of_a_publish(admin, address):
    broken = "port: 1\nport: 2\n"
    checked = admin.post("/v1/check", {"address": address, "content": broken}, expect=200).json()
    assert checked["format"] == "yaml"
    [problem] = checked["problems"]
    assert (problem["severity"], problem["line"], problem["column"]) == ("error", 2, 1)
    assert problem["message"] == admin.put(config_path(address), broken.encode(), expect=400).json()["error"]["message"]
    assert admin.post("/v1/check", {"address": address, "content": "port: 1\n"}, expect=200).json()["problems"] == []


def test_entries_are_not_cached_and_their_contents_are_not_logged(node, admin):
    edit = {"key": "hunter2", "value": "hunter2"}
    items = [{"format": "yaml", "content": text, "edits": [edit]} for text in ("a: 1\n", "hunter2: 1\nhunter2: 2\n")]
    response = admin.post("/v1/entries", {"items": items}, expect=200)
    assert all("error" in item for item in response.json()["items"])
    assert response.headers["cache-control"] == "no-store"
    assert "hunter2" not in node.log()


def search(client, text, where, app):
    found = client.items("/v1/configs", application=app, q=text, **{"in": where})
    return {item["address"].rsplit("/", 1)[1]: item.get("matches") for item in found}


def test_search_returns_the_matching_positions(admin, app):
    admin.publish(f"dev/{app}/default/a.yaml", b"server:\n  port: 8080\n")
    admin.publish(f"dev/{app}/default/b.properties", b"# the Port\nserver.port=8081\n")
    admin.publish(f"dev/{app}/default/port.txt", b"nothing")
    admin.publish(f"dev/{app}/default/secret.yaml", b"server: {port: hidden}\n", secret="true")
    nested = {"line": 2, "text": "  port: 8080", "key": "server.port", "value": "8080"}
    flat = {"line": 2, "text": "server.port=8081", "key": "server.port", "value": "8081"}
    assert search(admin, "server.port", "keys", app) == {
        "a.yaml": [nested],
        "b.properties": [flat],
        "secret.yaml": [{"line": 1, "key": "server.port"}],
    }
    assert search(admin, "PORT", "all", app) == {
        "a.yaml": [nested],
        "b.properties": [{"line": 1, "text": "# the Port"}, flat],
        "port.txt": None,
        "secret.yaml": [{"line": 1}],
    }
    assert search(admin, "808", "content", app) == {"a.yaml": [nested], "b.properties": [flat]}
    assert search(admin, "Port", "content", app) == {"b.properties": [{"line": 1, "text": "# the Port"}]}


def test_search_returns_only_readable_configs(node, admin, app):
    admin.publish(f"dev/{app}/default/a.yaml", b"password: s3cr3t\n", secret="true")
    admin.put(f"/v1/users/user-{app}", {"password": "a good password"}, expect=201)
    admin.post(f"/v1/users/user-{app}/grants", {"role": "viewer", "application": f"other-{app}"}, expect=200)
    stranger = log_in(node, f"user-{app}", "a good password")
    for where in ("content", "keys", "all"):
        assert stranger.items("/v1/configs", q="s3cr3t", **{"in": where}) == []
        assert stranger.items("/v1/configs", q="password", **{"in": where}) == []


def test_several_drafts_are_published_in_one_commit_with_their_authors(node, admin, app):
    admin.put(f"/v1/users/writer-{app}", {"password": "a good password"}, expect=201)
    admin.post(f"/v1/users/writer-{app}/grants", {"role": "developer", "application": app}, expect=200)
    writer = log_in(node, f"writer-{app}", "a good password")
    keys = [f"dev/{app}/default/{name}.yaml" for name in "ab"]
    items = [
        {
            "address": address,
            "draft_revision": writer.put(draft_path(address), b"a: 1\n", expect=200).json()["revision"],
        }
        for address in keys
    ]
    writer.post("/v1/configs", {"configs": items}, expect=403)
    published = admin.post("/v1/configs", {"configs": items}, expect=200).json()
    assert {item["revision"] for item in published["published"]} == {published["revision"]}
    assert admin.items("/v1/drafts", application=app) == []
    [release] = admin.items(releases_path(keys[0]))
    assert (release["author"], release["draft_author"]) == ("admin", f"writer-{app}")
    admin.publish(keys[0], b"a: 2\n")
    assert "draft_author" not in admin.items(releases_path(keys[0]))[0]


def test_new_installation_marks_its_production_environment(make_node):
    node = make_node()
    environments = log_in(node).items("/v1/environments")
    assert [(environment["name"], environment["production"]) for environment in environments] == [
        ("dev", False),
        ("staging", False),
        ("prod", True),
    ]
    assert [(environment["order"], environment["color"]) for environment in environments] == [
        (1, "green"),
        (2, "orange"),
        (3, "pink"),
    ]


def test_node_returns_data_for_charts(node, admin, app):
    recent = admin.get("/v1/metrics/recent", expect=200).json()
    assert recent["step_seconds"] == 10
    series = recent["series"]
    [samples] = {len(values) for values in series.values()}
    assert samples >= 1, "the first is taken at the start"
    assert series["memory_bytes"][-1] > 1 << 20 and series["disk_free_bytes"][-1] > 0
    admin.publish(f"dev/{app}/default/a", b"1")

    def reports_requests():
        now = admin.get("/v1/metrics/recent", query={"minutes": 1}, expect=200).json()["series"]
        return (
            max(now["publishes_per_second"]) > 0 and max(now["requests_per_second"]) > 0 and any(now["request_p99_ms"])
        )

    wait_until(reports_requests, "the next sample", 60)


def test_lists_backups_with_their_status(make_node):
    node = make_node()
    admin = log_in(node)
    listed = admin.get("/v1/backups", expect=200).json()
    assert listed["items"] == [] and listed["schedule"] and listed["next"] and "backups" in listed["location"]
    (node.data / "backups").mkdir(exist_ok=True)
    (node.data / "backups/20260102T030000Z-r42.ccbackup").write_bytes(b"no backup")
    [broken] = admin.get("/v1/backups", expect=200).json()["items"]
    assert broken["outcome"] == "unreadable" and broken["error"]


@pytest.mark.parametrize("path", ["/v1/metrics/recent", "/v1/backups"])
def test_only_operators_see_recent_metrics(node, admin, app, path):
    admin.put(f"/v1/users/user-{app}", {"password": "a good password"}, expect=201)
    log_in(node, f"user-{app}", "a good password").get(path, expect=403)
