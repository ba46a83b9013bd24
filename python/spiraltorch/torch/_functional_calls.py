"""Wraps methods of PyTorch, so that `functional_call` and `AveragedModel` work with manifolds.

PyTorch has no public way to do this. For other modules, the wrappers return PyTorch's result.
"""

from __future__ import annotations

import contextlib
import functools
from typing import TYPE_CHECKING, Any

from torch.optim.swa_utils import AveragedModel

from ._curvature import FIXED_CURVATURE
from ._loading import Loadable

if TYPE_CHECKING:
    from torch import Tensor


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


def _let_averages_follow_fixed_curvatures() -> None:
    """Makes `update_parameters` also set fixed curvatures. Writing to a curvature's buffer alone
    does not change it."""
    update = AveragedModel.update_parameters

    def manifolds(model: Any) -> list[Any]:
        return [x for x in model.modules() if FIXED_CURVATURE in x._buffers]

    @functools.wraps(update)
    def update_parameters(self: AveragedModel, model: Any) -> None:
        for own, source in zip(manifolds(self), manifolds(model), strict=False):
            if isinstance(own, Loadable) and isinstance(source, Loadable):
                _copy_fixed_curvature(own, source)
        update(self, model)

    AveragedModel.update_parameters = update_parameters  # type: ignore[method-assign, unused-ignore]


def _copy_fixed_curvature(own: Any, source: Any) -> None:
    if own._is_fixed() and source._is_fixed() and float(own.curvature) != float(source.curvature):
        own._set_fixed(source.fixed_curvature)


@functools.cache
def wrap_functional_calls() -> None:
    """Installs the wrappers, once. Every manifold calls this when it is made or unpickled."""
    _let_averages_follow_fixed_curvatures()
    for wrap in _let_strict_calls_omit_fixed_curvatures, _let_calls_restore_shared_modules:
        with contextlib.suppress(ImportError, AttributeError):  # the class is private to PyTorch
            from torch.nn.utils._named_member_accessor import NamedMemberAccessor

            wrap(NamedMemberAccessor)
