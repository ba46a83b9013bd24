"""Errors for passing a native tensor or manifold where PyTorch's same-named class is expected."""

from __future__ import annotations

from .. import _core

_NATIVE_MANIFOLDS = ("PoincareBall", "Lorentz", "LearnableBall", "Euclidean")


def is_native_manifold(x: object) -> bool:
    kinds = (kind for kind in type(x).__mro__ if kind.__module__ == _core.__name__)
    return any(kind.__name__ in _NATIVE_MANIFOLDS for kind in kinds)


def native_manifold_message(name: str, manifold: object, expected: str = "one for PyTorch") -> str:
    return (
        f"[{name}] manifold: got the native {type(manifold).__name__}, which is for "
        f"spiraltorch.Tensor, expected {expected}: import the manifold from spiraltorch.torch"
    )


def not_a_tensor(name: str, argument: str, x: object) -> TypeError:
    """The error for anything but a tensor of PyTorch."""
    if isinstance(x, _core.Tensor):
        return TypeError(
            f"[{name}] {argument}: got a native spiraltorch.Tensor, expected a torch.Tensor: "
            "convert it with torch.from_dlpack, or use the native layer or manifold"
        )
    return TypeError(f"[{name}] {argument}: got {type(x).__name__}, expected a torch.Tensor")


def refuse_native(name: str, *operands: object) -> None:
    """Raises an error for native operands, where nothing else checks their class."""
    for x in operands:
        if isinstance(x, _core.Tensor):
            raise not_a_tensor(name, "operand", x)
