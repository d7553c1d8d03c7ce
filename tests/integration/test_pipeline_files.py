"""A pipeline's invalid files, and previews that go by access files: docs/users/pipelines.md."""

import pytest

from harness.client import log_in
from harness.command import Command
from harness.errors import has_reason
from harness.git_repository import Repository

pytestmark = pytest.mark.ci


class Pipeline:
    """A repository whose first commit is published in prod."""

    def __init__(self, node, directory):
        self.node, self.directory, self.admin = node, directory, log_in(node)
        self.repository = Repository(directory / "git")
        self.repository.git("remote", "add", "origin", "https://git.example/acme/configs.git")
        self.job, self.reader = self.with_key(role="publisher"), self.with_key(role="viewer", secrets=False)
        names = ["cart/a.yaml", "cart/b.yaml", "cart/c.yaml", "billing/a.yaml", "billing/b.yaml"]
        self.repository.commit("First", {f"prod/{name}": f"{name[-6]}: 5\n" for name in names})
        self.apply("--yes")

    def with_key(self, **members):
        key = self.admin.post("/v1/keys", {"environment": "prod", **members}, expect=201).json()["key"]
        return Command(self.directory / "home", self.node, CONFIG_CENTER_TOKEN=key, CI="true")

    def apply(self, *options, expect=0, command=None):
        result = (command or self.job)(
            "apply", "prod", "--prune", *options, expect=expect, cwd=self.repository.directory
        )
        return result.stdout + result.stderr

    def preview(self, *options, expect=0):
        return self.apply("--markdown", *options, expect=expect, command=self.reader)

    def published(self, application):
        configs = self.admin.items("/v1/configs", environment="prod", application=application)
        return "".join(self.admin.read(config["address"]).text for config in configs)


@pytest.fixture
def pipeline(make_node, tmp_path):
    return Pipeline(make_node(), tmp_path)


def test_an_invalid_file_leaves_only_its_application_as_it_is(pipeline):
    cart = pipeline.repository.directory / "prod/cart"
    pipeline.repository.commit("Edit and delete", {"prod/cart/b.yaml": "b: 6\n", "prod/cart/c.yaml": None})
    cases = [
        ("default/a.yaml", b"a: [\n"),
        ("default/a.yaml", b""),
        ("default/a.yaml", b"a: \xe9\n"),
        ("a.yaml", b"a: 1"),
    ]
    for number, (name, content) in enumerate(cases):
        (cart / "default/a.yaml").unlink(missing_ok=True)
        (cart / name).write_bytes(content)
        pipeline.repository.commit("Both", {"prod/billing/a.yaml": f"a: {number}\n", "prod/billing/b.yaml": None})
        preview = pipeline.preview(expect=1)
        assert f"cart/{name}" in preview and "#### `billing`" in preview
        assert f"cart/{name}" in pipeline.apply("--yes", expect=1)
        assert (pipeline.published("cart"), pipeline.published("billing")) == ("a: 5\nb: 5\nc: 5\n", f"a: {number}\n")
        pipeline.apply("--diff", expect=1)
        pipeline.repository.commit("Again", {"prod/billing/b.yaml": "b: 5\n"})


def test_a_file_in_no_application_fails_the_whole_run(pipeline):
    files = {"prod/cart/a.yaml": None, "prod/a.yaml": "a: 5\n", "prod/billing/a.yaml": "a: 6\n"}
    pipeline.repository.commit("Move", files)
    assert has_reason(pipeline.apply("--yes", expect=1), "import_files_invalid")
    assert (pipeline.published("cart"), pipeline.published("billing")) == ("a: 5\nb: 5\nc: 5\n", "a: 5\nb: 5\n")


def test_an_invalid_file_in_the_earlier_directory_holds_back_its_application(pipeline):
    files = {"staging/cart/a.yaml": "a: [\n", "prod/cart/a.yaml": "a: 6\n", "prod/billing/a.yaml": "a: 6\n"}
    pipeline.repository.commit("Both", files)
    pipeline.job.variables["CONFIG_CENTER_AFTER_TOKEN"] = pipeline.with_key(
        environment="staging", role="viewer"
    ).variables["CONFIG_CENTER_TOKEN"]
    pipeline.apply("--yes", "--after", "staging", expect=1)
    assert (pipeline.published("cart"), pipeline.published("billing")) == ("a: 5\nb: 5\nc: 5\n", "a: 6\nb: 5\n")


@pytest.mark.parametrize("approvals", [0, 1])
def test_a_preview_goes_by_the_access_files(pipeline, approvals):
    def declare(maximum):
        schema = f'{{pattern: "*/cart/*/a.yaml", schema: {{properties: {{a: {{maximum: {maximum}}}}}}}}}'
        return {"access/teams/sales.yaml": f"applications: [{{name: cart}}, {{name: orders}}]\nschemas: [{schema}]\n"}

    admin = Command(pipeline.directory / "admin", pipeline.node, CONFIG_CENTER_TOKEN=pipeline.admin.token)
    admin("schema", "set", "*/cart/*/a.yaml", "--file", "-", input='{"properties": {"a": {"maximum": 10}}}')
    pipeline.admin.put(
        "/v1/environments/prod", {"approvals": approvals, "declared_applications_only": True}, expect=200
    )

    pipeline.repository.commit("Stricter", declare(6) | {"prod/cart/a.yaml": "a: 7\n"})
    pipeline.preview()
    assert "at most 6" in pipeline.preview("--access", "access", expect=1)

    pipeline.repository.commit("Looser", declare(50) | {"prod/cart/a.yaml": "a: 20\n", "prod/orders/a.yaml": "a: 1\n"})
    refused = pipeline.preview(expect=1)
    assert "at most 10" in refused and has_reason(refused, "application_not_declared")
    preview = pipeline.preview("--access", "access")
    assert "`a`: `5` → `20`" in preview and "#### `orders`" in preview and "Refused" not in preview
    pipeline.apply("--dry-run", "--access", "access", command=pipeline.reader)
    pipeline.apply("--yes", "--access", "access", expect=2)
    assert (pipeline.published("cart"), pipeline.published("orders")) == ("a: 5\nb: 5\nc: 5\n", "")

    pipeline.repository.commit("Typo", {"prod/ordrs/a.yaml": "a: 1\n"})
    assert has_reason(pipeline.preview("--access", "access", expect=1), "application_not_declared")
    pipeline.repository.commit("Invalid", {"access/teams/sales.yaml": "aplications: []\n"})
    preview = pipeline.preview("--access", "access", expect=1)
    assert "cannot be applied" in preview and "sales.yaml" in preview
