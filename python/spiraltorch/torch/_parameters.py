"""Parameters that lie on a manifold."""

from __future__ import annotations

import copy
import functools
import warnings
from typing import TYPE_CHECKING, Any, TypeVar, cast

import torch

from ._mix_ups import is_native_manifold, native_manifold_message
from ._operands import checked
from ._torchscript import script_provided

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

# The ids of the modules whose points a running call of `_keeping_points` will restore.
KEPT_MODULES: set[int] = set()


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
    points: Any = torch.Tensor._make_subclass(kind, data.detach(), requires_grad)
    points.manifold = manifold
    if isinstance(points, ManifoldParameter):
        _let_modules_keep_points()
    return cast("_T", points)


def _converted(convert: Any, x: torch.Tensor) -> Any:
    """Returns `convert(x)`. Points that it leaves unchanged are returned as a plain tensor, which
    `Parameter` accepts."""
    result = convert(x)
    return result.detach() if isinstance(result, ManifoldParameter) else result


def _keeping_points(method: Any) -> Any:
    """Wraps a method of `Module` that may replace its parameters by plain ones."""

    @functools.wraps(method)
    def keep_points(module: torch.nn.Module, *arguments: Any, **options: Any) -> Any:
        before = [
            (name, x, type(x), x.__dict__)
            for name, x in module._parameters.items()
            if isinstance(x, ManifoldParameter)
        ]
        if not before:
            return method(module, *arguments, **options)
        if method.__name__ == "_apply" and arguments:
            arguments = functools.partial(_converted, arguments[0]), *arguments[1:]
        KEPT_MODULES.add(id(module))
        try:
            result = method(module, *arguments, **options)
        finally:
            KEPT_MODULES.discard(id(module))
        for name, old, kind, attributes in before:
            new: Any = module._parameters.get(name)
            if type(new) is not torch.nn.Parameter:
                continue
            if new is old:  # `swap_tensors` has exchanged the class too
                kept, new.__class__ = new, kind
            elif attributes.get("_successor", [None])[0] is new:  # tied parameters stay tied
                kept = attributes["_successor"][1]
            else:  # `new` may belong to the model whose state was assigned
                kept = torch.Tensor._make_subclass(kind, new.detach(), new.requires_grad)
                kept.grad = new.grad
                if method.__name__ != "_apply":  # only loads reuse a replacement tensor
                    attributes["_successor"] = new, kept
            kept.__dict__.update(attributes | new.__dict__)
            kept.__dict__.pop("_successor", None)
            module._parameters[name] = kept
        return result

    keep_points.keeps_points = True  # type: ignore[attr-defined]
    return keep_points


def _let_modules_keep_points() -> None:
    """Wraps `Module`'s conversions and loads, which replace parameters without calling a hook. A
    plain replacement would make optimisers take Euclidean steps."""
    for name in ("_apply", "_load_from_state_dict"):
        method = getattr(torch.nn.Module, name)
        if not hasattr(method, "keeps_points"):
            setattr(torch.nn.Module, name, _keeping_points(method))
