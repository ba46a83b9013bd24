#!/usr/bin/env python3
"""Compares a trained embedding's answers with NumPy in float64, on large cases; takes minutes.

    python tools/check_reference.py                       # the tables below
    python tools/check_reference.py neighbours --fast     # few epochs
    python tools/check_reference.py files --most 80000    # 2-D float64 embeddings saved and resumed
    python tools/check_reference.py speed                 # nearest_many and evaluate, milliseconds

Needs numpy and WordNet's database (Debian: wordnet-base). Exit code 1 where an answer is wrong.
"""

import argparse
import pathlib
import sys
import tempfile
import time
from collections.abc import Callable
from functools import partial
from typing import Any

import numpy as np

from spiraltorch.embed import EmbeddingProgress, Hierarchy, HierarchyEmbedding

QUERIES, NEAREST = 1000, 10


def forest(trees: int, nodes: int) -> Hierarchy:
    """Ternary trees side by side."""
    each = nodes // trees
    parents = [-1 if i % each == 0 else i - i % each + (i % each - 1) // 3 for i in range(nodes)]
    return Hierarchy.from_parents(parents)


def chain(nodes: int) -> Hierarchy:
    return Hierarchy.from_parents([i - 1 for i in range(nodes)])


def cases(fast: bool) -> list[tuple[str, Callable[[], Hierarchy], dict[str, Any]]]:
    """Name, hierarchy, options."""
    epochs: dict[str, Any] = {"epochs": 20} if fast else {}
    plane: dict[str, Any] = {"dim": 2, **epochs}
    return [
        ("mammals, 2-D float32", Hierarchy.wordnet_mammals, plane),
        ("mammals, 2-D float64", Hierarchy.wordnet_mammals, {**plane, "dtype": "float64"}),
        (
            "nouns, 10-D focused",
            Hierarchy.wordnet_nouns,
            {"dim": 10, "objective": "focused", **epochs},
        ),
        ("forest of 30 trees, 3,000 nodes, 2-D", lambda: forest(30, 3000), plane),
        ("chain of 1,500, 2-D", lambda: chain(1500), plane),
    ]


def right_neighbours(x: np.ndarray, u: int) -> tuple[np.ndarray, np.ndarray, float]:
    """The ten nearest of row u in float64, all distances, and how far rounding may move one."""
    gap = 1 - np.einsum("ij,ij->i", x, x)
    apart = x - x[u]
    d = 2 * np.arcsinh(np.sqrt(np.einsum("ij,ij->i", apart, apart) / (gap * gap[u])))
    d[u] = np.inf
    best = np.argpartition(d, NEAREST)[:NEAREST]
    return best[np.argsort(d[best], kind="stable")], d, 2e-16 / gap[best].min() + 2e-16 / gap[u]


def check_neighbours(args: argparse.Namespace) -> bool:
    good = True
    print("| embedding | beyond radius 12.2 | ten of ten | only ties differ |\n|---|---|---|---|")
    for name, make, options in cases(args.fast):
        e = HierarchyEmbedding(seed=0, **options)
        e.fit(make())
        x = np.asarray(e)
        rows = np.random.default_rng(0).choice(len(e), min(QUERIES, len(e)), replace=False)
        found = e.nearest_many([e.names[u] for u in rows], NEAREST).indices.tolist()
        whole = ties = 0
        for u, got in zip(rows, found, strict=True):
            want, d, slack = right_neighbours(x, u)
            whole += set(got) == set(want)
            ties += set(got) != set(want) and np.abs(d[got] - d[want]).max() <= slack + 1e-13
        beyond = 2 * np.arctanh(np.linalg.norm(x, axis=1)) > 12.2061
        print(f"| {name} | {beyond.mean():.0%} | {whole} of {len(rows)} | {ties} |", flush=True)
        good = good and whole + ties == len(rows)
    return good


def check_files(args: argparse.Namespace) -> bool:
    good = True
    print("| nodes | largest radius | loads | same bits resumed | seconds |\n|---|---|---|---|---|")
    with tempfile.TemporaryDirectory() as folder:
        path = pathlib.Path(folder, "e.safetensors")
        for nodes in (1000, 4000, 16000, 40000, 80000):
            if nodes > args.most:
                break
            tree = Hierarchy.from_parents([-1] + [(i - 1) // 3 for i in range(1, nodes)])
            # Few epochs do where leaves start far out: at radius 20.
            far: dict[str, Any] = (
                {} if nodes == 1000 else {"init_radius": float(np.tanh(10)), "epochs": 4}
            )
            e = HierarchyEmbedding(dim=2, dtype="float64", burn_in=2, seed=0, **far)
            began = time.perf_counter()
            middle = 100 if nodes == 1000 else 3

            def save_once(
                progress: EmbeddingProgress, e: HierarchyEmbedding = e, epoch: int = middle
            ) -> None:
                if progress.epoch == epoch:
                    e.save(path)

            e.fit(tree, save_once)
            whole = np.asarray(e)
            back = HierarchyEmbedding.load(path)
            back.resume(tree)
            same = bool((np.asarray(back) == whole).all())
            e.save(path)
            loads = bool((np.asarray(HierarchyEmbedding.load(path)) == whole).all())
            gap = 1 - (whole * whole).sum(1)
            radius = np.log((1 + np.sqrt(1 - gap)) ** 2 / gap).max()
            spent = time.perf_counter() - began
            print(f"| {nodes:,} | {radius:.1f} | {loads} | {same} | {spent:.0f} |", flush=True)
            good = good and loads and same
    return good


def median_ms(call: Callable[[], object], times: int) -> float:
    spent = []
    for _ in range(times):
        began = time.perf_counter()
        call()
        spent.append(time.perf_counter() - began)
    return 1000 * float(np.median(spent))


def measure(args: argparse.Namespace) -> bool:
    """Times alone: run it with two installations in turn to compare them."""
    nouns = Hierarchy.wordnet_nouns()
    for dim in (2, 10, 50):
        e = HierarchyEmbedding(dim=dim, epochs=5, burn_in=0, seed=0)
        e.fit(nouns)
        names = e.names[:: len(e) // QUERIES][:QUERIES]
        one = median_ms(partial(e.nearest_many, names[7:8]), 41)
        many = median_ms(partial(e.nearest_many, names), 5)
        ranks = median_ms(partial(e.evaluate, nouns), 3)
        print(f"dim {dim}: nearest of 1 {one:.2f}, of 1,000 {many:.0f}, evaluate {ranks:.0f} ms")
    return True


def main() -> int:
    checks = {"neighbours": check_neighbours, "files": check_files, "speed": measure}
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("check", nargs="?", choices=checks)
    parser.add_argument("--fast", action="store_true", help="20 epochs instead of the defaults")
    parser.add_argument("--most", type=int, default=80000, help="nodes of the largest file")
    args = parser.parse_args()
    wanted = [args.check] if args.check else ["neighbours", "files"]
    return 0 if all([checks[name](args) for name in wanted]) else 1


if __name__ == "__main__":
    sys.exit(main())
