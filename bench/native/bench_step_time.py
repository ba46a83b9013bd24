"""The time of a session's default step, for single layers and perceptrons.

    python bench/native/bench_step_time.py [--against PYTHON]

Cells are microseconds of CPU time for a step on one thread, the least of several turns. "first
epoch" is the time while the layers still follow their statistics. `--against` names the interpreter
of another build, which takes turns with this one, and adds the ratios to its times.
"""

import argparse
import itertools
import json
import subprocess
import sys
import time

import numpy as np

import spiraltorch as st
from spiraltorch import nn

WIDTHS = [(20, 1), (128, 10), (784, 1), (784, 10), (20, 32, 32, 1), (128, 128, 10), (784, 128, 10)]
CASES = list(itertools.product(WIDTHS, (32, 128)))
STEPS, TURNS = 64, 5


def microseconds(widths: tuple[int, ...], rows: int) -> list[float]:
    """Returns the time of a step in the first epoch, and in later ones."""
    session = st.SpiralSession("cpu", seed=0)
    x = st.Tensor.randn(STEPS * rows, widths[0]) * widths[0] ** -0.5
    is_regression = widths[-1] == 1
    y = x[:, :1] if is_regression else st.Tensor(x.rows, 1, [i % 10 for i in range(x.rows)])
    loss = nn.MeanSquaredError() if is_regression else nn.CrossEntropy()
    batches = st.dataset.from_tensors(x, y).batched(rows)

    times = []
    for _ in range(TURNS):
        layers = [m for pair in itertools.pairwise(widths) for m in (nn.Linear(*pair), nn.ReLU())]
        model, trainer = session.prepare_module(nn.Sequential(layers[:-1])), session.trainer()
        for _ in range(3):
            start = time.process_time()
            trainer.train_epoch(model, loss, batches)
            times.append((time.process_time() - start) / STEPS * 1e6)
    return [min(times[::3]), min(times[1::3] + times[2::3])]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--against", help="the Python of another build")
    parser.add_argument("--json", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    st.set_num_threads(1)
    if options.json:
        print(json.dumps([microseconds(*case) for case in CASES]))
        return

    builds = [sys.executable, *([options.against] if options.against else [])]
    turns = [
        [json.loads(subprocess.check_output([python, __file__, "--json"])) for python in builds]
        for _ in range(3 if options.against else 1)
    ]
    own, *other = np.min(turns, axis=0)
    print("| widths | rows | first epoch | later |\n|---|--:|--:|--:|")
    for i, (widths, rows) in enumerate(CASES):
        ratios = [f" (× {ratio:.2f})" for ratio in own[i] / other[0][i]] if other else ["", ""]
        cells = " | ".join(f"{t:.1f}{ratio}" for t, ratio in zip(own[i], ratios, strict=True))
        print(f"| {'-'.join(map(str, widths))} | {rows} | {cells} |")


if __name__ == "__main__":
    main()
