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
SITE_NAMES = {"en": "config-center", "zh": "config-center 配置中心"}
# Texts of the search, which the theme has only in English, as they are in its script.
SEARCH_TRANSLATIONS = {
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


def translation_path(page):
    return page.replace("docs/", "docs/zh/", 1) if page.startswith("docs/") else page.replace(".md", ".zh-CN.md")


class Site:
    """Which file of the repository is where on the site."""

    def __init__(self, navigation):
        self.sections = navigation["section"]
        self.directories = navigation["directories"]
        self.search_weights = navigation["search_weights"]
        # "docs/zh/reference/api.md" → "zh/api.html", "docs/runbooks/HostDown.md" → "runbooks.html#hostdown"
        self.urls = {}
        for page in (page for section in self.sections for page in section["pages"]):
            if page in self.directories:
                for file in sorted((ROOT / page).glob("*.md")):
                    self.urls[f"{page}/{file.name}"] = f"{self.name(page)}.html#{slug(page_title(file.read_text()))}"
                self.urls[page] = f"{self.name(page)}.html"
                continue
            if f"{self.name(page)}.html" in self.urls.values():
                sys.exit(f"{page}: another page has this name, and the site has no directories")
            self.urls[page] = f"{self.name(page)}.html"
            if (ROOT / translation_path(page)).exists():
                self.urls[translation_path(page)] = f"zh/{self.name(page)}.html"

    @staticmethod
    def name(page):
        path = pathlib.PurePath(page)
        return (path.parent.name or "index") if path.name == "README.md" else path.stem.lower()

    def pages(self, language):
        """Of each section: its title, and for each page the name on the site and its file, or directory, in the repository."""
        for section in self.sections:
            files = [
                (self.name(page), page if language == "en" else translation_path(page)) for page in section["pages"]
            ]
            files = [(name, file) for name, file in files if file in self.urls]
            if files:
                yield section[language], files


def page_title(text):
    return re.search(r"^# (.+)$", text, re.M).group(1)


def slug(heading):
    """The anchor that Git hosts give a heading."""
    return re.sub(r"[^\w\- ]", "", heading.lower()).strip().replace(" ", "-")


def map_prose(transform, text):
    parts = re.split(r"(^```.*?^```$)", text, flags=re.S | re.M)
    return "".join(part if i % 2 else transform(part) for i, part in enumerate(parts))


def rewrite_links(site, text, file, page_url):
    """`page_url` is the page's own address, "zh/api.html"."""

    def transform(match):
        is_image, label, target = match.groups()
        if "://" in target or target.startswith(("#", "mailto:")):
            return match.group(0)
        path, _, anchor = target.partition("#")
        path = os.path.normpath(os.path.join(os.path.dirname(file), urllib.parse.unquote(path)))
        if is_image:
            return f"![{label}](images/{os.path.basename(path)})"
        url = site.urls.get(path)
        if url is None:
            return label
        if anchor:
            url = url.partition("#")[0] + "#" + anchor
        return f"[{label}]({os.path.relpath(url, os.path.dirname(page_url))})"

    return map_prose(lambda part: LINK.sub(transform, part), text)


def render_page(site, file, page_url):
    path = ROOT / file
    if path.is_dir():  # one page, a section for each file
        parts = [f"# {site.directories[file]}\n"]
        for page in sorted(path.glob("*.md")):
            text = map_prose(
                lambda part: re.sub(r"^# ", "## ", re.sub(r"^## ", "#### ", part, flags=re.M), flags=re.M),
                page.read_text(),
            )
            parts.append(rewrite_links(site, text, f"{file}/{page.name}", page_url))
        return "\n".join(parts)
    # The header of the site leads to the other language.
    text = re.sub(r"^\[(?:中文|English)\]\([^)]*\)\n+", "", path.read_text(), flags=re.M)
    return rewrite_links(site, text, file, page_url)


def build_site_config(site, language):
    def palette(scheme, media, icon, name):
        return {"scheme": scheme, "media": media, "primary": "indigo", "toggle": {"icon": icon, "name": name}}

    labels = {"en": ("Follow the system", "Light", "Dark"), "zh": ("跟随系统", "浅色", "深色")}[language]
    return {
        "site_name": SITE_NAMES[language],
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
                palette("default", "(prefers-color-scheme)", "lucide/sun-moon", labels[0]),
                palette("default", "(prefers-color-scheme: light)", "lucide/sun", labels[1]),
                palette("slate", "(prefers-color-scheme: dark)", "lucide/moon", labels[2]),
            ],
        },
        # postprocess_page() replaces the links.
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


def replace_script(directory, file, script):
    """Browsers keep a script forever, so another content needs another name."""
    name = f"{file.name.partition('.')[0]}.{hashlib.sha256(script.encode()).hexdigest()[:8]}.js"
    file.with_name(name).write_text(script)
    for page in directory.glob("*.html"):
        page.write_text(page.read_text().replace(file.name, name))


def translate_search(directory):
    bundle = next(directory.glob("assets/javascripts/bundle.*.js"))
    script = bundle.read_text()
    for english, chinese in SEARCH_TRANSLATIONS.items():
        if english not in script:
            sys.exit(f"docs/site/build.py: the script of the theme has no {english}: correct SEARCH_TRANSLATIONS")
        script = script.replace(english, chinese)
    replace_script(directory, bundle, script)


def prepare_search(site, directory):
    """Installs search.js, and gives each section of the index its page and its weight. A file of a directory is one result,
    so that it has the name of its alert or decision, not a heading that all of them have."""
    worker = next(directory.glob("assets/javascripts/workers/search.*.js"))
    replace_script(directory, worker, (ROOT / "docs/site/search.js").read_text())

    weights = {site.name(page): weight for page, weight in site.search_weights.items()}
    directories = {site.name(page) for page in site.directories}
    index = json.loads((directory / "search.json").read_text())
    sections = []
    for section in index["items"]:
        page = section["location"].partition(".html")[0]
        if page in directories and section["level"] > 2:
            sections[-1]["text"] += section["text"]
        else:
            sections.append(section | {"page": page, "weight": weights.get(page, 1)})
    (directory / "search.json").write_text(json.dumps(index | {"items": sections}, ensure_ascii=False))


def generate(site, language, work):
    directory = work / language
    shutil.rmtree(directory, ignore_errors=True)
    (directory / "pages").mkdir(parents=True)
    for _, files in site.pages(language):
        for name, file in files:
            (directory / "pages" / f"{name}.md").write_text(
                render_page(site, file, f"{LANGUAGES[language]}{name}.html")
            )
    # JSON is YAML.
    (directory / "mkdocs.yml").write_text(json.dumps(build_site_config(site, language), ensure_ascii=False, indent=1))
    subprocess.run(
        [sys.executable, "-m", "zensical", "build", "--strict", "--config-file", directory / "mkdocs.yml"],
        check=True,
        stdout=subprocess.DEVNULL,
    )
    prepare_search(site, directory / "site")
    if language == "zh":
        translate_search(directory / "site")
    return directory / "site"


def postprocess_page(page, name, language, translated, out):
    """Moves scripts from the page to files, as the Content-Security-Policy requires, and lets the header's links to the
    other language lead to the same page."""

    def extract_script(match):
        script = match.group(1)
        file = f"assets/javascripts/page.{hashlib.sha256(script.encode()).hexdigest()[:8]}.js"
        (out / file).write_text(script)
        return f'<script src="{file}"></script>'

    page = re.sub(r"<script>(.*?)</script>", extract_script, page, flags=re.S)
    other = f"{name}.html" if translated else "index.html"
    links = {"en": {"en": f"{name}.html", "zh": f"zh/{other}"}, "zh": {"en": f"../{name}.html", "zh": f"{name}.html"}}[
        language
    ]
    for link_language, link in links.items():
        page = re.sub(rf'href="[^"]*@{link_language}@[^"]*"', f'href="{link}"', page)
    if name == "index":
        page = re.sub(
            r"<title>.*?</title>", f"<title>{SITE_NAMES[language]}</title>", page
        )  # else it has the name twice
    # Empty lines are a third of a page.
    parts = re.split(r"(<pre.*?</pre>)", page, flags=re.S)
    return "".join(part if i % 2 else re.sub(r"\s*\n\s*", "\n", part) for i, part in enumerate(parts))


def remove_unused_assets(directory):
    """Pictures of the other language, styles of another theme."""
    pages = "".join(page.read_text() for page in directory.glob("*.html"))
    for file in [*directory.glob("images/*"), *directory.glob("assets/**/*.*")]:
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


def find_dead_links(out):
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
        site_dir, target_dir = generate(site, language, work), out / prefix
        (target_dir / "assets/javascripts").mkdir(parents=True)
        for _, files in site.pages(language):
            for name, _ in files:
                translated = f"zh/{name}.html" in site.urls.values()
                (target_dir / f"{name}.html").write_text(
                    postprocess_page((site_dir / f"{name}.html").read_text(), name, language, translated, target_dir)
                )
        shutil.copytree(site_dir / "assets", target_dir / "assets", dirs_exist_ok=True)
        for file in ("search.json", "sitemap.xml"):
            shutil.copy(site_dir / file, target_dir)
        shutil.copytree(ROOT / "docs/images", target_dir / "images")
        remove_unused_assets(target_dir)
    (out / "licenses.txt").write_text(licenses())
    problems = sorted(set(find_dead_links(out)))
    print("\n".join(problems), file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
