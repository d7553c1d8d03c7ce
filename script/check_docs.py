#!/usr/bin/env python3
"""Checks the documentation: every `src/file.cc: function` of the pages for developers exists, every relative link leads to a
file and to a heading in it, docs/X.zh-CN.md has the code and as many headings, items and rows as docs/X.md, Chinese
sentences have full-width punctuation, and the navigation of the site (docs/site) has every page."""

import collections
import functools
import pathlib
import re
import sys
import tomllib
import urllib.parse

ROOT = pathlib.Path(__file__).resolve().parent.parent
FOR_DEVELOPERS = ("docs/ARCHITECTURE.md", "docs/development.md")


def steps_that_are_gone(page):
    for line in page.read_text().splitlines():
        source = None
        for quoted in re.findall(r"`([^`]+)`", line):
            found = re.match(r"(src/[\w/.*]+)(?:: (\S+))?$", quoted)
            if found:
                source = ROOT / found.group(1)
                if not list(ROOT.glob(found.group(1))):
                    yield f"{found.group(1)} does not exist"
                    source = None
            function = found.group(2) if found else quoted
            # The words after a file's function are further functions of that file.
            if source and source.is_file() and function and re.fullmatch(r"[\w:]+", function):
                if not re.search(rf"\b{re.escape(function.split('::')[-1])}\b", source.read_text()):
                    yield f"{source.relative_to(ROOT)} has no {function}"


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
    text = re.sub(r"`[^`\n]+`|(?<=\])\([^)\s]+\)|!(?=\[)", "", without_examples(page.read_text()))
    for found in re.finditer(r"[\u3400-\u9fff][\]*]*[,;:!?()]|[,;:!?()][\[*]*[\u3400-\u9fff]", text):
        around = text[max(0, found.start() - 10) : found.end() + 10].replace("\n", " ")
        yield f"half-width punctuation in a Chinese sentence: …{around}…"


def pages_that_the_site_lacks():
    navigation = tomllib.loads((ROOT / "docs/site/navigation.toml").read_text())
    there = {page for section in navigation["section"] for page in section["pages"]}
    for page in (ROOT / "docs").glob("*.md"):
        if not page.name.endswith(".zh-CN.md") and f"docs/{page.name}" not in there:
            yield f"docs/{page.name} is in no section of the site"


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


def main():
    pages = [page for page in ROOT.rglob("*.md") if not {"build", "node_modules"} & {*page.relative_to(ROOT).parts}]
    complaints = [f"{page}: {what}" for page in FOR_DEVELOPERS for what in steps_that_are_gone(ROOT / page)]
    complaints += [f"{page.relative_to(ROOT)}: {what}" for page in pages for what in links_that_are_broken(page)]
    complaints += [f"docs/site/navigation.toml: {what}" for what in pages_that_the_site_lacks()]
    complaints += [
        f"{page.relative_to(ROOT)}: {what}"
        for page in pages
        if page.name.endswith(".zh-CN.md")
        for what in half_width_punctuation(page)
    ]
    for translation in (ROOT / "docs").glob("*.zh-CN.md"):
        page = translation.with_name(translation.name.replace(".zh-CN", ""))
        complaints += [
            f"{translation.relative_to(ROOT)}: {what}" for what in differences_of_translation(page, translation)
        ]
    for complaint in complaints:
        print(complaint)
    print(f"{len(pages)} pages, {len(complaints)} complaints")
    return 1 if complaints or len(pages) < 5 else 0


if __name__ == "__main__":
    sys.exit(main())
