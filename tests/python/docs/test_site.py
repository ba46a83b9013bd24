"""The site that MkDocs builds from docs/, with the reference of both languages."""

import ast
import html
import json
import re
import shutil
import subprocess
import sys

import pytest
from conftest import ROOT

pytest.importorskip("mkdocs", reason="MkDocs is not installed")
pytestmark = [
    pytest.mark.skipif(shutil.which("doxygen") is None, reason="Doxygen is not installed"),
    pytest.mark.xdist_group("site"),
    pytest.mark.tier("lint"),
]
PACKAGE = ROOT / "python" / "spiraltorch"
MODULES = {
    ".".join(path.relative_to(PACKAGE.parent).with_suffix("").parts).removesuffix(".__init__"): path
    for path in sorted(PACKAGE.rglob("*.py"))
}


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """--strict fails on any warning."""
    folder = tmp_path_factory.mktemp("site")
    command = [sys.executable, "-m", "mkdocs", "build", "--strict", "--site-dir", folder]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return folder


def text_of(page):
    return "".join(html.unescape(re.sub(r"<[^>]*>", "", page.read_text("utf-8"))).split())


def public_names(path):
    """Read from the source, because some modules need libraries that are not installed."""
    body = ast.parse(path.read_text("utf-8")).body
    for node in body:
        if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) == "__all__":
            return ast.literal_eval(node.value)
    return [node.name for node in body if isinstance(node, (ast.ClassDef, ast.FunctionDef))]


@pytest.mark.parametrize("module", [name for name in MODULES if "._" not in name])
def test_every_exported_name_has_an_entry(site, module):
    page = (site / "api" / f"{module}.html").read_text("utf-8")
    names = [f"{module}.{name}" for name in public_names(MODULES[module]) if name[0] != "_"]
    assert [name for name in names if name not in MODULES and f'id="{name}"' not in page] == []


def test_examples_are_code(site):
    pages = "".join(page.read_text("utf-8") for page in (site / "api").glob("*.html"))
    assert not re.search(r"(<blockquote>\s*){3}", pages)
    assert "x**3" in text_of(site / "api" / "spiraltorch.autograd.html")


def test_the_cpp_reference_has_signatures_and_descriptions(site):
    page = text_of(site / "cpp" / "classspiraltorch_1_1Hierarchy.html")
    assert "subtree(std::string_viewroot)const" in page
    assert "SPIRALTORCH_API" not in page
    assert "Hierarchy" in (site / "cpp" / "annotated.html").read_text("utf-8")


def test_python_and_cpp_are_tabs(site):
    pages = [page.read_text("utf-8") for page in site.glob("*.html")]
    assert any(">Python</label>" in page and ">C++</label>" in page for page in pages)


def test_the_search_finds_guides_and_names(site):
    index = json.loads((site / "search" / "search_index.json").read_text("utf-8"))
    places = {entry["location"] for entry in index["docs"]}
    assert "construction.html" in places
    assert "api/spiraltorch.embed.html#spiraltorch.embed.HierarchyEmbedding.is_ancestor" in places
