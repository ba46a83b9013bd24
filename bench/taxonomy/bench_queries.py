"""Exact queries beside NetworkX and rustworkx, similarity beside NLTK, and the time of `diff`.

python bench/taxonomy/bench_queries.py [--nodes 1000000] [--nltk WORDNET_FOLDER]

Times are CPU microseconds for each pair of random nodes. The peers get fewer pairs, and their
graphs are built beforehand, as our index is.
"""

# mypy: disable-error-code="import-untyped, import-not-found"

import argparse
import gc
import pathlib
import sys
import tempfile
from typing import Any

import networkx as nx
import numpy as np
import rustworkx as rx

from spiraltorch.hierarchy import Hierarchy

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import timed

PAIRS, PEER_PAIRS = 500_000, 2000


def pairwise(h: Hierarchy) -> None:
    rng = np.random.default_rng(0)
    names, edges = h.nodes, [(child, parent) for child, parent, _ in h.edges]
    rows = rng.integers(len(h), size=(2, PAIRS), dtype=np.int32)
    a, b = ([names[i] for i in side] for side in rows.tolist())
    few, few_rows = list(zip(a, b, strict=True))[:PEER_PAIRS], rows.T[:PEER_PAIRS].tolist()
    print(f"  index: {timed(lambda: h.distance(a[0], b[0]))[0]:.3f} s")
    down = nx.DiGraph((names[parent], names[child]) for child, parent in edges)
    up = down.reverse(copy=False)
    rust = rx.PyDiGraph()
    rust.extend_from_edge_list(edges)
    gc.freeze()

    def rust_common(x: int, y: int) -> list[int]:  # rustworkx has no function for it
        common = (rx.descendants(rust, x) | {x}) & (rx.descendants(rust, y) | {y})
        return list(common.difference(*map(rust.successor_indices, common)))

    # NetworkX checks the whole graph for cycles before its first result; that is not counted.
    results = nx.all_pairs_lowest_common_ancestor(down, [(names[0], names[0]), *few])
    next(results)
    common = (
        lambda: [c for _, c in results],
        lambda: [rust_common(x, y) for x, y in few_rows],
    )
    peers = {
        "is_ancestor": (
            lambda: [x != y and nx.has_path(up, y, x) for x, y in few],
            lambda: [x in rx.descendants(rust, y) for x, y in few_rows],
        ),
        "lowest_common_ancestor": common,
    }
    for name, (networkx, rustworkx) in peers.items():
        seconds, theirs = timed(networkx)
        times = [seconds / PEER_PAIRS, timed(rustworkx)[0] / PEER_PAIRS]
        print(f"  {name}: NetworkX {times[0] * 1e6:.1f}, rustworkx {times[1] * 1e6:.2f}")
        for ours in [name, name + "s"] if networkx is common[0] else [name]:
            query = getattr(h, ours)
            by_name = timed(lambda: query(a, b))[0] / PAIRS  # noqa: B023
            by_index = timed(lambda: query(*rows, by_index=True))[0] / PAIRS  # noqa: B023
            print(f"    {ours}: by name {by_name * 1e6:.3f}, by index {by_index * 1e6:.3f}")
        found = query(a[:PEER_PAIRS], b[:PEER_PAIRS])
        assert all(t == f or t in f for t, f in zip(theirs, found, strict=True))
    for among in (None, "leaves"):
        each = [timed(lambda: h.most_similar(x, 10, among))[0] * 1e6 for x, _ in few]  # noqa: B023
        print(f"  most_similar, among={among}: mean {np.mean(each):.0f}, most {max(each):.0f}")
    gc.unfreeze()


def table(kind: str, parents: list[int]) -> list[str]:
    below = list(enumerate(parents))[1:]
    if kind == "ids":
        return ["id,parent_id,name", "0,,Root", *(f"{i},{p},Node {i}" for i, p in below)]
    if kind == "names":
        return ["child,parent", *(f"n{i},n{p}" for i, p in below)]
    paths = ["Root"]  # ten nodes share each label
    for i, p in below:
        paths.append(f"{paths[p]} > n{i % (len(parents) // 10)}")
    return ["path", *paths]


def diff(parents: Any) -> None:
    rng, size = np.random.default_rng(1), len(parents)
    changed = parents.copy()
    moved = rng.choice(np.arange(1000, size), 1000, replace=False)
    changed[moved] = rng.integers(1000, size=1000)
    for kind in ("ids", "names", "paths"):
        with tempfile.TemporaryDirectory() as folder:
            paths = [pathlib.Path(folder, name) for name in ("old.csv", "new.csv")]
            for path, version in zip(paths, (parents, changed), strict=True):
                path.write_text("\n".join(table(kind, version.tolist())))
            reading, (old, new) = timed(lambda: [Hierarchy.read(p) for p in paths])  # noqa: B023
        seconds, found = timed(lambda: old.diff(new))  # noqa: B023
        print(f"  diff by {kind}: {seconds:.2f} s, reading both {reading:.2f} s; {found!r}")


def nltk_agreement(h: Hierarchy, folder: str) -> None:
    from nltk.corpus.reader.wordnet import WordNetCorpusReader

    class Reader(WordNetCorpusReader):  # type: ignore[misc]
        def map_wn(self, version: str = "") -> None:
            """Needs no other version of WordNet."""

    wordnet, names = Reader(folder, None), h.nodes
    rows = np.random.default_rng(0).integers(len(h), size=(5000, 2))
    pairs = [(names[i], names[j]) for i, j in rows]
    in_tree = np.array(
        [all(len(h.parents(x)) < 2 for x in h.path(a) + h.path(b)) for a, b in pairs]
    )
    for ours, theirs in (("path", "path_similarity"), ("wu_palmer", "wup_similarity")):
        expected = [getattr(wordnet.synset(a), theirs)(wordnet.synset(b)) for a, b in pairs]
        error = h.similarity(rows[:, 0], rows[:, 1], ours, by_index=True) - expected
        same = abs(error) < 1e-12
        print(f"  {ours} equals NLTK's for {same.mean():.2%} of pairs,", end=" ")
        print(f"{same[in_tree].mean():.2%} of {in_tree.sum()} with one path each;", end=" ")
        print(f"differences from {error.min():.3f} to {error.max():.3f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, default=1_000_000)
    parser.add_argument("--nltk", help="WordNet 3.0 as NLTK's corpus has it")
    args = parser.parse_args()
    print("WordNet's nouns")
    nouns = Hierarchy.wordnet_nouns(args.nltk)
    pairwise(nouns)
    if args.nltk:
        nltk_agreement(nouns, args.nltk)
    print(f"A random recursive tree of {args.nodes} nodes")
    parents = (np.random.default_rng(0).random(args.nodes) * np.arange(args.nodes)).astype(np.int64)
    parents[0] = -1
    pairwise(Hierarchy.from_parents(parents))
    diff(parents)


if __name__ == "__main__":
    main()
