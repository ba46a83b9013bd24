"""Distributed computation across processes, with MPI, NCCL or RCCL.

Collectives here are those of the `current` communicator.
"""

from __future__ import annotations

import atexit
import sys
from typing import TYPE_CHECKING

from ._core import (
    AboveBand,
    Cluster,
    Communicator,
    Cost,
    Scope,
    ShardedEmbedding,
    ShardedHierarchy,
    Tensor,
    Traffic,
    Workload,
    cost,
    current,
    init,
    is_initialized,
    simulate,
)
from ._core import sharded_bottomk as bottomk
from ._core import sharded_evaluate as evaluate
from ._core import sharded_midk as midk
from ._core import sharded_nearest as nearest
from ._core import sharded_topk as topk

if TYPE_CHECKING:
    from .typing import TensorLike

__all__ = [
    "AboveBand",
    "Cluster",
    "Communicator",
    "Cost",
    "Scope",
    "ShardedEmbedding",
    "ShardedHierarchy",
    "Traffic",
    "Workload",
    "all_gather",
    "all_reduce",
    "barrier",
    "bottomk",
    "broadcast",
    "cost",
    "current",
    "evaluate",
    "init",
    "is_initialized",
    "midk",
    "nearest",
    "rank",
    "reduce_scatter",
    "simulate",
    "topk",
    "world_size",
]


@atexit.register
def _abort_after_exception() -> None:
    """Aborts the group, since an orderly exit would wait for the other ranks and hide the
    failure."""
    if is_initialized() and hasattr(sys, "last_value"):
        current().abort(repr(sys.last_value))


def rank() -> int:
    """Returns the rank of this process, counted from 0."""
    return current().rank


def world_size() -> int:
    """The number of ranks."""
    return current().world_size


def all_reduce(tensor: TensorLike, op: str = "sum") -> None:
    """Combines the `tensor` of all ranks in place, by the `op` 'sum', 'mean', 'max' or 'min'."""
    current().all_reduce(tensor, op)


def broadcast(tensor: TensorLike, root: int = 0) -> None:
    """Overwrites `tensor` with the tensor of rank `root`, which must have the same shape."""
    current().broadcast(tensor, root)


def all_gather(tensor: TensorLike) -> Tensor:
    """Returns the `tensor` of every rank, stacked vertically in rank order."""
    return current().all_gather(tensor)


def reduce_scatter(tensor: TensorLike, op: str = "sum") -> Tensor:
    """Returns this rank's block of the rows that `all_reduce(tensor, op)` would give."""
    return current().reduce_scatter(tensor, op)


def barrier() -> None:
    """Returns once every rank has called it."""
    current().barrier()
