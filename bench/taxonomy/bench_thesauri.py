"""Counts the triples that SKOS thesauri gain and lose when they are read and written again.

python bench/taxonomy/bench_thesauri.py FILE...

rdflib parses the source and the output. Types, and skos:broader or skos:narrower whose inverse the
source states, do not count as added. Blank nodes are compared by their statements alone.
"""

from __future__ import annotations

import sys
import tempfile
import warnings
from collections import Counter
from pathlib import Path

import rdflib
from rdflib.namespace import RDF, SKOS

from spiraltorch.hierarchy import Hierarchy

INVERSES: dict[rdflib.term.Node, rdflib.term.Node] = {
    SKOS.broader: SKOS.narrower,
    SKOS.narrower: SKOS.broader,
}
BLANK = rdflib.BNode("blank")
Triples = Counter[tuple[rdflib.term.Node, ...]]


def triples_of(path: Path) -> Triples:
    graph = rdflib.Graph().parse(path)
    return Counter(
        tuple(BLANK if isinstance(term, rdflib.BNode) else term for term in triple)
        for triple in graph
    )


def count_added(source: Triples, output: Triples) -> int:
    inverses = {(o, INVERSES[p], s) for s, p, o in source if p in INVERSES}
    return sum(
        count
        for triple, count in (output - source).items()
        if triple[1] != RDF.type and triple not in inverses
    )


def measure(path: Path, folder: Path) -> list[object]:
    thesaurus = Hierarchy.read(path)
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        thesaurus.write(folder / "out.ttl")
    source, output = triples_of(path), triples_of(folder / "out.ttl")

    thesaurus.write(folder / "out.csv")
    changes = thesaurus.diff(Hierarchy.read(folder / "out.csv"))
    sizes = [len(thesaurus), len(thesaurus.languages()), source.total()]
    losses = [count_added(source, output), (source - output).total(), len(caught)]
    return [path.name, *sizes, *losses, len(changes)]


def main() -> None:
    warnings.simplefilter("ignore")
    print("file\tnodes\tlanguages\ttriples\tadded\tlost\twarnings\tchanges through CSV")
    for name in sys.argv[1:]:
        with tempfile.TemporaryDirectory() as folder:
            print(*measure(Path(name), Path(folder)), sep="\t", flush=True)


if __name__ == "__main__":
    main()
