"""The time of a head for a few rows, beside that of `torch.nn.Linear`.

    python bench/pytorch/bench_torch_inference.py [--features 384] [--classes 1000]

A time is the least CPU time of interleaved rounds on one thread, without gradients. The error is
the largest difference of the logits of `for_inference()` from the head's.
"""

# mypy: disable-error-code="import-not-found, misc"

import argparse
import pathlib
import sys
from functools import partial

import torch

from spiraltorch.torch import nn

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import least_times

CALLS = 20  # in a round, so that the clock's own time does not count


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--features", type=int, default=384)
    parser.add_argument("--classes", type=int, default=1000)
    parser.add_argument("--rounds", type=int, default=100)
    options = parser.parse_args()
    torch.set_num_threads(1)
    torch.set_grad_enabled(False)
    torch.manual_seed(0)

    sizes = options.features, options.classes
    head = nn.HyperbolicHead(*sizes)
    torch.nn.init.normal_(head.bias)
    modules = torch.nn.Linear(*sizes), head, head.for_inference()

    print(f"PyTorch {torch.__version__}, MKL: {torch.backends.mkl.is_available()}")
    print("| rows | Linear, µs | head | for_inference() | error |\n|--:|--:|--:|--:|--:|")
    for rows in 1, 8, 64:
        x = torch.randn(rows, options.features)
        calls = [partial(module, x) for module in modules]
        linear, *ours = least_times(calls, options.rounds, repeats=CALLS)
        ratios = " | ".join(f"{time / linear:.2f}" for time in ours)
        error = (modules[2](x) - head(x)).abs().max()
        print(f"| {rows} | {1e6 * linear:.0f} | {ratios} | {error:.0e} |", flush=True)


if __name__ == "__main__":
    main()
