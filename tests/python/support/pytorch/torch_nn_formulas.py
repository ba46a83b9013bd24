"""The layers of spiraltorch.torch.nn as the papers state them, in mpmath."""

# mypy: disable-error-code="import-not-found, import-untyped, misc"

from __future__ import annotations

import math
from typing import Any

import mpmath
import numpy as np
import torch
from torch import Tensor
from torch_nn_cases import Case, relative_error, seed_of

sqrt, sinh, cosh, exp, log, asinh, acosh, asin, acos = (
    np.frompyfunc(getattr(mpmath, name), 1, 1)
    for name in ("sqrt", "sinh", "cosh", "exp", "log", "asinh", "acosh", "asin", "acos")
)


def exact(x: Tensor) -> Any:
    """An array of mpmath's numbers."""
    return np.frompyfunc(mpmath.mpf, 1, 1)(x.detach().cpu().double().numpy())


# The formulas take spatial coordinates on the hyperboloid, or points of the ball. k is −curvature.


def dot(x: Any, y: Any) -> Any:
    return (x * y).sum(-1, keepdims=True)


def lift(space: Any, k: Any) -> Any:
    return np.concatenate([sqrt(1 / k + dot(space, space)), space], -1)


def inner(x: Any, y: Any) -> Any:
    return dot(x, y) - 2 * x[..., :1] * y[..., :1]


def onto(total: Any, k: Any) -> Any:
    return total / sqrt(-k * inner(total, total))


def softmax(scores: Any) -> Any:
    powers = exp(scores - scores.max(-1, keepdims=True))
    return powers / powers.sum(-1, keepdims=True)


def linear(w: Any, k: Any, x: Any, prefix: str = "") -> Any:
    return lift(x, k) @ w[prefix + "weight"].T + w[prefix + "bias"]


def lorentz_mlr(w: Any, k: Any, x: Any) -> Any:
    z, a, root = w["weight"], w["offset"] * sqrt(k), sqrt(k)
    length = sqrt(dot(z, z))[:, 0]
    return (
        asinh((cosh(a) * (x @ z.T) / length - sinh(a) * lift(x, k)[:, :1]) * root) * length / root
    )


def poincare_mlr(w: Any, k: Any, x: Any) -> Any:
    z, a, root = w["weight"], w["offset"] * 2 * sqrt(k), sqrt(k)
    length, factor = sqrt(dot(z, z))[:, 0], 2 / (1 - dot(x, x) * k)
    u = factor * root * (x @ z.T) / length * cosh(a) - (factor - 1) * sinh(a)
    return asinh(u) * 2 * length / root


def poincare_fc(w: Any, k: Any, x: Any) -> Any:
    space = sinh(poincare_mlr(w, k, x) * sqrt(k)) / sqrt(k)
    return space / (1 + sqrt(1 + dot(space, space) * k))


def attention(w: Any, k: Any, query: Any, key: Any, value: Any) -> Any:
    apart = lift(query, k)[:, None] - lift(key, k)
    temperature = w.get("temperature", 2 * math.sqrt(key.shape[-1]))
    return onto(softmax(-inner(apart, apart)[..., 0] / temperature) @ lift(value, k), k)[:, 1:]


def multihead(w: Any, k: Any, x: Any, y: Any) -> Any:
    parts = (
        np.split(linear(w, k, t, f"{n}_proj."), 2, -1)
        for n, t in zip("qkv", (x, y, y), strict=True)
    )
    heads = [lift(attention(w, k, *head), k) for head in zip(*parts, strict=True)]
    return np.concatenate(heads, -1) @ w["out_proj.weight"].T + w["out_proj.bias"]


def residual(w: Any, k: Any, x: Any, y: Any) -> Any:
    return onto(lift(x, k) + lift(y, k) * abs(w["weight"]), k)[:, 1:]


def layer_norm(w: Any, k: Any, x: Any) -> Any:
    x = x - x.sum(-1, keepdims=True) / x.shape[-1]
    return x / sqrt(dot(x, x) / x.shape[-1] + 1e-5) * w["weight"] + w["bias"]


def batch_norm(w: Any, k: Any, x: Any) -> Any:
    """The logarithmic map at the centroid, two parallel transports and the exponential map."""

    def carried(a: Any, b: Any, v: Any) -> Any:
        return v + inner(b, v) / (1 / k - inner(a, b)) * (a + b)

    def expmap(a: Any, v: Any) -> Any:
        angle = sqrt(inner(v, v) * k)
        return cosh(angle) * a + sinh(angle) / angle * v

    points, origin = lift(x, k), lift(x[:1] * 0, k)
    mean = onto(points.sum(0, keepdims=True), k)
    c = -inner(mean, points) * k
    v = carried(mean, origin, acosh(c) / sqrt(c * c - 1) * (points - c * mean))
    v = v * w["weight"] / sqrt(inner(v, v).sum() / len(v) + 1e-5)
    bias = expmap(origin, np.concatenate([[0], w["bias"]])[None])
    return expmap(bias, carried(origin, bias, v))[:, 1:]


def encoder(w: Any, k: Any, x: Any) -> Any:
    def of(prefix: str) -> dict[str, Any]:
        return {name.partition(".")[2]: p for name, p in w.items() if name.startswith(prefix)}

    x = x + multihead(of("self_attn"), k, x, x) * w["residual1.sum_weight"]
    x = layer_norm(of("norm1"), k, x)
    fed = linear(w, k, np.maximum(linear(w, k, x, "linear1."), 0), "linear2.")
    return layer_norm(of("norm2"), k, x + fed * w["residual2.sum_weight"])


def contrastive(w: Any, k: Any, x: Any, y: Any) -> Any:
    distances = acosh(-inner(lift(x, k)[:, None], lift(y, k))[..., 0] * k) / sqrt(k)
    logits = -distances * exp(w["logit_scale"])
    return -(log(softmax(logits).diagonal()) + log(softmax(logits.T).diagonal())) / 2


def cones(w: Any, k: Any, x: Any, y: Any) -> Any:
    """The exterior angle by the hyperbolic law of cosines."""
    a, b, length = lift(x, k), lift(y, k), sqrt(dot(x, x))
    c = inner(a, b) * k
    angle = acos((b[:, :1] + c * a[:, :1]) / (length * sqrt(c * c - 1)))
    return np.maximum(angle - asin(np.minimum(0.2 / (length * sqrt(k)), 1)), 0)[:, 0]


def formula(case: Case, leaves: list[Any]) -> Any:
    """The layer's result in mpmath, for values of its inputs and then its parameters."""
    names = [name for name, _ in case.layer.named_parameters()]
    weights = dict(zip(names, leaves[len(case.inputs) :], strict=True))
    logarithm = weights.pop("manifold.log_curvature", None)
    k = mpmath.mpf(-case.layer.manifold.curvature) if logarithm is None else exp(logarithm)
    return globals()[case.name](weights, k, *leaves[: len(case.inputs)])


def errors(case: Case, found: list[Tensor], directions: int = 3) -> tuple[float, float]:
    """The relative errors against mpmath of an `outcome`: of the result, and the larger of those of
    the gradients by the inputs and by the parameters, along random directions."""
    generator, count = torch.Generator().manual_seed(1), len(case.inputs)
    with mpmath.workdps(70):
        leaves = [exact(x) for x in (*case.inputs, *case.layer.parameters())]
        result, seed, step = formula(case, leaves), exact(seed_of(found[0])), mpmath.mpf("1e-30")
        worst = 0.0
        for group in filter(None, (range(count), range(count, len(leaves)))):
            slopes = []
            for _ in range(directions):
                moves = {
                    i: exact(torch.randn(found[1 + i].shape, generator=generator)) for i in group
                }
                moved = [x + moves[i] * step if i in moves else x for i, x in enumerate(leaves)]
                right = ((formula(case, moved) - result) * seed).sum() / step
                ours = sum(np.sum(exact(found[1 + i]) * move) for i, move in moves.items())
                slopes.append((float(ours), float(right)))
            a, b = torch.tensor(slopes, dtype=torch.float64).T
            worst = max(relative_error([a], [b]), worst)
    return relative_error(found[:1], [torch.from_numpy(result.astype(float))]), worst
