"""The cost of many small tensors, to compare two builds. For Linux.

    python bench/native/bench_many_tensors.py {parameters,memory}

parameters: a model with 4,000 parameter tensors takes training steps, and is saved and loaded. The
tensors are tiny, so work that grows faster than their number stands out. Times are the least CPU
times of interleaved rounds on one thread.

memory: a job frees 300 MB of small tensors, and then creates 300 MB of large ones. It prints what
that adds to the peak of the process, which is 300 MB if the large tensors reuse all freed memory.
"""

import argparse
import pathlib
import resource
import sys
import tempfile
from functools import partial

import spiraltorch as st
from spiraltorch import nn, optim

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import Call, least_times

LAYERS, WIDTH, STEPS, ROUNDS = 2000, 4, 2, 4


class Ensemble(nn.Module):
    """Averages many layers for a head. In a chain of this depth the gradients would vanish."""

    def __init__(self, is_hyperbolic: bool) -> None:
        super().__init__()
        self.members = nn.ModuleList([nn.Linear(WIDTH, WIDTH) for _ in range(LAYERS)])
        self.head = (
            nn.Sequential(st.PoincareBall().expmap0, nn.PoincareMLR(WIDTH, 2))
            if is_hyperbolic
            else nn.Linear(WIDTH, 2)
        )

    def forward(self, x: st.Tensor) -> st.Tensor:
        first, *others = (member(x) for member in self.members)
        return self.head(sum(others, first) / LAYERS)


def time_parameters() -> None:
    session = st.SpiralSession(device="cpu", seed=0)
    batches = [(st.Tensor.randn(8, WIDTH), st.Tensor(8, 1)) for _ in range(STEPS)]

    def epoch(model: nn.Module, trainer: st.ModuleTrainer) -> Call:
        return partial(trainer.train_epoch, model, nn.CrossEntropy(), batches)

    bounded, plain = (session.prepare_module(Ensemble(kind)) for kind in (True, False))
    model = Ensemble(is_hyperbolic=True)
    epochs = {
        "tapes with the default step": epoch(bounded, session.trainer()),
        "tapes with the plain step": epoch(plain, st.ModuleTrainer("cpu", default_step=False)),
        "Adam": epoch(model, session.trainer(optim.Adam(model.parameters()))),
    }
    for name, seconds in zip(epochs, least_times(list(epochs.values()), ROUNDS), strict=True):
        print(f"{name}: {1e3 * seconds / STEPS:.1f} ms a step")

    with tempfile.TemporaryDirectory() as folder:
        path = pathlib.Path(folder, "model.safetensors")
        saving, loading = least_times([lambda: model.save(path), lambda: model.load(path)], ROUNDS)
    print(f"save: {1e3 * saving:.1f} ms\nload: {1e3 * loading:.1f} ms")


def peak_megabytes() -> float:
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024


def measure_memory() -> None:
    st.Tensor(1, 1)  # The library's start-up does not count.
    before = peak_megabytes()

    # The youngest small tensor stays alive, so that the heap cannot shrink from its end.
    tensors = [st.Tensor.full(16, 256, 1) for _ in range(19_200)]
    del tensors[:-1]
    tensors += [st.Tensor.full(1024, 1024, 1) for _ in range(75)]
    print(f"large tensors after small ones: {peak_megabytes() - before:.0f} MB")


def main() -> None:
    parts = {"parameters": time_parameters, "memory": measure_memory}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("part", choices=parts)
    st.set_num_threads(1)
    parts[parser.parse_args().part]()


if __name__ == "__main__":
    main()
