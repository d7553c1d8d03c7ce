"""The command line in Chinese: by LANG, for people alone. The C library need not have the locale."""

import re
import subprocess

import pytest

from harness import ROOT
from harness.command import Command
from harness.node import BINARY


@pytest.fixture
def chinese(cli, node):
    """The same user's, in a Chinese environment."""
    return Command(cli.home, node, LANG="zh_CN.UTF-8")


def test_every_text_has_a_translation():
    result = subprocess.run([ROOT / "script/translations", BINARY], capture_output=True, text=True)
    assert result.returncode == 0, result.stdout + result.stderr


def test_help_is_in_chinese(chinese):
    usage = chinese("publish", "--help").stdout
    assert usage.startswith("用文件或草稿发布配置的新版本\n用法：config-center publish [选项] CONFIG\n")
    assert "\n参数：\n" in usage and "\n选项：\n" in usage and "\n示例：\n" in usage
    assert "\n  config-center publish dev/shop/application.yaml --from-draft\n" in usage
    examples = chinese("change", "open", "--help").stdout + chinese("completion", "--help").stdout
    assert "  当前 shell\n" in examples
    assert all(
        len(line.encode("gb18030")) <= 110 for line in usage.splitlines() if not line.startswith("  config-center")
    )


def test_messages_tables_and_errors_are_in_chinese(chinese, tmp_path):
    chinese("env", "add", "qa", "--description", "quality")
    assert chinese("env", "list").stdout.startswith("名称 ")
    content = tmp_path / "a.yaml"
    content.write_text("a: 1\n")
    published = chinese("publish", "qa/shop/default/a.yaml", "--file", content)
    assert published.stdout.startswith("已发布 qa/shop/default/a.yaml：版本 1，修订号 ")
    assert published.stderr.startswith("将新建")
    rejected = chinese("delete", "qa/shop/default/a.yaml", expect=2)
    question = "确定要删除 qa/shop/default/a.yaml 吗？"
    assert rejected.stderr == f"config-center delete: 需要确认，请加上 --yes 来回答：{question}\n"
    unknown = chinese("publsh", expect=2)
    assert "未知命令“publsh”；您是否想输入“publish”？" in unknown.stderr


def test_errors_of_the_server_are_in_chinese(chinese, address):
    def get_rejection(*args, content="a: 2\n"):
        return chinese("publish", *args, "--file", "-", input=content, expect=1).stderr

    chinese("publish", address, "--file", "-", input="a: 1\n")
    assert re.search(
        f"配置 {address} 在修订号 1 之后已被修改：admin 于 .* 发布了版本 1。", get_rejection(address, "--if-match", "1")
    )
    assert "第 2 行" in get_rejection(address, content="a: 1\na: 2\n")
    assert "用户“nobody”不存在" in chinese("user", "disable", "nobody", expect=1).stderr
    draft = chinese("draft", "save", address, "--file", "-", input="a: 1\na: 2\n")
    assert "第 2 行" in draft.stderr and "duplicate" not in draft.stderr


def test_violations_of_a_schema_are_in_chinese(chinese, admin, address):
    admin.publish(address, b"a: x\n")
    admin.publish(address, b"a: 1\nq: 1\n")
    admin.put(
        f"/v1/schemas/{address}", {"required": ["q"], "properties": {"a": {"type": "integer"}}}, expect=(200, 201)
    )
    for dry_run in ([], ["--dry-run"]):
        output = chinese("publish", address, "--file", "-", *dry_run, input="a: x\n", expect=1).stderr
        assert "缺少“q”" in output and "“a”必须是整数，实际为“x”" in output
    error = admin.post(f"/v1/releases/{address}", query={"rollback": 1}, expect=400).json()["error"]
    assert error["message"].startswith("release 1 of ")
    assert [context["reason"] for context in error["values"]["context"]] == ["version_of_config"]


def test_a_repeated_rejection_has_the_same_reason_and_values(admin, address):
    admin.publish(address, b"a: 1\n")
    headers = {"Idempotency-Key": "refused", "If-Match": '"1"'}
    first, again = (admin.put(f"/v1/configs/{address}", b"a: 2\n", headers=headers, expect=412) for _ in range(2))
    error = again.json()["error"]
    assert again.headers["X-Config-Repeated"] == "true" and error == first.json()["error"]
    assert (error["reason"], error["values"]["key"], error["values"]["expected"]) == ("config_changed", address, 1)
    assert error["values"]["change"]["reason"] == "change_published"


def test_words_of_the_api_are_translated_in_tables(chinese):
    chinese("publish", "dev/words/default/a.yaml", "--file", "-", input="a: 1\n")
    opened = chinese("change", "open", "dev/words/default/a.yaml", "--file", "-", "--title", "T", input="a: 2\n")
    assert re.match(r"已提交变更 \d+（dev/words）：1 个配置", opened.stdout)
    assert " 待发布 " in chinese("change", "list", "dev").stdout
    assert "拥有其范围内的全部权限" in chinese("user", "roles").stdout


def test_a_dry_run_does_not_speak_in_the_past_tense(cli, chinese, admin, app, address, tmp_path):
    admin.publish(address, b"a: 1\n")
    directory = tmp_path / "configs"
    directory.mkdir()
    (directory / "application.yaml").write_text("a: 2\n")
    for words, in_english, in_chinese in (
        (("app", "delete", app, "--with-configs"), "would end", "将终止"),
        (("apply", directory, "--to", f"dev/{app}/default", "--force"), "would change", "将修改"),
    ):
        assert in_english in cli(*words, "--dry-run").stdout
        output = chinese(*words, "--dry-run").stdout
        assert in_chinese in output and not re.search("已(终止|修改)", output)


def test_output_for_programs_is_the_same_in_every_language(cli, chinese):
    for arguments, status in (
        (["env", "list"], 0),
        (["user", "roles"], 0),
        (["env", "lst"], 2),
        (["get"], 2),
        (["delete", "dev/none/default/none.yaml", "--dry-run"], 1),
    ):
        for form in ("json", "yaml"):
            in_english = cli(*arguments, "-o", form, expect=status)
            in_chinese = chinese(*arguments, "-o", form, expect=status)
            assert (in_chinese.stdout, in_chinese.stderr) == (in_english.stdout, in_english.stderr)


@pytest.mark.parametrize(
    "variables",
    [
        {"LANG": "C"},
        {"LANG": "zh_CN.UTF-8", "LC_ALL": "C"},
        {"LANG": "de_DE.UTF-8"},
        {"LANG": "zh_CN.UTF-8", "LANGUAGE": "en"},
    ],
)
def test_other_languages_use_english(tmp_path, variables):
    assert Command(tmp_path / "home", **variables)("login", "--help").stdout.startswith("Log in to a server")


def test_logs_of_the_server_are_in_english(make_node):
    node = make_node(variables={"LANG": "zh_CN.UTF-8"})
    assert node.log().isascii()
