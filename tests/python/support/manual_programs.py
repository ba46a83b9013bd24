"""Finds the programs of the manual's pages."""

import re
import shutil
from dataclasses import dataclass

from conftest import ROOT

DOCS = ROOT / "docs"
PAGES = [ROOT / "README.md", ROOT / "python" / "README.md", *sorted(DOCS.rglob("*.md"))]
BEGINS = {"python": r"import |from ", "cpp": r"#include "}
FILES = {  # that pages read
    "taxonomy.csv": "name,parent\ndog,mammal\ncat,mammal\nmammal,animal\n",
    "points.csv": "x,y,label\n0,1,0\n1,0,1\n0.5,2,0\n",
}
# Libraries that may be missing.
OTHERS = r"^(?:import|from) (?:spiraltorch\.)?(duckdb|jax|pandas|pyarrow|sklearn|torch)\b"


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


def makers(program):
    """The page's earlier programs that save a file which this one names."""
    text = "".join(piece.text for piece in program)
    for earlier in programs("python", [p for p in PAGES if p.name == program[0].page]):
        saved = re.findall(r'save\(("[^"]+")[,)]', "".join(piece.text for piece in earlier))
        if earlier[0].line < program[0].line and any(name in text for name in saved):
            yield earlier


def add_files(folder):
    """Puts the files that pages read into a folder."""
    for name in ("data", "examples"):
        (folder / name).symlink_to(ROOT / name)
    shutil.copy(ROOT / "examples" / "pets.csv", folder / "new.csv")
    for name, text in FILES.items():
        (folder / name).write_text(text, encoding="utf-8")
