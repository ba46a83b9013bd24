"""The oldest versions of PyTorch that docs/pytorch.md names and tools/check_oldest.sh installs."""

import pytest
import torch

OLDEST, OLDEST_COMPILER = "2.4.0", "2.9.1"

needs_compiler = pytest.mark.skipif(
    torch.__version__ < OLDEST_COMPILER, reason=f"compiling and exporting need {OLDEST_COMPILER}"
)
