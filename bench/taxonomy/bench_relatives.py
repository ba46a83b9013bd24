"""How many parents, ancestors, … an embedding's geometry finds, and how long an answer takes.

python bench/taxonomy/bench_relatives.py [--dims 5,10] [--objectives papers,focused,parent]
        [FILE ...]

"parent" is the goal of this name, which has an objective of its own.

Without files: WordNet's mammals, and the files of Python's standard library as a tree.
"""

import argparse
import os
import pathlib
import random
import sysconfig
import time
from collections.abc import Callable, Iterable

from spiraltorch.embed import EmbeddingGuess, Hierarchy, HierarchyEmbedding

MAMMALS = pathlib.Path(__file__).parents[2] / "data" / "wordnet_mammals.tsv"
PAIRS = 2000  # whose lowest common ancestor is asked for


def standard_library() -> Hierarchy:
    """Each file and folder below the folder that it lies in."""
    root = sysconfig.get_paths()["stdlib"]
    edges = []
    for folder, folders, files in os.walk(root):
        folders[:] = sorted(set(folders) - {"site-packages", "dist-packages", "__pycache__"})
        above = os.path.relpath(folder, root)
        edges += [(os.path.normpath(os.path.join(above, f)), above) for f in folders + files]
    return Hierarchy.from_edges(sorted(edges))


def found(answers: Iterable[EmbeddingGuess]) -> str:
    """Precision, recall and F1 over all pairs of a node and one of its relatives."""
    right = guessed = own = 0
    for answer in answers:
        both = sum(answer.in_hierarchy or ())
        right += both
        guessed += len(answer)
        own += both + len(answer.missing or ())
    precision, recall = right / max(1, guessed), right / max(1, own)
    f1 = 2 * right / max(1, guessed + own)
    return f"{precision:.3f} / {recall:.3f} / {f1:.3f}"


def asked(hierarchy: Hierarchy) -> list[tuple[str, str]]:
    """Pairs of nodes below the same one, which is drawn among the first node's ancestors."""
    chance = random.Random(0)
    names = list(hierarchy.nodes)
    above = {name: [name] for name in names}
    below = {name: [name] for name in names}
    for child, parent, _ in hierarchy.closure("drop").edges:
        above[names[child]].append(names[parent])
        below[names[parent]].append(names[child])
    pairs: list[tuple[str, str]] = []
    while len(pairs) < PAIRS:
        first = chance.choice(names)
        second = chance.choice(below[chance.choice(above[first])])
        if first != second:
            pairs.append((first, second))
    return pairs


def microseconds(ask: Callable[[str], EmbeddingGuess], names: list[str]) -> str:
    """CPU time of a question, once the embedding has been asked before."""
    some = random.Random(1).choices(names, k=300)
    for name in some:
        ask(name)
    began = time.process_time()
    for name in some:
        ask(name)
    return f"{(time.process_time() - began) / len(some) * 1e6:.0f}"


def row(e: HierarchyEmbedding, hierarchy: Hierarchy) -> list[str]:
    names = list(e.names)
    roots = set(hierarchy.roots())
    below = [name for name in names if name not in roots]
    parents = [e.closest_parents(name, 1, hierarchy=hierarchy) for name in below]
    common = [e.lowest_common_ancestor(a, b, hierarchy=hierarchy) for a, b in asked(hierarchy)]
    return [
        f"{sum(any(p.in_hierarchy or ()) for p in parents) / len(below):.3f}",
        found(e.ancestors(name, hierarchy) for name in names),
        found(e.children(name, hierarchy) for name in names),
        f"{sum(any(c.in_hierarchy or ()) for c in common) / PAIRS:.3f}",
        microseconds(e.ancestors, names),
        microseconds(e.children, names),
        microseconds(e.descendants, names),
    ]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0] if __doc__ else None)
    parser.add_argument("files", nargs="*")
    parser.add_argument("--dims", default="5,10")
    parser.add_argument("--objectives", default="papers,focused,parent")
    args = parser.parse_args()
    hierarchies = {pathlib.Path(path).stem: Hierarchy.read(path) for path in args.files}
    if not hierarchies:
        hierarchies = {"mammals": Hierarchy.read(MAMMALS), "files": standard_library()}
    print(
        "| hierarchy | objective | dim | direct parent | ancestors, P / R / F1 "
        "| children, P / R / F1 | common ancestor | µs: ancestors | children | descendants |"
    )
    print("|---" * 10 + "|")
    for name, hierarchy in hierarchies.items():
        for objective in args.objectives.split(","):
            for dim in map(int, args.dims.split(",")):
                if objective == "parent":
                    embedding = HierarchyEmbedding(dim=dim, goal="parent", seed=0)
                else:
                    embedding = HierarchyEmbedding(dim=dim, objective=objective, seed=0)
                embedding.fit(hierarchy)
                cells = [name, objective, str(dim), *row(embedding, hierarchy)]
                print("| " + " | ".join(cells) + " |", flush=True)


if __name__ == "__main__":
    main()
