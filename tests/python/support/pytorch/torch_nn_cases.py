"""The layers of spiraltorch.torch.nn with inputs, for tests and benchmarks."""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

import copy
import math
from typing import TYPE_CHECKING, Any, NamedTuple

import torch
from torch import Tensor
from torch.utils._python_dispatch import TorchDispatchMode

from spiraltorch.torch import Lorentz, PoincareBall, nn

if TYPE_CHECKING:
    from collections.abc import Callable

DEVICE = "cuda" if torch.cuda.is_available() else "cpu"
KINDS = ("diffuse", "peaked", "clustered")
LAYERS = ("linear", "lorentz_mlr", "poincare_mlr", "poincare_fc", "attention", "multihead")
LAYERS += ("residual", "layer_norm", "batch_norm", "encoder", "contrastive", "cones")
GIVING_NUMBERS = ("lorentz_mlr", "contrastive", "cones")
ROWS, DIM = 6, 4


class Formulas(TorchDispatchMode):
    """Under any mode the layers use PyTorch's operations, as they do without kernels."""

    def __torch_dispatch__(
        self, function: Any, _: Any, arguments: Any = (), options: Any = None
    ) -> Any:
        return function(*arguments, **(options or {}))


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
        gives_points = isinstance(manifold, Lorentz) and self.name not in GIVING_NUMBERS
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
    """`curvature`, `learnable`, `seed` and `device` are options too."""
    torch.manual_seed(options.pop("seed", 0))
    device = options.pop("device", DEVICE)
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
    inputs = [(x / math.sqrt(-curvature)).float().to(device) for x in sets[:count]]
    return Case(name, layer.to(device), inputs)


def outcome(case: Case, function: Any = None) -> list[Tensor]:
    """The result, and the gradients of a fixed combination of it by inputs and parameters."""
    inputs = [x.detach().requires_grad_() for x in case.inputs]
    result = (function or case)(*inputs)
    leaves = [*inputs, *case.layer.parameters()]
    found = torch.autograd.grad(result, leaves, seed_of(result), materialize_grads=True)
    return [result.detach(), *found]


def seed_of(result: Tensor) -> Tensor:
    return torch.arange(1.0, result.numel() + 1).square().sin().reshape(result.shape).to(result)


def relative_error(found: list[Tensor], expected: list[Tensor]) -> float:
    """Of several tensors as one vector."""
    a, b = (torch.cat([x.flatten().cpu().double() for x in side]) for side in (found, expected))
    return float((a - b).norm() / b.norm().clamp_min(1e-300))


def gradient_error(case: Case, found: list[Tensor], expected: list[Tensor]) -> float:
    """The larger relative error of two `outcome`s: of the gradient by all inputs, or by all
    parameters. The latter counts as at least 1% of the former, because a saturated softmax leaves
    only rounding errors of it."""
    end = 1 + len(case.inputs)
    by_inputs = relative_error(found[1:end], expected[1:end])
    floor = [0.01 * x for x in expected[1:end]]
    return max(relative_error([*found[end:], *floor], [*expected[end:], *floor]), by_inputs)
