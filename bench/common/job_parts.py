"""What the jobs of bench_jobs.py share.

A job is a function of `ours`, which selects SpiralTorch or the peer, and of a scale. It prepares
the data and returns a function that does the timed work. That returns a number, such as the loss.
"""

# mypy: disable-error-code="import-not-found"

import statistics
from collections.abc import Callable, Iterable, Iterator
from typing import Any

import numpy as np
import torch

import spiraltorch as st
from spiraltorch import nn, optim

Run = Callable[[], float]
Job = Callable[[bool, int], Run]


def normal(seed: int, rows: int, cols: int, std: float = 1.0) -> Any:
    return np.random.default_rng(seed).standard_normal((rows, cols), np.float32) * np.float32(std)


def integers(seed: int, limit: int, *shape: int) -> Any:
    return np.random.default_rng(seed).integers(limit, size=shape)


def tensor(ours: bool, array: Any) -> Any:
    return st.Tensor(array) if ours else torch.from_numpy(array)


def classes(ours: bool, labels: Any) -> Any:
    return tensor(ours, labels[:, None] if ours else labels)


def parameter(ours: bool, array: Any) -> Any:
    return nn.Parameter(array) if ours else torch.nn.Parameter(torch.from_numpy(array))


def weights(ours: bool, *shapes: tuple[int, int]) -> list[Any]:
    """Returns parameters that are equal on both sides."""
    return [
        parameter(ours, normal(100 + i, rows, cols, max(rows, 16) ** -0.5))
        for i, (rows, cols) in enumerate(shapes)
    ]


def mlp(ours: bool, *widths: int) -> Any:
    """Returns Linear layers with ReLU between them."""
    library: Any = nn if ours else torch.nn
    layers = []
    for i in range(len(widths) - 1):
        inputs, outputs = widths[i : i + 2]
        layer, weight = (
            library.Linear(inputs, outputs),
            normal(2 * i, inputs, outputs, inputs**-0.5),
        )
        if ours:
            state = {"linear::weight": weight, "linear::bias": st.Tensor(1, outputs)}
        else:
            state = {"weight": torch.from_numpy(weight.T), "bias": torch.zeros(outputs)}
        layer.load_state_dict(state)
        layers += [layer, library.ReLU()]
    return library.Sequential(*layers[:-1])


def adam(ours: bool, parameters: Any, lr: float = 1e-3) -> Any:
    return optim.Adam(parameters, lr=lr) if ours else torch.optim.Adam(parameters, lr, fused=True)


def cross_entropy(ours: bool) -> Any:
    return nn.CrossEntropy() if ours else torch.nn.functional.cross_entropy


def batches_of(ours: bool, x: Any, y: Any, size: int) -> Any:
    """Returns a shuffled loader.

    PyTorch indexes its tensors in the order of our first epoch, which is much faster than its
    DataLoader.
    """
    if ours:
        return st.dataset.from_tensors(x, y).shuffle(0).batched(size)
    rows = np.arange(len(x), dtype=np.float32)
    first: Any = next(iter(st.dataset.from_tensors(rows, rows).shuffle(0).batched(len(x))))
    order = torch.from_numpy(first[0].numpy().ravel().astype(np.int64))
    x, y = torch.from_numpy(x), torch.from_numpy(y)

    class Batches:
        def __iter__(self) -> Iterator[tuple[Any, Any]]:
            return ((x.index_select(0, i), y.index_select(0, i)) for i in order.split(size))

    return Batches()


def loop(optimizer: Any, loss_of: Callable[..., Any], batches: Iterable[Any] = ((),)) -> Run:
    """Returns an epoch in a loop of one's own. By default it is one step without arguments."""

    def epoch() -> float:
        losses = []
        for batch in batches:
            optimizer.zero_grad()
            loss = loss_of(*batch)
            loss.backward()
            optimizer.step()
            losses.append(loss.item())
        return statistics.fmean(losses)

    return epoch


def fitting(ours: bool, model: Any, optimizer: Any, batches: Any) -> Run:
    """Returns an epoch of a classifier, natively by `fit`."""
    loss = cross_entropy(ours)
    if not ours:
        return loop(optimizer, lambda x, y: loss(model(x), y), batches)
    trainer: Any = st.ModuleTrainer(optimizer=optimizer)
    return lambda: trainer.fit(model, loss, batches, 1, progress=False)[0][0].mean_loss
