"""The path through the documentation leads to every page and every example."""

import re

from conftest import ROOT

DOCS = ROOT / "docs"


def read(path):
    return path.read_text(encoding="utf-8")


def test_the_index_lists_every_page_in_the_order_of_the_site():
    listed = re.findall(r"^- \[.+\]\((.+)\)$", read(DOCS / "README.md"), flags=re.MULTILINE)
    navigation = re.findall(r"[\w/-]+\.md", read(ROOT / "mkdocs.yml").split("\nnav:")[1])
    assert ["README.md", *listed] == navigation
    assert {DOCS / name for name in navigation} == {*DOCS.rglob("*.md")}


def test_the_examples_page_lists_every_example():
    shown = set(re.findall(r"\(\.\./examples/([\w/]+\.(?:py|cpp))\)", read(DOCS / "examples.md")))
    files = [*(ROOT / "examples").glob("*.py"), *(ROOT / "examples" / "cpp").glob("*.cpp")]
    assert shown == {str(file.relative_to(ROOT / "examples")) for file in files}
