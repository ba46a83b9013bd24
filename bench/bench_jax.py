"""Times jax.vmap beside the batched call, both under jit: python bench/bench_jax.py

Times are process time, the best of rounds that take turns.
"""

# mypy: disable-error-code="import-not-found"

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

import jax
import numpy as np
from timing import least_times

from spiraltorch.jax import PoincareBall


def compare(name: str, mapped: Callable[..., Any], batched: Callable[..., Any], *data: Any) -> None:
    def run(function: Callable[..., Any]) -> None:
        function(*data).block_until_ready()

    best = least_times([partial(run, jax.jit(function)) for function in (mapped, batched)], 30)
    print(f"{name:32} {1e3 * best[0]:8.3f} ms, {best[0] / best[1]:5.2f} times the batch's time")


def main() -> None:
    ball = PoincareBall()
    x, y = np.random.default_rng(0).normal(0, 0.1, (2, 1024, 16)).astype(np.float32)
    compare("dist of 1,024 pairs", jax.vmap(ball.dist), ball.dist, x, y)
    compare(
        "its gradient",
        jax.vmap(jax.grad(ball.dist)),
        jax.grad(lambda x, y: ball.dist(x, y).sum()),
        x,
        y,
    )
    compare(
        "dist of 64 x 64, nested",
        jax.vmap(jax.vmap(ball.dist, (None, 0)), (0, None)),
        lambda x, y: ball.dist(x[:, None], y),
        x[:64],
        y[:64],
    )
    compare("mobius_matvec", jax.vmap(ball.mobius_matvec, (None, 0)), ball.mobius_matvec, y[:16], x)


if __name__ == "__main__":
    main()
