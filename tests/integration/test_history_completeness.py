"""What instances have had, and what was proposed, can be read after its end."""

from harness.changes import change_path, open_change, start_gray, stop
from harness.client import releases_path


def stopped_gray(admin, address, content):
    """Returns the number of the change."""
    return stop(admin, start_gray(admin, address, content, name="canary", percent=100)).json()["number"]


def test_content_of_a_stopped_change_stays(admin, cli, app, address):
    admin.publish(address, b"a: 1\n")
    number = stopped_gray(admin, address, "a: 1234\n")
    stopped, _ = admin.items("/v1/changes", application=app)
    assert stopped["edits"][0]["summary"]["keys"] == [{"key": "a", "left": "1", "right": "1234"}]
    assert "+a: 1234" in cli("diff", address, f"1..#{number}").stdout
    admin.get(releases_path(address), query={"diff": f"1..#{number + 1}"}, expect=404)


def test_stopped_change_is_in_the_history_of_its_config(admin, cli, make_user, app, address):
    admin.publish(address, b"a: 1\n")
    number = stopped_gray(admin, address, "a: 1234\n")
    admin.publish(address, b"a: 2\n")
    second, first = admin.items(releases_path(address))
    [edit] = first["unpublished"]
    assert (edit["name"], edit["change"], edit["state"]) == ("canary", number, "stopped")
    assert "unpublished" not in second
    row = cli("history", address).stdout.splitlines()[2]
    assert f" #{number} " in row and "(canary, stopped)" in row
    assert cli("get", address, "--change", number).stdout == "a: 1234\n"
    viewer = make_user("viewer")
    viewer.get("/v1/configs/" + address, query={"change": number}, expect=403)
    viewer.get(releases_path(address), query={"diff": f"1..#{number}"}, expect=403)
    for path, query in ((change_path(number), {}), ("/v1/changes", {"application": app})):
        seen = viewer.get(path, query=query, expect=200).text
        assert address in seen and "a: 1234" not in seen and '"1234"' not in seen


def test_stopped_edit_is_hidden_when_its_config_becomes_secret(admin, make_user, app, address):
    admin.publish(address, b"a: 1\n")
    number = stopped_gray(admin, address, "a: hunter2\n")
    admin.publish(address, b"a: 2\n", secret="true")
    developer, query = make_user("developer"), {"diff": f"1..#{number}"}
    assert "hunter2" in admin.get(releases_path(address), query=query, expect=200).text
    assert "hunter2" not in developer.get(releases_path(address), query=query, expect=200).text
    assert "hunter2" not in developer.get("/v1/configs/" + address, query={"change": number}, expect=200).text
    assert "hunter2" not in developer.get("/v1/changes", query={"application": app}, expect=200).text
    assert "hunter2" not in developer.get(change_path(number), expect=200).text


def test_closed_change_shows_what_it_proposed_against_its_base(admin, cli, make_user, address):
    admin.publish(address, b"a: 1\n")
    number = open_change(admin, address, "a: hunter2\n")["number"]
    cli("change", "close", number, "--yes")
    admin.publish(address, b"a: 2\n")
    assert "-a: 1\n+a: hunter2\n" in cli("change", "show", number).stdout
    developer = make_user("developer")
    assert "hunter2" in developer.get(change_path(number), expect=200).text
    make_user("viewer").get(change_path(number), expect=404)
    admin.publish(address, b"a: 3\n", secret="true")
    assert "hunter2" not in developer.get(change_path(number), expect=200).text
