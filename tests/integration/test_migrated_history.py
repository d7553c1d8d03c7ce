"""What the server makes of the history and the source that a migration sends."""

import pytest

from harness.client import Client, config_path, releases_path
from harness.errors import has_reason
from harness.migrations import REMOVED, day, make_history, migrate


def column(client, address, name):
    return [item.get(name) for item in reversed(client.items(releases_path(address)))]


def read_content(client, address):
    return client.get(config_path(address), expect=200).text


def test_history_has_its_authors_times_and_comments_and_can_be_rolled_back_to(admin, cli, address):
    filler = "# " + "long enough to be stored as a difference " * 40 + "\n"
    assert migrate(admin, {address: make_history(*(f"{filler}a: {n}" for n in (1, 2, 3)))})["earlier_releases"] == 2
    assert column(admin, address, "author") == ["nacos/zhang"] * 3
    assert column(admin, address, "time") == [day(1), day(2), day(3)]
    assert column(admin, address, "comment") == ["change 1", "change 2", "change 3"]
    cli("rollback", address, "--yes")
    assert read_content(admin, address) == f"{filler}a: 2"


def test_rollback_to_a_time_uses_the_history_and_deletes_nothing_before_it(admin, cli, app, address):
    migrate(admin, {address: make_history("a: 1", "a: 2", "a: 3")})
    rejected = cli("rollback", f"dev/{app}", "--to", "2024-12-01T00:00:00Z", "--yes", expect=1)
    assert has_reason(rejected.stderr, "imported_history_begins_later")
    assert read_content(admin, address) == "a: 3"
    cli("rollback", f"dev/{app}", "--to", "2025-01-01T12:00:00Z", "--yes")
    assert read_content(admin, address) == "a: 1"


def test_repetition_adds_only_newer_releases_and_is_one_change_of_the_importing_user(admin, cli, app, address):
    first = migrate(admin, {address: make_history("a: 1", "a: 2")})["revision"]
    assert migrate(admin, {address: make_history("a: 1", "a: 2")})["revision"] == first
    second = migrate(admin, {address: make_history("a: 1", "a: 2", "a: 3", "a: 4")})["revision"]
    assert column(admin, address, "time") == [day(1), day(2), day(3), day(4)]
    changes = admin.items("/v1/changes", application=app)
    assert [(change["author"], len(change["edits"])) for change in changes] == [("admin", 1)] * 2
    cli("rollback", "--revision", str(second), "--yes")
    assert read_content(admin, address) == "a: 2"


@pytest.mark.parametrize("year", ["2025", "2200"], ids=["same clock", "clock ahead"])
def test_repetition_adds_newer_releases_that_end_in_the_same_content(admin, cli, address, year):
    def repeat(*contents):
        content, entry = make_history(*contents)
        for release in (entry["release"], *entry["earlier"]):
            release["time"] = year + release["time"][4:]
        return migrate(admin, {address: (content, entry)})["published"][0]["unchanged"]

    contents = ["a: 1", "a: 2"]
    assert [repeat(*contents), repeat(*contents)] == [False, True]
    for newer in (["a: 3", "a: 2"], ["a: 2"], ["a: 3", "a: 2"]):
        contents += newer
        assert [repeat(*contents), repeat(*contents)] == [False, True]
    assert [admin.read(address, release=number).text for number in column(admin, address, "release")] == contents
    cli("rollback", address, "--yes")
    assert read_content(admin, address) == "a: 3"


def test_an_open_application_does_not_show_its_imported_history(node, admin, make_user, app, address):
    migrate(admin, {address: make_history("dsn: old-password", "a: 2")})
    admin.put(f"/v1/applications/{app}", {"anonymous_read": {"dev": True}}, expect=200)
    for path, query in ((config_path(address), {"release": 1}), (releases_path(address), {"diff": "1..2"})):
        assert "old-password" in admin.get(path, query=query, expect=200).text
        for stranger in (Client(node), make_user("viewer", application="another")):
            assert read_content(stranger, address) == "a: 2"
            stranger.get(path, query=query, expect=404)


def test_no_import_names_a_local_user_as_author(admin, address):
    migrate(admin, {address: make_history("a: 1", "a: 2")}, source="admin", expect=400)
    migrate(admin, {address: make_history("a: 1", "a: 2", author="admin")})
    assert column(admin, address, "author") == ["nacos/admin"] * 2
    admin.put("/v1/users/nacos%2Fadmin", {"password": "a good password"}, expect=400)


def test_publisher_brings_the_comment_but_neither_authors_nor_times(admin, make_user, address):
    publisher = make_user("publisher")
    assert migrate(publisher, {address: make_history("a: 1", "a: 2")})["skipped_releases"] == 1
    [release] = admin.items(releases_path(address))
    assert (release["author"], release["comment"]) == (publisher.name, "change 2")
    assert release["time"] > day(31)


def test_time_in_the_future_becomes_that_of_the_import(admin, address):
    migrate(admin, {address: make_history("a: 1", release={"author": "li", "time": "2200-01-01T00:00:00Z"})})
    admin.publish(address, "a: 2")
    assert column(admin, address, "time") == sorted(column(admin, address, "time"))


def test_invalid_old_content_becomes_text_and_an_oversized_one_is_counted(admin, address):
    assert migrate(admin, {address: make_history("a: [", "#" * 2_000_000, "a: 1")})["skipped_releases"] == 1
    assert column(admin, address, "format") == ["text", "yaml"]


def test_one_import_has_a_limited_history(admin, address):
    earlier = [{"time": day(1), "content": "a: 1"}] * 5001
    assert "import_history_too_long" in str(
        migrate(admin, {address: make_history("a: 2", earlier=earlier)}, expect=400)
    )


def test_history_of_a_secret_config_is_encrypted(node, admin, cli, address):
    secret, plain = make_history("a: old-hunter2", "a: 2", secret=True), make_history("a: old-visible", "a: 2")
    migrate(admin, {address: secret, f"{address}.plain": plain})
    assert column(admin, address, "secret") == [True, True]
    stored = b"".join(file.read_bytes() for file in node.directory.rglob("*") if file.is_file())
    assert b"old-visible" in stored
    assert b"old-hunter2" not in stored
    cli("rollback", address, "--yes")
    assert read_content(admin, address) == "a: old-hunter2"


def test_history_does_not_pass_required_approvals(admin, app):
    admin.put(f"/v1/environments/{app}", {"approvals": 1}, expect=201)
    address = f"{app}/shop/default/a.yaml"
    migrate(admin, {address: make_history("a: 1", "a: 2")}, expect=(403, 412))
    admin.get(releases_path(address), expect=404)


def test_history_does_not_pass_required_steps_and_a_rollout_from_here_goes_on(admin, cli, app):
    cli("env", "add", app, "--steps", "10%,100%", "--every", "1h")
    moved, own = keys = [f"{app}/shop/default/{name}.yaml" for name in "ab"]
    migrate(admin, dict.fromkeys(keys, make_history("a: 1")))
    for address in keys:
        admin.get(config_path(address), headers={"X-Config-Instance": "one"}, expect=200)
    rollout = admin.publish(own, "a: 5", expect=202)["change"]
    result = migrate(admin, {moved: make_history("a: 1", "a: 2", "a: 3"), own: make_history("a: 1")}, expect=202)
    assert result["skipped_releases"] == 1
    assert admin.get(f"/v1/changes/{rollout}", expect=200).json()["state"] == "rolling_out"
    assert column(admin, moved, "release") == [1]


def test_second_namespace_does_not_replace_the_configs_of_the_first(admin, address):
    migrate(admin, {address: make_history("db: one")})
    migrate(admin, {address: make_history("db: one")}, source="nacos")  # an export of it
    second = {address: make_history("db: two"), f"{address}.new": make_history("a: 1")}
    assert "nacos:one" in str(migrate(admin, second, source="nacos:two", expect=412))
    result = migrate(admin, second, source="nacos:two", skip_conflicts="true")
    assert ([conflict["address"] for conflict in result["conflicts"]], result["other_sources"]) == (
        [address],
        ["nacos:one"],
    )
    assert (read_content(admin, address), read_content(admin, f"{address}.new")) == ("db: one", "a: 1")


def test_deletion_in_the_source_deletes_only_what_it_brought_and_is_unchanged(admin, app):
    brought, changed, foreign, own = keys = [f"dev/{app}/default/{name}.yaml" for name in "abcd"]
    migrate(admin, {brought: make_history("a: 1"), changed: make_history("a: 1")})
    migrate(admin, {foreign: make_history("a: 1")}, source="apollo")
    admin.publish(changed, "a: 2")
    admin.publish(own, "a: 1")
    listed = admin.items("/v1/migration/configs/dev", limit=2)
    assert [(item["address"], item["source"], item["changed_here"]) for item in listed if item["address"] in keys] == [
        (brought, "nacos:one", False),
        (changed, "nacos:one", True),
        (foreign, "apollo", False),
    ]
    result = migrate(admin, dict.fromkeys(keys, REMOVED))
    assert (result["deleted"], result["kept"]) == ([brought], [changed, foreign, own])
    migrate(admin, {brought: make_history("a: 1")})  # created again in the source
    assert read_content(admin, brought) == "a: 1"


def test_marks_are_stored_replaced_and_deleted(admin):
    for marks in ({"a/1": "x", "a/2": "x", "a/3": "x", "b/1": "x"}, {"a/1": "y", "a/2": ""}):
        admin.put("/v1/migration/marks", {"marks": [{"name": n, "value": v} for n, v in marks.items()]}, expect=204)
    found = admin.items("/v1/migration/marks", prefix="a/", limit=1)
    assert found == [{"name": "a/1", "value": "y"}, {"name": "a/3", "value": "x"}]
