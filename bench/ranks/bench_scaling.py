"""The cost model beside measured times and bytes, on ranks of one thread each.

    python bench/ranks/bench_scaling.py [--ranks 1 2 4 8] [--scale 1]

Each run first measures its Cluster: the link by barriers and gathers, and the rates by work of
other sizes that every rank does alone, all at the same time.
"""

import argparse
import itertools
import json
import math
import os
import pathlib
import tempfile
import time
import timeit
from collections.abc import Callable
from typing import Any

from bench_shards import launch, write_tree

import spiraltorch as st
from spiraltorch import dist, nn, optim

Taken = tuple[float, float]  # seconds, bytes


class Marks:
    """The shortest span between moments at which all ranks meet."""

    def __init__(self, world: dist.Communicator) -> None:
        self.world = world
        self.marks: list[Taken] = []

    def __call__(self, _: object = None) -> None:
        self.world.barrier()
        self.marks.append((time.perf_counter(), self.world.bytes_sent))

    on_batch_end = __call__

    def taken(self) -> Taken:
        return min((b[0] - a[0], b[1] - a[1]) for a, b in itertools.pairwise(self.marks))

    def of(self, call: Callable[[], object], times: int = 6) -> Taken:
        for _ in range(times):
            call()
            self()
        return self.taken()


def epoch(world: dist.Communicator, fit: Callable[[Marks], object]) -> Taken:
    marks = Marks(world)
    fit(marks)
    return marks.taken()


def step(
    world: dist.Communicator, width: int, rows: int, band: dist.AboveBand | None = None
) -> Taken:
    net = nn.Sequential([nn.Linear(width, width, name=f"layer{i}") for i in range(4)])
    trainer = st.ModuleTrainer(optimizer=optim.SGD(net.parameters(), lr=1e-4))
    trainer.distribute(dist.current(), compression=band, shard=False)
    x, marks = st.Tensor.randn(rows, width), Marks(world)
    trainer.fit(net, nn.MeanSquaredError(), [(x, x)] * 6, 1, progress=False, callbacks=[marks])
    return marks.taken()


def sizes_of(nodes: int) -> dict[str, Any]:
    return {"nodes": nodes, "ancestors": math.log(nodes) - 0.42, "sample": 4000}


def measure_cluster(world: dist.Communicator, folder: pathlib.Path) -> dist.Cluster:
    turns = max(1, world.world_size / len(os.sched_getaffinity(0)))
    tree, x = st.Hierarchy.read(folder / "small"), st.Tensor.rand(16, 10**6)
    work = dist.Workload(
        **sizes_of(len(tree)), parameters=4 * 768**2, batch=1536, rows=16, cols=10**6
    )
    embedding = st.HierarchyEmbedding(burn_in=0, epochs=6)
    with dist.Scope():
        taken = {
            ("tile_pairs", "embedding"): epoch(world, lambda marks: embedding.fit(tree, marks)),
            ("ranked_pairs", "evaluation"): Marks(world).of(
                lambda: embedding.evaluate(tree, work.sample), 4
            ),
            ("flops", "training"): step(world, 768, work.batch),
            ("memory_bandwidth", "selection"): Marks(world).of(lambda: st.topk(x, work.k)),
        }
    found: dict[str, Any] = {
        rate: getattr(dist.Cluster(), rate) * dist.cost(part, 1, work).seconds * turns / seconds
        for (rate, part), (seconds, _) in taken.items()
    }
    found["host_bandwidth"] = found["memory_bandwidth"]
    if world.world_size > 1:
        seconds, _ = Marks(world).of(lambda: timeit.timeit(world.barrier, number=99))
        found["latency"] = seconds / 100 / math.ceil(math.log2(world.world_size))
        block = st.Tensor(1, 2**21 // world.world_size)
        seconds, sent = Marks(world).of(lambda: world.all_gather(block), 20)
        found["bandwidth"] = sent / seconds
    return dist.Cluster(**found, ranks_per_core=turns)


def work_on(folder: pathlib.Path, scale: float) -> None:
    world = dist.init("mpi")
    st.set_num_threads(1)
    ranks, cluster = world.world_size, measure_cluster(world, folder)
    tree, whole = st.Hierarchy.read(folder / "large"), st.HierarchyEmbedding(burn_in=0, epochs=6)
    shards = dist.ShardedEmbedding(
        dist.ShardedHierarchy.read(folder / "large"), burn_in=0, epochs=6
    )
    width = int(1024 * scale**0.5)
    work = dist.Workload(
        **sizes_of(len(tree)),
        parameters=4 * width**2,
        batch=1024,
        rows=int(16 * scale),
        cols=8 * 10**6,
    )
    x = st.Tensor.rand(work.rows, work.cols // ranks, seed=world.rank)
    taken = {
        "embedding": epoch(world, lambda marks: whole.fit(tree, marks)),
        "sharded embedding": epoch(world, shards.fit),
        "evaluation": Marks(world).of(lambda: shards.evaluate(work.sample), 4),
        "training": step(world, width, work.batch // ranks),
        "compressed training": step(
            world, width, work.batch // ranks, dist.AboveBand(work.density)
        ),
        "selection": Marks(world).of(lambda: dist.topk(x, work.k)),
    }
    lines = [f"{ranks} ranks: {cluster}"]
    for part, (seconds, sent) in taken.items():
        model = dist.cost(part, ranks, work, cluster)
        lines.append(
            f"  {part:20}{seconds * 1e3:6.0f} ms, model {model.seconds / seconds - 1:+4.0%};"
            f"{sent / 1e6:8.2f} MB, model {model.bytes_sent / sent - 1 if sent else 0:+4.0%}"
        )
    if world.rank == 0:
        print(json.dumps(lines))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--ranks", type=int, nargs="+", default=[1, 2, 4, 8])
    parser.add_argument("--scale", type=float, default=1, help="of the sizes that are predicted")
    parser.add_argument("--work", type=pathlib.Path, help=argparse.SUPPRESS)
    given = parser.parse_args()
    if given.work:
        work_on(given.work, given.scale)
        return
    with tempfile.TemporaryDirectory() as folder:
        write_tree(pathlib.Path(folder, "small"), 200_000)
        write_tree(pathlib.Path(folder, "large"), int(500_000 * given.scale))
        for ranks in given.ranks:
            print(
                *launch(ranks, __file__, f"--work={folder}", f"--scale={given.scale}"),
                sep="\n",
                flush=True,
            )


if __name__ == "__main__":
    main()
