"""Opens trained embeddings with and without the numbers of their nodes' ancestors.

Exit 0 only if each gives the ancestors that it gave when it was stored. `--make` wrote the files,
once with version 0.7.0, which estimates those numbers, and once with 0.8.0, which stores them.
"""

import json
import pathlib
import pickle
import sys

from spiraltorch.embed import Hierarchy, HierarchyEmbedding

FILES = pathlib.Path(__file__).resolve().parent / "files"


def ancestors_in(embedding: HierarchyEmbedding) -> dict[str, list[str]]:
    return {name: list(embedding.ancestors(name).names) for name in embedding.names[::6]}


def make(kind: str) -> None:
    """A history of 40 commits, in which every third merges a branch."""
    edges = [(i, i - (2 if i % 3 == 2 else 1)) for i in range(1, 40)]
    edges += [(i, i - 2) for i in range(3, 40, 3)]
    commits = Hierarchy.from_edges([(str(child), str(parent)) for child, parent in edges])
    embedding = commits.embed(dim=5, method="train")
    path = FILES / f"ancestors-{kind}.safetensors"
    embedding.save(path, hierarchy=kind == "estimated")
    path.with_suffix(".pickle").write_bytes(pickle.dumps(embedding.report(commits).comparison))
    path.with_suffix(".json").write_text(json.dumps(ancestors_in(embedding)) + "\n")


def check(kind: str) -> None:
    path = FILES / f"ancestors-{kind}.safetensors"
    stored = json.loads(path.with_suffix(".json").read_text())
    assert ancestors_in(HierarchyEmbedding.load(path)) == stored, kind
    settings = pickle.loads(path.with_suffix(".pickle").read_bytes()).settings
    assert [(one.dim, one.method) for one in settings] == [(d, "train") for d in (5, 10, 20, 5)]


def check_upgrade() -> None:
    """Resuming a finished training runs no epoch, but counts the ancestors."""
    embedding = HierarchyEmbedding.load(FILES / "ancestors-estimated.safetensors")
    embedding.resume()
    assert len(embedding.ancestors("30")) == len(embedding.hierarchy.ancestors("30"))


if __name__ == "__main__":
    if sys.argv[1:2] == ["--make"]:
        make(sys.argv[2])
    else:
        check("estimated")
        check("counted")
        check_upgrade()
