"""Finds the programs of the manual's pages."""

import re
from dataclasses import dataclass

from conftest import ROOT

DOCS = ROOT / "docs"
PAGES = [ROOT / "README.md", ROOT / "python" / "README.md", *sorted(DOCS.rglob("*.md"))]
BEGINS = {"python": r"import |from ", "cpp": r"#include "}


@dataclass
class Piece:
    """Code between two lines of a page."""

    page: str
    line: int
    text: str

    def promised(self):
        """The words that its last comments say it prints."""
        comments = re.search(r"(?:^(?:#|//) .*\n)*\Z", self.text, flags=re.MULTILINE)[0]
        return re.sub(r"^(?:#|//) ", "", comments, flags=re.MULTILINE).split()

    def check(self, printed):
        if words := self.promised():
            assert printed.split()[-len(words) :] == words, f"{self.page}:{self.line}"


def pieces(language, page):
    text = page.read_text(encoding="utf-8")
    block = rf"^```{language}\n(.*?)^```"
    for match in re.finditer(block, text, flags=re.DOTALL | re.MULTILINE):
        yield Piece(page.name, text.count("\n", 0, match.start(1)), match[1])


def programs(language, pages=PAGES):
    """Each as a list of its pieces."""
    found = []
    for page in pages:
        goes_on = False
        for piece in pieces(language, page):
            if goes_on and not re.match(BEGINS[language], piece.text):
                found[-1].append(piece)
            else:
                found.append([piece])
            goes_on = True
    return found
