"""The restore drill for `deploy`, with default settings and the commands of docs/operators/deploy.md."""

from harness.deployment.installation import Installation
from harness.errors import format_message, has_reason
from harness.node import wait_until
from harness.restore_drill import RestoreDrill

HOSTS = ["app1", "app2", "app3", "db1"]
COMPONENTS = """  app: {hosts: [app1, app2, app3]}
  database: {primary: db1}
"""
NODE_BACKUP = "runuser -u config-center -- /opt/config-center/current/bin/config-center backup create --config /etc/config-center/config.yaml"
ONLY_IN_ARCHIVE = "only the archive has this"


def test_restore_in_place_and_after_destroy(testbed, packages, tmp_path):
    def sql(statement):
        return testbed.run("db1", f'cd /; runuser -u postgres -- psql -XAtq config_center -c "{statement}"').strip()

    def archived_comments():
        return sql("SELECT comment FROM config_center.release")

    shop = Installation(testbed, tmp_path, COMPONENTS)
    shop("deploy", "apply", "--package", packages.good)
    server = {"CONFIG_CENTER_SERVER": f"https://{testbed.address('app1')}:8848", "CONFIG_CENTER_CA_FILE": shop.ca_file}
    drill = RestoreDrill(tmp_path, server, (tmp_path / "secrets/admin").read_text().strip())
    drill.fill()
    # It stands for history that the nodes have pruned: they cannot write it again.
    mark = f"UPDATE config_center.release SET comment = '{ONLY_IN_ARCHIVE}' WHERE key LIKE '%/tokens.%' RETURNING id"
    wait_until(lambda: sql(mark), "the release is archived")
    first = shop.json("deploy", "backup", tmp_path)["file"]

    drill.change_access()
    assert format_message("archive_is_kept") in shop("deploy", "restore", first, "--yes")
    drill.check_present_is_kept()

    drill.remember()
    downloaded = shop.json("deploy", "backup", tmp_path)["file"]
    testbed.run("app2", f"cd /; {NODE_BACKUP}")  # to the place of the nightly backups
    for backup in ("latest", downloaded):
        shop("deploy", "destroy", "--name", "shop")
        if backup == "latest":
            assert has_reason(shop("deploy", "apply", expect=1), "empty_nodes_beside_backups", host="app2")
        shop("deploy", "restore", backup, "--yes")
        drill.check_nothing_is_missing()
        assert ONLY_IN_ARCHIVE in archived_comments()
        assert shop.pending_steps() == []

    shop("deploy", "destroy", "--name", "shop")
    shop("deploy", "restore", first, "--yes")
    drill.check_present_is_kept()
