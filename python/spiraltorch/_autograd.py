"""Switching the recording of gradients off and on."""

from __future__ import annotations

from ._core import (  # type: ignore[attr-defined]
    _enter_no_grad,
    _restore_grad_mode,
    _set_grad_enabled,
    is_grad_enabled,
)

TYPE_CHECKING = False  # as typing has it, which takes a while to import
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import ParamSpec, TypeVar

    from typing_extensions import Self

    P = ParamSpec("P")
    R = TypeVar("R")


class no_grad:  # noqa: N801  (the name users know)
    """Nothing is recorded inside, on this thread. A context manager and a decorator.

    >>> import spiraltorch as st
    >>> x = st.Tensor(1, 1, [2.0], requires_grad=True)
    >>> with st.no_grad():
    ...     (x * x).requires_grad
    False
    """

    _before: bool

    if TYPE_CHECKING:

        def __enter__(self) -> Self: ...
        def __exit__(self, *exc_info: object) -> None: ...

    else:  # native, so that Ctrl-C cannot skip them
        __enter__ = _enter_no_grad
        __exit__ = _restore_grad_mode

    def __call__(self, function: Callable[P, R]) -> Callable[P, R]:
        from functools import wraps

        @wraps(function)
        def wrapped(*args: P.args, **kwargs: P.kwargs) -> R:
            with no_grad():
                return function(*args, **kwargs)

        return wrapped


class set_grad_enabled:  # noqa: N801  (the name users know)
    """Sets whether this thread records gradients; for one block or function, if used on one.

    Parameters
    ----------
    mode : bool
        Whether operations on tracked tensors are recorded.

    Examples
    --------
    >>> import spiraltorch as st
    >>> with st.set_grad_enabled(False):
    ...     st.is_grad_enabled()
    False
    """

    def __init__(self, mode: bool) -> None:
        self._mode, self._before = mode, is_grad_enabled()
        _set_grad_enabled(mode)

    def __enter__(self) -> Self:
        return self

    if TYPE_CHECKING:

        def __exit__(self, *exc_info: object) -> None: ...

    else:
        __exit__ = _restore_grad_mode

    def __call__(self, function: Callable[P, R]) -> Callable[P, R]:
        from functools import wraps

        _set_grad_enabled(self._before)  # decorating changes no mode

        @wraps(function)
        def wrapped(*args: P.args, **kwargs: P.kwargs) -> R:
            with set_grad_enabled(self._mode):
                return function(*args, **kwargs)

        return wrapped
