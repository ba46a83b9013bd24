"""Plain functions as layers."""

from __future__ import annotations

from ._core import Module, Tensor

TYPE_CHECKING = False  # as typing has it, which takes a while to import
if TYPE_CHECKING:
    from collections.abc import Callable

    from .typing import TensorLike


class Lambda(Module):
    """A function of a tensor as a layer. `Sequential` and `Residual` wrap functions in it.

    Parameters that the function uses are not registered, unless it is a method of a module.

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
        self.function = function
        owner = getattr(function, "__self__", None)
        if isinstance(owner, Module):
            self.module = owner

    def forward(self, input: TensorLike) -> Tensor:
        """Returns the function's result for `input`."""
        return self.function(input if isinstance(input, Tensor) else Tensor(input))

    def __repr__(self) -> str:
        return f"Lambda({getattr(self.function, '__name__', self.function)})"


def takes_keyword(function: Callable[..., object], name: str) -> bool:
    """Whether a call of the function may have this keyword."""
    import inspect

    parameters = inspect.signature(function).parameters
    return name in parameters or any(p.kind is p.VAR_KEYWORD for p in parameters.values())
