"""The categories of warnings, and the function through which the package gives all of them."""

from __future__ import annotations

import sys
import warnings

# A warning points at the first caller outside these packages.
_LIBRARIES = frozenset({"spiraltorch", "torch", "sklearn", "joblib", "contextlib", "copy"})

# Python forgets which warnings it has shown whenever a library calls `catch_warnings`, as pandas
# and scikit-learn do. This has each such warning, with the settings under which it was shown and
# the module's registry. IPython replaces that registry before each cell, which then warns again.
_shown: dict[tuple[object, ...], tuple[tuple[object, ...], object]] = {}
_MOST_SHOWN = 1000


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


def _settings() -> tuple[object, ...]:
    """Returns the filters, and what decides where warnings go. Python 3.14 has contexts."""
    context: object = getattr(warnings, "_get_context", tuple)()
    filters = list(getattr(context, "_filters", warnings.filters))
    return filters, context, warnings.showwarning, getattr(warnings, "_showwarnmsg_impl", None)


def warn(message: str, category: type[SpiralTorchWarning]) -> None:
    """Gives a warning at the line of the user's program."""
    frame, level = sys._getframe(), 1
    while frame.f_back and frame.f_globals.get("__name__", "").partition(".")[0] in _LIBRARIES:
        frame, level = frame.f_back, level + 1
    entry = message, category, frame.f_lineno
    key, settings = (*entry, frame.f_code.co_filename), _settings()
    known = _shown.get(key)
    if known and known[0] == settings and known[1] is frame.f_globals.get("__warningregistry__"):
        return

    warnings.warn(message, category, stacklevel=level)
    registry = frame.f_globals.get("__warningregistry__", ())
    if entry in registry:  # so it is not to be repeated
        if len(_shown) >= _MOST_SHOWN:
            _shown.clear()
        _shown[key] = settings, registry
