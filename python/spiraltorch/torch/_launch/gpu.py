"""Launches the GPU kernels in the folder `kernels`, which are CUDA C++ that HIP also compiles.

A kernel is a function template of one struct, whose members are the keyword arguments of `launch`.
It is compiled at its first launch for each combination of their types, and then cached on disk.
`types.cuh` describes how threads share a row.
"""

from __future__ import annotations

import functools
import pathlib
import re
from typing import Any, NamedTuple, TypeAlias

import torch
from torch import Tensor
from torch.nn import Parameter

from ..._core import _torch_launcher, describe_device  # type: ignore[attr-defined]
from .. import _internals
from .._native import _dlpack_device

# κ, the negated curvature: a number, or a float64 tensor on the GPU if it is learnable.
Kappa: TypeAlias = float | Tensor

WIDEST_ROW = 16_384  # columns; a wider row would not fit into the registers of a workgroup
MOST_ELEMENTS = 2**31 - 1  # kernels count rows with 32 bits

_THREADS = 256  # per workgroup
_MOST_GROUPS = 2048
_MOST_GROUPS_WITH_VECTORS = 512  # each workgroup writes partial sums for all columns
_MOST_TILES = 4096
_TILE_COLUMNS = 256
_SCALAR_SUMS = 2  # `kVectors` in rows.cuh
TYPE_NAMES = {
    torch.float16: "float16",
    torch.bfloat16: "bfloat16",
    torch.float32: "float",
    torch.float64: "double",
}
OPERAND_TYPES = frozenset((torch.float32, torch.bfloat16, torch.float16))

_SOURCES = pathlib.Path(__file__).parents[1] / "kernels"  # a frozen program may lack this folder

launchers: dict[int, Any] = {}  # by the GPU's index; None if its kernels cannot be compiled


def new_launcher(x: Tensor) -> Any:
    """Returns the launcher for the GPU of x, or None if its kernels cannot be compiled."""
    if x.get_device() not in launchers:
        launcher = _torch_launcher(*_dlpack_device(x.device), torch.float32, _source_of)
        launchers[x.get_device()] = launcher if _SOURCES.is_dir() else None
    return launchers[x.get_device()]


@functools.cache
def loads_during_capture() -> bool:
    """Whether the driver can load a kernel while a graph is captured, as from CUDA 12.3 on."""
    driver = "" if torch.version.hip else describe_device("cuda").get("driver") or ""
    version = re.fullmatch(r"CUDA (\d+)\.(\d+)", driver)
    return version is not None and (int(version[1]), int(version[2])) >= (12, 3)


def fits_a_launch(x: Tensor) -> bool:
    """Whether a kernel can count the rows of x, and hold one of them."""
    return bool(x.shape[-1] <= WIDEST_ROW and x.numel() <= MOST_ELEMENTS)


def is_plain_parameter(kind: Any) -> bool:
    """Whether this is `Parameter`, or a subclass that overrides no operations."""
    return issubclass(kind, Parameter) and kind.__torch_function__ is Parameter.__torch_function__


class Grid(NamedTuple):
    """The shape of a launch. A kernel gets `rows` and `width` as arguments."""

    rows: int
    width: int
    groups: int
    constants: str  # the definitions of kLanes, kItems and kPack
    strips: int = 1  # `Tile` in tiles.cuh describes the strips and the bands of a tiled launch
    bands: int = 1


def _power_of_two(least: int) -> int:
    return 1 << (least - 1).bit_length()


def _parts(total: int, size: int) -> int:
    return -(-total // size)


def _constants(lanes: int, width: int, is_packed: bool) -> str:
    items = 4 * _parts(width, 4 * lanes)
    return f"constexpr i32 kLanes = {lanes}, kItems = {items}, kPack = {4 if is_packed else 1};"


@functools.lru_cache(maxsize=4096)
def grid_of(
    rows: int, width: int, is_packed: bool = False, has_vectors: bool = False, items: int = 4
) -> Grid:
    """Returns a launch in which a team of threads holds each row.

    `is_packed` suits results whose rows are aligned, and `has_vectors` kernels that sum columns. A
    thread holds `items` columns of a narrow row, and up to 16 before a team exceeds a warp.
    """
    lanes = min(_power_of_two(_parts(width, items)), 32)
    lanes = min(max(lanes, _power_of_two(_parts(width, 16))), _THREADS)
    most = _MOST_GROUPS_WITH_VECTORS if has_vectors else _MOST_GROUPS
    groups = min(_parts(rows, _THREADS // lanes), most)
    return Grid(rows, width, groups, _constants(lanes, width, is_packed))


@functools.lru_cache(maxsize=4096)
def tiles_of(rows: int, width: int, is_packed: bool) -> Grid:
    """Returns a launch over the tiles of a matrix, in which a team has at least four rows."""
    span = min(_power_of_two(max(width, 8)), _TILE_COLUMNS)
    lanes, strips = span // 8, _parts(width, span)
    bands = min(_parts(rows, 4 * _THREADS // lanes), max(_MOST_TILES // strips, 1))
    return Grid(rows, width, strips * bands, _constants(lanes, span, is_packed), strips, bands)


def launch(name: str, like: Tensor, grid: Grid, **arguments: Any) -> None:
    """Enqueues the kernel "FILE.FUNCTION" on the current stream of a tensor's GPU, for which
    `are_readable` was True. An argument is a tensor, None, an int or a float. The rows of a
    tensor that the kernel writes must be contiguous and evenly spaced."""
    index = like.get_device()
    arguments["rows"], arguments["width"] = grid.rows, grid.width
    stream = _internals.current_stream(index)
    launchers[index](name, grid.constants, grid.groups, stream, arguments)


@functools.cache
def _text_of(file: str) -> str:
    """Returns the text of a file, with the files that it includes in their places."""
    text = (_SOURCES / f"{file}.cuh").read_text("utf-8")
    return re.sub(r'^#include "(\w+)\.cuh"$', lambda line: _text_of(line[1]), text, flags=re.M)


def _type_of(argument: Any) -> str:
    """Returns an argument's type in C++, as torch_launcher.cpp packs it."""
    if isinstance(argument, int | float):
        return "i32" if isinstance(argument, int) else "double"
    return f"Matrix<{'float' if argument is None else TYPE_NAMES[argument.dtype]}>"


def _source_of(name: str, constants: str, arguments: dict[str, Any]) -> tuple[str, str, int]:
    """Returns a kernel's name, its source and its threads per workgroup."""
    file, function = name.split(".")
    members = "".join(f"  {_type_of(value)} {key};\n" for key, value in arguments.items())
    entry = (
        f"struct alignas(16) Launch {{\n  void* reserved[8];\n{members}}};\n"
        'extern "C" __global__ void __launch_bounds__(WG)\n'
        f"    spiraltorch_kernel(const GRID_CONSTANT Launch launch) {{ {function}(launch); }}\n"
    )
    text = "\n".join((constants, *map(_text_of, ("types", "rows", "tiles", file)), entry))
    return f"torch_{file}_{function}", text, _THREADS


def is_beside(source: Tensor, x: Tensor) -> bool:
    """Whether kernels that run on x can read the curvature in `source`."""
    is_plain = type(source) is Tensor or is_plain_parameter(type(source))
    return bool(is_plain and source.dtype in TYPE_NAMES and source.device == x.device)


def kappa_from(source: Tensor, *, is_logarithm: bool = False, sign: float = 1.0) -> Tensor:
    """Returns κ in a new tensor, from its logarithm or from `sign` times itself."""
    kappa = source.new_empty((), dtype=torch.float64)
    launch(
        "common.curvature", kappa, grid_of(1, 1),
        source=source, kappa=kappa, is_logarithm=is_logarithm, sign=sign,
    )  # fmt: skip
    return kappa


def partial_sums(
    like: Tensor, grid: Grid, kappa: Kappa, vectors: int = 0, has_weight: bool = False
) -> Tensor | None:
    """Returns memory for the workgroups' partial sums, or None if no gradient needs any. It has
    room for the gradients with respect to log κ, a scalar weight, and `vectors` rows."""
    if not (vectors or has_weight or type(kappa) is not float):
        return None
    return like.new_empty((grid.groups, _SCALAR_SUMS + vectors * grid.width), dtype=torch.float64)


@functools.lru_cache(maxsize=4096)
def grid_of_totals(rows: int, columns: int) -> Grid:
    """Returns a launch in which each lane sums one column over the rows."""
    return Grid(rows, columns, _parts(columns, 8), _constants(8, 1, False))


def add_up(
    sums: Tensor | None,
    kappa: Kappa,
    first: Tensor | None = None,
    second: Tensor | None = None,
    *,
    grad_weight: Tensor | None = None,
    whole: Tensor | None = None,
) -> float | Tensor:
    """Adds partial sums into two vectors and the gradient of a scalar weight, or into `whole`.
    Returns the gradient with respect to log κ, which is 0 for a fixed curvature."""
    if sums is None:
        return 0.0
    grad_log_kappa = None if type(kappa) is float else sums.new_empty((), dtype=torch.float32)
    grid = grid_of_totals(*sums.shape)
    launch(
        "common.totals", sums, grid,
        sums=sums, length=(grid.width - _SCALAR_SUMS) // 2, first=first, second=second,
        grad_log_kappa=grad_log_kappa, grad_weight=grad_weight, whole=whole,
    )  # fmt: skip
    return 0.0 if grad_log_kappa is None else grad_log_kappa
