"""The layers of spiraltorch.torch.nn with inputs, and their formulas from the papers in mpmath.

`DEVICE` is CUDA where PyTorch has it, and otherwise the CPU.
"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"

from __future__ import annotations

import copy
import math
from typing import TYPE_CHECKING, Any, NamedTuple

import mpmath
import numpy as np
import torch
from torch import Tensor

from spiraltorch.torch import Lorentz, PoincareBall, nn

if TYPE_CHECKING:
    from collections.abc import Callable

DEVICE = "cuda" if torch.cuda.is_available() else "cpu"
KINDS = ("diffuse", "peaked", "clustered")
LAYERS = ("linear", "lorentz_mlr", "poincare_mlr", "poincare_fc", "attention", "multihead")
LAYERS += ("residual", "layer_norm", "batch_norm", "encoder", "contrastive", "cones")
ROWS, DIM = 6, 4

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

    x = residual(of("residual1"), k, x, multihead(of("self_attn"), k, x, x))
    x = layer_norm(of("norm1"), k, x)
    fed = linear(w, k, np.maximum(linear(w, k, x, "linear1."), 0), "linear2.")
    return layer_norm(of("norm2"), k, residual(of("residual2"), k, x, fed))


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


class Attention(torch.nn.Module):
    """`lorentz_attention` as a module."""

    def __init__(self, **options: Any) -> None:
        super().__init__()
        self.manifold, self.options = options.pop("manifold"), options

    def forward(self, *points: Any) -> Tensor:
        return nn.lorentz_attention(*points, manifold=self.manifold, **self.options)


class Case(NamedTuple):
    """A layer with inputs, which are spatial coordinates or points of the ball."""

    name: str
    layer: Any
    inputs: list[Tensor]

    def __call__(self, *inputs: Tensor) -> Tensor:
        """The layer's result; of points of the hyperboloid their spatial coordinates."""
        manifold = self.layer.manifold
        if isinstance(manifold, Lorentz):
            inputs = tuple(nn.add_time(x, manifold) for x in inputs)
        result = self.layer(*inputs)
        found: Tensor = result[0] if isinstance(result, tuple) else result
        gives_points = isinstance(manifold, Lorentz) and found.ndim > 1 and "mlr" not in self.name
        return found[..., 1:] if gives_points else found

    def double(self) -> Case:
        return Case(
            self.name, copy.deepcopy(self.layer).double(), [x.double() for x in self.inputs]
        )


def spread(radius: float, rows: int, dim: int) -> Tensor:
    """Spatial coordinates at about this radius, in all directions."""
    directions = torch.nn.functional.normalize(torch.randn(rows, dim).double(), dim=-1)
    return directions * (radius - 0.1 * torch.rand(rows, 1).double()).sinh()


def around(centres: Tensor, distance: float, rows: int) -> Tensor:
    """Spatial coordinates at about this distance from the centres."""
    step = spread(distance, rows, centres.shape[-1])
    time, own = ((1 + x.square().sum(-1, keepdim=True)).sqrt() for x in (centres, step))
    return step + centres * (own + (step * centres).sum(-1, keepdim=True) / (1 + time))


def point_sets(kind: str, radius: float, rows: int, dim: int) -> list[Tensor]:
    """Three sets. They are independent if diffuse. If peaked, row i of the first is close to row i
    of the second. If clustered, all rows are close to each other."""
    if kind == "clustered":
        centre = spread(radius, 1, dim)
        return [around(centre, 0.7, rows) for _ in range(3)]
    sets = [spread(radius, rows, dim) for _ in range(3)]
    return [around(sets[1], 0.4, rows), *sets[1:]] if kind == "peaked" else sets


def layer_of(name: str, dim: int, **options: Any) -> Any:
    makers: dict[str, Callable[[], Any]] = {
        "linear": lambda: nn.LorentzLinear(dim, 3, **options),
        "lorentz_mlr": lambda: nn.LorentzMLR(dim, 3, **options),
        "poincare_mlr": lambda: nn.PoincareMLR(dim, 3, **options),
        "poincare_fc": lambda: nn.PoincareFC(dim, 3, **options),
        "attention": lambda: Attention(**options),
        "multihead": lambda: nn.LorentzMultiheadAttention(dim, 2, **options),
        "residual": lambda: nn.LorentzResidual(**options),
        "layer_norm": lambda: nn.LorentzLayerNorm(dim, **options),
        "batch_norm": lambda: nn.LorentzBatchNorm(dim, **options),
        "encoder": lambda: nn.LorentzTransformerEncoderLayer(dim, 2, 6, 0.0, **options),
        "contrastive": lambda: nn.HyperbolicContrastiveLoss(
            2.0, learn_temperature=True, reduction="none", **options
        ),
        "cones": lambda: nn.EntailmentConeLoss(reduction="none", **options),
    }
    return makers[name]()


def case_of(
    name: str, kind: str = "diffuse", radius: float = 1, size: Any = (ROWS, DIM), **options: Any
) -> Case:
    """`curvature`, `learnable` and `seed` are options too. The radius is in units of curvature."""
    torch.manual_seed(options.pop("seed", 0))
    curvature, is_ball = options.pop("curvature", -1.0), name.startswith("poincare")
    space = (PoincareBall if is_ball else Lorentz)(
        curvature, learnable=options.pop("learnable", False)
    )
    layer, sets = (
        layer_of(name, size[1], manifold=space, **options),
        point_sets(kind, radius, *size),
    )
    with torch.no_grad():
        for key, parameter in layer.named_parameters():
            parameter += 0 if "manifold" in key else 0.05 * torch.randn_like(parameter)
        if hasattr(layer, "offset") and kind != "diffuse":  # a hyperplane through the first point
            layer.weight[0] = torch.nn.functional.normalize(sets[0][0], dim=0) / 4
            layer.offset[0] = sets[0][0].norm().asinh() / (1 + is_ball) / math.sqrt(-curvature)

    if is_ball:
        sets = [x / (1 + (1 + x.square().sum(-1, keepdim=True)).sqrt()) for x in sets]
    count = (
        3
        if name == "attention"
        else 1 + (name in ("multihead", "residual", "contrastive", "cones"))
    )
    inputs = [(x / math.sqrt(-curvature)).float().to(DEVICE) for x in sets[:count]]
    return Case(name, layer.to(DEVICE), inputs)


def outcome(case: Case, function: Any = None) -> list[Tensor]:
    """The result, and the gradients of a fixed combination of it by inputs and parameters."""
    inputs = [x.detach().requires_grad_() for x in case.inputs]
    result = (function or case)(*inputs)
    leaves = [*inputs, *case.layer.parameters()]
    found = torch.autograd.grad(result, leaves, seed_of(result), materialize_grads=True)
    return [result.detach(), *found]


def seed_of(result: Tensor) -> Tensor:
    return torch.arange(1.0, result.numel() + 1).square().sin().reshape(result.shape).to(result)


def formula(case: Case, leaves: list[Any]) -> Any:
    """The layer's result in mpmath, for values of its inputs and then its parameters."""
    names = [name for name, _ in case.layer.named_parameters()]
    weights = dict(zip(names, leaves[len(case.inputs) :], strict=True))
    logarithm = weights.pop("manifold.log_curvature", None)
    k = mpmath.mpf(-case.layer.manifold.curvature) if logarithm is None else exp(logarithm)
    return globals()[case.name](weights, k, *leaves[: len(case.inputs)])


def relative_error(found: list[Tensor], expected: list[Tensor]) -> float:
    """Of several tensors as one vector."""
    a, b = (torch.cat([x.flatten().cpu().double() for x in side]) for side in (found, expected))
    return float((a - b).norm() / b.norm().clamp_min(1e-300))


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
