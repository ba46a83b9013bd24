"""What the tapes' first steps do to loaded weights, on scikit-learn's digits.

    python bench/bench_further_training.py [--seeds 3]

A model is trained for 20 epochs, or not at all, and is loaded into a new one. Cells are the mean
training losses of the next epoch and of the tenth, with the count that loading gives the tapes, and
with a count of 0.
"""

import argparse
import statistics

from sklearn.datasets import load_digits  # type: ignore[import-untyped]

import spiraltorch as st
from spiraltorch import nn


def losses(seed: int, first_epochs: int, is_count_reset: bool) -> tuple[float, float]:
    x, y = load_digits(return_X_y=True)
    batches = st.dataset.from_tensors(x / 16, y).shuffle(seed).batched(32)
    session, loss = st.SpiralSession(device="cpu", seed=seed), nn.CrossEntropy()

    def make() -> nn.Module:
        into_ball = nn.ZSpaceProjector(session.topos(), session.encoder(0.5), 0.25)
        model = nn.Sequential(nn.Linear(64, 16), into_ball, nn.PoincareMLR(16, 10))
        return session.prepare_module(model)

    first, loaded = make(), make()
    session.trainer().fit(first, loss, batches, first_epochs, progress=False)
    loaded.load_state_dict(first.state_dict())
    for parameter in loaded.parameters():
        if is_count_reset and parameter.tape is not None:
            parameter.tape.set_step_count(0)
    history = session.trainer().fit(loaded, loss, batches, 10, progress=False)
    return history[0][0].mean_loss, history[9][0].mean_loss


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", type=int, default=3)
    seeds = range(parser.parse_args().seeds)
    print("| loaded weights | as loaded | with a count of 0 |\n|---|--:|--:|")
    for name, epochs in ("trained", 20), ("initial", 0):
        cells = []
        for is_count_reset in False, True:
            runs = [losses(seed, epochs, is_count_reset) for seed in seeds]
            cells.append(", ".join(f"{statistics.mean(x):.3f}" for x in zip(*runs, strict=True)))
        print(f"| {name} | {cells[0]} | {cells[1]} |")


if __name__ == "__main__":
    main()
