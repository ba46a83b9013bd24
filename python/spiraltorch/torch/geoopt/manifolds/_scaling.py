"""How `geoopt.Scaled` rescales the arguments and results of a manifold's methods."""

from __future__ import annotations

from typing import Any

from .._borrowed import THEIRS, without_geoopt


class ScalingRules:
    """Provides the `__scaling__` rules of geoopt's class with the same name, restricted to the
    methods that the manifold has.

    Without geoopt there is no `Scaled` either, and the attribute is missing.
    """

    def __init__(self, name: str) -> None:
        self._name = name

    def __get__(self, manifold: Any, kind: type) -> Any:
        if "geoopt" not in THEIRS:
            remedy = without_geoopt("install it")
            raise AttributeError(f"[spiraltorch.torch.geoopt] __scaling__ needs geoopt: {remedy}")
        rules = getattr(THEIRS["geoopt"], self._name).__scaling__.copy()
        for method in [method for method in rules if not hasattr(kind, method)]:
            del rules[method]
        return rules
