"""What the server makes of the history and the source that a migration sends."""

from harness.client import Client, config, releases
from harness.errors import has_reason
from harness.migrations import REMOVED, day, history_of, migrate


def column(client, key, name):
    return [each.get(name) for each in reversed(client.items(releases(key)))]


def content_of(client, key):
    return client.get(config(key), expect=200).text


def test_history_has_its_authors_times_and_comments_and_can_be_rolled_back_to(admin, cli, key):
    filler = "# " + "long enough to be stored as a difference " * 40 + "\n"
    assert migrate(admin, {key: history_of(*(f"{filler}a: {n}" for n in (1, 2, 3)))})["earlier_releases"] == 2
    assert column(admin, key, "author") == ["nacos/zhang"] * 3
    assert column(admin, key, "time") == [day(1), day(2), day(3)]
    assert column(admin, key, "comment") == ["change 1", "change 2", "change 3"]
    cli("rollback", key, "--yes")
    assert content_of(admin, key) == f"{filler}a: 2"


def test_rollback_to_a_time_uses_the_history_and_deletes_nothing_before_it(admin, cli, app, key):
    migrate(admin, {key: history_of("a: 1", "a: 2", "a: 3")})
    refused = cli("rollback", f"dev/{app}", "--to", "2024-12-01T00:00:00Z", "--yes", expect=1)
    assert has_reason(refused.stderr, "imported_history_begins_later")
    assert content_of(admin, key) == "a: 3"
    cli("rollback", f"dev/{app}", "--to", "2025-01-01T12:00:00Z", "--yes")
    assert content_of(admin, key) == "a: 1"


def test_repetition_adds_only_newer_releases_and_is_one_change_of_the_importing_user(admin, cli, app, key):
    first = migrate(admin, {key: history_of("a: 1", "a: 2")})["revision"]
    assert migrate(admin, {key: history_of("a: 1", "a: 2")})["revision"] == first
    second = migrate(admin, {key: history_of("a: 1", "a: 2", "a: 3", "a: 4")})["revision"]
    assert column(admin, key, "time") == [day(1), day(2), day(3), day(4)]
    changes = admin.items("/v1/changes", application=app)
    assert [(each["author"], len(each["configs"])) for each in changes] == [("admin", 1)] * 2
    cli("rollback", "--revision", str(second), "--yes")
    assert content_of(admin, key) == "a: 2"


def test_an_open_application_does_not_show_its_imported_history(node, admin, make_user, app, key):
    migrate(admin, {key: history_of("dsn: old-password", "a: 2")})
    admin.put(f"/v1/applications/{app}", {"anonymous_read": {"dev": True}}, expect=200)
    for path, query in ((config(key), {"release": 1}), (releases(key), {"diff": "1..2"})):
        assert "old-password" in admin.get(path, query=query, expect=200).text
        for stranger in (Client(node), make_user("viewer", application="another")):
            assert content_of(stranger, key) == "a: 2"
            stranger.get(path, query=query, expect=404)


def test_no_import_names_a_local_user_as_author(admin, key):
    migrate(admin, {key: history_of("a: 1", "a: 2")}, source="admin", expect=400)
    migrate(admin, {key: history_of("a: 1", "a: 2", author="admin")})
    assert column(admin, key, "author") == ["nacos/admin"] * 2
    admin.put("/v1/users/nacos%2Fadmin", {"password": "a good password"}, expect=400)


def test_publisher_brings_the_comment_but_neither_authors_nor_times(admin, make_user, key):
    publisher = make_user("publisher")
    assert migrate(publisher, {key: history_of("a: 1", "a: 2")})["skipped_releases"] == 1
    [release] = admin.items(releases(key))
    assert (release["author"], release["comment"]) == (publisher.name, "change 2")
    assert release["time"] > day(31)


def test_time_in_the_future_becomes_that_of_the_import(admin, key):
    migrate(admin, {key: history_of("a: 1", release={"author": "li", "time": "2200-01-01T00:00:00Z"})})
    admin.publish(key, "a: 2")
    assert column(admin, key, "time") == sorted(column(admin, key, "time"))


def test_invalid_old_content_becomes_text_and_an_oversized_one_is_counted(admin, key):
    assert migrate(admin, {key: history_of("a: [", "#" * 2_000_000, "a: 1")})["skipped_releases"] == 1
    assert column(admin, key, "format") == ["text", "yaml"]


def test_one_import_has_a_limited_history(admin, key):
    earlier = [{"time": day(1), "content": "a: 1"}] * 5001
    assert "import_history_too_long" in str(migrate(admin, {key: history_of("a: 2", earlier=earlier)}, expect=400))


def test_history_of_a_secret_config_is_encrypted(node, admin, cli, key):
    secret, plain = history_of("a: old-hunter2", "a: 2", secret=True), history_of("a: old-visible", "a: 2")
    migrate(admin, {key: secret, f"{key}.plain": plain})
    assert column(admin, key, "secret") == [True, True]
    stored = b"".join(file.read_bytes() for file in node.folder.rglob("*") if file.is_file())
    assert b"old-visible" in stored
    assert b"old-hunter2" not in stored
    cli("rollback", key, "--yes")
    assert content_of(admin, key) == "a: old-hunter2"


def test_history_does_not_pass_required_approvals(admin, app):
    admin.put(f"/v1/environments/{app}", {"approvals": 1}, expect=201)
    key = f"{app}/shop/default/a.yaml"
    migrate(admin, {key: history_of("a: 1", "a: 2")}, expect=(403, 412))
    admin.get(releases(key), expect=404)


def test_history_does_not_pass_required_steps_and_a_rollout_from_here_goes_on(admin, cli, app):
    cli("env", "add", app, "--steps", "10%,100%", "--every", "1h")
    moved, own = keys = [f"{app}/shop/default/{name}.yaml" for name in "ab"]
    migrate(admin, dict.fromkeys(keys, history_of("a: 1")))
    for key in keys:
        admin.get(config(key), headers={"X-Config-Instance": "one"}, expect=200)
    admin.publish(own, "a: 5", expect=202)
    done = migrate(admin, {moved: history_of("a: 1", "a: 2", "a: 3"), own: history_of("a: 1")}, expect=202)
    assert (done["skipped_releases"], done["kept"]) == (1, [own])
    assert column(admin, moved, "release") == [1]


def test_second_namespace_does_not_replace_the_configs_of_the_first(admin, key):
    migrate(admin, {key: history_of("db: one")})
    migrate(admin, {key: history_of("db: one")}, source="nacos")  # an export of it
    second = {key: history_of("db: two"), f"{key}.new": history_of("a: 1")}
    assert "nacos:one" in str(migrate(admin, second, source="nacos:two", expect=412))
    done = migrate(admin, second, source="nacos:two", skip_conflicts="true")
    assert ([each["address"] for each in done["conflicts"]], done["other_sources"]) == ([key], ["nacos:one"])
    assert (content_of(admin, key), content_of(admin, f"{key}.new")) == ("db: one", "a: 1")


def test_deletion_in_the_source_deletes_only_what_it_brought_and_is_unchanged(admin, app):
    brought, changed, foreign, own = keys = [f"dev/{app}/default/{name}.yaml" for name in "abcd"]
    migrate(admin, {brought: history_of("a: 1"), changed: history_of("a: 1")})
    migrate(admin, {foreign: history_of("a: 1")}, source="apollo")
    admin.publish(changed, "a: 2")
    admin.publish(own, "a: 1")
    listed = admin.items("/v1/migration/configs/dev", limit=2)
    assert [(each["address"], each["source"], each["changed_here"]) for each in listed if each["address"] in keys] == [
        (brought, "nacos:one", False),
        (changed, "nacos:one", True),
        (foreign, "apollo", False),
    ]
    done = migrate(admin, dict.fromkeys(keys, REMOVED))
    assert (done["deleted"], done["kept"]) == ([brought], [changed, foreign, own])
    migrate(admin, {brought: history_of("a: 1")})  # created again in the source
    assert content_of(admin, brought) == "a: 1"


def test_marks_are_stored_replaced_and_deleted(admin):
    for marks in ({"a/1": "x", "a/2": "x", "a/3": "x", "b/1": "x"}, {"a/1": "y", "a/2": ""}):
        admin.put("/v1/migration/marks", {"marks": [{"name": n, "value": v} for n, v in marks.items()]}, expect=204)
    found = admin.items("/v1/migration/marks", prefix="a/", limit=1)
    assert found == [{"name": "a/1", "value": "y"}, {"name": "a/3", "value": "x"}]
