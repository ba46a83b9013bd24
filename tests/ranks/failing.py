"""failing.py FOLDER CASE VICTIM [BACKEND]: a job that goes wrong.

Ranks write what they raise, and when.
"""

import json
import os
import pathlib
import random
import signal
import sys
import threading
import time

import spiraltorch as st
from spiraltorch import nn, optim

DATA = st.dataset.from_tensors(st.Tensor.randn(64, 200, seed=1), st.Tensor.randn(64, 200, seed=2))


def learner(lr=0.01):
    net = nn.Sequential([nn.Linear(200, 200, name="a"), nn.Linear(200, 200, name="b")])
    return net, st.ModuleTrainer(optimizer=optim.SGD(net.parameters(), lr=lr))


class Job:
    def __init__(self, folder, comm, is_victim):
        self.folder, self.comm, self.is_victim = folder, comm, is_victim
        self.x = st.Tensor.ones(2, 3)

    def wait_for_all(self):
        """An abort also ends the `init` or the barrier of a slower rank, so ranks meet by files."""
        (self.folder / f"{self.comm.rank}.ready").touch()
        while len(list(self.folder.glob("*.ready"))) < self.comm.world_size:
            time.sleep(0.01)

    def note_moment(self):
        (self.folder / "moment").write_text(str(time.time()))

    def die_soon(self):
        def die():
            self.note_moment()
            os.kill(os.getpid(), signal.SIGKILL)

        if self.is_victim:
            threading.Timer(random.uniform(0, 0.3), die).start()

    def on_batch_end(self, fit):
        fit.trainer.checkpoint(self.folder / "checkpoint")
        if fit.trainer.step == 1:
            self.die_soon()

    def training(self, lr=0.01, seed=0):
        net, trainer = learner(lr)
        trainer.distribute(self.comm, bucket_bytes=1000)
        data = DATA.shuffle(seed).batched(4)
        trainer.fit(net, nn.MeanSquaredError(), data, 10**6, progress=False, callbacks=[self])

    def embedding(self, seed=0):
        tree = st.Hierarchy.from_parents([(i - 1) // 3 for i in range(5000)])
        st.HierarchyEmbedding(epochs=10**6, seed=seed).fit(
            tree, lambda p: self.die_soon() if p.epoch == 1 else None
        )

    def silence(self):
        self.comm.barrier()
        while self.is_victim and not list(self.folder.glob("*.json")):
            time.sleep(0.1)
        self.comm.all_reduce(self.x)

    def standstill(self):
        if self.is_victim:
            self.note_moment()
            os.system(f"(sleep 8; kill -CONT {os.getpid()}) & kill -STOP {os.getpid()}")
        self.comm.all_reduce(self.x)

    def end(self):
        if self.is_victim:
            sys.exit()
        self.comm.all_reduce(self.x)

    def shape(self):
        self.comm.all_reduce(self.x)
        self.x.fill_(1)
        self.comm.all_reduce(st.Tensor(3, 2) if self.is_victim else self.x)

    def call(self):
        self.comm.barrier() if self.is_victim else self.comm.all_reduce(self.x)

    def rate(self):
        self.training(lr=0.5 if self.is_victim else 0.01)

    def order(self):
        self.training(seed=int(self.is_victim))

    def option(self):
        self.embedding(seed=int(self.is_victim))

    def exception(self):
        self.on_batch_end = lambda fit: 1 / (not self.is_victim)
        self.training()

    def crash(self):
        assert not self.is_victim, "nobody catches this"
        self.comm.all_reduce(self.x)

    def head_start(self):
        net, trainer = learner()
        if self.is_victim:
            net(st.Tensor(1, 200)).sum().backward()
            trainer.optimizer.step()
        trainer.train_epoch(net, nn.MeanSquaredError(), DATA)

    def library(self):
        if self.is_victim:
            os.environ["FAKE_GPU_FAIL"] = os.environ["FAILS"]
        self.comm.reduce_scatter(self.comm.all_gather(self.x))
        self.comm.broadcast(self.x)
        self.embedding()


def main(folder, case, victim, backend="mpi"):
    comm = st.dist.init(backend, timeout=6 if case == "silence" else 20)
    job = Job(pathlib.Path(folder), comm, comm.rank == int(victim))
    job.wait_for_all()
    said = []
    for call in getattr(job, case), comm.barrier:
        try:
            call()
        except st.DeviceError as error:
            said.append({"text": str(error), "time": time.time(), "status": error.status})
        except ZeroDivisionError:
            sys.exit(1)
    assert job.x.data() == [1] * 6
    (job.folder / f"{comm.rank}.json").write_text(json.dumps(said))
    sys.exit(1)


if __name__ == "__main__":
    main(*sys.argv[1:])
