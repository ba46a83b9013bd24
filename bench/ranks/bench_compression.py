"""Accuracy and bytes of a training on several ranks, with and without compressed gradients.

    mpirun -np 2 python bench/ranks/bench_compression.py

The data are scikit-learn's digits (Alpaydin and Kaynak, UCI). Each seed holds out another third.
"""

import argparse
import itertools
import statistics

from sklearn.datasets import load_digits  # type: ignore[import-untyped]

import spiraltorch as st
from spiraltorch import dist, nn, optim


def train(widths: list[int], seed: int, band: dist.AboveBand | None) -> tuple[float, int]:
    """Accuracy in per cent, and the bytes of gradients that this rank has sent."""
    images, classes = load_digits(return_X_y=True)
    learn, check = st.dataset.from_tensors(images / 16, classes[:, None]).holdout(1 / 3, seed=seed)
    st.manual_seed(seed)
    layers: list[nn.Module] = []
    for i, (before, after) in enumerate(itertools.pairwise(widths)):
        layers += [nn.Linear(before, after, name=f"layer{i}"), nn.Relu()]
    net, epochs = nn.Sequential(layers[:-1]), 40
    trainer = st.ModuleTrainer(
        optimizer=optim.SGD(net.parameters(), lr=0.2), scheduler=optim.CosineLR(epochs)
    )
    trainer.distribute(dist.current(), compression=band)
    batches = learn.shuffle(seed).batched(32 // dist.world_size())
    trainer.fit(net, nn.CrossEntropy(), batches, epochs, progress=False)
    found = trainer.evaluate(net, nn.CrossEntropy(), check.batched(600), metrics=["accuracy"])
    return 100 * found.metrics["accuracy"], trainer.traffic.bytes_sent


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--density", type=float, default=0.004)
    band = dist.AboveBand(parser.parse_args().density)
    if dist.init("mpi").world_size == 1:
        parser.error("got one rank, expected several: start it by mpirun")
    for widths in [64, 128, 10], [64, 1024, 1024, 10]:
        runs = [[train(widths, seed, how) for seed in range(3)] for how in (None, band)]
        if dist.rank() > 0:
            continue
        print(widths, f"{runs[0][0][1] / runs[1][0][1]:.0f} times fewer bytes")
        for name, seeds in zip(("whole", "compressed"), runs, strict=True):
            scores = [score for score, _ in seeds]
            print(
                f"  {name}: {statistics.mean(scores):.2f} % of",
                *(f"{s:.2f}" for s in scores),
                flush=True,
            )


if __name__ == "__main__":
    main()
