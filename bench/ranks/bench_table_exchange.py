"""CPU time of a training step of a large table on several ranks: lazy Adam beside tapes.

    mpirun -np 2 python bench/ranks/bench_table_exchange.py [--rows 1000000]

It needs NumPy. A step reads 256 rows of 32 columns on each rank. Times are rank 0's, on one thread,
and the least of five turns. An epoch of `train_epoch` includes its comparisons of the replicas.
"""

import argparse
import functools
import pathlib
import sys

import numpy as np

import spiraltorch as st
from spiraltorch import dist, nn, optim

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import least_times

Batches = list[tuple[st.Tensor, st.Tensor]]
BATCH, COLUMNS = 256, 32
LOSS = nn.MeanSquaredError()


def own_loop(trainer: st.ModuleTrainer, table: nn.Module, batches: Batches) -> None:
    for ids, targets in batches[dist.rank() :: dist.world_size()]:
        LOSS(table(ids), targets).backward()
        trainer.apply_step(table)


def epoch(trainer: st.ModuleTrainer, table: nn.Module, batches: Batches) -> None:
    trainer.train_epoch(table, LOSS, batches)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rows", type=int, default=1_000_000)
    parser.add_argument("--steps", type=int, default=500)
    options = parser.parse_args()
    st.set_num_threads(1)
    comm = dist.init("mpi")

    session = st.SpiralSession(device="cpu", seed=0)
    taped = session.prepare_module(nn.Embedding(options.rows, COLUMNS))
    lazy = nn.Embedding(options.rows, COLUMNS)
    adam = st.ModuleTrainer(optimizer=optim.Adam(lazy.parameters(), lazy=True))
    sides = (adam, lazy), (session.trainer(), taped)
    shape = options.steps * comm.world_size, BATCH, 1
    targets = st.Tensor.randn(BATCH, COLUMNS)
    ids = np.random.default_rng(0).integers(options.rows, size=shape)
    batches = [(st.Tensor(batch), targets) for batch in ids]

    for name, run in ("apply_step", own_loop), ("train_epoch", epoch):
        calls = [functools.partial(run, *side, batches) for side in sides]
        with_adam, with_tapes = (1e3 * each / options.steps for each in least_times(calls, 5))
        if comm.rank == 0:
            print(
                f"{name}: lazy Adam {with_adam:.2f} ms a step, tapes {with_tapes:.2f} ms, "
                f"ratio {with_adam / with_tapes:.2f}, ranks {comm.world_size}",
                flush=True,
            )
    comm.close()


if __name__ == "__main__":
    main()
