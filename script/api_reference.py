#!/usr/bin/env python3
"""Writes the tables of operations at the end of docs/reference/api.md and its translation, from src/contract/openapi.json.

The Chinese page keeps the summaries that it has. A new operation gets its English summary, which you translate in place.
script/openapi runs this script, and script/check_docs.py fails until both pages are current."""

import json
import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parent.parent
ENGLISH_PAGE, CHINESE_PAGE = ROOT / "docs/reference/api.md", ROOT / "docs/zh/reference/api.md"
MARKER = "<!-- script/api_reference.py writes the rest of this page. -->\n"
METHODS = ("get", "post", "put", "delete")  # HEAD only repeats GET.
CHINESE_TAGS = {
    "Configs": "配置",
    "Drafts": "草稿",
    "Changes": "变更",
    "Releases": "版本",
    "Watching": "监听",
    "Moving": "导入与导出",
    "Identity": "身份",
    "Scopes": "环境、应用和集群",
    "Audit": "审计",
    "Node": "节点",
    "Notifications": "通知",
}


def read_operations():
    """Returns {tag: {"GET /path": summary}}."""
    document = json.loads((ROOT / "src/contract/openapi.json").read_text())
    operations = {tag["name"]: {} for tag in document["tags"]}
    for path, item in sorted(document["paths"].items()):
        for method in METHODS:
            if operation := item.get(method):
                operations[operation["tags"][0]][f"{method.upper()} {path}"] = operation["summary"]
    return operations


def read_summaries(page):
    return dict(re.findall(r"^\| `(.+?)` \| (.*) \|$", page.read_text().partition(MARKER)[2], re.M))


def render(page):
    is_chinese = page == CHINESE_PAGE
    translations = read_summaries(page) if is_chinese else {}
    lines = []
    for tag, summaries in read_operations().items():
        lines += ["", f"### {CHINESE_TAGS[tag] if is_chinese else tag}", ""]
        lines += ["| 请求 | 用途 |" if is_chinese else "| request | purpose |", "| --- | --- |"]
        lines += [f"| `{request}` | {translations.get(request, summary)} |" for request, summary in summaries.items()]
    return page.read_text().partition(MARKER)[0] + MARKER + "\n".join(lines) + "\n"


def find_problems():
    for page in (ENGLISH_PAGE, CHINESE_PAGE):
        if page.read_text() != render(page):
            yield f"{page.relative_to(ROOT)}: its operations are not those of openapi.json; run script/api_reference.py"
    for request, summary in read_summaries(CHINESE_PAGE).items():
        if not re.search(r"[\u3400-\u9fff]", summary):
            yield f"{CHINESE_PAGE.relative_to(ROOT)}: translate the summary of {request}"


if __name__ == "__main__":
    for page in (ENGLISH_PAGE, CHINESE_PAGE):
        page.write_text(render(page))
    for problem in find_problems():
        print(problem)
