"""Wraps plain functions as layers. Stored pickles refer to `_Stored` and `_find_function`."""

from __future__ import annotations

from contextvars import ContextVar
from types import CellType, FunctionType

from ._core import (  # type: ignore[attr-defined]
    Euclidean,
    InvalidArgument,
    KVCache,
    ManifoldMap,
    Module,
    Tensor,
    _members,
)

TYPE_CHECKING = False  # importing typing is slow
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    from ._cache_argument import CacheParameter
    from .typing import TensorLike

# Maps each module's id to its recording, while a model is being saved with an example.
recorded_modules: ContextVar[dict[int, Module] | None] = ContextVar("recorded", default=None)


class _Stored:
    """Wraps a function so that it can be copied and pickled, even if it is a compiled one."""

    def __init__(self, function: Callable[[Tensor], Tensor]) -> None:
        self.function = function
        self._cache_parameter: CacheParameter | None = None

    def call_with_cache(self, x: Tensor, cache: KVCache) -> Tensor:
        """Passes `cache` to the function if it has that parameter. The first call inspects it."""
        if self._cache_parameter is None:
            from ._cache_argument import cache_parameter_of_function

            self._cache_parameter = cache_parameter_of_function(self.function)
        result: Tensor = self._cache_parameter.call(self.function, cache, (x,), {})
        return result

    def __reduce__(self) -> tuple[Callable[..., _Stored], tuple[object, ...]]:
        function = self.function
        if type(function).__module__ != "nanobind":
            return _Stored, (function,)
        if hasattr(function, "__self__"):
            return _find_function, (function.__self__, function.__name__)
        return _find_function, (function.__module__, function.__qualname__)

    def __deepcopy__(self, memo: dict[int, Any]) -> _Stored:
        """Rebinds a closure such as `lambda x: self.layer(x)` to the copy of its module."""
        import copy

        make, arguments = self.__reduce__()
        out, old = make(*copy.deepcopy(arguments, memo)), self.function
        if isinstance(old, FunctionType) and old.__closure__:
            cells = [*old.__closure__]
            for i, cell in enumerate(old.__closure__):
                held = None if cell == CellType() else cell.cell_contents
                if isinstance(held, Module | Tensor) and id(held) in memo:
                    cells[i] = CellType(memo[id(held)])
                    new = FunctionType(old.__code__, old.__globals__, None, None, tuple(cells))
                    new.__defaults__, new.__kwdefaults__ = old.__defaults__, old.__kwdefaults__
                    out.function = new
        return out


def _find_function(owner: object, name: str) -> _Stored:
    """Looks up a function in `owner`, which is an object or the name of a Python module."""
    import importlib
    import operator

    found = importlib.import_module(owner) if isinstance(owner, str) else owner
    return _Stored(operator.attrgetter(name)(found))


def _is_pytorch_module(function: object) -> bool:
    return any(kind.__module__ == "torch.nn.modules.module" for kind in type(function).__mro__)


class Lambda(Module):
    """A function of a tensor as a layer. `Sequential` and `Residual` wrap functions in it.

    Parameters that the function uses are not registered, unless it is a method of a module.
    Wrap a method of the enclosing module in a `lambda`, since no module may contain itself.

    Parameters
    ----------
    function : callable
        Takes a Tensor and returns one.

    Examples
    --------
    >>> import spiraltorch as st
    >>> st.nn.Sequential(abs, st.Tensor.sqrt)(st.Tensor([[-4.0, 9.0]])).tolist()
    [[2.0, 3.0]]
    """

    def __init__(self, function: Callable[[Tensor], Tensor]) -> None:
        super().__init__()
        if not callable(function) or isinstance(function, type):
            raise TypeError(f"[Lambda] function: got {function!r}, expected a function of a Tensor")
        self._stored = _Stored(function)
        owner = getattr(function, "__self__", None)
        if isinstance(owner, Module):
            self.module = owner

    @property
    def function(self) -> Callable[[Tensor], Tensor]:
        """The function that the layer calls."""
        return self._stored.function

    def forward(self, input: TensorLike, *, cache: KVCache | None = None) -> Tensor:
        """Returns the function's result for `input`, passing `cache` if it has such a parameter."""
        x = input if isinstance(input, Tensor) else Tensor(input)
        try:
            return self.function(x) if cache is None else self._stored.call_with_cache(x, cache)
        except TypeError as error:
            if not _is_pytorch_module(self.function):
                raise
            raise TypeError(
                f"[Lambda] function: got PyTorch's {type(self.function).__name__}, which does not"
                " take this library's tensors; use a layer of spiraltorch.nn here, or build the"
                " model with torch.nn and spiraltorch.torch.nn"
            ) from error

    def __repr__(self) -> str:
        return f"Lambda({getattr(self.function, '__name__', self.function)})"


def manifold_map(module: Module) -> ManifoldMap | None:
    """The built-in layer for a `Lambda` of a manifold's method, or None for any other module."""
    if type(module) is not Lambda or "forward" in vars(module):
        return None
    function = module.function
    if type(function).__module__ != "nanobind":  # a subclass of a manifold may override a method
        return None
    is_euclidean = function in (Euclidean.expmap0, Euclidean.logmap0)  # static methods
    manifold: Any = Euclidean() if is_euclidean else getattr(function, "__self__", None)
    try:
        layer = ManifoldMap(manifold, getattr(function, "__name__", ""))
    except (TypeError, InvalidArgument):
        return None
    # The built-in layer is not equivalent if members were added to the Lambda.
    return layer if _members(layer) == _members(module) else None


def equivalent_layer(module: Module) -> Module | None:
    """The built-in layer that a file describes in place of a module that is written in Python."""
    return (recorded_modules.get() or {}).get(id(module), manifold_map(module))
