"""What instances have had, and what was proposed, can be read after its end."""

from harness.client import releases_path


def abandoned_gray(admin, key, content):
    """Returns the revision in which the gray release got the content."""
    gray = {"query": {"gray": "canary"}, "expect": (200, 201)}
    admin.put("/v1/gray/" + key, {"content": content, "percent": 100}, **gray)
    [started] = admin.get("/v1/changes", query={"application": key.split("/")[1], "limit": 1}).json()["items"]
    admin.delete("/v1/gray/" + key, **gray)
    return started["revision"]


def test_content_of_an_abandoned_gray_release_stays(admin, cli, app, address):
    admin.publish(address, b"a: 1\n")
    revision = abandoned_gray(admin, address, "a: 1234\n")
    _, started, _ = admin.get("/v1/changes", query={"application": app}).json()["items"]
    assert started["configs"][0]["keys"] == [{"key": "a", "left": "1", "right": "1234"}]
    assert "+a: 1234" in cli("diff", address, f"1..@{revision}").stdout
    admin.get(releases_path(address), query={"diff": f"1..@{revision + 1}"}, expect=404)


def test_gray_content_is_in_the_history_of_its_config_and_revision(admin, cli, make_user, address):
    admin.publish(address, b"a: 1\n")
    revision = abandoned_gray(admin, address, "a: 1234\n")
    admin.publish(address, b"a: 2\n")
    second, first = admin.items(releases_path(address))
    [gray] = first["gray_contents"]
    assert (gray["name"], gray["revision"], gray["status"]) == ("canary", revision, "abandoned")
    assert "gray_contents" not in second
    assert admin.get(f"/v1/revisions/{revision}", expect=200).json()["gray_contents"] == [gray]
    row = cli("history", address).stdout.splitlines()[2]
    assert row.startswith(f"@{revision} ") and "gray release canary abandoned" in row
    assert cli("get", address, "--gray", f"@{revision}").stdout == "a: 1234\n"
    viewer = make_user("viewer")
    viewer.get("/v1/configs/" + address, query={"gray": f"@{revision}"}, expect=403)
    viewer.get(releases_path(address), query={"diff": f"1..@{revision}"}, expect=403)


def test_gray_content_is_hidden_when_its_config_becomes_secret(admin, make_user, app, address):
    admin.publish(address, b"a: 1\n")
    revision = abandoned_gray(admin, address, "a: hunter2\n")
    admin.publish(address, b"a: 2\n", secret="true")
    developer, query = make_user("developer"), {"diff": f"1..@{revision}"}
    assert "hunter2" in admin.get(releases_path(address), query=query, expect=200).text
    assert "hunter2" not in developer.get(releases_path(address), query=query, expect=200).text
    assert "hunter2" not in developer.get("/v1/configs/" + address, query={"gray": f"@{revision}"}, expect=200).text
    assert "hunter2" not in developer.get("/v1/changes", query={"application": app}, expect=200).text


def test_withdrawn_request_shows_what_it_proposed_against_its_base(admin, cli, make_user, address):
    admin.publish(address, b"a: 1\n")
    desired = {"title": "t", "configs": [{"address": address, "content": "a: hunter2\n"}]}
    number = admin.post("/v1/change-requests", desired, expect=201).json()["number"]
    cli("change", "withdraw", number, "--yes")
    admin.publish(address, b"a: 2\n")
    assert "-a: 1\n+a: hunter2\n" in cli("change", "show", number).stdout
    path = f"/v1/change-requests/{number}"
    developer = make_user("developer")
    assert "hunter2" in developer.get(path, expect=200).text
    admin.publish(address, b"a: 3\n", secret="true")
    assert "hunter2" not in developer.get(path, expect=200).text
