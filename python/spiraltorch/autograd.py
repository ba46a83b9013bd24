"""Operations with a backward pass of your own, and a numerical check of gradients."""

from __future__ import annotations

from . import _core
from ._advice import advise_in as _advise_in
from ._autograd import no_grad
from ._core import InvalidArgument, Tensor, is_grad_enabled

TYPE_CHECKING = False  # importing typing is slow
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence
    from typing import Any

__all__ = ["Function", "FunctionCtx", "gradcheck"]

_native: Any = _core


class FunctionCtx:
    """Carries state from `forward` to `backward`. You may set further attributes on it.

    `needs_input_grad` says for each argument of `forward` whether its gradient is needed.
    """

    def __init__(self, needs_input_grad: tuple[bool, ...]) -> None:
        self.needs_input_grad = needs_input_grad
        """For each argument of `forward`, whether its gradient is needed."""
        self.saved_tensors: tuple[Any, ...] = ()
        """What `save_for_backward` was given."""

    def save_for_backward(self, *tensors: Tensor | None) -> None:
        """Saves tensors for `backward`. They cannot be changed in place until it has run."""
        for tensor in tensors:
            if tensor is not None and not isinstance(tensor, Tensor):
                raise TypeError(
                    f"[save_for_backward] got {type(tensor).__name__}, expected tensors: "
                    "store other values as attributes of ctx"
                )
        self.saved_tensors = tensors

    if TYPE_CHECKING:

        def __getattr__(self, name: str) -> Any: ...
        def __setattr__(self, name: str, value: Any) -> None: ...


class Function:
    """A differentiable operation that you define, like `torch.autograd.Function`.

    Subclass it, define the static methods `forward` and `backward`, and call `apply`. Neither
    method is recorded, so they may compute with any library.

    >>> import spiraltorch as st
    >>> class Cube(st.autograd.Function):
    ...     @staticmethod
    ...     def forward(ctx, x):
    ...         ctx.save_for_backward(x)
    ...         return x**3
    ...
    ...     @staticmethod
    ...     def backward(ctx, gradient):
    ...         (x,) = ctx.saved_tensors
    ...         return 3 * x**2 * gradient
    >>> st.autograd.gradcheck(Cube.apply, st.Tensor(1, 2, [0.5, 2.0], requires_grad=True))
    True
    """

    @staticmethod
    def forward(ctx: Any, *args: Any, **kwargs: Any) -> Any:
        """Returns a tensor or a tuple of tensors, and saves in `ctx` what `backward` needs.

        The `args` are those of `apply`, and may be tensors or other values. There are no
        `kwargs`.
        """
        raise _core.Unsupported("[Function] a subclass must define forward(ctx, ...)")

    @staticmethod
    def backward(ctx: Any, *gradients: Any, **kwargs: Any) -> Any:
        """Returns one gradient or None for each argument of `forward`.

        It is called once, with `ctx` and the `gradients` of all results. An unused result has
        a gradient of zeros. There are no `kwargs`.
        """
        raise _core.Unsupported("[Function] a subclass must define backward(ctx, ...)")

    @classmethod
    def apply(cls, *args: Any) -> Any:
        """Runs `forward` and records the operation."""
        recording = is_grad_enabled()
        ctx = FunctionCtx(
            tuple(recording and isinstance(x, Tensor) and x.requires_grad for x in args)
        )
        with no_grad():
            returned = cls.forward(ctx, *args)
        results = _tensors_returned(cls.__name__, "forward", returned)

        # From here on, the graph owns the saved tensors.
        places = [i for i, x in enumerate(args) if isinstance(x, Tensor)]
        saved = [x for x in ctx.saved_tensors if x is not None]
        call = _Backward(cls, ctx, places)
        ctx.saved_tensors = ()

        inputs = [args[i] for i in places]
        recorded = _native._record_function(cls.__name__, results, inputs, saved, call)
        return tuple(recorded) if isinstance(returned, tuple) else recorded[0]


def _tensors_returned(name: str, method: str, returned: Any) -> list[Tensor]:
    values = list(returned) if isinstance(returned, tuple) else [returned]
    for value in values:
        if not isinstance(value, Tensor):
            raise TypeError(
                f"[{name}] {method} returned {type(value).__name__}, expected a Tensor or a tuple "
                "of them: wrap an array in Tensor()"
            )
    return values


class _Backward:
    """Calls a function's `backward` with the gradients of all its results."""

    def __init__(self, function: type[Function], ctx: FunctionCtx, places: list[int]) -> None:
        self.function = function
        self.ctx = ctx
        self.places = places
        self.is_saved = [x is not None for x in ctx.saved_tensors]

    def __call__(self, gradients: list[Tensor], saved: list[Tensor]) -> list[Tensor | None]:
        # Each pass has its own context, as several threads may share a graph.
        ctx = FunctionCtx(self.ctx.needs_input_grad)
        vars(ctx).update(vars(self.ctx))
        remaining = iter(saved)
        ctx.saved_tensors = tuple(next(remaining) if kept else None for kept in self.is_saved)
        return self.checked(self.function.backward(ctx, *gradients))

    def checked(self, returned: Any) -> list[Tensor | None]:
        name, count = self.function.__name__, len(self.ctx.needs_input_grad)
        values = list(returned) if isinstance(returned, tuple) else [returned]
        # Trailing Nones may stand for optional arguments that were not given.
        if len(values) < count or any(value is not None for value in values[count:]):
            raise InvalidArgument(
                f"[{name}] backward returned {len(values)} gradients for {count} arguments: return "
                "one for each, and None for those without a gradient"
            )
        _tensors_returned(name, "backward", tuple(x for x in values if x is not None))
        return [values[i] for i in self.places]


def gradcheck(
    func: Callable[..., Any],
    inputs: Tensor | Sequence[Any],
    *,
    eps: float = 1e-3,
    atol: float = 1e-3,
    rtol: float = 1e-2,
    raise_exception: bool = True,
) -> bool:
    """Compares the gradients of `func(*inputs)` with central differences.

    It checks the whole Jacobian, so use small tensors, away from kinks. No `grad` changes.

    Parameters
    ----------
    func : callable
        Returns a Tensor or a tuple of them.
    inputs : Tensor or sequence
        The arguments. Each tensor that requires a gradient is checked. To check a module, pass its
        parameters: `gradcheck(lambda *_: model(x), list(model.parameters()))`.
    eps : float, default 1e-3
        The step is eps·max(1, |x|).
    atol, rtol : float, default 1e-3 and 1e-2
        An entry passes within atol + rtol·|numerical|, plus the rounding error of float32.
    raise_exception : bool, default True
        Whether a mismatch raises `InvalidArgument`, which names the entry.

    Returns
    -------
    bool
        Whether all entries pass.
    """
    args = [inputs] if isinstance(inputs, Tensor) else list(inputs)

    def of_tensors(tensors: list[Tensor]) -> Tensor:
        remaining = iter(tensors)
        returned = func(*(next(remaining) if isinstance(x, Tensor) else x for x in args))
        results = _tensors_returned("gradcheck", "func", returned)
        if len(results) == 1:
            return results[0]
        return Tensor.cat_cols([result.reshape(1, -1) for result in results])

    tensors = [x for x in args if isinstance(x, Tensor)]
    return bool(_native._gradcheck(of_tensors, tensors, eps, atol, rtol, raise_exception))


_advise_in(globals())
