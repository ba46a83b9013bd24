"""Makes `TableModel.load(path)` read a model, while `model.load(path)` remains `Module.load`."""

from __future__ import annotations

from ._core import Module, TableModel

TYPE_CHECKING = False  # importing typing is slow
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any, overload

    from ._core import LoadReport
    from .typing import AnyPath


def load(
    self: Any = None, path: Any = None, strict: bool = True, cast: bool = False, *, prefix: str = ""
) -> Any:
    """`TableModel.load(path)` returns the model that `save` wrote, as `TableModel.open` does.

    On a model it is `Module.load`, which reads the weights into that model. Only there do
    `strict`, `cast` and `prefix` apply.
    """
    if isinstance(self, Module):
        return Module.load(self, path, strict, cast, prefix=prefix)
    paths = [given for given in (self, path) if given is not None]
    if len(paths) != 1 or strict is not True or cast is not False or prefix != "":
        raise TypeError("TableModel.load() takes a path alone, unless it is called on a model")
    return TableModel.open(paths[0])


if TYPE_CHECKING:

    class Load:
        """The type of `load`, for type checkers."""

        @overload
        def __get__(self, model: None, owner: type) -> Callable[[AnyPath], TableModel]: ...
        @overload
        def __get__(self, model: TableModel, owner: type) -> Callable[..., LoadReport]: ...
        def __get__(self, model: Any, owner: type) -> Any: ...


def install() -> None:
    TableModel.load = load  # type: ignore[assignment]
