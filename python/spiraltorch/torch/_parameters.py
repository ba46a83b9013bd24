"""Parameters that lie on a manifold."""

from __future__ import annotations

import copy
import warnings
from typing import TYPE_CHECKING, Any, TypeVar, cast

import torch

from . import _internals
from ._mix_ups import is_native_manifold, native_manifold_message
from ._operands import checked
from ._torchscript import script_provided
from ._wrappers import wrap_for_points

if TYPE_CHECKING:
    from ._manifolds import Manifold

# geoopt's optimisers recognise these parameters by their class. Importing geoopt emits warnings,
# and fails with PyTorch versions that it does not support.
GEOOPT_ERROR = ""  # why an installed geoopt cannot be imported
with warnings.catch_warnings(), script_provided():
    warnings.simplefilter("ignore")
    try:
        from geoopt import ManifoldParameter as _Parameter
    except Exception as error:  # noqa: BLE001
        from torch.nn import Parameter as _Parameter

        if not (isinstance(error, ModuleNotFoundError) and error.name == "geoopt"):
            GEOOPT_ERROR = f"{type(error).__name__}: {error}"

_T = TypeVar("_T", bound=torch.Tensor)


class ManifoldParameter(_Parameter):
    """A `torch.nn.Parameter` of points of a manifold; those outside are projected onto it."""

    manifold: Manifold

    def __new__(
        cls, data: torch.Tensor, manifold: Manifold, requires_grad: bool = True
    ) -> ManifoldParameter:
        if is_native_manifold(manifold):
            raise TypeError(native_manifold_message(cls.__name__, manifold))
        with torch.no_grad():
            points = manifold.project(checked("ManifoldParameter", data).detach())
        return on_manifold(cls, points, manifold, requires_grad)

    def __deepcopy__(self, memo: dict[int, Any]) -> ManifoldParameter:
        manifold = copy.deepcopy(self.manifold, memo)
        return on_manifold(type(self), self.detach().clone(), manifold, self.requires_grad)

    def __reduce_ex__(self, protocol: Any) -> tuple[Any, ...]:
        return on_manifold, (type(self), self.detach(), self.manifold, self.requires_grad)

    def __repr__(self, **options: Any) -> str:
        return f"ManifoldParameter on {self.manifold}:\n{self.detach()!r}"


def on_manifold(kind: type[_T], data: torch.Tensor, manifold: Any, requires_grad: bool) -> _T:
    """Returns a tensor of class `kind` that shares `data`'s memory. Pickles name this function."""
    points: Any = _internals.make_subclass(kind, data.detach(), requires_grad)
    points.manifold = manifold
    if isinstance(points, ManifoldParameter):
        wrap_for_points(ManifoldParameter)
    return cast("_T", points)
