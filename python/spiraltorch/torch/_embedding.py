"""A trained hierarchy embedding as a layer."""

from __future__ import annotations

import functools
import zlib
from typing import TYPE_CHECKING, Any

import torch

from .._core import InvalidArgument, OutOfRange
from .._flags import check_flags
from ._loading import is_stored, real_device
from ._manifolds import Lorentz, PoincareBall
from ._mix_ups import refuse_native
from ._parameters import ManifoldParameter

if TYPE_CHECKING:
    from collections.abc import Iterable

    from .._core import HierarchyEmbedding
    from ._manifolds import Manifold

NAMES_CHECKSUM = "names_checksum"  # the name of a buffer, and its key in a state
_WIDEST_RIM = 0.999999  # as near the boundary as float32 allows, so no point is clipped


class HyperbolicEmbedding(torch.nn.Embedding):
    """A `torch.nn.Embedding` with a row for each node, and the names of these rows."""

    names: list[str]
    manifold: Manifold | None
    """None for an embedding in Euclidean space."""

    @functools.wraps(torch.nn.Embedding.__init__, assigned=())  # for its signature
    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        check_flags(type(self), scale_grad_by_freq=self.scale_grad_by_freq, sparse=self.sparse)

    def forward(self, input: torch.Tensor) -> torch.Tensor:
        """The points in the rows `input`, which may be on the CPU for a layer on any device."""
        refuse_native("HyperbolicEmbedding", input)
        if isinstance(input, torch.Tensor) and input.is_cpu and not self.weight.is_cpu:
            input = input.to(self.weight.device)
        points: torch.Tensor = super().forward(input)
        return points

    def rows(self, names: Iterable[str]) -> torch.Tensor:
        """Returns the row indices of `names`, for use as the input of this layer."""
        if isinstance(names, str):
            names = [names]
        return torch.tensor([self._row(name) for name in names], dtype=torch.int64)

    def _row(self, name: str) -> int:
        if name not in self._rows:
            raise OutOfRange(f"[rows] name: got {name!r}, expected one of the layer's names")
        return self._rows[name]

    def _checksum(self) -> int | None:
        names = getattr(self, "names", None)
        return None if names is None else zlib.crc32(ascii(list(names)).encode())

    def _add_checksum(self) -> None:
        """Adds a buffer for loaders that place one tensor at a time. Nothing reads its value."""
        if (checksum := self._checksum()) is not None:
            self._buffers[NAMES_CHECKSUM] = torch.tensor(checksum, device=real_device())

    def __setstate__(self, state: dict[str, Any]) -> None:
        super().__setstate__(state)
        if NAMES_CHECKSUM not in self._buffers:  # old pickles have none
            self._add_checksum()

    def __setattr__(self, name: str, value: Any) -> None:
        if name == NAMES_CHECKSUM and is_stored(value) and int(value) != self._checksum():
            raise InvalidArgument(f"[from_pretrained] {_other_names('weight')}")
        super().__setattr__(name, value)

    def _save_to_state_dict(self, destination: Any, prefix: str, keep_vars: bool) -> None:
        super()._save_to_state_dict(destination, prefix, keep_vars)
        if (checksum := self._checksum()) is not None:
            destination[prefix + NAMES_CHECKSUM] = torch.tensor(checksum, device="cpu")

    def _load_from_state_dict(
        self,
        state: Any,
        prefix: str,
        metadata: Any,
        strict: bool,
        missing: list[str],
        unexpected: list[str],
        errors: list[str],
    ) -> None:
        """Refuses the rows of other names, even with `strict=False`. Versions up to 0.14.0 put the
        checksum into the metadata, or stored none."""
        key, own = prefix + NAMES_CHECKSUM, self._checksum()
        stored = state.pop(key, metadata.get("names"))
        if f"{prefix}weight" in state and not (stored is None or own is None or int(stored) == own):
            errors.append(f"[load_state_dict] {_other_names(prefix + 'weight')}")
            return
        if NAMES_CHECKSUM in self._buffers:
            buffer = self._buffers[NAMES_CHECKSUM]
            state[key] = torch.tensor(own, device=state.get(f"{prefix}weight", buffer).device)
        super()._load_from_state_dict(state, prefix, metadata, strict, missing, unexpected, errors)

    _rows: dict[str, int]


def _other_names(key: str) -> str:
    return (
        f"{key!r} was saved by a layer with other names, or with another order of them: make this "
        "layer from the same embedding, or copy the weight to take the rows by position"
    )


def _refuse_clipped_points(embedding: HierarchyEmbedding) -> None:
    """Refuses float64 points that reach the rim, to which their float32 copies are clipped."""
    if embedding.options["dtype"] != "float64" or embedding.options["manifold"] == "euclidean":
        return
    norms = torch.from_dlpack(embedding.to_poincare()).double().norm(dim=-1)
    at_rim = norms * (-embedding.curvature) ** 0.5 > _WIDEST_RIM - torch.finfo(torch.float32).eps
    if count := int(at_rim.sum()):
        raise InvalidArgument(
            f"[to_torch] {count} of {len(norms)} float64 points reach radius 14.5, to which the "
            "layer's float32 would clip them: use torch.from_numpy(embedding.numpy()) for the "
            "exact points, or embed with dtype='float32'"
        )


def embedding_module(embedding: HierarchyEmbedding, *, freeze: bool = False) -> HyperbolicEmbedding:
    """Returns a layer with a copy of the points of `embedding`. With `freeze` they are not
    trained."""
    check_flags(embedding_module, freeze=freeze)
    _refuse_clipped_points(embedding)
    points = torch.from_dlpack(embedding.vectors).clone()
    out: HyperbolicEmbedding = HyperbolicEmbedding(*points.shape, _weight=points, _freeze=freeze)
    kind, curvature = embedding.options["manifold"], embedding.curvature
    out.manifold = None
    if kind == "lorentz":
        out.manifold = Lorentz(curvature)
    elif kind != "euclidean":
        out.manifold = PoincareBall(curvature, rim=_WIDEST_RIM)
    if out.manifold is not None:
        out.weight = ManifoldParameter(points, out.manifold, requires_grad=not freeze)
    out.names = list(embedding.names)
    out._rows = {name: row for row, name in enumerate(out.names)}
    out._add_checksum()
    return out
