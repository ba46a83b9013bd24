"""Peak memory and time of a large random tree's embedding: in one process, and in shards.

    python bench/ranks/bench_shards.py [--nodes 10000000] [--epochs 2] [--ranks 0 1 2 4]
        [--construct]

Each run reads the files, trains and evaluates a sample. 0 ranks is HierarchyEmbedding. Memory does
not depend on the epochs; 150 are a whole training. With --construct the whole fit is timed.
"""

import argparse
import json
import pathlib
import random
import resource
import subprocess
import sys
import tempfile
import time
from typing import Any

import spiraltorch as st
from spiraltorch import dist

RANKS = pathlib.Path(__file__).parents[2] / "tools" / "ranks.py"


def write_tree(folder: pathlib.Path, nodes: int, files: int = 32) -> None:
    """Each node's parent is any earlier one."""
    draw = random.Random(0).random
    folder.mkdir(exist_ok=True)
    for part in range(files):
        own = range(max(1, nodes * part // files), nodes * (part + 1) // files)
        lines = "".join(f"n{i}\tn{int(draw() * i)}\n" for i in own)
        (folder / f"part-{part:03}.tsv").write_text("child\tparent\n" + lines)


def launch(ranks: int, *program: str) -> Any:
    """What rank 0 of a Python program prints as JSON."""
    command = [sys.executable, str(RANKS), "openmpi", str(ranks), sys.executable, *program]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(done.stdout + done.stderr)
    return json.loads(done.stdout)


def work(folder: str, epochs: int, is_sharded: bool, constructs: bool) -> None:
    dist.init("mpi")
    options: dict[str, Any] = {"objective": "focused", "burn_in": 0, "epochs": epochs}
    if constructs:
        options = {"method": "auto"}
    marks = [time.perf_counter()]

    def mark(_: object = None) -> None:
        marks.append(time.perf_counter())

    if is_sharded:
        shards = dist.ShardedEmbedding(dist.ShardedHierarchy.read(folder), **options)
        mark()
        shards.fit(mark)
        mark()
        found = shards.evaluate(2000 if constructs else 500)
    else:
        tree, whole = st.Hierarchy.read(folder), st.HierarchyEmbedding(**options)
        mark()
        whole.fit(tree, mark)
        mark()
        found = whole.evaluate(tree, 2000 if constructs else 500)
    peak = dist.all_gather([[resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * 1024.0]])
    if dist.rank() == 0:
        epoch = marks[-1] - marks[1] if constructs else (marks[-2] - marks[2]) / (epochs - 1)
        print(
            json.dumps([max(peak.data()), marks[1] - marks[0], epoch, found.mean_rank, found.map])
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, default=10**7)
    parser.add_argument("--epochs", type=int, default=2, help="at least 2")
    parser.add_argument("--ranks", type=int, nargs="+", default=[0, 1, 2, 4])
    parser.add_argument("--construct", action="store_true")
    parser.add_argument("--work", help=argparse.SUPPRESS)
    given = parser.parse_args()
    if given.work:
        work(given.work, given.epochs, given.ranks != [0], given.construct)
        return
    print("ranks  peak MB  model MB  read s  epoch s  mean rank, MAP")
    with tempfile.TemporaryDirectory() as folder:
        write_tree(pathlib.Path(folder), given.nodes)
        for ranks in given.ranks:
            own = f"--work={folder}", f"--epochs={given.epochs}", f"--ranks={ranks}"
            flags = ["--construct"] if given.construct else []
            peak, read, epoch, *scores = launch(max(1, ranks), __file__, *own, *flags)
            part = "sharded embedding" if ranks else "embedding"
            model = dist.cost(part, max(1, ranks), dist.Workload(nodes=given.nodes)).memory_bytes
            print(
                f"{ranks:5} {peak / 1e6:8.0f} {model / 1e6:9.0f} {read:7.1f} {epoch:8.2f} ",
                *scores,
                flush=True,
            )


if __name__ == "__main__":
    main()
