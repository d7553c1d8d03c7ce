"""What instances have had, and what was proposed, can be read after its end."""

from client import releases


def abandoned_gray(admin, key, content):
    """Returns the revision in which the gray release got the content."""
    gray = {"query": {"gray": "canary"}, "expect": (200, 201)}
    admin.put("/v1/gray/" + key, {"content": content, "percent": 100}, **gray)
    [started] = admin.get("/v1/changes", query={"application": key.split("/")[1], "limit": 1}).json()["items"]
    admin.delete("/v1/gray/" + key, **gray)
    return started["revision"]


def test_content_of_an_abandoned_gray_release_stays(admin, cli, app, key):
    admin.publish(key, b"a: 1\n")
    revision = abandoned_gray(admin, key, "a: 1234\n")
    _, started, _ = admin.get("/v1/changes", query={"application": app}).json()["items"]
    assert started["configs"][0]["keys"] == [{"key": "a", "left": "1", "right": "1234"}]
    assert "+a: 1234" in cli("diff", key, f"1..@{revision}").stdout
    admin.get(releases(key), query={"diff": f"1..@{revision + 1}"}, expect=404)


def test_gray_content_is_hidden_when_its_config_becomes_secret(admin, make_user, app, key):
    admin.publish(key, b"a: 1\n")
    revision = abandoned_gray(admin, key, "a: hunter2\n")
    admin.publish(key, b"a: 2\n", query={"secret": "true"})
    viewer, query = make_user("viewer"), {"diff": f"1..@{revision}"}
    assert "hunter2" in admin.get(releases(key), query=query, expect=200).text
    assert "hunter2" not in viewer.get(releases(key), query=query, expect=200).text
    assert "hunter2" not in viewer.get("/v1/changes", query={"application": app}, expect=200).text


def test_withdrawn_request_shows_what_it_proposed_against_its_base(admin, cli, make_user, key):
    admin.publish(key, b"a: 1\n")
    wanted = {"title": "t", "configs": [{"key": key, "content": "a: hunter2\n"}]}
    number = admin.post("/v1/change-requests", wanted, expect=201).json()["number"]
    cli("change", "withdraw", number, "--yes")
    admin.publish(key, b"a: 2\n")
    assert "-a: 1\n+a: hunter2\n" in cli("change", "show", number).stdout
    path = f"/v1/change-requests/{number}"
    developer = make_user("developer")
    assert "hunter2" in developer.get(path, expect=200).text
    admin.publish(key, b"a: 3\n", query={"secret": "true"})
    assert "hunter2" not in developer.get(path, expect=200).text
