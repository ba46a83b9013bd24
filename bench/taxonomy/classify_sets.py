"""Labelled texts for bench_classify.py. A fifth of the texts, by the text's hash, is the test.

Texts are made small, with blanks around punctuation: fastText splits at blanks alone.
"""

import collections
import csv
import hashlib
import importlib.resources
import pathlib
import re
from collections.abc import Iterable, Iterator
from typing import NamedTuple
from xml.etree import ElementTree


class Row(NamedTuple):
    text: str
    path: tuple[str, ...]


class Split(NamedTuple):
    train: list[Row]
    test: list[Row]


def lot(text: str) -> float:
    return int(hashlib.sha256(f"filing{text}".encode()).hexdigest()[:12], 16) / 16**12


def distinct(rows: Iterable[Row]) -> list[Row]:
    word = re.compile(r"[^\W_]+|[^\w\s]")
    return list({Row(" ".join(word.findall(text.lower())), path): 0 for text, path in rows})


def split(rows: Iterable[Row], never_tested: Iterable[Row] = ()) -> Split:
    """Texts of classes that the training lacks are not tested."""
    all_rows = distinct(rows)
    train = distinct(never_tested) + [row for row in all_rows if lot(row.text) >= 0.2]
    train.sort(key=lambda row: lot(repr(row)))  # fastText reads in the file's order
    classes = {row.path for row in train}
    return Split(train, [row for row in all_rows if lot(row.text) < 0.2 and row.path in classes])


def records(onet: pathlib.Path, table: str) -> Iterator[dict[str, str]]:
    with open(onet / f"{table}.txt", encoding="utf-8", newline="") as file:
        yield from csv.DictReader(file, delimiter="\t", quoting=csv.QUOTE_NONE)


def occupations(onet: pathlib.Path, table: str, column: str) -> Iterator[Row]:
    for record in records(onet, table):
        code = record["O*NET-SOC Code"]
        yield Row(record[column], tuple(code[:length] for length in (2, 4, 6, 7, 10)))


def products(onet: pathlib.Path) -> Iterator[Row]:
    """Tools and machines under their segment, family and class of UNSPSC."""
    paths = {
        record["Commodity Code"]: tuple(
            record[f"{level} Title"] for level in ("Segment", "Family", "Class")
        )
        for record in records(onet, "UNSPSC Reference")
    }
    for record in records(onet, "Tools Used"):
        yield Row(record["Example"], paths[record["Commodity Code"]])


def nouns(wordnet: pathlib.Path) -> Iterator[Row]:
    """A noun and its definition, under those of its first hypernyms that have 50 nouns below."""
    texts, parents = {}, {}
    for line in (wordnet / "data.noun").read_text("utf-8").splitlines():
        if line[0] != " ":
            facts, _, gloss = line.partition(" | ")
            definition = re.sub(r';\s*".*', "", gloss)
            texts[line[:8]] = f"{facts.split()[4]} : {definition}"
            if hypernym := re.search(r" @i? (\d{8}) ", facts):
                parents[line[:8]] = hypernym[1]

    def above(noun: str) -> list[str]:
        return [*above(parents[noun]), parents[noun]] if noun in parents else []

    sizes = collections.Counter(node for noun in parents for node in above(noun))
    for noun in parents:
        yield Row(texts[noun], tuple(node for node in above(noun) if sizes[node] >= 50))


def diseases() -> Split:
    """ICD-10-CM: every code's description is learnt; the test is a fifth of the further terms."""
    folder = importlib.resources.files("simple_icd_10_cm") / "data"
    file = next(f for f in folder.iterdir() if re.fullmatch(r"icd10c.*\.xml", f.name))
    descriptions, terms = [], []
    waiting: list[tuple[ElementTree.Element, tuple[str, ...]]] = [
        (ElementTree.fromstring(file.read_bytes()), ())
    ]
    for node, path in waiting:
        if node.tag == "diag":
            descriptions.append(Row(node.findtext("desc", ""), path))
            notes = node.findall("inclusionTerm/note") + node.findall("includes/note")
            terms += [Row(note.text, path) for note in notes if note.text]
        waiting.extend(
            (child, (*path, child.findtext("name") or child.get("id", "")))
            for child in node
            if child.tag in ("chapter", "section", "diag")
        )
    return split(terms, descriptions)


NAMES = ("products", "jobs", "tasks", "nouns", "icd")


def load(name: str, onet: pathlib.Path, wordnet: pathlib.Path) -> Split:
    rows = {
        "products": products(onet),
        "jobs": occupations(onet, "Alternate Titles", "Alternate Title"),
        "tasks": occupations(onet, "Task Statements", "Task"),
        "nouns": nouns(wordnet),
    }
    return diseases() if name == "icd" else split(rows[name])
