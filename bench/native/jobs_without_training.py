"""The jobs of bench_jobs.py that predict, explain, average or read data."""

# mypy: disable-error-code="import-not-found, import-untyped"

import pathlib
import sys
import tempfile
from typing import Any

import numpy as np
import torch

import spiraltorch as st

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from job_parts import Run, mlp, normal, tensor


def one_row(ours: bool, scale: int) -> Run:
    """500 predictions of 64-256-256-10, each from an array to an array."""
    model, rows = mlp(ours, 64, 256, 256, 10).eval(), normal(0, 500 * scale, 64)[:, None]

    def predict() -> float:
        with st.no_grad() if ours else torch.inference_mode():
            found = [model(row if ours else torch.from_numpy(row)).numpy() for row in rows]
        return float(np.abs(found).mean())

    return predict


def k_means(ours: bool, scale: int) -> Run:
    """Five of Lloyd's iterations for 64 centroids of 20,000 points with 32 columns."""
    points = normal(0, 20_000 * scale, 32)
    x, ones = tensor(ours, points), tensor(ours, np.ones((len(points), 1), np.float32))

    def sums(rows: Any, values: Any) -> Any:
        zeros = tensor(ours, np.zeros((64, values.shape[1]), np.float32))
        return zeros.index_add(rows, values) if ours else zeros.index_add(0, rows[:, 0], values)

    def cluster() -> float:
        centroids = x[:64]
        for _ in range(5):
            distances = (centroids * centroids).sum(dim=1, keepdim=True).T - 2 * (x @ centroids.T)
            nearest = distances.argmin(dim=1, keepdim=True)
            centroids = sums(nearest, x) / sums(nearest, ones)
        return float(centroids.norm().item())

    return cluster


def trace(ours: bool, scale: int) -> Run:
    """Integrated gradients of 16 rows through 784-128-10.

    PyTorch takes the midpoint rule with the 1,024 steps that keep each row's sum within 0.001, as a
    trace does.
    """
    return integrated_gradients(ours, 16 * scale, 784, 128, 10)


def table_trace(ours: bool, scale: int) -> Run:
    """The same for 200 rows of a table through 20-64-32-3."""
    return integrated_gradients(ours, 200 * scale, 20, 64, 32, 3)


def integrated_gradients(ours: bool, rows: int, *widths: int) -> Run:
    model = mlp(ours, *widths).eval()
    x, baseline = normal(0, rows, widths[0]), normal(1, 1, widths[0])
    x, baseline, steps = tensor(ours, x), tensor(ours, 0.3 * baseline), 1024
    if ours:
        traced = st.SpiralSession(device="cpu").trace(x).compared_with(baseline).via(model)
        return lambda: traced.resonate().contributions().abs().mean().item()
    model.requires_grad_(False)

    def explain() -> float:
        column, total = model(x).argmax(1, keepdim=True), torch.zeros_like(x)
        for positions in ((torch.arange(steps) + 0.5) / steps).split(8):
            points = (baseline + positions[:, None, None] * (x - baseline)).requires_grad_()
            outputs = model(points).gather(2, column.expand(8, -1, -1))
            total = total + torch.autograd.grad(outputs.sum(), points)[0].sum(0)
        return float((total * (x - baseline) / steps).abs().mean())

    return explain


def frechet_mean(ours: bool, scale: int) -> Run:
    """The Fréchet mean of 1,024 points of 1,024 dimensions with its gradient.

    geoopt differentiates through five steps of Karcher's flow, which reach three digits.
    """
    x = tensor(ours, normal(0, 1024 * scale, 1024, 0.01) + np.float32(0.004)).requires_grad_()

    def peer() -> Any:
        import geoopt  # noqa: PLC0415

        ball, mean = geoopt.PoincareBall(), x.mean(0)
        for _ in range(5):
            mean = ball.expmap(mean, ball.logmap(mean, x).mean(0))
        return mean

    def average() -> float:
        total = (st.PoincareBall().frechet_mean(x) if ours else peer()).sum()
        total.backward()
        return float(total.item())

    return average


def absolute_error(ours: bool, scale: int) -> Run:
    """The metric mean_absolute_error of 8,192 × 1,024 numbers."""
    said, truth = (tensor(ours, normal(seed, 8192 * scale, 1024)) for seed in (0, 1))

    def native() -> float:
        metric = st.metric_named("mean_absolute_error")
        metric.update(said, truth)
        return metric.value()

    return native if ours else lambda: float(torch.nn.functional.l1_loss(said, truth))


def biome(ours: bool, scale: int) -> Run:
    """The weighted mean and the stack of 2,000 labelled tensors of 16 × 256, beside NumPy.

    The peer applies the same guards.
    """
    shoots = normal(0, 2000 * scale * 16, 256).reshape(-1, 16, 256)

    def native() -> float:
        collection = st.TensorBiome(st.OpenTopos(-1.0, max_volume=10**9))
        for i, shoot in enumerate(shoots):
            collection.absorb_weighted(f"shoot {i}", shoot, 1 + i % 3)
        return collection.canopy().abs().mean().item() * collection.stack().rows

    def peer() -> float:
        collection = {}
        for i, shoot in enumerate(shoots):
            if np.isfinite(shoot).all():
                collection[f"shoot {i}"] = shoot.clip(-1e6, 1e6), 1 + i % 3
        stack = np.stack([shoot for shoot, _ in collection.values()])
        shares = np.array([weight for _, weight in collection.values()], np.float32)
        return float(np.abs(np.tensordot(shares / shares.sum(), stack, 1)).mean()) * len(stack) * 16

    return native if ours else peer


def geometric_barycenter(ours: bool, scale: int) -> Run:
    """The geometric barycenter of 200 images of 128 × 128 with its energy, beside NumPy."""
    images = np.abs(normal(0, 200 * scale * 128, 128)).reshape(-1, 128, 128) + 0.1

    def peer() -> float:
        logs = np.log(images / images.sum((1, 2), keepdims=True)).sum(0, dtype=np.float64)
        density = np.exp(logs / len(images))
        density /= density.sum()
        return float((density * (len(images) * np.log(density) - logs)).sum())

    return (lambda: st.z_space_barycenter(list(images))["kl_energy"]) if ours else peer


def table(ours: bool, scale: int) -> Run:
    """A CSV file of 5,000 rows and 21 numeric columns to standardised batches, beside pandas."""
    import pandas as pd  # noqa: PLC0415

    file = tempfile.NamedTemporaryFile(suffix=".csv")  # noqa: SIM115 (it lives as long as the job)
    names = ",".join(f"c{i}" for i in range(21))
    np.savetxt(file.name, normal(0, 5000 * scale, 21), "%.5f", ",", header=names, comments="")

    def native() -> float:
        parts: Any = st.dataset.from_table(file.name, "c20").holdout(0.2)
        return sum(x.rows * x.cols for part in parts for x, _ in part.shuffle(0).batched(128))

    def peer() -> float:
        x = pd.read_csv(file.name).drop(columns="c20").to_numpy(np.float32)
        x = (x - x.mean(0)) / x.std(0)
        order = np.random.default_rng(0).permutation(len(x))
        return sum(x[rows].size for rows in np.array_split(order, len(x) // 128))

    return native if ours else peer


JOBS = [
    one_row,
    k_means,
    trace,
    table_trace,
    frechet_mean,
    absolute_error,
    biome,
    geometric_barycenter,
    table,
]
