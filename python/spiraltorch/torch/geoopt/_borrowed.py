"""Names that this package lacks, from geoopt itself."""

from __future__ import annotations

import contextlib
import functools
import importlib
import sys
from typing import TYPE_CHECKING, Any

from .._parameters import GEOOPT_ERROR  # that module imports geoopt, if it is installed
from .._torchscript import script_provided

if TYPE_CHECKING:
    from collections.abc import Callable

if sys.modules.get("geoopt") is not None:
    # Import this submodule now, because `install` later hides the folder that contains it.
    with contextlib.suppress(ImportError), script_provided():
        importlib.import_module("geoopt.layers.stereographic")
THEIRS = {name: x for name, x in sys.modules.items() if x and name.partition(".")[0] == "geoopt"}
if GEOOPT_ERROR:
    THEIRS = {}  # a failed import leaves some of its modules behind


def without_geoopt(remedy: str) -> str:
    """Returns the end of the error message for a feature that needs geoopt when it is missing."""
    if not GEOOPT_ERROR:
        return remedy
    return (
        f"the installed geoopt cannot be imported ({GEOOPT_ERROR}), so use a version of PyTorch "
        "that it supports"
    )


def borrowed(module: str, name: str) -> Any:
    """Returns the attribute `name` of the geoopt module that corresponds to our `module`."""
    path = module.removeprefix("spiraltorch.torch.")
    is_private = name.startswith("__") and name != "__version__"
    if not is_private and hasattr(THEIRS.get(path), name):
        return getattr(THEIRS[path], name)
    remedy = "nor is it in geoopt" if THEIRS else without_geoopt("install geoopt to use its own")
    raise AttributeError(f"[spiraltorch.torch.geoopt] {path}.{name} is not provided: {remedy}")


def fallback(module: str) -> Callable[[str], Any]:
    """The `__getattr__` of one of our modules."""
    return functools.partial(borrowed, module)
