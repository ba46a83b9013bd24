"""surviving.py FOLDER CASE: a job whose ranks catch a failure. Rank 0 writes what it got done."""

import contextlib
import pathlib
import sys
import time

import spiraltorch as st
from spiraltorch import nn, optim

X = st.Tensor.randn(32, 4, seed=1)
DATA = st.dataset.from_tensors(X, X.tanh())


def learner():
    net = nn.Linear(4, 4)
    return net, st.ModuleTrainer(optimizer=optim.Adam(net.parameters(), lr=0.05))


def fit(net, trainer, fails_at=None):
    """Three epochs. The metric is called twice in each: after training, and after validation."""
    calls = []

    def score(prediction, target):
        calls.append(1)
        if len(calls) == fails_at:
            raise MemoryError
        return 0.0

    data, loss = DATA.batched(4), nn.MeanSquaredError()
    trainer.fit(net, loss, data, 3, data, progress=False, metrics=[score])


def slow_export(comm, folder):
    with contextlib.suppress(MemoryError, st.DeviceError):
        fit(*learner(), fails_at=1 if comm.rank == 1 else None)
    if comm.rank == 0:
        time.sleep(5)  # longer than the other rank and its launcher would take to end the job
    return "exported"


def slow_export_after_a_trial(comm, folder):
    with st.dist.Scope(comm.split(0)):
        return slow_export(comm, folder)


def resume(comm, folder):
    net, trainer = learner()
    with st.dist.Scope(comm.split(0)):
        try:
            fit(net, trainer, fails_at=4 if comm.rank == 1 else None)
        except (MemoryError, st.DeviceError):
            if comm.rank == 0:
                trainer.checkpoint(folder / "half")
    comm.barrier()
    net, trainer = learner()
    trainer.resume(folder / "half", net)
    fit(net, trainer)
    return f"{trainer.epoch} epochs, {trainer.step} steps"


if __name__ == "__main__":
    world, out = st.dist.init("mpi", timeout=60), pathlib.Path(sys.argv[1])
    result = globals()[sys.argv[2]](world, out)
    if world.rank == 0:
        (out / "result").write_text(result)
