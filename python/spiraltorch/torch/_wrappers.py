"""Wraps the methods of PyTorch that would mishandle manifolds and points.

PyTorch has no public way to do this. For other modules, the wrappers return PyTorch's result. Each
method is wrapped once, when the first manifold or the first `ManifoldParameter` is made.
"""

from __future__ import annotations

import contextlib
import functools
from typing import Any

import torch
from torch import Tensor
from torch.optim.swa_utils import AveragedModel

from .._core import Unsupported
from . import _internals
from ._curvature import FIXED_CURVATURE
from ._loading import Loadable

# The ids of the modules whose points a running call of `_keeping_points` will restore.
KEPT_MODULES: set[int] = set()


def _let_strict_calls_omit_fixed_curvatures(accessor_class: Any) -> None:
    """Lets `functional_call(strict=True)` accept a missing fixed curvature. Programs that were
    written before the curvature became a buffer do not pass it."""
    check_keys = accessor_class.check_keys

    @functools.wraps(check_keys)
    def check_other_keys(accessor: Any, *arguments: Any, **options: Any) -> Any:
        def is_optional(key: str) -> bool:
            path, _, name = key.rpartition(".")
            return name == FIXED_CURVATURE and isinstance(accessor.get_submodule(path), Loadable)

        missing, unexpected = check_keys(accessor, *arguments, **options)
        return [key for key in missing if not is_optional(key)], unexpected

    accessor_class.check_keys = check_other_keys


def _let_calls_restore_shared_modules(accessor_class: Any) -> None:
    """Makes `functional_call` restore the original tensors of shared manifolds. It replaces a
    shared module's tensor once for each name of the module, and would restore its own replacement.
    For our modules, every name therefore records the original tensor.

    PyTorch's pull request 195593 would make this unnecessary.
    """
    swap_tensors = accessor_class.swap_tensors_dict

    @functools.wraps(swap_tensors)
    def swap_and_record_first(accessor: Any, *arguments: Any, **options: Any) -> Any:
        originals, missing = swap_tensors(accessor, *arguments, **options)
        visited = getattr(accessor, "memo", {})  # the submodules, by their paths
        ours = {path: x for path, x in visited.items() if isinstance(x, Loadable)}
        first: dict[tuple[int, str], Tensor] = {}
        for key in list(originals) if ours else ():
            path, _, name = key.rpartition(".")
            if path in ours:
                originals[key] = first.setdefault((id(ours[path]), name), originals[key])
        return originals, missing

    accessor_class.swap_tensors_dict = swap_and_record_first


def _let_averages_follow() -> None:
    """Makes `update_parameters` also copy the state that is no tensor: fixed curvatures, and the
    modes of residual connections. A module with such a state has the method `_follow`. Averaged
    points are projected, since a mean of coordinates leaves the hyperboloid."""
    update = AveragedModel.update_parameters

    def followers(model: Any) -> list[Any]:
        return [
            x for x in model.modules() if isinstance(x, Loadable) and hasattr(type(x), "_follow")
        ]

    @functools.wraps(update)
    def update_parameters(self: AveragedModel, model: Any) -> None:
        own = followers(self)
        for module, source in zip(own, followers(model) if own else (), strict=False):
            module._follow(source)
        update(self, model)

        for x in self.parameters():
            manifold: Any = getattr(x, "manifold", None)
            if isinstance(manifold, Loadable) and hasattr(manifold, "project"):
                with torch.no_grad():
                    x.copy_(manifold.project(x))

    AveragedModel.update_parameters = update_parameters  # type: ignore[method-assign, unused-ignore]


@functools.cache
def wrap_for_manifolds() -> None:
    """Lets `functional_call`, `AveragedModel` and compiled checkpoints work with manifolds."""
    _internals.allow_branches_in_checkpoints()
    _let_averages_follow()
    for wrap in _let_strict_calls_omit_fixed_curvatures, _let_calls_restore_shared_modules:
        with contextlib.suppress(AttributeError):  # the class is private to PyTorch
            wrap(_internals.NamedMemberAccessor)


def without_half_precision(convert: Any, x: Tensor) -> Tensor:
    """Returns `convert(x)`, but in float32 if that would round x to half precision."""
    converted: Tensor = convert(x)
    is_rounded = converted.dtype in (torch.float16, torch.bfloat16) and converted.dtype != x.dtype
    return x.to(converted.device, torch.float32) if is_rounded else converted


def _converted(points_class: Any, points: list[Any], convert: Any, x: Tensor) -> Any:
    """Returns `convert(x)`. Curved points and their gradients avoid half precision, which cannot
    tell far points apart. Points are returned as a plain tensor, which `Parameter` accepts."""
    is_curved = any(x is own for own in points)
    result = without_half_precision(convert, x) if is_curved else convert(x)
    return result.detach() if isinstance(result, points_class) else result


def _keeping_points(method: Any, points_class: type) -> Any:
    """Wraps a method of `Module` that may replace its parameters by plain ones."""

    @functools.wraps(method)
    def keep_points(module: torch.nn.Module, *arguments: Any, **options: Any) -> Any:
        before: list[Any] = [
            (name, x, type(x), x.__dict__)
            for name, x in module._parameters.items()
            if isinstance(x, points_class)
        ]
        if not before:
            return method(module, *arguments, **options)
        if method.__name__ == "_apply" and arguments:
            curved = [x for _, x, *_ in before if getattr(x.manifold, "name", "") != "Euclidean"]
            curved += [x.grad for x in curved]
            convert = functools.partial(_converted, points_class, curved, arguments[0])
            arguments = convert, *arguments[1:]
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
                kept = _internals.make_subclass(kind, new.detach(), new.requires_grad)
                kept.grad = new.grad
                if method.__name__ != "_apply":  # only loads reuse a replacement tensor
                    attributes["_successor"] = new, kept
            kept.__dict__.update(attributes | new.__dict__)
            kept.__dict__.pop("_successor", None)
            module._parameters[name] = kept
        return result

    keep_points.keeps_points = True  # type: ignore[attr-defined]
    return keep_points


def wrap_for_points(points_class: type) -> None:
    """Wraps `Module`'s conversions and loads, which replace parameters without calling a hook. A
    plain replacement would make optimisers take Euclidean steps."""
    for name in ("_apply", "_load_from_state_dict"):
        method = getattr(torch.nn.Module, name)
        if not hasattr(method, "keeps_points"):
            setattr(torch.nn.Module, name, _keeping_points(method, points_class))
    _refuse_to_shard(points_class)


@functools.cache
def _refuse_to_shard(points_class: type) -> None:
    """FSDP replaces a parameter by a plain one, and never puts the original back."""

    def check(name: str, parameter: Tensor) -> None:
        if isinstance(parameter, points_class):
            raise Unsupported(
                f"[fully_shard] {name!r} is a ManifoldParameter, and would lose its manifold: "
                "exclude it with ignored_params"
            )

    _internals.before_sharding(check)
