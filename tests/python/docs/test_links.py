"""Links of the pages, and the files that they name, lead somewhere."""

import pathlib
import re

import pytest
from conftest import ROOT

PAGES = [
    *(ROOT / name for name in ("README.md", "CONTRIBUTING.md", "MAINTAINING.md", "CHANGELOG.md")),
    *sorted((ROOT / "docs").rglob("*.md")),
    *sorted((ROOT / "src").rglob("README.md")),
    *sorted((ROOT / "python").glob("*/**/README.md")),
    ROOT / "bench" / "README.md",
    ROOT / "cmake" / "README.md",
]
FOLDERS = "bench|data|docs|examples|include|src|tests|tools"


def prose(page: pathlib.Path) -> str:
    """The page without its blocks of code."""
    text = page.read_text(encoding="utf-8")
    return re.sub(r"^```.*?^```", "", text, flags=re.DOTALL | re.MULTILINE)


def anchors(page: pathlib.Path) -> set[str]:
    """What GitHub calls the page's headings: small letters, hyphens for blanks, no other signs."""
    found: set[str] = set()
    for heading in re.findall(r"^#+ +(.+)$", prose(page), flags=re.MULTILINE):
        name = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
        count = sum(re.fullmatch(rf"{name}(-\d+)?", other) is not None for other in found)
        found.add(f"{name}-{count}" if count else name)
    return found


def lost_links(page: pathlib.Path) -> list[str]:
    """Relative links to nothing. Those of other sites are not looked at."""
    lost = []
    for link in re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`]*`", "", prose(page))):
        path, _, anchor = link.partition("#")
        target = page.parent / path if path else page
        if re.match(r"\w+:", link):
            continue
        if not target.exists() or (anchor and anchor not in anchors(target)):
            lost.append(link)
    return lost


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_links_lead_somewhere(page: pathlib.Path) -> None:
    assert lost_links(page) == []


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_files_that_are_named_exist(page: pathlib.Path) -> None:
    named = re.findall(rf"`((?:{FOLDERS})/[\w./-]+)", prose(page))
    patterns = [re.sub(r"(?<=/)(LAYER|AREA)\b", "*", name) for name in named]
    assert [pattern for pattern in patterns if not any(ROOT.glob(pattern.rstrip("/")))] == []


def test_lost_links_are_found(tmp_path: pathlib.Path) -> None:
    page = tmp_path / "page.md"
    page.write_text(
        "# A `name` & more\n# Twice\n# Twice\n[a](#a-name--more) [b](#twice-1) [c](https://x.org)\n"
        "[d](#twice-2) [e](none.md) `[f](code)`\n```\n[g](block)\n```\n",
        encoding="utf-8",
    )
    assert lost_links(page) == ["#twice-2", "none.md"]
