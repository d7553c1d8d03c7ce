#!/usr/bin/env python3
"""Checks the documentation: every name in the pages for developers exists, every folder of src/ has a README, the table of
layers is that of cmake/Layers.cmake, every relative link leads to a file and to a heading in it, docs/zh/X has the
code and as many headings, items and rows as docs/X, Chinese sentences have full-width punctuation, the navigation
of the site (docs/site) has every page, and no page, message or help has a retired word."""

import collections
import functools
import os
import pathlib
import re
import sys
import tomllib
import urllib.parse

from check_layers import read_layers

ROOT = pathlib.Path(__file__).resolve().parent.parent
SRC = ROOT / "src"
DOCS, CHINESE = ROOT / "docs", ROOT / "docs/zh"
PRODUCT = ("src", "proto", "sql", "cmake")
# The pages for developers, and the folders whose code has the names that they use.
FOR_DEVELOPERS = {
    ROOT / "docs/ARCHITECTURE.md": PRODUCT,
    ROOT / "docs/developers/development.md": (*PRODUCT, "script", "tests", "console/src", "po"),
    **dict.fromkeys(sorted(SRC.rglob("README.md")), PRODUCT),
}
CODE = (".h", ".cc", ".rs", ".proto", ".sql", ".cmake", ".py", ".sh", ".ts", ".tsx", ".po", ".toml")
FILE_NAME = re.compile(rf"[\w.*/-]*({'|'.join(map(re.escape, CODE))}|\.md|\.json|\.toml|\.txt)")
STRING_OR_COMMENT = re.compile(r'("(?:[^"\\\n]|\\.)*")|//.*')
# Retired words, and what replaces them: the table Words in docs/ARCHITECTURE.md.
RETIRED = {
    r"[Cc]onfig keys?\b|配置键": "config, or its address",
    r"\bCONFIG_CENTER_KEY\b": "CONFIG_CENTER_TOKEN, or CONFIG_CENTER_CONFIG",
    # The names of 1.x may be quoted: /v1/seal, "sealed", X-Config-Values: sealed.
    r'(?<![/"\w])(?<!Values: )([Uu]n)?[Ss]eal(s|ed|ing)?\b': "encrypt, decrypt, encrypted",
    r"(published|based on|back to) versions?\b|versions? of (a|the) config\b|version \S+,? +revision": "release",
    r"\bapplication application\b(?!\.)": "the shared application",
    # Each thing has one Chinese name; most are in docs/zh/users/concepts.md. 公共命名空间 is Apollo's own term.
    r"公共配置": "共享配置",
    r"公共应用": "共享应用",
    r"修订(?!号)": "修订号",
    r"变更请求": "变更申请",
    r"审阅|审核": "评审",
    r"冻结(期|时段|时间)": "封网时间",
    r"紧急变更": "紧急发布",
    r"灰度版本": "灰度发布",
    r"晋级": "同步",
    r"守卫": "外部检查",
    r"特性开关": "功能开关",
    r"观察者": "观察节点",
    r"领导者": "leader",
    r"退出码": "退出状态",
    r"你(?!好)": "您",
}


@functools.cache
def files_in(top):
    found = []
    for folder, folders, files in os.walk(top):
        folders[:] = [name for name in folders if name not in ("build", "node_modules", "__pycache__", ".git")]
        found += [pathlib.Path(folder, name) for name in files]
    return found


@functools.cache
def code_of(file):
    """Without the comments of C++, which may still have an old name."""
    text = file.read_text(errors="replace")
    return STRING_OR_COMMENT.sub(r"\1", text) if file.suffix in (".h", ".cc") else text


@functools.cache
def code_in(tops):
    files = [file for top in tops for file in files_in(ROOT / top) if file.suffix in ("", *CODE)]
    return [code_of(file) for file in files if not {"data", "corpus", "seeds"} & {*file.relative_to(ROOT).parts}]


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


def files_named(name, page):
    """A path starts at the page, at src/ or at the root. A README names files in or below its folder by their names alone."""
    found = [file for start in (page.parent, SRC, ROOT) for file in start.glob(name.rstrip("/"))]
    if found or "/" in name:
        return found
    return [file for file in files_in(page.parent if page.is_relative_to(SRC) else ROOT) if file.match(name)]


def exists(name, page):
    """A path, a file, a test of CTest, a setting, or a name in the code."""
    if re.fullmatch(r"\w+/\w+", name) and (ROOT / "tests" / f"{name.replace('/', '/test_')}.py").exists():
        return True
    first = name.split("/")[0]
    if FILE_NAME.fullmatch(name) or ("/" in name and any((top / first).is_dir() for top in (page.parent, SRC, ROOT))):
        return files_named(name, page)
    settings = code_of(SRC / "server/node/settings/settings_table.cc")
    if re.fullmatch(r"\w+(\.\w+)+", name) and f'("{name.split(".")[0]}.' in settings:
        return f'("{name}"' in settings
    if any((start / name).exists() or (start / f"{name}.h").exists() for start in (page.parent, SRC, ROOT)):
        return True
    return any(has_name(code, name) for code in code_in(FOR_DEVELOPERS[page]))


def names_that_are_gone(page):
    """Checks `name`, `name(…)`, `file: name`, and the paths and `Scope::name` in longer code."""
    for quoted in re.findall(r"`([^`\n]+)`", without_examples(page.read_text())):
        if in_file := re.fullmatch(r"(\S+\.\w+): ([\w:]+)", quoted):
            if not any(has_name(code_of(file), in_file[2]) for file in files_named(in_file[1], page)):
                yield f"there is no {in_file[2]} in {in_file[1]}"
            continue
        whole = re.fullmatch(r"(?!/|-)([\w.*/:-]+)(<>)?(\(.*\))?", quoted)
        parts = re.findall(r"\w+(?:::\w+)+|(?<![\w/])(?:src|script|tests|docs)/[\w./-]+", quoted)
        for name in dict.fromkeys([whole[1], *parts] if whole else parts):
            if not name.startswith("build/") and not exists(name, page):
                yield f"there is no {name}"


def folders_without_readme():
    folders = {folder for file in files_in(SRC) for folder in file.parents if folder.is_relative_to(SRC)}
    return sorted(folder.relative_to(ROOT) for folder in folders if not (folder / "README.md").exists())


def differences_of_layers(page):
    """Its table has a row for each folder of src/, from the top: its libraries, and the folders that they may use."""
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
        wrong = [" | ".join(row) for row in expected if row not in rows] or [", ".join(reversed(groups))]
        yield f"the table of layers is not that of cmake/Layers.cmake, which has: {'; '.join(wrong)}"


def without_examples(text):
    return re.sub(r"^```.*?^```$", "", text, flags=re.S | re.M)


@functools.cache
def anchors_of(page):
    """As Git hosts name the headings of a page; the site does the same."""
    headings = re.findall(r"^#+ (.+)$", without_examples(page.read_text()), re.M)
    headings = [re.sub(r"\]\([^)]*\)", "", heading) for heading in headings]
    return {re.sub(r"[^\w\- ]", "", heading.lower()).strip().replace(" ", "-") for heading in headings}


def links_that_are_broken(page):
    for target in re.findall(r"\]\(([^)\s]+)\)", without_examples(page.read_text())):
        if "://" in target:
            continue
        path, _, anchor = urllib.parse.unquote(target).partition("#")
        file = page.parent / path if path else page
        if not file.exists():
            yield f"there is no {path}"
        elif anchor and file.suffix == ".md" and anchor not in anchors_of(file.resolve()):
            yield f"{path or 'it'} has no heading #{anchor}"


def half_width_punctuation(page):
    transcript = r"(?m:^    \$ .*\n(    .*\n)*)"  # a command and its output, as the program prints it
    text = re.sub(transcript + r"|`[^`\n]+`|(?<=\])\([^)\s]+\)|!(?=\[)", "", without_examples(page.read_text()))
    for found in re.finditer(r"[\u3400-\u9fff][\]*]*[,;:!?()]|[,;:!?()][\[*]*[\u3400-\u9fff]", text):
        around = text[max(0, found.start() - 10) : found.end() + 10].replace("\n", " ")
        yield f"half-width punctuation in a Chinese sentence: …{around}…"


def pages_that_the_site_lacks():
    navigation = tomllib.loads((ROOT / "docs/site/navigation.toml").read_text())
    there = {page for section in navigation["section"] for page in section["pages"]}
    for page in DOCS.rglob("*.md"):
        path = page.relative_to(ROOT)
        if not page.is_relative_to(CHINESE) and page.name != "README.md" and not {str(path), str(path.parent)} & there:
            yield f"{path} is in no section of the site"


def differences_of_translation(page, translation):
    """The same examples, the same code in the text, as many headings, items and rows."""
    texts = [path.read_text() for path in (page, translation)]
    blocks = [re.findall(r"^```.*?^```$", text, re.S | re.M) for text in texts]
    if blocks[0] != blocks[1]:
        yield f"its examples are not those of {page.name}"
    prose = [without_examples(text) for text in texts]
    spans = [collections.Counter(re.findall(r"`[^`\n]+`", text)) for text in prose]
    for span in spans[0] - spans[1]:
        yield f"{page.name} says {span}, and it does not, or not as often"
    for span in spans[1] - spans[0]:
        yield f"it says {span}, and {page.name} does not, or not as often"
    for what, pattern in (("headings", r"^#+ "), ("items", r"^\* "), ("rows", r"^\|")):
        counts = [len(re.findall(pattern, text, re.M)) for text in prose]
        if counts[0] != counts[1]:
            yield f"it has {counts[1]} {what}, {page.name} has {counts[0]}"


def texts_for_users():
    """Each file with its text: pages, errors, the console's texts, and the catalog, which has all help of the command line."""
    folders = [top / name for top in (DOCS, CHINESE) for name in ("users", "operators", "reference", "runbooks")]
    readmes = [*ROOT.glob("README*.md"), *ROOT.glob("clients/*/README*.md")]
    pages = [*readmes, *(page for folder in folders for page in folder.glob("*.md"))]
    for file in [*pages, *SRC.rglob("errors.toml"), *ROOT.glob("console/src/**/*[tT]exts.ts"), *ROOT.glob("po/*.po")]:
        yield file, file.read_text().replace('"\n"', "")  # the catalog wraps long texts
    # Small components and notifications have their texts among the code. Only the Chinese ones can be told from it.
    for file in [*ROOT.glob("console/src/**/*.ts*"), *SRC.glob("server/notifications/*.cc")]:
        if not file.match("*[tT]exts.ts"):
            yield file, " ".join(re.findall(r"[\u3400-\u9fff]+", file.read_text()))


def retired_words(text):
    for pattern, instead in RETIRED.items():
        for found in re.finditer(pattern, text):
            yield f'it says "{found[0]}"; write: {instead}'


def main():
    pages = [page for page in ROOT.rglob("*.md") if not {"build", "node_modules"} & {*page.relative_to(ROOT).parts}]
    complaints = [f"{page.relative_to(ROOT)}: {what}" for page in FOR_DEVELOPERS for what in names_that_are_gone(page)]
    complaints += [f"{folder}: it has no README.md" for folder in folders_without_readme()]
    complaints += [f"docs/ARCHITECTURE.md: {what}" for what in differences_of_layers(ROOT / "docs/ARCHITECTURE.md")]
    complaints += [f"{page.relative_to(ROOT)}: {what}" for page in pages for what in links_that_are_broken(page)]
    complaints += [f"docs/site/navigation.toml: {what}" for what in pages_that_the_site_lacks()]
    complaints += [
        f"{page.relative_to(ROOT)}: {what}"
        for page in pages
        if page.is_relative_to(CHINESE) or page.name.endswith(".zh-CN.md")
        for what in half_width_punctuation(page)
    ]
    for file, text in texts_for_users():
        complaints += [f"{file.relative_to(ROOT)}: {what}" for what in retired_words(text)]
    for translation in CHINESE.rglob("*.md"):
        page = DOCS / translation.relative_to(CHINESE)
        complaints += [
            f"{translation.relative_to(ROOT)}: {what}" for what in differences_of_translation(page, translation)
        ]
    for complaint in complaints:
        print(complaint)
    print(f"{len(pages)} pages, {len(complaints)} complaints")
    return 1 if complaints or len(pages) < 5 else 0


if __name__ == "__main__":
    sys.exit(main())
