#!/usr/bin/env python3
"""build.py WORK OUT: builds the documentation as a site with Zensical, English in OUT and Chinese in OUT/zh, from the
pages in navigation.toml. WORK contains intermediate files. Fails if a link is broken.

The Markdown files are written for a Git host: links between them become links of the site, and links to files that the
site does not have become plain text."""

import hashlib
import html
import importlib.util
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tomllib
import urllib.parse

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
LANGUAGES = {"en": "", "zh": "zh/"}
NAMES = {"en": "config-center", "zh": "config-center 配置中心"}
# Texts of the search, which the theme has only in English, as they are in its script.
SEARCH = {
    '"result":"results"': '"个结果":"个结果"',
    '"No results"': '"没有结果"',
    '"Loading search\\u2026"': '"正在加载搜索…"',
    '"Search is unavailable. Reload the page to try again."': '"搜索不可用，请重新加载页面。"',
    '"Search"': '"搜索"',
    '"Search results"': '"搜索结果"',
    '"Close search"': '"关闭搜索"',
    '"Filters"': '"筛选"',
    '"Tags"': '"标签"',
    '"Use Up and Down arrow keys to move between tags. Press Space or Enter to toggle a tag."': '"用上下方向键在标签之间移动，按空格键或回车键选择或取消。"',
}
LINK = re.compile(r"(!?)\[((?:[^\]\[]|\[[^\]]*\])*)\]\(([^)\s]+)\)")


def translation_of(page):
    return page.replace("docs/", "docs/zh/", 1) if page.startswith("docs/") else page.replace(".md", ".zh-CN.md")


class Site:
    """Which file of the repository is where on the site."""

    def __init__(self, navigation):
        self.sections = navigation["section"]
        self.folders = navigation["folders"]
        self.search_weights = navigation["search_weights"]
        # "docs/zh/reference/api.md" → "zh/api.html", "docs/runbooks/HostDown.md" → "runbooks.html#hostdown"
        self.places = {}
        for page in (page for section in self.sections for page in section["pages"]):
            if page in self.folders:
                for file in sorted((ROOT / page).glob("*.md")):
                    self.places[f"{page}/{file.name}"] = f"{self.name(page)}.html#{slug(title_of(file.read_text()))}"
                self.places[page] = f"{self.name(page)}.html"
                continue
            if f"{self.name(page)}.html" in self.places.values():
                sys.exit(f"{page}: another page has this name, and the site has no folders")
            self.places[page] = f"{self.name(page)}.html"
            if (ROOT / translation_of(page)).exists():
                self.places[translation_of(page)] = f"zh/{self.name(page)}.html"

    @staticmethod
    def name(page):
        path = pathlib.PurePath(page)
        return (path.parent.name or "index") if path.name == "README.md" else path.stem.lower()

    def pages(self, language):
        """Of each section: its title, and for each page the name on the site and its file, or folder, in the repository."""
        for section in self.sections:
            files = [(self.name(page), page if language == "en" else translation_of(page)) for page in section["pages"]]
            files = [(name, file) for name, file in files if file in self.places]
            if files:
                yield section[language], files


def title_of(text):
    return re.search(r"^# (.+)$", text, re.M).group(1)


def slug(heading):
    """The anchor that Git hosts give a heading."""
    return re.sub(r"[^\w\- ]", "", heading.lower()).strip().replace(" ", "-")


def outside_examples(change, text):
    parts = re.split(r"(^```.*?^```$)", text, flags=re.S | re.M)
    return "".join(part if i % 2 else change(part) for i, part in enumerate(parts))


def with_links_of_the_site(site, text, file, at):
    """`at` is the page's own address, "zh/api.html"."""

    def change(found):
        picture, words, target = found.groups()
        if "://" in target or target.startswith(("#", "mailto:")):
            return found.group(0)
        path, _, anchor = target.partition("#")
        path = os.path.normpath(os.path.join(os.path.dirname(file), urllib.parse.unquote(path)))
        if picture:
            return f"![{words}](images/{os.path.basename(path)})"
        place = site.places.get(path)
        if place is None:
            return words
        if anchor:
            place = place.partition("#")[0] + "#" + anchor
        return f"[{words}]({os.path.relpath(place, os.path.dirname(at))})"

    return outside_examples(lambda part: LINK.sub(change, part), text)


def text_of(site, file, at):
    path = ROOT / file
    if path.is_dir():  # one page, a section for each file
        parts = [f"# {site.folders[file]}\n"]
        for page in sorted(path.glob("*.md")):
            text = outside_examples(
                lambda part: re.sub(r"^# ", "## ", re.sub(r"^## ", "#### ", part, flags=re.M), flags=re.M),
                page.read_text(),
            )
            parts.append(with_links_of_the_site(site, text, f"{file}/{page.name}", at))
        return "\n".join(parts)
    # The header of the site leads to the other language.
    text = re.sub(r"^\[(?:中文|English)\]\([^)]*\)\n+", "", path.read_text(), flags=re.M)
    return with_links_of_the_site(site, text, file, at)


def settings_of(site, language):
    def palette(scheme, media, icon, name):
        return {"scheme": scheme, "media": media, "primary": "indigo", "toggle": {"icon": icon, "name": name}}

    words = {"en": ("Follow the system", "Light", "Dark"), "zh": ("跟随系统", "浅色", "深色")}[language]
    return {
        "site_name": NAMES[language],
        "docs_dir": "pages",
        "site_dir": "site",
        "use_directory_urls": False,
        "nav": [{title: [f"{name}.md" for name, _ in files]} for title, files in site.pages(language)],
        # build.py looks at the links of both languages together.
        "validation": {"invalid_links": False, "invalid_link_anchors": False},
        "theme": {
            "language": language,
            "font": False,
            "features": [
                "navigation.sections",
                "navigation.footer",
                "navigation.top",
                "toc.follow",
                "search.highlight",
                "content.code.copy",
            ],
            "palette": [
                palette("default", "(prefers-color-scheme)", "lucide/sun-moon", words[0]),
                palette("default", "(prefers-color-scheme: light)", "lucide/sun", words[1]),
                palette("slate", "(prefers-color-scheme: dark)", "lucide/moon", words[2]),
            ],
        },
        # finish() replaces the links.
        "extra": {
            "alternate": [
                {"name": "English", "link": "@en@", "lang": "en"},
                {"name": "中文", "link": "@zh@", "lang": "zh"},
            ]
        },
        "markdown_extensions": [
            "sane_lists",
            "tables",
            "pymdownx.superfences",
            "pymdownx.betterem",
            "pymdownx.magiclink",
            {"pymdownx.highlight": {"pygments_lang_class": True}},
            {
                "toc": {
                    "permalink": True,
                    "toc_depth": 3,
                    "slugify": {"object": "pymdownx.slugs.slugify", "kwds": {"case": "lower"}},
                }
            },
        ],
    }


def replace_script(folder, file, script):
    """Browsers keep a script forever, so another content needs another name."""
    name = f"{file.name.partition('.')[0]}.{hashlib.sha256(script.encode()).hexdigest()[:8]}.js"
    file.with_name(name).write_text(script)
    for page in folder.glob("*.html"):
        page.write_text(page.read_text().replace(file.name, name))


def translate_search(folder):
    bundle = next(folder.glob("assets/javascripts/bundle.*.js"))
    script = bundle.read_text()
    for english, chinese in SEARCH.items():
        if english not in script:
            sys.exit(f"docs/site/build.py: the script of the theme has no {english}: correct SEARCH")
        script = script.replace(english, chinese)
    replace_script(folder, bundle, script)


def prepare_search(site, folder):
    """Installs search.js, and gives each section of the index its page and its weight. A file of a folder is one result,
    so that it has the name of its alert or decision, not a heading that all of them have."""
    worker = next(folder.glob("assets/javascripts/workers/search.*.js"))
    replace_script(folder, worker, (ROOT / "docs/site/search.js").read_text())

    weights = {site.name(page): weight for page, weight in site.search_weights.items()}
    folders = {site.name(page) for page in site.folders}
    index = json.loads((folder / "search.json").read_text())
    sections = []
    for section in index["items"]:
        page = section["location"].partition(".html")[0]
        if page in folders and section["level"] > 2:
            sections[-1]["text"] += section["text"]
        else:
            sections.append(section | {"page": page, "weight": weights.get(page, 1)})
    (folder / "search.json").write_text(json.dumps(index | {"items": sections}, ensure_ascii=False))


def generate(site, language, work):
    folder = work / language
    shutil.rmtree(folder, ignore_errors=True)
    (folder / "pages").mkdir(parents=True)
    for _, files in site.pages(language):
        for name, file in files:
            (folder / "pages" / f"{name}.md").write_text(text_of(site, file, f"{LANGUAGES[language]}{name}.html"))
    # JSON is YAML.
    (folder / "mkdocs.yml").write_text(json.dumps(settings_of(site, language), ensure_ascii=False, indent=1))
    subprocess.run(
        [sys.executable, "-m", "zensical", "build", "--strict", "--config-file", folder / "mkdocs.yml"],
        check=True,
        stdout=subprocess.DEVNULL,
    )
    prepare_search(site, folder / "site")
    if language == "zh":
        translate_search(folder / "site")
    return folder / "site"


def finish(page, name, language, translated, out):
    """Moves scripts from the page to files, as the Content-Security-Policy requires, and lets the header's links to the
    other language lead to the same page."""

    def into_file(found):
        script = found.group(1)
        file = f"assets/javascripts/page.{hashlib.sha256(script.encode()).hexdigest()[:8]}.js"
        (out / file).write_text(script)
        return f'<script src="{file}"></script>'

    page = re.sub(r"<script>(.*?)</script>", into_file, page, flags=re.S)
    other = f"{name}.html" if translated else "index.html"
    ways = {"en": {"en": f"{name}.html", "zh": f"zh/{other}"}, "zh": {"en": f"../{name}.html", "zh": f"{name}.html"}}[
        language
    ]
    for of, way in ways.items():
        page = re.sub(rf'href="[^"]*@{of}@[^"]*"', f'href="{way}"', page)
    if name == "index":
        page = re.sub(r"<title>.*?</title>", f"<title>{NAMES[language]}</title>", page)  # else it has the name twice
    # Empty lines are a third of a page.
    parts = re.split(r"(<pre.*?</pre>)", page, flags=re.S)
    return "".join(part if i % 2 else re.sub(r"\s*\n\s*", "\n", part) for i, part in enumerate(parts))


def remove_what_no_page_names(folder):
    """Pictures of the other language, styles of another theme."""
    pages = "".join(page.read_text() for page in folder.glob("*.html"))
    for file in [*folder.glob("images/*"), *folder.glob("assets/**/*.*")]:
        if file.name not in pages:
            file.unlink()


def licenses():
    """Of the scripts, styles and icons in the site."""
    theme = pathlib.Path(importlib.util.find_spec("zensical_ui").origin).parent
    files = [
        theme / "templates/assets/javascripts/LICENSE",
        theme / "templates/.icons/lucide/LICENSE",
        *theme.parent.glob("zensical_ui-*.dist-info/licenses/LICENSE"),
    ]
    return "\n\n".join(file.read_text() for file in files)


def dead_links(out):
    pages = {path: path.read_text() for path in out.rglob("*.html")}
    anchors = {path: {html.unescape(id) for id in re.findall(r'\bid="([^"]+)"', text)} for path, text in pages.items()}
    for path, text in pages.items():
        for target in re.findall(r'(?:href|src)="([^"]*)"', text):
            url = urllib.parse.urlsplit(html.unescape(target))
            if url.scheme or url.netloc:
                continue
            file = (path.parent / urllib.parse.unquote(url.path)).resolve() if url.path else path
            file = file / "index.html" if file.is_dir() else file
            anchor = urllib.parse.unquote(url.fragment)
            if not file.is_file() or (anchor and file in anchors and anchor not in anchors[file]):
                yield f"{path.relative_to(out)}: {html.unescape(target)} leads nowhere"


def main():
    work, out = (pathlib.Path(argument).resolve() for argument in sys.argv[1:])
    site = Site(tomllib.loads((ROOT / "docs/site/navigation.toml").read_text()))
    shutil.rmtree(out, ignore_errors=True)
    for language, prefix in LANGUAGES.items():
        made, to = generate(site, language, work), out / prefix
        (to / "assets/javascripts").mkdir(parents=True)
        for _, files in site.pages(language):
            for name, _ in files:
                translated = f"zh/{name}.html" in site.places.values()
                (to / f"{name}.html").write_text(
                    finish((made / f"{name}.html").read_text(), name, language, translated, to)
                )
        shutil.copytree(made / "assets", to / "assets", dirs_exist_ok=True)
        for file in ("search.json", "sitemap.xml"):
            shutil.copy(made / file, to)
        shutil.copytree(ROOT / "docs/images", to / "images")
        remove_what_no_page_names(to)
    (out / "licenses.txt").write_text(licenses())
    complaints = sorted(set(dead_links(out)))
    print("\n".join(complaints), file=sys.stderr)
    return 1 if complaints else 0


if __name__ == "__main__":
    sys.exit(main())
