"""A loader's batch that knows how its rows divide into samples."""

from __future__ import annotations

TYPE_CHECKING = False  # importing typing is slow
if TYPE_CHECKING:
    from collections.abc import Callable

    from ._core import Tensor


class Batch(tuple["Tensor", ...]):
    """A batch that a loader has joined from samples: `(input, target)`, or with a weight as third.

    Attributes
    ----------
    lengths : list of int
        The rows of the input that each sample has. In a loop of your own, pass them to a model of
        sequences: `model(x, lengths=batch.lengths)`.
    """

    lengths: list[int]


def takes_lengths(forward: Callable[..., object]) -> bool:
    """Returns whether `forward` accepts the keyword argument `lengths`."""
    import inspect  # it is slow to import

    parameters = inspect.signature(forward).parameters
    return "lengths" in parameters or any(p.kind is p.VAR_KEYWORD for p in parameters.values())
