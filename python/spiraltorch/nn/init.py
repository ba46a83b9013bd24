"""The functions of `torch.nn.init`. Each fills a tensor in place, and returns it.

They record no gradient. The weights of built-in layers have the shape (inputs, outputs), and know
their fans, so a rule gives them the distribution that it gives PyTorch's. Other tensors have
PyTorch's (outputs, inputs, ...). The default step treats a parameter with random values from here
like one of a new layer.
"""

from __future__ import annotations

import math

from .. import _core, _pytorch_names
from .._autograd import no_grad
from .._core import InvalidArgument, Parameter, Tensor

TYPE_CHECKING = False  # importing typing is slow
if TYPE_CHECKING:
    from typing import Any

__all__ = [
    "calculate_gain",
    "constant_",
    "eye_",
    "kaiming_normal_",
    "kaiming_uniform_",
    "normal_",
    "ones_",
    "orthogonal_",
    "trunc_normal_",
    "uniform_",
    "xavier_normal_",
    "xavier_uniform_",
    "zeros_",
]

_native: Any = _core

_GAINS = {"tanh": 5 / 3, "relu": math.sqrt(2), "selu": 3 / 4}
_GAINS |= dict.fromkeys(("linear", "sigmoid", "conv1d", "conv2d", "conv_transpose2d"), 1.0)


def _fill(tensor: Tensor, values: Tensor) -> Tensor:
    with no_grad():
        tensor.copy_(values)
    return tensor


def _drawn(tensor: Tensor) -> Tensor:
    if isinstance(tensor, Parameter):
        _native._mark_as_initial(tensor)
    return tensor


def _fans(function: str, tensor: Tensor) -> tuple[int, int]:
    """Returns the numbers of inputs of one output, and of outputs of one input."""
    shape = tensor.shape
    if taps := _native._filter_taps(tensor):  # None if it is no parameter
        return shape[0], shape[1] * taps
    if len(shape) < 2 or (len(shape) == 2 and shape[0] == 1 and taps == 0):
        raise InvalidArgument(
            f"[{function}] tensor: got the shape {tuple(shape)}, expected a matrix of weights. A "
            "bias and the weight of a norm are rows here, so select weights by `p.shape[0] > 1`"
        )
    return math.prod(shape[1:]), shape[0] * math.prod(shape[2:])


def calculate_gain(nonlinearity: str, param: float | None = None) -> float:
    """Returns the factor that suits a nonlinearity. `param` is the slope of "leaky_relu"."""
    if nonlinearity == "leaky_relu":
        return math.sqrt(2 / (1 + (0.01 if param is None else param) ** 2))
    if nonlinearity not in _GAINS:
        raise InvalidArgument(
            f"[calculate_gain] nonlinearity: got {nonlinearity!r}, expected 'leaky_relu' or one of "
            f"{list(_GAINS)}"
        )
    return _GAINS[nonlinearity]


def constant_(tensor: Tensor, val: float) -> Tensor:
    """Fills `tensor` with `val`."""
    with no_grad():
        tensor.fill_(val)
    return tensor


def zeros_(tensor: Tensor) -> Tensor:
    """Fills `tensor` with zeros."""
    return constant_(tensor, 0.0)


def ones_(tensor: Tensor) -> Tensor:
    """Fills `tensor` with ones."""
    return constant_(tensor, 1.0)


def eye_(tensor: Tensor) -> Tensor:
    """Fills the matrix `tensor` with the identity."""
    return _fill(tensor, Tensor.eye(tensor.rows, tensor.cols, device=tensor.device))


def uniform_(tensor: Tensor, a: float = 0.0, b: float = 1.0) -> Tensor:
    """Fills `tensor` with uniform random numbers between `a` and `b`."""
    if not a <= b:
        raise InvalidArgument(f"[uniform_] got a = {a} and b = {b}, expected a <= b")
    with no_grad():
        tensor.uniform_(a, b)
    return _drawn(tensor)


def normal_(tensor: Tensor, mean: float = 0.0, std: float = 1.0) -> Tensor:
    """Fills `tensor` with normal random numbers of this `mean` and standard deviation `std`."""
    if not std >= 0:
        raise InvalidArgument(f"[normal_] std: got {std}, expected at least 0")
    with no_grad():
        tensor.normal_(mean, std)
    return _drawn(tensor)


def trunc_normal_(
    tensor: Tensor, mean: float = 0.0, std: float = 1.0, a: float = -2.0, b: float = 2.0
) -> Tensor:
    """Is like `normal_` with `mean` and `std`, but draws `tensor` again outside [`a`, `b`]."""
    below = [math.erf((x - mean) / std / math.sqrt(2)) / 2 for x in (a, b)] if std > 0 else [0, 0]
    if not below[1] - below[0] >= 0.01:
        raise InvalidArgument(
            f"[trunc_normal_] got [{a}, {b}] for the mean {mean} and the deviation {std}, expected "
            "a positive deviation, and an interval that holds at least 1% of the distribution"
        )
    values = mean + std * _pytorch_names.randn_like(tensor)
    while (is_outside := (values < a) | (values > b)).any():
        values = _core.where(is_outside, mean + std * _pytorch_names.randn_like(tensor), values)
    return _drawn(_fill(tensor, values))


def xavier_uniform_(tensor: Tensor, gain: float = 1.0) -> Tensor:
    """Fills `tensor` uniformly, with the variance 2·`gain`² / (fan_in + fan_out) (Glorot 2010)."""
    bound = gain * math.sqrt(6 / sum(_fans("xavier_uniform_", tensor)))
    return uniform_(tensor, -bound, bound)


def xavier_normal_(tensor: Tensor, gain: float = 1.0) -> Tensor:
    """Is like `xavier_uniform_` of `tensor` and `gain`, with normal numbers."""
    return normal_(tensor, 0.0, gain * math.sqrt(2 / sum(_fans("xavier_normal_", tensor))))


def _kaiming_std(function: str, tensor: Tensor, a: float, mode: str, nonlinearity: str) -> float:
    fans = dict(zip(("fan_in", "fan_out"), _fans(function, tensor), strict=True))
    if mode not in fans:
        raise InvalidArgument(f"[{function}] mode: got {mode!r}, expected 'fan_in' or 'fan_out'")
    return calculate_gain(nonlinearity, a) / math.sqrt(fans[mode])


def kaiming_uniform_(
    tensor: Tensor, a: float = 0, mode: str = "fan_in", nonlinearity: str = "leaky_relu"
) -> Tensor:
    """Fills `tensor` uniformly, with the variance gain² / fan (He et al. 2015).

    `mode` names the fan, and the gain is `calculate_gain(nonlinearity, a)`.
    """
    bound = math.sqrt(3) * _kaiming_std("kaiming_uniform_", tensor, a, mode, nonlinearity)
    return uniform_(tensor, -bound, bound)


def kaiming_normal_(
    tensor: Tensor, a: float = 0, mode: str = "fan_in", nonlinearity: str = "leaky_relu"
) -> Tensor:
    """Is like `kaiming_uniform_` of `tensor`, `a`, `mode` and `nonlinearity`, but normal."""
    return normal_(tensor, 0.0, _kaiming_std("kaiming_normal_", tensor, a, mode, nonlinearity))


def orthogonal_(tensor: Tensor, gain: float = 1.0) -> Tensor:
    """Fills `tensor` with `gain` times a random matrix of orthonormal rows or columns.

    Further axes count as columns (Saxe et al. 2014).
    """
    _fans("orthogonal_", tensor)
    rows, cols = tensor.shape[0], math.prod(tensor.shape[1:])

    # Gram-Schmidt makes each row orthogonal to the earlier ones. The second pass removes rounding.
    basis = _pytorch_names.randn(min(rows, cols), max(rows, cols), device="cpu")
    for i in range(len(basis)):
        row, earlier = basis[i : i + 1], basis[:i]
        for _ in range(2 if i else 0):
            row = row - (row @ earlier.T) @ earlier
        basis[i : i + 1] = row / row.norm()
    values = gain * (basis if rows <= cols else basis.T)
    return _drawn(_fill(tensor, values.reshape(tensor.shape).to(tensor.device)))
