"""The time that Python takes for operations on small tensors.

    python bench/native/bench_small_operations.py [--against PYTHON]

Cells are nanoseconds of CPU time for a call on one thread, the least of several turns. `--against`
names the interpreter of another build, which takes turns with this one, and adds the ratios to its
times.
"""

import argparse
import json
import subprocess
import sys
import time
import timeit

import spiraltorch as st

CALLS = """
    x + y; x * 2.0; x + row; x.tanh(); x @ m; x.T; x.sum(); x.sum(1); x.mean(0); x.argmax(1)
    x.softmax(); x > y; x[1]; x[:, 1]; x[1:3]; x[1, 2]; x[rows]; x.reshape(2, 16); x.shape; len(x)
    x.tolist(); one.item(); st.cat([x, y]); st.zeros(4, 8); st.tensor([1.0, 2.0]); x.clone()
    ball.dist(x, y); ball.expmap0(x); layer(x); loss(x, y); w[1, 2]; w.sum(1)
    (w * x).sum().backward(); loss(model(x), y).backward()
"""
CASES = [call.strip() for call in CALLS.strip().replace("\n", ";").split(";")]
REPEATS, TURNS = 2000, 5


def nanoseconds() -> list[float]:
    st.set_num_threads(1)
    x, y, w = (st.Tensor.randn(4, 8, seed=seed) / 9 for seed in range(3))
    names = {"st": st, "x": x, "y": y, "w": w.requires_grad_(), "row": x[0], "one": x.sum()}
    names |= {"m": st.Tensor.eye(8), "rows": st.IndexTensor([2, 0]), "ball": st.PoincareBall()}
    names |= {"layer": st.nn.Linear(8, 8), "loss": st.nn.MeanSquaredError()}
    names["model"] = st.nn.Sequential(st.nn.Linear(8, 8), st.nn.ReLU(), st.nn.Linear(8, 8))
    timers = (timeit.Timer(call, timer=time.process_time, globals=names) for call in CASES)
    return [min(timer.repeat(TURNS, REPEATS)) / REPEATS * 1e9 for timer in timers]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--against", help="the Python of another build")
    parser.add_argument("--json", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.json:
        print(json.dumps(nanoseconds()))
        return

    builds = [sys.executable, *([options.against] if options.against else [])]
    turns = [
        [json.loads(subprocess.check_output([python, __file__, "--json"])) for python in builds]
        for _ in range(5 if options.against else 1)
    ]
    print("| call | ns |\n|---|--:|")
    for i, call in enumerate(CASES):
        own, *other = (min(turn[build][i] for turn in turns) for build in range(len(builds)))
        print(f"| `{call}` | {own:.0f}{f' (× {own / other[0]:.2f})' if other else ''} |")


if __name__ == "__main__":
    main()
