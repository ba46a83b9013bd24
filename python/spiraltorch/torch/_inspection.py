"""Recognises how a module computes attention, for `to_hyperbolic_attention`."""

import inspect

import torch

from .._core import Unsupported


def names_in_forward(module: torch.nn.Module) -> tuple[str, ...]:
    """Returns the globals and the attributes that the code of a module's `forward` names."""
    forward = inspect.unwrap(inspect.getattr_static(type(module), "forward"))
    return forward.__code__.co_names if inspect.isfunction(forward) else ()


def uses_registry(module: torch.nn.Module) -> bool:
    """Whether a module takes its attention function from the registry of transformers."""
    return "ALL_ATTENTION_FUNCTIONS" in names_in_forward(module) and hasattr(module, "config")


def refusal(path: str, module: torch.nn.Module, reason: str) -> Exception:
    subject = f"the module {path!r}" if path else "the model"
    return Unsupported(f"[to_hyperbolic_attention] {subject} ({type(module).__name__}) {reason}")
