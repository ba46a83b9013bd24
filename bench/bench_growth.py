"""How times grow with a tree: python bench/bench_growth.py [--nodes N ...] [--runs R]

Reads, closes and splits random recursive trees, in which node i hangs below a uniform one of
0 … i-1. Every run has a process of its own, so that all sizes pay for fresh memory. Shown are the
median, least and most CPU seconds, and the median's ratio to the size before. Such a tree gets
deeper as it grows, so its pairs of a node and an ancestor grow faster than its nodes.
"""

import argparse
import json
import pathlib
import random
import statistics
import subprocess
import sys
import tempfile

RUN = """
import json, sys, time
from spiraltorch.embed import Hierarchy
out = {}
def timed(name, call):
    began = time.process_time()
    result = call()
    out[name] = time.process_time() - began
    return result
h = timed("read", lambda: Hierarchy.read(sys.argv[1]))
closed = timed("closure", h.closure)
timed("split", lambda: h.split(0.1, seed=0))
print(json.dumps(out))
"""


def write_tree(nodes: int, path: pathlib.Path) -> int:
    """Returns the number of pairs."""
    draw, depths = random.Random(0).random, bytearray(nodes)
    with path.open("w", encoding="utf-8") as file:
        for node in range(1, nodes):
            parent = int(draw() * node)
            depths[node] = depths[parent] + 1
            file.write(f"{node}\t{parent}\n")
    return sum(depths)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, nargs="+", default=[10**5, 10**6, 10**7])
    parser.add_argument("--runs", type=int, default=3)
    args = parser.parse_args()
    before: dict[str, float] = {}
    print("| nodes | pairs | read | closure | split |\n|--:|--:|--:|--:|--:|")
    with tempfile.TemporaryDirectory() as folder:
        path = pathlib.Path(folder, "tree.tsv")
        for nodes in args.nodes:
            cells = [f"{nodes:,}", f"{write_tree(nodes, path):,}"]
            command = [sys.executable, "-c", RUN, str(path)]
            runs = [json.loads(subprocess.check_output(command)) for _ in range(args.runs)]
            for name in runs[0]:
                times = [run[name] for run in runs]
                median = statistics.median(times)
                ratio = f", {median / before[name]:.1f}x" if name in before else ""
                cells.append(f"{median:.3f} ({min(times):.3f} to {max(times):.3f}){ratio}")
                before[name] = median
            print("| " + " | ".join(cells) + " |", flush=True)


if __name__ == "__main__":
    main()
