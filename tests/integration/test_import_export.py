"""Import and export of an application or an environment as a zip."""

import pytest

from harness.client import config_path
from harness.zip_files import make_zip, read_zip

BOM = b"\xef\xbb\xbf"

FILES = {
    "default/application.yaml": b"a: 1\n",
    "default/conf.d/中文.properties": "键=值\n".encode(),
    "beijing/application.yaml": BOM + b"a: 2\r\n",
    "default/empty.txt": b"",
}


def test_imports_an_application_in_one_commit_and_exports_the_same(admin, app):
    outcome = admin.post(f"/v1/import/dev/{app}", make_zip(FILES), query={"comment": "moved"}, expect=200).json()
    assert {p["address"] for p in outcome["published"]} == {f"dev/{app}/{name}" for name in FILES}
    assert {p["revision"] for p in outcome["published"]} == {outcome["revision"]}
    for name, content in FILES.items():
        assert admin.read(f"dev/{app}/{name}").body == content
    exported = admin.get(f"/v1/export/dev/{app}", expect=200)
    assert exported.headers["Content-Type"] == "application/zip"
    assert read_zip(exported.body) == FILES


def test_exports_an_environment_and_imports_it_into_another(admin, app):
    admin.put(f"/v1/environments/from-{app}", {"description": "source"}, expect=201)
    admin.put(f"/v1/environments/to-{app}", {}, expect=201)
    files = {f"{app}-{number}/{name}": content for number in (1, 2) for name, content in FILES.items()}
    admin.post(f"/v1/import/from-{app}", make_zip(files), expect=200)
    exported = admin.get(f"/v1/export/from-{app}", expect=200).body
    assert read_zip(exported) == files
    admin.post(f"/v1/import/to-{app}", exported, expect=200)
    assert read_zip(admin.get(f"/v1/export/to-{app}", expect=200).body) == files


def test_import_skips_unchanged_configs(admin, app):
    first = admin.post(f"/v1/import/dev/{app}", make_zip(FILES), expect=200).json()
    changed = {**FILES, "default/application.yaml": b"a: 9\n"}
    second = admin.post(f"/v1/import/dev/{app}", make_zip(changed), expect=200).json()
    by_key = {p["address"]: p for p in second["published"]}
    assert by_key[f"dev/{app}/default/application.yaml"]["release"] == 2
    unchanged = [p for p in second["published"] if p.get("unchanged")]
    assert len(unchanged) == len(FILES) - 1
    assert admin.read(f"dev/{app}/beijing/application.yaml").revision == first["revision"]


def test_dry_run_reports_the_result_without_changes(admin, app):
    outcome = admin.post(f"/v1/import/dev/{app}", make_zip(FILES), query={"dry_run": "true"}, expect=200).json()
    assert len(outcome["published"]) == len(FILES)
    admin.get(config_path(f"dev/{app}/default/application.yaml"), expect=404)
    assert admin.items("/v1/configs", application=app) == []


def test_imports_nothing_if_one_file_is_invalid(admin, app):
    response = admin.post(f"/v1/import/dev/{app}", make_zip({**FILES, "default/bad.json": b"{"}), expect=400)
    assert "bad.json" in response.error[1]
    assert admin.items("/v1/configs", application=app) == []


@pytest.mark.parametrize(
    "name", ["../evil.txt", "default/../../evil.txt", "/etc/passwd", "default/a//b", "top-level.txt", "default/a\x01b"]
)
def test_import_rejects_invalid_names(admin, app, name):
    admin.post(f"/v1/import/dev/{app}", make_zip({"default/fine.txt": b"x", name: b"x"}), expect=400)
    assert admin.items("/v1/configs", application=app) == []


@pytest.mark.parametrize(
    "body",
    [b"", b"no zip at all", b"PK\x03\x04" + b"\0" * 100, make_zip(FILES)[:-30]],
    ids=["empty", "text", "zeros", "cut off"],
)
def test_import_rejects_files_that_are_not_zips(admin, app, body):
    assert admin.post(f"/v1/import/dev/{app}", body, expect=400).error[0] == "invalid_argument"


def test_import_rejects_a_zip_bomb(node, admin, app):
    before = node.resident_bytes()
    bomb = make_zip({f"default/{number}.txt": b"\0" * (8 << 20) for number in range(100)})
    response = admin.post(f"/v1/import/dev/{app}", bomb)
    assert response.status in (400, 413)
    assert node.resident_bytes() - before < 200 << 20


def test_export_of_an_unknown_place_returns_404(admin):
    admin.get("/v1/export/nowhere", expect=404)


def test_a_retry_may_pack_the_same_files_again(admin, app):
    def send(files, expect):
        return admin.post(f"/v1/import/dev/{app}", make_zip(files), headers={"Idempotency-Key": app}, expect=expect)

    send({"default/a.txt": b"1", "default/b.txt": b"2"}, 200)
    assert send({"default/b.txt": b"2", "default/a.txt": b"1"}, 200).headers["X-Config-Repeated"] == "true"
    send({"default/a.txt": b"2", "default/b.txt": b"1"}, 422)


def make_large_import(app, applications=110):
    return {f"{app}-{n:03}/default/{part}.txt": b"1" for n in range(applications) for part in range(10)}


def test_a_large_import_takes_several_revisions_of_whole_applications(admin, app):
    def send():
        return admin.post(f"/v1/import/{app}", make_zip(files), headers={"Idempotency-Key": app}, expect=200).json()

    admin.put(f"/v1/environments/{app}", {}, expect=201)
    files = make_large_import(app) | {"application/default/common.txt": b"1"}
    outcome = send()
    revisions = {(each["address"].split("/")[1], each["revision"]) for each in outcome["published"]}
    assert len(revisions) == 111 and len({revision for _, revision in revisions}) > 1
    assert dict(revisions)["application"] == min(dict(revisions).values())
    assert outcome["revision"] == max(dict(revisions).values())
    assert read_zip(admin.get(f"/v1/export/{app}", expect=200).body) == files

    edited = f"{app}/{app}-000/default/0.txt"
    admin.publish(edited, "later")
    assert len(send()["published"]) >= len(files) - 1
    assert admin.read(edited).body == b"later"

    files |= {f"{app}-000/default/1.txt": b"2", f"{app}-109/default/1.txt": b"2"}
    small = admin.post(f"/v1/import/{app}", make_zip(files), expect=200).json()
    assert {each["revision"] for each in small["published"] if not each.get("unchanged")} == {small["revision"]}


def test_a_refused_application_holds_back_no_other_of_a_large_import(admin, app):
    admin.put(f"/v1/environments/{app}", {"declared_applications_only": True}, expect=201)
    for number in range(110):
        if number != 57:
            admin.put(f"/v1/applications/{app}-{number:03}", {}, expect=201)
    files = make_large_import(app)
    outcome = admin.post(f"/v1/import/{app}", make_zip(files), expect=200).json()
    assert [each["address"] for each in outcome["refused_applications"]] == [f"{app}/{app}-057"]
    expected = {name: content for name, content in files.items() if not name.startswith(f"{app}-057/")}
    assert sorted(each["address"] for each in outcome["published"]) == [f"{app}/{name}" for name in sorted(expected)]
    assert read_zip(admin.get(f"/v1/export/{app}", expect=200).body) == expected


def test_apply_says_how_to_undo_an_import_of_several_revisions(admin, cli, app, tmp_path):
    def apply(files):
        (tmp_path / "files.zip").write_bytes(make_zip(files))
        return cli("apply", tmp_path / "files.zip", "--to", app, "--yes").stderr

    admin.put(f"/v1/environments/{app}", {}, expect=201)
    assert "several revisions" not in apply(make_large_import(app, applications=5))
    assert f"config-center rollback {app} --to TIME" in apply(make_large_import(app))
