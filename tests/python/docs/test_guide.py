"""The path through the documentation leads to every page, and its links lead somewhere."""

import re

import pytest
from conftest import ROOT

DOCS = ROOT / "docs"
PAGES = sorted(str(page.relative_to(ROOT).with_suffix("")) for page in DOCS.rglob("*.md"))
LINK = re.compile(r"\]\(([^)#\s]*)(?:#([^)\s]+))?\)")


def read(path):
    return path.read_text(encoding="utf-8")


def anchors(page):
    """Of its headings, as GitHub names them."""
    titles = re.findall(r"^#+ (.+)$", read(page), flags=re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-") for title in titles}


def test_the_index_lists_every_page_in_the_order_of_the_site():
    listed = re.findall(r"^- \[.+\]\((.+)\)$", read(DOCS / "README.md"), flags=re.MULTILINE)
    navigation = re.findall(r"[\w/-]+\.md", read(ROOT / "mkdocs.yml").split("\nnav:")[1])
    assert ["README.md", *listed] == navigation
    assert {DOCS / name for name in navigation} == {*DOCS.rglob("*.md")}


def test_the_readme_is_short():
    assert len(read(ROOT / "README.md").splitlines()) <= 145


@pytest.mark.parametrize("name", PAGES)
def test_links_lead_somewhere(name):
    page = ROOT / f"{name}.md"
    for target, anchor in LINK.findall(read(page)):
        if "://" in target:
            continue
        other = (page.parent / target).resolve() if target else page
        assert other.exists(), f"{page.name} leads to {target}"
        if anchor:
            assert anchor in anchors(other), f"{page.name} leads to {target}#{anchor}"


def test_the_examples_page_lists_every_example():
    shown = set(re.findall(r"\(\.\./examples/([\w/]+\.(?:py|cpp))\)", read(DOCS / "examples.md")))
    files = [*(ROOT / "examples").glob("*.py"), *(ROOT / "examples" / "cpp").glob("*.cpp")]
    assert shown == {str(file.relative_to(ROOT / "examples")) for file in files}
