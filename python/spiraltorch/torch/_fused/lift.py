"""Points of the hyperboloid from their spatial coordinates."""

from __future__ import annotations

from typing import Any, NamedTuple

import torch
from torch import Tensor

from .._elementary import hypot, norm
from .._internals import is_exporting
from .._launch.calls import run
from .._modes import is_by_hand, is_eager
from .._recomputation import needs_formula
from . import exported
from .curvature import Curvature
from .operation import Fused, Wanted, apply, empty_like, private
from .precision import HALF_TYPES
from .products import Padded, padded_formula, padded_width
from .route import Route
from .windows import runs_of


def time_and_space(x: Tensor) -> tuple[Tensor, Tensor]:
    """Views of the first coordinate, whose axis is kept, and of the others."""
    time, space = x.split_with_sizes((1, x.shape[-1] - 1), -1)
    return time, space


def time_of(length: Tensor, radius: float | Tensor = 1.0) -> Tensor:
    """The times of points whose spatial coordinates have these norms."""
    return length.hypot(radius if isinstance(radius, Tensor) else length.new_full((), radius))


def _grad_radius(ctx: Any, rate: Tensor, radius: Tensor) -> Tensor | None:
    """Returns the gradient with respect to the radius. `rate` is the gradient with respect to each
    time coordinate, divided by that coordinate."""
    return rate.sum() * radius if ctx.needs_input_grad[1] else None


def _save(ctx: Any, radius: float | Tensor, *tensors: Tensor) -> None:
    ctx.radius = None if isinstance(radius, Tensor) else radius
    ctx.save_for_backward(*tensors, radius if isinstance(radius, Tensor) else None)


class _Lift(torch.autograd.Function):
    """Prepends the time coordinate. The backward pass reads the input or, with `is_private`, the
    result, which the next operation saves anyway."""

    @staticmethod
    def forward(ctx: Any, space: Tensor, radius: float | Tensor, is_private: bool) -> Tensor:
        time = time_of(norm(space), radius)
        point = torch.cat((time, space), -1)
        _save(ctx, radius, time, point if is_private else space)
        ctx.is_private = is_private
        return point

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        time, kept, radius = ctx.saved_tensors
        space = kept[..., 1:] if ctx.is_private else kept
        if needs_formula(grad_output):
            time = hypot(space, ctx.radius or radius)
        grad_time, grad_space = time_and_space(grad_output)
        rate = grad_time / time
        return torch.addcmul(grad_space, space, rate), _grad_radius(ctx, rate, radius), None


def lift_formula(curvature: Curvature, space: Tensor, is_private: bool = False) -> Tensor:
    """Prepends the time coordinate. With `is_private`, the result takes less memory and must not be
    changed in place."""
    space = space.float() if space.dtype in HALF_TYPES else space
    if is_exporting():
        return exported.points_of(space, -1, curvature)
    radius = curvature.like(space).radius
    if not is_by_hand():
        return torch.cat((hypot(space, radius), space), -1)
    if not (torch.is_grad_enabled() and (space.requires_grad or isinstance(radius, Tensor))):
        return torch.cat((time_of(norm(space), radius), space), -1)
    point: Tensor = _Lift.apply(space, radius, is_private)
    return point


class Lifting(NamedTuple):
    """The options of a lift."""

    is_private: bool
    rectifies: bool = False  # whether a ReLU is applied first
    padded_type: torch.dtype | None = None  # if set, the result is `Padded` in this type


_PUBLIC, _PRIVATE = Lifting(False), Lifting(True)
_RELU, _SAVED_RELU = Lifting(False, True), Lifting(True, True)


def new_points(x: Tensor, width: int, padded_type: torch.dtype | None) -> Tensor:
    """Returns memory for a point with `width` spatial coordinates for each row of x. With a
    `padded_type`, it has the columns of `Padded`."""
    shape = [*x.shape]
    shape[-1] = width + 1 if padded_type is None else padded_width(width + 1)
    return x.new_empty(shape, dtype=padded_type or torch.float32)


def _formula(curvature: Curvature, space: Tensor, options: Lifting) -> Tensor:
    points = lift_formula(
        curvature, space.relu() if options.rectifies else space, options.is_private
    )
    return points if options.padded_type is None else padded_formula(points, options.padded_type)


def lift_arguments(
    space: Tensor, kappa: Any, relu: bool, bias: Any = None, column: Any = None, row: Any = None
) -> dict[str, Any]:
    """The kernel adds the bias and the outer product of `column` and `row` to the spatial
    coordinates, applies a ReLU if asked, and prepends the time."""
    return {
        "space": space,
        "kappa": kappa,
        "relu": relu,
        "bias": bias,
        "column": column,
        "row": row,
    }


def lift_gradient(arguments: dict[str, Any], grad_output: Tensor, grad_space: Tensor) -> Any:
    """Writes `grad_space` for a call with `lift_arguments`. Returns the gradients with respect to
    log κ, the bias, the column and the row."""
    found: dict[str, Any] = {}
    for key, name in ("bias", "grad_bias"), ("column", "grad_column"), ("row", "grad_row"):
        found[name] = None if arguments[key] is None else empty_like(arguments[key])
    arguments = {**arguments, **found, "grad_output": grad_output, "grad_space": grad_space}
    return run("lift_gradient", grad_output, **arguments), *found.values()


def _lift_forward(kappa: Any, space: Tensor, options: Lifting) -> Any:
    points = new_points(space, space.shape[-1], options.padded_type)
    run("lift", points, **lift_arguments(space, kappa, options.rectifies), points=points, copy=None)
    return points, ()


def _lift_backward(
    grad_output: Tensor, wanted: Wanted, kappa: Any, x: Tensor, options: Lifting, *saved: Tensor
) -> Any:
    """If the spatial coordinates were saved, x has only the shape of the input."""
    arguments = lift_arguments(saved[0] if saved else x, kappa, options.rectifies)
    grad_x = empty_like(x)
    return lift_gradient(arguments, grad_output, grad_x)[0], grad_x


def _private_forward(kappa: Any, space: Tensor, options: Lifting) -> Any:
    """Lifts and saves the result instead of the input, since the next operation saves it anyway."""
    points = _lift_forward(kappa, space, options)[0]
    own = points.detach()
    return points, (own[..., 1:] if options.padded_type is None else own[..., : space.shape[-1]],)


_LIFT = Fused(_formula, _lift_forward, _lift_backward)
_PRIVATE_LIFT = Fused(_formula, _private_forward, _lift_backward, saves_space=True)


def lift(space: Tensor, route: Route, *, is_private: bool = False) -> Tensor:
    """Returns the points with these spatial coordinates, in at least float32. With `is_private`,
    they may take less memory and must not be changed in place."""
    space = space.float() if space.dtype in HALF_TYPES and not space.is_cuda else space
    operation = _PRIVATE_LIFT if is_private and torch.is_grad_enabled() else _LIFT
    points: Tensor = apply(operation, route, space, _PRIVATE if is_private else _PUBLIC)
    return points


def lift_with(space: Tensor, route: Route, options: Lifting) -> Tensor | Padded:
    """Like `lift`, with all options of a GPU's kernel."""
    operation = _PRIVATE_LIFT if options.is_private and torch.is_grad_enabled() else _LIFT
    points: Tensor = apply(operation, route, space, options)
    return points if options.padded_type is None else Padded(points)


class _Rectify(torch.autograd.Function):
    """ReLU of the spatial coordinates. It works on whole points to avoid slicing and
    concatenation."""

    @staticmethod
    def forward(ctx: Any, x: Tensor, radius: float | Tensor) -> Tensor:
        point = x.relu()
        old_time, space = time_and_space(point)
        time = time_of(norm(space), radius)
        old_time.copy_(time)
        _save(ctx, radius, x, time)
        return point

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        x, time, radius = ctx.saved_tensors
        if needs_formula(grad_output):
            time = hypot(x[..., 1:].relu(), ctx.radius or radius)
        rate = grad_output[..., :1] / time
        grad_x = torch.ops.aten.threshold_backward(torch.addcmul(grad_output, x, rate), x, 0)
        grad_x[..., 0].zero_()
        return grad_x, _grad_radius(ctx, rate, radius)


def _rectify_formula(curvature: Curvature, x: Tensor, _: Lifting) -> Tensor:
    if is_eager() and is_by_hand():
        rectified: Tensor = _Rectify.apply(private(x), curvature.like(x).radius)
        return rectified
    return lift_formula(curvature, x[..., 1:].relu())


def _rectify_forward(kappa: float, x: Tensor, options: Lifting) -> Any:
    """The caller may change the input and the result in place, so a copy is saved."""
    points = empty_like(x)
    space = x.new_empty((*x.shape[:-1], x.shape[-1] - 1)) if options.is_private else None
    run("lift", x, **lift_arguments(x, kappa, True), points=points, copy=space)
    return points, (space,)


RECTIFY = Fused(_rectify_formula, _rectify_forward, _lift_backward, saves_space=True)


def rectify(x: Tensor, route: Route) -> Tensor:
    """Applies a ReLU to the spatial coordinates of points. Only a recorded call saves a copy."""
    points: Tensor = apply(RECTIFY, route, x, _SAVED_RELU if torch.is_grad_enabled() else _RELU)
    return points


def _space_forward(kappa: float, x: Tensor, _: None) -> Any:
    """The convolution's kernel copies the coordinates. Its windows are single points here."""
    space, times = x.new_empty((*x.shape[:-1], x.shape[-1] - 1)), x.new_empty(x.shape[:-1])
    run("split", x, points=x, kappa=kappa, times=times, space=space, **runs_of(times.numel(), 1))
    return space, (space.detach(), times)


def _space_backward(
    grad_output: Tensor, wanted: Wanted, kappa: float, x: Tensor, _: None, *saved: Tensor
) -> Any:
    (space, times), grad_x = saved, empty_like(x)
    grad_log_kappa = run(
        "split_gradient", space, space=space, kappa=kappa, times=times,
        grad_times=torch.zeros_like(times), grad_space=grad_output, grad_points=grad_x,
        **runs_of(times.numel(), 1),
    )  # fmt: skip
    return grad_log_kappa, grad_x


_SPACE = Fused(
    lambda curvature, x, _: x[..., 1:].contiguous(),
    _space_forward,
    _space_backward,
    lambda x, _: x.is_cpu and x.numel() > 0,
    saves_space=True,
)


def dense_space(x: Tensor, route: Route) -> Tensor:
    """Returns the spatial coordinates as a contiguous tensor, which must not be changed in place.
    On the CPU, both passes take a third of the time of PyTorch's copy."""
    space: Tensor = apply(_SPACE, route, x, None)
    return space
