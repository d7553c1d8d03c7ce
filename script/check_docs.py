#!/usr/bin/env python3
"""Checks the documentation: every name in the pages for developers exists, every directory of src/ has a README, the table of
layers is that of cmake/Layers.cmake, every relative link leads to a file and to a heading in it, docs/zh/X has the
code and as many headings, items and rows as docs/X, Chinese sentences have full-width punctuation, the navigation
of the site (docs/site) has every page, the API's page has every operation, and no page, message or help has a
retired word."""

import collections
import functools
import os
import pathlib
import re
import sys
import tomllib
import urllib.parse

import api_reference
from check_layers import read_layers

ROOT = pathlib.Path(__file__).resolve().parent.parent
SRC = ROOT / "src"
DOCS, CHINESE_DOCS = ROOT / "docs", ROOT / "docs/zh"
PRODUCT_DIRS = ("src", "proto", "sql", "cmake")
# The pages for developers, and the directories whose code has the names that they use.
DEVELOPER_PAGES = {
    ROOT / "docs/ARCHITECTURE.md": PRODUCT_DIRS,
    ROOT / "docs/developers/development.md": (*PRODUCT_DIRS, "script", "tests", "console/src", "po"),
    **dict.fromkeys(sorted(SRC.rglob("README.md")), PRODUCT_DIRS),
}
CODE_SUFFIXES = (".h", ".cc", ".rs", ".proto", ".sql", ".cmake", ".py", ".sh", ".ts", ".tsx", ".po", ".toml")
FILE_NAME = re.compile(rf"[\w.*/-]*({'|'.join(map(re.escape, CODE_SUFFIXES))}|\.md|\.json|\.toml|\.txt)")
STRING_OR_COMMENT = re.compile(r'("(?:[^"\\\n]|\\.)*")|//.*')
# Retired words, and what replaces them: the glossary in docs/ARCHITECTURE.md.
RETIRED_TERMS = {
    r"[Cc]onfig keys?\b|配置键": "config, or its address",
    r"\bCONFIG_CENTER_KEY\b": "CONFIG_CENTER_TOKEN, or CONFIG_CENTER_CONFIG",
    r"\b([Uu]n)?[Ss]eal(s|ed|ing)?\b": "encrypt, decrypt, encrypted",
    r"(published|based on|back to) versions?\b|versions? of (a|the) config\b|version \S+,? +revision": "release",
    r"\bapplication application\b(?!\.)": "the shared application",
    r"[Cc]hange requests?\b": "change, or review",
    r"\bgray (start|change|promote|abandon|list)\b|\bchange withdraw\b|--then-promote|--gray\b": "the change commands",
    r"\brollout-\d+": "the number of the change",
    r"\b[Aa]bandon(s|ed|ing)?\b": "stop",
    # Each thing has one Chinese name; most are in docs/zh/users/concepts.md. 公共命名空间 is Apollo's own term.
    r"公共配置": "共享配置",
    r"公共应用": "共享应用",
    r"修订(?!号)": "修订号",
    r"变更(请求|申请)": "变更",
    r"放弃灰度": "停止",
    r"审阅|审核": "评审",
    r"冻结(期|时段|时间)": "封网时间",
    r"紧急变更": "紧急发布",
    r"灰度版本": "灰度发布",
    r"晋级": "同步",
    r"守卫|推进条件检查": "外部检查",
    r"特性开关": "功能开关",
    r"观察者": "观察节点",
    r"领导者": "leader",
    r"退出码": "退出状态",
    r"你(?!好)": "您",
}


@functools.cache
def list_files(root):
    found = []
    for directory, directories, files in os.walk(root):
        directories[:] = [name for name in directories if name not in ("build", "node_modules", "__pycache__", ".git")]
        found += [pathlib.Path(directory, name) for name in files]
    return found


@functools.cache
def read_code(file):
    """Without the comments of C++, which may still have an old name."""
    text = file.read_text(errors="replace")
    return STRING_OR_COMMENT.sub(r"\1", text) if file.suffix in (".h", ".cc") else text


@functools.cache
def read_sources(roots):
    files = [file for root in roots for file in list_files(ROOT / root) if file.suffix in ("", *CODE_SUFFIXES)]
    return [read_code(file) for file in files if not {"data", "corpus", "seeds"} & {*file.relative_to(ROOT).parts}]


def has_word(code, word):
    return word in code and re.search(rf"(?<!\w){re.escape(word)}(?!\w)", code)


def has_name(code, name):
    """`Scope::name` is written so, or is declared in that namespace, or is in the body of that class."""
    scope, _, last = name.rpartition("::")
    if not has_word(code, last):
        return False
    if has_word(code, name):
        return True
    if re.search(rf"^namespace (\w+::)*{scope} {{", code, re.M):
        return bool(re.search(rf"^[\w\[][^(=\n]* {last}( final)?(\(|;| ?{{| [=:] )", code, re.M))
    bodies = re.findall(rf"^(?:class|struct|enum class) {scope}\b[^;{{]*{{$(.*?)^}};", code, re.M | re.S)
    return any(has_word(body, last) for body in bodies)


def find_files(name, page):
    """A path starts at the page, at src/ or at the root. A README names files in or below its directory by their names alone."""
    found = [file for start in (page.parent, SRC, ROOT) for file in start.glob(name.rstrip("/"))]
    if found or "/" in name:
        return found
    return [file for file in list_files(page.parent if page.is_relative_to(SRC) else ROOT) if file.match(name)]


def exists(name, page):
    """A path, a file, a test of CTest, a setting, or a name in the code."""
    if re.fullmatch(r"\w+/\w+", name) and (ROOT / "tests" / f"{name.replace('/', '/test_')}.py").exists():
        return True
    first = name.split("/")[0]
    if FILE_NAME.fullmatch(name) or ("/" in name and any((root / first).is_dir() for root in (page.parent, SRC, ROOT))):
        return find_files(name, page)
    settings = read_code(SRC / "server/node/settings/settings_table.cc")
    if re.fullmatch(r"\w+(\.\w+)+", name) and f'"{name.split(".")[0]}.' in settings:
        return re.search(rf'\(\s*"{re.escape(name)}"', settings)
    if any((start / name).exists() or (start / f"{name}.h").exists() for start in (page.parent, SRC, ROOT)):
        return True
    return any(has_name(code, name) for code in read_sources(DEVELOPER_PAGES[page]))


def find_stale_names(page):
    """Checks `name`, `name(…)`, `file: name`, and the paths and `Scope::name` in longer code."""
    for quoted in re.findall(r"`([^`\n]+)`", strip_code_blocks(page.read_text())):
        if in_file := re.fullmatch(r"(\S+\.\w+): ([\w:]+)", quoted):
            if not any(has_name(read_code(file), in_file[2]) for file in find_files(in_file[1], page)):
                yield f"there is no {in_file[2]} in {in_file[1]}"
            continue
        full_match = re.fullmatch(r"(?!/|-)([\w.*/:-]+)(<>)?(\(.*\))?", quoted)
        parts = re.findall(r"\w+(?:::\w+)+|(?<![\w/])(?:src|script|tests|docs)/[\w./-]+", quoted)
        for name in dict.fromkeys([full_match[1], *parts] if full_match else parts):
            if not name.startswith("build/") and not exists(name, page):
                yield f"there is no {name}"


def find_missing_readmes():
    directories = {directory for file in list_files(SRC) for directory in file.parents if directory.is_relative_to(SRC)}
    return sorted(directory.relative_to(ROOT) for directory in directories if not (directory / "README.md").exists())


def check_layer_table(page):
    """Its table has a row for each directory of src/, from the top: its libraries, and the directories that they may use."""
    allowed, _ = read_layers()
    groups = list(dict.fromkeys(library.split("/")[0] for library in allowed))
    expected = []
    for group in reversed(groups):
        libraries = [library for library in allowed if library.split("/")[0] == group]
        used = {other.split("/")[0] for library in libraries for other in allowed[library]} - {group, "base", "model"}
        inside = [library.split("/")[1] for library in libraries if "/" in library]
        expected.append((group, ", ".join(inside), ", ".join(sorted(used, key=groups.index))))
    section = page.read_text().partition("\n## Layers\n")[2].partition("\n## ")[0]
    rows = re.findall(r"^\| `(\w+)` \| ?(.*?) \|.*\| ?(.*?) \|$", section, re.M)
    if rows != expected:
        mismatches = [" | ".join(row) for row in expected if row not in rows] or [", ".join(reversed(groups))]
        yield f"the table of layers is not that of cmake/Layers.cmake, which has: {'; '.join(mismatches)}"


def strip_code_blocks(text):
    return re.sub(r"^```.*?^```$", "", text, flags=re.S | re.M)


@functools.cache
def page_anchors(page):
    """As Git hosts name the headings of a page; the site does the same."""
    headings = re.findall(r"^#+ (.+)$", strip_code_blocks(page.read_text()), re.M)
    headings = [re.sub(r"\]\([^)]*\)", "", heading) for heading in headings]
    return {re.sub(r"[^\w\- ]", "", heading.lower()).strip().replace(" ", "-") for heading in headings}


def find_broken_links(page):
    for target in re.findall(r"\]\(([^)\s]+)\)", strip_code_blocks(page.read_text())):
        if "://" in target:
            continue
        path, _, anchor = urllib.parse.unquote(target).partition("#")
        file = page.parent / path if path else page
        if not file.exists():
            yield f"there is no {path}"
        elif anchor and file.suffix == ".md" and anchor not in page_anchors(file.resolve()):
            yield f"{path or 'it'} has no heading #{anchor}"


def find_half_width_punctuation(page):
    transcript = r"(?m:^    \$ .*\n(    .*\n)*)"  # a command and its output, as the program prints it
    text = re.sub(transcript + r"|`[^`\n]+`|(?<=\])\([^)\s]+\)|!(?=\[)", "", strip_code_blocks(page.read_text()))
    for found in re.finditer(r"[\u3400-\u9fff][\]*]*[,;:!?()]|[,;:!?()][\[*]*[\u3400-\u9fff]", text):
        excerpt = text[max(0, found.start() - 10) : found.end() + 10].replace("\n", " ")
        yield f"half-width punctuation in a Chinese sentence: …{excerpt}…"


def find_unlisted_pages():
    navigation = tomllib.loads((ROOT / "docs/site/navigation.toml").read_text())
    listed_pages = {page for section in navigation["section"] for page in section["pages"]}
    for page in DOCS.rglob("*.md"):
        path = page.relative_to(ROOT)
        if (
            not page.is_relative_to(CHINESE_DOCS)
            and page.name != "README.md"
            and not {str(path), str(path.parent)} & listed_pages
        ):
            yield f"{path} is in no section of the site"


def check_translation(page, translation):
    """The same examples, the same code in the text, as many headings, items and rows."""
    texts = [path.read_text() for path in (page, translation)]
    blocks = [re.findall(r"^```.*?^```$", text, re.S | re.M) for text in texts]
    if blocks[0] != blocks[1]:
        yield f"its examples are not those of {page.name}"
    prose = [strip_code_blocks(text) for text in texts]
    spans = [collections.Counter(re.findall(r"`[^`\n]+`", text)) for text in prose]
    for span in spans[0] - spans[1]:
        yield f"{page.name} says {span}, and it does not, or not as often"
    for span in spans[1] - spans[0]:
        yield f"it says {span}, and {page.name} does not, or not as often"
    for detail, pattern in (("headings", r"^#+ "), ("items", r"^\* "), ("rows", r"^\|")):
        counts = [len(re.findall(pattern, text, re.M)) for text in prose]
        if counts[0] != counts[1]:
            yield f"it has {counts[1]} {detail}, {page.name} has {counts[0]}"


def user_facing_texts():
    """Each file with its text: pages, errors, the console's texts, and the catalog, which has all help of the command line."""
    directories = [
        root / name for root in (DOCS, CHINESE_DOCS) for name in ("users", "operators", "reference", "runbooks")
    ]
    readmes = [*ROOT.glob("README*.md"), *ROOT.glob("clients/*/README*.md")]
    pages = [*readmes, *(page for directory in directories for page in directory.glob("*.md"))]
    for file in [
        *pages,
        *SRC.rglob("errors.toml"),
        *ROOT.glob("console/src/**/*[mM]essages.ts"),
        *ROOT.glob("po/*.po"),
    ]:
        yield file, file.read_text().replace('"\n"', "")  # the catalog wraps long texts
    # Small components and notifications have their texts among the code. Only the Chinese ones can be told from it.
    for file in [*ROOT.glob("console/src/**/*.ts*"), *SRC.glob("server/notifications/*.cc")]:
        if not file.match("*[mM]essages.ts"):
            yield file, " ".join(re.findall(r"[\u3400-\u9fff]+", file.read_text()))


def find_retired_terms(text):
    for pattern, replacement in RETIRED_TERMS.items():
        for found in re.finditer(pattern, text):
            yield f'it says "{found[0]}"; write: {replacement}'


def main():
    pages = [page for page in ROOT.rglob("*.md") if not {"build", "node_modules"} & {*page.relative_to(ROOT).parts}]
    problems = [f"{page.relative_to(ROOT)}: {detail}" for page in DEVELOPER_PAGES for detail in find_stale_names(page)]
    problems += [f"{directory}: it has no README.md" for directory in find_missing_readmes()]
    problems += [f"docs/ARCHITECTURE.md: {detail}" for detail in check_layer_table(ROOT / "docs/ARCHITECTURE.md")]
    problems += [f"{page.relative_to(ROOT)}: {detail}" for page in pages for detail in find_broken_links(page)]
    problems += [f"docs/site/navigation.toml: {detail}" for detail in find_unlisted_pages()]
    problems += api_reference.find_problems()
    problems += [
        f"{page.relative_to(ROOT)}: {detail}"
        for page in pages
        if page.is_relative_to(CHINESE_DOCS) or page.name.endswith(".zh-CN.md")
        for detail in find_half_width_punctuation(page)
    ]
    for file, text in user_facing_texts():
        problems += [f"{file.relative_to(ROOT)}: {detail}" for detail in find_retired_terms(text)]
    for translation in CHINESE_DOCS.rglob("*.md"):
        page = DOCS / translation.relative_to(CHINESE_DOCS)
        problems += [f"{translation.relative_to(ROOT)}: {detail}" for detail in check_translation(page, translation)]
    for problem in problems:
        print(problem)
    print(f"{len(pages)} pages, {len(problems)} complaints")
    return 1 if problems or len(pages) < 5 else 0


if __name__ == "__main__":
    sys.exit(main())
