"""How a node serves the web console: the start page, its policy, its files."""

import gzip
import re

import pytest

from harness.client import Client

POLICY = {
    "default-src": "'none'",
    "script-src": "'self'",
    "img-src": "'self' data:",
    "font-src": "'self'",
    "connect-src": "'self'",
    "form-action": "'self'",
    "base-uri": "'none'",
    "frame-ancestors": "'none'",
}


@pytest.fixture
def browser(node):
    return Client(node, validate=False)


pytestmark = pytest.mark.unsanitized  # built without the console


def parse_nonce(page):
    policy = dict(part.split(" ", 1) for part in page.headers["Content-Security-Policy"].split("; "))
    styles = policy.pop("style-src")
    assert policy == POLICY
    return re.fullmatch(r"'self' 'nonce-([\w-]{22,})'", styles)[1]


def assets(browser):
    found = re.findall(r'(?:src|href)="\./(assets/[^"]+)"', browser.get("/console/", expect=200).text)
    assert found
    return [f"/console/{path}" for path in found]


def test_address_of_a_node_redirects_to_the_console(browser):
    for path in ("/", "/console"):
        assert browser.get(path, expect=302).headers["Location"] == "console/"


def test_every_page_is_the_same_document(browser):
    for path in ("/console/", "/console/apps", "/console/apps/shop/prod/default/a/b.yaml"):
        page = browser.get(path, expect=200)
        assert page.headers["Content-Type"] == "text/html; charset=utf-8" and 'id="root"' in page.text
        assert page.headers["Cache-Control"] == "no-store"
        assert page.headers["X-Content-Type-Options"] == "nosniff" and page.headers["Referrer-Policy"] == "same-origin"
        head = browser.head(path, expect=200)
        assert head.body == b"" and head.headers["Content-Type"] == page.headers["Content-Type"]


def test_each_page_has_its_own_nonce(browser):
    pages = [browser.get("/console/", expect=200) for _ in range(5)]
    nonces = [parse_nonce(page) for page in pages]
    assert len(set(nonces)) == len(nonces)
    for page, nonce in zip(pages, nonces):
        assert set(re.findall(r'nonce="([^"]*)"', page.text)) == {nonce}
        assert "<script>" not in page.text and "@NONCE@" not in page.text


def test_assets_are_cached_and_compressed(browser):
    for path in assets(browser):
        packed = browser.get(path, headers={"Accept-Encoding": "gzip, deflate"}, expect=200)
        assert packed.headers["Content-Encoding"] == "gzip" and packed.headers["Vary"] == "Accept-Encoding"
        assert packed.headers["Cache-Control"] == "public, max-age=31536000, immutable"
        assert packed.headers["X-Content-Type-Options"] == "nosniff"
        assert packed.headers["Content-Type"].split(";")[0] in ("text/javascript", "text/css")
        plain = browser.get(path, headers={"Accept-Encoding": "identity"}, expect=200)
        assert "Content-Encoding" not in plain.headers and plain.body == gzip.decompress(packed.body)
        assert browser.get(path, headers={"If-None-Match": packed.etag}, expect=304).body == b""
        assert browser.head(path, expect=200).body == b""


def test_asset_of_another_version_returns_404(browser):
    for path in (
        "/console/assets/index-of-another-version.js",
        "/console/assets/",
        "/console/assets/%2e%2e/index.html",
    ):
        response = browser.get(path, expect=404)
        assert response.headers["Cache-Control"] == "no-store"


def test_console_allows_only_reading(browser):
    for path in ("/", "/console/", "/console/apps"):
        browser.post(path, expect=405)
