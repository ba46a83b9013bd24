#!/usr/bin/env python3
"""Train the parent rankers that SemanticIndex ships, in src/semantic/resources.

    tools/train_ranker.py shopify.tsv.gz wordnet_food.tsv.gz

The shipped ones were trained on Shopify's Standard Product Taxonomy 0.16.0 (MIT) and on the 2,463
synsets below "food" in WordNet 3.0. A table has the columns id, parent, name and held; rows with
held = 1 are left out. They must be those that `held_out` of bench_semantic.py draws for its test.
Run from the repository root, then build again.
"""

import csv
import gzip
import json
import sys
import tempfile
from pathlib import Path

from spiraltorch import Hierarchy
from spiraltorch.semantic import SemanticIndex, SentenceEncoder


def training_rows(path: str) -> Hierarchy:
    with gzip.open(path, "rt", encoding="utf-8") as file:
        rows = list(csv.DictReader(file, delimiter="\t", quoting=csv.QUOTE_NONE))
    with tempfile.TemporaryDirectory() as folder:
        table = Path(folder) / "rows.json"
        kept = [row for row in rows if row.pop("held") != "1"]
        table.write_text(json.dumps(kept))
        return Hierarchy.read(table)


def main() -> None:
    hierarchies = [training_rows(path) for path in sys.argv[1:]]
    for name, encoder in (("encoder", SentenceEncoder()), ("ngram", None)):
        indexes = [SemanticIndex(hierarchy, encoder) for hierarchy in hierarchies]
        weights = json.loads(SemanticIndex._train_ranker(indexes))  # type: ignore[attr-defined]
        rounded = [[float(f"{x:.4g}") for x in tensor] for tensor in weights]
        text = json.dumps(rounded, separators=(",", ":"))
        Path(f"src/semantic/resources/{name}_ranker.json").write_text(text + "\n")


if __name__ == "__main__":
    main()
