"""What the tapes' first steps do to loaded weights, on scikit-learn's digits.

    python bench/native/bench_further_training.py [--seeds 3]

A model is trained for 20 epochs, or not at all, and is loaded into a new one. Cells are the mean
training losses of the next epoch and of the tenth: with the count that loading gives the tapes,
with a count of 0, and with a new Adam in place of tapes.
"""

import argparse
import statistics

from sklearn.datasets import load_digits  # type: ignore[import-untyped]

import spiraltorch as st
from spiraltorch import nn, optim

METHODS = "as loaded", "with a count of 0", "with Adam"


def losses(seed: int, first_epochs: int, method: str) -> tuple[float, float]:
    x, y = load_digits(return_X_y=True)
    batches = st.dataset.from_tensors(x / 16, y).shuffle(seed).batched(32)
    session, loss = st.SpiralSession(device="cpu", seed=seed), nn.CrossEntropy()

    def make() -> nn.Module:
        into_ball = nn.ZSpaceProjector(session.topos(), session.encoder(0.5), 0.25)
        return nn.Sequential(nn.Linear(64, 16), into_ball, nn.PoincareMLR(16, 10))

    first, loaded = session.prepare_module(make()), make()
    if method != "with Adam":
        session.prepare_module(loaded)
    session.trainer().fit(first, loss, batches, first_epochs, progress=False)
    loaded.load_state_dict(first.state_dict())
    for parameter in loaded.parameters():
        if method == "with a count of 0" and parameter.tape is not None:
            parameter.tape.set_step_count(0)
    optimizer = optim.Adam(loaded.parameters()) if method == "with Adam" else None
    history = session.trainer(optimizer).fit(loaded, loss, batches, 10, progress=False)
    return history[0][0].mean_loss, history[9][0].mean_loss


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", type=int, default=3)
    seeds = range(parser.parse_args().seeds)
    print(f"| loaded weights | {' | '.join(METHODS)} |\n|---|{'--:|' * len(METHODS)}")
    for name, epochs in ("trained", 20), ("initial", 0):
        cells = []
        for method in METHODS:
            runs = [losses(seed, epochs, method) for seed in seeds]
            cells.append(", ".join(f"{statistics.mean(x):.3f}" for x in zip(*runs, strict=True)))
        print(f"| {name} | {' | '.join(cells)} |")


if __name__ == "__main__":
    main()
