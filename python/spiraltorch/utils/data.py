"""PyTorch's way to make batches, for samples of any structure. `st.dataset` is faster, and can
also stream files, be divided among ranks and resume an epoch."""

from __future__ import annotations

from .._core import IndexTensor, InvalidArgument, Mask, Tensor
from .._pytorch_names import randperm, stack, tensor

TYPE_CHECKING = False  # importing typing is slow
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence
    from typing import Any

__all__ = ["DataLoader", "Dataset", "TensorDataset", "default_collate"]


class Dataset:
    """The base of a class with `__len__` and `__getitem__`, which returns one sample."""


def _converted(x: Any) -> Any:
    """Makes an array a tensor. Integers become an IndexTensor, and truth values a Mask."""
    if isinstance(x, Tensor | IndexTensor | Mask):
        return x
    kind = getattr(getattr(x, "dtype", None), "kind", "f")
    return IndexTensor(x) if kind in "iu" else tensor(x) > 0 if kind == "b" else tensor(x)


class TensorDataset(Dataset):
    """The samples along the first axis of `tensors`, each as a tuple. Arrays are converted."""

    def __init__(self, *tensors: Any) -> None:
        self.tensors = tuple(map(_converted, tensors))
        if len(lengths := {len(x) for x in self.tensors}) != 1:
            raise InvalidArgument(
                f"[TensorDataset] tensors: got the lengths {sorted(lengths)}, expected one length"
            )

    def __len__(self) -> int:
        return len(self.tensors[0])

    def __getitem__(self, index: Any) -> tuple[Any, ...]:
        return tuple(x[index] for x in self.tensors)


def default_collate(batch: Sequence[Any]) -> Any:
    """Stacks the samples of `batch` along a new first axis, also within tuples and dictionaries."""
    first = batch[0]
    if isinstance(first, str | bytes):
        return list(batch)
    if isinstance(first, dict):
        return {key: default_collate([sample[key] for sample in batch]) for key in first}
    if isinstance(first, tuple | list):
        return [default_collate(parts) for parts in zip(*batch, strict=True)]
    return stack([x if isinstance(x, int | float) else _converted(x) for x in batch])


class DataLoader:
    """Iterates over batches of a data set, in this thread.

    Parameters
    ----------
    dataset : Dataset or sequence
        The samples.
    batch_size : int, default 1
        The number of samples in a batch.
    shuffle : bool, default False
        Whether each epoch has a new order, from the generator of `manual_seed`.
    collate_fn : callable, optional
        Makes a batch of a list of samples. The default is `default_collate`.
    drop_last : bool, default False
        Whether a last, smaller batch is left out.
    """

    def __init__(
        self,
        dataset: Any,
        batch_size: int = 1,
        shuffle: bool = False,
        *,
        collate_fn: Callable[[list[Any]], Any] | None = None,
        drop_last: bool = False,
    ) -> None:
        if batch_size < 1:
            raise InvalidArgument(f"[DataLoader] batch_size: got {batch_size}, expected at least 1")
        self.dataset, self.batch_size, self.shuffle = dataset, batch_size, shuffle
        self.collate_fn, self.drop_last = collate_fn, drop_last

    def __len__(self) -> int:
        whole, rest = divmod(len(self.dataset), self.batch_size)
        return whole + (rest > 0 and not self.drop_last)

    def __iter__(self) -> Iterator[Any]:
        count = len(self.dataset)
        order = randperm(count).tolist() if self.shuffle and count else [*range(count)]
        for number in range(len(self)):
            chosen = order[number * self.batch_size : (number + 1) * self.batch_size]
            if self.collate_fn is None and type(self.dataset) is TensorDataset:
                yield list(self.dataset[IndexTensor(chosen)])
            else:
                yield (self.collate_fn or default_collate)([self.dataset[i] for i in chosen])
