"""What tests need of PyTorch. The manual names the oldest versions, and tools/check_oldest.sh
installs them."""

import importlib

import pytest
import torch

OLDEST, OLDEST_COMPILER = "2.4.0", "2.9.1"

needs_compiler = pytest.mark.skipif(
    torch.__version__ < OLDEST_COMPILER, reason=f"compiling and exporting need {OLDEST_COMPILER}"
)
needs_torchscript = pytest.mark.skipif(
    not hasattr(torch.jit, "trace"), reason="this PyTorch has no torch.jit.trace"
)


def real_geoopt():
    """geoopt itself. Our package imports it also where PyTorch has no `torch.jit.script`."""
    importlib.import_module("spiraltorch.torch")
    return pytest.importorskip("geoopt", reason="geoopt is not installed")
