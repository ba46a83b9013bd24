"""Trains random recursive trees, by default of 1 and 10 million nodes: bench_large.py [NODES ...]

Ten dimensions, one thread, the defaults otherwise. The first epoch does not count, the second is
timed. Each size runs in a process of its own, so that the peak of memory is its own.
"""

from __future__ import annotations

import array
import random
import resource
import subprocess
import sys
import time


def train(nodes: int) -> None:
    from spiraltorch.embed import Hierarchy, HierarchyEmbedding

    draw = random.Random(0).random
    parents = array.array("i", [-1])
    parents.extend(int(draw() * i) for i in range(1, nodes))
    depth = array.array("i", [0])
    for parent in parents[1:]:
        depth.append(depth[parent] + 1)
    pairs = sum(depth)  # of a node and an ancestor
    tree = Hierarchy.from_parents(parents)
    del parents, depth
    ends: list[float] = []

    def progress(_: object) -> bool:
        ends.append(time.process_time())
        return len(ends) < 2

    HierarchyEmbedding(dim=10, threads=1).fit(tree, progress)
    rate = pairs / (ends[1] - ends[0]) / 1e6
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1e6
    print(
        f"{nodes} nodes, {pairs} pairs: {rate:.2f} million a CPU second, {peak:.2f} GB", flush=True
    )


def main() -> None:
    if sys.argv[1:2] == ["--one"]:
        train(int(sys.argv[2]))
        return
    for nodes in sys.argv[1:] or ("1000000", "10000000"):
        subprocess.run([sys.executable, __file__, "--one", nodes], check=True)


if __name__ == "__main__":
    main()
