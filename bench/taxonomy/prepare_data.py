"""Converts public data into the files that the benchmarks read.

    python bench/taxonomy/prepare_data.py FILE SOURCE

FILE is written into the current folder. Its SOURCE is:

product_taxonomy.tsv  taxonomy.en-US.txt, Google's product taxonomy of 2021-09-21
gene_ontology.tsv     GO.sqlite of Debian 12's r-bioc-go.db
clinc150.tsv.gz       a clone of github.com/clinc/oos-eval
banking77.tsv.gz      a clone of github.com/jianguoz/Few-Shot-Intent-Detection
nlupp.tsv             a clone of github.com/PolyAI-LDN/task-specific-datasets
definitions.tsv.gz    /usr/share/wordnet/data.noun of Debian's wordnet-base
"""

# mypy: disable-error-code="import-not-found, no-untyped-call"

import argparse
import gzip
import json
import random
import sys
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

Rows = Iterator[tuple[str, ...]]  # the header comes first


def lines_of(file: Path) -> list[str]:
    return file.read_text(encoding="utf-8").splitlines()


def product_taxonomy(file: Path) -> Rows:
    """Categories are named by their whole paths."""
    yield "child", "parent"
    for path in lines_of(file):
        if " > " in path:
            yield path, path.rpartition(" > ")[0]


def gene_ontology(database: Path) -> Rows:
    """The is-a edges of the biological processes."""
    sys.path.append(str(Path(__file__).resolve().parents[2] / "examples"))
    from gene_ontology import load

    yield "child", "parent"
    yield from load(database).edges_by_name()


def clinc150(clone: Path) -> Rows:
    """The texts that are out of scope are left out."""
    domains = json.loads((clone / "data/domains.json").read_bytes())
    domain_of = {intent: domain for domain, intents in domains.items() for intent in intents}
    splits = json.loads((clone / "data/data_full.json").read_bytes())

    yield "split", "domain", "intent", "text"
    for split in ("train", "val", "test"):
        for text, intent in splits[split]:
            yield split, domain_of[intent], intent, text


def banking77(clone: Path) -> Rows:
    """The first two splits have 5 and 10 examples of each class."""
    yield "split", "label", "text"
    for split in ("train_5", "train_10", "train", "test"):
        folder = clone / "Datasets/BANKING77" / split
        labels, texts = lines_of(folder / "label"), lines_of(folder / "seq.in")
        for label, text in zip(labels, texts, strict=True):
            yield split.replace("_", ""), label, text


def nlupp(clone: Path) -> Rows:
    """The texts on banking that have an intent."""
    yield "intents", "text"
    for fold in range(20):
        for row in json.loads((clone / f"nlupp/data/banking/fold{fold}.json").read_bytes()):
            if row.get("intents"):
                yield ";".join(row["intents"]), row["text"]


def definitions(file: Path) -> Rows:
    """Definitions of nouns with their ancestors at the depths 4 and 6, by first hypernyms. Each
    class that has 130 nouns gives 100 of them for training and 30 for the test."""
    parents, texts = {}, {}
    for line in lines_of(file):
        if not line.startswith(" "):  # the licence is indented
            fields, gloss = line.split(" | ", 1)
            offset, *words = fields.split()
            texts[offset] = gloss.split(";")[0]
            if "@" in words:
                parents[offset] = words[words.index("@") + 1]

    classes = defaultdict(list)
    for offset, text in texts.items():
        path = [offset]
        while path[0] in parents:
            path.insert(0, parents[path[0]])
        if len(path) > 7:
            classes[path[4], path[6]].append(text)

    yield "split", "group", "class", "text"
    for (group, label), members in classes.items():
        if len(members) >= 130:
            for number, text in enumerate(random.Random(0).sample(members, 130)):
                yield "train" if number < 100 else "test", group, label, text


CONVERTERS = {
    "product_taxonomy.tsv": product_taxonomy,
    "gene_ontology.tsv": gene_ontology,
    "clinc150.tsv.gz": clinc150,
    "banking77.tsv.gz": banking77,
    "nlupp.tsv": nlupp,
    "definitions.tsv.gz": definitions,
}


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("file", choices=CONVERTERS, metavar="FILE")
    parser.add_argument("source", type=Path, metavar="SOURCE")
    options = parser.parse_args()

    # The tables have no quoting, so a cell must have no tab or line break.
    rows = CONVERTERS[options.file](options.source)
    lines = ["\t".join(" ".join(cell.split()) for cell in row) + "\n" for row in rows]
    table = "".join(lines).encode()
    Path(options.file).write_bytes(gzip.compress(table) if options.file.endswith(".gz") else table)
    print(f"{options.file}: {len(lines) - 1} rows")


if __name__ == "__main__":
    main()
