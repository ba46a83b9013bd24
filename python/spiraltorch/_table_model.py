"""Lets `TableModel.load(path)` read a model, while `model.load(path)` stays that of any module."""

from __future__ import annotations

from ._core import Module, TableModel

TYPE_CHECKING = False  # typing takes a while to import
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any, overload

    from ._core import LoadReport
    from .typing import AnyPath


def load(*args: Any, **kwargs: Any) -> Any:
    """`TableModel.load(path)` returns the model that `save` wrote, as `TableModel.open` does.

    On a model it is `Module.load`, which reads the weights into that model.
    """
    if args and isinstance(args[0], Module):
        return Module.load(*args, **kwargs)
    return TableModel.open(*args, **kwargs)


if TYPE_CHECKING:

    class Load:
        """What `load` is to type checkers."""

        @overload
        def __get__(self, model: None, owner: type) -> Callable[[AnyPath], TableModel]: ...
        @overload
        def __get__(self, model: TableModel, owner: type) -> Callable[..., LoadReport]: ...
        def __get__(self, model: Any, owner: type) -> Any: ...


def install() -> None:
    TableModel.load = load  # type: ignore[assignment]
