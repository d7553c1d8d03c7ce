"""Drafts, history, diff, rollback."""

import hashlib

import pytest

from harness.client import config_path, draft_path, releases_path


def test_draft_is_hidden_from_clients_until_published(admin, address):
    admin.publish(address, b"a: 1\n")
    saved = admin.put(draft_path(address), b"a: 2\n", expect=200).json()
    assert saved["address"] == address and saved["md5"] == hashlib.md5(b"a: 2\n").hexdigest()
    assert admin.read(address).body == b"a: 1\n"
    got = admin.get(draft_path(address), expect=200)
    assert (got.body, got.headers["X-Config-Base-Release"], got.headers["X-Config-Format"]) == (b"a: 2\n", "1", "yaml")
    assert got.etag == f'"{saved["revision"]}"'
    published = admin.put(config_path(address), query={"from": "draft", "comment": "from the draft"}, expect=200).json()
    assert published["release"] == 2
    assert admin.read(address).body == b"a: 2\n"
    admin.get(draft_path(address), expect=404)  # it has become the release


def test_draft_can_exist_before_the_first_release(admin, address, app):
    admin.put(draft_path(address), b"a: 1\n", expect=200)
    admin.get(config_path(address), expect=404)
    assert admin.get(draft_path(address)).headers["X-Config-Base-Release"] == "0"
    assert admin.put(config_path(address), query={"from": "draft"}, expect=201).json()["release"] == 1


def test_head_of_a_draft(admin, address):
    admin.put(draft_path(address), b"a: 1\n", expect=200)
    head = admin.head(draft_path(address), expect=200)
    assert head.body == b"" and head.headers["Content-Length"] == "5"


def test_concurrent_edits_of_a_draft_do_not_overwrite_each_other(admin, address):
    first = admin.put(draft_path(address), b"a: 1\n", expect=200).json()
    admin.put(draft_path(address), b"a: 2\n", headers={"If-Match": f'"{first["revision"]}"'}, expect=200)
    rejected = admin.put(draft_path(address), b"a: 3\n", headers={"If-Match": f'"{first["revision"]}"'}, expect=412)
    assert rejected.error[0] == "conflict"
    assert admin.get(draft_path(address)).body == b"a: 2\n"


def test_publish_can_name_the_reviewed_draft(admin, address):
    reviewed = admin.put(draft_path(address), b"a: 1\n", expect=200).json()["revision"]
    newer = admin.put(draft_path(address), b"a: 2\n", expect=200).json()["revision"]
    admin.put(config_path(address), query={"from": "draft", "draft_revision": reviewed}, expect=412)
    admin.put(config_path(address), query={"from": "draft", "draft_revision": newer}, expect=201)
    assert admin.read(address).body == b"a: 2\n"
    admin.put(config_path(address), b"a: 3\n", query={"draft_revision": newer}, expect=400)
    admin.put(config_path(address), query={"from": "draft", "draft_revision": "newest"}, expect=400)


def test_discarded_draft_is_deleted(admin, address):
    admin.put(draft_path(address), b"a: 1\n", expect=200)
    assert admin.delete(draft_path(address), expect=200).json()["address"] == address
    admin.get(draft_path(address), expect=404)
    admin.delete(draft_path(address), expect=404)
    admin.put(config_path(address), query={"from": "draft"}, expect=404)


def test_invalid_draft_can_be_saved_but_not_published(admin, address):
    saved = admin.put(draft_path(address), b"a: 1\nb: [\n", expect=200).json()
    assert saved["valid"] is False
    assert saved["problem"]["line"] and saved["problem"]["column"] and saved["problem"]["reason"]
    rejected = admin.put(config_path(address), query={"from": "draft"}, expect=400)
    assert rejected.error == ("invalid_argument", saved["problem"]["message"])
    admin.get(config_path(address), expect=404)
    assert admin.put(draft_path(address), b"a: 1\n", expect=200).json()["valid"] is True
    admin.put(config_path(address), query={"from": "draft"}, expect=201)


def test_list_omits_the_content_of_drafts(admin, app):
    for name in ("a.yaml", "b.json", "c.txt"):
        admin.put(draft_path(f"dev/{app}/default/{name}"), b"{}", expect=200)
    items = admin.items("/v1/drafts", application=app)
    assert [i["address"] for i in items] == [f"dev/{app}/default/{n}" for n in ("a.yaml", "b.json", "c.txt")]
    assert [i["format"] for i in items] == ["yaml", "json", "text"]
    assert {(i["author"], i["size"], i["base_release"]) for i in items} == {("admin", 2, 0)}
    assert len(admin.items("/v1/drafts", application=app, prefix="b", limit=1)) == 1


# --- history ---


def test_history_shows_author_time_and_comment_latest_first(admin, address):
    for number in range(1, 4):
        admin.publish(address, f"a: {number}\n", comment=f"change {number}")
    admin.delete(config_path(address), query={"comment": "away"}, expect=200)
    history = admin.items(releases_path(address))
    assert [(r["release"], r["deleted"], r["comment"]) for r in history] == [
        (3, True, "away"),
        (3, False, "change 3"),
        (2, False, "change 2"),
        (1, False, "change 1"),
    ]
    assert [r["revision"] for r in history] == sorted((r["revision"] for r in history), reverse=True)
    released = history[1]
    assert released["author"] == "admin"
    assert released["md5"] == hashlib.md5(b"a: 3\n").hexdigest()
    assert released["sha256"] == hashlib.sha256(b"a: 3\n").hexdigest()
    assert released["size"] == 5 and released["time"].endswith("Z")


def test_history_is_paged(admin, address):
    for number in range(12):
        admin.publish(address, f"a: {number}\n")
    assert [r["release"] for r in admin.items(releases_path(address), limit=5)] == list(range(12, 0, -1))


def test_one_release_with_its_content(admin, address):
    admin.publish(address, "a: 中\n")
    admin.publish(address, "a: 2\n")
    release = admin.get(releases_path(address), query={"release": 1}, expect=200).json()
    assert (release["release"], release["content"]) == (1, "a: 中\n")
    admin.get(releases_path(address), query={"release": 3}, expect=404)


def test_history_of_an_unknown_config_returns_404(admin, address):
    admin.get(releases_path(address), expect=404)


# --- diff ---


@pytest.fixture
def changed(admin, address):
    admin.publish(address, "a: 1\nb: 2\nc: 3\n")
    admin.publish(address, "a: 1\nb: 9\nc: 3\nd: 4")
    admin.put(draft_path(address), "a: 1\n", expect=200)
    return address


def diff(admin, address, span, **kwargs):
    return admin.get(releases_path(address), query={"diff": span, **kwargs}, expect=200)


def test_unified_diff_works_with_patch(admin, changed):
    response = diff(admin, changed, "1..2")
    assert response.headers["Content-Type"].startswith("text/plain")
    lines = response.text.splitlines()
    assert lines[0].startswith("--- ") and lines[1].startswith("+++ ")
    assert lines[2:] == ["@@ -1,3 +1,4 @@", " a: 1", "-b: 2", "+b: 9", " c: 3", "+d: 4", "\\ No newline at end of file"]


def test_json_diff_numbers_the_lines(admin, changed):
    body = diff(admin, changed, "1..2", output="json").json()
    assert body["equal"] is False
    assert [(line["kind"], line["text"]) for line in body["lines"]] == [
        ("same", "a: 1"),
        ("removed", "b: 2"),
        ("added", "b: 9"),
        ("same", "c: 3"),
        ("added", "d: 4"),
    ]
    removed, added = body["lines"][1], body["lines"][2]
    assert removed["old_line"] == 2 and added["new_line"] == 2


@pytest.mark.parametrize(
    "span,before,after",
    [
        ("2..1", "b: 9", "b: 2"),
        ("draft..1", None, "b: 2"),
        ("published..draft", "b: 9", None),
        ("1..published", "b: 2", "b: 9"),
    ],
)
def test_compares_any_two_versions_and_drafts(admin, changed, span, before, after):
    lines = diff(admin, changed, span).text.splitlines()[2:]
    if before:
        assert f"-{before}" in lines
    if after:
        assert f"+{after}" in lines


def test_equal_content_has_an_empty_diff(admin, changed):
    assert diff(admin, changed, "2..published").text == ""
    assert diff(admin, changed, "2..published", output="json").json()["equal"] is True


@pytest.mark.parametrize("span,status", [("1..7", 404), ("1", 400), ("..", 400), ("a..b", 400), ("1..2..3", 400)])
def test_rejects_invalid_ranges(admin, changed, span, status):
    admin.get(releases_path(changed), query={"diff": span}, expect=status)


# --- rollback ---


def test_rollback_creates_a_new_release_with_the_old_content(admin, address):
    for number in range(1, 4):
        admin.publish(address, f"a: {number}\n")
    outcome = admin.post(releases_path(address), query={"rollback": 1, "comment": "3 was wrong"}, expect=200).json()
    assert outcome["release"] == 4
    assert outcome["sha256"] == hashlib.sha256(b"a: 1\n").hexdigest()
    assert admin.read(address).body == b"a: 1\n"
    latest = admin.items(releases_path(address))[0]
    assert (str(latest["rolled_back_from"]), latest["comment"]) == ("1", "3 was wrong")


def test_rollback_restores_a_deleted_config(admin, address):
    admin.publish(address, b"a: 1\n")
    admin.delete(config_path(address), expect=200)
    outcome = admin.post(releases_path(address), query={"rollback": 1}, expect=(200, 201)).json()
    assert outcome["release"] == 2
    assert admin.read(address).body == b"a: 1\n"


def test_rollback_supports_conditions(admin, address):
    first = admin.publish(address, b"a: 1\n")
    admin.publish(address, b"a: 2\n")
    admin.post(
        releases_path(address), query={"rollback": 1}, headers={"If-Match": f'"{first["revision"]}"'}, expect=412
    )
    assert admin.read(address).release_number == 2


def test_rollback_to_an_unknown_version_returns_404(admin, address):
    admin.publish(address, b"a: 1\n")
    admin.post(releases_path(address), query={"rollback": 2}, expect=404)
    admin.post(releases_path(address), query={"rollback": "x"}, expect=400)
    admin.post(releases_path(address), expect=400)
