"""Link prediction on WordNet's nouns.

    python bench/taxonomy/bench_links.py [--jobs N] [--dims 5 10 20 50]

A tenth of the links without a root or a leaf at an end is held out, as in Nickel & Kiela (2017).
The others are closed first, or taken as they are. Each training has one thread and seed 0.
The baseline is the transitive closure, and then common neighbours. Needs SciPy.
"""

from __future__ import annotations

import argparse
import itertools
import multiprocessing
import pathlib
import sys
import time

from spiraltorch.embed import Hierarchy, HierarchyEmbedding

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from plain_baselines import closure_scores, link_scores

Job = tuple[int, bool]  # dimensions, closed


def parts() -> tuple[Hierarchy, Hierarchy]:
    shown, held_out = Hierarchy.wordnet_nouns().split(0.1, seed=0, pairs="inner")
    return shown, held_out


def train(job: Job) -> str:
    dim, closed = job
    shown, held_out = parts()
    embedding = HierarchyEmbedding(dim=dim, goal="links", closure=closed, threads=1)
    start = time.process_time()
    embedding.fit(shown)
    seconds = time.process_time() - start
    figures = embedding.evaluate_links(shown, held_out)
    form = "closed" if closed else "as they are"
    quality = link_scores(figures, figures.not_implied)
    return f"{dim:2} dimensions, {form:11}: {quality}, {seconds:.0f} CPU s"


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--jobs", type=int, default=1)
    parser.add_argument("--dims", type=int, nargs="+", default=(5, 10, 20, 50))
    arguments = parser.parse_args()
    with multiprocessing.Pool(arguments.jobs) as pool:
        for line in pool.imap(train, itertools.product(arguments.dims, (True, False)), chunksize=1):
            print(line, flush=True)
    print("without a model:", closure_scores(*parts()))


if __name__ == "__main__":
    main()
