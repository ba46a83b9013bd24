"""Opens inexact constructions with and without the numbers of their nodes' ancestors.

Exit 0 only if each gives the ancestors that it gave when it was stored, and its report opens.
`--make` wrote the files, once with version 0.8.0 ("caps") and once with 0.9.0 ("counted").
"""

import json
import pathlib
import pickle
import random
import sys
import warnings

from spiraltorch.embed import Hierarchy, HierarchyEmbedding

FILES = pathlib.Path(__file__).resolve().parent / "files"


def ancestors_in(embedding: HierarchyEmbedding) -> dict[str, list[str]]:
    return {name: list(embedding.ancestors(name).names) for name in embedding.names[::3]}


def make(kind: str) -> None:
    """Each of 80 packages needs up to two earlier ones."""
    chance = random.Random(0)
    edges = {(str(i), str(chance.randrange(i))) for i in range(1, 80) for _ in range(2)}
    warnings.simplefilter("ignore")
    embedding = Hierarchy.from_edges(sorted(edges)).embed(dim=6, method="construct")
    path = FILES / f"inexact-{kind}.safetensors"
    embedding.save(path)
    path.with_suffix(".pickle").write_bytes(pickle.dumps(embedding.report(compare=False)))
    path.with_suffix(".json").write_text(json.dumps(ancestors_in(embedding)) + "\n")


def check(kind: str) -> None:
    path = FILES / f"inexact-{kind}.safetensors"
    embedding = HierarchyEmbedding.load(path)
    assert (embedding.exact_nodes or 80) < 80, kind
    assert ancestors_in(embedding) == json.loads(path.with_suffix(".json").read_text()), kind
    report = pickle.loads(path.with_suffix(".pickle").read_bytes())
    assert (report.ancestors_f1 is None) == (kind == "caps")


if __name__ == "__main__":
    if sys.argv[1:2] == ["--make"]:
        make(sys.argv[2])
    else:
        check("caps")
        check("counted")
