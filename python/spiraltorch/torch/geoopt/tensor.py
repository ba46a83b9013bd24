"""Tensors and parameters with their manifold."""

from __future__ import annotations

from typing import Any, ClassVar

import torch
from torch import Tensor

from ..._warnings import UsageWarning, warn
from .. import _internals, _parameters
from .._mix_ups import is_native_manifold, native_manifold_message
from ._borrowed import fallback


def _at_point(name: str) -> Any:
    def method(self: ManifoldTensor, *others: Any, **options: Any) -> Any:
        return getattr(self.manifold, name)(self, *others, **options)

    method.__doc__ = f"Calls the manifold's `{name}` at these points."
    return method


class ManifoldTensor(Tensor):
    """A tensor with a manifold, made from a tensor or from the arguments of `torch.Tensor`. The
    manifold defaults to that of the data, or else Euclidean space. The data are not projected."""

    manifold: Any
    _default_manifold: ClassVar[type]  # `Euclidean`, whose module imports this one
    __torch_function__ = _internals.disabled_torch_function
    __deepcopy__ = _parameters.ManifoldParameter.__deepcopy__
    __reduce_ex__ = _parameters.ManifoldParameter.__reduce_ex__

    def __new__(
        cls, *data: Any, manifold: Any = None, requires_grad: bool = False, **to: Any
    ) -> Any:
        values = data[0] if len(data) == 1 and isinstance(data[0], Tensor) else Tensor(*data)
        if manifold is None:
            manifold = getattr(values, "manifold", None) or cls._default_manifold()
        elif is_native_manifold(manifold):  # no error, because the tensor itself is usable
            warn(native_manifold_message(cls.__name__, manifold), UsageWarning)
        return _parameters.on_manifold(cls, values.to(**to), manifold, requires_grad)

    def proj_(self) -> Any:
        """Projects the points onto the manifold in place."""
        with torch.no_grad():
            return self.copy_(self.manifold.projx(self))

    def dist(self, other: Tensor, p: float | str = 2, **options: Any) -> Any:
        """PyTorch's norm of the difference, or with `p="g"` the manifold's distances."""
        return self.manifold.dist(self, other, **options) if p == "g" else self.sub(other).norm(p)

    expmap, inner, logmap = map(_at_point, ("expmap", "inner", "logmap"))
    proju, retr, transp = map(_at_point, ("proju", "retr", "transp"))


class ManifoldParameter(ManifoldTensor, _parameters.ManifoldParameter):
    """A `ManifoldTensor` that is a `torch.nn.Parameter`."""

    def __new__(cls, data: Any = None, manifold: Any = None, requires_grad: bool = True) -> Any:
        data = Tensor() if data is None else data
        return ManifoldTensor.__new__(cls, data, manifold=manifold, requires_grad=requires_grad)


def _rebuild_manifold_tensor(*stored: Any, build_fn: Any) -> Any:
    """The pickles that geoopt writes name this function, with these arguments."""
    *of_tensor, _, kind, manifold, requires_grad = stored
    return _parameters.on_manifold(kind, build_fn(*of_tensor), manifold, requires_grad)


__getattr__ = fallback(__name__)
