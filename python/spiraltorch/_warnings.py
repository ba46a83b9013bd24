"""The categories of warnings, and the function through which the package gives all of them."""

from __future__ import annotations

import sys
import warnings

# A warning points at the first caller outside these packages.
_LIBRARIES = frozenset({"spiraltorch", "torch", "sklearn", "joblib", "contextlib", "copy"})


class SpiralTorchWarning(RuntimeWarning):
    """The base class of all warnings of SpiralTorch."""


class UsageWarning(SpiralTorchWarning):
    """An argument or operation has no effect, or not the effect that it seems to have."""


class DataWarning(SpiralTorchWarning):
    """Input is left out, rounded or ambiguous, or a file cannot hold all of it."""


class ModelWarning(SpiralTorchWarning):
    """A model's parts do not fit, or its training or results are impaired."""


class DeviceWarning(SpiralTorchWarning):
    """The work runs on another device or with other settings than were requested."""


for _category in SpiralTorchWarning, *SpiralTorchWarning.__subclasses__():
    _category.__module__ = "spiraltorch"


def warn(message: str, category: type[SpiralTorchWarning]) -> None:
    """Gives a warning at the line of the user's program."""
    frame, level = sys._getframe(), 1
    while frame.f_back and frame.f_globals.get("__name__", "").partition(".")[0] in _LIBRARIES:
        frame, level = frame.f_back, level + 1
    warnings.warn(message, category, stacklevel=level)
