"""Times whole trainings.

    python bench/taxonomy/bench_fit.py FILE ... [--threads 1 2] [--modes tiles pools]

Ten dimensions, objective "focused", seed 0, defaults otherwise. Modes and numbers of threads take
turns. Shown are the median, least and most seconds of `fit`, the speed as a part of what the first
number of threads would give if it scaled linearly, the scores, and a hash of the vectors.
"""

import argparse
import hashlib
import itertools
import os
import pathlib
import statistics
import sys
import time
from functools import partial

from spiraltorch.embed import Hierarchy, HierarchyEmbedding

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import interleaved_times


def compare(path: str, modes: list[str], counts: list[int], runs: int) -> None:
    hierarchy = Hierarchy.read(path)
    cases = {
        (mode, threads): HierarchyEmbedding(objective="focused", mode=mode, threads=threads)
        for mode, threads in itertools.product(modes, counts)
    }
    fits = [partial(embedding.fit, hierarchy) for embedding in cases.values()]
    times = dict(zip(cases, interleaved_times(fits, runs, clock=time.perf_counter), strict=True))
    for (mode, threads), embedding in cases.items():
        own = times[mode, threads]
        median = statistics.median(own)
        linear = statistics.median(times[mode, counts[0]]) * counts[0] / threads
        score = embedding.evaluate(hierarchy)
        bits = hashlib.sha256(repr(embedding.vectors.tolist()).encode()).hexdigest()[:8]
        print(
            f"| {pathlib.Path(path).stem} | {mode} | {threads} "
            f"| {median:.3g} ({min(own):.3g} to {max(own):.3g}) | {linear / median:.2f} "
            f"| {score.mean_rank:.2f} / {score.map:.3f} | {bits} |",
            flush=True,
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", nargs="+")
    parser.add_argument("--modes", nargs="+", default=["tiles"])
    powers = [1 << i for i in range((os.cpu_count() or 1).bit_length())]
    parser.add_argument("--threads", type=int, nargs="+", default=powers)
    parser.add_argument("--runs", type=int, default=3)
    args = parser.parse_args()
    print("| hierarchy | mode | threads | seconds | of linear | mean rank / MAP | bits |")
    print("|---" * 7 + "|")
    for path in args.files:
        compare(path, args.modes, args.threads, args.runs)


if __name__ == "__main__":
    main()
